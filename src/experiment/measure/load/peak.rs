//! Measures the load curve of a store, and its peak at the best client count of that curve.
//!
//! The peak is measured again, because the best of several noisy steps would overstate it.
//!
//! Invariant: a trial's peak is never below its run, or below a step between the two.

use super::PlainTrial;
use super::interleaved::SLICE;
use crate::measure::phase::phase_result;
use crate::measure::time_slices::Seat;
use crate::model::curve::{Curve, Step};
use crate::model::error::{TrialError, failed};
use crate::model::quantity;
use crate::model::result::{PEAK_PHASE, PhaseResult, STEP_PHASE};
use crate::model::trial::peak::{BestStep, CurveLimit, PeakPlan};
use crate::model::utilisation::link_use;
use crate::systems::Rest;
use distkv_bench::{Measurement, Phase, PhaseConfig, counter, nearest_count};
use std::time::Duration;

impl PlainTrial<'_> {
    /// Measures the peak after the trial's `run`, and first the load curve unless its best step is
    /// known. Returns the phase of the peak, and then those of the steps.
    pub(super) fn peak(
        &mut self,
        run: &Measurement,
        seat: Option<&Seat>,
    ) -> Result<Vec<PhaseResult>, TrialError> {
        let plan = self.trial.peak_plan.unwrap_or_default();
        let at_run = self.curve_phase(run.clone(), self.trial.clients);
        let (steps, best) = match plan.best {
            Some(best) => (Vec::new(), best),
            None => self.climb(plan, &at_run, seat)?,
        };
        let fresh = self.measure_best(best, run, seat)?;
        // The short steps below the run would win by chance.
        let between = Some(self.trial.clients)..Some(best.clients);
        let fewer = steps.iter().filter(|step| between.contains(&step.clients()));
        let higher = |one: &&PhaseResult, other: &&PhaseResult| {
            one.throughput_ops_per_s.total_cmp(&other.throughput_ops_per_s)
        };
        let highest = fewer.chain([&at_run]).chain(&fresh).max_by(higher).unwrap_or(&at_run);
        let mut peak = PhaseResult { name: PEAK_PHASE.to_owned(), ..highest.clone() };
        let marks = match best.cut {
            None => &[][..],
            Some(CurveLimit::Clients) => &[quantity::SEARCH_CUT_COUNT],
            Some(CurveLimit::Records) => &[quantity::SEARCH_CUT_COUNT, quantity::RECORDS_CUT_COUNT],
        };
        peak.numbers.extend(marks.iter().map(|mark| ((*mark).to_owned(), 1.0)));
        Ok([peak].into_iter().chain(steps).collect())
    }

    /// Takes the steps of the ladder, in turn with the compared trials, until all have levelled off.
    fn climb(
        &mut self,
        plan: PeakPlan,
        at_run: &PhaseResult,
        seat: Option<&Seat>,
    ) -> Result<(Vec<PhaseResult>, BestStep), TrialError> {
        let (mut curve, mut steps, mut limit) = (Curve::default(), Vec::new(), None);
        let (run_clients, mut has_left) = (self.trial.clients.max(1), false);
        // Each generator needs a client.
        let generator_count = self.tested.generators().map_or(1, |all| all.count());
        let generator_count = u32::try_from(generator_count).unwrap_or(u32::MAX);
        for clients in self.trial.ladder() {
            if !has_left {
                limit = self.trial.curve_limit(clients, plan);
                has_left = limit.is_some();
            }
            let step = if clients == run_clients {
                Some(at_run.clone())
            } else if has_left || clients < generator_count {
                None
            } else {
                // The first step's rounds are expected to take half as long as those of the run.
                let round = curve.expected_round(clients).unwrap_or(step_of(at_run).round() / 2);
                let step = self.measure_step(clients, round)?;
                has_left = step.is_none();
                step
            };
            if let Some(step) = step {
                curve.0.push(step_of(&step));
                steps.push(step);
                // Virtual time costs nothing, however long the clients wait.
                has_left = curve.only_queues() && !self.tested.has_virtual_time();
            }
            let is_high_enough = clients >= plan.ladder_top.max(self.trial.least_ladder_top());
            let is_level = curve.has_levelled_off() && is_high_enough;
            let has_ended = clients >= run_clients && (has_left || is_level);
            if seat.map_or(has_ended, |seat| seat.end_step(has_ended)) {
                break;
            }
        }
        // On a full link, the last gain is noise.
        let used = steps.last().and_then(|last| link_use(&self.trial, last));
        let is_full = used.is_some_and(|(share, _)| share >= FULL_LINK);
        let cut = limit.filter(|_| !curve.is_flat_over(1) && !is_full);
        let best = curve.best(run_clients, cut).ok_or_else(|| failed("no step was measured"))?;
        Ok((steps, best))
    }

    /// Measures one step, whose rounds are expected to take `round`. None if the load drives the
    /// cluster out of the trial's conditions, such as its leader to another site.
    fn measure_step(
        &mut self,
        clients: u32,
        round: Duration,
    ) -> Result<Option<PhaseResult>, TrialError> {
        self.use_records_for(clients)?;
        let effort = self.effort();
        let least =
            if clients < self.trial.clients { effort.step_time / 2 } else { effort.step_time };
        // Few clients get more rounds, so that a step has enough operations.
        let operations = effort.step_operations.min(STEP_BYTES / self.trial.value_bytes.max(1));
        let rounds = (operations as f64 / f64::from(clients)).max(effort.step_rounds.into());
        let config = self.loop_config(clients, least.max(round.mul_f64(rounds)), SEED_OF_STEPS);
        if self.tested.has_virtual_time() || round < SHORT_ROUND {
            // New clients first open their sessions. That matters where rounds are short.
            let once = PhaseConfig {
                operations: Some(clients.into()),
                duration: None,
                seed: !config.seed,
                ..config.clone()
            };
            self.phase(Phase::Run, &once, false)?;
        }
        let problem_count = self.invalid.len();
        for attempt in 0..STEP_ATTEMPTS {
            // The same keys would be cached by now.
            let config = PhaseConfig { seed: config.seed.wrapping_add(attempt), ..config.clone() };
            let measured = self.measure_whole(&config)?;
            if self.invalid.len() == problem_count {
                return Ok(Some(self.curve_phase(measured, clients)));
            }
            self.invalid.truncate(problem_count);
            self.restore_leader()?;
        }
        Ok(None)
    }

    /// Measures the `best` step for as long as the run, in slices if the compared trials allow it. None
    /// if the `run` has had its clients.
    fn measure_best(
        &mut self,
        best: BestStep,
        run: &Measurement,
        seat: Option<&Seat>,
    ) -> Result<Option<PhaseResult>, TrialError> {
        let (clients, round) = (best.clients, Duration::from_micros(best.round_us));
        if clients == self.trial.clients {
            return Ok(None);
        }
        self.use_records_for(clients)?;
        let (effort, mut asked) = (self.effort(), Duration::from_millis(self.trial.duration_ms));
        let mut most = asked.div_duration_f64(SLICE.max(round * SLICE_ROUNDS)).floor();
        if self.tested.has_virtual_time() {
            // A simulation costs by the operation, so the peak gets only as many as the run had.
            let rounds = run.count(counter::OPERATIONS) as f64 / f64::from(clients);
            (asked, most) = (asked.min(round.mul_f64(rounds).max(effort.step_time * 2)), 1.0);
        }
        self.warm_up(clients, round)?;
        let most = u32::try_from(nearest_count(most)).unwrap_or(1);
        let count = seat.map_or(1, |seat| seat.wait_for_first_slice(most));
        let window = asked.max(round * effort.peak_rounds);
        let config = self.loop_config(clients, window / count, SEED_OF_PEAK);
        let measured = match seat {
            Some(seat) if count > 1 => self.run_interleaved(seat, &config, count)?,
            Some(_) | None => {
                let measured = self.measure_whole(&config)?;
                seat.inspect(|seat| seat.end_slice());
                measured
            }
        };
        Ok(Some(self.curve_phase(measured, clients)))
    }

    /// Opens the sessions of so many `clients`, and lets the windows grow to their load. On a long
    /// path, that takes some twenty round trips, or the warm-up of the run.
    fn warm_up(&mut self, clients: u32, round: Duration) -> Result<(), TrialError> {
        let delays = self.trial.usual_round_trip_seconds(self.trial.put_share());
        let of_run = Duration::from_millis(if delays > 0.0 { self.trial.warmup_ms } else { 0 });
        let growing = Duration::from_secs_f64(delays * GROWING_ROUND_TRIPS).max(of_run);
        let span = growing.max((round * 2).min(self.effort().step_time / 2));
        self.phase(Phase::Run, &self.loop_config(clients, span, !SEED_OF_PEAK), false)?;
        if !self.trial.has_unequal_nodes() {
            self.tested.settle(Rest::Level)?;
        }
        Ok(())
    }

    fn measure_whole(&mut self, config: &PhaseConfig) -> Result<Measurement, TrialError> {
        let mut measured = self.with_resources(Phase::Run, config, false)?;
        if !measured.invalid.is_empty() {
            measured.numbers.insert(quantity::LATE_SHARE.to_owned(), 1.0);
        }
        Ok(measured)
    }

    fn effort(&self) -> &'static Effort {
        if self.tested.has_virtual_time() { &VIRTUAL } else { &REAL }
    }

    /// A closed loop that starts operations for `window`, on keys of its own.
    fn loop_config(&self, clients: u32, window: Duration, salt: u64) -> PhaseConfig {
        PhaseConfig {
            clients: clients as usize,
            seed: self.trial.seed ^ salt ^ u64::from(clients) << 32,
            // A store that has served nothing has no round.
            ..self.config(window.max(Duration::from_millis(1)))
        }
    }

    /// A measurement with so many `clients` as a step of the load curve.
    fn curve_phase(&self, mut measured: Measurement, clients: u32) -> PhaseResult {
        measured.numbers.insert(quantity::CLIENTS_COUNT.to_owned(), clients.into());
        measured
            .numbers
            .insert(quantity::CURVE_RECORDS_COUNT.to_owned(), self.workload.record_count as f64);
        let phase = phase_result(measured, &self.trial, &self.workload, self.records);
        PhaseResult { name: STEP_PHASE.to_owned(), timeline: Vec::new(), ..phase }
    }
}

