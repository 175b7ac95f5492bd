//! The verdicts of a run's folder: `claims.json`, `claims.md` and `checks.md`.

use super::{Definitions, FolderError, RunFolder};
use crate::claims::{Decided, markdown};
use crate::result::{TrialResult, write_atomically};
use serde::Serialize;

/// A row of `claims.json`.
#[derive(Serialize)]
struct Named<'a> {
    #[serde(flatten)]
    decided: &'a Decided,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a String>,
}

impl RunFolder<'_> {
    /// Decides the claims and writes the verdicts to the folder. Returns the tables of claims and of
    /// checks. Claims are about the parameters in the experiment files, so experiments with overrides
    /// do not count.
    pub fn decide(&self) -> Result<[String; 2], FolderError> {
        let Self { dir, defined: Definitions { claims, names, .. }, overrides, results, .. } = self;
        let is_as_written = |result: &&TrialResult| !overrides.is_of(&result.trial.experiment);
        let results: Vec<TrialResult> = results.iter().filter(is_as_written).cloned().collect();
        let was_run =
            |one: &Decided| results.iter().any(|result| result.trial.experiment == one.experiment);
        // Those that are left out are decided too, because the correction is for all claims.
        let (mut decided, left_out): (Vec<Decided>, Vec<Decided>) =
            claims.decide(&results).into_iter().partition(was_run);
        let rows = decided.iter().map(|decided| Named { decided, name: names.get(&decided.id) });
        let json = serde_json::to_string_pretty(&Vec::from_iter(rows));
        let json = json.map_err(|error| FolderError::Other(error.to_string()))? + "\n";
        write_atomically(&dir.join("claims.json"), json.as_bytes())?;
        for one in &mut decided {
            one.claim.extend(names.get(&one.id).map(|name| format!(" ({name})")));
        }
        let [claims, checks] = [false, true].map(|is_check| table(&decided, &left_out, is_check));
        write_atomically(&dir.join("claims.md"), claims.as_bytes())?;
        if !checks.is_empty() {
            write_atomically(&dir.join("checks.md"), checks.as_bytes())?;
        }
        Ok([claims, checks])
    }
}

/// The table of claims or of checks, with a line that says how many are left out.
fn table(decided: &[Decided], left_out: &[Decided], is_check: bool) -> String {
    let is_own = |one: &&Decided| one.check == is_check;
    let rows: Vec<&Decided> = decided.iter().filter(is_own).collect();
    let table = (!rows.is_empty()).then(|| markdown(rows));
    let count = left_out.iter().filter(is_own).count();
    let rest = format!("Left out, because this run has no results for them: {count}.\n");
    let rest = (count > 0).then_some(rest);
    table.into_iter().chain(rest).collect::<Vec<_>>().join("\n")
}
