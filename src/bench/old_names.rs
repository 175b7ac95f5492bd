//! Items that are kept for compatibility and are not used by this crate.

pub use crate::HistoryWriter as History;
pub use crate::OperationKind as Metric;

/// Returns the Mann-Kendall statistic S: the number of increasing pairs minus the number of
/// decreasing pairs.
pub fn mann_kendall<T: PartialOrd>(series: &[T]) -> i64 {
    let mut sum = 0;
    for (index, earlier) in series.iter().enumerate() {
        for later in &series[index + 1..] {
            sum += i64::from(later > earlier) - i64::from(later < earlier);
        }
    }
    sum
}
