//! The sets of trials that obey a parameter. A test checks each against what its trials run.

use super::Parameters;
use crate::model::trial::store::MeasuredStore;
use crate::model::trial::{Front, StoreKind, TrialKind, TrialTarget};

/// A set of trials: its description, and the test of whether a trial belongs to it.
pub(super) type Scope = (&'static str, fn(&Parameters) -> bool);

pub(super) const ALL: Scope = ("all trials", |_| true);
pub(super) const SIMULATED: Scope = ("simulated trials", |of| !is_real(of));
pub(super) const STORES: Scope = ("all kinds but `codec`", |of| has_store(of));
pub(super) const REAL_STORES: Scope =
    ("real trials of all kinds but `codec`", |of| has_store(of) && is_real(of));
pub(super) const SIZED: Scope =
    ("clusters of DistKV, etcd and floors", |of| has_store(of) && !is_redis(of));
pub(super) const CODED: Scope = ("DistKV and floors", |of| of.external_store().is_none());
pub(super) const POLICIES: Scope =
    ("DistKV's nodes and floors", |of| has_nodes(of) || is_floor(of));
pub(super) const REAL_CODING: Scope =
    ("real trials of DistKV", |of| of.measures_distkv() && is_real(of));
pub(super) const NODES: Scope = ("DistKV's nodes", has_nodes);
pub(super) const LIMITED: Scope =
    ("DistKV's nodes on links with a rate", |of| has_nodes(of) && of.link_model().is_some());
pub(super) const LOSSY: Scope = ("DistKV's nodes on links with loss", |of| {
    has_nodes(of) && of.loss_percent + of.client_loss_percent > 0.0
});
pub(super) const REAL_NODES: Scope = ("DistKV's real nodes", |of| has_nodes(of) && is_real(of));
pub(super) const LOADED_NODES: Scope =
    ("DistKV's nodes under load", |of| has_nodes(of) && of.has_load());
pub(super) const FAILED_NODES: Scope =
    ("loads with `failed_nodes`", |of| of.has_load() && of.failed_nodes > 0);
pub(super) const SEGMENTS: Scope =
    ("DistKV's nodes and floors of new files", |of| has_nodes(of) || of.is_floor_of_new_files());
pub(super) const BALANCERS: Scope = ("the front `balancer`", |of| of.front == Front::Balancer);
pub(super) const COMMAND: Scope = ("the store `command`", Parameters::measures_command);
pub(super) const SEEDED: Scope = ("all stores but floors", |of| !is_floor(of));
pub(super) const RAW: Scope = ("trials without a `workload`", |of| of.workload.is_empty());
pub(super) const LOAD: Scope = ("loads", Parameters::has_load);
pub(super) const TIMED_LOAD: Scope = ("loads without `overwrite_rounds` or a trace", is_timed);
pub(super) const TIMED: Scope =
    ("the kind `codec`, and loads without `overwrite_rounds` or a trace", |of| {
        !has_store(of) || is_timed(of)
    });
pub(super) const KEYS: Scope = ("loads on DistKV, etcd and Redis", has_keys);
pub(super) const READ_MODES: Scope =
    ("loads on DistKV and etcd", |of| has_keys(of) && !is_redis(of));
pub(super) const MIXED: Scope =
    ("raw loads and `busy_clients`", |of| is_raw(of) || KILLS.1(of) && of.busy_clients > 0);
pub(super) const TRACES: Scope = ("trials of a trace", |of| of.trace.is_some());
pub(super) const REAL_LOADED_NODES: Scope =
    ("DistKV's real nodes under load", |of| LOADED_NODES.1(of) && is_real(of));
pub(super) const DRAWN_KEYS: Scope = ("raw loads that do not overwrite in order", |of| {
    is_raw(of) && (is_timed(of) || of.random_overwrites)
});
pub(super) const OVERWRITES: Scope =
    ("raw loads with `overwrite_rounds`", |of| is_raw(of) && !is_timed(of));
pub(super) const RECORDS: Scope =
    ("all kinds but `codec` and `failover`", |of| has_store(of) && of.kind != TrialKind::Failover);
pub(super) const CAPACITY: Scope = ("the kind `capacity`", |of| of.kind == TrialKind::Capacity);
pub(super) const KILLS: Scope =
    ("the kinds `failover`, `rejoin` and `replace`", |of| has_store(of) && !of.has_load());

fn is_real(trial: &Parameters) -> bool {
    trial.target == TrialTarget::Processes
}

fn has_store(trial: &Parameters) -> bool {
    trial.kind != TrialKind::Codec
}

fn has_nodes(trial: &Parameters) -> bool {
    has_store(trial) && trial.measures_distkv()
}

fn is_floor(trial: &Parameters) -> bool {
    matches!(trial.measured_store(), Some(MeasuredStore::Floor(..)))
}

fn is_redis(trial: &Parameters) -> bool {
    trial.external_store() == Some(StoreKind::Redis)
}

fn is_timed(trial: &Parameters) -> bool {
    trial.has_load() && trial.overwrite_rounds == 0 && trial.trace.is_none()
}

fn has_keys(trial: &Parameters) -> bool {
    trial.has_load() && !is_floor(trial)
}

fn is_raw(trial: &Parameters) -> bool {
    has_keys(trial) && trial.workload.is_empty()
}
