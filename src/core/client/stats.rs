//! The counters of a client machine.

/// Counters since the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClientStats {
    /// Operations accepted.
    pub submitted: u64,
    /// Operations that ended with an answer.
    pub done: u64,
    /// Operations that ended without an answer.
    pub unknown: u64,
    /// Operations that were finally refused.
    pub failed: u64,
    /// Requests sent.
    pub attempts: u64,
    /// Attempts given up without a reply.
    pub attempts_lost: u64,
    /// Refusals that led to another attempt.
    pub refusals: u64,
    /// Sessions opened.
    pub sessions_opened: u64,
    /// Sessions that the cluster no longer knew.
    pub sessions_lost: u64,
    /// Messages that are not a member's reply to a request.
    pub garbage_messages: u64,
}

impl ClientStats {
    /// Adds the counters of another machine.
    pub const fn add(&mut self, other: &Self) {
        self.submitted += other.submitted;
        self.done += other.done;
        self.unknown += other.unknown;
        self.failed += other.failed;
        self.attempts += other.attempts;
        self.attempts_lost += other.attempts_lost;
        self.refusals += other.refusals;
        self.sessions_opened += other.sessions_opened;
        self.sessions_lost += other.sessions_lost;
        self.garbage_messages += other.garbage_messages;
    }
}
