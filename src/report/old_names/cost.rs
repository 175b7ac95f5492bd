//! The cost of an operation, summed over all nodes: CPU time, bytes written, bytes sent, and a
//! monetary cost based on a price table.
//!
//! The monetary cost covers only the measured resource usage. It is not an estimate of a bill,
//! which would also charge for idle machines.

pub use crate::analysis::costs::{Cost, Prices};

use crate::trials::Trial;
use distkv_experiment::result::TrialResult;

impl Cost {
    /// Returns the cost of an operation in the run phase of a trial, or `None` if no operation
    /// completed or the trial does not measure operations under load.
    pub fn of(result: &TrialResult) -> Option<Self> {
        Self::from_trial(&Trial::new(result.clone()))
    }
}
