//! The table of configurations as the table of an answer, and as files.

use super::{Choices, move_behind};
use crate::result::{ResultError, write_atomically};
use crate::table::{Table, WIDTH};
use distkv_store::system::quoting::file_name_part;
use serde_json::json;
use std::path::{Path, PathBuf};

impl Choices {
    /// All notes as one paragraph.
    pub fn notes(&self) -> String {
        Vec::from_iter(self.notes.iter().map(|note| note.1.as_str())).join(" ")
    }

    /// The table with as many columns as a terminal has room for, and the notes on these.
    pub fn narrow(&self) -> (Table, Vec<String>) {
        let (mut table, mut left_out) = (self.table.without_empty_columns(), Vec::new());
        let mut order = LEAST_NEEDED_FIRST.to_vec();
        if table.columns.iter().any(|one| one.name == "peak_ops_per_s" && !one.heading.is_empty()) {
            lead_with_peak(&mut table, &mut left_out);
            let at = order.iter().position(|name| *name == "p99_ms").unwrap_or(0);
            order.insert(at, "throughput_ops_per_s");
        }
        let is_wide =
            |table: &Table| table.plain().lines().any(|line| line.chars().count() > WIDTH);
        order.sort_by_key(|name| self.asked.contains(name));
        for name in order {
            let at =
                table.columns.iter().position(|one| one.name == name && !one.heading.is_empty());
            if let Some(at) = at.filter(|_| is_wide(&table)) {
                left_out.push(std::mem::take(&mut table.columns[at].heading));
            }
        }
        let is_shown =
            |name| table.columns.iter().any(|one| one.name == name && !one.heading.is_empty());
        // The manual and the report say what the usual columns mean.
        let is_told = |name| !EXPLAINED.contains(&name) && is_shown(name);
        let notes = self.notes.iter().filter(|note| is_told(note.0)).map(|note| note.1.clone());
        let more = (!left_out.is_empty())
            .then(|| format!("The files also have: {}.", left_out.join(", ")));
        let notes = notes.chain(more).collect();
        (table, notes)
    }

    /// Writes the table into `out` as CSV, JSON and LaTeX, and returns the path of the first.
    pub fn write(&self, out: &Path) -> Result<PathBuf, ResultError> {
        let notes = Vec::from_iter(self.notes.iter().map(|note| &note.1));
        let json = format!("{:#}\n", json!({ "notes": notes, "rows": self.table.json() }));
        // So many columns are wider than a page.
        let tabular = self
            .table
            .without_empty_columns()
            .tex(&format!("Needs booktabs and graphicx. {}", self.notes()));
        let tex = format!("\\resizebox{{\\linewidth}}{{!}}{{{}}}\n", tabular.trim_end());
        let file =
            |ending: &str| out.join(format!("{}-table.{ending}", file_name_part(&self.experiment)));
        for (ending, text) in [("csv", self.table.csv()), ("json", json), ("tex", tex)] {
            write_atomically(&file(ending), text.as_bytes())?;
        }
        Ok(file("csv"))
    }
}

/// Puts the peak in the place of the gain and the limit of the run.
fn lead_with_peak(table: &mut Table, left_out: &mut Vec<String>) {
    for column in &mut table.columns {
        if ["throughput_within_percent", "gain", "link_use_percent", "limited_by"]
            .contains(&&*column.name)
        {
            left_out
                .extend(Some(std::mem::take(&mut column.heading)).filter(|one| !one.is_empty()));
        }
    }
    let mut earlier = "configuration";
    for name in [
        "peak_ops_per_s",
        "peak_within_percent",
        "peak_gain",
        "baseline",
        "peak_clients",
        "peak_limited_by",
    ] {
        move_behind(table, name, earlier);
        earlier = name;
    }
    move_behind(table, "passing_disk_per_user_byte", "disk_per_user_byte");
}

const EXPLAINED: [&str; 6] = [
    "absent_nodes",
    "lost_disks",
    "throughput_within_percent",
    "beaten_by",
    "gain",
    "link_use_percent",
];
/// The columns that a terminal can do without.
const LEAST_NEEDED_FIRST: [&str; 32] = [
    "cost_of_gb_month",
    "written_bytes_per_op",
    "cost_of_million",
    "yearly_loss",
    "beaten_by",
    "lost_disks",
    "sent_bytes_per_op",
    "cpu_us_per_op",
    "scan_p99_ms",
    "rmw_p99_ms",
    "get_p99_ms",
    "put_p99_ms",
    "link_use_percent",
    "absent_nodes",
    "peak_clients",
    "baseline",
    "p99_ms",
    "kb_between_sites_per_op",
    "least_get_ms",
    "least_put_ms",
    "data_survives_a_site",
    "get_p50_ms",
    "put_p50_ms",
    "scan_p50_ms",
    "rmw_p50_ms",
    "throughput_within_percent",
    "peak_within_percent",
    "passing_disk_per_user_byte",
    "disk_per_user_byte",
    "p50_ms",
    "limited_by",
    "peak_limited_by",
];
