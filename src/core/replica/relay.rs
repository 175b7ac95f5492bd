//! Accepts that followers pass on (rule 24).
//!
//! Such a message has [`KIND`], the length of its route, the route from its receiver on, and the Accept
//! in an envelope of its last sender. A node takes it only at the ballot that it follows, so it has
//! checked the leader's identity and settings by a message of the leader itself.

use super::Replica;
use crate::paxos::{Envelope, Message, Route};
use crate::time::Instant;
use crate::types::{Bytes, NODES_MAX};
use std::net::SocketAddr;

pub(super) const KIND: u8 = 6;

impl Replica {
    /// Sends `accept` to the first node of `route`. The leader notices if it does not arrive.
    pub(super) fn relay(&mut self, now: Instant, route: &[[u8; 2]], accept: Message) {
        let (Some(&[to, _]), Ok(length)) = (route.first(), u8::try_from(route.len())) else {
            return;
        };
        let Some(address) = self.greeted_address(now, to) else { return };
        // This path stands for those to all followers behind it.
        self.transport.widen(now, address);
        let head = Bytes::from([&[KIND, length], route.as_flattened()].concat());
        let page_bytes =
            self.page_bytes_to(now, address).min(self.config.cluster.limits.page_bytes);
        for page in accept.paged(page_bytes) {
            self.send_behind(now, (to, address), Some(head.clone()), page);
        }
    }

    /// Passes a relayed Accept on, and then accepts it. Returns false if it is garbage.
    pub(super) fn handle_relayed(&mut self, now: Instant, from: SocketAddr, bytes: &Bytes) -> bool {
        let Some((route, envelope)) = decode(bytes) else { return false };
        let ([[to, home], rest @ ..], Message::Accept { ballot, commit, mut entries }) =
            (&route[..], envelope.message)
        else {
            return false;
        };
        if *to != self.config.node.0
            || !self.hears(now, from, (envelope.from, envelope.incarnation))
        {
            return false;
        }
        if self.paxos.follows(ballot) && !self.paxos.is_barred() {
            self.paxos.note_relay(now, envelope.from.0);
            self.relay(now, rest, Message::Accept { ballot, commit, entries: entries.clone() });
            // The shards of a copied value differ only in their indexes.
            entries.retain(|value| value.meta.code.k() == 1);
            entries
                .iter_mut()
                .flat_map(|value| &mut value.shards)
                .for_each(|shard| shard.index = *home);
            let accept = Message::Accept { ballot, commit, entries };
            self.paxos.handle_message(now, ballot.owner().0, accept);
        }
        true
    }
}

fn decode(bytes: &Bytes) -> Option<(Route, Envelope)> {
    let end = 2 + 2 * usize::from(*bytes.get(1)?);
    let route = bytes.get(2..end).filter(|ids| ids.iter().all(|id| *id < NODES_MAX))?;
    Some((route.as_chunks().0.to_vec(), Envelope::decode(bytes.slice(end..)).ok()?))
}
