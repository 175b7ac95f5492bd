//! The record of a trial's parameters that its id hashes, and that `calibration.json` stores.
//!
//! Ids must never change, so the record has a fixed list of fields. Any other parameter that differs
//! from its default is appended to the label as a line of JSON. A new parameter therefore needs no
//! change here.

use super::Parameters;
use serde::{Serialize, Serializer};
use serde_json::Value;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The fields of a record, sorted by name.
pub(super) type Record = BTreeMap<&'static str, Cow<'static, Value>>;

/// Returns the record of `parameters`.
pub(super) fn of(parameters: &Parameters) -> Record {
    static DEFAULT: LazyLock<Record> = LazyLock::new(|| {
        let defaults = Parameters::default_fields();
        ALWAYS.iter().map(|name| (*name, Cow::Borrowed(&defaults[*name]))).collect()
    });
    let mut record = DEFAULT.clone();
    let mut behind_label = Record::new();
    for (name, value) in parameters.changed_fields() {
        let place = if has_field(name) { &mut record } else { &mut behind_label };
        place.insert(name, Cow::Owned(value));
    }
    if parameters.command.is_empty() {
        record.remove("command");
    }
    if !behind_label.is_empty() {
        let label = format!("{}\n{}", parameters.label, text(&behind_label));
        record.insert("label", Cow::Owned(label.into()));
    }
    record
}

/// Returns `record` as JSON without spaces.
pub(super) fn text(record: &Record) -> String {
    serde_json::to_string(record).expect("all keys are strings")
}

/// Writes `parameters` as their record.
pub(crate) fn serialize<S: Serializer>(parameters: &Parameters, to: S) -> Result<S::Ok, S::Error> {
    of(parameters).serialize(to)
}

/// True if the record has a field for the parameter `name`.
pub(super) fn has_field(name: &str) -> bool {
    ALWAYS.contains(&name) || UNLESS_DEFAULT.contains(&name)
}

/// True if `value` is the default of the parameter `name`.
pub(super) fn is_default(name: &str, value: &Value) -> bool {
    Parameters::default_fields().get(name) == Some(value)
}

/// The fields that every record has.
const ALWAYS: &[&str] = &[
    "kind",
    "nodes",
    "code",
    "policy",
    "backend",
    "durability",
    "value_bytes",
    "records",
    "clients",
    "read_share",
    "read_mode",
    "distribution",
    "workload",
    "offered_ops_per_s",
    "p99_objective_ms",
    "kills",
    "failed_nodes",
    "cache_bytes",
    "store",
    "interval_ms",
    "label",
    "faults",
    "client_side",
    "overwrite_rounds",
    "loss_percent",
    "delay_ms",
    "rate_mbit",
    "datagram_bytes",
    "segment_bytes",
    "warmup_ms",
    "duration_ms",
    "seed",
    "target",
    "placement",
];

/// The fields that a record has only if they differ from their defaults.
const UNLESS_DEFAULT: &[&str] = &[
    "clients_max",
    "failed_nodes_return",
    "leader_copy",
    "command",
    "front",
    "balancers",
    "connections",
    "generators",
    "node_rate_shares",
    "node_delays_ms",
    "node_disk_delays_ms",
    "disk_tail_percent",
    "disk_tail_ms",
    "transport",
    "garbage_bytes",
    "sync_thread",
    "direct_writes",
    "nice",
    "costs",
];
