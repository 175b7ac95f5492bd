//! What the caption of a break-even figure says about its marks.

use crate::figures::Figure;
use crate::figures::break_even::BreakEvenPanel;
use distkv_experiment::stats::TRIALS_MIN;

/// Sentences on the markers, the shading and the curve, without the last full stop. None unless
/// `figure` is a break-even figure.
pub fn reading(figure: &Figure) -> Option<String> {
    let panels = BreakEvenPanel::all(figure);
    let metric = panels.first()?.panel.metric.what();
    let mut sentences = vec![format!("Markers show which system has the lower measured {metric}")];
    if panels.iter().any(|panel| panel.plot.model.is_ok()) {
        sentences[0].push_str(", and shading the same for the fitted model");
    }
    if panels.iter().any(|panel| panel.plot.has_measured_curve()) {
        sentences.push(
            "Where the model cannot locate the curve, it is interpolated from the measured means"
                .to_owned(),
        );
    } else if panels.iter().any(|panel| !panel.plot.curve.is_empty()) {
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
        text.push_str("; the points of the thesis have no intervals");
    }
    text
}
