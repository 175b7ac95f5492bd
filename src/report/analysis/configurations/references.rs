//! Compares each row with its baseline under the same route, and divides the varied parameters into
//! those that name a system and those that describe a scenario.
//!
//! The files pair all routes with one baseline, which has leader writes. Those ratios include the
//! effect of the route, so neither a sentence nor the terminal uses them.

use super::{Configurations, Row, select};
use crate::analysis::dataset::Condition;
use crate::comparisons::Ratio;
use crate::names::{series_name, shown_value};
use crate::trials::Note;
use distkv_experiment::Parameters;
use distkv_experiment::metric::Metric;
use serde_json::Value;

/// The parameters that always belong to the name of a system.
const OF_NAME: [&str; 6] = ["policy", "code", "store", "command", "needs", "label"];

impl Configurations<'_> {
    /// True if the peaks are the main result. In a sweep over the number of clients they are not.
    pub fn compares_peaks(&self) -> bool {
        self.points().any(|point| point.peak().is_some())
            && !self.scenario_keys.iter().any(|key| key == "clients")
    }

    /// The ratio of `metric` between `row` and its reference.
    pub fn ratio_to_reference(&self, row: &Row<'_>, metric: &Metric) -> Option<Ratio> {
        Ratio::paired(row.point, self.rows[row.reference?].point, metric)
    }

    /// The value of each of the scenario keys in `row`.
    pub fn scenario(&self, row: &Row<'_>) -> Vec<Condition> {
        let mut conditions = Vec::new();
        for key in &self.scenario_keys {
            let shown =
                shown_value(key, row.value(key), self.rows.iter().map(|row| row.value(key)));
            conditions.push(Condition::from_parameter(key, &shown));
        }
        conditions
    }

    /// The indices of the rows by scenario, with each baseline before the systems of its size.
    pub fn order_by_scenario(&self) -> Vec<usize> {
        let defaults = Parameters::default().by_name();
        let mut order: Vec<usize> = (0..self.rows.len()).collect();
        order.sort_by_cached_key(|&index| {
            let row = &self.rows[index];
            let mut scenario = Vec::new();
            for key in &self.scenario_keys {
                let value = row.value(key);
                let is_changed = defaults.get(key) != Some(value);
                scenario.push((value.as_f64().map(f64::to_bits), is_changed, value.to_string()));
            }
            (scenario, row.reference.unwrap_or(index), row.reference.is_some())
        });
        order
    }

    /// Makes its baseline the reference of each row that is the same system under another route.
    pub(super) fn compare_routes(&mut self) {
        for index in 0..self.rows.len() {
            let row = &self.rows[index];
            let is_same = |other: &usize| {
                OF_NAME.iter().all(|key| row.value(key) == self.rows[*other].value(key))
            };
            self.rows[index].reference = row.baseline.filter(is_same);
        }
    }

    /// A parameter belongs to the name of a system if some row differs in it from its reference.
    pub(super) fn name_systems(&mut self) {
        let mut name_keys = Vec::new();
        for key in self.condition_keys.iter().chain(&self.system_keys) {
            let differs =
                |row: &Row<'_>, index: usize| row.value(key) != self.rows[index].value(key);
            let mut rows = self.rows.iter();
            if OF_NAME.contains(&key.as_str())
                || rows.any(|row| row.reference.is_some_and(|index| differs(row, index)))
            {
                name_keys.push(key.clone());
            } else if self.rows.iter().any(|row| differs(row, 0)) {
                self.scenario_keys.push(key.clone());
            }
        }
        for row in &mut self.rows {
            row.identity = select(row.point, &name_keys);
            row.short_name = series_name(&row.identity, &row.point.trials);
        }
    }
}

impl Row<'_> {
    /// The notes of the main result, which are also those of its point in the main figure.
    pub fn main_notes(&self, compares_peaks: bool) -> &[Note] {
        match self.point.peak() {
            Some(peak) if compares_peaks => &peak.notes,
            Some(_) | None => self.point.notes(),
        }
    }

    /// A derived parameter such as `k` is null.
    fn value(&self, key: &str) -> &Value {
        self.point.values().get(key).unwrap_or(&Value::Null)
    }
}
