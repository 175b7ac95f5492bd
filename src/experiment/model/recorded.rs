//! What a trial will record, judged by its parameters before it runs.
//!
//! The answers are generous: a trial may lack a number that it could have, such as the time to decode
//! if nothing was decoded. It never has one that is denied here.

use super::metric::Metric;
use super::quantity::{self, GET, PUT, RMW, SCAN};
use super::trial::faults::FaultAction;
use super::trial::{TrialConfig, TrialKind};
use distkv_core::resources::NodeResources;
use distkv_core::types::ReadMode;

impl TrialConfig {
    /// True if a result of this trial can have a value of `metric`.
    pub fn records(&self, metric: &Metric) -> bool {
        if let Some((operation, _)) = metric.latency() {
            let has = operation == quantity::ALL_KINDS || self.operations().contains(&operation);
            return self.records_timeline() && has;
        }
        if let Metric::Quantity(name) = metric {
            return self.records_samples(name) || self.has_load() && self.records_number(name);
        }
        if [Metric::EncodeSpeed, Metric::DecodeSpeed].contains(metric) {
            return self.kind == TrialKind::Codec;
        }
        let of_load =
            [Metric::PayloadAfterLoad, Metric::RecordsAfterLoad, Metric::AllocatedAfterLoad];
        *metric == Metric::ErrorShare
            || self.records_timeline()
            || self.has_load() && of_load.contains(metric)
    }

    /// True if a result of this trial can have samples of this name, which a distribution needs.
    pub fn records_samples(&self, name: &str) -> bool {
        let is_healed = |action| matches!(action, FaultAction::Heal);
        match name {
            quantity::NEW_LEADER_MS | quantity::FIRST_COMMIT_MS | quantity::FIRST_READ_MS => {
                self.kind == TrialKind::Failover
            }
            quantity::REPAIR_SECONDS | quantity::REPAIR_BYTES | quantity::REPAIR_LATE_COUNT => {
                matches!(self.kind, TrialKind::Rejoin | TrialKind::Replace)
            }
            quantity::STALENESS_MS => self.has_load() && self.read_mode == ReadMode::Eventual,
            quantity::HEAL_MS => {
                self.faults.iter().flat_map(|step| step.action.parse()).any(is_healed)
            }
            _ => false,
        }
    }

    /// True if the trial runs operations after it has loaded its records.
    pub fn records_timeline(&self) -> bool {
        let is_command = !self.command.is_empty();
        self.has_load() && (self.duration_ms > 0 || self.overwrite_rounds > 0 || is_command)
    }

    const fn has_load(&self) -> bool {
        matches!(self.kind, TrialKind::Cluster | TrialKind::Capacity)
    }

    /// The kinds of operation in the run.
    fn operations(&self) -> Vec<&'static str> {
        let shares = match self.named_workload().map(|workload| workload.proportions) {
            _ if !self.command.is_empty() => [1.0; 4],
            Some(of) => [of.update + of.insert, of.read, of.scan, of.read_modify_write],
            None => [1.0 - self.read_share, self.read_share, 0.0, 0.0],
        };
        [PUT, GET, SCAN, RMW]
            .into_iter()
            .zip(shares)
            .filter(|one| one.1 > 0.0)
            .map(|one| one.0)
            .collect()
    }

    fn records_number(&self, name: &str) -> bool {
        let is_counter =
            |name: &str| COUNTERS.contains(&name) || NodeResources::default().count(name).is_some();
        match name {
            quantity::CAPACITY_OPS_PER_S | quantity::CAPACITY_ABOVE_OPS_PER_S => {
                self.kind == TrialKind::Capacity
            }
            quantity::STALE_SHARE => self.read_mode == ReadMode::Eventual,
            quantity::ALLOCATED_AT_REST => self.later().rest_ms > 0,
            quantity::CLIENTS_COUNT => self.clients_max > 0,
            _ if NUMBERS.contains(&name) || quantity::STAGES.contains(&name) => true,
            _ => name.strip_suffix("_per_op").is_some_and(is_counter),
        }
    }
}

/// Numbers that any trial under load can have.
const NUMBERS: [&str; 19] = [
    quantity::LATE_SHARE,
    quantity::TURNS_COUNT,
    quantity::LAG_P99_US,
    quantity::GENERATOR_CPU_US_PER_OP,
    quantity::IDLE_SHARE,
    quantity::STOLEN_SHARE,
    quantity::FOREIGN_SHARE,
    quantity::MACHINE_CORES_COUNT,
    quantity::MACHINE_MEMORY_BYTES,
    quantity::CLOCK_WITHIN_MS,
    quantity::CACHE_HIT_RATE,
    quantity::STRETCHES_OPS_PER_S,
    quantity::AVAILABILITY,
    quantity::DECODE_SHARE,
    quantity::STAGE_DECODE_US,
    quantity::SNAPSHOT_TIME_SHARE,
    quantity::SNAPSHOT_THROUGHPUT_SHARE,
    quantity::SNAPSHOT_DELAY_US,
    "late_count",
];

/// The named counters of nodes. A test with real nodes checks that none is missing.
const COUNTERS: [&str; 26] = [
    "elections_won",
    "campaigns",
    "garbage_datagrams",
    "repaired_values",
    "reclaimed_slots",
    distkv_core::replica::LATE_SHARD_REQUESTS,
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
    distkv_core::resources::NANOS_IN_SNAPSHOTS,
    distkv_core::resources::WRITES_IN_SNAPSHOTS,
    "stalls_over_10ms_in_snapshots",
    "stalls_over_100ms_in_snapshots",
];
