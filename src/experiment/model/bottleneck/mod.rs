//! The bottleneck of a trial, from the counters of its links, cores, disks and windows.

mod hosts;
mod latency;
mod processes;
mod saturation;
#[cfg(test)]
mod tests;

pub use super::utilisation::{BusiestLinks, Direction};
pub(super) use hosts::measured_links;
pub use processes::{ProcessUse, process_uses};

use super::cost::{CostModel, Prediction};
use super::quantity;
use super::remarks::fell_behind;
use super::result::{PhaseResult, TrialResult};
use super::trial::{Parameters, PlacementKind, TrialKind};
use super::utilisation::{FULL, busiest_bytes, link_use};
use distkv_bench::Phase;
use latency::Latency;
use std::fmt;

/// The words with which the key of an identified bottleneck begins.
pub const LIMITED_BY: &str = "limited by ";
/// The utilisation of a link that cannot carry its offered load.
const OVERLOADED: f64 = 0.98;
/// Cores and a disk that work in turn are saturated if their utilisations add up to this.
const ALTERNATING: f64 = 0.9;

/// What limited the throughput of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bottleneck {
    /// An open loop was served in full.
    OfferedLoad,
    /// These links were saturated.
    Links(BusiestLinks),
    /// These links were saturated, and so was the CPU.
    LinksAndCpu(BusiestLinks),
    /// The link of a host that generates the load was saturated.
    LoadHostLink,
    /// All cores were saturated, or the core of a single-threaded process.
    Cpu,
    /// A disk that writes must wait for was saturated.
    Disk,
    /// The nodes alternated between computing and syncing, and together these filled their time.
    CpuAndDisk,
    /// Data waited for congestion windows.
    Windows,
    /// Operations waited for room among the values in flight.
    InFlight,
    /// No higher load met the latency objective of a capacity search.
    LatencyObjective,
    /// The clients of a closed loop were too few to saturate anything.
    RoundTrips,
    /// The counters explain none of these.
    Unidentified,
}

impl Bottleneck {
    /// Those that are the CPU or the disk, and no link.
    pub const OF_MACHINE: [Self; 3] = [Self::Cpu, Self::Disk, Self::CpuAndDisk];

    /// Returns the bottleneck of a trial; None unless it has served a load without faults, and has
    /// counted its resources.
    pub fn of(result: &TrialResult) -> Option<Self> {
        let (run, trial) = (steady_run(result)?, &*measured_links(result));
        let links = link_use(trial, run);
        let cores = saturation::cores_share(result, run)?;
        let offered = trial.offered_rate();
        let is_served = trial.kind == TrialKind::Cluster
            && offered > 0.0
            && !fell_behind(offered, run.seconds, run.operations);
        // A short run may not show that the queue at a full link is growing.
        if is_served && links.is_none_or(|(share, _)| share < OVERLOADED) {
            return Some(Self::OfferedLoad);
        }
        if let Some((FULL.., links)) = links {
            return Some(if cores >= FULL { Self::LinksAndCpu(links) } else { Self::Links(links) });
        }
        if hosts::has_full_load_link(result) {
            return Some(Self::LoadHostLink);
        }
        let link = links.map_or(0.0, |(share, _)| share);
        Some(match CostModel::new(trial) {
            Some(model) => Self::beside_links(trial, &model, run, link, cores),
            None if cores >= FULL => Self::Cpu,
            // Other stores report nothing about their waiting.
            None => Self::Unidentified,
        })
    }

    /// The bottleneck of a run of DistKV in which the busiest `link` was not saturated.
    fn beside_links(
        trial: &Parameters,
        model: &CostModel<'_>,
        run: &PhaseResult,
        link: f64,
        cores: f64,
    ) -> Self {
        let is_full = |share: Option<f64>| share.is_some_and(|share| share >= FULL);
        let disk = saturation::disk_share(model, run).unwrap_or(0.0);
        // More clients have been tried at a peak, unless the harness has ended its search.
        let is_cut = run.numbers.get(quantity::SEARCH_CUT_COUNT).is_some_and(|cut| *cut > 0.0);
        let is_peak = trial.peak && trial.clients_max == 0 && run.clients().is_some();
        let latency = if is_peak && !is_cut { None } else { Latency::new(trial, model, run) };
        // Batches grow with the load, so cores and disks can be busy long before they are the
        // limit.
        if latency.as_ref().is_some_and(Latency::is_on_the_network) {
            Self::RoundTrips
        } else if cores >= FULL {
            Self::Cpu
        } else if disk >= FULL || saturation::sync_wait_share(run).is_some_and(|share| share >= 0.5)
        {
            Self::Disk
        } else if cores + disk >= ALTERNATING && disk >= 1.0 - FULL {
            Self::CpuAndDisk
        } else if is_full(saturation::window_share(trial, model, run))
            || saturation::client_window_share(trial, model, run) >= FULL
        {
            Self::Windows
        } else if is_full(saturation::in_flight_share(run))
            || is_full(saturation::client_share(trial, run))
        {
            Self::InFlight
        } else if trial.kind == TrialKind::Capacity {
            Self::LatencyObjective
        } else if latency.is_some_and(|latency| latency.has_few_clients(link.max(cores).max(disk)))
        {
            Self::RoundTrips
        } else {
            Self::Unidentified
        }
    }

