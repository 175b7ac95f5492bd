//! Released names that this crate does not use itself.

pub use crate::HistoryWriter as History;
pub use crate::OperationKind as Metric;

/// The number of rising pairs minus the number of falling ones: the sum S of Mann and Kendall.
pub fn mann_kendall<T: PartialOrd>(series: &[T]) -> i64 {
    let mut sum = 0;
    for (index, earlier) in series.iter().enumerate() {
        for later in &series[index + 1..] {
            sum += i64::from(later > earlier) - i64::from(later < earlier);
        }
    }
    sum
}
