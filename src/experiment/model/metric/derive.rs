//! Computes the values of metrics from a result.
//!
//! The few parameters that they need are plain fields of the trial's record, so none is parsed.

use crate::model::quantity::{self, GET};
use crate::model::result::{LIBRARY_PHASE, PEAK_PHASE, STEP_PHASE};
use crate::model::result::{NodeResources, PhaseResult, StoredLatency, TimelinePoint, TrialResult};
use crate::model::stats::median;
use crate::model::trial::TrialKind;
use distkv_bench::Phase;
use distkv_core::types::Code;
use std::ops::Range;

/// Returns the fraction of the run's operations that failed, timed out or were never started.
///
/// The fraction is 1 if a cluster under load served no operation at all.
pub fn error_share(result: &TrialResult) -> f64 {
    let not_started = result.phase(Phase::Run).map_or(0, |run| run.not_started);
    share_of(result, not_started)
}

/// Returns the same fraction as [`error_share`], but ignores operations that were never started and
/// therefore never reached the store.
pub fn failed_share(result: &TrialResult) -> f64 {
    share_of(result, 0)
}

fn share_of(result: &TrialResult, not_started: u64) -> f64 {
    let Some(run) = result.phase(Phase::Run) else { return 0.0 };
    let failed = run.errors + run.timeouts + not_started;
    let is_load = result.trial.config.kind == TrialKind::Cluster;
    let of_none = if is_load && run.operations == 0 { 1.0 } else { 0.0 };
    ratio(failed, failed + run.operations).unwrap_or(of_none)
}

/// The run of a trial under load. Trials that kill leaders or repair nodes have no throughput.
pub(super) fn loaded(result: &TrialResult) -> Option<&PhaseResult> {
    let is_loaded = matches!(result.trial.config.kind, TrialKind::Cluster | TrialKind::Capacity);
    if is_loaded { result.phase(Phase::Run) } else { None }
}

pub(super) fn latency<'a>(result: &'a TrialResult, operation: &str) -> Option<&'a StoredLatency> {
    result.phase(Phase::Run)?.latency.get(operation).filter(|latency| latency.count > 0)
}

pub(super) fn at_rest(
    result: &TrialResult,
    phase: Phase,
    bytes: fn(&NodeResources) -> u64,
) -> Option<f64> {
    let phase = result.phase(phase)?;
    ratio(phase.counted_bytes(bytes)?, phase.live_user_bytes)
}

pub(super) fn passing_peak(result: &TrialResult) -> Option<f64> {
    let load = result.phase(Phase::Load)?;
    match load.numbers.get(quantity::PASSING_RECORD_BYTES) {
        Some(bytes) => Some(bytes / load.live_user_bytes as f64),
        None => at_rest(result, Phase::Load, |node| node.record_bytes),
    }
}

/// As [`wire`], but None if no leader is known, or if the leadership changed, because the last
/// leader sent only some of the leader's bytes.
pub(super) fn led(result: &TrialResult, bytes: fn(&NodeResources) -> u64) -> Option<f64> {
    let phase = result.phase(Phase::Run)?;
    let is_known = phase.has_one_leader() && phase.nodes.iter().any(|node| node.leader);
    if is_known { wire(result, bytes) } else { None }
}

pub(super) fn wire(result: &TrialResult, bytes: fn(&NodeResources) -> u64) -> Option<f64> {
    let phase = result.phase(Phase::Run)?;
    ratio(phase.counted_bytes(bytes)?, phase.user_bytes_written)
}

pub(super) fn retransmitted_share(result: &TrialResult) -> Option<f64> {
    let run = result.phase(Phase::Run)?;
    let again = run.counted_bytes(|node| node.bytes_retransmitted)?;
    Some(100.0 * ratio(again, run.storing().map(|node| node.bytes_sent).sum())?)
}

