//! A sentence whose end is kept apart, so that a remark in brackets can go before it.

use std::fmt;

#[derive(Clone, Debug)]
pub struct Sentence {
    pub(super) body: String,
    /// A full stop, unless an experiment file has written none or several.
    pub(super) ending: String,
}

impl Sentence {
    /// `body` with a full stop.
    pub fn new(body: impl Into<String>) -> Self {
        Self { body: body.into(), ending: ".".to_owned() }
    }

    /// Parses a sentence as its author has written it.
    pub fn parse(text: &str) -> Self {
        let (body, ending) = text.split_at(text.trim_end_matches('.').len());
        Self { body: body.to_owned(), ending: ending.to_owned() }
    }

    /// The same sentence with `remark` in brackets at its end.
    pub fn with_remark(&self, remark: &str) -> Self {
        Self::new(format!("{} ({remark})", self.body))
    }
}

impl fmt::Display for Sentence {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}{}", self.body, self.ending)
    }
}