    /// Its spelling among the notes of a point, in files for programs.
    pub const fn key(self) -> &'static str {
        match self {
            Self::OfferedLoad => "limited by the offered load",
            Self::Links(BusiestLinks::Shared) => "limited by the shared link",
            Self::Links(BusiestLinks::Leader(_)) => "limited by the leader's link",
            Self::Links(BusiestLinks::Follower(_)) => "limited by a follower's link",
            Self::Links(BusiestLinks::Nodes(1, _)) => "limited by one node's link",
            Self::Links(BusiestLinks::Nodes(..)) => "limited by the links",
            Self::LinksAndCpu(_) => "limited by the links and the cores",
            Self::LoadHostLink => "limited by the load host's link",
            Self::Cpu => "limited by the cores",
            Self::Disk => "limited by the disk",
            Self::CpuAndDisk => "limited by the cores and the disk",
            Self::Windows => "limited by the send windows",
            Self::InFlight => "limited by the bytes in flight",
            Self::LatencyObjective => "limited by the latency objective",
            Self::RoundTrips => "limited by the round trips",
            Self::Unidentified => "limit not identified",
        }
    }

    /// The saturated links of nodes, if there are any.
    pub const fn links(self) -> Option<BusiestLinks> {
        if let Self::Links(links) | Self::LinksAndCpu(links) = self { Some(links) } else { None }
    }
}

/// The name for the cell of a table.
impl fmt::Display for Bottleneck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Links(links) => return links.fmt(f),
            Self::LinksAndCpu(links) => return write!(f, "CPU; {links}"),
            Self::OfferedLoad => "offered load",
            Self::LoadHostLink => "load host's link",
            Self::Cpu => "CPU",
            Self::Disk => "disk",
            Self::CpuAndDisk => "CPU and disk",
            Self::Windows => "congestion windows",
            Self::InFlight => "in-flight limit",
            Self::LatencyObjective => "latency objective",
            Self::RoundTrips => "clients' round trips",
            Self::Unidentified => "not identified",
        })
    }
}

/// What a note names as the bottleneck; None for any other note.
pub fn limit_words(note: &str) -> Option<&str> {
    let is_unidentified = note == Bottleneck::Unidentified.key();
    if is_unidentified { Some("not identified") } else { note.strip_prefix(LIMITED_BY) }
}

/// True for a simulated run whose speed follows from the costs of cores and disk, and not from the
/// network. Without loss, that is also so if it stays below half of its prediction.
pub(super) fn rests_on_costs(result: &TrialResult, bottleneck: Option<Bottleneck>) -> bool {
    let trial = &result.trial.config;
    if !result.provenance.simulated || !trial.faults.is_empty() {
        return false;
    }
    let Some(run) = result.phase(Phase::Run) else { return false };
    let has_network = trial.link_model().is_some() || trial.round_trip_seconds(1.0) > 0.0;
    if !has_network {
        return true;
    }
    let reached = || Some(run.throughput_ops_per_s / Prediction::new(trial)?.ops_per_s?);
    match bottleneck {
        Some(
            Bottleneck::Cpu
            | Bottleneck::LinksAndCpu(_)
            | Bottleneck::Disk
            | Bottleneck::CpuAndDisk,
        ) => reached().is_none_or(|share| share < FULL),
        Some(Bottleneck::RoundTrips | Bottleneck::Unidentified) => {
            let is_lossless = trial.loss_percent + trial.client_loss_percent <= 0.0;
            is_lossless && reached().is_some_and(|share| share < 0.5)
        }
        Some(_) | None => false,
    }
}

/// The bound for the puts and gets that the run has made.
pub(super) fn bound_ops_per_s(result: &TrialResult) -> Option<f64> {
    let run = steady_run(result)?;
    let trial = measured_links(result);
    let served = run.served() as f64;
    let puts = (run.user_bytes_written as f64 / trial.value_bytes as f64).min(served);
    let seconds = trial.least_seconds(puts, served - puts);
    (trial.has_bound() && seconds > 0.0).then(|| served / seconds)
}

pub(super) fn link_share(result: &TrialResult) -> Option<f64> {
    let (share, _) = link_use(&measured_links(result), steady_run(result)?)?;
    Some(share)
}

pub(super) fn link_bytes_per_byte(result: &TrialResult) -> Option<f64> {
    let (trial, run) = (&result.trial.config, steady_run(result)?);
    Some(busiest_bytes(trial, run)? / run.served() as f64 / trial.value_bytes as f64)
}

/// True if the nodes share their cores with each other.
pub(super) fn has_shared_cores(result: &TrialResult) -> bool {
    if result.provenance.simulated {
        result.trial.config.placement == PlacementKind::Shared
    } else {
        result.provenance.shared_machine
    }
}

/// True if a real load generator had no time to spare.
pub(super) fn has_full_generator(result: &TrialResult) -> bool {
    let Some(run) = steady_run(result) else { return false };
    let mut generators = run.nodes.iter().filter(|process| process.role == quantity::GENERATOR);
    !result.provenance.simulated
        && generators
            .any(|process| saturation::core_use(&result.trial.config, process, run) >= FULL)
}

/// The run, if it served a load under conditions that stayed the same.
fn steady_run(result: &TrialResult) -> Option<&PhaseResult> {
    let trial = &result.trial.config;
    if !trial.has_load() || !trial.faults.is_empty() {
        return None;
    }
    result.phase(Phase::Run).filter(|run| run.operations > 0)
}
