//! Formatting that knows nothing of experiments: numbers, lists, escaping and tables.

pub mod escape;
pub mod marks;
mod numbers;
pub mod table;
mod words;

pub use numbers::{
    Bounded, LargerUnit, amount_text, common_decimals, factor_text, fixed_text, number_text,
    ratio_decimals, ratio_number, ratio_text, unit_symbol, whole_or_number_text, with_unit,
};
pub use words::{alternatives, capitalised, listed, trials_text, wrapped};
