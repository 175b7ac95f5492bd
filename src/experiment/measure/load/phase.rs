//! One phase of a trial on all generators, with its faults and with the resources that it used.

use super::PlainTrial;
use crate::hosts::BegunPhase;
use crate::measure::faults::FaultedTarget;
use crate::model::error::{DISK_FULL, LEADER_MOVED, TrialError, failed};
use crate::model::quantity;
use crate::model::result::{Leadership, NodeResources};
use crate::model::trial::Front;
use crate::model::trial::faults::Fault;
use crate::systems::{Rest, Used};
use distkv_bench::{
    BenchError, Measurement, Phase, PhaseConfig, Target, Watched, counter, measure_phase,
};
use distkv_core::types::ReadMode;

impl PlainTrial<'_> {
    /// Runs a phase that is part of the trial's result.
    pub(super) fn measured(
        &mut self,
        phase: Phase,
        config: &PhaseConfig,
    ) -> Result<Measurement, TrialError> {
        let mut measured = self.with_resources(phase, config, true)?;
        // A generator is late more often beside a fast store, so such a trial is marked and still
        // counts. Injecting faults delays every generator.
        if phase == Phase::Run && self.trial.faults.is_empty() && !measured.invalid.is_empty() {
            measured.numbers.insert(quantity::LATE_SHARE.to_owned(), 1.0);
        }
        if phase == Phase::Run && self.trial.clients_max > 0 {
            let clients = f64::from(self.trial.clients);
            measured.numbers.insert(quantity::CLIENTS_COUNT.to_owned(), clients);
        }
        Ok(measured)
    }

    /// Like [`Self::phase`], but with the resources that the phase used, and its leaders.
    pub(super) fn with_resources(
        &mut self,
        phase: Phase,
        config: &PhaseConfig,
        has_faults: bool,
    ) -> Result<Measurement, TrialError> {
        let before = self.tested.used()?;
        let times = self.tested.machine_times();
        let mut measured = self.followed_phase(phase, config, has_faults)?;
        measured.numbers.extend(self.tested.machine_times().since(times).numbers());
        self.add_resources(&before, &mut measured)?;
        Ok(measured)
    }

    /// Waits until the nodes are level, and adds their leaders and all that they used since `before`.
    pub(super) fn add_resources(
        &mut self,
        before: &Used,
        to: &mut Measurement,
    ) -> Result<(), TrialError> {
        let apart = self.tested.settle(Rest::Level)?;
        // With faults or unequal links, nodes may lag behind each other.
        let may_lag = !self.trial.faults.is_empty() || !self.trial.node_rate_shares.is_empty();
        self.invalid.extend(apart.filter(|_| !may_lag));
        to.processes = NodeResources::between(before, self.tested.used()?);
        to.leader_at_start = Leadership::among(before);
        self.count_elections(to);
        self.check_leader_site(to);
        self.note_owed(to);
        Ok(())
    }

    /// Makes the trial invalid if a node at another site than `leader_site` has led in a run.
    fn check_leader_site(&mut self, run: &Measurement) {
        let is_fixed = run.phase == Phase::Run && self.trial.faults.is_empty();
        let Some(layout) = self.trial.site_layout().filter(|_| is_fixed) else { return };
        for leader in [run.leader_at_start, Leadership::among(&run.processes)].into_iter().flatten()
        {
            let site = layout.site_of(u8::try_from(leader.node).unwrap_or(0));
            if site != layout.leader {
                self.invalid.push(format!("{LEADER_MOVED} {site}, not in {}", layout.leader));
                return;
            }
        }
    }

    /// Counts the elections of a phase that no fault was to cause.
    fn count_elections(&self, measured: &mut Measurement) {
        let actions = self.trial.faults.iter().map(|step| step.action.parse::<Fault>());
        let is_planned = measured.phase == Phase::Run && actions.flatten().any(Fault::can_elect);
        let (first, last) = (measured.leader_at_start, Leadership::among(&measured.processes));
        if !is_planned && first != last {
            let round = |at: Option<Leadership>| at.map_or(0, |leader| leader.round);
            let count = round(last).saturating_sub(round(first)).max(1) as f64;
            measured.numbers.insert(quantity::UNPLANNED_ELECTIONS.to_owned(), count);
        }
    }

    /// Runs a phase on all generators. If it `has_faults`, a run has those of the trial.
    pub(super) fn phase(
        &mut self,
        phase: Phase,
        config: &PhaseConfig,
        has_faults: bool,
    ) -> Result<Measurement, TrialError> {
        if self.cancel.is_cancelled() {
            return Err(TrialError::Cancelled);
        }
        let others = self.tested.generators().filter(|_| phase == Phase::Run);
        let begun = others.map(|others| others.begin(&self.workload, config));
        let begun = begun.transpose().map_err(failed)?;
        let config = begun.as_ref().map_or(config, |begun| &begun.own);
        let has_faults = has_faults && phase == Phase::Run;
        let steps = if has_faults { self.trial.faults.as_slice() } else { &[] };
        let mut faulted = FaultedTarget::new(self.tested, steps, config.clients);
        faulted.recorder = self.recorder.as_mut();
        // The search for stale reads costs the generator time, and only eventual reads can be
        // stale. Balancers do not report the version that a write made.
        let is_watched = self.trial.read_mode == ReadMode::Eventual
            && self.trial.read_share > 0.0
            && self.trial.front == Front::Direct;
        let wait = || begun.iter().for_each(BegunPhase::wait);
        let run = |target: &mut dyn Target| {
            let (part, progress) = ((phase, config), &mut |_| {});
            let (end, _) = match self.trial.replayed() {
                Some(trace) => trace.replay(target, part, None, progress, None),
                None => measure_phase(target, &self.workload, part, None, &wait, progress, None)?,
            };
            end.finished()
        };
        let ran = if is_watched {
            let (ran, ages) = faulted.load(|target| {
                let mut watched = Watched::new(target, self.trial.seed);
                (run(&mut watched), watched.into_ages())
            });
            let ages_ms = ages.samples().iter().map(|age| age.as_secs_f64() * 1e3).collect();
            faulted.noted.samples.insert(quantity::STALENESS_MS.to_owned(), ages_ms);
            faulted.noted.numbers.insert(quantity::STALE_SHARE.to_owned(), ages.stale_share());
            ran
        } else {
            faulted.load(run)
        };
        let mut noted = faulted.finish();
        let own = ran.map_err(|error| self.explain(&error))?;
        // Records that one phase inserted exist in the next.
        self.workload = self.workload.clone().grown(own.count(counter::INSERTED));
        let all = match (&begun, self.tested.generators()) {
            (Some(begun), Some(others)) => {
                let all = others.finish(begun, Some(own), self.cancel).map_err(failed)?;
                if let Some(why) = all.broken_off {
                    return Err(if self.cancel.is_cancelled() {
                        TrialError::Cancelled
                    } else {
                        failed(why)
                    });
                }
                noted.numbers.insert(quantity::CLOCK_WITHIN_MS.to_owned(), all.clock_within_ms);
                all.measurement
            }
            _ => own,
        };
        if all.errors.keys().any(|(_, error)| error == "disk-full") {
            return Err(failed(format!("{DISK_FULL}, and the store refused writes")));
        }
        self.records += all.count(counter::INSERTED);
        let Measurement { events, samples, numbers, .. } = noted;
        Ok(Measurement { events, samples, numbers, ..all })
    }

    /// The cause of a phase's error: a cancellation, a store that broke by itself, or else the
    /// error.
    fn explain(&mut self, error: &BenchError) -> TrialError {
        if self.cancel.is_cancelled() {
            return TrialError::Cancelled;
        }
        self.tested.broken().map_or_else(|| failed(error), failed)
    }
}
