//! What limited a trial, by the use of links, cores and disks that it measured.

use super::quantity;
use super::remarks::fell_behind;
use super::result::{NodeResources, PhaseResult, TrialResult};
use super::trial::{PlacementKind, TrialKind};
use distkv_bench::Phase;
use distkv_core::netem::LinkModel;

/// The words with which every [`limit`] begins.
#[doc(hidden)]
pub const LIMITED_BY: &str = "limited by ";
/// Cores of the machine that a simulation's nodes share.
pub(crate) const SHARED_CORES: u32 = 2;
/// From this use on, a link or the cores are the limit.
const FULL: f64 = 0.8;

/// What limited the throughput of a run under load; None if its use was not measured.
#[doc(hidden)]
pub fn limit(result: &TrialResult) -> Option<&'static str> {
    let (trial, run) = (result.trial.parameters(), steady_run(result)?);
    let (link, of_link) = busiest_link(result).unwrap_or((0.0, ""));
    let (cores, offered) = (cores_share(result, run)?, trial.offered_ops_per_s);
    let is_served = trial.kind == TrialKind::Cluster
        && offered > 0.0
        && !fell_behind(offered, run.seconds, run.operations);
    Some(match () {
        () if is_served => "limited by the offered load",
        () if link >= FULL && link.min(0.95) >= cores.min(0.95) => of_link,
        () if cores >= FULL => "limited by the cores",
        // Other stores do not tell for how long they wait for their disks.
        () if !trial.measures_distkv() => "limited by the disk or too few clients",
        () if disk_share(run).is_some_and(|share| share >= 0.5) => "limited by the disk",
        () if trial.kind == TrialKind::Capacity => "limited by the latency objective",
        () => "limited by too few clients",
    })
}

/// The bound for the puts and gets that the run has made.
pub(super) fn bound_ops_per_s(result: &TrialResult) -> Option<f64> {
    let (trial, run) = (result.trial.parameters(), steady_run(result)?);
    let all = run.served() as f64;
    let puts = (run.user_bytes_written as f64 / trial.value_bytes as f64).min(all);
    let seconds = trial.least_seconds(puts, all - puts);
    (trial.has_bound() && seconds > 0.0).then(|| all / seconds)
}

pub(super) fn link_share(result: &TrialResult) -> Option<f64> {
    Some(busiest_link(result)?.0)
}

/// The run, if it served a load under conditions that stayed the same.
fn steady_run(result: &TrialResult) -> Option<&PhaseResult> {
    let config = &result.trial.parameters();
    let has_load = matches!(config.kind, TrialKind::Cluster | TrialKind::Capacity);
    result
        .phase(Phase::Run)
        .filter(|run| has_load && config.faults.is_empty() && run.operations > 0)
}

/// The use of the busiest link, and its words as a limit.
fn busiest_link(result: &TrialResult) -> Option<(f64, &'static str)> {
    let (trial, run) = (result.trial.parameters(), steady_run(result)?);
    let (model, room) = (trial.link_model()?, trial.rate_mbit * 125e3 * run.seconds);
    let nodes = run.nodes.iter().filter(|process| process.role == quantity::NODE);
    let sent =
        |node: &NodeResources| node.bytes_sent + node.datagrams_sent * model.header_bytes() as u64;
    // Counters also cover the operations that ended after the window, so they can exceed its room.
    let share = |bytes: u64, rate_share: f64| (bytes as f64 / room / rate_share).min(1.0);
    if model == LinkModel::Shared {
        let bytes = nodes.map(sent).sum::<u64>() + run.user_bytes_written;
        return Some((share(bytes, 1.0), "limited by the shared link"));
    }
    let uses = nodes.map(|node| {
        let received = if model == LinkModel::Egress { 0 } else { node.bytes_received };
        let used = share(sent(node).max(received), trial.rate_share(node.node as usize));
        (node.leader && used >= FULL, used)
    });
    let (is_leaders, used) =
        uses.max_by(|one, other| one.0.cmp(&other.0).then(one.1.total_cmp(&other.1)))?;
    Some((
        used,
        if is_leaders { "limited by the leader's link" } else { "limited by a follower's link" },
    ))
}

/// The use of all cores, or that of one core by the busiest of our single-threaded processes.
fn cores_share(result: &TrialResult, run: &PhaseResult) -> Option<f64> {
    let (machine, config) = (&result.provenance, &result.trial.parameters());
    let all = run.nodes.iter().map(|process| process.cpu_seconds).reduce(|sum, one| sum + one)?;
    let cores = if machine.simulated { SHARED_CORES } else { machine.cores };
    let is_shared = config.placement == PlacementKind::Shared && machine.hosts.is_empty();
    let together = run.numbers.get(quantity::IDLE_SHARE).map(|idle| 1.0 - idle);
    let together =
        together.or((is_shared && cores > 0).then(|| all / run.seconds / f64::from(cores)));
    let own = run.nodes.iter().filter(|process| process.role != quantity::STORE);
    own.map(|process| process.cpu_seconds / run.seconds).chain(together).reduce(f64::max)
}

/// The share of the clients' waiting that the leader's syncs account for.
fn disk_share(run: &PhaseResult) -> Option<f64> {
    let waited_us: f64 =
        run.latency.values().map(|latency| latency.mean_us * latency.count as f64).sum();
    let writes =
        [quantity::PUT, quantity::RMW].into_iter().filter_map(|kind| run.latency.get(kind));
    let writes: u64 = writes.map(|latency| latency.count).sum();
    Some(run.numbers.get(quantity::STAGE_SYNC_US)? * writes as f64 / waited_us)
}
