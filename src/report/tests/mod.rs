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

/// True if a test must fail when a program that it needs is not installed.
fn are_programs_required() -> bool {
    std::env::var("DISTKV_REQUIRE_EXTERNAL").is_ok_and(|value| value == "1")
}
