//! Tests and intervals for ratios of paired measurements, and the fit of a latency model. Nothing
//! here knows trials or claims.

pub mod latency_model;
pub mod least_squares;
pub mod paired;
pub mod sequential;
