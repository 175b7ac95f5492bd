//! The data of a figure, obtained by selecting and grouping results, computing estimates, and
//! comparing them with the baseline.
//!
//! Invalid trials are excluded and counted. Simulated trials form separate series.

mod plots;
mod surface;

pub use crate::figures::TimelinePoint as CoursePoint;
pub use crate::figures::TimelinePoint as TimelineEstimate;
pub use crate::figures::{Cell, Mixed};
pub use crate::format::ratio_text;
pub use crate::names::released::parameter_text;
pub use crate::trials::ERROR_SHARE_BOUND;
pub use plots::BarPart as Part;
pub use plots::Timeline as Course;
pub use plots::{
    BarPart, Distribution, Facet, Point, Points, Series, Stack, StackedBars, Timeline,
};
pub use surface::{Level, Surface};

use super::conversions::{BASELINES, TOLERANCE};
use crate::figures::{build_one, diagnostics};
use crate::trials::{Note, ParameterList, Trial};
use distkv_experiment::Experiment;
use distkv_experiment::figure_spec::{Adjusted, FigureSpec};
use distkv_experiment::metric::Metric;
use distkv_experiment::result::TrialResult;
use distkv_experiment::stats::Estimate;
use serde_json::Value;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

/// The note on a point whose error rate exceeds [`ERROR_SHARE_BOUND`].
pub const ERRORS: &str = Note::ERRORS.key();
/// The note that older versions attached to a percentile based on too few operations.
pub const GREATEST: &str = "of few operations: the slowest one";
/// The note on a point whose trials all produced the same value.
pub const EXACT: &str = Note::DETERMINISTIC.key();
/// The remark on trials that were interleaved with the trials they are compared with.
pub const IN_TURNS: &str = Note::INTERLEAVED.key();

/// A trial result whose parameters can be looked up by name.
#[derive(Clone, Debug)]
pub struct Row<'a> {
    /// The result of the trial.
    pub result: &'a TrialResult,
    trial: Trial,
}

/// The complete data of one figure.
#[derive(Clone, Debug)]
pub struct FigureData {
    /// The file name without its extension.
    pub id: String,
    /// Experiment that the figure belongs to.
    pub experiment: String,
    /// Title above the plot.
    pub title: String,
    /// The plotted metric.
    pub metric: Metric,
    /// The plotted data.
    pub plot: Plot,
    /// The name of the baseline to which the ratios refer.
    pub baseline: Option<String>,
    /// Ratios to the baseline.
    pub ratios: Vec<Ratio>,
    /// The provenance of the data.
    pub origin: Origin,
    /// The number of invalid trials that were excluded.
    pub invalid_count: usize,
    /// The positions that have no valid trial, such as `redis at c`.
    pub absent: Vec<String>,
    /// The parameters that define each series.
    pub keys: Vec<SeriesKey>,
    /// The parameter values that correspond to the axis labels.
    ///
    /// The first entry is the x axis, followed by the y axis if it is also a parameter. Next come
    /// the parameters of the setup, each with its single value, and the experiment's `tolerance`,
    /// if any. If the baselines differ in size, a final entry with the key `baselines` gives the
    /// number of nodes of the baseline for each compared system.
    pub axes: Vec<AxisValues>,
    /// The customisations from the figure's table in the experiment file.
    pub adjusted: Adjusted,
}

/// The parameters that define a series.
#[derive(Clone, Debug)]
pub struct SeriesKey {
    /// Name in the legend.
    pub name: String,
    /// True for a simulated series.
    pub simulated: bool,
    /// The parameter names and values. All series of a figure list the same names.
    pub parameters: Vec<(String, Value)>,
}

/// The values of a parameter along an axis.
#[derive(Clone, Debug)]
pub struct AxisValues {
    /// The name of the parameter, or an empty string if this kind of figure has none.
    pub key: String,
    /// The label and the value at each position.
    pub values: Vec<(String, Value)>,
}

/// The plotted data, by kind of figure.
#[derive(Clone, Debug)]
pub enum Plot {
    /// Points, drawn as lines or bars.
    Points(Points),
    /// Stacked bars.
    Stacked(StackedBars),
    /// Values over the course of the run.
    Timeline(Vec<Timeline>),
    /// Cumulative distributions.
    Distributions(Vec<Distribution>),
    /// A ratio over two parameters.
    Surface(Surface),
    /// One panel per value of a parameter, with a shared legend. The list is never empty.
    Facets(Vec<Facet>),
}

