//! Builds timelines, with the events of their trials.

use super::baselines::Baselines;
use super::grid::{Cell, Grid};
use super::panel::Content;
use crate::figures::{Event, Line, Place, Plot, Row, Timelines, exactly};
use distkv_experiment::metric::Metric;
use distkv_experiment::stats::{Estimate, median};
use distkv_experiment::{PhaseResult, TimelineEvent};
use std::collections::{BTreeMap, BTreeSet};

/// The values of all trials in one interval.
#[derive(Default)]
struct Interval {
    length_ms: u64,
    values: Vec<f64>,
}

pub fn build(metric: &Metric, grid: &Grid<'_>, baselines: &Baselines<'_, '_>) -> Content {
    let mut rows = Vec::new();
    let mut timelines = Timelines { events: Vec::new() };
    for (series, group) in grid.groups.iter().enumerate() {
        let runs: Vec<&PhaseResult> =
            group.trials().into_iter().filter_map(|trial| trial.run()).collect();
        let count = rows.len();
        for (start_ms, interval) in intervals(metric, &runs) {
            let Some(y) = Estimate::of(&interval.values) else { continue };
            let place = Place::Interval { to_seconds: seconds(start_ms + interval.length_ms) };
            rows.push(Row { x: seconds(start_ms), ..baselines.row(series, Cell::at(0), place, y) });
        }
        timelines.events.push(if rows.len() > count { events(&runs) } else { Vec::new() });
    }
    let lines = Line::all(&rows).into_iter();
    let summaries = lines.flat_map(|line| phases(line, timelines.most_events())).collect();
    Content { plot: Plot::Timelines(timelines), rows, summaries }
}

/// The mean of `line` before, between and after the `events`. An interval counts where its middle is.
fn phases(line: Line<'_>, events: &[Event]) -> Vec<Row> {
    let mut phases = Vec::new();
    for number in 0..=events.len() {
        let from = events[..number].last().map_or(0.0, |event| event.seconds);
        let until = events.get(number).map_or(f64::INFINITY, |next| next.seconds);
        let is_within = |row: &&Row| (from..until).contains(&f64::midpoint(row.x, row.x_end()));
        let values: Vec<f64> =
            line.rows.iter().filter(is_within).map(|row| row.y.value()).collect();
        if !values.is_empty() {
            let y = exactly(values.iter().sum::<f64>() / values.len() as f64);
            phases.push(Row { place: Place::Phase(number), x: from, y, ..line.rows[0].clone() });
        }
    }
    phases
}

/// The intervals of several trials are matched by their start, in milliseconds.
fn intervals(metric: &Metric, runs: &[&PhaseResult]) -> BTreeMap<u64, Interval> {
    let mut intervals: BTreeMap<u64, Interval> = BTreeMap::new();
    for run in runs {
        // Only the last interval has another length.
        let step = run.timeline.first().map_or(1, |first| first.interval_ms.max(1));
        for point in run.timeline.iter().filter(|point| point.interval_ms > 0) {
            // The intervals of several trials may start a little apart, so starts are rounded.
            let interval = intervals.entry((point.at_ms + step / 2) / step * step).or_default();
            interval.length_ms = interval.length_ms.max(point.interval_ms);
            interval.values.extend(metric.at(point));
        }
    }
    intervals
}

/// The events of the trials that have as many events as the first trial with any.
fn events(runs: &[&PhaseResult]) -> Vec<Event> {
    let count = runs.iter().map(|run| run.events.len()).find(|count| *count > 0).unwrap_or(0);
    let lists: Vec<&[TimelineEvent]> =
        runs.iter().map(|run| run.events.as_slice()).filter(|list| list.len() == count).collect();
    let mut events = Vec::new();
    for index in 0..count {
        let times: Vec<f64> = lists.iter().map(|list| seconds(list[index].at_ms)).collect();
        let names: BTreeSet<&str> = lists.iter().map(|list| list[index].name.as_str()).collect();
        if let Some(seconds) = median(&times) {
            events.push(Event { seconds, name: common_name(&names) });
        }
    }
    events
}

/// The first words that the names of an event share; each trial may name another node.
fn common_name(names: &BTreeSet<&str>) -> String {
    let first = names.first().copied().unwrap_or_default();
    let mut common: Vec<&str> = first.split(' ').collect();
    for name in names {
        let pairs = common.iter().zip(name.split(' '));
        let count = pairs.take_while(|(known, word)| *known == word).count();
        common.truncate(count);
    }
    if common.is_empty() {
        return first.to_owned();
    }
    common.join(" ").trim_end_matches(':').to_owned()
}

fn seconds(milliseconds: u64) -> f64 {
    milliseconds as f64 / 1000.0
}
