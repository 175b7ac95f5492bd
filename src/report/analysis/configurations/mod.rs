//! Which configuration to deploy: what each one tolerates, stores, achieves, costs and risks, and
//! whether another one dominates it under the same conditions.

mod references;
mod scores;
mod sites;

pub use scores::Scores;
pub use sites::{DataSurvival, Sites};

use super::costs::Prices;
use crate::comparisons::{Ratio, baseline};
use crate::names::series_name;
use crate::points::Point;
use crate::trials::{ParameterList, peak_metric};
use distkv_experiment::figure::FigureSpec;
use distkv_experiment::language::in_english;
use distkv_experiment::metric::Metric;
use distkv_experiment::{DiskFailures, Experiment, Parameters};
use std::collections::BTreeSet;

/// The configurations of one experiment.
#[derive(Clone, Debug)]
pub struct Configurations<'a> {
    /// The parameters that tell systems apart.
    pub system_keys: Vec<String>,
    /// The parameters that tell conditions apart.
    pub condition_keys: Vec<String>,
    /// The parameters that vary, but never between a row and its reference.
    pub scenario_keys: Vec<String>,
    /// By conditions, then by tolerated failures, then by data shards; never empty.
    pub rows: Vec<Row<'a>>,
}

/// One configuration under one set of conditions. It refers to other rows by their indices.
#[derive(Clone, Debug)]
pub struct Row<'a> {
    pub point: &'a Point<'a>,
    /// The name of its system.
    pub name: String,
    /// The same for programs.
    pub english_name: String,
    pub system: ParameterList,
    pub conditions: ParameterList,
    /// Its baseline, which has leader writes if routes are compared.
    pub baseline: Option<usize>,
    /// Its baseline under the same route.
    pub reference: Option<usize>,
    /// The parameters that tell its system from the others in a scenario.
    pub identity: ParameterList,
    /// The name of that identity.
    pub short_name: String,
    pub scores: Scores,
    /// The first row that dominates it under the same conditions.
    pub dominated_by: Option<usize>,
    pub speedup: Option<Ratio>,
    pub peak_speedup: Option<Ratio>,
    /// None unless its nodes are at sites.
    pub sites: Option<Sites>,
}

impl<'a> Configurations<'a> {
    /// None unless some of the `points` have valid trials under load.
    pub fn new(
        experiment: &Experiment,
        points: &[&'a Point<'a>],
        disks: DiskFailures,
        prices: &Prices,
    ) -> Option<Self> {
        let (system_keys, condition_keys): (Vec<String>, Vec<String>) =
            shown_keys(experiment).into_iter().partition(|key| Parameters::is_compared(key));
        let mut rows: Vec<Row<'a>> = points
            .iter()
            .filter(|point| point.throughput().is_some())
            .map(|point| {
                Row::new(point, &system_keys, &condition_keys, Scores::new(point, disks, prices))
            })
            .collect();
        if rows.is_empty() {
            return None;
        }
        rows.sort_by_cached_key(Row::sort_key);
        let mut configurations =
            Self { system_keys, condition_keys, scenario_keys: Vec::new(), rows };
        configurations.find_dominated();
        if let Some(baseline) = &experiment.baseline {
            configurations.compare_with(baseline);
        }
        configurations.name_systems();
        Some(configurations)
    }

    pub fn points(&self) -> impl Iterator<Item = &'a Point<'a>> {
        self.rows.iter().map(|row| row.point)
    }

    /// Rows with the same conditions are neighbours.
    fn find_dominated(&mut self) {
        let mut start = 0;
        for rivals in self.rows.chunk_by_mut(|left, right| left.conditions == right.conditions) {
            let scores: Vec<Scores> = rivals.iter().map(|row| row.scores).collect();
            for row in rivals {
                let first = scores.iter().position(|other| other.dominates(&row.scores));
                row.dominated_by = first.map(|index| start + index);
            }
            start += scores.len();
        }
    }

    /// `name` is the baseline as the experiment file selects it.
    fn compare_with(&mut self, name: &str) {
        let keys = self.system_keys.iter().chain(&self.condition_keys);
        let shown: Vec<&str> = keys.map(String::as_str).collect();
        let points: Vec<&Point<'a>> = self.points().collect();
        let baselines = baseline::find(name, &shown, &points, |_| ());
        let references = baseline::find_on_same_route(name, &shown, &points, |_| ());
        for ((row, baseline), reference) in self.rows.iter_mut().zip(baselines).zip(references) {
            row.baseline = baseline.found();
            row.reference = reference.found();
            let ratio = |metric| Ratio::paired(row.point, points[row.baseline?], &metric);
            (row.speedup, row.peak_speedup) = (ratio(Metric::Throughput), ratio(peak_metric()));
        }
        if self.rows.iter().all(|row| row.reference.is_none()) {
            self.compare_routes();
        }
    }
}

