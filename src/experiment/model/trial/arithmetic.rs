//! What a trial can reach at best, by its policy, its links and its failed nodes.
//!
//! This one model gives the theoretical lines of figures, the marks on points, and the expected times.
//! It counts only payload and added delays, and never asks the store's policies, which it judges.

use super::Parameters;
use distkv_bench::{LengthDistribution, nearest_count};
use distkv_core::config::{NamedPolicy, Policy, Quorums};
use distkv_core::netem::LinkModel;
use distkv_core::transport::TransportConfig;
use distkv_core::types::{Code, ReadFrom, ReadMode, WriteTo};

/// How a leader spreads a value if it sends the least that its policy allows.
struct Spread {
    /// The part of the value that each awaited follower gets, and the sum of all followers' parts.
    share: f64,
    sent: f64,
    /// The followers that run, and those that must answer.
    followers: f64,
    awaited: f64,
    /// The fewest that must answer, if the policy may send them more.
    fewest_awaited: f64,
}

impl Parameters {
    /// The least bytes that nodes send each other for a byte that is put.
    pub fn least_spread_bytes(&self) -> Option<f64> {
        self.spread().map(|spread| spread.sent)
    }

    /// The least bytes that the leader sends for a byte that is put, if it takes its part of the puts.
    pub fn least_leader_bytes(&self) -> Option<f64> {
        let all = self.least_spread_bytes()?;
        Some(if self.is_relayed() { all.min(1.0) } else { all } / self.entry_nodes())
    }

    /// The least bytes that all followers together receive for a byte that is put, also from clients.
    pub(crate) fn least_follower_bytes(&self) -> Option<f64> {
        let (Spread { share, sent, .. }, entries) = (self.spread()?, self.entry_nodes());
        let of_leader = ((1.0 + sent) / entries).max(share);
        Some(if entries > 1.0 { 1.0 + sent - of_leader } else { sent })
    }

    /// True if every node takes puts, and sends their shards.
    pub fn has_entry_nodes(&self) -> bool {
        let is_long = self.value_bytes >= WriteTo::LEAST_BYTES as u64 || !self.has_one_length();
        self.write_to == WriteTo::Any && is_long && !self.leader_copy
    }

    /// True if clients fetch the shards of the values themselves.
    fn has_direct_reads(&self) -> bool {
        let is_long = self.value_bytes >= ReadFrom::LEAST_BYTES.into() || !self.has_one_length();
        let is_coded = self.parsed_code().is_ok_and(|code| code.k() > 1);
        let is_cut = is_coded && self.spread().is_some_and(|spread| spread.share < 1.0);
        self.read_from == ReadFrom::Shards && is_long && is_cut
    }

