//! A `[[figures]]` block of an experiment file, which defines the data and the kind of a figure.
//!
//! Each block is parsed once, into a form that has everything its kind needs. This module does not
//! draw.

use super::break_even;
use super::panel::{Content, Panel};
use crate::model::metric::{Metric, Statistic};
use distkv_store::system::quoting::one_line;
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::num::{NonZeroU64, NonZeroUsize};

/// The `x` of a percentile plot, whose kind is [`FigureKind::Lines`]. It is not a trial parameter.
pub const PERCENTILE: &str = "percentile";

/// One figure of an experiment.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(try_from = "Block")]
pub struct FigureSpec {
    /// The file name, without its extension.
    pub id: String,
    /// The title above the plot.
    pub title: String,
    /// The parameter on the x axis; empty if the kind has its own x axis, as a timeline or a
    /// distribution does.
    pub x: String,
    /// The metric that is drawn; in a stacked figure, the first part.
    pub y: Metric,
    /// The parameters whose values define the series. If there are none, the figure has one series.
    pub series: Vec<String>,
    /// The parameter values that select the trials to draw.
    pub only: BTreeMap<String, toml::Value>,
    /// The theoretical bound to draw.
    pub bound: Option<BoundKind>,
    /// The kind of plot.
    pub kind: FigureKind,
    /// The settings that change the figure's appearance.
    pub adjusted: Adjusted,
    /// The panels of a figure that shows several metrics.
    pub panels: Vec<Panel>,
    /// The maximum number of panels side by side.
    pub panels_per_row: Option<NonZeroUsize>,
    /// The operations that every trial must have beyond the last percentile of a percentile plot.
    pub samples_beyond: Option<NonZeroU64>,
    /// Further lines below each category of the x axis, with placeholders.
    pub x_notes: Vec<String>,
    /// Further sentences of the caption, with placeholders.
    pub caption: Option<String>,
}

/// The kind of a figure, with the settings that only this kind has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FigureKind {
    /// Points over x, joined by lines if x is a number.
    Lines,
    /// A bar for each series at each x.
    Bars,
    /// A stacked bar for each series at each x.
    Stacked {
        /// The stacked metrics from bottom to top, all with the same unit.
        parts: Vec<Metric>,
    },
    /// The metric `y` in each interval of the run, with the run's events marked.
    Timeline,
    /// The cumulative distribution of the samples or latencies that `y` names, over all trials.
    Cdf,
    /// The ratio of one series to the baseline over two parameters, with the break-even curve.
    Surface {
        /// The parameter on the y axis.
        y_axis: String,
        /// The series to compare with the baseline; required if there are several.
        of: Option<String>,
    },
    /// Latency over throughput, with a point for each number of clients.
    LoadCurve,
    /// The latency relative to the baseline over bandwidth and value size, with a fitted break-even
    /// curve.
    BreakEven {
        /// The series to compare with the baseline; without it, each series gets a panel.
        of: Option<String>,
    },
}

impl FigureKind {
    /// Returns the parameter on the y axis, if the kind has a parameter on both axes.
    pub fn y_axis(&self) -> Option<&str> {
        match self {
            Self::Surface { y_axis, .. } => Some(y_axis),
            Self::BreakEven { .. } => Some(break_even::Y),
            Self::Lines
            | Self::Bars
            | Self::Stacked { .. }
            | Self::Timeline
            | Self::Cdf
            | Self::LoadCurve => None,
        }
    }

    /// Returns the series that `of` selects for the comparison with the baseline.
    pub fn compared_series(&self) -> Option<&str> {
        if let Self::Surface { of, .. } | Self::BreakEven { of } = self {
            of.as_deref()
        } else {
            None
        }
    }
}

/// The settings of a figure that can change without new trials. Unset ones are derived from the
/// data.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Adjusted {
    /// Whether this is a main figure. Main figures come first in the report, and are those meant
    /// for a paper.
    pub paper: bool,
    /// The layout for which the figure is sized.
    pub width: Width,
    /// Whether the title and footnote are omitted, because a caption provides them.
    pub bare: bool,
    /// The x axis.
    pub x: AxisSpec,
    /// The y axis.
    pub y: AxisSpec,
    /// The replacement names for the legend, by original name.
    pub names: BTreeMap<String, String>,
    /// The original names of the series that come first, in order.
    pub order: Vec<String>,
    /// Whether y is shown as a ratio to the experiment's baseline.
    pub ratio: bool,
    /// The parameter that gets one panel for each of its values.
    pub facet: Option<String>,
    /// Whether each panel has its own y axis.
    pub own_y: bool,
}

