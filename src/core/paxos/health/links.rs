//! Lengthens the election timeout and the heartbeat interval when links are slow (rule 23), and knows
//! which nodes are far away.
//!
//! This affects only timing. It never changes which value is chosen.

use crate::config::{InFlightLimit, Timeouts, Timing};
use crate::time::Duration;
use crate::types::NodeSet;

/// What the transport knows of the links to the other nodes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Links {
    /// The longest queue that has lately stood on the path to any node, and to half of them.
    pub lag: Duration,
    pub common_lag: Duration,
    /// True if a queue stands at present on the paths to most of the peers that are up.
    pub is_congested: bool,
    /// The nodes that a long message is reaching piece by piece.
    pub receivers: NodeSet,
    /// The nodes from which a part of a long message has come within an election timeout.
    pub active_senders: NodeSet,
    /// The nodes from which fetched shards are coming in, and those from which a part of a snapshot is.
    pub answerers: NodeSet,
    pub index_senders: NodeSet,
    /// The round trips without queues, by node. The shortest is first.
    pub round_trips: Vec<(Duration, u8)>,
}

impl Links {
    /// A queue of this length shows a full link.
    pub(crate) const FULL_QUEUE: Duration = Duration::from_millis(10);

    /// True if the path to `node` is long.
    pub(in crate::paxos) fn is_far(&self, node: u8) -> bool {
        self.farthest(NodeSet::one(node)).is_some_and(|(time, _)| time >= InFlightLimit::LONG_PATH)
    }

    /// The farthest of `nodes`, with its round trip.
    pub(in crate::paxos) fn farthest(&self, nodes: NodeSet) -> Option<(Duration, u8)> {
        self.round_trips.iter().rfind(|(_, node)| nodes.contains(*node)).copied()
    }

    /// How much longer the round trip to `node` is than the shortest; zero if that is little.
    pub(in crate::paxos) fn distance(&self, node: u8) -> Duration {
        let own = self.round_trips.iter().find(|own| own.1 == node);
        let more = own.map(|own| own.0 - self.round_trips[0].0);
        more.filter(|more| *more >= FAR).unwrap_or_default()
    }

    /// The number of large gaps between the round trips up to that of `node`. It is equal for the nodes
    /// of one site, so that jitter does not change their order.
    pub(in crate::paxos) fn distance_class(&self, node: u8) -> usize {
        let place = self.round_trips.iter().position(|own| own.1 == node);
        let nearer = &self.round_trips[..place.map_or(self.round_trips.len(), |place| place + 1)];
        nearer.windows(2).filter(|pair| pair[1].0 - pair[0].0 >= FAR).count()
    }

    /// The nearest `count` of `nodes`. Among those of one site, the ids from `first_id` on come first.
    pub(in crate::paxos) fn nearest(&self, nodes: NodeSet, count: u32, first_id: u8) -> NodeSet {
        let mut nodes: Vec<u8> = nodes.iter().collect();
        nodes.sort_by_key(|node| (self.distance_class(*node), node.wrapping_sub(first_id)));
        nodes.into_iter().take(count as usize).collect()
    }

    /// The round trip to the farthest member.
    pub(crate) fn longest_round_trip(&self) -> Duration {
        self.round_trips.last().map(|(time, _)| *time).unwrap_or_default()
    }

    /// The same with the queues that congestion control keeps on the links, in both directions.
    pub(in crate::paxos) fn loaded_round_trip(&self) -> Duration {
        self.longest_round_trip() + self.common_lag * 2
    }

    /// The round trip to the nearest member.
    pub(in crate::paxos) fn shortest_round_trip(&self) -> Duration {
        self.round_trips.first().map(|(time, _)| *time).unwrap_or_default()
    }

    /// True if the path to some member is long.
    pub(crate) fn has_far_member(&self) -> bool {
        self.longest_round_trip() >= InFlightLimit::LONG_PATH
    }

    /// True if queues stand on most paths, and so probably on this node's own link.
    pub(crate) fn is_full(&self) -> bool {
        self.common_lag >= Self::FULL_QUEUE
    }

    /// The time by which a leader's silence may exceed the election timeout before a follower
    /// campaigns. It is shorter than other graces, because all writes wait for it, and a majority must
    /// agree.
    pub(in crate::paxos) fn election_grace(&self, timeouts: &Timeouts) -> Duration {
        (self.lag * LAGS_PER_ELECTION / 2).saturating_sub(timeouts.election).min(timeouts.grace_max)
    }

    /// The time by which silence may exceed the election timeout. It is zero on fast links.
    pub(in crate::paxos) fn grace(&self, timeouts: &Timeouts) -> Duration {
        grace_for(self.lag, timeouts)
    }

    /// The same for the queues that most paths meet. One slow member does not earn it.
    pub(in crate::paxos) fn common_grace(&self, timeouts: &Timeouts) -> Duration {
        grace_for(self.common_lag, timeouts)
    }

    /// The time for which the shards of a chosen value may still be on their way to a member. Then the
    /// entry node drops them, and the member fetches the value (rule 29).
    pub(in crate::paxos) fn shard_deadline(&self, timeouts: &Timeouts) -> Duration {
        timeouts.shard_deadline + self.grace(timeouts) * 2
    }

    /// The time until the next heartbeat. At 1 Mbit/s, the usual ones would take a quarter of a shared
    /// link. A follower still gets two in an election timeout.
    pub(in crate::paxos) fn heartbeat_interval(
        &self,
        timing: &Timing,
        timeouts: &Timeouts,
    ) -> Duration {
        if self.common_lag * LAGS_PER_ELECTION > timeouts.election {
            self.common_lag.clamp(timeouts.slow_heartbeat_min, timeouts.slow_heartbeat_max)
        } else {
            timing.heartbeat()
        }
    }
}

fn grace_for(lag: Duration, timeouts: &Timeouts) -> Duration {
    (lag * LAGS_PER_ELECTION).saturating_sub(timeouts.election).min(timeouts.grace_max)
}

/// Silence means a failure only if it is so many times as long as the queues.
const LAGS_PER_ELECTION: u32 = 10;
const FAR: Duration = Duration::from_millis(10);
