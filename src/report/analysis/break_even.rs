//! What a break-even plot says: where the systems break even, from which size one is faster, and
//! how two fits differ.

use crate::figures::break_even::{BreakEven, Slice};
use crate::statistics::latency_model::{Conditions, LatencyModel, Outcome, Term};
use crate::statistics::least_squares::Coefficient;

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
    pub ours: Coefficient,
    pub theirs: Coefficient,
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

/// The ends of the 95 % interval of a fitted `crossing`, along the sizes or else the bandwidths. An end
/// is None if the model finds no difference within a factor of a thousand.
pub fn interval(
    plot: &BreakEven,
    crossing: Conditions,
    is_of_size: bool,
) -> [Option<Conditions>; 2] {
    const STEP: f64 = 1.01;
    const STEPS: i32 = 695;
    [-1, 1].map(|direction| {
        let model = plot.model.as_ref().ok()?;
        let mut farther = (1..=STEPS).map(|step| {
            let factor = STEP.powi(direction * step);
            if is_of_size {
                Conditions { value_bytes: crossing.value_bytes * factor, ..crossing }
            } else {
                Conditions { rate_mbit: crossing.rate_mbit * factor, ..crossing }
            }
        });
        farther.find(|point| model.outcome(*point) != Outcome::Indistinguishable)
    })
}

/// The bandwidths at which all errors of both fits have one sign and are notable on average, each with
/// its largest relative error.
pub fn biased_rates(plot: &BreakEven) -> Vec<(f64, f64)> {
    const ERRORS_MIN: usize = 6;
    const MEAN_ERROR_MIN: f64 = 0.05;
    let Ok(model) = &plot.model else { return Vec::new() };
    let bias = |rate: f64| {
        let samples = plot.points.iter().map(|point| point.sample);
        let errors: Vec<f64> = samples
            .filter(|sample| sample.conditions.rate_mbit == rate)
            .flat_map(|sample| {
                let fitted = model.predict(sample.conditions);
                [fitted.subject_ms / sample.subject_ms, fitted.baseline_ms / sample.baseline_ms]
            })
            .map(|ratio| ratio - 1.0)
            .collect();
        let mean = errors.iter().sum::<f64>() / errors.len() as f64;
        let is_biased = errors.len() >= ERRORS_MIN
            && mean.abs() >= MEAN_ERROR_MIN
            && errors.iter().all(|error| error * mean > 0.0);
        let largest =
            errors.into_iter().max_by(|left, right| left.abs().total_cmp(&right.abs()))?;
        is_biased.then_some((rate, largest))
    };
    plot.rates().into_iter().filter_map(bias).collect()
}

/// The coefficients that differ between two studies, from the greatest factor down.
pub fn discrepancies(ours: &LatencyModel, theirs: &LatencyModel) -> Vec<Discrepancy> {
    let mut found = Vec::new();
    for (system, (ours, theirs)) in ours.fits().into_iter().zip(theirs.fits()).enumerate() {
        let pairs = ours.coefficients.iter().zip(&theirs.coefficients);
        for (term, (ours, theirs)) in Term::ALL.into_iter().zip(pairs) {
            if ours.differs_from(*theirs) {
                found.push(Discrepancy { term, system, ours: *ours, theirs: *theirs });
            }
        }
    }
    let size = |found: &Discrepancy| (found.ours.value / found.theirs.value).abs().ln().abs();
    found.sort_by(|left, right| size(right).total_cmp(&size(left)));
    found
}
