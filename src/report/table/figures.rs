//! The plotted numbers of a figure as a table.
//!
//! People read `64 KiB` where programs read 65536. Programs have one column for each parameter, and
//! the same columns for any number of trials.

use super::{Column, Field, Table};
use crate::caption::{is_mixed, label, trials_text, with_unit, y_words};
use crate::data::{
    Distribution, EXACT, Facet, FigureData, Plot, Points, StackedBars, Surface, Timeline,
    legend_name,
};
use crate::metric::{Metric, Unit};
use crate::stats::{Estimate, RANGE_BELOW};
use serde_json::Value;

impl Table {
    /// The table of any figure.
    pub fn of(data: &FigureData) -> Self {
        crate::render::tables::data_table(&data.to_figure())
    }

    fn old_of(data: &FigureData) -> Self {
        let mut table = match &data.plot {
            Plot::Points(points) => return of_points(data, points),
            Plot::Stacked(bars) => of_stacks(data, bars),
            Plot::Timeline(timelines) => of_timelines(data, timelines),
            Plot::Distributions(all) => of_distributions(data, all),
            Plot::Surface(surface) => of_surface(data, surface),
            Plot::Facets(all) => return of_facets(data, all),
        };
        // These rows have no notes of their own, so each has those of the figure.
        let notes = data
            .origin
            .remarks
            .iter()
            .map(|(note, count)| format!("{note} in {}", trials_text(*count)));
        let notes = text(&Vec::from_iter(notes).join("; "));
        table.columns.push(column("notes_of_figure", ""));
        table.rows.iter_mut().for_each(|row| row.push(notes.clone()));
        table
    }
}

pub(super) fn column(name: &str, heading: &str) -> Column {
    Column { name: name.to_owned(), heading: heading.to_owned() }
}

pub(super) fn text(text: &str) -> Field {
    Field::Text(text.to_owned())
}

fn end(end: Option<f64>) -> Field {
    end.map_or(Field::Empty, Field::Number)
}

/// The name of a metric's column, with the unit at the end: `put_p50_ms`.
pub(crate) fn metric_name(metric: &Metric) -> String {
    column_name(&metric.to_string(), metric.unit_kind())
}

/// The name of a column, with the unit at the end.
fn column_name(what: &str, unit: Unit) -> String {
    let ending = match unit {
        Unit::OperationsPerSecond => "_ops_per_s",
        Unit::Microseconds => "_us",
        Unit::MicrosecondsPerOperation => "_us_per_op",
        Unit::Milliseconds => "_ms",
        Unit::Seconds => "_seconds",
        Unit::Bytes => "_bytes",
        Unit::GigabytesPerSecond => "_gb_per_s",
        Unit::PerByte => "_per_user_byte",
        Unit::Percent | Unit::PercentOfBytes => "_percent",
        Unit::Count | Unit::Share | Unit::Times | Unit::PerOperation => "",
    };
    let name = what.replace(' ', "_");
    if name.ends_with(ending) { name } else { name + ending }
}

/// The columns of a series: its name for people, its parameters for programs. The parameter
/// `without` is left out, because it has a column of its own.
fn series_columns(data: &FigureData, heading: &str, without: &str) -> Vec<Column> {
    let parameters = data.keys.first().map_or(&[][..], |key| &key.parameters);
    let parameters = parameters.iter().filter(|parameter| parameter.0 != without);
    let parameters = parameters.map(|parameter| column(&parameter.0, ""));
    [column("", heading)].into_iter().chain(parameters).collect()
}

/// The fields for [`series_columns`]; a theoretical line has empty parameters.
fn series_fields(data: &FigureData, name: &str, without: &str) -> Vec<Field> {
    let key = data.key(name);
    let parameters = data.keys.first().map_or(&[][..], |key| &key.parameters);
    let places = (0..parameters.len()).filter(|at| parameters[*at].0 != without);
    let value = |at: usize| key.map_or(Value::Null, |key| key.parameters[at].1.clone());
    let parameters = places.map(|at| Field::Named(value(at), String::new()));
    [text(name)].into_iter().chain(parameters).collect()
}

/// A place on an axis: the value of its parameter, and its text.
fn place(data: &FigureData, axis: usize, shown: &str) -> Field {
    let values = data.axes.get(axis).map_or(&[][..], |axis| &axis.values);
    let value = values.iter().find(|value| value.0 == shown).map(|value| value.1.clone());
    Field::Named(value.unwrap_or(Value::Null), shown.to_owned())
}

fn axis_name(data: &FigureData, axis: usize) -> &str {
    data.axes.get(axis).map_or("", |axis| axis.key.as_str())
}

