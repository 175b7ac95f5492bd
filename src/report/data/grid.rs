//! The trials of a figure: selected, and grouped by series, then by place on the axes.

use super::words::{legend, legend_name, place_text, shown_value, store_name};
use super::{IN_TURNS, Origin, Ratio, SeriesKey, TOO_FEW, precedes_failures};
use distkv_bench::Phase;
use distkv_core::config::NamedPolicy;
use distkv_core::types::Code;
use distkv_experiment::Parameter;
use distkv_experiment::figure_spec::{FigureKind, FigureSpec, PERCENTILE};
use distkv_experiment::hosts::facts::machines;
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::TURNS_COUNT;
use distkv_experiment::remarks::{STORED_BEFORE_FAILURES, notes};
use distkv_experiment::result::TrialResult;
use distkv_experiment::spec::Experiment;
use distkv_experiment::trial::TrialKind;
use serde_json::Value;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

/// A result with its parameters by name.
#[derive(Clone, Debug)]
pub struct Row<'a> {
    /// The trial that was measured there.
    pub result: &'a TrialResult,
    parameters: Value,
}

pub use crate::figures::Mixed;

/// The trials of a figure.
pub(super) struct Grid<'a> {
    /// Values on the x axis in order; a single null if the kind of figure has no x axis.
    pub xs: Vec<Value>,
    /// Values on the second axis in order; a single null if the kind of figure has no second axis.
    pub ys: Vec<Value>,
    /// The series, the baseline first unless the figure sets another order. No cell is empty.
    pub groups: Vec<Group<'a>>,
    /// Number of invalid trials, which are left out.
    pub invalid_count: usize,
    /// Number of trials whose points have too few operations for the percentile.
    too_few_count: usize,
    /// Series and place, in words, where all trials are invalid.
    pub absent: Vec<String>,
}

/// The trials of one series.
pub(super) struct Group<'a> {
    /// Values of the series' parameters.
    pub key: Vec<Value>,
    /// The parameters in words.
    pub name: String,
    /// The name for readers, or the one that the figure gives it.
    pub shown: String,
    /// True for simulated trials.
    pub simulated: bool,
    /// Trials by index on both axes, then by repeat.
    pub cells: BTreeMap<(usize, usize), BTreeMap<u32, &'a TrialResult>>,
}

impl<'a> Row<'a> {
    /// The row of a result.
    pub fn of(result: &'a TrialResult) -> Self {
        Self { result, parameters: result.trial.parameters().for_figures().into() }
    }

    /// A parameter's value; null when there is none of that name.
    pub fn parameter(&self, key: &str) -> &Value {
        self.parameters.get(key).unwrap_or(&Value::Null)
    }

    /// True if the figure `spec` of the experiment draws this result.
    pub(crate) fn is_selected(&self, experiment: &Experiment, spec: &FigureSpec) -> bool {
        self.result.trial.experiment == experiment.id
            && spec.only.iter().all(|(key, wanted)| {
                let wanted = serde_json::to_value(wanted).unwrap_or_default();
                is_wanted(self.parameter(key), &wanted)
            })
    }
}

/// Series and places with invalid trials alone, such as `redis at c` or
/// `craft at 50 Mbit/s and 1 KiB`. A place where valid trials exist but all lack the metric
/// (`others`) is left out, such as scans of a load without scans.
fn absent(
    spec: &FigureSpec,
    y_axis: &str,
    invalid: &[&Row<'_>],
    (used, others): (&[&Row<'_>], &[&Row<'_>]),
) -> Vec<String> {
    let keys: Vec<&str> = [spec.x.as_str(), y_axis]
        .into_iter()
        .filter(|key| !["", PERCENTILE].contains(key))
        .collect();
    let place = |row: &Row<'_>| {
        let key: Vec<Value> = spec.series.iter().map(|key| row.parameter(key).clone()).collect();
        let at = keys.iter().map(|key| row.parameter(key).clone());
        (key, at.collect::<Vec<Value>>())
    };
    let places = |rows: &[&Row<'_>]| rows.iter().map(|row| place(row)).collect::<Vec<_>>();
    let (present, others) = (places(used), places(others));
    let is_absent = |row: &&&Row<'_>| {
        let wanted = place(row);
        let is_at = |known: &(_, Vec<Value>)| known.1 == wanted.1;
        let is_measured = present.iter().any(is_at) || !others.iter().any(is_at);
        is_measured && !present.contains(&wanted)
    };
    let text = |row: &&Row<'_>| {
        let (key, values) = place(row);
        let at = keys.iter().zip(&values).map(|(key, value)| place_text(key, value));
        match at.collect::<Vec<_>>().join(" and ") {
            nowhere if nowhere.is_empty() => series_name(spec, &key),
            at => format!("{} at {at}", series_name(spec, &key)),
        }
    };
    let names: BTreeSet<String> = invalid.iter().filter(is_absent).map(text).collect();
    names.into_iter().collect()
}

