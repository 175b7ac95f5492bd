//! The caption of a figure, which describes its setup, statistics and markers, and the labels of
//! its metrics and numbers.

pub use crate::format::{number_text, with_unit};
pub use crate::names::metric_label as label;

use super::data::{FigureData, Origin, Plot, Timeline};
use crate::analysis::figure::FigureAnalysis;
use crate::text::answer::about_figure;
use crate::text::caption;
use distkv_experiment::metric::{Metric, Unit};
use distkv_experiment::stats::RANGE_BELOW;

/// Returns the display name of a metric without its unit, for an axis label or a sentence.
pub fn what(metric: &Metric) -> String {
    metric.what()
}

/// Returns the name and unit of the quantity on the y axis of a figure.
pub fn y_words(data: &FigureData) -> (String, Unit) {
    let quantity = data.to_figure().y_quantity();
    (quantity.name, quantity.unit)
}

/// Returns the full description of a figure's method for the report: the setup, the statistics,
/// remarks on the trials, and the footnote.
pub fn note(data: &FigureData) -> String {
    caption::full_method(&data.to_figure())
}

/// Describes how the systems in the figure compare with their baseline.
pub fn sentence(data: &FigureData) -> String {
    about_figure(&FigureAnalysis::new(&data.to_figure()))
}

/// Returns the data of each panel, or the figure itself if it has no panels.
pub fn panels(data: &FigureData) -> Vec<&FigureData> {
    let Plot::Facets(facets) = &data.plot else { return vec![data] };
    facets.iter().map(|facet| &facet.data).collect()
}

/// Returns the events of the timeline that has the most events. The figure numbers them in this
/// order.
pub fn events(timelines: &[Timeline]) -> &[(f64, String)] {
    let richest = timelines.iter().max_by_key(|timeline| timeline.events.len());
    richest.map_or(&[], |timeline| &timeline.events)
}

/// Returns the label for the intervals of a timeline: `range` if there are too few trials for a
/// confidence interval of the median, and `95 % CI` otherwise.
pub const fn interval_name(origin: &Origin) -> &'static str {
    caption::interval_name(origin.trials_max < RANGE_BELOW)
}

/// Returns true if only some points of the figure have enough trials for a confidence interval of
/// the median.
pub const fn is_mixed(origin: &Origin) -> bool {
    origin.trials_min < RANGE_BELOW && origin.trials_max >= RANGE_BELOW
}

/// Returns true if at most half of the points have too few trials for a confidence interval of the
/// median.
pub fn marks_few(data: &FigureData) -> bool {
    let counts: Vec<usize> = panels(data).into_iter().flat_map(trial_counts).collect();
    2 * counts.iter().filter(|trials| **trials < RANGE_BELOW).count() <= counts.len()
}

fn trial_counts(panel: &FigureData) -> Vec<usize> {
    match &panel.plot {
        Plot::Points(points) => {
            let points = points.series.iter().flat_map(|series| &series.points);
            points.map(|point| point.y.trials).collect()
        }
        Plot::Stacked(bars) => bars.stacks.iter().map(|stack| stack.total.trials).collect(),
        Plot::Surface(surface) => surface.cells.iter().map(|cell| cell.ratio.trials).collect(),
        Plot::Timeline(_) | Plot::Distributions(_) | Plot::Facets(_) => Vec::new(),
    }
}
