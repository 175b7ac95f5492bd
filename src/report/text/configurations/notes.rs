//! The notes of the table of configurations whose words depend on its rows or its assumptions.

use crate::analysis::configurations::Configurations;
use crate::analysis::point::StorageBasis;
use crate::format::{capitalised, listed, number_text};
use crate::trials::Note;
use distkv_experiment::Parameters;
use distkv_experiment::sites::CREDIT;
use distkv_experiment::spec::catalogue::DiskFailures;
use std::collections::BTreeSet;

pub fn disk_failures(disks: DiskFailures) -> String {
    let percent = number_text(100.0 * disks.failure_rate);
    let days = number_text(disks.replacement_days);
    format!(
        "The probability of losing data assumes that disks fail independently, {percent} % of them \
         a year, and are replaced within {days} days."
    )
}

/// What the storage overheads of the rows count.
pub fn storage_bases(configurations: &Configurations<'_>) -> String {
    let bases: BTreeSet<StorageBasis> =
        configurations.points().filter_map(|point| point.storage.basis).collect();
    let sentences: Vec<&str> = bases.into_iter().map(storage_basis).collect();
    sentences.join(" ")
}

const fn storage_basis(basis: StorageBasis) -> &'static str {
    match basis {
        StorageBasis::RecordsAfterLoad => {
            "Disk is the log's records that stay after the load, per user byte; overwrites need \
             more room."
        }
        StorageBasis::AllocatedAfterRun => {
            "In a steady state and for other stores, disk is the allocated space per user byte at \
             the end."
        }
    }
}

pub fn simulated_rows(configurations: &Configurations<'_>) -> Option<String> {
    let total = configurations.rows.len();
    match configurations.points().filter(|point| point.is_simulated()).count() {
        0 => None,
        simulated if simulated == total => Some("These trials were simulated.".to_owned()),
        simulated => Some(format!("{simulated} of {total} rows were simulated.")),
    }
}

/// The numbers of clients away from the peak.
pub fn clients(configurations: &Configurations<'_>) -> String {
    let counts: BTreeSet<u32> =
        configurations.points().map(|point| point.parameters().clients).collect();
    let counts: Vec<String> = counts.iter().map(u32::to_string).collect();
    format!("All columns but those of the peak are measured with {} clients.", counts.join(" or "))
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
    let workloads: Vec<&str> = workloads.into_iter().collect();
    Some(format!(
        "In YCSB {}, a put is an update that reads its record first, and its latency includes that \
         read.",
        listed(&workloads)
    ))
}

/// The notes of all trials, apart from those about bottlenecks and [`reading_updates`].
pub fn remarks(configurations: &Configurations<'_>) -> Option<String> {
    let notes: BTreeSet<Note> = configurations
        .points()
        .flat_map(|point| point.notes.iter().copied())
        .filter(|note| note.bottleneck().is_none())
        .filter(|note| ![Note::NOT_JUDGED, Note::READING_UPDATES].contains(note))
        .collect();
    if notes.is_empty() {
        return None;
    }
    let notes: Vec<Note> = notes.into_iter().collect();
    Some(format!("Trials have these notes: {}.", Note::join(&notes, "; ")))
}

/// Where nodes and clients are, and what the columns about sites mean; empty without sites.
pub fn sites(configurations: &Configurations<'_>) -> Vec<String> {
    let clusters: Vec<&Parameters> = configurations
        .points()
        .map(|point| point.parameters())
        .filter(|parameters| !parameters.sites.is_empty())
        .collect();
    let Some(first) = clusters.first() else { return Vec::new() };
    let mut notes = Vec::new();
    if let Some(placement) = common_placement(&clusters) {
        notes.push(placement);
    }
    if clusters.iter().any(|cluster| !cluster.absent_nodes().is_empty()) {
        let note = "The failed nodes are at the sites that follow the leader's in that list.";
        notes.push(note.to_owned());
    }
    if first.round_trips.is_empty() {
        notes.push(format!("The round trips are those of {CREDIT}."));
    }
    notes.push(
        "'least' is the lowest latency in ms that the round trips allow. 'across' is the traffic \
         between sites, with that of clients. 'survives' is about the loss of any one site; \
         'older' means that the newest puts may be lost, and the rest needs 'distkv salvage'."
            .to_owned(),
    );
    notes
}

/// The sites of the nodes, the leader and the clients, as far as all `clusters` agree on them.
fn common_placement(clusters: &[&Parameters]) -> Option<String> {
    let mut clauses = Vec::new();
    if let Some(sites) = common_sites(clusters, |cluster| &cluster.sites) {
        clauses.push(format!("the nodes take the sites {sites} in turn"));
    }
    if let Some(site) = common_sites(clusters, |cluster| &cluster.leader_site) {
        clauses.push(format!("the leader is in {site}"));
    }
    if let Some(sites) = common_sites(clusters, |cluster| &cluster.client_site) {
        clauses.push(format!("the clients are in {sites}"));
    }
    if clauses.is_empty() {
        return None;
    }
    Some(format!("{}.", capitalised(&clauses.join("; "))))
}

/// The list of sites that all `clusters` have in one parameter; None if they differ.
fn common_sites(clusters: &[&Parameters], sites: fn(&Parameters) -> &str) -> Option<String> {
    let first = sites(clusters.first()?);
    if clusters.iter().any(|cluster| sites(cluster) != first) {
        return None;
    }
    Some(first.replace(',', ", "))
}
