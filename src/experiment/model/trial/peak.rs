//! Which trials search for their peak, and how far that search may go.

use super::store::MeasuredStore;
use super::{Parameters, TrialKind};
use distkv_bench::nearest_count;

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

    /// The most clients that the search for the peak tries.
    pub(crate) fn peak_clients_max(&self) -> u32 {
        // More clients than the links can serve in this time would only wait.
        let seconds = QUEUED_SECONDS + 4.0 * self.usual_round_trip_seconds(self.put_share());
        let by_links = self.link_ops_per_s().map_or(u64::MAX, |rate| nearest_count(rate * seconds));
        let is_far = self.round_trip_seconds(1.0) > 0.0;
        let bytes = if is_far { FAR_BYTES } else { NEAR_BYTES };
        let most = by_links.min(bytes / self.value_bytes.max(1)).min(CLIENTS_MAX);
        let most = most.min(self.clients_without_shared_reads());
        u32::try_from(most).unwrap_or(u32::MAX).max(self.clients)
    }

    /// Concurrent reads of one value share its gather, so more clients than these would act as a cache.
    fn clients_without_shared_reads(&self) -> u64 {
        let read_share = 1.0 - self.put_share();
        let is_cached = self.cache_bytes >= self.records.saturating_mul(self.value_bytes);
        if read_share <= 0.0 || is_cached || !self.measures_distkv() {
            return u64::MAX;
        }
        let readers = if self.reads_at_leader() { 1.0 } else { f64::from(self.nodes) };
        nearest_count(self.records as f64 * readers * READ_AT_ONCE / read_share)
    }

    /// The sessions that the trial needs, for its run and for the search.
    pub(crate) fn opened_sessions(&self) -> usize {
        if self.has_peak() { self.peak_clients_max() as usize } else { self.sessions() }
    }
}

/// Half of the sessions that a node remembers, so that none is evicted.
const CLIENTS_MAX: u64 = 2048;
/// The values that a client machine has under way by default, without added delays and with them.
const NEAR_BYTES: u64 = 32 << 20;
const FAR_BYTES: u64 = 128 << 20;
const QUEUED_SECONDS: f64 = 2.0;
/// The share of the records that one node may be reading at once.
const READ_AT_ONCE: f64 = 0.125;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_search_does_not_let_many_clients_read_the_same_values() {
        let most = |read_share, cache_bytes| {
            let (records, value_bytes) = (800, 4096);
            Parameters { records, value_bytes, read_share, cache_bytes, ..Parameters::default() }
                .peak_clients_max()
        };
        assert_eq!([most(1.0, 0), most(0.5, 0)], [100, 200]);
        assert_eq!([most(0.0, 0), most(1.0, 800 * 4096)], [2048, 2048]);
    }
}
