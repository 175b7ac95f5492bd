//! A ratio over two parameters: a cell for each measured point in the colour of its winner, and the
//! break-even line between the cells of the two winners.

use super::{LegendItem, PlotKind};
use crate::figures::{self, Cell, Coordinate, Panel, Surface};
use crate::names::legend_name;
use crate::render::plot::canvas::font::{NOTE_SIZE, TEXT_SIZE, text_width};
use crate::render::plot::canvas::{Canvas, Rect, TextStyle};
use crate::render::plot::context::PanelContext;
use crate::render::plot::sheet::{Axis, Content, Frame, LegendEntry, Sample, Subplot};
use crate::render::plot::style::{BLUE, PALETTE, VERMILION};
use distkv_experiment::stats::Estimate;
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{BLACK, Color as _, RGBColor, WHITE};

impl PlotKind for Surface {
    fn legend_items<'a>(&'a self, _panel: &'a Panel) -> Vec<LegendItem<'a>> {
        Vec::new()
    }

    fn subplot<'a>(&'a self, context: &'a PanelContext<'a>) -> Subplot<'a> {
        let panel = context.panel;
        let y_axis = panel.surface_y_axis();
        let is_less_better = panel.metric.more_is_better() == Some(false);
        Subplot {
            title: None,
            x: cell_axis(&panel.x_axis, &self.xs, context.parameter_label()),
            y: cell_axis(y_axis, &self.ys, context.y_label(&y_axis.label)),
            legend: legend(self, panel),
            header_rows: 0,
            content: Box::new(Cells { surface: self, is_less_better }),
        }
    }
}

struct Cells<'a> {
    surface: &'a Surface,
    is_less_better: bool,
}

impl Content for Cells<'_> {
    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        for cell in &self.surface.cells {
            self.draw_background(canvas, frame, cell);
        }
        for cell in &self.surface.cells {
            self.draw_break_even_edges(canvas, frame, cell);
        }
        for cell in &self.surface.cells {
            draw_ratio(canvas, frame, cell);
        }
    }
}

impl Cells<'_> {
    fn draw_background(&self, canvas: &mut Canvas, frame: &Frame<'_>, cell: &Cell) {
        let log_ratio = cell.ratio.value().ln();
        let advantage = if self.is_less_better { -log_ratio } else { log_ratio };
        let strength = (advantage / SATURATION_RATIO.ln()).clamp(-1.0, 1.0);
        let colour = if strength > 0.0 { SERIES_COLOUR } else { BASELINE_COLOUR };
        let x = cell.x as f64;
        let y = cell.y as f64;
        let rect =
            Rect::from_corners(frame.position(x - 0.5, y - 0.5), frame.position(x + 0.5, y + 0.5));
        canvas.rectangle(rect, colour.mix(0.6 * strength.abs()).filled());
        canvas.rectangle(rect, WHITE.stroke_width(8));
    }

    /// Draws the right and the upper edge of a cell, where the neighbour's ratio is on the other
    /// side of 1.
    fn draw_break_even_edges(&self, canvas: &mut Canvas, frame: &Frame<'_>, cell: &Cell) {
        let is_above_one = |cell: &Cell| cell.ratio.value() > 1.0;
        let is_opposite = |neighbour: &Cell| is_above_one(neighbour) != is_above_one(cell);
        let right = cell.x as f64 + 0.5;
        let top = cell.y as f64 + 0.5;
        let corner = frame.position(right, top);
        if self.surface.cell(cell.x + 1, cell.y).is_some_and(is_opposite) {
            canvas.polyline(&[frame.position(right, top - 1.0), corner], BLACK.stroke_width(16));
        }
        if self.surface.cell(cell.x, cell.y + 1).is_some_and(is_opposite) {
            canvas.polyline(&[frame.position(right - 1.0, top), corner], BLACK.stroke_width(16));
        }
    }
}

/// Writes the ratio of a cell, in brackets if its interval includes 1.
fn draw_ratio(canvas: &mut Canvas, frame: &Frame<'_>, cell: &Cell) {
    let Estimate { median, low, high, .. } = cell.ratio;
    let mut text = if median >= 1.95 { format!("{median:.1}x") } else { format!("{median:.2}x") };
    if let (Some(low), Some(high)) = (low, high)
        && (low..=high).contains(&1.0)
    {
        text = format!("({text})");
    }
    let fits = text_width(&text, TEXT_SIZE) + 120 < frame.category_width();
    let size = if fits { TEXT_SIZE } else { NOTE_SIZE };
    let centre = frame.position(cell.x as f64, cell.y as f64);
    canvas.annotate_point(centre);
    canvas.text(&text, centre, TextStyle::new(size, HPos::Center, VPos::Center));
}

fn cell_axis(axis: &figures::Axis, coordinates: &[Coordinate], label: String) -> Axis {
    let mut names = Vec::new();
    for (position, coordinate) in coordinates.iter().enumerate() {
        names.push(legend_name(&axis.tick(position), coordinate.is_simulated));
    }
    Axis::categorical(names, label)
}

fn legend(surface: &Surface, panel: &Panel) -> Vec<LegendEntry> {
    let comparative = if panel.metric.more_is_better().is_some() { "better" } else { "more" };
    let winner = |colour: RGBColor, name: &str| LegendEntry {
        sample: Sample::Area(colour.mix(0.5)),
        label: format!("{comparative}: {name}"),
    };
    let mut legend = Vec::new();
    // The panel of a publication shares the legend of ours.
    if !panel.is_published() {
        legend.push(winner(SERIES_COLOUR, &panel.series[surface.series].legend));
        legend.push(winner(BASELINE_COLOUR, surface.baseline_name(&panel.series)));
    }
    if !surface.is_on_one_side() {
        legend.push(LegendEntry { sample: Sample::Contour, label: "break-even".to_owned() });
    }
    legend
}

/// The colour of the cells in which the series is better.
const SERIES_COLOUR: RGBColor = PALETTE[VERMILION];
/// The colour of the cells in which its baseline is better.
const BASELINE_COLOUR: RGBColor = PALETTE[BLUE];
/// From this ratio on, and from its inverse down, the colour has its full strength.
const SATURATION_RATIO: f64 = 4.0;
