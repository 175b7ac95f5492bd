//! The texts of `claims.md` and `checks.md`: Markdown tables of predictions and sanity checks.

use crate::analysis::predictions::Prediction;
use crate::format::escape::markdown as escaped;
use crate::format::fixed_text;
use crate::text::predictions::{
    heading, pair_remarks, qualifiers, reason, threshold, verdict_word,
};
use distkv_experiment::language::decimal;
use distkv_experiment::text;
use std::fmt::Write as _;

/// The text of `claims.md`. The file of claims defines `defined_count` predictions beside its checks.
pub fn claims_md(predictions: &[Prediction], defined_count: usize) -> String {
    document(
        predictions.iter().filter(|prediction| !prediction.is_check),
        defined_count,
        "verdict-missing-predictions",
    )
}

/// The text of `checks.md`. The file of claims defines `defined_count` checks.
pub fn checks_md(predictions: &[Prediction], defined_count: usize) -> String {
    document(
        predictions.iter().filter(|prediction| prediction.is_check),
        defined_count,
        "verdict-missing-checks",
    )
}

/// A Markdown table with a row for each prediction.
fn table<'a>(predictions: impl IntoIterator<Item = &'a Prediction>) -> String {
    let headings = ["prediction", "experiment", "threshold", "intervals", "verdict"].map(heading);
    let mut text = format!("| {} |\n| --- | --- | --- | --- | --- |\n", headings.join(" | "));
    for prediction in predictions {
        let cells = [
            claim_cell(prediction),
            escaped(&prediction.experiment),
            threshold(prediction),
            ratio_cell(prediction),
            verdict_cell(prediction),
        ];
        let _ = writeln!(text, "| {} |", cells.join(" | "));
    }
    text
}

/// The table of the predictions that the run was asked, and lines that account for the others.
fn document<'a>(
    predictions: impl Iterator<Item = &'a Prediction>,
    defined_count: usize,
    missing_id: &str,
) -> String {
    let (aside, asked): (Vec<&Prediction>, Vec<&Prediction>) =
        predictions.partition(|prediction| prediction.is_aside);
    let missing_count = defined_count.saturating_sub(aside.len() + asked.len());
    let mut paragraphs = Vec::new();
    if !asked.is_empty() {
        paragraphs.push(table(asked));
    }
    if missing_count > 0 {
        paragraphs.push(text!(missing_id, count = missing_count) + "\n");
    }
    let mut text = paragraphs.join("\n");
    if !aside.is_empty() {
        let names: Vec<&str> = aside.iter().map(|prediction| prediction.name.as_str()).collect();
        let _ = writeln!(text, "\n{}", text!("verdict-aside", names = names.join(", ")));
    }
    text
}

fn claim_cell(prediction: &Prediction) -> String {
    let claim = [vec![prediction.statement.clone()], qualifiers(prediction)].concat().join("; ");
    format!("{}: {}", escaped(&prediction.name), escaped(&claim))
}

fn ratio_cell(prediction: &Prediction) -> String {
    let pairs = prediction.pairs;
    let mut parts = vec![match prediction.ratio {
        Some(ratio) => {
            text!("with-interval", value = fixed_text(ratio, 2), interval = intervals(prediction))
        }
        None => "-".to_owned(),
    }];
    if pairs.left_out > 0 {
        let repeats = pairs.left_out + pairs.used;
        parts.push(text!("verdict-excluded-repeats", count = pairs.left_out, repeats = repeats));
    }
    parts.extend(pair_remarks(pairs));
    parts.join("; ")
}

fn intervals(prediction: &Prediction) -> String {
    if prediction.pairs.used == 1 {
        text!("verdict-one-pair")
    } else if prediction.interval.is_none() && prediction.corrected_interval.is_none() {
        text!("verdict-no-interval")
    } else {
        format!("{}; {}", ends(prediction.interval), ends(prediction.corrected_interval))
    }
}

fn ends(interval: Option<[f64; 2]>) -> String {
    match interval {
        Some([low, high]) => {
            text!("range-short", low = fixed_text(low, 2), high = fixed_text(high, 2))
        }
        None => text!("verdict-no-interval"),
    }
}

fn verdict_cell(prediction: &Prediction) -> String {
    let word = verdict_word(prediction.outcome);
    if !prediction.outcome.is_decided() {
        let reason = reason(prediction).unwrap_or_else(|| text!("verdict-too-few-trials"));
        return text!("verdict-with-reason", verdict = word, reason = escaped(&reason));
    }
    let verdict = if prediction.outcome.has_failed() { format!("**{word}**") } else { word };
    let Some((bound, share)) = prediction.bound.zip(prediction.share_of_bound()) else {
        return verdict;
    };
    let bound = decimal((bound * 100.0).round() / 100.0);
    text!("verdict-with-bound", verdict = verdict, share = fixed_text(share, 2), bound = bound)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::predictions::claims_json;
    use serde_json::{Value, json};

    fn prediction(changes: &Value) -> Prediction {
        let mut row = json!({
            "id": "T1", "claim": "c", "experiment": "E1", "threshold": "at least 1.5",
            "outcome": "holds", "ratio": 2.0, "interval": [1.9, 2.1], "corrected": [1.8, 2.2],
            "pairs": 5,
        });
        row.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        claims_json::read(&json!([row]).to_string()).unwrap().remove(0)
    }

    #[test]
    fn wording() {
        let rows = [
            json!({}),
            json!({ "outcome": "reaches_its_bound", "bound": 2.1 }),
            json!({ "bound": 4.0, "corrected": null }),
            json!({ "pairs": 3, "left_out": 2 }),
            json!({ "drifted": 2, "stolen": 1 }),
            json!({ "name": "n", "store": "etcd 3.5", "beyond_bound": 1, "simulated": true }),
            json!({ "outcome": "does_not_hold", "claim": "a | b" }),
            json!({ "outcome": "near_threshold", "why": "near" }),
            json!({ "outcome": "undecided", "pairs": 2, "interval": null, "corrected": null }),
            json!({ "outcome": "undecided", "pairs": 1, "why": "few" }),
            json!({ "outcome": "undecided", "ratio": null, "check": true }),
        ];
        let mut predictions: Vec<Prediction> = rows.iter().map(prediction).collect();
        predictions.push(Prediction { is_aside: true, ..prediction(&json!({ "name": "rare" })) });
        let texts = [claims_md(&predictions, 13), checks_md(&predictions, 1)];
        insta::assert_snapshot!(texts.join("\n"));
    }
}
