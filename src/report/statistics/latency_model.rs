//! The latency of one client's operations, fitted to two systems under the same conditions:
//!
//! `latency = a + b * size + (c * size + d) / bandwidth`
//!
//! Both systems have the same terms, so that a missing term does not favour one of them.

use super::least_squares::{Fit, FitError, dot};

/// A value size and a bandwidth.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Conditions {
    pub value_bytes: f64,
    pub rate_mbit: f64,
}

/// The latencies of both systems under the same conditions, in milliseconds.
#[derive(Clone, Copy, Debug)]
pub struct Sample {
    pub conditions: Conditions,
    pub subject_ms: f64,
    pub baseline_ms: f64,
}

/// A term of the model. They are in the order of the coefficients of a fit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Term {
    Fixed,
    PerByte,
    /// How often a value crosses the limiting link.
    Transfers,
    /// The further bytes on that link.
    Headers,
}

/// The fits of a system and of its baseline.
#[derive(Clone, Debug)]
pub struct LatencyModel {
    pub subject: Fit,
    pub baseline: Fit,
}

/// Which of two systems has the lower latency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    SubjectFaster,
    BaselineFaster,
    Indistinguishable,
}

/// The modelled latency of the subject minus that of the baseline, over the value size at one
/// bandwidth.
pub struct Difference {
    line: Line,
    /// The square of its 95 % margin is a polynomial of the size with these coefficients.
    squared_margin: [f64; 3],
}

#[derive(Clone, Copy)]
struct Line {
    offset: f64,
    slope: f64,
}

impl Term {
    pub const ALL: [Self; 4] = [Self::Fixed, Self::PerByte, Self::Transfers, Self::Headers];

    pub const fn symbol(self) -> &'static str {
        match self {
            Self::Fixed => "a",
            Self::PerByte => "b",
            Self::Transfers => "c",
            Self::Headers => "d",
        }
    }

    /// The unit of its coefficient.
    pub const fn unit(self) -> Option<&'static str> {
        match self {
            Self::Fixed => Some("ms"),
            Self::PerByte => Some("ms/MB"),
            Self::Transfers => None,
            Self::Headers => Some("kB"),
        }
    }

    /// The milliseconds that each unit of its coefficient adds.
    fn at(self, Conditions { value_bytes, rate_mbit }: Conditions) -> f64 {
        let ms_per_byte = 8e-3 / rate_mbit;
        match self {
            Self::Fixed => 1.0,
            Self::PerByte => value_bytes / 1e6,
            Self::Transfers => value_bytes * ms_per_byte,
            Self::Headers => 1e3 * ms_per_byte,
        }
    }
}

impl Conditions {
    /// The latency under these conditions by the `coefficients` of the first terms.
    fn latency_ms(self, coefficients: &[f64]) -> f64 {
        dot(&Term::ALL.map(|term| term.at(self)), coefficients)
    }
}

impl LatencyModel {
    /// Fits the `samples`. The model has the term for headers only if that improves the prediction
    /// of left-out points for both systems.
    pub fn new(samples: &[Sample]) -> Result<Self, FitError> {
        let plain = Self::with_terms(samples, &Term::ALL[..3])?;
        let improves =
            |fit: &Fit, before: &Fit| fit.left_out_error + ROUNDING < before.left_out_error;
        match Self::with_terms(samples, &Term::ALL) {
            Ok(full)
                if improves(&full.subject, &plain.subject)
                    && improves(&full.baseline, &plain.baseline) =>
            {
                Ok(full)
            }
            Ok(_) | Err(_) => Ok(plain),
        }
    }

    fn with_terms(samples: &[Sample], terms: &[Term]) -> Result<Self, FitError> {
        let row = |sample: &Sample| terms.iter().map(|term| term.at(sample.conditions)).collect();
        let rows: Vec<Vec<f64>> = samples.iter().map(row).collect();
        let subject: Vec<f64> = samples.iter().map(|sample| sample.subject_ms).collect();
        let baseline: Vec<f64> = samples.iter().map(|sample| sample.baseline_ms).collect();
        Ok(Self { subject: Fit::new(&rows, &subject)?, baseline: Fit::new(&rows, &baseline)? })
    }

    /// The subject's fit, then the baseline's.
    pub const fn fits(&self) -> [&Fit; 2] {
        [&self.subject, &self.baseline]
    }

    pub fn predict(&self, conditions: Conditions) -> Sample {
        Sample {
            conditions,
            subject_ms: conditions.latency_ms(&self.subject.values()),
            baseline_ms: conditions.latency_ms(&self.baseline.values()),
        }
    }

