//! Explains why a figure cannot be drawn as its `[[figures]]` block asks. It judges by the plan
//! before a run, and by the results afterwards.

use super::compare::Comparison;
use super::grid::{Grid, Mixed, Row, axis, in_file, same};
use super::{FigureData, Plot, SeriesKey};
use distkv_bench::Phase;
use distkv_experiment::Trial;
use distkv_experiment::figure_spec::{Adjusted, FigureKind, FigureSpec};
use distkv_experiment::metric::Metric;
use distkv_experiment::result::{PhaseResult, Provenance, SCHEMA_VERSION, TrialResult};
use distkv_experiment::spec::Experiment;
use distkv_experiment::trial::{Parameters, TrialTarget};
use serde_json::Value;

/// What is wrong with a figure of planned trials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PlanProblem {
    /// Several trials would be one point.
    Mixed(String),
    /// The figure selects no trial.
    Unselected(String),
    /// None of the selected trials records what it plots.
    Unrecorded(String),
    /// The selected trials give it nothing to draw.
    Empty(String),
    /// It is drawn, but some of its points have no ratio.
    Partial(String),
}

/// What is wrong with the figure `spec` of `trials`, one for each point of the experiment.
pub(crate) fn plan_problem(
    experiment: &Experiment,
    spec: &FigureSpec,
    trials: &[Trial],
) -> Option<PlanProblem> {
    let results: Vec<TrialResult> = trials.iter().map(stand_in).collect();
    let mut rows: Vec<Row<'_>> = results.iter().map(Row::of).collect();
    if !rows.iter().any(|row| row.is_selected(experiment, spec)) {
        return Some(PlanProblem::Unselected(unselected(experiment, spec, &rows).0.join("; ")));
    }
    rows.retain(|row| {
        row.is_selected(experiment, spec) && is_recorded(spec, &row.result.trial.parameters())
    });
    if rows.is_empty() {
        let what = if spec.kind == FigureKind::Cdf { "samples of " } else { "" };
        return Some(PlanProblem::Unrecorded(format!(
            "none of its trials records {what}{}",
            spec.y
        )));
    }
    // Only the arrangement of the points is tried, with a number that every stand-in has.
    let is_surface = matches!(spec.kind, FigureKind::Surface { .. });
    let kind = if is_surface { spec.kind.clone() } else { FigureKind::Bars };
    let tried =
        FigureSpec { y: Metric::Quantity(STAND_IN.to_owned()), kind, bound: None, ..spec.clone() };
    match FigureData::of(experiment, &tried, &rows) {
        Err(mixed) => Some(PlanProblem::Mixed(differing(&mixed, &results))),
        Ok(None) => Some(PlanProblem::Empty(no_ratio(experiment, &tried, &rows))),
        Ok(Some(_)) if is_surface || spec.adjusted.ratio => {
            missing_ratios(experiment, &tried, &rows).map(PlanProblem::Partial)
        }
        Ok(Some(_)) => None,
    }
}

/// A result in place of the one that `trial` will have.
fn stand_in(trial: &Trial) -> TrialResult {
    let numbers = [(STAND_IN.to_owned(), 1.0)].into();
    let simulated = trial.parameters().target == TrialTarget::Sim;
    TrialResult {
        schema_version: SCHEMA_VERSION,
        id: trial.id(),
        trial: trial.clone(),
        provenance: Provenance { simulated, ..Provenance::default() },
        phases: vec![PhaseResult {
            name: Phase::Run.to_string(),
            numbers,
            ..PhaseResult::default()
        }],
        codec: None,
        invalid_reasons: Vec::new(),
        shared_with: None,
    }
}

const STAND_IN: &str = "planned_count";

fn is_recorded(spec: &FigureSpec, config: &Parameters) -> bool {
    match spec.kind {
        FigureKind::Timeline => config.records_timeline(),
        FigureKind::Cdf if spec.y.latency().is_some() => config.records(&spec.y),
        FigureKind::Cdf => config.records_samples(&spec.y.to_string()),
        FigureKind::Lines
        | FigureKind::Bars
        | FigureKind::Stacked { .. }
        | FigureKind::Surface { .. } => spec.metrics().iter().any(|metric| config.records(metric)),
    }
}

/// Names the parameters in which two trials of one point differ.
fn differing(mixed: &Mixed, results: &[TrialResult]) -> String {
    let find = |id: &String| results.iter().find(|result| result.id == *id);
    let [one, other] = [&mixed.one, &mixed.other]
        .map(|id| find(id).map(|found| found.trial.parameters().by_name()).unwrap_or_default());
    let keys = one.keys().filter(|key| one.get(*key) != other.get(*key) && *key != "costs");
    let keys = keys.map(String::as_str).collect::<Vec<_>>().join(" and ");
    format!("trials that differ in {keys} would be one point: name that in series, facet or only")
}

