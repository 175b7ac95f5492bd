//! The table of a figure for print, with a row for each position on the axes and a column for each
//! series. Each cell holds an estimate with its interval.

use crate::figures::{
    AxisValue, Figure, Panel, Place, Plot, Row, Split, StackedBars, Surface, XKind, footnote,
    wording,
};
use crate::format::table::{Field, PageLayout, Pivot};
use crate::format::{LargerUnit, alternatives, listed, number_text, ratio_number, with_unit};
use crate::names::{condition_text, legend_name, metric_label};
use crate::text::break_even;
use crate::trials::Note;
use distkv_experiment::stats::Estimate;
use distkv_experiment::{Parameter, text};
use serde_json::Value;

/// It marks a point that is drawn hollow.
const DAGGER: &str = "\u{2020}";

/// The cells of one panel.
struct PanelCells {
    /// What the cells contain.
    heading: String,
    /// The headings above the labels of the rows.
    label_headings: Vec<String>,
    cells: Pivot,
}

pub fn print_table(figure: &Figure) -> PageLayout {
    if let Some(layout) = break_even::narrow_table(figure) {
        return layout;
    }
    let PanelCells { heading, label_headings, cells } = match &figure.split {
        None if !figure.extras.by_clients.is_empty() => {
            stacked_panels(figure, &figure.extras.by_clients, &Split::Metric)
        }
        None if is_sparse(figure.first_panel()) => grouped_by_series(figure.first_panel()),
        None => panel_cells(figure, figure.first_panel()),
        Some(split) => stacked_panels(figure, &figure.panels, split),
    };
    let mut layout = PageLayout {
        table: cells.table(&label_headings),
        heading,
        label_columns: label_headings.len(),
    };
    if figure.has_metrics_in_titles() {
        remove_common_position(&mut layout);
    }
    layout
}

/// The note that explains the daggers in the table of `figure`, if it has any.
pub fn dagger_note(figure: &Figure) -> Option<String> {
    let is_marked = |note: &Note| {
        let mut hollow = figure.all_points().filter(|point| point.is_hollow());
        hollow.any(|point| {
            point.has(*note) && (figure.is_load_curve() || point.flaws().contains(note))
        })
    };
    let notes: Vec<String> = Note::HOLLOW.into_iter().filter(is_marked).map(Note::term).collect();
    if notes.is_empty() {
        return None;
    }
    let given = footnote::hollow_clause(figure).and_then(|clause| figure.style.names.get(&clause));
    let text = given.filter(|text| !text.is_empty()).cloned();
    Some(format!("{DAGGER} {}", text.unwrap_or_else(|| alternatives(&notes))))
}

/// The label of the x axis. The rows have their units, so a given label needs none.
fn x_heading(panel: &Panel) -> String {
    let given = panel.style.x.label.as_ref().filter(|label| !label.is_empty());
    panel.style.shown(given.unwrap_or(&panel.x_axis.label))
}

/// The label of the y axis, in the unit of the cells.
fn y_heading(panel: &Panel) -> String {
    panel.style.shown(&panel.y_quantity().label())
}

fn row_label(panel: &Panel, position: usize) -> String {
    let AxisValue { text, tick, .. } = &panel.x_axis.values[position];
    // The tick of a code differs where its name would contradict the columns.
    let text = if panel.x_axis.key == "code" { tick } else { text };
    panel.with_x_notes(position, text.clone(), ", ")
}

