//! The trials of a run, each parsed once, and what follows from those of one point: estimates, notes,
//! baselines and paired ratios.

pub mod baseline;
pub mod durability;
mod group;
mod note;
mod parameters;
pub mod sites;
mod trial;

pub use group::TrialGroup;
pub use note::Note;
pub use parameters::{ParameterList, ParameterValues, matches, same};
pub use trial::{Trial, peak_metric};

/// The fraction of failed operations above which a point is drawn hollow.
pub const ERROR_SHARE_BOUND: f64 = 0.01;
