//! Comparisons of points: the one rule that finds a baseline, and the one type of ratio.

pub mod baseline;
mod ratio;
mod weakness;

pub use ratio::{Ratio, Standing, paired_estimate, paired_trials};
pub use weakness::Weakness;
