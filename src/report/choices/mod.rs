//! The table that tells which configuration to deploy: what each tolerates, stores, achieves, costs and
//! risks, and whether another one beats it under the same conditions.

mod durability;
mod formats;

use crate::caption::number_text;
use crate::cost::{Cost, Prices};
use crate::data::{ERROR_SHARE_BOUND, ERRORS, legend, parameter_text};
use crate::metric::{Metric, error_share};
use crate::quantity::ALL_KINDS;
use crate::result::TrialResult;
use crate::stats::Estimate;
use crate::table::{Column, Field, Table};
use distkv_experiment::figure_spec::FigureSpec;
use distkv_experiment::spec::catalogue::{Catalogue, DiskFailures};
use distkv_experiment::spec::seedless;
use distkv_experiment::{Experiment, TrialConfig};
use serde_json::Value;
use std::cmp::Ordering::{self, Equal, Greater, Less};
use std::collections::{BTreeMap, BTreeSet};

/// The table of one experiment.
pub(crate) struct Choices {
    pub experiment: String,
    pub table: Table,
    /// What the columns mean and assume, in sentences.
    pub notes: Vec<String>,
}

/// The columns of numbers: name, heading, and the side on which a number is better.
const NUMBERS: [(&str, &str, Ordering); 10] = [
    ("absent_nodes", "absent nodes", Greater),
    ("lost_disks", "lost disks", Greater),
    ("disk_per_user_byte", "disk B/B", Less),
    ("throughput_ops_per_s", "op/s", Greater),
    ("throughput_within_percent", "within %", Equal),
    ("p50_ms", "p50 ms", Less),
    ("p99_ms", "p99 ms", Less),
    ("cost_of_million", "cost 1M ops", Less),
    ("cost_of_gb_month", "cost GB-month", Less),
    ("yearly_loss", "loss a year", Less),
];

/// One configuration under one set of conditions.
struct Row<'a> {
    trials: Vec<&'a TrialResult>,
    name: String,
    conditions: Vec<Value>,
    numbers: [Option<f64>; NUMBERS.len()],
}

impl Choices {
    /// The table of `experiment`, if its file asks for one and it has trials under load.
    pub fn of(
        experiment: &Experiment,
        catalogue: &Catalogue,
        results: &[TrialResult],
        prices: &Prices,
    ) -> Option<Self> {
        let disks = catalogue.get(&experiment.id)?.disks?;
        let mut points: BTreeMap<String, Vec<&TrialResult>> = BTreeMap::new();
        for result in results.iter().filter(|one| one.trial.experiment == experiment.id) {
            if result.is_valid() && Metric::Throughput.of(result).is_some() {
                points.entry(seedless(&result.trial.config)).or_default().push(result);
            }
        }
        let shown = experiment.figures.iter().flat_map(FigureSpec::parameters).cloned();
        let mut keys = BTreeSet::from_iter(shown.chain(["policy", "code"].map(str::to_owned)));
        keys.remove("nodes");
        let (system, conditions): (Vec<_>, Vec<_>) =
            keys.into_iter().partition(|key| TrialConfig::is_compared(key));
        let rows = points.into_values().map(|trials| Row {
            name: legend(&system, &values(trials[0], &system), &trials)
                .unwrap_or_else(|| trials[0].trial.config.policy.clone()),
            conditions: values(trials[0], &conditions),
            numbers: numbers(&trials, prices, disks),
            trials,
        });
        let mut rows = Vec::from_iter(rows);
        rows.sort_by_cached_key(|row| {
            // No parameter is negative, so the bits of numbers have their order.
            let conditions =
                row.conditions.iter().map(|of| (of.as_f64().map(f64::to_bits), of.to_string()));
            let config = &row.trials[0].trial.config;
            (
                Vec::from_iter(conditions),
                config.tolerated(),
                config.parsed_code().ok().map(|code| code.k()),
            )
        });
        let mut notes = notes(prices, disks);
        if rows.first()?.trials[0].provenance.simulated {
            notes.push("These trials were simulated.".to_owned());
        }
        Some(Self {
            experiment: experiment.id.clone(),
            table: table(&rows, &system, &conditions),
            notes,
        })
    }
}

fn values(result: &TrialResult, keys: &[String]) -> Vec<Value> {
    let mut all = result.trial.config.parameters();
    keys.iter().map(|key| all.remove(key).unwrap_or_default()).collect()
}