/// The columns for the fields of [`estimate`].
fn estimate_columns(data: &FigureData, name: &str, heading: &str) -> [Column; 5] {
    let is_median = matches!(data.plot, Plot::Timeline(_));
    let [low, high] = if is_median && is_mixed(&data.origin) {
        ["95 % low or least", "95 % high or most"]
    } else if is_median && data.origin.trials_max < RANGE_BELOW {
        ["least", "most"]
    } else {
        ["95 % low", "95 % high"]
    };
    let trials = column("trials", "trials");
    let ends = [column("low", low), column("high", high)];
    let [low, high] = ends;
    [column(name, heading), low, high, trials, column("interval", "")]
}

/// Estimate, both ends of the interval, number of trials, and kind of interval.
fn estimate(data: &FigureData, estimate: &Estimate) -> [Field; 5] {
    let trials = estimate.trials;
    let is_range = matches!(data.plot, Plot::Timeline(_)) && trials < RANGE_BELOW;
    let kind = estimate.low.map_or(Field::Empty, |_| text(if is_range { "range" } else { "95 %" }));
    let trials = Field::Named(trials.into(), trials.to_string());
    [Field::Number(estimate.value()), end(estimate.low), end(estimate.high), trials, kind]
}

/// `measured`, `simulated`, `published` or `theory`.
fn source(data: &FigureData, name: &str) -> Field {
    match data.key(name) {
        _ if crate::published::is_published(data, name) => text("published"),
        Some(key) if key.simulated => text("simulated"),
        Some(_) => text("measured"),
        None => text("theory"),
    }
}

fn of_points(data: &FigureData, points: &Points) -> Table {
    let x = axis_name(data, 0);
    let mut columns = series_columns(data, "series", x);
    columns.push(column(x, &points.x_label));
    let is_curve = points.x_key == crate::load_curve::X_KEY;
    let rate = Metric::Throughput;
    columns.extend(is_curve.then(|| column(&metric_name(&rate), &label(&rate))));
    let rate_at = columns.len() - 1;
    let (what, unit) = y_words(data);
    let name = match data.adjusted.ratio {
        true => format!("{}_ratio", data.metric),
        false => metric_name(&data.metric),
    };
    columns.extend(estimate_columns(data, &name, &with_unit(&what, unit)));
    columns.extend([column("source", ""), column("notes", "notes")]);
    let mut rows = Vec::new();
    let row = |name: &str, at: &str, numbers: [Field; 5], notes: Field| -> Vec<Field> {
        let head = series_fields(data, name, x).into_iter().chain([place(data, 0, at)]);
        head.chain(numbers).chain([source(data, name), notes]).collect()
    };
    for line in &points.series {
        for point in &line.points {
            let mut notes = point.notes.clone();
            notes.extend(point.y.is_exact().then_some(EXACT));
            if line.simulated {
                notes.push("simulated");
            }
            let notes = text(&notes.join("; "));
            let mut fields = row(&line.name, &point.x_text, estimate(data, &point.y), notes);
            if is_curve {
                fields.insert(rate_at, Field::Number(point.x));
            }
            rows.push(fields);
        }
    }
    for bound in &points.bounds {
        for (x, y) in &bound.points {
            let is_here = |point: &&crate::data::Point| (point.x - x).abs() < 1e-9;
            let measured = points.series.iter().flat_map(|line| &line.points).find(is_here);
            let at = measured.map_or_else(|| x.to_string(), |point| point.x_text.clone());
            let none = || Field::Empty;
            let numbers = [Field::Number(*y), none(), none(), none(), none()];
            let notes = Field::Named(bound.name.clone().into(), "theory".to_owned());
            rows.push(row(&bound.name, &at, numbers, notes));
        }
    }
    Table { columns, rows }
}

fn of_stacks(data: &FigureData, bars: &StackedBars) -> Table {
    let x = axis_name(data, 0);
    let mut columns = series_columns(data, "bar", x);
    columns.extend([column(x, &bars.x_label), column("part", "part")]);
    let name = column_name(&bars.y_what, bars.unit_kind());
    columns.extend(estimate_columns(data, &name, &bars.y_label));
    columns.push(column("source", ""));
    let mut rows = Vec::new();
    for stack in &bars.stacks {
        let bar = &bars.bars[stack.bar];
        let mut row = |part: &str, height: &Estimate| {
            let at = place(data, 0, &bars.categories[stack.category]);
            let head = series_fields(data, bar, x).into_iter().chain([at, text(part)]);
            rows.push(head.chain(estimate(data, height)).chain([source(data, bar)]).collect());
        };
        for (part, name) in stack.parts.iter().zip(&bars.parts) {
            if let Some(part) = part {
                row(&name.name, part);
            }
        }
        row("sum", &stack.total);
    }
    Table { columns, rows }
}