/// The ratio of a series to the baseline at one x, from paired trials.
#[derive(Clone, Debug)]
pub struct Ratio {
    /// The series that is compared with the baseline.
    pub series: String,
    /// The position on the x axis: a numeric value, or the index of a category.
    pub x: f64,
    /// The value of x as text.
    pub x_text: String,
    /// Ratio of the series to the baseline.
    pub ratio: Estimate,
}

/// The provenance of the data in a figure.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Origin {
    /// The minimum number of trials per point.
    pub trials_min: usize,
    /// The maximum number of trials per point.
    pub trials_max: usize,
    /// True if some measured trials had all nodes on one machine.
    pub shared_machine: bool,
    /// The machine counts of the trials whose nodes ran on several machines.
    pub machines: BTreeSet<usize>,
    /// True if some trials were simulated.
    pub simulated: bool,
    /// The number of distinct builds that ran the trials, distinguished by their sources.
    pub builds: usize,
    /// The durability modes of the trials. Empty for codec benchmarks.
    pub durability: BTreeSet<String>,
    /// Remarks on trials, with the number of trials for each.
    pub remarks: BTreeMap<&'static str, usize>,
}

impl<'a> Row<'a> {
    /// Creates the row for a result.
    pub fn of(result: &'a TrialResult) -> Self {
        Self { result, trial: Trial::new(result.clone()) }
    }

    /// Returns the value of a parameter, or null if there is no such parameter.
    pub fn parameter(&self, key: &str) -> &Value {
        self.trial.value(key)
    }
}

impl FigureData {
    /// Returns the data that `spec` plots from `rows`, or `None` if no result contributes any.
    ///
    /// # Errors
    /// Fails if two results map to the same point and repetition but have different parameters.
    pub fn of(
        experiment: &Experiment,
        spec: &FigureSpec,
        rows: &[Row<'_>],
    ) -> Result<Option<Self>, Mixed> {
        Ok(build_one(experiment, spec, &trials(rows))?.as_ref().map(Self::from_figure))
    }

    /// Returns descriptions of the parameters that all trials of the figure share.
    pub fn set_up(&self) -> Vec<&str> {
        let is_surface = matches!(super::caption::panels(self)[0].plot, Plot::Surface(_));
        self.axes
            .iter()
            .skip(if is_surface { 2 } else { 1 })
            .filter(|axis| ![BASELINES, TOLERANCE].contains(&axis.key.as_str()))
            .filter_map(|axis| axis.values.first().map(|(text, _)| text.as_str()))
            .collect()
    }

    /// Returns the names of the series in legend order, excluding analytical bounds.
    pub fn series_names(&self) -> Vec<&str> {
        match &self.plot {
            Plot::Points(points) => points.series.iter().map(|line| line.name.as_str()).collect(),
            Plot::Stacked(bars) => bars.parts.iter().map(|part| part.name.as_str()).collect(),
            Plot::Timeline(lines) => lines.iter().map(|line| line.name.as_str()).collect(),
            Plot::Distributions(lines) => lines.iter().map(|line| line.name.as_str()).collect(),
            Plot::Surface(_) => Vec::new(),
            Plot::Facets(facets) => {
                let mut names: Vec<&str> = Vec::new();
                for name in facets.iter().flat_map(|facet| facet.data.series_names()) {
                    if !names.contains(&name) {
                        names.push(name);
                    }
                }
                names
            }
        }
    }
}

impl SeriesKey {
    /// Returns the name by which experiment files refer to the series: its parameter values, or its
    /// legend name if it has none.
    pub fn written(&self) -> String {
        let parameters: ParameterList = self.parameters.iter().cloned().collect();
        let written = parameters.written();
        if written.is_empty() { self.name.clone() } else { written }
    }
}

impl Ratio {
    /// Compares the confidence interval with 1. Returns `Equal` if the interval contains 1, and
    /// `None` if there is no interval.
    pub fn side(&self) -> Option<Ordering> {
        let (low, high) = self.ratio.low.zip(self.ratio.high)?;
        Some(if low > 1.0 {
            Ordering::Greater
        } else if high < 1.0 {
            Ordering::Less
        } else {
            Ordering::Equal
        })
    }
}

/// Returns a message for each value, name, metric or baseline that the figure requires but the
/// results lack. The list is empty if the experiment has no trials.
pub fn unmatched(experiment: &Experiment, spec: &FigureSpec, rows: &[Row<'_>]) -> Vec<String> {
    let problems = diagnostics::problems(experiment, spec, &trials(rows));
    problems.iter().map(ToString::to_string).collect()
}

fn trials<'r>(rows: &'r [Row<'_>]) -> Vec<&'r Trial> {
    rows.iter().map(|row| &row.trial).collect()
}
