//! Tests of the figures and the report, from made-up results; no trial is run.
//!
//! `DISTKV_KEEP_FIGURES=DIR cargo test --test report` keeps the drawn files in DIR for inspection.
#![allow(clippy::unwrap_used, clippy::cast_possible_truncation, clippy::disallowed_methods)]

mod adjusted;
mod browser;
mod chapter;
mod chromium;
mod figures;
mod hlog;
mod latex;
mod lookup;
mod synthetic;
