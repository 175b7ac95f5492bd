//! Plain trials of any store: load the records, warm up, then measure.
//!
//! A trial of kind `capacity` offers one load after the other instead, in search of the highest
//! that holds.

mod ageing;
mod in_turns;
mod owed;
#[cfg(test)]
mod tests;

use super::capacity::{self, CapacitySearch};
use super::faults::FaultedTarget;
use super::phase::phase_result;
use super::turns::Seat;
use super::witness::Witness;
use crate::hosts::{BegunPhase, Site};
use crate::model::error::{TrialError, failed};
use crate::model::quantity;
use crate::model::result::{Leadership, NodeResources, Probe, TrialOutcome};
use crate::model::trial::faults::{Fault, FaultAction};
use crate::model::trial::store::MeasuredStore;
use crate::model::trial::workload::workload;
use crate::model::trial::{Front, Parameters, TrialKind, TrialTarget};
use crate::systems::floor::Floor;
use crate::systems::processes::ProcessStore;
use crate::systems::simulated::SimulatedStore;
use crate::systems::stores::ExternalTestedStore;
use crate::systems::{Rest, TestedStore, Used};
use distkv_bench::{
    BenchError, CancelFlag, Measurement, OfferedLoad, Phase, PhaseConfig, Target, Watched,
    Workload, counter, nearest_count, run_phase_after,
};
use distkv_core::config::Timing;
use distkv_core::types::ReadMode;
use std::path::Path;
use std::time::Duration;

