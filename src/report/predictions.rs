//! The decided claims and checks of a run, as `claims.json` has them, and as readers get them: each
//! has held, has failed, or is undecided.

use crate::answer::Outcome;
use crate::caption::number_text;
use crate::claims_table::marked_pairs;
use crate::remarks::BEYOND_BOUND;
use crate::result::ResultError;
use crate::sentences::listed;
use crate::table::{Field, Table};
use distkv_experiment::effort::{Efforts, budget_text};
use serde::Deserialize;
use serde_json::Value;
use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;
use thiserror::Error;

/// `claims.json` cannot be shown.
#[derive(Debug, Error)]
#[error("claims.json: {0}; decide the claims anew or remove the file")]
pub struct ClaimsError(String);

/// A row of `claims.json`. Older programs have written fewer fields.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Prediction {
    pub id: String,
    pub experiment: String,
    /// True for a check of the harness.
    pub check: bool,
    #[serde(alias = "text", alias = "statement")]
    pub claim: String,
    pub threshold: String,
    /// The figure that shows it, if the row names one.
    pub figure: String,
    name: Option<String>,
    answer: Option<String>,
    store: Option<String>,
    verdict: Value,
    outcome: Option<Value>,
    ratio: Option<f64>,
    corrected: Option<[f64; 2]>,
    pairs: usize,
    drifted: usize,
    stolen: usize,
    why: Option<String>,
    beyond_bound: Option<usize>,
    simulated: bool,
    more_seconds: Option<u64>,
    aside: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Held,
    Failed,
    Undecided,
}

/// The text of a run's `claims.json`, if it has one.
pub(crate) fn text_of(run: &Path) -> Result<Option<String>, ResultError> {
    let path = run.join("claims.json");
    match std::fs::read_to_string(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        claims => claims.map(Some).map_err(|source| ResultError::Io { path, source }),
    }
}

/// Reads the claims that the run was asked: a list, or an object with one under `claims`.
pub(crate) fn read(text: Option<&str>) -> Result<Vec<Prediction>, ClaimsError> {
    let refused = |error: serde_json::Error| ClaimsError(error.to_string());
    let json: Value = serde_json::from_str(text.unwrap_or("[]")).map_err(refused)?;
    let list = json.get("claims").unwrap_or(&json);
    if !list.is_array() {
        return Err(ClaimsError("it holds no list of claims".to_owned()));
    }
    let mut all = Vec::<Prediction>::deserialize(list).map_err(refused)?;
    all.retain(|one| !one.aside);
    Ok(all)
}

impl Verdict {
    pub const fn word(self) -> &'static str {
        match self {
            Self::Held => "held",
            Self::Failed => "failed",
            Self::Undecided => "undecided",
        }
    }
}

impl From<Outcome> for Verdict {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Holds | Outcome::ReachesItsBound => Self::Held,
            Outcome::DoesNotHold => Self::Failed,
            Outcome::NearThreshold | Outcome::Undecided => Self::Undecided,
        }
    }
}

impl Prediction {
    pub fn verdict(&self) -> Verdict {
        let outcome = Outcome::deserialize(self.outcome.as_ref().unwrap_or(&self.verdict));
        outcome.map_or(Verdict::Undecided, Verdict::from)
    }

    /// Its name for people, or else its id.
    pub fn name(&self) -> &str {
        self.name.as_ref().unwrap_or(&self.id)
    }

    /// What was measured, as a sentence; None without a ratio.
    pub fn sentence(&self) -> Option<String> {
        let ratio = number_text(self.ratio?);
        let sentence = match &self.answer {
            Some(given) => given.replace("{}", &ratio),
            None => format!("The ratio of {} is {ratio}", self.name()),
        };
        let marks = self.marks().map(|mark| format!(" ({mark})"));
        Some(format!("{sentence}{}.", String::from_iter(marks)))
    }

    /// The interval that holds together with those of all claims, unless it seems to contradict the
    /// verdict. With a fixed number of pairs, Holm's test may decide what that interval leaves open.
    pub fn interval(&self) -> Option<String> {
        let [low, high] = self.corrected?;
        let threshold = self.threshold.rsplit(' ').next().and_then(|text| text.parse().ok());
        let is_open = self.verdict() == Verdict::Undecided;
        let fits = threshold.is_none_or(|threshold| (low..=high).contains(&threshold) == is_open);
        fits.then(|| format!("{} to {}", number_text(low), number_text(high)))
    }

    fn marks(&self) -> impl Iterator<Item = &str> {
        let beyond = self.beyond_bound.map(|_| BEYOND_BOUND);
        [self.store.as_deref(), beyond, self.simulated.then_some("simulated")].into_iter().flatten()
    }

