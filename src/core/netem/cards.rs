//! Emulated network interfaces ("cards"): the queues that a datagram passes before and after its link.
//!
//! A real node emulates only its own interface, because each of its peers does the same. Clients
//! emulate nothing, so the node also does their part.

use super::shaper::Shaper;
use super::sites::Distance;
use super::{CardConfig, CardRoom, LinkConfig, LinkModel, Netem, Topology, address_key};
use crate::time::Instant;
use std::net::SocketAddr;

/// The length of a card's queue unless it is set.
pub const DEFAULT_CARD_QUEUE_BYTES: u64 = 1 << 20;

#[derive(Debug)]
pub(super) struct Card {
    is_explicit: bool,
    sending: Shaper,
    receiving: Shaper,
}

impl Card {
    fn new(model: LinkModel, card: &CardConfig, is_explicit: bool) -> Self {
        let sending =
            Shaper::new(model, card.rate_mbit, card.queue_bytes, DEFAULT_CARD_QUEUE_BYTES);
        Self { is_explicit, receiving: sending.clone(), sending }
    }
}

impl Netem {
    /// Sets the model of a new network. `local` is the real node that runs it, if one does.
    #[must_use]
    pub fn with_topology(self, topology: Topology, local: Option<SocketAddr>) -> Self {
        Self { topology, local, ..self }
    }

    /// Names the nodes. All other addresses are clients, which have no rate of their own unless the
    /// model is `egress`.
    pub fn set_nodes(&mut self, nodes: &[SocketAddr]) {
        if self.nodes != nodes {
            self.nodes = nodes.to_vec();
            self.links.retain(|_, link| link.is_explicit);
        }
    }

    /// Changes the card of one node, or the link that all share.
    pub fn set_card(&mut self, node: SocketAddr, card: &CardConfig) {
        let mut new = Card::new(self.topology.model, card, true);
        let old = self.card_mut(node);
        // What waits in the queues is not overtaken.
        (new.sending.free_at, new.receiving.free_at) = (old.sending.free_at, old.receiving.free_at);
        *old = new;
    }

    /// Changes the rate of a card, and keeps the configured length of its queue.
    pub fn set_rate(&mut self, node: SocketAddr, rate_mbit: f64) {
        self.set_card(node, &CardConfig { rate_mbit, ..self.config.card_of(node).clone() });
    }

    /// The bytes that the card of `node` accepts without a queue of more than about 20 ms. A sender
    /// should hold back the rest, because the card drops whatever exceeds its queue. Only the model
    /// `egress` gives this help: the others accept everything, as a kernel does.
    pub fn card_room(&mut self, now: Instant, node: SocketAddr) -> CardRoom {
        let is_told = self.topology.model == LinkModel::Egress;
        let room = self.sending_queue(node).filter(|_| is_told).map(|queue| queue.room(now));
        room.unwrap_or(CardRoom { bytes: usize::MAX, ready_at: now })
    }

    /// The time at which the shared link will be free, if datagrams of `from` enter it here. Real
    /// nodes must exchange that time.
    pub fn shared_free_at(&mut self, from: SocketAddr) -> Option<&mut Instant> {
        let is_shared = self.topology.model == LinkModel::Shared;
        self.sending_queue(from).filter(|_| is_shared).map(|queue| &mut queue.free_at)
    }

    pub(super) fn sending_queue(&mut self, from: SocketAddr) -> Option<&mut Shaper> {
        let has_queue = match self.topology.model {
            LinkModel::Egress => self.is_here(from),
            LinkModel::Duplex => self.is_here(from) && !self.is_client(from),
            LinkModel::Shared => self.is_here(from) || self.is_client(from),
        };
        has_queue.then(|| &mut self.card_mut(from).sending).filter(|queue| queue.is_limited())
    }

    pub(super) fn receiving_queue(&mut self, to: SocketAddr) -> Option<&mut Shaper> {
        let has_queue =
            self.topology.model == LinkModel::Duplex && self.is_here(to) && !self.is_client(to);
        has_queue.then(|| &mut self.card_mut(to).receiving).filter(|queue| queue.is_limited())
    }

    /// The settings of a link that was not changed at run time.
    pub(super) fn configured_link(&self, from: SocketAddr, to: SocketAddr) -> LinkConfig {
        match &self.topology.client_link {
            Some(link) if self.is_client(from) || self.is_client(to) => link.clone(),
            Some(_) | None if self.is_here(from) => self.config.link_between(from, to).clone(),
            Some(_) | None => LinkConfig::default(),
        }
    }

    /// What the sites add to a link, unless its sender has added it.
    pub(super) fn distance(&self, from: SocketAddr, to: SocketAddr) -> Distance {
        let sites = self.topology.sites.as_ref().filter(|sites| {
            self.is_here(from) || self.is_client(from) && sites.place(from).is_none()
        });
        sites.map(|sites| sites.distance(from, to)).unwrap_or_default()
    }

