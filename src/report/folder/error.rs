//! Why a folder cannot be read, decided or drawn.

use super::benchmarks::BenchFileError;
use crate::analysis::predictions::{ClaimsError, ClaimsFileError, claims_json};
use crate::figures::FigureError;
use crate::output::hlog::HlogError;
use distkv_experiment::SpecError;
use distkv_experiment::atomic_file::ResultError;
use distkv_store::system::quoting::shell_word;
use std::path::PathBuf;
use thiserror::Error;

/// An error from reading, evaluating or plotting the directory of a run.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum FolderError {
    #[error(transparent)]
    Spec(#[from] SpecError),
    #[error(transparent)]
    Text(#[from] distkv_experiment::language::CatalogueError),
    #[error(transparent)]
    Claims(#[from] ClaimsFileError),
    #[error(transparent)]
    File(#[from] ResultError),
    #[error(transparent)]
    Figure(#[from] FigureError),
    #[error(transparent)]
    Histograms(#[from] HlogError),
    #[error(transparent)]
    Verdicts(#[from] ClaimsError),
    #[error(
        "{}: {source}; pass the directory of a run, or create this file with: \
         distkv claims --results {}",
        run.join(claims_json::FILE_NAME).display(),
        shell_word(run.display())
    )]
    UnreadableVerdicts { run: PathBuf, source: std::io::Error },
    #[error("{file}: {source}")]
    Benchmark { file: PathBuf, source: BenchFileError },
    #[error("{dir}: no results; run 'distkv reproduce --out DIR' first, or name another directory")]
    NoResults { dir: PathBuf },
    #[error("{dir}: its last run has no results yet; repeat that command to resume it")]
    OnlySuperseded { dir: PathBuf },
    #[error(
        "{dir}: no experiment file defines {}: pass its path to --experiments",
        .ids.join(", ")
    )]
    UnknownExperiments { dir: PathBuf, ids: Vec<String> },
    #[error("--only {name}: no such figure or experiment; available: {}", .known.join(", "))]
    UnknownFigure { name: String, known: Vec<String> },
    #[error("--only {}: there are no results for it", .only.join(","))]
    UnmeasuredFigures { only: Vec<String> },
    #[error("--only: there are no results for it")]
    NoExperimentChosen,
    #[error("--metric: no trial has enough samples of this metric")]
    UnmeasuredMetric,
    /// An experiment has refused the figures of `--x` and `--metric`, with this message.
    #[error("{0}")]
    UnsuitableAxes(String),
    #[error("{file}: {source}")]
    UndrawablePlan { file: String, source: FigureError },
}
