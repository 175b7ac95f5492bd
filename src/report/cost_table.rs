//! The costs at an experiment's points, with the money relative to the baseline.

use super::baseline::{self, Found};
use super::cost::{Cost, Prices};
use super::data::ratio_text;
use super::paired::stand_together;
use super::result::TrialResult;
use super::stats::Estimate;
use super::table::{Field, Table};
use distkv_experiment::figure_spec::FigureSpec;
use distkv_experiment::spec::Experiment;
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// Trials of one configuration, by repeat.
struct Point<'a> {
    parameters: Map<String, Value>,
    trials: BTreeMap<u32, (&'a TrialResult, Cost)>,
}

/// The cost of an operation at every point; None if no point can be compared with the baseline.
pub(super) fn of(
    experiment: &Experiment,
    results: &[TrialResult],
    prices: &Prices,
) -> Option<Table> {
    let baseline = experiment.baseline.as_deref()?;
    let points = points(experiment, results);
    let varying = varying(&points);
    let figures = experiment.figures.iter().flat_map(FigureSpec::parameters);
    let mut shown: Vec<&str> = figures.map(String::as_str).collect();
    // The baseline's name may be in a parameter that no figure has.
    let has_name = |key: &&str| points.iter().any(|point| point.parameters[*key] == baseline);
    shown.extend(varying.iter().copied().filter(has_name));
    let counterpart = |own: &Point<'_>| {
        let candidates = points.iter().map(|base| (base, &base.parameters));
        match baseline::find(baseline, &shown, &own.parameters, candidates) {
            Found::Base(base) => Some(base),
            Found::Missing(_) | Found::Unwanted => None,
        }
    };
    if !points.iter().any(|point| counterpart(point).is_some()) {
        return None;
    }
    let row = |point: &Point<'_>| {
        let costs: Vec<Cost> = point.trials.values().map(|trial| trial.1).collect();
        let cost = Cost::median(&costs)?;
        let shown = |number: Option<f64>| Field::Number(number.unwrap_or(f64::NAN));
        let named = varying.iter().filter_map(|key| Some((key, point.parameters.get(*key)?)));
        // The policy of another store is its name.
        let named = named.filter(|(key, _)| !["command", "needs", "store"].contains(key));
        let named = named.map(|(key, value)| format!("{key} {}", plain(value)));
        let ratio = counterpart(point).map(|base| match over(point, base, prices) {
            Some(ratio) => ratio_text(&ratio),
            None => "unknown".to_owned(),
        });
        Some(vec![
            Field::Text(named.collect::<Vec<_>>().join(", ")),
            Field::Number(cost.cpu_us),
            Field::Number(cost.written_bytes),
            shown(cost.sent_bytes),
            shown(prices.of_million(&cost)),
            ratio.map_or(Field::Empty, Field::Text),
            shown(prices.of_month(&cost)),
        ])
    };
    let currency = &prices.currency;
    let headings = [
        "at".to_owned(),
        "CPU (\u{b5}s)".to_owned(),
        "written (B)".to_owned(),
        "sent (B)".to_owned(),
        format!("{currency} for a million"),
        format!("over {baseline}"),
        format!("{currency} a month for a GB"),
    ];
    Some(Table::for_people(headings.iter().map(String::as_str), points.iter().filter_map(row)))
}

fn points<'a>(experiment: &Experiment, results: &'a [TrialResult]) -> Vec<Point<'a>> {
    let mut points: BTreeMap<String, Point<'a>> = BTreeMap::new();
    let ours = results.iter().filter(|result| result.trial.experiment == experiment.id);
    for result in ours.filter(|result| result.is_valid()) {
        let Some(cost) = Cost::of(result) else { continue };
        let mut parameters = result.trial.parameters().by_name();
        parameters.retain(|key, _| key != "seed" && key != "costs");
        let key = Value::Object(parameters.clone()).to_string();
        let new = || Point { parameters, trials: BTreeMap::new() };
        let point = points.entry(key).or_insert_with(new);
        point.trials.insert(result.trial.repeat, (result, cost));
    }
    points.into_values().collect()
}

