//! The table that tells which configuration to deploy.
//!
//! To add a column, add one definition to [`columns`]. If it shows a new number, compute that in
//! `Point`. The files, the report and the terminal all follow from the definitions.

mod columns;
mod definition;
mod fields;
mod notes;
mod panels;
mod terminal;
#[cfg(test)]
mod tests;

pub use notes::common_bottleneck;
pub use terminal::{GroupedTable, NarrowTable};

use crate::analysis::configurations::Configurations;
use crate::analysis::costs::Prices;
use crate::figures::Figure;
use crate::format::table::{PageLayout, Table};
use columns::Columns;
use definition::{Audience, ColumnDefinition, sorted_notes, to_table};
use distkv_experiment::panel::Panel as PanelSpec;
use distkv_experiment::{DiskFailures, text};
use terminal::TerminalRow;

/// The table of one experiment.
#[derive(Clone, Debug)]
pub struct ConfigurationTable {
    /// All columns, including the empty ones and those for programs alone.
    pub table: Table,
    columns: Vec<ColumnDefinition>,
    /// Empty for a table of panels, which no terminal shows.
    terminal_rows: Vec<TerminalRow>,
}

impl ConfigurationTable {
    pub fn new(configurations: &Configurations<'_>, disks: DiskFailures, prices: &Prices) -> Self {
        let columns = Columns::new(configurations, disks, prices).all();
        Self { table: to_table(&columns), columns, terminal_rows: TerminalRow::all(configurations) }
    }

    /// A row for each system of `figure` and a column for each of its panels, which `panels`
    /// define. None unless each panel has its own metric and a single position on its x axis.
    pub fn from_panels(figure: &Figure, panels: &[PanelSpec]) -> Option<Self> {
        let columns = panels::columns(figure, panels)?;
        let table = to_table(&columns);
        // Maps of ratios have no value for a system, and so give no row.
        (!table.rows.is_empty()).then(|| Self { table, columns, terminal_rows: Vec::new() })
    }

    /// The main columns, with a group of rows for each scenario. All columns would take several pages.
    pub fn for_print(&self) -> PageLayout {
        let mut table = self.table.without_empty_columns();
        let mut label_columns = 1;
        if !self.terminal_rows.is_empty() {
            let narrow = self.narrow();
            table = narrow.table;
            label_columns = narrow.label_columns;
        }
        PageLayout { table: table.visible(), heading: text!("configurations-title"), label_columns }
    }

    /// What the columns mean and assume.
    pub fn note_list(&self) -> Vec<&str> {
        sorted_notes(&self.columns, Audience::Files)
    }

    /// All notes as one paragraph.
    pub fn notes(&self) -> String {
        self.note_list().join(" ")
    }

    /// The table with as many columns as a terminal has room for, and the notes on these.
    pub fn narrow(&self) -> NarrowTable {
        NarrowTable::new(&self.columns, &self.terminal_rows)
    }
}
