//! The points of a panel: selected, and grouped by series, then by position on the axes.

use super::axes::{customary_rank, measured_values, position};
use super::select;
use crate::figures::{Axis, AxisValue, Mechanism, Mixed, Origin, Series, Source};
use crate::format::listed;
use crate::names::{
    axis_label, condition_text, given_series_name, legend_name, refers_to, series_name, shown_value,
};
use crate::points::Point;
use crate::trials::{Note, ParameterList, Trial};
use distkv_core::types::Code;
use distkv_experiment::facts::machines;
use distkv_experiment::figure::{Adjusted, FigureKind, FigureSpec, PERCENTILE};
use distkv_experiment::language::in_english;
use distkv_experiment::metric::Metric;
use distkv_experiment::{Experiment, TrialKind, terms, text};
use serde_json::Value;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

pub struct Grid<'a> {
    pub x_axis: Axis,
    /// It has a single null value if the kind of figure has no second parameter.
    pub y_axis: Axis,
    /// The baseline comes first, unless the figure sets another order.
    pub groups: Vec<Group<'a>>,
    /// The number of invalid trials, which are left out.
    pub invalid_count: usize,
    /// Series and position, in words, where all trials are invalid.
    pub missing_points: Vec<String>,
    /// The number of trials whose points have too few operations for the percentile.
    too_few_count: usize,
}

/// The points of one series.
pub struct Group<'a> {
    pub parameters: ParameterList,
    /// The name for readers, or the one that the figure gives it.
    pub name: String,
    /// Its default name in English.
    english_name: String,
    pub is_simulated: bool,
    is_renamed: bool,
    /// What the figure gives it in place of its name and the mark of a simulation.
    given_legend: Option<String>,
    /// Each point has only the trials that have the plotted data.
    pub cells: BTreeMap<Cell, Cow<'a, Point<'a>>>,
}

/// The positions on both axes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cell {
    pub x: usize,
    pub y: usize,
}

impl Cell {
    /// The cell at a position of the x axis, in a figure without a second parameter.
    pub const fn at(x: usize) -> Self {
        Self { x, y: 0 }
    }
}

impl<'a> Grid<'a> {
    pub fn new(
        experiment: &Experiment,
        spec: &FigureSpec,
        points: &[&'a Point<'a>],
    ) -> Result<Self, Mixed> {
        let selected = select(spec, points);
        let mut cells = Vec::new();
        let mut plotted = Vec::new();
        let mut unplotted = Vec::new();
        for &point in selected.iter().filter(|point| !point.trials.is_empty()) {
            if let Some(cell) = with_plotted_data(spec, point) {
                cells.push(cell);
                plotted.push(point);
            } else {
                unplotted.push(point);
            }
        }
        let xs = measured_values(experiment, &spec.x, &plotted);
        let ys = measured_values(experiment, y_key(spec), &plotted);
        let mut grid = Self {
            x_axis: axis(spec, &spec.x, &xs),
            y_axis: axis(spec, y_key(spec), &ys),
            groups: Vec::new(),
            invalid_count: selected.iter().map(|point| point.invalid.len()).sum(),
            missing_points: missing_points(spec, &selected, &plotted, &unplotted),
            too_few_count: 0,
        };
        for point in cells {
            let cell = Cell {
                x: position(&xs, point.value(&spec.x)).unwrap_or(0),
                y: position(&ys, point.value(y_key(spec))).unwrap_or(0),
            };
            grid.insert(spec, cell, point)?;
        }
        let has_percentile = spec.y.latency().is_some()
            && !matches!(spec.kind, FigureKind::Timeline | FigureKind::Stacked { .. });
        if has_percentile {
            grid.remove_cells_without(&spec.y);
        }
        match spec.x.as_str() {
            "nodes" => grid.name_codes_on_x(),
            "policy" => grid.name_systems_on_x(),
            "code" if spec.series.iter().any(|key| key == "policy") => grid.bare_codes_on_x(),
            _ => {}
        }
        for axis in [&mut grid.x_axis, &mut grid.y_axis] {
            rename_values(axis, &spec.adjusted);
        }
        grid.name_groups(&spec.adjusted);
        grid.sort_groups(experiment, spec, &plotted);
        grid.rename_groups(spec);
        Ok(grid)
    }

