//! Sets plain sentences in LaTeX: with their references, with a times sign for factors, and with
//! numbers tied to their units. All text in the templates passes through it.

use crate::format::escape;
use crate::format::marks::{self, Mark};
use askama::filters::Escaper;
use distkv_experiment::text;
use std::fmt;

/// The escaper of the templates.
#[derive(Clone, Copy)]
pub struct LatexEscaper;

impl Escaper for LatexEscaper {
    fn write_escaped_str<W: fmt::Write>(&self, mut to: W, text: &str) -> fmt::Result {
        to.write_str(&prose(text))
    }
}

/// `text` for a paragraph, a heading or a caption. A number with its unit is also valid in math mode.
pub fn prose(text: &str) -> String {
    let mut latex = String::new();
    for (mark, part) in marks::parts(text) {
        match mark {
            None => latex.push_str(&words(part)),
            Some(Mark::Thesis) => latex.push_str("\\distkvthesis{}"),
            Some(Mark::Code) => latex.extend(["\\texttt{", &command(part), "}"]),
            Some(Mark::Title) => latex.extend(["\\emph{", &words(part), "}"]),
            Some(Mark::Citation) => latex.extend(["\\distkvcite{", &escape::latex(part), "}"]),
            Some(Mark::Reference) => {
                if let Some(before) = latex.strip_suffix(' ') {
                    latex = format!("{before}~");
                }
                latex.extend(["\\ref{", &escape::latex(part), "}"]);
            }
        }
    }
    latex
}

/// A command line, which keeps its two hyphens and straight quotes, and may break in a list.
pub fn command(text: &str) -> String {
    escape::latex(text)
        .replace("--", "-{}-")
        .replace('\'', "\\textquotesingle{}")
        .replace(',', ",\\allowbreak{}")
}

fn words(text: &str) -> String {
    let words: Vec<&str> = text.split([' ', '\t', '\n']).collect();
    let mut latex = set_word(words[0]);
    for [before, after] in words.array_windows() {
        latex.push_str(space(before, after));
        latex.push_str(&set_word(after));
    }
    latex
}

fn space(before: &str, after: &str) -> &'static str {
    let follows_number = before.ends_with(|character: char| character.is_ascii_digit());
    let precedes_number = after.starts_with(|character: char| character.is_ascii_digit());
    let unit = after.split(|character: char| !character.is_alphanumeric()).next();
    let is_in = |list, word| text!(list).split(' ').any(|listed| listed == word);
    if follows_number && after.starts_with('%') {
        "\\,"
    } else if follows_number && unit.is_some_and(|unit| is_in("latex-words-after-numbers", unit))
        || precedes_number && is_in("latex-words-before-numbers", before)
        || is_replica_count(after)
    {
        "~"
    } else {
        " "
    }
}

fn set_word(word: &str) -> String {
    if let Some(quoted) = word.strip_prefix('\'') {
        return format!("`{}", set_word(quoted));
    }
    if let Some(quoted) = word.strip_prefix('"') {
        return format!("``{}", set_word(quoted));
    }
    let mut latex = String::new();
    let mut characters = word.chars().peekable();
    let mut is_after_number = false;
    while let Some(character) = characters.next() {
        let ends_word = characters.peek().is_none_or(|next| !next.is_alphanumeric());
        let precedes_digit = characters.peek().is_some_and(char::is_ascii_digit);
        latex.push_str(&match character {
            'x' if is_after_number && ends_word && !is_replica_count(word) => {
                escape::latex("\u{d7}")
            }
            // In math mode, a bare comma is followed by a space.
            ',' if is_after_number && precedes_digit => "{,}".to_owned(),
            '"' => "''".to_owned(),
            other => escape::latex(&other.to_string()),
        });
        is_after_number = character.is_ascii_digit() || character == '\u{221e}';
    }
    latex
}

/// True for the end of a name such as `Replication (5x)`, which must read as it does in the figures.
fn is_replica_count(word: &str) -> bool {
    let count = word
        .strip_prefix('(')
        .and_then(|rest| rest.split_once("x)").or_else(|| rest.split_once("x,")));
    count.is_some_and(|(count, _)| count.parse::<u8>().is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn factors_get_a_times_sign_and_numbers_keep_their_units() {
        assert_eq!(
            prose(
                "EC 3+2 has 2.2x. Replication (5x) loses 5 % at 50 Mbit/s with 3 sites & a 4x4 box"
            ),
            "EC~3+2 has 2.2\\ensuremath{{\\times}}. Replication~(5x) loses 5\\,\\% at 50~Mbit/s \
             with 3 sites \\& a 4x4 box"
        );
    }

    #[test]
    fn a_decimal_comma_is_no_punctuation() {
        assert_eq!(prose("2,8x, 3"), "2{,}8\\ensuremath{{\\times}}, 3");
    }

    #[test]
    fn only_marked_words_become_references_and_citations() {
        let text =
            format!("See {} of {}, not the thesis", Mark::Reference.on("a"), marks::thesis());
        assert_eq!(prose(&text), "See~\\ref{a} of \\distkvthesis{}, not the thesis");
        assert_eq!(marks::without_marks(&text), "See a of the thesis, not the thesis");
    }
}
