//! The comparison of two runs' points, as tables for the terminal.

use crate::analysis::costs::Prices;
use crate::analysis::regression::{CompareVerdict, Compared, RunComparison};
use crate::format::table::{TERMINAL_WIDTH, terminal_table};
use crate::format::{listed, number_text, wrapped};
use crate::points::Cost;
use distkv_store::system::quoting::one_line;

/// The width that the other columns leave to the name of a point.
const NAME_WIDTH: usize = TERMINAL_WIDTH - 37;
/// An experiment that lacks more points than this has a count in place of their rows.
const MISSING_ROWS_MAX: usize = 3;

impl RunComparison {
    /// A table of the points that have changed or are missing, or of all points if it `lists_all`.
    /// The worse ones come last, where a terminal still shows them. It is empty without such points.
    pub fn table(&self, lists_all: bool) -> String {
        let mut rows = Vec::new();
        let mut counted = Vec::new();
        for (experiment, names) in &self.missing {
            if lists_all || names.len() <= MISSING_ROWS_MAX {
                let row =
                    |name: &String| ["MISSING", "-", "-", &name_cell(name)].map(str::to_owned);
                rows.extend(names.iter().map(row));
            } else {
                counted.push(format!("{} of {experiment}", names.len()));
            }
        }
        let mut points: Vec<&Compared> =
            self.compared.iter().filter(|point| lists_all || self.has_changed(point)).collect();
        points
            .sort_by_key(|point| VERDICTS.iter().rev().position(|(one, _)| *one == point.verdict));
        rows.extend(points.into_iter().map(row));
        let mut text = String::new();
        if !rows.is_empty() {
            rows.insert(0, ["verdict", "ratio", "95 % interval", "point"].map(str::to_owned));
            text = terminal_table(rows, &[1, 2]);
        }
        if !counted.is_empty() {
            let sentence = format!("MISSING from the second run: {}.", listed(&counted));
            text += &(wrapped(&one_line(&sentence), TERMINAL_WIDTH).join("\n") + "\n");
        }
        text
    }

    /// The resources and the price of an operation at every point, before and after.
    pub fn cost_table(&self, prices: &Prices) -> String {
        let money = format!("{}/million", prices.currency);
        let mut rows = vec![["CPU us", "written B", "sent B", &money, "point"].map(str::to_owned)];
        for point in &self.compared {
            let Some(costs) = &point.cost else { continue };
            let both = |part: &dyn Fn(&Cost) -> Option<f64>| {
                let text = |cost| part(cost).map_or_else(|| "-".to_owned(), number_text);
                costs.each_ref().map(text).join(" > ")
            };
            rows.push([
                both(&|cost| Some(cost.cpu_us)),
                both(&|cost| Some(cost.written_bytes)),
                both(&|cost| cost.sent_bytes),
                both(&|cost| prices.of_million(cost)),
                one_line(&point.short_name),
            ]);
        }
        if rows.len() == 1 {
            return "No point has measured the cost of an operation.\n".to_owned();
        }
        format!(
            "Cost per operation, summed over all nodes (medians, before > after):\n{}Prices: {}\n",
            terminal_table(rows, &[0, 1, 2, 3]),
            prices.source
        )
    }

    /// The numbers of points by verdict. Undecided and missing ones appear only if there are any.
    pub fn tally(&self) -> String {
        let mut counts = Vec::new();
        for (verdict, word) in VERDICTS {
            let count = self.count(verdict);
            if count > 0 || verdict != CompareVerdict::Undecided {
                counts.push(format!("{count} {}", word.to_lowercase()));
            }
        }
        if !self.missing.is_empty() {
            counts.push(format!("{} missing", self.missing_count()));
        }
        format!("Points: {}.", counts.join(", "))
    }
}

fn row(point: &Compared) -> [String; 4] {
    let verdict = VERDICTS.iter().find(|(verdict, _)| *verdict == point.verdict);
    let (_, word) = verdict.expect("the list has every verdict");
    let interval = match point.interval() {
        Some([low, high]) => format!("{low:.3} to {high:.3}"),
        None => "too few trials".to_owned(),
    };
    [
        (*word).to_owned(),
        format!("{:.3}", point.ratio.value()),
        interval,
        name_cell(&point.short_name),
    ]
}

fn name_cell(name: &str) -> String {
    wrapped(&one_line(name), NAME_WIDTH - 2).join("\n  ")
}

const VERDICTS: [(CompareVerdict, &str); 4] = [
    (CompareVerdict::Worse, "WORSE"),
    (CompareVerdict::Better, "better"),
    (CompareVerdict::Equal, "equal"),
    (CompareVerdict::Undecided, "undecided"),
];

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::regression::Criterion;
    use crate::points::PointTable;
    use crate::trials::Trial;
    use distkv_experiment::Parameters;
    use distkv_experiment::metric::Metric;
    use distkv_experiment::sample::sample;
    use std::collections::BTreeMap;

    /// A point for each latency, with 1, 2, 3 ... clients.
    fn run(experiment: &str, latencies_us: &[u64]) -> Vec<Trial> {
        let mut trials = Vec::new();
        for (us, clients) in latencies_us.iter().zip(1..) {
            let point = Parameters { clients, ..Parameters::default() };
            let trial = |repeat| sample(experiment, repeat, point.clone(), us + u64::from(repeat));
            trials.extend((0..5).map(trial).map(Trial::new));
        }
        trials
    }

    #[test]
    fn only_changes_are_listed_unless_all_points_are_wanted() {
        let first = [run("X", &[1000; 4]), run("gone", &[1000; 4])].concat();
        let second = run("X", &[1500, 1000, 700]);
        let [first, second, none] = [&first[..], &second, &[]].map(PointTable::new);
        let criterion =
            Criterion { metric: &Metric::Throughput, is_more_better: true, threshold: 0.05 };
        let comparison = RunComparison::new([&first, &second, &none], &BTreeMap::new(), criterion);
        insta::assert_snapshot!(comparison.table(false) + &comparison.tally());
        assert_eq!(comparison.table(true).lines().count(), 1 + 8);

        let unchanged = RunComparison::new([&first, &first, &none], &BTreeMap::new(), criterion);
        assert_eq!(unchanged.table(false), "");
        assert_eq!(unchanged.tally(), "Points: 0 worse, 0 better, 8 equal.");
    }
}
