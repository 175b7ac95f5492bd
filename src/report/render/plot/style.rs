//! The styles of the series in all figures: colours, dashes, markers and patterns.
//!
//! Colour is never the only cue: each series also has a dash and a marker, and each bar a pattern,
//! so that a print in grey can be read.

use super::canvas::Dash;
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
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct StyleIndex {
    /// The index in the palette.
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
    TriangleLeft,
    TriangleRight,
    Star,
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
    Grid,
    WideRising,
    WideFalling,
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

pub(super) const GRID_COLOUR: RGBColor = RGBColor(215, 215, 215);

pub(super) const SHADE_COUNT: usize = 3;
pub(super) const FORM_COUNT: usize = 10;

/// Okabe and Ito's palette, without yellow, which is too light for a thin line, and further
/// colours for other stores and for series that are no systems.
pub(super) const PALETTE: [RGBColor; 12] = [
    RGBColor(0, 114, 178),
    RGBColor(213, 94, 0),
    RGBColor(0, 158, 115),
    RGBColor(204, 121, 167),
    RGBColor(86, 180, 233),
    RGBColor(230, 159, 0),
    RGBColor(90, 90, 90),
    RGBColor(70, 70, 190),
    RGBColor(125, 155, 215),
    RGBColor(175, 45, 65),
    RGBColor(160, 160, 50),
    RGBColor(135, 75, 165),
];
pub(super) const BLUE: usize = 0;
pub(super) const VERMILION: usize = 1;
const GREEN: usize = 2;
pub(super) const PURPLE: usize = 3;
pub(super) const SKY_BLUE: usize = 4;
pub(super) const ORANGE: usize = 5;
pub(super) const GREY: usize = 6;
pub(super) const INDIGO: usize = 7;
pub(super) const SLATE_BLUE: usize = 8;
pub(super) const WINE: usize = 9;
const OLIVE: usize = 10;
const VIOLET: usize = 11;

/// The colours of series that belong neither to replication nor to erasure coding.
pub(super) const NEUTRAL_COLOURS: [usize; 4] = [GREEN, VIOLET, OLIVE, GREY];
/// The colours of the parts of stacked bars.
pub(super) const PART_COLOURS: [usize; 7] =
    [BLUE, VERMILION, GREEN, PURPLE, SKY_BLUE, ORANGE, GREY];

const DASHES: [Dash; FORM_COUNT] = [
    Dash::Solid,
    Dash::Dashed { length: 70, gap: 40 },
    Dash::Dashed { length: 30, gap: 40 },
    Dash::Dashed { length: 160, gap: 40 },
    Dash::Dashed { length: 100, gap: 30 },
    Dash::Dashed { length: 200, gap: 80 },
    Dash::Dashed { length: 45, gap: 25 },
    Dash::Dashed { length: 130, gap: 70 },
    Dash::Dashed { length: 20, gap: 60 },
    Dash::Dashed { length: 260, gap: 40 },
];

const MARKERS: [Marker; FORM_COUNT] = [
    Marker::Circle,
    Marker::Square,
    Marker::TriangleUp,
    Marker::Diamond,
    Marker::TriangleDown,
    Marker::Pentagon,
    Marker::Plus,
    Marker::TriangleLeft,
    Marker::TriangleRight,
    Marker::Star,
];

const PATTERNS: [Pattern; FORM_COUNT] = [
    Pattern::Plain,
    Pattern::Rising,
    Pattern::Horizontal,
    Pattern::Falling,
    Pattern::Crossed,
    Pattern::Vertical,
    Pattern::WideHorizontal,
    Pattern::Grid,
    Pattern::WideRising,
    Pattern::WideFalling,
];
