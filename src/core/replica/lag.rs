//! Whether this node is behind, what it lacks, and whether it gains (rule 29).
//!
//! The node looks at itself four times a second. It is behind if it still lacks a slot that it had
//! missed a second ago, or repairs its shards after a peer's snapshot. On a slow link, the heartbeats
//! that tell what is missed come late themselves, so a slot that was chosen long ago counts too.

use super::Replica;
use crate::kv::Lag;
use crate::paxos::{LinkReport, is_near_rate};
use crate::time::{Duration, Instant};
use crate::types::Slot;
use std::collections::VecDeque;

/// The looks of the last seconds, the latest last.
#[derive(Debug, Default)]
pub(super) struct Looks(VecDeque<Look>);

#[derive(Clone, Copy, Debug, Default)]
struct Look {
    at: Instant,
    /// The bytes received, and those sent to members: since the start, and in the last second.
    totals: [u64; 2],
    intake: u64,
    output: u64,
    missed_until: Slot,
    commit: Slot,
    lacking_values: u64,
    lacking_bytes: u64,
    is_behind: bool,
}

impl Looks {
    fn latest(&self) -> Look {
        self.0.back().copied().unwrap_or_default()
    }

    /// The latest look that is at least `age` old.
    fn before(&self, now: Instant, age: Duration) -> Option<&Look> {
        self.0.iter().rfind(|look| now.since(look.at) >= age)
    }

    /// The bytes a second by which the `totals` have grown in the last second.
    fn rates(&self, now: Instant, totals: [u64; 2]) -> [u64; 2] {
        let Some(earlier) = self.before(now, SECOND).or(self.0.front()) else { return [0; 2] };
        [0, 1].map(|at| per_second(totals[at] - earlier.totals[at], now.since(earlier.at)))
    }

    /// The values a second by which the lack has shrunk; `None` in the first second of being behind.
    fn gain(&self) -> Option<u64> {
        let latest = self.latest();
        let earlier = self.0.iter().rev().take_while(|look| look.is_behind).last()?;
        let (gained, span) = (
            earlier.lacking_values.saturating_sub(latest.lacking_values),
            latest.at.since(earlier.at),
        );
        (span >= SECOND).then(|| per_second(gained, span))
    }
}

impl Replica {
    /// Takes a look if one is due, and a snapshot if that is the shorter way.
    pub(super) fn advance_lag(&mut self, now: Instant) {
        if self.looks.0.back().is_some_and(|latest| now.since(latest.at) < LOOK_INTERVAL) {
            return;
        }
        let earlier = self.looks.before(now, SECOND + self.paxos.grace());
        let is_missing = earlier.is_some_and(|earlier| earlier.missed_until > self.state.applied());
        let overdue = self.looks.before(now, OVERDUE).map_or(Slot::ZERO, |look| look.commit);
        let missed_until = self.paxos.missed_until();
        let (missed_count, missed_bytes) = self.paxos.missed(missed_until.max(overdue));
        // A value beyond repair would make this node seem to catch up for ever.
        let unrepaired = if self.has_values_beyond_repair() { 0 } else { self.unrepaired_count() };
        let mean_bytes = self.state.live_bytes() / self.state.key_count().max(1);
        let totals = [self.transport.stats().bytes_received, self.transport.member_bytes()];
        let [intake, output] = self.looks.rates(now, totals);
        self.looks.0.push_back(Look {
            at: now,
            totals,
            intake,
            output,
            missed_until,
            commit: self.paxos.commit(),
            lacking_values: missed_count + unrepaired,
            lacking_bytes: missed_bytes.saturating_add(unrepaired * mean_bytes),
            is_behind: is_missing
                || overdue > self.state.applied()
                || self.snapshots.skipped.is_some() && !self.has_values_beyond_repair(),
        });
        while self.looks.0.pop_front_if(|look| now.since(look.at) > MEMORY).is_some() {}
        let most = self.looks.0.iter().map(|look| look.output).max().unwrap_or(0);
        self.paxos.handle_sending_fully(is_near_rate(output, most));
        if is_missing {
            self.paxos.restore_if_shorter(now);
        }
    }

    pub(super) fn is_behind(&self) -> bool {
        self.looks.latest().is_behind
    }

    /// What this node tells its peers.
    pub(super) fn link_report(&self) -> LinkReport {
        let look = self.looks.latest();
        LinkReport {
            intake: look.intake,
            state_bytes: self.state.live_bytes() + self.index_bytes(),
            is_catching_up: look.is_behind || look.lacking_values > 0,
            is_link_full: self.paxos.health().links.is_full(),
        }
    }

    /// What this node lacks, if it is behind.
    #[doc(hidden)]
    #[must_use]
    pub fn lag(&self) -> Option<Lag> {
        let look = Some(self.looks.latest()).filter(|look| look.is_behind)?;
        let (own, reports, gain) =
            (self.config.node.0, &self.paxos.health().reports, self.looks.gain());
        // One weak second says nothing about a link, and a member that gains seldom needs a better one.
        let intake = self.looks.0.iter().map(|look| look.intake).max().unwrap_or(0);
        let is_slow = |usual: &u64| {
            let loses = gain == Some(0) && !is_near_rate(intake, *usual);
            self.paxos.health().links.is_full() && (loses || intake < usual / 2)
        };
        Some(Lag {
            values: look.lacking_values,
            bytes: look.lacking_bytes,
            gain,
            slow_link: reports.usual_intake(own).filter(is_slow).map(|usual| (intake, usual)),
        })
    }
}

fn per_second(count: u64, span: Duration) -> u64 {
    u64::try_from((u128::from(count) * 1000).div_ceil(span.as_millis().max(1))).unwrap_or(u64::MAX)
}

const SECOND: Duration = Duration::from_secs(1);
const LOOK_INTERVAL: Duration = Duration::from_millis(250);
/// A chosen slot is lacking after so long, even if its value is still on its way.
const OVERDUE: Duration = Duration::from_secs(4);
/// The gain is measured over so long.
const MEMORY: Duration = Duration::from_secs(10);
