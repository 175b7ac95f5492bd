//! What a break-even plot says: where the systems break even, from which size one is faster, and
//! how two fits differ.

use crate::figures::break_even::{BreakEven, Slice};
use crate::statistics::latency_model::{Conditions, LatencyModel, Outcome, Term};

/// The points at which the break-even curve passes measured conditions, in the order of these.
pub enum Crossings {
    /// At measured bandwidths.
    Sizes { points: Vec<Conditions>, is_subject_faster_above: bool },
    /// At measured value sizes.
    Rates { points: Vec<Conditions>, is_subject_faster_above: bool },
}

/// A coefficient of one system whose intervals in two studies do not overlap.
#[derive(Clone, Copy, Debug)]
pub struct Discrepancy {
    pub term: Term,
    /// 0 for the subject, and 1 for the baseline.
    pub system: usize,
    pub ours: f64,
    pub theirs: f64,
}

impl Crossings {
    /// Those at measured bandwidths, unless the curve is too steep to pass two of them. None if it
    /// passes no measured condition.
    pub fn new(plot: &BreakEven) -> Option<Self> {
        let model = plot.model.as_ref().ok()?;
        let at_rates = at_rates(plot);
        let at_sizes = at_sizes(plot);
        if at_rates.len() >= at_sizes.len().min(2) {
            let is_subject_faster_above =
                model.difference(at_rates.first()?.rate_mbit).is_falling();
            return Some(Self::Sizes { points: at_rates, is_subject_faster_above });
        }
        Self::at_sizes_from(plot, 0.0)
    }

    /// Those at the measured sizes from `least_bytes` upwards; None if there are none.
    pub fn at_sizes_from(plot: &BreakEven, least_bytes: f64) -> Option<Self> {
        let mut points = at_sizes(plot);
        points.retain(|point| point.value_bytes >= least_bytes);
        let above = Conditions { rate_mbit: f64::INFINITY, ..*points.last()? };
        let is_subject_faster_above =
            plot.model.as_ref().ok()?.predict(above).difference_ms() < 0.0;
        Some(Self::Rates { points, is_subject_faster_above })
    }
}

/// True if all measured points have this outcome, or if the model has it everywhere and no point
/// contradicts it.
pub fn holds_throughout(plot: &BreakEven, outcome: Outcome) -> bool {
    let count = plot.count(outcome);
    let has_no_other = |slice: &Slice| {
        Outcome::ALL.into_iter().all(|other| slice.has(other) == (other == outcome))
    };
    let is_modelled = !plot.slices.is_empty() && plot.slices.iter().all(has_no_other);
    count == plot.points.len() || is_modelled && count == plot.decided_count()
}

/// The break-even points at the measured bandwidths.
pub fn at_rates(plot: &BreakEven) -> Vec<Conditions> {
    plot.rates().into_iter().filter_map(|rate| plot.crossing_at_rate(rate)).collect()
}

/// The break-even points at the measured value sizes.
pub fn at_sizes(plot: &BreakEven) -> Vec<Conditions> {
    plot.sizes().into_iter().filter_map(|size| plot.crossing_at_size(size)).collect()
}

/// The model at each measured bandwidth.
pub fn measured_slices(plot: &BreakEven) -> Vec<Slice> {
    plot.rates().into_iter().filter_map(|rate| plot.slice(rate)).collect()
}

/// For each measured bandwidth that has one, the size from which the subject is faster up to the
/// largest measured size.
pub fn thresholds(plot: &BreakEven) -> Vec<Conditions> {
    let threshold = |slice: Slice| {
        let [from, to] = slice.subject_faster?;
        (to >= slice.measured[1])
            .then_some(Conditions { value_bytes: from, rate_mbit: slice.rate_mbit })
    };
    measured_slices(plot).into_iter().filter_map(threshold).collect()
}

/// The coefficients that differ between two studies, from the greatest factor down.
pub fn discrepancies(ours: &LatencyModel, theirs: &LatencyModel) -> Vec<Discrepancy> {
    let mut found = Vec::new();
    for (system, (ours, theirs)) in ours.fits().into_iter().zip(theirs.fits()).enumerate() {
        let pairs = ours.coefficients.iter().zip(&theirs.coefficients);
        for (term, (ours, theirs)) in Term::ALL.into_iter().zip(pairs) {
            if ours.differs_from(*theirs) {
                found.push(Discrepancy { term, system, ours: ours.value, theirs: theirs.value });
            }
        }
    }
    let size = |found: &Discrepancy| (found.ours / found.theirs).abs().ln().abs();
    found.sort_by(|left, right| size(right).total_cmp(&size(left)));
    found
}
