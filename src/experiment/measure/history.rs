//! Judges a trial with faults by the history that its clients have seen.

use crate::model::quantity;
use crate::model::remarks::VIOLATION;
use crate::model::result::{PEAK_PHASE, TrialOutcome};
use distkv_bench::HistoryRecorder;
use distkv_core::types::ReadMode;

/// Gives `outcome` the number of linearizable operations, or makes it invalid by the violation.
pub(super) fn judge(recorder: &HistoryRecorder, mode: ReadMode, outcome: &mut TrialOutcome) {
    let run = outcome.phases.iter_mut().rfind(|phase| phase.name != PEAK_PHASE);
    match (recorder.check(mode), run) {
        (Ok(count), Some(run)) => {
            run.numbers.insert(quantity::LINEARIZABLE_COUNT.to_owned(), count as f64);
        }
        (Ok(_), None) => {}
        (Err(violation), _) => outcome.invalid.insert(0, format!("{VIOLATION}: {violation}")),
    }
}
