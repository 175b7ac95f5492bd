//! The marks on plain and on stacked bars: labels, error bars, and breaks where an axis cuts a bar.
//!
//! The `columns` of a bar run from its left to its right edge on the canvas.

use crate::render::plot::canvas::font::{NOTE_SIZE, text_width};
use crate::render::plot::canvas::{Canvas, Position, TextStyle};
use crate::render::plot::sheet::Frame;
use distkv_experiment::stats::Estimate;
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{BLACK, Color as _, WHITE};
use std::ops::Range;

/// The share of a category's width that its bars fill.
pub(super) const GROUP_WIDTH: f64 = 0.84;

/// Writes a label that runs upwards from the `top` of a bar.
pub(super) fn draw_rotated_label(canvas: &mut Canvas, top: Position, label: &str) {
    let centre = top.offset(0, -25 - text_width(label, NOTE_SIZE) / 2);
    canvas.text(label, centre, TextStyle::new(NOTE_SIZE, HPos::Center, VPos::Center).rotated());
}

/// Draws an error bar at `x`, with caps that stay within the bar.
pub(super) fn draw_error_bar(
    canvas: &mut Canvas,
    frame: &Frame<'_>,
    columns: &Range<i32>,
    x: i32,
    estimate: &Estimate,
) {
    let cap = ((columns.end - x) * 2 / 3).min(24);
    frame.draw_error_bar(canvas, estimate, x, cap, BLACK);
}

/// Breaks a bar of this `value` at each end where the axis cuts it off.
pub(super) fn draw_breaks(
    canvas: &mut Canvas,
    frame: &Frame<'_>,
    columns: &Range<i32>,
    value: f64,
) {
    let floor = frame.y.scale.floor();
    if value > floor && !frame.y.contains(value) {
        draw_break(canvas, columns, frame.rect.top + 90);
    }
    if floor > 0.0 {
        draw_break(canvas, columns, frame.rect.bottom - 60);
    }
}

fn draw_break(canvas: &mut Canvas, columns: &Range<i32>, y: i32) {
    let slash = |y: i32| {
        [Position::new(columns.start - 12, y + 22), Position::new(columns.end + 12, y - 22)]
    };
    canvas.polyline(&slash(y), WHITE.stroke_width(36));
    canvas.polyline(&slash(y - 20), BLACK.stroke_width(8));
    canvas.polyline(&slash(y + 20), BLACK.stroke_width(8));
}
