//! Finds a live member when a new client's first request goes to a dead one.
//!
//! The client begins with a random member. If that member acknowledges nothing, the client asks the
//! others for their status, one after another, and the first answer redirects the requests. The
//! requests are not sent again before that, so a cluster that is only distant costs just a few
//! status queries.

use super::ClientMachine;
use crate::time::Instant;
use crate::types::NodeId;

impl ClientMachine {
    /// True until the first answer.
    pub(super) fn is_new(&self) -> bool {
        self.renew_at == Instant::ZERO
    }

    fn has_met(&self, member: usize) -> bool {
        let stats = self.transport.peer_stats(self.members[member].address);
        stats.is_some_and(|stats| stats.smoothed_rtt.is_some())
    }

    /// Asks one more member if `asked` has shown no sign of life, and no other one before `next`.
    pub(super) fn seek_live_member(&mut self, now: Instant, asked: usize, next: Instant) {
        if !self.is_new() || self.has_met(asked) || now < self.refresh_at {
            return;
        }
        let last = self.refresh.and_then(|token| self.operations.get(&token)?.fixed_member);
        let mut other = self.next_after(now, last.unwrap_or(asked));
        if other == asked {
            other = self.next_after(now, asked);
        }
        self.ask_for_members(now, other);
        self.refresh_at = next;
    }

    /// Moves requests from members without a sign of life to the leader that `alive` has named, and
    /// eventual reads to `alive` itself.
    pub(super) fn leave_unmet(&mut self, now: Instant, alive: usize, leader: Option<NodeId>) {
        let leader = leader.and_then(|leader| self.place_of(leader));
        let moves = self.operations.iter().filter_map(|(token, operation)| {
            let from = operation.state.member().filter(|_| operation.fixed_member.is_none())?;
            let to = if operation.is_anywhere() { alive } else { leader? };
            (from != to && !self.has_met(from)).then_some((*token, to))
        });
        for (token, to) in moves.collect::<Vec<_>>() {
            self.lose_attempt(now, token);
            self.attempt_at(now, token, to);
        }
        self.guess = leader.unwrap_or(self.guess);
    }
}
