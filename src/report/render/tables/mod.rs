//! The numbers of a figure as tables.

mod data;
mod print;

pub use data::data_table;
pub use print::print_table;