impl<'a> Row<'a> {
    /// A row that is not yet compared with any other.
    fn new(
        point: &'a Point<'a>,
        system_keys: &[String],
        condition_keys: &[String],
        scores: Scores,
    ) -> Self {
        let system = select(point, system_keys);
        Self {
            point,
            name: series_name(&system, &point.trials),
            english_name: in_english(|| series_name(&system, &point.trials)),
            system,
            conditions: select(point, condition_keys),
            baseline: None,
            reference: None,
            identity: ParameterList::default(),
            short_name: String::new(),
            scores,
            dominated_by: None,
            speedup: None,
            peak_speedup: None,
            sites: Sites::new(point),
        }
    }

    fn sort_key(&self) -> impl Ord + use<> {
        // No parameter is negative, so numbers have the order of their bits.
        let conditions: Vec<(Option<u64>, String)> = self
            .conditions
            .iter()
            .map(|(_, value)| (value.as_f64().map(f64::to_bits), value.to_string()))
            .collect();
        let data_shards = self.point.parameters().parsed_code().ok().map(|code| code.k());
        (conditions, self.scores.tolerated_node_failures, data_shards)
    }
}

/// The parameters of the experiment's figures, with the policy and the code, which implies the
/// number of nodes.
fn shown_keys(experiment: &Experiment) -> BTreeSet<String> {
    let mut keys: BTreeSet<String> =
        experiment.figures.iter().flat_map(FigureSpec::parameters).map(str::to_owned).collect();
    keys.insert("policy".to_owned());
    keys.insert("code".to_owned());
    keys.remove("nodes");
    keys
}

/// The point's values of `keys`. A derived parameter such as `k` is null.
fn select(point: &Point<'_>, keys: &[String]) -> ParameterList {
    keys.iter().map(|key| (key, point.values().get(key).cloned().unwrap_or_default())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples;
    use crate::format::Bounded;
    use crate::points::PointTable;
    use crate::trials::Trial;

    fn configurations<'a>(
        experiment: &Experiment,
        points: &'a PointTable<'a>,
    ) -> Option<Configurations<'a>> {
        let prices = Prices::built_in().unwrap();
        Configurations::new(experiment, &points.of("X"), DiskFailures::default(), &prices)
    }

    fn experiment() -> Experiment {
        samples::experiment("x = 'value_bytes'\ny = 'throughput'")
    }

    #[test]
    fn a_speedup_refers_to_the_baseline_under_the_same_conditions() {
        let trials = Trial::from_results(&samples::results(&[(10_000, 0.0), (2000, 0.0)]));
        let points = PointTable::new(&trials);
        let rows = configurations(&experiment(), &points).unwrap().rows;

        let sizes: Vec<u64> = rows.iter().map(|row| row.point.parameters().value_bytes).collect();
        assert_eq!(sizes, [2000, 2000, 10_000, 10_000]);
        let baselines: Vec<Option<usize>> = rows.iter().map(|row| row.baseline).collect();
        assert_eq!(baselines, [None, Some(0), None, Some(2)]);
        let speedup = rows[1].speedup.unwrap();
        assert!((speedup.value() - 2.0).abs() < 0.01, "{speedup:?}");
        assert_eq!(speedup.bounded, Bounded::Exact);
        assert_eq!(rows[0].scores.survived_disk_failures, Some(4));
        assert_eq!(rows[1].scores.survived_disk_failures, Some(2));
    }

    #[test]
    fn a_row_is_dominated_only_under_the_same_conditions() {
        let trials = Trial::from_results(&samples::results(&[(1000, 0.0), (2000, 0.0)]));
        let points = PointTable::new(&trials);
        let mut configurations = configurations(&experiment(), &points).unwrap();
        let scores = configurations.rows[0].scores;
        for row in &mut configurations.rows {
            row.scores = scores;
        }
        configurations.rows[1].scores.ops_per_s = Some(1e9);
        configurations.find_dominated();
        let dominating: Vec<Option<usize>> =
            configurations.rows.iter().map(|row| row.dominated_by).collect();
        assert_eq!(dominating, [Some(1), None, None, None]);
    }

    #[test]
    fn invalid_trials_make_no_row() {
        let mut results = samples::results(&[(1000, 0.0)]);
        for result in &mut results {
            result.invalid_reasons.push("late".to_owned());
        }
        let trials = Trial::from_results(&results);
        assert!(configurations(&experiment(), &PointTable::new(&trials)).is_none());
    }
}
