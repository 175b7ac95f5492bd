//! A break-even figure in words and numbers.

mod caption;
mod numbers;
mod sentences;
mod table;

pub use caption::{criterion, reading};
pub use numbers::named_numbers;
pub use sentences::{comparison_of_fits, location, misfits, thesis_location};
pub use table::{narrow_table, notes, wide_table};
