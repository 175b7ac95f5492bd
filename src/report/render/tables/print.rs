//! The table of a figure for print, with a row for each position on the axes and a column for each
//! series. Each cell holds an estimate with its interval.

use crate::figures::{
    Distribution, Figure, Panel, Plot, Point, Points, Split, StackedBars, Surface, Timeline, XKind,
    footnote, wording,
};
use crate::format::table::{Field, PageLayout, Pivot};
use crate::format::{LargerUnit, listed, number_text, ratio_number, with_unit};
use crate::names::{condition_text, legend_name};
use crate::text::break_even;
use crate::trials::Note;
use distkv_experiment::Parameter;
use distkv_experiment::stats::Estimate;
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
        None => match figure.first_panel().points() {
            Some(points) if is_sparse(figure.first_panel(), points) => {
                grouped_by_series(figure.first_panel(), points)
            }
            Some(_) | None => panel_cells(figure, figure.first_panel()),
        },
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
        let mut hollow = figure.all_points().filter(|point| point.is_hollow);
        hollow.any(|point| {
            point.has(*note) && (figure.is_load_curve() || point.flaws().contains(note))
        })
    };
    let notes: Vec<Note> = Note::HOLLOW.into_iter().filter(is_marked).collect();
    if notes.is_empty() {
        return None;
    }
    let given = footnote::hollow_clause(figure).and_then(|clause| figure.style.names.get(&clause));
    let text = given.filter(|text| !text.is_empty()).cloned();
    Some(format!("{DAGGER} {}", text.unwrap_or_else(|| Note::join(&notes, " or "))))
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
    let text = match panel.bare_code(position) {
        Some(code) => panel.style.shown(&code),
        None => panel.x_axis.values[position].text.clone(),
    };
    panel.with_x_notes(position, text, ", ")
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
        Split::Source => "source".to_owned(),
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
    match &panel.plot {
        Plot::Points(points) if points.x_kind == XKind::Throughput => load_curves(panel, points),
        Plot::Points(points) => points_and_bounds(figure, panel, points),
        Plot::Stacked(bars) => stacks(figure, panel, bars),
        Plot::Timelines(lines) => timelines(panel, lines),
        Plot::Distributions(lines) => quantiles(panel, lines),
        Plot::Surface(ratios) if figure.has_several_metrics() => map(figure, panel, ratios),
        Plot::Surface(ratios) => surface(figure, panel, ratios),
    }
}

fn points_and_bounds(figure: &Figure, panel: &Panel, points: &Points) -> PanelCells {
    let mut cells = Pivot::with_columns(panel.legend());
    let mut positions: Vec<&Point> = points.all().collect();
    positions.sort_by(|left, right| left.x.total_cmp(&right.x));
    for position in positions.into_iter().map(|point| point.position) {
        // The heading above the rows is that of the first panel.
        let row = if figure.has_several_metrics() && panel.x_axis.label != figure.x_axis().label {
            let value = &panel.x_axis.values[position].value;
            vec![condition_text(&panel.x_axis.key, value)]
        } else {
            vec![row_label(panel, position)]
        };
        for line in &points.lines {
            let Some(point) = line.point_at(position) else { continue };
            cells.insert(row.clone(), &panel.series[line.series].legend, point_field(point));
        }
        for bound in &points.bounds {
            if let Some(y) = bound.y_at(position) {
                cells.insert(row.clone(), &bound.name, value(number_text(y)));
            }
        }
    }
    let label_headings = vec![x_heading(panel)];
    PanelCells { heading: y_heading(panel), label_headings, cells }
}

/// True if several series have their own annotated categories, so that at least half of the cells
/// of a table with a column for each would be empty.
fn is_sparse(panel: &Panel, points: &Points) -> bool {
    let has_notes = panel.x_notes.iter().any(|notes| !notes.is_empty());
    has_notes && 2 * points.all().count() <= points.lines.len() * panel.x_axis.values.len()
}

