//! The method of a figure in words: its setup, its statistics and the meaning of its marks. Also the
//! words for its metrics and numbers.

pub use crate::format::{number_text, with_unit};
pub use crate::names::metric_label as label;

use super::data::{FigureData, Origin, Plot, Timeline};
use crate::analysis::figure::FigureAnalysis;
use crate::text::answer::about_figure;
use crate::text::caption;
use distkv_experiment::metric::{Metric, Unit};
use distkv_experiment::stats::RANGE_BELOW;

/// A metric in words, for an axis or a sentence; without its unit.
pub fn what(metric: &Metric) -> String {
    metric.what()
}

/// The y axis of a figure in words, and its unit.
pub fn y_words(data: &FigureData) -> (String, Unit) {
    let quantity = data.to_figure().y_quantity();
    (quantity.name, quantity.unit)
}

/// The whole method of a figure, for the report: the setup, the statistics, remarks on the trials, and
/// the footnote.
pub fn note(data: &FigureData) -> String {
    caption::full_method(&data.to_figure())
}

/// How the systems of the figure compare with their baseline.
pub fn sentence(data: &FigureData) -> String {
    about_figure(&FigureAnalysis::new(&data.to_figure()))
}

/// The figures of all panels, or the figure itself if it has no panels.
pub fn panels(data: &FigureData) -> Vec<&FigureData> {
    let Plot::Facets(facets) = &data.plot else { return vec![data] };
    facets.iter().map(|facet| &facet.data).collect()
}

/// The events of the timeline that has the most; the figure numbers them in this order.
pub fn events(timelines: &[Timeline]) -> &[(f64, String)] {
    let richest = timelines.iter().max_by_key(|timeline| timeline.events.len());
    richest.map_or(&[], |timeline| &timeline.events)
}

/// The name of the intervals of a timeline: that of a median of few trials is their range.
pub const fn interval_name(origin: &Origin) -> &'static str {
    caption::interval_name(origin.trials_max < RANGE_BELOW)
}

/// True if the figure has points with many trials and points with few.
pub const fn is_mixed(origin: &Origin) -> bool {
    origin.trials_min < RANGE_BELOW && origin.trials_max >= RANGE_BELOW
}

/// True if the points with few trials are the rarer kind.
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