/// The rows of all panels, each after the name of its panel.
fn stacked_panels(figure: &Figure, panels: &[Panel], split: &Split) -> PanelCells {
    let tables: Vec<PanelCells> = panels.iter().map(|panel| panel_cells(figure, panel)).collect();
    let first = &tables[0];
    // A publication's panel shows the same ratio as ours, under its own names.
    let has_common_heading = *split == Split::Source
        || !figure.has_metrics_in_titles()
            && tables.iter().all(|table| table.heading == first.heading);
    // Series that only a later panel has still come before the bounds.
    let series = if figure.first_panel().points().is_some() { figure.legend() } else { Vec::new() };
    let mut cells = Pivot::with_columns(series);
    for (panel, of_panel) in panels.iter().zip(&tables) {
        // The name of a metric's panel already says what its cells contain.
        if has_common_heading || *split == Split::Metric {
            cells.append(panel.name(), &of_panel.cells);
        } else {
            cells.append(&format!("{}: {}", panel.name(), of_panel.heading), &of_panel.cells);
        }
    }
    let split_heading = match split {
        Split::Parameter(key) => Parameter::named(key).name_text(),
        // The names of metrics need no heading.
        Split::Metric => String::new(),
        Split::Source => text!("print-source"),
    };
    let mut label_headings = first.label_headings.clone();
    label_headings.insert(0, split_heading);
    let heading = if has_common_heading { &first.heading } else { &figure.title };
    PanelCells { heading: heading.clone(), label_headings, cells }
}

/// Removes the column of the x axis if all rows share its position, which is then part of the setup.
fn remove_common_position(layout: &mut PageLayout) {
    let column = layout.label_columns - 1;
    let rows = &mut layout.table.rows;
    if rows.iter().any(|row| row[column] != rows[0][column]) {
        return;
    }
    for row in rows {
        row.remove(column);
    }
    layout.table.columns.remove(column);
    layout.label_columns -= 1;
}

fn panel_cells(figure: &Figure, panel: &Panel) -> PanelCells {
    let (heading, label_heading, cells) = match &panel.plot {
        Plot::Points(points) if points.x_kind == XKind::Throughput => {
            let latency = panel.y_quantity().label();
            let heading = text!("print-load-curve", latency = latency);
            (heading, x_heading(panel), load_curves(panel))
        }
        Plot::Points(_) => (y_heading(panel), x_heading(panel), points_and_bounds(figure, panel)),
        Plot::Stacked(bars) => return stacks(figure, panel, bars),
        Plot::Timelines(_) => {
            (y_heading(panel), panel.style.shown(&text!("drawn-time")), timelines(panel))
        }
        Plot::Distributions => {
            // The label of the y axis is that of the shares, and not of the quantiles.
            (metric_label(&panel.metric), text!("parameter-percentile"), quantiles(panel))
        }
        Plot::Surface(surface) => {
            let heading = if figure.has_several_metrics() {
                maps_heading(figure)
            } else {
                panel.style.shown(&wording::MapLegend::new(figure, panel, surface).ratio)
            };
            (heading, panel.surface_y_axis().label.clone(), ratios(figure, panel, surface))
        }
    };
    PanelCells { heading, label_headings: vec![label_heading], cells }
}

fn points_and_bounds(figure: &Figure, panel: &Panel) -> Pivot {
    let mut cells = Pivot::with_columns(panel.legend());
    let mut rows: Vec<&Row> = panel.rows.iter().collect();
    rows.sort_by(|left, right| left.x.total_cmp(&right.x));
    for row in rows {
        // The heading above the rows is that of the first panel.
        let label = if figure.has_several_metrics() && panel.x_axis.label != figure.x_axis().label {
            condition_text(&panel.x_axis.key, &panel.x_value(row).value)
        } else {
            row_label(panel, row.position)
        };
        insert_point(&mut cells, panel, row, &[label], &panel.series[row.series].legend);
    }
    cells
}

/// True if several series have their own annotated categories, so that at least half of the cells
/// of a table with a column for each would be empty.
fn is_sparse(panel: &Panel) -> bool {
    panel.points().is_some()
        && panel.x_notes.iter().any(|notes| !notes.is_empty())
        && 2 * panel.rows.len() <= panel.lines().len() * panel.x_axis.values.len()
}

