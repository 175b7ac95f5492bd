//! The systems, scenarios and values of a dataset, as sentences and tables name them.

use crate::analysis::dataset::{Condition, Dataset, Measure, Observation};
use crate::figures::Plot;
use crate::format::{Bounded, amount_text, factor_text, number_text};
use crate::names::{condition_text, legend_name};
use distkv_experiment::figure_spec::PERCENTILE;
use distkv_experiment::metric::Unit;
use serde_json::Value;

/// The name of the system with this index.
pub fn system(dataset: &Dataset<'_>, index: usize) -> String {
    legend_name(&dataset.systems[index].name, is_marked_as_simulated(dataset, index))
}

/// False if all systems are simulated, since the answer then says so once.
pub fn is_marked_as_simulated(dataset: &Dataset<'_>, index: usize) -> bool {
    dataset.systems[index].is_simulated && dataset.systems.iter().any(|other| !other.is_simulated)
}

/// What the values of a dataset are, without an article or a unit.
pub fn measure(dataset: &Dataset<'_>) -> String {
    let is_one_panel = dataset.panel.is_some() || dataset.figure.split.is_none();
    let name = if is_one_panel && let Plot::Stacked(bars) = &dataset.first_panel().plot {
        bars.quantity.name.clone()
    } else {
        dataset.metric().what()
    };
    match dataset.measure {
        Measure::Metric | Measure::Ratio => name,
        Measure::Median => format!("median {name}"),
        Measure::ServedLoad => "highest served load".to_owned(),
    }
}

pub fn unit(dataset: &Dataset<'_>) -> Unit {
    match dataset.measure {
        Measure::Metric | Measure::Median => dataset.metric().unit_kind(),
        Measure::Ratio => Unit::Times,
        Measure::ServedLoad => Unit::OperationsPerSecond,
    }
}

/// A value of a dataset with its unit.
pub fn value(dataset: &Dataset<'_>, value: f64) -> String {
    let unit = unit(dataset);
    if unit == Unit::Times {
        factor_text(value)
    } else if unit == Unit::PerByte {
        number_text(value)
    } else {
        amount_text(value, unit)
    }
}

/// The value of an observation with its unit, and with its sign if it is a lower bound.
pub fn observed_value(dataset: &Dataset<'_>, observation: &Observation<'_>) -> String {
    let bounded = Bounded::new(observation.is_lower_bound, false);
    format!("{}{}", bounded.sign(), value(dataset, observation.value.value()))
}

/// A scenario as it follows the word "at": `1 % loss with 16 KiB`.
pub fn scenario(dataset: &Dataset<'_>, conditions: &[Condition]) -> String {
    if !conditions.is_empty() {
        let texts: Vec<String> = conditions.iter().map(|part| condition(dataset, part)).collect();
        return texts.join(" with ");
    }
    let x_axis = dataset.x_axis();
    match Condition::from_axis(x_axis, 0) {
        Some(x) if !x_axis.key.is_empty() => condition(dataset, &x),
        Some(_) | None => "this point".to_owned(),
    }
}

/// A condition with as many words as it needs apart from its axis.
pub fn condition(dataset: &Dataset<'_>, condition: &Condition) -> String {
    match condition {
        Condition::Phase { event: None, .. } => "the start".to_owned(),
        Condition::Phase { event: Some(event), .. } => format!("the event '{event}'"),
        Condition::Parameter { key, value, text } => parameter(dataset, key, value, text),
    }
}

fn parameter(dataset: &Dataset<'_>, key: &str, value: &Value, text: &str) -> String {
    match key {
        PERCENTILE => format!("p{}", value.as_f64().unwrap_or_default()),
        "value_bytes" => text.to_owned(),
        "label" => match &dataset.style().x.label {
            Some(axis_label) if dataset.x_axis().key == key => format!("{axis_label} = {text}"),
            Some(_) | None => format!("the case '{text}'"),
        },
        _ => condition_text(key, value),
    }
}
