//! The bytes on each link, as the sum of the messages that the requests cause.

use super::mix::Requests;
use super::wire::{Message, header};
use super::{CostModel, Counting};
use distkv_core::config::Timing;
use distkv_core::netem::LinkModel;
use distkv_core::types::ReadMode;

/// The bytes on the link of one node.
#[derive(Clone, Copy, Debug, Default, PartialEq, serde::Serialize)]
pub struct NodeTraffic {
    /// The bytes that leave the node.
    #[serde(rename = "sent_bytes")]
    pub sent: f64,
    /// The bytes that arrive at the node.
    #[serde(rename = "received_bytes")]
    pub received: f64,
}

/// The traffic of some requests.
pub(super) struct Traffic {
    /// The leader, then the followers that a write awaits, then the other running ones.
    pub nodes: Vec<NodeTraffic>,
    /// The bytes of all messages, including those that clients send.
    pub bytes: f64,
    pub datagrams: f64,
}

/// The sender or the receiver of a message.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    Client,
    /// An index into [`Traffic::nodes`].
    Node(usize),
    /// The node with the most spare bandwidth, since clients prefer nodes that answer quickly.
    Any,
}

const LEADER: End = End::Node(0);

/// Adds up messages.
struct Ledger<'a> {
    model: &'a CostModel<'a>,
    counting: Counting,
    traffic: Traffic,
    /// The bytes of [`End::Any`].
    unassigned: NodeTraffic,
    /// The number of messages between two ends that travel together.
    batch: f64,
}

impl CostModel<'_> {
    pub(super) fn traffic(&self, requests: Requests, counting: Counting) -> Traffic {
        let mut ledger = Ledger::new(self, counting);
        if requests.puts > 0.0 {
            ledger.add_puts(requests.puts);
        }
        for (count, is_scan) in [(requests.gets, false), (requests.scans, true)] {
            if count > 0.0 {
                ledger.add_reads(count, is_scan);
            }
        }
        ledger.balanced()
    }

    /// The time for which `requests` occupy the busiest link; 0 without a bandwidth limit.
    pub(super) fn link_seconds(&self, requests: Requests, counting: Counting) -> f64 {
        if self.trial.rate_mbit <= 0.0 {
            return 0.0;
        }
        self.busiest_seconds(&self.traffic(requests, counting), counting)
    }

    /// The share of the busiest link's time that heartbeats take, if they wait `queue_seconds`
    /// there. Behind a queue of a tenth of the election timeout, the leader sends them less often.
    pub(super) fn heartbeat_share(&self, queue_seconds: f64) -> f64 {
        let timing = Timing::default();
        let election = timing.election().as_secs_f64();
        let interval = if queue_seconds > election / 10.0 {
            queue_seconds.clamp(election / 2.0, election * 2.0)
        } else {
            timing.heartbeat().as_secs_f64()
        };
        let mut ledger = Ledger::new(self, Counting::Prediction);
        ledger.add_heartbeats(1.0 / interval, self.spread.followers);
        self.busiest_seconds(&ledger.balanced(), Counting::Prediction)
    }

    /// The share of the bandwidth that the slowest node of the fastest quorum has; 0 if all nodes
    /// have the same.
    pub(crate) fn needed_rate_share(&self) -> f64 {
        self.quorum_rate_shares().last().copied().unwrap_or(0.0)
    }

    /// The shares of the bandwidth in the fastest quorum, from the highest down; empty if all nodes
    /// have the same.
    fn quorum_rate_shares(&self) -> Vec<f64> {
        if self.trial.node_rate_shares.is_empty() {
            return Vec::new();
        }
        let running = self.trial.running_nodes();
        let mut shares: Vec<f64> = running.map(|node| self.trial.rate_share(node.into())).collect();
        shares.sort_by(|one, other| other.total_cmp(one));
        shares.truncate(self.spread.fewest_awaited + 1);
        shares
    }

    /// The number of requests that wait at the leader together, if the `share` of the clients send
    /// them. The clients of a closed loop are spread over the four hops of a request.
    fn waiting_together(&self, share: f64) -> f64 {
        let clients = if self.trial.offered_ops_per_s > 0.0 { 0 } else { self.trial.sessions() };
        (clients as f64 * share / 4.0).max(1.0)
    }

    fn busiest_seconds(&self, traffic: &Traffic, counting: Counting) -> f64 {
        if self.trial.links == LinkModel::Shared {
            return self.transfer_seconds(traffic.bytes);
        }
        self.node_link_seconds(traffic, counting).flatten().fold(0.0, f64::max)
    }

    /// The time for which `traffic` occupies each node's link, outbound and inbound. A slow
    /// follower that no write awaits falls behind, and so counts with the full bandwidth.
    pub(super) fn node_link_seconds(
        &self,
        traffic: &Traffic,
        counting: Counting,
    ) -> impl Iterator<Item = [f64; 2]> {
        let rate_shares =
            if counting == Counting::Bound { Vec::new() } else { self.quorum_rate_shares() };
        traffic.nodes.iter().enumerate().map(move |(place, node)| {
            let received = if self.trial.links == LinkModel::Egress { 0.0 } else { node.received };
            let rate_share = rate_shares.get(place).unwrap_or(&1.0);
            [node.sent, received].map(|bytes| self.transfer_seconds(bytes) / rate_share)
        })
    }
}

impl<'a> Ledger<'a> {
    fn new(model: &'a CostModel<'a>, counting: Counting) -> Self {
        let nodes = vec![NodeTraffic::default(); model.spread.running()];
        let traffic = Traffic { nodes, bytes: 0.0, datagrams: 0.0 };
        Self { model, counting, traffic, unassigned: NodeTraffic::default(), batch: 1.0 }
    }

