//! The rows of a figure by system and scenario, which is how sentences speak of them.
//!
//! A system is what is compared, such as a policy with its code. All other parameters that vary are
//! conditions, whether they stand on an axis, above a panel or in the legend. A scenario is a list
//! of conditions.

mod grouping;

use crate::comparisons::Weakness;
use crate::figures::{Axis, Figure, Panel, Plot, Row, Series, Split};
use crate::format::Bounded;
use crate::names::{legend_name, parameter_text, refers_to};
use crate::points::Point;
use crate::trials::{ParameterList, matches, same};
use distkv_experiment::figure::Adjusted;
use distkv_experiment::metric::Metric;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The numbers of a figure, or of one of its panels if each has a metric of its own.
#[derive(Debug)]
pub struct Dataset<'a> {
    pub figure: &'a Figure,
    /// That panel; None if the dataset covers the whole figure.
    pub panel: Option<&'a Panel>,
    pub measure: Measure,
    pub systems: Vec<System>,
    /// The conditions that vary. In each scenario, that of the x axis comes first.
    pub scenarios: Vec<Vec<Condition>>,
    pub observations: Vec<Observation<'a>>,
    /// The index of the system that is the baseline, if exactly one is.
    pub baseline: Option<usize>,
    /// The index of the first observation of each system in each scenario.
    indices: BTreeMap<(usize, usize), usize>,
}

/// What the values of a dataset are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Measure {
    /// The figure's metric. For a timeline, that is its mean between two events.
    Metric,
    /// The ratio of that metric to the baseline's.
    Ratio,
    /// The median of a distribution.
    Median,
    /// The highest offered load up to which all operations were served.
    ServedLoad,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct System {
    /// The name for readers.
    pub name: String,
    english_name: String,
    pub parameters: ParameterList,
    pub is_simulated: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Condition {
    Parameter {
        key: String,
        value: Value,
        /// The value as an axis shows it.
        text: String,
    },
    /// The part of a timeline up to the next event.
    Phase {
        /// The number of events before it.
        number: usize,
        /// The name of the event that begins it; None for the first phase.
        event: Option<String>,
    },
}

/// The row of one system in one scenario, both given by their indices.
#[derive(Clone, Debug)]
pub struct Observation<'a> {
    pub system: usize,
    pub scenario: usize,
    /// Its series, if that consists of its system and some of its conditions.
    pub series_with_conditions: Option<&'a Series>,
    pub panel: &'a Panel,
    pub row: &'a Row,
}

impl<'a> Dataset<'a> {
    /// The dataset of all panels of a figure that has one metric.
    pub(super) fn from_figure(figure: &'a Figure) -> Self {
        Self::empty(figure, None).with_all_panels()
    }

    /// The highest load that each system serves; None unless `figure` shows latencies up to overload.
    pub(super) fn of_served_load(figure: &'a Figure) -> Option<Self> {
        if !figure.panels.iter().any(grouping::is_under_rising_load) {
            return None;
        }
        Some(Self { measure: Measure::ServedLoad, ..Self::empty(figure, None) }.with_all_panels())
    }

    fn with_all_panels(mut self) -> Self {
        let figure = self.figure;
        for panel in &figure.panels {
            grouping::add_rows(&mut self, panel, panel_condition(figure, panel).as_ref());
        }
        self.finished()
    }

    /// The dataset of a panel that has a metric of its own.
    pub(super) fn from_panel(figure: &'a Figure, panel: &'a Panel) -> Self {
        let mut dataset = Self::empty(figure, Some(panel));
        grouping::add_rows(&mut dataset, panel, None);
        dataset.finished()
    }

    fn empty(figure: &'a Figure, panel: Option<&'a Panel>) -> Self {
        let first = panel.unwrap_or_else(|| figure.first_panel());
        let measure = match first.plot {
            Plot::Distributions => Measure::Median,
            Plot::Surface(_) => Measure::Ratio,
            Plot::Points(_) | Plot::Stacked(_) | Plot::Timelines(_) => {
                if first.style.ratio {
                    Measure::Ratio
                } else {
                    Measure::Metric
                }
            }
        };
        Self {
            figure,
            panel,
            measure,
            systems: Vec::new(),
            scenarios: Vec::new(),
            observations: Vec::new(),
            baseline: None,
            indices: BTreeMap::new(),
        }
    }

