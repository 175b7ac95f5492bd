//! Defines the sets of trials on which a parameter has an effect. A test checks each set against
//! what its trials really do.

use super::Parameters;
use crate::model::trial::store::MeasuredStore;
use crate::model::trial::{Front, StoreKind, TrialKind, TrialTarget};

/// A set of trials: its description, and the test of whether a trial belongs to it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Scope {
    pub description: &'static str,
    test: fn(&Parameters) -> bool,
}

impl Scope {
    pub(super) fn contains(&self, trial: &Parameters) -> bool {
        (self.test)(trial)
    }
}

const fn scope(description: &'static str, test: fn(&Parameters) -> bool) -> Scope {
    Scope { description, test }
}

pub(super) const ALL: Scope = scope("all trials", |_| true);
pub(super) const SIMULATED: Scope = scope("simulated trials", |trial| !is_real(trial));
pub(super) const STORES: Scope = scope("all kinds except `codec`", has_store);
pub(super) const REAL_STORES: Scope =
    scope("real trials of all kinds except `codec`", |trial| has_store(trial) && is_real(trial));
pub(super) const SIZED: Scope =
    scope("DistKV, etcd and raw I/O baselines", |trial| has_store(trial) && !is_redis(trial));
pub(super) const CODED: Scope =
    scope("DistKV and raw I/O baselines", |trial| trial.external_store().is_none());
pub(super) const POLICIES: Scope =
    scope("DistKV's nodes and raw I/O baselines", |trial| has_nodes(trial) || is_floor(trial));
pub(super) const REAL_CODING: Scope =
    scope("real trials of DistKV", |trial| trial.measures_distkv() && is_real(trial));
pub(super) const NODES: Scope = scope("DistKV's nodes", has_nodes);
pub(super) const LINKED: Scope =
    scope("DistKV's nodes, and etcd and Redis on kernel links", |trial| {
        has_nodes(trial) || trial.is_server_on_links()
    });
pub(super) const LIMITED: Scope = scope("links with limited bandwidth", |trial| {
    LINKED.contains(trial) && trial.link_model().is_some()
});
pub(super) const LOSSY: Scope = scope("DistKV's nodes on links with packet loss", |trial| {
    has_nodes(trial) && trial.loss_percent + trial.client_loss_percent > 0.0
});
pub(super) const SITES: Scope =
    scope("DistKV's nodes at `sites`", |trial| has_nodes(trial) && !trial.sites.is_empty());
pub(super) const LOADED_SITES: Scope = scope("DistKV's nodes at `sites` under load", |trial| {
    SITES.contains(trial) && trial.has_load()
});
pub(super) const REAL_NODES: Scope =
    scope("DistKV's real nodes", |trial| has_nodes(trial) && is_real(trial));
pub(super) const LOADED_NODES: Scope =
    scope("DistKV's nodes under load", |trial| has_nodes(trial) && trial.has_load());
pub(super) const FAILED_NODES: Scope =
    scope("load trials with `failed_nodes`", |trial| trial.has_load() && trial.failed_nodes > 0);
pub(super) const SEGMENTS: Scope =
    scope("DistKV's nodes and raw I/O baselines that create files", |trial| {
        has_nodes(trial) || trial.is_floor_of_new_files()
    });
pub(super) const BALANCERS: Scope =
    scope("the front `balancer`", |trial| trial.front == Front::Balancer);
pub(super) const COMMAND: Scope = scope("custom stores", Parameters::measures_command);
pub(super) const SEEDED: Scope =
    scope("all stores except raw I/O baselines", |trial| !is_floor(trial));
pub(super) const RAW: Scope =
    scope("trials without a `workload`, or with `resize_records`", |trial| {
        trial.workload.is_empty() || trial.resize_records && FIELDS.contains(trial)
    });
pub(super) const FIELDS: Scope = scope("YCSB workloads whose records have one size", |trial| {
    !trial.workload.is_empty() && trial.has_one_length()
});
pub(super) const LOAD: Scope = scope("load trials", Parameters::has_load);
pub(super) const TIMED_LOAD: Scope =
    scope("load trials without `overwrite_rounds` or a trace", is_timed);
pub(super) const TIMED: Scope =
    scope("the kind `codec`, and load trials without `overwrite_rounds` or a trace", |trial| {
        !has_store(trial) || is_timed(trial)
    });
pub(super) const PEAKS: Scope = scope(
    "timed closed-loop trials of DistKV, etcd and Redis without `faults`, `clients_max`, \
     `rest_ms` or more `connections` than clients",
    Parameters::can_have_peak,
);
pub(super) const KEYS: Scope = scope("load trials on DistKV, etcd and Redis", has_keys);
pub(super) const READ_MODES: Scope =
    scope("load trials on DistKV and etcd", |trial| has_keys(trial) && !is_redis(trial));
pub(super) const MIXED: Scope =
    scope("load trials without a `workload`, and `busy_clients`", |trial| {
        is_raw(trial) || KILLS.contains(trial) && trial.busy_clients > 0
    });
pub(super) const TRACES: Scope = scope("trials that replay a trace", |trial| trial.trace.is_some());
pub(super) const REAL_LOADED_NODES: Scope =
    scope("DistKV's real nodes under load", |trial| LOADED_NODES.contains(trial) && is_real(trial));
pub(super) const DRAWN_KEYS: Scope =
    scope("load trials with random keys and no `workload`", |trial| {
        is_raw(trial) && (is_timed(trial) || trial.random_overwrites)
    });
pub(super) const OVERWRITES: Scope =
    scope("load trials with `overwrite_rounds` and no `workload`", |trial| {
        is_raw(trial) && !is_timed(trial)
    });
pub(super) const RECORDS: Scope = scope("all kinds except `codec` and `failover`", |trial| {
    has_store(trial) && trial.kind != TrialKind::Failover
});
pub(super) const CAPACITY: Scope =
    scope("the kind `capacity`", |trial| trial.kind == TrialKind::Capacity);
pub(super) const KILLS: Scope = scope("the kinds `failover`, `rejoin` and `replace`", |trial| {
    has_store(trial) && !trial.has_load()
});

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
