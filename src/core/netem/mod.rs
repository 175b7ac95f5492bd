//! An emulated network, which delays, duplicates, damages, reorders and drops datagrams at random
//! from a seed.
//!
//! The simulator runs a whole cluster through one network; a real node passes its own datagrams
//! through one. The network does not know what datagrams mean, and draws for each one separately,
//! after segmentation. A datagram first passes its sender's card (bandwidth, drop-tail queue), then
//! the link (partition, loss, bandwidth, delay), and then its receiver's card; [`LinkModel`] says which
//! cards there are. Links and cards may change at run time; datagrams in flight still arrive.
//!
//! Invariant: the bytes in flight stay within `max_queued_bytes`. Source: tc-netem(8); burst loss is
//! Gilbert-Elliott.

mod cards;
mod config;
mod shaper;
mod sites;
mod topology;

pub use cards::DEFAULT_CARD_QUEUE_BYTES;
pub use config::{
    CardConfig, CardOverride, LinkConfig, LinkOverride, NetemConfig, NetemConfigError,
};
pub use shaper::bucket_bytes;
pub use sites::{NodeSite, RoundTrip, Sites};
pub use topology::{LinkModel, Topology};

use crate::rng::Rng;
use crate::time::Instant;
use cards::Card;
use config::millis;
use shaper::Shaper;
use sites::Distance;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BinaryHeap, VecDeque};
use std::net::SocketAddr;
use std::slice::Chunks;
use std::time::Duration;

const DEFAULT_LINK_QUEUE_BYTES: u64 = 256 << 10;

/// A datagram that has arrived, or a train of them (see [`Netem::handle_batch`]).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delivery {
    /// Address of the sender.
    pub from: SocketAddr,
    /// Address of the receiver.
    pub to: SocketAddr,
    /// The payload, perhaps damaged.
    pub bytes: Vec<u8>,
    /// Length of every datagram in `bytes` but the last.
    pub segment_bytes: usize,
}

impl Delivery {
    /// The datagrams, one after the other.
    pub fn datagrams(&self) -> Chunks<'_, u8> {
        self.bytes.chunks(self.segment_bytes)
    }
}

/// Counters since the start, in datagrams unless named otherwise. A train counts as one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NetemStats {
    /// Datagrams given to the network.
    pub sent: u64,
    /// Bytes given to the network.
    pub bytes_sent: u64,
    /// Datagrams delivered, duplicates included.
    pub delivered: u64,
    /// Bytes delivered, duplicates included.
    pub bytes_delivered: u64,
    /// Lost at random.
    pub lost: u64,
    /// Dropped because the queue of a link, of a card, or of the whole network was full.
    pub overflowed: u64,
    /// Dropped because the link was down.
    pub partitioned: u64,
    /// Delivered twice.
    pub duplicated: u64,
    /// Damaged by flipped bits.
    pub corrupted: u64,
    /// Dropped because they were longer than their link allows.
    pub too_long: u64,
    /// Delayed by `reorder_ms`.
    pub reordered: u64,
    /// Delayed by the bandwidth of a link.
    pub throttled: u64,
    /// Took a millisecond or more after the link's queue, duplicates included.
    pub delayed: u64,
}

impl NetemStats {
    /// Number of datagrams that were dropped.
    pub const fn dropped(&self) -> u64 {
        self.lost + self.overflowed + self.partitioned + self.too_long
    }
}

/// The emulated network.
#[derive(Debug)]
pub struct Netem {
    config: NetemConfig,
    topology: Topology,
    local: Option<SocketAddr>,
    nodes: Vec<SocketAddr>,
    rng: Rng,
    links: BTreeMap<(AddressKey, AddressKey), Link>,
    cards: BTreeMap<AddressKey, Card>,
    /// Datagrams that pass unchanged and without delay.
    passing: VecDeque<Delivery>,
    under_way: BinaryHeap<UnderWay>,
    queued_bytes: usize,
    sequence: u64,
    stats: NetemStats,
    /// The bytes that have crossed between sites, by the place of the node that counts them.
    crossed_bytes: BTreeMap<usize, u64>,
}

/// An address as numbers, which compare several times faster: the IP address, then port, scope and
/// family.
type AddressKey = (u128, u64);

#[derive(Debug)]
struct Link {
    config: LinkConfig,
    distance: Distance,
    is_clear: bool,
    /// The link was set at run time, so changes of the default do not affect it.
    is_explicit: bool,
    in_burst: bool,
    shaper: Shaper,
}

