//! The test of a steady state, for warm-ups, for preconditioning, and for the time lines of trials.
//!
//! A series is steady unless it drifts: the means of its earlier and its later half differ by more
//! than a given share. From [`SERIES_MIN`] values on, a difference that chance explains is no drift
//! either (Student's t test, two-sided at 5 %, corrected for the correlation of neighbouring values).
//! So recurring reclaims and syncs do not count.

use statrs::distribution::{ContinuousCDF as _, StudentsT};
use statrs::statistics::Statistics as _;

/// True if `series`, which has at least two values, drifts by at most the share `drift`.
#[must_use]
pub fn is_steady(series: &[f64], drift: f64) -> bool {
    let half = series.len() / 2;
    let halves = [&series[..half], &series[series.len() - half..]];
    let [early, late] = halves.map(|values| values.mean());
    if early.max(late) <= early.min(late) * (1.0 + drift) {
        return true;
    }
    let variance = halves.map(|values| values.variance()).iter().sum::<f64>() / half as f64;
    let error = (variance * (1.0 + CORRELATION) / (1.0 - CORRELATION)).sqrt();
    series.len() >= SERIES_MIN
        && StudentsT::new(0.0, 1.0, 2.0 * half as f64 - 2.0)
            .is_ok_and(|student| (early - late).abs() <= student.inverse_cdf(0.975) * error)
}

/// True if the last two `windows` of a load that is still running agree with the two before.
#[must_use]
pub fn has_settled(windows: &[f64], drift: f64) -> bool {
    windows.last_chunk::<4>().is_some_and(|last| is_steady(last, drift))
}

/// With fewer values, a drift cannot be told from chance.
pub const SERIES_MIN: usize = 8;
/// The drift that the results of trials may have, whatever the trend.
pub const TRIAL_DRIFT: f64 = 0.1;
/// The correlation of neighbouring values that the test allows for. Recorded time lines show 0.26,
/// and series of ten intervals show only about half of their true correlation.
const CORRELATION: f64 = 0.5;