/// The settings of an axis.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AxisSpec {
    /// The label. The unit is appended if the label has none.
    pub label: Option<String>,
    /// The start and end of the axis.
    pub range: Option<[f64; 2]>,
    /// The scale: linear or logarithmic.
    pub scale: Option<ScaleKind>,
}

/// The scale of an axis.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ScaleKind {
    /// Linear scale.
    Linear,
    /// Logarithmic scale.
    Log,
}

/// The layout for which a figure is sized, which determines its width and font size.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Width {
    /// One column of a two-column page.
    #[default]
    Column,
    /// The full text width.
    Text,
    /// A presentation slide.
    Slide,
}

/// A theoretical bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BoundKind {
    /// The minimum storage overhead, n/k.
    NOverK,
    /// The maximum write throughput on the leader's link with replication to N - 1 other nodes.
    LinkFullCopies,
    /// The bandwidth bound of the leader's link, with one line per code.
    ///
    /// It is either the maximum throughput or the minimum write latency. The latter is the
    /// transmission time plus one round trip, or the time that clients queue for the link if that
    /// is longer.
    Link,
    /// The maximum throughput of each series, which is drawn in its colour.
    LinkOfEach,
    /// The minimum write latency: one round trip, plus one sync as measured in the trials.
    RoundTripAndSync,
    /// The bytes sent to N - 1 other nodes per byte of user data, (N - 1)/k, with one line per
    /// code.
    WireShards,
}

/// The block as written in the file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Block {
    id: String,
    title: String,
    #[serde(default)]
    kind: KindName,
    x: Option<String>,
    y: Option<Metric>,
    #[serde(default)]
    series: Vec<String>,
    #[serde(default)]
    only: BTreeMap<String, toml::Value>,
    bound: Option<BoundKind>,
    parts: Option<Vec<Metric>>,
    y_axis: Option<String>,
    of: Option<String>,
    #[serde(default)]
    paper: bool,
    #[serde(default)]
    width: Width,
    #[serde(default)]
    bare: bool,
    x_label: Option<String>,
    y_label: Option<String>,
    x_range: Option<[f64; 2]>,
    y_range: Option<[f64; 2]>,
    x_scale: Option<ScaleKind>,
    y_scale: Option<ScaleKind>,
    #[serde(default)]
    names: BTreeMap<String, String>,
    #[serde(default)]
    order: Vec<String>,
    #[serde(default)]
    ratio: bool,
    facet: Option<String>,
    #[serde(default)]
    own_y: bool,
    panels: Option<Vec<Panel>>,
    samples_beyond: Option<NonZeroU64>,
    panels_per_row: Option<NonZeroUsize>,
    #[serde(default)]
    x_notes: Vec<String>,
    caption: Option<String>,
}

/// Refuses an option or a panel that does not suit the kind of `block`.
fn check_options(block: &Block) -> Result<(), String> {
    if block.parts.is_some() && block.kind != KindName::Stacked {
        return Err("parts are only for kind = \"stacked\"".to_owned());
    }
    if block.kind == KindName::BreakEven {
        if block.x.is_some() || block.y_axis.is_some() {
            return Err("a break_even has its own x and y_axis".to_owned());
        }
    } else if (block.y_axis.is_some() || block.of.is_some()) && block.kind != KindName::Surface {
        return Err("y_axis and of are only for kind = \"surface\"".to_owned());
    }
    let has_common_bound = block.bound.is_some_and(|bound| bound != BoundKind::LinkOfEach);
    if block.kind == KindName::LoadCurve && (block.facet.is_some() || has_common_bound) {
        return Err("a load curve takes no facet, and no bound but link_of_each".to_owned());
    }
    if block.samples_beyond.is_some() && block.kind != KindName::Percentiles {
        return Err("samples_beyond is only for kind = \"percentiles\"".to_owned());
    }
    if !block.x_notes.is_empty() && !matches!(block.kind, KindName::Bars | KindName::Stacked) {
        return Err("x_notes are only for kind = \"bars\" and \"stacked\"".to_owned());
    }
    block.panels.iter().flatten().try_for_each(|panel| check_panel(block, panel))
}

