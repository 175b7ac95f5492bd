//! The links of real hosts, whose bandwidth the run has measured.

use super::steady_run;
use crate::model::facts::{HostFacts, LinkFacts};
use crate::model::quantity;
use crate::model::result::TrialResult;
use crate::model::trial::Parameters;
use crate::model::utilisation::{FULL, link_use};
use distkv_core::netem::LinkModel;
use std::borrow::Cow;

/// The measured rate of a host counts while no node sends more than this multiple of it.
const MEASURED_WITHIN: f64 = 1.25;

/// The parameters of a trial. On hosts and without an emulated rate, it gets the rates that were
/// measured from each node's host, unless nodes share a host or the run has shown these to be too
/// low.
pub(in crate::model) fn measured_links(result: &TrialResult) -> Cow<'_, Parameters> {
    let trial = &result.trial.config;
    let hosts = result.provenance.hosts.iter().filter(|host| host.has_nodes);
    let rates: Vec<f64> =
        hosts.map(|host| fastest_mbit(host.links.values())).take(trial.nodes.into()).collect();
    let is_known = rates.len() == usize::from(trial.nodes) && rates.iter().all(|rate| *rate > 0.0);
    if !is_known || trial.link_model().is_some() {
        return Cow::Borrowed(trial);
    }
    let Some(run) = steady_run(result) else { return Cow::Borrowed(trial) };
    // One sender's burst cannot fill a very fast link.
    let is_exceeded = run.nodes.iter().filter(|node| node.role == quantity::NODE).any(|node| {
        let room = rates.get(node.node as usize).map_or(0.0, |rate| rate * 125e3 * run.seconds);
        node.bytes_sent as f64 > MEASURED_WITHIN * room
    });
    if is_exceeded {
        return Cow::Borrowed(trial);
    }
    let rate_mbit = rates.iter().copied().fold(0.0, f64::max);
    Cow::Owned(Parameters {
        rate_mbit,
        node_rate_shares: rates.iter().map(|rate| rate / rate_mbit).collect(),
        // A burst shows what a host can send, and counts the payload.
        links: LinkModel::Egress,
        ..trial.clone()
    })
}

/// True if the values have filled the links of the load hosts, and no node's link was full.
pub(super) fn has_full_load_link(result: &TrialResult) -> bool {
    let trial = &result.trial.config;
    let hosts = &result.provenance.hosts;
    let mut loading: Vec<&HostFacts> = hosts.iter().filter(|host| host.has_load).collect();
    // The link of a host with nodes counts as theirs.
    let is_apart = !loading.is_empty() && loading.iter().all(|host| !host.has_nodes);
    if !is_apart || result.provenance.simulated {
        return false;
    }
    let Some(run) = steady_run(result) else { return false };
    loading.truncate(if trial.is_load_divisible() { trial.sessions() } else { 1 });
    // The hosts have equal parts of the clients, and so the slowest link fills first.
    let mut sending_mbit = f64::INFINITY;
    let mut receiving_mbit = f64::INFINITY;
    for host in &loading {
        sending_mbit = sending_mbit.min(fastest_mbit(host.links.values()));
        let incoming = hosts.iter().filter_map(|other| other.links.get(&host.name));
        receiving_mbit = receiving_mbit.min(fastest_mbit(incoming));
    }
    let share = |values: f64, link_mbit: f64| {
        let mbit = values * run.throughput_ops_per_s * trial.value_bytes as f64 / 125e3;
        if link_mbit > 0.0 { mbit / loading.len() as f64 / link_mbit } else { 0.0 }
    };
    let (puts, gets) = (trial.put_share(), trial.values_read());
    let fuller = share(puts, sending_mbit).max(share(gets, receiving_mbit));
    (FULL..=MEASURED_WITHIN).contains(&fuller)
        && link_use(&measured_links(result), run).is_none_or(|(node_link, _)| node_link < FULL)
}

/// The rate of the fastest of the `links`, or 0 if there is none.
fn fastest_mbit<'a>(links: impl Iterator<Item = &'a LinkFacts>) -> f64 {
    links.map(|link| link.mbit_per_s).fold(0.0, f64::max)
}
