//! Points over x, and bars made of parts.

use super::grid::{Grid, Group};
use super::{ERROR_SHARE_BOUND, ERRORS, POOLED};
use crate::bound::{Bound, bounds};
use crate::peak::{self, LOWER_BOUND};
use distkv_experiment::figure_spec::FigureSpec;
use distkv_experiment::metric::{Metric, Statistic, Unit, failed_share};
use distkv_experiment::quantity::RECORDS_PASSING_PEAK;
use distkv_experiment::remarks::{
    BEHIND, BEYOND_BOUND, NO_PREDICTION, NOT_STARTED, STORED_BEFORE_FAILURES, limit_words, notes,
};
use distkv_experiment::result::TrialResult;
use distkv_experiment::stats::Estimate;
use distkv_experiment::{Parameter, Parameters};
use std::collections::BTreeMap;

/// Points over x.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Points {
    /// Parameter on the x axis.
    pub x_key: String,
    pub x_label: String,
    /// Texts of the x positions; None if x is a number and the points are not bars.
    pub categories: Option<Vec<String>>,
    pub as_bars: bool,
    pub series: Vec<Series>,
    /// Theoretical lines.
    pub bounds: Vec<Bound>,
}

/// The points that share an entry of the legend.
#[derive(Clone, Debug)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Series {
    pub name: String,
    pub simulated: bool,
    pub points: Vec<Point>,
}

/// The trials of a series at one value of x.
#[derive(Clone, Debug)]
pub struct Point {
    /// Position: the number, or the index of the category.
    pub x: f64,
    /// The value of x as text, as in the table.
    pub x_text: String,
    /// Estimate and interval.
    pub y: Estimate,
    /// True if errors are above the bound, if the load was not served in full, or if a simulated
    /// number is no prediction.
    pub hollow: bool,
    /// Notes on the point for the reader.
    pub notes: Vec<&'static str>,
}

/// Bars made of parts.
#[derive(Clone, Debug)]
pub struct StackedBars {
    /// Label of the x axis.
    pub x_label: String,
    /// Name of the sum of all parts.
    pub y_what: String,
    /// The unit of all parts.
    pub unit: String,
    pub(crate) unit_of_parts: Unit,
    /// Name of the sum of all parts, with the unit.
    pub y_label: String,
    /// Texts of the x positions.
    pub categories: Vec<String>,
    /// Names of the bars at each x.
    pub bars: Vec<String>,
    /// The parts from the axis upwards.
    pub parts: Vec<BarPart>,
    /// The bars by category, then by name.
    pub stacks: Vec<Stack>,
}

/// A part of stacked bars.
#[derive(Clone, Debug)]
pub struct BarPart {
    /// Name in the legend.
    pub name: String,
}

/// A bar that is made of parts, one above the other.
#[derive(Clone, Debug)]
pub struct Stack {
    /// Index into [`StackedBars::categories`].
    pub category: usize,
    /// Index into [`StackedBars::bars`].
    pub bar: usize,
    /// Estimate of each part; None when it was not measured.
    pub parts: Vec<Option<Estimate>>,
    /// Estimate of the sum of all parts.
    pub total: Estimate,
}

