//! The latency of a request on idle links: its transfers one after the other, and its round trips.

use super::mix::Requests;
use super::spread::Spread;
use super::wire::{Message, header};
use super::{CostModel, Counting};
use distkv_core::netem::LinkModel;

impl CostModel<'_> {
    /// The lowest mean latency of a write, or else of a read; None if the links add none.
    pub fn least_latency_ms(&self, is_write: bool) -> Option<f64> {
        let (trial, writes) = (self.trial, f64::from(u8::from(is_write)));
        let requests = self.mix.requests(writes, 1.0 - writes);
        // An operation of a mixed workload may be the kind with the fewest requests.
        let gets = f64::from(u8::from(!is_write || trial.updates_read_first()));
        let alone = self.idle_seconds(Requests { puts: writes, gets, scans: 0.0 }, Counting::Bound);
        // By Little's law, the clients of a closed loop wait for each other's bytes.
        let is_queue =
            trial.offered_ops_per_s <= 0.0 && (self.mix.write_share - writes).abs() < 1e-9;
        let queued = if is_queue { f64::from(trial.clients) } else { 0.0 };
        let seconds = alone.max(queued * self.link_seconds(requests, Counting::Bound));
        (seconds > 0.0).then_some(1e3 * seconds)
    }

    /// The time that `requests` take one after the other on an idle cluster.
    pub(super) fn idle_seconds(&self, requests: Requests, counting: Counting) -> f64 {
        let [put, get] = match counting {
            Counting::Bound => self.least_round_trips(),
            Counting::Prediction => self.usual_round_trips(),
        };
        let mut seconds = requests.puts * (put + self.put_transfer_seconds(counting));
        for (count, is_scan) in [(requests.gets, false), (requests.scans, true)] {
            if count > 0.0 {
                seconds += count * (get + self.read_transfer_seconds(counting, is_scan));
            }
        }
        seconds
    }

    /// A value arrives as a whole before it is passed on, and the quorum gets its parts first.
    fn put_transfer_seconds(&self, counting: Counting) -> f64 {
        let trial = self.trial;
        let spread = Spread::idle(trial, &self.mix).unwrap_or(self.spread);
        let is_all_at_once =
            counting == Counting::Prediction && !trial.quorum_first && !trial.is_relayed();
        let served = if is_all_at_once { spread.followers } else { spread.awaited };
        let parts = spread.parts().take(served);
        let to_followers = parts.map(|part| self.hop_seconds(part, header::VALUE, true, counting));
        self.incoming_share() * self.hop_seconds(1.0, header::REQUEST, false, counting)
            + to_followers.sum::<f64>()
            + self.hop_seconds(0.0, header::VALUE_ID, true, counting)
            + self.hop_seconds(0.0, header::RESPONSE, false, counting)
    }

    fn read_transfer_seconds(&self, counting: Counting, is_scan: bool) -> f64 {
        let rows = if is_scan { self.mix.rows_per_scan } else { 1.0 };
        let values = if !is_scan && self.has_direct_reads() && self.trial.links != LinkModel::Shared
        {
            // The shards of the second step travel side by side, and the first may bring none if
            // the decoder is slow.
            self.held_share() * if self.trial.backend == "reed-solomon-simd" { 1.0 } else { 2.0 }
        } else {
            rows * (1.0 + self.incoming_share() * self.fetched_share(counting, is_scan))
        };
        self.incoming_share() * self.hop_seconds(0.0, header::REQUEST, false, counting)
            + self.hop_seconds(values, header::RESPONSE, false, counting)
    }

    /// 1 if the bandwidth limit applies to what a node receives, and otherwise 0.
    fn incoming_share(&self) -> f64 {
        (self.trial.links != LinkModel::Egress).into()
    }

    fn hop_seconds(
        &self,
        values: f64,
        header_bytes: f64,
        is_between_nodes: bool,
        counting: Counting,
    ) -> f64 {
        let message = Message { values, header_bytes, is_between_nodes, batch: 1.0 };
        self.transfer_seconds(self.wire(message, counting).bytes)
    }
}
