//! Lines, markers and filled bars in the style of a series.

use super::canvas::{Canvas, Dash, Position, Rect};
use super::style::{Half, Marker, Pattern, SeriesStyle};
use plotters::style::{BLACK, Color as _, RGBAColor, RGBColor, WHITE};

/// The fill of a marker or a bar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fill {
    Solid,
    /// Errors above the bound, or a load that was not served in full.
    Hollow,
    /// Simulated: a marker with a white dot, or a light bar.
    Dotted,
    /// Published by others.
    Pale,
}

impl Fill {
    /// The fill of a series, as opposed to that of a single point.
    pub fn for_series(style: SeriesStyle) -> Self {
        if style.is_published {
            Self::Pale
        } else if style.is_simulated {
            Self::Dotted
        } else {
            Self::Solid
        }
    }
}

pub(super) fn draw_line(canvas: &mut Canvas, path: &[Position], style: SeriesStyle) {
    let width = if style.is_simulated { 8 } else { 14 };
    canvas.line(path, style.dash, style.colour.stroke_width(width));
}

/// Draws the line of the theoretical bound with this index.
pub(super) fn draw_bound(canvas: &mut Canvas, path: &[Position], index: usize) {
    canvas.line(path, BOUND_DASHES[index % BOUND_DASHES.len()], BLACK.stroke_width(9));
}

/// Draws the bound of a single series.
pub(super) fn draw_own_bound(canvas: &mut Canvas, path: &[Position], colour: RGBColor) {
    canvas.line(path, Dash::Dashed { length: 14, gap: 14 }, colour.stroke_width(11));
}

pub(super) fn draw_marker(canvas: &mut Canvas, centre: Position, style: SeriesStyle, fill: Fill) {
    draw_scaled_marker(canvas, centre, style, fill, 100);
}

/// Draws a marker at `percent` of its usual size.
pub(super) fn draw_scaled_marker(
    canvas: &mut Canvas,
    centre: Position,
    style: SeriesStyle,
    fill: Fill,
    percent: i32,
) {
    let inside = match fill {
        Fill::Solid | Fill::Dotted => style.colour,
        Fill::Hollow => WHITE,
        Fill::Pale => tint(style.colour),
    };
    let place = |(dx, dy): (i32, i32)| centre.offset(dx * percent / 100, dy * percent / 100);
    let corners = marker_corners(style.marker);
    let mut outline: Vec<Position> = corners.unwrap_or(&[]).iter().copied().map(place).collect();
    let radius = RADIUS * percent.unsigned_abs() / 100;
    if corners.is_some() {
        canvas.fill_polygon(&outline, inside.to_rgba());
    } else {
        canvas.circle(centre, radius, inside.filled());
    }
    if let Some(half) = style.open_half {
        let corners = corners.unwrap_or(&AROUND_CIRCLE).iter();
        let open: Vec<Position> = corners.map(|corner| place(within(half, *corner))).collect();
        canvas.fill_polygon(&open, WHITE.to_rgba());
    }
    let edge = if style.is_light() && fill != Fill::Pale {
        style.edge_colour().stroke_width(8)
    } else {
        style.colour.stroke_width(12)
    };
    if corners.is_some() {
        // The edge repeats its first side, so that the first corner is joined like the others.
        outline.extend_from_within(..2);
        canvas.polyline(&outline, edge);
    } else {
        canvas.circle(centre, radius, edge);
    }
    if fill == Fill::Dotted {
        canvas.circle(centre, 11, WHITE.filled());
    }
}

/// The point of this `half` of a marker that is nearest to one of its corners.
fn within(half: Half, (dx, dy): (i32, i32)) -> (i32, i32) {
    match half {
        Half::Right => (dx.max(0), dy),
        Half::Left => (dx.min(0), dy),
        Half::Top => (dx, dy.min(0)),
        Half::Bottom => (dx, dy.max(0)),
    }
}

/// Draws a solid marker of about half the size, for points that lie close together.
pub(super) fn draw_small_marker(canvas: &mut Canvas, centre: Position, style: SeriesStyle) {
    if let Some(offsets) = marker_corners(style.marker) {
        let corner = |&(dx, dy): &(i32, i32)| centre.offset(dx * 2 / 3, dy * 2 / 3);
        let outline: Vec<Position> = offsets.iter().map(corner).collect();
        canvas.fill_polygon(&outline, style.colour.to_rgba());
    } else {
        canvas.circle(centre, 22, style.colour.filled());
    }
}

