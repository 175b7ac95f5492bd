//! Cumulative distributions.

use super::PlotKind;
use crate::figures::{Line, Panel};
use crate::format::{fixed_text, unit_symbol};
use crate::names::metric_label;
use crate::render::plot::canvas::{Canvas, Position};
use crate::render::plot::context::{PanelContext, StyledSeries};
use crate::render::plot::marks::{self, Fill};
use crate::render::plot::sheet::{Axis, Content, Frame, Sample, Scale, ScaleStart, Subplot, Tick};
use crate::render::plot::style::SeriesStyle;
use distkv_experiment::text;

pub(super) struct Distributions;

impl PlotKind for Distributions {
    fn shared_x_values(&self, panel: &Panel) -> Vec<f64> {
        panel.lines().iter().flat_map(|line| [line.quantile(0.0), line.quantile(1.0)]).collect()
    }

    fn subplot<'a>(&'a self, context: &'a PanelContext<'a>) -> Subplot<'a> {
        let metric = &context.panel.metric;
        let mut legend = Vec::new();
        for (distribution, series) in context.lines.iter().zip(&context.series) {
            let mut entry = series.legend_entry(Sample::Line);
            // Panels differ in the number of samples, and the values of latencies are quantiles.
            if context.is_only_panel() && metric.latency().is_none() {
                entry.label = text!(
                    "legend-sample-count",
                    name = series.label,
                    count = distribution.rows.len()
                );
            }
            legend.push(entry);
        }
        let x_spec = &context.panel.style.x;
        let x_scale = Scale::new(&context.shared_x_values, ScaleStart::LeastValue, x_spec);
        let x_label = context.x_label(&metric_label(metric), unit_symbol(metric.unit_kind()));
        Subplot {
            title: None,
            x: Axis::numeric(x_scale, x_label),
            y: share_axis(context),
            legend,
            header_rows: 0,
            content: Box::new(Curves { distributions: &context.lines, series: &context.series }),
        }
    }
}

struct Curves<'a> {
    distributions: &'a [Line<'a>],
    series: &'a [StyledSeries<'a>],
}

impl Content for Curves<'_> {
    fn draw(&self, canvas: &mut Canvas, frame: &Frame<'_>) {
        for (distribution, series) in self.distributions.iter().zip(self.series) {
            canvas.start_series(series.index);
            draw_curve(canvas, frame, *distribution, series.style);
        }
        canvas.end_series();
    }
}

/// Draws a step at each sample, and a marker at each quartile.
fn draw_curve(canvas: &mut Canvas, frame: &Frame<'_>, curve: Line<'_>, style: SeriesStyle) {
    let count = curve.rows.len() as f64;
    let mut path = vec![frame.position(curve.quantile(0.0), 0.0)];
    for (index, value) in curve.rows.iter().map(|row| row.y.value()).enumerate() {
        let step_top = frame.position(value, (index + 1) as f64 / count);
        path.push(frame.position(value, index as f64 / count));
        path.push(step_top);
        canvas.annotate_point(frame.rect.clamp(step_top));
    }
    let end_x = frame.rect.right.max(frame.x_at(curve.quantile(1.0)));
    path.push(Position::new(end_x, frame.y_at(1.0)));
    frame.draw_line(canvas, &path, style);

    for share in [0.25, 0.5, 0.75, 1.0] {
        let value = curve.quantile(share);
        if frame.contains(value, share) {
            marks::draw_marker(
                canvas,
                frame.position(value, share),
                style,
                Fill::for_series(style),
            );
        }
    }
}

fn share_axis(context: &PanelContext<'_>) -> Axis {
    let tick = |value: f64| Tick { value, label: fixed_text(value, 2) };
    Axis {
        scale: Scale::between(0.0, 1.03),
        ticks: [0.0, 0.25, 0.5, 0.75, 1.0].into_iter().map(tick).collect(),
        label: context.y_label(&context.fixed_text("drawn-cumulative-fraction")),
        is_categorical: false,
    }
}
