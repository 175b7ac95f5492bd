//! The notes of the table of configurations whose words depend on its rows or its assumptions.

use crate::analysis::configurations::Configurations;
use crate::format::{alternatives, listed, number_text};
use crate::names::parameter_text;
use crate::points::StorageBasis;
use crate::trials::Note;
use distkv_experiment::remarks::LIMITED_BY;
use distkv_experiment::sites::CREDIT;
use distkv_experiment::{DiskFailures, Parameters, text};
use std::collections::BTreeSet;

pub fn disk_failures(disks: DiskFailures) -> String {
    let percent = number_text(100.0 * disks.failure_rate);
    let days = number_text(disks.replacement_days);
    text!("table-note-disk-failures", percent = percent, days = days)
}

/// What the storage overheads of the rows count.
pub fn storage_bases(configurations: &Configurations<'_>) -> String {
    let bases: BTreeSet<StorageBasis> =
        configurations.points().filter_map(|point| point.storage().basis).collect();
    let sentences: Vec<String> = bases.into_iter().map(storage_basis).collect();
    sentences.join(" ")
}

fn storage_basis(basis: StorageBasis) -> String {
    match basis {
        StorageBasis::RecordsAfterLoad => text!("table-note-storage-after-load"),
        StorageBasis::AllocatedAfterRun => text!("table-note-storage-after-run"),
    }
}

/// Warns that the storage overhead is not that of the failures in the table.
pub fn storage_before_failures(configurations: &Configurations<'_>) -> Option<String> {
    let applies = configurations.points().any(|point| point.storage().is_before_failures);
    applies.then(|| text!("table-note-storage-before-failures"))
}

pub fn simulated_rows(configurations: &Configurations<'_>) -> Option<String> {
    let total = configurations.rows.len();
    match configurations.points().filter(|point| point.is_simulated()).count() {
        0 => None,
        simulated if simulated == total => Some(text!("table-note-simulated")),
        simulated => {
            Some(text!("table-note-partly-simulated", simulated = simulated, count = total))
        }
    }
}

/// Explains the mark of simulated rows that depend on the modelled CPU and disk.
pub fn outside_model(configurations: &Configurations<'_>) -> Option<String> {
    let compares_peaks = configurations.compares_peaks();
    let mut rows = configurations.rows.iter();
    rows.any(|row| row.main_notes(compares_peaks).contains(&Note::NO_PREDICTION))
        .then(|| text!("table-note-outside-model", mark = text!("configurations-no-prediction")))
}

/// The note `id` on the numbers of clients away from the peak.
pub fn clients(id: &str, configurations: &Configurations<'_>) -> String {
    let counts: BTreeSet<u32> =
        configurations.points().map(|point| point.parameters().clients).collect();
    let most = counts.last().copied().unwrap_or(0);
    let counts: Vec<String> = counts.iter().map(u32::to_string).collect();
    text!(id, clients = alternatives(&counts), most = most)
}

/// Names the resource that has limited the main result of all rows, if one has.
pub fn common_bottleneck(configurations: &Configurations<'_>) -> Option<String> {
    let [only] = bottlenecks(configurations)[..] else { return None };
    let id = if configurations.compares_peaks() {
        "table-note-peaks-bound"
    } else {
        "table-note-results-bound"
    };
    Some(text!(id, bottleneck = only.term()))
}

pub fn differing_bottlenecks(configurations: &Configurations<'_>) -> Option<String> {
    (bottlenecks(configurations).len() > 1).then(|| text!("table-note-bottlenecks-differ"))
}

/// The distinct bottlenecks of the main results; empty unless each row has one.
fn bottlenecks(configurations: &Configurations<'_>) -> Vec<Note> {
    let mut bottlenecks = BTreeSet::new();
    for row in &configurations.rows {
        let notes = row.main_notes(configurations.compares_peaks());
        // The answer has notes of its own on these.
        let is_limited = notes.contains(&Note::LOWER_BOUND) || notes.contains(&Note::PEAK_OF_CORES);
        match notes.iter().find(|note| note.key().starts_with(LIMITED_BY)) {
            Some(note) if !is_limited => bottlenecks.insert(*note),
            Some(_) | None => return Vec::new(),
        };
    }
    bottlenecks.into_iter().collect()
}

/// What the speedups refer to, if the rows have several baselines.
pub fn references(configurations: &Configurations<'_>) -> Option<String> {
    let rows = &configurations.rows;
    let mut references = rows.iter().filter_map(|row| Some(&rows[row.reference?]));
    let first = references.next()?;
    references.any(|other| other.identity != first.identity).then(|| text!("table-note-references"))
}

/// The workloads whose updates read their record first.
pub fn reading_updates(configurations: &Configurations<'_>) -> Option<String> {
    let workloads: BTreeSet<&str> = configurations
        .points()
        .map(|point| point.parameters())
        .filter(|parameters| parameters.updates_read_first())
        .map(|parameters| parameters.workload.as_str())
        .collect();
    if workloads.is_empty() {
        return None;
    }
    let workloads: Vec<String> =
        workloads.into_iter().map(|name| parameter_text("workload", &name.into())).collect();
    Some(text!("table-note-reading-updates", workloads = listed(&workloads)))
}

/// The notes of all trials, apart from those about bottlenecks and [`reading_updates`].
pub fn remarks(configurations: &Configurations<'_>) -> Option<String> {
    let notes: BTreeSet<Note> = configurations
        .points()
        .flat_map(|point| point.notes().iter().copied())
        .filter(|note| note.bottleneck().is_none())
        .filter(|note| *note != Note::READING_UPDATES)
        .collect();
    if notes.is_empty() {
        return None;
    }
    let notes: Vec<Note> = notes.into_iter().collect();
    Some(text!("table-note-remarks", remarks = Note::join(&notes, "; ")))
}

/// Where nodes and clients are, and where the round trips come from; empty without sites.
pub fn sites(configurations: &Configurations<'_>) -> Vec<String> {
    let clusters: Vec<&Parameters> = configurations
        .points()
        .map(|point| point.parameters())
        .filter(|parameters| !parameters.sites.is_empty())
        .collect();
    let Some(first) = clusters.first() else { return Vec::new() };
    let mut notes = Vec::new();
    for (id, sites) in [
        ("table-note-node-sites", common_sites(&clusters, |cluster| &cluster.sites)),
        ("table-note-leader-site", common_sites(&clusters, |cluster| &cluster.leader_site)),
        ("table-note-client-sites", common_sites(&clusters, |cluster| &cluster.client_site)),
    ] {
        notes.extend(sites.map(|sites| text!(id, sites = sites)));
    }
    if clusters.iter().any(|cluster| !cluster.absent_nodes().is_empty()) {
        notes.push(text!("table-note-failed-sites"));
    }
    if first.round_trips.is_empty() {
        notes.push(text!("table-note-round-trips", source = CREDIT));
    }
    notes
}

/// The list of sites that all `clusters` have in one parameter; None if they differ.
fn common_sites(clusters: &[&Parameters], sites: fn(&Parameters) -> &str) -> Option<String> {
    let first = sites(clusters.first()?);
    if clusters.iter().any(|cluster| sites(cluster) != first) {
        return None;
    }
    Some(parameter_text("sites", &first.into()))
}