    /// The reason why the parameter `key` cannot change this load on our nodes, although it applies
    /// to it.
    pub(crate) fn idleness(&self, key: &str) -> Option<&'static str> {
        let Spread { share, .. } = self.spread().filter(|_| self.has_load())?;
        let shares = self.named_workload().map(|workload| workload.proportions);
        // Updates of a YCSB record may read it first.
        let has_reads = shares.is_some() || self.read_share > 0.0;
        let is_copied =
            share >= 1.0 && self.policy == Policy::Hybrid.name() && self.failed_nodes == 0;
        let is_direct = self.read_from == ReadFrom::Shards;
        Some(match key {
            "write_to" if self.put_share() <= 0.0 => "the workload has no writes",
            "write_to" if self.leader_copy => "with leader_copy, all writes go to the leader",
            "write_to" if !self.has_entry_nodes() => "values below 4 KiB all go to the leader",
            "read_from" | "read_mode" if !has_reads => "the workload has no reads",
            "read_from" if is_direct && !self.has_direct_reads() => {
                "replicated values and values below 4 KiB use any-node reads"
            }
            "read_from" if !is_direct && self.read_mode == ReadMode::Eventual => {
                "eventual reads go to any node anyway"
            }
            "backend" if is_copied => "hybrid replicates values below 4 KiB",
            _ => return None,
        })
    }

    /// The number of nodes that take puts.
    fn entry_nodes(&self) -> f64 {
        self.spread()
            .filter(|_| self.has_entry_nodes())
            .map_or(1.0, |spread| spread.followers + 1.0)
    }

    /// The most operations per second that the links allow; None if nothing limits them.
    pub fn link_ops_per_s(&self) -> Option<f64> {
        let puts = self.put_share();
        let seconds = self.link_seconds(puts, 1.0 - puts);
        (seconds > 0.0).then(|| 1.0 / seconds)
    }

    /// The most puts per second that the links allow a store which spreads each value over some of its
    /// nodes, with `code`, and takes puts at all of them; None without a rate.
    pub fn spread_puts_per_s(&self, code: Code) -> Option<f64> {
        // Each put comes in once, and its other holders get a share each.
        let received = 1.0 + f64::from(code.n() - 1) / f64::from(code.k());
        (self.rate_mbit > 0.0).then(|| f64::from(self.nodes) / received / self.value_seconds())
    }

    /// The lowest mean latency of a put, or else of a get; None if the links add none.
    pub fn least_latency_ms(&self, is_put: bool) -> Option<f64> {
        let puts = f64::from(u8::from(is_put));
        let first_read =
            if is_put && self.updates_read_first() { self.unqueued_seconds(false)? } else { 0.0 };
        let alone = first_read + self.unqueued_seconds(is_put)?;
        // By Little's law, the clients of a closed loop wait for each other's bytes.
        let is_queue = self.offered_ops_per_s <= 0.0 && (self.put_share() - puts).abs() < 1e-9;
        let queued = if is_queue { f64::from(self.clients) } else { 0.0 };
        Some(1e3 * alone.max(queued * self.link_seconds(puts, 1.0 - puts))).filter(|ms| *ms > 0.0)
    }

    /// The least time of a plain put, or else of a get, on idle links.
    fn unqueued_seconds(&self, is_put: bool) -> Option<f64> {
        let (Spread { share, awaited, .. }, puts) = (self.spread()?, f64::from(u8::from(is_put)));
        let incoming = f64::from(u8::from(self.links != LinkModel::Egress));
        let values = if is_put {
            incoming + awaited * share
        } else if self.has_direct_reads() && self.links != LinkModel::Shared {
            // The shards of the second step travel side by side, and the first may bring none if
            // the decoder is slow.
            share * if self.backend == "reed-solomon-simd" { 1.0 } else { 2.0 }
        } else {
            1.0 + incoming * self.fetched_share()
        };
        Some(values * self.value_seconds() + self.round_trip_seconds(puts))
    }

    /// The least time that so many writes and reads of the workload take, by the rates and the delays.
    pub(crate) fn least_seconds(&self, puts: f64, gets: f64) -> f64 {
        self.least_request_seconds(puts, gets + puts * self.reads_per_write())
    }

    /// The same for plain puts and gets.
    pub(crate) fn least_request_seconds(&self, puts: f64, gets: f64) -> f64 {
        let waited = (puts + gets) * self.round_trip_seconds(puts / (puts + gets).max(1e-9));
        self.request_seconds(puts, gets).max(waited / self.sessions() as f64)
    }

    /// The time for which so many writes and reads of the workload occupy the busiest link.
    pub(crate) fn link_seconds(&self, writes: f64, reads: f64) -> f64 {
        self.request_seconds(writes, reads + writes * self.reads_per_write())
    }

    /// The same for plain puts and gets.
    pub(crate) fn request_seconds(&self, puts: f64, gets: f64) -> f64 {
        let Some(Spread { share, sent, followers, .. }) = self.spread() else { return 0.0 };
        let (spread, fetched) = (puts * sent, gets * self.fetched_share());
        let values = if self.links == LinkModel::Shared {
            puts + spread + gets + fetched
        } else {
            let from_leader = if self.is_relayed() { spread.min(puts) } else { spread };
            let nodes = followers + 1.0;
            let (sent, received) = match self.reads_at_leader() {
                // Puts may avoid the leader, but its reads cannot.
                at_leader if self.has_entry_nodes() => {
                    let own = f64::from(u8::from(at_leader));
                    let mean = |all: f64, of_reads: f64| (all / nodes).max(own * of_reads);
                    // The leader gets its share of every value, even where others get less.
                    let received = mean(puts + spread + fetched, fetched).max(puts * share);
                    (mean(spread + gets + fetched, gets), received)
                }
                true => (from_leader + gets, puts + fetched),
                false => (from_leader.max((spread + gets + fetched) / nodes), puts),
            };
            if self.links == LinkModel::Egress { sent } else { sent.max(received) }
        };
        values * self.value_seconds()
    }

    /// The mean time that delays add to an operation, if this share of them are puts.
    pub(crate) fn round_trip_seconds(&self, puts: f64) -> f64 {
        let Some(Spread { awaited, .. }) = self.spread() else { return 0.0 };
        let is_confirmed = self.read_mode == ReadMode::Linearizable && self.tolerated() > Some(0);
        // A put at a follower takes a round trip more, or half of one if no third node must answer.
        // The leader answers sooner, and so may get more than its part of the puts.
        let (nodes, longer) = (self.entry_nodes(), if awaited > 1.0 { 2.0 } else { 1.5 });
        let further = puts * (nodes / (1.0 + (nodes - 1.0) / longer) - 1.0);
        let trips = (if is_confirmed { 1.0 } else { puts } + further) * awaited.min(1.0);
        let [put_ms, get_ms] = self.distance_ms().unwrap_or_default();
        2e-3 * (self.client_delay_ms + trips * (self.delay_ms - self.jitter_ms).max(0.0))
            + 1e-3 * (puts * put_ms + (1.0 - puts) * get_ms)
    }

    /// The lowest latency that the round trips allow a put, or else a get.
    pub fn least_round_trips_ms(&self, is_put: bool) -> f64 {
        let first_read =
            if is_put && self.updates_read_first() { self.round_trip_seconds(0.0) } else { 0.0 };
        1e3 * (first_read + self.round_trip_seconds(f64::from(u8::from(is_put))))
    }

    /// The mean time that delays add to an operation if all nodes that may take it have equal parts.
    pub(crate) fn usual_round_trip_seconds(&self, puts: f64) -> f64 {
        let [put, get] = [1.0, 0.0].map(|puts| self.round_trip_seconds(puts));
        let gets = 1.0 - puts * (1.0 - self.reads_per_write());
        puts * put.max(self.entered_put_seconds())
            + gets * (get + self.further_get_seconds() + self.second_step_seconds())
    }

    /// The mean time of a put at any node; 0 without these. Its shards travel from its entry node to
    /// the holders, whose reports go to the leader. That has the put accepted, and answers the client.
    fn entered_put_seconds(&self) -> f64 {
        let known = self.distances().zip(self.spread()).filter(|_| self.has_entry_nodes());
        let Some((all, spread)) = known else { return 0.0 };
        let awaited = usize::try_from(nearest_count(spread.fewest_awaited)).unwrap_or(0);
        let leader = self.leader();
        let through = |entry: u8| {
            let reported =
                |holder| (all.between(entry, holder) + all.between(holder, leader)) / 2.0;
            let mut reports = Vec::from_iter((0..self.nodes).map(reported));
            reports.sort_by(f64::total_cmp);
            let reported =
                if entry == leader { 0.0 } else { *reports.get(awaited).unwrap_or(&0.0) };
            let of_client = f64::midpoint(all.to_clients(entry), all.to_clients(leader));
            of_client + reported + all.to_nearest(leader, awaited)
        };
        1e-3 * (0..self.nodes).map(through).sum::<f64>() / f64::from(self.nodes)
    }

    /// The mean time in which the client of a direct read reaches the nearest further holders. Such
    /// reads fill no cache, so nearly all take this step.
    fn second_step_seconds(&self) -> f64 {
        let Some(code) = self.parsed_code().ok().filter(|_| self.has_direct_reads()) else {
            return 0.0;
        };
        let site_ms = |node| self.distances().map_or(0.0, |all| all.to_clients(node));
        let mut holders_ms = Vec::from_iter((0..self.nodes).map(site_ms));
        holders_ms.sort_by(f64::total_cmp);
        let far_ms = holders_ms.get(usize::from(code.k()) - 1).unwrap_or(&0.0);
        1e-3 * (2.0 * self.client_delay_ms + far_ms)
    }

    /// What a get usually waits for beyond the least. A follower must ask the leader before it answers
    /// a linearizable one. Shards are gathered during that wait, and so delay only the other modes.
    fn further_get_seconds(&self) -> f64 {
        if self.read_mode == ReadMode::Linearizable {
            let at_followers =
                if self.reads_at_leader() { 0.0 } else { 1.0 - 1.0 / f64::from(self.nodes) };
            return at_followers * 2e-3 * self.delay_ms;
        }
        let givers = self.parsed_code().map_or(0, |code| usize::from(code.k()) - 1);
        let far_ms = self.distances().map_or(0.0, |all| all.to_nearest(self.leader(), givers));
        let gathered = if self.fetched_share() > 0.0 { self.gathered_share() } else { 0.0 };
        gathered * 1e-3 * (2.0 * self.delay_ms + far_ms)
    }

    /// The most bytes a second of values that the windows between the generators and the nodes carry
    /// in one direction, for puts or else for gets.
    pub(crate) fn client_window_rate(&self, is_put: bool) -> f64 {
        let is_spread = if is_put { self.has_entry_nodes() } else { !self.reads_at_leader() };
        let nodes = (0..self.nodes).filter(|node| is_spread || *node == self.leader());
        let site_ms = |node| self.distances().map_or(0.0, |all| all.to_clients(node));
        let per_ms: f64 =
            nodes.map(|node| 1.0 / (2.0 * self.client_delay_ms + site_ms(node))).sum();
        let window_bytes = match self.max_window_bytes {
            0 => TransportConfig::default().max_window_bytes as u64,
            bytes => bytes,
        };
        1e3 * per_ms * window_bytes as f64 * f64::from(self.generators)
    }

    /// The fewest followers that can hold up a put together; None unless some are farther than others.
    pub(crate) fn blocking_followers(&self) -> Option<usize> {
        let Spread { followers, fewest_awaited, .. } = self.distances().and(self.spread())?;
        usize::try_from(nearest_count(followers - fewest_awaited + 1.0)).ok()
    }

    /// The least that sites and the delays of single nodes add to a put and to a get.
    fn distance_ms(&self) -> Option<[f64; 2]> {
        let (all, leader) = (self.distances()?, self.leader());
        let awaited = usize::try_from(nearest_count(self.spread()?.fewest_awaited)).ok()?;
        let confirmers = self.spare_nodes().filter(|_| self.read_mode == ReadMode::Linearizable);
        let confirmed = all.to_nearest(leader, confirmers.unwrap_or(0) as usize);
        let get_at = |node: u8| match self.read_mode {
            ReadMode::Eventual => all.to_clients(node),
            ReadMode::Linearizable | ReadMode::Lease => {
                all.to_clients(node) + all.between(node, leader) + confirmed
            }
        };
        let readers = (0..self.nodes).filter(|node| *node == leader || !self.reads_at_leader());
        let get = readers.map(get_at).reduce(f64::min)?;
        Some([all.to_clients(leader) + all.to_nearest(leader, awaited), get])
    }

    /// The nodes that may be lost at any moment without an acknowledged value, which are N - Q1.
    pub fn spare_nodes(&self) -> Option<u32> {
        let family = self.policy.parse::<NamedPolicy>().ok()?.family();
        let quorums = Quorums::of(family, self.parsed_code().ok()?, self.nodes.into());
        quorums.nodes.checked_sub(quorums.prepare)
    }

    /// The share of the operations that write.
    pub(crate) fn put_share(&self) -> f64 {
        let Some(shares) = self.named_workload().map(|workload| workload.proportions) else {
            return 1.0 - self.read_share;
        };
        let puts = shares.update + shares.insert + shares.read_modify_write;
        puts / (puts + shares.read + shares.scan)
    }

    /// True if the workload has updates that read their record before they write it, as YCSB's do.
    pub fn updates_read_first(&self) -> bool {
        self.trace.is_none()
            && self.named_workload().is_some_and(|workload| {
                workload.proportions.update > 0.0 && workload.update_reads_first()
            })
    }

    /// The mean number of reads that a write makes first.
    pub(crate) fn reads_per_write(&self) -> f64 {
        let Some(workload) = self.named_workload().filter(|_| self.trace.is_none()) else {
            return 0.0;
        };
        let shares = workload.proportions;
        let updates = shares.update + shares.read_modify_write;
        let of_updates = if workload.update_reads_first() { updates } else { 0.0 };
        let writes = updates + shares.insert;
        if writes > 0.0 { (of_updates + shares.read_modify_write) / writes } else { 0.0 }
    }

    /// True if the model holds for a whole run: its conditions stay, and its values have one size.
    pub(crate) fn has_bound(&self) -> bool {
        self.faults.is_empty() && self.has_one_length()
    }

    pub(crate) fn has_one_length(&self) -> bool {
        let lengths = self.named_workload().map(|workload| workload.field_length_distribution);
        self.trace.is_none() && lengths.is_none_or(|length| length == LengthDistribution::Constant)
    }

    pub(super) fn reads_at_leader(&self) -> bool {
        self.read_mode != ReadMode::Eventual && self.read_from == ReadFrom::Leader
    }

    /// True if followers pass the values on, so that the leader sends each once.
    pub fn is_relayed(&self) -> bool {
        self.policy.parse().is_ok_and(NamedPolicy::is_relayed)
    }

    /// True if the policy chooses the number of shards by what it measures.
    pub(crate) fn adapts_shards(&self) -> bool {
        self.policy.parse().is_ok_and(|policy: NamedPolicy| policy.family().is_adaptive())
    }

    /// The time of one value on a link; 0 without a limit.
    fn value_seconds(&self) -> f64 {
        if self.rate_mbit > 0.0 { self.value_bytes as f64 / (self.rate_mbit * 125e3) } else { 0.0 }
    }

    /// The part of a value that a read fetches from other nodes, on average and at least. Adaptive
    /// policies and failures may leave a node with more than one shard.
    fn fetched_share(&self) -> f64 {
        if self.has_direct_reads() {
            return 0.0;
        }
        let may_hold = self.leader_copy || self.failed_nodes > 0 || self.adapts_shards();
        let missing = self.spread().filter(|_| !may_hold).map_or(0.0, |spread| 1.0 - spread.share);
        missing * self.gathered_share()
    }

    /// The least share of the reads that find their value neither in a node's cache nor on its way
    /// there. With popular keys, a small cache may serve nearly all.
    fn gathered_share(&self) -> f64 {
        if self.cache_bytes == 0 {
            return 1.0;
        }
        if self.distribution != "uniform" || !self.has_one_length() {
            return 0.0;
        }
        let readers = if self.reads_at_leader() { 1.0 } else { f64::from(self.nodes) };
        let cached = self.cache_bytes as f64 / self.value_bytes as f64;
        let under_way = self.sessions() as f64 / readers;
        (1.0 - (cached + under_way) / self.records.max(1) as f64).max(0.0)
    }

    /// None for another store, and for a cluster that cannot serve.
    fn spread(&self) -> Option<Spread> {
        let policy = self.policy.parse::<NamedPolicy>().ok().filter(|_| self.measures_distkv())?;
        let code = self.parsed_code().ok()?;
        let quorums = Quorums::of(policy.family(), code, self.nodes.into());
        let absent = if self.failed_nodes_return { 0 } else { u32::from(self.failed_nodes) };
        let running =
            quorums.nodes.checked_sub(absent).filter(|count| *count >= quorums.working)?;
        let [k, running, spare] =
            [code.k().into(), running, quorums.nodes - quorums.prepare].map(f64::from);
        // So many holders of a value must suffice when all further failures have happened.
        let holders = (running - spare).min(k);
        let (share, holders) = match policy.family() {
            // No policy can send less than this.
            family if policy != family.into() => (1.0 / holders, holders),
            Policy::Craft if holders < k => (1.0, 1.0),
            Policy::Hybrid if self.value_bytes < HYBRID_BYTES && self.has_bound() => (1.0, 1.0),
            Policy::Hybrid | Policy::Crossword => ((k + 1.0 - holders) / k, holders),
            Policy::Replicate | Policy::RsPaxos | Policy::Craft => (1.0 / k, k),
        };
        let awaited = spare + holders - 1.0;
        let may_copy = policy.family().is_adaptive() || self.has_registered_policy();
        let fewest_awaited = if may_copy { spare } else { awaited };
        let followers = running - 1.0;
        // Under `craft`, the followers beyond a quorum get one shard even if the others get copies.
        let is_craft = policy == Policy::Craft.into();
        let sent =
            if is_craft { awaited * share + (followers - awaited) / k } else { followers * share };
        Some(Spread { share, sent, followers, awaited, fewest_awaited })
    }
}

