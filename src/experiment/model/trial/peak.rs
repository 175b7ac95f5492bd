//! Which trials have a peak, and the client counts of their load curves.

use super::store::MeasuredStore;
use super::{Parameters, TrialKind, TrialTarget};
use distkv_bench::nearest_count;
use serde::{Deserialize, Serialize};

/// What the runner tells a trial about its peak. It is no part of the trial's id or of its result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeakPlan {
    /// The best step of the point's load curve; None if the trial must measure that curve.
    pub(crate) best: Option<BestStep>,
    /// The highest client count of the compared trials that have measured their curves already.
    pub(crate) ladder_top: u32,
    /// The bytes to which the records may grow; 0 if the user has set their number.
    pub(crate) grown_bytes_max: u64,
}

impl Default for PeakPlan {
    fn default() -> Self {
        Self { best: None, ladder_top: 0, grown_bytes_max: GROWN_BYTES_MAX }
    }
}

/// The step of a load curve at which the peak is measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BestStep {
    pub clients: u32,
    /// The time for one operation of every client.
    pub round_us: u64,
    /// The limit that has ended the curve before it levelled off.
    pub cut: Option<CurveLimit>,
}

/// A limit of the harness on the number of clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum CurveLimit {
    Clients,
    Records,
}

impl Parameters {
    /// True if more clients can be tried on the trial's store, under the conditions of its run.
    pub(crate) fn can_have_peak(&self) -> bool {
        self.kind == TrialKind::Cluster
            && self.offered_ops_per_s <= 0.0
            && self.duration_ms > 0
            && self.overwrite_rounds == 0
            && self.clients_max == 0
            && self.trace.is_none()
            && self.faults.is_empty()
            // The peak would add to the bytes at rest, and its sessions would change the use of
            // spare connections in the run.
            && self.rest_ms == 0
            && self.connections <= self.clients
            && !matches!(
                self.measured_store(),
                Some(MeasuredStore::Floor(..) | MeasuredStore::Command)
            )
    }

    /// True if the trial measures its peak.
    pub(crate) fn has_peak(&self) -> bool {
        self.peak && self.can_have_peak()
    }

    /// True for a simulated trial that climbs its ladder beside the compared ones.
    pub(crate) fn is_simulated_with_peak(&self) -> bool {
        self.has_peak() && self.target == TrialTarget::Sim && self.stored_bytes == 0
    }

    /// The client counts of the load curve: powers of two, scaled so that `clients` is one of them.
    pub(crate) fn ladder(&self) -> impl Iterator<Item = u32> + use<> {
        let clients = self.clients.max(1);
        let below = (1..=clients.ilog2()).rev().map(move |halvings| clients >> halvings);
        below.chain(std::iter::successors(Some(clients), |count| count.checked_mul(2)))
    }

    /// The client count that a ladder reaches even if the curves are flat. Short values fill a link
    /// with few clients, and gain again when so many wait that the leader batches them.
    pub(crate) fn least_ladder_top(&self) -> u32 {
        let batching = (BATCHED_BYTES / self.value_bytes.max(1)).min(BATCHED_CLIENTS);
        u32::try_from(batching).unwrap_or(u32::MAX).max(self.clients)
    }

    /// The limit that forbids a step with so many `clients`, if any does.
    pub(crate) fn curve_limit(&self, clients: u32, plan: PeakPlan) -> Option<CurveLimit> {
        let records = self.records_for(clients);
        let is_too_large = self.stored_bytes > 0
            || records.saturating_mul(self.value_bytes) > plan.grown_bytes_max;
        if clients > self.curve_clients_max() {
            Some(CurveLimit::Clients)
        } else {
            (records > self.records && is_too_large).then_some(CurveLimit::Records)
        }
    }

    fn curve_clients_max(&self) -> u32 {
        let is_far = self.round_trip_seconds(1.0) > 0.0;
        let bytes = if is_far { FAR_BYTES } else { NEAR_BYTES } * u64::from(self.generators);
        let usual = u32::try_from((bytes / self.value_bytes.max(1)).min(CLIENTS_MAX));
        usual.unwrap_or(u32::MAX).max(self.clients.saturating_mul(TIMES_THE_RUN))
    }

