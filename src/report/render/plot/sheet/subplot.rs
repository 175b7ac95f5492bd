//! One panel of a sheet: its title, grid and axes around the content that a kind of plot draws.

use super::x_labels::XLabels;
use super::{Axis, Frame, LegendEntry, TEXT_LINE_HEIGHT, draw_centred_lines};
use crate::render::plot::canvas::font::TEXT_SIZE;
use crate::render::plot::canvas::{Canvas, Position, Rect, TextStyle};
use crate::render::plot::style::GRID_COLOUR;
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{BLACK, Color as _};

/// The height of a row of annotations above a panel.
pub(in crate::render::plot) const HEADER_ROW_HEIGHT: i32 = 120;

/// What a kind of plot draws between the axes, and in the rows above them.
pub(in crate::render::plot) trait Content {
    /// Draws the shaded areas that lie behind the grid.
    fn draw_background(&self, _canvas: &mut Canvas, _frame: &Frame<'_>) {}

    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>);
}

/// A panel without its position on the sheet.
pub(in crate::render::plot) struct Subplot<'a> {
    /// The title above the panel; None if the figure has no facets.
    pub title: Option<String>,
    pub x: Axis,
    pub y: Axis,
    /// The entries that the panel needs in the figure's legend.
    pub legend: Vec<LegendEntry>,
    /// The number of rows above the panel in which its content draws annotations.
    pub header_rows: i32,
    pub content: Box<dyn Content + 'a>,
}

/// A panel with its position on the sheet.
pub(super) struct PlacedSubplot<'a> {
    pub subplot: &'a Subplot<'a>,
    pub frame: Frame<'a>,
    pub x_labels: XLabels,
    /// The lines of its title, and the middle of their upper edge.
    pub title: Vec<String>,
    pub title_top: Position,
}

impl PlacedSubplot<'_> {
    pub fn draw(&self, canvas: &mut Canvas) {
        self.subplot.content.draw_background(canvas, &self.frame);
        self.draw_grid(canvas);
        self.subplot.content.draw(canvas, &self.frame);
        self.draw_axes(canvas);
        draw_centred_lines(canvas, &self.title, self.title_top, TEXT_SIZE, TEXT_LINE_HEIGHT);
    }

    fn draw_grid(&self, canvas: &mut Canvas) {
        if self.frame.y.is_categorical {
            return;
        }
        for tick in &self.frame.y.ticks {
            let line = self.frame.horizontal_line(self.frame.y_at(tick.value));
            canvas.polyline(&line, GRID_COLOUR.stroke_width(5));
        }
    }

    fn draw_axes(&self, canvas: &mut Canvas) {
        let Rect { left, top, right, bottom } = self.frame.rect;
        for value in self.frame.y.scale.minor_ticks() {
            let start = Position::new(left, self.frame.y_at(value));
            canvas.polyline(&[start, start.offset(-14, 0)], BLACK.stroke_width(4));
        }
        for tick in &self.frame.y.ticks {
            let start = Position::new(left, self.frame.y_at(tick.value));
            canvas.polyline(&[start, start.offset(-25, 0)], BLACK.stroke_width(6));
            let style = TextStyle::new(TEXT_SIZE, HPos::Right, VPos::Center);
            canvas.text(&tick.label, start.offset(-40, 0), style);
        }
        self.x_labels.draw(canvas, bottom);
        let axes =
            [Position::new(left, top), Position::new(left, bottom), Position::new(right, bottom)];
        canvas.polyline(&axes, BLACK.stroke_width(8));
    }
}
