//! Writes a [`Measurement`] as the phase of a trial's result.
//!
//! This module measures nothing itself. In an open loop, latency counts from the time when an
//! operation was due; the latency from its sending is stored separately. Kinds of operation have
//! the names of figures. Inserts and updates together are puts.

use crate::model::quantity;
use crate::model::result::{
    Leadership, NodeResources, PhaseResult, StoredLatency, TimelineEvent, TimelineKind,
    TimelinePoint,
};
use crate::model::trial::Parameters;
use distkv_bench as bench;
use distkv_bench::{
    Latencies, LatencySummary, Measurement, OperationKind, Phase, Timing, Workload, counter,
    nearest_count,
};
use distkv_core::resources::{NANOS_IN_SNAPSHOTS, WRITES_IN_SNAPSHOTS};
use std::collections::BTreeMap;

/// The result of a phase. `records` is the number in the store after a run.
pub fn phase_result(
    measured: Measurement,
    trial: &Parameters,
    workload: &Workload,
    records: u64,
) -> PhaseResult {
    let operations = measured.count(counter::OPERATIONS);
    let written = writes_of(&measured);
    let done_share = 1.0 - measured.numbers.get(quantity::OWED_SHARE).unwrap_or(&0.0);
    // If the size of values changes during the run, the bytes written are unknown.
    let is_one_size = trial.sizes().next().is_none();
    let is_constant = workload.field_length_distribution == bench::LengthDistribution::Constant;
    let live_user_bytes = match measured.phase {
        Phase::Load if is_constant && trial.trace.is_none() => operations * trial.value_bytes,
        Phase::Load => measured.count(counter::VALUE_BYTES),
        Phase::Run => {
            trial.trace.as_ref().map_or(records * trial.value_bytes, |trace| trace.live_bytes)
        }
    };
    let written_bytes = match &trial.trace {
        Some(_) if measured.phase == Phase::Load => live_user_bytes,
        Some(trace) => {
            nearest_count(trace.written_bytes as f64 * written as f64 / trace.writes.max(1) as f64)
        }
        None => written * trial.value_bytes,
    };
    let (errors, timeouts) = measured.errors_and_timeouts();
    let is_open = measured.user_timing() == Timing::Due;
    let event = |(at_ms, name): &(u64, String)| TimelineEvent { at_ms: *at_ms, name: name.clone() };
    PhaseResult {
        name: measured.phase.to_string(),
        seconds: measured.seconds / done_share,
        operations,
        throughput_ops_per_s: measured.throughput() * done_share,
        user_bytes_written: if is_one_size { written_bytes } else { 0 },
        live_user_bytes,
        errors,
        timeouts,
        not_started: measured.count(counter::NOT_STARTED),
        latency: stored(measured.wholes(measured.user_timing())),
        service_latency: stored(measured.wholes(Timing::Sent).filter(|_| is_open)),
        part_latency: stored(measured.timed(Timing::Sent).filter(|(kind, _)| kind.is_part())),
        failed_latency: stored(measured.wholes(Timing::Failed)),
        lag: measured.lag.as_ref().filter(|lag| !lag.is_empty()).map(StoredLatency::from),
        distribution: trial.trace.is_none().then(|| workload.request_distribution.to_string()),
        update: Some(workload.update.to_string()),
        leader_at_start: measured.leader_at_start,
        leader_at_end: Leadership::among(&measured.processes),
        timeline: timeline(&measured),
        events: measured.events.iter().map(event).collect(),
        numbers: generator_numbers(&measured).chain(node_numbers(&measured)).collect(),
        samples: measured.samples,
        nodes: measured.processes,
        ..PhaseResult::default()
    }
}

/// The number of successful operations that wrote a value.
pub(super) fn writes_of(measured: &Measurement) -> u64 {
    let is_write = |kind| [quantity::PUT, quantity::RMW].contains(&name_of(kind));
    let writes = measured.wholes(Timing::Sent).filter(|(kind, _)| is_write(*kind));
    writes.map(|(_, latencies)| latencies.len()).sum()
}

fn stored<'a>(
    all: impl Iterator<Item = (OperationKind, &'a Latencies)>,
) -> BTreeMap<String, StoredLatency> {
    let mut named: BTreeMap<&str, Vec<&Latencies>> = BTreeMap::new();
    all.for_each(|(kind, latencies)| named.entry(name_of(kind)).or_default().push(latencies));
    let sum = |(name, parts): (&str, _)| Some((name.to_owned(), (&Latencies::sum(parts)?).into()));
    named.into_iter().filter_map(sum).collect()
}