/// Refuses a panel that the figure of `block` cannot have.
fn check_panel(block: &Block, panel: &Panel) -> Result<(), String> {
    let is_plain = matches!(block.kind, KindName::Lines | KindName::Bars);
    let has_panels = is_plain || matches!(block.kind, KindName::Percentiles | KindName::Surface);
    if !has_panels || block.facet.is_some() {
        return Err(
            "panels are only for lines, bars, percentiles and surfaces without a facet".to_owned()
        );
    }
    if !is_plain && (panel.kind.is_some() || panel.x.is_some()) {
        return Err("only a panel of lines or bars can have its own kind or x".to_owned());
    }
    match &panel.content {
        Content::Measured(metric) => check_y(block.kind, metric),
        Content::Calculated(_) if is_plain => Ok(()),
        Content::Calculated(quantity) => {
            Err(format!("{} is only for lines and bars", quantity.name()))
        }
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum KindName {
    #[default]
    Lines,
    Bars,
    Stacked,
    Timeline,
    Cdf,
    Percentiles,
    Surface,
    LoadCurve,
    BreakEven,
}

impl FigureSpec {
    /// Returns true if `other` draws the same data in the same kind of plot, regardless of its id
    /// and title.
    pub fn is_like(&self, other: &Self) -> bool {
        let drawn = |figure: &Self| {
            let what =
                (figure.kind.clone(), figure.x.clone(), figure.y.clone(), figure.series.clone());
            (what, figure.only.clone(), figure.adjusted.ratio, figure.adjusted.facet.clone())
        };
        drawn(self) == drawn(other)
    }

    /// Returns every parameter that the figure refers to. The experiment parser checks that they
    /// all exist.
    pub fn parameters(&self) -> impl Iterator<Item = &str> {
        let x = Some(self.x.as_str()).filter(|x| !x.is_empty() && *x != PERCENTILE);
        let axes = x.into_iter().chain(self.kind.y_axis()).chain(self.adjusted.facet.as_deref());
        let series = self.series.iter().map(String::as_str);
        series.chain(axes).chain(self.only.keys().map(String::as_str))
    }

    /// Shows each value of `key` by itself: in a panel or, if there are panels already, in a series.
    pub(super) fn tell_apart(&mut self, key: &str) {
        self.only.remove(key);
        if self.parameters().any(|shown| shown == key) {
            return;
        }
        match self.adjusted.facet {
            None => self.adjusted.facet = Some(key.to_owned()),
            Some(_) => self.series.push(key.to_owned()),
        }
    }

    /// Returns the metrics that the figure needs from a result: its stacked parts, or `y`.
    pub fn metrics(&self) -> Vec<&Metric> {
        match &self.kind {
            FigureKind::Stacked { parts } => parts.iter().collect(),
            FigureKind::Lines
            | FigureKind::Bars
            | FigureKind::Timeline
            | FigureKind::Cdf
            | FigureKind::Surface { .. }
            | FigureKind::LoadCurve
            | FigureKind::BreakEven { .. } => vec![&self.y],
        }
    }
}

impl TryFrom<Block> for FigureSpec {
    type Error = String;

    fn try_from(block: Block) -> Result<Self, String> {
        let problem = |what: &str| format!("figure {}: {what}", block.id);
        if !is_file_name(&block.id) {
            return Err(problem("id must be letters, digits and '-', as it names files"));
        }
        check_options(&block).map_err(|reason| problem(&reason))?;
        let needs_x = matches!(
            block.kind,
            KindName::Lines | KindName::Bars | KindName::Stacked | KindName::Surface
        );
        match (&block.x, needs_x) {
            (None, true) => return Err(problem("x is missing: the parameter on the x axis")),
            (Some(_), false) if block.kind == KindName::LoadCurve => {
                return Err(problem("a load curve has the throughput on x; omit x"));
            }
            (Some(_), false) => {
                return Err(problem("x is not a parameter in a timeline or distribution; omit it"));
            }
            (Some(_), true) | (None, false) => {}
        }
        let kind = match block.kind {
            KindName::Lines | KindName::Percentiles => FigureKind::Lines,
            KindName::LoadCurve => FigureKind::LoadCurve,
            KindName::BreakEven => FigureKind::BreakEven { of: block.of.clone() },
            KindName::Bars => FigureKind::Bars,
            KindName::Timeline => FigureKind::Timeline,
            KindName::Cdf => FigureKind::Cdf,
            KindName::Stacked => {
                let parts = block.parts.clone().unwrap_or_default();
                let Some(first) = parts.first() else {
                    return Err(problem("parts are missing: the metrics to stack"));
                };
                if let Some(other) = parts.iter().find(|part| part.unit_kind() != first.unit_kind())
                {
                    let units = format!("{} and {}", first.unit_kind(), other.unit_kind());
                    return Err(problem(&format!("parts have two units: {units}")));
                }
                FigureKind::Stacked { parts }
            }
            KindName::Surface => {
                let y_axis = block.y_axis.clone();
                let y_axis = y_axis.ok_or_else(|| problem("y_axis is missing: a parameter"))?;
                FigureKind::Surface { y_axis, of: block.of.clone() }
            }
        };
        let first_part = block.parts.iter().flatten().next().cloned();
        let y = block.y.clone().or(first_part);
        let y = y.ok_or_else(|| problem("y is missing: the metric"))?;
        check_y(block.kind, &y).map_err(|reason| problem(&reason))?;
        let percentile = (block.kind == KindName::Percentiles).then(|| PERCENTILE.to_owned());
        let clients = (block.kind == KindName::LoadCurve).then(|| "clients".to_owned());
        let rate = (block.kind == KindName::BreakEven).then(|| break_even::X.to_owned());
        let adjusted = adjusted(&block).map_err(|reason| problem(&reason))?;
        Ok(Self {
            id: block.id,
            title: one_line(&block.title),
            x: block.x.or(percentile).or(clients).or(rate).unwrap_or_default(),
            y,
            series: block.series,
            only: block.only,
            bound: block.bound,
            kind,
            adjusted,
            panels: block.panels.unwrap_or_default(),
            panels_per_row: block.panels_per_row,
            samples_beyond: block.samples_beyond,
            x_notes: block.x_notes.iter().map(|note| one_line(note)).collect(),
            caption: block.caption,
        })
    }
}

/// Refuses a `y` that a figure of this kind cannot show.
fn check_y(kind: KindName, y: &Metric) -> Result<(), String> {
    let is_whole = y.latency().is_some_and(|(_, statistic)| statistic == Statistic::Whole);
    let is_sample = matches!(y, Metric::Quantity(_)) && y.latency().is_none();
    match kind {
        KindName::Timeline if !y.is_in_time_lines() => {
            Err(format!("a timeline has no {y}; it has {}", Metric::TIMED_NAMES))
        }
        KindName::Cdf if !is_whole && !is_sample => Err(format!(
            "{y} has no samples; y must name samples, such as put_latency or first_commit_ms"
        )),
        KindName::Percentiles if !is_whole => {
            Err(format!("{y} has no percentiles; y must name latencies, such as put_latency"))
        }
        KindName::LoadCurve if is_whole || y.latency().is_none() => {
            Err(format!("a load curve needs a latency as y, such as put_mean, and not {y}"))
        }
        KindName::BreakEven if is_whole || y.latency().is_none() => {
            Err("y must be a latency, such as put_mean".to_owned())
        }
        KindName::Lines | KindName::Bars | KindName::Stacked | KindName::Surface if is_whole => {
            Err(format!("{y} is a whole distribution, for kind = \"percentiles\" or \"cdf\""))
        }
        KindName::Lines
        | KindName::Bars
        | KindName::Stacked
        | KindName::Timeline
        | KindName::Cdf
        | KindName::Percentiles
        | KindName::Surface
        | KindName::LoadCurve
        | KindName::BreakEven => Ok(()),
    }
}

impl Adjusted {
    /// Returns the legend text for the series `name`, which is its replacement name if it has one.
    pub fn shown(&self, name: &str) -> String {
        self.names.get(name).map_or_else(|| name.to_owned(), Clone::clone)
    }
}

/// The adjustments of a block, or the reason why one of them is invalid.
fn adjusted(block: &Block) -> Result<Adjusted, String> {
    let axis = |label: &Option<String>, range, scale| AxisSpec {
        label: label.as_deref().map(one_line),
        range,
        scale,
    };
    let x = axis(&block.x_label, block.x_range, block.x_scale);
    let y = axis(&block.y_label, block.y_range, block.y_scale);
    for (name, axis) in [("x", &x), ("y", &y)] {
        let Some([from, to]) = axis.range else { continue };
        // This comparison also refuses NaN.
        if from.partial_cmp(&to) != Some(Ordering::Less) || !(to - from).is_finite() {
            return Err(format!("{name}_range must be increasing: [from, to]"));
        }
        if [from, to].iter().any(|end| *end != 0.0 && !(1e-12..=1e18).contains(&end.abs())) {
            return Err(format!("{name}_range must have limits of 0, or from 1e-12 to 1e18"));
        }
        if axis.scale == Some(ScaleKind::Log) && from <= 0.0 {
            return Err(format!("{name}_range must begin above 0 where {name}_scale = \"log\""));
        }
    }
    let has_numbers_on_x =
        matches!(block.kind, KindName::Lines | KindName::Timeline | KindName::Cdf);
    if !has_numbers_on_x && (x.range.is_some() || x.scale.is_some()) {
        return Err("x_range and x_scale need numbers on x; select categories with only".to_owned());
    }
    let has_y = !matches!(block.kind, KindName::Surface | KindName::BreakEven | KindName::Cdf);
    if !has_y && (y.range.is_some() || y.scale.is_some()) {
        return Err("y_range and y_scale have no effect in a surface or distribution".to_owned());
    }
    if block.kind == KindName::Stacked && y.scale == Some(ScaleKind::Log) {
        return Err("stacked parts need a linear y_scale".to_owned());
    }
    if block.ratio
        && !matches!(block.kind, KindName::Lines | KindName::Bars | KindName::Percentiles)
    {
        return Err("ratio is only for kind = \"lines\", \"bars\" and \"percentiles\"".to_owned());
    }
    if block.own_y && block.facet.is_none() && block.panels.is_none() {
        return Err("own_y applies to panels; facet is missing".to_owned());
    }
    Ok(Adjusted {
        paper: block.paper,
        width: block.width,
        bare: block.bare,
        x,
        y,
        names: block.names.iter().map(|(name, new)| (name.clone(), one_line(new))).collect(),
        order: block.order.clone(),
        ratio: block.ratio,
        facet: block.facet.clone(),
        own_y: block.own_y,
    })
}

fn is_file_name(id: &str) -> bool {
    !id.is_empty() && id.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(rest: &str) -> Result<FigureSpec, String> {
        let text = format!("id = \"e2-a\"\ntitle = \"T\"\n{rest}");
        toml::from_str(&text).map_err(|error| error.to_string())
    }

    #[test]
    fn lines_are_the_default_and_every_kind_is_read() {
        let lines = parsed("x = \"nodes\"\ny = \"throughput\"").unwrap();
        assert_eq!(lines.kind, FigureKind::Lines);
        let bars = parsed("kind = \"bars\"\nx = \"workload\"\ny = \"get_p99\"").unwrap();
        assert_eq!(bars.kind, FigureKind::Bars);
        let stacked = "kind = \"stacked\"\nx = \"value_bytes\"\n\
            parts = [\"stage_queue_us\", \"stage_sync_us\"]";
        assert_eq!(parsed(stacked).unwrap().metrics().len(), 2);
        let line = parsed("kind = \"timeline\"\ny = \"throughput\"").unwrap();
        assert_eq!((line.kind, line.x.as_str()), (FigureKind::Timeline, ""));
        let cdf = parsed("kind = \"cdf\"\ny = \"first_commit_ms\"").unwrap();
        assert_eq!(cdf.kind, FigureKind::Cdf);
        let surface = "kind = \"surface\"\nx = \"value_bytes\"\ny_axis = \"rate_mbit\"\n\
            y = \"put_p50\"\nof = \"craft\"\nseries = [\"policy\"]";
        let surface = parsed(surface).unwrap();
        let named: Vec<_> = surface.parameters().collect();
        assert_eq!(named, ["policy", "value_bytes", "rate_mbit"]);
    }

    #[test]
    fn what_a_person_adjusts_is_read() {
        let text = "x = \"nodes\"\ny = \"throughput\"\npaper = true\nwidth = \"text\"\n\
            y_range = [1, 4.5]\ny_scale = \"log\"\nx_label = \"N\"\norder = [\"craft\"]\n\
            names = { craft = \"coded\" }\nratio = true\nfacet = \"rate_mbit\"\nbare = true";
        let figure = parsed(text).unwrap();
        assert!(figure.parameters().any(|key| key == "rate_mbit"));
        let adjusted = figure.adjusted;
        assert!(adjusted.paper && adjusted.ratio && adjusted.bare && !adjusted.own_y);
        assert_eq!((adjusted.width, adjusted.y.range), (Width::Text, Some([1.0, 4.5])));
        assert_eq!((adjusted.x.label.as_deref(), adjusted.order[0].as_str()), (Some("N"), "craft"));
        assert_eq!((adjusted.shown("craft"), adjusted.shown("x")), ("coded".into(), "x".into()));
    }

    #[test]
    fn options_and_panels_must_suit_the_kind() {
        let panel = "[[panels]]\nname = 'a'\ncolumn = 'a'\ny = 'get_latency'";
        let curve = parsed("kind = 'load_curve'\ny = 'put_mean'").unwrap();
        assert_eq!((curve.kind, curve.x.as_str()), (FigureKind::LoadCurve, "clients"));
        let percentiles = format!("kind = 'percentiles'\ny = 'put_latency'\n{panel}");
        assert_eq!(parsed(&percentiles).unwrap().panels.len(), 1);
        for (rest, wanted) in [
            ("kind = 'load_curve'\ny = 'throughput'", "needs a latency"),
            ("kind = 'load_curve'\nx = 'nodes'\ny = 'put_mean'", "omit x"),
            ("kind = 'load_curve'\ny = 'put_mean'\nfacet = 'nodes'", "no facet"),
            ("x = 'nodes'\ny = 'put_mean'\nsamples_beyond = 10", "samples_beyond is only"),
            ("x = 'nodes'\ny = 'put_mean'\nx_notes = ['{code}']", "x_notes are only"),
            ("x = 'nodes'\ny = 'put_mean'\npanels_per_row = 0", "nonzero"),
            (&format!("kind = 'cdf'\ny = 'put_latency'\n{panel}"), "panels are only"),
            (&format!("{percentiles}\nkind = 'bars'"), "own kind or x"),
        ] {
            let error = parsed(rest).unwrap_err();
            assert!(error.contains(wanted), "{rest}: {error}");
        }
    }

    #[test]
    fn what_a_kind_lacks_is_named_with_the_figure() {
        for (rest, wanted) in [
            ("y = \"throughput\"", "x is missing"),
            ("x = \"nodes\"", "y is missing"),
            ("x = \"nodes\"\ny = \"thruput\"", "thruput"),
            ("x = \"nodes\"\ny = \"throughput\"\nparts = []", "parts are only for"),
            ("x = \"nodes\"\ny = \"throughput\"\nof = \"craft\"", "of are only for"),
            ("x = \"nodes\"\ny = \"throughput\"\ncolour = 1", "colour"),
            ("kind = \"stacked\"\nx = \"nodes\"", "parts are missing"),
            (
                "kind = \"stacked\"\nx = \"nodes\"\nparts = [\"put_p50\", \"stage_sync_us\"]",
                "two units",
            ),
            ("kind = \"surface\"\nx = \"nodes\"\ny = \"throughput\"", "y_axis is missing"),
            ("kind = \"break_even\"\nx = \"nodes\"\ny = \"put_mean\"", "its own x"),
            ("kind = \"break_even\"\ny = \"throughput\"", "must be a latency"),
            ("kind = \"timeline\"\nx = \"nodes\"\ny = \"throughput\"", "omit it"),
            ("kind = \"timeline\"\ny = \"encode_speed\"", "timeline has no"),
            ("kind = \"cdf\"\ny = \"throughput\"", "no sample"),
            ("kind = \"cdf\"\ny = \"put_p95\"", "as put_latency"),
            ("kind = \"percentiles\"\ny = \"put_p99\"", "as put_latency"),
            ("x = \"nodes\"\ny = \"put_latency\"", "whole distribution"),
            ("x = \"nodes\"\ny = \"throughput\"\ny_range = [5, 1]", "y_range must be increasing"),
            (
                "x = \"nodes\"\ny = \"throughput\"\ny_range = [0, 1]\ny_scale = \"log\"",
                "begin above 0",
            ),
            ("kind = \"bars\"\nx = \"nodes\"\ny = \"throughput\"\nx_range = [0, 1]", "only"),
            ("kind = \"timeline\"\ny = \"throughput\"\nratio = true", "ratio is only for"),
            ("x = \"nodes\"\ny = \"throughput\"\nown_y = true", "facet is missing"),
            ("x = \"nodes\"\ny = \"throughput\"\nwidth = \"page\"", "slide"),
        ] {
            let error = parsed(rest).unwrap_err();
            assert!(error.contains(wanted), "{rest}: {error}");
        }
        let error = parsed("y = \"throughput\"").unwrap_err();
        assert!(error.contains("figure e2-a"), "{error}");
    }
}
