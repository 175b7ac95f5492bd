//! The utilisation of cores, disks, windows and clients in a run, each from 0 to 1.

use crate::model::cost::CostModel;
use crate::model::quantity;
use crate::model::result::{NodeResources, PhaseResult, TrialResult};
use crate::model::trial::{Parameters, PlacementKind};
use crate::model::utilisation::SHARED_CORES;
use distkv_core::resources::{IN_FLIGHT_WAIT_NANOS, SYNC_NANOS, WINDOW_WAIT_NANOS};

/// The use of all cores, or that of one core by the busiest of our single-threaded processes.
pub(super) fn cores_share(result: &TrialResult, run: &PhaseResult) -> Option<f64> {
    if run.nodes.is_empty() {
        return None;
    }
    let trial = &result.trial.config;
    let machine = &result.provenance;
    let cpu_seconds: f64 = run.nodes.iter().map(|process| process.cpu_seconds).sum();
    let cores = if machine.simulated { SHARED_CORES } else { machine.cores };
    let is_shared = trial.placement == PlacementKind::Shared && machine.hosts.is_empty();
    let together = match run.numbers.get(quantity::IDLE_SHARE) {
        Some(idle) => Some(1.0 - idle),
        None if is_shared && cores > 0 => Some(cpu_seconds / run.seconds / f64::from(cores)),
        None => None,
    };
    let single_threaded = run.nodes.iter().filter(|process| process.role != quantity::STORE);
    single_threaded.map(|process| core_use(trial, process, run)).chain(together).reduce(f64::max)
}

/// The use of one core by a process. That of the first generator has a thread for each of
/// `generators`.
pub(super) fn core_use(trial: &Parameters, process: &NodeResources, run: &PhaseResult) -> f64 {
    let is_threaded = process.role == quantity::GENERATOR && process.node == 0;
    let threads = if is_threaded { trial.generators.max(1) } else { 1 };
    process.cpu_seconds / run.seconds / f64::from(threads)
}

/// The share of the time for which the busiest disk that writes must wait for was syncing. A write
/// needs the leader and the fastest followers. Syncs that are short beside the network's latency do
/// not count, because any steady load keeps a disk syncing.
pub(super) fn disk_share(model: &CostModel<'_>, run: &PhaseResult) -> Option<f64> {
    let least_nanos = 1e9 * model.idle_operation_seconds() / 4.0;
    let share = |node: &NodeResources| {
        let is_short = (*node.counts.get(SYNC_NANOS)? as f64) < least_nanos * node.syncs as f64;
        if is_short { Some(0.0) } else { sync_share(node, run) }
    };
    let nodes = || run.nodes.iter().filter(|process| process.role == quantity::NODE);
    let mut followers: Vec<f64> = nodes().filter(|node| !node.leader).filter_map(share).collect();
    followers.sort_by(|one, other| other.total_cmp(one));
    let awaited = followers.get(model.blocking_followers().saturating_sub(1)).copied();
    let leader = nodes().filter(|node| node.leader).filter_map(share);
    leader.chain(awaited).reduce(f64::max)
}

/// The share of the time for which a process was syncing; None if it has not counted that.
pub(super) fn sync_share(process: &NodeResources, run: &PhaseResult) -> Option<f64> {
    Some((*process.counts.get(SYNC_NANOS)? as f64 / 1e9 / run.seconds).min(1.0))
}

/// The share of the clients' waiting that the leader's syncs account for.
pub(super) fn sync_wait_share(run: &PhaseResult) -> Option<f64> {
    let waited_us: f64 =
        run.latency.values().map(|latency| latency.mean_us * latency.count as f64).sum();
    let writes =
        [quantity::PUT, quantity::RMW].into_iter().filter_map(|kind| run.latency.get(kind));
    let writes: u64 = writes.map(|latency| latency.count).sum();
    Some(run.numbers.get(quantity::STAGE_SYNC_US)? * writes as f64 / waited_us)
}

/// The greatest share of the time for which a node had data to send, but no room in the windows.
pub(super) fn window_share(
    trial: &Parameters,
    model: &CostModel<'_>,
    run: &PhaseResult,
) -> Option<f64> {
    let nodes = || run.nodes.iter().filter(|process| process.role == quantity::NODE);
    let followers = nodes().count().saturating_sub(1).max(1);
    let blocking = if model.has_distances() { model.blocking_followers() } else { followers };
    let peers = if trial.is_relayed() { 1 } else { blocking };
    let waited = nodes().filter_map(|node| node.count(WINDOW_WAIT_NANOS)).max()? as f64 / 1e9;
    Some(waited / run.seconds / peers as f64)
}

/// The use of the windows between far clients and the nodes, in the fuller direction.
pub(super) fn client_window_share(
    trial: &Parameters,
    model: &CostModel<'_>,
    run: &PhaseResult,
) -> f64 {
    let rate = run.throughput_ops_per_s * trial.value_bytes as f64;
    let puts = trial.put_share();
    rate * (puts / model.client_window_rate(true))
        .max(trial.values_read() / model.client_window_rate(false))
}

/// The greatest share of the time for which operations waited for room among a node's values in
/// flight.
pub(super) fn in_flight_share(run: &PhaseResult) -> Option<f64> {
    let waited = run.nodes.iter().filter_map(|node| node.count(IN_FLIGHT_WAIT_NANOS)).max()?;
    Some(waited as f64 / 1e9 / run.seconds)
}

/// The use of a generator's bounds for large values, if its clients can exceed them. By Little's
/// law, it has its rate times the round trips in flight.
pub(super) fn client_share(trial: &Parameters, run: &PhaseResult) -> Option<f64> {
    let put_seconds = trial.usual_round_trip_seconds(1.0);
    let get_seconds = trial.usual_round_trip_seconds(0.0);
    let use_of = |share: f64, seconds: f64, most_bytes: usize| {
        let fitting = most_bytes as f64 * f64::from(trial.generators) / trial.value_bytes as f64;
        let count = run.throughput_ops_per_s * share * seconds;
        if trial.sessions() as f64 > fitting { count / fitting } else { 0.0 }
    };
    let [put_bytes, get_bytes] = trial.client_bytes_in_flight()?;
    let puts = trial.put_share();
    Some(use_of(puts, put_seconds, put_bytes).max(use_of(1.0 - puts, get_seconds, get_bytes)))
}
