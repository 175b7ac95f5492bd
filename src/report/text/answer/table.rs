//! The small table of an answer: the values of a figure without their intervals.

use super::phrases;
use crate::analysis::comparison::Outcome;
use crate::analysis::dataset::{Condition, Dataset, Measure, Observation};
use crate::format::table::{Field, Pivot, TERMINAL_WIDTH, Table};
use crate::format::{LargerUnit, capitalised, number_text, ratio_number, with_unit};
use crate::names::{event_name, legend_name};
use crate::trials::{Note, ParameterList};
use distkv_experiment::text;
use std::collections::BTreeSet;

/// It stands before a value with flaws.
const FLAW_MARK: &str = "\u{2020}";

/// The table of a figure's datasets, and the notes on its marks. If each panel has a metric of its own,
/// `columns` may select panels, and `at` scenarios.
pub fn build(
    datasets: &[Dataset<'_>],
    columns: &[String],
    at: &ParameterList,
) -> (Option<Table>, Vec<String>) {
    let Some(first) = datasets.first() else { return (None, Vec::new()) };
    let mut builder = Builder::default();
    if first.panel.is_some() {
        builder.add_metrics(datasets, columns, at);
    } else if first.scenarios.len() == 1 {
        builder.add_values_and_ratios(first);
    } else {
        builder.add_scenarios(first);
    }
    (builder.table(), builder.notes())
}

pub fn ratio_field(ratio: f64) -> Field {
    Field::Named(ratio.into(), ratio_number(ratio))
}

#[derive(Default)]
struct Builder {
    /// The heading above the names of the rows.
    corner: String,
    pivot: Pivot,
    /// The row and column of each field in `pivot`.
    filled: BTreeSet<(String, String)>,
    flaws: Vec<Note>,
}

/// What the values of a dataset are.
struct Heading {
    text: String,
    /// The size of the unit that it names, in the unit of the values.
    factor: f64,
}

impl Builder {
    /// Adds a column for each metric among `columns`, or for all if that is empty.
    fn add_metrics(&mut self, datasets: &[Dataset<'_>], columns: &[String], at: &ParameterList) {
        let mut quantities = BTreeSet::new();
        for dataset in datasets {
            let Some(label) = &dataset.first_panel().label else { continue };
            if columns.is_empty() || columns.iter().any(|name| label.value == *name) {
                self.add_metric(dataset, &label.name, at);
                quantities.insert(with_unit(&phrases::measure(dataset), phrases::unit(dataset)));
            }
        }
        let first = &datasets[0];
        let selected: Vec<usize> =
            (0..first.scenarios.len()).filter(|scenario| first.is_at(*scenario, at)).collect();
        if let [only] = selected[..]
            && let Some(name) = phrases::scenario_name(first, &first.scenarios[only])
        {
            self.corner = name;
        } else if quantities.len() == 1 {
            // Panels of a single quantity are named after their conditions.
            self.corner = quantities.into_iter().collect();
        }
    }

    fn add_metric(&mut self, dataset: &Dataset<'_>, column: &str, at: &ParameterList) {
        let mut selected: Vec<&Observation<'_>> = dataset.observations.iter().collect();
        selected.retain(|observation| dataset.is_at(observation.scenario, at));
        let has_one_scenario = selected.iter().all(|other| other.scenario == selected[0].scenario);
        for observation in selected {
            let conditions = if has_one_scenario { &[] } else { dataset.conditions(observation) };
            let field = self.field(dataset, observation, 1.0);
            self.insert(row_name(dataset, observation, conditions), column, field);
        }
    }

    /// Adds a column for the values in the only scenario, and one for their ratios.
    fn add_values_and_ratios(&mut self, dataset: &Dataset<'_>) {
        let heading = Heading::new(dataset);
        for observation in &dataset.observations {
            let field = self.field(dataset, observation, heading.factor);
            self.insert(dataset.system_name(observation.system), &heading.text, field);
        }
        if dataset.measure == Measure::Ratio {
            return;
        }
        let column = text!("answer-relative-column", baseline = short_baseline_name(dataset));
        for observation in &dataset.observations {
            let Some(Outcome { ratio, .. }) = Outcome::new(dataset, observation, None) else {
                continue;
            };
            let field = ratio_field(ratio.value()).bounded(ratio.bounded);
            self.insert(dataset.system_name(observation.system), &column, field);
        }
    }

    /// Adds a column for each value of the first condition. Further conditions get rows.
    fn add_scenarios(&mut self, dataset: &Dataset<'_>) {
        let heading = Heading::new(dataset);
        for observation in &dataset.observations {
            let (column, rest) = match dataset.conditions(observation).split_first() {
                Some((first, rest)) => (column_name(dataset, first), rest),
                None => (String::new(), &[][..]),
            };
            let field = self.field(dataset, observation, heading.factor);
            self.insert(row_name(dataset, observation, rest), &column, field);
        }
        let first = dataset.scenarios.first().and_then(|conditions| conditions.first());
        let has_cases = first.is_some_and(|condition| condition.is_of("label"));
        self.corner = match &dataset.style().x.label {
            Some(label) if has_cases => text!("answer-by-case", what = heading.text, axis = label),
            Some(_) | None => heading.text,
        };
    }

    /// The value of `observation` divided by `factor`. Its flaws are kept for the notes.
    fn field(
        &mut self,
        dataset: &Dataset<'_>,
        observation: &Observation<'_>,
        factor: f64,
    ) -> Field {
        let flaws = observation.row.flaws();
        for flaw in &flaws {
            if !self.flaws.contains(flaw) {
                self.flaws.push(*flaw);
            }
        }
        let is_ratio = dataset.measure == Measure::Ratio;
        let value = observation.value() / factor;
        let number = if is_ratio {
            ratio_number(value)
        } else if value.fract() == 0.0 {
            value.to_string()
        } else {
            number_text(value)
        };
        let mark = if flaws.is_empty() { "" } else { FLAW_MARK };
        Field::Named(value.into(), format!("{mark}{}{number}", observation.row.bounded().sign()))
    }

    /// Of several values whose rows and columns read the same, the first one stays.
    fn insert(&mut self, row: String, column: &str, field: Field) {
        if self.filled.insert((row.clone(), column.to_owned())) {
            self.pivot.insert(vec![row], column, field);
        }
    }

    fn table(&self) -> Option<Table> {
        if self.filled.is_empty() {
            return None;
        }
        let upright = self.pivot.table(&[&self.corner]);
        let transposed = self.pivot.transposed().table(&[&self.corner]);
        let is_transposed =
            upright.width() > TERMINAL_WIDTH && transposed.width() < upright.width();
        Some(if is_transposed { transposed } else { upright })
    }

    fn notes(&self) -> Vec<String> {
        if self.flaws.is_empty() {
            return Vec::new();
        }
        let terms: Vec<String> = self.flaws.iter().map(|flaw| flaw.term()).collect();
        vec![format!("{FLAW_MARK} {}.", capitalised(&terms.join(", ")))]
    }
}

impl Heading {
    fn new(dataset: &Dataset<'_>) -> Self {
        let what = phrases::measure(dataset);
        if dataset.measure == Measure::Ratio {
            let text = text!(
                "answer-relative-heading",
                what = what,
                baseline = short_baseline_name(dataset)
            );
            return Self { text, factor: 1.0 };
        }
        let unit = phrases::unit(dataset);
        let values = dataset.observations.iter().map(|observation| observation.value());
        match LargerUnit::for_amount(unit, values.fold(0.0, f64::max)) {
            Some(larger) => Self { text: larger.label(&what), factor: larger.factor },
            None => Self { text: with_unit(&what, unit), factor: 1.0 },
        }
    }
}

fn column_name(dataset: &Dataset<'_>, condition: &Condition) -> String {
    match condition {
        Condition::Phase { number, event: Some(event) } => {
            format!("{number}: {}", event_name(event))
        }
        Condition::Parameter { key, text, .. } if key == "label" || key == "sites" => text.clone(),
        Condition::Phase { .. } | Condition::Parameter { .. } => {
            phrases::condition(dataset, condition)
        }
    }
}

/// The system of `observation` with these of its `conditions`.
fn row_name(
    dataset: &Dataset<'_>,
    observation: &Observation<'_>,
    conditions: &[Condition],
) -> String {
    let mut name = dataset.system_name(observation.system);
    let mut unnamed: Vec<&Condition> = conditions.iter().collect();
    // The name of such a series has some of the conditions already.
    if let Some(series) = observation.series_with_conditions
        && !conditions.is_empty()
    {
        let is_marked = dataset.is_marked_as_simulated(observation.system);
        name = legend_name(&series.name, is_marked);
        unnamed.retain(|condition| !series.parameters.iter().any(|(key, _)| condition.is_of(key)));
    }
    for condition in unnamed {
        name.push_str(", ");
        name.push_str(&phrases::condition(dataset, condition));
    }
    name
}

fn short_baseline_name(dataset: &Dataset<'_>) -> String {
    if dataset.has_several_baselines() {
        return text!("answer-baseline");
    }
    dataset.baseline_name()
}
