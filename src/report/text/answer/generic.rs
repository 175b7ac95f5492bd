//! The sentences for experiments that have no written answer.

use super::phrases;
use super::sentence::Sentence;
use crate::analysis::comparison::{Comparison, Outcome};
use crate::analysis::contrast::{Contrasts, Load, OfferedLoad, Quantity, Summary};
use crate::analysis::dataset::{Condition, Dataset, Observation};
use crate::format::{Bounded, listed};
use crate::names::condition_text;
use crate::points::Point;
use distkv_experiment::Parameters;
use std::collections::BTreeSet;

/// More systems than these share one sentence.
pub const SENTENCES_MAX: usize = 3;
/// A budget adds no trials if the user has fixed their number, so the advice names both.
pub const MORE_TRIALS: &str = "A larger --budget or more repeats would narrow";

/// A sentence for each of the `contrasts`, or one for all if they are many. `dataset` is that of
/// the main figure.
pub fn sentences(contrasts: &Contrasts, dataset: &Dataset<'_>) -> Vec<Sentence> {
    if contrasts.systems.is_empty() {
        return vec![value_range(dataset, contrasts.only_system.as_deref())];
    }
    if contrasts.systems.len() > SENTENCES_MAX {
        return vec![
            common_range(contrasts, dataset).unwrap_or_else(|| value_range(dataset, None)),
        ];
    }
    let systems = contrasts.systems.iter();
    systems.map(|contrast| sentence(contrast, contrasts.quantity, dataset)).collect()
}

/// The range of the ratios of all systems; None if it has both lower and upper bounds.
fn common_range(contrasts: &Contrasts, dataset: &Dataset<'_>) -> Option<Sentence> {
    let systems = &contrasts.systems;
    let what = quantity_text(contrasts.quantity, dataset);
    let names: BTreeSet<&str> = systems.iter().map(|contrast| &*contrast.subject).collect();
    let (subjects, have) = match names.len() {
        1 => (systems[0].subject.clone(), "has"),
        count => (format!("{count} systems"), "have"),
    };
    let is_shared = systems.iter().all(|contrast| contrast.reference == systems[0].reference);
    let reference = if is_shared { systems[0].reference.as_str() } else { "the baselines" };
    if contrasts.are_noise() {
        return Some(noise(&what, &subjects, reference, contrasts.outcomes()));
    }
    let (noisy, clear): (Vec<&Outcome>, Vec<&Outcome>) =
        contrasts.outcomes().partition(|outcome| outcome.ratio.is_noise());
    let has_bound = |bounded| clear.iter().any(|outcome| outcome.ratio.bounded == bounded);
    let bounded = match (has_bound(Bounded::AtLeast), has_bound(Bounded::AtMost)) {
        (true, true) => return None,
        (is_lower, is_upper) => Bounded::new(is_lower, is_upper),
    };
    let range = phrases::factors(clear.iter().map(|outcome| outcome.ratio.value()), bounded, "x");
    let exceptions = match noisy.len() {
        0 => String::new(),
        1 => ", apart from one point within the noise".to_owned(),
        count => format!(", apart from {count} points within the noise"),
    };
    Some(Sentence::new(format!("{subjects} {have} {range} the {what} of {reference}{exceptions}")))
}

fn noise<'a>(
    what: &str,
    subject: &str,
    reference: &str,
    outcomes: impl IntoIterator<Item = &'a Outcome>,
) -> Sentence {
    Sentence::new(format!(
        "The difference in {what} between {subject} and {reference} is within the noise ({})",
        margin_text(outcomes)
    ))
}

/// What to do about wide intervals; None if there are none.
pub fn advice(contrasts: &Contrasts) -> Option<Sentence> {
    let is_noise = |contrast: &Comparison| matches!(Summary::new(contrast), Summary::Noise);
    if contrasts.has_wide_interval() {
        let margin = margin_text(contrasts.outcomes());
        Some(Sentence::new(format!("Some intervals are wide ({margin}). {MORE_TRIALS} them")))
    } else if contrasts.systems.iter().any(is_noise) {
        Some(Sentence::new(format!("{MORE_TRIALS} the intervals")))
    } else {
        None
    }
}

