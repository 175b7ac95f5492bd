//! The legend above the panels, with entries in rows as wide as the sheet.

use super::{TEXT_LINE_HEIGHT, count};
use crate::render::plot::canvas::font::{TEXT_SIZE, text_width, wrap};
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
    /// Two halves, for a series whose bars have either style.
    SplitBar(SeriesStyle, SeriesStyle),
    /// The line of the theoretical bound with this index.
    Bound(usize),
    /// The line that each series has as its bound.
    OwnBound,
    /// A solid black line.
    Contour,
    Area(RGBAColor),
    /// An area with thin diagonals in a stronger shade.
    HatchedArea(RGBAColor),
    /// No sample, for an entry that explains the numbers.
    None,
}

/// The entries of a legend, arranged in rows.
pub(super) struct Legend {
    rows: Vec<Vec<WrappedEntry>>,
}

/// An entry whose label has several lines if it is wider than the sheet.
struct WrappedEntry {
    sample: Sample,
    lines: Vec<String>,
    width: i32,
}

impl Legend {
    pub fn new(entries: &[LegendEntry], max_width: i32) -> Self {
        let mut rows: Vec<Vec<WrappedEntry>> = Vec::new();
        let mut free_width = 0;
        for entry in entries.iter().filter(|entry| !entry.label.is_empty()) {
            let entry = WrappedEntry::new(entry, max_width);
            let width = entry.width;
            match rows.last_mut() {
                Some(row) if width <= free_width => row.push(entry),
                Some(_) | None => {
                    rows.push(vec![entry]);
                    free_width = max_width;
                }
            }
            free_width -= width + ENTRY_GAP;
        }
        Self { rows }
    }

    pub fn height(&self) -> i32 {
        self.rows.iter().map(|row| row_height(row)).sum()
    }

    /// Draws the rows from `top` down, centred on the sheet. Single entries are aligned.
    pub fn draw(&self, canvas: &mut Canvas, top: i32, sheet_width: i32) {
        let is_list = self.rows.iter().all(|row| row.len() == 1);
        let widest = self.rows.iter().map(|row| row_width(row)).max().unwrap_or(0);
        let mut y = top + ROW_HEIGHT / 2 + 10;
        for row in &self.rows {
            let mut x = (sheet_width - if is_list { widest } else { row_width(row) }) / 2;
            for entry in row {
                entry.draw(canvas, Position::new(x, y));
                x += entry.width + ENTRY_GAP;
            }
            y += row_height(row);
        }
    }
}

fn row_width(row: &[WrappedEntry]) -> i32 {
    row.iter().map(|entry| entry.width + ENTRY_GAP).sum::<i32>() - ENTRY_GAP
}

fn row_height(row: &[WrappedEntry]) -> i32 {
    let line_count = row.iter().map(|entry| entry.lines.len()).fold(1, usize::max);
    ROW_HEIGHT + TEXT_LINE_HEIGHT * count(line_count - 1)
}

impl LegendEntry {
    /// Its width on one line.
    pub(super) fn width(&self) -> i32 {
        self.sample.indent() + text_width(&self.label, TEXT_SIZE)
    }
}

impl WrappedEntry {
    fn new(entry: &LegendEntry, max_width: i32) -> Self {
        let indent = entry.sample.indent();
        let lines = wrap(&entry.label, TEXT_SIZE, max_width - indent);
        let widest = lines.iter().map(|line| text_width(line, TEXT_SIZE)).max().unwrap_or(0);
        Self { sample: entry.sample, lines, width: indent + widest }
    }

    fn draw(&self, canvas: &mut Canvas, start: Position) {
        self.sample.draw(canvas, start);
        let style = TextStyle::new(TEXT_SIZE, HPos::Left, VPos::Center);
        for (index, line) in self.lines.iter().enumerate() {
            let position = start.offset(self.sample.indent(), TEXT_LINE_HEIGHT * count(index));
            canvas.text(line, position, style);
        }
    }
}

impl Sample {
    fn width(self) -> i32 {
        match self {
            Self::None => 0,
            Self::Marker(_) => 80,
            Self::Bar(_) | Self::Area(_) | Self::HatchedArea(_) => 190,
            Self::Line(_)
            | Self::SplitBar(..)
            | Self::Bound(_)
            | Self::OwnBound
            | Self::Contour => 270,
        }
    }

    /// The distance from its start to its label.
    fn indent(self) -> i32 {
        if matches!(self, Self::None) { 0 } else { self.width() + LABEL_GAP }
    }

    fn draw(self, canvas: &mut Canvas, start: Position) {
        let end = start.offset(self.width(), 0);
        let centre = start.offset(self.width() / 2, 0);
        let rect = Rect::from_corners(start.offset(0, -48), end.offset(0, 48));
        match self {
            Self::Line(style) => {
                marks::draw_line(canvas, &[start, end], style);
                marks::draw_marker(canvas, centre, style, Fill::for_series(style));
            }
            Self::Marker(style) => {
                marks::draw_marker(canvas, centre, style, Fill::for_series(style))
            }
            Self::Bar(style) => marks::draw_bar(canvas, rect, style, Fill::for_series(style)),
            Self::SplitBar(first, second) => {
                let left = Rect { right: centre.x, ..rect };
                marks::draw_bar(canvas, left, first, Fill::for_series(first));
                let right = Rect { left: centre.x, ..rect };
                marks::draw_bar(canvas, right, second, Fill::for_series(second));
            }
            Self::None => {}
            Self::Bound(index) => marks::draw_bound(canvas, &[start, end], index),
            Self::OwnBound => marks::draw_own_bound(canvas, &[start, end], BLACK),
            Self::Contour => canvas.polyline(&[start, end], BLACK.stroke_width(16)),
            Self::Area(colour) => canvas.rectangle(rect, colour.filled()),
            Self::HatchedArea(colour) => {
                canvas.rectangle(rect, colour.filled());
                marks::hatch_area(canvas, rect, colour);
            }
        }
    }
}

const ROW_HEIGHT: i32 = 140;
/// The space between a sample and its label.
const LABEL_GAP: i32 = 50;
const ENTRY_GAP: i32 = 130;
