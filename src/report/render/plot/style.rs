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
    /// True for a simulated series, which has thin lines, and a white dot in its markers.
    pub is_simulated: bool,
    /// True for the numbers of a publication, which have dotted lines and pale markers.
    pub is_published: bool,
    /// The half of its markers that is white, if a figure shows its system under several conditions.
    pub open_half: Option<Half>,
}

/// A choice among the available styles.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct StyleIndex {
    /// The index in the palette.
    pub colour: usize,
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

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Half {
    Right,
    Left,
    Top,
    Bottom,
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
            colour: PALETTE[index.colour],
            dash: DASHES[index.form],
            marker: MARKERS[index.form],
            pattern: PATTERNS[index.form],
            is_simulated,
            is_published: false,
            open_half: None,
        }
    }

    /// The style of the same system under a further condition, which is the one at `index` among
    /// these. It keeps the colour and the marker's shape, and takes the dash and pattern of `form`.
    pub fn under_condition(self, index: usize, form: usize) -> Self {
        const HALVES: [Half; 4] = [Half::Right, Half::Top, Half::Left, Half::Bottom];
        let open_half = Some(HALVES[index % HALVES.len()]);
        Self { dash: DASHES[form], pattern: PATTERNS[form], open_half, ..self }
    }

    /// The style of what others have published about the same system.
    pub const fn published(self) -> Self {
        Self { dash: Dash::Dashed { length: 16, gap: 26 }, is_published: true, ..self }
    }

    /// The colour of a marker's edge. A light colour gets a darker one, which shows on white.
    pub fn edge_colour(self) -> RGBColor {
        let RGBColor(red, green, blue) = self.colour;
        if self.is_light() { RGBColor(red / 2, green / 2, blue / 2) } else { self.colour }
    }

    /// True if dark marks show better on its colour than white ones.
    pub fn is_light(self) -> bool {
        brightness(self.colour) > 140
    }
}

/// The grey of a colour, from 0 to 255. It weights the channels as ITU-R BT.601 does.
pub(super) fn brightness(RGBColor(red, green, blue): RGBColor) -> u8 {
    let luma = (30 * u32::from(red) + 59 * u32::from(green) + 11 * u32::from(blue)) / 100;
    u8::try_from(luma).expect("the weights add up to 100")
}

pub(super) const GRID_COLOUR: RGBColor = RGBColor(215, 215, 215);

pub(super) const FORM_COUNT: usize = 10;

/// Colours after Okabe and Ito, and further ones. Those of the systems that are usually compared
/// also differ in brightness.
pub(super) const PALETTE: [RGBColor; 22] = [
    RGBColor(0, 114, 178),
    RGBColor(213, 94, 0),
    RGBColor(0, 158, 115),
    RGBColor(232, 140, 195),
    RGBColor(86, 180, 233),
    RGBColor(250, 190, 45),
    RGBColor(90, 90, 90),
    RGBColor(70, 70, 190),
    RGBColor(185, 195, 250),
    RGBColor(125, 10, 30),
    RGBColor(175, 175, 60),
    RGBColor(110, 55, 150),
    RGBColor(105, 20, 95),
    RGBColor(115, 75, 30),
    RGBColor(15, 35, 95),
    RGBColor(105, 130, 175),
    RGBColor(0, 95, 105),
    RGBColor(130, 215, 215),
    RGBColor(200, 20, 70),
    RGBColor(250, 165, 135),
    RGBColor(190, 150, 95),
    RGBColor(165, 90, 100),
];
pub(super) const BLUE: usize = 0;
pub(super) const VERMILION: usize = 1;
const GREEN: usize = 2;
pub(super) const PINK: usize = 3;
pub(super) const SKY_BLUE: usize = 4;
pub(super) const AMBER: usize = 5;
pub(super) const GREY: usize = 6;
pub(super) const INDIGO: usize = 7;
pub(super) const PALE_BLUE: usize = 8;
pub(super) const WINE: usize = 9;
const OLIVE: usize = 10;
const VIOLET: usize = 11;
pub(super) const PLUM: usize = 12;
pub(super) const BROWN: usize = 13;
const NAVY: usize = 14;
const SLATE_BLUE: usize = 15;
const TEAL: usize = 16;
const AQUA: usize = 17;
const CRIMSON: usize = 18;
const SALMON: usize = 19;
const TAN: usize = 20;
const ROSE: usize = 21;

/// The colours of replication that no system has as its fixed one.
pub(super) const SPARE_COOL_COLOURS: [usize; 4] = [NAVY, AQUA, SLATE_BLUE, TEAL];
/// The same for erasure coding.
pub(super) const SPARE_WARM_COLOURS: [usize; 4] = [CRIMSON, SALMON, TAN, ROSE];
/// The colours of series that belong neither to replication nor to erasure coding.
pub(super) const NEUTRAL_COLOURS: [usize; 4] = [GREEN, VIOLET, OLIVE, GREY];
/// The colours of the parts of stacked bars.
pub(super) const PART_COLOURS: [usize; 7] = [BLUE, VERMILION, GREEN, PINK, SKY_BLUE, AMBER, GREY];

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
