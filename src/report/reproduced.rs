//! Tells for each claim of one run whether another run has reproduced it.
//!
//! Claims are ratios within a run, so they carry over to other machines far better than the absolute
//! numbers that [`crate::compare`] looks at.

use crate::answer::outcome_of;
use crate::baseline::ParameterValues;
use crate::claims::{Decided, Verdict};
use crate::folder::{FolderError, RunFolder};
use crate::paired::PAIRS_MIN;
use crate::predictions;
use crate::result::TrialResult;
use crate::sentences::listed;
use crate::table::{Field, Table};
use distkv_store::system::quoting::{one_line, shell_word};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// What the second run says about a claim of the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Agreement {
    /// The ratios are within the tolerance, and the verdicts do not contradict each other.
    Reproduced,
    /// The intervals show that the ratios differ by more than the tolerance.
    NotReproduced,
    /// There are too few pairs to tell a difference from noise.
    Undecided,
    /// The second run has no ratio for the claim.
    NotMeasured,
}

/// A claim as two runs have measured it.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Reproduction {
    /// The name of the claim, or its id if it has none.
    pub name: String,
    /// Whether the runs agree.
    pub agreement: Agreement,
    /// The share by which the larger ratio may exceed the smaller one.
    pub tolerance: f64,
    /// The claim in the first run.
    pub first: Decided,
    /// The claim in the second run.
    pub second: Option<Decided>,
    /// What differs between the set-ups of the two runs, such as `links: egress, then duplex`.
    pub differences: Vec<String>,
    /// The names of what differs.
    #[serde(skip)]
    differing: BTreeSet<String>,
}

#[derive(Deserialize)]
struct NamedClaim {
    #[serde(flatten)]
    decided: Decided,
    name: Option<String>,
}

/// Judges every claim that the run in the folder `first` has measured. Checks are left out.
pub fn claims(
    first: &Path,
    second: &Path,
    tolerance: f64,
) -> Result<Vec<Reproduction>, FolderError> {
    let set_ups = [first, second].map(set_ups);
    let (first, second) = (read(first)?, read(second)?);
    let judge = |NamedClaim { decided: first, name }: NamedClaim| {
        let is_same = |other: &&Decided| {
            (&other.id, &other.experiment, &other.threshold, other.simulated)
                == (&first.id, &first.experiment, &first.threshold, first.simulated)
        };
        let second = second.iter().map(|one| &one.decided).find(is_same).cloned();
        let agreement = agreement(&first, second.as_ref(), tolerance);
        let [one, other] = set_ups.each_ref().map(|all| all.get(&first.id).into_iter().flatten());
        let all = BTreeSet::from_iter(one.zip(other).flat_map(differences));
        let (differing, differences) = all.into_iter().unzip();
        Reproduction {
            name: name.unwrap_or(first.id.clone()),
            agreement,
            tolerance,
            first,
            second,
            differences,
            differing,
        }
    };
    let is_claim = |one: &NamedClaim| !one.decided.check && one.decided.ratio.is_some();
    Ok(first.into_iter().filter(is_claim).map(judge).collect())
}

/// For each claim, the parameters and the machine of its points. A folder may have only verdicts.
fn set_ups(run: &Path) -> BTreeMap<String, Vec<ParameterValues>> {
    let Ok(folder) = RunFolder::read(run, None, |_| true, &|_| ()) else { return BTreeMap::new() };
    let set_up = |result: &&TrialResult| {
        let (mut all, machine) = (result.trial.parameters().by_name(), &result.provenance);
        all.retain(|key, _| !["seed", "costs"].contains(&key.as_str()));
        all.insert("processor".to_owned(), machine.cpu_model.as_str().into());
        all.insert("cores".to_owned(), machine.cores.into());
        all.insert("file system".to_owned(), machine.file_system.as_str().into());
        all
    };
    folder
        .points_of_claims()
        .map(|(id, points)| (id, points.iter().map(set_up).collect()))
        .collect()
}

/// The name of each thing that differs, and a text with both its values.
fn differences<'a>(
    (one, other): (&'a ParameterValues, &'a ParameterValues),
) -> impl Iterator<Item = (String, String)> {
    let differing = one.iter().filter(|(key, value)| other[*key] != **value);
    differing.map(|(key, value)| {
        (key.clone(), format!("{key}: {value}, then {}", other[key]).replace('"', ""))
    })
}

fn read(run: &Path) -> Result<Vec<NamedClaim>, FolderError> {
    let path = run.join("claims.json");
    let read = std::fs::read_to_string(&path).and_then(|text| Ok(serde_json::from_str(&text)?));
    read.map_err(|error| {
        FolderError::Other(format!(
            "{}: {error}; give the folder of a run, or write this file with: distkv claims \
             --results {}",
            path.display(),
            shell_word(run.display())
        ))
    })
}

