//! The break-even figure of a sweep over value sizes and bandwidths with one client.

use super::figure::FigureSpec;
use super::layout::Layout;
use crate::model::metric::Metric;
use crate::model::parameters::Parameters;
use crate::text;
use serde_json::json;
use std::collections::BTreeSet;

/// The parameter on the x axis of a break-even figure.
pub(super) const X: &str = "rate_mbit";
/// The parameter on its y axis.
pub(super) const Y: &str = "value_bytes";

/// The figure `id` of the mean latency of writes, or of reads if the `points` have no writes. None
/// unless they vary both parameters, and one client sends each operation after the previous one.
pub(super) fn default_figure(
    id: &str,
    layout: &Layout,
    points: &[Parameters],
) -> Option<FigureSpec> {
    let is_sequential = |point: &Parameters| {
        point.clients == 1 && point.offered_ops_per_s == 0.0 && !point.has_peak()
    };
    let mut rates: Vec<f64> = points.iter().map(|point| point.rate_mbit).collect();
    rates.sort_by(f64::total_cmp);
    rates.dedup();
    // Unlimited bandwidth has no place on the axis.
    let has_unlimited = rates.contains(&0.0);
    rates.retain(|rate| *rate > 0.0);
    let sizes: BTreeSet<u64> = points.iter().map(|point| point.value_bytes).collect();
    if !points.iter().all(is_sequential) || rates.len() < 2 || sizes.len() < 2 {
        return None;
    }
    let is_recorded = |name: &str| {
        name.parse::<Metric>().is_ok_and(|metric| points.iter().any(|point| point.records(&metric)))
    };
    let (metric, title) =
        [("put_mean", "title-write-break-even"), ("get_mean", "title-read-break-even")]
            .into_iter()
            .find(|(metric, _)| is_recorded(metric))?;
    let shown = layout.series.iter().chain([&layout.x]).chain(&layout.facet);
    let series: Vec<&String> = shown.filter(|key| ![X, Y].contains(&key.as_str())).collect();
    let only = if has_unlimited { json!({ X: rates }) } else { json!({}) };
    let block = json!({
        "id": id, "title": text!(title), "kind": "break_even",
        "y": metric, "series": series, "only": only, "width": "text",
    });
    Some(serde_json::from_value(block).expect("the block has all that it needs"))
}
