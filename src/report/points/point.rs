//! One row of the table: the repeats of a point, and the estimates and notes that follow from them.

use super::{Cost, Peak, Storage};
use crate::trials::{ERROR_SHARE_BOUND, Note, ParameterList, ParameterValues, Trial, peak_metric};
use distkv_experiment::bottleneck::Bottleneck;
use distkv_experiment::cost::Prediction;
use distkv_experiment::metric::{Metric, error_share, failed_share};
use distkv_experiment::stats::Estimate;
use distkv_experiment::{Parameters, TrialResult};
use serde_json::Value;
use std::borrow::Cow;
use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

/// One configuration under one set of conditions.
#[derive(Clone, Debug)]
pub struct Point<'a> {
    /// The valid trials by repeat; there may be none.
    pub trials: Vec<&'a Trial>,
    pub invalid: Vec<&'a Trial>,
    measured: RefCell<BTreeMap<Metric, Rc<Measured>>>,
    notes: OnceCell<Vec<Note>>,
    peak: OnceCell<Option<Peak>>,
    prediction: OnceCell<Option<Prediction>>,
    storage: OnceCell<Storage>,
    trial_costs: OnceCell<Vec<Option<Cost>>>,
}

/// One metric at one point.
#[derive(Debug)]
pub struct Measured {
    /// The value of each valid trial, if it has one.
    pub values: Vec<Option<f64>>,
    /// Its interval covers only the random error.
    pub estimate: Option<Estimate>,
    /// True if some trial alone has too few operations for this percentile.
    pub is_pooled: bool,
}

impl<'a> Point<'a> {
    /// `trials` must not be empty.
    pub fn new(trials: impl IntoIterator<Item = &'a Trial>) -> Self {
        let (mut trials, invalid): (Vec<&Trial>, Vec<&Trial>) =
            trials.into_iter().partition(|trial| trial.is_valid());
        trials.sort_by_key(|trial| trial.repeat());
        Self {
            trials,
            invalid,
            measured: RefCell::default(),
            notes: OnceCell::new(),
            peak: OnceCell::new(),
            prediction: OnceCell::new(),
            storage: OnceCell::new(),
            trial_costs: OnceCell::new(),
        }
    }

