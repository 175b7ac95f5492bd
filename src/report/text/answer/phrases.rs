//! The ratios, scenarios and values of a dataset, as sentences and tables name them.

use crate::analysis::comparison::Outcome;
use crate::analysis::dataset::{Condition, Dataset, Measure};
use crate::analysis::quantities::Amount;
use crate::figures::Plot;
use crate::format::{
    Bounded, alternatives, amount_text, factor_text, fixed_text, listed, number_text,
    whole_or_number_text,
};
use crate::names::{condition_text, event_phrase, given_text, parameter_text};
use distkv_core::types::Code;
use distkv_experiment::figure::PERCENTILE;
use distkv_experiment::language::decimal;
use distkv_experiment::quantity::Unit;
use distkv_experiment::text;
use serde_json::Value;
use std::collections::BTreeSet;

/// What follows the number of a factor.
#[derive(Clone, Copy)]
pub enum Sign {
    None,
    Times,
}

impl Sign {
    fn after(self, number: String) -> String {
        match self {
            Self::None => number,
            Self::Times => text!("factor", number = number),
        }
    }
}

/// The range between two texts, or one of them if they are equal.
pub fn range(low: String, high: String) -> String {
    if low == high { low } else { text!("range", low = low, high = high) }
}

/// The least and the greatest of some ratios: `2.5x to 2.9x`.
pub fn factors(ratios: &[f64], bounded: Bounded, sign: Sign) -> String {
    let text = |ratio: f64| {
        sign.after(if ratio.is_finite() { factor_text(ratio) } else { "\u{221e}".to_owned() })
    };
    let least = ratios.iter().copied().fold(f64::INFINITY, f64::min);
    let greatest = ratios.iter().copied().fold(f64::NEG_INFINITY, f64::max);
    let range = range(text(least), text(greatest));
    match bounded {
        Bounded::Exact => range,
        Bounded::AtLeast => text!("answer-at-least", range = range),
        Bounded::AtMost => text!("answer-at-most", range = range),
    }
}

/// The range of the ratios of `outcomes`, which says so if all are bounds on the same side.
pub fn ratios(outcomes: &[&Outcome], sign: Sign) -> String {
    let are_all = |bounded| outcomes.iter().all(|outcome| outcome.ratio.bounded == bounded);
    let values: Vec<f64> = outcomes.iter().map(|outcome| outcome.ratio.value()).collect();
    factors(&values, Bounded::new(are_all(Bounded::AtLeast), are_all(Bounded::AtMost)), sign)
}

/// The range of some numbers, or the list of some terms; None if there are none.
pub fn amounts(amounts: &[Amount], sign: Sign) -> Option<String> {
    let text = |amount: &Amount| match *amount {
        Amount::Number(ratio, Unit::Times) => sign.after(factor_text(ratio)),
        Amount::Number(number, Unit::Count | Unit::PerByte) => whole_or_number_text(number),
        Amount::Number(share, Unit::Share) => {
            text!("amount", number = fixed_text(100.0 * share, 0), unit = Unit::Percent.symbol())
        }
        Amount::Number(percent, Unit::PercentOfBytes) => amount_text(percent, Unit::Percent),
        Amount::Number(millis, Unit::Milliseconds) if millis < 1.0 => {
            amount_text(1e3 * millis, Unit::Microseconds)
        }
        Amount::Number(number, unit) => amount_text(number, unit),
        Amount::Parameter(ref key, ref value) => parameter_text(key, value),
        Amount::Term(ref term) => term.clone(),
    };
    let by_number = |left: &&Amount, right: &&Amount| {
        left.number().unwrap_or(0.0).total_cmp(&right.number().unwrap_or(0.0))
    };
    let (least, greatest) = (amounts.iter().min_by(by_number)?, amounts.iter().max_by(by_number)?);
    if least.number().is_some() {
        return Some(range(text(least), text(greatest)));
    }
    let terms: BTreeSet<String> = amounts.iter().map(text).collect();
    Some(alternatives(&Vec::from_iter(terms)))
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
        Measure::Median => text!("answer-median", what = name),
        Measure::ServedLoad => text!("answer-served-load"),
    }
}

