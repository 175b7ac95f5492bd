//! A socket's part of an emulated network: it holds datagrams back on their way out and in.

use super::shared_link::SharedLink;
use crate::system::clock::Clock;
use distkv_core::netem::{Delivery, Netem};
use distkv_core::time::{Duration, Instant};
use distkv_core::transport::Transmit;
use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::UNIX_EPOCH;

#[derive(Debug)]
pub(super) struct Emulated {
    pub netem: Netem,
    local: SocketAddr,
    /// The node's clock, if what it receives is emulated too.
    pub clock: Option<Clock>,
    pub shared: Option<SharedLink>,
    /// Datagrams that have passed the network, and that the node has not read yet.
    pub arrived: VecDeque<Delivery>,
    /// No timer ends before this time.
    rests_until: Instant,
}

impl Emulated {
    pub fn new(netem: Netem, local: SocketAddr) -> Self {
        let (arrived, rests_until) = (VecDeque::new(), Instant::ZERO);
        Self { netem, local, clock: None, shared: None, arrived, rests_until }
    }

    /// Takes datagrams that the node sends. Returns false if the network does not affect them.
    pub fn hold_sent(&mut self, now: Instant, transmit: &Transmit) -> bool {
        let is_held = !self.netem.is_clear(self.local, transmit.to);
        if is_held {
            self.enter(now, (self.local, transmit.to), &transmit.contents, transmit.segment_bytes);
        }
        is_held
    }

    /// Like [`Self::hold_sent`], for datagrams that the kernel received at the Unix time `stamp`. They
    /// enter the queue at that time, because a link goes on while its node is busy.
    pub fn hold_received(
        &mut self,
        from: SocketAddr,
        stamp: Option<Duration>,
        contents: &[u8],
        segment_bytes: usize,
    ) -> bool {
        let Some(clock) = self.clock.filter(|_| !self.netem.is_clear(from, self.local)) else {
            return false;
        };
        let age = stamp.and_then(|stamp| (UNIX_EPOCH + stamp).elapsed().ok()).unwrap_or_default();
        let at = Instant::ZERO + clock.now().since(Instant::ZERO + age);
        self.enter(at, (from, self.local), contents, segment_bytes);
        true
    }

    /// Releases the datagrams that are due, and returns those for others. Successive ones of one
    /// size to one address share a system call again.
    pub fn release(&mut self, now: Instant) -> Vec<Transmit> {
        let mut batches: Vec<Transmit> = Vec::new();
        while let Some(delivery) = self.netem.poll_deliver(now) {
            if self.clock.is_some() {
                self.rests_until = now + REST;
            }
            let Delivery { to, segment_bytes, .. } = delivery;
            let joins = |last: &&mut Transmit| {
                last.segment_bytes == segment_bytes
                    && last.contents.len().is_multiple_of(segment_bytes)
                    && last.contents.len() + delivery.bytes.len()
                        <= (64 * segment_bytes).min(65_000)
            };
            if delivery.from != self.local {
                self.arrived.push_back(delivery);
            } else if let Some(last) = batches.iter_mut().rfind(|last| last.to == to).filter(joins)
            {
                last.contents.extend_from_slice(&delivery.bytes);
            } else {
                batches.push(Transmit { to, segment_bytes, contents: delivery.bytes });
            }
        }
        batches
    }

    pub fn bytes_between_sites(&self) -> Option<u64> {
        self.netem.bytes_between_sites(self.local)
    }

    pub fn poll_timeout(&self) -> Option<Instant> {
        if !self.arrived.is_empty() {
            return Some(Instant::ZERO);
        }
        Some(self.netem.poll_timeout()?.max(self.rests_until))
    }

    fn enter(
        &mut self,
        at: Instant,
        (from, to): (SocketAddr, SocketAddr),
        contents: &[u8],
        segment_bytes: usize,
    ) {
        let shared = self.shared.as_ref().zip(self.netem.shared_free_at(from));
        let shared = shared.map(|(shared, free_at)| {
            *free_at = shared.lock();
            shared
        });
        self.netem.handle_batch(at, (from, to), contents, segment_bytes);
        if let Some(shared) = shared
            && let Some(free_at) = self.netem.shared_free_at(from)
        {
            shared.unlock(*free_at);
        }
    }
}

/// At high rates, a timer for each datagram would take the processor from the nodes.
const REST: Duration = Duration::from_micros(100);
