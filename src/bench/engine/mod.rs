//! The main loop of the load generator: sessions with one outstanding operation each, on one thread
//! over a [`Target`].
//!
//! By default the loop is closed: a session starts its next operation when the last one ends. With
//! a target rate it is open: operations are due on a schedule that never skips any. An operation
//! waits if no session is free, and its latency is also given from its due time. Invariant: each
//! session has at most one operation at the target, and none at the end of a phase; lost operations
//! are counted as errors. If a phase ends early, its measurements until then are kept.

pub(super) mod arrivals;
pub(super) mod division;
pub(super) mod phase;
mod replay;
#[cfg(test)]
mod tests;
pub(super) mod timer_slack;
pub(super) mod warmup;

use crate::cancel::CancelFlag;
use crate::metrics::collector::{Recorder, Sample};
use crate::metrics::details::{IntervalCutter, PhaseDetails};
use crate::metrics::latencies::{Latencies, LatencySummary};
use crate::metrics::measurement::{LOST, Measurement, TIMEOUT, Timing, counter, cpu_counts};
use crate::metrics::validity::{self, CpuTime, CpuUsage};
use crate::output::call::Call;
use crate::output::history::{HistoryError, HistoryWriter};
use crate::output::report::PhaseReport;
use crate::targets::target::{Target, TargetCompletion, TargetOp, TargetOutcome};
use crate::workload::Workload;
use crate::workload::choices::UpdateMode;
use crate::workload::kinds::Phase;
use crate::workload::offered::OfferedLoad;
use crate::workload::operations::{
    Plan, PlanKind, Planner, RequestPart, operation_kind, part_kind,
};
use crate::workload::record::Records;
use crate::workload::trace::{Action, Step};
use arrivals::{CatchUp, Schedule};
use distkv_core::rng::Rng;
use distkv_core::types::Bytes;
use phase::{BenchError, PhaseConfig, PhaseEnd, Progress};
use std::borrow::Cow;
use std::time::{Duration, Instant};
use timer_slack::ShortTimerSlack;

/// Prepares a phase, and runs it from when `wait` returns until its end or until `stop` is set.
/// `progress` is called about once a second.
///
/// # Errors
/// [`BenchError`] when the phase cannot begin.
pub fn run_phase_in_detail(
    target: &mut dyn Target,
    workload: &Workload,
    (phase, config): (Phase, &PhaseConfig),
    history: Option<&mut HistoryWriter>,
    wait: &dyn Fn(),
    progress: &mut dyn FnMut(Progress),
    stop: Option<&CancelFlag>,
) -> Result<(PhaseEnd, PhaseDetails), BenchError> {
    config.check(phase)?;
    let _slack = ShortTimerSlack::new();
    let mut engine = Engine::new(target, workload, phase, config, history, wait);
    engine.recorder.cutter = workload.histogram_file_output.then(IntervalCutter::default);
    // After a warm-up, the operations under way at the start make up for those at the end.
    if config.offered.is_none() && config.warmup.is_zero() {
        engine.recorder.enough_operations = TIMED_ROUNDS * config.clients as u64;
    }
    Ok(engine.run(progress, stop))
}

/// A session's operation at the target.
struct Active {
    plan: Plan,
    part: RequestPart,
    due: Instant,
    invoked: Instant,
    part_invoked: Instant,
    bytes: u64,
    /// The request under way, if a history is written.
    call: Option<Box<Call>>,
}

struct LoadSession {
    active: Option<Active>,
    free_since: Instant,
}

struct Engine<'a> {
    target: &'a mut dyn Target,
    workload: &'a Workload,
    phase: Phase,
    config: &'a PhaseConfig,
    history: Option<&'a mut HistoryWriter>,
    planner: Planner,
    /// If present, it takes the place of the planner.
    replay: Option<replay::Replay<'a>>,
    records: Records,
    arrivals: Option<Schedule>,
    /// The schedule of the measured window, while that of the warm-up is in force.
    arrivals_after: Option<Schedule>,
    catch_up: CatchUp,
    recorder: Recorder,
    sessions: Vec<LoadSession>,
    idle: Vec<usize>,
    /// The time since which at least one session has been free.
    idle_from: Instant,
    origin: Instant,
    from: Instant,
    until: Option<Instant>,
    /// Number of operations that may still start in the window.
    quota: u64,
    is_exhausted: bool,
    /// True if the window ended because no operations were left.
    ran_out: bool,
    last_completion: Instant,
}

