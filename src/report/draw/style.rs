//! The looks of the series in all figures: colours, dashes, markers, patterns and text.
//!
//! Copies are blue and codes are warm in all figures. Colour is never the only cue: each series
//! also has a dash and a marker, and each bar a pattern, so that a print in grey can be read.

use distkv_core::types::Code;
use plotters::prelude::{IntoFont as _, RGBColor, TextStyle};
use plotters::style::text_anchor::{HPos, Pos, VPos};
use plotters::style::{BLACK, FontDesc, FontStyle, IntoTextStyle as _, register_font};
use serde_json::Value;
use std::sync::OnceLock;

pub(super) const FONT: &[u8] = include_bytes!("../fonts/DejaVuSansCondensed.ttf");
/// Name of the family in the font file.
pub(super) const FAMILY: &str = "DejaVu Sans";
/// Name of the family in plotters.
pub(super) const PLOTTERS_FAMILY: &str = "sans-serif";

/// Text sizes at 1000 units per inch: 7.5 pt, 8 pt and 5.8 pt. The factor 1.24 is there because
/// plotters divides sizes by it.
pub(super) const TEXT: f64 = 104.0 * 1.24;
pub(super) const TITLE: f64 = 112.0 * 1.24;
pub(super) const NOTE: f64 = 80.0 * 1.24;

pub(super) const GRID: RGBColor = RGBColor(215, 215, 215);

/// Okabe and Ito's palette, without yellow, which is too light for a thin line.
const PALETTE: [RGBColor; 7] = [
    RGBColor(0, 114, 178),
    RGBColor(213, 94, 0),
    RGBColor(0, 158, 115),
    RGBColor(204, 121, 167),
    RGBColor(86, 180, 233),
    RGBColor(230, 159, 0),
    RGBColor(90, 90, 90),
];

/// The values of parameters that have a fixed colour.
const COLOURS: [(&str, usize); 16] = [
    ("replicate", COPIES),
    ("chain", 4),
    ("craft", CODED),
    ("rs-paxos", CODED),
    ("hybrid", 5),
    ("crossword", 3),
    ("flexraft", 3),
    ("reed-solomon-erasure", 0),
    ("reed-solomon-simd", 1),
    ("rusty-erasure", 2),
    ("distkv", 1),
    ("etcd", 2),
    ("redis", 6),
    ("linearizable", 0),
    ("lease", 2),
    ("eventual", 1),
];
const COPIES: usize = 0;
const CODED: usize = 1;

/// Dash and gap in units; 0 is a full line.
const DASHES: [(i32, i32); 7] =
    [(0, 0), (70, 40), (30, 40), (160, 40), (100, 30), (200, 80), (45, 25)];

/// Shape of a marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shape {
    Circle,
    Square,
    Up,
    Diamond,
    Down,
    Pentagon,
    Plus,
}

const SHAPES: [Shape; 7] = [
    Shape::Circle,
    Shape::Square,
    Shape::Up,
    Shape::Diamond,
    Shape::Down,
    Shape::Pentagon,
    Shape::Plus,
];

/// Pattern over the colour of a bar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pattern {
    Plain,
    Rising,
    Level,
    Falling,
    Crossed,
    Upright,
    Wide,
}

const PATTERNS: [Pattern; 7] = [
    Pattern::Plain,
    Pattern::Rising,
    Pattern::Level,
    Pattern::Falling,
    Pattern::Crossed,
    Pattern::Upright,
    Pattern::Wide,
];

/// Look of a series.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Look {
    pub colour: RGBColor,
    pub dash: (i32, i32),
    pub shape: Shape,
    pub pattern: Pattern,
    /// True for a simulated series, which has open markers with a dot, and thin lines.
    pub simulated: bool,
}

impl Look {
    /// The number of colours, and of forms.
    pub const KINDS: usize = PALETTE.len();
    pub const SHADES: usize = 3;

    pub fn new(colour: usize, shade: usize, form: usize, simulated: bool) -> Self {
        Self {
            colour: shaded(PALETTE[colour], shade),
            dash: DASHES[form],
            shape: SHAPES[form],
            pattern: PATTERNS[form],
            simulated,
        }
    }
}

/// The first series of a colour has the full colour, the second a darker shade, others a lighter
/// one.
fn shaded(colour: RGBColor, shade: usize) -> RGBColor {
    let part = |part: u8| match shade {
        0 => part,
        1 => part / 2,
        _ => 128 + part / 2,
    };
    RGBColor(part(colour.0), part(colour.1), part(colour.2))
}

/// The fixed colour of a series with these parameters: that of its policy, or else of another name,
/// or else of its code.
pub(super) fn colour_of(parameters: &[(String, Value)]) -> Option<usize> {
    let has = |name: &str| parameters.iter().any(|(key, value)| key != "label" && value == name);
    let of_code = || {
        let code =
            parameters.iter().find(|one| one.0 == "code")?.1.as_str()?.parse::<Code>().ok()?;
        Some(if code.k() == 1 { COPIES } else { CODED })
    };
    COLOURS.iter().find(|known| has(known.0)).map(|known| known.1).or_else(|| {
        of_code().filter(|_| parameters.iter().all(|(key, _)| key != "policy" && key != "store"))
    })
}

pub(super) fn text_style(size: f64, horizontal: HPos, vertical: VPos) -> TextStyle<'static> {
    let style = (PLOTTERS_FAMILY, size).into_text_style(&(1, 1));
    style.pos(Pos::new(horizontal, vertical)).color(&BLACK)
}

/// The letters of `text` that the font lacks, each once.
pub(super) fn lacking(text: &str) -> String {
    let Ok(font) = ttf_parser::Face::parse(FONT, 0) else { return String::new() };
    let lacked =
        text.chars().filter(|letter| !letter.is_ascii() && font.glyph_index(*letter).is_none());
    std::collections::BTreeSet::from_iter(lacked).into_iter().collect()
}

/// Makes the font known to plotters, once.
pub(super) fn load_font() -> Result<(), String> {
    static LOADED: OnceLock<bool> = OnceLock::new();
    let is_loaded =
        LOADED.get_or_init(|| register_font(PLOTTERS_FAMILY, FontStyle::Normal, FONT).is_ok());
    if *is_loaded { Ok(()) } else { Err("the built-in font cannot be read".to_owned()) }
}

/// Width of a line of text in units of the sheet. [`load_font`] must be called first.
pub(super) fn text_width(text: &str, size: f64) -> i32 {
    let font: FontDesc<'_> = (PLOTTERS_FAMILY, size).into_font();
    let estimate = i32::try_from(text.chars().count()).unwrap_or(0) * 60;
    font.box_size(text).map_or(estimate, |size| i32::try_from(size.0).unwrap_or(estimate))
}

/// Wraps a text into lines no wider than `width`, except for single words that are wider.
pub(super) fn wrapped(text: &str, size: f64, width: i32) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match lines.last_mut() {
            Some(line) if text_width(&format!("{line} {word}"), size) <= width => {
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
        load_font().unwrap();
        let wide = text_width("throughput (op/s)", TEXT);
        assert!((800..1000).contains(&wide), "{wide}");
        let lines = wrapped("all nodes on one machine; medians of 3 trials", NOTE, 1200);
        assert!(lines.len() > 1);
        assert!(lines.iter().all(|line| text_width(line, NOTE) <= 1200));
    }
}