    pub fn points(&self) -> impl Iterator<Item = &Point<'a>> {
        self.groups.iter().flat_map(Group::points)
    }

    /// The point of each series at one position of the x axis.
    pub fn points_at(&self, x: usize) -> impl Iterator<Item = &Point<'a>> {
        self.groups.iter().filter_map(move |group| group.point_at(x))
    }

    pub fn trials(&self) -> Vec<&'a Trial> {
        self.groups.iter().flat_map(Group::trials).collect()
    }

    /// How the numbers of `metric` were produced.
    pub fn origin(&self, metric: &Metric) -> Origin {
        let trials = self.trials();
        let builds: BTreeSet<_> =
            trials.iter().map(|trial| trial.result().provenance.code()).collect();
        let mut origin = Origin {
            trial_ids: trials.iter().map(|trial| trial.result().id.clone()).collect(),
            trials_min: self.points().map(|point| point.trials.len()).min().unwrap_or(0),
            trials_max: self.points().map(|point| point.trials.len()).max().unwrap_or(0),
            builds: builds.len(),
            ..Origin::default()
        };
        if self.too_few_count > 0 {
            origin.count_note(Note::TOO_FEW_OPERATIONS, self.too_few_count);
        }
        for point in self.points() {
            if point.is_lower_bound(metric) {
                origin.count_note(Note::LOWER_BOUND, point.trials.len());
            }
            if point.first_trial().is_measured_before_failures(metric) {
                origin.count_note(Note::STORED_BEFORE_FAILURES, point.trials.len());
            }
            add_to_origin(&mut origin, point, metric);
        }
        origin
    }

    fn insert(
        &mut self,
        spec: &FigureSpec,
        cell: Cell,
        point: Cow<'a, Point<'a>>,
    ) -> Result<(), Mixed> {
        let parameters = point.select(&spec.series);
        let is_simulated = point.is_simulated();
        let known = self
            .groups
            .iter()
            .position(|group| group.parameters == parameters && group.is_simulated == is_simulated);
        let index = known.unwrap_or(self.groups.len());
        if known.is_none() {
            self.groups.push(Group {
                parameters,
                name: String::new(),
                english_name: String::new(),
                is_simulated,
                is_renamed: false,
                given_legend: None,
                cells: BTreeMap::new(),
            });
        }
        let cells = &mut self.groups[index].cells;
        let merged = Point::merged(cells.remove(&cell).into_iter().chain([point]).collect());
        let point = merged.map_err(|[one, other]| Mixed {
            one: one.result().id.clone(),
            other: other.result().id.clone(),
        })?;
        cells.insert(cell, point);
        Ok(())
    }

    /// Removes the points that have too few operations for `percentile`.
    fn remove_cells_without(&mut self, percentile: &Metric) {
        let count = self.trials().len();
        for group in &mut self.groups {
            group.cells.retain(|_, point| point.estimate(percentile).is_some());
        }
        self.groups.retain(|group| !group.cells.is_empty());
        self.too_few_count = count - self.trials().len();
    }

    /// Adds its code to each number of nodes if the code changes with it, which no legend would show.
    fn name_codes_on_x(&mut self) {
        let mut codes: Vec<BTreeSet<&str>> = vec![BTreeSet::new(); self.x_axis.values.len()];
        for (cell, point) in self.groups.iter().flat_map(|group| &group.cells) {
            let parameters = point.parameters();
            if parameters.parsed_code().is_ok_and(|code| code.k() > 1) {
                codes[cell.x].insert(&parameters.code);
            }
        }
        let distinct: BTreeSet<_> = codes.iter().flatten().collect();
        if distinct.len() < 2 {
            return;
        }
        for (nodes, codes) in self.x_axis.values.iter_mut().zip(&codes) {
            if let (1, Some(code)) = (codes.len(), codes.first()) {
                for text in [&mut nodes.text, &mut nodes.tick] {
                    *text = text!("tick-with-code", nodes = text.as_str(), code = *code);
                }
            }
        }
    }

    /// Names each of our policies with its code, if it has only one.
    fn name_systems_on_x(&mut self) {
        for position in 0..self.x_axis.values.len() {
            let systems: BTreeSet<String> = self
                .points_at(position)
                .map(|point| terms::system_name(point.parameters()))
                .collect();
            if let (1, Some(system)) = (systems.len(), systems.first()) {
                let policy = &mut self.x_axis.values[position];
                (policy.text, policy.tick) = (system.clone(), system.clone());
            }
        }
    }

    /// Gives each code a tick such as `3+2` or `5 replicas`. Its usual name is that of one system,
    /// and would contradict the series of the other policies.
    fn bare_codes_on_x(&mut self) {
        for position in &mut self.x_axis.values {
            let Some(Ok(code)) = position.value.as_str().map(str::parse::<Code>) else { continue };
            position.tick = match code.k() {
                1 => text!("tick-replicas", count = code.n()),
                _ => code.to_string(),
            };
        }
    }

    fn name_groups(&mut self, style: &Adjusted) {
        for group in &mut self.groups {
            let trials = group.trials();
            group.name = given_series_name(style, &group.parameters, &trials);
            group.english_name = in_english(|| series_name(&group.parameters, &trials));
        }
        // A single server is measured again beside clusters of each size.
        let identity = |group: &Group<'_>| (group.english_name.clone(), group.is_simulated);
        let identities: Vec<_> = self.groups.iter().map(identity).collect();
        for (group, own) in self.groups.iter_mut().zip(&identities) {
            if identities.iter().filter(|other| *other == own).count() > 1 {
                let nodes = group.trials()[0].parameters().nodes;
                let beside = |name: &str| text!("series-beside-nodes", name = name, nodes = nodes);
                group.name = beside(&group.name);
                group.english_name = in_english(|| beside(&group.english_name));
            }
        }
    }

    fn sort_groups(&mut self, experiment: &Experiment, spec: &FigureSpec, points: &[&Point<'_>]) {
        let orders: Vec<Vec<Value>> =
            spec.series.iter().map(|key| measured_values(experiment, key, points)).collect();
        let order = &spec.adjusted.order;
        self.groups.sort_by_cached_key(|group| {
            let has_value = |name: &String| group.parameters.iter().any(|(_, value)| value == name);
            let named = order.iter().position(|name| group.is_named(name));
            let asked = named.or_else(|| order.iter().position(has_value)).unwrap_or(order.len());
            let is_baseline = experiment.baseline == Some(group.written_name());
            let values = || group.parameters.iter().map(|(_, value)| value);
            let customary = customary_rank(values().find_map(Value::as_str).unwrap_or_default());
            let positions: Vec<Option<usize>> =
                orders.iter().zip(values()).map(|(order, value)| position(order, value)).collect();
            (asked, group.is_simulated, !is_baseline, customary, positions)
        });
    }

    /// Applies the names that the figure's block gives.
    fn rename_groups(&mut self, spec: &FigureSpec) {
        let defaults: Vec<String> = self.groups.iter().map(|group| group.name.clone()).collect();
        for group in &mut self.groups {
            let names = &spec.adjusted.names;
            if group.is_simulated {
                let legend = in_english(|| legend_name(&group.english_name, true));
                let by_english = || Some(names.iter().find(|(old, _)| refers_to(old, &legend))?.1);
                group.given_legend = names.get(&group.legend()).or_else(by_english).cloned();
            }
            if let Some((_, new)) = names.iter().find(|(old, _)| group.is_named(old)) {
                group.name.clone_from(new);
                group.is_renamed = true;
            }
        }
        // Legends and tables would merge two series that were given one name.
        let legends: Vec<String> = self.groups.iter().map(Group::legend).collect();
        for (group, default) in self.groups.iter_mut().zip(defaults) {
            let own_legend = group.legend();
            let namesakes = legends.iter().filter(|legend| **legend == own_legend).count();
            if group.is_renamed && namesakes > 1 {
                group.name = format!("{} [{default}]", group.name);
            }
        }
    }
}

