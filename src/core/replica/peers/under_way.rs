//! Tells the Paxos machine which data the transport still has in flight to and from other nodes.
//!
//! The transport is reliable while both sides live. Data in flight is late, but not lost: sending
//! it again, or fetching it from other nodes, would make a slow link slower.

use crate::paxos::{Envelope, Links};
use crate::replica::Replica;
use crate::time::Instant;
use crate::types::NodeSet;

impl Replica {
    /// Informs the protocol before one of its timers is handled.
    pub(in crate::replica) fn tell_under_way(&mut self, now: Instant) {
        if self.paxos.poll_timeout() > now {
            return;
        }
        if self.is_leader() {
            for peer in self.paxos.peers() {
                let address = self.paxos.address(peer.node);
                let since = address.and_then(|address| self.transport.oldest_sent_at(address));
                self.paxos.handle_under_way(peer.node, since);
                let silence = address.map(|address| self.transport.silence(now, address));
                self.paxos.handle_silence(peer.node, silence.unwrap_or_default());
                if let Some(address) =
                    address.filter(|_| self.paxos.health().needs_wide_path(peer.node))
                {
                    self.transport.widen(now, address);
                }
            }
        }
        self.tell_links(now);
    }

    /// Drops the values that are queued for followers which get no more. They will fetch these.
    pub(in crate::replica) fn drop_queued_values(&mut self) {
        for node in self.paxos.take_unserved().iter() {
            if let Some(address) = self.paxos.address(node) {
                self.transport.cancel_large(address);
            }
        }
    }

    /// Tells the protocol how long the queues are, and which long messages are moving.
    pub(in crate::replica) fn tell_links(&mut self, now: Instant) {
        let (mut senders, mut receivers, mut lags) = (NodeSet::EMPTY, NodeSet::EMPTY, Vec::new());
        let (mut answerers, mut index_senders) = (NodeSet::EMPTY, NodeSet::EMPTY);
        let mut active_senders = NodeSet::EMPTY;
        let (mut round_trips, mut congested) = (Vec::new(), NodeSet::EMPTY);
        for node in self.paxos.contacts().iter() {
            let Some(address) = self.paxos.address(node) else { continue };
            let lag = self.transport.lag(now, address);
            let lately = self.timeouts().fetch + lag.max(self.paxos.health().links.lag) * 4;
            if self.transport.is_receiving(now, address, lately) {
                senders.insert(node);
                let is_sending = |wanted| self.transport.has_partial_with(address, wanted);
                answerers.set(node, is_sending(Envelope::begins_shards));
                index_senders.set(node, is_sending(Envelope::begins_index_part));
            }
            active_senders
                .set(node, self.transport.is_receiving(now, address, self.timeouts().election));
            if self.transport.is_streaming(now, address, lately) {
                receivers.insert(node);
            }
            lags.push(lag);
            congested.set(node, self.transport.standing_queue(address) >= Links::FULL_QUEUE);
            round_trips.extend(self.transport.base_rtt(address).map(|time| (time, node)));
        }
        lags.sort_unstable();
        round_trips.sort_unstable();
        let [lag, common_lag] =
            [lags.last(), lags.get(lags.len() / 2)].map(|lag| lag.copied().unwrap_or_default());
        let crowded_out = self.transport.crowded_out_for(now, self.timeouts().election / 8);
        let lag = lag.max(crowded_out.min(self.timeouts().crowded_out_max));
        let up = self.paxos.health().reports.recent(now);
        self.paxos.handle_links(Links {
            lag,
            common_lag,
            is_congested: 2 * congested.intersection(up).count() > up.count(),
            receivers,
            active_senders,
            answerers,
            index_senders,
            round_trips,
        });
        self.paxos.handle_receiving(senders);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replica::Output;
    use crate::replica::testing::first_of_three;

    #[test]
    fn a_replica_whose_card_is_full_is_due_for_its_timers_alone() {
        let (mut replica, mut now) = (first_of_three(), Instant::ZERO);
        replica.hold_transmits(0);
        // The node has many messages to send at first, to meet the others.
        for _ in 0..20 {
            while let Some(output) = replica.poll_output(now) {
                match output {
                    Output::Transmit(transmit) => panic!("held, and sends to {}", transmit.to),
                    Output::Persist { ticket, .. } => replica.handle_persisted(now, ticket),
                    Output::Read { .. }
                    | Output::ReadIndex { .. }
                    | Output::Reclaim { .. }
                    | Output::Control { .. }
                    | Output::Trace(_) => {}
                }
            }
            let due = replica.poll_timeout().expect("an election is due");
            assert!(due > now, "due at {due:?} with nothing to do");
            now = due;
            replica.handle_timeout(now);
        }
        replica.hold_transmits(usize::MAX);
        assert_eq!(replica.poll_timeout(), Some(Instant::ZERO));
        let has_sent = std::iter::from_fn(|| replica.poll_output(now))
            .any(|output| matches!(output, Output::Transmit(_)));
        assert!(has_sent);
    }
}
