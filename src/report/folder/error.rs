//! Why a folder cannot be read, decided or drawn.

use crate::analysis::predictions::ClaimsFileError;
use crate::figures::FigureError;
use crate::output::hlog::HlogError;
use crate::output::html::PageError;
use crate::output::latex::paper::PaperError;
use distkv_experiment::SpecError;
use distkv_experiment::result::ResultError;
use std::path::PathBuf;
use thiserror::Error;

/// An error from reading, evaluating or plotting the directory of a run.
#[derive(Debug, Error)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum FolderError {
    #[error(transparent)]
    Spec(#[from] SpecError),
    #[error(transparent)]
    Claims(#[from] ClaimsFileError),
    #[error(transparent)]
    File(#[from] ResultError),
    #[error(transparent)]
    Figure(#[from] FigureError),
    #[error(transparent)]
    Page(#[from] PageError),
    #[error(transparent)]
    Paper(#[from] PaperError),
    /// Any other error, as a message that includes all its causes. It has no `source()`.
    #[error("{0}")]
    Other(String),
}

/// The errors for which the released [`FolderError`] has no variant. Callers get them as
/// [`FolderError::Other`], which programs may match. That holds only a text, so these errors lose
/// their type and their `source()` there.
#[derive(Debug, Error)]
pub(super) enum RunError {
    #[error("{dir}: no results; run 'distkv reproduce --out DIR' first, or pass --results DIR")]
    NoResults { dir: PathBuf },
    #[error("{dir}: its sweep has no results yet; run the sweep again to resume it")]
    EmptySweep { dir: PathBuf },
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
    #[error(transparent)]
    Histograms(#[from] HlogError),
}

impl From<RunError> for FolderError {
    fn from(error: RunError) -> Self {
        Self::Other(message_with_causes(&error))
    }
}

/// The message of `error`, followed by each of its causes that it does not quote already.
pub(super) fn message_with_causes(error: &dyn std::error::Error) -> String {
    let mut message = error.to_string();
    for cause in std::iter::successors(error.source(), |cause| cause.source()) {
        let cause = cause.to_string();
        if !message.contains(&cause) {
            message = format!("{message}: {cause}");
        }
    }
    message
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, Error)]
    #[error("outer")]
    struct Outer(#[source] ResultError);

    #[test]
    fn a_message_has_each_cause_once() {
        let source = std::io::Error::other("inner");
        let error = Outer(ResultError::Io { path: "file".into(), source });
        assert_eq!(message_with_causes(&error), "outer: file: inner");
    }
}
