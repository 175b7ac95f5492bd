//! Plain trials of any store: load the records, warm up, then measure.
//!
//! A trial of kind `capacity` offers one load after the other instead, in search of the highest
//! that holds.

mod interleaved;
mod owed;
mod peak;
mod phase;
mod preconditioning;
mod records;
mod search;
mod surplus;
#[cfg(test)]
mod tests;

use super::history::judge;
use super::phase::phase_result;
use super::time_slices::Seat;
use crate::hosts::Site;
use crate::model::error::{TrialError, failed};
use crate::model::quantity;
use crate::model::result::{Leadership, Probe, TrialOutcome};
use crate::model::trial::faults::Fault;
use crate::model::trial::store::MeasuredStore;
use crate::model::trial::workload::workload;
use crate::model::trial::{Parameters, TrialKind, TrialTarget};
use crate::systems::external::ExternalTestedStore;
use crate::systems::floor;
use crate::systems::processes::ProcessStore;
use crate::systems::simulated::SimulatedStore;
use crate::systems::{Rest, TestedStore};
use distkv_bench::{
    CancelFlag, HistoryRecorder, Measurement, OfferedLoad, Phase, PhaseConfig, Workload, counter,
    nearest_count,
};
use distkv_store::system::quoting::one_line;
use std::io::Write as _;
use std::path::Path;
use std::time::Duration;

/// Starts the store of a trial, with its files in `dir`, and runs the trial on it. With a `seat`, the
/// trial is interleaved with others.
pub(super) fn measure(
    site: &Site,
    trial: &Parameters,
    dir: &Path,
    seat: Option<&Seat>,
    cancel: &CancelFlag,
) -> Result<TrialOutcome, TrialError> {
    let mut tested: Box<dyn TestedStore> = match (trial.measured_store(), trial.target) {
        (Some(MeasuredStore::External(kind)), _) => {
            Box::new(ExternalTestedStore::start(kind, trial, site.kernel_links(), dir, cancel)?)
        }
        (Some(MeasuredStore::Floor(kind, _)), _) => {
            Box::new(floor::start(kind, trial, dir, cancel)?)
        }
        (_, TrialTarget::Sim) => Box::new(SimulatedStore::start(trial, cancel)?),
        (_, TrialTarget::Processes) => Box::new(ProcessStore::start(site, trial, dir, cancel)?),
    };
    run(&mut *tested, trial, seat, cancel)
}

/// Loads, measures and stops a started store.
pub(crate) fn run(
    tested: &mut dyn TestedStore,
    trial: &Parameters,
    seat: Option<&Seat>,
    cancel: &CancelFlag,
) -> Result<TrialOutcome, TrialError> {
    let workload = workload(trial)?;
    let (trial, records) = (trial.clone(), workload.record_count);
    let (probes, invalid) = (Vec::new(), Vec::new());
    if trial.trace.is_some() && trial.replayed().is_none() {
        return Err(failed("the steps of its trace are unknown; run it from its experiment file"));
    }
    let has_faults = !trial.faults.is_empty() || trial.failed_nodes > 0;
    let recorder = (has_faults && tested.generators().is_none()).then(HistoryRecorder::default);
    let mut plain = PlainTrial {
        tested,
        recorder,
        trial,
        cancel,
        workload,
        records,
        loaded_records: records,
        probes,
        invalid,
        received_bytes: 0,
    };
    let measured = plain.phases(seat)?;
    // The peak may insert further records.
    let records = plain.records;
    let of_peak = match measured.last().filter(|_| plain.trial.has_peak()) {
        Some(run) => plain.peak(run, seat)?,
        None => Vec::new(),
    };
    seat.inspect(|seat| seat.wait_for_the_end());
    let at_rest = plain.allocated_at_rest()?;
    if let Some(recorder) = &mut plain.recorder {
        recorder.read_back(plain.tested.target());
    }
    // A cancelled phase ends without its last checks.
    if cancel.is_cancelled() {
        return Err(TrialError::Cancelled);
    }
    plain.check(&measured[0]);
    let unclean = plain.tested.stop();
    plain.invalid.extend(unclean);
    let result = |phase| phase_result(phase, &plain.trial, &plain.workload, records);
    let mut phases: Vec<_> = measured.into_iter().map(result).collect();
    if let Some(run) = phases.last_mut() {
        run.probes = plain.probes;
        let per_byte = at_rest.map(|bytes| bytes as f64 / run.live_user_bytes.max(1) as f64);
        run.numbers.extend(per_byte.map(|ratio| (quantity::ALLOCATED_AT_REST.to_owned(), ratio)));
    }
    phases.extend(of_peak);
    let mut outcome = TrialOutcome { phases, invalid: plain.invalid, ..TrialOutcome::default() };
    if let Some(recorder) = plain.recorder {
        judge(&recorder, plain.trial.read_mode, &mut outcome);
    }
    Ok(outcome)
}

