//! All that the model says about a point under load.

use super::traffic::{NodeTraffic, Traffic};
use super::{CostModel, Counting, Parameters, per_second};
use crate::model::bottleneck::Bottleneck;
use crate::model::trial::TrialKind;
use crate::model::utilisation::{BusiestLinks, NodeLink};
use distkv_core::netem::LinkModel;

/// What the cost model expects of a point.
#[derive(Clone, Debug, PartialEq)]
pub struct Prediction {
    /// The bytes per operation on the link of each running node, with headers. The leader is first.
    pub links: Vec<NodeTraffic>,
    /// The number of nodes that must store a write, including the leader.
    pub quorum: usize,
    /// The throughput that the payload and the round trips allow the point's clients; None on
    /// loopback.
    pub bound_ops_per_s: Option<f64>,
    /// The expected throughput with the point's clients or offered load; None if only the CPU or a
    /// disk can limit it.
    pub ops_per_s: Option<f64>,
    /// What is expected to limit that throughput.
    pub bottleneck: Option<Bottleneck>,
    /// The expected latency of an operation that writes, at a light load; None on loopback, and if
    /// the workload has none.
    pub write_ms: Option<f64>,
    /// The same for an operation that only reads.
    pub read_ms: Option<f64>,
}

impl Prediction {
    /// Returns the prediction for a point; None unless it puts DistKV under a load of one value
    /// size, without faults.
    pub fn new(trial: &Parameters) -> Option<Self> {
        if !trial.records_timeline() || !trial.has_bound() {
            return None;
        }
        let model = CostModel::new(trial)?;
        let requests = model.mix.per_operation();
        let traffic = model.traffic(requests, Counting::Prediction);
        let of_links = model
            .capacity_ops_per_s()
            .map(|ops_per_s| (ops_per_s, Bottleneck::Links(model.busiest_links(&traffic))));
        let limits = of_links.into_iter().chain(model.demands());
        let (ops_per_s, bottleneck) = limits.min_by(|one, other| one.0.total_cmp(&other.0)).unzip();
        let latency_ms = |writes: f64, share: f64| {
            let requests = model.mix.requests(writes, 1.0 - writes);
            let seconds = model.idle_seconds(requests, Counting::Prediction);
            (share > 0.0 && seconds > 0.0).then_some(1e3 * seconds)
        };
        // An adaptive policy sends further shards to avoid waiting for distant nodes.
        let spread = model.spread;
        let awaited = if model.has_distances() { spread.fewest_awaited } else { spread.awaited };
        Some(Self {
            quorum: awaited + 1,
            bound_ops_per_s: per_second(model.least_seconds(requests)),
            ops_per_s,
            bottleneck,
            write_ms: latency_ms(1.0, model.mix.write_share),
            read_ms: latency_ms(0.0, 1.0 - model.mix.write_share),
            links: traffic.nodes,
        })
    }
}

impl CostModel<'_> {
    /// The expected latency of the mean operation on an idle cluster.
    pub(crate) fn idle_operation_seconds(&self) -> f64 {
        self.idle_seconds(self.mix.per_operation(), Counting::Prediction)
    }

    /// The throughputs that the offered load and the clients would allow on links that never queue.
    fn demands(&self) -> impl Iterator<Item = (f64, Bottleneck)> {
        let trial = self.trial;
        // A capacity search offers more than its first load.
        let is_offered = trial.offered_ops_per_s > 0.0 && trial.kind != TrialKind::Capacity;
        let offered = is_offered.then_some((trial.offered_ops_per_s, Bottleneck::OfferedLoad));
        let of_clients = per_second(self.idle_operation_seconds() / trial.sessions() as f64);
        offered.into_iter().chain(of_clients.map(|ops_per_s| (ops_per_s, Bottleneck::RoundTrips)))
    }

    fn busiest_links(&self, traffic: &Traffic) -> BusiestLinks {
        if self.trial.links == LinkModel::Shared {
            return BusiestLinks::Shared;
        }
        let seconds = self.node_link_seconds(traffic, Counting::Prediction).enumerate();
        let link = |(place, [outbound, inbound]): (usize, [f64; 2])| NodeLink {
            is_leader: Some(place == 0),
            outbound,
            inbound,
        };
        BusiestLinks::among(&seconds.map(link).collect::<Vec<_>>())
    }

    /// The throughput at which the busiest link is full.
    fn capacity_ops_per_s(&self) -> Option<f64> {
        let seconds = self.link_seconds(self.mix.per_operation(), Counting::Prediction);
        let queue = seconds * self.trial.sessions() as f64;
        Some(per_second(seconds)? * (1.0 - self.heartbeat_share(queue)).max(0.0))
    }
}