    fn remarks(&self) -> String {
        let all = Vec::from_iter(self.marks().chain(self.why.as_deref())).join("; ");
        let all = all + &marked_pairs(self.pairs, self.drifted, self.stolen);
        all.trim_start_matches("; ").to_owned()
    }

    /// Its fields under [`BRIEF`].
    fn brief(&self) -> Vec<Field> {
        let [name, threshold, verdict] =
            [self.name(), &self.threshold, self.verdict().word()].map(Field::plain);
        let measured = self.ratio.map_or(Field::Empty, Field::Number);
        vec![name, threshold, measured, self.interval().map_or(Field::Empty, Field::Text), verdict]
    }
}

/// The table with all that is known of each.
pub(crate) fn table(all: &[&Prediction]) -> Table {
    let row = |one: &&Prediction| {
        let found = one
            .answer
            .as_ref()
            .zip(one.ratio)
            .map(|(form, ratio)| form.replace("{}", &number_text(ratio)));
        let words = Field::Text(found.unwrap_or_else(|| one.claim.clone()));
        [one.brief(), vec![Field::count(one.pairs), words, Field::Text(one.remarks())]].concat()
    };
    Table::for_people(
        BRIEF.into_iter().chain(["pairs", "in words", "remarks"]),
        all.iter().map(row),
    )
}

const BRIEF: [&str; 5] = ["prediction", "threshold", "measured", "95 % interval", "verdict"];

/// The table for a terminal.
pub(crate) fn brief_table(all: &[&Prediction]) -> Table {
    Table::for_people(BRIEF, all.iter().map(|one| one.brief()))
}

/// A line that counts the verdicts of the predictions, and one for the checks, as far as there are any.
pub(crate) fn tallies(all: &[Prediction]) -> Vec<String> {
    let tally = |(what, is_check): (&str, bool)| {
        let counts = [Verdict::Held, Verdict::Failed, Verdict::Undecided].map(|verdict| {
            let own = all.iter().filter(|one| one.check == is_check && one.verdict() == verdict);
            Some(own.count())
                .filter(|count| *count > 0)
                .map(|count| format!("{count} {}", verdict.word()))
        });
        let counts = Vec::from_iter(counts.into_iter().flatten());
        (!counts.is_empty()).then(|| format!("{what}: {}.", listed(&counts)))
    };
    [("Predictions", false), ("Checks of the harness", true)]
        .into_iter()
        .filter_map(tally)
        .collect()
}

/// True if more trials may decide some of them. Those near their threshold are known well enough.
pub(crate) fn need_trials(all: &[Prediction]) -> bool {
    let outcome =
        |one: &Prediction| Outcome::deserialize(one.outcome.as_ref().unwrap_or(&one.verdict)).ok();
    all.iter().any(|one| outcome(one) == Some(Outcome::Undecided))
}

/// The budget with which the undecided ones are expected to get their answers; None if none lacks only
/// time.
pub(crate) fn next_budget(all: &[Prediction], efforts: &Efforts) -> Option<String> {
    let more = all.iter().filter_map(|one| one.more_seconds).reduce(u64::saturating_add)?;
    let spent = efforts.spent(efforts.0.keys().map(String::as_str));
    Some(budget_text(spent.saturating_add(Duration::from_secs(more))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn five_outcomes_and_the_verdicts_of_older_files_are_three_words() {
        let text = r#"{"claims": [
            {"verdict": "holds"}, {"verdict": "holds", "outcome": "reaches_its_bound"},
            {"verdict": "does_not_hold", "interval": {"low": 1}},
            {"verdict": "undecided", "outcome": "near_threshold"}, {"verdict": "unheard of"},
            {"verdict": "holds", "aside": true}, {"verdict": "holds", "check": true}]}"#;
        let all = read(Some(text)).unwrap();
        let [held, failed, open] = [Verdict::Held, Verdict::Failed, Verdict::Undecided];
        let verdicts = Vec::from_iter(all.iter().map(Prediction::verdict));
        assert_eq!(verdicts, [held, held, failed, open, open, held]);
        assert!(
            !need_trials(&all)
                && need_trials(&read(Some(r#"[{"verdict": "undecided"}]"#)).unwrap())
        );
        assert!(["{}", "[1]", "nonsense"].iter().all(|text| read(Some(text)).is_err()));
    }

    #[test]
    fn no_interval_contradicts_its_verdict() {
        let interval = |verdict: &str, corrected: &str| {
            let row = format!(
                r#"[{{"threshold": "at most 0.4", "verdict": "{verdict}",
                "corrected": {corrected}}}]"#
            );
            read(Some(&row)).unwrap()[0].interval()
        };
        assert_eq!(interval("holds", "[0.3, 0.39]").unwrap(), "0.300 to 0.390");
        assert_eq!(interval("holds", "[0.28, 0.41]"), None);
        assert_eq!(interval("undecided", "[0.3, 0.39]"), None);
    }
}
