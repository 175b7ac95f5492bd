//! A ratio over two parameters: a cell for each measured point in the colour of its winner, and the
//! break-even line between cells whose intervals lie on opposite sides of 1.

use super::{LegendItem, PlotKind};
use crate::figures::wording::MapLegend;
use crate::figures::{self, Coordinate, Panel, Row, Surface};
use crate::format::{fixed_text, ratio_decimals};
use crate::names::legend_name;
use crate::render::plot::canvas::font::{NOTE_SIZE, TEXT_SIZE, text_width};
use crate::render::plot::canvas::{Canvas, Rect, TextStyle};
use crate::render::plot::context::PanelContext;
use crate::render::plot::marks;
use crate::render::plot::sheet::{Axis, Content, Frame, LegendEntry, Sample, Subplot};
use crate::render::plot::style::{BLUE, PALETTE, VERMILION};
use distkv_experiment::text;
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
        let cells = Cells { surface: self, context, is_less_better };
        Subplot {
            title: None,
            x: cells.axis(&panel.x_axis, &self.xs, context.parameter_label()),
            y: cells.axis(y_axis, &self.ys, context.y_label(&y_axis.label)),
            legend: cells.legend(),
            header_rows: 0,
            content: Box::new(cells),
        }
    }
}

struct Cells<'a> {
    surface: &'a Surface,
    context: &'a PanelContext<'a>,
    is_less_better: bool,
}

/// The side of 1 on which a ratio lies beyond doubt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Side {
    Below,
    Above,
}

/// The one format of all ratios of a figure.
struct RatioFormat {
    decimals: usize,
    /// False for a bare number, without the sign of a factor.
    is_factor: bool,
    size: f64,
}

impl Content for Cells<'_> {
    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        for cell in &self.context.panel.rows {
            self.draw_cell(canvas, frame, cell);
        }
        for edge in self.break_even_edges() {
            canvas.polyline(&edge.map(|[x, y]| frame.position(x, y)), BLACK.stroke_width(16));
        }
        let format = self.format(frame.category_width());
        let style = TextStyle::new(format.size, HPos::Center, VPos::Center);
        for cell in &self.context.panel.rows {
            let centre = frame.position(cell.position as f64, cell.y_position() as f64);
            canvas.annotate_point(centre);
            canvas.text(&format.text(cell), centre, style);
        }
    }
}

