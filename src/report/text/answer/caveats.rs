//! The sentences for the caveats that the analysis finds.

use super::phrases;
use super::sentence::Sentence;
use super::template::Template;
use crate::analysis::caveat::Caveat;
use crate::analysis::comparison::{Comparison, Standing};
use crate::trials::peak_metric;

/// The sentence for a `caveat` of `comparison`.
pub fn sentence(comparison: &Comparison<'_>, caveat: &Caveat<'_>) -> Sentence {
    match caveat {
        Caveat::Loses => filled(loses(comparison), comparison),
        Caveat::LosesInMetric(other) => filled(loses_in_metric(comparison, other), other),
        Caveat::LosesToThird(other) => {
            filled("At {worst_at} it loses to {over}, with {worst} times the {what}.", other)
        }
        Caveat::OtherLoses(other) if other.dataset.scenarios.len() == 1 => {
            filled("The loser is {of}, with {worst} times the {what} of {over}.", other)
        }
        Caveat::OtherLoses(other) => {
            filled("At {worst_at}, {of} lost with {worst} times the {what} of {over}.", other)
        }
        Caveat::StopsWithoutSite if comparison.dataset.has_several_baselines() => {
            filled("The loss of a site would stop {of}, but not those copies.", comparison)
        }
        Caveat::StopsWithoutSite => {
            filled("The loss of a site would stop {of}, but not {over}.", comparison)
        }
        Caveat::ToleratesFewer { subject, baseline } => Sentence::new(format!(
            "The number of nodes that may be away is {subject} with {}, and {baseline} with {}",
            phrases::system(comparison.dataset, comparison.subject),
            comparison.dataset.baseline_name()
        )),
        Caveat::DoesNotWin => filled(does_not_win(comparison), comparison),
    }
}

fn filled(template: &str, comparison: &Comparison<'_>) -> Sentence {
    Template::parse(template).fill(comparison)
}

fn loses(comparison: &Comparison<'_>) -> &'static str {
    if comparison.worst().ratio.value() == 0.0 {
        "At {worst_at} it stops serving."
    } else if comparison.count(Standing::Behind) > 1 {
        "It loses at {losses} points, and at {worst_at} has {worst} times the {what}."
    } else {
        "At {worst_at} it loses, with {worst} times the {what}."
    }
}

fn loses_in_metric(comparison: &Comparison<'_>, other: &Comparison<'_>) -> &'static str {
    let is_below_peak =
        *comparison.dataset.metric() == peak_metric() && other.dataset.panel.is_none();
    let has_one_scenario = other.dataset.scenarios.len() == 1;
    if is_below_peak && has_one_scenario {
        "Below the peak it loses in {panel}, with {worst} times that of {over}."
    } else if is_below_peak {
        "Below the peak and at {worst_at} it loses in {panel}, with {worst} times that of {over}."
    } else if has_one_scenario {
        "It loses in {panel}, with {worst} times that of {over}."
    } else {
        "At {worst_at} it loses in {panel}, with {worst} times that of {over}."
    }
}

fn does_not_win(comparison: &Comparison<'_>) -> &'static str {
    if comparison.points.len() - comparison.deciding_points().len() > 1 {
        "It does not win at {others_at}."
    } else if comparison.worst().standing == Standing::Tied {
        "At {worst_at} it is a tie."
    } else {
        "At {worst_at} the trials name no winner."
    }
}
