//! The sentences for experiments and figures that have no written answer.

use super::phrases;
use super::sentence::Sentence;
use crate::analysis::contrast::{Contrast, Contrasts, Load, Quantity, Ratio, Summary};
use crate::analysis::dataset::{Condition, Dataset, Observation};
use crate::format::Bounded;

/// With more systems than these, the table speaks alone.
const SENTENCES_MAX: usize = 3;

/// A sentence for each of the `contrasts`; empty if they are too many. `dataset` is that of the
/// main figure.
pub fn sentences(contrasts: &Contrasts, dataset: &Dataset<'_>) -> Vec<Sentence> {
    if contrasts.systems.is_empty() {
        return vec![value_range(dataset)];
    }
    if contrasts.are_noise() {
        let margin = margin_text(contrasts.margin());
        return vec![Sentence::new(format!(
            "The differences are within the noise ({margin}). A larger --budget narrows it"
        ))];
    }
    if contrasts.systems.len() > SENTENCES_MAX {
        return Vec::new();
    }
    let systems = contrasts.systems.iter();
    systems.map(|contrast| sentence(contrast, contrasts.quantity, dataset)).collect()
}

/// What to do about wide intervals; None if there are none, or if the only sentence says it.
pub fn advice(contrasts: &Contrasts) -> Option<Sentence> {
    let is_noise = |contrast: &Contrast| matches!(contrast.summary(), Summary::Noise);
    if contrasts.has_wide_interval() {
        Some(Sentence::new(format!(
            "Some intervals are wide ({}). A larger --budget narrows them",
            margin_text(contrasts.margin())
        )))
    } else if !contrasts.are_noise() && contrasts.systems.iter().any(is_noise) {
        Some(Sentence::new("A larger --budget narrows the intervals"))
    } else {
        None
    }
}

pub fn sentence(contrast: &Contrast, quantity: Quantity, dataset: &Dataset<'_>) -> Sentence {
    let Contrast { subject, reference, .. } = contrast;
    let what = quantity_text(quantity, dataset);
    let has =
        |ratios: &[&Ratio]| format!("{subject} has {} the {what} of {reference}", factors(ratios));
    let place = |ratio: &Ratio| scenario(contrast, ratio, dataset);
    Sentence::new(match contrast.summary() {
        Summary::Noise => format!(
            "The {what} of {subject} is within the noise of that of {reference} ({})",
            margin_text(contrast.margin())
        ),
        Summary::Range { clear, noisy } => {
            let mut text = has(&clear);
            if let [only] = clear[..] {
                text.push_str(&place(only));
            }
            match noisy[..] {
                [] => text,
                [only] => format!("{text}, but is within the noise{}", place(only)),
                _ => format!("{text}, but is within the noise at {} other points", noisy.len()),
            }
        }
        Summary::Extremes { highest, lowest } => {
            let least = if lowest.value() > 0.0 { factors(&[lowest]) } else { "none".to_owned() };
            format!("{}{}, and {least}{}", has(&[highest]), place(highest), place(lowest))
        }
    })
}

/// The range of the values of a dataset. It names no system, since their intervals may overlap.
pub fn value_range(dataset: &Dataset<'_>) -> Sentence {
    let mut sorted: Vec<&Observation<'_>> = dataset.observations.iter().collect();
    sorted.sort_by(|left, right| left.value.value().total_cmp(&right.value.value()));
    let what = phrases::measure(dataset);
    let Some((least, greatest)) = sorted.first().zip(sorted.last()) else {
        return Sentence::new(format!("No {what} was measured"));
    };
    let what = if dataset.is_ratio() { format!("relative {what}") } else { what };
    let mut from = phrases::observed_value(dataset, least);
    let mut to = phrases::observed_value(dataset, greatest);
    if dataset.is_ratio() {
        from.push('x');
        to.push('x');
    }
    if from == to {
        return Sentence::new(format!("The {what} is {from}"));
    }
    if dataset.systems.len() == 1 {
        from.push_str(&phrases::circumstances(dataset, dataset.conditions(least)));
        to.push_str(&phrases::circumstances(dataset, dataset.conditions(greatest)));
    }
    Sentence::new(format!("The {what} ranges from {from} to {to}"))
}

fn quantity_text(quantity: Quantity, dataset: &Dataset<'_>) -> String {
    let throughput = |load| match load {
        Load::Writes => "write throughput",
        Load::Reads => "read throughput",
        Load::Mixed => "throughput",
    };
    match quantity {
        Quantity::Plotted => phrases::measure(dataset),
        Quantity::Throughput(load) => throughput(load).to_owned(),
        Quantity::PeakThroughput(load) => format!("peak {}", throughput(load)),
        Quantity::MedianLatency => "median latency".to_owned(),
    }
}

/// The range of `ratios`, which all have the same bound.
fn factors(ratios: &[&Ratio]) -> String {
    let bounded = ratios.first().map_or(Bounded::Exact, |ratio| ratio.bounded);
    phrases::factors(ratios.iter().map(|ratio| ratio.value()), bounded, "x")
}

/// The conditions of `ratio`, without those that several ratios of `contrast` all share.
fn scenario(contrast: &Contrast, ratio: &Ratio, dataset: &Dataset<'_>) -> String {
    let mut conditions: Vec<Condition> = ratio.conditions.clone();
    if contrast.ratios.len() > 1 {
        conditions.retain(|condition| {
            contrast.ratios.iter().any(|other| !other.conditions.contains(condition))
        });
    }
    phrases::circumstances(dataset, &conditions)
}

fn margin_text(share: f64) -> String {
    if share > 1.0 {
        return "over \u{b1}100 %".to_owned();
    }
    format!("up to \u{b1}{} %", (100.0 * share).ceil())
}
