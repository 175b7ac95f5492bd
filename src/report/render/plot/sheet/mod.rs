//! The sheet of a figure: title, legend, panels with ticks and labels, footnote. Everything is
//! measured before it is drawn, so that nothing is clipped or overlaps.
//!
//! The sheet has 1000 units per inch (440 on a slide), and the view box sets its size in inches.

mod axis;
mod frame;
mod legend;
mod scale;
mod size;
mod subplot;
mod x_labels;

pub(super) use axis::{Axis, Tick};
pub(super) use frame::Frame;
pub(super) use legend::{LegendEntry, Sample};
pub(super) use scale::{Scale, ScaleStart};
pub(super) use size::SheetSize;
pub(super) use subplot::{Content, HEADER_ROW_HEIGHT, Subplot};

use super::PlotError;
use super::canvas::font::{NOTE_SIZE, TEXT_SIZE, TITLE_SIZE, text_width, wrap};
use super::canvas::{Canvas, Position, Rect, TextStyle};
use legend::Legend;
use plotters::style::text_anchor::{HPos, VPos};
use subplot::PlacedSubplot;
use x_labels::XLabels;

/// The whole figure, ready to be laid out.
pub(super) struct Sheet<'a> {
    /// Empty if a caption beside the figure contains the title.
    pub title: String,
    pub legend: Vec<LegendEntry>,
    /// The panels in rows, from left to right. The labels of the first one's axes stand for all.
    pub panels: Vec<Subplot<'a>>,
    /// Empty in the same case as the title.
    pub footnote: String,
    pub size: SheetSize,
}

/// The positions of all parts of a sheet.
struct Layout<'a> {
    title: Vec<String>,
    legend: Legend,
    legend_top: i32,
    /// Never empty.
    panels: Vec<PlacedSubplot<'a>>,
    /// The rectangle around the frames of all panels.
    plot_area: Rect,
    x_label: Vec<String>,
    x_label_top: i32,
    y_label: Vec<String>,
    footnote: Vec<String>,
    footnote_top: i32,
    height: i32,
}