/// The numbers of the generator and of the trial itself.
fn generator_numbers(measured: &Measurement) -> impl Iterator<Item = (String, f64)> {
    let lag = measured.lag.as_deref().map(LatencySummary::of).unwrap_or_default();
    let derived = [
        (quantity::LAG_P99_US, Some(lag.p99_us)),
        (quantity::GENERATOR_CPU_US_PER_OP, measured.cpu_us_per_operation()),
    ];
    let derived = derived.into_iter().filter_map(|(name, known)| Some((name.to_owned(), known?)));
    let counts = measured.other_counts().map(|(name, count)| (name, count as f64));
    derived.chain(counts).chain(measured.numbers.clone())
}

/// The numbers that follow from the nodes' counts: decoding on all nodes, and the stages and the
/// cache of the leader. The leader's numbers are omitted if the leadership changed, because those
/// of the last leader would stand for the whole phase.
fn node_numbers(measured: &Measurement) -> BTreeMap<String, f64> {
    let nodes = &measured.processes;
    let count = |node: &NodeResources, name: &str| {
        node.counts.get(name.trim_end_matches("_us")).copied().unwrap_or(0)
    };
    let mut numbers = BTreeMap::new();
    if let Some(led) = Leadership::among(nodes)
        && measured.leader_at_start == Some(led)
        && let Some(leader) = nodes.iter().find(|node| node.leader && node.node == led.node)
    {
        let writes = count(leader, WRITES);
        for stage in quantity::STAGES.into_iter().filter(|_| writes > 0) {
            numbers.insert(stage.to_owned(), count(leader, stage) as f64 / 1e3 / writes as f64);
        }
        // Between time slices a snapshot goes on without clients.
        if !measured.numbers.contains_key(quantity::TURNS_COUNT) {
            numbers.extend(snapshot_numbers(measured, leader).unwrap_or_default());
        }
        let (hits, misses) = (count(leader, CACHE_HITS), count(leader, CACHE_MISSES));
        if hits + misses > 0 {
            let rate = hits as f64 / (hits + misses) as f64;
            numbers.insert(quantity::CACHE_HIT_RATE.to_owned(), rate);
        }
    }
    let sum = |name: &str| nodes.iter().map(|node| count(node, name)).sum::<u64>();
    let decodes = sum(quantity::DECODES);
    if decodes > 0 {
        let each = sum(quantity::STAGE_DECODE_US) as f64 / 1e3 / decodes as f64;
        numbers.insert(quantity::STAGE_DECODE_US.to_owned(), each);
        numbers.insert(quantity::DECODES.to_owned(), decodes as f64);
    }
    numbers
}

/// What index snapshots cost the clients, if the phase had writes both with and without them.
fn snapshot_numbers(measured: &Measurement, leader: &NodeResources) -> Option<Vec<(String, f64)>> {
    let time = leader.count(NANOS_IN_SNAPSHOTS)? as f64 / 1e9 / measured.seconds;
    let writes = leader.count(WRITES_IN_SNAPSHOTS)? as f64 / leader.count(WRITES)? as f64;
    if ![time, writes].iter().all(|share| *share > 0.0 && *share < 1.0) {
        return None;
    }
    // The time for a write with and without snapshots, over the phase's mean.
    let (with, without) = (time / writes, (1.0 - time) / (1.0 - writes));
    let mut numbers = vec![
        (quantity::SNAPSHOT_TIME_SHARE.to_owned(), time),
        (quantity::SNAPSHOT_THROUGHPUT_SHARE.to_owned(), without / with),
    ];
    let operations = measured.count(counter::OPERATIONS);
    if measured.user_timing() == Timing::Sent && operations > 0 {
        // In a closed loop, latency is in proportion to that time (Little's law).
        let total_us = |(_, latencies): (_, &Latencies)| {
            LatencySummary::of(latencies).mean_us * latencies.len() as f64
        };
        let mean_us = measured.wholes(Timing::Sent).map(total_us).sum::<f64>() / operations as f64;
        numbers.push((quantity::SNAPSHOT_DELAY_US.to_owned(), mean_us * (with - without).max(0.0)));
    }
    Some(numbers)
}

const WRITES: &str = "stage_writes";
const CACHE_HITS: &str = "cache_hits";
const CACHE_MISSES: &str = "cache_misses";

