//! Computes the progress of a running phase and its final result, with any reasons that make the
//! result invalid.

use super::Engine;
use super::phase::Progress;
use crate::metrics::details::PhaseDetails;
use crate::metrics::latencies::{Latencies, LatencySummary};
use crate::metrics::measurement::{Measurement, Timing, counter, cpu_counts};
use crate::metrics::validity::{self, CpuUsage};
use crate::workload::kinds::Phase;
use crate::workload::offered::OfferedLoad;
use crate::workload::trace::tally::Tally;
use std::time::Instant;

impl Engine<'_> {
    pub(super) fn progress(&self, now: Instant) -> Progress {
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

    pub(super) fn into_measurement(self, cpu: CpuUsage) -> (Measurement, PhaseDetails) {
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
        measured.counts.extend(self.answers.into_iter().flat_map(Tally::named));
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