impl<'a> Engine<'a> {
    fn new(
        target: &'a mut dyn Target,
        workload: &'a Workload,
        phase: Phase,
        config: &'a PhaseConfig,
        history: Option<&'a mut HistoryWriter>,
        wait: &dyn Fn(),
    ) -> Self {
        let mut rng = Rng::new(config.seed ^ PHASE_SALT[phase as usize]);
        let planner = Planner::new(workload, phase, rng.fork());
        let records = Records::new(workload, history.is_some(), rng.fork());
        let is_run = phase == Phase::Run;
        wait();
        let origin = target.now();
        let from = origin + if is_run { config.warmup } else { Duration::ZERO };
        let until = config.window().filter(|_| is_run).map(|window| from + window);
        let load = config.offered.as_ref().filter(|_| is_run);
        let [arrivals, arrivals_after] =
            schedules(config, load, workload, (origin, from), &mut rng);
        let clients = config.clients.max(1);
        let session = |_| LoadSession { active: None, free_since: origin };
        Self {
            target,
            workload,
            phase,
            config,
            history,
            planner,
            replay: None,
            records,
            arrivals,
            arrivals_after,
            catch_up: CatchUp::default(),
            recorder: Recorder::new(from, until, config.series_interval, load.is_some()),
            sessions: (0..clients).map(session).collect(),
            idle: (0..clients).rev().collect(),
            idle_from: origin,
            origin,
            from,
            until,
            quota: config.operations.filter(|_| is_run).unwrap_or(u64::MAX),
            is_exhausted: false,
            ran_out: false,
            last_completion: from,
        }
    }

    fn run(
        mut self,
        progress: &mut dyn FnMut(Progress),
        stop: Option<&CancelFlag>,
    ) -> (PhaseEnd, PhaseDetails) {
        let mut completions = Vec::with_capacity(self.sessions.len());
        let mut broken_off = None;
        let mut next_progress = self.origin + PROGRESS_INTERVAL;
        let mut cpu_from = (self.from == self.origin).then(CpuTime::now);
        let mut drain_until = None;
        loop {
            let mut now = self.target.now();
            if cpu_from.is_none() && now >= self.from {
                cpu_from = Some(CpuTime::now());
                now = self.target.now();
            }
            if now >= next_progress {
                next_progress = now + PROGRESS_INTERVAL;
                progress(self.progress(now));
                // If the generator is killed, the file lacks at most the last second. An error is
                // reported by the next write.
                let _ = self.history.as_mut().map(|history| history.flush());
                now = self.target.now();
            }
            if broken_off.is_none() && stop.is_some_and(CancelFlag::is_cancelled) {
                broken_off = Some(BenchError::Stopped);
                self.break_off(now);
                drain_until = Some(now + STOPPED_DRAIN);
            }
            let next_due = self.start_idle(now);
            if self.is_exhausted {
                if self.idle.len() == self.sessions.len() {
                    break;
                }
                let limit = *drain_until.get_or_insert(now + self.config.drain_limit);
                if now >= limit {
                    let given_up = self.give_up(now);
                    broken_off = broken_off.or(given_up.err());
                    break;
                }
            }
            let looked_at = stop.map(|_| now + STOP_INTERVAL);
            let limits =
                [next_due, drain_until, self.until.filter(|_| !self.is_exhausted), looked_at];
            let deadline = limits.into_iter().flatten().fold(next_progress, Instant::min);
            if let Err(error) = self.collect(&mut completions, deadline) {
                let now = self.target.now();
                self.break_off(now);
                // A second error of the same history or store adds nothing.
                let _ = self.give_up(now);
                broken_off = Some(error);
                break;
            }
        }
        let cpu_usage = cpu_from.unwrap_or_else(CpuTime::now).elapsed();
        let flushed = self.history.as_mut().map_or(Ok(()), |history| history.flush());
        let broken_off = broken_off.or(flushed.err().map(BenchError::from));
        progress(self.progress(self.target.now()));
        let (measurement, details) = self.into_measurement(cpu_usage);
        (PhaseEnd { measurement, broken_off }, details)
    }

    /// Waits for completions until `deadline` and handles them.
    fn collect(
        &mut self,
        completions: &mut Vec<TargetCompletion>,
        deadline: Instant,
    ) -> Result<(), BenchError> {
        self.target.wait(completions, deadline)?;
        for completion in completions.drain(..) {
            self.handle_completion(completion)?;
        }
        Ok(())
    }

