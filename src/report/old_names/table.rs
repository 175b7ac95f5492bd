//! Tables and their output formats: CSV with exact values, and LaTeX (booktabs) with rounded
//! values.

pub use crate::format::escape::latex as tex_escaped;
pub use crate::format::table::{Column, Field, Table};

use super::data::FigureData;
use crate::render::tables::data_table;

impl Table {
    /// Builds the table of a figure's data.
    pub fn of(data: &FigureData) -> Self {
        data_table(&data.to_figure())
    }
}
