//! What the cost model expects of the points of a sweep before it runs.

use super::listing::{entries, grouped_table};
use super::{number_cell, paragraph};
use distkv_experiment::bottleneck::Bottleneck;
use distkv_experiment::cost::{Prediction, cpu_ops_per_s};
use distkv_experiment::{Parameters, TrialTarget};

/// The prediction for one point.
struct Forecast {
    prediction: Prediction,
    /// True if the CPU is expected to be the limit before the network.
    is_cpu_bound: bool,
}

/// Returns the table of the predictions for `points`, with a warning if the `cores` of this machine
/// will limit them.
pub fn forecast(points: &[&Parameters], cores: Option<usize>) -> String {
    let mut entries =
        entries(points.iter().map(|point| (Forecast::new(point, cores), *point)).collect());
    entries.retain(|entry| entry.point.is_some());
    if entries.is_empty() {
        return "\nThe cost model covers no faults, traces, mixed value sizes or other stores.\n"
            .to_owned();
    }
    let ops = if points.iter().all(|point| point.peak) { "peak ops/s" } else { "ops/s" };
    let headings = ["system", "quorum", "bound", ops, "bottleneck", "write ms", "read ms"];
    let rows = entries
        .iter()
        .filter_map(|entry| Some((entry.group.as_str(), entry.point.as_ref()?.row(&entry.system))));
    let mut text = format!("\nPredicted:\n{}\n", grouped_table(&headings, rows, &[1, 2, 3, 5, 6]));
    text += &paragraph(
        "These numbers count only bandwidth and delay. The latencies are those of a light load.",
    );
    let forecasts = entries.iter().filter_map(|entry| entry.point.as_ref());
    let count = forecasts.filter(|forecast| forecast.is_cpu_bound).count();
    if count > 0 {
        text += &paragraph(&cpu_warning(points, count, entries.len(), cores));
    }
    text
}

impl Forecast {
    fn new(point: &Parameters, cores: Option<usize>) -> Option<Self> {
        let point = point.at_most_clients();
        let prediction = Prediction::new(&point)?;
        let of_cpu = cores.and_then(|cores| cpu_ops_per_s(&point, cores));
        let is_cpu_bound =
            of_cpu.is_some_and(|most| prediction.ops_per_s.is_none_or(|ops| ops > most));
        Some(Self { prediction, is_cpu_bound })
    }

    fn row(&self, system: &str) -> Vec<String> {
        let Prediction { quorum, bound_ops_per_s, ops_per_s, write_ms, read_ms, .. } =
            self.prediction;
        let bottleneck = match self.prediction.bottleneck {
            Some(_) if self.is_cpu_bound => Bottleneck::Cpu.to_string(),
            Some(bottleneck) => bottleneck.to_string(),
            None if self.is_cpu_bound => "CPU or disk".to_owned(),
            None => "hardware".to_owned(),
        };
        vec![
            system.to_owned(),
            quorum.to_string(),
            number_cell(bound_ops_per_s),
            number_cell(ops_per_s),
            bottleneck,
            number_cell(write_ms),
            number_cell(read_ms),
        ]
    }
}

fn cpu_warning(points: &[&Parameters], count: usize, total: usize, cores: Option<usize>) -> String {
    let place = if count == total {
        "every point".to_owned()
    } else {
        format!("{count} of {total} points")
    };
    if points.iter().all(|point| point.target == TrialTarget::Sim) {
        return format!(
            "Warning: the simulated CPU will probably limit {place}. Use a lower --rate to measure \
             the network."
        );
    }
    let cores = cores
        .filter(|cores| *cores > 1)
        .map_or("one core".to_owned(), |cores| format!("{cores} cores"));
    format!(
        "Warning: this machine's CPU will probably limit {place}, because all nodes share {cores}. \
         Use a lower --rate, or --hosts, to measure the network."
    )
}