pub(super) fn cpu_per_operation(result: &TrialResult) -> Option<f64> {
    let run = result.phase(Phase::Run)?;
    // Results have 0 for what is unknown.
    let seconds: f64 = run.storing().map(|node| node.cpu_seconds).sum();
    (seconds > 0.0 && run.served() > 0).then(|| seconds * 1e6 / run.served() as f64)
}

/// None if no leader is known, or if the leadership changed.
pub(super) fn leader_cpu_per_operation(result: &TrialResult) -> Option<f64> {
    let run = result.phase(Phase::Run).filter(|run| run.has_one_leader())?;
    let seconds = run.storing().find(|node| node.leader)?.cpu_seconds;
    (seconds > 0.0 && run.served() > 0).then(|| seconds * 1e6 / run.served() as f64)
}

pub(super) fn peak_memory(result: &TrialResult) -> Option<f64> {
    let peaks = result.phase(Phase::Run)?.storing().map(|node| node.peak_rss_bytes);
    Some(peaks.max().filter(|bytes| *bytes > 0)? as f64)
}

pub(super) fn capacity(result: &TrialResult) -> Option<f64> {
    let middle = bracket(result).map(|(held, over)| (held * over).sqrt());
    middle.or_else(|| quantity(result, quantity::CAPACITY_OPS_PER_S))
}

pub(super) fn repair_per_lost_byte(result: &TrialResult) -> Option<f64> {
    let code: Code = result.trial.config.code.parse().ok()?;
    let lost = result.phase(Phase::Run)?.live_user_bytes as f64 / f64::from(code.k());
    Some(quantity(result, quantity::REPAIR_BYTES)? / lost)
}

fn ratio(above: u64, below: u64) -> Option<f64> {
    (below > 0).then(|| above as f64 / below as f64)
}

/// The share of intervals in which an operation succeeded, between the first and the last fault, or
/// in the whole run if it has fewer than two faults. A share of operations would say little,
/// because clients that wait for answers hardly submit any while no node answers.
pub(super) fn availability(result: &TrialResult) -> Option<f64> {
    let stretches = stretches_of(result);
    let disturbed = match stretches.as_slice() {
        [_, disturbed @ .., _] if !disturbed.is_empty() => disturbed,
        _ => &stretches,
    };
    let whole = disturbed.first()?[0]..disturbed.last()?[1];
    let inside: Vec<&TimelinePoint> = within(result, &whole)?.collect();
    let is_served = |point: &&&TimelinePoint| point.operations.values().any(|count| *count > 0);
    ratio(inside.iter().filter(is_served).count() as u64, inside.len() as u64)
}

/// The stretches of a run between its faults, as start and end in milliseconds. A fault counts from
/// the time when it was injected, if known, which is slightly later than planned.
fn stretches_of(result: &TrialResult) -> Vec<[u64; 2]> {
    let planned = result.trial.config.faults.iter().map(|step| step.at_ms);
    let done = result.phase(Phase::Run).map(|run| run.events.as_slice()).unwrap_or_default();
    let mut bounds: Vec<u64> = if done.len() == planned.len() {
        planned.zip(done).map(|(planned, event)| planned.max(event.at_ms)).collect()
    } else {
        planned.collect()
    };
    bounds.extend([0, u64::MAX]);
    bounds.sort_unstable();
    bounds.windows(2).map(|pair| [pair[0], pair[1]]).collect()
}

/// The intervals of the run whose middle is within `span`, so that each is in one stretch.
fn within<'a>(
    result: &'a TrialResult,
    span: &Range<u64>,
) -> Option<impl Iterator<Item = &'a TimelinePoint>> {
    let span = span.clone();
    let is_inside =
        move |point: &&TimelinePoint| span.contains(&(point.at_ms + point.interval_ms / 2));
    Some(result.phase(Phase::Run)?.timeline.iter().filter(is_inside))
}

