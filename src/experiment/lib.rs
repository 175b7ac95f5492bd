//! Experiment files, their expansion into trials, and the runner that measures them.
//!
//! The source directories follow the stages of a run, and each depends only on earlier ones:
//!
//! 1. [`language`]: the catalogue of all text for readers.
//! 2. `model`: parameters, results and statistics.
//! 3. `results` and `machine`: the files of a run, and the machine that it runs on.
//! 4. `spec` and `hosts`: the expansion of experiment files into trials, and remote machines.
//! 5. `systems`: the systems under test.
//! 6. `measure`: the measurement of one trial, behind the trait [`TrialLauncher`].
//! 7. `run`: the execution of many trials, from a [`Request`] to a [`Plan`] and its results.
//!
//! The report crate, which depends on this one, draws the figures.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::cast_possible_truncation))]

mod hosts;
pub mod language;
mod machine;
mod measure;
mod model;
mod results;
mod run;
mod spec;
mod systems;

pub use hosts::cluster::Site;
pub use hosts::file::HostsError;
pub use hosts::kernel::{in_user_namespace, is_writable_in_user_namespace};
pub use hosts::load::Sessions;
pub use machine::{guard, provenance};
pub use measure::phase::phase_result;
pub use measure::{ProcessLauncher, TrialLauncher, failover, supervisor};
pub use model::error::TrialError;
pub use model::parameters::{Parameter, Parameters};
pub use model::result::{
    CALIBRATION_KEY, CodecResult, PhaseResult, Provenance, SCHEMA_VERSION, SET_ASIDE,
    StoredLatency, TimelineEvent, TimelinePoint, TrialOutcome, TrialResult, converted,
};
pub use model::trial::faults::{Fault, FaultStep};
pub use model::trial::{
    BaselineBy, DISTKV, STORE_NAMES, Shaper, StoreKind, Trial, TrialKind, TrialTarget, has_values,
};
pub use model::{
    bottleneck, conditions, cost, facts, metric, naming, parallel, quantity, remarks, sample,
    sites, stats, terms,
};
pub use results::{atomic_file, effort, trials_csv};
pub use run::budget::{Guide, Wish};
pub use run::fleet::Fleet;
pub use run::plan::{Plan, PlanError};
pub use run::request::{ClaimPoints, Request};
pub use run::share::Share;
pub use run::{Reuse, RunTally, agent, calibrate, estimated_time, measuring_time};
pub use spec::defined::DefinedPoints;
pub use spec::overrides::Overrides;
pub use spec::quantities;
pub use spec::study::{self, Study};
pub use spec::sweep::Sweep;
pub use spec::wording::{PHASE, Situation, Wording};
pub use spec::{
    BUILT_IN, BUILT_IN_CLAIMS, BUILT_IN_PRICES, DiskFailures, Experiment, PROFILES, SpecError,
    figure, folder, kept, panel, seed_of_repeat, sets_repeats,
};
pub use systems::processes::let_lead;
pub use systems::stores::{ExternalStore, Running};
