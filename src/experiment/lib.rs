//! Experiments: their files, their expansion to trials, and the runner.
//!
//! The folders follow a run, and each uses only those before it:
//!
//! 1. `model`: parameters, results and statistics.
//! 2. `results` and `machine`: a run's files, and the machine that measures.
//! 3. `spec` and `hosts`: from experiment files to trials, and other machines.
//! 4. `systems`: what is measured.
//! 5. `measure`: how one trial is measured, behind [`TrialLauncher`].
//! 6. `run`: many trials, from a [`Request`] to a [`Plan`] and its results. The report, a crate above
//!    this one, draws their figures.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::cast_possible_truncation))]

pub mod hosts;
mod machine;
mod measure;
mod model;
mod old_names;
mod results;
mod run;
pub mod spec;
mod systems;

pub use distkv_bench::CancelFlag;
pub use machine::{guard, provenance};
pub use measure::{TrialLauncher, codec, failover};
#[doc(hidden)]
pub use measure::{phase::phase_result, supervisor};
pub use model::error::TrialError;
#[doc(hidden)]
pub use model::parameters::Parameter;
pub use model::result::TrialOutcome;
pub use model::trial::{Parameters, StoreKind, Trial, TrialConfig, TrialKind};
pub use model::{metric, quantity, remarks, stats, steady};
#[doc(hidden)]
pub use model::{sample, sites, terms};
pub use old_names::modules::*;
pub use results::{atomic_file, effort, trials_csv};
pub use run::budget::{Guide, RunEnd, Wish};
pub use run::plan::{Plan, PlanError};
pub use run::request::{ClaimPoints, Request};
pub use run::share;
pub use spec::sweep::Sweep;
pub use spec::{Experiment, SpecError, figure as figure_spec, folder};
pub use systems::stores::{ExternalStore, StoreError};
#[doc(hidden)]
pub use systems::{floor::raw_file::RawFile, processes::let_lead};
