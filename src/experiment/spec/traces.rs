//! The part of a trace that the trials of a point replay. It is the same for all compared clusters.

use super::Experiment;
use crate::model::trial::{Parameters, trace};
use distkv_bench::{Trace, TraceFacts, TracePart};
use std::collections::BTreeMap;
use std::fs::Metadata;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

/// The files that this process has read, because every point asks for its trace many times.
static READ: Mutex<BTreeMap<String, Option<TraceFacts>>> = Mutex::new(BTreeMap::new());

impl Experiment {
    /// The trace of a point with the workload `name`; None if that is no trace.
    pub(super) fn trace(
        &self,
        name: &str,
        operations: u64,
        speed: f64,
    ) -> Result<Option<TraceFacts>, String> {
        let original = self.workload_path(name);
        let kept = self.kept_file(&kept_name(name, operations, speed), original.is_some());
        let Some(path) = kept.as_ref().or(original.as_ref()) else { return Ok(None) };
        let version = path
            .metadata()
            .ok()
            .filter(Metadata::is_file)
            .map(|file| (file.len(), file.modified()));
        let key = format!("{path:?} {version:?} {operations} {speed}");
        let mut read = READ.lock().unwrap_or_else(PoisonError::into_inner);
        if !read.contains_key(&key) {
            let trace = match kept {
                Some(_) => Some(super::kept::read(path)?),
                None => Trace::is_at(path).then(|| part_of(path, operations, speed)).transpose()?,
            };
            read.insert(key.clone(), trace.map(trace::remember));
        }
        Ok(read[&key].clone())
    }
}

/// The name under which a folder of results keeps this part of a trace.
pub(super) fn kept_name(name: &str, operations: u64, speed: f64) -> String {
    format!("{name}-{operations}-{speed}")
}

/// What the user should know of the traces of these points, each line once.
pub(crate) fn notes(points: impl Iterator<Item = Parameters>) -> Vec<String> {
    let traces = points.filter_map(|point| {
        Some((point.trace.clone()?.digest, (point.replayed()?, point.workload)))
    });
    let lines = |(trace, name): &(std::sync::Arc<Trace>, String)| {
        Vec::from_iter(trace.notes.iter().map(|line| format!("{name}: {line}")))
    };
    BTreeMap::from_iter(traces).values().flat_map(lines).collect()
}

fn part_of(path: &Path, operations: u64, speed: f64) -> Result<Trace, String> {
    let (mut part, seconds) = match operations {
        0 => (TracePart { bytes: BYTES, ..TracePart::first(OPERATIONS) }, SECONDS * speed),
        _ => (TracePart::first(operations), f64::INFINITY),
    };
    part.seconds = (speed > 0.0).then_some(seconds);
    let mut trace = Trace::read(path, part).map_err(|error| error.to_string())?;
    let facts = trace.facts();
    let by_bytes =
        BYTES / (facts.read_bytes + facts.written_bytes).max(trace.loaded_bytes()).max(1);
    let passes = if speed > 0.0 {
        1
    } else {
        (part.operations.min(OPERATIONS) / facts.operations).min(by_bytes)
    };
    let count = facts.operations * passes.max(1);
    let is_timed = operations == 0 && speed > 0.0;
    // A few seconds of a quiet trace show only the gaps between its operations.
    if count < 2 || is_timed && count < TIMED_OPERATIONS_MIN && trace.is_cut && by_bytes > 1 {
        let remedy = match operations {
            _ if !trace.is_cut => "replay a longer trace, or omit trace_speed",
            0 => {
                "raise trace_speed (--speed), or set trace_operations to replay for longer than 5 s"
            }
            _ => "raise trace_operations",
        };
        let few =
            if count == 1 { "one operation".to_owned() } else { format!("{count} operations") };
        let path = path.display();
        return Err(format!(
            "{path}: a trial would have {few}, too few for a throughput; {remedy}"
        ));
    }
    let times = if passes > 1 { format!("{passes} times") } else { "once".to_owned() };
    trace.notes.push(format!(
        "each trial replays this {times}; --set trace_operations=N chooses another part"
    ));
    Ok(trace.for_trial(passes))
}

/// The limits of the usual part, which takes a few seconds.
const OPERATIONS: u64 = 30_000;
const BYTES: u64 = 128_000_000;
const SECONDS: f64 = 5.0;
const TIMED_OPERATIONS_MIN: u64 = 20;