/// In a search for a capacity, the highest load that held and the lowest that did not.
pub(super) fn bracket(result: &TrialResult) -> Option<(f64, f64)> {
    let numbers = &result.phase(Phase::Run)?.numbers;
    let held = *numbers.get(quantity::CAPACITY_OPS_PER_S)?;
    let over = *numbers.get(quantity::CAPACITY_ABOVE_OPS_PER_S)?;
    (held > 0.0 && over >= held).then_some((held, over))
}

/// The geometric mean of the throughputs of all stretches, so that a fast stretch does not outweigh
/// the rest. A stretch in which no operation succeeded counts as one operation.
pub(super) fn stretches(result: &TrialResult) -> Option<f64> {
    let logs: Vec<f64> = stretches_of(result)
        .into_iter()
        .filter_map(|[start, end]| throughput_within(result, &(start..end)))
        .map(f64::ln)
        .collect();
    (!logs.is_empty()).then(|| (logs.iter().sum::<f64>() / logs.len() as f64).exp())
}

fn throughput_within(result: &TrialResult, span: &Range<u64>) -> Option<f64> {
    let mut count = 0;
    let mut ms = 0;
    for point in within(result, span)? {
        count += point.operations.values().sum::<u64>();
        ms += point.interval_ms;
    }
    (ms > 0).then(|| count.max(1) as f64 * 1e3 / ms as f64)
}

/// The sum of those of the quantities with these `names` that `result` has.
pub(super) fn sum(result: &TrialResult, names: &[&str]) -> Option<f64> {
    names.iter().filter_map(|name| quantity(result, name)).reduce(|sum, next| sum + next)
}

pub(super) fn outside_leader_us(result: &TrialResult) -> Option<f64> {
    use quantity::{
        STAGE_APPLY_US, STAGE_ENCODE_US, STAGE_QUEUE_US, STAGE_QUORUM_US, STAGE_SYNC_US,
        STAGE_WIRE_US,
    };
    let stages = [
        STAGE_QUEUE_US,
        STAGE_ENCODE_US,
        STAGE_WIRE_US,
        STAGE_SYNC_US,
        STAGE_QUORUM_US,
        STAGE_APPLY_US,
    ];
    let of_client = 1e3 * "put_mean".parse::<super::Metric>().ok()?.of(result)?;
    Some((of_client - sum(result, &stages)?).max(0.0))
}

/// The mean time to decode a value, divided by the median latency of a read.
pub(super) fn decode_share(result: &TrialResult) -> Option<f64> {
    let decode_us = quantity(result, quantity::STAGE_DECODE_US)?;
    let get_us = latency(result, GET)?.p50_us;
    (get_us > 0).then(|| decode_us / get_us as f64)
}

/// The recorded number, the median of the samples, or a count of the nodes. The run comes first,
/// then the first phase with such a value.
pub(super) fn quantity(result: &TrialResult, name: &str) -> Option<f64> {
    let in_phase = |phase: &PhaseResult| {
        let samples = || median(phase.samples.get(name)?);
        phase.numbers.get(name).copied().or_else(samples)
    };
    let recorded = result.phase(Phase::Run).and_then(in_phase);
    let mut others =
        result.phases.iter().filter(|phase| ![PEAK_PHASE, STEP_PHASE].contains(&&*phase.name));
    recorded.or_else(|| others.find_map(in_phase)).or_else(|| counted(result, name))
}

/// `NAME_per_op`: the count `NAME` of all processes that store data, per operation of the run.
fn counted(result: &TrialResult, name: &str) -> Option<f64> {
    let run = result.phase(Phase::Run)?;
    let name = name.strip_suffix("_per_op")?;
    let counts = run.storing().filter_map(|node| node.count(name));
    ratio(counts.reduce(|sum, count| sum + count)?, run.served())
}

/// A speed of the library alone, in a trial of kind `codec`.
pub(super) fn of_library(result: &TrialResult, name: &str) -> Option<f64> {
    result.phases.iter().find(|phase| phase.name == LIBRARY_PHASE)?.numbers.get(name).copied()
}
