//! Points as bars side by side, each with its value.

use super::values::{self, MAX_LIFT, SIDE_MARGIN, ValueLayout};
use super::{PointPlot, point_fill};
use crate::figures::{Line, Row};
use crate::format::{LargerUnit, common_decimals, fixed_text, ratio_decimals};
use crate::render::plot::canvas::font::{NOTE_SIZE, text_width};
use crate::render::plot::canvas::{Canvas, Position, Rect, to_units};
use crate::render::plot::kinds::bar_marks::{self, GROUP_WIDTH};
use crate::render::plot::marks;
use crate::render::plot::sheet::{
    Axis, Content, Frame, HEADER_ROW_HEIGHT, LegendEntry, Sample, Subplot,
};
use crate::render::plot::style::SeriesStyle;
use plotters::style::BLACK;
use std::ops::Range;

pub(super) fn subplot(plot: PointPlot<'_>, y: Axis) -> Subplot<'_> {
    let bars = Bars::new(plot, &y);
    let mut legend = legend(plot);
    legend.extend(plot.bounds_legend());
    Subplot {
        title: None,
        x: plot.x_axis(),
        y,
        legend,
        header_rows: bars.label_rows + plot.hint_rows(),
        content: Box::new(bars),
    }
}

/// A store that is shown with replication and with erasure coding has both styles in its entry.
fn legend(plot: PointPlot<'_>) -> Vec<LegendEntry> {
    let context = plot.context;
    // Systems that are named on the axis need no legend.
    if plot.context.lines.len() == 1 && context.is_only_panel() && context.has_systems_on_x() {
        return Vec::new();
    }
    let mut legend = Vec::new();
    for series in plot.visible_series() {
        let sample = match context.styles_along_x(series)[..] {
            [first, second, ..] => Sample::SplitBar(first, second),
            [only] => Sample::Bar(only),
            [] => Sample::Bar(series.style),
        };
        legend.push(LegendEntry { sample, label: series.label.to_owned() });
    }
    legend
}

struct Bars<'a> {
    plot: PointPlot<'a>,
    /// The width of a bar as a share of a category's width.
    bar_width: f64,
    format: ValueFormat,
    /// The width of the longest value.
    label_width: i32,
    /// The rows above the frame that the value of the highest bar may need.
    label_rows: i32,
}

/// A bar at its place on the canvas.
struct PlacedBar<'a> {
    point: &'a Row,
    /// The index of its series in the figure.
    series: usize,
    style: SeriesStyle,
    rect: Rect,
    whisker_top: i32,
}

impl<'a> Bars<'a> {
    fn new(plot: PointPlot<'a>, y: &Axis) -> Self {
        let points = plot.points;
        let group_sizes =
            plot.rows().map(|point| bar_count_at(&plot.context.lines, point.position));
        let bar_width = GROUP_WIDTH / group_sizes.fold(1.0, f64::max);
        let format = ValueFormat::new(plot);
        let widths = plot.rows().map(|point| text_width(&format.text(point), NOTE_SIZE));
        let label_width = widths.max().unwrap_or(0);

        let category_count = points.categories().map_or(1, <[usize]>::len).max(1) as f64;
        let bar_units =
            to_units(f64::from(plot.context.estimated_width) * bar_width / category_count);
        let highest = plot.rows().map(|point| {
            let bounds = points.bounds.iter().filter_map(|bound| bound.y_above(point));
            let top = bounds.chain(point.y.high).fold(point.y.value(), f64::max);
            let limit = y.scale.fraction(point.y.value()) + f64::from(MAX_LIFT) / LOW_PANEL_HEIGHT;
            y.scale.fraction(top).min(limit)
        });
        let free_height = to_units((1.0 - highest.fold(0.0, f64::max).min(1.0)) * LOW_PANEL_HEIGHT);
        let excess = values::height_above_bar(bar_units, label_width) - free_height;
        let label_rows = (excess + HEADER_ROW_HEIGHT - 30).max(0) / HEADER_ROW_HEIGHT;
        Self { plot, bar_width, format, label_width, label_rows }
    }

    fn place(&self, frame: &Frame<'_>) -> Vec<PlacedBar<'a>> {
        let context = self.plot.context;
        let lines = &self.plot.context.lines;
        let mut bars = Vec::new();
        for (line_index, (line, series)) in lines.iter().zip(&context.series).enumerate() {
            for point in line.rows {
                // The bars of a category are centred on it, whichever series it lacks.
                let bars_before = bar_count_at(&lines[..line_index], point.position);
                let offset = bars_before - bar_count_at(lines, point.position) / 2.0;
                let left = point.x + self.bar_width * offset;
                let foot = frame.corner(left, frame.y.scale.floor());
                let head = frame.corner(left + self.bar_width, point.y.value());
                let rect = Rect::from_corners(foot, head);
                bars.push(PlacedBar {
                    point,
                    series: series.index,
                    style: context.point_style(line_index, point),
                    rect,
                    whisker_top: point.y.high.map_or(rect.top, |y| frame.y_at(y).min(rect.top)),
                });
            }
        }
        bars
    }
}

impl Content for Bars<'_> {
    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        self.plot.draw_hint(canvas, frame);
        let bars = self.place(frame);
        let width = to_units(self.bar_width * f64::from(frame.category_width()));
        let whisker = bars.iter().map(|bar| bar.rect.top - bar.whisker_top).max().unwrap_or(0);
        let layout = ValueLayout::new(width, self.label_width, whisker);
        let by_series = || bars.chunk_by(|bar, next| bar.series == next.series);

