//! The resources that each process of a run has used, as rates.

use super::{measured_links, saturation};
use crate::model::result::TrialResult;
use crate::model::utilisation::{linked, node_link, wire_bytes};
use distkv_bench::Phase;
use distkv_core::netem::LinkModel;

/// The use of a process's link, CPU and disk.
#[derive(Clone, Debug, PartialEq)]
pub struct ProcessUse {
    /// `node`, `balancer`, `generator` or `store`.
    pub role: String,
    /// The id of a node, or the number of another process among those of its role.
    pub number: u32,
    /// True if the node led at the end of the run.
    pub is_leader: bool,
    /// The bytes sent and received per second, with headers; None if they were not counted.
    pub bytes_per_s: Option<[f64; 2]>,
    /// The outbound and inbound utilisation of its link; None without a bandwidth limit.
    pub link_shares: Option<[f64; 2]>,
    /// The CPU time per second.
    pub cores: f64,
    /// The bytes written to disk per second.
    pub written_bytes_per_s: f64,
    /// The syncs per second.
    pub syncs_per_s: f64,
    /// The share of the time in syncs; None if it was not counted.
    pub sync_share: Option<f64>,
}

/// Returns the use of each process in the run of a trial.
pub fn process_uses(result: &TrialResult) -> Vec<ProcessUse> {
    let Some(run) = result.phase(Phase::Run).filter(|run| run.seconds > 0.0) else {
        return Vec::new();
    };
    let trial = measured_links(result);
    let mut uses = Vec::new();
    for process in &run.nodes {
        let node = linked(run).find(|node| std::ptr::eq(*node, process));
        let link = node.and_then(|node| node_link(&trial, run, node));
        // The counters also cover what was still queued when the run ended.
        let limit = trial.rate_mbit * 125e3 * trial.rate_share(process.node as usize);
        let is_limited = limit > 0.0 && trial.links != LinkModel::Egress;
        let rate = |bytes: f64| {
            if is_limited { limit.min(bytes / run.seconds) } else { bytes / run.seconds }
        };
        uses.push(ProcessUse {
            role: process.role.clone(),
            number: process.node,
            is_leader: process.leader,
            bytes_per_s: node.map(|node| wire_bytes(&trial, run, node).map(rate)),
            link_shares: link.map(|link| [link.outbound, link.inbound]),
            cores: process.cpu_seconds / run.seconds,
            written_bytes_per_s: process.bytes_written as f64 / run.seconds,
            syncs_per_s: process.syncs as f64 / run.seconds,
            sync_share: saturation::sync_share(process, run),
        });
    }
    uses
}
