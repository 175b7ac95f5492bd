//! Lets experiments take their workloads from results instead of from files.
//!
//! A result has the contents of its YCSB file, or the counts of its trace. That is all that figures
//! need, so a folder is drawn as it was measured, whatever has become of those files.

use super::kept;
use crate::model::result::TrialResult;
use crate::model::trial::Parameters;
use distkv_bench::{TraceFacts, Workload};
use std::cell::RefCell;
use std::path::Path;

thread_local! {
    /// One point for each workload file and each part of a trace, with the id of its experiment.
    static POINTS: RefCell<Vec<Point>> = const { RefCell::new(Vec::new()) };
}

type Point = (String, Parameters);

/// The workloads of some results.
#[derive(Clone, Debug)]
pub struct RecordedWorkloads(Vec<Point>);

impl RecordedWorkloads {
    /// The workloads of `results`, which are in the folder `dir`. If a file was measured in several
    /// versions, that of the last run counts.
    pub fn of(dir: &Path, results: &[TrialResult]) -> Self {
        let mut newest_first = Vec::from_iter(results);
        newest_first
            .sort_by(|one, other| other.provenance.started_at.cmp(&one.provenance.started_at));
        let mut versions: Vec<Point> = Vec::new();
        for trial in newest_first.into_iter().map(|result| &result.trial) {
            let point = (trial.experiment.clone(), trial.parameters());
            let contents = (&point.1.workload_file, &point.1.trace);
            let is_known = |known: &Point| {
                is_of_one_file(known, &point)
                    && (&known.1.workload_file, &known.1.trace) == contents
            };
            if contents != (&None, &None) && !versions.iter().any(is_known) {
                versions.push(point);
            }
        }
        // A run that goes back to an earlier version measures nothing, but keeps a copy of it.
        let all = versions.clone();
        versions.sort_by_cached_key(|point| {
            let is_alone = all.iter().filter(|other| is_of_one_file(point, other)).count() == 1;
            !(is_alone || kept::has_workload_of(dir, &point.1))
        });
        Self(versions)
    }

    /// Does `work`, in which experiments take their workloads from these.
    pub fn using<T>(&self, work: impl FnOnce() -> T) -> T {
        let before = POINTS.replace(self.0.clone());
        let done = work();
        POINTS.set(before);
        done
    }
}

fn is_of_one_file((id, one): &Point, (other_id, other): &Point) -> bool {
    id == other_id
        && one.workload == other.workload
        && is_part(one, other.trace_operations, other.trace_speed)
}

fn is_part(point: &Parameters, operations: u64, speed: f64) -> bool {
    point.trace_operations == operations && point.trace_speed.total_cmp(&speed).is_eq()
}

/// The recorded contents of the workload `name`. Another part of a trace stands in for one that has no
/// result, and so is not drawn anyway.
pub(super) fn contents(
    (experiment, name): (&str, &str),
    operations: u64,
    speed: f64,
) -> Option<(Option<Workload>, Option<TraceFacts>)> {
    POINTS.with_borrow(|points| {
        let named = || {
            points
                .iter()
                .filter(|(id, point)| id == experiment && point.workload == name)
                .map(|(_, point)| point)
        };
        let point = named().find(|point| is_part(point, operations, speed)).or(named().next())?;
        Some((point.workload_file.clone(), point.trace.clone()))
    })
}