    /// Starts operations in idle sessions, and returns the time at which the next one may start.
    fn start_idle(&mut self, mut now: Instant) -> Option<Instant> {
        // The end of the window is noticed even while no session is free, so that the drain has an
        // end.
        self.end_window(now);
        if self.quota == 0
            || self
                .replay
                .as_ref()
                .map_or(self.planner.is_exhausted(), replay::Replay::is_exhausted)
        {
            self.run_out();
        }
        while let Some(client) = self.idle.last().copied() {
            if self.is_exhausted {
                return None;
            }
            let due = match self.next_due() {
                Some(due) if due > now => return Some(due),
                Some(due) => {
                    let release = self.catch_up.release(due, self.idle_from, now);
                    if release > now {
                        return Some(release);
                    }
                    due
                }
                None if self.arrivals.is_none() => now,
                // The last step lasts until its end, even without further operations.
                None if matches!(self.config.offered, Some(OfferedLoad::Steps(_))) => return None,
                None => {
                    self.run_out();
                    return None;
                }
            };
            if !self.start(client, now, due) {
                return None;
            }
            self.idle.pop();
            // The next operation starts later, so the clock is read again if one can start.
            if !self.idle.is_empty() {
                now = self.target.now();
                self.end_window(now);
            }
        }
        None
    }

    /// The due time of the next operation. The schedule of the window begins after all operations
    /// of the warm-up have started, so that a backlog is kept.
    fn next_due(&mut self) -> Option<Instant> {
        let due = self.arrivals.as_ref()?.next_due();
        if self.arrivals_after.is_some() && due.is_none_or(|due| due >= self.from) {
            self.arrivals = self.arrivals_after.take();
            return self.arrivals.as_ref()?.next_due();
        }
        due
    }

    /// Ends the window because no operations are left to start.
    fn run_out(&mut self) {
        self.ran_out |= !self.is_exhausted;
        self.is_exhausted = true;
    }

    /// Starts the next operation in `client`. False if none is left.
    fn start(&mut self, client: usize, now: Instant, due: Instant) -> bool {
        let plan = match &mut self.replay {
            _ if self.quota == 0 => None,
            Some(replay) => replay.next(),
            None => self.planner.next(),
        };
        let Some(plan) = plan else {
            self.run_out();
            return false;
        };
        let is_open = self.arrivals.is_some();
        if let Some(schedule) = &mut self.arrivals {
            schedule.advance();
        }
        if now >= self.from {
            self.quota -= 1;
            // With a schedule, an operation is late from the time at which any session could have
            // taken it.
            let ready =
                if is_open { due.max(self.idle_from) } else { self.sessions[client].free_since };
            self.recorder.lag(now.saturating_duration_since(ready.max(self.from)));
        }
        self.submit_in_order(client, plan, now, due);
        true
    }

    fn submit_first(&mut self, client: usize, plan: Plan, now: Instant, due: Instant) {
        let reads_first = match plan.kind {
            PlanKind::ReadModifyWrite => true,
            PlanKind::Update => {
                self.workload.update == UpdateMode::Ycsb && !self.workload.write_all_fields
            }
            PlanKind::Read | PlanKind::Insert | PlanKind::Scan => false,
        };
        let key = plan.key.clone();
        let active = Active {
            plan,
            part: if reads_first { RequestPart::ReadPart } else { RequestPart::Only },
            due,
            invoked: now,
            part_invoked: now,
            bytes: 0,
            call: None,
        };
        let op = match active.plan.kind {
            PlanKind::Read | PlanKind::ReadModifyWrite => TargetOp::Read { key },
            PlanKind::Update if reads_first => TargetOp::Read { key },
            PlanKind::Update if matches!(active.plan.step, Some(Step(Action::Delete, ..))) => {
                TargetOp::Delete { key }
            }
            PlanKind::Update | PlanKind::Insert => {
                let value = match active.plan.step {
                    Some(Step(.., bytes)) => self.records.raw(&key, Some(bytes as usize)),
                    None => self.records.whole(&key),
                };
                TargetOp::Put { key, value }
            }
            PlanKind::Scan => TargetOp::Scan { start: key, limit: active.plan.scan_rows },
        };
        self.submit(client, active, op);
    }

