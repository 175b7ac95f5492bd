//! The table of a figure with a row for each plotted value, as its CSV file and the page have it.
//!
//! People read `64 KiB` where programs read 65536. Programs have one column for each parameter, and
//! the same columns for any number of trials. Rows are in the order in which the values are drawn, and
//! bounds come last: the page finds the row of a drawn point by its position.

use crate::figures::bounds::{Bound, BoundPoint};
use crate::figures::break_even::{BreakEven, BreakEvenPanel, MeasuredPoint};
use crate::figures::{Axis, Figure, Panel, Place, Plot, Row, Series, Source, XKind};
use crate::format::table::{Column, Field, Table};
use crate::format::trials_text;
use crate::names::{
    column_name, condition_text, event_name, legend_name, metric_column, metric_label,
};
use crate::trials::Note;
use distkv_experiment::language::in_english;
use distkv_experiment::metric::Metric;
use distkv_experiment::stats::{Estimate, RANGE_BELOW};
use distkv_experiment::{Parameter, text};
use serde_json::Value;

/// If the figure has several panels, the first column names the panel.
pub fn data_table(figure: &Figure) -> Table {
    let mut table = Table { columns: columns(figure.first_panel()), rows: Vec::new() };
    let mut bound_rows = Vec::new();
    for panel in &figure.panels {
        let labelled = |fields: Vec<Field>| -> Vec<Field> {
            let label = panel.label.iter();
            label
                .map(|label| Field::Named(label.value.clone(), label.name.clone()))
                .chain(fields)
                .collect()
        };
        let break_even = BreakEvenPanel::new(panel).map(|found| found.plot);
        // Only points have notes of their own. Any other row has those of the panel.
        let notes = panel.points().is_none().then(|| notes_of_panel(panel));
        for (index, row) in panel.rows.iter().enumerate() {
            let mut fields = fields(panel, row);
            fields.extend(
                break_even.iter().flat_map(|plot| latency_fields(plot, &plot.points[index])),
            );
            fields.extend(notes.clone());
            table.rows.push(labelled(fields));
        }
        for bound in panel.points().into_iter().flat_map(|points| &points.bounds) {
            let rows = bound.points.iter().map(|point| bound_fields(panel, bound, point));
            bound_rows.extend(rows.map(labelled));
        }
    }
    table.rows.extend(bound_rows);
    if let Some(split) = &figure.split {
        table
            .columns
            .insert(0, Column::new(split.key(), &Parameter::named(split.key()).name_text()));
    }
    if figure.has_several_metrics() {
        let first = figure.first_panel();
        let is_surface = matches!(first.plot, Plot::Surface(_));
        let name = if is_surface { ratio_column(first) } else { metric_column(figure.metric()) };
        for column in table.columns.iter_mut().filter(|column| column.name == name) {
            *column = Column::new("value", &text!("data-value"));
        }
    }
    table
}

fn columns(panel: &Panel) -> Vec<Column> {
    let x = axis_column(&panel.x_axis);
    let source = Column::for_programs("source");
    let mut columns = series_columns(panel, &text!("data-series"));
    match &panel.plot {
        Plot::Points(points) => {
            columns.push(x);
            if points.x_kind == XKind::Throughput {
                columns.push(column_of(&Metric::Throughput));
            }
            let name =
                if panel.style.ratio { ratio_column(panel) } else { metric_column(&panel.metric) };
            columns
                .extend(estimate_columns(panel, Column::new(&name, &panel.y_quantity().label())));
            columns.extend([source, Column::new("notes", &text!("data-notes"))]);
            return columns;
        }
        Plot::Stacked(bars) => {
            let name = column_name(&bars.written_quantity, bars.quantity.unit);
            columns = series_columns(panel, &text!("data-bar"));
            columns.extend([x, Column::new("part", &text!("data-part"))]);
            columns.extend(estimate_columns(panel, Column::new(&name, &bars.heading)));
            columns.push(source);
        }
        Plot::Timelines(_) => {
            columns.push(Column::new("from_seconds", &text!("data-from")));
            columns.push(Column::new("to_seconds", &text!("data-to")));
            columns.extend(estimate_columns(panel, column_of(&panel.metric)));
            columns.extend([source, Column::new("event", &text!("data-event"))]);
        }
        Plot::Distributions => {
            let share = Column::new("share_at_or_below", &text!("data-share"));
            columns.extend([column_of(&panel.metric), share, source]);
        }
        Plot::Surface(surface) => {
            let series = &panel.series[surface.series].legend;
            let heading =
                text!("data-ratio", system = series, baseline = surface.baseline_name(panel));
            columns = ["series", "baseline"].map(Column::for_programs).into();
            columns.extend([x, axis_column(panel.surface_y_axis())]);
            columns.extend(estimate_columns(panel, Column::new(&ratio_column(panel), &heading)));
            columns.push(source);
            if surface.break_even.is_some() {
                columns.push(Column::new("series_ms", &text!("data-latency")));
                columns.push(Column::new("baseline_ms", &text!("data-baseline-latency")));
                columns.extend(
                    ["faster", "model_series_ms", "model_baseline_ms"].map(Column::for_programs),
                );
            }
        }
    }
    columns.push(Column::for_programs("notes_of_figure"));
    columns
}

