//! The labels of the ticks on an x axis, laid out so that no two touch.

use super::{Frame, NOTE_LINE_HEIGHT, TEXT_LINE_HEIGHT, count, draw_centred_lines};
use crate::render::plot::canvas::font::{TEXT_SIZE, text_width};
use crate::render::plot::canvas::{Canvas, Position};
use plotters::style::{BLACK, Color as _};
use std::ops::RangeInclusive;

pub(super) struct XLabels {
    labels: Vec<Label>,
    size: f64,
    /// The number of rows that the labels take.
    pub row_count: usize,
    /// True if the labels alternate between the rows, instead of being broken into lines.
    is_staggered: bool,
}

struct Label {
    x: i32,
    text: String,
}

impl XLabels {
    /// The first layout that fits within `span`: one row, smaller text, and for categories also two
    /// rows or broken lines. If numbers do not fit, some are left out.
    pub fn new(frame: &Frame<'_>, span: &RangeInclusive<i32>) -> Self {
        let ticks = frame.x.ticks.iter();
        let labels: Vec<Label> = ticks
            .map(|tick| Label { x: frame.x_at(tick.value), text: tick.label.clone() })
            .collect();
        let layouts: &[(f64, usize)] = if frame.x.is_categorical {
            &[(1.0, 1), (0.85, 1), (0.75, 1), (0.75, 2)]
        } else {
            &[(1.0, 1), (0.85, 1)]
        };
        for &(factor, row_count) in layouts {
            let size = factor * TEXT_SIZE;
            if fit(&labels, size, row_count, span) {
                return Self { labels, size, row_count, is_staggered: true };
            }
        }
        if frame.x.is_categorical {
            Self::with_broken_lines(labels, frame.rect.width())
        } else {
            Self::with_omissions(labels, span)
        }
    }

    fn with_broken_lines(mut labels: Vec<Label>, axis_width: i32) -> Self {
        let max_width = axis_width / count(labels.len().max(1)) - 30;
        for label in &mut labels {
            label.text = break_into_lines(&label.text, max_width);
        }
        let row_count = labels.iter().map(|label| label.text.lines().count()).max().unwrap_or(1);
        Self { labels, size: MIN_SIZE, row_count, is_staggered: false }
    }

    fn with_omissions(candidates: Vec<Label>, span: &RangeInclusive<i32>) -> Self {
        let mut labels = Vec::new();
        for label in candidates {
            labels.push(label);
            if !fit(&labels, TEXT_SIZE, 1, span) {
                labels.pop();
            }
        }
        Self { labels, size: TEXT_SIZE, row_count: 1, is_staggered: false }
    }

    /// Draws the ticks and their labels below the axis at `axis_y`.
    pub fn draw(&self, canvas: &mut Canvas, axis_y: i32) {
        for (index, label) in self.labels.iter().enumerate() {
            let tick = Position::new(label.x, axis_y);
            canvas.polyline(&[tick, tick.offset(0, 25)], BLACK.stroke_width(6));
            let row = if self.is_staggered { index % self.row_count } else { 0 };
            let top = tick.offset(0, 50 + TEXT_LINE_HEIGHT * count(row));
            draw_centred_lines(canvas, label.text.lines(), top, self.size, NOTE_LINE_HEIGHT);
        }
    }
}

/// Breaks a name into lines of at most `max_width`: behind its words, or within those that are too
/// long.
fn break_into_lines(name: &str, max_width: i32) -> String {
    let fits = |text: &str| text_width(text, MIN_SIZE) <= max_width;
    let mut text = String::new();
    for word in name.split_inclusive([' ', '_', '-', '/']) {
        let is_too_long = !fits(word);
        for piece in word.split_inclusive(|_| is_too_long) {
            if let Some(line) = text.lines().last()
                && !fits(&format!("{line}{piece}"))
            {
                text.push('\n');
            }
            text.push_str(piece);
        }
    }
    text
}

/// True if no label touches the next one in its row, and all labels lie within `span`.
fn fit(labels: &[Label], size: f64, row_count: usize, span: &RangeInclusive<i32>) -> bool {
    for row in 0..row_count {
        let mut free_from = *span.start();
        for label in labels.iter().skip(row).step_by(row_count) {
            let half_width = text_width(&label.text, size) / 2;
            if label.x - half_width < free_from || label.x + half_width > *span.end() {
                return false;
            }
            free_from = label.x + half_width + 35;
        }
    }
    true
}

const MIN_SIZE: f64 = 0.65 * TEXT_SIZE;
