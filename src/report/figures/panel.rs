//! A panel of a figure: its series, axes and baseline, and where its numbers come from.

use super::plot::{Plot, Points, Surface};
use super::published::Publication;
use super::row::{Line, Place, Row, Stack};
use crate::names::{Quantity, Setting, legend_name, metric_name, refers_to};
use crate::points::Point;
use crate::trials::{Note, ParameterList};
use distkv_experiment::figure::Adjusted;
use distkv_experiment::language::in_english;
use distkv_experiment::metric::Metric;
use distkv_experiment::panel::Calculated;
use distkv_experiment::quantity::Unit;
use distkv_experiment::stats::RANGE_BELOW;
use distkv_experiment::{Parameter, text};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// One plot, with all that describes it.
#[derive(Clone, Debug)]
pub struct Panel {
    /// None for the only panel of a figure without a split.
    pub label: Option<PanelLabel>,
    pub metric: Metric,
    /// What its numbers are, if they follow from the parameters alone.
    pub calculated: Option<Calculated>,
    /// The figure's adjustments, with the panel's own y label.
    pub style: Adjusted,
    /// In the order of the legend. The plot may lack some, as a plot of ratios lacks its baseline.
    pub series: Vec<Series>,
    /// For a timeline and a distribution, it has an empty key and a single null value.
    pub x_axis: Axis,
    /// By position on the x axis, the further lines of its label. It may be empty.
    pub x_notes: Vec<Vec<String>>,
    /// The second parameter of a surface.
    pub y_axis: Option<Axis>,
    pub plot: Plot,
    /// The numbers that are drawn, in that order.
    pub rows: Vec<Row>,
    /// The numbers that stand for a whole series in tables and sentences, such as its median.
    pub summaries: Vec<Row>,
    pub baseline: Option<Baseline>,
    /// The parameters that all its trials have in common, apart from those on its axes.
    pub setup: Vec<Setting>,
    pub origin: Origin,
    /// The number of trials that are left out as invalid.
    pub invalid_count: usize,
    /// The points without a valid trial in words, such as `redis at c`.
    pub missing_points: Vec<String>,
}

/// What tells a panel from the others of its figure.
#[derive(Clone, Debug)]
pub struct PanelLabel {
    /// The value of the parameter, or the name of the metric's column.
    pub value: Value,
    pub name: String,
}

/// The trials that share an entry of the legend.
#[derive(Clone, Debug)]
pub struct Series {
    /// The name in the legend, which marks a simulated series.
    pub legend: String,
    /// The name without that mark.
    pub name: String,
    /// Its default name in English, which depends neither on the catalogue nor on `names`.
    pub english_name: String,
    pub source: Source,
    /// The parameters that tell it from the others. All series of a panel have the same keys.
    pub parameters: ParameterList,
    /// True if the figure's block has given it its name.
    pub is_renamed: bool,
}

/// Where the numbers of a series come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    Measured,
    Simulated,
    Published(Publication),
}

/// The values of a parameter along an axis.
#[derive(Clone, Debug)]
pub struct Axis {
    pub key: String,
    /// The default label, with the unit.
    pub label: String,
    /// In order. The index of a value is its position.
    pub values: Vec<AxisValue>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AxisValue {
    pub value: Value,
    /// The value for readers, with its unit.
    pub text: String,
    /// The same at a tick, where the label of the axis names the unit.
    pub tick: String,
}

/// What the ratios of a panel refer to.
#[derive(Clone, Debug)]
pub struct Baseline {
    /// The name for readers.
    pub name: String,
    /// The same inside a sentence, where a description has no capital.
    pub in_sentence: String,
    /// The name for programs, unless a series is the baseline.
    pub english_name: String,
    /// Empty unless systems have baselines of different sizes.
    pub sizes: Vec<BaselineSize>,
}

/// The size of one system's baseline.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BaselineSize {
    pub nodes: u8,
    /// The system in words.
    pub system: String,
}

/// How the numbers of a panel or a figure were produced.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Origin {
    /// The trials that are plotted, with those of their baselines.
    pub trial_ids: BTreeSet<String>,
    /// The fewest trials of a point.
    pub trials_min: usize,
    /// The most trials of a point.
    pub trials_max: usize,
    /// True if some measured trials had all nodes on one machine.
    pub shared_machine: bool,
    /// The numbers of logical cores of the machines that all nodes shared.
    pub shared_cores: BTreeSet<u32>,
    /// The numbers of machines of the trials with nodes on several machines.
    pub machines: BTreeSet<usize>,
    /// True if some trials were simulated.
    pub simulated: bool,
    /// The number of builds that ran the trials, told apart by their source.
    pub builds: usize,
    /// The durability modes of the trials; empty for trials of codecs.
    pub durability: BTreeSet<String>,
    /// The number of trials that have each note.
    pub notes: BTreeMap<Note, usize>,
    /// The mechanisms that some trials used.
    pub mechanisms: BTreeSet<Mechanism>,
}

