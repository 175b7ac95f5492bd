//! Results, their statistics, and the figures drawn from them.
//!
//! The crate runs no trials: it reads result files alone, and the same files give the same bytes.
//! [`folder::RunFolder`] turns the folder of a run into verdicts, figures and the report.
//!
//! The folders of the source are layers, and each imports only those before it:
//!
//! 1. `format` and `statistics`: numbers, escaping and tables; tests of paired trials.
//! 2. `trials`: results with their parameters parsed, grouped into points.
//! 3. `names`: the names of systems, conditions and metrics.
//! 4. `figures`: the data of figures.
//! 5. `analysis`: points, comparisons, predictions and the quality of a run, as typed values.
//! 6. `text`: captions, answers and tables in words.
//! 7. `model`: the report, which holds all of that for one run.
//! 8. `render`: a figure as a drawing and as tables.
//! 9. `output`: the terminal, Markdown, HTML, LaTeX and JSON, each of which reads the report.
//! 10. [`folder`]: reads a run, and writes its files.
//!
//! All other public modules are released paths, which `old_names` keeps working.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::cast_possible_truncation))]

mod analysis;
mod figures;
pub mod folder;
mod format;
mod model;
mod names;
mod old_names;
mod output;
mod render;
mod statistics;
mod text;
mod trials;

pub use distkv_experiment::result::{SCHEMA_VERSION, TrialResult};
pub use distkv_experiment::{figure_spec, metric, phase_parts, quantity, remarks, result, stats};
pub use old_names::{
    across, answer, benchmarks, bound, caption, claims, compare, cost, data, draw, figure,
    findings, hlog, page, paired, paper, reproduced, summary, table,
};
