//! Divides the mean latency of a closed loop, to tell whether its clients were too few.

use crate::model::cost::CostModel;
use crate::model::quantity;
use crate::model::result::PhaseResult;
use crate::model::trial::Parameters;
use crate::model::utilisation::FULL;

/// The shares of the mean latency that an operation would also take on an idle cluster.
pub(super) struct Latency {
    clients: u32,
    /// Its transfers and round trips, by the model.
    network: f64,
    /// Its CPU time and its sync, as measured.
    processing: f64,
}

impl Latency {
    /// None for an open loop.
    pub fn new(trial: &Parameters, model: &CostModel<'_>, run: &PhaseResult) -> Option<Self> {
        let clients = run.clients().unwrap_or(trial.clients).max(1);
        // Little's law.
        let seconds = f64::from(clients) / run.throughput_ops_per_s;
        let cpu_seconds: f64 = run.nodes.iter().map(|process| process.cpu_seconds).sum();
        let sync_us = run.numbers.get(quantity::STAGE_SYNC_US).unwrap_or(&0.0);
        let processing = cpu_seconds / run.served() as f64 + trial.put_share() * sync_us / 1e6;
        (trial.offered_rate() <= 0.0).then(|| Self {
            clients,
            network: model.idle_operation_seconds() / seconds,
            processing: processing / seconds,
        })
    }

    /// True if the transfers and round trips alone explain the latency.
    pub fn is_on_the_network(&self) -> bool {
        self.network >= FULL
    }

    /// True if more clients would raise the throughput, given the utilisation of the `busiest`
    /// resource. An operation must then spend a good part of its time in its own work, and most of
    /// the rest behind the other clients at that resource (the balanced job bound of queueing
    /// networks). Otherwise the clients wait although nothing works for them.
    pub fn has_few_clients(&self, busiest: f64) -> bool {
        let own = self.network + self.processing;
        let queued = busiest * f64::from(self.clients - 1) / f64::from(self.clients);
        self.clients == 1 || own >= 1.0 - FULL && own + queued >= FULL
    }
}