impl<'a> Grid<'a> {
    pub fn of(experiment: &Experiment, spec: &FigureSpec, rows: &[Row<'a>]) -> Result<Self, Mixed> {
        let selected = rows.iter().filter(|row| row.is_selected(experiment, spec));
        let (valid, invalid): (Vec<&Row<'a>>, Vec<&Row<'a>>) =
            selected.partition(|row| row.result.is_valid());
        let (used, others): (Vec<&Row<'a>>, Vec<&Row<'a>>) =
            valid.into_iter().partition(|row| has_what_is_plotted(spec, row.result));
        let y_axis = match &spec.kind {
            FigureKind::Surface { y_axis, .. } => y_axis.as_str(),
            FigureKind::Lines
            | FigureKind::Bars
            | FigureKind::Stacked { .. }
            | FigureKind::Timeline
            | FigureKind::Cdf => "",
        };
        let mut grid = Self {
            xs: axis(experiment, &spec.x, &used),
            ys: axis(experiment, y_axis, &used),
            groups: Vec::new(),
            invalid_count: invalid.len(),
            too_few_count: 0,
            absent: absent(spec, y_axis, &invalid, (&used, &others)),
        };
        let legends = Vec::from_iter(spec.series.iter().map(|key| axis(experiment, key, &used)));
        for row in used {
            grid.insert(spec, y_axis, row)?;
        }
        if spec.y.latency().is_some()
            && !matches!(spec.kind, FigureKind::Timeline | FigureKind::Stacked { .. })
        {
            grid.remove_unknown(spec);
        }
        for group in &mut grid.groups {
            let trials = Vec::from_iter(group.cells.values().flat_map(BTreeMap::values).copied());
            let stores = BTreeSet::from_iter(trials.iter().map(|result| store_name(result)));
            let store = stores.first().filter(|_| stores.len() == 1 && group.name == UNNAMED);
            let shown = legend(&spec.series, &group.key, &trials).or(store.cloned().flatten());
            group.shown = shown.unwrap_or(group.name.clone());
        }
        // A single server is measured anew beside clusters of each size.
        let names = Vec::from_iter(grid.groups.iter().map(Group::legend_name));
        for group in &mut grid.groups {
            let is_ambiguous =
                names.iter().filter(|name| **name == group.legend_name()).count() > 1;
            let first = group.cells.values().flat_map(BTreeMap::values).next();
            if let Some(first) = first.filter(|_| is_ambiguous) {
                group.shown += &format!(" beside N={}", first.trial.parameters().nodes);
            }
        }
        let baseline = experiment.baseline.as_deref();
        let order = &spec.adjusted.order;
        grid.groups.sort_by_cached_key(|group| {
            let asked = order.iter().position(|name| group.is_named(name)).unwrap_or(order.len());
            let is_other = Some(group.name.as_str()) != baseline;
            let places = legends.iter().zip(&group.key);
            let places = places.map(|(all, own)| all.iter().position(|one| same(one, own)));
            (asked, group.simulated, is_other, group.rank(), Vec::from_iter(places))
        });
        for group in &mut grid.groups {
            let given = spec.adjusted.names.iter().find(|(name, _)| group.is_named(name));
            group.shown = given.map_or_else(|| group.shown.clone(), |(_, name)| name.clone());
        }
        Ok(grid)
    }

    fn insert(&mut self, spec: &FigureSpec, y_axis: &str, row: &Row<'a>) -> Result<(), Mixed> {
        let place = |axis: &[Value], key: &str| {
            let value = row.parameter(key);
            axis.iter().position(|other| same(other, value)).unwrap_or(0)
        };
        let at = (place(&self.xs, &spec.x), place(&self.ys, y_axis));
        let key: Vec<Value> = spec.series.iter().map(|key| row.parameter(key).clone()).collect();
        let simulated = row.result.provenance.simulated;
        let found = self.groups.iter().position(|g| g.key == key && g.simulated == simulated);
        let index = found.unwrap_or_else(|| {
            let name = series_name(spec, &key);
            let shown = String::new();
            self.groups.push(Group { key, name, shown, simulated, cells: BTreeMap::new() });
            self.groups.len() - 1
        });
        let cell = self.groups[index].cells.entry(at).or_default();
        match cell.insert(row.result.trial.repeat, row.result) {
            Some(other) => Err(Mixed { one: other.id.clone(), other: row.result.id.clone() }),
            None => Ok(()),
        }
    }

    /// Removes the points that have too few operations for the figure's percentile.
    fn remove_unknown(&mut self, spec: &FigureSpec) {
        let count = self.trials().count();
        for Group { cells, .. } in &mut self.groups {
            cells.retain(|_, cell| {
                spec.y.estimate(&Vec::from_iter(cell.values().copied())).is_some()
            });
        }
        self.groups.retain(|group| !group.cells.is_empty());
        self.too_few_count = count - self.trials().count();
    }

    /// All its trials.
    pub fn trials(&self) -> impl Iterator<Item = &'a TrialResult> {
        let cells = self.groups.iter().flat_map(|group| group.cells.values());
        cells.flat_map(BTreeMap::values).copied()
    }