struct PlainTrial<'a> {
    tested: &'a mut dyn TestedStore,
    /// After a search for the number of clients, `clients` has the number found.
    trial: Parameters,
    cancel: &'a CancelFlag,
    /// The workload of this process, with the records that it has inserted.
    workload: Workload,
    /// Number of records, with those that all generators have inserted.
    records: u64,
    /// The records without those inserts. They grow with the clients of a load curve.
    loaded_records: u64,
    /// The loads that a search for a capacity has offered.
    probes: Vec<Probe>,
    invalid: Vec<String>,
    /// What followers have received within the windows of the present measurement.
    received_bytes: u64,
    /// Present in a trial with faults, unless other generators write what it cannot see.
    recorder: Option<HistoryRecorder>,
}

impl PlainTrial<'_> {
    fn phases(&mut self, seat: Option<&Seat>) -> Result<Vec<Measurement>, TrialError> {
        let mut phases = Vec::new();
        let is_unlimited = self.trial.loads_unlimited();
        if is_unlimited {
            self.tested.replace_links(0.0)?;
        }
        self.tested.set_loading(true);
        let load = PhaseConfig { offered: None, ..self.config(Duration::ZERO) };
        let mut loaded = self.measured(Phase::Load, &load)?;
        self.tested.set_loading(false);
        self.await_surplus(&mut loaded)?;
        phases.push(loaded);
        self.restore_leader()?;
        self.fail_nodes()?;
        if self.trial.failed_nodes_return {
            self.bring_back(&load)?;
        }
        let preconditioned = self.precondition()?;
        if is_unlimited {
            self.tested.replace_links(self.trial.rate_mbit)?;
        }
        if self.trial.clients_max > self.trial.clients {
            self.trial.clients = self.best_clients(&phases[0])?;
        }
        let trial = &self.trial.clone();
        if let Some(trace) = trial.replayed() {
            let mut config = self.config(Duration::ZERO);
            config.offered = trace.offered(trial.trace_speed).or(config.offered);
            phases.push(self.measured(Phase::Run, &config)?);
        } else if trial.overwrite_rounds > 0 {
            let operations = Some(trial.records * u64::from(trial.overwrite_rounds));
            let config = PhaseConfig { operations, ..self.config(Duration::ZERO) };
            phases.push(self.measured(Phase::Run, &config)?);
        } else if trial.duration_ms > 0 {
            // The warm-up is a phase of its own, so that its use of resources does not count as
            // measured.
            let warmup = Duration::from_millis(trial.warmup_ms);
            let mut warm = None;
            seat.inspect(|seat| seat.wait_for_warm_up());
            if !warmup.is_zero() {
                let config = PhaseConfig { seed: !trial.seed, ..self.config(warmup) };
                let run = self.phase(Phase::Run, &config, false)?;
                self.workload.operation_count = operations_within(trial, run.throughput());
                warm = Some(run);
                if trial.link_model().is_some() && !trial.has_unequal_nodes() {
                    // What followers still owe of the warm-up is no work of the run.
                    self.tested.settle(Rest::Level)?;
                }
            }
            self.restore_leader()?;
            phases.push(self.timed_run(warm.as_ref().unwrap_or(&phases[0]).throughput(), seat)?);
        }
        if let Some(run) = phases.last_mut() {
            run.numbers.extend(preconditioned);
        }
        Ok(phases)
    }

    /// Kills the trial's `failed_nodes`.
    fn fail_nodes(&mut self) -> Result<(), TrialError> {
        for _ in 0..self.trial.failed_nodes {
            self.tested.inject(Fault::KillFollower).map_err(failed)?;
        }
        if self.trial.failed_nodes > 0 && !self.trial.failed_nodes_return {
            // The trial is about absent nodes, and not about the time until the leader misses them.
            self.tested.rest(self.tested.election_timeout() * 3 / 2)?;
        }
        Ok(())
    }

    /// Measures for the trial's time, which is stretched if the pace of `ops_per_s` needs that.
    fn timed_run(
        &mut self,
        ops_per_s: f64,
        seat: Option<&Seat>,
    ) -> Result<Measurement, TrialError> {
        let round = round_time(&self.trial, ops_per_s);
        let config = self.config(self.trial.window(round));
        let is_virtual = self.tested.has_virtual_time();
        let most = if is_virtual { 1 } else { interleaved::most_slices(&self.trial, round) };
        let slices = seat.map(|seat| (seat, seat.wait_for_first_slice(most)));
        if let Some((seat, count @ 2..)) = slices {
            let slice = self.config(Duration::from_millis(self.trial.duration_ms) / count);
            return self.run_interleaved(seat, &slice, count);
        }
        let run = match self.trial.kind == TrialKind::Capacity {
            true => self.capacity(&config)?,
            false => self.measured(Phase::Run, &config)?,
        };
        // A single time slice is a whole run, after which the other trials still have theirs.
        seat.inspect(|seat| seat.end_slice());
        Ok(run)
    }

    /// Gives the leadership back to the trial's leader, where it matters which node leads.
    fn restore_leader(&mut self) -> Result<(), TrialError> {
        let matters = !self.trial.sites.is_empty() || self.trial.failed_nodes > 0;
        let (wanted, used) =
            (self.trial.leader(), if matters { self.tested.used()? } else { Vec::new() });
        match Leadership::among(&used) {
            Some(leader) if leader.node != u32::from(wanted) => self.tested.let_lead(wanted),
            Some(_) | None => Ok(()),
        }
    }

    /// Waits for `rest_ms`, and returns the disk space of all nodes then; None without a rest.
    fn allocated_at_rest(&mut self) -> Result<Option<u64>, TrialError> {
        let rest = Duration::from_millis(self.trial.rest_ms);
        if rest.is_zero() {
            return Ok(None);
        }
        let end = self.tested.now() + rest;
        while self.tested.now() < end && !self.cancel.is_cancelled() {
            self.tested.rest(rest.min(Duration::from_millis(100)))?;
        }
        let bytes = self.tested.used()?.iter().map(|process| process.allocated_bytes).sum();
        Ok(Some(bytes).filter(|bytes| *bytes > 0))
    }

    /// Overwrites every record without the failed nodes, starts these again, and waits until they
    /// hold all that they should.
    fn bring_back(&mut self, load: &PhaseConfig) -> Result<(), TrialError> {
        self.tested.set_loading(true);
        self.phase(Phase::Load, load, false)?;
        self.tested.set_loading(false);
        self.tested.inject(Fault::Restart).map_err(failed)?;
        let lacking = self.tested.settle(Rest::Whole)?;
        self.invalid.extend(lacking);
        Ok(())
    }

    fn config(&self, duration: Duration) -> PhaseConfig {
        let trial = &self.trial;
        PhaseConfig {
            clients: trial.clients.max(1) as usize,
            seed: trial.seed,
            duration: Some(duration).filter(|duration| !duration.is_zero()),
            offered: (trial.offered_ops_per_s > 0.0)
                .then_some(OfferedLoad::Constant(trial.offered_ops_per_s)),
            series_interval: Duration::from_millis(trial.interval_ms),
            drain_limit: PhaseConfig::default().drain_limit.max(trial.operation_timeout() * 2),
            ..PhaseConfig::default()
        }
    }

    /// Collects the reasons why the trial does not count. A run without any completed operation
    /// does count: the store failed, and its throughput is 0.
    fn check(&mut self, load: &Measurement) {
        self.check_load(load);
        self.invalid.extend(self.tested.broken());
    }

    fn check_load(&mut self, load: &Measurement) {
        let (errors, timeouts) = load.errors_and_timeouts();
        let (bad, loaded) = (errors + timeouts, load.count(counter::OPERATIONS));
        let texts = self.tested.target().take_error_texts().into_values();
        let quoted =
            Vec::from_iter(texts.take(QUOTED_MAX).map(|text| format!("'{}'", one_line(&text))));
        let said =
            (!quoted.is_empty()).then(|| format!("the store returned {}", quoted.join(" and ")));
        if bad > 0 || loaded == 0 {
            let said = said.map_or(String::new(), |said| format!("; {said}"));
            self.invalid
                .push(format!("not loaded: {bad} records failed, {loaded} succeeded{said}"));
        } else if let Some(said) = said {
            // The trial counts, with these operations as errors.
            let _ = writeln!(
                std::io::stderr(),
                "warning: operations of {} failed; {said}",
                self.trial.policy
            );
        }
    }
}

/// The kinds of errors that are quoted.
const QUOTED_MAX: usize = 3;

/// The number of operations that the measured window will hold at the pace of the warm-up. YCSB
/// leaves room for that many inserts among the keys that it draws.
fn operations_within(trial: &Parameters, ops_per_s: f64) -> u64 {
    nearest_count(ops_per_s * Duration::from_millis(trial.duration_ms).as_secs_f64())
}

/// The time for one operation of every client at `ops_per_s`, but no less than the links need.
fn round_time(trial: &Parameters, ops_per_s: f64) -> Duration {
    let (clients, puts) = (f64::from(trial.clients.max(1)), trial.put_share());
    let seconds = (1.0 / ops_per_s).max(trial.least_seconds(puts, 1.0 - puts)) * clients;
    Duration::try_from_secs_f64(seconds).unwrap_or_default()
}
