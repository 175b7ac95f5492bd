//! The answer of a sweep, and of any other experiment for which none is written: a sentence that
//! compares each system with its baseline.

use super::phrases::{self, Sign};
use super::{Draft, Evidence, table};
use crate::analysis::comparison::{Comparison, Outcome};
use crate::analysis::contrast::{Contrasts, OfferedLoad, Quantity, Summary};
use crate::analysis::dataset::{Condition, Dataset, Observation};
use crate::comparisons::Weakness;
use crate::format::{Bounded, listed};
use crate::names::{condition_text, metric_name};
use crate::points::Point;
use crate::text::configurations::common_bottleneck;
use crate::trials::ParameterList;
use distkv_experiment::{Parameters, text};
use std::collections::BTreeSet;

/// More systems than these share one sentence.
pub const SENTENCES_MAX: usize = 3;

pub(super) fn answer(evidence: Evidence<'_>) -> Draft {
    let datasets = &evidence.figures[0].datasets;
    let mut draft = Draft::default();
    let contrasts = if let Some((configurations, table)) = evidence.configurations {
        let narrow = table.narrow();
        draft.table = Some(narrow.table);
        draft.terminal_table = Some(narrow.grouped);
        draft.notes = narrow.notes;
        draft.printed_notes.extend(common_bottleneck(configurations));
        Contrasts::from_configurations(configurations)
    } else {
        (draft.table, draft.notes) = table::build(datasets, &[], &ParameterList::default());
        Contrasts::from_figure(&datasets[0], evidence.points)
    };
    draft.notes.extend(common_routes(evidence.points));
    draft.sentences = sentences(&contrasts, &datasets[0]);
    draft.sentences.extend(overload(&contrasts.offered_loads, &datasets[0]));
    draft.caveat = contrasts.systems.iter().find_map(weakness);
    let is_noise = |contrast: &Comparison| matches!(Summary::new(contrast), Summary::Noise);
    if contrasts.has_wide_interval() {
        draft.sentences.push(text!("sweep-wide-intervals", margin = margin(contrasts.outcomes())));
    }
    if contrasts.has_wide_interval() || contrasts.systems.iter().any(is_noise) {
        draft.advice = Some(text!("sweep-more-trials"));
    }
    draft
}

/// A sentence for each of the `contrasts`, or one for all if they are many.
fn sentences(contrasts: &Contrasts, dataset: &Dataset<'_>) -> Vec<String> {
    let what = &match &contrasts.quantity {
        Quantity::Plotted => phrases::measure(dataset),
        Quantity::Throughput { metric, read_share } => metric_name(metric, *read_share),
        Quantity::MedianLatency => text!("sweep-median-latency"),
    };
    match contrasts.systems.as_slice() {
        [] => vec![value_range(dataset, contrasts.only_system.as_deref())],
        few if few.len() <= SENTENCES_MAX => {
            few.iter().map(|contrast| sentence(contrast, what, dataset)).collect()
        }
        _ => vec![common_range(contrasts, what).unwrap_or_else(|| value_range(dataset, None))],
    }
}

fn sentence(contrast: &Comparison, what: &str, dataset: &Dataset<'_>) -> String {
    let Comparison { subject, reference, .. } = contrast;
    let place = |outcome: &Outcome| phrases::place(dataset, &contrast.own_conditions(outcome));
    let (statement, noisy) = match Summary::new(contrast) {
        Summary::Noise => {
            let margin = margin(&contrast.outcomes);
            return text!(
                "sweep-noise",
                what = what,
                subject = subject,
                reference = reference,
                margin = margin
            );
        }
        Summary::Range { clear, noisy } => {
            let ratio = phrases::ratios(&clear, Sign::Times);
            let place = if let [only] = clear[..] { place(only) } else { String::new() };
            let id = if place.is_empty() { "sweep-ratio" } else { "sweep-ratio-at-point" };
            let statement = text!(
                id,
                subject = subject,
                ratio = ratio,
                what = what,
                reference = reference,
                place = place
            );
            (statement, noisy)
        }
        Summary::Extremes { highest, lowest, noisy } => {
            let statement = text!(
                if lowest.ratio.value() > 0.0 {
                    "sweep-extremes"
                } else {
                    "sweep-extremes-to-zero"
                },
                subject = subject,
                what = what,
                reference = reference,
                highest = phrases::ratios(&[highest], Sign::Times),
                highest_place = place(highest),
                lowest = phrases::ratios(&[lowest], Sign::Times),
                lowest_place = place(lowest),
            );
            (statement, noisy)
        }
    };
    let Some(first) = noisy.first() else { return statement };
    let exceptions = text!("sweep-partly-noise", count = noisy.len(), place = place(first));
    format!("{statement} {exceptions}")
}

