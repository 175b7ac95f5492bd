//! The rectangle between the axes of a panel, which maps values to positions on the canvas.

use super::Axis;
use crate::render::plot::canvas::{Canvas, Position, Rect, to_units};
use crate::render::plot::marks;
use crate::render::plot::style::SeriesStyle;
use distkv_experiment::stats::Estimate;
use plotters::style::{Color as _, RGBColor, ShapeStyle};

pub(in crate::render::plot) struct Frame<'a> {
    pub rect: Rect,
    pub x: &'a Axis,
    pub y: &'a Axis,
    /// The rows for annotations above it, which are as many for all panels side by side.
    pub header_rows: i32,
}

impl Frame<'_> {
    pub fn x_at(&self, x: f64) -> i32 {
        self.rect.left + to_units(self.x.scale.fraction(x) * f64::from(self.rect.width()))
    }

    /// The vertical position of `y`, or the edge of the frame if `y` is beyond the axis.
    pub fn y_at(&self, y: f64) -> i32 {
        self.unclamped_y_at(y).clamp(self.rect.top, self.rect.bottom)
    }

    /// The position of a value, which is outside the frame if the value is beyond an axis: lines
    /// are drawn to this position and clipped.
    pub fn position(&self, x: f64, y: f64) -> Position {
        Position::new(self.x_at(x), self.unclamped_y_at(y))
    }

    /// A corner of a bar or a band, which ends at the top and the bottom of the frame.
    pub fn corner(&self, x: f64, y: f64) -> Position {
        Position::new(self.x_at(x), self.y_at(y))
    }

    /// The distance between two neighbours on an x axis of categories.
    pub fn category_width(&self) -> i32 {
        self.x_at(1.0) - self.x_at(0.0)
    }

    pub fn contains(&self, x: f64, y: f64) -> bool {
        self.x.contains(x) && self.y.contains(y)
    }

    /// The line across the frame at the vertical position `y`.
    pub fn horizontal_line(&self, y: i32) -> [Position; 2] {
        [Position::new(self.rect.left, y), Position::new(self.rect.right, y)]
    }

    /// Draws the pieces of a series' line that lie inside the frame.
    pub fn draw_line(&self, canvas: &mut Canvas, path: &[Position], style: SeriesStyle) {
        for piece in self.rect.clip(path) {
            marks::draw_line(canvas, &piece, style);
        }
    }

    /// Draws the interval of an estimate at `x`, if it has one, with caps that reach `cap` to
    /// either side. An end beyond the axis is an arrowhead.
    pub fn draw_error_bar(
        &self,
        canvas: &mut Canvas,
        estimate: &Estimate,
        x: i32,
        cap: i32,
        colour: RGBColor,
    ) {
        self.draw_interval(canvas, estimate, x, cap, colour.stroke_width(9));
    }

    /// Draws an interval thin and pale, for a panel whose intervals would otherwise hide its values.
    pub fn draw_faint_error_bar(
        &self,
        canvas: &mut Canvas,
        estimate: &Estimate,
        x: i32,
        colour: RGBColor,
    ) {
        self.draw_interval(canvas, estimate, x, 18, colour.mix(0.65).stroke_width(6));
    }

    fn draw_interval(
        &self,
        canvas: &mut Canvas,
        estimate: &Estimate,
        x: i32,
        cap: i32,
        style: ShapeStyle,
    ) {
        let (Some(low), Some(high)) = (estimate.low, estimate.high) else { return };
        let at = |value: f64| Position::new(x, self.y_at(value));
        canvas.polyline(&[at(low), at(high)], style);
        for (end, arrow_length) in [(low, -45), (high, 45)] {
            let tip = at(end);
            let dy = if self.y.contains(end) { 0 } else { arrow_length };
            canvas.polyline(&[tip.offset(-cap, dy), tip, tip.offset(cap, dy)], style);
        }
    }

    fn unclamped_y_at(&self, y: f64) -> i32 {
        self.rect.bottom - to_units(self.y.scale.fraction(y) * f64::from(self.rect.height()))
    }
}
