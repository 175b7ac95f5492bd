//! Ratios of series to the baseline, from paired trials.

use super::grid::{Grid, Group, Row};
use super::{AxisValues, BASELINES, Points, Ratio, UPPER_BOUND};
use crate::baseline::{self, Found, ParameterValues};
use crate::bound::{Bound, gains};
use crate::paired::stand_together;
use crate::peak::{self, OVER_LOWER_BOUND};
use distkv_experiment::Parameters;
use distkv_experiment::figure_spec::{FigureKind, FigureSpec, PERCENTILE};
use distkv_experiment::metric::Metric;
use distkv_experiment::remarks::{BEYOND_BOUND, is_overrun, remarks};
use distkv_experiment::result::TrialResult;
use distkv_experiment::spec::Experiment;
use distkv_experiment::stats::Estimate;
use distkv_experiment::trial::BaselineBy;
use std::collections::{BTreeMap, BTreeSet};

/// The trials of one series at one place.
#[derive(Clone, Copy)]
pub(super) struct Spot<'g, 'a> {
    pub group: &'g Group<'a>,
    pub x_index: usize,
    /// The index on the second axis, which only a surface has.
    pub y_index: usize,
    pub trials: &'g BTreeMap<u32, &'a TrialResult>,
}

/// The points of a figure, each with its baseline.
#[derive(Default)]
pub(super) struct Comparison<'g, 'a> {
    /// Points and their baselines, by series and place.
    pub pairs: Vec<[Spot<'g, 'a>; 2]>,
    /// Points without a baseline, in words, each with the reason.
    pub missing: Vec<(String, String)>,
}

impl<'g, 'a> Comparison<'g, 'a> {
    pub fn of(experiment: &Experiment, spec: &FigureSpec, grid: &'g Grid<'a>) -> Self {
        let mut all = Self::default();
        let Some(name) = experiment.baseline.as_deref() else { return all };
        let spots = grid.groups.iter().flat_map(|group| {
            group.cells.iter().filter_map(move |(&(x_index, y_index), trials)| {
                let parameters = trials.values().next()?.trial.parameters().by_name();
                Some((Spot { group, x_index, y_index, trials }, parameters))
            })
        });
        let spots: Vec<(Spot<'g, 'a>, ParameterValues)> = spots.collect();
        let x = if ["k", "m"].contains(&&*spec.x) { "code" } else { &spec.x };
        let shown: Vec<&str> = spec.series.iter().map(String::as_str).chain([x]).collect();
        let is_along_x = ["code", "nodes", "write_to", "store"].contains(&x)
            || grid.xs.iter().any(|x| x == name);
        for (own, parameters) in &spots {
            // Simulated series are compared with simulated ones, unless the figure compares targets.
            let near = spots.iter().filter(|(other, _)| {
                (other.group.simulated == own.group.simulated || shown.contains(&"target"))
                    && other.y_index == own.y_index
                    && (is_along_x || other.x_index == own.x_index)
            });
            let mut found = baseline::find(name, &shown, parameters, near.map(|(s, p)| (*s, p)));
            if matches!(found, Found::Unwanted) {
                // A baseline elsewhere in the figure does not fit, but shows what is lacking here.
                let others = spots.iter().take(FAR_MAX);
                if let Found::Missing(why) =
                    baseline::find(name, &shown, parameters, others.map(|(s, p)| (*s, p)))
                {
                    found = Found::Missing(why);
                }
            }
            match found {
                Found::Base(base) => all.pairs.push([*own, base]),
                Found::Missing(why) => {
                    let at = grid.x_text(spec, own.x_index);
                    all.missing.push((format!("{} at {at}", own.group.legend_name()), why));
                }
                Found::Unwanted => {}
            }
        }
        all
    }

    /// The ratios, by series and x.
    pub fn ratios(&self, spec: &FigureSpec, grid: &Grid<'_>) -> Vec<Ratio> {
        let ratio = |[own, base]: &[Spot<'_, '_>; 2]| {
            Some(Ratio {
                series: own.group.legend_name(),
                x: grid.x_at(own.x_index),
                x_text: grid.x_text(spec, own.x_index),
                ratio: paired_ratio(&spec.y, own.trials, base.trials)?,
            })
        };
        self.pairs.iter().filter_map(ratio).collect()
    }

