//! Figures at the peak. Where trials have measured one, a figure of their throughput gets a twin that
//! shows it, and the twin answers the question.

use crate::data::Row;
use crate::figure_spec::{FigureKind, FigureSpec};
use crate::metric::Metric;
use crate::quantity::{PEAK_CLIENTS_COUNT, PEAK_OPS_PER_S};
use crate::remarks;
use crate::result::TrialResult;
use std::borrow::Cow;

/// It ends the id of a twin.
pub(crate) const ENDING: &str = "-peak";

/// The note at a peak that the harness has limited.
pub(crate) const LOWER_BOUND: &str = "peak is a lower bound";
/// The note at a peak whose baseline is such a one, so that their ratio is an upper bound.
pub(crate) const OVER_LOWER_BOUND: &str = "baseline's peak is a lower bound";

pub(crate) fn metric() -> Metric {
    Metric::Quantity(PEAK_OPS_PER_S.to_owned())
}

pub(crate) fn twin_id(id: &str) -> String {
    format!("{id}{ENDING}")
}

/// The twin of a figure; None unless it compares throughputs at one number of clients.
pub(crate) fn twin(spec: &FigureSpec) -> Option<FigureSpec> {
    let compares =
        matches!(spec.kind, FigureKind::Lines | FigureKind::Bars | FigureKind::Surface { .. });
    if !compares || spec.y != Metric::Throughput || spec.parameters().any(|key| key == "clients") {
        return None;
    }
    let mut twin = FigureSpec { id: twin_id(&spec.id), y: metric(), ..spec.clone() };
    twin.title += ", at the peak";
    if !matches!(spec.kind, FigureKind::Surface { .. }) {
        twin.adjusted.y.label = spec.adjusted.y.label.as_ref().map(|label| format!("peak {label}"));
    }
    Some(twin)
}

/// The trial as it was while `shown` was measured, which decides its limit and its notes.
pub(crate) fn during<'a>(shown: &Metric, result: &'a TrialResult) -> Cow<'a, TrialResult> {
    let at_peak = (*shown == metric()).then(|| result.at_peak()).flatten();
    at_peak.map_or(Cow::Borrowed(result), Cow::Owned)
}

/// True if `shown` is the peak, and the harness has limited it in at least half of the `trials`.
pub(crate) fn is_lower_bound<'a>(
    shown: &Metric,
    trials: impl IntoIterator<Item = &'a TrialResult>,
) -> bool {
    if *shown != metric() {
        return false;
    }
    let peaks = Vec::from_iter(trials.into_iter().filter_map(TrialResult::at_peak));
    let count = peaks.iter().filter(|peak| remarks::is_lower_bound(peak)).count();
    count > 0 && 2 * count >= peaks.len()
}

/// The sign before a number that is only a lower or an upper bound.
pub(crate) const fn sign(is_lower: bool, is_upper: bool) -> &'static str {
    match (is_lower, is_upper) {
        (true, _) => "\u{2265}",
        (false, true) => "\u{2264}",
        (false, false) => "",
    }
}

/// The clients at the peak in the middle one of `trials`.
pub(crate) fn clients(trials: &[&TrialResult]) -> Option<f64> {
    let metric = Metric::Quantity(PEAK_CLIENTS_COUNT.to_owned());
    let mut all = Vec::from_iter(trials.iter().filter_map(|result| metric.of(result)));
    all.sort_by(f64::total_cmp);
    all.get(all.len() / 2).copied()
}

/// True if every valid one of `rows` that has a throughput has a peak too. A figure of peaks would
/// leave the others out.
pub(crate) fn is_in_all<'a>(rows: impl IntoIterator<Item = &'a Row<'a>>) -> bool {
    let mut valid = rows.into_iter().map(|row| row.result).filter(|result| result.is_valid());
    valid.all(|result| metric().of(result).is_some() || Metric::Throughput.of(result).is_none())
}