/// In the clusters of trials, `hybrid` copies shorter values.
const HYBRID_BYTES: u64 = 4096;

#[cfg(test)]
mod tests {
    use super::*;

    /// One value takes a second on the links of this trial.
    fn trial(lines: &str) -> Parameters {
        let mut trial: Parameters = toml::from_str(&lines.replace(", ", "\n")).unwrap();
        (trial.value_bytes, trial.rate_mbit, trial.clients) = (125_000, 1.0, 1);
        trial.normalise();
        trial
    }

    #[test]
    fn the_least_latency_is_that_of_the_nearest_nodes_that_suffice() {
        // From east-us, the followers are 0, 33, 33 and 85 ms away.
        let three = "sites = 'east-us,central-us,west-europe'";
        for (lines, put_and_get) in [
            (format!("{three}, policy = 'replicate'"), [33.0, 33.0]),
            (format!("{three}, policy = 'hybrid', read_mode = 'lease'"), [33.0, 0.0]),
            (format!("{three}, delay_ms = 1"), [87.0, 35.0]),
            (format!("{three}, code = '2+3', client_site = 'west-us'"), [106.0, 106.0]),
            (format!("{three}, leader_site = 'west-europe'"), [197.0, 170.0]),
            (format!("{three}, client_site = 'west-us', read_mode = 'eventual'"), [158.0, 42.0]),
            ("node_delays_ms = [0,0,6,6,43]".to_owned(), [86.0, 12.0]),
        ] {
            let least = [true, false].map(|is_put| trial(&lines).least_round_trips_ms(is_put));
            assert_eq!(least.map(f64::round), put_and_get, "{lines}");
        }
    }