/// The first of the `loads` that overloads some systems, and the first that overloads all; None if
/// every system sustains them.
pub fn overload(loads: &[OfferedLoad], dataset: &Dataset<'_>) -> Option<Sentence> {
    let subject = |names: &[String]| match names.len() {
        1 => format!("{} is", names[0]),
        2..=SENTENCES_MAX => format!("{} are", listed(names)),
        count => format!("{count} systems are"),
    };
    let place = |load: &OfferedLoad| phrases::circumstances(dataset, &load.conditions);
    let exceeded = || loads.iter().filter(|load| !load.overloaded.is_empty());
    let mut parts = Vec::new();
    if let Some(load) = exceeded().find(|load| !load.sustaining.is_empty()) {
        let (overloaded, sustaining) = (subject(&load.overloaded), subject(&load.sustaining));
        parts.push(format!("{overloaded} overloaded{}, but {sustaining} not", place(load)));
    }
    if let Some(load) = exceeded().find(|load| load.sustaining.is_empty()) {
        let is_everywhere = loads.len() > 1 && loads.iter().all(|load| load.sustaining.is_empty());
        let place = if is_everywhere { " at every offered load".to_owned() } else { place(load) };
        let all = match load.overloaded.len() {
            1 => subject(&load.overloaded),
            2 => "Both systems are".to_owned(),
            _ => "All systems are".to_owned(),
        };
        parts.push(format!("{all} overloaded{place}"));
    }
    if parts.is_empty() { None } else { Some(Sentence::new(parts.join(". "))) }
}

pub fn sentence(contrast: &Comparison, quantity: Quantity, dataset: &Dataset<'_>) -> Sentence {
    let Comparison { subject, reference, .. } = contrast;
    let what = quantity_text(quantity, dataset);
    let has = |outcomes: &[&Outcome]| {
        format!("{subject} has {} the {what} of {reference}", factors(outcomes))
    };
    let place = |outcome: &Outcome| scenario(contrast, outcome, dataset);
    let (text, noisy) = match Summary::new(contrast) {
        Summary::Noise => return noise(&what, subject, reference, &contrast.outcomes),
        Summary::Range { clear, noisy } => {
            let mut text = has(&clear);
            if let [only] = clear[..] {
                text.push_str(&place(only));
            }
            (text, noisy)
        }
        Summary::Extremes { highest, lowest, noisy } => {
            let least =
                if lowest.ratio.value() > 0.0 { factors(&[lowest]) } else { "none".to_owned() };
            (format!("{}{}, and {least}{}", has(&[highest]), place(highest), place(lowest)), noisy)
        }
    };
    Sentence::new(match noisy[..] {
        [] => text,
        [only] => format!("{text}, but is within the noise{}", place(only)),
        _ => format!("{text}, but is within the noise at {} other points", noisy.len()),
    })
}

/// The range of the values of a dataset. It ranks no systems, since their intervals may overlap.
/// `only_system` is given if all series are that system, such as under several routes.
pub fn value_range(dataset: &Dataset<'_>, only_system: Option<&str>) -> Sentence {
    let mut sorted: Vec<&Observation<'_>> = dataset.observations.iter().collect();
    sorted.sort_by(|left, right| left.value().total_cmp(&right.value()));
    let what = phrases::measure(dataset);
    let Some((least, greatest)) = sorted.first().zip(sorted.last()) else {
        return Sentence::new(format!("No {what} was measured"));
    };
    let what = if dataset.is_ratio() { format!("relative {what}") } else { what };
    let what = match only_system {
        Some(system) => format!("{what} of {system}"),
        None => what,
    };
    if only_system.is_none()
        && (2..=SENTENCES_MAX).contains(&dataset.systems.len())
        && sorted.iter().all(|observation| observation.is_lower_bound())
    {
        return lower_bounds(dataset, &what, &sorted);
    }
    let mut from = phrases::observed_value(dataset, least);
    let mut to = phrases::observed_value(dataset, greatest);
    if dataset.is_ratio() {
        from.push('x');
        to.push('x');
    }
    if from == to {
        return Sentence::new(format!("The {what} is {from}"));
    }
    if dataset.systems.len() == 1 || only_system.is_some() {
        from.push_str(&setting(dataset, least, greatest));
        to.push_str(&setting(dataset, greatest, least));
    }
    Sentence::new(format!("The {what} ranges from {from} to {to}"))
}

