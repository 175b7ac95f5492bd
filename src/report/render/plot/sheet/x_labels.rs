//! The labels of the ticks on an x axis, laid out so that all are legible and no two touch.

use super::{Frame, TEXT_LINE_HEIGHT, count, draw_centred_lines};
use crate::render::plot::canvas::font::{NOTE_SIZE, TEXT_SIZE, text_width, wrap, wrap_words};
use crate::render::plot::canvas::{Canvas, Position, TextStyle};
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{BLACK, Color as _};
use std::ops::RangeInclusive;

pub(super) struct XLabels {
    labels: Vec<Label>,
    size: f64,
    arrangement: Arrangement,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Arrangement {
    Level,
    /// The labels alternate between two rows.
    Staggered,
    Rotated,
}

#[derive(Clone)]
struct Label {
    x: i32,
    lines: Vec<String>,
}

impl XLabels {
    /// The first layout that fits within `span`. Names of categories are wrapped, staggered or
    /// rotated. If numbers do not fit in one row, some are left out.
    pub fn new(frame: &Frame<'_>, span: &RangeInclusive<i32>) -> Self {
        let layout = |size, arrangement, lines: &dyn Fn(&str) -> Vec<String>| {
            let ticks = frame.x.ticks.iter();
            let labels = ticks
                .map(|tick| Label { x: frame.x_at(tick.value), lines: lines(&tick.label) })
                .collect();
            Self { labels, size, arrangement }
        };
        let whole = |text: &str| vec![text.replace('\n', " ")];
        let as_written = |text: &str| text.split('\n').map(str::to_owned).collect();
        let slot = frame.rect.width() / count(frame.x.ticks.len().max(1));
        let mut candidates = vec![
            layout(TEXT_SIZE, Arrangement::Level, &as_written),
            layout(NOTE_SIZE, Arrangement::Level, &as_written),
        ];
        if frame.x.is_categorical {
            let wrapped = |text: &str| wrap_words(text, NOTE_SIZE, slot - LABEL_GAP);
            candidates.push(layout(NOTE_SIZE, Arrangement::Level, &wrapped));
            candidates.push(layout(NOTE_SIZE, Arrangement::Staggered, &whole));
        }
        if let Some(fitting) = candidates.into_iter().find(|labels| labels.fit(span)) {
            return fitting;
        }
        if !frame.x.is_categorical {
            return layout(NOTE_SIZE, Arrangement::Level, &whole).with_omissions(span);
        }
        layout(NOTE_SIZE, Arrangement::Rotated, &|text| {
            let lines = wrap(text, NOTE_SIZE, ROTATED_LENGTH);
            if TEXT_LINE_HEIGHT * count(lines.len()) <= slot { lines } else { whole(text) }
        })
    }

    fn with_omissions(mut self, span: &RangeInclusive<i32>) -> Self {
        for label in std::mem::take(&mut self.labels) {
            self.labels.push(label);
            if !self.fit(span) {
                self.labels.pop();
            }
        }
        self
    }

    /// True if no label touches the next one in its row, and all labels lie within `span`.
    fn fit(&self, span: &RangeInclusive<i32>) -> bool {
        let mut free_from = [*span.start(); 2];
        for (index, label) in self.labels.iter().enumerate() {
            let half_width = label.width(self.size) / 2;
            let row = self.row(index);
            if label.x - half_width < free_from[row] || label.x + half_width > *span.end() {
                return false;
            }
            free_from[row] = label.x + half_width + LABEL_GAP;
        }
        true
    }

    fn row(&self, index: usize) -> usize {
        if self.arrangement == Arrangement::Staggered { index % 2 } else { 0 }
    }

    /// The height of the labels, which is at least that of a line.
    pub fn height(&self) -> i32 {
        let height = |label: &Label| match self.arrangement {
            Arrangement::Level => TEXT_LINE_HEIGHT * count(label.lines.len()),
            Arrangement::Staggered => 2 * TEXT_LINE_HEIGHT,
            Arrangement::Rotated => label.width(self.size) + 20,
        };
        self.labels.iter().map(height).fold(TEXT_LINE_HEIGHT, i32::max)
    }

    /// Draws the ticks and their labels below the axis at `axis_y`.
    pub fn draw(&self, canvas: &mut Canvas, axis_y: i32) {
        for (index, label) in self.labels.iter().enumerate() {
            let tick = Position::new(label.x, axis_y);
            canvas.polyline(&[tick, tick.offset(0, 25)], BLACK.stroke_width(6));
            let top = tick.offset(0, 50 + TEXT_LINE_HEIGHT * count(self.row(index)));
            if self.arrangement == Arrangement::Rotated {
                label.draw_rotated(canvas, top, self.size);
            } else {
                draw_centred_lines(canvas, &label.lines, top, self.size, TEXT_LINE_HEIGHT);
            }
        }
    }
}

impl Label {
    fn width(&self, size: f64) -> i32 {
        self.lines.iter().map(|line| text_width(line, size)).max().unwrap_or(0)
    }

    /// Draws lines that run upwards and end at `top`.
    fn draw_rotated(&self, canvas: &mut Canvas, top: Position, size: f64) {
        let style = TextStyle::new(size, HPos::Center, VPos::Center).rotated();
        for (index, line) in self.lines.iter().enumerate() {
            let dx = TEXT_LINE_HEIGHT * (2 * count(index) + 1 - count(self.lines.len())) / 2;
            canvas.text(line, top.offset(dx, text_width(line, size) / 2), style);
        }
    }
}

const LABEL_GAP: i32 = 45;
/// The length at which rotated labels are wrapped.
const ROTATED_LENGTH: i32 = 800;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::render::plot::canvas::{Rect, font};
    use crate::render::plot::sheet::Axis;

    #[test]
    fn long_names_are_wrapped_and_then_rotated() {
        font::load().unwrap();
        let arrangement = |count: usize| {
            let names = vec!["Chain replication (5x), any-node writes".to_owned(); count];
            let axis = Axis::categorical(names, String::new());
            let rect = Rect { left: 0, top: 0, right: 2800, bottom: 1500 };
            let labels =
                XLabels::new(&Frame { rect, x: &axis, y: &axis, header_rows: 0 }, &(0..=2800));
            assert!(labels.labels.len() == count && labels.labels[0].lines.len() > 1);
            labels.arrangement
        };
        assert_eq!(arrangement(3), Arrangement::Level);
        assert_eq!(arrangement(7), Arrangement::Rotated);
    }
}
