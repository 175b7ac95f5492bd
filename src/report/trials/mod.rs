//! The trials of a run, each parsed once, with their parameters and notes.

pub mod durability;
mod note;
mod parameters;
pub mod sites;
mod trial;

pub use note::Note;
pub use parameters::{ParameterList, ParameterValues, matches, same};
pub use trial::{Trial, peak_metric};

/// The fraction of failed operations above which a point is drawn hollow.
pub const ERROR_SHARE_BOUND: f64 = 0.01;
