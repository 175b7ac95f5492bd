//! Admission control for long messages: clients queue for a grant before they send one to a node.
//!
//! Congestion windows have a minimum size, so hundreds of senders would overflow the node's socket,
//! and the node would refuse most values after they have arrived. Instead it tells them to pause,
//! by a receive window of 0. A paused sender sends only the head of a long message, which gives it
//! a place in the line. Members and short messages never wait.
//!
//! Invariant: grants are given in the order of the line, and only while the active grants leave
//! room. A grant counts as active for a short time, so slow or dead senders hold nobody up for
//! long. It is renewed, for some seconds, while its message keeps arriving over the node's own full
//! link. A lost acknowledgement costs only time, because a paused sender keeps asking. Bytes that are
//! sent without a grant are accepted.

use super::Transport;
use crate::time::{Duration, Instant};
use std::collections::VecDeque;

/// The head of a message, which needs no grant. A message with more bytes is long.
pub(crate) const HEAD_BYTES: u32 = 16_000;
/// After so long, a paused sender sends a few more bytes, to learn whether it must still wait.
pub(super) const ASK_INTERVAL: Duration = Duration::from_millis(400);
/// A grant counts for so long, unless it is renewed. Its sender may then continue beside the others.
pub(super) const GRANT_TIME: Duration = Duration::from_millis(100);
/// No grant is renewed after so long, because its sender's own link may be the slow one.
const GRANT_TIME_MAX: Duration = Duration::from_secs(8);
/// The first windows of so many clients fill a socket of 8 MiB.
const CROWD_CLIENTS: usize = 16;
/// One sender begins while another ends.
const GRANTS_MIN: usize = 2;
/// Loss is heavy if more than one in so many packets of a sample is missing.
const HEAVY_LOSS_IN: u64 = 16;
const SAMPLE_PACKETS: u64 = 256;

/// Where a peer stands with its long messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Standing {
    /// The peer has sent none yet.
    New,
    Outside,
    Waiting,
    /// The peer has a grant until this message is complete or given up.
    Sending {
        id: u64,
    },
}

#[derive(Debug)]
struct Grant {
    peer: usize,
    bytes: usize,
    given_at: Instant,
    counts_until: Instant,
}

/// The peers that wait or have a grant, by their places in the table.
#[derive(Debug, Default)]
pub(super) struct Line {
    /// `None` in a transport that lets nobody wait.
    room_bytes: Option<usize>,
    /// True while the node's own link is the reason why messages take long.
    is_link_full: bool,
    waiting: VecDeque<usize>,
    /// The grants that count, the oldest first, and their total size.
    grants: VecDeque<Grant>,
    grant_bytes: usize,
    /// The most grants that may count; `None` until the clients lose many packets.
    grants_max: Option<usize>,
    /// The packets that clients have sent since the last sample, and those that have arrived.
    sent_count: u64,
    arrived_count: u64,
}

impl Line {
    /// When a grant may become free without any datagram.
    pub fn deadline(&self) -> Option<Instant> {
        self.waiting.front().and(self.grants.front()).map(|grant| grant.counts_until)
    }

    /// Forgets a peer that leaves the table.
    pub fn remove(&mut self, peer: usize) {
        self.waiting.retain(|waiting| *waiting != peer);
        self.end_grant(peer);
    }

    /// Counts a packet that has arrived and shows that `sent` more were sent. Heavy loss means that
    /// the socket or the network overflows, so there are fewer grants, and otherwise more.
    fn count_packet(&mut self, sent: u64) {
        self.sent_count = self.sent_count.saturating_add(sent);
        self.arrived_count += 1;
        if self.sent_count < SAMPLE_PACKETS {
            return;
        }
        let lost_count = self.sent_count.saturating_sub(self.arrived_count);
        self.grants_max = if lost_count > self.sent_count / HEAVY_LOSS_IN {
            let used = self.grants.len().min(self.grants_max.unwrap_or(usize::MAX));
            Some((used / 2).max(GRANTS_MIN))
        } else {
            self.grants_max.and_then(|most| most.checked_add(1))
        };
        (self.sent_count, self.arrived_count) = (0, 0);
    }

    fn end_grant(&mut self, peer: usize) {
        let rank = self.grants.iter().position(|grant| grant.peer == peer);
        if let Some(grant) = rank.and_then(|rank| self.grants.remove(rank)) {
            self.grant_bytes -= grant.bytes;
        }
    }
}

impl Transport {
    /// Lets clients send about `room_bytes` of long messages at a time. Call it after the events
    /// of each datagram are handled, since they change the room.
    pub(crate) fn admit(&mut self, now: Instant, room_bytes: usize) {
        self.line.room_bytes = Some(room_bytes);
        self.give_grants(now);
    }

