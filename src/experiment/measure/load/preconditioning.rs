//! Preconditions a store: overwrites its records, one window of puts after another, until
//! compaction keeps pace with the writes.
//!
//! A store has settled when its last two windows differ from the two before by at most a tenth, both in
//! their time and in the bytes that they write. A window overwrites at least half of the records.

use super::PlainTrial;
use crate::model::error::TrialError;
use crate::model::quantity;
use distkv_bench::{
    Measurement, Phase, PhaseConfig, Proportions, RequestDistribution, UpdateMode, Workload,
    nearest_count, steady,
};
use std::time::Duration;

const WINDOWS_MAX: usize = 12;

impl PlainTrial<'_> {
    /// Brings the store into its steady state, and lets the run last at least as long as a window.
    /// Returns the numbers that tell of this.
    pub(super) fn precondition(&mut self) -> Result<Vec<(String, f64)>, TrialError> {
        let (puts, mut windows) = (self.trial.preconditioning_puts(), Vec::new());
        while puts > 0 && !has_settled(&windows) && windows.len() < WINDOWS_MAX {
            let before = self.written_bytes()?;
            let seconds = self.pass(false, puts, windows.len() as u64)?.seconds;
            windows.push([seconds, self.written_bytes()?.saturating_sub(before) as f64]);
        }
        if self.trial.stored_bytes > 0 && self.trial.put_share() < 1.0 && !self.trial.cold_reads {
            // Writes may bypass the page cache, so only reads make it warm.
            self.pass(true, self.records, 0)?;
        }
        let Some([seconds, _]) = windows.last() else { return Ok(Vec::new()) };
        if self.trial.faults.is_empty() {
            self.trial.duration_ms = self.trial.duration_ms.max(nearest_count(seconds * 1e3));
        }
        let rounds = windows.len() as f64 * puts as f64 / self.records as f64;
        Ok(vec![
            (quantity::OVERWRITES_COUNT.to_owned(), rounds),
            (quantity::UNSETTLED_COUNT.to_owned(), f64::from(u8::from(!has_settled(&windows)))),
        ])
    }

    /// Reads so many records in order, or puts so many by the workload's distribution.
    fn pass(&mut self, is_read: bool, count: u64, index: u64) -> Result<Measurement, TrialError> {
        let (own, read) = (self.workload.clone(), f64::from(u8::from(is_read)));
        self.workload = Workload {
            proportions: Proportions {
                read,
                update: 1.0 - read,
                insert: 0.0,
                scan: 0.0,
                read_modify_write: 0.0,
            },
            request_distribution: if is_read {
                RequestDistribution::Sequential
            } else {
                own.request_distribution
            },
            update: UpdateMode::Put,
            ..own.clone()
        };
        let seed = self.trial.seed ^ (index + 1) << 24;
        let config = PhaseConfig {
            seed,
            operations: Some(count),
            offered: None,
            ..self.config(Duration::ZERO)
        };
        let measured = self.phase(Phase::Run, &config, false);
        self.workload = own;
        measured
    }

    fn written_bytes(&mut self) -> Result<u64, TrialError> {
        Ok(self.tested.used()?.iter().map(|process| process.bytes_written).sum())
    }
}

fn has_settled(windows: &[[f64; 2]]) -> bool {
    let series = |at: usize| Vec::from_iter(windows.iter().map(|window| window[at]));
    (0..2).all(|at| steady::has_settled(&series(at), steady::TRIAL_DRIFT))
}

#[cfg(test)]
mod tests {
    use super::has_settled;

    #[test]
    fn both_the_time_and_the_written_bytes_must_have_stopped_moving() {
        let (rising, cycling) = ([1.0, 1.1, 1.2, 1.3], [1.0, 2.0, 1.0, 2.1]);
        assert!(has_settled(&cycling.map(|both| [both; 2])));
        assert!(!has_settled(&rising.map(|time| [time, 1.0])));
        assert!(!has_settled(&rising.map(|bytes| [1.0, bytes])));
        assert!(!has_settled(&[[1.0; 2]; 3]));
    }
}