/// The corners of a marker relative to its centre; None for a circle.
fn marker_corners(marker: Marker) -> Option<&'static [(i32, i32)]> {
    match marker {
        Marker::Circle => None,
        Marker::Square => Some(&[(-30, -30), (30, -30), (30, 30), (-30, 30)]),
        Marker::TriangleUp => Some(&[(0, -41), (37, 28), (-37, 28)]),
        Marker::Diamond => Some(&[(0, -43), (43, 0), (0, 43), (-43, 0)]),
        Marker::TriangleDown => Some(&[(0, 41), (37, -28), (-37, -28)]),
        Marker::Pentagon => Some(&[(0, -38), (36, -12), (22, 31), (-22, 31), (-36, -12)]),
        Marker::TriangleLeft => Some(&[(-41, 0), (28, -37), (28, 37)]),
        Marker::TriangleRight => Some(&[(41, 0), (-28, 37), (-28, -37)]),
        Marker::Star => Some(&[
            (-38, -38),
            (0, -16),
            (38, -38),
            (16, 0),
            (38, 38),
            (0, 16),
            (-38, 38),
            (-16, 0),
        ]),
        Marker::Plus => Some(&[
            (-14, -38),
            (14, -38),
            (14, -14),
            (38, -14),
            (38, 14),
            (14, 14),
            (14, 38),
            (-14, 38),
            (-14, 14),
            (-38, 14),
            (-38, -14),
            (-14, -14),
        ]),
    }
}

/// Draws a bar. Unless `fill` is solid, the bar is light and has an edge in its colour.
pub(super) fn draw_bar(canvas: &mut Canvas, bar: Rect, style: SeriesStyle, fill: Fill) {
    let background = match fill {
        Fill::Solid => style.colour,
        Fill::Hollow => WHITE,
        Fill::Dotted | Fill::Pale => tint(style.colour),
    };
    canvas.rectangle(bar, background.filled());

    let is_solid = fill == Fill::Solid;
    let foreground = if is_solid && !style.is_light() { WHITE } else { style.edge_colour() };
    // A plain pattern would be invisible on a light bar, so the bar has dots.
    if style.pattern == Pattern::Plain && !is_solid {
        for centre in dots(bar) {
            canvas.circle(centre, 9, foreground.filled());
        }
    }
    for line in hatching(style.pattern, bar) {
        canvas.polyline(&line, foreground.stroke_width(9));
    }

    let edge = if is_solid { BLACK.stroke_width(4) } else { foreground.stroke_width(9) };
    canvas.rectangle(bar, edge);
}

/// Draws thin diagonals over an area of this `shade`, which leave a text on it legible.
pub(super) fn hatch_area(canvas: &mut Canvas, area: Rect, shade: RGBAColor) {
    let RGBAColor(red, green, blue, opacity) = shade;
    let stronger = RGBAColor(red, green, blue, opacity + 0.45 * (1.0 - opacity));
    for line in hatching(Pattern::Rising, area) {
        canvas.polyline(&line, stronger.stroke_width(5));
    }
}

/// A quarter of the colour and three quarters of white.
fn tint(colour: RGBColor) -> RGBColor {
    let RGBColor(red, green, blue) = colour;
    RGBColor(191 + red / 4, 191 + green / 4, 191 + blue / 4)
}

/// Dots on every second position of a grid.
fn dots(bar: Rect) -> Vec<Position> {
    let mut dots = Vec::new();
    for y in multiples_between(bar.top + 10, bar.bottom - 10, DOT_STEP) {
        for x in multiples_between(bar.left + 10, bar.right - 10, DOT_STEP) {
            if (x / DOT_STEP + y / DOT_STEP) % 2 == 0 {
                dots.push(Position::new(x, y));
            }
        }
    }
    dots
}