    /// The one point that has the trials of all `points`, which must not be empty. Its repeats may
    /// differ, for example in the calibration of the simulator.
    ///
    /// # Errors
    /// Returns two valid trials that have the same repeat.
    pub fn merged<'p>(mut points: Vec<Cow<'p, Self>>) -> Result<Cow<'p, Self>, [&'a Trial; 2]> {
        let point = match points.len() {
            1 => points.remove(0),
            _ => Cow::Owned(Self::new(points.iter().flat_map(|point| point.all_trials()))),
        };
        match point.trials.array_windows().find(|[one, other]| one.repeat() == other.repeat()) {
            Some(&twins) => Err(twins),
            None => Ok(point),
        }
    }

    /// The valid trials, followed by the invalid ones.
    pub fn all_trials(&self) -> impl Iterator<Item = &'a Trial> {
        self.trials.iter().chain(&self.invalid).copied()
    }

    /// The trial that supplies the parameters.
    pub fn first_trial(&self) -> &'a Trial {
        self.all_trials().next().expect("a point is made from at least one trial")
    }

    pub fn parameters(&self) -> &'a Parameters {
        self.first_trial().parameters()
    }

    /// Its parameters by name.
    pub fn values(&self) -> &'a ParameterValues {
        self.first_trial().values()
    }

    /// See [`Trial::value`].
    pub fn value(&self, key: &str) -> &'a Value {
        self.first_trial().value(key)
    }

    /// Its values of `keys`.
    pub fn select(&self, keys: &[String]) -> ParameterList {
        keys.iter().map(|key| (key, self.value(key).clone())).collect()
    }

    pub fn is_simulated(&self) -> bool {
        self.first_trial().is_simulated()
    }

    pub fn measured(&self, metric: &Metric) -> Rc<Measured> {
        if let Some(known) = self.measured.borrow().get(metric) {
            return Rc::clone(known);
        }
        let measured = Rc::new(Measured::new(&self.trials, metric));
        self.measured.borrow_mut().insert(metric.clone(), Rc::clone(&measured));
        measured
    }

    pub fn estimate(&self, metric: &Metric) -> Option<Estimate> {
        self.measured(metric).estimate
    }

    /// The values of the trials that have one.
    pub fn measurements(&self, metric: &Metric) -> Vec<f64> {
        self.measured(metric).values.iter().flatten().copied().collect()
    }

    /// In operations per second; None unless the trials have put a store under load.
    pub fn throughput(&self) -> Option<Estimate> {
        self.estimate(&Metric::Throughput)
    }

    /// None unless the trials have measured their peak.
    pub fn peak(&self) -> Option<&Peak> {
        self.peak.get_or_init(|| Peak::new(self)).as_ref()
    }

    /// The point as it was with the clients of its peak; None if it has no peak.
    pub fn at_peak(&self) -> Option<Self> {
        let trials: Vec<&Trial> = self.trials.iter().filter_map(|trial| trial.at_peak()).collect();
        (!trials.is_empty()).then(|| Self::new(trials))
    }

    /// What the cost model expects, from the parameters alone.
    pub fn prediction(&self) -> Option<&Prediction> {
        let predict = || Prediction::new(self.first_trial().with_measured_links());
        self.prediction.get_or_init(predict).as_ref()
    }

    /// The throughput as a share of its bound.
    pub fn bound_share(&self) -> Option<f64> {
        Some(self.throughput()?.value() / self.prediction()?.bound_ops_per_s?)
    }

    /// The throughput as a share of the predicted one.
    pub fn predicted_share(&self) -> Option<f64> {
        Some(self.throughput()?.value() / self.prediction()?.ops_per_s?)
    }

    /// The trial with the median throughput among those that have the bottleneck of the point.
    pub fn typical_trial(&self) -> Option<&'a Trial> {
        let note = self.notes().iter().find(|note| note.bottleneck().is_some());
        let mut trials = self.trials.clone();
        trials.retain(|trial| note.is_none_or(|note| trial.notes().contains(note)));
        let throughput = |trial: &Trial| trial.measure(&Metric::Throughput).unwrap_or(0.0);
        trials.sort_by(|one, other| throughput(one).total_cmp(&throughput(other)));
        trials.get(trials.len() / 2).copied()
    }

    /// The bottleneck of most trials.
    pub fn bottleneck(&self) -> Option<Bottleneck> {
        self.typical_trial()?.bottleneck()
    }

    /// True if `metric` is the peak, and that is only a lower bound.
    pub fn is_lower_bound(&self, metric: &Metric) -> bool {
        *metric == peak_metric() && self.peak().is_some_and(|peak| peak.is_lower_bound)
    }

    /// A point for each step of the trials' load curves, by ascending number of clients.
    pub fn load_curve(&self) -> Vec<Self> {
        let mut steps: BTreeMap<u32, Vec<&Trial>> = BTreeMap::new();
        for step in self.trials.iter().flat_map(|trial| trial.load_curve()) {
            steps.entry(step.parameters().clients).or_default().push(step);
        }
        steps.into_values().map(Self::new).collect()
    }

    pub fn storage(&self) -> &Storage {
        self.storage.get_or_init(|| Storage::new(self))
    }

    /// The cost of an operation in each valid trial.
    pub fn trial_costs(&self) -> &[Option<Cost>] {
        let costs = || self.trials.iter().map(|trial| Cost::from_trial(trial)).collect();
        self.trial_costs.get_or_init(costs)
    }

    /// The median of [`Self::trial_costs`].
    pub fn cost(&self) -> Option<Cost> {
        let costs: Vec<Cost> = self.trial_costs().iter().flatten().copied().collect();
        Cost::median(&costs)
    }

    /// One trial is enough for a remark. The bottleneck is that of most trials, and comes last.
    pub fn notes(&self) -> &[Note] {
        self.notes.get_or_init(|| notes_of(&self.trials))
    }

    pub fn has_note(&self, note: Note) -> bool {
        self.notes().contains(&note)
    }

    /// Its notes while `metric` was measured.
    pub fn notes_during(&self, metric: &Metric) -> Vec<Note> {
        if *metric == peak_metric()
            && let Some(peak) = self.peak()
        {
            return peak.notes.clone();
        }
        let mut notes = self.notes().to_vec();
        if self.first_trial().is_measured_before_failures(metric) {
            notes.insert(0, Note::STORED_BEFORE_FAILURES);
        }
        notes
    }

    /// True if more than [`ERROR_SHARE_BOUND`] of the operations of some trial failed or were never
    /// started.
    pub fn has_unserved_operations(&self) -> bool {
        self.trials.iter().any(|trial| error_share(trial.result()) > ERROR_SHARE_BOUND)
    }
}

impl Measured {
    fn new(trials: &[&Trial], metric: &Metric) -> Self {
        let values: Vec<Option<f64>> = trials.iter().map(|trial| trial.measure(metric)).collect();
        let results: Vec<&TrialResult> = trials.iter().map(|trial| trial.result()).collect();
        let is_pooled = results.iter().any(|result| metric.lacks_operations(result));
        let estimate = if is_pooled {
            metric.estimate(&results)
        } else {
            Estimate::of_mean(&values.iter().flatten().copied().collect::<Vec<_>>())
        };
        Self { values, estimate, is_pooled }
    }
}

pub(super) fn notes_of(trials: &[&Trial]) -> Vec<Note> {
    let mut notes = Vec::new();
    if trials.iter().any(|trial| failed_share(trial.result()) > ERROR_SHARE_BOUND) {
        notes.push(Note::ERRORS);
    }
    let mut bottlenecks = Vec::new();
    let mut counts: BTreeMap<Note, usize> = BTreeMap::new();
    for &note in trials.iter().flat_map(|trial| trial.notes()) {
        if note.bottleneck().is_some() {
            bottlenecks.push(note);
            *counts.entry(note).or_default() += 1;
        } else if !notes.contains(&note) {
            notes.push(note);
        }
    }
    notes.extend(bottlenecks.into_iter().max_by_key(|note| counts[note]));
    notes
}
