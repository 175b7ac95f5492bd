//! A table, and its writer for each format: exact in CSV for programs, and rounded for people in LaTeX
//! (booktabs).

pub use crate::format::escape::latex as tex_escaped;
pub use crate::format::table::{Column, Field, Table};

use super::data::FigureData;
use crate::render::tables::data_table;

impl Table {
    /// The table of any figure.
    pub fn of(data: &FigureData) -> Self {
        data_table(&data.to_figure())
    }
}