    fn add_puts(&mut self, count: f64) {
        let (model, trial) = (self.model, self.model.trial);
        let has_entry_nodes = trial.has_entry_nodes();
        // Writes that wait for admission at the leader travel together.
        self.batch =
            if has_entry_nodes { 1.0 } else { model.waiting_together(model.mix.write_share) };
        let entry = if has_entry_nodes { End::Any } else { LEADER };
        self.add(End::Client, entry, count, 1.0, header::REQUEST);
        self.add(entry, End::Client, count, 0.0, header::RESPONSE);
        for (place, part) in model.spread.parts().enumerate() {
            let (from, to) = match place {
                // The leader gets its share of every value, even where others get less.
                0 if has_entry_nodes => (entry, LEADER),
                _ if has_entry_nodes => (entry, End::Any),
                _ if trial.is_relayed() => (End::Node(place), End::Node(place + 1)),
                _ => (LEADER, End::Node(place + 1)),
            };
            self.add(from, to, count, part, header::VALUE);
        }
        // The leader orders a dispersed value once the followers report that they have its shards.
        let dispersed = count * (1.0 - 1.0 / model.entry_nodes());
        self.add(LEADER, End::Client, dispersed, 0.0, header::RESPONSE);
        for follower in self.followers() {
            self.add(follower, LEADER, count + dispersed, 0.0, header::VALUE_ID);
            self.add(LEADER, follower, dispersed, 0.0, header::VALUE);
        }
    }

    fn add_reads(&mut self, count: f64, is_scan: bool) {
        let (model, trial) = (self.model, self.model.trial);
        self.batch = 1.0;
        let reader = if trial.reads_at_leader() { LEADER } else { End::Any };
        let rows = if is_scan { model.mix.rows_per_scan } else { 1.0 };
        let held = model.held_share();
        if !is_scan && model.has_direct_reads() {
            self.add(End::Client, End::Any, count / held, 0.0, header::REQUEST);
            self.add(End::Any, End::Client, count / held, held, header::RESPONSE + header::VALUE);
        } else {
            let row_headers = if is_scan { rows * header::ROW } else { 0.0 };
            self.add(End::Client, reader, count, 0.0, header::REQUEST);
            self.add(reader, End::Client, count, rows, header::RESPONSE + row_headers);
        }
        // A follower asks the leader for the read index, and N - Q1 followers must confirm that the
        // leader still leads. Reads that wait together share the confirmation and the answer.
        let is_ordered = trial.read_mode != ReadMode::Eventual;
        let at_followers = if is_ordered { count * (1.0 - 1.0 / model.readers()) } else { 0.0 };
        self.add(End::Any, LEADER, at_followers, 0.0, 0.0);
        if trial.read_mode == ReadMode::Linearizable {
            self.batch = model.waiting_together(1.0);
            self.add_heartbeats(count, trial.spare_nodes().unwrap_or(0) as usize);
            self.batch = (self.batch / model.readers()).max(1.0);
        }
        self.add(LEADER, End::Any, at_followers, 0.0, header::VALUE_ID);
        let shards = count * rows * model.fetched_share(self.counting, is_scan) / held;
        self.batch = rows.max(1.0);
        self.add(reader, End::Any, shards, 0.0, header::VALUE_ID);
        self.add(End::Any, reader, shards, held, header::VALUE);
    }

    /// Adds `count` heartbeats to each of so many `followers`, with their replies.
    fn add_heartbeats(&mut self, count: f64, followers: usize) {
        for follower in self.followers().take(followers) {
            self.add(LEADER, follower, count, 0.0, 0.0);
            self.add(follower, LEADER, count, 0.0, 0.0);
        }
    }

    fn followers(&self) -> impl Iterator<Item = End> + use<> {
        (1..self.traffic.nodes.len()).map(End::Node)
    }

    /// Adds `count` messages, each with a payload of so many `values`.
    fn add(&mut self, from: End, to: End, count: f64, values: f64, header_bytes: f64) {
        let is_between_nodes = from != End::Client && to != End::Client;
        let message = Message { values, header_bytes, is_between_nodes, batch: self.batch };
        let wire = self.model.wire(message, self.counting);
        self.traffic.datagrams += count * wire.datagrams;
        for (from, to, bytes) in [(from, to, wire.bytes), (to, from, wire.reverse_bytes)] {
            self.traffic.bytes += count * bytes;
            if let Some(link) = self.link(from) {
                link.sent += count * bytes;
            }
            if let Some(link) = self.link(to) {
                link.received += count * bytes;
            }
        }
    }

    fn link(&mut self, end: End) -> Option<&mut NodeTraffic> {
        match end {
            End::Client => None,
            End::Node(place) => Some(&mut self.traffic.nodes[place]),
            End::Any => Some(&mut self.unassigned),
        }
    }

    fn balanced(mut self) -> Traffic {
        let nodes = &mut self.traffic.nodes;
        let sent = level(nodes.iter().map(|node| node.sent), self.unassigned.sent);
        let received = level(nodes.iter().map(|node| node.received), self.unassigned.received);
        for node in nodes {
            *node =
                NodeTraffic { sent: node.sent.max(sent), received: node.received.max(received) };
        }
        self.traffic
    }
}

/// The level to which `extra` fills the lowest of `loads`.
fn level(loads: impl Iterator<Item = f64>, extra: f64) -> f64 {
    let mut loads: Vec<f64> = loads.collect();
    loads.sort_by(f64::total_cmp);
    let (mut sum, mut level) = (extra, f64::INFINITY);
    for (count, load) in (1..).zip(loads) {
        sum += load;
        level = level.min(sum / f64::from(count));
    }
    level
}