/// Why a figure of ratios has no point.
fn no_ratio(experiment: &Experiment, spec: &FigureSpec, rows: &[Row<'_>]) -> String {
    let Some(name) = &experiment.baseline else {
        return format!("a ratio needs a baseline, and {} has none", experiment.id);
    };
    if let FigureKind::Surface { y_axis, of } = &spec.kind {
        let is_placed = |key: &&String| {
            rows.iter().all(|row| row.parameter(key).as_f64().is_some_and(|at| at > 0.0))
        };
        if let Some(key) = [&spec.x, y_axis].into_iter().find(|key| !is_placed(key)) {
            return format!("a surface needs numbers above 0 on both axes, and {key} has others");
        }
        let groups = Grid::of(experiment, spec, rows).map(|grid| grid.groups).unwrap_or_default();
        let names: Vec<&str> = groups.iter().map(|group| group.name.as_str()).collect();
        if let Some(wanted) = of
            .as_deref()
            .filter(|wanted| !names.is_empty() && !groups.iter().any(|one| one.is_named(wanted)))
        {
            return format!("of: no series is '{wanted}'; there are {}", names.join(", "));
        }
    }
    missing_ratios(experiment, spec, rows).unwrap_or_else(|| {
        format!(
            "a ratio needs the baseline {name} and something else among its \
             series or on x, in one panel"
        )
    })
}

/// A message about the points that have no baseline, if there are any.
fn missing_ratios(experiment: &Experiment, spec: &FigureSpec, rows: &[Row<'_>]) -> Option<String> {
    let key = spec.adjusted.facet.as_deref().unwrap_or_default();
    let mut missing = Vec::new();
    for value in axis(experiment, key, &rows.iter().collect::<Vec<_>>()) {
        let panel: Vec<Row<'_>> =
            rows.iter().filter(|row| same(row.parameter(key), &value)).cloned().collect();
        missing.extend(
            Comparison::of(experiment, spec, &Grid::of(experiment, spec, &panel).ok()?).missing,
        );
    }
    let (point, why) = missing.first()?;
    let more =
        if missing.len() > 1 { format!(" and {} more", missing.len() - 1) } else { String::new() };
    Some(format!("no ratio for {point}{more}: {why}"))
}

/// Messages about all that a figure asks for and the results do not have: values, names, its metric
/// and baselines. Empty if the experiment has no trials at all.
pub fn unmatched(experiment: &Experiment, spec: &FigureSpec, rows: &[Row<'_>]) -> Vec<String> {
    let is_own = |row: &&Row<'_>| row.result.trial.experiment == experiment.id;
    let rows: Vec<Row<'_>> = rows.iter().filter(is_own).cloned().collect();
    if rows.is_empty() {
        return Vec::new();
    }
    let (mut found, is_narrow) = unselected(experiment, spec, &rows);
    let is_of_ratios = spec.adjusted.ratio || matches!(spec.kind, FigureKind::Surface { .. });
    let is_selected = rows.iter().any(|row| row.is_selected(experiment, spec));
    let is_measured = |row: &Row<'_>| {
        row.is_selected(experiment, spec)
            && row.result.is_valid()
            && spec.y.of(row.result).is_some()
    };
    match FigureData::of(experiment, spec, &rows) {
        Ok(None)
            if rows.iter().any(|row| is_measured(row) && spec.y.lacks_operations(row.result)) =>
        {
            let is_of_trace = rows.iter().all(|row| row.result.trial.parameters().is_of_trace());
            let length = if is_of_trace { "trace_operations" } else { "duration_ms" };
            found.push(format!("not drawn: too few operations for {}; raise {length}", spec.y));
        }
        Ok(None) if is_of_ratios && rows.iter().any(is_measured) => {
            found.push(format!("not drawn: {}", no_ratio(experiment, spec, &rows)));
        }
        Ok(None) if is_selected => {
            found.push(format!("not drawn: no valid trial has recorded {}", spec.y))
        }
        Ok(Some(_))
            if is_of_ratios || matches!(spec.kind, FigureKind::Lines | FigureKind::Bars) =>
        {
            // A baseline that was measured may only have too few operations for a percentile.
            let is_measured = || {
                let any = FigureSpec { y: Metric::Throughput, ..spec.clone() };
                spec.y.latency().is_some() && missing_ratios(experiment, &any, &rows).is_none()
            };
            let missing = missing_ratios(experiment, spec, &rows);
            found.extend(missing.filter(|_| is_of_ratios || !is_measured()));
        }
        Ok(_) | Err(_) => {}
    }
    // A narrower run lacks series that the figure may name.
    let own = Vec::from_iter(&rows);
    let lacks_series = spec.series.iter().filter(|key| !spec.only.contains_key(*key)).any(|key| {
        let there = axis(experiment, key, &own);
        in_file(experiment, key).iter().any(|value| !has(&there, value))
    });
    if !is_narrow && !lacks_series {
        found.extend(unknown_names(experiment, spec, &rows));
    }
    found
}

/// Messages about values in `only` that no trial has, each with the existing ones, and whether the
/// experiment's file has any of them.
fn unselected(experiment: &Experiment, spec: &FigureSpec, rows: &[Row<'_>]) -> (Vec<String>, bool) {
    let own: Vec<&Row<'_>> = rows.iter().collect();
    let text = |value: &Value| match (value.as_str(), value.as_f64()) {
        (Some(name), _) => name.to_owned(),
        // Numbers as in an experiment file: 50, not 50.0.
        (None, Some(number)) => number.to_string(),
        (None, None) => value.to_string(),
    };
    let list = |all: &[Value]| all.iter().map(text).collect::<Vec<_>>().join(", ");
    let (mut found, mut is_narrow) = (Vec::new(), false);
    for (key, wanted) in &spec.only {
        let there = axis(experiment, key, &own);
        let known = in_file(experiment, key);
        let (narrower, unknown): (Vec<Value>, Vec<Value>) =
            absent(wanted, &there).into_iter().partition(|one| has(&known, one));
        is_narrow |= !narrower.is_empty();
        // A profile may have only some of a list, and the figure then shows those.
        let has_some =
            wanted.as_array().is_some_and(|all| all.len() > narrower.len() + unknown.len());
        let narrower = if has_some { Vec::new() } else { narrower };
        for (values, why) in [(unknown, ""), (narrower, "; the run is narrower than its file")] {
            if !values.is_empty() {
                let (values, there) = (list(&values), list(&there));
                found.push(format!("no trial has {key} = {values}; there are {there}{why}"));
            }
        }
    }
    if found.is_empty() && !own.iter().any(|row| row.is_selected(experiment, spec)) {
        let keys: Vec<&str> = spec.only.keys().map(String::as_str).collect();
        found.push(format!("no trial has these {} together", keys.join(" and ")));
    }
    (found, is_narrow)
}

/// The wanted value, or those of a wanted list, that are not `there`.
fn absent(wanted: &toml::Value, there: &[Value]) -> Vec<Value> {
    let wanted = serde_json::to_value(wanted).unwrap_or_default();
    // The value of a parameter can be a list itself.
    let each = wanted.as_array().filter(|_| !has(there, &wanted)).cloned();
    let each = each.unwrap_or_else(|| vec![wanted]);
    each.into_iter().filter(|one| !has(there, one)).collect()
}

fn has(values: &[Value], wanted: &Value) -> bool {
    values.iter().any(|value| same(value, wanted))
}

/// Messages about entries of `names` and `order` that are the name of no series.
fn unknown_names(experiment: &Experiment, spec: &FigureSpec, rows: &[Row<'_>]) -> Vec<String> {
    let Adjusted { names, order, .. } = &spec.adjusted;
    let asked = names.keys().map(|name| ("names", name));
    let asked: Vec<_> = asked.chain(order.iter().map(|name| ("order", name))).collect();
    let mut plain = spec.clone();
    plain.adjusted = Adjusted { facet: spec.adjusted.facet.clone(), ..Adjusted::default() };
    let data = if asked.is_empty() { Ok(None) } else { FigureData::of(experiment, &plain, rows) };
    let Ok(Some(data)) = data else { return Vec::new() };
    let mut there = data.series_names();
    for data in crate::caption::panels(&data) {
        if let Plot::Points(points) = &data.plot {
            there.extend(points.bounds.iter().map(|bound| bound.name.as_str()));
        }
    }
    there.extend(data.keys.iter().map(|key| key.name.as_str()));
    let written: Vec<String> = data.keys.iter().map(SeriesKey::written).collect();
    there.extend(written.iter().map(String::as_str));
    there.sort_unstable();
    there.dedup();
    let is_there =
        |name| there.contains(&name) || data.keys.iter().any(|key| key.plain_name() == name);
    let unknown = asked.into_iter().filter(|(_, name)| !is_there(name));
    let list = there.join(", ");
    unknown.map(|(key, name)| format!("{key}: no series is '{name}'; there are {list}")).collect()
}