    /// The difference at this bandwidth. Its interval is a jackknife over the points: both fits
    /// lack the same point at a time, so the errors that they share cancel.
    pub fn difference(&self, rate_mbit: f64) -> Difference {
        let line = |subject: &[f64], baseline: &[f64]| {
            let at = |value_bytes| {
                let conditions = Conditions { value_bytes, rate_mbit };
                conditions.latency_ms(subject) - conditions.latency_ms(baseline)
            };
            Line { offset: at(0.0), slope: (at(1e6) - at(0.0)) / 1e6 }
        };
        let pairs = self.subject.left_out.iter().zip(&self.baseline.left_out);
        let lines: Vec<Line> = pairs.map(|(subject, baseline)| line(subject, baseline)).collect();
        let count = lines.len() as f64;
        let mean_offset = lines.iter().map(|line| line.offset).sum::<f64>() / count;
        let mean_slope = lines.iter().map(|line| line.slope).sum::<f64>() / count;
        let weight = self.subject.student_factor.powi(2) * (count - 1.0) / count;
        let mut squared_margin = [0.0; 3];
        for line in lines {
            let offset = line.offset - mean_offset;
            let slope = line.slope - mean_slope;
            squared_margin[0] += weight * offset * offset;
            squared_margin[1] += weight * 2.0 * offset * slope;
            squared_margin[2] += weight * slope * slope;
        }
        Difference { line: line(&self.subject.values(), &self.baseline.values()), squared_margin }
    }

    /// Which system is faster under these conditions, by the interval of their difference.
    pub fn outcome(&self, conditions: Conditions) -> Outcome {
        self.difference(conditions.rate_mbit).outcome(conditions.value_bytes)
    }

    /// The bandwidth at which both systems have the same latency for this size, if there is one.
    pub fn break_even_rate(&self, value_bytes: f64) -> Option<f64> {
        let at = |rate_mbit| self.predict(Conditions { value_bytes, rate_mbit }).difference_ms();
        let unlimited = at(f64::INFINITY);
        positive((unlimited - at(1.0)) / unlimited)
    }
}

impl Sample {
    /// The latency of the subject minus that of the baseline.
    pub fn difference_ms(&self) -> f64 {
        self.subject_ms - self.baseline_ms
    }

    /// The outcome if both latencies are taken as exact.
    pub fn stated_outcome(&self) -> Outcome {
        Outcome::from_interval(self.difference_ms(), self.difference_ms())
    }
}

impl Outcome {
    pub const ALL: [Self; 3] = [Self::SubjectFaster, Self::Indistinguishable, Self::BaselineFaster];

    /// The outcome of an interval for the subject's latency minus the baseline's.
    pub fn from_interval(low: f64, high: f64) -> Self {
        if high < 0.0 {
            Self::SubjectFaster
        } else if low > 0.0 {
            Self::BaselineFaster
        } else {
            Self::Indistinguishable
        }
    }

    /// Its name in CSV and JSON.
    pub const fn key(self) -> &'static str {
        match self {
            Self::SubjectFaster => "series",
            Self::BaselineFaster => "baseline",
            Self::Indistinguishable => "neither",
        }
    }
}

impl Difference {
    /// The size at which both systems have the same latency, if there is one.
    pub fn break_even_size(&self) -> Option<f64> {
        positive(-self.line.offset / self.line.slope)
    }

    /// True if larger values favour the subject.
    pub fn is_falling(&self) -> bool {
        self.line.slope < 0.0
    }

    /// The sizes from `least` to `greatest` at which the interval shows that one system is faster.
    /// They form one range, because the margin is a convex function of the size.
    pub fn sizes_with(&self, outcome: Outcome, [least, greatest]: [f64; 2]) -> Option<[f64; 2]> {
        let mut ends = vec![least, greatest];
        let changes = self.margin_crossings().into_iter().chain(self.break_even_size());
        ends.extend(changes.filter(|size| (least..greatest).contains(size)));
        ends.sort_by(f64::total_cmp);
        let pieces = ends.windows(2).map(|piece| [piece[0], piece[1]]);
        pieces
            .filter(|[from, to]| self.outcome(from.midpoint(*to)) == outcome)
            .reduce(|[from, _], [_, to]| [from, to])
    }

    fn outcome(&self, size: f64) -> Outcome {
        let value = self.line.offset + self.line.slope * size;
        let margin = dot(&self.squared_margin, &[1.0, size, size * size]).max(0.0).sqrt();
        Outcome::from_interval(value - margin, value + margin)
    }

    /// The sizes at which the difference is as large as its margin; NaN where there is none.
    fn margin_crossings(&self) -> [f64; 2] {
        let Line { offset, slope } = self.line;
        let constant = offset * offset - self.squared_margin[0];
        let linear = 2.0 * offset * slope - self.squared_margin[1];
        let square = slope * slope - self.squared_margin[2];
        let root = (linear * linear - 4.0 * square * constant).sqrt();
        [-root, root].map(|root| (root - linear) / (2.0 * square))
    }
}

fn positive(number: f64) -> Option<f64> {
    (number.is_finite() && number > 0.0).then_some(number)
}

/// A relative error that is lower by less than this is no improvement.
const ROUNDING: f64 = 1e-9;
