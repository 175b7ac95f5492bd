//! The table of a figure whose panels each compare the same systems at one place.

use super::{Choices, loss_note};
use crate::data::{Facet, Plot, Point, Row};
use crate::metric::Metric;
use crate::remarks::limit_words;
use crate::result::TrialResult;
use crate::sentences::listed;
use crate::table::{Column, Field, Table};
use distkv_experiment::Experiment;
use distkv_experiment::spec::catalogue::{DiskFailures, Entry};
use distkv_experiment::spec::panel::Calculated;
use std::collections::BTreeMap;

/// The numbers of the experiment's first such figure, with a row for each system.
pub(super) fn table(
    experiment: &Experiment,
    entry: &Entry,
    results: &[TrialResult],
) -> Option<Choices> {
    let mut figures = experiment.figures.iter();
    let (spec, panels) = figures.find_map(|spec| Some((spec, entry.panels.get(&spec.id)?)))?;
    let rows = Vec::from_iter(results.iter().map(Row::of));
    let data = crate::panels::figure(experiment, (spec, panels), &rows)?;
    let Plot::Facets(facets) = &data.plot else { return None };
    if facets.iter().any(|facet| facet.data.axes[0].values.len() > 1) {
        return None;
    }
    let heads = facets.iter().map(|facet| match is_of_nines(facet) {
        true => ("yearly_loss", "loss a year"),
        false => (facet.value.as_str().unwrap_or_default(), facet.name.as_str()),
    });
    let columns =
        [("configuration", "configuration")].into_iter().chain(heads).chain([("notes", "")]);
    let columns =
        columns.map(|(name, heading)| Column { name: name.into(), heading: heading.into() });
    let row = |name: &str| {
        let (mut fields, mut notes) = (vec![Field::Text(name.to_owned())], Vec::new());
        for facet in facets {
            let point = points(facet).find(|(own, _)| *own == name).map(|(_, point)| point);
            let hollow = point.filter(|point| point.hollow);
            notes.extend(hollow.map(|point| format!("{}: {}", facet.name, point.notes.join(", "))));
            fields.push(point.map_or(Field::Empty, |point| match point.y.value() {
                nines if is_of_nines(facet) => Field::Number(10_f64.powf(-nines)),
                whole if whole.fract() == 0.0 => Field::Named(whole.into(), whole.to_string()),
                number => Field::Number(number),
            }));
        }
        fields.push(Field::Text(notes.join("; ")));
        fields
    };
    let rows = data.series_names().into_iter().map(row).collect();
    let own = panels.iter().filter_map(|panel| panel.note.clone());
    let notes = facets.iter().filter_map(limits).chain(own).chain([crate::caption::set_up(&data)]);
    let loss =
        facets.iter().any(is_of_nines).then(|| ("yearly_loss", loss_note(DiskFailures::default())));
    Some(Choices {
        asked: Vec::new(),
        is_of_panels: true,
        experiment: experiment.id.clone(),
        table: Table { columns: columns.collect(), rows },
        notes: notes.map(|note| ("configuration", note)).chain(loss).collect(),
    })
}

fn is_of_nines(facet: &Facet) -> bool {
    facet.data.metric == crate::panels::metric_of(Calculated::YearlyNines)
}

/// The point of each system, with its name.
fn points(facet: &Facet) -> impl Iterator<Item = (&str, &Point)> {
    let series = if let Plot::Points(points) = &facet.data.plot { &points.series[..] } else { &[] };
    series.iter().filter_map(|line| Some((line.name.as_str(), line.points.first()?)))
}

/// What limited each system in a panel of throughputs.
fn limits(facet: &Facet) -> Option<String> {
    let is_rate = [Metric::Throughput, crate::peak::metric()].contains(&facet.data.metric);
    let mut by_limit: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (name, point) in points(facet).filter(|_| is_rate) {
        if let Some(limit) = point.notes.iter().find_map(|note| limit_words(note)) {
            by_limit.entry(limit).or_default().push(name);
        }
    }
    let is_one = by_limit.len() == 1;
    let each = by_limit.iter().map(|(limit, names)| {
        format!("{limit} for {}", if is_one { "all".to_owned() } else { listed(names) })
    });
    Some(format!("Limits in {}: {}.", facet.name, each.reduce(|all, one| all + "; " + &one)?))
}