/// A group of rows for each series, and columns only for the measurement and the bounds.
fn grouped_by_series(panel: &Panel, points: &Points) -> PanelCells {
    let mut cells = Pivot::default();
    for line in &points.lines {
        let series = &panel.series[line.series];
        let column = if series.is_simulated() { "simulated" } else { "measured" };
        for point in &line.points {
            let row = vec![series.legend.clone(), row_label(panel, point.position)];
            cells.insert(row.clone(), column, point_field(point));
            for bound in &points.bounds {
                if let Some(y) = bound.y_at(point.position) {
                    cells.insert(row.clone(), &bound.name, value(number_text(y)));
                }
            }
        }
    }
    let label_headings = vec![String::new(), x_heading(panel)];
    PanelCells { heading: y_heading(panel), label_headings, cells }
}

fn point_field(point: &Point) -> Field {
    let mark = if point.is_hollow && !point.flaws().is_empty() { DAGGER } else { "" };
    value(format!("{}{}{mark}", point.bounded().sign(), estimate_text(&point.y)))
}

fn load_curves(panel: &Panel, points: &Points) -> PanelCells {
    let mut cells = Pivot::with_columns(panel.legend());
    for (position, clients) in panel.x_axis.values.iter().enumerate() {
        for line in &points.lines {
            let Some(point) = line.point_at(position) else { continue };
            let mark = if point.is_hollow { DAGGER } else { "" };
            let text = format!("{} ({}){mark}", number_text(point.x), number_text(point.y.value()));
            cells.insert(
                vec![clients.text.clone()],
                &panel.series[line.series].legend,
                value(text),
            );
        }
    }
    let heading = format!("throughput (ops/s), with {} in parentheses", panel.y_quantity().label());
    PanelCells { heading, label_headings: vec![x_heading(panel)], cells }
}

/// The parts in the unit of the y axis. The systems are columns, whether they are series or on x.
fn stacks(figure: &Figure, panel: &Panel, bars: &StackedBars) -> PanelCells {
    let mut greatest: f64 = 0.0;
    for other in &figure.panels {
        if let Plot::Stacked(bars) = &other.plot {
            greatest = bars.stacks.iter().map(|stack| stack.total.value()).fold(greatest, f64::max);
        }
    }
    let larger_unit = LargerUnit::for_amount(bars.quantity.unit, greatest);
    let factor = larger_unit.map_or(1.0, |unit| unit.factor);
    let has_systems_on_x = panel.has_only_policies_on_x();
    let mut cells = Pivot::default();
    for stack in &bars.stacks {
        let position = row_label(panel, stack.position);
        for (part, height) in bars.named_parts(stack) {
            let field = value(estimate_text(&Estimate {
                median: height.median / factor,
                low: height.low.map(|low| low / factor),
                high: height.high.map(|high| high / factor),
                ..height
            }));
            if has_systems_on_x {
                cells.insert(vec![part.to_owned()], &position, field);
            } else {
                let row = vec![position.clone(), part.to_owned()];
                cells.insert(row, &panel.series[stack.series].legend, field);
            }
        }
    }
    let name = panel.style.y.label.as_ref().unwrap_or(&bars.quantity.name);
    let heading = match larger_unit {
        Some(unit) => format!("{name} ({})", unit.symbol),
        None => with_unit(name, bars.quantity.unit),
    };
    let mut label_headings = vec!["component".to_owned()];
    if !has_systems_on_x {
        label_headings.insert(0, x_heading(panel));
    }
    PanelCells { heading: panel.style.shown(&heading), label_headings, cells }
}

fn timelines(panel: &Panel, timelines: &[Timeline]) -> PanelCells {
    let mut cells = Pivot::default();
    for timeline in timelines {
        let column = &panel.series[timeline.series].legend;
        for point in &timeline.points {
            let row = vec![number_text(point.from_seconds)];
            cells.insert(row, column, value(estimate_text(&point.y)));
        }
    }
    let label_headings = vec![panel.style.shown(wording::TIME)];
    PanelCells { heading: y_heading(panel), label_headings, cells }
}