/// A mechanism of DistKV whose name a reader cannot know from the literature.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mechanism {
    Hybrid,
    AnyNodeWrites,
    DirectReads,
}

impl Panel {
    /// The name of its label; empty without one.
    pub fn name(&self) -> &str {
        self.label.as_ref().map_or("", |label| &label.name)
    }

    /// Its plot, if that consists of points.
    pub const fn points(&self) -> Option<&Points> {
        if let Plot::Points(points) = &self.plot { Some(points) } else { None }
    }

    /// The rows by series, unless its plot is of stacked bars.
    pub fn lines(&self) -> Vec<Line<'_>> {
        Line::all(&self.rows)
    }

    /// Its stacked bars by position, then by series; empty for any other plot.
    pub fn stacks(&self) -> Vec<Stack<'_>> {
        let bars = self.rows.split_inclusive(|row| row.place == Place::Total);
        let stacks = bars.filter_map(<[Row]>::split_last);
        let stacks = stacks.filter(|(total, _)| total.place == Place::Total);
        stacks.map(|(total, parts)| Stack { parts, total }).collect()
    }

    /// The values up to which the y axis includes the ends of intervals. One very wide interval must
    /// not flatten all points, so it runs off the axis instead.
    pub fn interval_reach(&self) -> RangeInclusive<f64> {
        const FACTOR: f64 = 1.6;
        let values = || self.rows.iter().map(|row| row.y.value());
        values().fold(f64::INFINITY, f64::min) / FACTOR..=values().fold(0.0, f64::max) * FACTOR
    }

    /// The unit of its rows.
    pub fn unit(&self) -> Unit {
        match &self.plot {
            Plot::Stacked(bars) => bars.quantity.unit,
            Plot::Surface(_) => Unit::Times,
            Plot::Points(_) | Plot::Timelines(_) | Plot::Distributions => self.y_quantity().unit,
        }
    }

    /// The second axis of a panel whose plot is a surface.
    pub fn surface_y_axis(&self) -> &Axis {
        self.y_axis.as_ref().expect("every surface is built with its second axis")
    }

    /// The value that `row` has on the x axis.
    pub fn x_value(&self, row: &Row) -> &AxisValue {
        &self.x_axis.values[row.position]
    }

    /// The label of a position of the x axis at its tick.
    pub fn x_tick(&self, position: usize) -> String {
        self.with_x_notes(position, self.x_axis.values[position].tick.clone(), "\n")
    }

    /// `text`, followed by each note on this position of the x axis after a `separator`.
    pub fn with_x_notes(&self, position: usize, mut text: String, separator: &str) -> String {
        for note in self.x_notes.get(position).into_iter().flatten() {
            text.push_str(separator);
            text.push_str(note);
        }
        text
    }

    /// True if the policies on its x axis are all that it compares.
    pub fn has_only_policies_on_x(&self) -> bool {
        self.series.len() == 1 && self.x_axis.key == "policy"
    }

    /// What the y axis shows.
    pub fn y_quantity(&self) -> Quantity {
        y_quantity(&self.style, &self.metric, self.baseline_name(), self.common_value("read_share"))
    }

    /// The name of its baseline; empty without one.
    pub fn baseline_name(&self) -> &str {
        self.baseline.as_ref().map_or("", |baseline| &baseline.name)
    }

    /// The baseline of its surface as files for programs name it.
    pub fn english_baseline(&self) -> Option<String> {
        if let Plot::Surface(Surface { baseline: Some(index), .. }) = self.plot {
            return Some(self.series[index].english_legend());
        }
        Some(self.baseline.as_ref()?.english_name.clone())
    }

    pub fn baseline_sizes(&self) -> &[BaselineSize] {
        self.baseline.as_ref().map_or(&[], |baseline| &baseline.sizes)
    }

    /// The value of a parameter that does not vary, as far as the panel knows it.
    pub fn common_value(&self, key: &str) -> Option<&Value> {
        common_value(key, self, &self.setup, &self.series)
    }

    /// The names in its legend, in order and without the bounds.
    pub fn legend(&self) -> Vec<&str> {
        match &self.plot {
            Plot::Points(_) | Plot::Timelines(_) | Plot::Distributions => {
                self.lines().iter().map(|line| self.series[line.series].legend.as_str()).collect()
            }
            Plot::Stacked(bars) => bars.parts.iter().map(String::as_str).collect(),
            Plot::Surface(_) => Vec::new(),
        }
    }

    /// True if all that it plots is from a publication.
    pub fn is_published(&self) -> bool {
        let Plot::Surface(surface) = &self.plot else { return false };
        self.series[surface.series].publication().is_some()
    }
}

