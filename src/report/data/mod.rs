//! The data of a figure: results are selected, grouped, estimated, and compared with the baseline.
//!
//! Invalid trials are left out and counted. Simulated trials form series of their own.

mod compare;
mod facets;
mod grid;
mod percentiles;
mod points;
mod problems;
mod surface;
mod timelines;
pub(crate) mod words;

pub(crate) use compare::{estimates, paired_ratio};
pub use facets::Facet;
pub(crate) use grid::is_wanted;
pub use grid::{Mixed, Row, parameter_text};
pub use points::{BarPart, Point, Points, Series, Stack, StackedBars};
pub(crate) use points::{
    CALCULATED, HOLLOW, UPPER_BOUND, notes_during, notes_of, precedes_failures,
};
pub use problems::unmatched;
pub(crate) use problems::{PlanProblem, plan_problem};
pub use surface::{Cell, Level, Surface};
pub use timelines::{Distribution, Timeline, TimelineEstimate};
pub(crate) use words::{legend, legend_name, store_name};

pub use crate::old_names::data::*;

use super::caption::number_text;
use super::figure_spec::{Adjusted, FigureKind, FigureSpec, PERCENTILE};
use super::metric::Metric;
use super::peak;
use super::stats::Estimate;
use compare::Comparison;
use distkv_experiment::spec::Experiment;
use distkv_store::system::quoting::one_line;
use grid::Grid;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Above this share of failed operations a point is drawn hollow.
pub const ERROR_SHARE_BOUND: f64 = 0.01;
/// The note at a point above [`ERROR_SHARE_BOUND`].
pub const ERRORS: &str = "errors > 1 %";
/// The note that older versions gave a percentile of too few operations.
pub const GREATEST: &str = "of few operations: the slowest one";
/// The note at a percentile that only all trials together have enough operations for.
pub(crate) const POOLED: &str = "percentile of all trials together";
/// The remark on the trials of a point that is not drawn.
pub(crate) const TOO_FEW: &str = "left out, with too few operations for this percentile,";

/// The note at a point whose trials all gave the same number.
pub const EXACT: &str = "deterministic: the same in all trials";
/// The remark on trials that were measured side by side with those that they are compared with.
pub const IN_TURNS: &str = "loaded in alternating turns";

/// The key of the axis that lists baselines of several sizes.
const BASELINES: &str = "baselines";
/// The key of the axis that holds the `tolerance` of the figure's experiment.
const TOLERANCE: &str = "tolerance";

/// All data of one figure.
#[derive(Clone, Debug)]
pub struct FigureData {
    /// File name without its ending.
    pub id: String,
    /// Experiment that the figure belongs to.
    pub experiment: String,
    /// Title above the plot.
    pub title: String,
    /// The plotted metric.
    pub metric: Metric,
    /// The plotted data.
    pub plot: Plot,
    /// Name of the baseline, which ratios refer to.
    pub baseline: Option<String>,
    /// Ratios to the baseline.
    pub ratios: Vec<Ratio>,
    /// How the numbers were produced.
    pub origin: Origin,
    /// Trials left out as invalid.
    pub invalid_count: usize,
    /// Places without a valid trial, such as `redis at c`.
    pub absent: Vec<String>,
    /// The parameters behind the names of the series.
    pub keys: Vec<SeriesKey>,
    /// The values behind the texts on the axes: x, then y if it is a parameter too. The parameters
    /// of the set-up follow, each with its one value, and any `tolerance` of the experiment. If the
    /// baselines have several sizes, the last entry has the key `baselines`, and their numbers of
    /// nodes by what they are compared with.
    pub axes: Vec<AxisValues>,
    /// Adjustments from the block of the figure in the experiment file.
    pub adjusted: Adjusted,
}

/// The parameters behind the name of a series.
#[derive(Clone, Debug)]
pub struct SeriesKey {
    /// Name in the legend.
    pub name: String,
    /// True for a simulated series.
    pub simulated: bool,
    /// Parameters by name, the same for all series of a figure.
    pub parameters: Vec<(String, Value)>,
}

impl SeriesKey {
    /// The name without the mark of a simulated series. This released type has no field for it.
    pub(crate) fn plain_name(&self) -> &str {
        self.name.strip_suffix(words::SIMULATED).filter(|_| self.simulated).unwrap_or(&self.name)
    }

