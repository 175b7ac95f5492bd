//! Predictions as readers get them: each holds, fails, or is undecided.

use crate::analysis::predictions::{
    Direction, Outcome, PairCounts, Prediction, Reason, StatedThreshold, Tally,
};
use crate::format::table::{Field, Table};
use crate::format::{listed, number_text};
use crate::trials::Note;
use distkv_experiment::effort::budget_text;
use distkv_experiment::language::{self, decimal};
use distkv_experiment::text;

const BRIEF_COLUMNS: [&str; 5] = ["prediction", "threshold", "measured", "interval", "verdict"];

pub fn verdict_word(outcome: Outcome) -> String {
    match outcome {
        Outcome::Holds | Outcome::ReachesItsBound => text!("verdict-holds"),
        Outcome::DoesNotHold => text!("verdict-fails"),
        Outcome::NearThreshold | Outcome::Undecided => text!("verdict-undecided"),
    }
}

/// Its threshold, such as `at least 1.5`.
pub fn threshold(prediction: &Prediction) -> String {
    let StatedThreshold::Typed(threshold) = prediction.threshold else {
        return prediction.threshold.to_string();
    };
    let id = match threshold.direction {
        Direction::AtLeast => "verdict-at-least",
        Direction::AtMost => "verdict-at-most",
    };
    text!(id, threshold = decimal(threshold.value))
}

/// What was measured, as a sentence; None without a ratio.
pub fn sentence(prediction: &Prediction) -> Option<String> {
    let ratio = number_text(prediction.ratio?);
    let statement = answer(prediction)
        .unwrap_or_else(|| text!("verdict-ratio", prediction = &prediction.name, ratio = ratio));
    let qualifiers = qualifiers(prediction);
    let id = if qualifiers.is_empty() { "verdict-sentence" } else { "verdict-qualified-sentence" };
    Some(text!(id, statement = statement, qualifiers = qualifiers.join("; ")))
}

/// The ends of [`Prediction::consistent_interval`].
pub fn interval(prediction: &Prediction) -> Option<String> {
    let [low, high] = prediction.consistent_interval()?.map(number_text);
    Some(text!("range", low = low, high = high))
}

/// The table with all that is known of each prediction.
pub fn table(predictions: &[&Prediction]) -> Table {
    let columns = BRIEF_COLUMNS.into_iter().chain(["pairs", "statement", "remarks"]);
    Table::for_people(columns.map(heading), predictions.iter().copied().map(full_row))
}

/// The table for a terminal.
pub fn brief_table(predictions: &[&Prediction]) -> Table {
    Table::for_people(BRIEF_COLUMNS.map(heading), predictions.iter().copied().map(brief_row))
}

/// The heading of a `column` in a table of predictions.
pub fn heading(column: &str) -> String {
    text!(&format!("verdict-column-{column}"))
}

/// A line that counts the verdicts of the predictions, and one for the checks, if there are any.
pub fn tallies(predictions: &[Prediction]) -> Vec<String> {
    let predicted = Tally::new(predictions.iter().filter(|prediction| !prediction.is_check));
    let checks = Tally::new(predictions.iter().filter(|prediction| prediction.is_check));
    let lines = [
        tally_line("verdict-tally-predictions", predicted),
        tally_line("verdict-tally-checks", checks),
    ];
    lines.into_iter().flatten().collect()
}

/// The remarks on the trials of a prediction, each with the number of pairs that it concerns.
pub fn pair_remarks(pairs: PairCounts) -> Vec<String> {
    let mut remarks = Vec::new();
    for (note, count) in [(Note::UNSTEADY, pairs.drifted), (Note::STOLEN, pairs.stolen)] {
        if count > 0 {
            let (remark, pairs) = (note.term(), pairs.used);
            remarks.push(text!(
                "verdict-remark-in-pairs",
                remark = remark,
                count = count,
                pairs = pairs
            ));
        }
    }
    remarks
}

/// Why a prediction is undecided. `claims.json` has the phrases of [`Reason`].
pub fn reason(prediction: &Prediction) -> Option<String> {
    let stated = prediction.reason.as_ref()?;
    let reason = stated.recognised(prediction.pairs.used, prediction.further_time);
    Some(match reason {
        Reason::NothingCompleted => text!("verdict-nothing-completed"),
        Reason::MeasuredZero => text!("verdict-measured-zero"),
        Reason::NoResults => text!("verdict-no-results"),
        Reason::TooFewPairs(_) => text!("verdict-too-few-pairs"),
        Reason::IntervalCoversThreshold => text!("verdict-covers-threshold"),
        Reason::NearThreshold { precision } => {
            text!("verdict-near-threshold", percent = decimal((precision * 1e3).round() / 10.0))
        }
        Reason::NeedsMoreTime(time) => text!("verdict-needs-time", time = budget_text(time)),
        Reason::Ambiguous(_) | Reason::Stored(_) => reason.to_string(),
    })
}

