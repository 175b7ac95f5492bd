//! Counts of what happened in runs, summed over seeds.

use distkv_core::time::Duration;
use serde::{Serialize, Serializer};
use std::collections::BTreeMap;

/// Counts of a run, or of several.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Totals {
    /// Client operations, by kind.
    pub operations: BTreeMap<&'static str, u64>,
    /// Client operations, by outcome.
    pub outcomes: BTreeMap<&'static str, u64>,
    /// Faults, by kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// Faults that had an effect, by kind: something was lost, refused, delayed or changed.
    #[serde(rename = "faults_with_effect")]
    pub effects: BTreeMap<&'static str, u64>,
    /// Datagrams, by the faults of the network that they met.
    pub network: BTreeMap<&'static str, u64>,
    /// Clocks of nodes at the end, by their fault.
    pub clocks: BTreeMap<&'static str, u64>,
    /// Unsynced writes in power cuts, by what was left of them.
    pub power_cut_writes: BTreeMap<&'static str, u64>,
    /// Elections won.
    pub elections: u64,
    /// Starts of nodes, including the first ones.
    pub starts: u64,
    /// Slots applied by the node that applied most.
    pub slots: u64,
    /// Values rebuilt from shards.
    pub rebuilt: u64,
    /// Slots dropped from logs.
    #[serde(rename = "reclaimed_slots")]
    pub reclaimed: u64,
    /// Index snapshots installed from peers.
    #[serde(rename = "snapshots_taken_in")]
    pub restored: u64,
    /// Values whose lost shards were recorded anew.
    #[serde(rename = "shards_recorded_anew")]
    pub repaired: u64,
    /// Keys whose history was searched without trusting the slots in answers.
    #[serde(rename = "keys_searched")]
    pub searched: u64,
    /// Keys for which this search gave up.
    #[serde(rename = "searches_given_up")]
    pub gave_up: u64,
    /// Disks that were compared with the bound on storage.
    #[serde(rename = "disks_judged")]
    pub judged: u64,
    /// Those among them whose node served its index snapshot to a peer, and so took no other.
    #[serde(rename = "disks_judged_serving")]
    pub judged_serving: u64,
    /// Records of applied slots on disks that were compared with what was chosen.
    #[serde(rename = "claims_checked")]
    pub claims: u64,
    /// Live values that were checked to keep enough shards without any nodes that may be missing.
    #[serde(rename = "holdings_checked")]
    pub held: u64,
    /// Steps of nodes after which all invariants were checked.
    #[serde(rename = "steps_checked")]
    pub steps: u64,
    /// Virtual time.
    #[serde(rename = "virtual_seconds", serialize_with = "seconds")]
    pub virtual_time: Duration,
    /// The longest time in which no write and no strong read was answered, between the first answer
    /// and the end of the faults. It shows what faults cost while they last.
    #[serde(rename = "longest_silence_seconds", serialize_with = "seconds")]
    pub longest_silence: Duration,
    /// The longest time until all clients were served while nodes were missing.
    #[serde(rename = "longest_with_missing_seconds", serialize_with = "seconds")]
    pub longest_short: Duration,
    /// Datagrams delivered.
    pub datagrams: u64,
    /// Hash of all events; equal for equal seeds.
    #[serde(serialize_with = "hex")]
    pub trace_hash: u64,
}

impl Totals {
    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Self) {
        for (sum, counts) in [
            (&mut self.operations, &other.operations),
            (&mut self.outcomes, &other.outcomes),
            (&mut self.faults, &other.faults),
            (&mut self.effects, &other.effects),
            (&mut self.network, &other.network),
            (&mut self.clocks, &other.clocks),
            (&mut self.power_cut_writes, &other.power_cut_writes),
        ] {
            for (kind, count) in counts {
                *sum.entry(kind).or_default() += count;
            }
        }
        self.elections += other.elections;
        self.starts += other.starts;
        self.slots += other.slots;
        self.rebuilt += other.rebuilt;
        self.reclaimed += other.reclaimed;
        self.restored += other.restored;
        self.repaired += other.repaired;
        self.searched += other.searched;
        self.gave_up += other.gave_up;
        self.judged += other.judged;
        self.claims += other.claims;
        self.held += other.held;
        self.judged_serving += other.judged_serving;
        self.steps += other.steps;
        self.virtual_time += other.virtual_time;
        self.longest_silence = self.longest_silence.max(other.longest_silence);
        self.longest_short = self.longest_short.max(other.longest_short);
        self.datagrams += other.datagrams;
        self.trace_hash ^= other.trace_hash;
    }

    /// Number of client operations of all kinds.
    pub fn operation_count(&self) -> u64 {
        self.operations.values().sum()
    }

    /// Counts a fault of this kind that had an effect.
    pub(super) fn note_effect(&mut self, kind: &'static str) {
        *self.effects.entry(kind).or_default() += 1;
    }
}

fn seconds<S: Serializer>(span: &Duration, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_f64(span.as_secs_f64())
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde asks for a reference")]
fn hex<S: Serializer>(hash: &u64, to: S) -> Result<S::Ok, S::Error> {
    to.collect_str(&format_args!("{hash:016x}"))
}
