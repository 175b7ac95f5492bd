//! When operations start: as sessions become free or on a schedule, until the measured window ends.
//!
//! At the end of an open loop's window, some operations are due and not sent yet. If a session was
//! free for one, only the generator was late, and it is still sent. The others have waited for a
//! session. Without them, a store would look better the fewer operations it accepts (coordinated
//! omission). So each is counted, with its waiting time as the lower bound of its latency.

use super::arrivals::Schedule;
use super::phase::PhaseConfig;
use super::{Engine, replay};
use crate::workload::Workload;
use crate::workload::offered::OfferedLoad;
use crate::workload::operations::operation_kind;
use distkv_core::rng::Rng;
use std::time::Instant;

impl Engine<'_> {
    /// Starts operations in idle sessions, and returns the time at which the next one may start.
    pub(super) fn start_idle(&mut self, mut now: Instant) -> Option<Instant> {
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

    /// Ends the window early, at `now`, or at its start if that is later. No further operation is
    /// sent.
    pub(super) fn break_off(&mut self, now: Instant) {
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

/// The schedule of the warm-up, if there is one, and that of the measured window.
pub(super) fn schedules(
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