/// The room in a card's queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CardRoom {
    /// Bytes that the card accepts now; 0 if the sender must wait until `ready_at`.
    pub bytes: usize,
    /// When the sender should ask again.
    pub ready_at: Instant,
}

#[derive(Debug)]
struct UnderWay {
    at: Instant,
    sequence: u64,
    /// True once the datagram is in the queue of its receiver's card.
    is_received: bool,
    delivery: Delivery,
}

impl Netem {
    /// A network whose random draws all follow from `seed`.
    ///
    /// # Panics
    /// If the configuration is invalid: call `validate` where it is read.
    pub fn new(config: NetemConfig, seed: u64) -> Self {
        if let Err(error) = config.validate() {
            panic!("{error}");
        }
        Self {
            config,
            topology: Topology::default(),
            local: None,
            nodes: Vec::new(),
            rng: Rng::new(seed),
            links: BTreeMap::new(),
            cards: BTreeMap::new(),
            passing: VecDeque::new(),
            under_way: BinaryHeap::new(),
            queued_bytes: 0,
            sequence: 0,
            stats: NetemStats::default(),
            crossed_bytes: BTreeMap::new(),
        }
    }

    /// Changes the settings of one link.
    pub fn set_link(&mut self, from: SocketAddr, to: SocketAddr, link: LinkConfig) {
        if let Err(error) = link.validate() {
            panic!("{error}");
        }
        match self.links.get_mut(&(address_key(from), address_key(to))) {
            Some(known) => known.change(link, true),
            None => {
                let new = Link::new(link, self.distance(from, to), true);
                self.links.insert((address_key(from), address_key(to)), new);
            }
        }
    }

    /// Cuts one direction of a link, or restores it.
    pub fn set_down(&mut self, from: SocketAddr, to: SocketAddr, down: bool) {
        let link = LinkConfig { down, ..self.link(from, to).clone() };
        self.set_link(from, to, link);
    }

    /// Changes every link that was not set individually, and drops the configured overrides.
    pub fn set_default_link(&mut self, link: LinkConfig) {
        if let Err(error) = link.validate() {
            panic!("{error}");
        }
        self.config.links.clear();
        for known in self.links.values_mut().filter(|known| !known.is_explicit) {
            known.change(link.clone(), false);
        }
        self.config.link = link;
    }

    /// The present settings of the link from `from` to `to`.
    pub fn link(&self, from: SocketAddr, to: SocketAddr) -> &LinkConfig {
        match self.links.get(&(address_key(from), address_key(to))) {
            Some(link) => &link.config,
            None => self.config.link_between(from, to),
        }
    }

    /// True if datagrams from `from` to `to` pass unchanged and without delay.
    pub fn is_clear(&mut self, from: SocketAddr, to: SocketAddr) -> bool {
        self.sending_queue(from).is_none()
            && self.receiving_queue(to).is_none()
            && self.link_mut(from, to).is_clear
    }

    /// Accepts one datagram from its sender.
    pub fn handle_datagram(
        &mut self,
        now: Instant,
        from: SocketAddr,
        to: SocketAddr,
        bytes: Vec<u8>,
    ) {
        let segment_bytes = bytes.len().max(1);
        self.enter(now, Delivery { from, to, bytes, segment_bytes });
    }

    /// Accepts datagrams of `segment_bytes` each, of which the last may be shorter.
    ///
    /// On a link without faults, as many as fit a card's bucket stay together as a train, as they do
    /// in tc-tbf(8). At gigabit rates, single datagrams would take the processor from the nodes.
    pub fn handle_batch(
        &mut self,
        now: Instant,
        (from, to): (SocketAddr, SocketAddr),
        contents: &[u8],
        segment_bytes: usize,
    ) {
        let segment_bytes = segment_bytes.max(1);
        let undelayed = LinkConfig { delay_ms: 0.0, ..self.link_mut(from, to).config.clone() };
        let most_count = if undelayed.is_clear() { contents.len() } else { 1 };
        let count_of = |queue: &mut Shaper| queue.train_count(segment_bytes);
        let counts =
            [self.sending_queue(from).map(count_of), self.receiving_queue(to).map(count_of)];
        let count = counts.into_iter().flatten().fold(most_count, usize::min).max(1);
        for train in contents.chunks(count * segment_bytes) {
            self.enter(now, Delivery { from, to, bytes: train.to_vec(), segment_bytes });
        }
    }