    /// The records that a step with so many `clients` needs. Concurrent reads of one value share its
    /// gather, so with fewer records the clients would act as a cache.
    pub(crate) fn records_for(&self, clients: u32) -> u64 {
        let read_share = 1.0 - self.put_share() * (1.0 - self.reads_per_write());
        let is_cached = self.cache_bytes >= self.records.saturating_mul(self.value_bytes);
        if clients <= self.clients || is_cached || !self.measures_distkv() {
            return self.records;
        }
        let readers = if self.reads_at_leader() { 1.0 } else { f64::from(self.nodes) };
        nearest_count(f64::from(clients) * read_share / readers / READ_AT_ONCE).max(self.records)
    }

    /// The trial with all the records that its curve may load, if these have at most `bytes`.
    pub(crate) fn grown_to(&self, bytes: u64) -> Self {
        let most = if self.has_peak() { self.records_for(self.curve_clients_max()) } else { 0 };
        let records = most.min(bytes / self.value_bytes.max(1)).max(self.records);
        Self { records, ..self.clone() }
    }

    /// The trial at the last step that its load curve may have, or as it is if it has no peak.
    pub fn at_most_clients(&self) -> Self {
        let clients = if self.has_peak() { self.curve_clients_max() } else { self.clients };
        Self { clients, ..self.grown_to(GROWN_BYTES_MAX) }
    }

    /// The sessions that the trial needs, for its run and for its load curve.
    pub(crate) fn opened_sessions(&self) -> usize {
        if self.has_peak() { self.curve_clients_max() as usize } else { self.sessions() }
    }
}

/// Half of the sessions that a node remembers, so that none is evicted.
const CLIENTS_MAX: u64 = 2048;
/// The values that a client machine has under way by default, without added delays and with them.
const NEAR_BYTES: u64 = 32 << 20;
const FAR_BYTES: u64 = 128 << 20;
const BATCHED_CLIENTS: u64 = 256;
const BATCHED_BYTES: u64 = 1 << 20;
/// A curve may always have so many times the clients of the run.
const TIMES_THE_RUN: u32 = 4;
/// The records grow to so many bytes at most.
pub(crate) const GROWN_BYTES_MAX: u64 = 256 << 20;
/// The share of the records that one node may be reading at once.
const READ_AT_ONCE: f64 = 0.125;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ladder_doubles_and_has_the_clients_of_the_run() {
        let ladder = |clients| {
            Vec::from_iter(Parameters { clients, ..Parameters::default() }.ladder().take(6))
        };
        assert_eq!(ladder(8), [1, 2, 4, 8, 16, 32]);
        assert_eq!(ladder(20), [1, 2, 5, 10, 20, 40]);
        assert_eq!(ladder(1), ladder(8));
    }

    #[test]
    fn records_grow_with_the_readers_unless_they_are_fixed() {
        let trial = |read_share, cache_bytes| {
            let (records, value_bytes) = (800, 4096);
            Parameters { records, value_bytes, read_share, cache_bytes, ..Parameters::default() }
        };
        let trials = [trial(1.0, 0), trial(0.5, 0), trial(0.0, 0), trial(1.0, 800 * 4096)];
        assert_eq!(trials.each_ref().map(|trial| trial.records_for(256)), [2048, 1024, 800, 800]);
        let (free, reading) = (PeakPlan::default(), &trials[0]);
        let fixed = PeakPlan { grown_bytes_max: 0, ..free };
        assert_eq!(
            [64, 128].map(|n| reading.curve_limit(n, fixed)),
            [None, Some(CurveLimit::Records)]
        );
        assert_eq!(
            [2048, 4096].map(|n| reading.curve_limit(n, free)),
            [None, Some(CurveLimit::Clients)]
        );
        assert_eq!(Parameters { clients: 1024, ..trial(0.0, 0) }.curve_limit(4096, fixed), None);
    }
}
