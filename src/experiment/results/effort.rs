//! The file `effort.json` of a run: the time spent on each experiment, and the precision and
//! figures that were requested for it.

use super::atomic_file::{ResultError, read_json_or_default, write_generated};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

/// The time that the runs in one results directory have spent on an experiment, and what they
/// requested of it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Effort {
    /// The time that the trials took, in seconds. It counts against the time budget.
    pub seconds: f64,
    /// The time that the trials were expected to take, in seconds.
    pub expected_seconds: f64,
    /// The requested precision as a fraction, if the runner has ever chosen the number of
    /// repetitions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub precision: Option<f64>,
    /// The ids of the figures to draw, or `None` for all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub figures: Option<Vec<String>>,
    /// The names or ids of the predictions to test, or `None` for all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub claims: Option<Vec<String>>,
}

impl Effort {
    /// Scales the estimate `expected` by the ratio of actual to expected time so far.
    pub fn forecast(&self, expected: Duration) -> Duration {
        let pace = self.seconds / self.expected_seconds;
        if pace.is_normal() { expected.mul_f64(pace.clamp(0.01, 100.0)) } else { expected }
    }
}

/// The efforts of a results directory, by experiment id.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Efforts(pub BTreeMap<String, Effort>);

impl Efforts {
    /// Reads the efforts from the results directory `dir`. They are empty if it has no
    /// `effort.json`.
    pub fn read(dir: &Path) -> Result<Self, ResultError> {
        read_json_or_default(&dir.join(FILE))
    }

    /// Writes the efforts to the results directory `dir`.
    pub fn write(&self, dir: &Path) -> Result<(), ResultError> {
        write_generated(&dir.join(FILE), (serde_json::json!(self).to_string() + "\n").as_bytes())
    }

    /// Returns the requested precision of an experiment whose number of repetitions the runner has
    /// chosen.
    pub fn precision(&self, experiment: &str) -> Option<f64> {
        self.0.get(experiment)?.precision
    }

    /// Returns the total time spent on `experiments`.
    pub fn spent<'a>(&self, experiments: impl IntoIterator<Item = &'a str>) -> Duration {
        let seconds = experiments.into_iter().filter_map(|id| Some(self.0.get(id)?.seconds));
        Duration::try_from_secs_f64(seconds.sum()).unwrap_or_default()
    }
}

/// Formats a duration for `--budget`, rounded up: in seconds below two minutes (`45s`), and
/// otherwise in minutes (`7m`).
pub fn budget_text(time: Duration) -> String {
    let seconds = time.as_secs().saturating_add(u64::from(time.subsec_nanos() > 0));
    if seconds < 120 { format!("{seconds}s") } else { format!("{}m", seconds.div_ceil(60)) }
}

/// Formats a budget that was given, without rounding it to minutes: `130s`, but `3m`.
pub fn exact_budget_text(time: Duration) -> String {
    let seconds = time.as_secs_f64();
    if seconds % 60.0 == 0.0 { budget_text(time) } else { format!("{seconds}s") }
}

const FILE: &str = "effort.json";
