//! Bars made of parts, one above the other.

use super::bar_marks::{self, GROUP_WIDTH};
use super::{LegendItem, PlotKind};
use crate::figures::{Panel, Stack, StackedBars};
use crate::format::amount_text;
use crate::render::plot::canvas::font::{NOTE_SIZE, text_width};
use crate::render::plot::canvas::{Canvas, Position, Rect};
use crate::render::plot::context::{PanelContext, StyledSeries};
use crate::render::plot::marks::{self, Fill};
use crate::render::plot::sheet::{
    Axis, Content, Frame, HEADER_ROW_HEIGHT, LegendEntry, Sample, Scale, ScaleStart, Subplot,
};
use distkv_experiment::figure::AxisSpec;
use distkv_experiment::quantity::Unit;
use distkv_experiment::stats::Estimate;

impl PlotKind for StackedBars {
    fn legend_items<'a>(&'a self, _panel: &'a Panel) -> Vec<LegendItem<'a>> {
        self.parts.iter().map(|name| LegendItem::Part(name)).collect()
    }

    fn y_values(&self, panel: &Panel) -> Vec<f64> {
        let mut values = Vec::new();
        for stack in panel.stacks() {
            let height = total_height(stack);
            values.push(height);
            values.push(stack.total.y.high.unwrap_or(height).max(height));
        }
        values
    }

    fn subplot<'a>(&'a self, context: &'a PanelContext<'a>) -> Subplot<'a> {
        let as_shares = is_drawn_as_shares(context);
        let new_bar = |stack| StackedBar::new(stack, self.quantity.unit, context, as_shares);
        let bars: Vec<StackedBar<'_>> = context.panel.stacks().into_iter().map(new_bar).collect();
        // The labels are rotated and stand above the bars.
        let label_width =
            bars.iter().map(|bar| text_width(&bar.label, NOTE_SIZE)).fold(0, i32::max);
        Subplot {
            title: None,
            x: context.category_axis(0..context.panel.x_axis.values.len()),
            y: y_axis(self, context, as_shares),
            legend: legend(context),
            header_rows: if label_width > 0 { label_width / HEADER_ROW_HEIGHT + 1 } else { 0 },
            content: Box::new(bars),
        }
    }
}

/// One bar, ready to be drawn.
struct StackedBar<'a> {
    stack: Stack<'a>,
    parts: &'a [StyledSeries<'a>],
    /// The edges of the bar on the x axis.
    left: f64,
    right: f64,
    /// The factor from the heights of the parts to values on the y axis.
    scale: f64,
    /// The text above the bar, which may be empty.
    label: String,
}

impl Content for Vec<StackedBar<'_>> {
    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        for bar in self {
            bar.draw(canvas, frame);
        }
    }
}

impl<'a> StackedBar<'a> {
    fn new(stack: Stack<'a>, unit: Unit, context: &'a PanelContext<'a>, as_shares: bool) -> Self {
        let series = &context.panel.series;
        let width = GROUP_WIDTH / series.len().max(1) as f64;
        let left =
            stack.total.position as f64 - GROUP_WIDTH / 2.0 + width * stack.total.series as f64;
        let mut words = Vec::new();
        if series.len() > 1 {
            words.push(series[stack.total.series].legend.clone());
        }
        if as_shares {
            words.push(amount_text(stack.total.y.value(), unit));
        }
        Self {
            stack,
            parts: &context.series,
            left,
            right: left + 0.9 * width,
            scale: if as_shares { 100.0 / total_height(stack) } else { 1.0 },
            label: words.join(" "),
        }
    }

    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        let columns = frame.x_at(self.left)..frame.x_at(self.right);
        let centre_x = i32::midpoint(columns.start, columns.end);
        let height = self.draw_parts(canvas, frame, centre_x);
        bar_marks::draw_breaks(canvas, frame, &columns, height);
        canvas.end_series();

        let mut top = Position::new(centre_x, frame.y_at(height));
        canvas.annotate_point(top);
        // The interval is that of the sum, so a bar of shares has none.
        let total = self.stack.total.y;
        if self.scale == 1.0
            && let (Some(low), Some(high)) = (total.low, total.high)
        {
            let low = height + low - total.value();
            let high = height + high - total.value();
            let around_top = Estimate { low: Some(low), high: Some(high), ..total };
            bar_marks::draw_error_bar(canvas, frame, &columns, centre_x, &around_top);
            top.y = top.y.min(frame.y_at(high));
        }
        if !self.label.is_empty() {
            bar_marks::draw_rotated_label(canvas, top, &self.label);
        }
    }

    /// Draws the parts from the axis upwards, and returns the y at which the last one ends.
    fn draw_parts(&self, canvas: &mut Canvas, frame: &Frame<'_>, centre_x: i32) -> f64 {
        let mut from = 0.0;
        for (index, part) in self.parts.iter().enumerate() {
            let height = part_height(self.stack, index);
            let to = from + height * self.scale;
            canvas.start_series(index);
            if self.stack.part(index).is_some() {
                canvas.annotate_point(Position::new(centre_x, frame.y_at(f64::midpoint(from, to))));
            }
            if height > 0.0 {
                let rect =
                    Rect::from_corners(frame.corner(self.left, from), frame.corner(self.right, to));
                marks::draw_bar(canvas, rect, part.style, Fill::Solid);
            }
            from = to;
        }
        from
    }
}

/// True if the bars differ too much for one axis, which neither another panel nor the figure's
/// block determines.
fn is_drawn_as_shares(context: &PanelContext<'_>) -> bool {
    let heights = context.panel.stacks().into_iter().map(total_height);
    let min = heights.clone().fold(f64::INFINITY, f64::min);
    let max = heights.fold(0.0, f64::max);
    max > MAX_HEIGHT_RATIO * min
        && context.is_only_panel()
        && context.panel.style.y == AxisSpec::default()
}

fn y_axis(bars: &StackedBars, context: &PanelContext<'_>, as_shares: bool) -> Axis {
    let name = context.y_label(&bars.quantity.name);
    if as_shares {
        let name = context.y_label(&context.fixed_text("drawn-share-of-total"));
        return Axis::with_unit(Scale::between(0.0, 100.0), &name, Unit::Percent, 100.0);
    }
    let scale = match context.panel.style.y.range {
        Some([from, to]) => Scale::between(from, to),
        None => Scale::linear(&context.y_values, ScaleStart::Zero),
    };
    Axis::with_unit(scale, &name, bars.quantity.unit, context.max_y)
}

/// A part that is too small to be seen in any bar has no entry in the legend.
fn legend(context: &PanelContext<'_>) -> Vec<LegendEntry> {
    let stacks: Vec<Stack<'_>> = context.figure.panels.iter().flat_map(Panel::stacks).collect();
    let mut legend = Vec::new();
    for (index, part) in context.series.iter().enumerate() {
        let is_visible = stacks
            .iter()
            .any(|&stack| part_height(stack, index) / total_height(stack) > MIN_VISIBLE_SHARE);
        if is_visible {
            legend.push(part.legend_entry(Sample::Bar));
        }
    }
    legend
}

fn part_height(stack: Stack<'_>, index: usize) -> f64 {
    stack.part(index).map_or(0.0, |height| height.max(0.0))
}

fn total_height(stack: Stack<'_>) -> f64 {
    stack.parts.iter().map(|part| part.y.value().max(0.0)).sum()
}

/// Above this ratio of the highest to the lowest bar, parts are drawn as shares of their bar.
const MAX_HEIGHT_RATIO: f64 = 8.0;
const MIN_VISIBLE_SHARE: f64 = 0.002;