/// The fields of `row` under [`columns`], up to those of a break-even plot.
fn fields(panel: &Panel, row: &Row) -> Vec<Field> {
    let series = &panel.series[row.series];
    let estimate = estimate_fields(panel, &row.y);
    let source = source_field(series.source);
    let mut fields = series_fields(panel, &series.legend, Some(series));
    match &panel.plot {
        Plot::Points(points) => {
            fields.push(axis_field(&panel.x_axis, row.position));
            if points.x_kind == XKind::Throughput {
                fields.push(Field::Number(row.x));
            }
            fields.extend(estimate);
            fields.extend([source, notes_of_row(series, row)]);
        }
        Plot::Stacked(bars) => {
            let part = if let Place::Part(part) = row.place {
                Field::Named(bars.written_parts[part].as_str().into(), bars.parts[part].clone())
            } else {
                Field::Named("sum".into(), text!("stack-total"))
            };
            fields.extend([axis_field(&panel.x_axis, row.position), part]);
            fields.extend(estimate);
            fields.push(source);
        }
        Plot::Timelines(timelines) => {
            let events = timelines.events[row.series].iter();
            let events = events.filter(|event| (row.x..row.x_end()).contains(&event.seconds));
            let events: Vec<&str> = events.map(|event| event.name.as_str()).collect();
            let names: Vec<String> = events.iter().map(|event| event_name(event)).collect();
            fields.extend([row.x, row.x_end()].map(Field::Number));
            fields.extend(estimate);
            fields.extend([source, Field::Named(events.join("; ").into(), names.join("; "))]);
        }
        Plot::Distributions => {
            fields.extend([Field::Number(row.y.value()), Field::Number(row.x), source]);
        }
        Plot::Surface(surface) => {
            let baseline = panel.english_baseline().unwrap_or_default();
            let is_simulated = surface.xs[row.position].is_simulated;
            let x = panel.x_value(row);
            fields = vec![Field::Text(series.english_legend()), Field::Text(baseline)];
            fields.push(Field::Named(x.value.clone(), legend_name(&x.text, is_simulated)));
            fields.push(axis_field(panel.surface_y_axis(), row.y_position()));
            fields.extend(estimate);
            fields.push(if is_simulated { source_field(Source::Simulated) } else { source });
        }
    }
    fields
}

fn bound_fields(panel: &Panel, bound: &Bound, point: &BoundPoint) -> Vec<Field> {
    let mut fields = series_fields(panel, &bound.name, None);
    fields.extend([axis_field(&panel.x_axis, point.position), Field::Number(point.y)]);
    fields.extend([Field::Empty, Field::Empty, Field::Empty, Field::Empty]);
    fields.push(Field::plain("theory"));
    fields.push(Field::Named(bound.note().into(), Note::CALCULATED.term()));
    fields
}

/// The measured latencies at a `point` of a break-even plot, its outcome, and the modelled ones.
fn latency_fields(plot: &BreakEven, point: &MeasuredPoint) -> Vec<Field> {
    let mut fields =
        Vec::from([point.sample.subject_ms, point.sample.baseline_ms].map(Field::Number));
    fields.push(Field::plain(point.outcome.key()));
    fields.extend(match &plot.model {
        Ok(model) => {
            let modelled = model.predict(point.sample.conditions);
            [modelled.subject_ms, modelled.baseline_ms].map(Field::Number)
        }
        Err(_) => [Field::Empty, Field::Empty],
    });
    fields
}

