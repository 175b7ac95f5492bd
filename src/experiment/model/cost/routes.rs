//! The routes that writes and reads really take, which for short values differ from those asked
//! for.

use super::spread::Spread;
use super::{CostModel, Parameters};
use distkv_core::config::Policy;
use distkv_core::types::{ReadFrom, ReadMode, WriteTo};

impl Parameters {
    /// True if every node accepts writes, and sends their shards.
    pub fn has_entry_nodes(&self) -> bool {
        self.write_to == WriteTo::Any
            && !self.leader_copy
            && (self.value_bytes >= WriteTo::LEAST_BYTES as u64 || !self.has_one_length())
    }

    pub(crate) fn reads_at_leader(&self) -> bool {
        self.read_mode != ReadMode::Eventual && self.read_from == ReadFrom::Leader
    }
}

impl CostModel<'_> {
    /// The number of nodes that accept writes.
    pub(super) fn entry_nodes(&self) -> f64 {
        if self.trial.has_entry_nodes() { self.spread.running() as f64 } else { 1.0 }
    }

    /// The number of nodes that serve reads.
    pub(super) fn readers(&self) -> f64 {
        if self.trial.reads_at_leader() { 1.0 } else { self.spread.running() as f64 }
    }

    /// The part of a value that a node holds when it is read. Writes replace the loaded records.
    pub(super) fn held_share(&self) -> f64 {
        let loaded = Spread::of_records(self.trial, &self.mix);
        loaded.filter(|_| self.mix.write_share <= 0.0).unwrap_or(self.spread).share
    }

    /// True if clients fetch the shards of the values themselves.
    pub(super) fn has_direct_reads(&self) -> bool {
        let trial = self.trial;
        trial.read_from == ReadFrom::Shards
            && (trial.value_bytes >= ReadFrom::LEAST_BYTES.into() || !trial.has_one_length())
            && self.held_share() < 1.0
    }

    /// The reason why the parameter `key` cannot change this load on our nodes, although it applies
    /// to it.
    pub(crate) fn idleness(&self, key: &str) -> Option<&'static str> {
        let trial = Some(self.trial).filter(|trial| trial.has_load())?;
        // Updates of a YCSB record may read it first.
        let has_reads = self.mix.workload.is_some() || trial.read_share > 0.0;
        let is_copied = self.spread.share >= 1.0
            && trial.policy == Policy::Hybrid.name()
            && trial.failed_nodes == 0;
        let is_direct = trial.read_from == ReadFrom::Shards;
        Some(match key {
            "write_to" if self.mix.write_share <= 0.0 => "the workload has no writes",
            "write_to" if trial.leader_copy => "with leader_copy, all writes go to the leader",
            "write_to" if !trial.has_entry_nodes() => "values below 4 KiB all go to the leader",
            "read_from" | "read_mode" if !has_reads => "the workload has no reads",
            "read_from" if is_direct && !self.has_direct_reads() => {
                "replicated values and values below 4 KiB use any-node reads"
            }
            "read_from" if !is_direct && trial.read_mode == ReadMode::Eventual => {
                "eventual reads go to any node anyway"
            }
            "backend" if is_copied => "hybrid replicates values below 4 KiB",
            _ => return None,
        })
    }
}