pub fn unit(dataset: &Dataset<'_>) -> Unit {
    match dataset.measure {
        Measure::Metric | Measure::Median => dataset.metric().unit_kind(),
        Measure::Ratio => Unit::Times,
        Measure::ServedLoad => Unit::OperationsPerSecond,
    }
}

/// A value of a dataset with its unit, or with `sign` if it is a factor.
pub fn value(dataset: &Dataset<'_>, value: f64, sign: Sign) -> String {
    let unit = unit(dataset);
    if unit == Unit::Times {
        sign.after(factor_text(value))
    } else if unit == Unit::PerByte {
        sign.after(number_text(value))
    } else {
        amount_text(value, unit)
    }
}

/// A scenario as it follows the word "at": `1 % packet loss and 16 KiB`.
pub fn scenario(dataset: &Dataset<'_>, conditions: &[Condition]) -> String {
    scenario_name(dataset, conditions).unwrap_or_else(|| text!("answer-this-point"))
}

/// The conditions of a scenario, or else the only value of the x axis.
pub fn scenario_name(dataset: &Dataset<'_>, conditions: &[Condition]) -> Option<String> {
    if !conditions.is_empty() {
        let texts: Vec<String> = conditions.iter().map(|part| condition(dataset, part)).collect();
        return Some(listed(&texts));
    }
    let x_axis = dataset.x_axis();
    let x = Condition::from_axis(x_axis, 0)?;
    (!x_axis.key.is_empty() && x_axis.values.len() == 1).then(|| condition(dataset, &x))
}

/// The `conditions` as adverbials: `in workload A with 8 clients`. It is empty without any.
pub fn place(dataset: &Dataset<'_>, conditions: &[Condition]) -> String {
    let adverbials: Vec<(&str, String)> =
        conditions.iter().map(|part| adverbial(dataset, part)).collect();
    let groups = adverbials.chunk_by(|left, right| left.0 == right.0).map(|group| {
        let texts: Vec<&String> = group.iter().map(|(_, text)| text).collect();
        text!(group[0].0, conditions = listed(&texts))
    });
    groups.collect::<Vec<_>>().join(" ")
}

/// The id of the message that makes an adverbial of `part`, and the text for its placeholder.
fn adverbial(dataset: &Dataset<'_>, part: &Condition) -> (&'static str, String) {
    let id = match part {
        Condition::Phase { event: None, .. } => "place-at",
        Condition::Phase { .. } => "place-after-event",
        Condition::Parameter { key, value, .. } => match key.as_str() {
            PERCENTILE => "place-at",
            "workload" => "place-in-workload",
            "label" => "place-for-case",
            _ => return ("place-with", condition_text(key, value)),
        },
    };
    (id, condition(dataset, part))
}

/// A condition with as many words as it needs apart from its axis.
pub fn condition(dataset: &Dataset<'_>, condition: &Condition) -> String {
    match condition {
        Condition::Phase { event: None, .. } => text!("answer-first-phase"),
        Condition::Phase { event: Some(event), .. } => event_phrase(event),
        Condition::Parameter { key, value, .. } => parameter(dataset, key, value),
    }
}

fn parameter(dataset: &Dataset<'_>, key: &str, value: &Value) -> String {
    let default = parameter_text(key, value);
    let shown = given_text(dataset.style(), value, default.clone());
    match key {
        PERCENTILE => format!("p{}", decimal(value.as_f64().unwrap_or_default())),
        "label" => match &dataset.style().x.label {
            Some(axis) if dataset.x_axis().key == key => {
                text!("answer-case-on-axis", case = shown, axis = axis)
            }
            Some(_) | None => text!("answer-case", case = shown),
        },
        _ if key == "value_bytes" || shown != default => shown,
        // The usual name of a code is that of one policy with it.
        "code"
            if let Some(Ok(code)) = value.as_str().map(str::parse::<Code>)
                && code.k() > 1 =>
        {
            text!("answer-code", code = code.to_string())
        }
        _ => condition_text(key, value),
    }
}