    /// How the numbers of `metric` were produced.
    pub fn origin(&self, metric: &Metric) -> Origin {
        let cells = || self.groups.iter().flat_map(|group| group.cells.values());
        let mut origin = Origin {
            trials_min: cells().map(BTreeMap::len).min().unwrap_or(0),
            trials_max: cells().map(BTreeMap::len).max().unwrap_or(0),
            ..Origin::default()
        };
        origin.remarks.extend((self.too_few_count > 0).then_some((TOO_FEW, self.too_few_count)));
        let sources = self.trials().map(|result| &result.provenance.source);
        origin.builds = sources.collect::<BTreeSet<_>>().len();
        for cell in
            cells().filter(|cell| crate::peak::is_lower_bound(metric, cell.values().copied()))
        {
            *origin.remarks.entry(crate::peak::LOWER_BOUND).or_default() += cell.len();
        }
        for result in self.trials() {
            if precedes_failures(metric, result) {
                *origin.remarks.entry(STORED_BEFORE_FAILURES).or_default() += 1;
            }
            let result = &*crate::peak::during(metric, result);
            let machine = &result.provenance;
            origin.simulated |= machine.simulated;
            if result.trial.parameters().kind == TrialKind::Codec {
                continue;
            }
            origin.shared_machine |= machine.shared_machine && !machine.simulated;
            let count = machines(&machine.hosts);
            if count > 1 && !machine.simulated {
                origin.machines.insert(count);
            }
            let run = result.phase(Phase::Run).filter(|run| run.numbers.contains_key(TURNS_COUNT));
            for remark in notes(result).into_iter().chain(run.map(|_| IN_TURNS)) {
                *origin.remarks.entry(remark).or_default() += 1;
            }
            origin.durability.insert(result.trial.parameters().durability.clone());
        }
        origin
    }

    /// The text of the value with this index on the x axis.
    pub fn x_text(&self, spec: &FigureSpec, index: usize) -> String {
        let text = place_text(&spec.x, &shown_value(&spec.x, &self.xs[index], &self.xs));
        if spec.x != "nodes" || self.codes(None).len() < 2 {
            return text;
        }
        // The code changes with the number of nodes, which no legend would show.
        match &Vec::from_iter(self.codes(Some(index)))[..] {
            [code] => format!("{text} ({code})"),
            _ => text,
        }
    }

    /// The codes other than full copies, at one index on x or at all.
    fn codes(&self, x: Option<usize>) -> BTreeSet<String> {
        let cells = self.groups.iter().flat_map(|group| &group.cells);
        let here = cells.filter(|(place, _)| x.is_none_or(|x| x == place.0));
        let points = here.filter_map(|(_, cell)| Some(cell.values().next()?.trial.parameters()));
        let coded = points.filter(|point| point.parsed_code().is_ok_and(|code| code.k() > 1));
        coded.map(|point| point.code).collect()
    }

    /// True if x is a name, not a number.
    pub fn has_names_on_x(&self) -> bool {
        self.xs.iter().any(|x| !x.is_number())
    }

    /// The position on the x axis of the value with this index: the number, or the index of a name.
    pub fn x_at(&self, index: usize) -> f64 {
        let number = (!self.has_names_on_x()).then(|| self.xs[index].as_f64()).flatten();
        number.unwrap_or(index as f64)
    }
}

impl Group<'_> {
    /// True if `name` is that of its parameters, or that which readers see.
    pub fn is_named(&self, name: &str) -> bool {
        self.name == name || self.shown == name
    }

    /// The name in the legend, which marks simulated series.
    pub fn legend_name(&self) -> String {
        legend_name(&self.shown, self.simulated)
    }

    /// The parameters behind the name; `keys` are the parameters that name the figure's series.
    pub fn series_key(&self, keys: &[String]) -> SeriesKey {
        let parameters = keys.iter().cloned().zip(self.key.iter().cloned()).collect();
        SeriesKey { name: self.legend_name(), simulated: self.simulated, parameters }
    }

    fn rank(&self) -> usize {
        position(self.key.iter().find_map(Value::as_str).unwrap_or_default())
    }
}

/// The position of a name in the order that readers expect: the policies, then [`ORDER`]. Others
/// come last.
fn position(name: &str) -> usize {
    let mut known = NamedPolicy::all().map(NamedPolicy::name).chain(ORDER);
    known.position(|known| known == name).unwrap_or(usize::MAX)
}

