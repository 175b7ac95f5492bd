//! The folder `paper`: figures and tables for LaTeX, the evaluation chapter with its numbers and its
//! supplement, and the artifact appendix.
//!
//! The code gathers plain text from the catalogue, and the templates beside it have the markup.

pub mod appendix;
pub mod chapter;
mod document;
mod floats;
mod frame;
mod numbers;
pub mod paper;
pub mod pdf;
pub mod prose;
pub mod references;
mod threats;
mod validation;

use askama::Template;
use std::collections::BTreeSet;

/// Lines that let pdflatex and hyperref print the special characters of a text. Unlike
/// `\DeclareUnicodeCharacter`, they also work after the preamble.
#[derive(Template)]
#[template(path = "characters.tex", syntax = "latex", escape = "none")]
struct Characters {
    /// Those for which pdflatex may have no glyph, where it would stop.
    beyond_latin1: BTreeSet<char>,
}

impl Characters {
    fn of(text: &str) -> Self {
        Self { beyond_latin1: text.chars().filter(|character| *character > '\u{ff}').collect() }
    }
}
