//! The fixed texts of drawings. The `names` of a figure can replace each, keyed by the whole text.

use super::break_even::BreakEvenPanel;
use super::{Figure, Panel, Plot, Split, Surface, footnote, published};
use crate::format::{LargerUnit, capitalised, with_unit};
use crate::names::{Quantity, metric_label};
use crate::statistics::latency_model::Outcome;

pub const HIGHER_IS_BETTER: &str = "higher is better";
pub const LOWER_IS_BETTER: &str = "lower is better";
pub const LOWER_RIGHT_IS_BETTER: &str = "lower right is better";
pub const CLOSER_TO_ONE_IS_BETTER: &str = "closer to 1 is better";
pub const CALCULATED: &str = "calculated; higher is better";
pub const NOT_TO_SCALE: &str = "not to scale";
pub const RELATIVE_TO: &str = "relative to";
pub const BREAK_EVEN: &str = "Break-even";
pub const WITHIN_NOISE: &str = "( ): 95 % interval includes 1";
pub const SIMULATED_COLUMN: &str = "*: simulated";
pub const CUMULATIVE_FRACTION: &str = "cumulative fraction";
pub const SHARE_OF_TOTAL: &str = "share of the total";
pub const THROUGHPUT: &str = "throughput";
pub const TIME: &str = "time (s)";

/// The key of `names` for the text of a caption that follows its title.
pub const CAPTION: &str = "caption";

const FIXED: [&str; 15] = [
    CAPTION,
    HIGHER_IS_BETTER,
    LOWER_IS_BETTER,
    LOWER_RIGHT_IS_BETTER,
    CLOSER_TO_ONE_IS_BETTER,
    CALCULATED,
    NOT_TO_SCALE,
    RELATIVE_TO,
    SHARE_OF_TOTAL,
    THROUGHPUT,
    TIME,
    BREAK_EVEN,
    WITHIN_NOISE,
    SIMULATED_COLUMN,
    CUMULATIVE_FRACTION,
];

/// The entries of the legend of a map of ratios.
pub struct MapLegend {
    /// What the numbers in the cells are.
    pub ratio: String,
    /// The same as an entry of the legend.
    pub numbers: String,
    pub series_wins: String,
    pub baseline_wins: String,
}

impl MapLegend {
    pub fn new(figure: &Figure, panel: &Panel, surface: &Surface) -> Self {
        let series = &panel.series[surface.series].legend;
        let baseline = surface.baseline_name(&panel.series);
        let comparative = if panel.metric.more_is_better().is_some() { "better" } else { "higher" };
        let ratio = format!("{} of {series} relative to {baseline}", figure.metric_text());
        Self {
            numbers: format!("Cells: {ratio}"),
            ratio,
            series_wins: format!("{series} is {comparative}"),
            baseline_wins: format!("{} is {comparative}", capitalised(baseline)),
        }
    }
}

/// The entries of the legend of a break-even figure.
pub struct BreakEvenLegend {
    subject: String,
    baseline: String,
}

impl BreakEvenLegend {
    pub fn new(figure: &Figure) -> Self {
        let panel = figure.first_panel();
        let has_one_system = !matches!(figure.split, Some(Split::Parameter(_)));
        if has_one_system && let Some(panel) = BreakEvenPanel::new(panel) {
            let [subject, baseline] = panel.names().map(str::to_owned);
            return Self { subject, baseline };
        }
        Self { subject: "system".to_owned(), baseline: "baseline".to_owned() }
    }

    pub fn measured(&self, outcome: Outcome) -> String {
        capitalised(&self.outcome(outcome))
    }

    pub fn modelled(&self, outcome: Outcome) -> String {
        format!("Model: {}", self.outcome(outcome))
    }

    fn outcome(&self, outcome: Outcome) -> String {
        match outcome {
            Outcome::SubjectFaster => format!("{} faster", self.subject),
            Outcome::BaselineFaster => format!("{} faster", self.baseline),
            Outcome::Indistinguishable => "no clear difference".to_owned(),
        }
    }
}

/// The keys of `names` for the fixed texts, bounds and published numbers of `figure`, and for the
/// labels of its axes with their units.
pub fn replaceable_texts(figure: &Figure) -> Vec<String> {
    let mut texts = published::drawn_names();
    texts.extend(FIXED.map(str::to_owned));
    texts.extend(footnote::clauses(figure));
    texts.extend(footnote::events(figure));
    for panel in &figure.panels {
        texts.extend(
            (0..panel.x_axis.values.len()).filter_map(|position| panel.bare_code(position)),
        );
        texts.push(metric_label(&panel.metric));
        texts.push(format!("{}, {NOT_TO_SCALE}", panel.x_axis.label));
        texts.extend(axis_labels(&panel.y_quantity()));
        if let Plot::Stacked(bars) = &panel.plot {
            texts.extend(axis_labels(&bars.quantity));
        }
        if let Plot::Surface(surface) = &panel.plot {
            let MapLegend { ratio, numbers, series_wins, baseline_wins } =
                MapLegend::new(figure, panel, surface);
            texts.extend([ratio, numbers, series_wins, baseline_wins]);
            let legend = BreakEvenLegend::new(figure);
            for outcome in Outcome::ALL {
                texts.extend([legend.measured(outcome), legend.modelled(outcome)]);
            }
        }
        for bound in panel.points().into_iter().flat_map(|points| &points.bounds) {
            texts.push(bound.name.clone());
        }
    }
    texts
}

/// The name of a quantity, alone and with each unit that its axis may have.
fn axis_labels(Quantity { name, unit }: &Quantity) -> Vec<String> {
    let mut labels = vec![name.clone(), with_unit(name, *unit)];
    labels.extend(LargerUnit::all(*unit).map(|larger| larger.label(name)));
    labels
}
