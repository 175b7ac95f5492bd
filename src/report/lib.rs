//! Results, their statistics, and the figures drawn from them.
//!
//! The crate runs no trials: it reads result files alone, and the same files give the same bytes.
//! [`folder::RunFolder`] turns the folder of a run into verdicts, figures and the report.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::cast_possible_truncation))]
#![allow(dead_code, unused_imports)]

mod figures;
mod format;
mod names;
mod render;
mod text;
mod trials;

pub mod across;
mod analysis;
mod answers;
mod baseline;
pub mod benchmarks;
pub mod bound;
pub mod caption;
mod choices;
pub mod compare;
pub mod cost;
mod cost_table;
pub mod data;
pub mod draw;
pub mod figure;
pub mod findings;
pub mod folder;
pub mod hlog;
mod load_curve;
mod markdown;
mod model_error;
mod noise_floor;
mod old_names;
mod output;
pub mod page;
mod panels;
pub mod paper;
mod peak;
mod published;
mod results_json;
mod sentences;
mod statistics;
pub mod summary;
pub mod table;

pub use distkv_experiment::result::{SCHEMA_VERSION, TrialResult};
pub use distkv_experiment::{figure_spec, metric, phase_parts, quantity, remarks, result, stats};
pub use old_names::{answer, claims, paired, reproduced};
