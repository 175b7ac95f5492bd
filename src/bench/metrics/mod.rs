//! The measurements of a phase: latencies, counts, time series, and checks of their validity.

pub(super) mod collector;
pub(super) mod details;
pub(super) mod latencies;
pub(super) mod measurement;
pub(super) mod series;
pub(super) mod staleness;
pub mod steady;
pub(super) mod validity;
