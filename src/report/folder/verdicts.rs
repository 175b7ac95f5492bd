//! The verdicts of a run's folder: `claims.json`, `claims.md` and `checks.md`.

use super::{Definitions, FolderError, RunFolder};
use crate::analysis::predictions::{Prediction, claims_json, decide};
use crate::output::claims::{checks_md, claims_md};
use crate::points::PointTable;
use distkv_experiment::atomic_file::{ResultError, write_generated};
use distkv_experiment::language::Catalogue;
use std::io::ErrorKind;
use std::path::Path;

impl RunFolder<'_> {
    /// Decides the predictions, writes the verdicts to the directory of the run, and returns the
    /// tables of predictions and of sanity checks.
    ///
    /// Predictions refer to the parameters in the experiment files, so experiments that were run
    /// with overrides are ignored. An experiment whose file and predictions are gone keeps its
    /// stored verdicts, until another experiment decides predictions of the same names.
    pub fn decide(&self) -> Result<[String; 2], FolderError> {
        // Other runs are compared with these files.
        let _text = Catalogue::english().enter();
        let Definitions { experiments, claims, .. } = &self.definitions;
        let as_written =
            self.trials.iter().filter(|trial| !self.overrides.is_of(trial.experiment()));
        let mut predictions = decide(claims, &PointTable::new(as_written), &self.efforts);
        for experiment in experiments {
            let has_original =
                !experiment.is_undefined && !Path::new(&experiment.file).starts_with(self.dir);
            if has_original || claims.claims.iter().any(|claim| claim.experiment == experiment.id) {
                continue;
            }
            for stored in read_predictions(self.dir)? {
                let is_decided = predictions.iter().any(|decided| decided.name == stored.name);
                if stored.experiment == experiment.id && !is_decided {
                    predictions.push(stored);
                }
            }
        }

        let json = claims_json::write(&predictions)?;
        write_generated(&self.dir.join(claims_json::FILE_NAME), json.as_bytes())?;
        let claims_text = claims_md(&predictions, claims.prediction_count());
        write_generated(&self.dir.join("claims.md"), claims_text.as_bytes())?;
        let checks_text = checks_md(&predictions, claims.check_count());
        if !checks_text.is_empty() {
            write_generated(&self.dir.join("checks.md"), checks_text.as_bytes())?;
        }
        Ok([claims_text, checks_text])
    }
}

/// The predictions as a run's `claims.json` has them; none if it has no such file.
pub(super) fn read_predictions(run: &Path) -> Result<Vec<Prediction>, FolderError> {
    let path = run.join(claims_json::FILE_NAME);
    match distkv_store::system::text::read_data(&path) {
        Ok(text) => Ok(claims_json::read(&text)?),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        Err(source) => Err(ResultError::Io { path, source }.into()),
    }
}