/// A group of rows for each series, and columns only for the measurement and the bounds.
fn grouped_by_series(panel: &Panel) -> PanelCells {
    let mut cells = Pivot::default();
    for row in &panel.rows {
        let series = &panel.series[row.series];
        let column =
            text!(if series.is_simulated() { "print-simulated" } else { "print-measured" });
        let labels = [series.legend.clone(), row_label(panel, row.position)];
        insert_point(&mut cells, panel, row, &labels, &column);
    }
    let label_headings = vec![String::new(), x_heading(panel)];
    PanelCells { heading: y_heading(panel), label_headings, cells }
}

/// Inserts the cell of `row`, and those of the bounds at its position.
fn insert_point(cells: &mut Pivot, panel: &Panel, row: &Row, labels: &[String], column: &str) {
    let mark = if row.is_hollow() && !row.flaws().is_empty() { DAGGER } else { "" };
    let text = format!("{}{}{mark}", row.bounded().sign(), estimate_text(&row.y));
    cells.insert(labels.to_vec(), column, value(text));
    for bound in panel.points().into_iter().flat_map(|points| &points.bounds) {
        if let Some(y) = bound.y_above(row) {
            cells.insert(labels.to_vec(), &bound.name, value(number_text(y)));
        }
    }
}

fn load_curves(panel: &Panel) -> Pivot {
    let mut cells = Pivot::with_columns(panel.legend());
    let mut rows: Vec<&Row> = panel.rows.iter().collect();
    rows.sort_by_key(|row| row.position);
    for row in rows {
        let mark = if row.is_hollow() { DAGGER } else { "" };
        let text = format!("{} ({}){mark}", number_text(row.x), number_text(row.y.value()));
        let clients = panel.x_value(row).text.clone();
        cells.insert(vec![clients], &panel.series[row.series].legend, value(text));
    }
    cells
}

/// The parts in the unit of the y axis. The systems are columns, whether they are series or on x.
fn stacks(figure: &Figure, panel: &Panel, bars: &StackedBars) -> PanelCells {
    let all_stacks = figure.panels.iter().flat_map(Panel::stacks);
    let greatest = all_stacks.map(|stack| stack.total.y.value()).fold(0.0, f64::max);
    let larger_unit = LargerUnit::for_amount(bars.quantity.unit, greatest);
    let factor = larger_unit.map_or(1.0, |unit| unit.factor);
    let has_systems_on_x = panel.has_only_policies_on_x();
    let mut cells = Pivot::default();
    for row in &panel.rows {
        let position = row_label(panel, row.position);
        let part = if let Place::Part(index) = row.place {
            bars.parts[index].clone()
        } else {
            text!("stack-total")
        };
        let field = value(estimate_text(&Estimate {
            median: row.y.median / factor,
            low: row.y.low.map(|low| low / factor),
            high: row.y.high.map(|high| high / factor),
            ..row.y
        }));
        if has_systems_on_x {
            cells.insert(vec![part], &position, field);
        } else {
            cells.insert(vec![position, part], &panel.series[row.series].legend, field);
        }
    }
    let name = panel.style.y.label.as_ref().unwrap_or(&bars.quantity.name);
    let heading = match larger_unit {
        Some(unit) => unit.label(name),
        None => with_unit(name, bars.quantity.unit),
    };
    let mut label_headings = vec![text!("print-component")];
    if !has_systems_on_x {
        label_headings.insert(0, x_heading(panel));
    }
    PanelCells { heading: panel.style.shown(&heading), label_headings, cells }
}

fn timelines(panel: &Panel) -> Pivot {
    let mut cells = Pivot::default();
    for row in &panel.rows {
        let column = &panel.series[row.series].legend;
        cells.insert(vec![number_text(row.x)], column, value(estimate_text(&row.y)));
    }
    cells
}

fn quantiles(panel: &Panel) -> Pivot {
    let mut cells = Pivot::default();
    for row in &panel.summaries {
        if let Place::Quantile(name) = row.place {
            let column = &panel.series[row.series].legend;
            cells.insert(
                vec![text!("print-quantile", quantile = name)],
                column,
                value(number_text(row.y.value())),
            );
        }
    }
    cells
}

