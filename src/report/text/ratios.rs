//! The ratios of figures to their baselines, as a table.

use super::caption::note_in_trials;
use crate::analysis::agreement::compares_stores;
use crate::comparisons::Ratio;
use crate::figures::Figure;
use crate::format::ratio_text;
use crate::format::table::Field;
use crate::names::metric_label;
use crate::trials::Note;
use distkv_experiment::text;

/// The headings above the [`rows`].
pub fn headings() -> [String; 6] {
    [
        "ratios-figure",
        "ratios-metric",
        "ratios-point",
        "ratios-series",
        "ratios-baseline",
        "ratios-ratio",
    ]
    .map(|entry| text!(entry))
}

/// A row for each point of `figure` that has a baseline.
pub fn rows(figure: &Figure) -> Vec<Vec<Field>> {
    // Stores are compared by their speedups, which the answer's table has.
    if compares_stores(figure) {
        return Vec::new();
    }
    let doubt = match figure.origin().notes.get(&Note::BEYOND_BOUND) {
        Some(count) => format!("; {}", note_in_trials(Note::BEYOND_BOUND, *count)),
        None => String::new(),
    };
    let mut rows = Vec::new();
    for panel in figure.panels.iter().filter(|panel| panel.points().is_some()) {
        for row in &panel.rows {
            let Some(Ratio { estimate, bounded }) = row.ratio else { continue };
            let x = &panel.x_value(row).text;
            let position = match &panel.label {
                Some(label) => format!("{x}, {}", label.name),
                None => x.clone(),
            };
            rows.push(vec![
                Field::plain(&figure.title),
                Field::Text(metric_label(&panel.metric)),
                Field::Text(position),
                Field::plain(&panel.series[row.series].legend),
                Field::Text(figure.baseline_name()),
                Field::Text(format!("{}{}{doubt}", bounded.sign(), ratio_text(&estimate))),
            ]);
        }
    }
    rows
}