    /// The theoretical gains of `points` over their baselines, which may be at another x.
    pub fn gains(&self, spec: &FigureSpec, points: &Points) -> Vec<Bound> {
        let mut cells: BTreeMap<usize, (f64, Vec<&TrialResult>)> = BTreeMap::new();
        for [own, base] in &self.pairs {
            let series = points.series.iter().find(|line| line.name == own.group.legend_name());
            let index =
                own.group.cells.keys().position(|place| *place == (own.x_index, own.y_index));
            let Some(point) = series.zip(index).and_then(|(line, at)| line.points.get(at)) else {
                continue;
            };
            let cell = cells.entry(own.x_index).or_insert((point.x, Vec::new()));
            cell.1.extend(own.trials.values().chain(base.trials.values()));
        }
        let cells = Vec::from_iter(cells.into_values());
        spec.bound.map_or_else(Vec::new, |kind| gains(kind, &spec.y, &cells))
    }

    /// Marks the ratios whose baseline is beyond its bound.
    pub fn mark(&self, spec: &FigureSpec, grid: &Grid<'_>, points: &mut Points) {
        let is_beyond =
            |result: &&TrialResult| remarks(&peak::during(&spec.y, result)).contains(&BEYOND_BOUND);
        for [own, _] in self.pairs.iter().filter(|[_, base]| base.trials.values().any(is_beyond)) {
            let at = grid.x_text(spec, own.x_index);
            let series =
                points.series.iter_mut().filter(|line| line.name == own.group.legend_name());
            for point in series.flat_map(|line| &mut line.points) {
                if (point.x_text == at || spec.x == PERCENTILE)
                    && !point.notes.contains(&BEYOND_BOUND)
                {
                    point.hollow = true;
                    point.notes.push(BEYOND_BOUND);
                }
            }
        }
    }

    /// Marks the peaks, or their ratios, whose baseline is a lower bound.
    pub fn mark_bounded_baselines(&self, spec: &FigureSpec, grid: &Grid<'_>, points: &mut Points) {
        for [own, base] in &self.pairs {
            if !peak::is_lower_bound(&spec.y, base.trials.values().copied()) {
                continue;
            }
            let (name, at) = (own.group.legend_name(), grid.x_text(spec, own.x_index));
            let series = points.series.iter_mut().filter(|line| line.name == name);
            for point in series.flat_map(|line| &mut line.points).filter(|point| point.x_text == at)
            {
                point
                    .notes
                    .insert(0, if spec.adjusted.ratio { UPPER_BOUND } else { OVER_LOWER_BOUND });
                point.hollow |= spec.adjusted.ratio;
            }
        }
    }

    /// The number of nodes of each rival's baseline, if these differ.
    pub fn sizes(&self) -> Option<AxisValues> {
        let config = |spot: &Spot<'_, 'a>| Some(spot.trials.values().next()?.trial.parameters());
        let points =
            self.pairs.iter().filter_map(|[own, base]| Some((config(base)?.nodes, config(own)?)));
        let points = Vec::from_iter(points);
        // One code may tolerate fewer failures under another policy.
        let named = |(nodes, own): &(u8, Parameters)| {
            let is_ambiguous = points.iter().any(|one| one.1.code == own.code && one.0 != *nodes);
            match super::words::place_text("policy", &own.policy.as_str().into()) {
                policy if own.is_relayed() => (*nodes, format!("the {policy}")),
                policy if is_ambiguous => (*nodes, format!("{policy} {}", own.code)),
                _ => (*nodes, own.code.clone()),
            }
        };
        let each = BTreeSet::from_iter(points.iter().map(named));
        let values = each.into_iter().map(|(nodes, name)| (name, nodes.into())).collect();
        let has_several = points.iter().any(|point| point.0 != points[0].0);
        has_several.then(|| AxisValues { key: BASELINES.to_owned(), values })
    }

