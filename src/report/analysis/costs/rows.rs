//! The costs at an experiment's points, with their prices relative to the baseline.

use super::Prices;
use crate::comparisons::{Ratio, baseline};
use crate::points::{Cost, Point};
use crate::trials::ParameterList;
use distkv_experiment::Experiment;
use distkv_experiment::figure::FigureSpec;

/// The cost of an operation at one point.
#[derive(Clone, Debug)]
pub struct CostRow {
    /// The parameters that differ between the points.
    pub parameters: ParameterList,
    pub cost: Cost,
    pub has_baseline: bool,
    /// The price relative to that of the baseline; None unless some pair of trials has both prices.
    pub ratio: Option<Ratio>,
}

/// A row for each of the `points` that has a cost; None if none can be compared with the baseline.
pub fn cost_rows(
    experiment: &Experiment,
    points: &[&Point<'_>],
    prices: &Prices,
) -> Option<Vec<CostRow>> {
    let name = experiment.baseline.as_deref()?;
    let mut points = points.to_vec();
    points.retain(|point| point.cost().is_some());
    let varying = baseline::varying_keys(&points);
    points.sort_by_cached_key(|point| {
        varying.iter().map(|key| format!("{},", point.value(key))).collect::<String>()
    });
    let mut shown: Vec<&str> = experiment.figures.iter().flat_map(FigureSpec::parameters).collect();
    // The baseline's name may be in a parameter that no figure has.
    shown.extend(varying.iter().filter(|key| points.iter().any(|point| point.value(key) == name)));
    let trial_prices = |point: &Point<'_>| {
        point.trial_costs().iter().map(|cost| prices.of_million(cost.as_ref()?)).collect()
    };
    let mut rows = Vec::new();
    for (point, search) in points.iter().zip(baseline::find(name, &shown, &points, |_| ())) {
        let baseline = search.found().map(|index| points[index]);
        rows.push(CostRow {
            parameters: varying.iter().map(|&key| (key, point.value(key).clone())).collect(),
            cost: point.cost()?,
            has_baseline: baseline.is_some(),
            ratio: baseline.and_then(|baseline| Ratio::paired_by(point, baseline, trial_prices)),
        });
    }
    rows.iter().any(|row| row.has_baseline).then_some(rows)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::points::PointTable;
    use crate::trials::Trial;
    use distkv_experiment::Parameters;
    use distkv_experiment::sample::sample;

    fn built_in(id: &str) -> Experiment {
        Experiment::built_in().unwrap().into_iter().find(|experiment| experiment.id == id).unwrap()
    }

    fn rows(experiment: &Experiment, trials: &[Trial], prices: &Prices) -> Option<Vec<CostRow>> {
        cost_rows(experiment, &PointTable::new(trials).of(&experiment.id), prices)
    }

    fn trial(repeat: u32, policy: &str, value_bytes: u64) -> Trial {
        let policy = policy.to_owned();
        let mut config = Parameters { policy, value_bytes, ..Parameters::default() };
        config.normalise();
        Trial::new(sample("chapter-value-size", repeat, config, 900))
    }

    #[test]
    fn a_price_is_compared_with_the_baseline_under_the_same_conditions() {
        let experiment = built_in("chapter-value-size");
        let mut trials = Vec::new();
        for repeat in 0..3 {
            trials.push(trial(repeat, "craft", 1000));
            trials.push(trial(repeat, "replicate", 1000));
        }
        trials.push(trial(0, "craft", 9000));
        let prices = Prices { cpu_hour: 0.0, ..Prices::built_in().unwrap() };
        assert!(rows(&experiment, &trials[6..], &prices).is_none(), "nothing is compared");

        let rows = rows(&experiment, &trials, &prices).unwrap();
        let row = |policy: &str, value_bytes: u64| {
            let is_wanted = |row: &&CostRow| {
                row.parameters.get("policy") == Some(&policy.into())
                    && row.parameters.get("value_bytes") == Some(&value_bytes.into())
            };
            rows.iter().find(is_wanted).unwrap()
        };
        let ratio = row("craft", 1000).ratio.unwrap().estimate;
        // Erasure coding sends five thirds of a value instead of five values.
        for number in [ratio.value(), ratio.low.unwrap(), ratio.high.unwrap()] {
            assert!((number - 0.33).abs() < 0.005, "{ratio:?}");
        }
        assert!(!row("replicate", 1000).has_baseline);
        assert!(!row("craft", 9000).has_baseline);
    }

    #[test]
    fn what_a_figure_compares_has_its_cost_even_if_several_parameters_differ() {
        let prices = Prices::built_in().unwrap();
        for (id, baselines) in [("chapter-ycsb", 3), ("load-balancer", 1)] {
            let experiment = built_in(id);
            let quick = experiment.clone().under_profile("quick").unwrap();
            let planned = Experiment { repeats: 1, ..quick }.trials(1).unwrap();
            let trials: Vec<Trial> = planned
                .into_iter()
                .map(|trial| Trial::new(sample(id, trial.repeat, trial.config, 900)))
                .collect();
            let rows = rows(&experiment, &trials, &prices).unwrap();
            let compared = rows.iter().filter(|row| row.ratio.is_some());
            assert_eq!(compared.count() + baselines, rows.len(), "{id}: {rows:?}");
        }
    }
}
