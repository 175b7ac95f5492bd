//! Tests and intervals for ratios of paired measurements. Nothing here knows trials or claims.

pub mod paired;
pub mod sequential;
