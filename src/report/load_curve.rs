//! Load curves: the steps that the trials of a point have measured, and the figure of latency over
//! throughput.

use crate::data::{FigureData, Mixed, Plot, Points, Row};
use crate::figure_spec::{Adjusted, AxisSpec, FigureKind, FigureSpec, ScaleKind, Width};
use crate::metric::Metric;
use crate::peak;
use crate::quantity::ALL_KINDS;
use crate::result::TrialResult;
use distkv_experiment::{Experiment, Parameters};
use std::collections::BTreeMap;

/// The `x_key` of the points of such a figure. Their x is a throughput, and their text a client count.
pub(crate) const X_KEY: &str = "throughput";
const ENDING: &str = "-load-curve";
/// The curve belongs to the usual figure whose id ends so.
const PLAIN_ENDING: &str = "-throughput";

/// The steps of the valid `trials` of one point by their client counts, each as a trial of its own.
pub(crate) fn steps(trials: &[&TrialResult]) -> BTreeMap<u32, Vec<TrialResult>> {
    let mut steps: BTreeMap<u32, Vec<TrialResult>> = BTreeMap::new();
    for step in trials.iter().flat_map(|trial| trial.load_curve()) {
        steps.entry(step.trial.parameters().clients).or_default().push(step);
    }
    steps
}

pub(crate) fn is_figure(data: &FigureData) -> bool {
    let is_curve = |plot: &Plot| matches!(plot, Plot::Points(points) if points.x_key == X_KEY);
    is_curve(&crate::caption::panels(data)[0].plot)
}

/// The id of the figure that a load curve with this `id` is drawn with.
pub(crate) fn plain_id(id: &str) -> Option<String> {
    Some(format!("{}{PLAIN_ENDING}", id.strip_suffix(ENDING)?))
}

/// False for a `figure` that was made only because `only` names the one that it is drawn with.
pub(crate) fn is_named(figure: &FigureData, only: &[String]) -> bool {
    let names = |id: &str| only.iter().any(|name| name.trim().eq_ignore_ascii_case(id));
    let names_plain = |id: &str| names(id) || names(&peak::twin_id(id));
    if is_figure(figure) {
        return names(&figure.id) || !plain_id(&figure.id).is_some_and(|id| names_plain(&id));
    }
    let plain = figure.id.strip_suffix(peak::ENDING).unwrap_or(&figure.id);
    let curve = plain.strip_suffix(PLAIN_ENDING).map(|stem| format!("{stem}{ENDING}"));
    names_plain(plain) || names(&figure.experiment) || !curve.is_some_and(|id| names(&id))
}