impl<'a> Group<'a> {
    pub fn points(&self) -> impl Iterator<Item = &Point<'a>> {
        self.cells.values().map(Cow::as_ref)
    }

    pub fn trials(&self) -> Vec<&'a Trial> {
        self.points().flat_map(|point| point.trials.iter().copied()).collect()
    }

    /// The point at one position of the x axis, if the figure has no second parameter.
    pub fn point_at(&self, x: usize) -> Option<&Point<'a>> {
        self.cells.get(&Cell::at(x)).map(Cow::as_ref)
    }

    /// The name by which experiment files refer to it.
    pub fn written_name(&self) -> String {
        self.parameters.written_name()
    }

    /// True if an experiment file may refer to it by `name`: by its parameters, or by a name.
    pub fn is_named(&self, name: &str) -> bool {
        self.series().is_named(name)
    }

    pub fn legend(&self) -> String {
        self.given_legend.clone().unwrap_or_else(|| legend_name(&self.name, self.is_simulated))
    }

    pub fn series(&self) -> Series {
        Series {
            legend: self.legend(),
            name: self.name.clone(),
            english_name: self.english_name.clone(),
            source: if self.is_simulated { Source::Simulated } else { Source::Measured },
            parameters: self.parameters.clone(),
            is_renamed: self.is_renamed,
        }
    }
}

