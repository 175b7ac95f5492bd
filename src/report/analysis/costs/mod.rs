//! The cost of an operation on all nodes together: CPU time, bytes written and sent, and money by a
//! table of prices.
//!
//! The money is a sum over the measured resources, not a bill: idle machines cost as much.

mod cost;
mod prices;
mod rows;

pub use cost::Cost;
pub use prices::Prices;
pub use rows::{CostComparison, CostRow, RelativePrice};