/// The [`NUMBERS`] of the trials of one point.
fn numbers(
    trials: &[&TrialResult],
    prices: &Prices,
    disks: DiskFailures,
) -> [Option<f64>; NUMBERS.len()] {
    let estimate = |metric: Metric| {
        Estimate::of_mean(&Vec::from_iter(trials.iter().filter_map(|one| metric.of(one))))
    };
    let mean = |metric| Some(estimate(metric)?.median);
    let config = &trials[0].trial.config;
    let code = config.tolerated().and(config.parsed_code().ok());
    let cost = Cost::median(&Vec::from_iter(trials.iter().filter_map(|one| Cost::of(one))));
    let stored = mean(Metric::RecordsAfterLoad).filter(|bytes| *bytes > 0.0);
    [
        config.tolerated().map(f64::from),
        code.map(|code| code.m().into()),
        stored,
        mean(Metric::Throughput),
        estimate(Metric::Throughput)
            .and_then(|of| Some((100.0 * (of.high? / of.median - 1.0)).ceil())),
        mean(Metric::percentile(ALL_KINDS, 50.0)),
        mean(Metric::percentile(ALL_KINDS, 99.0)),
        cost.and_then(|cost| prices.of_million(&cost)),
        stored.map(|bytes| bytes * prices.stored_gb_month),
        code.map(|code| durability::yearly_loss(code, disks)),
    ]
}

impl Row<'_> {
    /// True if it is nowhere worse than `other` and somewhere better, as far as the table has digits.
    fn beats(&self, other: &Self) -> bool {
        let mut is_better = false;
        for (at, (.., better)) in NUMBERS.iter().enumerate().filter(|one| one.1.2 != Equal) {
            let [own, others] = [self, other].map(|row| row.numbers[at]);
            if own.map(number_text) == others.map(number_text) {
                continue;
            }
            if own.zip(others).is_none_or(|(own, others)| own.total_cmp(&others) != *better) {
                return false;
            }
            is_better = true;
        }
        is_better && self.conditions == other.conditions
    }
}

fn table(rows: &[Row<'_>], system: &[String], conditions: &[String]) -> Table {
    let names = conditions.iter().map(|key| (key.as_str(), key.as_str()));
    let names = names
        .chain([("configuration", "configuration")])
        .chain(system.iter().map(|key| (key.as_str(), "")));
    let names = names
        .chain(NUMBERS.map(|(name, heading, _)| (name, heading)))
        .chain([("trials", ""), ("beaten_by", "beaten by")]);
    let columns = names.map(|(name, heading)| Column {
        name: name.to_owned(),
        heading: heading.replace('_', " "),
    });
    let named =
        |(key, value): (&String, &Value)| Field::Named(value.clone(), parameter_text(key, value));
    let number = |number: Option<f64>| match number {
        Some(whole) if whole.fract() == 0.0 => Field::Named(whole.into(), whole.to_string()),
        Some(number) if number.is_finite() => Field::Number(number),
        Some(_) | None => Field::Empty,
    };
    let fields = |row: &Row<'_>| {
        let has_errors = row.trials.iter().any(|one| error_share(one) > ERROR_SHARE_BOUND);
        let mut fields = Vec::from_iter(conditions.iter().zip(&row.conditions).map(named));
        fields.push(Field::Text(if has_errors {
            format!("{} ({ERRORS})", row.name)
        } else {
            row.name.clone()
        }));
        fields.extend(system.iter().zip(&values(row.trials[0], system)).map(named));
        fields.extend(row.numbers.into_iter().chain([Some(row.trials.len() as f64)]).map(number));
        fields.push(
            rows.iter()
                .find(|other| other.beats(row))
                .map_or(Field::Empty, |other| Field::Text(other.name.clone())),
        );
        fields
    };
    Table { columns: columns.collect(), rows: rows.iter().map(fields).collect() }
}

fn notes(Prices { currency, source, .. }: &Prices, disks: DiskFailures) -> Vec<String> {
    let [percent, days] = [100.0 * disks.failure_rate, disks.replacement_days].map(number_text);
    vec![
        "A cluster goes on serving while that many nodes are absent. Its data outlasts that many \
         lost disks, if need be by 'distkv salvage'."
            .to_owned(),
        "Disk is the log's records per user byte after the load; overwrites need room beyond it."
            .to_owned(),
        "A beaten row has no better mean than another under the same conditions. That may be \
         chance: 'within' is the reach of the 95 % interval of op/s."
            .to_owned(),
        format!("Costs are in {currency}. Prices: {source}."),
        format!(
            "The probability of losing data assumes that disks fail independently, {percent} % \
             of them a year, and are replaced within {days} days."
        ),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_is_beaten_only_by_one_that_is_nowhere_worse_under_the_same_conditions() {
        let row = |loss: u8, changed: &[(usize, f64)]| {
            let mut numbers = [Some(2.0); NUMBERS.len()];
            changed.iter().for_each(|(at, number)| numbers[*at] = Some(*number));
            Row { trials: Vec::new(), name: String::new(), conditions: vec![loss.into()], numbers }
        };
        let (plain, faster, riskier) = (row(0, &[]), (3, 3.0), (9, 3.0));
        assert!(
            row(0, &[faster, (2, 2.001), (4, 9.0)]).beats(&plain)
                && plain.beats(&row(0, &[riskier]))
        );
        for other in [row(0, &[]), row(1, &[faster]), row(0, &[faster, riskier])] {
            assert!(!other.beats(&plain) && !plain.beats(&other));
        }
    }
}
