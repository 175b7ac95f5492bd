//! The table of peers: lookup by address, new peers, eviction of peers that leave or are silent,
//! and timers.

use super::Transport;
use super::congestion::Congestion;
use super::peer::Peer;
use super::seal::Party;
use super::wire::{Header, Purpose};
use crate::mutant::{Mutant, breaks};
use crate::time::{Duration, Instant};
use std::net::SocketAddr;

/// If the table is full, a peer that was silent for this long and has nothing in progress is
/// evicted.
const SILENCE: Duration = Duration::from_secs(1);
/// Shortest time between two searches of a full table.
const LOOK_AGAIN: Duration = Duration::from_millis(100);

impl Transport {
    /// Sets the members' addresses. From now on other peers, of which there may be `max_peers`,
    /// take no place from them, and sealed datagrams to and from them need the members' key.
    pub fn expect(&mut self, addresses: Vec<SocketAddr>) {
        if let Some(seal) = &mut self.seal {
            seal.expect(&addresses);
        }
        self.expected = addresses;
        self.find_members();
    }

    pub(crate) fn expected(&self) -> &[SocketAddr] {
        &self.expected
    }

    /// Finds the members' places after a change of the table, because every batch asks for them.
    fn find_members(&mut self) {
        self.members = self.member_places().collect();
        for at in &self.members {
            if let Some(peer) = &mut self.peers[*at] {
                peer.is_member = true;
            }
        }
    }

    pub(super) fn member_places(&self) -> impl Iterator<Item = usize> {
        self.expected.iter().filter_map(|address| self.by_address.get(address).copied())
    }

    pub(super) fn find(&mut self, address: SocketAddr) -> Option<usize> {
        match self.last_found {
            Some((found, at)) if found == address => Some(at),
            Some(_) | None => {
                let at = *self.by_address.get(&address)?;
                self.last_found = Some((address, at));
                Some(at)
            }
        }
    }

    /// Removes the next peer to send to from the ready queue.
    pub(super) fn pop_ready(&mut self, now: Instant, room_bytes: usize) -> Option<usize> {
        self.rotation = self.rotation.wrapping_add(1) % 4;
        // Heartbeats do not wait behind the long answers of many clients.
        if self.rotation > 0 && self.ready.len() > 1 {
            let is_urgent = |at: &usize| {
                self.peers[*at].as_ref().is_some_and(|peer| peer.is_ready && peer.is_urgent(now))
            };
            let rank = if room_bytes < usize::MAX {
                self.ready.iter().position(is_urgent)
            } else {
                // With thousands of clients, a search of all ready peers would cost too much.
                let urgent = self.members.iter().copied().find(is_urgent);
                urgent.and_then(|at| self.ready.iter().position(|ready| *ready == at))
            };
            if let Some(rank) = rank {
                return self.ready.remove(rank);
            }
        }
        if self.has_yielding {
            let goes_first = |at: &usize| {
                self.peers[*at].as_ref().is_some_and(|peer| peer.yielding_window().is_none())
            };
            if let Some(rank) = self.ready.iter().position(goes_first) {
                return self.ready.remove(rank);
            }
        }
        self.ready.pop_front()
    }

    pub(super) fn peer(&self, address: SocketAddr) -> Option<&Peer> {
        self.peers[*self.by_address.get(&address)?].as_deref()
    }

    /// Finds a client whose address has changed, by its epoch, a random number, and ours. Datagrams
    /// then go to the new address. Late ones from the old address do not undo the move. Only nodes
    /// do this: a client could confuse nodes, whose epochs all count from 1.
    pub(super) fn find_moved(
        &mut self,
        from: SocketAddr,
        party: Party,
        header: &Header,
    ) -> Option<usize> {
        let is_node = !self.expected.is_empty();
        if !is_node || header.receiver_epoch == 0 || self.expected.contains(&from) {
            return None;
        }
        let is_it = |peer: &Peer| {
            peer.remote_epoch == Some(header.sender_epoch)
                && peer.party == Some(party)
                && !self.expected.contains(&peer.address)
        };
        let known = self.peers.iter().position(|peer| peer.as_deref().is_some_and(is_it));
        let at = known.filter(|_| !breaks(Mutant::ForgetsMoved))?;
        let peer = self.peers[at].as_deref_mut()?;
        if peer.is_newest(header) {
            self.by_address.remove(&peer.address);
            self.by_address.insert(from, at);
            self.last_found = None;
            peer.follow(from, &self.shared);
        }
        Some(at)
    }

