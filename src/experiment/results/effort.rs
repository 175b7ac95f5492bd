//! The file `effort.json` of a run: the time spent on each experiment, and the precision and
//! figures that were requested for it.

use super::atomic_file::{ResultError, write_atomically};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;
use std::time::Duration;

/// What the runs in one folder have spent on one experiment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Effort {
    /// The time that its trials took. It counts against the budget.
    pub seconds: f64,
    /// The time that they were expected to take.
    pub expected_seconds: f64,
    /// The wanted precision as a share, if the runner has ever chosen the number of repeats.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub precision: Option<f64>,
    /// The ids of the figures to draw, if these are not all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub figures: Option<Vec<String>>,
    /// The names or ids of the claims to decide, if these are not all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub claims: Option<Vec<String>>,
}

impl Effort {
    /// The time that trials take here, of which `expected` is the estimate.
    pub fn forecast(&self, expected: Duration) -> Duration {
        let pace = self.seconds / self.expected_seconds;
        if pace.is_normal() { expected.mul_f64(pace.clamp(0.01, 100.0)) } else { expected }
    }
}

/// The efforts of a folder.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Efforts(pub BTreeMap<String, Effort>);

impl Efforts {
    /// Reads the efforts of the run in `dir`. Runs of older versions have none.
    pub fn read(dir: &Path) -> Result<Self, ResultError> {
        let path = dir.join(FILE);
        let parsed = match std::fs::read_to_string(&path) {
            Ok(text) => serde_json::from_str(&text).map_err(Into::into),
            Err(error)
                if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) =>
            {
                Ok(Self::default())
            }
            Err(error) => Err(error),
        };
        parsed.map_err(|source| ResultError::Io { path, source })
    }

    /// Writes them beside the results.
    pub fn write(&self, dir: &Path) -> Result<(), ResultError> {
        write_atomically(&dir.join(FILE), (serde_json::json!(self).to_string() + "\n").as_bytes())
    }

    /// The wanted precision of an experiment whose number of repeats the runner has chosen.
    pub fn precision(&self, experiment: &str) -> Option<f64> {
        self.0.get(experiment)?.precision
    }

    /// The time that these experiments have had.
    pub fn spent<'a>(&self, experiments: impl IntoIterator<Item = &'a str>) -> Duration {
        let seconds = experiments.into_iter().filter_map(|id| Some(self.0.get(id)?.seconds));
        Duration::try_from_secs_f64(seconds.sum()).unwrap_or_default()
    }
}

/// A time as `--budget` takes it, rounded up: `45s`, or from two minutes on `7m`.
pub fn budget_text(time: Duration) -> String {
    let seconds = time.as_secs().saturating_add(u64::from(time.subsec_nanos() > 0));
    if seconds < 120 { format!("{seconds}s") } else { format!("{}m", seconds.div_ceil(60)) }
}

const FILE: &str = "effort.json";