    fn submit(&mut self, client: usize, mut active: Active, op: TargetOp) {
        if let TargetOp::Put { value, .. } = &op {
            active.bytes += value.len() as u64;
        }
        if self.history.is_some() {
            active.call = Some(Box::new(Call::begin(client, &op, active.part_invoked)));
        }
        self.sessions[client].active = Some(active);
        self.target.submit(client, op);
    }

    fn handle_completion(&mut self, completion: TargetCompletion) -> Result<(), BenchError> {
        let (client, completed_at) = (completion.client, completion.completed_at);
        let active = self.sessions.get_mut(client).and_then(|session| session.active.take());
        let mut active = active.expect("a target completes only what was submitted, and once");
        if let Some(call) = &mut active.call {
            call.end(&completion);
        }
        self.write_history(&active)?;
        let verdict = self.judge(&mut active, &completion.outcome);
        if active.part != RequestPart::Only {
            let sample = Sample {
                kind: part_kind(active.plan.kind, active.part),
                due: active.due,
                invoked: active.part_invoked,
                completed: completed_at,
                bytes: 0,
                error: verdict.as_ref().err(),
            };
            // Operations of the warm-up are not measured, nor are their parts.
            if active.invoked >= self.from {
                self.recorder.latency(&sample);
            }
        }
        match verdict {
            Ok(Some(value)) if active.part == RequestPart::ReadPart => {
                active.part = RequestPart::PutPart;
                active.part_invoked = self.target.now();
                let key = active.plan.key.clone();
                self.submit(client, active, TargetOp::Put { key, value });
            }
            Ok(_) => self.finish(client, &active, completed_at, None),
            Err(kind) => self.finish(client, &active, completed_at, Some(&kind)),
        }
        Ok(())
    }

    /// Checks an answer. For the read before a put, returns the value to put; for an error, its
    /// kind.
    fn judge(
        &mut self,
        active: &mut Active,
        outcome: &TargetOutcome,
    ) -> Result<Option<Bytes>, Cow<'static, str>> {
        match outcome {
            TargetOutcome::Timeout => Err(Cow::Borrowed(TIMEOUT)),
            TargetOutcome::Error { kind, .. } => Err(kind.clone()),
            TargetOutcome::Value { value: None, .. }
                if active.plan.step.is_some_and(|step| step.0 != Action::Get) =>
            {
                Ok(None)
            }
            TargetOutcome::Value { value: None, .. } => Err(Cow::Borrowed("not-found")),
            TargetOutcome::Done { .. } => Ok(None),
            TargetOutcome::Rows { value_bytes, .. } => {
                active.bytes += value_bytes;
                Ok(None)
            }
            TargetOutcome::Value { value: Some(value), .. } => {
                let malformed = |_| Cow::Borrowed("malformed-record");
                let Plan { key, field, .. } = &active.plan;
                active.bytes += value.len() as u64;
                if !self.records.is_intact(key, value) {
                    return Err(Cow::Borrowed("integrity"));
                }
                if active.part == RequestPart::ReadPart && self.workload.write_all_fields {
                    return Ok(Some(self.records.whole(key)));
                }
                if active.part == RequestPart::ReadPart {
                    return self
                        .records
                        .replace_field(key, value, *field)
                        .map_err(malformed)
                        .map(Some);
                }
                self.records.field(value, *field).map_err(malformed).map(|_| None)
            }
        }
    }

    fn finish(
        &mut self,
        client: usize,
        active: &Active,
        completed: Instant,
        error: Option<&Cow<'static, str>>,
    ) {
        if active.plan.kind == PlanKind::Insert {
            self.planner.acknowledge_insert(active.plan.number);
        }
        self.recorder.operation(&Sample {
            kind: operation_kind(active.plan.kind),
            due: active.due,
            invoked: active.invoked,
            completed,
            bytes: active.bytes,
            error,
        });
        self.last_completion = self.last_completion.max(completed);
        self.sessions[client].free_since = completed;
        if self.idle.is_empty() {
            self.idle_from = completed;
        }
        self.idle.push(client);
        self.end_in_order(active.plan.number);
    }

    /// Counts the outstanding operations as lost.
    fn give_up(&mut self, now: Instant) -> Result<(), BenchError> {
        // The time spent waiting for them does not belong to the window.
        let last_completion = self.last_completion;
        // Operations that wait for their keys are never sent.
        self.replay = None;
        for client in 0..self.sessions.len() {
            if let Some(active) = self.sessions[client].active.take() {
                self.write_history(&active)?;
                self.finish(client, &active, now, Some(&Cow::Borrowed(LOST)));
            }
        }
        self.last_completion = last_completion;
        Ok(())
    }

    fn write_history(&mut self, active: &Active) -> Result<(), HistoryError> {
        let both = self.history.as_mut().zip(active.call.as_ref());
        both.map_or(Ok(()), |(history, call)| history.record_call(call))
    }
}