    fn enter(&mut self, now: Instant, delivery: Delivery) {
        let Delivery { from, to, .. } = delivery;
        self.stats.sent += 1;
        self.stats.bytes_sent += delivery.bytes.len() as u64;
        let has_room = self.queued_bytes + delivery.bytes.len() <= self.config.max_queued_bytes;
        let Some(card) = self.sending_queue(from) else {
            let is_free = self.receiving_queue(to).is_none();
            return self.pass_link(now, is_free, has_room, delivery);
        };
        let passed = if has_room { card.pass(now, &delivery) } else { None };
        match passed {
            Some(leaves_card) => self.pass_link(leaves_card, false, has_room, delivery),
            None => self.stats.overflowed += 1,
        }
    }

    /// The next datagram that is due, in order of arrival.
    pub fn poll_deliver(&mut self, now: Instant) -> Option<Delivery> {
        let delivery = self.passing.pop_front().or_else(|| self.pop_arrived(now))?;
        self.stats.delivered += 1;
        self.stats.bytes_delivered += delivery.bytes.len() as u64;
        Some(delivery)
    }

    /// Drops every datagram in flight.
    pub fn lose_under_way(&mut self) {
        self.stats.lost += (self.passing.len() + self.under_way.len()) as u64;
        self.passing.clear();
        self.under_way.clear();
        self.queued_bytes = 0;
    }

    /// When [`Self::poll_deliver`] has the next datagram; [`Instant::ZERO`] if it has one now.
    pub fn poll_timeout(&self) -> Option<Instant> {
        if !self.passing.is_empty() {
            return Some(Instant::ZERO);
        }
        self.under_way.peek().map(|under_way| under_way.at)
    }

    /// Counters since the start.
    pub fn stats(&self) -> NetemStats {
        self.stats
    }

    /// The bytes that `node` has sent to other sites, and received from clients there. None unless it
    /// is at a site.
    pub fn bytes_between_sites(&self, node: SocketAddr) -> Option<u64> {
        let place = self.topology.sites.as_ref()?.place(node)?;
        Some(self.crossed_bytes.get(&place).copied().unwrap_or(0))
    }

    /// Panics if the bytes in flight are miscounted or above their bound.
    pub fn check_invariants(&self) {
        let bytes: usize = self.under_way.iter().map(|u| u.delivery.bytes.len()).sum();
        assert_eq!(bytes, self.queued_bytes, "bytes under way");
        assert!(bytes <= self.config.max_queued_bytes, "bytes under way over their bound");
    }

    /// Moves datagrams from their links to their receivers' queues, until one has left its queue.
    fn pop_arrived(&mut self, now: Instant) -> Option<Delivery> {
        while self.under_way.peek()?.at <= now {
            let UnderWay { at, is_received, delivery, .. } = self.under_way.pop()?;
            self.queued_bytes -= delivery.bytes.len();
            let queue = if is_received { None } else { self.receiving_queue(delivery.to) };
            let Some(queue) = queue else { return Some(delivery) };
            match queue.pass(at, &delivery) {
                Some(passed) => self.enqueue(passed, true, delivery),
                None => self.stats.overflowed += 1,
            }
        }
        None
    }

    /// Takes a datagram over its link. `is_card_free`: neither end limits it.
    fn pass_link(
        &mut self,
        now: Instant,
        is_card_free: bool,
        has_room: bool,
        mut delivery: Delivery,
    ) {
        let mut rng = self.rng.clone();
        let link = self.link_mut(delivery.from, delivery.to);
        if is_card_free && link.is_clear {
            self.passing.push_back(delivery);
            return;
        }
        if !has_room {
            self.stats.overflowed += 1;
            return;
        }
        let (config, distance) = (link.config.clone(), link.distance);
        if config.longest_bytes > 0 && delivery.bytes.len() as u64 > config.longest_bytes {
            self.stats.too_long += 1;
            return;
        }
        let is_lost = !config.down && link.draws_loss(&mut rng);
        let passed = if config.down || is_lost { None } else { link.shaper.pass(now, &delivery) };
        match passed {
            None if config.down => self.stats.partitioned += 1,
            None if is_lost => self.stats.lost += 1,
            None => self.stats.overflowed += 1,
            Some(leaves_link) => {
                self.stats.throttled += u64::from(leaves_link > now);
                let leaves_link = leaves_link + distance.delay;
                if let Some(place) = distance.counted_by {
                    *self.crossed_bytes.entry(place).or_default() += delivery.bytes.len() as u64;
                }
                if rng.chance(config.duplicate) {
                    self.stats.duplicated += 1;
                    let at = leaves_link + self.draw_delay(&config, &mut rng);
                    self.enqueue(at, false, delivery.clone());
                }
                if rng.chance(config.corrupt) && !delivery.bytes.is_empty() {
                    self.stats.corrupted += 1;
                    corrupt(&mut delivery.bytes, &mut rng);
                }
                let at = leaves_link + self.draw_delay(&config, &mut rng);
                self.enqueue(at, false, delivery);
            }
        }
        self.rng = rng;
    }

