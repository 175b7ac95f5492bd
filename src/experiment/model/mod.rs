//! Parameters, results and their statistics. Nothing here starts a process or runs a trial.

pub mod bottleneck;
pub(super) mod calibration;
pub mod conditions;
pub mod cost;
pub(crate) mod curve;
pub(super) mod error;
pub mod facts;
pub(crate) mod median;
pub mod metric;
pub mod naming;
pub mod parallel;
pub(super) mod parameters;
pub mod quantity;
pub(super) mod recorded;
pub mod remarks;
pub mod result;
pub mod sample;
pub mod sites;
pub(crate) mod spelling;
pub mod stats;
pub mod steady;
pub mod terms;
pub mod trial;
pub(crate) mod utilisation;
