//! The table that tells which configuration to deploy.
//!
//! To add a column, add one definition to [`columns`]. If it shows a new number, compute that in
//! [`PointSummary`]. The files, the report and the terminal all follow from the definitions.

mod columns;
mod definition;
mod notes;
mod panels;
mod terminal;
#[cfg(test)]
mod tests;

use crate::analysis::configurations::Configurations;
use crate::analysis::costs::Prices;
use crate::analysis::point::PointSummary;
use crate::figures::Figure;
use crate::format::table::Table;
use columns::Columns;
use definition::{ColumnDefinition, sorted_notes, to_table};
use distkv_experiment::Experiment;
use distkv_experiment::spec::catalogue::DiskFailures;
use distkv_experiment::spec::panel::Panel as PanelSpec;

/// The table of one experiment.
#[derive(Clone, Debug)]
pub struct ConfigurationTable {
    /// All columns, including the empty ones and those for programs alone.
    pub table: Table,
    /// True if it has the numbers of a figure with several metrics.
    pub is_of_panels: bool,
    columns: Vec<ColumnDefinition>,
    has_peaks: bool,
}

impl ConfigurationTable {
    /// A row for each of the `points` that has valid trials under load; None if there is none.
    pub fn from_points(
        experiment: &Experiment,
        points: &[PointSummary<'_>],
        disks: DiskFailures,
        prices: &Prices,
    ) -> Option<Self> {
        let configurations = Configurations::new(experiment, points, disks, prices)?;
        let definitions = Columns::new(&configurations, disks, prices);
        let columns = definitions.all();
        let has_peaks = definitions.has_peaks;
        Some(Self { table: to_table(&columns), is_of_panels: false, columns, has_peaks })
    }

    /// A row for each system of `figure` and a column for each of its panels, which `panels`
    /// define. None unless each panel has its own metric and a single position on its x axis.
    pub fn from_panels(figure: &Figure, panels: &[PanelSpec]) -> Option<Self> {
        let columns = panels::columns(figure, panels)?;
        Some(Self { table: to_table(&columns), is_of_panels: true, columns, has_peaks: false })
    }

    /// What the columns mean and assume.
    pub fn note_list(&self) -> Vec<&str> {
        sorted_notes(&self.columns).into_iter().map(|note| note.text.as_str()).collect()
    }

    /// All notes as one paragraph.
    pub fn notes(&self) -> String {
        self.note_list().join(" ")
    }

    /// The table with as many columns as a terminal has room for, and the notes on these.
    pub fn narrow(&self) -> (Table, Vec<String>) {
        terminal::narrow(self.columns.clone(), self.has_peaks)
    }
}