/// The money relative to the baseline, in pairs of trials of one repeat.
fn over(point: &Point<'_>, base: &Point<'_>, prices: &Prices) -> Option<Estimate> {
    let pair = |(repeat, (result, cost)): (&u32, &(&TrialResult, Cost))| {
        let (other, base) = base.trials.get(repeat)?;
        let is_pair = stand_together(result, other);
        Some((prices.of_million(cost)?, prices.of_million(base)?)).filter(|_| is_pair)
    };
    let pairs: Vec<(f64, f64)> = point.trials.iter().filter_map(pair).collect();
    Estimate::of_mean_ratio(&pairs)
}

/// Parameters that differ between the points.
fn varying<'a>(points: &'a [Point<'_>]) -> BTreeSet<&'a str> {
    let Some(first) = points.first() else { return BTreeSet::new() };
    let all = points.iter().flat_map(|point| &point.parameters);
    let varying = all.filter(|(key, value)| first.parameters.get(*key) != Some(*value));
    varying.map(|(key, _)| key.as_str()).collect()
}

fn plain(value: &Value) -> String {
    match (value.as_str(), value.as_f64()) {
        (Some(text), _) => text.to_owned(),
        (None, Some(number)) => number.to_string(),
        (None, None) => value.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::TrialConfig;
    use distkv_experiment::sample::sample;

    #[test]
    fn money_is_held_against_the_baseline_at_the_same_place() {
        let all = Experiment::built_in().unwrap();
        let experiment = all.iter().find(|one| one.id == "E1").unwrap();
        let trial_of = |repeat: u32, policy: &str, value_bytes: u64| {
            let policy = policy.to_owned();
            let mut config = TrialConfig { policy, value_bytes, ..TrialConfig::default() };
            config.normalise();
            sample("E1", repeat, config, 900)
        };
        let mut results = Vec::new();
        for repeat in 0..3 {
            results.extend([trial_of(repeat, "craft", 1000), trial_of(repeat, "replicate", 1000)]);
        }
        results.push(trial_of(0, "craft", 9000));
        let prices = Prices { cpu_hour: 0.0, ..Prices::built_in().unwrap() };
        let text = of(experiment, &results, &prices).unwrap().markdown();
        let row = |what: &str| text.lines().find(|line| line.contains(what)).unwrap().to_owned();
        // Coding sends five thirds of a value instead of five values.
        let coded = row("policy craft, value_bytes 1000 |");
        assert!(coded.contains("| 0.33x (0.33-0.33) |"), "{text}");
        assert!(row("policy replicate").contains(" | - | "), "{text}");
        assert!(row("value_bytes 9000 |").contains(" | - | "), "{text}");
        assert_eq!(of(experiment, &results[6..], &prices), None, "nothing is compared");
    }

    #[test]
    fn what_a_figure_compares_has_its_cost_even_if_several_parameters_differ() {
        let prices = Prices::built_in().unwrap();
        for (id, baselines) in [("E8", 3), ("E16", 1), ("E16-latency", 1)] {
            let mut all = Experiment::built_in().unwrap().into_iter();
            let experiment = all.find(|one| one.id == id).unwrap();
            let quick = experiment.clone().under_profile("quick").unwrap();
            let trials = Experiment { repeats: 1, ..quick }.trials(1).unwrap();
            let results: Vec<TrialResult> = trials
                .into_iter()
                .map(|trial| sample(id, trial.repeat, trial.config, 900))
                .collect();
            let table = super::of(&experiment, &results, &prices).unwrap();
            let compared = table.rows.iter().filter(|row| row[5].text().contains("x ("));
            assert_eq!(compared.count() + baselines, table.rows.len(), "{id}: {:?}", table.rows);
        }
    }
}