    /// The baseline in words. `plain` is its name in the experiment file, as the figure shows it.
    pub fn name(&self, plain: String) -> String {
        let bases = || self.pairs.iter().map(|[_, base]| base);
        if self.sizes().is_some() {
            let mut trials = bases().flat_map(|base| base.trials.values());
            return if trials.any(|one| one.trial.parameters().baseline_by == BaselineBy::Tolerance)
            {
                format!("{plain} with as many failures tolerated")
            } else {
                format!("{plain} on as many nodes")
            };
        }
        let names: BTreeSet<&String> = bases().map(|base| &base.group.shown).collect();
        let is_a_series = self.pairs.iter().all(|[own, base]| own.group.key != base.group.key);
        match names.first() {
            Some(name) if names.len() == 1 && is_a_series => (*name).clone(),
            Some(_) | None if plain == "copies" => {
                let trials = Vec::from_iter(bases().flat_map(|spot| spot.trials.values().copied()));
                super::words::legend(&["policy".to_owned()], &[], &trials).unwrap_or(plain)
            }
            Some(_) | None => plain,
        }
    }
}

/// The baseline comes first among the series, so a few points are enough to explain its absence.
const FAR_MAX: usize = 100;

/// A trial of each point that the figure draws, with the estimate that it draws there. The
/// systematic error is left out, because repeats do not reduce it.
pub(crate) fn estimates<'a>(
    experiment: &Experiment,
    spec: &FigureSpec,
    rows: &[Row<'a>],
) -> Vec<(Parameters, Estimate)> {
    let series = spec.series.iter().chain(&spec.adjusted.facet).cloned().collect();
    let spec = &FigureSpec { series, ..spec.clone() };
    let Ok(grid) = Grid::of(experiment, spec, rows) else { return Vec::new() };
    let config =
        |cell: &BTreeMap<u32, &'a TrialResult>| Some(cell.values().next()?.trial.parameters());
    if spec.adjusted.ratio || matches!(spec.kind, FigureKind::Surface { .. }) {
        let ratio = |[own, base]: [Spot<'_, 'a>; 2]| {
            Some((
                config(own.trials)?,
                ratio_and_systematic_error(&spec.y, own.trials, base.trials)?.0,
            ))
        };
        return Comparison::of(experiment, spec, &grid)
            .pairs
            .into_iter()
            .filter_map(ratio)
            .collect();
    }
    let level = |cell: &BTreeMap<u32, &'a TrialResult>| {
        let values = Vec::from_iter(cell.values().filter_map(|result| spec.y.of(result)));
        Some((config(cell)?, Estimate::of_mean(&values)?))
    };
    grid.groups.iter().flat_map(|group| group.cells.values()).filter_map(level).collect()
}

/// The ratio of two points, whose trials are given by repeat.
pub(crate) fn paired_ratio(
    metric: &Metric,
    cell: &BTreeMap<u32, &TrialResult>,
    base: &BTreeMap<u32, &TrialResult>,
) -> Option<Estimate> {
    let (ratio, systematic_error) = ratio_and_systematic_error(metric, cell, base)?;
    if !cell.values().chain(base.values()).any(|result| metric.lacks_operations(result)) {
        return Some(ratio.with_slack(systematic_error));
    }
    let [own, base] =
        [cell, base].map(|trials| metric.estimate(&Vec::from_iter(trials.values().copied())));
    Some(Estimate { median: own?.value() / base?.value(), low: None, high: None, ..ratio })
}

fn ratio_and_systematic_error(
    metric: &Metric,
    cell: &BTreeMap<u32, &TrialResult>,
    base: &BTreeMap<u32, &TrialResult>,
) -> Option<(Estimate, f64)> {
    // The latency in a growing queue depends on the length of the run, so its ratio means nothing.
    let is_timed = metric.latency().is_some();
    if is_timed && cell.values().chain(base.values()).any(|result| is_overrun(result)) {
        return None;
    }
    // Two lower bounds say nothing about the ratio.
    if [cell, base].iter().all(|trials| peak::is_lower_bound(metric, trials.values().copied())) {
        return None;
    }
    let mut systematic_error: f64 = 0.0;
    let pair = |(repeat, result): (&u32, &&TrialResult)| {
        let base = base.get(repeat).filter(|base| stand_together(base, result))?;
        let values = (metric.of(result)?, metric.of(base)?);
        systematic_error = systematic_error.max(metric.slack(result) + metric.slack(base));
        Some(values)
    };
    let pairs: Vec<(f64, f64)> = cell.iter().filter_map(pair).collect();
    Some((Estimate::of_mean_ratio(&pairs)?, systematic_error))
}
