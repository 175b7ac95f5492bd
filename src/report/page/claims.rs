//! The verdicts of a run as `claims.json` has them: each in a sentence, their tally, and their table.
//!
//! Any list of flat objects is accepted (or an object with such a list under `claims`), so that the
//! page does not depend on how a claim is decided. The columns of the table are the keys in
//! `FIRST`, then all other keys.

use super::Grid;
use crate::answer::Outcome;
use crate::caption::number_text;
use crate::claims::TOO_FEW;
use crate::claims_table::marked_pairs;
use distkv_experiment::effort::budget_text;
use serde_json::{Map, Value};
use std::collections::BTreeSet;
use std::time::Duration;
use thiserror::Error;

/// `claims.json` cannot be shown.
#[derive(Debug, Error)]
#[error("claims.json: {0}; decide the claims anew or remove the file")]
pub struct ClaimsError(String);

/// Keys of the first columns in the table of claims.
const FIRST: [&str; 12] = [
    "id",
    "claim",
    "text",
    "statement",
    "name",
    "experiment",
    "verdict",
    "ratio",
    "interval",
    "corrected",
    "threshold",
    "why",
];

pub(super) type Row = Map<String, Value>;

/// A decided claim or check, with the figure that shows it.
pub(super) struct ShownClaim<'a> {
    pub row: Row,
    pub figure: Option<&'a crate::data::FigureData>,
}

/// Reads the claims that the run was asked; None without a `claims.json`.
pub(super) fn read<'a>(
    text: Option<&str>,
    figure_of: impl Fn(&Row) -> Option<&'a crate::data::FigureData>,
) -> Result<Option<Vec<ShownClaim<'a>>>, ClaimsError> {
    let Some(text) = text else { return Ok(None) };
    let json: Value = serde_json::from_str(text).map_err(|error| ClaimsError(error.to_string()))?;
    let list = json.get("claims").unwrap_or(&json);
    let list = list.as_array().ok_or_else(|| ClaimsError("it holds no list of claims".into()))?;
    let claim = |value: &Value| -> Result<ShownClaim<'a>, ClaimsError> {
        let row = value.as_object().ok_or_else(|| ClaimsError("a claim is no object".into()))?;
        Ok(ShownClaim { row: row.clone(), figure: figure_of(row) })
    };
    list.iter()
        .filter(|value| value.get("aside").is_none())
        .map(claim)
        .collect::<Result<_, _>>()
        .map(Some)
}