    fn finished(mut self) -> Self {
        // The conditions that all scenarios share are part of the setup.
        let mut common = self.scenarios.first().cloned().unwrap_or_default();
        common.retain(|condition| self.scenarios.iter().all(|other| other.contains(condition)));
        for scenario in &mut self.scenarios {
            scenario.retain(|condition| !common.contains(condition));
        }
        let has_one_baseline = self.panel.is_some() || !self.figure.has_several_baselines();
        let of_baselines = self.observations.iter().filter(|found| found.row.pairing.is_baseline);
        let systems: BTreeSet<usize> = of_baselines.map(|found| found.system).collect();
        if systems.len() == 1 && has_one_baseline && !self.has_several_baselines() {
            self.baseline = systems.first().copied();
        }
        self
    }

    /// Its own panel, or else the first one of the figure.
    pub fn first_panel(&self) -> &'a Panel {
        self.panel.unwrap_or_else(|| self.figure.first_panel())
    }

    pub fn metric(&self) -> &'a Metric {
        self.panel.map_or_else(|| self.figure.metric(), |panel| &panel.metric)
    }

    pub fn x_axis(&self) -> &'a Axis {
        &self.first_panel().x_axis
    }

    pub fn style(&self) -> &'a Adjusted {
        self.panel.map_or(&self.figure.style, |panel| &panel.style)
    }

    /// The baseline as a sentence names it.
    pub fn baseline_name(&self) -> String {
        self.panel
            .map_or_else(|| self.figure.baseline_name(), |panel| panel.baseline_name().to_owned())
    }

    /// The name of the system with this index.
    pub fn system_name(&self, index: usize) -> String {
        legend_name(&self.systems[index].name, self.is_marked_as_simulated(index))
    }

    /// The name of the system with this index, or else that of the baseline.
    pub fn reference_name(&self, index: Option<usize>) -> String {
        index.map_or_else(|| self.baseline_name(), |index| self.system_name(index))
    }

    /// False if all systems are simulated, since the answer then says so once.
    pub fn is_marked_as_simulated(&self, index: usize) -> bool {
        self.systems[index].is_simulated && self.systems.iter().any(|other| !other.is_simulated)
    }

    pub fn is_ratio(&self) -> bool {
        self.measure == Measure::Ratio
    }

    /// True if its systems have baselines of different sizes.
    pub fn has_several_baselines(&self) -> bool {
        !self.panel.map_or_else(|| self.figure.baseline_sizes(), Panel::baseline_sizes).is_empty()
    }

    /// True if a greater value is better; None if neither direction is.
    pub fn is_more_better(&self) -> Option<bool> {
        if self.measure == Measure::ServedLoad {
            return Some(true);
        }
        self.metric().more_is_better()
    }

    /// True if paired trials have given ratios to the baseline.
    pub fn has_ratios(&self) -> bool {
        self.observations.iter().any(|observation| observation.row.ratio.is_some())
    }

    pub fn observation(&self, system: usize, scenario: usize) -> Option<&Observation<'a>> {
        Some(&self.observations[*self.indices.get(&(system, scenario))?])
    }

    /// The observations of the system with this index.
    pub fn of_system(&self, system: usize) -> impl Iterator<Item = &Observation<'a>> {
        self.observations.iter().filter(move |observation| observation.system == system)
    }

    /// A failure that the system with this index does not survive, and its baseline does.
    pub fn weakness(&self, system: usize) -> Option<Weakness> {
        self.of_system(system).find_map(|observation| observation.row.pairing.weakness)
    }

    pub fn conditions(&self, observation: &Observation<'_>) -> &[Condition] {
        &self.scenarios[observation.scenario]
    }

    /// The index of the system that an experiment file calls `name`.
    pub fn system_named(&self, name: &str) -> Option<usize> {
        self.systems.iter().position(|system| system.is_named(name))
    }

    /// True if neither the scenario nor the setup contradicts the `wanted` values.
    pub fn is_at(&self, scenario: usize, wanted: &ParameterList) -> bool {
        wanted.iter().all(|(key, wanted)| {
            let mut conditions = self.scenarios[scenario].iter();
            let value = conditions.find_map(|condition| condition.value_of(key));
            value.or_else(|| self.common_value(key)).is_none_or(|value| matches(value, wanted))
        })
    }

    /// The value of a parameter that all its trials share, as far as the figure knows it.
    fn common_value(&self, key: &str) -> Option<&'a Value> {
        match self.panel {
            Some(panel) => panel.common_value(key),
            None => self.figure.common_value(key),
        }
    }
}

