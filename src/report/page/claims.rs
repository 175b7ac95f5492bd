//! The verdicts on the page, from `claims.json`: a tally, the claims by question, the folded
//! checks.
//!
//! Any list of flat objects is accepted (or an object with such a list under `claims`), so that the
//! page does not depend on how a claim is decided. The columns of the table are the keys in
//! `FIRST`, then all other keys.

use super::escaped;
use super::story::Chapter;
use crate::caption::number_text;
use crate::claims::{TOO_FEW, Verdict};
use crate::claims_table::marked_pairs;
use serde_json::{Map, Value};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use thiserror::Error;

/// `claims.json` cannot be shown.
#[derive(Debug, Error)]
#[error("claims.json: {0}; decide the claims anew or remove the file")]
pub struct ClaimsError(String);

/// Keys of the first columns in the table of claims.
const FIRST: [&str; 11] = [
    "id",
    "claim",
    "text",
    "statement",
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

    fn verdict(&self) -> &str {
        self.text(&["verdict"])
    }

    /// The link `T1 holds` to the entry of the claim in the list.
    pub fn link(&self) -> String {
        let (id, verdict) = (escaped(self.text(&["id"])), escaped(self.verdict()));
        format!("<a href=\"#claim-{id}\">{id} {}</a>", verdict.replace('_', " "))
    }

    fn item(&self) -> String {
        let id = escaped(self.text(&["id"]));
        let claim = escaped(self.text(&["claim", "text", "statement"]));
        let figure = self.figure.map(escaped).map_or_else(String::new, |figure| {
            format!(" <a href=\"#{figure}\">Figure {figure}</a>")
        });
        format!(
            "<li id=\"claim-{id}\" tabindex=\"-1\">{} <strong>{id}</strong> {claim}. \
             <small>{}</small>{figure}</li>\n",
            badge(self.verdict(), ""),
            escaped(&self.measured()),
        )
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

/// A verdict with its own sign, so that colour is never the only cue.
fn badge(verdict: &str, count: &str) -> String {
    let sign = match verdict_named(verdict) {
        Some(Verdict::Holds) => "\u{2713}",
        Some(Verdict::ReachesItsBound) => "\u{21e5}",
        Some(Verdict::DoesNotHold) => "\u{2717}",
        Some(Verdict::Undecided) => "?",
        None => "",
    };
    let (class, word) = (escaped(verdict), escaped(&verdict.replace('_', " ")));
    format!("<span class=\"verdict {class}\">{sign} {word}{count}</span>")
}

/// A badge for each verdict, with the number of claims that have it. Unknown verdicts come last.
fn tally(claims: &[&ShownClaim<'_>]) -> String {
    let mut verdicts: Vec<&str> = claims.iter().map(|claim| claim.verdict()).collect();
    verdicts.sort_unstable_by_key(|name| {
        let known = verdict_named(name);
        (known.is_none(), known, *name)
    });
    let equal = verdicts.chunk_by(|one, other| one == other);
    let counted = equal.map(|equal| badge(equal[0], &format!(": {}", equal.len())));
    counted.collect::<Vec<_>>().join(" ")
}

/// `more` is the command that adds trials, so that more claims are decided.
pub(super) fn section(
    verdicts: Option<&[ShownClaim<'_>]>,
    chapters: &[Chapter<'_>],
    more: &str,
) -> String {
    let Some(verdicts) = verdicts else {
        return "<p>No claims were decided for this run (there is no claims.json).</p>".into();
    };
    let (checks, claims): (Vec<_>, Vec<_>) = verdicts.iter().partition(|one| one.is_check());
    let mut text = match claims.is_empty() {
        true => "<p>This run has no results for any claim.</p>\n".to_owned(),
        false => format!("<p class=\"tally\">{}</p>\n", tally(&claims)),
    };
    if verdicts.is_empty() {
        return text;
    }
    let place = |one: &ShownClaim<'_>| {
        let experiment = one.text(&["experiment"]);
        chapters.iter().position(|chapter| chapter.has(experiment)).unwrap_or(chapters.len())
    };
    for index in 0..=chapters.len() {
        let own = claims.iter().filter(|one| place(one) == index);
        let items: String = own.map(|one| one.item()).collect();
        if !items.is_empty() {
            let question = chapters.get(index).map_or("Others", |chapter| chapter.question);
            let _ = writeln!(text, "<h3>{question}</h3>\n<ul class=\"verdicts\">\n{items}</ul>");
        }
    }
    let is_open = |one: &&ShownClaim<'_>| verdict_named(one.verdict()) == Some(Verdict::Undecided);
    let open: Vec<&Row> = verdicts.iter().filter(is_open).map(row).collect();
    if !open.is_empty() {
        let _ = writeln!(text, "<p>{}</p>", undecided(&open, more));
    }
    if !checks.is_empty() {
        let items: String = checks.iter().map(|one| one.item()).collect();
        let _ = writeln!(
            text,
            "<details><summary>{} checks of the harness. {}</summary>\n<ul class=\"verdicts\">\n\
             {items}</ul></details>",
            checks.len(),
            tally(&checks)
        );
    }
    let rows: Vec<&Row> = verdicts.iter().map(row).collect();
    let _ =
        writeln!(text, "<details><summary>All their numbers</summary>{}</details>", table(&rows));
    text
}

fn row<'a>(claim: &'a ShownClaim<'_>) -> &'a Row {
    &claim.row
}

/// The number of undecided claims by reason, and the command that adds trials.
fn undecided(open: &[&Row], more: &str) -> String {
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
    format!(
        "This run leaves {} undecided: {}. More trials decide most: <code>{}</code>",
        open.len(),
        reasons.join("; "),
        escaped(more)
    )
}

fn table(rows: &[&Row]) -> String {
    let keys: BTreeSet<&str> = rows.iter().flat_map(|row| row.keys().map(String::as_str)).collect();
    let first = FIRST.iter().copied().filter(|key| keys.contains(key));
    let others = keys.iter().copied().filter(|key| !FIRST.contains(key));
    let columns: Vec<&str> = first.chain(others).collect();
    let mut text = "<div class=\"scroll claims\"><table><thead><tr>".to_owned();
    for column in &columns {
        let _ = write!(text, "<th scope=\"col\">{}</th>", escaped(&column.replace('_', " ")));
    }
    text.push_str("</tr></thead><tbody>\n");
    for row in rows {
        let is_measured = row.get("ratio").is_some_and(Value::is_number);
        let cell = |key: &&str| match row.get(*key) {
            Some(Value::Null) if is_measured && ["interval", "corrected"].contains(key) => {
                format!("<td>{TOO_FEW}</td>")
            }
            value => format!("<td>{}</td>", escaped(&shown(value))),
        };
        let _ = writeln!(text, "<tr>{}</tr>", columns.iter().map(cell).collect::<String>());
    }
    text + "</tbody></table></div>"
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
        Ok(section(verdicts.as_deref(), &[], more))
    }

    #[test]
    fn any_list_of_objects_is_a_table_and_the_rest_is_an_error() {
        let text = r#"{"claims": [
            {"interval": [1.91234, 2.3], "id": "T1", "verdict": "does_not_hold", "p": null},
            {"id": "T2", "verdict": "holds", "interval": {"low": 1.5}}]}"#;
        let table = shown_of(Some(text), "").unwrap();
        let heads = "<th scope=\"col\">id</th><th scope=\"col\">verdict</th>";
        assert!(table.contains(heads), "{table}");
        assert!(table.contains("<td>does not hold</td><td>1.91 to 2.30</td><td>-</td>"), "{table}");
        assert!(shown_of(None, "").unwrap().contains("no claims.json"));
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
        assert!(text.contains("<td>2.00</td><td>too few pairs</td>"), "{text}");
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
