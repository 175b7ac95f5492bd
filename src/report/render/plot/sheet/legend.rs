//! The legend above the panels, with entries in rows as wide as the sheet.

use super::count;
use crate::render::plot::canvas::font::{TEXT_SIZE, fitting_size, text_width};
use crate::render::plot::canvas::{Canvas, Position, Rect, TextStyle};
use crate::render::plot::marks::{self, Fill};
use crate::render::plot::style::SeriesStyle;
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{BLACK, Color as _, RGBAColor};

#[derive(Clone, Debug)]
pub(in crate::render::plot) struct LegendEntry {
    pub sample: Sample,
    pub label: String,
}

/// The sample that is drawn before a label.
#[derive(Clone, Copy, Debug)]
pub(in crate::render::plot) enum Sample {
    /// A line with its marker.
    Line(SeriesStyle),
    Marker(SeriesStyle),
    Bar(SeriesStyle),
    /// The line of the theoretical bound with this index.
    Bound(usize),
    /// A solid black line.
    Contour,
    Area(RGBAColor),
}

/// The entries of a legend, arranged in rows.
pub(super) struct Legend<'a> {
    rows: Vec<Vec<&'a LegendEntry>>,
}

impl<'a> Legend<'a> {
    pub fn new(entries: &'a [LegendEntry], max_width: i32) -> Self {
        let mut rows: Vec<Vec<&LegendEntry>> = Vec::new();
        let mut free_width = 0;
        for entry in entries {
            match rows.last_mut() {
                Some(row) if entry.width() <= free_width => row.push(entry),
                Some(_) | None => {
                    rows.push(vec![entry]);
                    free_width = max_width;
                }
            }
            free_width -= entry.width() + ENTRY_GAP;
        }
        Self { rows }
    }

    pub fn height(&self) -> i32 {
        ROW_HEIGHT * count(self.rows.len())
    }

    /// Draws the rows from `top` down, centred on the sheet.
    pub fn draw(&self, canvas: &mut Canvas, top: i32, sheet_width: i32) {
        let mut y = top + ROW_HEIGHT / 2 + 10;
        for row in &self.rows {
            let gaps = ENTRY_GAP * count(row.len().saturating_sub(1));
            let row_width = row.iter().map(|entry| entry.width()).sum::<i32>() + gaps;
            let mut x = (sheet_width - row_width).max(LABEL_GAP) / 2;
            for entry in row {
                entry.draw(canvas, Position::new(x, y), sheet_width);
                x += entry.width() + ENTRY_GAP;
            }
            y += ROW_HEIGHT;
        }
    }
}

impl LegendEntry {
    pub(super) fn width(&self) -> i32 {
        self.sample.width() + LABEL_GAP + text_width(&self.label, TEXT_SIZE)
    }

    /// Draws the entry, in smaller text if it is wider than the sheet.
    fn draw(&self, canvas: &mut Canvas, start: Position, sheet_width: i32) {
        self.sample.draw(canvas, start);
        let size = fitting_size(&self.label, sheet_width - self.sample.width() - 2 * LABEL_GAP);
        let position = start.offset(self.sample.width() + LABEL_GAP, 0);
        canvas.text(&self.label, position, TextStyle::new(size, HPos::Left, VPos::Center));
    }
}

impl Sample {
    fn width(self) -> i32 {
        match self {
            Self::Marker(_) => 80,
            Self::Line(_) | Self::Bar(_) | Self::Bound(_) | Self::Contour | Self::Area(_) => 270,
        }
    }

    fn draw(self, canvas: &mut Canvas, start: Position) {
        let end = start.offset(self.width(), 0);
        let centre = start.offset(self.width() / 2, 0);
        let rect = Rect::from_corners(start.offset(0, -42), end.offset(0, 42));
        match self {
            Self::Line(style) => {
                marks::draw_line(canvas, &[start, end], style);
                marks::draw_marker(canvas, centre, style, Fill::for_series(style));
            }
            Self::Marker(style) => {
                marks::draw_marker(canvas, centre, style, Fill::for_series(style))
            }
            Self::Bar(style) => marks::draw_bar(canvas, rect, style, Fill::for_series(style)),
            Self::Bound(index) => marks::draw_bound(canvas, &[start, end], index),
            Self::Contour => canvas.polyline(&[start, end], BLACK.stroke_width(16)),
            Self::Area(colour) => canvas.rectangle(rect, colour.filled()),
        }
    }
}

const ROW_HEIGHT: i32 = 140;
/// The space between a sample and its label.
const LABEL_GAP: i32 = 50;
const ENTRY_GAP: i32 = 130;