fn hatching(pattern: Pattern, bar: Rect) -> Vec<[Position; 2]> {
    match pattern {
        Pattern::Plain => Vec::new(),
        Pattern::Rising => diagonals(bar, 1, HATCH_STEP),
        Pattern::Falling => diagonals(bar, -1, HATCH_STEP),
        Pattern::WideRising => diagonals(bar, 1, 2 * HATCH_STEP),
        Pattern::WideFalling => diagonals(bar, -1, 2 * HATCH_STEP),
        Pattern::Crossed => {
            [diagonals(bar, 1, CROSS_STEP), diagonals(bar, -1, CROSS_STEP)].concat()
        }
        Pattern::Horizontal => horizontals(bar, HATCH_STEP),
        Pattern::WideHorizontal => horizontals(bar, 2 * HATCH_STEP),
        Pattern::Vertical => verticals(bar),
        Pattern::Grid => [horizontals(bar, HATCH_STEP), verticals(bar)].concat(),
    }
}

fn verticals(bar: Rect) -> Vec<[Position; 2]> {
    multiples_between(bar.left, bar.right, HATCH_STEP)
        .map(|x| [Position::new(x, bar.top), Position::new(x, bar.bottom)])
        .collect()
}

/// The lines begin near the foot of the bar, so that even a sample in the legend has one.
fn horizontals(bar: Rect, step: i32) -> Vec<[Position; 2]> {
    (0..)
        .map(|index| bar.bottom - step * 2 / 5 - index * step)
        .take_while(|y| *y > bar.top)
        .map(|y| [Position::new(bar.left, y), Position::new(bar.right, y)])
        .collect()
}

/// The lines x + `sign` * y = c inside the bar. They rise if `sign` is 1, and fall if it is -1.
fn diagonals(bar: Rect, sign: i32, step: i32) -> Vec<[Position; 2]> {
    let min_y_term = (sign * bar.top).min(sign * bar.bottom);
    let max_y_term = (sign * bar.top).max(sign * bar.bottom);
    let mut lines = Vec::new();
    for c in multiples_between(bar.left + min_y_term, bar.right + max_y_term, step) {
        let left = (c - max_y_term).max(bar.left);
        let right = (c - min_y_term).min(bar.right);
        if left < right {
            let at = |x: i32| Position::new(x, sign * (c - x));
            lines.push([at(left), at(right)]);
        }
    }
    lines
}

fn multiples_between(from: i32, to: i32, step: i32) -> impl Iterator<Item = i32> {
    (from / step + 1..).map(move |index| index * step).take_while(move |multiple| *multiple < to)
}

const RADIUS: u32 = 34;
/// Points on the edge of the round marker.
const AROUND_CIRCLE: [(i32, i32); 8] =
    [(0, -34), (24, -24), (34, 0), (24, 24), (0, 34), (-24, 24), (-34, 0), (-24, -24)];
const HATCH_STEP: i32 = 52;
const CROSS_STEP: i32 = 78;
const DOT_STEP: i32 = 34;

const BOUND_DASHES: [Dash; 4] = [
    Dash::Dashed { length: 18, gap: 22 },
    Dash::Dashed { length: 60, gap: 26 },
    Dash::Dashed { length: 110, gap: 40 },
    Dash::Dashed { length: 30, gap: 60 },
];

#[cfg(test)]
mod tests {
    use super::*;

    const BAR: Rect = Rect { left: 100, top: 200, right: 340, bottom: 900 };

    #[test]
    fn a_plain_bar_on_white_has_dots_inside_it() {
        let dots = dots(BAR);
        assert!(dots.len() > 50);
        assert!(dots.iter().all(|dot| (105..335).contains(&dot.x) && (205..895).contains(&dot.y)));
    }

    #[test]
    fn hatching_stays_inside_its_bar() {
        for pattern in [Pattern::Rising, Pattern::Falling, Pattern::Crossed, Pattern::Horizontal] {
            let lines = hatching(pattern, BAR);
            assert!(lines.len() > 5, "{pattern:?}");
            for end in lines.into_iter().flatten() {
                assert_eq!(BAR.clamp(end), end);
            }
        }
        let without_width = Rect { left: 10, top: 10, right: 10, bottom: 40 };
        assert!(hatching(Pattern::Rising, without_width).is_empty());
    }
}
