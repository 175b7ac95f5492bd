//! Decides which system and which scenario each row of a panel belongs to.

use super::{Condition, Dataset, Measure, Observation, System};
use crate::figures::{Panel, Place, Plot, Row, Series};
use crate::names::{system_name, with_given_parts};
use crate::trials::ParameterList;
use distkv_experiment::figure::PERCENTILE;
use distkv_experiment::language::in_english;
use distkv_experiment::{Parameter, Parameters};
use std::collections::BTreeSet;

/// The percentiles that count, of the many that are drawn.
const PERCENTILES: [f64; 4] = [50.0, 90.0, 99.0, 99.9];

/// Adds our own rows of `panel` to `dataset`. `panel_condition` tells it from the other panels.
pub fn add_rows<'a>(
    dataset: &mut Dataset<'a>,
    panel: &'a Panel,
    panel_condition: Option<&Condition>,
) {
    let mut rows: Vec<&Row> = panel.rows.iter().chain(&panel.summaries).collect();
    rows.retain(|row| (row.place == Place::ServedLoad) == (dataset.measure == Measure::ServedLoad));
    if panel.points().is_some() {
        rows.sort_by(|left, right| left.x.total_cmp(&right.x));
    }
    let has_systems_on_x = has_systems_on_x(panel);
    for row in rows {
        let series = &panel.series[row.series];
        let Some(mut scenario) = conditions(panel, row) else { continue };
        if series.publication().is_some() {
            continue;
        }
        let (mut parameters, series_conditions) = split_parameters(series);
        if has_systems_on_x {
            parameters.push(&panel.x_axis.key, panel.x_value(row).value.clone());
            scenario.clear();
        }
        let has_conditions = !has_systems_on_x && !series_conditions.is_empty();
        scenario.extend(series_conditions);
        scenario.extend(panel_condition.cloned());
        let system = index_or_push(&mut dataset.systems, system(panel, series, parameters));
        let scenario = index_or_push(&mut dataset.scenarios, scenario);
        dataset.indices.entry((system, scenario)).or_insert(dataset.observations.len());
        let series_with_conditions = has_conditions.then_some(series);
        dataset.observations.push(Observation {
            system,
            scenario,
            series_with_conditions,
            panel,
            row,
        });
    }
}

/// The conditions that the place of `row` gives it; None if no sentence compares such rows.
fn conditions(panel: &Panel, row: &Row) -> Option<Vec<Condition>> {
    let x = || Condition::from_axis(&panel.x_axis, row.position);
    Some(match (row.place, &panel.plot) {
        (Place::Point, _) if panel.x_axis.key == PERCENTILE => {
            let percent = &panel.x_value(row).value;
            vec![x().filter(|_| PERCENTILES.iter().any(|kept| percent == kept))?]
        }
        (Place::Point | Place::Total, _) => vec![x()?],
        (Place::Cell(y), _) => vec![x()?, Condition::from_axis(panel.surface_y_axis(), y)?],
        (Place::Phase(number), Plot::Timelines(timelines)) => {
            let event = timelines.most_events()[..number].last();
            vec![Condition::Phase { number, event: event.map(|event| event.name.clone()) }]
        }
        (Place::Median | Place::ServedLoad, _) => Vec::new(),
        (
            Place::Part(_)
            | Place::Interval { .. }
            | Place::Sample
            | Place::Quantile(_)
            | Place::Phase(_),
            _,
        ) => return None,
    })
}

/// The system with these `parameters`, which `series` shows.
fn system(panel: &Panel, series: &Series, parameters: ParameterList) -> System {
    let differing = if parameters == series.parameters { None } else { Some(&parameters) };
    let named = |of_series: &str| {
        system_name(of_series, &series.parameters, differing, |key| panel.common_value(key))
    };
    let name = with_given_parts(&panel.style, named(&series.name));
    let english_name = in_english(|| named(&series.english_name));
    System { name, english_name, parameters, is_simulated: series.is_simulated() }
}

/// Divides the parameters of `series` into those of its system, and its conditions.
fn split_parameters(series: &Series) -> (ParameterList, Vec<Condition>) {
    // Without a system in the legend, names such as those of two transports are the systems.
    let has_system = series.parameters.iter().any(|(key, _)| is_of_system(key));
    let mut of_system = ParameterList::default();
    let mut conditions = Vec::new();
    for (key, value) in series.parameters.iter() {
        if is_of_system(key) || !has_system && !value.is_number() {
            of_system.push(key, value.clone());
        } else {
            conditions.push(Condition::from_parameter(key, value));
        }
    }
    (of_system, conditions)
}

fn is_of_system(key: &str) -> bool {
    Parameters::is_compared(key)
        || ["k", "m", "copies", "label", "store", "front", "target"].contains(&key)
        || Parameter::named(key).is_own
}

/// True if the x axis itself names the systems, as an axis of codes or of libraries does.
fn has_systems_on_x(panel: &Panel) -> bool {
    let Some(points) = panel.points() else {
        return matches!(panel.plot, Plot::Stacked(_)) && panel.has_only_policies_on_x();
    };
    let count = panel.rows.len();
    let positions: BTreeSet<usize> = panel.rows.iter().map(|row| row.position).collect();
    // In a figure of ratios, a baseline on that axis has no point.
    let has_one_point_each =
        positions.len() == count && (!panel.style.ratio || count < panel.x_axis.values.len());
    Parameters::is_compared(&panel.x_axis.key)
        && points.categories().is_some()
        && (panel.x_axis.key == "code" || has_one_point_each)
}

/// True for latencies over an offered load that rises until some system no longer serves it.
pub fn is_under_rising_load(panel: &Panel) -> bool {
    panel.summaries.iter().any(|row| row.place == Place::ServedLoad)
        && panel.rows.iter().any(|row| !row.is_served())
        && panel.lines().iter().all(|line| line.rows[0].is_served())
        && !panel.style.ratio
        && panel.metric.latency().is_some()
}

fn index_or_push<T: PartialEq>(items: &mut Vec<T>, item: T) -> usize {
    if let Some(index) = items.iter().position(|known| *known == item) {
        return index;
    }
    items.push(item);
    items.len() - 1
}
