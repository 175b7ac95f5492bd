//! The values of the quantities that an experiment file quotes and tests.

use super::comparison::Outcome;
use crate::names::plain_value;
use crate::points::Point;
use crate::trials::peak_metric;
use distkv_experiment::bottleneck::{Bottleneck, BusiestLinks};
use distkv_experiment::cost::{CostModel, WriteCost, spread_puts_per_s};
use distkv_experiment::metric::Metric;
use distkv_experiment::quantities::{Derived, Operand, PairFact, PointFact, Quantity, Side, Test};
use distkv_experiment::quantity::{GET, LIBRARY_DECODE_SPEED, Unit};
use distkv_experiment::terms;
use serde_json::Value;
use std::borrow::Cow;

/// The value of a quantity at one point.
#[derive(Clone, Debug, PartialEq)]
pub enum Amount {
    Number(f64, Unit),
    /// The name and the value of a parameter.
    Parameter(String, Value),
    Term(String),
}

/// The points behind the outcomes of a comparison.
#[derive(Clone, Debug)]
pub struct Facts<'a> {
    metric: &'a Metric,
    /// In the order of the outcomes.
    pairs: Vec<Pair<'a>>,
}

#[derive(Clone, Debug)]
struct Pair<'a> {
    ratio: f64,
    /// Those of the subject and of the reference.
    values: [f64; 2],
    subject: Cow<'a, Point<'a>>,
    /// None if the figure does not plot it.
    reference: Option<Cow<'a, Point<'a>>>,
}

impl<'a> Facts<'a> {
    pub const fn new(metric: &'a Metric) -> Self {
        Self { metric, pairs: Vec::new() }
    }

    /// Adds the points of `outcome`. If it compares peaks, their counters are those of the peak.
    pub fn add(
        &mut self,
        outcome: &Outcome,
        subject: &'a Point<'a>,
        reference: Option<&'a Point<'a>>,
    ) {
        let plotted = |point: &'a Point<'a>| {
            let peak = if *self.metric == peak_metric() { point.at_peak() } else { None };
            peak.map_or(Cow::Borrowed(point), Cow::Owned)
        };
        let (subject, reference) = (plotted(subject), reference.map(plotted));
        self.pairs.push(Pair {
            ratio: outcome.ratio.value(),
            values: [outcome.value, outcome.reference_value],
            subject,
            reference,
        });
    }

    /// Keeps the pairs that pass all `tests`, and tells for each whether it has.
    pub fn keep_passing(&mut self, tests: &[Test]) -> Vec<bool> {
        let passes = |pair| tests.iter().all(|test| self.passes(test, pair));
        let are_kept: Vec<bool> = self.pairs.iter().map(passes).collect();
        let mut verdicts = are_kept.iter();
        self.pairs.retain(|_| verdicts.next() == Some(&true));
        are_kept
    }

    /// True if all pairs pass all `tests`. A test of an unknown value fails.
    pub fn all_pass(&self, tests: &[Test]) -> bool {
        tests.iter().all(|test| self.pairs.iter().all(|pair| self.passes(test, pair)))
    }

    /// The values of `quantity` at all points; None if one is unknown.
    pub fn amounts(&self, quantity: &Quantity) -> Option<Vec<Amount>> {
        let of_pairs = self.pairs.iter().map(|pair| self.amounts_at(quantity, pair));
        Some(of_pairs.collect::<Option<Vec<_>>>()?.concat())
    }

    fn passes(&self, test: &Test, pair: &Pair<'_>) -> bool {
        let right = match &test.right {
            Operand::Number(number) => Some(vec![Amount::Number(*number, Unit::Count)]),
            Operand::Quantity(quantity) => self.amounts_at(quantity, pair),
            Operand::Word(word) => Some(vec![Amount::Term(word.clone())]),
        };
        let Some((left, right)) = self.amounts_at(&test.left, pair).zip(right) else {
            return false;
        };
        let relation = |left: &Amount, right: &Amount| match left.number().zip(right.number()) {
            Some((left, right)) if (left - right).abs() < 1e-9 => std::cmp::Ordering::Equal,
            Some((left, right)) => left.total_cmp(&right),
            None => left.word().cmp(&right.word()),
        };
        left.iter()
            .all(|left| right.iter().all(|right| test.passing.contains(&relation(left, right))))
    }

    fn amounts_at(&self, quantity: &Quantity, pair: &Pair<'_>) -> Option<Vec<Amount>> {
        let (side, fact) = match quantity {
            Quantity::OfPair(fact) => return Some(vec![self.of_pair(*fact, pair)?]),
            Quantity::OfPoint(side, fact) => (side, fact),
        };
        let subject = || of_point(fact, &pair.subject);
        let reference = || of_point(fact, pair.reference.as_ref()?);
        Some(match side {
            Side::Of => vec![subject()?],
            Side::Over => vec![reference()?],
            Side::Both => vec![subject()?, reference()?],
        })
    }

