//! What a phase has seen: latencies, counts, their course, and whether they are valid.

pub(super) mod collector;
pub(super) mod details;
pub(super) mod latencies;
pub(super) mod measurement;
pub(super) mod series;
pub(super) mod staleness;
pub mod steady;
pub(super) mod validity;