fn step_of(phase: &PhaseResult) -> Step {
    Step { clients: phase.clients().unwrap_or(1), ops_per_s: phase.throughput_ops_per_s }
}

/// The least for which operations are started. Those under way at the end then count too, with their
/// time, so that a measurement of few rounds is steady and errs low.
struct Effort {
    /// Steps below the clients of the run get half of it.
    step_time: Duration,
    step_rounds: u32,
    step_operations: u64,
    peak_rounds: u32,
}

/// A real run pays by the second, and has stalls to average over. A simulation pays by the operation.
const REAL: Effort = Effort {
    step_time: Duration::from_millis(200),
    step_rounds: 3,
    step_operations: 10,
    peak_rounds: 10,
};
const VIRTUAL: Effort = Effort {
    step_time: Duration::from_millis(20),
    step_rounds: 5,
    step_operations: 200,
    peak_rounds: 16,
};
/// A single stall of the machine must not end a curve below its peak.
const STEP_ATTEMPTS: u64 = 2;
/// A slice of the peak has at least so many rounds.
const SLICE_ROUNDS: u32 = 20;
const SHORT_ROUND: Duration = Duration::from_millis(25);
const FULL_LINK: f64 = 0.97;
/// A step gets no further operations beyond so many bytes.
const STEP_BYTES: u64 = 16 << 20;
const GROWING_ROUND_TRIPS: f64 = 20.0;
const SEED_OF_STEPS: u64 = 1 << 49;
const SEED_OF_PEAK: u64 = 1 << 48;
