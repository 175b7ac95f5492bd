//! The configuration of a phase, its progress, its end and its errors.

use crate::metrics::measurement::Measurement;
use crate::output::history::HistoryError;
use crate::targets::target::TargetError;
use crate::workload::kinds::Phase;
use crate::workload::offered::OfferedLoad;
use serde::{Deserialize, Serialize};
use std::time::Duration;
use thiserror::Error;

/// The reason why a phase could not start or complete.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum BenchError {
    #[error(transparent)]
    Target(#[from] TargetError),
    #[error(transparent)]
    History(#[from] HistoryError),
    #[error(
        "the run has no end: set operationcount in the workload, or --operations or --duration"
    )]
    Endless,
    #[error("a rate ramp needs a measurement period: set --duration")]
    RampWithoutDuration,
    #[error("stopped on request before completion")]
    Stopped,
}

/// The result of a phase that completed or was aborted.
#[derive(Debug)]
pub struct PhaseEnd {
    /// The measurements. If the phase was aborted, the measurement window ends at that time.
    pub measurement: Measurement,
    /// The error that aborted the phase, if any.
    pub broken_off: Option<BenchError>,
}

impl PhaseEnd {
    /// Returns the measurement, or the error if the phase was aborted.
    pub fn finished(self) -> Result<Measurement, BenchError> {
        self.broken_off.map_or(Ok(self.measurement), Err)
    }
}

/// The configuration of a phase.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PhaseConfig {
    /// Number of client sessions, each with at most one operation in flight.
    pub clients: usize,
    /// The seed for all random choices in the phase.
    pub seed: u64,
    /// Length of the warm-up, which is not measured. The load phase has none.
    pub warmup: Duration,
    /// Number of operations to start after the warm-up. The load phase ignores it and inserts all
    /// its records.
    pub operations: Option<u64>,
    /// Length of the measurement window. If `operations` is also set, the window ends at whichever
    /// limit is reached first.
    pub duration: Option<Duration>,
    /// The offered load of an open loop, or `None` for a closed loop. The load phase ignores it.
    /// The measurement window ends no later than a step sequence or a trace does.
    pub offered: Option<OfferedLoad>,
    /// How long to wait for operations in flight at the end of the phase before counting them as
    /// lost.
    pub drain_limit: Duration,
    /// Length of an interval of the time series.
    pub series_interval: Duration,
}

impl PhaseConfig {
    /// Returns the time limit of the measurement window, if any: the shorter of `duration` and the
    /// total length of the rate steps.
    pub fn window(&self) -> Option<Duration> {
        let own = match &self.offered {
            Some(load @ OfferedLoad::Steps(_)) => load.duration(),
            // A trace ends with its last operation, which may start at its very end, so it sets no
            // time limit.
            Some(
                OfferedLoad::Constant(_) | OfferedLoad::Ramp { .. } | OfferedLoad::Trace { .. },
            )
            | None => None,
        };
        self.duration.into_iter().chain(own).min()
    }

    /// Checks that `phase` can run with this configuration.
    pub fn check(&self, phase: Phase) -> Result<(), BenchError> {
        let is_trace = matches!(self.offered, Some(OfferedLoad::Trace { .. }));
        match (phase, &self.offered) {
            (Phase::Load, _) => Ok(()),
            (Phase::Run, Some(OfferedLoad::Ramp { .. })) if self.duration.is_none() => {
                Err(BenchError::RampWithoutDuration)
            }
            (Phase::Run, _) if self.operations.or(self.window().map(|_| 0)).is_none() => {
                if is_trace { Ok(()) } else { Err(BenchError::Endless) }
            }
            (Phase::Run, _) => Ok(()),
        }
    }
}

impl Default for PhaseConfig {
    fn default() -> Self {
        Self {
            clients: 1,
            seed: 1,
            warmup: Duration::ZERO,
            operations: None,
            duration: None,
            offered: None,
            drain_limit: Duration::from_secs(60),
            series_interval: Duration::from_secs(1),
        }
    }
}

/// The progress of a phase.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Progress {
    /// The phase that is running.
    pub phase: Phase,
    /// Time since the start of the phase, including the warm-up.
    pub elapsed: Duration,
    /// Number of successful operations so far, without the warm-up.
    pub operations: u64,
    /// Number of failed operations so far, without the warm-up.
    pub failures: u64,
}
