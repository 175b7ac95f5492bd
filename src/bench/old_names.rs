//! Released names that this crate does not use itself.

pub use crate::HistoryWriter as History;
pub use crate::OperationKind as Metric;
