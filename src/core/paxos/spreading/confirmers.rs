//! Selects the followers that get the heartbeat which confirms the leadership for a read.
//!
//! A read needs answers from only N - Q1 other nodes, and further answers are wasted work. So while
//! heartbeats are confirmed quickly, a heartbeat for reads goes only to the nodes that confirmed
//! the previous one. If they are late, it is sent again to all. Periodic heartbeats always go to
//! all nodes, which shows anew which ones are the quickest.
//!
//! While confirmations wait in queues, heartbeats for reads are spaced by a quarter of that wait,
//! and the reads in between share one. Otherwise their heartbeats would fill a slow link.
//!
//! This steers what is sent, never what counts: a heartbeat that is not sent is like a lost one.
//! Invariants: a heartbeat to few nodes is sent again to all within twice [`QUICK`], and all are
//! then asked for [`QUICK_RUN`] heartbeats at least. On slow or lossy links, all are nearly always
//! asked.

use crate::time::{Duration, Instant};
use crate::types::NodeSet;

#[derive(Debug, Default)]
pub(super) struct Confirmers {
    /// True if a read waits for a heartbeat that was not sent yet.
    pub(super) is_wanted: bool,
    /// The time of the last heartbeat.
    sent_at: Instant,
    /// The least time from a heartbeat to the next one for reads. Periodic heartbeats ignore it.
    spacing: Duration,
    /// The heartbeat that is being timed, and the time from which that is done.
    timed: Option<(u64, Instant)>,
    /// The number of timed heartbeats in a row that were confirmed in time.
    quick_count: u32,
    /// The nodes that confirmed the last timed heartbeat.
    quickest: NodeSet,
}

impl Confirmers {
    /// The nodes that get a heartbeat now, if any. `is_due` means that all nodes must get one.
    pub(super) fn take_receivers(&mut self, now: Instant, is_due: bool) -> Option<NodeSet> {
        let is_late = self.late_at().is_some_and(|at| at <= now);
        if is_late {
            self.quick_count = 0;
        }
        if !is_due && !is_late && self.wanted_at().is_none_or(|at| at > now) {
            return None;
        }
        self.is_wanted = false;
        self.sent_at = now;
        Some(if self.asks_few() && !is_due { self.quickest } else { NodeSet::ALL })
    }

    /// Times the heartbeat `sequence`, unless an earlier one is still being timed.
    pub(super) fn note_sent(&mut self, now: Instant, sequence: u64) {
        self.timed.get_or_insert((sequence, now));
    }

    /// The heartbeat that is being timed.
    pub(super) fn timed(&self) -> Option<u64> {
        self.timed.map(|(sequence, _)| sequence)
    }

    /// Notes that the answers of `nodes` confirm the timed heartbeat. `latest` is the last one
    /// sent, and `round_trip` the longest that the links take without queues.
    pub(super) fn note_confirmed(
        &mut self,
        now: Instant,
        nodes: NodeSet,
        latest: u64,
        round_trip: Duration,
    ) {
        let Some((sequence, began)) = self.timed.take() else { return };
        let queued = now.since(began).saturating_sub(round_trip);
        self.spacing = if queued > QUICK { queued / 4 } else { Duration::ZERO };
        self.quickest = nodes;
        // While few are asked, only a repeat to all ends the run: later heartbeats may need it.
        let is_quick = now < began + QUICK || self.asks_few();
        self.quick_count = if is_quick { self.quick_count.saturating_add(1) } else { 0 };
        if latest > sequence {
            self.note_sent(now, latest);
        }
    }

    /// When the next heartbeat for reads is due, unless something arrives before.
    pub(super) fn poll_timeout(&self) -> Option<Instant> {
        self.late_at().into_iter().chain(self.wanted_at()).min()
    }

    /// When all nodes must be asked, unless the timed heartbeat is confirmed before.
    fn late_at(&self) -> Option<Instant> {
        self.timed.filter(|_| self.asks_few()).map(|(_, began)| began + QUICK)
    }

    /// When the waiting reads get their heartbeat.
    fn wanted_at(&self) -> Option<Instant> {
        self.is_wanted.then(|| self.sent_at + self.spacing)
    }

    const fn asks_few(&self) -> bool {
        self.quick_count >= QUICK_RUN
    }
}

/// Longer than a round trip between busy machines of one site.
pub(in crate::paxos) const QUICK: Duration = Duration::from_millis(2);
/// So many that late heartbeats stay well below one in a hundred.
pub(in crate::paxos) const QUICK_RUN: u32 = 256;
