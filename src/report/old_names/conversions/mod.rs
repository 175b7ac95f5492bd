//! Converts between a `Figure` and the released `FigureData`.
//!
//! The released type can gain no field. So its `axes` also carry the setup, the tolerance and the sizes
//! of the baselines, a published series has one more parameter, and plots refer to series and positions
//! by their names. No other module knows of these conventions.

mod bound_names;
mod from_released;
#[cfg(test)]
mod tests;
mod to_released;

/// The key of the axis that lists baselines of several sizes.
pub(super) const BASELINES: &str = "baselines";
/// The key of the axis that holds the tolerance.
pub(super) const TOLERANCE: &str = "tolerance";
/// The parameter that names the publication of a series.
const MEASURED_BY: &str = "measured_by";
/// The `x_key` of the points of a load curve.
const LOAD_CURVE_X: &str = "throughput";