    fn draw_delay(&mut self, config: &LinkConfig, rng: &mut Rng) -> Duration {
        let spread = (rng.unit() * 2.0 - 1.0) * config.jitter_ms;
        let held = rng.chance(config.reorder);
        self.stats.reordered += u64::from(held);
        let delay = millis(config.delay_ms + spread + if held { config.reorder_ms } else { 0.0 });
        self.stats.delayed += u64::from(delay >= Duration::from_millis(1));
        delay
    }

    fn enqueue(&mut self, at: Instant, is_received: bool, delivery: Delivery) {
        self.sequence += 1;
        if self.queued_bytes + delivery.bytes.len() > self.config.max_queued_bytes {
            self.stats.overflowed += 1;
            return;
        }
        self.queued_bytes += delivery.bytes.len();
        self.under_way.push(UnderWay { at, sequence: self.sequence, is_received, delivery });
    }

    fn link_mut(&mut self, from: SocketAddr, to: SocketAddr) -> &mut Link {
        let between = (address_key(from), address_key(to));
        if !self.links.contains_key(&between) {
            if self.links.len() >= self.config.max_links {
                self.links.retain(|_, link| link.is_explicit);
            }
            let new = Link::new(self.configured_link(from, to), self.distance(from, to), false);
            self.links.insert(between, new);
        }
        self.links.get_mut(&between).expect("inserted above")
    }

    /// Breaks an invariant, to test that it is checked.
    pub fn miscount(&mut self) {
        self.queued_bytes += 1;
    }
}

fn address_key(address: SocketAddr) -> AddressKey {
    match address {
        SocketAddr::V4(v4) => (u32::from(*v4.ip()).into(), v4.port().into()),
        SocketAddr::V6(v6) => {
            let scope = u64::from(v6.scope_id()) << 32;
            (u128::from(*v6.ip()), scope | 1 << 16 | u64::from(v6.port()))
        }
    }
}

impl Link {
    fn new(config: LinkConfig, distance: Distance, is_explicit: bool) -> Self {
        let shaper = Shaper::new(
            LinkModel::Egress,
            config.rate_mbit,
            config.queue_bytes,
            DEFAULT_LINK_QUEUE_BYTES,
        );
        let is_clear = config.is_clear() && distance == Distance::default();
        Self { is_clear, config, distance, is_explicit, in_burst: false, shaper }
    }

    /// Changes the settings; datagrams that wait for the bandwidth keep their place.
    fn change(&mut self, config: LinkConfig, is_explicit: bool) {
        let free_at = self.shaper.free_at;
        *self = Self::new(config, self.distance, is_explicit);
        self.shaper.free_at = free_at;
    }

    fn draws_loss(&mut self, rng: &mut Rng) -> bool {
        let config = &self.config;
        if config.burst_enter > 0.0 || self.in_burst {
            let flip_chance = if self.in_burst { config.burst_exit } else { config.burst_enter };
            self.in_burst ^= rng.chance(flip_chance);
        }
        rng.chance(if self.in_burst { config.burst_loss } else { config.loss })
    }
}

impl PartialEq for UnderWay {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other) == Ordering::Equal
    }
}

impl Eq for UnderWay {}

impl PartialOrd for UnderWay {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for UnderWay {
    /// Reversed, so that the largest element of the heap is the earliest datagram.
    fn cmp(&self, other: &Self) -> Ordering {
        (other.at, other.sequence).cmp(&(self.at, self.sequence))
    }
}

fn corrupt(bytes: &mut [u8], rng: &mut Rng) {
    for _ in 0..rng.range(1, 3) {
        let bit = rng.below(bytes.len() as u64 * 8);
        let at = usize::try_from(bit / 8).expect("below the length");
        bytes[at] ^= 1 << (bit % 8);
    }
}

#[cfg(test)]
mod tests;