/// The schedule of the warm-up, if there is one, and that of the measured window.
fn schedules(
    config: &PhaseConfig,
    load: Option<&OfferedLoad>,
    workload: &Workload,
    (origin, from): (Instant, Instant),
    rng: &mut Rng,
) -> [Option<Schedule>; 2] {
    let Some(load) = load else { return [None, None] };
    let mut schedule = |origin, load: &OfferedLoad| {
        Some(Schedule::new(origin, load, config.window(), workload.arrivals, rng.fork()))
    };
    let measured = schedule(from, load);
    if from == origin {
        return [measured, None];
    }
    [schedule(origin, &OfferedLoad::Constant(load.warmup_rate())), measured]
}

// The end of an open loop's window: handles operations that were due before it but are not sent
// yet.
//
// If a session was free for an operation, only the generator was late, and the operation is still
// sent. The other operations waited for a session until the end of the window. Without them, a
// store would look better the fewer operations it accepts (coordinated omission). Each of them is
// therefore counted, and its waiting time is recorded as the lower bound of its latency.
impl Engine<'_> {
    /// Ends the window early, at `now`, or at its start if that is later. No further operation is
    /// sent.
    fn break_off(&mut self, now: Instant) {
        let end = self.until.map_or(now, |until| until.min(now)).max(self.from);
        self.until = Some(end);
        self.recorder.end_at(end);
        // A phase that ends during its warm-up has no results, so its unsent operations are not
        // counted.
        if self.arrivals.is_some() && now >= self.from && !self.is_exhausted {
            self.leave_unsent(end, !self.idle.is_empty());
        }
        self.is_exhausted = true;
    }

    fn end_window(&mut self, now: Instant) {
        let Some(until) = self.until.filter(|until| now >= *until && !self.is_exhausted) else {
            return;
        };
        if self.arrivals.is_some() {
            let was_idle = !self.idle.is_empty();
            self.start_late(until);
            self.leave_unsent(until, was_idle);
        }
        self.is_exhausted = true;
    }

    /// Sends the operations for which a session was free before the end of the window.
    fn start_late(&mut self, until: Instant) {
        while let Some(client) = self.idle.last().copied() {
            let due = self.next_due().filter(|due| (*due).max(self.idle_from) < until);
            let Some(due) = due.filter(|_| self.quota > 0) else { return };
            let now = self.target.now();
            if !self.start(client, now, due) {
                return;
            }
            self.idle.pop();
        }
    }

    /// Counts the operations that were due before `until` but not sent, and records their waiting
    /// times.
    fn leave_unsent(&mut self, until: Instant, was_idle: bool) {
        let warmup_end = if self.arrivals_after.is_some() { self.from } else { until };
        let idle_from = self.idle_from;
        let (planner, recorder) = (&mut self.planner, &mut self.recorder);
        let mut leave = |due: Instant, count: u64| {
            let waited = until.saturating_duration_since(due);
            for (kind, count) in planner.split(count) {
                recorder.not_started(operation_kind(kind), waited, count);
            }
            // If a session was free when the operation was due, only the generator delayed the
            // operation.
            if was_idle && due >= idle_from {
                recorder.lags(waited, count);
            }
        };
        let mut limit = self.quota;
        for (schedule, end) in
            [(self.arrivals.as_mut(), warmup_end), (self.arrivals_after.as_mut(), until)]
        {
            if let Some(schedule) = schedule {
                limit = schedule.drain(end, limit, &mut leave);
            }
        }
    }
}

