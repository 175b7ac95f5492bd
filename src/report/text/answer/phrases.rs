//! The ratios, scenarios and values of a dataset, as sentences and tables name them.

use crate::analysis::dataset::{Condition, Dataset, Measure, Observation};
use crate::figures::Plot;
use crate::format::{Bounded, amount_text, factor_text, number_text};
use crate::names::{condition_text, event_phrase};
use distkv_experiment::figure::PERCENTILE;
use distkv_experiment::quantity::Unit;
use serde_json::Value;

/// The least and the greatest of some ratios, each followed by `sign`: `2.5x to 2.9x`.
pub fn factors(ratios: impl Iterator<Item = f64> + Clone, bounded: Bounded, sign: &str) -> String {
    let text = |ratio: f64| {
        if ratio.is_finite() { factor_text(ratio) + sign } else { format!("\u{221e}{sign}") }
    };
    let least = text(ratios.clone().fold(f64::INFINITY, f64::min));
    let greatest = text(ratios.fold(f64::NEG_INFINITY, f64::max));
    let range = if least == greatest { least } else { format!("{least} to {greatest}") };
    match bounded {
        Bounded::Exact => range,
        Bounded::AtLeast => format!("at least {range}"),
        Bounded::AtMost => format!("at most {range}"),
    }
}

/// What the values of a dataset are, without an article or a unit.
pub fn measure(dataset: &Dataset<'_>) -> String {
    let name = if let Plot::Stacked(bars) = &dataset.first_panel().plot {
        bars.quantity.name.clone()
    } else {
        dataset.metric().what()
    };
    match dataset.measure {
        Measure::Metric | Measure::Ratio => name,
        Measure::Median => format!("median {name}"),
        Measure::ServedLoad => "highest sustained load".to_owned(),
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
    let bounded = Bounded::new(observation.is_lower_bound(), false);
    format!("{}{}", bounded.sign(), value(dataset, observation.value()))
}

/// A scenario as it follows the word "at": `1 % packet loss and 16 KiB`.
pub fn scenario(dataset: &Dataset<'_>, conditions: &[Condition]) -> String {
    if !conditions.is_empty() {
        let texts: Vec<String> = conditions.iter().map(|part| condition(dataset, part)).collect();
        return texts.join(" and ");
    }
    let x_axis = dataset.x_axis();
    match Condition::from_axis(x_axis, 0) {
        Some(x) if !x_axis.key.is_empty() && x_axis.values.len() == 1 => condition(dataset, &x),
        Some(_) | None => "this point".to_owned(),
    }
}

/// The `conditions` with their prepositions, each after a space: ` in workload A with 8 clients`.
pub fn circumstances(dataset: &Dataset<'_>, conditions: &[Condition]) -> String {
    let mut text = String::new();
    let mut previous = "";
    for part in conditions {
        let (preposition, phrase) = match part {
            Condition::Phase { event: None, .. } => ("at", condition(dataset, part)),
            Condition::Phase { .. } => ("after", condition(dataset, part)),
            Condition::Parameter { key, value, .. } => match key.as_str() {
                PERCENTILE => ("at", condition(dataset, part)),
                "workload" => ("in", condition(dataset, part)),
                "label" => ("for", condition(dataset, part)),
                _ => ("with", condition_text(key, value)),
            },
        };
        let word = if preposition == previous { "and" } else { preposition };
        text = format!("{text} {word} {phrase}");
        previous = preposition;
    }
    text
}

/// A condition with as many words as it needs apart from its axis.
pub fn condition(dataset: &Dataset<'_>, condition: &Condition) -> String {
    match condition {
        Condition::Phase { event: None, .. } => "the start".to_owned(),
        Condition::Phase { event: Some(event), .. } => event_phrase(event),
        Condition::Parameter { key, value, text } => parameter(dataset, key, value, text),
    }
}

fn parameter(dataset: &Dataset<'_>, key: &str, value: &Value, text: &str) -> String {
    match key {
        PERCENTILE => format!("p{}", value.as_f64().unwrap_or_default()),
        "value_bytes" => text.to_owned(),
        "label" => match &dataset.style().x.label {
            Some(axis_label) if dataset.x_axis().key == key => {
                // An amount such as `10 MB` is a value of the axis, and anything else a name.
                let (number, unit) = text.split_once(' ').unwrap_or_default();
                if number.parse::<f64>().is_ok() && !unit.contains(' ') {
                    format!("a {axis_label} of {text}")
                } else {
                    format!("{text} ({axis_label})")
                }
            }
            Some(_) | None => format!("the case '{text}'"),
        },
        _ => condition_text(key, value),
    }
}