    /// The name as experiment files have it: the values of the parameters, or else the legend's.
    pub fn written(&self) -> String {
        let values = self.parameters.iter().map(|(key, value)| parameter_text(key, value));
        let written = Vec::from_iter(values.filter(|text| !text.is_empty())).join(" ");
        if written.is_empty() { self.name.clone() } else { written }
    }
}

/// The values of a parameter along an axis.
#[derive(Clone, Debug)]
pub struct AxisValues {
    /// The parameter; empty when the kind of figure has none.
    pub key: String,
    /// The text for people, and the value.
    pub values: Vec<(String, Value)>,
}

/// The plotted data, by kind of figure.
#[derive(Clone, Debug)]
pub enum Plot {
    /// Points, drawn as lines or bars.
    Points(Points),
    /// Bars made of parts.
    Stacked(StackedBars),
    /// Values over the time of the run.
    Timeline(Vec<Timeline>),
    /// Cumulative distributions.
    Distributions(Vec<Distribution>),
    /// A ratio over two parameters.
    Surface(Surface),
    /// One panel for each value of a parameter, under one legend; never empty.
    Facets(Vec<Facet>),
}

/// The ratio of a series to the baseline at one x, from paired trials.
#[derive(Clone, Debug)]
pub struct Ratio {
    /// The series that is compared with the baseline.
    pub series: String,
    /// Position on the x axis: the number, or the index of a name.
    pub x: f64,
    /// The value of x as text.
    pub x_text: String,
    /// Ratio of the series to the baseline.
    pub ratio: Estimate,
}

/// How the numbers of a figure were produced.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Origin {
    /// Fewest trials of a point.
    pub trials_min: usize,
    /// Most trials of a point.
    pub trials_max: usize,
    /// True if some measured trials had all nodes on one machine.
    pub shared_machine: bool,
    /// Numbers of machines, of trials with nodes on several machines.
    pub machines: BTreeSet<usize>,
    /// True if some trials were simulated.
    pub simulated: bool,
    /// Number of builds of the program that ran the trials, told apart by their source.
    pub builds: usize,
    /// Durability modes of the trials; empty for trials of codecs.
    pub durability: BTreeSet<String>,
    /// Remarks on trials, with the number of trials for each.
    pub remarks: BTreeMap<&'static str, usize>,
}

