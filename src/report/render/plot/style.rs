//! The styles of the series in all figures: colours, dashes, markers and patterns.
//!
//! Replication is blue and erasure codes are warm in all figures. Colour is never the only cue:
//! each series also has a dash and a marker, and each bar a pattern, so that a print in grey can be
//! read.

use super::canvas::Dash;
use crate::trials::ParameterList;
use distkv_core::types::Code;
use plotters::style::RGBColor;

/// The appearance of a series.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct SeriesStyle {
    pub colour: RGBColor,
    pub dash: Dash,
    pub marker: Marker,
    pub pattern: Pattern,
    /// True for a simulated series, which has open markers with a dot, and thin lines.
    pub is_simulated: bool,
}

/// A choice among the available styles.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct StyleIndex {
    /// The index in the palette, below [`COLOUR_COUNT`].
    pub colour: usize,
    /// The full colour is 0, a darker shade 1, and a lighter one 2.
    pub shade: usize,
    /// The index of the dash, the marker and the pattern, below [`FORM_COUNT`].
    pub form: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Marker {
    Circle,
    Square,
    TriangleUp,
    Diamond,
    TriangleDown,
    Pentagon,
    Plus,
}

/// The hatching over the colour of a bar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pattern {
    Plain,
    Rising,
    Horizontal,
    Falling,
    Crossed,
    Vertical,
    WideHorizontal,
}

impl SeriesStyle {
    pub fn new(index: StyleIndex, is_simulated: bool) -> Self {
        Self {
            colour: shade_of(PALETTE[index.colour], index.shade),
            dash: DASHES[index.form],
            marker: MARKERS[index.form],
            pattern: PATTERNS[index.form],
            is_simulated,
        }
    }
}

fn shade_of(colour: RGBColor, shade: usize) -> RGBColor {
    let RGBColor(red, green, blue) = colour;
    let shaded = |channel: u8| match shade {
        0 => channel,
        1 => channel / 2,
        _ => 128 + channel / 2,
    };
    RGBColor(shaded(red), shaded(green), shaded(blue))
}

/// The fixed colour of a series with these parameters: that of its policy, or else of another
/// value, or else of its code.
pub(super) fn fixed_colour(parameters: &ParameterList) -> Option<usize> {
    for (name, colour) in FIXED_COLOURS {
        if parameters.iter().any(|(key, value)| key != "label" && value == name) {
            return Some(colour);
        }
    }
    if parameters.contains("policy") || parameters.contains("store") {
        return None;
    }
    let code: Code = parameters.get("code")?.as_str()?.parse().ok()?;
    Some(if code.k() == 1 { BLUE } else { VERMILION })
}

pub(super) const GRID_COLOUR: RGBColor = RGBColor(215, 215, 215);

pub(super) const COLOUR_COUNT: usize = 7;
pub(super) const SHADE_COUNT: usize = 3;
pub(super) const FORM_COUNT: usize = 7;

/// Okabe and Ito's palette, without yellow, which is too light for a thin line.
pub(super) const PALETTE: [RGBColor; COLOUR_COUNT] = [
    RGBColor(0, 114, 178),
    RGBColor(213, 94, 0),
    RGBColor(0, 158, 115),
    RGBColor(204, 121, 167),
    RGBColor(86, 180, 233),
    RGBColor(230, 159, 0),
    RGBColor(90, 90, 90),
];
pub(super) const BLUE: usize = 0;
pub(super) const VERMILION: usize = 1;
const GREEN: usize = 2;
const PURPLE: usize = 3;
const SKY_BLUE: usize = 4;
const ORANGE: usize = 5;
const GREY: usize = 6;

/// The values of parameters that have a fixed colour.
const FIXED_COLOURS: [(&str, usize); 16] = [
    ("replicate", BLUE),
    ("chain", SKY_BLUE),
    ("craft", VERMILION),
    ("rs-paxos", VERMILION),
    ("hybrid", ORANGE),
    ("crossword", PURPLE),
    ("flexraft", PURPLE),
    ("reed-solomon-erasure", BLUE),
    ("reed-solomon-simd", VERMILION),
    ("rusty-erasure", GREEN),
    ("distkv", VERMILION),
    ("etcd", GREEN),
    ("redis", GREY),
    ("linearizable", BLUE),
    ("lease", GREEN),
    ("eventual", VERMILION),
];

const DASHES: [Dash; FORM_COUNT] = [
    Dash::Solid,
    Dash::Dashed { length: 70, gap: 40 },
    Dash::Dashed { length: 30, gap: 40 },
    Dash::Dashed { length: 160, gap: 40 },
    Dash::Dashed { length: 100, gap: 30 },
    Dash::Dashed { length: 200, gap: 80 },
    Dash::Dashed { length: 45, gap: 25 },
];

const MARKERS: [Marker; FORM_COUNT] = [
    Marker::Circle,
    Marker::Square,
    Marker::TriangleUp,
    Marker::Diamond,
    Marker::TriangleDown,
    Marker::Pentagon,
    Marker::Plus,
];

const PATTERNS: [Pattern; FORM_COUNT] = [
    Pattern::Plain,
    Pattern::Rising,
    Pattern::Horizontal,
    Pattern::Falling,
    Pattern::Crossed,
    Pattern::Vertical,
    Pattern::WideHorizontal,
];
