//! The built-in font: its sizes, its glyphs and the width of text.

use crate::render::plot::PlotError;
use plotters::style::{FontDesc, FontStyle, IntoFont as _, register_font};
use std::collections::BTreeSet;
use std::sync::OnceLock;

pub(super) const FONT_FILE: &[u8] = include_bytes!("../../../fonts/DejaVuSansCondensed.ttf");
/// The name of the family in the font file.
pub(super) const FAMILY: &str = "DejaVu Sans";
/// The name of the family in plotters.
pub(super) const PLOTTERS_FAMILY: &str = "sans-serif";

/// The sizes by which plotters measures text are this multiple of SVG's `font-size`.
pub(super) const SIZE_PER_EM: f64 = 1.24;

/// Text sizes at 1000 units per inch: 7.5 pt, 8 pt and 7 pt, which is the least that print allows.
pub(crate) const TEXT_SIZE: f64 = 104.0 * SIZE_PER_EM;
pub(crate) const TITLE_SIZE: f64 = 112.0 * SIZE_PER_EM;
pub(crate) const NOTE_SIZE: f64 = 98.0 * SIZE_PER_EM;

/// Registers the font with plotters, once.
pub(crate) fn load() -> Result<(), PlotError> {
    static IS_LOADED: OnceLock<bool> = OnceLock::new();
    let register = || register_font(PLOTTERS_FAMILY, FontStyle::Normal, FONT_FILE).is_ok();
    if *IS_LOADED.get_or_init(register) { Ok(()) } else { Err(PlotError::Font) }
}

/// The characters for which the font has no glyph.
pub(crate) fn missing_glyphs(characters: impl Iterator<Item = char>) -> BTreeSet<char> {
    let Ok(face) = ttf_parser::Face::parse(FONT_FILE, 0) else { return BTreeSet::new() };
    characters
        .filter(|character| !character.is_ascii() && face.glyph_index(*character).is_none())
        .collect()
}

/// The width of a line of text in units of the canvas. [`load`] must be called first.
pub(crate) fn text_width(text: &str, size: f64) -> i32 {
    let font: FontDesc<'_> = (PLOTTERS_FAMILY, size).into_font();
    let estimate = i32::try_from(text.chars().count()).unwrap_or(0) * 60;
    font.box_size(text).map_or(estimate, |(width, _)| i32::try_from(width).unwrap_or(estimate))
}

/// Wraps a text into lines no wider than `max_width`. A word that is wider is broken, if possible
/// behind a punctuation mark.
pub(crate) fn wrap(text: &str, size: f64, max_width: i32) -> Vec<String> {
    let fits = |text: &str| text_width(text, size) <= max_width;
    let mut lines = Vec::new();
    for wide_line in wrap_words(text, size, max_width) {
        let mut line = String::new();
        for part in wide_line.split_inclusive(['_', '-', '/', ',']) {
            let is_too_long = !fits(part);
            for piece in part.split_inclusive(|_| is_too_long) {
                if !line.is_empty() && !fits(&format!("{line}{piece}")) {
                    lines.push(std::mem::take(&mut line));
                }
                line.push_str(piece);
            }
        }
        lines.push(line);
    }
    lines
}

/// Wraps a text into lines no wider than `max_width`, except for single words that are wider.
pub(crate) fn wrap_words(text: &str, size: f64, max_width: i32) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match lines.last_mut() {
            Some(line) if text_width(&format!("{line} {word}"), size) <= max_width => {
                line.push(' ');
                line.push_str(word);
            }
            Some(_) | None => lines.push(word.to_owned()),
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_measured_and_wrapped() {
        load().unwrap();
        let width = text_width("throughput (op/s)", TEXT_SIZE);
        assert!((800..1000).contains(&width), "{width}");
        let lines =
            wrap("medians of distkv_workloadc_coded_3+2_clients_16 trials", NOTE_SIZE, 1200);
        assert!(lines.len() > 1);
        assert!(lines.iter().all(|line| text_width(line, NOTE_SIZE) <= 1200));
    }
}
