//! The link, the CPU and the disk of each process at one point, and the model's view of that point.

use super::{number_cell, paragraph, percent_cell};
use crate::format::table::terminal_table;
use crate::format::{amount_text, listed, number_text, trials_text};
use crate::points::Point;
use distkv_experiment::bottleneck::{ProcessUse, process_uses};
use distkv_experiment::cost::Prediction;
use distkv_experiment::quantity::{NODE, Unit};

pub(super) fn text(point: &Point<'_>) -> String {
    let Some(trial) = point.typical_trial() else { return String::new() };
    let mut uses = process_uses(trial.result());
    uses.sort_by_key(|process| (process.role != NODE, !process.is_leader));
    let headings = [
        "process",
        "Mbit/s out",
        "link",
        "Mbit/s in",
        "link",
        "CPU",
        "disk MB/s",
        "syncs/s",
        "in syncs",
    ];
    let rows = std::iter::once(headings.map(str::to_owned)).chain(uses.iter().map(row));
    let mut sentences = vec![
        match point.trials.len() {
            1 => "The point has one trial.".to_owned(),
            count => format!("This is a typical one of {}.", trials_text(count)),
        },
        format!(
            "'CPU' is the share of one core, and the machine has {}.",
            trial.result().provenance.cores
        ),
    ];
    if !trial.result().provenance.shared_machine || trial.is_simulated() {
        sentences[1] = "'CPU' is the share of one core.".to_owned();
    }
    sentences.extend(point.prediction().map(expectation));
    format!(
        "{}\n{}",
        terminal_table(rows, &[1, 2, 3, 4, 5, 6, 7, 8]),
        paragraph(&sentences.join(" "))
    )
}

fn row(process: &ProcessUse) -> [String; 9] {
    let role = if process.is_leader { "leader" } else { &process.role };
    let mbit = |way: usize| number_cell(process.bytes_per_s.map(|bytes| bytes[way] / 125e3));
    let link = |way: usize| percent_cell(process.link_shares.map(|shares| shares[way]));
    [
        format!("{role} {}", process.number),
        mbit(0),
        link(0),
        mbit(1),
        link(1),
        percent_cell(Some(process.cores)),
        format!("{:.2}", process.written_bytes_per_s / 1e6),
        format!("{:.0}", process.syncs_per_s),
        percent_cell(process.sync_share),
    ]
}

fn expectation(prediction: &Prediction) -> String {
    let [sent, received] = [prediction.links[0].sent, prediction.links[0].received]
        .map(|bytes| amount_text(bytes, Unit::Bytes));
    let mut text = format!(
        "By the model, a write needs {} of the {} running nodes, and the leader sends {sent} and \
         receives {received} per operation.",
        prediction.quorum,
        prediction.links.len(),
    );
    let latencies = [("write", prediction.write_ms), ("read", prediction.read_ms)];
    let latency =
        |(kind, ms): (&str, Option<f64>)| Some(format!("a {kind} takes {} ms", number_text(ms?)));
    let latencies: Vec<String> = latencies.into_iter().filter_map(latency).collect();
    if !latencies.is_empty() {
        text += &format!(" At a light load, {} on the network.", listed(&latencies));
    }
    text
}
