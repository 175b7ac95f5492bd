//! Tests of the figures and the report, from made-up results; no trial is run.
//!
//! `DISTKV_KEEP_FIGURES=DIR cargo test -p distkv-report -- --ignored` keeps the drawn files in DIR.

mod adjusted;
mod browser;
mod chapter;
mod chromium;
mod figures;
mod hlog;
mod language;
mod latex;
mod lookup;
mod synthetic;
