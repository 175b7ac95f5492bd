//! The verdicts on the page, from `claims.json`: a tally, the claims by question, the folded
//! checks.
//!
//! Any list of flat objects is accepted (or an object with such a list under `claims`), so that the
//! page does not depend on how a claim is decided. The columns of the table are the keys in
//! `FIRST`, then all other keys.

use super::Grid;
use super::story::Chapter;
use crate::caption::number_text;
use crate::claims::{TOO_FEW, Verdict};
use crate::claims_table::marked_pairs;
use askama::Template;
use serde_json::{Map, Value};
use std::collections::BTreeSet;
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

/// A decided claim or check, with the id of the figure that shows it.
pub(super) struct ShownClaim<'a> {
    pub row: Row,
    pub figure: Option<&'a str>,
}

/// Reads all claims; None without a `claims.json`.
pub(super) fn read<'a>(
    text: Option<&str>,
    figure_of: impl Fn(&Row) -> Option<&'a str>,
) -> Result<Option<Vec<ShownClaim<'a>>>, ClaimsError> {
    let Some(text) = text else { return Ok(None) };
    let json: Value = serde_json::from_str(text).map_err(|error| ClaimsError(error.to_string()))?;
    let list = json.get("claims").unwrap_or(&json);
    let list = list.as_array().ok_or_else(|| ClaimsError("it holds no list of claims".into()))?;
    let claim = |value: &Value| -> Result<ShownClaim<'a>, ClaimsError> {
        let row = value.as_object().ok_or_else(|| ClaimsError("a claim is no object".into()))?;
        Ok(ShownClaim { row: row.clone(), figure: figure_of(row) })
    };
    list.iter().map(claim).collect::<Result<_, _>>().map(Some)
}

impl ShownClaim<'_> {
    fn text(&self, keys: &[&str]) -> &str {
        keys.iter().find_map(|key| self.row.get(*key)?.as_str()).unwrap_or_default()
    }

    /// True for a check of the harness, which is no claim of the thesis.
    fn is_check(&self) -> bool {
        self.row.get("check").and_then(Value::as_bool) == Some(true)
    }

    pub fn verdict(&self) -> &str {
        self.text(&["verdict"])
    }

    pub fn id(&self) -> &str {
        self.text(&["id"])
    }

    fn words(&self) -> &str {
        self.text(&["claim", "text", "statement"])
    }

    /// The measured ratio with its interval and threshold, or the reason why there is none.
    fn measured(&self) -> String {
        let number = self.row.get("ratio").and_then(Value::as_f64);
        let why = self.row.get("why").and_then(Value::as_str).unwrap_or_default();
        let Some(number) = number else {
            return if why.is_empty() { String::new() } else { format!("{why}.") };
        };
        let mut ends = ["corrected", "interval"].into_iter().filter_map(|key| self.row.get(key));
        let ends = ends.find(|ends| !ends.is_null());
        let ends = ends.map_or_else(String::new, |ends| format!(" ({})", shown(Some(ends))));
        let is_simulated = self.row.get("simulated").and_then(Value::as_bool) == Some(true);
        let how = if is_simulated { "Simulated" } else { "Measured" };
        let threshold = self.text(&["threshold"]);
        let claimed = if threshold.is_empty() { "" } else { ", claimed: " };
        let why = if why.is_empty() { String::new() } else { format!("; {why}") };
        let count = |key: &str| usize::try_from(self.row.get(key)?.as_u64()?).ok();
        let [pairs, drifted, stolen] =
            ["pairs", "drifted", "stolen"].map(|key| count(key).unwrap_or(0));
        let marked = marked_pairs(pairs, drifted, stolen);
        format!("{how}: {}{ends}{claimed}{threshold}{why}{marked}.", number_text(number))
    }
}

/// The verdict with this name in `claims.json`; None if this program gives no such verdict.
fn verdict_named(name: &str) -> Option<Verdict> {
    serde_json::from_value(name.into()).ok()
}

/// The sign of a verdict, so that colour is never the only cue.
fn sign(verdict: &str) -> &'static str {
    match verdict_named(verdict) {
        Some(Verdict::Holds) => "\u{2713}",
        Some(Verdict::ReachesItsBound) => "\u{21e5}",
        Some(Verdict::DoesNotHold) => "\u{2717}",
        Some(Verdict::Undecided) => "?",
        None => "",
    }
}

/// Each verdict with the number of claims that have it. Unknown verdicts come last.
fn counted<'a>(claims: &[&'a ShownClaim<'_>]) -> Vec<(&'a str, String)> {
    let mut verdicts: Vec<&str> = claims.iter().map(|claim| claim.verdict()).collect();
    verdicts.sort_unstable_by_key(|name| {
        let known = verdict_named(name);
        (known.is_none(), known, *name)
    });
    let equal = verdicts.chunk_by(|one, other| one == other);
    equal.map(|equal| (equal[0], format!(": {}", equal.len()))).collect()
}

/// The section of the verdicts.
#[derive(Template)]
#[template(path = "claims.html")]
pub(super) struct Verdicts<'a> {
    claims: Vec<&'a ShownClaim<'a>>,
    by_question: Vec<(&'a str, Vec<&'a ShownClaim<'a>>)>,
    checks: Vec<&'a ShownClaim<'a>>,
    undecided: Option<String>,
    /// The command that adds trials, so that more claims are decided.
    more: String,
    numbers: Grid,
}