impl ShownClaim<'_> {
    /// The text under the first of these keys that has one.
    pub fn text(&self, keys: &[&str]) -> &str {
        keys.iter().find_map(|key| self.row.get(*key)?.as_str()).unwrap_or_default()
    }

    /// True for a check of the harness, which is no claim of the thesis.
    pub fn is_check(&self) -> bool {
        self.row.get("check").and_then(Value::as_bool) == Some(true)
    }

    /// The name of its outcome. Files of older versions have only a verdict.
    pub fn verdict(&self) -> &str {
        self.text(&["outcome", "verdict"])
    }

    pub fn is_undecided(&self) -> bool {
        outcome_named(self.verdict()) == Some(Outcome::Undecided)
    }

    pub fn experiment(&self) -> &str {
        self.text(&["experiment"])
    }

    /// The time that its answer is expected to take, if the budget ran out before.
    pub fn more_time(&self) -> Option<Duration> {
        self.row.get("more_seconds")?.as_u64().map(Duration::from_secs)
    }

    pub fn id(&self) -> &str {
        self.text(&["id"])
    }

    /// Its name for people, or else its id.
    pub fn name(&self) -> &str {
        self.text(&["name", "id"])
    }

    pub fn words(&self) -> &str {
        self.text(&["claim", "text", "statement"])
    }

    /// What was measured, as a sentence without its full stop; None without a ratio.
    pub fn answer(&self) -> Option<String> {
        let ratio = number_text(self.row.get("ratio")?.as_f64()?);
        let pairs = self.count("pairs");
        let behind = match self.deciding_interval() {
            Some(ends) => format!(" (95 % interval {})", shown(Some(ends))),
            None if pairs == 1 => " (one pair of trials)".to_owned(),
            None if pairs > 1 => format!(" ({pairs} pairs of trials)"),
            None => String::new(),
        };
        let mut sentence = match self.text(&["answer"]) {
            "" => format!("{}; measured: {ratio}{behind}", self.words()),
            given => given.replace("{}", &ratio) + &behind,
        };
        if let Some((name, version)) = self.text(&["store"]).split_once(' ') {
            match sentence.find(name) {
                Some(at) => sentence.insert_str(at + name.len(), &format!(" {version}")),
                None => sentence.push_str(&format!(" ({name} {version})")),
            }
        }
        sentence.extend(
            self.row.get("beyond_bound").map(|_| format!(" ({})", crate::remarks::BEYOND_BOUND)),
        );
        let is_simulated = self.row.get("simulated").and_then(Value::as_bool) == Some(true);
        Some(sentence + if is_simulated { " (simulated)" } else { "" })
    }

    /// The interval that holds together with those of all claims, unless it seems to contradict the
    /// verdict. With a fixed number of pairs, Holm's test may decide what that interval leaves open.
    fn deciding_interval(&self) -> Option<&Value> {
        let ends = self.row.get("corrected")?;
        let [low, high] = serde_json::from_value::<[f64; 2]>(ends.clone()).ok()?;
        let threshold =
            self.text(&["threshold"]).rsplit(' ').next().and_then(|text| text.parse().ok());
        let is_open = matches!(
            outcome_named(self.verdict()),
            Some(Outcome::Undecided | Outcome::NearThreshold)
        );
        threshold
            .is_none_or(|threshold| (low..=high).contains(&threshold) == is_open)
            .then_some(ends)
    }

    /// The answer, the prediction and then its verdict, in one line.
    pub fn line(&self) -> String {
        let verdict = match outcome_named(self.verdict()) {
            Some(Outcome::Holds) => "which holds",
            Some(Outcome::ReachesItsBound) => "which holds and reaches its bound",
            Some(Outcome::DoesNotHold) => "which does not hold",
            Some(Outcome::NearThreshold) => "and the result is near that threshold",
            Some(Outcome::Undecided) | None => "which is undecided",
        };
        let more = self.more_time().map(|time| format!(" and needs {} more", budget_text(time)));
        let (threshold, more) = (self.text(&["threshold"]), more.unwrap_or_default());
        let sentence = self.answer().unwrap_or_else(|| self.words().to_owned());
        format!("{sentence}. The prediction was {threshold}, {verdict}{more}.")
    }

    /// What was predicted.
    pub fn prediction(&self) -> &str {
        if self.text(&["answer"]).is_empty() { self.text(&["threshold"]) } else { self.words() }
    }

    /// The pairs, and what is to be said about them.
    pub fn details(&self) -> String {
        let [pairs, drifted, stolen] = ["pairs", "drifted", "stolen"].map(|key| self.count(key));
        let parts = [
            (pairs > 1).then(|| format!("{pairs} pairs")),
            self.row.get("why").and_then(Value::as_str).map(str::to_owned),
        ];
        Vec::from_iter(parts.into_iter().flatten()).join("; ")
            + &marked_pairs(pairs, drifted, stolen)
    }

    fn count(&self, key: &str) -> usize {
        self.row.get(key).and_then(|count| usize::try_from(count.as_u64()?).ok()).unwrap_or(0)
    }
}

/// The outcome with this name in `claims.json`; None if this program gives no such outcome.
fn outcome_named(name: &str) -> Option<Outcome> {
    serde_json::from_value(name.into()).ok()
}

/// The sign of a verdict, so that colour is never the only cue.
pub(super) fn sign(verdict: &str) -> &'static str {
    match outcome_named(verdict) {
        Some(Outcome::Holds) => "\u{2713}",
        Some(Outcome::ReachesItsBound) => "\u{21e5}",
        Some(Outcome::DoesNotHold) => "\u{2717}",
        Some(Outcome::NearThreshold) => "\u{2248}",
        Some(Outcome::Undecided) => "?",
        None => "",
    }
}