impl Sheet<'_> {
    pub fn draw(&self) -> Result<Canvas, PlotError> {
        self.check_width()?;
        let layout = self.fit_to_height()?;
        let width = self.size.width;
        let height = self.size.height.unwrap_or(layout.height);
        let mut canvas = Canvas::new(width, height, self.size.inches_per_unit);

        let title_top = Position::new(width / 2, MARGIN);
        draw_centred_lines(&mut canvas, &layout.title, title_top, TITLE_SIZE, TITLE_LINE_HEIGHT);
        layout.legend.draw(&mut canvas, layout.legend_top, width);
        for panel in &layout.panels {
            panel.draw(&mut canvas);
        }
        layout.draw_axis_labels(&mut canvas);
        if self.size.has_x_label_per_panel {
            layout.draw_x_label_of_each_panel(&mut canvas);
        }
        let note_top = Position::new(width / 2, layout.footnote_top);
        draw_centred_lines(&mut canvas, &layout.footnote, note_top, NOTE_SIZE, NOTE_LINE_HEIGHT);
        Ok(canvas)
    }

    /// Refuses a given width that is too small, because text keeps its size at such a width.
    fn check_width(&self) -> Result<(), PlotError> {
        let x_label_width = match self.panels.first() {
            Some(panel) => text_width(&panel.x.label, TEXT_SIZE) + Y_LABEL_WIDTH,
            None => 0,
        };
        let widest = self.legend.iter().map(LegendEntry::width).fold(x_label_width, i32::max);
        let min_width = widest.min(WRAPPED_WIDTH) + 2 * MARGIN;
        if self.size.is_width_given && min_width > self.size.width {
            return Err(PlotError::TooNarrow { min_width_cm: self.size.units_to_cm(min_width) });
        }
        Ok(())
    }

    /// The layout in which the panels fill the given height, or else have their default height.
    fn fit_to_height(&self) -> Result<Layout<'_>, PlotError> {
        let panel_count = self.panels.len();
        let default_height = self.size.default_panel_height(panel_count);
        let layout = self.lay_out(default_height)?;
        let Some(given_height) = self.size.height else { return Ok(layout) };

        let row_count = count(panel_count.div_ceil(self.size.column_count(panel_count)));
        let panel_height = default_height + (given_height - layout.height) / row_count;
        if panel_height < MIN_PANEL_HEIGHT {
            let min_height = layout.height + row_count * (MIN_PANEL_HEIGHT - default_height);
            return Err(PlotError::TooLow { min_height_cm: self.size.units_to_cm(min_height) });
        }
        self.lay_out(panel_height)
    }

    fn lay_out(&self, panel_height: i32) -> Result<Layout<'_>, PlotError> {
        let inner_width = self.size.width - 2 * MARGIN;
        let title = wrap(&self.title, TITLE_SIZE, inner_width);
        let legend = Legend::new(&self.legend, inner_width);
        let legend_top = MARGIN + TITLE_LINE_HEIGHT * count(title.len());

        let y_label = self.y_label(panel_height);
        let left = Y_LABEL_WIDTH + TEXT_LINE_HEIGHT * count(y_label.len().saturating_sub(1));
        let panels =
            self.place_panels(Position::new(left, legend_top + legend.height()), panel_height);
        let (Some(first), Some(last)) = (panels.first(), panels.last()) else {
            return Err(PlotError::NoPanel);
        };
        let right = panels.iter().map(|panel| panel.frame.rect.right).fold(i32::MIN, i32::max);
        let plot_area = Rect { right, bottom: last.frame.rect.bottom, ..first.frame.rect };

        let x_label_top = plot_area.bottom + x_labels_height(&panels);
        let x_label_width = 2 * (self.size.width - plot_area.centre_x() - MARGIN);
        let common_label =
            if self.size.has_x_label_per_panel { "" } else { &first.subplot.x.label };
        let x_label = wrap(common_label, TEXT_SIZE, x_label_width);
        let x_label_height =
            if x_label.is_empty() { 0 } else { TEXT_LINE_HEIGHT * count(x_label.len()) + 35 };
        let footnote = wrap(&self.footnote, NOTE_SIZE, inner_width);
        let last_row = panels.chunks(self.size.column_count(panels.len())).last();
        let footnote_top =
            x_label_top + x_label_height + self.own_x_labels_height(last_row.unwrap_or_default());
        let height = footnote_top + NOTE_LINE_HEIGHT * count(footnote.len()) + 15;
        Ok(Layout {
            title,
            legend,
            legend_top,
            panels,
            plot_area,
            x_label,
            x_label_top,
            y_label,
            footnote,
            footnote_top,
            height,
        })
    }

    /// The lines of the label of y, which may reach a little beyond the panels.
    fn y_label(&self, panel_height: i32) -> Vec<String> {
        let Some(first) = self.panels.first() else { return Vec::new() };
        let row_count = self.panels.len().div_ceil(self.size.column_count(self.panels.len()));
        wrap(&first.y.label, TEXT_SIZE, panel_height * count(row_count) + 250)
    }

    /// Places all panels to the right of `corner` and below it.
    fn place_panels(&self, corner: Position, panel_height: i32) -> Vec<PlacedSubplot<'_>> {
        let column_count = self.size.column_count(self.panels.len());
        let column_width = self.size.column_width(self.panels.len(), corner.x);
        let y_ticks = self.panels.iter().flat_map(|panel| &panel.y.ticks);
        let y_ticks_width = y_ticks.map(|tick| text_width(&tick.label, TEXT_SIZE)).max();
        let title_of = |panel: &Subplot<'_>| {
            wrap(panel.title.as_deref().unwrap_or_default(), TEXT_SIZE, column_width - 3 * MARGIN)
        };

        let mut placed = Vec::new();
        let mut top = corner.y;
        for row in self.panels.chunks(column_count) {
            let row_start = placed.len();
            let title_lines = row.iter().map(|panel| title_of(panel).len()).max().unwrap_or(0);
            let header_rows = row.iter().map(|panel| panel.header_rows).max().unwrap_or(0);
            let frame_top =
                top + TEXT_LINE_HEIGHT * count(title_lines) + HEADER_ROW_HEIGHT * header_rows + 80;
            for (column, panel) in row.iter().enumerate() {
                let left = corner.x + column_width * count(column);
                let is_last_column = column + 1 == column_count;
                let right = if is_last_column { self.size.width } else { left + column_width };
                let rect = Rect {
                    left: left + y_ticks_width.unwrap_or(0) + 40,
                    top: frame_top,
                    right: right - MARGIN - last_label_overhang(&panel.x),
                    bottom: frame_top + panel_height,
                };
                let frame = Frame { rect, x: &panel.x, y: &panel.y, header_rows };
                let labels_left = if column == 0 { 0 } else { left };
                let x_labels = XLabels::new(&frame, &(labels_left..=right - 5));
                let title = title_of(panel);
                let widest = title.iter().map(|line| text_width(line, TEXT_SIZE)).max();
                let title_x = rect.centre_x().min(right - MARGIN - widest.unwrap_or(0) / 2);
                let title_top = Position::new(title_x, top + 45);
                placed.push(PlacedSubplot { subplot: panel, frame, x_labels, title, title_top });
            }
            let row = &placed[row_start..];
            top = frame_top + panel_height + x_labels_height(row) + self.own_x_labels_height(row);
        }
        placed
    }

    /// The room for the labels of x below a row of panels, if each has its own.
    fn own_x_labels_height(&self, row: &[PlacedSubplot<'_>]) -> i32 {
        let has_label = row.iter().any(|panel| !panel.subplot.x.label.is_empty());
        if self.size.has_x_label_per_panel && has_label { TEXT_LINE_HEIGHT + 35 } else { 0 }
    }
}

