//! Values of placeholders that LaTeX sets specially, such as a citation or the number of a figure.
//!
//! A marked value is enclosed in invisible characters, so that it can stand anywhere in a message of
//! the catalogue. All other outputs print the text [`without_marks`].

use distkv_experiment::text;

const DELIMITER: char = '\u{2063}';

/// What a marked value is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// The original thesis, which LaTeX cites instead of naming it.
    Thesis,
    /// A label, which stands for the number of its figure, table or section.
    Reference,
    /// A command or a file name.
    Code,
    /// The title of a publication.
    Title,
    /// The key of a publication, which only LaTeX prints.
    Citation,
}

impl Mark {
    const ALL: [Self; 5] = [Self::Thesis, Self::Reference, Self::Code, Self::Title, Self::Citation];

    /// Returns `value` with this mark.
    pub fn on(self, value: &str) -> String {
        format!("{DELIMITER}{}{value}{DELIMITER}", self.tag())
    }

    const fn tag(self) -> char {
        match self {
            Self::Thesis => '\u{2060}',
            Self::Reference => '\u{2061}',
            Self::Code => '\u{2062}',
            Self::Title => '\u{2064}',
            Self::Citation => '\u{200d}',
        }
    }
}

/// The value of the placeholder `$thesis`: `the thesis`, or its citation in LaTeX.
pub fn thesis() -> String {
    Mark::Thesis.on(&text!("thesis-name"))
}

/// The marked values of `text`, and the plain text between them.
pub fn parts(text: &str) -> impl Iterator<Item = (Option<Mark>, &str)> {
    text.split(DELIMITER).map(|part| {
        let marked = |mark: Mark| Some((Some(mark), part.strip_prefix(mark.tag())?));
        Mark::ALL.into_iter().find_map(marked).unwrap_or((None, part))
    })
}

/// Returns `text` as all outputs but LaTeX show it.
pub fn without_marks(text: &str) -> String {
    parts(text).filter(|(mark, _)| *mark != Some(Mark::Citation)).map(|(_, part)| part).collect()
}
