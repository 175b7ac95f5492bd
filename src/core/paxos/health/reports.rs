//! What the members report of their links and of their catching up (rule 29).
//!
//! A member that lacks values receives all that its link carries. So it is as fast as the others if it
//! receives about as much as they have lately received at most. Reports travel in greetings. Older
//! programs send none, and nothing here applies to them.

use crate::time::{Duration, Instant};
use crate::types::NodeSet;
use std::collections::{BTreeMap, VecDeque};

/// What a node says of itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LinkReport {
    /// The bytes that it has received in the last second.
    pub(crate) intake: u64,
    /// About the bytes of its index snapshot and of all live values.
    pub(crate) state_bytes: u64,
    /// True while it fetches missed slots or repairs shards.
    pub(crate) is_catching_up: bool,
    /// True if packets have queued on its link for most of the last seconds.
    pub(crate) is_saturated: bool,
    /// While it catches up, the mean length of the values that it has lately fetched.
    pub(crate) fetched_value_bytes: Option<u32>,
}

/// The recent reports of each peer, the latest last.
#[derive(Debug, Default)]
pub(crate) struct LinkReports(BTreeMap<u8, VecDeque<(Instant, LinkReport)>>);

impl LinkReports {
    /// Notes the report in a greeting of `node`, or its absence.
    pub(crate) fn note(&mut self, now: Instant, node: u8, report: Option<LinkReport>) {
        match report {
            Some(report) => self.0.entry(node).or_default().push_back((now, report)),
            None => drop(self.0.remove(&node)),
        }
        self.0.retain(|_, reports| {
            let is_many = reports.len() > REPORTS_MAX;
            reports.pop_front_if(|_| is_many);
            while reports.pop_front_if(|(at, _)| now.since(*at) > MEMORY).is_some() {}
            !reports.is_empty()
        });
    }

    /// The latest report of `node`.
    pub(crate) fn of(&self, node: u8) -> Option<LinkReport> {
        self.0.get(&node)?.back().map(|(_, report)| *report)
    }

    /// The peers whose reports still come.
    pub(crate) fn recent(&self, now: Instant) -> NodeSet {
        let is_recent = |(at, _): &(Instant, LinkReport)| now.since(*at) <= RECENT;
        let recent = self.0.iter().filter(|(_, all)| all.back().is_some_and(is_recent));
        recent.map(|(node, _)| *node).collect()
    }

    pub(crate) fn is_catching_up(&self, node: u8) -> bool {
        self.of(node).is_some_and(|report| report.is_catching_up)
    }

    /// The size of the largest state that a peer has reported.
    pub(crate) fn state_bytes(&self) -> Option<u64> {
        self.0.keys().filter_map(|node| Some(self.of(*node)?.state_bytes)).max()
    }

    /// The median of the highest recent intakes of the peers other than `node`; `None` if none of them
    /// reports. Peers that were catching up have received more than new values need, and count last.
    pub(crate) fn usual_intake(&self, node: u8) -> Option<u64> {
        let others = || self.0.iter().filter(|(other, _)| **other != node).map(|(_, all)| all);
        let is_level =
            |all: &&VecDeque<(Instant, LinkReport)>| all.iter().all(|(_, one)| !one.is_catching_up);
        let has_level = others().any(|all| is_level(&all));
        let counted = others().filter(|all| !has_level || is_level(all));
        let highest = counted.filter_map(|all| all.iter().map(|(_, one)| one.intake).max());
        let mut highest: Vec<u64> = highest.collect();
        highest.sort_unstable();
        highest.get(highest.len() / 2).copied()
    }
}

/// True if `rate` is about `usual`, or more.
pub(crate) const fn is_near_rate(rate: u64, usual: u64) -> bool {
    rate >= usual / FAST.1 * FAST.0
}

/// The intake of a cluster that is slowed for a member says nothing of its links, so the earlier one
/// counts for this long.
const MEMORY: Duration = Duration::from_secs(10);
/// A node greets its peers at least once a second.
const RECENT: Duration = Duration::from_millis(1500);
/// Four greetings a second need fewer.
const REPORTS_MAX: usize = 64;
/// Equal links differ by less over a second. A member with this part of the others' rate may slow the
/// cluster by the rest.
const FAST: (u64, u64) = (5, 6);