fn of_timelines(data: &FigureData, timelines: &[Timeline]) -> Table {
    let mut columns = series_columns(data, "series", "");
    columns.extend([column("from_seconds", "from (s)"), column("to_seconds", "to (s)")]);
    columns.extend(estimate_columns(data, &metric_name(&data.metric), &label(&data.metric)));
    columns.extend([column("source", ""), column("event", "event")]);
    let mut rows = Vec::new();
    for timeline in timelines {
        for point in &timeline.points {
            let is_here =
                |event: &&(f64, String)| (point.from_seconds..point.to_seconds).contains(&event.0);
            let events: Vec<&str> =
                timeline.events.iter().filter(is_here).map(|event| event.1.as_str()).collect();
            let times = [point.from_seconds, point.to_seconds].map(Field::Number);
            let head = series_fields(data, &timeline.name, "").into_iter().chain(times);
            let last = [source(data, &timeline.name), text(&events.join("; "))];
            rows.push(head.chain(estimate(data, &point.y)).chain(last).collect());
        }
    }
    Table { columns, rows }
}

fn of_distributions(data: &FigureData, all: &[Distribution]) -> Table {
    let mut columns = series_columns(data, "series", "");
    columns.push(column(&metric_name(&data.metric), &label(&data.metric)));
    columns.extend([column("share_at_or_below", "share at or below"), column("source", "")]);
    let mut rows = Vec::new();
    for one in all {
        let name = one.name.as_str();
        for (index, value) in one.values.iter().enumerate() {
            let share = (index + 1) as f64 / one.values.len() as f64;
            let mut row = series_fields(data, name, "");
            row[0] = text(&one.name);
            row.extend([Field::Number(*value), Field::Number(share), source(data, name)]);
            rows.push(row);
        }
    }
    Table { columns, rows }
}

/// The tables of all panels, with the value of each panel in the first column.
fn of_facets(data: &FigureData, all: &[Facet]) -> Table {
    let key = data.adjusted.facet.as_deref().unwrap_or_default();
    let mut whole = Table { columns: vec![column(key, &key.replace('_', " "))], rows: Vec::new() };
    for Facet { value, name, data } in all {
        let Table { columns, rows } = Table::of(data);
        if whole.columns.len() == 1 {
            whole.columns.extend(columns);
        }
        let at = Field::Named(value.clone(), name.clone());
        whole
            .rows
            .extend(rows.into_iter().map(|row| [at.clone()].into_iter().chain(row).collect()));
    }
    if data.has_several_metrics() {
        let own = whole.columns.iter_mut().filter(|entry| entry.name == metric_name(&data.metric));
        own.for_each(|entry| *entry = column("value", "value"));
    }
    // Theoretical lines come last, as in every figure: the page finds the row of a drawn point by
    // its position.
    whole.rows.sort_by_key(|row| row.contains(&text("theory")));
    whole
}

/// The name of a series as programs know it: by its parameters, unless the figure has renamed it.
fn written(data: &FigureData, name: &str) -> String {
    match data.key(name) {
        Some(key) if data.adjusted.names.values().all(|given| given != key.plain_name()) => {
            legend_name(&key.written(), key.simulated)
        }
        Some(_) | None => name.to_owned(),
    }
}

fn of_surface(data: &FigureData, surface: &Surface) -> Table {
    let ratio = format!("{}_ratio", data.metric);
    let heading = format!("{} over {}", surface.series, surface.baseline);
    let mut columns = vec![column("series", ""), column("baseline", "")];
    columns.push(column(axis_name(data, 0), &surface.x_label));
    columns.push(column(axis_name(data, 1), &surface.y_label));
    columns.extend(estimate_columns(data, &ratio, &heading));
    columns.push(column("source", ""));
    let row = |cell: &crate::data::Cell| {
        let names = [&surface.series, &surface.baseline].map(|name| text(&written(data, name)));
        let [x, y] = [(0, cell.x), (1, cell.y)].map(|(axis, at)| &data.axes[axis].values[at]);
        let shown = &surface.xs[cell.x].1;
        let places = [Field::Named(x.1.clone(), shown.clone()), place(data, 1, &y.0)];
        let head = names.into_iter().chain(places).chain(estimate(data, &cell.ratio));
        let is_simulated = *shown == legend_name(&x.0, true);
        head.chain([if is_simulated { text("simulated") } else { source(data, &surface.series) }])
            .collect()
    };
    Table { columns, rows: surface.cells.iter().map(row).collect() }
}