impl Points {
    pub(super) fn of(spec: &FigureSpec, grid: &Grid<'_>, as_bars: bool) -> Self {
        let is_category = as_bars || grid.has_names_on_x();
        let at = |index: usize| if is_category { index as f64 } else { grid.x_at(index) };
        let text = |index: usize| grid.x_text(spec, index);
        let point = |((x, _), cell): (&(usize, usize), &BTreeMap<u32, &TrialResult>)| {
            let trials = Vec::from_iter(cell.values().copied());
            let systematic_error =
                cell.values().map(|result| spec.y.slack(result)).fold(0.0, f64::max);
            let y = spec.y.estimate(&trials)?.with_slack(systematic_error);
            let mut notes = notes_during(&spec.y, &trials);
            if is_tail(&spec.y) && trials.iter().any(|result| result.provenance.simulated) {
                notes.insert(0, SIMULATED_TAIL);
            }
            let hollow = notes.iter().any(|note| HOLLOW.contains(note));
            notes.extend(
                trials.iter().any(|result| spec.y.lacks_operations(result)).then_some(POOLED),
            );
            Some(Point { x: at(*x), x_text: text(*x), y, hollow, notes })
        };
        let zero = |x: usize| {
            let (y, notes) =
                (Estimate { median: 0.0, low: None, high: None, trials: 0 }, vec![STOPPED]);
            Point { x: at(x), x_text: text(x), y, hollow: false, notes }
        };
        let series = |group: &Group<'_>| {
            let mut points = Vec::from_iter(group.cells.iter().filter_map(point));
            if [Metric::Throughput, peak::metric()].contains(&spec.y) && !spec.adjusted.ratio {
                points.extend((0..grid.xs.len()).filter(|x| is_stopped(grid, group, *x)).map(zero));
                points.sort_by(|one, other| one.x.total_cmp(&other.x));
            }
            Series { name: group.legend_name(), simulated: group.simulated, points }
        };
        let trials_at = |x: usize| -> Vec<&TrialResult> {
            let cells = grid.groups.iter().filter_map(|group| group.cells.get(&(x, 0)));
            cells.flat_map(|cell| cell.values().copied()).collect()
        };
        let cells: Vec<_> = (0..grid.xs.len()).map(|x| (at(x), trials_at(x))).collect();
        Self {
            x_key: spec.x.clone(),
            x_label: x_label(&spec.x, &cells),
            categories: is_category.then(|| (0..grid.xs.len()).map(text).collect()),
            as_bars,
            series: grid.groups.iter().map(series).collect(),
            bounds: spec.bound.map_or_else(Vec::new, |kind| bounds(kind, &spec.y, &cells)),
        }
    }
}

/// True if a series has no trial at `x`, where the others have more failed nodes than it tolerates.
fn is_stopped(grid: &Grid<'_>, group: &Group<'_>, x: usize) -> bool {
    let points = |cells: &mut dyn Iterator<Item = &BTreeMap<u32, &TrialResult>>| {
        Vec::from_iter(cells.filter_map(|cell| Some(cell.values().next()?.trial.parameters())))
    };
    let own = points(&mut group.cells.values());
    let others = points(&mut grid.groups.iter().filter_map(|other| other.cells.get(&(x, 0))));
    let stops = |there: &Parameters, own: &Parameters| {
        !there.failed_nodes_return
            && there.nodes == own.nodes
            && own.tolerated().is_some_and(|most| u32::from(there.failed_nodes) > most)
    };
    !group.cells.contains_key(&(x, 0))
        && !others.is_empty()
        && others.iter().all(|there| own.iter().all(|own| stops(there, own)))
}

/// The note at a throughput of zero that follows from the number of failed nodes.
const STOPPED: &str = "calculated: too many nodes are away";
/// The note at a point that follows from the parameters alone.
pub(crate) const CALCULATED: &str = "calculated";

/// The notes for which a point is drawn hollow.
pub(crate) const HOLLOW: [&str; 8] = [
    ERRORS,
    NOT_STARTED,
    BEHIND,
    BEYOND_BOUND,
    NO_PREDICTION,
    SIMULATED_TAIL,
    LOWER_BOUND,
    UPPER_BOUND,
];
/// The note at a ratio whose baseline is a lower bound.
pub(crate) const UPPER_BOUND: &str = "ratio is an upper bound";
/// Virtual time has none of the stalls that make the tail of a real machine.
pub(crate) const SIMULATED_TAIL: &str = "simulated tail, which is no prediction";

fn is_tail(metric: &Metric) -> bool {
    matches!(metric.latency(), Some((_, Statistic::Percentile(percent))) if percent > 50.0)
}

impl Point {
    /// The notes for which it is drawn hollow, or is no measurement.
    pub(crate) fn flaws(&self) -> Vec<&'static str> {
        self.notes
            .iter()
            .copied()
            .filter(|note| self.hollow && HOLLOW.contains(note) || *note == STOPPED)
            .filter(|note| ![LOWER_BOUND, UPPER_BOUND].contains(note))
            .collect()
    }

    /// The sign that stands before its value if that is only a bound.
    pub(crate) fn bound_sign(&self) -> &'static str {
        peak::sign(self.notes.contains(&LOWER_BOUND), self.notes.contains(&UPPER_BOUND))
    }

    /// False if operations failed or fell behind, or the numbers cannot be right.
    pub(crate) fn is_served(&self) -> bool {
        !self.notes.iter().any(|note| [ERRORS, NOT_STARTED, BEHIND, BEYOND_BOUND].contains(note))
    }
}