impl Engine<'_> {
    fn progress(&self, now: Instant) -> Progress {
        Progress {
            phase: self.phase,
            elapsed: now.saturating_duration_since(self.origin),
            operations: self.recorder.operations,
            failures: self.recorder.failures,
        }
    }

    fn window_start_unix(&self) -> f64 {
        let ago = self.target.now().saturating_duration_since(self.from);
        let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
        since.unwrap_or_default().saturating_sub(ago).as_secs_f64()
    }

    fn into_measurement(self, cpu: CpuUsage) -> (Measurement, PhaseDetails) {
        // The window ends at its time limit. Without a limit, or if no operations were left before,
        // it ends with the last completion.
        let end = match self.recorder.until() {
            Some(until) if self.ran_out => until.min(self.last_completion),
            Some(until) => until,
            None => self.last_completion,
        };
        let wall = end.saturating_duration_since(self.from);
        let start_unix = self.window_start_unix();
        let offered = self.config.offered.clone().filter(|_| self.phase == Phase::Run);
        let (mut measured, cutter) = self.recorder.finish(self.phase, wall);
        let summary = |all: Option<&Latencies>| all.map(|all| LatencySummary::of(all));
        let service = Latencies::sum(measured.wholes(Timing::Sent).map(|(_, all)| all));
        let service = summary(service.as_ref()).unwrap_or_default();
        let bound = validity::lag_bound(&service);
        let late_count = measured.lag.as_ref().map_or(0, |lag| lag.count_above(bound));
        if self.phase == Phase::Run {
            let judged = if self.target.has_virtual_time() { CpuUsage::default() } else { cpu };
            let lag = summary(measured.lag.as_ref()).unwrap_or_default();
            let is_open = offered.is_some();
            measured.invalid = validity::reasons(&lag, late_count, &service, &judged, is_open);
        }
        let counts = [(counter::INSERTED, self.planner.insert_count()), ("late_count", late_count)];
        measured.counts.extend(counts.map(|(name, count)| (name.to_owned(), count)));
        let seconds = [cpu.thread_cpu_seconds, cpu.thread_wait_seconds, cpu.process_cpu_seconds];
        measured.counts.extend(cpu_counts(seconds));
        let measured = Measurement {
            start_unix,
            warmup_seconds: self.from.saturating_duration_since(self.origin).as_secs_f64(),
            target_rate: offered.as_ref().map(OfferedLoad::mean_rate),
            offered,
            ..measured
        };
        let error_texts = self.target.take_error_texts();
        (measured, PhaseDetails { error_texts, intervals: cutter.intervals })
    }
}

/// Runs one phase of `workload` against `target`, calling `progress` about once a second.
///
/// # Errors
/// [`BenchError`] when the store or the history's file fails as a whole, or the run has no end.
pub fn run_phase(
    target: &mut dyn Target,
    workload: &Workload,
    phase: Phase,
    config: &PhaseConfig,
    history: Option<&mut HistoryWriter>,
    progress: &mut dyn FnMut(Progress),
) -> Result<PhaseReport, BenchError> {
    let end = run_phase_until(target, workload, phase, config, history, progress, None)?;
    end.finished().map(PhaseReport::from)
}

/// Runs a phase until its end or until `stop` is set. The result has the measurements in either
/// case.
///
/// # Errors
/// [`BenchError`] when the phase cannot begin.
pub fn run_phase_until(
    target: &mut dyn Target,
    workload: &Workload,
    phase: Phase,
    config: &PhaseConfig,
    history: Option<&mut HistoryWriter>,
    progress: &mut dyn FnMut(Progress),
    stop: Option<&CancelFlag>,
) -> Result<PhaseEnd, BenchError> {
    Ok(run_phase_in_detail(target, workload, (phase, config), history, &|| {}, progress, stop)?.0)
}

/// Prepares a phase, and runs it when `wait` returns, so that several generators begin together.
///
/// # Errors
/// [`BenchError`] when the phase cannot begin.
pub fn run_phase_after(
    wait: &dyn Fn(),
    target: &mut dyn Target,
    workload: &Workload,
    phase: Phase,
    config: &PhaseConfig,
    stop: Option<&CancelFlag>,
) -> Result<PhaseEnd, BenchError> {
    Ok(run_phase_in_detail(target, workload, (phase, config), None, wait, &mut |_| {}, stop)?.0)
}

/// With so many operations of each client, those under way at the end are at most 2 % of the work.
const TIMED_ROUNDS: u64 = 50;
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);
/// Interval at which the stop flag is checked while nothing happens.
const STOP_INTERVAL: Duration = Duration::from_millis(100);
/// Time for which a stopped phase waits for outstanding operations. Schedulers kill a process soon
/// after they ask it to stop.
const STOPPED_DRAIN: Duration = Duration::from_secs(2);
/// Load and run use different random sequences of one seed.
const PHASE_SALT: [u64; 2] = [0x6c6f_6164, 0x7275_6e00];
