//! The columns for a figure whose panels each compare the same systems under one condition.

use super::definition::{ColumnDefinition, Topic};
use super::notes;
use crate::figures::{AxisValue, Figure, Panel, Place, Row, Series};
use crate::format::listed;
use crate::format::table::Field;
use crate::names::plain_value;
use crate::text::caption::setup_sentence;
use crate::trials::{Note, peak_metric};
use distkv_experiment::metric::Metric;
use distkv_experiment::panel::{Calculated, Panel as PanelSpec};
use distkv_experiment::{DiskFailures, text};
use std::collections::BTreeMap;

/// A column for each panel, with a row for each system; None for any other kind of figure. A later
/// panel may have several conditions, each of which gets a column.
pub fn columns(figure: &Figure, specs: &[PanelSpec]) -> Option<Vec<ColumnDefinition>> {
    let has_one_condition = figure.first_panel().x_axis.values.len() <= 1;
    if !figure.has_several_metrics() || !has_one_condition {
        return None;
    }
    let systems = figure.legend();
    let names = systems.iter().map(|system| name_field(figure, system)).collect();
    let mut columns = vec![
        ColumnDefinition::new("configuration", &text!("configurations-configuration"), names)
            .notes(Topic::Meaning, figure.panels.iter().filter_map(bottlenecks))
            .notes(Topic::Meaning, specs.iter().filter_map(|spec| spec.note.clone()))
            .note(Topic::Assumptions, setup_sentence(figure))
            .note_if(
                figure.panels.iter().any(shows_nines),
                Topic::Assumptions,
                notes::disk_failures(DiskFailures::default()),
            ),
    ];
    for panel in &figure.panels {
        let positions = 0..panel.x_axis.values.len();
        columns.extend(positions.map(|position| panel_column(panel, position, &systems)));
    }
    let notes = systems.iter().map(|system| Field::Text(hollow_notes(figure, system))).collect();
    columns.push(ColumnDefinition::new("notes", "", notes));
    Some(columns)
}

/// The name of a `system` in the legend, which programs read in English.
fn name_field(figure: &Figure, system: &str) -> Field {
    let series = figure.series().into_iter().find(|series| series.legend == system);
    let english = series.map_or_else(|| system.to_owned(), Series::english_legend);
    Field::Named(english.into(), system.to_owned())
}

fn panel_column(panel: &Panel, position: usize, systems: &[&str]) -> ColumnDefinition {
    let cell = |system: &&str| {
        let found = points(panel).find(|(name, row)| name == system && row.position == position);
        found.map_or(Field::Empty, |(_, point)| field(panel, point))
    };
    let fields = systems.iter().map(cell).collect();
    if shows_nines(panel) {
        return ColumnDefinition::new("yearly_loss", &text!("configurations-yearly-loss"), fields);
    }
    let name = panel.label.as_ref().and_then(|label| label.value.as_str()).unwrap_or_default();
    if position == 0 {
        return ColumnDefinition::new(name, panel.name(), fields);
    }
    let AxisValue { value, text, .. } = &panel.x_axis.values[position];
    let heading = text!("list-next", others = panel.name(), next = text);
    ColumnDefinition::new(&format!("{name}_{}", plain_value(value)), &heading, fields)
}

fn field(panel: &Panel, point: &Row) -> Field {
    let value = point.y.value();
    if shows_nines(panel) {
        Field::Number(10_f64.powf(-value))
    } else if value.is_finite() {
        Field::measured(Some(value))
    } else {
        Field::Number(value)
    }
}

/// True if the panel plots nines of durability, for which the table has the probability of a loss.
fn shows_nines(panel: &Panel) -> bool {
    panel.calculated == Some(Calculated::YearlyNines)
}

/// The notes of each hollow point of `system`, after the name of its panel.
fn hollow_notes(figure: &Figure, system: &str) -> String {
    let mut parts = Vec::new();
    for panel in &figure.panels {
        if let Some(point) = point_of(panel, system)
            && point.is_hollow()
        {
            let name = panel.name();
            parts.push(format!("{name}: {}", Note::join_keys(&point.notes, ", ")));
        }
    }
    parts.join("; ")
}

/// What limited each system; None unless the panel shows throughputs with known bottlenecks.
fn bottlenecks(panel: &Panel) -> Option<String> {
    if panel.metric != Metric::Throughput && panel.metric != peak_metric() {
        return None;
    }
    let mut systems_by_bottleneck: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for (system, point) in points(panel) {
        if let Some(note) = point.notes.iter().find(|note| note.bottleneck().is_some()) {
            systems_by_bottleneck.entry(note.term()).or_default().push(system);
        }
    }
    let (first, _) = systems_by_bottleneck.first_key_value()?;
    if systems_by_bottleneck.len() == 1 {
        return Some(text!(
            "table-note-panel-bottleneck",
            panel = panel.name(),
            bottleneck = first
        ));
    }
    let mut clauses = Vec::new();
    for (bottleneck, systems) in systems_by_bottleneck {
        let systems = listed(&systems);
        clauses.push(text!("table-note-bottleneck-of", bottleneck = bottleneck, systems = systems));
    }
    Some(text!(
        "table-note-panel-bottlenecks",
        panel = panel.name(),
        bottlenecks = clauses.join("; ")
    ))
}

/// The point of each system, with the system's name in the legend.
fn points(panel: &Panel) -> impl Iterator<Item = (&str, &Row)> {
    let points = panel.rows.iter().filter(|row| row.place == Place::Point);
    points.map(|row| (panel.series[row.series].legend.as_str(), row))
}

fn point_of<'a>(panel: &'a Panel, system: &str) -> Option<&'a Row> {
    points(panel).find(|(name, _)| *name == system).map(|(_, point)| point)
}
