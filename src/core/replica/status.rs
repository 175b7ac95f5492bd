//! The status of a replica.

use super::{CodingTimes, Replica, StageTimes, Stopwatch};
use crate::config::{Configuration, Seat};
use crate::kv::{
    ChangeStatus, Doubt, MemberStatus, NodeStatus, PeerStatus, Role, SealStatus, Standing,
};
use crate::paxos::{self, RoleName};
use crate::resources::{IN_FLIGHT_WAIT_NANOS, WINDOW_WAIT_NANOS};
use crate::time::{Duration, Instant};
use crate::transport::TransportStats;
use crate::types::{Ballot, NodeId, Slot, Writer};

/// A counter since the node's start: its name, its value, and its help text at `/metrics`, where
/// counters without such a text are left out.
pub type Counter = (&'static str, u64, &'static str);

/// The counter of requests for shards that went to another node because the first was late.
pub const LATE_SHARD_REQUESTS: &str = "late_shard_requests";

impl Replica {
    /// The id of the node.
    #[must_use]
    pub const fn node(&self) -> NodeId {
        self.config.node
    }

    /// Counters of the transport.
    #[must_use]
    pub fn transport_stats(&self) -> TransportStats {
        self.transport.stats()
    }

    /// The addresses of the nodes that this one knows as members.
    #[must_use]
    pub fn member_addresses(&self) -> &[std::net::SocketAddr] {
        self.transport.expected()
    }

    /// True if many client processes are connected.
    #[must_use]
    pub fn has_crowd(&self) -> bool {
        self.transport.has_crowd()
    }

    /// True if a part of a message has arrived, and its rest has not.
    pub(crate) const fn is_receiving(&self) -> bool {
        self.transport.has_partials()
    }

    /// True if the path to some member is long.
    pub(crate) fn has_far_member(&self) -> bool {
        self.paxos.health().links.has_far_member()
    }

    /// Hits and misses of the cache of decoded values.
    #[must_use]
    pub const fn cache_counts(&self) -> (u64, u64) {
        self.cache.counts()
    }

    /// Begins to measure the stages of writes, by `stopwatch` and the driver's `now`.
    pub fn measure_stages(&mut self, stopwatch: Stopwatch) {
        self.stages.stopwatch = Some(stopwatch);
        self.paxos.set_stopwatch(stopwatch);
    }

    /// Sums of the stages of all writes that this node answered; zero unless they are measured.
    #[must_use]
    pub const fn stage_times(&self) -> StageTimes {
        self.stages.times()
    }

    /// Work of the coders. Its times are zero unless stages are measured.
    #[must_use]
    pub const fn coding_times(&self) -> CodingTimes {
        self.paxos.coding_times()
    }

    /// The counters in trial results, in figures as `NAME_per_op`, and at `/metrics`. Those of
    /// stages and decoding are missing unless stages are measured; their times are in nanoseconds.
    #[must_use]
    pub fn counters(&self) -> Vec<Counter> {
        let (cache_hits, cache_misses) = self.cache_counts();
        let garbage = self.transport_stats().garbage_datagrams;
        let storage = self.storage_status();
        let nanos = |time: Duration| time.as_nanos().try_into().unwrap_or(u64::MAX);
        let mut all = vec![
            ("elections_won", self.elections_won(), "Elections won."),
            ("campaigns", self.paxos.campaigns(), "Elections started."),
            ("garbage_datagrams", garbage, "Malformed datagrams received."),
            ("repaired_values", storage.repaired_count, "Values whose shards were repaired."),
            ("reclaimed_slots", storage.reclaimed_count, ""),
            (LATE_SHARD_REQUESTS, self.paxos.late_request_count(), ""),
            (WINDOW_WAIT_NANOS, nanos(self.transport.window_wait()), ""),
            (IN_FLIGHT_WAIT_NANOS, nanos(self.waited), ""),
            ("entered_puts", self.entry.taken_count, "Any-node writes accepted by this node."),
            (
                "returned_puts",
                self.entry.returned_count,
                "Any-node writes that fell back to the leader.",
            ),
            ("served_shards", self.reads.of_shards.served_count, "Shards sent in direct reads."),
            ("recalled_values", self.paxos.spreading().recalled_count(), ""),
            ("cache_hits", cache_hits, ""),
            ("cache_misses", cache_misses, ""),
        ];
        if self.stages.stopwatch.is_some() {
            let (stages, coding) = (self.stage_times(), self.coding_times());
            all.extend([
                ("stage_queue", stages.queue_nanos, ""),
                ("stage_encode", stages.encode_nanos, ""),
                ("stage_wire", stages.wire_nanos, ""),
                ("stage_sync", stages.sync_nanos, ""),
                ("stage_quorum", stages.quorum_nanos, ""),
                ("stage_apply", stages.apply_nanos, ""),
                ("stage_writes", stages.writes, ""),
                ("decodes", coding.decodes, ""),
                ("stage_decode", coding.decode_nanos, ""),
            ]);
        }
        all
    }

    /// True while a peer fetches this node's index snapshot. No new one is taken meanwhile.
    #[must_use]
    pub fn is_serving_index(&self, now: Instant) -> bool {
        self.paxos.is_serving_index(now)
    }

    /// Number of elections that this node has won since its start.
    #[must_use]
    pub fn elections_won(&self) -> u64 {
        self.paxos.elections_won()
    }