/// Starts the store of a trial, with its files in `dir`, and runs the trial on it. With a `seat`, the
/// trial takes turns with others.
pub(super) fn measure(
    site: &Site,
    trial: &Parameters,
    dir: &Path,
    seat: Option<&Seat>,
    cancel: &CancelFlag,
) -> Result<TrialOutcome, TrialError> {
    let mut tested: Box<dyn TestedStore> = match (trial.measured_store(), trial.target) {
        (Some(MeasuredStore::External(kind)), _) => {
            Box::new(ExternalTestedStore::start(kind, trial, dir, cancel)?)
        }
        (Some(MeasuredStore::Floor(kind, _)), _) => {
            Box::new(Floor::start(kind, trial, dir, cancel)?)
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
    let witness = (has_faults && tested.generators().is_none()).then(Witness::default);
    let mut plain = PlainTrial {
        tested,
        witness,
        trial,
        cancel,
        workload,
        records,
        probes,
        invalid,
        received_bytes: 0,
    };
    let measured = plain.phases(seat)?;
    let at_rest = plain.allocated_at_rest()?;
    if let Some(witness) = &mut plain.witness {
        witness.read_back(plain.tested.target());
    }
    // A cancelled phase ends without its last checks.
    if cancel.is_cancelled() {
        return Err(TrialError::Cancelled);
    }
    plain.check(&measured[0]);
    let unclean = plain.tested.stop();
    plain.invalid.extend(unclean);
    let result = |phase| phase_result(phase, &plain.trial, &plain.workload, plain.records);
    let mut phases: Vec<_> = measured.into_iter().map(result).collect();
    if let Some(run) = phases.last_mut() {
        run.probes = plain.probes;
        let per_byte = at_rest.map(|bytes| bytes as f64 / run.live_user_bytes.max(1) as f64);
        run.numbers.extend(per_byte.map(|ratio| (quantity::ALLOCATED_AT_REST.to_owned(), ratio)));
    }
    let mut outcome = TrialOutcome { phases, invalid: plain.invalid, ..TrialOutcome::default() };
    if let Some(witness) = plain.witness {
        witness.judge(plain.trial.read_mode, &mut outcome);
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
    /// The loads that a search for a capacity has offered.
    probes: Vec<Probe>,
    invalid: Vec<String>,
    /// What followers have received within the windows of the present measurement.
    received_bytes: u64,
    /// Present in a trial with faults, unless other generators write what it cannot see.
    witness: Option<Witness>,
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
        phases.push(self.measured(Phase::Load, &load)?);
        self.tested.set_loading(false);
        for _ in 0..self.trial.failed_nodes {
            self.tested.inject(Fault::KillAnyFollower).map_err(failed)?;
        }
        if self.trial.failed_nodes_return {
            self.bring_back(&load)?;
        } else if self.trial.failed_nodes > 0 {
            // The trial is about absent nodes, and not about the time until the leader misses them.
            self.tested.rest(Timing::default().election() * 3 / 2)?;
        }
        let aged = self.age()?;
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
            let round = round_time(trial, warm.as_ref().unwrap_or(&phases[0]));
            let config = self.config(trial.window(round));
            let most = in_turns::most_turns(trial, round);
            let turns = seat.map(|seat| (seat, seat.wait_for_first_turn(most)));
            phases.push(match turns {
                Some((seat, count)) if count > 1 => self.in_turns(seat, count)?,
                _ if trial.kind == TrialKind::Capacity => self.capacity(&config)?,
                _ => self.measured(Phase::Run, &config)?,
            });
            // A single turn is a whole run, after which the other trials still have theirs.
            seat.inspect(|seat| seat.end_turn());
        }
        if let Some(run) = phases.last_mut() {
            run.numbers.extend(aged);
        }
        Ok(phases)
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
        self.tested.inject(Fault::Action(FaultAction::Restart)).map_err(failed)?;
        let lacking = self.tested.settle(Rest::Whole)?;
        self.invalid.extend(lacking);
        Ok(())
    }

    /// The smallest number of clients that reaches nine tenths of the highest throughput found.
    /// Each is tried for half as long as the run.
    fn best_clients(&mut self, load: &Measurement) -> Result<u32, TrialError> {
        let mut trial = self.trial.clone();

        trial.duration_ms /= 2;
        let (mut tried, mut before) = (Vec::new(), None);
        for clients in self.trial.clients_tried() {
            trial.clients = clients;
            let seed = !trial.seed;
            let span = trial.window(round_time(&trial, before.as_ref().unwrap_or(load)));
            let config = PhaseConfig { clients: clients as usize, seed, ..self.config(span) };
            let run = self.phase(Phase::Run, &config, false)?;
            // A run with a number at which the generator is late would be invalid.
            if run.invalid.is_empty() {
                tried.push((clients, run.throughput()));
            }
            before = Some(run);
        }
        let most = tried.iter().map(|(_, throughput)| *throughput).fold(0.0, f64::max);
        let best = tried.into_iter().find(|(_, throughput)| *throughput >= 0.9 * most);
        Ok(best.map_or(self.trial.clients, |(clients, _)| clients))
    }

    /// Searches for the capacity. Returns the measurement of the highest load that held, with the
    /// bracket of the capacity.
    fn capacity(&mut self, config: &PhaseConfig) -> Result<Measurement, TrialError> {
        let first = capacity::first_load(self.trial.offered_ops_per_s, self.trial.seed);
        let mut search = CapacitySearch::new(first);
        let mut run = Measurement { phase: Phase::Run, ..Measurement::default() };
        let mut records = self.records;
        // Whether the generator was late at the load above the capacity, and at the one below.
        let mut was_late = [false; 2];
        while let Some(load) = search.next_load() {
            let (probed, did_hold) = self.offer(config, load)?;
            search.take(load, did_hold);
            was_late[usize::from(did_hold)] = !probed.invalid.is_empty();
            if did_hold {
                (run, records) = (probed, self.records);
            }
        }
        // The space at rest is that after this load, without the inserts of later ones.
        self.records = records;
        if was_late.contains(&true) {
            run.numbers.insert(quantity::LATE_SHARE.to_owned(), 1.0);
        }
        match search.bracket() {
            Ok((held, over)) => {
                run.numbers.insert(quantity::CAPACITY_OPS_PER_S.to_owned(), held);
                run.numbers.insert(quantity::CAPACITY_ABOVE_OPS_PER_S.to_owned(), over);
            }
            Err(why) => self.invalid.push(why),
        }
        Ok(run)
    }

    /// Offers a load until it holds once or fails `TRIES_PER_LOAD` times. Returns the last
    /// measurement, and whether it held.
    fn offer(
        &mut self,
        config: &PhaseConfig,
        load: f64,
    ) -> Result<(Measurement, bool), TrialError> {
        let mut tries = 0;
        loop {
            let seed = self.trial.seed.wrapping_add(self.probes.len() as u64 + 1);
            let offered = Some(OfferedLoad::Constant(load));
            let config = PhaseConfig { seed, offered, ..config.clone() };
            let run = self.with_resources(Phase::Run, &config, false)?;
            let p99s = run.wholes(run.user_timing()).map(|(_, all)| all.value_at_quantile(0.99));
            let p99_us = nearest_count(p99s.max().unwrap_or(0) as f64 / 1e3);
            let why_over = capacity::why_over(&run, load, p99_us, self.trial.p99_objective_ms);
            let (held, reason) = (why_over.is_none(), why_over.unwrap_or_default());
            self.probes.push(Probe { load_ops_per_s: load, held, reason, p99_us });
            tries += 1;
            // One stall of a shared machine must not send the search away from a load that holds.
            if held || tries == TRIES_PER_LOAD {
                return Ok((run, held));
            }
        }
    }

    /// Counts the elections of a phase that no fault was to cause.
    fn count_elections(&self, measured: &mut Measurement) {
        let actions = self.trial.faults.iter().map(|step| step.action.parse::<FaultAction>());
        let is_planned =
            measured.phase == Phase::Run && actions.flatten().any(FaultAction::can_elect);
        let (first, last) = (measured.leader_at_start, Leadership::among(&measured.processes));
        if !is_planned && first != last {
            let round = |at: Option<Leadership>| at.map_or(0, |leader| leader.round);
            let count = round(last).saturating_sub(round(first)).max(1) as f64;
            measured.numbers.insert(quantity::UNPLANNED_ELECTIONS.to_owned(), count);
        }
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

    /// Runs a phase that is part of the trial's result.
    fn measured(&mut self, phase: Phase, config: &PhaseConfig) -> Result<Measurement, TrialError> {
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
    fn with_resources(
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
    fn add_resources(&mut self, before: &Used, to: &mut Measurement) -> Result<(), TrialError> {
        let apart = self.tested.settle(Rest::Level)?;
        // With faults or unequal links, nodes may lag behind each other.
        let may_lag = !self.trial.faults.is_empty() || !self.trial.node_rate_shares.is_empty();
        self.invalid.extend(apart.filter(|_| !may_lag));
        to.processes = NodeResources::between(before, self.tested.used()?);
        to.leader_at_start = Leadership::among(before);
        self.count_elections(to);
        self.note_owed(to);
        Ok(())
    }

    /// Runs a phase on all generators. If it `has_faults`, a run has those of the trial.
    fn phase(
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
        faulted.witness = self.witness.as_mut();
        // The search for stale reads costs the generator time, and only eventual reads can be
        // stale. Balancers do not report the version that a write made.
        let is_watched = self.trial.read_mode == ReadMode::Eventual
            && self.trial.read_share > 0.0
            && self.trial.front == Front::Direct;
        let wait = || begun.iter().for_each(BegunPhase::wait);
        let run = |target: &mut dyn Target| match self.trial.replayed() {
            Some(trace) => {
                trace.replay(target, (phase, config), None, &mut |_| {}, None).0.finished()
            }
            None => run_phase_after(&wait, target, &self.workload, phase, config, None)?.finished(),
        };
        let ran = if is_watched {
            let mut watched = Watched::new(&mut faulted, self.trial.seed);
            let ran = run(&mut watched);
            let ages = watched.into_ages();
            let ages_ms = ages.samples().iter().map(|age| age.as_secs_f64() * 1e3).collect();
            faulted.noted.samples.insert(quantity::STALENESS_MS.to_owned(), ages_ms);
            faulted.noted.numbers.insert(quantity::STALE_SHARE.to_owned(), ages.stale_share());
            ran
        } else {
            run(&mut faulted)
        };
        let mut noted = faulted.noted;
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

    /// Collects the reasons why the trial does not count. A run without any completed operation
    /// does count: the store failed, and its throughput is 0.
    fn check(&mut self, load: &Measurement) {
        let (errors, timeouts) = load.errors_and_timeouts();
        let (bad, loaded) = (errors + timeouts, load.count(counter::OPERATIONS));
        if bad > 0 || loaded == 0 {
            self.invalid.push(format!("not loaded: {bad} records failed, {loaded} did not"));
        }
        self.invalid.extend(self.tested.broken());
    }
}

/// The number of operations that the measured window will hold at the pace of the warm-up. YCSB
/// leaves room for that many inserts among the keys that it draws.
fn operations_within(trial: &Parameters, ops_per_s: f64) -> u64 {
    nearest_count(ops_per_s * Duration::from_millis(trial.duration_ms).as_secs_f64())
}

/// The time for one operation of every client at the pace of `paced`, but no less than the links need.
fn round_time(trial: &Parameters, paced: &Measurement) -> Duration {
    let (clients, puts) = (f64::from(trial.clients.max(1)), trial.put_share());
    let seconds = (1.0 / paced.throughput()).max(trial.least_seconds(puts, 1.0 - puts)) * clients;
    Duration::try_from_secs_f64(seconds).unwrap_or_default()
}

/// Failed probes of one load after which the load counts as too high.
const TRIES_PER_LOAD: u32 = 2;