impl<'a> Verdicts<'a> {
    pub fn of(all: &'a [ShownClaim<'a>], chapters: &[Chapter<'a>], more: String) -> Self {
        let (checks, mut claims): (Vec<_>, Vec<_>) = all.iter().partition(|one| one.is_check());
        let place = |one: &ShownClaim<'_>| {
            let experiment = one.text(&["experiment"]);
            chapters.iter().position(|chapter| chapter.has(experiment)).unwrap_or(chapters.len())
        };
        claims.sort_by_key(|one| place(one));
        let question = |one| chapters.get(place(one)).map_or("Others", |chapter| chapter.question);
        let together = claims.chunk_by(|one, other| place(one) == place(other));
        let by_question = together.map(|own| (question(own[0]), own.to_vec())).collect();
        let open =
            all.iter().filter(|one| verdict_named(one.verdict()) == Some(Verdict::Undecided));
        let open: Vec<&Row> = open.map(|one| &one.row).collect();
        let undecided = (!open.is_empty()).then(|| undecided(&open));
        Self { claims, by_question, checks, undecided, more, numbers: table(all) }
    }
}

/// The number of undecided claims by reason.
fn undecided(open: &[&Row]) -> String {
    let with = |pairs: u64| {
        open.iter().filter(|row| row.get("pairs").and_then(Value::as_u64) == Some(pairs)).count()
    };
    let (absent, single) = (with(0), with(1));
    let mut reasons = Vec::new();
    if single > 0 {
        reasons.push(format!("{single} rest on single trials, which decide nothing"));
    }
    if absent > 0 {
        reasons.push(format!("{absent} are of points that only --profile paper may have"));
    }
    let close = open.len() - single - absent;
    if close > 0 {
        reasons.push(format!("{close} are too close to their threshold for so few trials"));
    }
    format!("This run leaves {} undecided: {}.", open.len(), reasons.join("; "))
}

fn table(all: &[ShownClaim<'_>]) -> Grid {
    let keys: BTreeSet<&str> =
        all.iter().flat_map(|one| one.row.keys()).map(|key| &**key).collect();
    let first = FIRST.iter().copied().filter(|key| keys.contains(key));
    let others = keys.iter().copied().filter(|key| !FIRST.contains(key));
    let columns: Vec<&str> = first.chain(others).collect();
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
    use super::*;

    fn shown_of(text: Option<&str>, more: &str) -> Result<String, ClaimsError> {
        let verdicts = read(text, |row| row.contains_key("p").then_some("e1-figure"))?;
        Ok(Verdicts::of(&verdicts.unwrap(), &[], more.to_owned()).to_string())
    }

    #[test]
    fn any_list_of_objects_is_a_table_and_the_rest_is_an_error() {
        let text = r#"{"claims": [
            {"interval": [1.91234, 2.3], "id": "T1", "verdict": "does_not_hold", "p": null},
            {"id": "T2", "verdict": "holds", "interval": {"low": 1.5}}]}"#;
        let table = shown_of(Some(text), "").unwrap();
        let heads = "<th scope=\"col\">id<th scope=\"col\">verdict";
        assert!(table.contains(heads), "{table}");
        assert!(table.contains("<td>does not hold<td>1.91 to 2.30<td>-"), "{table}");
        assert!(read(None, |_| None).unwrap().is_none());
        assert!(shown_of(Some("[]"), "").unwrap().contains("no results for any"));
        assert!(shown_of(Some("{}"), "").unwrap_err().to_string().contains("no list"));
        assert!(shown_of(Some("[1]"), "").is_err() && shown_of(Some("nonsense"), "").is_err());
    }

    #[test]
    fn what_single_trials_leave_open_is_one_line_with_what_decides_it() {
        let one =
            r#"{"id": "T1", "verdict": "undecided", "ratio": 2.0, "interval": null, "pairs": 1}"#;
        let none = r#"{"id": "T2", "verdict": "undecided", "ratio": null, "pairs": 0}"#;
        let text = shown_of(Some(&format!("[{one}, {one}, {none}]")), "reproduce <x>").unwrap();
        let line = text.lines().find(|line| line.contains("This run")).unwrap();
        assert!(line.contains("leaves 3 undecided: 2 rest on single trials"), "{line}");
        assert!(line.contains("1 are of points") && line.contains("reproduce &lt;x&gt;"), "{line}");
        assert!(text.contains("<td>2.00<td>too few pairs"), "{text}");
    }

    #[test]
    fn claims_come_first_with_a_tally_and_checks_are_folded_below() {
        let text = r#"[
            {"id": "C1", "claim": "harness", "verdict": "holds", "check": true},
            {"id": "T1", "claim": "a", "verdict": "reaches_its_bound", "ratio": 2.5, "p": 1,
             "corrected": [2.4, 2.6], "threshold": "at least 2", "pairs": 9, "drifted": 2,
             "stolen": 3},
            {"id": "T2", "claim": "b", "verdict": "holds"}]"#;
        let text = shown_of(Some(text), "").unwrap();
        let tally = text.lines().next().unwrap();
        assert!(tally.contains("holds: 1<") && tally.contains("reaches its bound: 1<"), "{tally}");
        let measured = "Measured: 2.50 (2.40 to 2.60), claimed: at least 2; no steady state in 2 \
                        of 9 pairs; over 5 % of CPU time stolen in 3 of 9 pairs.";
        assert!(text.contains(measured), "{text}");
        assert!(text.contains("<a href=\"#e1-figure\">Figure e1-figure</a>"), "{text}");
        let folded = text.find("<details><summary>1 checks of the harness").unwrap();
        assert!(text.find("id=\"claim-T2\"").unwrap() < folded);
        assert!(text.find("id=\"claim-C1\"").unwrap() > folded);
    }
}
