//! What the caption of a break-even figure says about its marks.

use crate::figures::Figure;
use crate::figures::break_even::BreakEvenPanel;
use crate::format::marks;
use distkv_experiment::stats::TRIALS_MIN;
use distkv_experiment::text;

/// Sentences on the markers, the shading and the curve, without the last full stop. None unless
/// `figure` is a break-even figure.
pub fn reading(figure: &Figure) -> Option<String> {
    let panels = BreakEvenPanel::all(figure);
    let metric = panels.first()?.panel.metric.what();
    let has_model = panels.iter().any(|panel| panel.plot.model.is_ok());
    let id = if has_model { "break-even-markers-and-shading" } else { "break-even-markers" };
    let mut sentences = vec![text!(id, metric = metric)];
    if panels.iter().any(|panel| panel.plot.has_measured_curve()) {
        sentences.push(text!("break-even-interpolated-curve"));
    } else if panels.iter().any(|panel| !panel.plot.curve.is_empty()) {
        sentences.push(text!("break-even-fitted-curve"));
    }
    Some(sentences.join(". "))
}

/// Sentences on when a difference counts as clear, without the last full stop.
pub fn criterion(figure: &Figure) -> String {
    let has_few_trials = figure.origin().trials_min < TRIALS_MIN;
    let id =
        if has_few_trials { "break-even-criterion-and-trials" } else { "break-even-criterion" };
    let mut sentences = vec![text!(id, count = TRIALS_MIN)];
    if figure.publication().is_some() {
        sentences.push(text!("break-even-thesis-without-intervals", thesis = marks::thesis()));
    }
    sentences.join(". ")
}