fn agreement(first: &Decided, second: Option<&Decided>, tolerance: f64) -> Agreement {
    let change = second.and_then(|second| Some(second.ratio? / first.ratio?));
    let Some((second, change)) = second.zip(change) else { return Agreement::NotMeasured };
    let holds = |one: &Decided| {
        (one.verdict != Verdict::Undecided).then_some(one.verdict != Verdict::DoesNotHold)
    };
    let is_opposite = holds(first).zip(holds(second)).is_some_and(|(one, other)| one != other);
    let is_close = change.ln().abs() <= tolerance.ln_1p();
    let intervals = first.interval.zip(second.interval);
    // The interval of the change follows from those of two independent ratios.
    let half_width = intervals
        .map(|(one, other)| (one[1] / one[0]).ln().hypot((other[1] / other[0]).ln()) / 2.0);
    if half_width.is_some_and(|half_width| change.ln().abs() - half_width > tolerance.ln_1p()) {
        Agreement::NotReproduced
    } else if is_close && !is_opposite && first.pairs.min(second.pairs) >= PAIRS_MIN {
        Agreement::Reproduced
    } else {
        Agreement::Undecided
    }
}

impl Agreement {
    const fn words(self) -> &'static str {
        match self {
            Self::Reproduced => "reproduced",
            Self::NotReproduced => "NOT reproduced",
            Self::Undecided => "undecided",
            Self::NotMeasured => "not measured",
        }
    }
}

/// Returns a table for the terminal, which ends with the tolerance and a tally.
pub fn table(rows: &[Reproduction]) -> String {
    let side = |decided: Option<&Decided>| {
        let verdict = |one: &Decided| predictions::Verdict::from(outcome_of(one.verdict)).word();
        let ratio = decided.and_then(|one| one.ratio).map_or(Field::Empty, Field::Number);
        [ratio, decided.map_or(Field::Empty, |one| Field::plain(verdict(one)))]
    };
    let fields = |row: &Reproduction| {
        let claim = Field::Text(format!("{} ({})", row.name, row.first.threshold));
        let rest = [Field::plain(row.agreement.words()), claim];
        [side(Some(&row.first)), side(row.second.as_ref()), rest].concat()
    };
    let headings = ["first", "verdict", "second", "verdict", "result", "claim"];
    let mut text = Table::for_people(headings, rows.iter().map(fields)).plain();
    let keys = BTreeSet::from_iter(rows.iter().flat_map(|row| &row.differing));
    if !keys.is_empty() {
        let keys = listed(&Vec::from_iter(keys));
        text += &one_line(&format!("The set-ups differ in {keys}; --json has the values."));
        text += "\n";
    }
    let mut all = Vec::from_iter(rows.iter().map(|row| row.agreement));
    all.sort_unstable();
    let counts =
        all.chunk_by(Agreement::eq).map(|equal| format!("{} {}", equal.len(), equal[0].words()));
    let percent = rows.first().map_or(0.0, |row| (row.tolerance * 1e3).round() / 10.0);
    text + &format!("With a tolerance of {percent} %: {}.\n", Vec::from_iter(counts).join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn run(changes: &Value) -> tempfile::TempDir {
        let mut row = json!({
            "id": "T1", "claim": "c", "source": "s", "experiment": "E1", "verdict": "holds",
            "ratio": 2.1, "interval": [2.05, 2.15], "threshold": "at least 2", "pairs": 6,
            "simulated": false,
        });
        row.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("claims.json"), json!([row]).to_string()).unwrap();
        dir
    }

    #[test]
    fn a_claim_is_reproduced_by_a_close_ratio_without_the_opposite_verdict() {
        let first = run(&json!({}));
        for (second, expected) in [
            (json!({ "ratio": 2.4, "interval": [2.3, 2.5] }), Agreement::Reproduced),
            (json!({ "ratio": 2.0, "verdict": "undecided" }), Agreement::Reproduced),
            (json!({ "ratio": 2.5, "interval": [2.4, 2.6] }), Agreement::Undecided),
            (json!({ "ratio": 2.6, "interval": [2.5, 2.7] }), Agreement::NotReproduced),
            (json!({ "ratio": 1.95, "verdict": "does_not_hold" }), Agreement::Undecided),
            (json!({ "ratio": 2.5, "interval": [2.1, 3.0] }), Agreement::Undecided),
            (json!({ "pairs": 1, "interval": null }), Agreement::Undecided),
            (json!({ "ratio": null }), Agreement::NotMeasured),
            (json!({ "simulated": true }), Agreement::NotMeasured),
            (json!({ "threshold": "at least 1" }), Agreement::NotMeasured),
        ] {
            let rows = claims(first.path(), run(&second).path(), 0.15).unwrap();
            assert_eq!(rows[0].agreement, expected, "{second}");
            assert!(table(&rows).ends_with(&format!("15 %: 1 {}.\n", expected.words())));
        }
        let check = run(&json!({ "check": true }));
        assert!(claims(check.path(), check.path(), 0.15).unwrap().is_empty());
    }
}