    /// The peer whose previous address was `address`.
    pub(super) fn moved_from(&self, address: SocketAddr) -> Option<usize> {
        let is_it = |peer: &Peer| peer.moved_from == Some(address);
        self.peers.iter().position(|peer| peer.as_deref().is_some_and(is_it))
    }

    /// Forgets the congestion windows, because a harness has replaced the emulated links.
    pub(crate) fn forget_paths(&mut self) {
        self.peers
            .iter_mut()
            .flatten()
            .for_each(|peer| peer.congestion = Congestion::new(&self.shared.config));
    }

    /// Lets no acknowledgement wait any longer for data to carry it.
    pub fn acknowledge_all(&mut self) {
        self.peers.iter_mut().flatten().for_each(|peer| peer.inbox.hurry());
        (0..self.peers.len()).for_each(|at| self.mark_ready(at));
    }

    /// Tells all peers that this side ends, so that they free its place. Clients call it after
    /// everything else is sent.
    pub fn leave(&mut self) {
        let known = |peer: &Peer| Some((peer.address, peer.remote_epoch?));
        let peers: Vec<_> = self.peers.iter().flatten().filter_map(|peer| known(peer)).collect();
        for (address, epoch) in peers {
            self.push_control(address, Purpose::Leave, epoch, 0);
        }
    }

    /// Handles that a peer ends. Members keep their places, because they come back.
    pub(super) fn handle_leave(&mut self, from: SocketAddr, header: &Header) {
        let Some(at) = self.find(from) else { return };
        let known = self.peers[at].as_deref().and_then(|peer| peer.remote_epoch);
        let is_meant = header.receiver_epoch != 0 && known == Some(header.sender_epoch);
        if is_meant && !self.expected.contains(&from) {
            self.evict(at);
        }
    }

    pub(super) fn find_or_add(&mut self, now: Instant, address: SocketAddr) -> Option<usize> {
        if let Some(at) = self.find(address) {
            return Some(at);
        }
        let is_full = self.by_address.len() >= self.shared.config.max_peers;
        if is_full && !self.expected.contains(&address) && !self.evict_idle(now) {
            return None;
        }
        let first = (self.first_id, self.first_packet_number);
        let peer = Box::new(Peer::new(now, address, first, &self.shared));
        let at = self.free.pop().unwrap_or_else(|| {
            self.peers.push(None);
            self.peers.len() - 1
        });
        self.peers[at] = Some(peer);
        self.by_address.insert(address, at);
        self.find_members();
        self.mark_ready(at);
        Some(at)
    }

    /// Evicts the idle peer that has been silent longest, if that is long enough; it is new when it
    /// returns. If there is none, the table is not searched again for each new address.
    fn evict_idle(&mut self, now: Instant) -> bool {
        if now < self.full_until || breaks(Mutant::KeepsSilent) {
            return false;
        }
        let peers = self.peers.iter().enumerate();
        let idle = peers.filter_map(|(at, peer)| {
            let other = peer.as_ref().filter(|peer| !self.expected.contains(&peer.address))?;
            Some((other.idle_since()?, at))
        });
        let longest = idle.min().filter(|(since, _)| *since + SILENCE <= now);
        match longest {
            Some((_, at)) => self.evict(at),
            None => self.full_until = now + LOOK_AGAIN,
        }
        longest.is_some()
    }

    pub(super) fn mark_ready(&mut self, at: usize) {
        if let Some(peer) = self.peers[at].as_deref_mut() {
            *peer.is_unchecked.get_mut() = true;
            if !peer.is_ready {
                peer.is_ready = true;
                self.ready.push_back(at);
            }
        }
    }

    pub(super) fn set_timer(&mut self, at: usize) {
        let Some(peer) = self.peers[at].as_deref_mut() else { return };
        let deadline = peer.deadline(&self.shared.config);
        if peer.timer == Some(deadline) {
            return;
        }
        if let Some(old) = peer.timer.replace(deadline) {
            self.timers.remove(&(old, at));
        }
        self.timers.insert((deadline, at));
    }

    pub(super) fn evict(&mut self, at: usize) {
        let Some(mut peer) = self.peers[at].take() else { return };
        peer.release(&mut self.shared);
        if let Some(deadline) = peer.timer {
            self.timers.remove(&(deadline, at));
        }
        self.first_id = self.first_id.max(peer.outbox.next_id());
        self.first_packet_number =
            self.first_packet_number.max(peer.in_flight.next_packet_number());
        self.by_address.remove(&peer.address);
        self.last_found = None;
        self.find_members();
        self.ready.retain(|ready| *ready != at);
        self.line.remove(at);
        self.free.push(at);
        self.shared.stats.peers_evicted += 1;
    }
}
