//! What the caption of a break-even figure says about its marks.

use crate::figures::Figure;
use crate::figures::break_even::BreakEvenPanel;
use distkv_experiment::stats::TRIALS_MIN;

/// Sentences on the markers, the shading and the curve, without the last full stop. None unless
/// `figure` is a break-even figure.
pub fn reading(figure: &Figure) -> Option<String> {
    let panels = BreakEvenPanel::all(figure);
    let metric = panels.first()?.panel.metric.what();
    let mut sentences =
        vec![format!("Markers show which system has the lower {metric} at each measured point")];
    if panels.iter().any(|panel| panel.plot.model.is_ok()) {
        sentences.push("Shading shows the same for the fitted latency model".to_owned());
    }
    if panels.iter().any(|panel| panel.plot.has_measured_line()) {
        sentences.push(
            "Where the model cannot locate the break-even curve, the curve is interpolated between \
             points with a clear difference"
                .to_owned(),
        );
    } else if panels.iter().any(|panel| !panel.plot.curve().is_empty()) {
        sentences.push(
            "Its break-even curve is drawn only between regions with a clear difference".to_owned(),
        );
    }
    Some(sentences.join(". "))
}

/// When a difference counts as clear, without a full stop.
pub fn criterion(figure: &Figure) -> String {
    let mut text = "A difference is clear if its 95 % confidence interval excludes zero".to_owned();
    if figure.origin().trials_min < TRIALS_MIN {
        text.push_str(&format!(", which needs {TRIALS_MIN} trials"));
    }
    if figure.publication().is_some() {
        text.push_str("; the thesis's points have no intervals, and are taken as stated");
    }
    text
}