    fn of_pair(&self, fact: PairFact, pair: &Pair<'_>) -> Option<Amount> {
        let model = || {
            let [subject, reference] = [&pair.subject, pair.reference.as_ref()?];
            Some(modelled(self.metric, subject)? / modelled(self.metric, reference)?)
        };
        let kept =
            |side: usize| Some(self.pairs.last()?.values[side] / self.pairs.first()?.values[side]);
        let (number, unit) = match fact {
            PairFact::Range => (pair.ratio, Unit::Times),
            PairFact::First => (self.pairs.first()?.ratio, Unit::Times),
            PairFact::Last => (self.pairs.last()?.ratio, Unit::Times),
            PairFact::Model => (model()?, Unit::Times),
            PairFact::Deviation => ((pair.ratio / model()? - 1.0).abs(), Unit::Share),
            PairFact::Kept => (kept(0)?, Unit::Share),
            PairFact::ReferenceKept => (kept(1)?, Unit::Share),
            PairFact::Points => (self.pairs.len() as f64, Unit::Count),
        };
        Some(Amount::Number(number, unit))
    }
}

impl Amount {
    pub fn number(&self) -> Option<f64> {
        match self {
            Self::Number(number, _) => Some(*number),
            Self::Parameter(_, value) => value.as_f64(),
            Self::Term(_) => None,
        }
    }

    fn word(&self) -> String {
        match self {
            Self::Number(number, _) => number.to_string(),
            Self::Parameter(_, value) => plain_value(value),
            Self::Term(term) => term.clone(),
        }
    }
}

/// What the cost model gives for `metric`, if it covers that.
fn modelled(metric: &Metric, point: &Point<'_>) -> Option<f64> {
    let fact = match metric.latency() {
        Some((GET, _)) => Derived::ReadMs,
        Some(_) => Derived::WriteMs,
        None if metric.unit_kind() == Unit::OperationsPerSecond => Derived::Bound,
        None if *metric == Metric::RecordsAfterLoad => Derived::Storage,
        None => return None,
    };
    derived(fact, point)?.number()
}

fn of_point(fact: &PointFact, point: &Point<'_>) -> Option<Amount> {
    match fact {
        PointFact::Derived(fact) => derived(*fact, point),
        PointFact::Parameter(key) => Some(Amount::Parameter(key.clone(), point.value(key).clone())),
        PointFact::Measured(metric) => {
            Some(Amount::Number(point.estimate(metric)?.value(), metric.unit_kind()))
        }
    }
}

fn derived(fact: Derived, point: &Point<'_>) -> Option<Amount> {
    let trial = point.first_trial().with_measured_links();
    let cost = || WriteCost::new(trial);
    let bound = || CostModel::new(trial)?.link_ops_per_s();
    let value_ms =
        || (trial.rate_mbit > 0.0).then(|| trial.value_bytes as f64 / trial.rate_mbit / 125.0);
    let flag = |is_set: bool| (f64::from(u8::from(is_set)), Unit::Count);
    let (number, unit) = match fact {
        Derived::LinkBytes => (cost()?.link_bytes, Unit::PerByte),
        // The quorum of such a policy changes from write to write.
        Derived::Quorum if trial.adapts_shards() => return None,
        Derived::Quorum => (cost()?.quorum as f64, Unit::Count),
        Derived::Storage => (cost()?.storage(), Unit::PerByte),
        Derived::Tolerated => (trial.tolerated()?.into(), Unit::Count),
        Derived::Bound => (bound()?, Unit::OperationsPerSecond),
        Derived::BoundShare => (point.throughput()?.value() / bound()?, Unit::Share),
        Derived::PredictedShare => (point.predicted_share()?, Unit::Share),
        Derived::SpreadCopies => (trial.equally_durable_copies()?.n().into(), Unit::Count),
        Derived::SpreadBound => {
            (spread_puts_per_s(trial, trial.equally_durable_copies()?)?, Unit::OperationsPerSecond)
        }
        Derived::WriteMs => (point.prediction()?.write_ms?, Unit::Milliseconds),
        Derived::ReadMs => (point.prediction()?.read_ms?, Unit::Milliseconds),
        Derived::UploadMs => (value_ms()?, Unit::Milliseconds),
        Derived::TransferMs => (value_ms()? * (cost()?.transfers - 1.0), Unit::Milliseconds),
        Derived::LinkMs => (value_ms()? * cost()?.link_bytes, Unit::Milliseconds),
        Derived::RoundTripMs => (trial.least_round_trips_ms(true), Unit::Milliseconds),
        Derived::DataBytes => ((trial.records * trial.value_bytes) as f64, Unit::Bytes),
        Derived::DecodeCallUs => {
            let speed = point.estimate(&Metric::Quantity(LIBRARY_DECODE_SPEED.to_owned()))?;
            let bytes = trial.value_bytes as f64 * f64::from(trial.parsed_code().ok()?.k());
            (bytes / speed.value() / 1e3, Unit::Microseconds)
        }
        Derived::FirstOutageMs => {
            let fault = point.faults().into_iter().next()?;
            let is_known = fault.is_measured && !fault.is_unended;
            (is_known.then(|| fault.outage_ms().unwrap_or(0.0))?, Unit::Milliseconds)
        }
        Derived::DowntimeMs => {
            let times = || trial.faults.iter().map(|step| step.at_ms);
            ((times().max()? - times().min()?) as f64, Unit::Milliseconds)
        }
        Derived::Bottleneck => return Some(Amount::Term(terms::note(point.bottleneck()?.key()))),
        Derived::NetworkBound => flag(point.bottleneck()?.links().is_some()),
        Derived::LeaderBound => {
            flag(matches!(point.bottleneck()?.links(), Some(BusiestLinks::Leader(_))))
        }
        Derived::MachineBound => flag(Bottleneck::OF_MACHINE.contains(&point.bottleneck()?)),
    };
    Some(Amount::Number(number, unit))
}
