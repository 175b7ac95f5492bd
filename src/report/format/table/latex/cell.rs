//! The text of a cell: its estimated size, and the LaTeX that wraps it.
//!
//! Widths are in em, so they hold for any font size. They are slightly above those of Computer
//! Modern, which is one of the widest text fonts.

use crate::format::escape;

/// A word that is wider may break anywhere.
const MAX_WORD_WIDTH: f64 = 12.0;

/// What a cell contains, which decides how its lines are aligned.
#[derive(Clone, Copy)]
pub enum Role {
    Title,
    LabelHeading,
    ValueHeading,
    Label,
    Value,
}

pub struct Cell {
    pub latex: String,
    pub lines: usize,
}

impl Cell {
    /// `text`, wrapped if it is wider than `width`.
    pub fn wrapped(text: &str, width: f64, role: Role) -> Self {
        if text_width(text) <= width {
            return Self { latex: escape::latex(text), lines: 1 };
        }
        let words: Vec<String> = text.split_whitespace().map(breakable_word).collect();
        Self { latex: paragraph(&words.join(" "), width, role), lines: line_count(text, width) }
    }

    /// A value, with any part in parentheses on a second line.
    pub fn stacked(text: &str, width: f64) -> Self {
        let Some((first, second)) = split_at_parenthesis(text) else {
            return Self::wrapped(text, width, Role::Value);
        };
        let lines = format!("{}\\\\{}", escape::latex(first), escape::latex(second));
        Self { latex: paragraph(&lines, width, Role::Value), lines: 2 }
    }
}

/// The width of `text` on one line.
pub fn text_width(text: &str) -> f64 {
    text.chars().map(character_width).sum()
}

/// The width that [`Cell::stacked`] needs.
pub fn stacked_width(text: &str) -> f64 {
    match split_at_parenthesis(text) {
        Some((first, second)) => text_width(first).max(text_width(second)),
        None => text_width(text),
    }
}

/// The least width to which `text` can be wrapped.
pub fn widest_word(text: &str) -> f64 {
    text.split_whitespace().map(text_width).fold(0.0, f64::max).min(MAX_WORD_WIDTH)
}

fn split_at_parenthesis(text: &str) -> Option<(&str, &str)> {
    let space = text.find(" (")?;
    Some((&text[..space], &text[space + 1..]))
}

fn breakable_word(word: &str) -> String {
    if text_width(word) <= MAX_WORD_WIDTH {
        return escape::latex(word);
    }
    let characters: Vec<String> =
        word.chars().map(|character| escape::latex(&character.to_string())).collect();
    characters.join("\\allowbreak{}")
}

/// A `\parbox` needs no package, unlike a column of ragged paragraphs.
fn paragraph(latex: &str, width: f64, role: Role) -> String {
    let (baseline, alignment) = match role {
        Role::Title => ('t', "centering"),
        Role::LabelHeading => ('b', "raggedright"),
        Role::ValueHeading => ('b', "raggedleft"),
        Role::Label => ('t', "raggedright"),
        Role::Value => ('t', "raggedleft"),
    };
    format!("\\parbox[{baseline}]{{{width:.2}em}}{{\\{alignment}\\strut {latex}\\strut}}")
}

fn line_count(text: &str, width: f64) -> usize {
    let mut lines = 1;
    let mut filled = 0.0;
    for word in text.split_whitespace().map(text_width) {
        if filled > 0.0 && filled + word > width {
            lines += 1;
            filled = 0.0;
        }
        filled += word;
        while filled > width.max(MAX_WORD_WIDTH) {
            lines += 1;
            filled -= width.max(1.0);
        }
        filled += character_width(' ');
    }
    lines
}

const fn character_width(character: char) -> f64 {
    match character {
        '.' | ',' | ':' | ';' | '\'' | '!' | 'i' | 'l' => 0.29,
        ' ' | '-' | 'f' | 'j' => 0.34,
        '(' | ')' | '[' | ']' | 'I' | 'r' | 's' | 't' => 0.4,
        'c' | 'e' | 'z' => 0.46,
        '0'..='9' | '/' | 'a' | 'g' | 'o' | '\u{2020}' => 0.51,
        'm' | '%' | '#' => 0.85,
        'M' | 'W' => 1.04,
        'w' | 'A'..='Z' => 0.79,
        'a'..='z' => 0.57,
        '\0'..='\u{7f}' | '\u{2264}' | '\u{2265}' => 0.8,
        '\u{80}'..='\u{17f}' | '\u{2010}'..='\u{2026}' => 1.0,
        // pdflatex has no glyph, so `main.tex` prints the code of the character.
        _ => 4.7,
    }
}
