//! Shades the bandwidths at which the machine, and not the network, limits the systems.
//!
//! Only a figure that has the bandwidth on x and the bound of each series is shaded. An area reaches
//! halfway to the neighbouring points.

use super::PointPlot;
use crate::figures::{Row, XKind};
use crate::render::plot::canvas::{Canvas, Rect};
use crate::render::plot::sheet::{Frame, LegendEntry, Sample};
use plotters::style::{BLACK, Color as _, RGBAColor};

/// How many of the systems the CPU or the disk limits at one bandwidth.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Limited {
    None,
    Some,
    All,
}

impl Limited {
    fn colour(self) -> RGBAColor {
        BLACK.mix(match self {
            Self::None => 0.0,
            Self::Some => 0.06,
            Self::All => 0.16,
        })
    }
}

pub(super) fn legend(plot: PointPlot<'_>) -> Vec<LegendEntry> {
    let columns = columns(plot);
    let kinds =
        [(Limited::Some, "drawn-some-machine-bound"), (Limited::All, "drawn-all-machine-bound")];
    let shown = kinds.into_iter().filter(|(kind, _)| columns.iter().any(|(_, own)| own == kind));
    let entry = |(kind, id): (Limited, _)| LegendEntry {
        sample: Sample::Area(kind.colour()),
        label: plot.context.fixed_text(id),
    };
    shown.map(entry).collect()
}

pub(super) fn draw(plot: PointPlot<'_>, canvas: &mut Canvas, frame: &Frame<'_>) {
    let columns = columns(plot);
    let borders = columns.array_windows().map(|[(left, _), (right, _)]| {
        frame.x_at(*left).midpoint(frame.x_at(*right)).clamp(frame.rect.left, frame.rect.right)
    });
    let edges: Vec<i32> =
        [frame.rect.left].into_iter().chain(borders).chain([frame.rect.right]).collect();
    for ((_, limited), &[left, right]) in columns.iter().zip(edges.array_windows()) {
        canvas.rectangle(Rect { left, right, ..frame.rect }, limited.colour().filled());
    }
}

/// The measured bandwidths in ascending order; empty if the plot is not shaded.
fn columns(plot: PointPlot<'_>) -> Vec<(f64, Limited)> {
    let has_own_bounds = plot.points.bounds.iter().any(|bound| bound.series.is_some());
    let is_over_rates =
        plot.points.x_kind == XKind::Number && plot.context.panel.x_axis.key == "rate_mbit";
    let mut rows: Vec<&Row> = plot.rows().filter(|_| has_own_bounds && is_over_rates).collect();
    rows.sort_by(|left, right| left.x.total_cmp(&right.x));
    let column = |rows: &[&Row]| {
        let limited = match rows.iter().filter(|row| row.is_machine_bound()).count() {
            0 => Limited::None,
            count if count < rows.len() => Limited::Some,
            _ => Limited::All,
        };
        (rows[0].x, limited)
    };
    rows.chunk_by(|left, right| left.position == right.position).map(column).collect()
}
