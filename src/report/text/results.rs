//! The numbers that an author can quote by name, such as `packet-loss/no-delay/craft-any/5percent`.
//!
//! A name is made of the values of parameters, and not of labels. So it stays the same in a run with
//! other points, and in a translated figure.

use super::break_even;
use crate::figures::{Axis, Figure, Panel, Place, Plot, Row, Series, Split, XKind, exactly};
use crate::format::{Bounded, amount_text, factor_text, number_text};
use crate::names::plain_value;
use distkv_experiment::Parameter;
use distkv_experiment::figure::PERCENTILE;
use distkv_experiment::quantity::Unit;
use distkv_experiment::stats::Estimate;
use distkv_experiment::text;
use serde_json::Value;

/// A number with its unit, or a phrase.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedResult {
    /// Relative to its experiment or its figure.
    pub name: String,
    /// Empty for a comparison that the run lacks.
    pub text: String,
}

impl NamedResult {
    pub fn new(name: impl Into<String>, text: impl Into<String>) -> Self {
        Self { name: name.into(), text: text.into() }
    }
}

/// Every number of `figure`, each followed by the ends of its interval.
pub fn of_figure(figure: &Figure) -> Vec<NamedResult> {
    let has_measured = figure.series().iter().any(|series| !series.is_simulated());
    let mut results = Vec::new();
    for panel in figure.tabulated_panels() {
        let unit = panel.unit();
        let panel_name = panel_name(figure, panel);
        let mut add = |parts: &[&str], estimate: Estimate, unit: Unit, bounded: Bounded| {
            let name = joined(std::iter::once(&*panel_name).chain(parts.iter().copied()));
            let text = format!("{}{}", bounded.sign(), amount(estimate.value(), unit));
            results.push(NamedResult::new(&name, text));
            for (end, value) in [("low", estimate.low), ("high", estimate.high)] {
                if let Some(value) = value {
                    results.push(NamedResult::new(format!("{name}/{end}"), amount(value, unit)));
                }
            }
        };
        for row in panel.rows.iter().chain(&panel.summaries) {
            let Some([x, place]) = position_names(panel, row) else { continue };
            let series = series_name(&panel.series[row.series], has_measured);
            add(&[&series, &x, &place], row.y, unit, row.bounded());
            let Some(points) = panel.points() else { continue };
            if let Some(ratio) = row.ratio {
                add(&[&series, &x, "ratio"], ratio.estimate, Unit::Times, ratio.bounded);
            }
            if points.x_kind == XKind::Throughput {
                let unit = Unit::OperationsPerSecond;
                add(&[&series, &x, "throughput"], exactly(row.x), unit, Bounded::Exact);
            }
        }
        for bound in panel.points().into_iter().flat_map(|points| &points.bounds) {
            for point in &bound.points {
                let x = on_axis(&panel.x_axis, point.position);
                add(&[&bound.english_name, &x], exactly(point.y), unit, Bounded::Exact);
            }
        }
    }
    let of_fits = break_even::named_numbers(figure).into_iter();
    results.extend(of_fits.map(|(name, text)| NamedResult::new(name, text)));
    results
}

/// `text` as a part of a name: in lower case, and with hyphens between its words.
pub fn slug(text: &str) -> String {
    let is_kept = |character: char| character.is_ascii_alphanumeric() || "+.".contains(character);
    let words = text.split(|character| !is_kept(character)).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("-").to_lowercase()
}

fn amount(value: f64, unit: Unit) -> String {
    if unit == Unit::Times {
        text!("factor", number = factor_text(value))
    } else if unit == Unit::PerByte {
        text!("factor", number = number_text(value))
    } else if unit == Unit::Count && value.fract() == 0.0 {
        format!("{value:.0}")
    } else {
        amount_text(value, unit)
    }
}

fn joined<'a>(parts: impl Iterator<Item = &'a str>) -> String {
    parts.map(slug).filter(|part| !part.is_empty()).collect::<Vec<_>>().join("/")
}

