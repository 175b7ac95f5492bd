//! The fits of a break-even figure as JSON.

use crate::analysis::break_even;
use crate::figures::Figure;
use crate::figures::break_even::{BreakEven, BreakEvenPanel, Slice};
use crate::statistics::latency_model::{Conditions, Term};
use crate::statistics::least_squares::Fit;
use crate::text::break_even::named_numbers;
use distkv_experiment::language::in_english;
use serde_json::{Map, Value, json};

/// None unless `figure` is a break-even figure.
pub fn text(figure: &Figure) -> Option<String> {
    let comparisons: Vec<Value> = BreakEvenPanel::all(figure).into_iter().map(comparison).collect();
    if comparisons.is_empty() {
        return None;
    }
    let texts: Map<String, Value> = in_english(|| named_numbers(figure))
        .into_iter()
        .map(|(name, text)| (name, text.into()))
        .collect();
    let document = json!({
        "figure": figure.id,
        "metric": figure.metric().to_string(),
        "model": "latency = a + b * size + (c * size + d) / bandwidth",
        "comparisons": comparisons,
        "texts": texts,
    });
    Some(format!("{document:#}\n"))
}

fn comparison(panel: BreakEvenPanel<'_>) -> Value {
    let plot = panel.plot;
    let model = plot.model.as_ref();
    let slices: Vec<Value> = break_even::measured_slices(plot).iter().map(slice).collect();
    json!({
        "series": panel.subject.english_legend(),
        "baseline": panel.panel.english_baseline(),
        "source": panel.subject.source.key(),
        "points": plot.points.len(),
        "decided_points": plot.decided_count(),
        "agreeing_points": plot.agreeing_count(),
        "series_fit": model.ok().map(|model| fit(&model.subject)),
        "baseline_fit": model.ok().map(|model| fit(&model.baseline)),
        "no_fit_because": model.err().map(ToString::to_string),
        "bandwidths": slices,
        "break_even_curve": curve(plot),
    })
}

fn fit(fit: &Fit) -> Value {
    let mut fields = json!({
        "r_squared": fit.r_squared,
        "mean_relative_error": fit.error,
        "left_out_mean_relative_error": fit.left_out_error,
    });
    for (term, coefficient) in Term::ALL.into_iter().zip(&fit.coefficients) {
        fields[term.symbol()] = json!({
            "value": coefficient.value,
            "low": coefficient.value - coefficient.margin,
            "high": coefficient.value + coefficient.margin,
            "unit": term.unit(),
        });
    }
    fields
}

fn slice(slice: &Slice) -> Value {
    json!({
        "rate_mbit": slice.rate_mbit,
        "measured_bytes": slice.measured,
        "series_faster_bytes": slice.subject_faster,
        "baseline_faster_bytes": slice.baseline_faster,
    })
}

/// The points at which the curve passes a measured bandwidth or size, by ascending bandwidth.
fn curve(plot: &BreakEven) -> Vec<Value> {
    let mut points = [break_even::at_rates(plot), break_even::at_sizes(plot)].concat();
    points.sort_by(|left, right| left.rate_mbit.total_cmp(&right.rate_mbit));
    points.into_iter().map(point).collect()
}

fn point(Conditions { value_bytes, rate_mbit }: Conditions) -> Value {
    json!({ "rate_mbit": rate_mbit, "value_bytes": value_bytes })
}
