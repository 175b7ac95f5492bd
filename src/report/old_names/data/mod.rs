//! The data of a figure: results are selected, grouped, estimated, and compared with the baseline.
//!
//! Invalid trials are left out and counted. Simulated trials form series of their own.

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

/// The note at a point above [`ERROR_SHARE_BOUND`].
pub const ERRORS: &str = Note::ERRORS.key();
/// The note that older versions gave a percentile of too few operations.
pub const GREATEST: &str = "of few operations: the slowest one";
/// The note at a point whose trials all gave the same number.
pub const EXACT: &str = Note::DETERMINISTIC.key();
/// The remark on trials that were measured side by side with those that they are compared with.
pub const IN_TURNS: &str = Note::INTERLEAVED.key();

/// A result with its parameters by name.
#[derive(Clone, Debug)]
pub struct Row<'a> {
    /// The trial that was measured there.
    pub result: &'a TrialResult,
    trial: Trial,
}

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

impl<'a> Row<'a> {
    /// The row of a result.
    pub fn of(result: &'a TrialResult) -> Self {
        Self { result, trial: Trial::new(result.clone()) }
    }

    /// A parameter's value; null when there is none of that name.
    pub fn parameter(&self, key: &str) -> &Value {
        self.trial.value(key)
    }
}

impl FigureData {
    /// The data that `spec` plots from `rows`; None if no result has any.
    ///
    /// # Errors
    /// Two results have the same point and repeat, but other parameters.
    pub fn of(
        experiment: &Experiment,
        spec: &FigureSpec,
        rows: &[Row<'_>],
    ) -> Result<Option<Self>, Mixed> {
        Ok(build_one(experiment, spec, &trials(rows))?.as_ref().map(Self::from_figure))
    }

    /// The parameters that all its trials have in common, in words.
    pub fn set_up(&self) -> Vec<&str> {
        let is_surface = matches!(super::caption::panels(self)[0].plot, Plot::Surface(_));
        self.axes
            .iter()
            .skip(if is_surface { 2 } else { 1 })
            .filter(|axis| ![BASELINES, TOLERANCE].contains(&axis.key.as_str()))
            .filter_map(|axis| axis.values.first().map(|(text, _)| text.as_str()))
            .collect()
    }

    /// Names of the series in the order of the legend, without theoretical lines.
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
    /// The name as experiment files have it: the values of the parameters, or else the legend's.
    pub fn written(&self) -> String {
        let parameters: ParameterList = self.parameters.iter().cloned().collect();
        let written = parameters.written();
        if written.is_empty() { self.name.clone() } else { written }
    }
}

impl Ratio {
    /// The side of 1 on which the whole interval lies; `Equal` if the interval includes 1. None if
    /// there is no interval.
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

/// Messages about all that a figure asks for and the results do not have: values, names, its metric
/// and baselines. Empty if the experiment has no trials at all.
pub fn unmatched(experiment: &Experiment, spec: &FigureSpec, rows: &[Row<'_>]) -> Vec<String> {
    let problems = diagnostics::problems(experiment, spec, &trials(rows));
    problems.iter().map(ToString::to_string).collect()
}

fn trials<'r>(rows: &'r [Row<'_>]) -> Vec<&'r Trial> {
    rows.iter().map(|row| &row.trial).collect()
}