fn notes_of_row(series: &Series, row: &Row) -> Field {
    let mut notes = row.notes.clone();
    if row.y.is_exact() {
        notes.push(Note::DETERMINISTIC);
    }
    let mut keys: Vec<&str> = notes.iter().map(|note| note.key()).collect();
    let mut terms: Vec<String> = notes.iter().map(|note| note.term()).collect();
    if series.is_simulated() {
        keys.push(Source::Simulated.key());
        terms.push(condition_text("target", &"sim".into()));
    }
    Field::Named(keys.join("; ").into(), terms.join("; "))
}

fn notes_of_panel(panel: &Panel) -> Field {
    let notes = panel.origin.notes.iter();
    let notes: Vec<String> = notes
        .map(|(note, count)| format!("{} in {}", note.key(), in_english(|| trials_text(*count))))
        .collect();
    Field::Text(notes.join("; "))
}

/// The parameters that tell series apart, without the one on the x axis, which has its own column.
fn series_keys(panel: &Panel) -> impl Iterator<Item = &str> {
    let parameters = panel.series.first().into_iter().flat_map(|series| series.parameters.iter());
    parameters.map(|(key, _)| key).filter(|key| *key != panel.x_axis.key)
}

/// The columns of a series: its name for people, and its parameters for programs.
fn series_columns(panel: &Panel, heading: &str) -> Vec<Column> {
    let mut columns = vec![Column::for_people(heading)];
    columns.extend(series_keys(panel).map(Column::for_programs));
    columns
}

/// The fields under [`series_columns`]. A bound is no `series`, and has empty parameters.
fn series_fields(panel: &Panel, name: &str, series: Option<&Series>) -> Vec<Field> {
    let mut fields = vec![Field::plain(name)];
    for key in series_keys(panel) {
        let value = series.and_then(|series| series.parameters.get(key));
        fields.push(Field::Named(value.cloned().unwrap_or(Value::Null), String::new()));
    }
    fields
}

fn axis_column(axis: &Axis) -> Column {
    Column::new(&axis.key, &axis.label)
}

fn axis_field(axis: &Axis, position: usize) -> Field {
    let on_axis = &axis.values[position];
    Field::Named(on_axis.value.clone(), on_axis.text.clone())
}

fn column_of(metric: &Metric) -> Column {
    Column::new(&metric_column(metric), &metric_label(metric))
}

fn ratio_column(panel: &Panel) -> String {
    format!("{}_ratio", panel.metric)
}

/// The column of a `value`, both ends of its interval, the number of trials, and the kind of interval.
fn estimate_columns(panel: &Panel, value: Column) -> [Column; 5] {
    let is_median = matches!(panel.plot, Plot::Timelines(_));
    let [low, high] = if is_median && panel.origin.has_some_ranges() {
        ["data-low-or-least", "data-high-or-most"]
    } else if is_median && panel.origin.has_only_ranges() {
        ["data-least", "data-most"]
    } else {
        ["data-low", "data-high"]
    };
    [
        value,
        Column::new("low", &text!(low)),
        Column::new("high", &text!(high)),
        Column::new("trials", &text!("data-trials")),
        Column::for_programs("interval"),
    ]
}

/// The fields under [`estimate_columns`].
fn estimate_fields(panel: &Panel, estimate: &Estimate) -> [Field; 5] {
    let is_range = matches!(panel.plot, Plot::Timelines(_)) && estimate.trials < RANGE_BELOW;
    let interval = match estimate.low {
        Some(_) => Field::plain(if is_range { "range" } else { "95 %" }),
        None => Field::Empty,
    };
    [
        Field::Number(estimate.value()),
        estimate.low.map_or(Field::Empty, Field::Number),
        estimate.high.map_or(Field::Empty, Field::Number),
        Field::count(estimate.trials),
        interval,
    ]
}

fn source_field(source: Source) -> Field {
    Field::plain(source.key())
}