/// Each verdict with the number of claims that have it. Unknown verdicts come last.
pub(super) fn counted<'a>(claims: &[&'a ShownClaim<'_>]) -> Vec<(&'a str, String)> {
    let mut verdicts: Vec<&str> = claims.iter().map(|claim| claim.verdict()).collect();
    verdicts.sort_unstable_by_key(|name| {
        let known = outcome_named(name);
        (known.is_none(), known, *name)
    });
    let equal = verdicts.chunk_by(|one, other| one == other);
    equal.map(|equal| (equal[0], format!(": {}", equal.len()))).collect()
}

/// The number of undecided claims and checks by reason; None if there are none.
pub(super) fn undecided(all: &[ShownClaim<'_>]) -> Option<String> {
    let reason = |one: &ShownClaim<'_>| match one.row.get("pairs").and_then(Value::as_u64) {
        _ if one.more_time().is_some() => "need more time than the budget had",
        Some(0) => "have no pair of trials with a ratio",
        Some(1) => "rest on single trials, which decide nothing",
        Some(_) | None => "are too close to their threshold for so few trials",
    };
    let mut reasons = Vec::from_iter(all.iter().filter(|one| one.is_undecided()).map(reason));
    reasons.sort_unstable();
    let texts = reasons
        .chunk_by(|one, other| one == other)
        .map(|equal| format!("{} {}", equal.len(), equal[0]));
    let texts = Vec::from_iter(texts).join("; ");
    (!reasons.is_empty()).then(|| format!("This run leaves {} undecided: {texts}.", reasons.len()))
}

pub(super) fn table(all: &[ShownClaim<'_>]) -> Grid {
    let keys: BTreeSet<&str> =
        all.iter().flat_map(|one| one.row.keys()).map(|key| &**key).collect();
    let first = FIRST.iter().copied().filter(|key| keys.contains(key));
    let others = keys.iter().copied().filter(|key| !FIRST.contains(key));
    let columns: Vec<&str> = first.chain(others).filter(|key| *key != "answer").collect();
    let cells = |ShownClaim { row, .. }: &ShownClaim<'_>| {
        let is_measured = row.get("ratio").is_some_and(Value::is_number);
        let cell = |key: &&str| match row.get(*key) {
            Some(Value::Null) if is_measured && ["interval", "corrected"].contains(key) => {
                TOO_FEW.to_owned()
            }
            value => shown(value),
        };
        columns.iter().map(cell).collect()
    };
    Grid::of(columns.iter().map(|column| column.replace('_', " ")), all.iter().map(cells))
}

/// A value as text on one line: numbers are rounded, underscores become spaces.
fn shown(value: Option<&Value>) -> String {
    let Some(value) = value.filter(|value| !value.is_null()) else { return "-".to_owned() };
    if let Some(text) = value.as_str() {
        return text.replace('_', " ");
    }
    if let Some(object) = value.as_object() {
        let each = object.iter().map(|(key, inner)| format!("{key} {}", shown(Some(inner))));
        return each.collect::<Vec<_>>().join(", ");
    }
    if let Some(list) = value.as_array() {
        return list.iter().map(|inner| shown(Some(inner))).collect::<Vec<_>>().join(" to ");
    }
    value.as_f64().map_or_else(|| value.to_string(), number_text)
}

#[cfg(test)]
mod tests {
    use crate::claims::Claims;
    use crate::cost::Prices;
    use crate::page::{ClaimsError, Content, html};

    fn page(claims: &str) -> Result<String, ClaimsError> {
        html(&Content {
            run: "r".as_ref(),
            experiments: &[],
            figures: &[],
            results: &[],
            claims: Some(claims),
            prices: &Prices::built_in().unwrap(),
            stated_claims: &Claims { claims: Vec::new() },
        })
    }

