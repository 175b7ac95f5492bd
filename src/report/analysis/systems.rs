//! The systems that a chapter compares at its default point, each with the cost of a write.

use crate::trials::Trial;
use distkv_core::types::{Code, WriteTo};
use distkv_experiment::cost::WriteCost;
use distkv_experiment::{Parameters, terms};
use std::collections::BTreeSet;

/// So many clients keep the links of all entry nodes busy.
const MANY_CLIENTS: u32 = 64;

#[derive(Clone, Debug)]
pub struct SystemCost {
    pub name: String,
    pub cost: WriteCost,
    pub is_relayed: bool,
    pub has_any_node_writes: bool,
    /// One of its trials, with enough clients to fill all links.
    pub parameters: Parameters,
}

/// The systems on the nodes of `code` that at least a third of the experiments of `trials` measure.
/// Replicated systems come first.
pub fn usual_systems(trials: &[&Trial], code: Code) -> Vec<SystemCost> {
    let mut trials = trials.to_vec();
    trials.retain(|trial| {
        let Parameters { failed_nodes, nodes, .. } = *trial.parameters();
        let has_code =
            trial.parameters().parsed_code().is_ok_and(|own| own == code || own.k() == 1);
        has_code && nodes == code.n() && failed_nodes == 0 && trial.run().is_some()
    });
    let system = |trial: &Trial| {
        let parameters = trial.parameters();
        let is_coded = parameters.code == code.to_string();
        let has_any_node_writes = parameters.write_to == WriteTo::Any;
        (is_coded, has_any_node_writes, parameters.is_relayed(), parameters.policy.clone())
    };
    let experiment_count = |trials: &[&Trial]| {
        trials.iter().map(|trial| trial.experiment()).collect::<BTreeSet<_>>().len()
    };
    trials.sort_by_cached_key(|trial| (system(trial), trial.parameters().value_bytes));
    let groups = trials.chunk_by(|left, right| system(left) == system(right));
    groups
        .filter(|own| 3 * experiment_count(own) >= experiment_count(&trials))
        .filter_map(|own| SystemCost::new(own[own.len() / 2].parameters()))
        .collect()
}

impl SystemCost {
    fn new(trial: &Parameters) -> Option<Self> {
        let parameters = Parameters { clients: MANY_CLIENTS, ..trial.clone() };
        let (name, has_any_node_writes) =
            (terms::system_name(trial), trial.write_to == WriteTo::Any);
        Some(Self {
            name: if has_any_node_writes { terms::with_any_node_writes(&name) } else { name },
            cost: WriteCost::new(&parameters)?,
            is_relayed: trial.is_relayed(),
            has_any_node_writes,
            parameters,
        })
    }
}