impl FigureData {
    /// The data that `spec` plots from `rows` in one panel, with y as measured.
    fn whole(
        experiment: &Experiment,
        spec: &FigureSpec,
        rows: &[Row<'_>],
    ) -> Result<Option<Self>, Mixed> {
        let grid = Grid::of(experiment, spec, rows)?;
        if grid.groups.is_empty() {
            return Ok(None);
        }
        let is_compared =
            matches!(spec.kind, FigureKind::Lines | FigureKind::Bars | FigureKind::Surface { .. });
        let compared = if is_compared {
            Comparison::of(experiment, spec, &grid)
        } else {
            Comparison::default()
        };
        let plot = match &spec.kind {
            FigureKind::Lines => Some(Plot::Points(Points::of(spec, &grid, false))),
            FigureKind::Bars => Some(Plot::Points(Points::of(spec, &grid, true))),
            FigureKind::Stacked { parts } => {
                Some(Plot::Stacked(StackedBars::of(spec, parts, &grid)))
            }
            FigureKind::Timeline => {
                let timelines = timelines::timelines(spec, &grid);
                (!timelines.is_empty()).then_some(Plot::Timeline(timelines))
            }
            FigureKind::Cdf => {
                let all = timelines::distributions(spec, &grid);
                (!all.is_empty()).then_some(Plot::Distributions(all))
            }
            FigureKind::Surface { y_axis, of } => {
                Surface::of(&compared, spec, y_axis, of.as_deref(), &grid).map(Plot::Surface)
            }
        };
        let Some(mut plot) = plot else { return Ok(None) };
        let (mut ratios, mut absent) = (Vec::new(), grid.absent.clone());
        let mut axes = axes(spec, &grid);
        if let Plot::Points(points) = &mut plot {
            match spec.y.latency().filter(|_| spec.x == PERCENTILE) {
                Some((operation, _)) => {
                    (*points, ratios, axes[0]) = percentiles::of(operation, spec, &grid, &compared);
                }
                None => ratios = compared.ratios(spec, &grid),
            }
            if spec.adjusted.ratio && spec.x != PERCENTILE {
                points.bounds = compared.gains(spec, points);
            }
            if spec.adjusted.ratio {
                compared.mark(spec, &grid, points);
            }
            compared.mark_bounded_baselines(spec, &grid, points);
            if spec.adjusted.ratio && !compared.missing.is_empty() {
                // The theoretical gain would be taken against the wrong baseline, too.
                points.bounds.clear();
                let first = compared.missing.iter().take(1);
                let more = if compared.missing.len() > 1 { " and others" } else { "" };
                absent.extend(first.map(|(point, _)| format!("the baseline of {point}{more}")));
            }
        }
        axes.extend(compared.sizes());
        let baseline = experiment.baseline.as_deref().map(|name| {
            let given = spec.adjusted.names.get(name);
            given.map_or_else(|| words::place_text("policy", &name.into()), |name| one_line(name))
        });
        Ok(Some(Self {
            id: spec.id.clone(),
            experiment: experiment.id.clone(),
            title: spec.title.clone(),
            metric: spec.y.clone(),
            plot,
            baseline: baseline.map(|plain| {
                // Some kinds of figure have no ratios, and know their baseline only as a series.
                let mut own = grid
                    .groups
                    .iter()
                    .filter(|one| Some(&one.name) == experiment.baseline.as_ref());
                let only = own.next().filter(|_| !is_compared);
                only.map_or_else(|| compared.name(plain), |group| group.shown.clone())
            }),
            ratios,
            origin: grid.origin(&spec.y),
            invalid_count: grid.invalid_count,
            keys: grid.groups.iter().map(|group| group.series_key(&spec.series)).collect(),
            axes,
            absent,
            adjusted: spec.adjusted.clone(),
        }))
    }

    /// The parameters that all its trials have in common, in words.
    pub fn set_up(&self) -> Vec<&str> {
        self.common().filter_map(|axis| Some(axis.values.first()?.0.as_str())).collect()
    }

    /// For each of its `ratios`, the sign that stands before it if it is only a bound.
    pub(crate) fn ratio_signs(&self) -> Vec<&'static str> {
        let sign = |panel: &Self, ratio: &Ratio| {
            let Plot::Points(points) = &panel.plot else { return "" };
            let lines = points.series.iter().filter(|line| line.name == ratio.series);
            let mut own = lines.flat_map(|line| &line.points);
            let own = own.find(|point| point.x_text == ratio.x_text);
            let has = |note| own.is_some_and(|point| point.notes.contains(&note));
            peak::sign(has(peak::LOWER_BOUND), has(peak::OVER_LOWER_BOUND) || has(UPPER_BOUND))
        };
        let panels = crate::caption::panels(self).into_iter();
        panels.flat_map(|panel| panel.ratios.iter().map(move |ratio| sign(panel, ratio))).collect()
    }

    /// The number of [`Self::axes`] that are drawn.
    fn drawn_axes(&self) -> usize {
        1 + usize::from(matches!(crate::caption::panels(self)[0].plot, Plot::Surface(_)))
    }

    /// The parameters that all its trials have in common.
    pub(crate) fn common(&self) -> impl Iterator<Item = &AxisValues> {
        let rest = self.axes.iter().skip(self.drawn_axes());
        rest.filter(|axis| ![BASELINES, TOLERANCE].contains(&axis.key.as_str()))
    }

    /// How far its series may differ and still agree; None unless its experiment asks whether they do.
    pub(crate) fn tolerance(&self) -> Option<f64> {
        self.common_value(TOLERANCE)?.as_f64()
    }

    pub(crate) fn set_tolerance(&mut self, tolerance: f64) {
        if let Plot::Facets(facets) = &mut self.plot {
            facets.iter_mut().for_each(|facet| facet.data.set_tolerance(tolerance));
        }
        let values = vec![(String::new(), tolerance.into())];
        let at = self.axes.iter().take_while(|axis| axis.key != BASELINES).count();
        self.axes.insert(at, AxisValues { key: TOLERANCE.to_owned(), values });
    }

