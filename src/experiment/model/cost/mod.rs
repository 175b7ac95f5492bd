//! The cost model: the traffic, quorum, throughput and latency that follow from a point's
//! parameters.
//!
//! It serves the bounds of figures, the prediction of each point and the planner's estimates. It
//! counts in two ways. A *bound* has only the payload and the added delays, and gives caches the
//! benefit of the doubt, so that no built-in policy exceeds it on average. A *prediction* adds the
//! headers of the wire format, acknowledgements, heartbeats, retransmissions and the expected cache
//! misses.
//!
//! No constant is fitted to a measurement. Neither count includes the time of the CPU or the disk;
//! `cpu` estimates the former separately, from a calibration.

mod cache;
mod cpu;
mod delays;
mod latency;
mod mix;
mod prediction;
mod routes;
mod spread;
#[cfg(test)]
mod tests;
mod traffic;
mod wire;
mod write;

pub use cpu::cpu_ops_per_s;
pub use prediction::Prediction;
pub use traffic::NodeTraffic;
pub use write::WriteCost;

use super::trial::Parameters;
use super::trial::sites::Distances;
use distkv_core::types::Code;
use mix::{Mix, Requests};
use spread::Spread;

/// The model of one point.
pub struct CostModel<'a> {
    trial: &'a Parameters,
    mix: Mix,
    spread: Spread,
    distances: Option<Distances<'a>>,
}

/// What a calculation includes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Counting {
    Bound,
    Prediction,
}

impl<'a> CostModel<'a> {
    /// Returns the model of `trial`; None for another store, for a policy that this program lacks,
    /// and for a cluster with too few nodes to serve.
    pub fn new(trial: &'a Parameters) -> Option<Self> {
        let mix = Mix::new(trial);
        let spread = Spread::under_load(trial, &mix)?;
        Some(Self { trial, mix, spread, distances: trial.distances() })
    }

    /// The least bytes that nodes send each other per byte written.
    pub fn least_spread_bytes(&self) -> f64 {
        self.spread.sent()
    }

    /// The least bytes that the leader sends per byte written, if it takes its part of the writes.
    pub fn least_leader_bytes(&self) -> f64 {
        let all = self.spread.sent();
        (if self.trial.is_relayed() { all.min(1.0) } else { all }) / self.entry_nodes()
    }

    /// The least bytes that all followers together receive per byte written, also from clients.
    pub(crate) fn least_follower_bytes(&self) -> f64 {
        let (sent, entries) = (self.spread.sent(), self.entry_nodes());
        let of_leader = ((1.0 + sent) / entries).max(self.spread.share);
        if entries > 1.0 { 1.0 + sent - of_leader } else { sent }
    }

    /// The bandwidth bound in operations per second; None without a bandwidth limit.
    pub fn link_ops_per_s(&self) -> Option<f64> {
        per_second(self.link_seconds(self.mix.per_operation(), Counting::Bound))
    }

    /// The least time that the links and the round trips allow the clients for `requests`.
    fn least_seconds(&self, requests: Requests) -> f64 {
        let [put, get] = self.least_round_trips();
        let waited = requests.puts * put + requests.reads() * get;
        self.link_seconds(requests, Counting::Bound).max(waited / self.trial.sessions() as f64)
    }

    /// The time of `bytes` on a link with the full bandwidth; 0 without a limit.
    fn transfer_seconds(&self, bytes: f64) -> f64 {
        let mbit = self.trial.rate_mbit;
        if mbit > 0.0 { bytes / (mbit * 125e3) } else { 0.0 }
    }
}

/// The rate of events that take `seconds` each; None if they take no time.
fn per_second(seconds: f64) -> Option<f64> {
    (seconds > 0.0).then(|| 1.0 / seconds)
}

/// The most writes per second that the links of `trial` allow a store which spreads each value over
/// some of its nodes, with `code`, and accepts writes at all of them; None without a bandwidth
/// limit.
pub fn spread_puts_per_s(trial: &Parameters, code: Code) -> Option<f64> {
    // Each value comes in once, and its other holders get a share each.
    let received = 1.0 + f64::from(code.n() - 1) / f64::from(code.k());
    let bytes_per_s = trial.rate_mbit * 125e3 * f64::from(trial.nodes);
    (bytes_per_s > 0.0).then(|| bytes_per_s / received / trial.value_bytes as f64)
}

/// The times by which the harness plans and paces a trial. They are 0 where there is no model.
impl Parameters {
    /// The least time of so many writes and reads of the workload, by the links and the round
    /// trips.
    pub(crate) fn least_seconds(&self, writes: f64, reads: f64) -> f64 {
        self.modelled(|model| model.least_seconds(model.mix.requests(writes, reads)))
    }

    /// The same for plain puts, as in the load phase.
    pub(crate) fn least_put_seconds(&self, puts: f64) -> f64 {
        self.modelled(|model| model.least_seconds(Requests::puts(puts)))
    }

    /// The time for which so many writes and reads of the workload occupy the busiest link.
    pub(crate) fn link_seconds(&self, writes: f64, reads: f64) -> f64 {
        self.modelled(|model| {
            model.link_seconds(model.mix.requests(writes, reads), Counting::Bound)
        })
    }

    /// The same for plain puts.
    pub(crate) fn put_link_seconds(&self, puts: f64) -> f64 {
        self.modelled(|model| model.link_seconds(Requests::puts(puts), Counting::Bound))
    }

    /// The least time that delays add to a request, if the share `puts` of the requests write.
    pub(crate) fn round_trip_seconds(&self, puts: f64) -> f64 {
        self.modelled(|model| {
            let [put, get] = model.least_round_trips();
            puts * put + (1.0 - puts) * get
        })
    }

    /// The mean time that delays add to an operation, if the share `writes` of the operations
    /// write.
    pub(crate) fn usual_round_trip_seconds(&self, writes: f64) -> f64 {
        self.modelled(|model| {
            let ([put, get], requests) =
                (model.usual_round_trips(), model.mix.requests(writes, 1.0 - writes));
            requests.puts * put + requests.reads() * get
        })
    }

    /// The lowest latency that the round trips allow a write, or else a read.
    pub fn least_round_trips_ms(&self, is_write: bool) -> f64 {
        let reads = f64::from(u8::from(!is_write || self.updates_read_first()));
        self.modelled(|model| {
            let [put, get] = model.least_round_trips();
            1e3 * (f64::from(u8::from(is_write)) * put + reads * get)
        })
    }

    fn modelled(&self, seconds: impl FnOnce(&CostModel<'_>) -> f64) -> f64 {
        CostModel::new(self).as_ref().map_or(0.0, seconds)
    }
}
