//! The time that emulated delays and the distances between sites add to a request.

use super::{CostModel, Counting};
use crate::model::trial::sites::Distances;
use distkv_core::transport::TransportConfig;
use distkv_core::types::ReadMode;

impl CostModel<'_> {
    /// The least mean time that delays add to a put and to a get, in seconds.
    pub(super) fn least_round_trips(&self) -> [f64; 2] {
        let (trial, awaited) = (self.trial, self.spread.awaited);
        let is_confirmed = trial.read_mode == ReadMode::Linearizable && trial.tolerated() > Some(0);
        // A put at a follower takes a round trip more, or half of one if no third node must answer.
        // The leader answers sooner, and so may get more than its part of the puts.
        let (nodes, longer) = (self.entry_nodes(), if awaited > 1 { 2.0 } else { 1.5 });
        let put_trips = nodes / (1.0 + (nodes - 1.0) / longer);
        let trip_ms =
            if awaited > 0 { 2.0 * (trial.delay_ms - trial.jitter_ms).max(0.0) } else { 0.0 };
        let [put_ms, get_ms] = self.least_distances_ms().unwrap_or_default();
        [put_trips * trip_ms + put_ms, f64::from(u8::from(is_confirmed)) * trip_ms + get_ms]
            .map(|ms| 1e-3 * (2.0 * trial.client_delay_ms + ms))
    }

    /// The same if all nodes that may serve a request get equally many.
    pub(super) fn usual_round_trips(&self) -> [f64; 2] {
        let [put, get] = self.least_round_trips();
        let routed_ms = if self.trial.has_entry_nodes() {
            self.entered_put_ms()
        } else if self.trial.is_relayed() {
            self.relayed_put_ms()
        } else {
            0.0
        };
        let routed = 1e-3 * (2.0 * self.trial.client_delay_ms + routed_ms);
        [put.max(routed), get + 1e-3 * (self.further_get_ms() + self.second_step_ms())]
    }

    /// The least that sites and the delays of single nodes add to a put and to a get.
    fn least_distances_ms(&self) -> Option<[f64; 2]> {
        let (trial, all) = (self.trial, self.distances.as_ref()?);
        let leader = trial.leader();
        let is_confirmed = trial.read_mode == ReadMode::Linearizable;
        let confirmers = if is_confirmed { trial.spare_nodes() } else { None };
        let confirmed = all.to_nearest(leader, confirmers.unwrap_or(0) as usize);
        let get_at = |node: u8| match trial.read_mode {
            ReadMode::Eventual => all.to_clients(node),
            ReadMode::Linearizable | ReadMode::Lease => {
                all.to_clients(node) + all.between(node, leader) + confirmed
            }
        };
        let readers = (0..trial.nodes).filter(|node| *node == leader || !trial.reads_at_leader());
        let get = readers.map(get_at).reduce(f64::min)?;
        Some([all.to_clients(leader) + all.to_nearest(leader, self.spread.fewest_awaited), get])
    }

    /// The mean time of a put at any node. Its shards travel from its entry node to the holders,
    /// whose reports go to the leader. That has the put accepted, and answers the client.
    fn entered_put_ms(&self) -> f64 {
        let (leader, awaited) = (self.trial.leader(), self.spread.fewest_awaited);
        let running: Vec<u8> = self.trial.running_nodes().collect();
        let nth = |times: &dyn Fn(u8) -> f64| {
            let mut times: Vec<f64> = running.iter().map(|node| times(*node)).collect();
            times.sort_by(f64::total_cmp);
            times.get(awaited).copied().unwrap_or(0.0)
        };
        let accepted = nth(&|node| 2.0 * self.one_way_ms(leader, node));
        let through = |entry: &u8| {
            let reported = |node| self.one_way_ms(*entry, node) + self.one_way_ms(node, leader);
            let reported = if *entry == leader { 0.0 } else { nth(&reported) };
            f64::midpoint(self.to_clients_ms(*entry), self.to_clients_ms(leader))
                + reported
                + accepted
        };
        running.iter().map(through).sum::<f64>() / running.len() as f64
    }

    /// The time of a put along a chain that passes the nearest followers first.
    fn relayed_put_ms(&self) -> f64 {
        let leader = self.trial.leader();
        let mut route: Vec<u8> = self.trial.running_nodes().filter(|id| *id != leader).collect();
        route.sort_by(|one, other| {
            self.one_way_ms(leader, *one).total_cmp(&self.one_way_ms(leader, *other))
        });
        route.truncate(self.spread.awaited);
        route.insert(0, leader);
        route.push(leader);
        let hops = route.array_windows().map(|[from, to]| self.one_way_ms(*from, *to));
        self.to_clients_ms(leader) + hops.sum::<f64>()
    }

    /// The mean time in which the client of a direct read reaches the nearest further holders. Such
    /// reads fill no cache, so nearly all take this step.
    fn second_step_ms(&self) -> f64 {
        if !self.has_direct_reads() {
            return 0.0;
        }
        let Ok(code) = self.trial.parsed_code() else { return 0.0 };
        let running = self.trial.running_nodes();
        let mut holders_ms: Vec<f64> = running.map(|node| self.to_clients_ms(node)).collect();
        holders_ms.sort_by(f64::total_cmp);
        2.0 * self.trial.client_delay_ms + holders_ms.get(usize::from(code.k()) - 1).unwrap_or(&0.0)
    }

    /// What a get usually waits for beyond the least. A follower must ask the leader before it
    /// answers a linearizable one. Shards are gathered during that wait, and so delay only the
    /// other modes.
    fn further_get_ms(&self) -> f64 {
        let trial = self.trial;
        let asked = (1.0 - 1.0 / self.readers()) * 2.0 * trial.delay_ms;
        let givers = trial.parsed_code().map_or(0, |code| usize::from(code.k()) - 1);
        let to_givers = |all: &Distances<'_>| all.to_nearest(trial.leader(), givers);
        let gather_ms = 2.0 * trial.delay_ms + self.distances.as_ref().map_or(0.0, to_givers);
        if trial.read_mode == ReadMode::Linearizable {
            asked
        } else if gather_ms > 0.0 && self.fetched_share(Counting::Prediction, false) > 0.0 {
            self.miss_share(Counting::Prediction, false) * gather_ms
        } else {
            0.0
        }
    }

    /// The most bytes of values per second that the windows between the generators and the nodes
    /// carry in one direction, for puts or else for gets.
    pub(crate) fn client_window_rate(&self, is_put: bool) -> f64 {
        let trial = self.trial;
        let is_spread = if is_put { trial.has_entry_nodes() } else { !trial.reads_at_leader() };
        let nodes = (0..trial.nodes).filter(|node| is_spread || *node == trial.leader());
        let per_ms: f64 =
            nodes.map(|node| 1.0 / (2.0 * trial.client_delay_ms + self.to_clients_ms(node))).sum();
        let window_bytes = match trial.max_window_bytes {
            0 => TransportConfig::default().max_window_bytes as u64,
            bytes => bytes,
        };
        1e3 * per_ms * window_bytes as f64 * f64::from(trial.generators)
    }

    /// The fewest followers that can hold up a put together.
    pub(crate) const fn blocking_followers(&self) -> usize {
        (self.spread.followers + 1).saturating_sub(self.spread.fewest_awaited)
    }

    /// True if some nodes are farther from the leader than others.
    pub(crate) const fn has_distances(&self) -> bool {
        self.distances.is_some()
    }

    fn one_way_ms(&self, from: u8, to: u8) -> f64 {
        let far_ms = self.distances.as_ref().map_or(0.0, |all| all.between(from, to));
        if from == to { 0.0 } else { self.trial.delay_ms + far_ms / 2.0 }
    }

    /// The round trip between the sites of the clients and of `node`.
    fn to_clients_ms(&self, node: u8) -> f64 {
        self.distances.as_ref().map_or(0.0, |all| all.to_clients(node))
    }
}