    /// The last applied slot, and a digest of everything applied (slots, commands, results). The
    /// digest is equal on all nodes that have applied the same slots.
    #[must_use]
    pub const fn state_digest(&self) -> (Slot, u64) {
        (self.state.applied(), self.state.digest())
    }

    /// The encoded state, equal on all nodes that have applied the same slots.
    #[must_use]
    pub fn state_snapshot(&self) -> Vec<u8> {
        let mut to = Writer::new();
        self.state.write_snapshot(&mut to);
        to.finish().concat()
    }

    /// The last slot up to which this node knows every slot to be chosen.
    #[must_use]
    pub fn commit(&self) -> Slot {
        self.paxos.commit()
    }

    /// The complete status of the node.
    #[must_use]
    pub fn status(&self, _now: Instant) -> NodeStatus {
        let configuration = self.paxos.configuration();
        let address = |seat: &Seat| self.paxos.address(seat.id.0).unwrap_or(seat.address);
        let member = |seat: &Seat| MemberStatus { node: seat.id.0, address: address(seat) };
        let epoch = self.paxos.epoch();
        let doubt = match self.paxos.doubted_slots() {
            Some(0) => None,
            Some(count) => Some(Doubt::Slots(count)),
            None => Some(Doubt::Every),
        };
        let is_sealed = self.config.seal.is_some() || doubt.is_some();
        NodeStatus {
            node: self.config.node.0,
            role: match self.paxos.role() {
                RoleName::Follower => Role::Follower,
                RoleName::Candidate => Role::Candidate,
                RoleName::Leader => Role::Leader,
            },
            leader: self.paxos.leader().map(|node| node.0),
            ballot: self.paxos.promised(),
            chosen: self.paxos.commit(),
            applied: self.state.applied(),
            last: self.paxos.last(),
            keys: self.state.key_count(),
            sessions: self.state.session_count(),
            live_bytes: self.state.live_bytes(),
            boot: self.boot,
            peers: self
                .paxos
                .peers()
                .into_iter()
                .map(|peer| PeerStatus {
                    node: peer.node,
                    alive: peer.is_alive,
                    applied: peer.applied,
                    durable: peer.durable,
                })
                .collect(),
            rebuilt_count: self.paxos.rebuilt_count(),
            garbage_count: self.garbage_count + self.transport.stats().garbage_datagrams,
            elections_won: self.paxos.elections_won(),
            campaigns: self.paxos.campaigns(),
            disk_full: self.is_low,
            epoch: epoch.epoch.0,
            policy: self.paxos.policy().to_string(),
            code: epoch.code.to_string(),
            hybrid_bytes: epoch.hybrid_bytes,
            members: configuration.members.iter().map(member).collect(),
            change: configuration.change.map(|change| ChangeStatus {
                joins: change.joins.as_ref().map(member),
                leaves: change.leaves.map(|node| node.0),
                code: change.code.to_string(),
            }),
            settled: self.paxos.is_settled(),
            standing: match self.paxos.standing() {
                paxos::MemberStanding::Member => Standing::Member,
                paxos::MemberStanding::Newcomer => Standing::Newcomer,
                paxos::MemberStanding::Unknown => Standing::Unknown,
                paxos::MemberStanding::Removed => Standing::Removed,
            },
            refused_by: self.admission.refusers().collect(),
            storage: self.storage_status(),
            seal: is_sealed.then(|| self.seal_status()),
            doubt,
        }
    }

    fn seal_status(&self) -> SealStatus {
        let stats = self.transport.stats().seal;
        SealStatus {
            sessions: stats.sessions,
            unsealed: stats.unsealed,
            other_key: stats.foreign,
            forged: stats.forged + stats.unknown,
            replayed: stats.replayed,
            misdirected: stats.misdirected,
            not_member: self.false_member_count,
        }
    }

    /// The configuration in force, with the change under way.
    #[must_use]
    pub fn configuration(&self) -> &Configuration {
        self.paxos.configuration()
    }

    /// For a leader: true if every prepare quorum has a node that durably knows the members.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        self.paxos.is_settled()
    }

    /// The standing of the node in the cluster.
    #[must_use]
    pub fn standing(&self) -> paxos::MemberStanding {
        self.paxos.standing()
    }

    /// The highest ballot it promised.
    #[must_use]
    pub fn promised(&self) -> Ballot {
        self.paxos.promised()
    }

    /// True if the node believes that it leads.
    #[must_use]
    pub fn is_leader(&self) -> bool {
        self.paxos.role() == RoleName::Leader
    }

    /// True if the node knows the data directory of `node` and so refuses any other.
    #[must_use]
    pub fn has_met(&self, node: NodeId) -> bool {
        self.paxos.incarnation(node).is_some()
    }

    /// True if the entry that made this node a member names the data directory of `node`. This node
    /// then has no vote until it knows that directory.
    #[must_use]
    pub fn joined_knowing(&self, node: NodeId) -> bool {
        self.paxos.joined_knowing(node)
    }

    /// See [`paxos::Paxos::reach`].
    #[must_use]
    pub fn reach(&self) -> paxos::Reach {
        self.paxos.reach()
    }

    /// See [`paxos::Paxos::counts`].
    #[must_use]
    pub fn counts(&self, node: NodeId, reach: paxos::Reach) -> bool {
        self.paxos.counts(node.0, reach)
    }
}
