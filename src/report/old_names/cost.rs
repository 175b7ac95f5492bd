//! Cost of an operation on all nodes together: CPU time, bytes written and sent, and money by a
//! table of prices.
//!
//! The money is a sum over the measured resources, not a bill: idle machines cost as much.

pub use crate::analysis::costs::{Cost, Prices};

use crate::trials::Trial;
use distkv_experiment::result::TrialResult;

impl Cost {
    /// Cost of an operation in the run of a trial; None if no operation was completed, or if the
    /// trial does not measure operations under load.
    pub fn of(result: &TrialResult) -> Option<Self> {
        Self::from_trial(&Trial::new(result.clone()))
    }
}
