//! The data of a break-even plot: which of two systems is faster over value size and bandwidth, as
//! measured and by the [`LatencyModel`].
//!
//! The model is evaluated only within the convex hull of the measured points, on logarithmic axes.
//! It counts as showing that a system is faster only if that system has the lower mean at a measured
//! point where the model says so.

mod measured;
#[cfg(test)]
pub mod samples;
#[cfg(test)]
mod tests;

use super::{Figure, Panel, Plot, Series};
use crate::statistics::latency_model::{Conditions, LatencyModel, Outcome, Sample};
use crate::statistics::least_squares::FitError;

#[derive(Clone, Debug)]
pub struct BreakEven {
    /// One for each cell of its surface, in their order.
    pub points: Vec<MeasuredPoint>,
    pub model: Result<LatencyModel, FitError>,
    /// At closely spaced bandwidths, ascending; empty without a model.
    pub slices: Vec<Slice>,
    /// The pieces of the break-even curve, by ascending bandwidth.
    pub curve: Vec<Vec<Conditions>>,
    /// The outcomes of the model that a measured point supports.
    supported: Vec<Outcome>,
}

#[derive(Clone, Copy, Debug)]
pub struct MeasuredPoint {
    pub sample: Sample,
    pub outcome: Outcome,
}

/// The model at one bandwidth. Each range is the least and the greatest value size.
#[derive(Clone, Copy, Debug)]
pub struct Slice {
    pub rate_mbit: f64,
    pub measured: [f64; 2],
    pub subject_faster: Option<[f64; 2]>,
    pub baseline_faster: Option<[f64; 2]>,
}

/// A panel that has a break-even plot.
#[derive(Clone, Copy)]
pub struct BreakEvenPanel<'a> {
    pub panel: &'a Panel,
    pub plot: &'a BreakEven,
    pub subject: &'a Series,
    /// The name of the baseline.
    pub baseline: &'a str,
}

impl BreakEven {
    pub fn new(points: Vec<MeasuredPoint>) -> Self {
        let samples: Vec<Sample> = points.iter().map(|point| point.sample).collect();
        let model = LatencyModel::new(&samples);
        let mut supported = Vec::new();
        if let Ok(model) = &model {
            let agreeing = samples
                .iter()
                .filter(|sample| model.outcome(sample.conditions) == sample.stated_outcome());
            supported.extend(agreeing.map(Sample::stated_outcome));
        }
        let mut plot = Self { points, model, slices: Vec::new(), curve: Vec::new(), supported };
        plot.slices = plot.slice_rates().into_iter().filter_map(|rate| plot.slice(rate)).collect();
        plot.curve = plot.trace_curve();
        plot
    }

    /// The measured bandwidths, ascending.
    pub fn rates(&self) -> Vec<f64> {
        distinct(self.conditions().map(|conditions| conditions.rate_mbit))
    }

    /// The measured value sizes, ascending.
    pub fn sizes(&self) -> Vec<f64> {
        distinct(self.conditions().map(|conditions| conditions.value_bytes))
    }

    /// The number of measured points with this outcome.
    pub fn count(&self, outcome: Outcome) -> usize {
        self.points.iter().filter(|point| point.outcome == outcome).count()
    }

    /// The number of measured points at which one system is faster.
    pub fn decided_count(&self) -> usize {
        self.points.len() - self.count(Outcome::Indistinguishable)
    }

    /// The number of those at which the model names that system; None without a model.
    pub fn agreeing_count(&self) -> Option<usize> {
        let model = self.model.as_ref().ok()?;
        let agrees = |point: &&MeasuredPoint| {
            point.outcome != Outcome::Indistinguishable
                && point.outcome == model.predict(point.sample.conditions).stated_outcome()
        };
        Some(self.points.iter().filter(agrees).count())
    }

    /// The model at a bandwidth; None without a model, and outside the measured range.
    pub fn slice(&self, rate_mbit: f64) -> Option<Slice> {
        let difference = self.model.as_ref().ok()?.difference(rate_mbit);
        let measured = self.measured_sizes(rate_mbit)?;
        let sizes_with = |outcome| {
            if !self.supported.contains(&outcome) {
                return None;
            }
            difference.sizes_with(outcome, measured)
        };
        Some(Slice {
            rate_mbit,
            measured,
            subject_faster: sizes_with(Outcome::SubjectFaster),
            baseline_faster: sizes_with(Outcome::BaselineFaster),
        })
    }

    fn trace_curve(&self) -> Vec<Vec<Conditions>> {
        let points: Vec<Option<Conditions>> =
            self.slices.iter().map(|slice| self.crossing_at_rate(slice.rate_mbit)).collect();
        let pieces = points.split(Option::is_none).filter(|piece| piece.len() > 1);
        pieces.map(|piece| piece.iter().flatten().copied().collect()).collect()
    }

    /// The point of the break-even curve at this bandwidth, if it has one.
    pub fn crossing_at_rate(&self, rate_mbit: f64) -> Option<Conditions> {
        let value_bytes = self.model.as_ref().ok()?.difference(rate_mbit).break_even_size()?;
        self.bracketed(Conditions { value_bytes, rate_mbit })
    }