/// The parameter on the y axis; empty unless the figure is a surface.
fn y_key(spec: &FigureSpec) -> &str {
    spec.kind.y_axis().unwrap_or_default()
}

fn axis(spec: &FigureSpec, key: &str, values: &[Value]) -> Axis {
    let axis_value = |value: &Value| AxisValue {
        value: value.clone(),
        ..AxisValue::new(key, shown_value(key, value, values))
    };
    Axis {
        key: key.to_owned(),
        label: spec.adjusted.shown(&axis_label(key)),
        values: values.iter().map(axis_value).collect(),
    }
}

/// Applies the names that the figure's block gives to the values of `axis`.
fn rename_values(axis: &mut Axis, style: &Adjusted) {
    for position in &mut axis.values {
        let spellings = position.spellings(&axis.key);
        if let Some(given) = spellings.iter().find_map(|spelling| style.names.get(spelling)) {
            (position.text, position.tick) = (given.clone(), given.clone());
        }
    }
}

/// `point` with those of its trials that have a number or a timeline of what is plotted, if any do.
fn with_plotted_data<'a>(spec: &FigureSpec, point: &'a Point<'a>) -> Option<Cow<'a, Point<'a>>> {
    let has_data = |index: &usize| {
        if spec.kind == FigureKind::Timeline {
            return point.trials[*index].run().is_some_and(|run| !run.timeline.is_empty());
        }
        spec.metrics().iter().any(|metric| point.measured(metric).values[*index].is_some())
    };
    let trials: Vec<&Trial> =
        (0..point.trials.len()).filter(has_data).map(|index| point.trials[index]).collect();
    if trials.len() == point.trials.len() {
        return Some(Cow::Borrowed(point));
    }
    (!trials.is_empty()).then(|| Cow::Owned(Point::new(trials)))
}

fn add_to_origin(origin: &mut Origin, point: &Point<'_>, metric: &Metric) {
    origin.simulated |= point.is_simulated();
    if point.parameters().kind == TrialKind::Codec {
        return;
    }
    origin.durability.insert(point.parameters().durability.clone());
    for (key, value, mechanism) in [
        ("policy", "hybrid", Mechanism::Hybrid),
        ("write_to", "any", Mechanism::AnyNodeWrites),
        ("read_from", "shards", Mechanism::DirectReads),
    ] {
        if point.value(key) == value {
            origin.mechanisms.insert(mechanism);
        }
    }
    for trial in point.trials.iter().map(|trial| trial.during(metric)) {
        for note in trial.notes() {
            origin.count_note(*note, 1);
        }
        if trial.is_interleaved() {
            origin.count_note(Note::INTERLEAVED, 1);
        }
        if trial.is_simulated() {
            continue;
        }
        let provenance = &trial.result().provenance;
        origin.shared_machine |= provenance.shared_machine;
        if provenance.shared_machine && provenance.cores > 0 {
            origin.shared_cores.insert(provenance.cores);
        }
        let count = machines(&provenance.hosts);
        if count > 1 {
            origin.machines.insert(count);
        }
    }
}

/// The `selected` points that have only invalid trials, such as `EC 3+2 at 50 Mbit/s and 1 KiB values`.
/// A position is left out if its other points are all `unplotted`, such as the scans of a workload
/// without scans.
fn missing_points(
    spec: &FigureSpec,
    selected: &[&Point<'_>],
    plotted: &[&Point<'_>],
    unplotted: &[&Point<'_>],
) -> Vec<String> {
    let mut axis_keys = vec![spec.x.clone(), y_key(spec).to_owned()];
    axis_keys.retain(|key| !key.is_empty() && key != PERCENTILE);
    let mut missing = BTreeSet::new();
    for point in selected.iter().filter(|point| !point.invalid.is_empty()) {
        let agrees_in = |keys: &[String], other: &Point<'_>| {
            keys.iter().all(|key| point.value(key) == other.value(key))
        };
        let mut here = plotted.iter().filter(|other| agrees_in(&axis_keys, other)).peekable();
        let lacks_metric =
            here.peek().is_none() && unplotted.iter().any(|other| agrees_in(&axis_keys, other));
        if lacks_metric || here.any(|other| agrees_in(&spec.series, other)) {
            continue;
        }
        let series = series_name(&point.select(&spec.series), &[point.first_trial()]);
        let texts: Vec<String> =
            axis_keys.iter().map(|key| condition_text(key, point.value(key))).collect();
        let position = listed(&texts);
        missing.insert(if position.is_empty() {
            series
        } else {
            text!("figure-point", series = series, position = position)
        });
    }
    missing.into_iter().collect()
}
