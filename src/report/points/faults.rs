//! What each scheduled fault did to the trials of a point.

use super::Point;
use distkv_experiment::quantity::{OUTAGE_MS, UNENDED_OUTAGE_MS};
use distkv_experiment::stats::median;
use distkv_experiment::{FaultStep, PhaseResult};

/// One entry of the parameter `faults` at one point.
#[derive(Clone, Debug)]
pub struct FaultEffect<'a> {
    pub step: &'a FaultStep,
    /// The number of valid trials in which it took place.
    pub injected_count: usize,
    /// The reason why some trial could not inject it.
    pub refusal: Option<&'a str>,
    /// False if the trials are from before outages were measured.
    pub is_measured: bool,
    /// The length of its outage in each trial that had one.
    pub outages_ms: Vec<f64>,
    /// True if one of these lasted until its trial ended.
    pub is_unended: bool,
}

impl<'a> Point<'a> {
    /// Its faults, in the order of their times.
    pub fn faults(&self) -> Vec<FaultEffect<'a>> {
        let mut steps: Vec<&FaultStep> = self.parameters().faults.iter().collect();
        steps.sort_by_key(|step| step.at_ms);
        let runs: Vec<&PhaseResult> = self.trials.iter().filter_map(|trial| trial.run()).collect();
        let effect = |(index, step)| FaultEffect::new(step, index, &runs);
        steps.into_iter().enumerate().map(effect).collect()
    }
}

impl<'a> FaultEffect<'a> {
    /// A run has an event and a sample for each fault that was due before its end. `index` is the
    /// place of `step` among them.
    fn new(step: &'a FaultStep, index: usize, runs: &[&'a PhaseResult]) -> Self {
        let mut effect = Self {
            step,
            injected_count: 0,
            refusal: None,
            is_measured: false,
            outages_ms: Vec::new(),
            is_unended: false,
        };
        for run in runs {
            let Some(event) = run.events.get(index) else { continue };
            if let Some(reason) = event.refusal() {
                effect.refusal = Some(reason);
                continue;
            }
            effect.injected_count += 1;
            let length = run.samples.get(OUTAGE_MS).and_then(|lengths| lengths.get(index));
            effect.is_measured |= length.is_some();
            if let Some(length) = length.filter(|length| **length > 0.0) {
                effect.outages_ms.push(*length);
                effect.is_unended |= run.numbers.get(UNENDED_OUTAGE_MS) == Some(length);
            }
        }
        effect
    }

    /// The median length of the outage in the trials that had one.
    pub fn outage_ms(&self) -> Option<f64> {
        median(&self.outages_ms)
    }
}