const fn name_of(metric: OperationKind) -> &'static str {
    match metric {
        OperationKind::Read => quantity::GET,
        OperationKind::Scan => quantity::SCAN,
        OperationKind::Update | OperationKind::Insert => quantity::PUT,
        OperationKind::ReadModifyWrite => quantity::RMW,
        OperationKind::UpdateRead => quantity::UPDATE_READ,
        OperationKind::UpdatePut => quantity::UPDATE_PUT,
        OperationKind::ReadModifyWriteRead => quantity::RMW_READ,
        OperationKind::ReadModifyWritePut => quantity::RMW_PUT,
    }
}

fn timeline(measured: &Measurement) -> Vec<TimelinePoint> {
    let point = |(point, end): (&bench::SeriesPoint, f64)| {
        let mut made = TimelinePoint {
            at_ms: nearest_count(point.start_seconds * 1e3),
            interval_ms: nearest_count((end - point.start_seconds) * 1e3),
            errors: point.errors,
            p50_us: nearest_count(point.p50_us),
            p99_us: nearest_count(point.p99_us),
            ..TimelinePoint::default()
        };
        for kind in &point.kinds {
            let name = name_of(kind.metric);
            let [p50_us, p99_us] = [kind.p50_us, kind.p99_us].map(nearest_count);
            *made.operations.entry(name.to_owned()).or_default() += kind.operations;
            // Where inserts and updates meet, the higher percentile bounds that of both.
            let all: &mut TimelineKind = made.kinds.entry(name.to_owned()).or_default();
            all.errors += kind.errors;
            (all.p50_us, all.p99_us) = (all.p50_us.max(p50_us), all.p99_us.max(p99_us));
        }
        made
    };
    let ends =
        measured.series.iter().skip(1).map(|next| next.start_seconds).chain([measured.seconds]);
    let mut all = Vec::from_iter(measured.series.iter().zip(ends).map(point));
    // A rest that is too short for a rate of its own joins the interval before it.
    if let [.., before, rest] = &mut all[..]
        && rest.interval_ms * 2 < before.interval_ms
    {
        before.interval_ms += rest.interval_ms;
        before.errors += rest.errors;
        for (kind, count) in &rest.operations {
            *before.operations.entry(kind.clone()).or_default() += count;
        }
        for (kind, counts) in &rest.kinds {
            before
                .kinds
                .entry(kind.clone())
                .or_insert(TimelineKind { errors: 0, ..*counts })
                .errors += counts.errors;
        }
        if before.p50_us == 0 {
            before.p50_us = rest.p50_us;
        }
        before.p99_us = before.p99_us.max(rest.p99_us);
        all.pop();
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::trial::workload::workload;

    #[test]
    fn snapshots_are_held_against_the_rest_of_the_phase() {
        // One client makes 100 writes in one second with snapshots, and 900 in three without.
        let mut histogram = hdrhistogram::Histogram::<u64>::new(5).unwrap();
        histogram.record_n(4_000_000, 1000).unwrap();
        let closed = Measurement {
            seconds: 4.0,
            counts: [(counter::OPERATIONS.to_owned(), 1000)].into(),
            latencies: [((OperationKind::Update, Timing::Sent), histogram.into())].into(),
            ..Measurement::default()
        };
        let numbers = |measured: &Measurement, nanos, writes| {
            let counts =
                [(NANOS_IN_SNAPSHOTS, nanos), (WRITES_IN_SNAPSHOTS, writes), (WRITES, 1000)];
            let counts = counts.map(|(name, count)| (name.to_owned(), count)).into();
            let leader = NodeResources { counts, ..NodeResources::default() };
            let all = snapshot_numbers(measured, &leader).unwrap_or_default();
            all.iter().map(|(_, number)| format!("{number:.2e}")).collect::<Vec<_>>()
        };
        assert_eq!(numbers(&closed, 1_000_000_000, 100), ["2.50e-1", "3.33e-1", "6.67e3"]);
        assert!(numbers(&closed, 0, 0).is_empty() && numbers(&closed, 1, 1000).is_empty());
        let open = Measurement { target_rate: Some(250.0), ..closed };
        assert_eq!(numbers(&open, 1_000_000_000, 100), ["2.50e-1", "3.33e-1"]);
    }

    #[test]
    fn no_workload_of_trials_has_both_inserts_and_updates() {
        let letters = bench::WORKLOADS.iter().filter_map(|(name, _)| name.strip_prefix("workload"));
        let raw = "";
        for name in letters.chain([raw]) {
            let (letter, read_share) = (name.to_owned(), 0.5);
            let trial = Parameters { workload: letter, read_share, ..Parameters::default() };
            let shares = workload(&trial).unwrap().proportions;
            assert!(shares.insert == 0.0 || shares.update == 0.0, "'{name}': two kinds of 'put'");
        }
    }
}
