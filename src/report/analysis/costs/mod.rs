//! The price of an operation on all nodes together, by a table of prices for its resources.
//!
//! The money is a sum over the measured resources, not a bill: idle machines cost as much.

mod prices;
mod rows;

pub use prices::Prices;
pub use rows::{CostRow, cost_rows};