/// The cells of one of several maps have no room for intervals, and are marked as in the drawing.
fn ratios(figure: &Figure, panel: &Panel, surface: &Surface) -> Pivot {
    let is_one_of_several = figure.has_several_metrics();
    let column = |position: usize| {
        if is_one_of_several {
            return panel.x_axis.values[position].tick.clone();
        }
        legend_name(&panel.x_axis.values[position].text, surface.xs[position].is_simulated)
    };
    let mut cells = Pivot::with_columns((0..surface.xs.len()).map(column));
    let mut rows: Vec<&Row> = panel.rows.iter().collect();
    rows.sort_by_key(|row| row.y_position());
    for row in rows {
        let text = if !is_one_of_several {
            estimate_text(&row.y)
        } else if row.ratio.is_some_and(|ratio| ratio.may_be_one()) {
            format!("({})", ratio_number(row.y.value()))
        } else {
            ratio_number(row.y.value())
        };
        let label = panel.surface_y_axis().values[row.y_position()].text.clone();
        cells.insert(vec![label], &column(row.position), value(text));
    }
    cells
}

/// What the cells of all maps are, in the names of the first.
fn maps_heading(figure: &Figure) -> String {
    let panel = figure.first_panel();
    let Plot::Surface(surface) = &panel.plot else { return figure.title.clone() };
    let heading = text!(
        "print-maps",
        ratio = wording::MapLegend::new(figure, panel, surface).ratio,
        axis = &panel.x_axis.label,
    );
    let columns = panel.x_axis.values.iter().zip(&surface.xs);
    let simulated: Vec<&str> =
        columns.filter(|(_, x)| x.is_simulated).map(|(on_axis, _)| on_axis.text.as_str()).collect();
    if simulated.is_empty() {
        return heading;
    }
    text!("print-maps-simulated", heading = heading, positions = listed(&simulated))
}

/// A cell that is aligned like a number.
const fn value(text: String) -> Field {
    Field::Named(Value::Null, text)
}

/// `2.10 (1.90-2.30)`, or `2.10` if it has no interval or all trials gave that value.
fn estimate_text(estimate: &Estimate) -> String {
    let value = estimate.value();
    match estimate.low.zip(estimate.high) {
        Some(_) if estimate.is_exact() => number_text(value),
        Some((low, high)) => {
            let [low, high] = [low, high].map(number_text);
            // A hyphen would be mistaken for the sign of a number or of its exponent.
            let range =
                if low.contains('-') || high.contains('-') { "range" } else { "range-short" };
            let interval = text!(range, low = low, high = high);
            text!("with-interval", value = number_text(value), interval = interval)
        }
        None if value.fract() == 0.0 => format!("{value:.0}"),
        None => number_text(value),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::built_in;

    #[test]
    fn series_without_common_categories_are_groups_of_rows() {
        let (_, mut figures) = built_in(&["chapter-storage"]);
        figures[0].panels.truncate(1);
        figures[0].split = None;
        let rows = print_table(&figures[0]).table.rows;
        let groups: Vec<String> = rows.iter().map(|row| row[0].text()).collect();
        assert_eq!(groups, [vec!["Replication"; 3], vec!["Erasure coding"; 6]].concat());
        assert!(rows.iter().flatten().all(|field| *field != Field::Empty), "{rows:?}");
    }

    #[test]
    fn a_value_that_all_trials_gave_has_no_interval() {
        let text = |margin: f64| {
            let (low, high) = (Some(5.01 - margin), Some(5.01 + margin));
            estimate_text(&Estimate { median: 5.01, low, high, trials: 3 })
        };
        assert_eq!([text(0.0), text(0.01)], ["5.01", "5.01 (5.00-5.02)"]);
    }
}
