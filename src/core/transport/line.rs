//! The line in which clients wait for their turn to send a node a long message.
//!
//! Congestion windows have a floor, so hundreds of senders would overflow the node's socket, and
//! the node would refuse most values after they have arrived. Instead it tells them to pause, by a
//! receive window of 0. A paused sender sends only the head of a long message, which gives it a
//! place in the line. Members and short messages never wait.
//!
//! Invariant: turns are given in the order of the line, and only while those that count leave room.
//! A turn counts for a short time, so slow or dead senders hold nobody up for long. A lost
//! acknowledgement costs only time: a paused sender keeps asking. Bytes out of turn are accepted.

use super::Transport;
use crate::time::{Duration, Instant};
use std::collections::VecDeque;

/// The head of a message, which needs no turn. A message with more bytes is long.
pub(crate) const HEAD_BYTES: u32 = 16_000;
/// After so long, a paused sender sends a few more bytes, to learn whether it must still wait.
pub(super) const ASK_INTERVAL: Duration = Duration::from_millis(400);
/// A turn counts for so long at most. Its sender may then go on beside the others.
pub(super) const TURN_TIME: Duration = Duration::from_millis(100);
/// The first windows of so many clients fill a socket of 8 MiB.
const CROWD_CLIENTS: usize = 16;
/// One sender begins while another ends.
const TURNS_MIN: usize = 2;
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
    /// The peer has its turn until this message is complete or given up.
    Sending {
        id: u64,
    },
}

#[derive(Debug)]
struct Turn {
    peer: usize,
    bytes: usize,
    counts_until: Instant,
}

/// The peers that wait or have their turn, by their places in the table.
#[derive(Debug, Default)]
pub(super) struct Line {
    /// `None` in a transport that lets nobody wait.
    room_bytes: Option<usize>,
    waiting: VecDeque<usize>,
    /// The turns that count, the oldest first, and their total size.
    turns: VecDeque<Turn>,
    turn_bytes: usize,
    /// The most turns that may count; `None` until the clients lose many packets.
    turns_max: Option<usize>,
    /// The packets that clients have sent since the last sample, and those that have arrived.
    sent_count: u64,
    arrived_count: u64,
}

impl Line {
    /// When a turn may become free without any datagram.
    pub fn deadline(&self) -> Option<Instant> {
        self.waiting.front().and(self.turns.front()).map(|turn| turn.counts_until)
    }

    /// Forgets a peer that leaves the table.
    pub fn remove(&mut self, peer: usize) {
        self.waiting.retain(|waiting| *waiting != peer);
        self.end_turn(peer);
    }

    /// Counts a packet that has arrived and shows that `sent` more were sent. Heavy loss means that
    /// the socket or the network overflows, so there are fewer turns, and otherwise more.
    fn count_packet(&mut self, sent: u64) {
        self.sent_count = self.sent_count.saturating_add(sent);
        self.arrived_count += 1;
        if self.sent_count < SAMPLE_PACKETS {
            return;
        }
        let lost_count = self.sent_count.saturating_sub(self.arrived_count);
        self.turns_max = if lost_count > self.sent_count / HEAVY_LOSS_IN {
            let used = self.turns.len().min(self.turns_max.unwrap_or(usize::MAX));
            Some((used / 2).max(TURNS_MIN))
        } else {
            self.turns_max.and_then(|most| most.checked_add(1))
        };
        (self.sent_count, self.arrived_count) = (0, 0);
    }

    fn end_turn(&mut self, peer: usize) {
        let rank = self.turns.iter().position(|turn| turn.peer == peer);
        if let Some(turn) = rank.and_then(|rank| self.turns.remove(rank)) {
            self.turn_bytes -= turn.bytes;
        }
    }
}

impl Transport {
    /// Lets clients send about `room_bytes` of long messages at a time. Call it after the events
    /// of each datagram are handled, since they change the room.
    pub(crate) fn admit(&mut self, now: Instant, room_bytes: usize) {
        self.line.room_bytes = Some(room_bytes);
        self.give_turns(now);
    }

    pub(crate) fn has_crowd(&self) -> bool {
        self.peer_count() > self.members.len() + CROWD_CLIENTS
    }

    pub(super) fn give_turns(&mut self, now: Instant) {
        while self.line.deadline().is_some_and(|deadline| deadline <= now) {
            self.line.end_turn(self.line.turns[0].peer);
        }
        while self.line.room_bytes.is_some_and(|room| self.line.turn_bytes < room)
            && self.line.turns_max.is_none_or(|most| self.line.turns.len() < most)
            && let Some(at) = self.line.waiting.pop_front()
        {
            let Some(peer) = self.peers[at].as_deref_mut() else { continue };
            peer.standing = Standing::Outside;
            let Some((id, bytes)) = peer.inbox.first_long() else { continue };
            peer.standing = Standing::Sending { id };
            peer.inbox.set_paused(false);
            // A sender that has stopped asking is probably gone.
            if now.since(peer.last_part) <= 2 * ASK_INTERVAL {
                self.line.turns.push_back(Turn { peer: at, bytes, counts_until: now + TURN_TIME });
                self.line.turn_bytes += bytes;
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
                line.end_turn(at);
                peer.standing = Standing::Outside;
            }
            // A peer keeps its place if it gives a message up. Otherwise, a line that is longer
            // than the senders' patience would let no message arrive.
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
        let Line { waiting, turns, turn_bytes, .. } = &self.line;
        let standing = |at: usize| self.peers[at].as_deref().map(|peer| peer.standing);
        let waits = |at: &usize| standing(*at) == Some(Standing::Waiting);
        assert!(waiting.iter().all(waits), "a peer in the line does not wait");
        assert_eq!((0..self.peers.len()).filter(waits).count(), waiting.len(), "peers that wait");
        let sends = |turn: &Turn| matches!(standing(turn.peer), Some(Standing::Sending { .. }));
        assert!(turns.iter().all(sends), "a turn without a sender");
        assert_eq!(turns.iter().map(|turn| turn.bytes).sum::<usize>(), *turn_bytes, "turn bytes");
    }
}