/// The load curves of the trials of `plain`, if that is the usual figure of their throughput.
pub(crate) fn figure(
    experiment: &Experiment,
    plain: &FigureSpec,
    rows: &[Row<'_>],
) -> Result<Option<FigureData>, Mixed> {
    let Some(spec) = spec(plain) else { return Ok(None) };
    let selected = rows.iter().filter(|row| row.is_selected(experiment, plain));
    let valid = selected.map(|row| row.result).filter(|result| result.is_valid());
    let steps = Vec::from_iter(valid.flat_map(TrialResult::load_curve));
    let rows = Vec::from_iter(steps.iter().map(Row::of));
    // Latencies at equal client counts are not what the curves compare.
    let experiment = Experiment { baseline: None, ..experiment.clone() };
    let rates = FigureSpec { y: Metric::Throughput, ..spec.clone() };
    let [Some(mut latencies), Some(rates)] =
        [FigureData::of(&experiment, &spec, &rows)?, FigureData::of(&experiment, &rates, &rows)?]
    else {
        return Ok(None);
    };
    move_to_rates(&mut latencies, &rates);
    describe_steps(&mut latencies);
    Ok(Some(latencies))
}

/// The figure of latency over the client count. Systems are its series, and the condition that `plain`
/// has on x gives its panels.
fn spec(plain: &FigureSpec) -> Option<FigureSpec> {
    let id = format!("{}{ENDING}", plain.id.strip_suffix(PLAIN_ENDING)?);
    // Curves that start from several client counts would lie on each other.
    if plain.parameters().any(|key| key == "clients") {
        return None;
    }
    let x = if ["k", "m"].contains(&plain.x.as_str()) { "code" } else { &plain.x }.to_owned();
    let (mut series, mut facet) = (plain.series.clone(), plain.adjusted.facet.clone());
    if Parameters::is_compared(&x) {
        series.extend((!series.contains(&x)).then_some(x));
    } else {
        series.extend(facet.replace(x));
    }
    let adjusted = Adjusted {
        width: if facet.is_some() { Width::Text } else { Width::Column },
        y: AxisSpec { scale: Some(ScaleKind::Log), ..AxisSpec::default() },
        facet,
        own_y: true,
        ..Adjusted::default()
    };
    Some(FigureSpec {
        id,
        title: "Latency over throughput".to_owned(),
        x: "clients".to_owned(),
        // The median of a mixed load would jump between its kinds of operation.
        y: Metric::Quantity(format!("{ALL_KINDS}_mean")),
        series,
        only: BTreeMap::new(),
        bound: None,
        kind: FigureKind::Lines,
        adjusted,
    })
}

/// Moves each point of `latencies` from its client count to its throughput in `rates`.
fn move_to_rates(latencies: &mut FigureData, rates: &FigureData) {
    match (&mut latencies.plot, &rates.plot) {
        (Plot::Facets(own), Plot::Facets(others)) => {
            for panel in own {
                if let Some(other) = others.iter().find(|other| other.value == panel.value) {
                    move_to_rates(&mut panel.data, &other.data);
                }
            }
        }
        (Plot::Points(own), Plot::Points(Points { series: others, .. })) => {
            X_KEY.clone_into(&mut own.x_key);
            for line in &mut own.series {
                let other = others.iter().find(|other| other.name == line.name);
                for point in &mut line.points {
                    let mut rates = other.iter().flat_map(|other| &other.points);
                    let rate = rates.find(|rate| rate.x_text == point.x_text);
                    point.x = rate.map_or(0.0, |rate| rate.y.value());
                }
            }
        }
        _ => {}
    }
}

/// Removes from the method of a figure what holds for trials, but not for their steps.
fn describe_steps(data: &mut FigureData) {
    data.origin.remarks.clear();
    data.axes.retain(|axis| !["duration_ms", "warmup_ms", "interval_ms"].contains(&&*axis.key));
    if let Plot::Facets(panels) = &mut data.plot {
        panels.iter_mut().for_each(|panel| describe_steps(&mut panel.data));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::across::Across;
    use crate::quantity::CLIENTS_COUNT;
    use crate::table::Table;
    use distkv_experiment::sample::sample;

    #[test]
    fn each_system_has_a_line_with_a_point_for_each_client_count() {
        let text = "id = 'X'\nrepeats = 1\nfixed.peak = true\n\
            axes.policy = ['replicate', 'craft']\naxes.value_bytes = [1024, 4096]";
        let experiment = Experiment::parse("x.toml", text).unwrap();
        let measured = |trial: distkv_experiment::Trial| {
            let most = if trial.parameters().policy == "craft" { 300.0 } else { 150.0 };
            let mut result = sample("X", 0, trial.config, 900);
            for clients in [1.0, 2.0, 4.0] {
                let mut step = result.phases[1].clone();
                (step.name, step.throughput_ops_per_s) =
                    ("step".into(), f64::min(100.0 * clients, most));
                step.numbers.insert(CLIENTS_COUNT.to_owned(), clients);
                result.phases.push(step);
            }
            result
        };
        let results = Vec::from_iter(experiment.trials(1).unwrap().into_iter().map(measured));
        let plain = experiment.figures.iter().find(|spec| spec.id == "x-throughput").unwrap();
        let rows = Vec::from_iter(results.iter().map(Row::of));
        let data = figure(&experiment, plain, &rows).unwrap().unwrap();
        assert!(is_figure(&data) && plain_id(&data.id).as_ref() == Some(&plain.id));
        let panels = crate::caption::panels(&data);
        let [_, FigureData { plot: Plot::Points(points), .. }] = panels[..] else { panic!() };
        let rates =
            |line: &crate::data::Series| Vec::from_iter(line.points.iter().map(|at| at.x.round()));
        let lines = Vec::from_iter(points.series.iter().map(rates));
        assert_eq!(lines, [[100.0, 150.0, 150.0], [100.0, 200.0, 300.0]]);
        let csv = Table::of(&data).csv();
        assert!(
            csv.starts_with("value_bytes,policy,code,clients,throughput_ops_per_s,all_mean_ms,"),
            "{csv}"
        );
        let across = Across::of(&data);
        assert_eq!((across.rows.len(), &*across.rows[2].0[1]), (6, "4 clients"));
        assert!(across.rows[2].1[1].starts_with("300 at "), "{across:?}");
    }
}