        for series in by_series() {
            canvas.start_series(series[0].series);
            for bar in series {
                bar.draw(canvas, frame);
            }
        }
        canvas.end_series();
        self.plot.draw_baseline(canvas, frame);
        self.plot.draw_bounds(canvas, frame, GROUP_WIDTH / 2.0);
        for bar in &bars {
            let own = self.plot.points.bounds.iter().filter(|bound| bound.series.is_some());
            for y in
                own.filter_map(|bound| bound.y_above(bar.point)).filter(|y| frame.y.contains(*y))
            {
                let ends = [bar.rect.left, bar.rect.right].map(|x| Position::new(x, frame.y_at(y)));
                marks::draw_own_bound(canvas, &ends, BLACK);
            }
        }

        let are_intervals_wide = self.plot.has_wide_intervals(frame);
        // Values and error bars come last, so that no line runs through them.
        for series in by_series() {
            canvas.start_series(series[0].series);
            for bar in series {
                let x = bar.rect.centre_x();
                let text = self.format.text(bar.point);
                // A bar without height would be invisible without its value.
                let is_flat = bar.rect.height() == 0;
                let own_layout = ValueLayout::new(width, text_width(&text, NOTE_SIZE), 0);
                let layout = if is_flat { layout.or(own_layout) } else { layout };
                if let Some(layout) = layout {
                    let bounds = self.plot.points.bounds.iter();
                    let bounds = bounds.filter_map(|bound| bound.y_above(bar.point));
                    let bounds = bounds.filter(|y| frame.y.contains(*y)).map(|y| frame.y_at(y));
                    let foot = layout.foot(&text, bar.whisker_top, bounds.collect());
                    layout.draw(canvas, &text, Position::new(x, foot), bar.free_columns(&bars));
                }
                if are_intervals_wide {
                    frame.draw_faint_error_bar(canvas, &bar.point.y, x, BLACK);
                } else {
                    let columns = bar.rect.left..bar.rect.right;
                    bar_marks::draw_error_bar(canvas, frame, &columns, x, &bar.point.y);
                }
            }
        }
        canvas.end_series();
    }
}

impl PlacedBar<'_> {
    /// The columns above it that its value may cover without touching a higher one of `bars`.
    fn free_columns(&self, bars: &[Self]) -> Range<i32> {
        let margin = |x: i32| {
            let is_covered = |bar: &Self| {
                bar.rect.top < self.rect.top && (bar.rect.left..=bar.rect.right).contains(&x)
            };
            if bars.iter().any(is_covered) { SIDE_MARGIN } else { 0 }
        };
        let Rect { left, right, .. } = self.rect;
        left + margin(left - SIDE_MARGIN)..right - margin(right + SIDE_MARGIN)
    }

    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        let Self { point, style, rect, .. } = *self;
        marks::draw_bar(canvas, rect, style, point_fill(point, style));
        bar_marks::draw_breaks(canvas, frame, &(rect.left..rect.right), point.y.value());
        canvas.annotate_point(Position::new(rect.centre_x(), frame.y_at(point.y.value())));
    }
}

fn bar_count_at(lines: &[Line<'_>], position: usize) -> f64 {
    let points = lines.iter().flat_map(|line| line.rows);
    points.filter(|point| point.position == position).count() as f64
}

/// The one format of all values of a panel, in the unit of its y axis.
struct ValueFormat {
    divisor: f64,
    decimals: usize,
}

impl ValueFormat {
    fn new(plot: PointPlot<'_>) -> Self {
        let panel = plot.context.panel;
        let larger_unit = LargerUnit::for_amount(panel.y_quantity().unit, plot.context.max_y);
        let divisor = larger_unit.map_or(1.0, |unit| unit.factor);
        let values: Vec<f64> = plot.rows().map(|point| point.y.value() / divisor).collect();
        let decimals =
            if panel.style.ratio { ratio_decimals(&values) } else { common_decimals(&values) };
        Self { divisor, decimals }
    }

    fn text(&self, point: &Row) -> String {
        let value = point.y.value() / self.divisor;
        format!("{}{}", point.bounded().sign(), fixed_text(value, self.decimals))
    }
}

/// The height of panels that stand side by side, for estimates before the layout.
const LOW_PANEL_HEIGHT: f64 = 1200.0;
