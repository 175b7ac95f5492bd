//! The file `run.json` of a results directory: the options of its trials, and the progress of the
//! run.

use distkv_experiment::atomic_file::{ResultError, read_json_or_default, write_generated};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// An option of `distkv reproduce` with its value.
pub type Given = (String, String);

/// The option that gives the least number of repeats for predictions.
pub const CLAIM_REPEATS: &str = "--claim-repeats";

/// The state of a run that its results do not contain.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunState {
    /// The options with which the trials were run, by experiment.
    #[serde(default)]
    pub options: BTreeMap<String, Vec<Given>>,
    /// The progress of the run, or `None` once all trials have results.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unfinished: Option<Unfinished>,
}

/// Progress of an unfinished run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unfinished {
    /// Number of trials with a result.
    pub done: usize,
    /// Total number of planned trials.
    pub planned: usize,
    /// True if the run was stopped early, and false while it is in progress.
    pub stopped: bool,
    /// The ids of the experiments in the run. Empty in files from older versions.
    #[serde(default)]
    pub experiments: BTreeSet<String>,
}

impl RunState {
    /// Reads `run.json` from the directory `run`. Returns an empty state if the file is missing, as
    /// it is in results from older versions.
    pub fn read(run: &Path) -> Result<Self, ResultError> {
        read_json_or_default(&run.join(FILE))
    }

    /// Writes `run.json` to the directory `run`.
    pub fn write(&self, run: &Path) -> Result<(), ResultError> {
        let text = serde_json::json!(self).to_string() + "\n";
        write_generated(&run.join(FILE), text.as_bytes())
    }

    /// The value of an option that `experiment` was run with.
    pub(crate) fn option(&self, experiment: &str, name: &str) -> Option<&str> {
        option_value(self.options.get(experiment)?, name)
    }

    /// True if more trials of this experiment are to come.
    pub(super) fn is_in_progress(&self, experiment: &str) -> bool {
        let ids = self.unfinished.as_ref().map(|unfinished| &unfinished.experiments);
        ids.is_some_and(|ids| ids.is_empty() || ids.contains(experiment))
    }
}

/// The first value of the option `name`.
pub fn option_value<'a>(options: &'a [Given], name: &str) -> Option<&'a str> {
    option_values(options, name).into_iter().next()
}

/// All values of the option `name`.
pub fn option_values<'a>(options: &'a [Given], name: &str) -> Vec<&'a str> {
    options.iter().filter(|(key, _)| key == name).map(|(_, value)| value.as_str()).collect()
}

const FILE: &str = "run.json";