impl Source {
    /// Its name in CSV and JSON.
    pub const fn key(self) -> &'static str {
        match self {
            Self::Measured => "measured",
            Self::Simulated => "simulated",
            Self::Published(_) => "published",
        }
    }
}

impl Series {
    /// True if an experiment file may refer to it by `name`: by its parameters, by the name that
    /// readers see, or by its English name.
    pub fn is_named(&self, name: &str) -> bool {
        self.written_name() == name || self.name == name || refers_to(name, &self.english_name)
    }

    /// Its entry in the legend as files for programs have it.
    pub fn english_legend(&self) -> String {
        let name = if self.is_renamed { &self.name } else { &self.english_name };
        in_english(|| legend_name(name, self.is_simulated()))
    }

    pub fn is_simulated(&self) -> bool {
        self.source == Source::Simulated
    }

    pub const fn publication(&self) -> Option<Publication> {
        if let Source::Published(publication) = self.source { Some(publication) } else { None }
    }

    /// The name as experiment files have it: the values of the parameters.
    pub fn written_name(&self) -> String {
        let mut parameters = self.parameters.clone();
        if let Some(publication) = self.publication() {
            parameters.push("", publication.name().into());
        }
        parameters.written_name()
    }
}

impl AxisValue {
    /// The `value` of the parameter `key`, with its default texts.
    pub fn new(key: &str, value: Value) -> Self {
        let parameter = Parameter::named(key);
        Self { text: parameter.shown_text(&value), tick: parameter.tick_text(&value), value }
    }

    /// The keys by which `names` may refer to it on the axis of the parameter `key`.
    pub(super) fn spellings(&self, key: &str) -> Vec<String> {
        let plain = Parameter::named(key).shown_text(&self.value);
        let mut spellings = vec![self.text.clone(), self.tick.clone(), plain];
        spellings.extend(self.value.as_str().map(str::to_owned));
        spellings
    }
}

impl Axis {
    /// Its value, if it has only one.
    pub fn only_value(&self) -> Option<&Value> {
        if let [only] = self.values.as_slice() { Some(&only.value) } else { None }
    }
}

impl Origin {
    /// True if even the point with most trials has so few that the interval of a median is their range.
    pub const fn has_only_ranges(&self) -> bool {
        self.trials_max < RANGE_BELOW
    }

    /// True if that holds for some points, but not for all.
    pub const fn has_some_ranges(&self) -> bool {
        self.trials_min < RANGE_BELOW && !self.has_only_ranges()
    }

    /// True if `point` is plotted.
    pub fn has(&self, point: &Point<'_>) -> bool {
        point.trials.iter().any(|trial| self.trial_ids.contains(&trial.result().id))
    }

    /// The common origin of two panels.
    pub fn merged(mut self, other: Self) -> Self {
        self.trial_ids.extend(other.trial_ids);
        self.trials_min = self.trials_min.min(other.trials_min);
        self.trials_max = self.trials_max.max(other.trials_max);
        self.shared_machine |= other.shared_machine;
        self.simulated |= other.simulated;
        self.builds = self.builds.max(other.builds);
        self.shared_cores.extend(other.shared_cores);
        self.mechanisms.extend(other.mechanisms);
        self.machines.extend(other.machines);
        self.durability.extend(other.durability);
        for (note, count) in other.notes {
            self.count_note(note, count);
        }
        self
    }

    pub(super) fn count_note(&mut self, note: Note, trials: usize) {
        *self.notes.entry(note).or_default() += trials;
    }
}

/// What a y axis shows. `read_share` is that of all trials, if they have the same.
pub(super) fn y_quantity(
    style: &Adjusted,
    metric: &Metric,
    baseline: &str,
    read_share: Option<&Value>,
) -> Quantity {
    let what = metric_name(metric, read_share.and_then(Value::as_f64));
    let name = match &style.y.label {
        Some(label) => label.clone(),
        None if style.ratio => {
            style.shown(&text!("axis-relative-to", metric = what, baseline = baseline))
        }
        None => style.shown(&what),
    };
    Quantity { name, unit: if style.ratio { Unit::Times } else { metric.unit_kind() } }
}

/// The one value that `key` has on an axis of `panel`, in `setup`, or in all `series`.
pub(super) fn common_value<'a>(
    key: &str,
    panel: &'a Panel,
    setup: impl IntoIterator<Item = &'a Setting>,
    series: impl IntoIterator<Item = &'a Series>,
) -> Option<&'a Value> {
    let axes = std::iter::once(&panel.x_axis).chain(&panel.y_axis);
    if let Some(value) = axes.filter(|axis| axis.key == key).find_map(Axis::only_value) {
        return Some(value);
    }
    if let Some(setting) = setup.into_iter().find(|setting| setting.key == key) {
        return Some(&setting.value);
    }
    let mut values = series.into_iter().filter_map(|series| series.parameters.get(key));
    let first = values.next()?;
    values.all(|value| value == first).then_some(first)
}
