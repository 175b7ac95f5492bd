//! The latency histograms of a run's trials as interval logs (`.hlog`), for other tools.

use super::remarks::remarks;
use super::result::{ResultError, TrialResult, converted, write_atomically};
use distkv_bench::{IntervalLogError, LogUnit, write_interval_log};
use distkv_store::system::quoting::file_name_part;
use std::path::{Path, PathBuf};
use std::time::Duration;
use thiserror::Error;

/// A log cannot be written.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum HlogError {
    #[error("{path}: {source}")]
    Folder { path: PathBuf, source: std::io::Error },
    #[error("trial {id}: {reason}")]
    Histogram { id: String, reason: String },
    #[error("trial {id}: {source}")]
    Log { id: String, source: IntervalLogError },
    #[error(transparent)]
    Written(#[from] ResultError),
}

/// Writes `folder/EXPERIMENT-TRIAL.PHASE.hlog` for each phase of `results` that has latencies, and
/// returns the number of files. A file has one line per kind of operation, in nanoseconds, the unit
/// that other tools expect.
pub fn write_all(folder: &Path, results: &[TrialResult]) -> Result<usize, HlogError> {
    let refused = |source| HlogError::Folder { path: folder.to_owned(), source };
    std::fs::create_dir_all(folder).map_err(refused)?;
    let mut count = 0;
    for result in results {
        let id = &result.id;
        for phase in result.phases.iter().filter(|phase| !phase.latency.is_empty()) {
            let mut histograms = Vec::new();
            for (kind, latency) in &phase.latency {
                let histogram = latency.histogram();
                let histogram =
                    histogram.map_err(|reason| HlogError::Histogram { id: id.clone(), reason })?;
                // Results have microseconds.
                let nanos = converted(&histogram, |micros| micros.saturating_mul(1000));
                histograms.push((kind.clone(), nanos));
            }
            let window = Duration::from_secs_f64(phase.seconds.max(0.0));
            let mut text = Vec::new();
            write_interval_log(&mut text, window, LogUnit::Nanoseconds, histograms)
                .map_err(|source| HlogError::Log { id: id.clone(), source })?;
            let marks = result.provenance.simulated.then_some("simulated").into_iter();
            let marks =
                marks.chain((!result.is_valid()).then_some("invalid")).chain(remarks(result));
            marks.for_each(|mark| text.extend(format!("#[Note: {mark}]\n").bytes()));
            let name = [&result.trial.experiment, id, &phase.name].map(|part| file_name_part(part));
            let name = format!("{}-{}.{}.hlog", name[0], name[1], name[2]);
            write_atomically(&folder.join(name), &text)?;
            count += 1;
        }
    }
    Ok(count)
}