    /// Sets whether the node's own link is full. Further senders would then only slow the present ones.
    pub(crate) const fn set_link_full(&mut self, is_full: bool) {
        self.line.is_link_full = is_full;
    }

    pub(crate) fn has_crowd(&self) -> bool {
        self.peer_count() > self.members.len() + CROWD_CLIENTS
    }

    pub(super) fn give_grants(&mut self, now: Instant) {
        while self.line.deadline().is_some_and(|deadline| deadline <= now) {
            let at = self.line.grants[0].peer;
            let sender = self.peers[at].as_deref();
            let is_arriving =
                sender.is_some_and(|peer| now.since(peer.last_part) <= 2 * ASK_INTERVAL);
            let is_recent = now.since(self.line.grants[0].given_at) < GRANT_TIME_MAX;
            if self.line.is_link_full && is_arriving && is_recent {
                self.line.grants[0].counts_until = now + GRANT_TIME;
                self.line.grants.rotate_left(1);
            } else {
                self.line.end_grant(at);
            }
        }
        while self.line.room_bytes.is_some_and(|room| self.line.grant_bytes < room)
            && self.line.grants_max.is_none_or(|most| self.line.grants.len() < most)
            && let Some(at) = self.line.waiting.pop_front()
        {
            let Some(peer) = self.peers[at].as_deref_mut() else { continue };
            peer.standing = Standing::Outside;
            let Some((id, bytes)) = peer.inbox.first_long() else { continue };
            peer.standing = Standing::Sending { id };
            peer.inbox.set_paused(false);
            // A sender that has stopped asking is probably gone.
            if now.since(peer.last_part) <= 2 * ASK_INTERVAL {
                self.line.grants.push_back(Grant {
                    peer: at,
                    bytes,
                    given_at: now,
                    counts_until: now + GRANT_TIME,
                });
                self.line.grant_bytes += bytes;
            }
            self.mark_ready(at);
        }
    }

    /// Updates the standing of a peer whose datagram was handled, and showed `sent` new packets.
    pub(super) fn line_up(&mut self, at: usize, sent: u64) {
        if self.is_exempt(at) {
            return;
        }
        let (line, Some(peer)) = (&mut self.line, self.peers[at].as_deref_mut()) else { return };
        line.count_packet(sent);
        match peer.standing {
            Standing::Sending { id } if peer.inbox.has_partial(id) => return,
            Standing::Sending { .. } => {
                line.end_grant(at);
                peer.standing = Standing::Outside;
            }
            // A peer keeps its place if it gives a message up. Otherwise, a line that is longer
            // than the senders' timeout would let no message arrive.
            Standing::Waiting | Standing::New | Standing::Outside => {}
        }
        if peer.standing != Standing::Waiting && peer.inbox.first_long().is_some() {
            line.waiting.push_back(at);
            peer.standing = Standing::Waiting;
        }
        self.decide_pause(at);
    }

    /// While anybody waits, a peer is paused before its next message begins. So are the new peers
    /// of a crowd, which may all begin at once.
    pub(super) fn decide_pause(&mut self, at: usize) {
        let (is_exempt, has_crowd) = (self.is_exempt(at), self.has_crowd());
        let Some(peer) = self.peers[at].as_deref_mut() else { return };
        let is_paused = match peer.standing {
            Standing::Sending { .. } => false,
            Standing::New if has_crowd => true,
            Standing::New | Standing::Outside | Standing::Waiting => !self.line.waiting.is_empty(),
        };
        peer.inbox.set_paused(is_paused && !is_exempt);
    }

    fn is_exempt(&self, at: usize) -> bool {
        self.line.room_bytes.is_none() || self.members.contains(&at)
    }

    pub(super) fn check_line(&self) {
        let Line { waiting, grants, grant_bytes, .. } = &self.line;
        let standing = |at: usize| self.peers[at].as_deref().map(|peer| peer.standing);
        let waits = |at: &usize| standing(*at) == Some(Standing::Waiting);
        assert!(waiting.iter().all(waits), "a peer in the line does not wait");
        assert_eq!((0..self.peers.len()).filter(waits).count(), waiting.len(), "peers that wait");
        let sends = |grant: &Grant| matches!(standing(grant.peer), Some(Standing::Sending { .. }));
        assert!(grants.iter().all(sends), "a grant without a sender");
        assert_eq!(
            grants.iter().map(|grant| grant.bytes).sum::<usize>(),
            *grant_bytes,
            "grant bytes"
        );
    }
}