    /// The point of the break-even curve at this value size, if it has one.
    pub fn crossing_at_size(&self, value_bytes: f64) -> Option<Conditions> {
        let rate_mbit = self.model.as_ref().ok()?.break_even_rate(value_bytes)?;
        self.bracketed(Conditions { value_bytes, rate_mbit })
    }

    /// None unless `point` is in the measured range, and each system is faster somewhere at its
    /// bandwidth or at its size. Otherwise the systems may merely tie there.
    fn bracketed(&self, point: Conditions) -> Option<Conditions> {
        let slice = self.slice(point.rate_mbit)?;
        let has_size =
            |sizes: Option<[f64; 2]>| sizes.is_some_and(|sizes| contains(sizes, point.value_bytes));
        let along_sizes = slice.subject_faster.is_some() && slice.baseline_faster.is_some();
        let along_rates = self.slices.iter().any(|slice| has_size(slice.subject_faster))
            && self.slices.iter().any(|slice| has_size(slice.baseline_faster));
        (contains(slice.measured, point.value_bytes) && (along_sizes || along_rates))
            .then_some(point)
    }

    fn conditions(&self) -> impl Iterator<Item = Conditions> {
        self.points.iter().map(|point| point.sample.conditions)
    }

    /// Even steps on a logarithmic axis, the measured bandwidths, and those at which the curve
    /// reaches a measured size, so that it ends exactly at the edge.
    fn slice_rates(&self) -> Vec<f64> {
        let mut rates = self.rates();
        let (Ok(model), &[least, .., greatest]) = (&self.model, rates.as_slice()) else {
            return Vec::new();
        };
        let step_rate = |step| least * (greatest / least).powf(f64::from(step) / f64::from(STEPS));
        rates.extend((1..STEPS).map(step_rate));
        rates.extend(self.sizes().into_iter().filter_map(|size| model.break_even_rate(size)));
        distinct(rates)
    }

    /// The sizes within the convex hull of the points at this bandwidth.
    fn measured_sizes(&self, rate_mbit: f64) -> Option<[f64; 2]> {
        let mut range: Option<[f64; 2]> = None;
        for slower in self.conditions().filter(|point| point.rate_mbit <= rate_mbit) {
            for faster in self.conditions().filter(|point| point.rate_mbit >= rate_mbit) {
                let size = if faster.rate_mbit > rate_mbit {
                    let share = (rate_mbit / slower.rate_mbit).ln()
                        / (faster.rate_mbit / slower.rate_mbit).ln();
                    slower.value_bytes * (faster.value_bytes / slower.value_bytes).powf(share)
                } else {
                    faster.value_bytes
                };
                let [least, greatest] = range.unwrap_or([size; 2]);
                range = Some([least.min(size), greatest.max(size)]);
            }
        }
        range
    }
}

impl Slice {
    /// True if the model has this outcome for some measured size.
    pub fn has(&self, outcome: Outcome) -> bool {
        match outcome {
            Outcome::SubjectFaster => self.subject_faster.is_some(),
            Outcome::BaselineFaster => self.baseline_faster.is_some(),
            Outcome::Indistinguishable => {
                ![self.subject_faster, self.baseline_faster].contains(&Some(self.measured))
            }
        }
    }
}

impl<'a> BreakEvenPanel<'a> {
    /// None unless `panel` has a break-even plot.
    pub fn new(panel: &'a Panel) -> Option<Self> {
        let Plot::Surface(surface) = &panel.plot else { return None };
        Some(Self {
            panel,
            plot: surface.break_even.as_deref()?,
            subject: &panel.series[surface.series],
            baseline: surface.baseline_name(panel),
        })
    }

    /// The panels of `figure`; empty unless it is a break-even figure.
    pub fn all(figure: &'a Figure) -> Vec<Self> {
        figure.panels.iter().filter_map(Self::new).collect()
    }

    /// The names of the subject and of the baseline, without the mark of a simulation.
    pub fn names(&self) -> [&'a str; 2] {
        let baseline = self.panel.series.iter().find(|series| series.legend == self.baseline);
        [&self.subject.name, baseline.map_or(self.baseline, |series| &series.name)]
    }
}

/// True if `figure` is a break-even figure.
pub fn is_shown_by(figure: &Figure) -> bool {
    BreakEvenPanel::new(figure.first_panel()).is_some()
}

/// True if `size` is in the range, apart from rounding.
fn contains([least, greatest]: [f64; 2], size: f64) -> bool {
    (least * (1.0 - 1e-9)..=greatest * (1.0 + 1e-9)).contains(&size)
}

fn distinct(values: impl IntoIterator<Item = f64>) -> Vec<f64> {
    let mut values: Vec<f64> = values.into_iter().collect();
    values.sort_by(f64::total_cmp);
    values.dedup();
    values
}

/// The number of steps from the lowest bandwidth to the highest.
const STEPS: u32 = 240;