    /// The value of a parameter that does not vary, as far as the figure knows it.
    pub(crate) fn common_value(&self, key: &str) -> Option<&Value> {
        let axis = self.axes.iter().find(|axis| axis.key == key && axis.values.len() == 1);
        let mut of_series =
            self.keys.iter().flat_map(|one| &one.parameters).filter(|one| one.0 == key);
        let first = of_series.next().filter(|first| of_series.all(|other| other == *first));
        axis.map(|axis| &axis.values[0].1).or(first.map(|first| &first.1))
    }

    /// The number of nodes of the baseline of each rival; empty if all have the same.
    pub(crate) fn baseline_sizes(&self) -> &[(String, Value)] {
        self.axes.iter().find(|axis| axis.key == BASELINES).map_or(&[], |axis| &axis.values)
    }

    /// The parameters behind the name of a series.
    pub(crate) fn key(&self, series: &str) -> Option<&SeriesKey> {
        self.keys.iter().find(|key| key.name == series)
    }

    /// The index of the panel with this `column`, among panels with metrics of their own.
    pub(crate) fn panel_index(&self, column: &str) -> Option<usize> {
        let Plot::Facets(facets) = &self.plot else { return None };
        facets.iter().position(|facet| facet.value == column)
    }

    /// True if each of its panels has a metric of its own, which its name then tells.
    pub(crate) fn has_several_metrics(&self) -> bool {
        self.adjusted.facet.as_deref() == Some(crate::panels::QUANTITY)
    }

    /// Names of the series in the order of the legend, without theoretical lines.
    pub fn series_names(&self) -> Vec<&str> {
        match &self.plot {
            Plot::Points(points) => points.series.iter().map(|line| line.name.as_str()).collect(),
            Plot::Stacked(bars) => bars.parts.iter().map(|part| part.name.as_str()).collect(),
            Plot::Timeline(timelines) => timelines.iter().map(|line| line.name.as_str()).collect(),
            Plot::Distributions(all) => all.iter().map(|line| line.name.as_str()).collect(),
            Plot::Surface(_) => Vec::new(),
            Plot::Facets(all) => {
                let mut names: Vec<&str> = Vec::new();
                for name in all.iter().flat_map(|one| one.data.series_names()) {
                    if !names.contains(&name) {
                        names.push(name);
                    }
                }
                names
            }
        }
    }
}

fn axes(spec: &FigureSpec, grid: &Grid<'_>) -> Vec<AxisValues> {
    let axis_of = |key: &str, values: &[Value]| AxisValues {
        key: key.to_owned(),
        values: Vec::from_iter(values.iter().map(|value| {
            (words::place_text(key, &words::shown_value(key, value, values)), value.clone())
        })),
    };
    let x = |(index, value): (usize, &Value)| (grid.x_text(spec, index), value.clone());
    let values = grid.xs.iter().enumerate().map(x).collect();
    let mut axes = vec![AxisValues { key: spec.x.clone(), values }];
    if let FigureKind::Surface { y_axis, .. } = &spec.kind {
        axes.push(axis_of(y_axis, &grid.ys));
    }
    let mut set_up = words::set_up(&Vec::from_iter(grid.trials()));
    // Each peak has its own number of clients.
    set_up.retain(|one| one.key != "clients" || spec.y != peak::metric());
    set_up.retain(|one| axes.iter().all(|axis| axis.key != one.key));
    axes.extend(set_up);
    axes
}

/// A ratio with two decimals; below 0.1 as [`number_text`] writes it.
pub(crate) fn short(ratio: f64) -> String {
    if ratio.abs() >= 0.1 { format!("{ratio:.2}") } else { number_text(ratio) }
}

/// A ratio as text: `2.10x (1.90-2.30)`, or `2.10x (one trial)`.
pub fn ratio_text(ratio: &Estimate) -> String {
    match (ratio.low, ratio.high) {
        (Some(low), Some(high)) => {
            format!("{}x ({}-{})", short(ratio.value()), short(low), short(high))
        }
        _ if ratio.trials > 1 => format!("{}x (too few pairs)", short(ratio.value())),
        (Some(_) | None, _) => format!("{}x (one trial)", short(ratio.value())),
    }
}

#[cfg(test)]
mod tests;
