//! Counts what a store has answered to a trace, and compares that with what the trace says.

use crate::output::report::PhaseReport;
use crate::targets::target::TargetOutcome;
use crate::workload::trace::tally::Tally;
use crate::workload::trace::{Action, Step, Trace, counted};

/// The names of the fields among the counts of a phase.
const NAMES: [&str; 6] = [
    "trace_answers_count",
    "trace_hits_count",
    "trace_misses_count",
    "trace_read_bytes",
    "trace_written_bytes",
    "trace_differences_count",
];

impl Tally {
    /// Counts the store's answer to a step.
    pub fn answer(&mut self, Step(action, _, bytes): Step, outcome: &TargetOutcome) {
        let planned = (action, u64::from(bytes));
        let answered = match outcome {
            // Some stores tell that a deleted key was absent.
            TargetOutcome::Value { .. } if action == Action::Delete => planned,
            TargetOutcome::Value { value: Some(value), .. } => (Action::Get, value.len() as u64),
            TargetOutcome::Value { value: None, .. } => (Action::Miss, 0),
            TargetOutcome::Done { .. } => planned,
            TargetOutcome::Rows { .. } | TargetOutcome::Error { .. } | TargetOutcome::Timeout => {
                return;
            }
        };
        self.add(answered.0, answered.1);
        self.differences += u64::from(answered != planned);
    }

    pub fn named(self) -> impl Iterator<Item = (String, u64)> {
        let Self { operations, hits, misses, read_bytes, written_bytes, differences } = self;
        let counts = [operations, hits, misses, read_bytes, written_bytes, differences];
        NAMES.map(str::to_owned).into_iter().zip(counts)
    }

    /// The answers that a `run` has counted.
    pub fn of(run: &PhaseReport) -> Self {
        let [operations, hits, misses, read_bytes, written_bytes, differences] =
            NAMES.map(|name| run.counts.get(name).copied().unwrap_or(0));
        Self { operations, hits, misses, read_bytes, written_bytes, differences }
    }
}

impl Trace {
    /// Lines that hold the store's answers in `run`, its warm-up included, against the trace.
    pub fn comparison(&self, run: &PhaseReport) -> String {
        let (own, answered) = (self.tally(), Tally::of(run));
        let mut text = match own == answered {
            true => format!("the store's replies match the trace: {own}\n"),
            false => format!("expected by the trace: {own}\nreturned by the store: {answered}\n"),
        };
        let (left, reads) = (own.operations - answered.operations, answered.differences);
        if left > 0 {
            let what =
                if run.failed() > 0 { "had no reply" } else { "remained when the run ended" };
            text += &format!("DIFFERENT: {} {what}\n", counted(left, "operation"));
        }
        if reads > 0 {
            text += &format!(
                "DIFFERENT: {} had a different reply; to get matching replies, load before each \
                 run, use linearizable reads, and prevent other writes and evictions\n",
                counted(reads, "read")
            );
        }
        let early = answered.operations.saturating_sub(run.operations);
        if run.warmup_seconds > 0.0 && early > 0 {
            text += &format!("{early} of these operations are outside the measured time\n");
        }
        text
    }
}
