//! What follows from a run's trials, as typed values.

pub mod predictions;
pub mod reproduction;
