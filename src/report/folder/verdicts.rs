//! The verdicts of a run's folder: `claims.json`, `claims.md` and `checks.md`.

use super::{Definitions, FolderError, RunFolder};
use crate::answer::Answer;
use crate::claims_table;
use crate::remarks::BEYOND_BOUND;
use crate::result::{TrialResult, write_atomically};

impl RunFolder<'_> {
    /// Decides the claims and writes the verdicts to the folder. Returns the tables of claims and of
    /// checks. Claims are about the parameters in the experiment files, so experiments with overrides
    /// do not count.
    pub fn decide(&self) -> Result<[String; 2], FolderError> {
        let Self { dir, defined: Definitions { claims, wordings, .. }, overrides, .. } = self;
        let is_as_written = |result: &&TrialResult| !overrides.is_of(&result.trial.experiment);
        let results: Vec<TrialResult> =
            self.results.iter().filter(is_as_written).cloned().collect();
        let was_run = |one: &Answer| {
            results.iter().any(|result| result.trial.experiment == one.decided.experiment)
        };
        let answers = claims.answer(&results, &self.efforts, wordings).into_iter().flatten();
        let mut answers: Vec<Answer> = answers.filter(was_run).collect();
        let json = serde_json::to_string_pretty(&answers);
        let json = json.map_err(|error| FolderError::Other(error.to_string()))? + "\n";
        write_atomically(&dir.join("claims.json"), json.as_bytes())?;
        let aside = Vec::from_iter(answers.extract_if(.., |answer| answer.is_aside));
        for Answer { decided, name, store, beyond_bound, .. } in &mut answers {
            decided.claim.extend(beyond_bound.map(|_| format!("; {BEYOND_BOUND}")));
            decided.claim.extend(store.iter().map(|store| format!("; {store}")));
            decided.claim.extend(name.iter().map(|name| format!(" ({name})")));
        }
        let [claims, checks] = [false, true].map(|is_check| {
            let stated = claims.claims.iter().filter(|claim| claim.check == is_check).count();
            let own = aside.iter().filter(|one| one.decided.check == is_check);
            let names =
                Vec::from_iter(own.map(|one| one.name.as_ref().unwrap_or(&one.decided.id).clone()));
            table(
                &Vec::from_iter(answers.iter().filter(|answer| answer.decided.check == is_check)),
                stated - names.len(),
            ) + &names
                .into_iter()
                .reduce(|all, one| all + ", " + &one)
                .map_or_else(String::new, |names| {
                    format!("\nThe profile does not ask these, but --only does: {names}.\n")
                })
        });
        write_atomically(&dir.join("claims.md"), claims.as_bytes())?;
        if !checks.is_empty() {
            write_atomically(&dir.join("checks.md"), checks.as_bytes())?;
        }
        Ok([claims, checks])
    }

    /// The id of each claim, with a trial of each of its points.
    pub(crate) fn points_of_claims(&self) -> impl Iterator<Item = (String, Vec<&TrialResult>)> {
        let claims = &self.defined.claims;
        let all = claims.claims.iter().zip(claims.find(&self.results));
        let whole = all.filter(|(claim, found)| found.points.len() == claim.sides().len());
        whole.map(|(claim, found)| (claim.id.clone(), found.points))
    }
}

/// The table of claims or of checks, with a line that says how many of those `stated` are left out.
fn table(answers: &[&Answer], stated: usize) -> String {
    let rows = answers.iter().map(|one| (&one.decided, one.outcome));
    let table = (!answers.is_empty()).then(|| claims_table::table(rows));
    let count = stated - answers.len();
    let rest = format!("Left out, because this run has no results for them: {count}.\n");
    let rest = (count > 0).then_some(rest);
    table.into_iter().chain(rest).collect::<Vec<_>>().join("\n")
}
