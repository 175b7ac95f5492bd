//! The folder `paper`: figures and tables for LaTeX, the evaluation chapter with its numbers and its
//! supplement, and the artifact appendix.

pub mod appendix;
pub mod chapter;
mod floats;
mod numbers;
pub mod paper;
mod prose;
mod threats;

use std::collections::BTreeSet;
use std::fmt::Write as _;

/// Lines that let pdflatex print the code of a character in `text` for which it has no glyph, where it
/// would otherwise stop. Unlike `\DeclareUnicodeCharacter`, they also work after the preamble.
fn glyph_fallbacks(text: &str) -> String {
    let beyond_latin1: BTreeSet<char> =
        text.chars().filter(|character| *character > '\u{ff}').collect();
    let mut lines = String::new();
    for character in beyond_latin1 {
        let code = format!("{:04X}", u32::from(character));
        let _ = writeln!(
            lines,
            "\\ifcsname u8:\\detokenize{{{character}}}\\endcsname\\else\
             \\expandafter\\gdef\\csname u8:\\detokenize{{{character}}}\\endcsname\
             {{{{[U+{code}]}}}}\\fi%"
        );
    }
    lines
}
