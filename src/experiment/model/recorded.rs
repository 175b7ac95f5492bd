//! Predicts from a trial's parameters which metrics it will record.
//!
//! A trial may lack a predicted metric, such as the time to decode if nothing was decoded. It never
//! records a metric that was not predicted.

use super::metric::Metric;
use super::metric::table::Row;
use super::quantity::{self, GET, PUT, RMW, SCAN};
use super::trial::{Parameters, TrialKind};
use distkv_core::resources::NodeResources;

impl Parameters {
    /// True if a result of this trial can have a value of `metric`.
    pub fn records(&self, metric: &Metric) -> bool {
        if let Some((operation, _)) = metric.latency() {
            let has = operation == quantity::ALL_KINDS || self.operations().contains(&operation);
            return self.records_timeline() && has;
        }
        if let Some(row) = metric.row() {
            return (row.is_recorded)(self);
        }
        let is_counter =
            |name: &str| COUNTERS.contains(&name) || NodeResources::default().count(name).is_some();
        self.has_load() && metric.to_string().strip_suffix("_per_op").is_some_and(is_counter)
    }

    /// True if a result of this trial can have samples of this name, which a distribution needs.
    pub fn records_samples(&self, name: &str) -> bool {
        Row::named(name).is_some_and(|row| row.has_samples && (row.is_recorded)(self))
    }

    /// True if the trial runs operations after it has loaded its records.
    pub fn records_timeline(&self) -> bool {
        let is_command = !self.command.is_empty();
        self.has_load() && (self.duration_ms > 0 || self.overwrite_rounds > 0 || is_command)
    }

    /// True if a generator loads the store.
    pub(crate) const fn has_load(&self) -> bool {
        matches!(self.kind, TrialKind::Cluster | TrialKind::Capacity)
    }

    /// The kinds of operation in the run.
    fn operations(&self) -> Vec<&'static str> {
        let shares = match self.named_workload().map(|workload| workload.proportions) {
            _ if !self.command.is_empty() => [1.0; 4],
            Some(shares) => {
                [shares.update + shares.insert, shares.read, shares.scan, shares.read_modify_write]
            }
            None => [1.0 - self.read_share, self.read_share, 0.0, 0.0],
        };
        [PUT, GET, SCAN, RMW]
            .into_iter()
            .zip(shares)
            .filter(|one| one.1 > 0.0)
            .map(|one| one.0)
            .collect()
    }
}

/// The named counters of nodes. A test with real nodes checks that none is missing.
const COUNTERS: [&str; 34] = [
    distkv_core::resources::BYTES_BETWEEN_SITES,
    "elections_won",
    "campaigns",
    "garbage_datagrams",
    "repaired_values",
    "reclaimed_slots",
    distkv_core::replica::LATE_SHARD_REQUESTS,
    "entered_puts",
    "returned_puts",
    "served_shards",
    "recalled_values",
    "cache_hits",
    "cache_misses",
    "stage_queue",
    "stage_encode",
    "stage_wire",
    "stage_sync",
    "stage_quorum",
    "stage_apply",
    "stage_writes",
    "decodes",
    "stage_decode",
    "dropped_datagrams",
    "syncs_over_10ms",
    "syncs_over_100ms",
    "turns_over_10ms",
    "turns_over_100ms",
    distkv_core::resources::WINDOW_WAIT_NANOS,
    distkv_core::resources::IN_FLIGHT_WAIT_NANOS,
    distkv_core::resources::SYNC_NANOS,
    distkv_core::resources::NANOS_IN_SNAPSHOTS,
    distkv_core::resources::WRITES_IN_SNAPSHOTS,
    "stalls_over_10ms_in_snapshots",
    "stalls_over_100ms_in_snapshots",
];
