//! The composed texts of drawings. The `names` of a figure can replace each.

use super::break_even::BreakEvenPanel;
use super::{Figure, Panel, Split, Surface};
use crate::format::capitalised;
use crate::statistics::latency_model::Outcome;
use distkv_experiment::figure::Adjusted;
use distkv_experiment::text;

/// The key of `names` for the text of a caption that follows its title.
pub const CAPTION: &str = "caption";

/// The title of one of several panels, which names its baseline if the others have different ones.
pub fn panel_title(figure: &Figure, panel: &Panel) -> String {
    if !figure.style.ratio || !figure.has_several_baselines() {
        return panel.name().to_owned();
    }
    let baseline = panel.baseline_name();
    figure.style.shown(&text!("panel-relative-to", name = panel.name(), baseline = baseline))
}

/// The `label` of an axis whose values are evenly spaced.
pub fn not_to_scale(style: &Adjusted, label: &str) -> String {
    match style.shown(&text!("drawn-not-to-scale")).as_str() {
        "" => label.to_owned(),
        remark => format!("{label}, {remark}"),
    }
}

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
        let baseline = surface.baseline_name(panel);
        let wins =
            if panel.metric.more_is_better().is_some() { "map-better" } else { "map-higher" };
        let metric = figure.metric_text();
        let ratio = text!("map-ratio", metric = metric, system = series, baseline = baseline);
        Self {
            numbers: text!("map-cells", ratio = &ratio),
            ratio,
            series_wins: text!(wins, system = series),
            baseline_wins: capitalised(&text!(wins, system = baseline)),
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
        Self { subject: text!("map-any-system"), baseline: text!("map-any-baseline") }
    }

    pub fn measured(&self, outcome: Outcome) -> String {
        capitalised(&self.outcome(outcome))
    }

    pub fn modelled(&self, outcome: Outcome) -> String {
        text!("map-modelled", outcome = self.outcome(outcome))
    }

    fn outcome(&self, outcome: Outcome) -> String {
        match outcome {
            Outcome::SubjectFaster => text!("map-faster", system = &self.subject),
            Outcome::BaselineFaster => text!("map-faster", system = &self.baseline),
            Outcome::Indistinguishable => text!("map-no-difference"),
        }
    }
}