/// Empty if `figure` has no other panel.
fn panel_name(figure: &Figure, panel: &Panel) -> String {
    match (&panel.label, &figure.split) {
        (Some(label), Some(Split::Parameter(key))) => parameter(key, &label.value),
        (Some(label), Some(Split::Metric | Split::Source) | None) => plain_value(&label.value),
        (None, _) => String::new(),
    }
}

/// The position of `row` on the x axis, and its place there. None if it is not quoted by name.
fn position_names(panel: &Panel, row: &Row) -> Option<[String; 2]> {
    let place = match (row.place, &panel.plot) {
        (Place::Cell(y), _) => on_axis(panel.surface_y_axis(), y),
        (Place::Part(index), Plot::Stacked(bars)) => bars.written_parts[index].clone(),
        (Place::Interval { .. }, _) => format!("{}s", (row.x * 100.0).round() / 100.0),
        (Place::Quantile(name), _) => name.to_owned(),
        (Place::Point | Place::Total | Place::Median, _) => String::new(),
        (Place::Part(_) | Place::Sample | Place::Phase(_) | Place::ServedLoad, _) => return None,
    };
    Some([on_axis(&panel.x_axis, row.position), place])
}

fn on_axis(axis: &Axis, position: usize) -> String {
    parameter(&axis.key, &axis.values[position].value)
}

fn series_name(series: &Series, has_measured: bool) -> String {
    let mut words = Vec::new();
    words.extend(series.publication().map(|publication| publication.name().to_owned()));
    words.extend(series.parameters.iter().map(|(key, value)| parameter(key, value)));
    if series.is_simulated() && has_measured {
        words.push("simulated".to_owned());
    }
    words.join(" ")
}

/// A value as an experiment file has it. A number has the unit with which its key ends.
fn parameter(key: &str, value: &Value) -> String {
    let plain = plain_value(value);
    match (key, value) {
        (_, Value::Null | Value::Bool(false)) => String::new(),
        (_, Value::Bool(true)) => key.to_owned(),
        (PERCENTILE, _) => format!("p{plain}"),
        (_, Value::Number(_)) => match key.rsplit_once('_') {
            Some((_, "bytes")) => Parameter::named(key).value_text(value).replace(' ', ""),
            Some((_, unit @ ("mbit" | "ms" | "percent"))) => plain + unit,
            Some(_) | None => plain,
        },
        _ => plain,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::{add_third_repeat, built_in, experiment, figure, results};

    fn named(block: &str, conditions: &[(u64, f64)]) -> Vec<NamedResult> {
        let mut results = results(conditions);
        add_third_repeat(&mut results);
        let block = format!("x = 'value_bytes'\ny = 'put_p50'\nfacet = 'rate_mbit'\n{block}");
        of_figure(&figure(&experiment(&block), &results))
    }

    #[test]
    fn a_load_curve_names_both_coordinates() {
        let (_, figures) = built_in(&["chapter-load"]);
        let results = of_figure(&figures[0]);
        for name in ["throughput/craft-any/32", "latency/craft-any/32"] {
            assert!(results.iter().any(|result| result.name == name), "{name}: {results:?}");
        }
    }

    #[test]
    fn a_name_depends_neither_on_labels_nor_on_the_other_points() {
        let few = named("", &[(1024, 50.0)]);
        let many = named("names = { 'EC 3+2' = 'kode' }", &[(1024, 50.0), (4096, 200.0)]);
        assert!(few.iter().all(|result| many.contains(result)), "{few:?}\n{many:?}");
        let text = |name: &str| &few.iter().find(|result| result.name == name).unwrap().text;
        assert_eq!(text("50mbit/craft/1kib/ratio"), "0.50x");
        for end in ["", "/low", "/high"] {
            assert!(text(&format!("50mbit/replicate/1kib{end}")).ends_with(" ms"));
        }
    }
}