const ORDER: [&str; 10] = [
    "reed-solomon-erasure",
    "reed-solomon-simd",
    "rusty-erasure",
    "linearizable",
    "lease",
    "eventual",
    "distkv",
    "etcd",
    "redis",
    "memory",
];

/// True if the result has at least one number or time line of what is plotted.
fn has_what_is_plotted(spec: &FigureSpec, result: &TrialResult) -> bool {
    match &spec.kind {
        FigureKind::Timeline => {
            result.phase(Phase::Run).is_some_and(|run| !run.timeline.is_empty())
        }
        FigureKind::Lines
        | FigureKind::Bars
        | FigureKind::Stacked { .. }
        | FigureKind::Cdf
        | FigureKind::Surface { .. } => {
            spec.metrics().iter().any(|metric| metric.of(result).is_some())
        }
    }
}

/// True if `value` is the wanted value, or one of a wanted list.
pub(crate) fn is_wanted(value: &Value, wanted: &Value) -> bool {
    let is_listed = |all: &Vec<Value>| all.iter().any(|one| same(value, one));
    same(value, wanted) || wanted.as_array().is_some_and(is_listed)
}

pub(super) fn same(one: &Value, other: &Value) -> bool {
    match (one.as_f64(), other.as_f64()) {
        (Some(one), Some(other)) => (one - other).abs() < 1e-9,
        (Some(_) | None, _) => one == other,
    }
}

/// The values of one axis in order: numbers by size, codes behind their baselines, known names
/// in the order that readers expect, and others in that of the experiment's file.
pub(super) fn axis(experiment: &Experiment, key: &str, rows: &[&Row<'_>]) -> Vec<Value> {
    let mut values: Vec<&Value> = Vec::new();
    for row in rows {
        let value = row.parameter(key);
        if !values.iter().any(|other| same(other, value)) {
            values.push(value);
        }
    }
    let written = in_file(experiment, key);
    // A code stands behind its baseline, which may be the copies that tolerate as much.
    let tolerated = |code: &Value| {
        let own = rows.iter().filter(|row| row.parameter(key) == code);
        let own = own.filter(|row| row.parameter("baseline_by") == "tolerance");
        own.filter_map(|row| row.result.trial.parameters().tolerated()).max()
    };
    let rank = |value: &Value| {
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let code = text.parse::<Code>().ok().map(|code| (tolerated(value), code.n(), code.k()));
        (code, position(&text), written.iter().position(|one| same(one, value)), text)
    };
    values.sort_by(|one, other| match one.as_f64().zip(other.as_f64()) {
        Some((one, other)) => one.total_cmp(&other),
        None => rank(one).cmp(&rank(other)),
    });
    values.into_iter().cloned().collect()
}

/// All values of a parameter in an experiment file, over all profiles.
pub(super) fn in_file(experiment: &Experiment, key: &str) -> Vec<Value> {
    let Experiment { fixed, axes, cases, profile, .. } = experiment;
    let of_profiles = profile.values();
    let single = [fixed].into_iter().chain(cases).chain(of_profiles.clone().map(|one| &one.fixed));
    let single = single.chain(of_profiles.clone().flat_map(|one| &one.cases));
    let lists = [axes].into_iter().chain(of_profiles.map(|one| &one.axes));
    let all = single.filter_map(|values| values.get(key));
    let all = all.chain(lists.filter_map(|axes| axes.get(key)).flatten());
    // The code of full copies follows from the number of nodes.
    let sizes = if key == "code" { in_file(experiment, "nodes") } else { Vec::new() };
    let copies = sizes.iter().filter_map(Value::as_u64).map(|nodes| nodes.saturating_sub(1));
    let copies = copies.map(|further| format!("1+{further}").into());
    all.filter_map(|value| serde_json::to_value(value).ok()).chain(copies).collect()
}

fn series_name(spec: &FigureSpec, key: &[Value]) -> String {
    let parts = spec.series.iter().zip(key);
    let parts = parts.map(|(key, value)| parameter_text(key, value));
    let name = parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ");
    if name.is_empty() { UNNAMED.to_owned() } else { name }
}

const UNNAMED: &str = "measured";

/// A parameter's value with its unit, for tables, legends and sentences.
pub fn parameter_text(key: &str, value: &Value) -> String {
    Parameter::named(key).value_text(value)
}

impl Ratio {
    /// The side of 1 on which the whole interval lies; `Equal` if the interval includes 1. None if
    /// there is no interval.
    pub fn side(&self) -> Option<Ordering> {
        let (low, high) = (self.ratio.low?, self.ratio.high?);
        Some(match (low > 1.0, high < 1.0) {
            (true, _) => Ordering::Greater,
            (false, true) => Ordering::Less,
            (false, false) => Ordering::Equal,
        })
    }
}
