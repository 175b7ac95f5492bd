//! What one write costs a system, in multiples of its value, whatever the network and the workload.

use super::mix::Requests;
use super::{CostModel, Counting, Parameters};
use distkv_core::netem::LinkModel;

/// The cost of a write, without headers.
#[derive(Clone, Debug, PartialEq)]
pub struct WriteCost {
    /// The bytes on the busiest link per byte written.
    pub link_bytes: f64,
    /// The number of nodes that must store it, including the leader.
    pub quorum: usize,
    /// The values that cross a link one after the other until it commits, including the client's.
    pub transfers: f64,
    /// The part of the value that each running node stores, beginning with the quorum.
    pub parts: Vec<f64>,
}

impl WriteCost {
    /// The cost with the system, the clients and the failed nodes of `trial`; None without a model.
    pub fn new(trial: &Parameters) -> Option<Self> {
        let plain = Parameters {
            store: trial.store.clone(),
            policy: trial.policy.clone(),
            code: trial.code.clone(),
            nodes: trial.nodes,
            write_to: trial.write_to,
            failed_nodes: trial.absent_count(),
            clients: trial.clients,
            value_bytes: trial.value_bytes,
            links: if trial.rate_mbit > 0.0 { trial.links } else { LinkModel::Duplex },
            rate_mbit: 1.0,
            ..Parameters::default()
        };
        let model = CostModel::new(&plain)?;
        let (put, spread) = (Requests::puts(1.0), model.spread);
        let of_value = model.transfer_seconds(plain.value_bytes as f64);
        Some(Self {
            link_bytes: model.link_seconds(put, Counting::Bound) / of_value,
            quorum: spread.awaited + 1,
            transfers: model.idle_seconds(put, Counting::Bound) / of_value,
            parts: std::iter::once(spread.share).chain(spread.parts()).collect(),
        })
    }

    /// The bytes on all nodes per byte written.
    pub fn storage(&self) -> f64 {
        self.parts.iter().sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_core::types::WriteTo;

    #[test]
    fn five_nodes_have_the_costs_that_follow_from_their_messages() {
        for (policy, code, write_to, expected) in [
            ("replicate", "1+4", WriteTo::Leader, [4.0, 3.0, 3.0, 5.0]),
            ("chain", "1+4", WriteTo::Leader, [1.0, 3.0, 3.0, 5.0]),
            ("craft", "3+2", WriteTo::Leader, [4.0 / 3.0, 5.0, 7.0 / 3.0, 5.0 / 3.0]),
            ("craft", "3+2", WriteTo::Any, [7.0 / 15.0, 5.0, 7.0 / 3.0, 5.0 / 3.0]),
        ] {
            let (policy, code) = (policy.to_owned(), code.to_owned());
            let trial = Parameters { policy, code, write_to, clients: 64, ..Parameters::default() };
            let cost = WriteCost::new(&trial).unwrap();
            let found = [cost.link_bytes, cost.quorum as f64, cost.transfers, cost.storage()];
            let are_equal =
                found.iter().zip(expected).all(|(found, wanted)| (found - wanted).abs() < 1e-9);
            assert!(are_equal, "{}: {found:?}", trial.policy);
        }
    }
}
