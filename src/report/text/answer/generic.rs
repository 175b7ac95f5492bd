//! The generic verdicts, for captions and for experiments that have no sentence of their own.

use super::phrases;
use super::sentence::Sentence;
use super::template::Template;
use crate::analysis::comparison::{Comparison, Trend};
use crate::analysis::dataset::{Dataset, Observation};

pub fn verdict(comparison: &Comparison<'_>) -> Sentence {
    Template::parse(verdict_template(comparison)).fill(comparison)
}

/// Names may be singular or plural, so their verbs are in the past tense.
fn verdict_template(comparison: &Comparison<'_>) -> &'static str {
    if comparison.dataset.is_more_better().is_none() {
        return "Beside {over}, {of} had {range} times the {what}.";
    }
    let peers = comparison.peers();
    let is_tie = peers.iter().all(|peer| peer.trend() == Trend::Tied);
    let has_one_point = comparison.points.len() == 1;
    match comparison.trend() {
        Trend::Ahead if peers.is_empty() && comparison.is_among_several_baselines() => {
            "The greatest gain is that of {of}, with {ratio} times the {what} of {over}."
        }
        Trend::Ahead if peers.is_empty() => {
            "The winner is {of}, with {ratio} times the {what} of {over}."
        }
        Trend::Ahead if is_tie => {
            "The lead is a tie between {peers}, the first with {ratio} times the {what} of {over}."
        }
        Trend::Ahead => "The best are {peers}, the first with {ratio} times the {what} of {over}.",
        Trend::AheadFrom if peers.is_empty() => {
            "From {from} on, the winner is {of}, with {ratio} times the {what} of {over}."
        }
        Trend::AheadFrom if is_tie => {
            "From {from} on, the lead is a tie between {peers}, the first with {ratio} times the \
             {what} of {over}."
        }
        Trend::AheadFrom => {
            "From {from} on, the best are {peers}, the first with {ratio} times the \
             {what} of {over}."
        }
        Trend::Mixed if comparison.deciding_points().len() == 1 => {
            "Only at {best_at} did {of} win, with {ratio} times the {what} of {over}."
        }
        Trend::Mixed => {
            "At {wins} of {points} points, {of} won with {ratio} times the {what} of {over}."
        }
        Trend::Behind if has_one_point => {
            "Nothing beats {over}: {of} had {worst} times the {what}."
        }
        Trend::Behind => "Nothing beats {over}: at {worst_at}, {of} had {worst} times the {what}.",
        Trend::Tied => "It is a tie: {of} had {ratio} times the {what} of {over}.",
        Trend::Uncertain if has_one_point && comparison.dataset.scenarios.len() > 1 => {
            "The trials name no winner yet: at {worst_at}, {of} had {ratio} times the \
             {what} of {over}."
        }
        Trend::Uncertain => {
            "The trials name no winner yet: so far, {of} had {ratio} times the {what} of {over}."
        }
    }
}

/// The range of the values of a dataset in which nothing is compared.
pub fn value_range(dataset: &Dataset<'_>) -> Sentence {
    let mut sorted: Vec<&Observation<'_>> = dataset.observations.iter().collect();
    sorted.sort_by(|left, right| left.value.value().total_cmp(&right.value.value()));
    let what = phrases::measure(dataset);
    let Some((least, greatest)) = sorted.first().zip(sorted.last()) else {
        return Sentence::new(format!("No {what} was measured"));
    };
    let from = phrases::observed_value(dataset, least);
    let to = phrases::observed_value(dataset, greatest);
    if from == to {
        return Sentence::new(format!("The {what} is {from}"));
    }
    let from_where = whereabouts(dataset, least);
    let to_where = whereabouts(dataset, greatest);
    Sentence::new(format!("The {what} goes from {from} {from_where} to {to} {to_where}"))
}

/// The system of `observation`, or its scenario if there is only one system.
fn whereabouts(dataset: &Dataset<'_>, observation: &Observation<'_>) -> String {
    if dataset.systems.len() == 1 {
        format!("at {}", phrases::scenario(dataset, dataset.conditions(observation)))
    } else {
        format!("with {}", dataset.systems[observation.system].name)
    }
}