    #[test]
    fn the_bound_of_an_update_or_a_read_modify_write_counts_its_read() {
        // The leader sends four copies of each write, and answers every operation's read.
        for (letter, values) in [("a", 3.0), ("f", 3.5), ("b", 1.2), ("c", 1.0), ("d", 1.15)] {
            let trial = trial(&format!("policy = 'replicate', workload = '{letter}'"));
            let seconds = values * trial.value_seconds();
            assert!((trial.link_ops_per_s().unwrap() * seconds - 1.0).abs() < 1e-9, "{letter}");
            assert_eq!(trial.updates_read_first(), ["a", "b"].contains(&letter));
        }
        let far = trial("policy = 'replicate', workload = 'a', delay_ms = 10");
        assert_eq!(
            [true, false].map(|is_put| far.least_round_trips_ms(is_put).round()),
            [40.0, 20.0]
        );
    }

    #[test]
    fn the_bound_follows_policy_links_and_failed_nodes() {
        for (lines, seconds) in [
            ("policy = 'replicate'", 4.0),
            ("policy = 'replicate', failed_nodes = 2", 2.0),
            ("policy = 'replicate', links = 'shared'", 5.0),
            ("code = '2+3', links = 'shared'", 3.0),
            ("code = '2+3', links = 'shared', read_share = 1, cache_bytes = 0", 1.5),
            ("failed_nodes = 1", 7.0 / 3.0),
            ("failed_nodes = 2", 2.0),
            ("failed_nodes = 1, write_to = 'any', links = 'duplex'", 1.0),
            ("failed_nodes = 1, failed_nodes_return = true", 4.0 / 3.0),
            ("policy = 'hybrid', failed_nodes = 1", 2.0),
            ("policy = 'flexraft', failed_nodes = 1", 1.5),
            ("code = '5+0', links = 'duplex'", 1.0),
            ("write_to = 'any', links = 'duplex'", 7.0 / 15.0),
            ("write_to = 'any', links = 'duplex', nodes = 9, code = '6+3'", 7.0 / 27.0),
            ("write_to = 'any', links = 'duplex', policy = 'replicate'", 1.0),
            ("write_to = 'any', links = 'duplex', leader_copy = true", 4.0 / 3.0),
            ("write_to = 'any', links = 'shared'", 7.0 / 3.0),
            ("read_mode = 'eventual', read_share = 1", 0.2),
            ("read_from = 'any', read_share = 1, cache_bytes = 0", 1.0 / 3.0),
            ("read_from = 'shards', read_share = 1, cache_bytes = 0", 0.2),
        ] {
            assert!(
                (trial(lines).link_ops_per_s().unwrap() * seconds - 1.0).abs() < 1e-9,
                "{lines}"
            );
        }
        assert_eq!(trial("policy = 'rs-paxos', failed_nodes = 2").link_ops_per_s(), None);
        let alone = trial("links = 'duplex', delay_ms = 10").least_latency_ms(true).unwrap();
        assert!((alone - (1000.0 + 4000.0 / 3.0 + 20.0)).abs() < 1e-6, "{alone}");
    }
}
