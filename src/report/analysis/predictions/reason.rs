//! The reasons for which a prediction is undecided.
//!
//! `claims.json` stores a reason as a phrase. The words for
//! readers are in `text::predictions`.

use distkv_experiment::effort::budget_text;
use std::fmt;
use std::time::Duration;
use thiserror::Error;

/// Why a prediction has neither held nor failed.
#[derive(Clone, Debug, PartialEq)]
pub enum Reason {
    Ambiguous(AmbiguousSelection),
    /// The throughput of a trial is zero, so there is no ratio.
    NothingCompleted,
    /// Another metric of a trial is zero, so there is no ratio.
    MeasuredZero,
    /// There is no pair of trials.
    NoResults,
    /// This number of pairs is too small for a test.
    TooFewPairs(usize),
    /// The interval that is corrected for all claims includes the threshold.
    IntervalCoversThreshold,
    /// The interval includes the threshold, and has this precision, which is a share.
    NearThreshold {
        precision: f64,
    },
    /// Further trials of this duration are expected to decide it.
    NeedsMoreTime(Duration),
    /// The phrase that a stored row gives.
    Stored(String),
}

/// One side of a claim selects two valid trials of the same repeat.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error(
    "trials {trial_id} and {other_id} are both selected: they differ in {}",
    differing.join(", ")
)]
pub struct AmbiguousSelection {
    pub trial_id: String,
    pub other_id: String,
    /// The parameters in which the trials differ.
    pub differing: Vec<String>,
}

impl Reason {
    /// The reason that a stored phrase stands for in a row with this number of `pairs` and this
    /// `further_time`. Any other reason stays as it is.
    pub fn recognised(&self, pairs: usize, further_time: Option<Duration>) -> Self {
        let Self::Stored(phrase) = self else { return self.clone() };
        let percent = phrase.split(' ').find_map(|word| word.parse::<f64>().ok());
        let known = [
            Self::NothingCompleted,
            Self::MeasuredZero,
            Self::NoResults,
            Self::TooFewPairs(pairs),
            Self::IntervalCoversThreshold,
            Self::NearThreshold { precision: percent.unwrap_or_default() / 100.0 },
            Self::NeedsMoreTime(further_time.unwrap_or_default()),
        ];
        let found = known.into_iter().find(|reason| reason.to_string() == *phrase);
        found.unwrap_or_else(|| self.clone())
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Ambiguous(selection) => selection.fmt(formatter),
            Self::NothingCompleted => formatter.write_str("a trial completed nothing: no ratio"),
            Self::MeasuredZero => formatter.write_str("a trial measured 0: no ratio"),
            Self::NoResults => formatter.write_str("no results"),
            Self::TooFewPairs(1) => formatter.write_str("one pair of trials decides nothing"),
            Self::TooFewPairs(count) => write!(formatter, "{count} pairs of trials decide nothing"),
            Self::IntervalCoversThreshold => {
                formatter.write_str("the interval, corrected for all claims, covers the threshold")
            }
            Self::NearThreshold { precision } => {
                let percent = (precision * 1e3).round() / 10.0;
                write!(formatter, "near the threshold, and known to within {percent} %")
            }
            Self::NeedsMoreTime(time) => {
                write!(formatter, "it needs about {} more", budget_text(*time))
            }
            Self::Stored(phrase) => formatter.write_str(phrase),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_phrase_is_recognised() {
        let stored = Reason::Stored(Reason::TooFewPairs(2).to_string());
        assert_eq!(stored.recognised(2, None), Reason::TooFewPairs(2));
        assert_eq!(stored.recognised(5, None), stored);
    }

    #[test]
    fn wording() {
        let reasons = [
            Reason::Ambiguous(AmbiguousSelection {
                trial_id: "a".to_owned(),
                other_id: "b".to_owned(),
                differing: vec!["clients".to_owned(), "nodes".to_owned()],
            }),
            Reason::NothingCompleted,
            Reason::MeasuredZero,
            Reason::NoResults,
            Reason::TooFewPairs(1),
            Reason::TooFewPairs(2),
            Reason::IntervalCoversThreshold,
            Reason::NearThreshold { precision: 0.025 },
            Reason::NeedsMoreTime(Duration::from_secs(170)),
        ];
        let phrases: Vec<String> = reasons.iter().map(Reason::to_string).collect();
        insta::assert_snapshot!(phrases.join("\n"));
    }
}