impl Cells<'_> {
    fn draw_cell(&self, canvas: &mut Canvas, frame: &Frame<'_>, cell: &Row) {
        let log_ratio = cell.y.value().ln();
        let advantage = if self.is_less_better { -log_ratio } else { log_ratio };
        let strength = (advantage / SATURATION_RATIO.ln()).clamp(-1.0, 1.0);
        let colour = if strength > 0.0 { SERIES_COLOUR } else { BASELINE_COLOUR };
        let x = cell.position as f64;
        let y = cell.y_position() as f64;
        let rect =
            Rect::from_corners(frame.position(x - 0.5, y - 0.5), frame.position(x + 0.5, y + 0.5));
        if !is_within_noise(cell) {
            let colour = colour.mix(0.6 * strength.abs());
            canvas.rectangle(rect, colour.filled());
            if strength < 0.0 {
                marks::hatch_area(canvas, rect, colour);
            }
        }
        canvas.rectangle(rect, WHITE.stroke_width(8));
    }

    /// The ends of the edges between cells on opposite sides of 1, as x and y.
    fn break_even_edges(&self) -> Vec<[[f64; 2]; 2]> {
        let is_published = self.context.panel.is_published();
        let mut edges = Vec::new();
        for cell in &self.context.panel.rows {
            let Some(own) = side(cell, is_published) else { continue };
            let is_opposite = |x, y| {
                let mut cells = self.context.panel.rows.iter();
                let other = cells
                    .find(|other| other.position == x && other.y_position() == y)
                    .and_then(|other| side(other, is_published));
                other.is_some_and(|other| other != own)
            };
            let right = cell.position as f64 + 0.5;
            let top = cell.y_position() as f64 + 0.5;
            if is_opposite(cell.position + 1, cell.y_position()) {
                edges.push([[right, top - 1.0], [right, top]]);
            }
            if is_opposite(cell.position, cell.y_position() + 1) {
                edges.push([[right - 1.0, top], [right, top]]);
            }
        }
        edges
    }

    /// The most explicit format in which the cells of all panels fit into `cell_width`.
    fn format(&self, cell_width: i32) -> RatioFormat {
        let cells: Vec<&Row> =
            self.context.figure.panels.iter().flat_map(|panel| &panel.rows).collect();
        let ratios: Vec<f64> = cells.iter().map(|cell| cell.y.value()).collect();
        let decimals = ratio_decimals(&ratios);
        let widest = |format: &RatioFormat| {
            cells.iter().map(|cell| text_width(&format.text(cell), format.size)).fold(1, i32::max)
        };
        let room = cell_width - 40;
        for size in [TEXT_SIZE, NOTE_SIZE] {
            let format = RatioFormat { decimals, is_factor: true, size };
            if widest(&format) <= room {
                return format;
            }
        }
        // Smaller text is the last resort, because numbers that overlap cannot be read at all.
        let plain = RatioFormat { decimals, is_factor: false, size: NOTE_SIZE };
        let factor = f64::from(cell_width - 10) / f64::from(widest(&plain));
        RatioFormat { size: NOTE_SIZE * factor.clamp(0.3, 1.0), ..plain }
    }

    /// Several maps have no room for a word at a tick, so a simulated column gets an asterisk.
    fn axis(&self, axis: &figures::Axis, coordinates: &[Coordinate], label: String) -> Axis {
        let mut names = Vec::new();
        for (position, coordinate) in coordinates.iter().enumerate() {
            let tick = &axis.values[position].tick;
            names.push(if coordinate.is_simulated && self.context.figure.has_several_metrics() {
                format!("{tick}*")
            } else {
                legend_name(tick, coordinate.is_simulated)
            });
        }
        Axis::categorical(names, label)
    }

    fn legend(&self) -> Vec<LegendEntry> {
        let panel = self.context.panel;
        let entry = |sample, text: &str| LegendEntry {
            sample,
            label: self.context.figure.style.shown(text),
        };
        let mut legend = Vec::new();
        // The panel of a publication shares the legend of ours.
        if !panel.is_published() {
            let texts = MapLegend::new(self.context.figure, panel, self.surface);
            legend.push(entry(Sample::None, &texts.numbers));
            legend.push(entry(Sample::Area(SERIES_COLOUR.mix(0.3)), &texts.series_wins));
            legend.push(entry(Sample::HatchedArea(BASELINE_COLOUR.mix(0.3)), &texts.baseline_wins));
        }
        if self.context.panel.rows.iter().any(is_within_noise) {
            legend.push(entry(Sample::None, &text!("drawn-within-noise")));
        }
        let has_simulated = self.surface.xs.iter().any(|column| column.is_simulated);
        if has_simulated && self.context.figure.has_several_metrics() {
            legend.push(entry(Sample::None, &text!("drawn-simulated-column")));
        }
        if !self.break_even_edges().is_empty() {
            legend.push(entry(Sample::Contour, &text!("drawn-break-even")));
        }
        legend
    }
}

impl RatioFormat {
    /// The ratio of a cell, in brackets if its interval includes 1.
    fn text(&self, cell: &Row) -> String {
        let number = fixed_text(cell.y.value(), self.decimals);
        let text = if self.is_factor { text!("factor", number = number) } else { number };
        if is_within_noise(cell) { format!("({text})") } else { text }
    }
}

fn is_within_noise(cell: &Row) -> bool {
    cell.y.low.zip(cell.y.high).is_some_and(|(low, high)| (low..=high).contains(&1.0))
}

/// None unless the interval excludes 1. A published ratio has no interval, and is taken as stated.
fn side(cell: &Row, is_published: bool) -> Option<Side> {
    let is_certain = is_published || cell.y.low.is_some() && !is_within_noise(cell);
    is_certain.then_some(if cell.y.value() > 1.0 { Side::Above } else { Side::Below })
}

/// The colour of the cells in which the series is better.
const SERIES_COLOUR: RGBColor = PALETTE[VERMILION];
/// The colour of the cells in which its baseline is better. These are also hatched.
const BASELINE_COLOUR: RGBColor = PALETTE[BLUE];
/// From this ratio on, and from its inverse down, the colour has its full strength.
const SATURATION_RATIO: f64 = 4.0;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::Place;
    use distkv_experiment::stats::Estimate;

    #[test]
    fn only_an_interval_that_excludes_one_puts_a_cell_on_a_side() {
        let cell = |median, low, high| {
            Row::new(0, Place::Cell(0), Estimate { median, low, high, trials: 3 })
        };
        assert_eq!(side(&cell(1.2, Some(1.1), Some(1.3)), false), Some(Side::Above));
        assert_eq!(side(&cell(0.8, Some(0.7), Some(0.9)), false), Some(Side::Below));
        assert_eq!(side(&cell(0.99, Some(0.9), Some(1.1)), false), None);
        assert_eq!(side(&cell(0.8, None, None), false), None);
        assert_eq!(side(&cell(0.8, None, None), true), Some(Side::Below));
    }
}