/// The notes of a point. One trial is enough for a mark, and its limit is that of most trials.
pub(crate) fn notes_of(trials: &[&TrialResult]) -> Vec<&'static str> {
    let is_bad = trials.iter().any(|result| failed_share(result) > ERROR_SHARE_BOUND);
    let all = trials.iter().flat_map(|result| notes(result));
    let (limits, marks): (Vec<_>, Vec<_>) = all.partition(|note| limit_words(note).is_some());
    let mut own = Vec::from_iter(is_bad.then_some(ERRORS));
    for mark in marks {
        if !own.contains(&mark) {
            own.push(mark);
        }
    }
    own.extend(limits.iter().max_by_key(|one| limits.iter().filter(|other| other == one).count()));
    own
}

/// The notes of a point while `metric` was measured.
pub(crate) fn notes_during(metric: &Metric, trials: &[&TrialResult]) -> Vec<&'static str> {
    let all = Vec::from_iter(trials.iter().map(|result| peak::during(metric, result)));
    let mut notes = notes_of(&Vec::from_iter(all.iter().map(|result| &**result)));
    if peak::is_lower_bound(metric, trials.iter().copied()) {
        notes.insert(0, LOWER_BOUND);
    }
    if trials.iter().any(|result| precedes_failures(metric, result)) {
        notes.insert(0, STORED_BEFORE_FAILURES);
    }
    notes
}

/// True if `metric` is the storage after the load, in a trial whose nodes fail later.
pub(crate) fn precedes_failures(metric: &Metric, result: &TrialResult) -> bool {
    let name = metric.to_string();
    let is_of_load = name.ends_with("_after_load") || name == RECORDS_PASSING_PEAK;
    is_of_load && {
        let trial = result.trial.parameters();
        trial.failed_nodes > 0 || !trial.faults.is_empty()
    }
}

impl StackedBars {
    pub(super) fn of(spec: &FigureSpec, parts: &[Metric], grid: &Grid<'_>) -> Self {
        let mut stacks = Vec::new();
        for category in 0..grid.xs.len() {
            for (bar, group) in grid.groups.iter().enumerate() {
                let Some(cell) = group.cells.get(&(category, 0)) else { continue };
                let of_part = |part: &Metric| {
                    let each = cell.values().filter_map(|result| part.of(result));
                    Estimate::of_mean(&each.collect::<Vec<_>>())
                };
                let sum = |result: &&TrialResult| {
                    parts.iter().filter_map(|part| part.of(result)).sum::<f64>()
                };
                let totals: Vec<f64> = cell.values().map(sum).collect();
                let Some(total) = Estimate::of_mean(&totals) else { continue };
                let parts = parts.iter().map(of_part).collect();
                stacks.push(Stack { category, bar, parts, total });
            }
        }
        let part = |metric: &Metric| BarPart { name: metric.what() };
        let unit = parts.first().map_or(Unit::Count, Metric::unit_kind);
        let is_latency = matches!(unit, Unit::Microseconds | Unit::Milliseconds);
        let y_what = if is_latency { "time of an operation" } else { "sum" };
        Self {
            x_label: x_label(&spec.x, &[]),
            y_what: y_what.to_owned(),
            unit: unit.to_string(),
            unit_of_parts: unit,
            y_label: format!("{y_what} ({unit})"),
            categories: (0..grid.xs.len()).map(|index| grid.x_text(spec, index)).collect(),
            bars: grid.groups.iter().map(Group::legend_name).collect(),
            parts: parts.iter().map(part).collect(),
            stacks,
        }
    }

    /// The unit of all parts, whose symbol is the field `unit`.
    pub const fn unit_kind(&self) -> Unit {
        self.unit_of_parts
    }
}

/// A parameter as the label of an axis, with its unit.
pub(super) fn x_label(key: &str, cells: &[(f64, Vec<&TrialResult>)]) -> String {
    let has_codec = cells.iter().flat_map(|cell| &cell.1).any(|trial| trial.codec.is_some());
    if has_codec && key == "value_bytes" {
        return "shard size".to_owned();
    }
    Parameter::named(key).axis_text()
}