/// The values of each system, if the `sorted` observations are all lower bounds.
fn lower_bounds(dataset: &Dataset<'_>, what: &str, sorted: &[&Observation<'_>]) -> Sentence {
    let mut parts = Vec::new();
    for system in 0..dataset.systems.len() {
        let own = sorted.iter().filter(|observation| observation.system == system);
        let mut ends: Vec<String> = [own.clone().next(), own.clone().next_back()]
            .into_iter()
            .flatten()
            .map(|observation| phrases::value(dataset, observation.value()))
            .collect();
        ends.dedup();
        if !ends.is_empty() {
            let name = dataset.system_name(system);
            parts.push(format!("at least {} with {name}", ends.join(" to ")));
        }
    }
    Sentence::new(format!(
        "The {what} is {}. These lower bounds do not rank the systems",
        listed(&parts)
    ))
}

/// Names the routes that all `points` share, unless they are the default ones.
pub fn common_routes(points: &[&Point<'_>]) -> Option<String> {
    let defaults = Parameters::default().by_name();
    let mut routes = Vec::new();
    for key in ["write_to", "read_from"] {
        let route = points.first()?.value(key);
        if defaults.get(key) != Some(route) && points.iter().all(|point| point.value(key) == route)
        {
            routes.push(condition_text(key, route));
        }
    }
    (!routes.is_empty()).then(|| format!("All results are with {}.", listed(&routes)))
}

/// The conditions of `observation`, and the parameters in which its series is unlike that of `other`.
fn setting(
    dataset: &Dataset<'_>,
    observation: &Observation<'_>,
    other: &Observation<'_>,
) -> String {
    let mut conditions = dataset.conditions(observation).to_vec();
    for (key, value) in dataset.systems[observation.system].parameters.iter() {
        if dataset.systems[other.system].parameters.get(key) != Some(value) {
            conditions.push(Condition::from_parameter(key, value));
        }
    }
    phrases::circumstances(dataset, &conditions)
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

/// The range of the ratios of `outcomes`, which all have the same bound.
fn factors(outcomes: &[&Outcome]) -> String {
    let bounded = outcomes.first().map_or(Bounded::Exact, |outcome| outcome.ratio.bounded);
    phrases::factors(outcomes.iter().map(|outcome| outcome.ratio.value()), bounded, "x")
}

/// The conditions of `outcome`, without those that several outcomes of `contrast` all share.
fn scenario(contrast: &Comparison, outcome: &Outcome, dataset: &Dataset<'_>) -> String {
    let mut conditions: Vec<Condition> = outcome.conditions.clone();
    if contrast.outcomes.len() > 1 {
        conditions.retain(|condition| {
            contrast.outcomes.iter().any(|other| !other.conditions.contains(condition))
        });
    }
    phrases::circumstances(dataset, &conditions)
}

/// How far the widest interval of the `outcomes` extends above its ratio.
fn margin_text<'a>(outcomes: impl IntoIterator<Item = &'a Outcome>) -> String {
    let share = outcomes.into_iter().map(|outcome| outcome.ratio.margin()).fold(0.0, f64::max);
    if share > 1.0 {
        return "over \u{b1}100 %".to_owned();
    }
    format!("up to \u{b1}{} %", (100.0 * share).ceil())
}
