//! The table of metrics. A row has a metric's meaning and name, a constant for the code that records
//! it, the trials that have it, and whatever else sets it apart; see [`Row`].
//!
//! Unless the row says otherwise, the unit and the words follow from the name, and the value is what
//! the trial recorded under that name. Latencies and the counters of nodes need no row. Readers see
//! the entry `metric-NAME` of the catalogue.

use super::{Metric, Unit, derive};
use crate::model::bottleneck;
use crate::model::result::{PEAK_PHASE, TrialResult};
use crate::model::trial::faults::Fault;
use crate::model::trial::{Parameters, TrialKind, TrialTarget};
use distkv_bench::Phase;
use distkv_core::types::ReadMode;

macro_rules! metrics {
    ($($(#[doc = $doc:literal])+ $name:literal $(as $constant:ident)?, $row:expr;)+) => {
        pub(crate) static METRICS: &[Row] = &[$(Row { name: $name, ..$row }),+];

        /// The comment of each row, for the manual.
        #[cfg(test)]
        pub(crate) static MEANINGS: &[&str] = &[$(concat!($($doc),+)),+];

        pub mod names {
            $(metrics!(@constant $($constant)? = $name, $($doc)+);)+
        }
    };
    (@constant = $($unused:tt)+) => {};
    (@constant $constant:ident = $name:literal, $($doc:literal)+) => {
        $(#[doc = $doc])+
        pub const $constant: &str = $name;
    };
}

metrics! {
    /// The number of successful operations per second during the run.
    "throughput", number(has_run).variant(&Metric::Throughput).words("throughput")
        .unit(Unit::OperationsPerSecond)
        .derived(|result| Some(derive::loaded(result)?.throughput_ops_per_s))
        .column(0, "throughput_ops_per_s", 1.0);
    /// The highest offered load that met the latency objective. Figures and predictions use the
    /// geometric mean of this load and [`CAPACITY_ABOVE_OPS_PER_S`].
    "capacity_ops_per_s" as CAPACITY_OPS_PER_S, number(is_capacity).words("load held")
        .derived(derive::capacity).column(0, "capacity_ops_per_s", 1.0);
    /// The geometric mean of the throughputs in the periods into which faults divide the run.
    "stretches_ops_per_s" as STRETCHES_OPS_PER_S, number(has_load).words("mean over the stretches")
        .derived(derive::stretches).column(0, "stretches_ops_per_s", 1.0);
    /// The fraction of timeline intervals in which at least one operation succeeded. It covers the
    /// time between the first and the last fault, or the whole run if there are fewer than two
    /// faults.
    "availability" as AVAILABILITY, number(has_load).more_is_better().derived(derive::availability)
        .column(0, "availability_share", 1.0);
    /// The percentage of the run's operations that failed, timed out, or were scheduled but never
    /// started.
    "error_share", number(|_| true).variant(&Metric::ErrorShare).words("failed operations")
        .unit(Unit::Percent).derived(|result| Some(100.0 * derive::error_share(result)))
        .column(0, "failed_share", 100.0);
    /// The fraction of reads that were stale: a newer value had been acknowledged before the read.
    "stale_share" as STALE_SHARE, number(is_eventual).column(0, "stale_share", 1.0);
    /// The hit rate of the leader's value cache.
    "cache_hit_rate" as CACHE_HIT_RATE, number(has_load).more_is_better()
        .column(0, "cache_hit_share", 1.0);
    /// The storage overhead of the shards alone, after the load phase: shard bytes per byte of live
    /// user data.
    "payload_after_load", number(has_load).variant(&Metric::PayloadAfterLoad)
        .words("payload stored per user byte").unit(Unit::PerByte)
        .derived(|result| derive::at_rest(result, Phase::Load, |node| node.payload_bytes))
        .column(0, "payload_after_load_per_user_byte", 1.0);
    /// The storage overhead of the shards alone, after the run.
    "payload_after_run", number(has_run).variant(&Metric::PayloadAfterRun)
        .words("payload stored per user byte").unit(Unit::PerByte)
        .derived(|result| derive::at_rest(result, Phase::Run, |node| node.payload_bytes))
        .column(0, "payload_after_run_per_user_byte", 1.0).whole();
    /// The storage overhead of the log records, including their headers, after the load phase and
    /// once surplus shards have been dropped.
    "records_after_load", number(has_load).variant(&Metric::RecordsAfterLoad)
        .words("records stored per user byte").unit(Unit::PerByte)
        .derived(|result| derive::at_rest(result, Phase::Load, |node| node.record_bytes))
        .column(0, "records_after_load_per_user_byte", 1.0);
    /// The storage overhead of the log records, including their headers, after the run.
    "records_after_run", number(has_run).variant(&Metric::RecordsAfterRun)
        .words("records stored per user byte").unit(Unit::PerByte)
        .derived(|result| derive::at_rest(result, Phase::Run, |node| node.record_bytes))
        .column(0, "records_after_run_per_user_byte", 1.0).whole();
    /// The storage overhead on disk after the load phase: allocated bytes per byte of live user
    /// data.
    "allocated_after_load", number(has_load).variant(&Metric::AllocatedAfterLoad)
        .words("disk space per user byte").unit(Unit::PerByte)
        .derived(|result| derive::at_rest(result, Phase::Load, |node| node.allocated_bytes))
        .column(0, "allocated_after_load_per_user_byte", 1.0);
    /// The storage overhead on disk after the run.
    "allocated_after_run", number(has_run).variant(&Metric::AllocatedAfterRun)
        .words("disk space per user byte").unit(Unit::PerByte)
        .derived(|result| derive::at_rest(result, Phase::Run, |node| node.allocated_bytes))
        .column(0, "allocated_after_run_per_user_byte", 1.0).whole();
    /// The bytes sent by all nodes per byte of user data written.
    "wire_per_user_byte", number(has_run).variant(&Metric::WirePerUserByte)
        .words("bytes sent per user byte").unit(Unit::PerByte)
        .derived(|result| derive::wire(result, |node| node.bytes_sent))
        .column(0, "sent_bytes_per_user_byte", 1.0);
    /// The bytes sent by the leader per byte of user data written.
    "wire_leader", number(has_run).variant(&Metric::WireLeader)
        .words("leader's bytes sent per user byte").unit(Unit::PerByte)
        .derived(|result| derive::led(result, |node| if node.leader { node.bytes_sent } else { 0 }))
        .column(0, "sent_by_leader_per_user_byte", 1.0);
    /// The bytes retransmitted per byte of user data written.
    "wire_retransmitted", number(has_run).variant(&Metric::WireRetransmitted)
        .words("bytes sent again per user byte").unit(Unit::PerByte)
        .derived(|result| derive::wire(result, |node| node.bytes_retransmitted))
        .column(0, "sent_again_per_user_byte", 1.0);
    /// The CPU time of all nodes per operation.
    "cpu_per_operation", number(has_run).variant(&Metric::CpuPerOperation)
        .words("CPU per operation").unit(Unit::Microseconds).derived(derive::cpu_per_operation)
        .column(0, "cpu_s_per_op", 1e6);
    /// The speed of encoding a value as a node does, including buffer allocation and digests.
    "encode_speed", number(is_codec).variant(&Metric::EncodeSpeed)
        .words("encoding speed with digests").unit(Unit::GigabytesPerSecond)
        .derived(|result| Some(result.codec.as_ref()?.encode_gb_per_s))
        .column(0, "encode_bytes_per_s", 1e-9);
    /// The speed of reconstructing a value as a node does, including buffer allocation and copying.
    "decode_speed", number(is_codec).variant(&Metric::DecodeSpeed)
        .words("speed of rebuilding a value").unit(Unit::GigabytesPerSecond)
        .derived(|result| Some(result.codec.as_ref()?.decode_gb_per_s))
        .column(0, "decode_bytes_per_s", 1e-9);
    /// The mean time that a write waits at the leader because the limit of slots in flight is
    /// reached.
    "stage_queue_us" as STAGE_QUEUE_US, number(has_stages).column(0, "stage_queue_s", 1e6);
    /// The mean time that the leader takes to compute the shards and digests of a write.
    "stage_encode_us" as STAGE_ENCODE_US, number(has_stages).column(0, "stage_encode_s", 1e6);
    /// The mean time from encoding a write until the leader has handed its last shard to the
    /// network.
    "stage_wire_us" as STAGE_WIRE_US, number(has_stages).column(0, "stage_wire_s", 1e6);
    /// The mean time from encoding a write until the leader's own shards are durable. Time that
    /// overlaps with `stage_wire_us` counts once, in the stage that ends first.
    "stage_sync_us" as STAGE_SYNC_US, number(has_stages).column(0, "stage_sync_s", 1e6);
    /// The mean time that the leader waits for a quorum after it has sent and synced a write.
    "stage_quorum_us" as STAGE_QUORUM_US, number(has_stages).column(0, "stage_quorum_s", 1e6);
    /// The mean time from the commit of a write until the leader has handed the reply to the
    /// network.
    "stage_apply_us" as STAGE_APPLY_US, number(has_stages).column(0, "stage_apply_s", 1e6);
    /// The sum of `stage_wire_us` and `stage_quorum_us`, which contains the transmission to a
    /// quorum. The congestion windows decide how it is divided between the two.
    "stage_network_us", number(has_stages)
        .derived(|result| derive::sum(result, &[names::STAGE_WIRE_US, names::STAGE_QUORUM_US]));
    /// The mean time of a write outside the leader: the latency that its client sees, less all
    /// stages above.
    "stage_client_us", number(has_stages).derived(derive::outside_leader_us);
    /// The mean time to decode a value from its shards, over all nodes.
    "stage_decode_us" as STAGE_DECODE_US, number(has_load).column(0, "stage_decode_s", 1e6);
    /// The time from killing the leader until a node first reports that it leads with a higher
    /// ballot (one sample per kill).
    "new_leader_ms" as NEW_LEADER_MS, samples(is_failover).words("time to a new leader")
        .column(0, "new_leader_s", 1e3);
    /// The time from killing the leader until a write submitted after the kill is acknowledged (one
    /// sample per kill).
    "first_commit_ms" as FIRST_COMMIT_MS, samples(is_failover).words("time to the first commit")
        .column(0, "first_commit_s", 1e3);
    /// The time from killing the leader until a linearizable read submitted after the kill is
    /// answered (one sample per kill).
    "first_read_ms" as FIRST_READ_MS, samples(is_failover).words("time to the first read")
        .column(0, "first_read_s", 1e3);
    /// The time from a `heal` fault until every client has completed an operation that it submitted
    /// afterwards (one sample per `heal`).
    "heal_ms" as HEAL_MS, samples(heals).words("time until all are served")
        .column(0, "heal_s", 1e3);
    /// The longest outage after a fault: a time of at least 100 ms in which clients wait and no
    /// operation succeeds (one sample per entry of `faults`, which is 0 if there was none).
    "outage_ms" as OUTAGE_MS, samples(has_faults).words("outage");
    /// The length of an outage that had not ended when the trial did.
    "unended_outage_ms" as UNENDED_OUTAGE_MS, number(has_faults).words("unended outage");
    /// The staleness of a read: the time since a newer value was acknowledged (one sample per stale
    /// read, up to 1,000).
    "staleness_ms" as STALENESS_MS, samples(is_eventual).words("age of a stale read")
        .column(0, "staleness_s", 1e3);
    /// The time from the start of a restarted or replacement node until it holds all its data (one
    /// sample per repair).
    "repair_seconds" as REPAIR_SECONDS, samples(is_repair).words("repair time")
        .column(0, "repair_s", 1.0);
    /// The bytes that all other nodes sent to repair one node in an idle cluster (one sample per
    /// repair).
    "repair_bytes" as REPAIR_BYTES, samples(is_repair).words("bytes sent for repair")
        .column(0, "repair_bytes", 1.0);
    /// The 99th percentile of the delay with which the load generator started operations.
    "lag_p99_us" as LAG_P99_US, number(has_load).column(0, "generator_late_p99_s", 1e6);
    /// The number of clients in the run, if the trial searched for it with `clients_max`.
    "clients_count" as CLIENTS_COUNT, number(|trial| trial.has_load() && trial.clients_max > 0)
        .column(0, "clients_count", 1.0);
    /// The fraction of idle CPU time on the machine of the first load generator.
    "idle_share" as IDLE_SHARE, number(has_load).column(0, "idle_share", 1.0);
    /// The fraction of CPU time lost to CPU steal on the machine of the first load generator.
    "stolen_share" as STOLEN_SHARE, number(has_load).column(0, "stolen_share", 1.0);
    /// The storage overhead on disk after an idle time of `rest_ms`.
    "allocated_at_rest" as ALLOCATED_AT_REST, number(|trial| trial.has_load() && trial.rest_ms > 0)
        .words("disk space per user byte").column(1, "allocated_at_rest_per_user_byte", 1.0);
    /// The bytes sent by all followers per byte of user data written.
    "wire_followers", number(has_run).variant(&Metric::WireFollowers)
        .words("followers' bytes sent per user byte").unit(Unit::PerByte)
        .derived(|result| {
            derive::led(result, |node| if node.leader { 0 } else { node.bytes_sent })
        });
    /// The percentage of sent bytes that were retransmissions.
    "retransmitted_share", number(has_run).variant(&Metric::RetransmittedShare)
        .words("retransmitted").unit(Unit::PercentOfBytes).derived(derive::retransmitted_share);
    /// The highest peak resident memory of any node.
    "peak_memory", number(has_run).variant(&Metric::PeakMemory).words("peak memory of a node")
        .unit(Unit::Bytes).derived(derive::peak_memory);
    /// The number of additional shard requests that a node under repair sent because a peer was
    /// slow to respond (one sample per repair). Each can add up to the size of one value to
    /// [`REPAIR_BYTES`].
    "repair_late_count" as REPAIR_LATE_COUNT, samples(is_repair);
    /// The fraction of the run's time slices in which the load generator was behind schedule or
    /// CPU-bound.
    "late_share" as LATE_SHARE, number(has_load);
    /// The number of time slices in the run, if it was interleaved with other trials.
    "turns_count" as TURNS_COUNT, number(has_load);
    /// The CPU time of the load generator per operation.
    "generator_cpu_us_per_op" as GENERATOR_CPU_US_PER_OP, number(has_load);
    /// The fraction of CPU time that other processes used in user mode, on the machine of the first
    /// load generator.
    "foreign_share" as FOREIGN_SHARE, number(has_load);
    /// The machine's total number of cores, recorded only if the run was limited to fewer.
    "machine_cores_count" as MACHINE_CORES_COUNT, number(has_load);
    /// The machine's total memory, recorded only if the run was limited to less.
    "machine_memory_bytes" as MACHINE_MEMORY_BYTES, number(has_load);
    /// The uncertainty of the clock offsets between the hosts of the load generators.
    "clock_within_ms" as CLOCK_WITHIN_MS, number(has_load);
    /// The lowest offered load that missed the latency objective.
    "capacity_above_ops_per_s" as CAPACITY_ABOVE_OPS_PER_S, number(is_capacity);
    /// The mean time to decode a value, divided by the median read latency.
    "decode_share" as DECODE_SHARE, number(has_load).derived(derive::decode_share);
    /// The fraction of time during which the leader was taking an index snapshot.
    "snapshot_time_share" as SNAPSHOT_TIME_SHARE, number(has_load)
        .words("share of time in snapshots").whole();
    /// The write throughput during index snapshots, relative to that in the rest of the phase.
    "snapshot_throughput_share" as SNAPSHOT_THROUGHPUT_SHARE, number(has_load)
        .words("share of throughput left in snapshots").more_is_better().whole();
    /// The mean latency that index snapshots added to the operations during them, or 0 if they
    /// added none. It is recorded only for a closed loop.
    "snapshot_delay_us" as SNAPSHOT_DELAY_US, number(has_load).words("latency added in snapshots")
        .whole();
    /// The number of operations that the load generator started late.
    "late_count", number(has_load);
    /// The number of trace operations that the store answered.
    "trace_answers_count" as TRACE_ANSWERS, number(Parameters::is_of_trace);
    /// The number of trace reads that found a value.
    "trace_hits_count", number(Parameters::is_of_trace);
    /// The number of trace reads that found no value.
    "trace_misses_count", number(Parameters::is_of_trace);
    /// The total size of the values that the trace's operations read.
    "trace_read_bytes", number(Parameters::is_of_trace);
    /// The total size of the values that the trace's operations wrote.
    "trace_written_bytes", number(Parameters::is_of_trace);
    /// The number of reads whose result differed from that in the trace.
    "trace_differences_count" as TRACE_DIFFERENCES, number(Parameters::is_of_trace);
    /// The bandwidth bound: the highest throughput that the bandwidth and delay of the network
    /// allow, by calculation.
    "bound_ops_per_s", number(has_load).derived(bottleneck::bound_ops_per_s)
        .column(9, "bound_ops_per_s", 1.0);
    /// The utilisation of the busiest bandwidth-limited link.
    "link_use_share" as LINK_USE_SHARE, number(has_load).derived(bottleneck::link_share)
        .column(10, "link_use_share", 1.0);
    /// The bytes on the busiest link in its busier direction, including headers, per operation and
    /// per byte of a value.
    "link_per_user_byte" as LINK_PER_USER_BYTE, number(has_load).unit(Unit::PerByte)
        .derived(bottleneck::link_bytes_per_byte);
    /// The fraction of the data written in the run that had not yet reached the followers when the
    /// run ended.
    "owed_share" as OWED_SHARE, number(has_load).column(11, "owed_share", 1.0);
    /// The write amplification: the bytes that all nodes wrote to disk, including compaction, per
    /// byte of user data written.
    "written_per_user_byte", number(has_run).words("bytes written to disk per user byte")
        .unit(Unit::PerByte).derived(|result| derive::wire(result, |node| node.bytes_written))
        .column(19, "written_bytes_per_user_byte", 1.0);
    /// The number of times that the data set was overwritten to reach a steady state.
    "overwrites_count" as OVERWRITES_COUNT, number(|trial| trial.stored_bytes > 0);
    /// A flag that is 1 if the overwriting ended before the store reached a steady state, and 0
    /// otherwise.
    "unsettled_count" as UNSETTLED_COUNT, number(|trial| trial.stored_bytes > 0);
    /// The bytes sent for a repair per byte that the repaired node stores.
    "repair_per_lost_byte", number(is_repair).words("bytes sent per lost byte").unit(Unit::Count)
        .derived(derive::repair_per_lost_byte);
    /// The throughput of the `busy_clients` during a repair, relative to that before the failure
    /// (one sample per repair).
    "repair_throughput_share" as REPAIR_THROUGHPUT_SHARE,
        samples(|trial| is_repair(trial) && trial.busy_clients > 0).more_is_better()
        .words("share of throughput left").column(20, "repair_throughput_share", 1.0);
    /// The number of operations that were checked and found linearizable in a trial with faults.
    "linearizable_count" as LINEARIZABLE_COUNT, number(|trial| !is_codec(trial))
        .column(21, "linearizable_count", 1.0);
    /// The encoding speed of the erasure coding library alone, with preallocated parity buffers.
    "library_encode_speed" as LIBRARY_ENCODE_SPEED, number(is_codec).words("encoding speed")
        .unit(Unit::GigabytesPerSecond)
        .derived(|result| derive::of_library(result, names::LIBRARY_ENCODE_SPEED))
        .column(22, "library_encode_bytes_per_s", 1e-9);
    /// The decoding speed of the erasure coding library alone, with as many data shards lost as the
    /// code tolerates.
    "library_decode_speed" as LIBRARY_DECODE_SPEED, number(is_codec).words("decoding speed")
        .unit(Unit::GigabytesPerSecond)
        .derived(|result| derive::of_library(result, names::LIBRARY_DECODE_SPEED))
        .column(23, "library_decode_bytes_per_s", 1e-9);
    /// The peak throughput, which a trial with `peak` measures after its run.
    "peak_ops_per_s" as PEAK_OPS_PER_S, number(Parameters::has_peak).words("peak throughput")
        .derived(|result| Some(result.phase(PEAK_PHASE)?.throughput_ops_per_s))
        .column(33, "peak_ops_per_s", 1.0);
    /// The number of clients at the peak.
    "peak_clients_count" as PEAK_CLIENTS_COUNT, number(Parameters::has_peak)
        .derived(|result| result.phase(PEAK_PHASE)?.numbers.get(names::CLIENTS_COUNT).copied())
        .column(34, "peak_clients_count", 1.0);
    /// A flag that is 1 if the load curve ended at the limit on clients or on records.
    "search_cut_count" as SEARCH_CUT_COUNT, number(Parameters::has_peak);
    /// A flag that is 1 if the load curve ended at the limit on records.
    "records_cut_count" as RECORDS_CUT_COUNT, number(Parameters::has_peak);
    /// A flag that is 1 if the harness limited the peak, which is then only a lower bound, and 0
    /// otherwise.
    "peak_is_lower_bound" as PEAK_IS_LOWER_BOUND, number(Parameters::has_peak)
        .derived(|result| Some(crate::model::remarks::is_lower_bound(&result.at_peak()?).into()))
        .column(37, "peak_is_lower_bound", 1.0);
    /// The number of records at the peak, or at a step of the load curve.
    "curve_records_count" as CURVE_RECORDS_COUNT, number(Parameters::has_peak);
    /// The transient storage overhead of the log records right after the load phase, before surplus
    /// shards are dropped.
    "records_passing_peak" as RECORDS_PASSING_PEAK, number(has_load)
        .words("records stored per user byte for a while").unit(Unit::PerByte)
        .derived(derive::passing_peak).column(35, "records_passing_peak_per_user_byte", 1.0);
    /// The size of the log records right after the load phase, recorded only if the trial then
    /// waited for surplus shards to be dropped.
    "passing_record_bytes" as PASSING_RECORD_BYTES, number(has_load);
    /// The number of values that still had surplus shards when the trial stopped waiting for them
    /// to be dropped, summed over the nodes.
    "surplus_left_count" as SURPLUS_LEFT_COUNT, number(has_load);
    /// The CPU time of the leader per operation.
    "leader_cpu_per_op_us", number(has_run).derived(derive::leader_cpu_per_operation);
}

/// A row of the table. Each field is described at the function that sets it.
#[derive(Clone, Copy)]
pub(crate) struct Row {
    pub name: &'static str,
    pub is_recorded: fn(&Parameters) -> bool,
    pub has_samples: bool,
    pub variant: Option<&'static Metric>,
    pub words: Option<&'static str>,
    pub unit: Option<Unit>,
    pub is_more_better: bool,
    pub needs_whole_trials: bool,
    pub derived: Option<fn(&TrialResult) -> Option<f64>>,
    pub column: Option<(u16, &'static str, f64)>,
}

/// Begins the row of a single number, which a trial can have if `is_recorded` holds for it.
const fn number(is_recorded: fn(&Parameters) -> bool) -> Row {
    Row {
        name: "",
        is_recorded,
        has_samples: false,
        variant: None,
        words: None,
        unit: None,
        is_more_better: false,
        needs_whole_trials: false,
        derived: None,
        column: None,
    }
}

/// Like [`number`], for a metric with several values in each trial.
const fn samples(is_recorded: fn(&Parameters) -> bool) -> Row {
    Row { has_samples: true, ..number(is_recorded) }
}

impl Row {
    pub fn named(name: &str) -> Option<&'static Self> {
        METRICS.iter().find(|row| row.name == name)
    }

    pub fn metric(&self) -> Metric {
        self.variant.cloned().unwrap_or_else(|| Metric::Quantity(self.name.to_owned()))
    }

    /// Names its variant of [`Metric`]. A metric without one is a [`Metric::Quantity`].
    const fn variant(self, variant: &'static Metric) -> Self {
        Self { variant: Some(variant), ..self }
    }

    /// Sets the words by which CSV files and experiment files name it as a part of a stacked bar.
    /// They never change.
    const fn words(self, words: &'static str) -> Self {
        Self { words: Some(words), ..self }
    }

    /// Sets its unit.
    const fn unit(self, unit: Unit) -> Self {
        Self { unit: Some(unit), ..self }
    }

    /// Says that a higher value is better, where the unit does not tell.
    const fn more_is_better(self) -> Self {
        Self { is_more_better: true, ..self }
    }

    /// Says that pauses falsify it, so that its trials are not interleaved.
    const fn whole(self) -> Self {
        Self { needs_whole_trials: true, ..self }
    }

    /// Computes the value from the rest of a result.
    const fn derived(self, value: fn(&TrialResult) -> Option<f64>) -> Self {
        Self { derived: Some(value), ..self }
    }

    /// Gives it a column in `trials.csv`, with the value over `divisor`. A new parameter or metric
    /// takes the next unused `group`. Within a group, columns have the order of the rows.
    const fn column(self, group: u16, name: &'static str, divisor: f64) -> Self {
        Self { column: Some((group, name, divisor)), ..self }
    }
}

fn has_load(trial: &Parameters) -> bool {
    trial.has_load()
}

/// Only real nodes time the stages of their requests.
fn has_stages(trial: &Parameters) -> bool {
    trial.has_load() && trial.target != TrialTarget::Sim
}

fn has_run(trial: &Parameters) -> bool {
    trial.records_timeline()
}

fn is_codec(trial: &Parameters) -> bool {
    trial.kind == TrialKind::Codec
}

fn is_capacity(trial: &Parameters) -> bool {
    trial.kind == TrialKind::Capacity
}

fn is_failover(trial: &Parameters) -> bool {
    trial.kind == TrialKind::Failover
}

fn is_repair(trial: &Parameters) -> bool {
    matches!(trial.kind, TrialKind::Rejoin | TrialKind::Replace)
}

fn is_eventual(trial: &Parameters) -> bool {
    trial.has_load() && trial.read_mode == ReadMode::Eventual
}

fn has_faults(trial: &Parameters) -> bool {
    !trial.faults.is_empty()
}

fn heals(trial: &Parameters) -> bool {
    trial.faults.iter().any(|step| step.action.parse() == Ok(Fault::Heal))
}
