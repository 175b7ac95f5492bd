//! The points of an experiment, each beside its bound, its prediction and its bottleneck.

use super::listing::{Entry, entries, grouped_table};
use super::processes;
use super::{NONE, number_cell, paragraph, percent_cell};
use crate::format::table::terminal_table;
use crate::names::common_setup;
use crate::points::Point;
use crate::trials::{Note, Trial};
use distkv_experiment::Experiment;
use distkv_experiment::bottleneck::Bottleneck;
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::LINK_PER_USER_BYTE;
use distkv_experiment::stats::median;

/// The points of one experiment that were under load. A point with a peak stands for that peak.
pub struct Section<'a> {
    pub experiment: &'a Experiment,
    entries: Vec<Entry<Point<'a>>>,
}

impl<'a> Section<'a> {
    /// None if no point was under load.
    pub fn new(experiment: &'a Experiment, points: &[&Point<'a>]) -> Option<Self> {
        let loaded = points.iter().filter(|point| point.throughput().is_some());
        let shown = |point: &&Point<'a>| {
            (point.at_peak().unwrap_or_else(|| (*point).clone()), point.parameters())
        };
        let entries = entries(loaded.map(shown).collect());
        (!entries.is_empty()).then_some(Self { experiment, entries })
    }

    pub const fn point_count(&self) -> usize {
        self.entries.len()
    }

    /// A row for each point.
    pub fn table(&self) -> String {
        let numbered: Vec<_> = (1..).zip(&self.entries).collect();
        let mut legend = "The bound counts only payload and round trips, and the share is that of \
            the bound. The model adds headers and cache misses, but not the CPU or the disks. The \
            bytes are those on the busiest link. --point N shows the nodes of a row."
            .to_owned();
        if self.entries.iter().any(|entry| !entry.point.parameters().faults.is_empty()) {
            legend += " Faults change the conditions, so their points have none of these.";
        }
        format!("{}\n{}", self.rows(&numbered), paragraph(&legend))
    }

    /// The row of the point `number`, with the resources of its processes and its prediction.
    pub fn point(&self, number: usize) -> Option<String> {
        let entry = self.entries.get(number.checked_sub(1)?)?;
        Some(format!("{}\n{}", self.rows(&[(number, entry)]), processes::text(&entry.point)))
    }

    fn rows(&self, entries: &[(usize, &Entry<Point<'a>>)]) -> String {
        let headings =
            ["#", "system", "ops/s", "bound", "share", "model", "bottleneck", "bytes per byte"];
        let rows =
            entries.iter().map(|(number, entry)| (entry.group.as_str(), row(*number, entry)));
        let table = grouped_table(&headings, rows, &[0, 2, 3, 4, 5, 7]);
        format!("{}\n{table}", paragraph(&self.heading()))
    }

    fn heading(&self) -> String {
        let trials: Vec<&Trial> =
            self.entries.iter().map(|entry| entry.point.first_trial()).collect();
        let are_peaks = trials.iter().all(|trial| trial.parameters().peak);
        // The system has a column, and each peak has its own clients and records.
        let is_shown = |key: &str| {
            !["policy", "code"].contains(&key)
                && !(are_peaks && ["peak", "clients", "records"].contains(&key))
        };
        let setup: Vec<String> = common_setup(&trials)
            .into_iter()
            .filter(|one| is_shown(&one.key))
            .map(|one| one.text)
            .collect();
        let is_simulated = trials.iter().all(|trial| trial.is_simulated());
        format!(
            "{} of {}{}: {}",
            if are_peaks { "Peak throughput" } else { "Throughput" },
            self.experiment.name(),
            if is_simulated { ", simulated" } else { "" },
            setup.join(", "),
        )
    }
}

fn row(number: usize, entry: &Entry<Point<'_>>) -> Vec<String> {
    let point = &entry.point;
    let link_bytes = point.estimate(&Metric::Quantity(LINK_PER_USER_BYTE.to_owned()));
    // The harness has ended the search for such a peak.
    let is_cut = point.trials.iter().filter(|trial| trial.is_lower_bound()).count() * 2
        >= point.trials.len();
    let sign = if is_cut { "\u{2265} " } else { "" };
    let mark = if point.has_note(Note::ERRORS) { " (errors)" } else { "" };
    vec![
        number.to_string(),
        format!("{}{mark}", entry.system),
        format!("{sign}{}", number_cell(point.throughput().map(|estimate| estimate.value()))),
        number_cell(point.prediction().and_then(|prediction| prediction.bound_ops_per_s)),
        percent_cell(point.bound_share()),
        number_cell(point.prediction().and_then(|prediction| prediction.ops_per_s)),
        point.bottleneck().map_or_else(|| NONE.to_owned(), |bottleneck| bottleneck.to_string()),
        number_cell(link_bytes.map(|estimate| estimate.value())),
    ]
}

/// A row for each of the `sections`, with the model's error at its network-bound points.
pub fn overview(sections: &[Section<'_>]) -> String {
    let headings =
        ["experiment", "points", "unexplained", "network-bound", "least", "median", "most"];
    let mut rows = vec![headings.map(str::to_owned)];
    for Section { experiment, entries } in sections {
        let bottlenecks: Vec<_> =
            entries.iter().map(|entry| (&entry.point, entry.point.bottleneck())).collect();
        let unexplained =
            bottlenecks.iter().filter(|(_, one)| *one == Some(Bottleneck::Unidentified));
        let network_bound: Vec<&Point<'_>> = bottlenecks
            .iter()
            .filter_map(|(point, bottleneck)| (*bottleneck)?.links().map(|_| *point))
            .collect();
        let shares: Vec<f64> =
            network_bound.iter().filter_map(|point| point.predicted_share()).collect();
        rows.push([
            experiment.name().to_owned(),
            entries.len().to_string(),
            unexplained.count().to_string(),
            network_bound.len().to_string(),
            percent_cell(shares.iter().copied().reduce(f64::min)),
            percent_cell(median(&shares)),
            percent_cell(shares.iter().copied().reduce(f64::max)),
        ]);
    }
    let legend = "The percentages are the measured throughputs of the network-bound points, \
        relative to the model. Name an experiment to see its points.";
    format!("{}\n{}", terminal_table(rows, &[1, 2, 3, 4, 5, 6]), paragraph(legend))
}
