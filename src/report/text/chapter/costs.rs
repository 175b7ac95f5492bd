//! Explains the cost model, and tabulates it for the systems of a chapter.

use crate::analysis::systems::SystemCost;
use crate::format::whole_or_number_text;
use distkv_experiment::{terms, text};

/// The paragraph that introduces the diagram `figure` and the `table`.
pub fn sentences(systems: &[SystemCost], figure: &str, table: &str) -> Vec<String> {
    let mut sentences = vec![
        text!("cost-overview", figure = figure, table = table),
        text!("cost-quorum"),
        text!("cost-throughput"),
    ];
    if systems.iter().any(|system| system.has_any_node_writes) {
        sentences.push(text!("cost-any-node"));
    }
    sentences.extend([text!("cost-latency"), text!("cost-prediction")]);
    sentences
}

/// The headings, a row for each system, and one for replication across a part of the nodes.
pub fn rows(systems: &[SystemCost]) -> Vec<Vec<String>> {
    let headings = ["system", "link-bytes", "quorum", "transfers", "storage", "tolerated"];
    let mut rows = vec![headings.map(|id| text!(&format!("cost-column-{id}"))).to_vec()];
    let row = |name: String, numbers: [f64; 5]| {
        std::iter::once(name).chain(numbers.map(whole_or_number_text)).collect()
    };
    for SystemCost { name, cost, parameters, .. } in systems {
        let (quorum, tolerated) = (cost.quorum as f64, parameters.tolerated().unwrap_or(0).into());
        rows.push(row(
            name.clone(),
            [cost.link_bytes, quorum, cost.transfers, cost.storage(), tolerated],
        ));
    }
    if let Some(coded) = systems.last().map(|system| &system.parameters)
        && let Some(code) = coded.equally_durable_copies()
    {
        let system = terms::code_name(&code.to_string());
        let (copies, majority) = (f64::from(code.n()), f64::from(code.n() / 2 + 1));
        rows.push(row(
            text!("cost-spread", system = system, nodes = coded.nodes),
            [copies / f64::from(coded.nodes), majority, majority, copies, copies - majority],
        ));
    }
    rows
}
