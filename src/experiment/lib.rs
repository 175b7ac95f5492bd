//! Experiments: their files, their expansion to trials, and the runner.
//!
//! The runner starts no cluster; it calls a [`TrialLauncher`]. The report, a crate above this one,
//! draws the figures.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::cast_possible_truncation))]

mod assignment;
pub mod atomic_file;
pub mod calibrate;
mod capacity;
mod cluster_plan;
pub mod codec;
mod command;
pub mod conditions;
mod estimates;
mod external;
pub mod failover;
pub mod faults;
pub mod figure_spec;
mod file_values;
mod floor;
pub mod folder;
mod front;
pub mod guard;
pub mod hosts;
mod kinds;
pub mod launch;
mod limits;
mod machine_times;
mod measured;
pub mod metric;
mod outcome;
mod plain;
mod processes;
mod progress;
pub mod provenance;
pub mod quantity;
mod recorded;
pub mod remarks;
mod repair;
pub mod result;
mod result_files;
pub mod runner;
#[doc(hidden)]
pub mod sample;
pub mod share;
mod simulated;
pub mod spec;
pub mod stats;
pub mod steady;
pub mod stores;
#[doc(hidden)]
pub mod supervisor;
mod suspension;
mod tested_store;
pub mod trial;
pub mod trials_csv;
mod unequal;

/// The earlier path of these parts of a [`result`].
pub mod phase_parts {
    pub use crate::result::{Leadership, Probe, TimelineEvent, TimelineKind};
}

pub use distkv_bench::CancelFlag;
#[doc(hidden)]
pub use floor::raw_file::RawFile;
pub use outcome::{TrialError, TrialLauncher, TrialOutcome};
pub use spec::{Experiment, SpecError};
pub use stores::{ExternalStore, StoreError, StoreKind};
pub use trial::{Trial, TrialConfig, TrialKind};