    #[test]
    fn any_list_of_objects_is_a_table_and_the_rest_is_an_error() {
        let text = r#"{"claims": [
            {"interval": [1.91234, 2.3], "id": "T1", "verdict": "does_not_hold", "p": null},
            {"id": "T2", "verdict": "holds", "interval": {"low": 1.5}}]}"#;
        let table = page(text).unwrap();
        let heads = "<th scope=\"col\">id<th scope=\"col\">verdict";
        assert!(table.contains(heads), "{table}");
        assert!(table.contains("<td>does not hold<td>1.91 to 2.30<td>-"), "{table}");
        assert!(page("[]").unwrap().contains("no results for any"));
        assert!(page("{}").unwrap_err().to_string().contains("no list"));
        assert!(page("[1]").is_err() && page("nonsense").is_err());
    }

    #[test]
    fn what_is_left_open_is_one_line_with_what_decides_it() {
        let one =
            r#"{"id": "T1", "verdict": "undecided", "ratio": 2.0, "interval": null, "pairs": 1}"#;
        let none = r#"{"id": "T2", "verdict": "undecided", "ratio": null, "pairs": 0}"#;
        let near = r#"{"id": "T3", "verdict": "undecided", "outcome": "near_threshold"}"#;
        let text = page(&format!("[{one}, {one}, {none}, {near}]")).unwrap();
        let line = text.lines().find(|line| line.contains("This run")).unwrap();
        assert!(
            line.contains("3 undecided: 1 have no pair") && line.contains("2 rest on"),
            "{line}"
        );
        assert!(line.contains("distkv reproduce") && line.contains("--claim-repeats 8"), "{line}");
        assert!(text.contains("<td>2.00<td>too few pairs"), "{text}");
        assert!(text.contains("measured: 2.00 (one pair of trials)"), "{text}");
        let text = page(r#"[{"id": "T1", "verdict": "undecided", "more_seconds": 200}]"#).unwrap();
        assert!(text.contains("1 need more time") && text.contains("--budget 4m --out"), "{text}");
    }

    #[test]
    fn no_line_has_an_interval_that_contradicts_its_verdict() {
        let line = |rest: &str| {
            let row =
                r#""answer": "It takes {}", "ratio": 0.34, "pairs": 3, "threshold": "at most 0.4""#;
            super::read(Some(&format!("[{{{row}, {rest}}}]")), |_| None).unwrap().unwrap()[0].line()
        };
        assert_eq!(
            line(r#""verdict": "undecided", "interval": [0.338, 0.341], "corrected": null"#),
            "It takes 0.340 (3 pairs of trials). The prediction was at most 0.4, which is \
             undecided."
        );
        assert!(!line(r#""verdict": "holds", "corrected": [0.28, 0.41]"#).contains("interval"));
        assert!(line(r#""verdict": "holds", "corrected": [0.3, 0.39]"#).contains("0.300 to 0.390"));
    }

    #[test]
    fn claims_come_first_with_a_tally_and_checks_come_last() {
        let text = r#"[
            {"id": "C1", "claim": "harness", "verdict": "holds", "check": true},
            {"id": "T1", "claim": "a", "verdict": "reaches_its_bound", "ratio": 2.5, "pairs": 9,
             "corrected": [2.4, 2.6], "answer": "It is {} times as fast",
             "drifted": 2, "stolen": 3},
            {"id": "T2", "claim": "b", "verdict": "holds"}]"#;
        let text = page(text).unwrap();
        let tally = text.lines().find(|line| line.contains("class=\"tally\"")).unwrap();
        assert!(tally.contains("holds: 1<") && tally.contains("reaches its bound: 1<"), "{tally}");
        assert!(text.contains("<small>Predicted: a.</small> <span class=\"verdict"), "{text}");
        let details = "9 pairs; no steady state in 2 of 9 pairs; over 5 % of CPU time stolen in \
                       3 of 9 pairs";
        assert!(
            text.contains("It is 2.50 times as fast (95 % interval 2.40 to 2.60).")
                && text.contains(details)
        );
        let places = ["claim-T2", "environment", "cite", "claim-C1"];
        assert!(places.map(|id| text.find(&format!("id=\"{id}\"")).unwrap()).is_sorted());
    }
}
