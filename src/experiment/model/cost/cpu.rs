//! The throughput that the CPU allows, by the costs of the simulator's calibration. It tells before
//! a run whether the CPU will be the limit, and is no part of a prediction.

use super::{CostModel, Counting, Parameters, per_second};
use crate::model::trial::{PlacementKind, TrialTarget, built_in_costs};
use crate::model::utilisation::{FULL, SHARED_CORES};

/// Returns the throughput from which `trial` is expected to be CPU-bound, if its real processes
/// share so many `cores`; None where there is no model.
pub fn cpu_ops_per_s(trial: &Parameters, cores: usize) -> Option<f64> {
    let (model, costs) = (CostModel::new(trial)?, trial.costs.or_else(built_in_costs)?);
    let (requests, spread) = (model.mix.per_operation(), model.spread);
    let traffic = model.traffic(requests, Counting::Prediction);
    // A node wakes for a request and for its answer, and syncs. Concurrent clients share that.
    let round_us = 2.0 * costs.turn_us + requests.puts.ceil() * costs.sync_cpu_us;
    // The calibration has no cost for a request at a node, so it counts as much as at the generator.
    let reads = requests.reads() / spread.running() as f64;
    let requests_us = costs.operation_us * (requests.puts + reads);
    let stored_parts = std::iter::once(spread.share).chain(spread.parts());
    let nodes_us = traffic.nodes.iter().zip(stored_parts).map(|(node, part)| {
        let disk_bytes = requests.puts * part * model.mix.stored_bytes;
        (costs.network_byte_ns * (node.sent + node.received) + costs.disk_byte_ns * disk_bytes)
            / 1e3
            + costs.datagram_us * traffic.datagrams * node.sent / traffic.bytes
            + requests_us
            + round_us / trial.sessions() as f64
    });
    let values = requests.puts + model.mix.values_read();
    let generator_us = costs.operation_us * (requests.puts + requests.reads())
        + costs.operation_byte_ns * values * model.mix.stored_bytes / 1e3;
    // Each node has one thread for this work.
    let (all_us, busiest_us) =
        nodes_us.fold((generator_us, 0.0_f64), |(all, busiest), us| (all + us, busiest.max(us)));
    let shared_us = match (trial.target, trial.placement) {
        (TrialTarget::Processes, _) => {
            (all_us / cores as f64).max(generator_us / f64::from(trial.generators.max(1)))
        }
        (TrialTarget::Sim, PlacementKind::Shared) => all_us / f64::from(SHARED_CORES),
        (TrialTarget::Sim, PlacementKind::Apart) => 0.0,
    };
    per_second(busiest_us.max(shared_us) / 1e6 / FULL)
}