/// The range of the ratios of all systems; None if it has both lower and upper bounds.
fn common_range(contrasts: &Contrasts, what: &str) -> Option<String> {
    let systems = &contrasts.systems;
    let subjects: BTreeSet<&str> = systems.iter().map(|contrast| &*contrast.subject).collect();
    let is_shared = systems.iter().all(|contrast| contrast.reference == systems[0].reference);
    let (noisy, clear): (Vec<&Outcome>, Vec<&Outcome>) =
        contrasts.outcomes().partition(|outcome| outcome.ratio.is_noise());
    let has_bound = |bounded| clear.iter().any(|outcome| outcome.ratio.bounded == bounded);
    let bounded = match (has_bound(Bounded::AtLeast), has_bound(Bounded::AtMost)) {
        (true, true) => return None,
        (is_lower, is_upper) => Bounded::new(is_lower, is_upper),
    };
    if clear.is_empty() {
        return Some(text!("sweep-many-noise", what = what, margin = margin(noisy)));
    }
    let ratios: Vec<f64> = clear.iter().map(|outcome| outcome.ratio.value()).collect();
    Some(text!(
        "sweep-many",
        count = subjects.len(),
        subject = &systems[0].subject,
        ratio = phrases::factors(&ratios, bounded, Sign::Times),
        what = what,
        reference = if is_shared { systems[0].reference.clone() } else { text!("sweep-baselines") },
        noisy = noisy.len(),
    ))
}

/// The range of the values of a dataset. It ranks no systems, since their intervals may overlap.
/// `only_system` is given if all series are that system, such as under several routes.
pub fn value_range(dataset: &Dataset<'_>, only_system: Option<&str>) -> String {
    let by_value =
        |left: &&Observation<'_>, right: &&Observation<'_>| left.value().total_cmp(&right.value());
    let all = dataset.observations.iter();
    let mut what = phrases::measure(dataset);
    let Some((least, greatest)) = all.clone().min_by(by_value).zip(all.max_by(by_value)) else {
        return text!("sweep-no-value", what = what);
    };
    if dataset.is_ratio() {
        what = text!("sweep-relative", what = what);
    }
    if let Some(system) = only_system {
        what = text!("sweep-of-system", what = what, system = system);
    }
    let [low, high] = [least, greatest].map(|end| {
        let sign = if dataset.is_ratio() { Sign::Times } else { Sign::None };
        let bounded = Bounded::new(end.is_lower_bound(), false);
        format!("{}{}", bounded.sign(), phrases::value(dataset, end.value(), sign))
    });
    let [low_place, high_place] =
        [setting(dataset, least, greatest), setting(dataset, greatest, least)];
    let id = if low == high {
        "sweep-value"
    } else if (dataset.systems.len() == 1 || only_system.is_some()) && !low_place.is_empty() {
        "sweep-values-at-points"
    } else {
        "sweep-values"
    };
    text!(id, what = what, low = low, high = high, low_place = low_place, high_place = high_place)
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
    phrases::place(dataset, &conditions)
}

/// Sentences on the first of the `loads` that overloads some systems, and on the first that overloads
/// all.
pub fn overload(loads: &[OfferedLoad], dataset: &Dataset<'_>) -> Vec<String> {
    let exceeded = || loads.iter().filter(|load| !load.overloaded.is_empty());
    let is_everywhere = loads.len() > 1 && loads.iter().all(|load| load.sustaining.is_empty());
    let of_all = if is_everywhere { "sweep-overloaded-throughout" } else { "sweep-overloaded" };
    let firsts = [
        ("sweep-partly-overloaded", exceeded().find(|load| !load.sustaining.is_empty())),
        (of_all, exceeded().find(|load| load.sustaining.is_empty())),
    ];
    let sentence = |(id, load): (&str, Option<&OfferedLoad>)| {
        let OfferedLoad { conditions, sustaining, overloaded } = load?;
        Some(text!(
            id,
            overloaded = listed(overloaded),
            count = overloaded.len(),
            sustaining = listed(sustaining),
            sustaining_count = sustaining.len(),
            place = phrases::place(dataset, conditions),
        ))
    };
    firsts.into_iter().filter_map(sentence).collect()
}

/// Names a failure that only the baseline of `contrast` survives.
fn weakness(contrast: &Comparison) -> Option<String> {
    let Comparison { subject, reference, .. } = contrast;
    Some(match contrast.weakness? {
        Weakness::StopsWithoutSite => {
            text!("sweep-site-failure", subject = subject, reference = reference)
        }
        Weakness::ToleratesFewer { subject: count, baseline } => text!(
            "sweep-tolerates-fewer",
            subject = subject,
            count = count,
            reference = reference,
            reference_count = baseline,
        ),
    })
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
    (!routes.is_empty()).then(|| text!("sweep-routes", routes = listed(&routes)))
}

/// How far the widest interval of the `outcomes` extends above its ratio.
fn margin<'a>(outcomes: impl IntoIterator<Item = &'a Outcome>) -> String {
    let share = outcomes.into_iter().map(|outcome| outcome.ratio.margin()).fold(0.0, f64::max);
    if share > 1.0 {
        return text!("sweep-margin-over-100");
    }
    text!("sweep-margin", percent = (100.0 * share).ceil())
}
