//! The errors of figures.

use distkv_experiment::atomic_file::ResultError;
use thiserror::Error;

/// An error from building, drawing or writing a figure.
#[derive(Debug, Error)]
pub enum FigureError {
    #[error("figure {id}: {reason}")]
    Draw { id: String, reason: String },
    #[error(
        "figure {id}: results {one} and {other} are the same point but differ in a parameter; \
         name it in the figure's series, facet or only, or give each profile or --set its own \
         --out directory; if its file was edited since a run of version 0.1.2, repeat that \
         run's command with --keep"
    )]
    Mixed { id: String, one: String, other: String },
    #[error(transparent)]
    File(#[from] ResultError),
}

impl FigureError {
    /// The figure `id` cannot be drawn for this reason.
    pub(crate) fn draw(id: &str, reason: impl ToString) -> Self {
        Self::Draw { id: id.to_owned(), reason: reason.to_string() }
    }
}

/// The ids of two results that map to the same point and repetition but have different parameters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mixed {
    /// Id of one result.
    pub one: String,
    /// Id of the other result.
    pub other: String,
}

impl Mixed {
    pub(super) fn in_figure(self, id: &str) -> FigureError {
        FigureError::Mixed { id: id.to_owned(), one: self.one, other: self.other }
    }
}