    fn is_here(&self, address: SocketAddr) -> bool {
        self.local.is_none_or(|local| local == address)
    }

    fn is_client(&self, address: SocketAddr) -> bool {
        self.local != Some(address) && !self.nodes.contains(&address)
    }

    fn card_mut(&mut self, node: SocketAddr) -> &mut Card {
        let (model, config) = (self.topology.model, &self.config);
        let is_shared = model == LinkModel::Shared;
        let at = if is_shared { (0, 0) } else { address_key(node) };
        if self.cards.len() >= config.max_links && !self.cards.contains_key(&at) {
            self.cards.retain(|_, card| card.is_explicit);
        }
        self.cards.entry(at).or_insert_with(|| {
            Card::new(model, if is_shared { &config.card } else { config.card_of(node) }, false)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::netem::NetemConfig;

    fn address(port: u16) -> SocketAddr {
        SocketAddr::from(([10, 0, 0, 1], port))
    }

    /// Three nodes at the ports 1 to 3, whose links carry one packet of the tests in a millisecond.
    fn network(model: LinkModel, local: Option<u16>) -> Netem {
        let card = CardConfig { rate_mbit: 8.0, queue_bytes: 300_000 };
        let topology = Topology { model, ..Topology::default() };
        let mut netem = Netem::new(NetemConfig { card, ..NetemConfig::default() }, 1)
            .with_topology(topology, local.map(address));
        netem.set_nodes(&[1, 2, 3].map(address));
        netem
    }

    /// Sends 100 packets along each path at once. Returns when the last arrives, in milliseconds.
    fn millis(netem: &mut Netem, paths: &[(u16, u16)]) -> u64 {
        for (from, to) in paths.repeat(100) {
            netem.handle_datagram(Instant::ZERO, address(from), address(to), vec![0; 958]);
        }
        let mut now = Instant::ZERO;
        while let Some(due) = netem.poll_timeout() {
            now = now.max(due);
            netem.poll_deliver(now);
            netem.check_invariants();
        }
        now.as_nanos() / 1_000_000
    }

    #[test]
    fn each_model_limits_its_own_traffic() {
        // The bucket holds 1.6 packets, and the model `egress` counts no headers.
        for (paths, expected) in [
            ([(1, 2), (1, 3)], [191, 198, 198]),
            ([(2, 1), (3, 1)], [95, 198, 198]),
            ([(1, 2), (2, 1)], [95, 98, 198]),
            ([(8, 1), (9, 1)], [95, 198, 198]),
            ([(1, 9), (2, 9)], [95, 98, 198]),
        ] {
            let models = [LinkModel::Egress, LinkModel::Duplex, LinkModel::Shared];
            assert_eq!(
                models.map(|model| millis(&mut network(model, None), &paths)),
                expected,
                "{paths:?}"
            );
        }
    }

    #[test]
    fn a_real_node_counts_each_packet_of_a_shared_link_once() {
        let took = [(1, 2), (2, 1), (9, 1), (1, 9)]
            .map(|path| millis(&mut network(LinkModel::Shared, Some(1)), &[path]));
        assert_eq!(took, [98, 0, 98, 98]);
    }

    #[test]
    fn a_batch_passes_in_trains_that_fit_the_bucket_unless_its_link_has_faults() {
        // 960 packets of 1,000 bytes take 7.68 ms, less the 0.25 ms of the bucket. It holds 31.
        for (loss, expected_count) in [(0.0, 32), (1e-9, 960)] {
            let mut netem = network(LinkModel::Duplex, Some(1));
            netem.set_card(address(1), &CardConfig { rate_mbit: 1000.0, queue_bytes: 0 });
            netem.set_default_link(LinkConfig { loss, ..LinkConfig::default() });
            for _ in 0..16 {
                netem.handle_batch(Instant::ZERO, (address(1), address(2)), &[0; 60 * 958], 958);
            }
            let (mut now, mut lengths) = (Instant::ZERO, Vec::new());
            while let Some(due) = netem.poll_timeout() {
                now = due;
                lengths.extend(netem.poll_deliver(now).map(|train| train.datagrams().len()));
            }
            assert_eq!((lengths.len(), lengths.iter().sum()), (expected_count, 960));
            assert!(now.as_nanos().abs_diff(7_430_000) < 1000, "{now:?}");
        }
    }

    #[test]
    fn an_ordinary_queue_overflows_without_telling_its_sender() {
        for path in [(1, 2), (9, 1)] {
            let mut netem = network(LinkModel::Duplex, None);
            millis(&mut netem, &[path; 4]);
            assert_eq!(netem.stats().overflowed, 99);
            assert_eq!(netem.card_room(Instant::ZERO, address(1)).bytes, usize::MAX);
        }
    }
}