impl Layout<'_> {
    fn draw_x_label_of_each_panel(&self, canvas: &mut Canvas) {
        for panel in &self.panels {
            let rect = panel.frame.rect;
            let below_ticks = rect.bottom + x_labels_height(std::slice::from_ref(panel));
            let top = Position::new(rect.centre_x(), below_ticks);
            draw_centred_lines(canvas, [&panel.subplot.x.label], top, TEXT_SIZE, TEXT_LINE_HEIGHT);
        }
    }

    fn draw_axis_labels(&self, canvas: &mut Canvas) {
        let area = self.plot_area;
        let x_top = Position::new(area.centre_x(), self.x_label_top);
        draw_centred_lines(canvas, &self.x_label, x_top, TEXT_SIZE, TEXT_LINE_HEIGHT);

        let style = TextStyle::new(TEXT_SIZE, HPos::Center, VPos::Top).rotated();
        let y_top = Position::new(MARGIN - 10, i32::midpoint(area.top, area.bottom));
        for (index, line) in self.y_label.iter().enumerate() {
            canvas.text(line, y_top.offset(TEXT_LINE_HEIGHT * count(index), 0), style);
        }
    }
}

/// The height of the highest tick labels below any of these panels.
fn x_labels_height(panels: &[PlacedSubplot<'_>]) -> i32 {
    panels.iter().map(|panel| panel.x_labels.height()).max().unwrap_or(0) + 65
}

/// The space to the right of a frame for the last number on its x axis.
fn last_label_overhang(axis: &Axis) -> i32 {
    if axis.is_categorical {
        return 0;
    }
    let half_width = axis.ticks.last().map_or(0, |tick| text_width(&tick.label, TEXT_SIZE) / 2);
    (half_width - 60).max(30)
}

fn draw_centred_lines(
    canvas: &mut Canvas,
    lines: impl IntoIterator<Item = impl AsRef<str>>,
    top: Position,
    size: f64,
    line_height: i32,
) {
    let style = TextStyle::new(size, HPos::Center, VPos::Top);
    for (index, line) in lines.into_iter().enumerate() {
        canvas.text(line.as_ref(), top.offset(0, line_height * count(index)), style);
    }
}

/// A number of things as a factor for a length.
fn count(length: usize) -> i32 {
    i32::try_from(length).unwrap_or(i32::MAX / 1000)
}

const MARGIN: i32 = 45;
const MIN_PANEL_HEIGHT: i32 = 400;
const TITLE_LINE_HEIGHT: i32 = 140;
const TEXT_LINE_HEIGHT: i32 = 125;
const NOTE_LINE_HEIGHT: i32 = 118;
/// Legends and labels are wrapped, but to no less than this width.
const WRAPPED_WIDTH: i32 = 1850;
/// The space for the label of y, left of the numbers.
const Y_LABEL_WIDTH: i32 = MARGIN + TEXT_LINE_HEIGHT + 30;