fn quantiles(panel: &Panel, distributions: &[Distribution]) -> PanelCells {
    let mut cells = Pivot::default();
    for (share, name) in [(0.5, "p50"), (0.9, "p90"), (0.99, "p99"), (1.0, "maximum")] {
        for distribution in distributions {
            let text = number_text(distribution.quantile(share));
            let column = &panel.series[distribution.series].legend;
            cells.insert(vec![name.to_owned()], column, value(text));
        }
    }
    let label_headings = vec!["percentile".to_owned()];
    // The label of the y axis is that of the shares, and not of the quantiles.
    let heading = with_unit(&panel.metric.what(), panel.metric.unit_kind());
    PanelCells { heading, label_headings, cells }
}

fn surface(figure: &Figure, panel: &Panel, surface: &Surface) -> PanelCells {
    let y_axis = panel.surface_y_axis();
    let columns = panel.x_axis.values.iter().zip(&surface.xs);
    let columns: Vec<String> =
        columns.map(|(on_axis, x)| legend_name(&on_axis.text, x.is_simulated)).collect();
    let mut cells = Pivot::with_columns(&columns);
    let mut by_row: Vec<_> = surface.cells.iter().collect();
    by_row.sort_by_key(|cell| cell.y);
    for cell in by_row {
        let row = vec![y_axis.values[cell.y].text.clone()];
        cells.insert(row, &columns[cell.x], value(estimate_text(&cell.ratio)));
    }
    let heading = panel.style.shown(&wording::MapLegend::new(figure, panel, surface).ratio);
    PanelCells { heading, label_headings: vec![y_axis.label.clone()], cells }
}

/// One of several maps. Their cells have no room for intervals, and are marked as in the drawing.
fn map(figure: &Figure, panel: &Panel, surface: &Surface) -> PanelCells {
    let y_axis = panel.surface_y_axis();
    let columns: Vec<String> = (0..surface.xs.len()).map(|x| panel.x_axis.tick(x)).collect();
    let mut cells = Pivot::with_columns(&columns);
    let mut by_row: Vec<_> = surface.cells.iter().collect();
    by_row.sort_by_key(|cell| cell.y);
    for cell in by_row {
        let interval = cell.ratio.low.zip(cell.ratio.high);
        let mut text = ratio_number(cell.ratio.value());
        if interval.is_some_and(|(low, high)| (low..=high).contains(&1.0)) {
            text = format!("({text})");
        }
        cells.insert(vec![y_axis.values[cell.y].text.clone()], &columns[cell.x], value(text));
    }
    PanelCells { heading: maps_heading(figure), label_headings: vec![y_axis.label.clone()], cells }
}

/// What the cells of all maps are, in the names of the first.
fn maps_heading(figure: &Figure) -> String {
    let panel = figure.first_panel();
    let Plot::Surface(surface) = &panel.plot else { return figure.title.clone() };
    let mut heading = format!(
        "{} of {} relative to {}, by {}",
        figure.metric_text(),
        panel.series[surface.series].legend,
        surface.baseline_name(&panel.series),
        panel.x_axis.label
    );
    let columns = panel.x_axis.values.iter().zip(&surface.xs);
    let simulated: Vec<&str> =
        columns.filter(|(_, x)| x.is_simulated).map(|(on_axis, _)| on_axis.text.as_str()).collect();
    if !simulated.is_empty() {
        heading = format!("{heading}; our points at {} are simulated", listed(&simulated));
    }
    heading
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
            let separator = if low.contains('-') || high.contains('-') { " to " } else { "-" };
            format!("{} ({low}{separator}{high})", number_text(value))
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
        let (_, figures) = built_in(&["chapter-storage"]);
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
