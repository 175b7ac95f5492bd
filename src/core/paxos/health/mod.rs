//! How well the links and the peers are, and which followers a leader can count on.
//!
//! All of this is guessed from times and reports, and may be wrong. It steers what is sent and when a
//! leader gives up, never what counts (rule 8). `docs/internals/architecture.md` has the order in which
//! the guesses fire.

pub(super) mod deliveries;
mod flow;
pub(super) mod followers;
mod lateness;
mod links;
mod reports;
mod stragglers;
#[cfg(test)]
mod tests;

pub(crate) use links::Links;
pub(crate) use reports::{LinkReport, is_near_rate};

use crate::time::Instant;
use crate::types::NodeSet;
use deliveries::Delivery;
use followers::{Followers, Progress};
use reports::LinkReports;

/// What a node knows of its links and its peers.
#[derive(Debug, Default)]
pub(crate) struct Health {
    pub(crate) links: Links,
    /// Nodes whose large messages have come in part.
    pub(super) senders: NodeSet,
    pub(crate) reports: LinkReports,
    /// The peers that have said that their promises do not count in some slots (rule 13).
    pub(super) doubting: NodeSet,
    /// The peers whose last greeting told of a full disk. A new leader knows no more than that.
    pub(super) reported_full: NodeSet,
    /// True if this node sends the members about as much as it has lately sent at most.
    pub(super) is_sending_fully: bool,
    /// True if packets have queued on this node's own link for most of the last seconds.
    pub(crate) is_saturated: bool,
    /// The followers that this node has just left out or lost. The replica drops their queued values.
    pub(super) unserved: NodeSet,
    /// Empty unless this node leads.
    pub(super) followers: Followers,
}

/// The followers that are sent values again, and those that are sent none any more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ChangeOfFollowers {
    pub(super) back: NodeSet,
    pub(super) lost: NodeSet,
}

impl Health {
    /// Begins a leadership over `seats`, of which the nodes `promised` have spoken.
    pub(super) fn begin_leading(&mut self, now: Instant, seats: NodeSet, promised: NodeSet) {
        self.followers = Followers::new(now, seats, promised, self.reported_full);
        // A large message from the previous leader says nothing about what this leader lacks.
        self.senders = NodeSet::EMPTY;
    }

    /// True while a large message of one of `nodes` is coming in.
    pub(super) fn is_receiving_from(&self, nodes: NodeSet) -> bool {
        !self.senders.intersection(nodes).is_empty()
    }

    /// Notes a new value, which is on its way to the followers that are `able` to accept it.
    pub(super) fn note_proposed(&mut self, delivery: Delivery, able: NodeSet) {
        let usual = &mut self.followers.usual_payload_bytes;
        *usual = (*usual * 7 + delivery.payload_bytes) / 8;
        for (node, follower) in &mut self.followers.all {
            // The flow to a follower is controlled only once it has reported.
            if self.reports.of(*node).is_some() {
                follower.flow.note_proposed(flow::weight_of(delivery.payload_bytes));
                if able.contains(*node) {
                    follower.deliveries.push(delivery);
                }
            }
        }
    }

    /// Notes that `node` has applied `count` further slots.
    pub(super) fn note_fetched(&mut self, now: Instant, node: u8, count: u64) {
        if let Some(follower) = self.followers.all.get_mut(&node)
            && follower.progress == Progress::TooFar
        {
            // Until the follower reports their size, its slots count like the new ones.
            let reported = self.reports.of(node).and_then(|report| report.fetched_value_bytes);
            let bytes = reported.map_or(self.followers.usual_payload_bytes, |bytes| bytes as usize);
            follower.flow.note_fetched(now, count.saturating_mul(flow::weight_of(bytes)));
        }
    }

    /// True if the path to `node` needs more than an equal share of a link. The paths from the leader
    /// do not get quite the same, which adds up. And new values must get past what `node` fetches.
    pub(crate) fn needs_wide_path(&self, node: u8) -> bool {
        self.followers.get(node).is_some_and(|follower| {
            let flow = &follower.flow;
            follower.is_able() && (flow.delay > flow::Delay::Usual || flow.is_catching_up)
        })
    }
}