impl Observation<'_> {
    pub const fn value(&self) -> f64 {
        self.row.y.value()
    }

    pub fn is_lower_bound(&self) -> bool {
        self.row.bounded() == Bounded::AtLeast
    }

    /// The value that it has on the axis of the parameter `key`, if its panel has that axis.
    pub fn on_axis(&self, key: &str) -> Option<&Value> {
        if self.panel.x_axis.key == key {
            return Some(&self.panel.x_value(self.row).value);
        }
        let y_axis = self.panel.y_axis.as_ref()?;
        (y_axis.key == key).then(|| &y_axis.values[self.row.y_position()].value)
    }

    /// The one of `points` that it plots. Where its system was unavailable, that is another point of
    /// its series.
    pub fn point<'p>(&self, points: &[&'p Point<'p>]) -> Option<&'p Point<'p>> {
        let series = &self.panel.series[self.row.series];
        let of_series = points.iter().copied().filter(|point| {
            series.parameters.iter().all(|(key, value)| point.value(key) == value)
                && self.panel.origin.has(point)
        });
        let mismatch = |point: &&Point<'_>| {
            let axes = std::iter::once(&self.panel.x_axis).chain(&self.panel.y_axis);
            let differs =
                |key| self.on_axis(key).is_some_and(|value| !same(value, point.value(key)));
            let count = axes.filter(|axis| differs(&axis.key)).count();
            (count, point.is_simulated() != series.is_simulated())
        };
        of_series.min_by_key(mismatch)
    }
}

impl System {
    /// True if an experiment file may refer to it by `name`: as readers see it, in English, or by
    /// its parameters.
    fn is_named(&self, name: &str) -> bool {
        self.name == name
            || refers_to(name, &self.english_name)
            || self.parameters.written() == name
    }
}

impl Condition {
    pub fn from_parameter(key: &str, value: &Value) -> Self {
        Self::Parameter {
            key: key.to_owned(),
            value: value.clone(),
            text: parameter_text(key, value),
        }
    }

    /// The value at `position` of `axis`; None if the axis is shorter.
    pub fn from_axis(axis: &Axis, position: usize) -> Option<Self> {
        let on_axis = axis.values.get(position)?.clone();
        Some(Self::Parameter { key: axis.key.clone(), value: on_axis.value, text: on_axis.text })
    }

    /// True if it is a value of the parameter `key`.
    pub fn is_of(&self, key: &str) -> bool {
        self.value_of(key).is_some()
    }

    /// Its value, if it is one of the parameter `wanted`.
    pub fn value_of(&self, wanted: &str) -> Option<&Value> {
        match self {
            Self::Parameter { key, value, .. } if key == wanted => Some(value),
            Self::Parameter { .. } | Self::Phase { .. } => None,
        }
    }
}

/// The condition that tells `panel` from the others of its figure, if a parameter does.
fn panel_condition(figure: &Figure, panel: &Panel) -> Option<Condition> {
    let Some(Split::Parameter(key)) = &figure.split else { return None };
    Some(Condition::from_parameter(key, &panel.label.as_ref()?.value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::{experiment, figure, results};

    #[test]
    fn a_latency_over_the_offered_load_gives_the_highest_load_that_was_served() {
        let mut all_results = Vec::new();
        // A made-up trial serves 1,000 operations in 1.5 s.
        for offered in [300.0, 600.0, 5000.0] {
            for mut result in results(&[(1024, 0.0)]) {
                result.trial.config.offered_ops_per_s = offered;
                result.phases[1].not_started = u64::from(offered > 1000.0);
                all_results.push(result);
            }
        }
        let figure = figure(&experiment("x = 'offered_ops_per_s'\ny = 'put_p99'"), &all_results);
        assert_eq!(Dataset::from_figure(&figure).measure, Measure::Metric);
        let dataset = Dataset::of_served_load(&figure).unwrap();
        let served: Vec<f64> =
            dataset.observations.iter().map(|observation| observation.value()).collect();
        assert_eq!(dataset.measure, Measure::ServedLoad);
        assert_eq!(served, [600.0; 2]);
    }

    #[test]
    fn the_baseline_is_found_whatever_its_name_and_the_kind_of_figure() {
        for block in [
            "x = 'value_bytes'",
            "x = 'value_bytes'\nnames = { replicate = 'coded 3+2', craft = '5 copies' }",
            "kind = 'timeline'",
            "kind = 'timeline'\nnames = { replicate = 'Base' }",
        ] {
            let experiment = experiment(&format!("y = 'throughput'\n{block}"));
            let figure = figure(&experiment, &results(&[(1024, 0.0)]));
            let dataset = Dataset::from_figure(&figure);
            let system = &dataset.systems[dataset.baseline.unwrap()];
            assert_eq!(system.parameters.get("policy").unwrap(), "replicate", "{block}");
        }
    }

    #[test]
    fn a_figure_of_ratios_has_no_system_for_its_baseline() {
        let experiment = experiment("x = 'value_bytes'\ny = 'throughput'\nratio = true");
        let figure = figure(&experiment, &results(&[(1024, 0.0)]));
        assert_eq!(Dataset::from_figure(&figure).baseline, None);
    }
}