/// What a reader must know wherever the ratio is stated.
pub fn qualifiers(prediction: &Prediction) -> Vec<String> {
    let mut qualifiers = Vec::new();
    if let Some(store) = &prediction.store {
        qualifiers.push(store.clone());
    }
    if prediction.pairs.beyond_bound > 0 {
        qualifiers.push(Note::BEYOND_BOUND.term());
    }
    if prediction.is_simulated {
        qualifiers.push(text!("verdict-simulated"));
    }
    qualifiers
}

fn brief_row(prediction: &Prediction) -> Vec<Field> {
    vec![
        Field::plain(&prediction.name),
        Field::Text(threshold(prediction)),
        prediction.ratio.map_or(Field::Empty, Field::Number),
        interval(prediction).map_or(Field::Empty, Field::Text),
        Field::Text(verdict_word(prediction.outcome)),
    ]
}

fn full_row(prediction: &Prediction) -> Vec<Field> {
    let mut remarks = qualifiers(prediction);
    remarks.extend(reason(prediction));
    remarks.extend(pair_remarks(prediction.pairs));

    let mut row = brief_row(prediction);
    row.push(Field::count(prediction.pairs.used));
    let id = format!("claim-{}", prediction.name);
    let statement = || language::translated(&id, &[], &prediction.statement);
    row.push(Field::Text(answer(prediction).unwrap_or_else(statement)));
    row.push(Field::Text(remarks.join("; ")));
    row
}

/// The sentence that the file of claims gives, with the measured ratio in it.
///
/// `claims.json` stores it in English. That of a built-in prediction has an entry in the catalogue.
fn answer(prediction: &Prediction) -> Option<String> {
    let stored = prediction.answer_template.as_ref()?;
    let id = format!("predicted-{}", prediction.name);
    let template = language::translated(&id, &[("ratio", "{}".into())], stored);
    Some(template.replace("{}", &number_text(prediction.ratio?)))
}

fn tally_line(id: &str, tally: Tally) -> Option<String> {
    let mut counts = Vec::new();
    for (count, id) in [
        (tally.held, "verdict-count-held"),
        (tally.failed, "verdict-count-failed"),
        (tally.undecided, "verdict-count-undecided"),
    ] {
        if count > 0 {
            counts.push(text!(id, count = count));
        }
    }
    (!counts.is_empty()).then(|| text!(id, counts = listed(&counts)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::predictions::claims_json;

    const ROWS: &str = r#"[
        {"id": "T1", "name": "storage", "answer": "Coding stores {} times as much",
         "threshold": "at most 0.4", "verdict": "holds", "ratio": 0.35, "corrected": [0.3, 0.39],
         "pairs": 5, "drifted": 2, "stolen": 1},
        {"id": "T2", "claim": "It is faster", "threshold": "at least 2", "verdict": "does_not_hold",
         "ratio": 1.5, "pairs": 6, "store": "etcd 3.5", "beyond_bound": 1, "simulated": true},
        {"id": "T3", "claim": "It scales", "threshold": "at least 1", "verdict": "undecided",
         "why": "no results"},
        {"id": "C1", "claim": "Equal trials agree", "threshold": "at most 1.1", "check": true,
         "verdict": "reaches_its_bound", "ratio": 1.0, "pairs": 5}]"#;

    #[test]
    fn the_stored_answer_of_a_built_in_prediction_is_translated() {
        let claims = crate::analysis::predictions::Claims::built_in().unwrap().claims;
        let claim = claims.iter().find(|claim| claim.name == "large-puts").unwrap();
        let source = "decimal-mark = ,\npredicted-large-puts = { $ratio } kali";
        let _scope = language::Catalogue::parse("text.ftl", source, &|_| ()).unwrap().enter();
        for (answer, expected) in
            [(claim.answer.as_deref(), "2,50 kali."), (Some("Mine is {}"), "Mine is 2,50.")]
        {
            let rows = serde_json::json!([{ "name": claim.name, "answer": answer, "ratio": 2.5 }]);
            let predictions = claims_json::read(&rows.to_string()).unwrap();
            assert_eq!(sentence(&predictions[0]).unwrap(), expected);
        }
    }

    #[test]
    fn wording() {
        let predictions = claims_json::read(ROWS).unwrap();
        let rows: Vec<&Prediction> = predictions.iter().collect();
        let sentences: Vec<String> = predictions.iter().filter_map(sentence).collect();
        let parts = [
            table(&rows).markdown(),
            brief_table(&rows).plain(),
            sentences.join("\n"),
            tallies(&predictions).join("\n"),
        ];
        insta::assert_snapshot!(parts.join("\n"));
    }
}
