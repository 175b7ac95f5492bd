//! The time and the space that a trial is expected to need, and the limits of its sizes.

use super::{Parameters, StoreKind, TrialKind, TrialTarget};
use crate::model::cost::{Prediction, cpu_ops_per_s};
use crate::model::curve::QUEUED_ROUND;
use distkv_bench::targets::floor::KEPT_BYTES;
use std::time::Duration;

impl Parameters {
    /// True if the trial's numbers depend on a real disk.
    pub(crate) fn uses_disk(&self) -> bool {
        let is_in_memory = self.durability == distkv_core::types::Durability::Memory.name();
        self.disk_bytes() > 0 && !is_in_memory
    }

    /// Roughly the space that the trial needs on disk: a longest segment of each node, and three
    /// times the loaded data. Where more is free, logs keep overwritten values for longer.
    pub fn disk_bytes(&self) -> u64 {
        if self.kind == TrialKind::Codec || self.target == TrialTarget::Sim {
            return 0;
        }
        if self.is_floor_of_new_files() {
            return KEPT_BYTES * u64::from(self.nodes);
        }
        let osds = if self.is_ceph() { OSD_BYTES * u64::from(self.nodes) } else { 0 };
        let data = self.stored_record_bytes() * 3.0;
        let segments = f64::from(self.segment_bytes) * f64::from(self.nodes);
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "saturates")]
        let bytes = (data + segments) as u64;
        bytes.saturating_add(osds)
    }

    /// Roughly the bytes that all nodes write to disk in the trial, if they share so many `cores`.
    pub fn written_bytes(&self, cores: usize) -> f64 {
        if !self.uses_disk() {
            return 0.0;
        }
        let of_value = self.stored_record_bytes() / self.records.max(1) as f64;
        let loaded = self.records as f64 * f64::from(1 + self.overwrite_rounds);
        let limits = [
            Prediction::new(self).and_then(|prediction| prediction.ops_per_s),
            cpu_ops_per_s(self, cores),
        ];
        let unmodelled = SMALL_PUTS_PER_S.min(DISK_BYTES_PER_S / of_value);
        let ops_per_s = limits.into_iter().flatten().reduce(f64::min).unwrap_or(unmodelled);
        let seconds = self.estimated_time().saturating_sub(self.start_time()).as_secs_f64();
        let timed = if self.duration_ms > 0 && self.overwrite_rounds == 0 { seconds } else { 0.0 };
        let bytes_per_s = ops_per_s * self.put_share() * of_value;
        // Whatever the store, a node writes no more than its link delivers.
        let of_links = f64::from(self.nodes) * self.rate_mbit * 1e6 / 8.0;
        let bytes_per_s = if of_links > 0.0 { bytes_per_s.min(of_links) } else { bytes_per_s };
        loaded * of_value + timed * bytes_per_s
    }

    /// The bytes of the loaded records on all nodes together.
    pub(crate) fn stored_record_bytes(&self) -> f64 {
        let code = self.parsed_code().ok();
        let overhead = code.map_or(1.0, |code| f64::from(code.n()) / f64::from(code.k()));
        self.records as f64 * self.value_bytes as f64 * overhead
    }

    /// Expected time of the measurement itself, without start-up, load and warm-up.
    pub(crate) fn measuring_time(&self) -> Duration {
        let all = self.estimated_time();
        let duration = Duration::from_millis(self.duration_ms);
        match (self.target, self.kind) {
            (TrialTarget::Sim, _) | (_, TrialKind::Codec) => all,
            // The load phase does not count.
            (_, TrialKind::Cluster) if self.overwrite_rounds > 0 => {
                let rounds = f64::from(self.overwrite_rounds);
                all.saturating_sub(self.start_time()).mul_f64(rounds / (rounds + 1.0))
            }
            (_, TrialKind::Cluster) => {
                let timed = self.window(self.round_time()).max(self.round_time());
                self.counted_time().unwrap_or(timed) + self.peak_time()
            }
            (_, TrialKind::Capacity) => duration * PROBES_EXPECTED * 3 / 2,
            (_, TrialKind::Failover | TrialKind::Rejoin | TrialKind::Replace) => {
                all.saturating_sub(self.start_time())
            }
        }
    }

    /// Expected time of the peak, with a third of that of the load curve, which only one of the usual
    /// three repeats measures.
    fn peak_time(&self) -> Duration {
        if !self.has_peak() {
            return Duration::ZERO;
        }
        let round = self.round_time();
        if self.is_saturated() {
            return (LOW_STEPS_TIME + (round * HIGH_STEPS_ROUNDS).min(QUEUED_ROUND * 6)) / 3;
        }
        (LOW_STEPS_TIME + HIGH_STEPS_TIME) / 3 + self.window(round)
    }

    /// True if the clients of the run are expected to keep a link busy, so that the run is the peak.
    fn is_saturated(&self) -> bool {
        let (clients, puts) = (f64::from(self.clients), self.put_share());
        let busy = self.link_seconds(clients * puts, clients * (1.0 - puts));
        // Clients that choose among the nodes leave some links idle, until they are many.
        let has_choice = self.has_entry_nodes() || puts < 1.0 && !self.reads_at_leader();
        (!has_choice || self.clients >= CLIENTS_FOR_ALL_LINKS)
            && busy >= SATURATED_SECONDS + 2.0 * self.round_trip_seconds(puts)
    }

    /// Expected time to write all records once.
    fn writing_time(&self) -> Duration {
        let records = self.records as f64;
        let rate_mbit = if self.loads_unlimited() { 0.0 } else { self.rate_mbit };
        let links = Self { rate_mbit, ..self.clone() }.least_put_seconds(records);
        let seconds = links.max(records * self.disk_seconds()) + records / SMALL_PUTS_PER_S;
        Duration::from_secs_f64(seconds.min(ROUND_SECONDS_MAX))
    }

    /// The puts in one window of preconditioning: half the records, and enough to fill some
    /// segments. It is 0 if the trial needs no preconditioning.
    pub(crate) fn preconditioning_puts(&self) -> u64 {
        if self.stored_bytes == 0 || self.put_share() <= 0.0 {
            return 0;
        }
        let segments = 3 * u64::from(self.segment_bytes) / self.value_bytes.max(1);
        (self.records / 2).max(segments.clamp(100, 20_000))
    }

    /// Expected time of the run of a trace, or of that after the way to a steady state.
    fn counted_time(&self) -> Option<Duration> {
        let Some(facts) = &self.trace else {
            let share = self.preconditioning_puts() as f64 / self.records.max(1) as f64;
            return (share > 0.0).then(|| self.writing_time().mul_f64(share));
        };
        let [puts, gets] = [facts.written_bytes, facts.read_bytes]
            .map(|bytes| bytes as f64 / self.value_bytes as f64);
        let count = facts.operations as f64;
        let paced = [facts.millis as f64 / 1e3 / self.trace_speed, count / self.offered_ops_per_s];
        let fastest = self.least_seconds(puts, gets).max(puts * self.disk_seconds())
            + (facts.writes as f64 + count / 4.0) / SMALL_PUTS_PER_S;
        let seconds = paced.into_iter().filter(|time| time.is_finite()).fold(fastest, f64::max);
        Some(Duration::from_secs_f64(seconds.min(ROUND_SECONDS_MAX)))
    }

    /// Expected time for the bytes of one put on the disk that all nodes share.
    fn disk_seconds(&self) -> f64 {
        let parts = self.parsed_code().map_or(1.0, |code| f64::from(code.k()));
        self.value_bytes as f64 / parts * f64::from(self.nodes) / DISK_BYTES_PER_S
    }

    /// Expected time of a round, which is one operation of every client; zero in an open loop.
    pub(crate) fn round_time(&self) -> Duration {
        let is_closed = self.offered_ops_per_s <= 0.0 && self.duration_ms > 0;
        let clients = if is_closed { f64::from(self.clients) } else { 0.0 };
        let puts = clients * self.put_share();
        let seconds = self.least_seconds(puts, clients - puts).max(puts * self.disk_seconds());
        Duration::from_secs_f64(seconds.clamp(0.0, ROUND_SECONDS_MAX))
    }

    /// The time in which a run starts operations: `duration_ms`, or up to [`STRETCH`] times as long if
    /// a closed loop needs that to begin its fifth `round`. Faults keep their times.
    pub(crate) fn window(&self, round: Duration) -> Duration {
        let asked = Duration::from_millis(self.duration_ms);
        let is_free = self.offered_ops_per_s <= 0.0 && self.faults.is_empty();
        if is_free { (round * 9 / 2).clamp(asked, asked * STRETCH) } else { asked }
    }

    /// Expected time to start and stop the store. That of a user's own is unknown.
    fn start_time(&self) -> Duration {
        let of_store = match self.external_store() {
            Some(StoreKind::Etcd) => ETCD_ELECTION_TIME,
            _ if self.is_ceph() => CEPH_START_TIME + OSD_START_TIME * self.nodes.into(),
            Some(StoreKind::Redis) | None => Duration::ZERO,
        };
        // A far cluster elects, hands the leadership over and settles in about so many round trips.
        let far = Duration::from_secs_f64(20.0 * self.round_trip_seconds(1.0).min(1e4));
        START_TIME.max(far) + of_store
    }

    /// The name of the trial's store, if its start takes a time that no estimate counts.
    pub fn store_of_unknown_start(&self) -> Option<String> {
        self.own_store_name().filter(|_| self.measures_command() && !self.is_ceph())
    }

    fn is_ceph(&self) -> bool {
        self.measures_command() && self.command.to_string().contains("ceph.sh")
    }

    /// Expected real time of a simulated trial, which follows the operations and the time in it.
    fn simulating_time(&self) -> Duration {
        let puts = self.put_share();
        let bytes = self.value_bytes as f64 * self.values_read().max(1.0);
        let seconds = |millis: u64| millis as f64 / 1e3;
        let (warmup, run) = (seconds(self.warmup_ms), self.window(self.round_time()).as_secs_f64());
        let at_peak =
            1.0 / self.link_seconds(puts, 1.0 - puts).max(MODELLED_OPERATION.seconds(bytes));
        let rate = match self.offered_ops_per_s {
            offered if offered > 0.0 => offered,
            _ => at_peak.min(1.0 / self.least_seconds(puts, 1.0 - puts)),
        };
        let mut operations = match &self.trace {
            Some(facts) => facts.operations as f64,
            None if self.overwrite_rounds > 0 => {
                self.records as f64 * f64::from(self.overwrite_rounds)
            }
            None => rate * (warmup + run),
        };
        if self.has_peak() {
            let round = f64::from(self.clients) / rate;
            let clients = (PEAK_OVERSHOOT * at_peak * round).min(self.opened_sessions() as f64);
            operations += rate * run + PEAK_ROUNDS * clients;
        }
        operations +=
            (self.records + self.preconditioning_puts() * u64::from(WINDOWS_EXPECTED)) as f64;
        let of_five_nodes =
            operations * SIMULATED_OPERATION.seconds(bytes) + SIMULATED_IDLING * run;
        let all = of_five_nodes * f64::from(self.nodes) / 5.0;
        Duration::from_secs_f64(all.min(ROUND_SECONDS_MAX)).max(SIMULATED_TIME_MIN)
    }

    /// Expected time of the trial: start-up and stop, load, warm-up and measurement.
    pub(crate) fn estimated_time(&self) -> Duration {
        let duration = Duration::from_millis(self.duration_ms);
        if self.target == TrialTarget::Sim {
            return self.simulating_time();
        }
        let writing = |rounds: u32| self.writing_time() * rounds;
        // What is written without the failed nodes is sent to them when they return.
        let returning = if self.failed_nodes_return { 2 } else { 0 };
        let loaded = self.start_time()
            + writing(1 + returning + self.overwrite_rounds)
            + Duration::from_millis(self.rest_ms);
        let counted = self.counted_time().unwrap_or_default();
        let warm = loaded + counted * WINDOWS_EXPECTED + Duration::from_millis(self.warmup_ms);
        let busy = BUSY_TIME * self.kills * self.busy_clients.min(1);
        match self.kind {
            TrialKind::Cluster if self.trace.is_some() => loaded + counted,
            TrialKind::Cluster if self.overwrite_rounds > 0 => loaded,
            TrialKind::Cluster => {
                let tries = u32::try_from(self.clients_tried().count()).unwrap_or(0);
                // The warm-up and the run end with a whole round.
                let round = self.round_time();
                let run = (self.window(round) + round / 2).max(round);
                let leaves_surplus = self.adapts_shards() && self.round_trip_seconds(1.0) > 0.0;
                let surplus = if leaves_surplus { SURPLUS_TIME } else { Duration::ZERO };
                warm + surplus + round + run + duration / 2 * tries + self.peak_time()
            }
            TrialKind::Capacity => warm + (duration + PROBE_TIME) * PROBES_EXPECTED * 3 / 2,
            TrialKind::Codec => duration * 4,
            TrialKind::Failover => self.start_time() + KILL_TIME * self.kills + busy,
            TrialKind::Rejoin | TrialKind::Replace => {
                let repair = self.link_time(self.records as f64 * self.value_bytes as f64);
                self.start_time() + writing(1 + 2 * self.kills) + repair * self.kills + busy * 3
            }
        }
    }
}

/// A longer estimate for writing all records tells nothing more, and sums of such would overflow.
const ROUND_SECONDS_MAX: f64 = 1e7;
const STRETCH: u32 = 10;
/// The windows of a trial in a steady state, with its run.
const WINDOWS_EXPECTED: u32 = 7;

/// The time that `busy_clients` add to a kill.
const BUSY_TIME: Duration = Duration::from_secs(2);
/// The wait for nodes to drop the shards that they took in place of far ones.
const SURPLUS_TIME: Duration = Duration::from_secs(6);
/// Time to start and stop a cluster.
const START_TIME: Duration = Duration::from_millis(800);
/// Time from a kill until the node has caught up and the next pause is over.
const KILL_TIME: Duration = Duration::from_millis(1300);
/// Rate at which all nodes together write to one disk, with its syncs.
const DISK_BYTES_PER_S: f64 = 300e6;
/// Rate of puts that are so small that their bytes do not count.
const SMALL_PUTS_PER_S: f64 = 6000.0;
/// Time after a probe for a capacity, in which operations still end and the nodes catch up.
const PROBE_TIME: Duration = Duration::from_millis(300);
/// The first election of etcd.
const ETCD_ELECTION_TIME: Duration = Duration::from_millis(1500);
/// The start of Ceph's monitor and of its pool, and that of each OSD on two cores.
const CEPH_START_TIME: Duration = Duration::from_secs(8);
const OSD_START_TIME: Duration = Duration::from_secs(2);
/// The files of a new OSD, as Ceph has made them since version 18.
const OSD_BYTES: u64 = 450_000_000;
const SIMULATED_TIME_MIN: Duration = Duration::from_millis(500);
const CLIENTS_FOR_ALL_LINKS: u32 = 32;
/// The steps of a load curve below the clients of the run, and those above.
const LOW_STEPS_TIME: Duration = Duration::from_millis(350);
const HIGH_STEPS_TIME: Duration = Duration::from_millis(1400);
/// Where the run fills a link, the steps above take so many of its rounds instead.
const HIGH_STEPS_ROUNDS: u32 = 16;
/// A load curve ends with about so many times the clients that reach the peak. Its steps and the peak
/// have so many operations for each of them.
const PEAK_OVERSHOOT: f64 = 4.0;
const PEAK_ROUNDS: f64 = 20.0;
/// Clients keep a link busy if their values occupy it for so much longer than they wait otherwise.
const SATURATED_SECONDS: f64 = 0.015;
/// The real time in which an operation on five nodes is simulated.
const SIMULATED_OPERATION: Cost = Cost { each: 75e-6, per_byte: 15e-9 };
/// The least virtual time between two such operations, by the usual costs.
const MODELLED_OPERATION: Cost = Cost { each: 80e-6, per_byte: 8e-9 };
/// The real seconds for the heartbeats of a virtual second.
const SIMULATED_IDLING: f64 = 1e-3;

/// The seconds of an operation.
struct Cost {
    each: f64,
    per_byte: f64,
}

impl Cost {
    fn seconds(&self, bytes: f64) -> f64 {
        self.each + self.per_byte * bytes
    }
}

/// Expected number of probes in a search that begins within a factor of eight of the capacity.
pub(crate) const PROBES_EXPECTED: u32 = 8;

impl Parameters {
    /// Names a size that is too large for a simulation, if there is one.
    pub(super) fn limit_problem(&self) -> Option<String> {
        // Virtual disks are in this process's memory.
        let simulated = if self.target == TrialTarget::Sim { self.records } else { 0 };
        let sizes = [
            ("records of a simulation", simulated as f64, 10_000_000),
            (
                "bytes of a simulation's records",
                simulated as f64 * self.value_bytes as f64,
                4_u64 << 30,
            ),
        ];
        let (name, count, most) =
            sizes.into_iter().find(|(_, count, most)| *count > *most as f64)?;
        Some(format!("{name}: {count} is above the limit of {most}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trial(parameters: serde_json::Value) -> Parameters {
        serde_json::from_value(parameters).unwrap()
    }

    #[test]
    fn the_estimate_of_a_simulation_grows_with_the_simulated_time() {
        let [short, long] = [10_000, 600_000].map(|duration_ms| {
            trial(serde_json::json!({ "target": "sim", "duration_ms": duration_ms }))
                .estimated_time()
        });
        assert!(long > short * 30, "{short:?} and {long:?}");
    }

    #[test]
    fn the_start_of_another_store_is_counted_or_named() {
        let of = |command: &str| trial(serde_json::json!({ "store": "It", "command": command }));
        let (ceph, own) = (of("bash examples/ceph.sh"), of("bash mine.sh"));
        assert!(ceph.estimated_time() > own.estimated_time() + Duration::from_secs(10));
        assert_eq!(ceph.disk_bytes() - own.disk_bytes(), 5 * 450_000_000);
        assert_eq!([ceph, own].map(|one| one.store_of_unknown_start()), [None, Some("It".into())]);
    }

    #[test]
    fn a_store_without_a_model_writes_no_more_than_its_links_or_its_disk_can_take() {
        let trial = trial(serde_json::json!({
            "store": "etcd", "nodes": 5, "rate_mbit": 8, "value_bytes": 262_144, "records": 1,
            "read_share": 0, "duration_ms": 10_000,
        }));
        let delivered = 5e6 * trial.estimated_time().as_secs_f64() + trial.stored_record_bytes();
        assert!((50e6..=delivered).contains(&trial.written_bytes(2)));

        let unlimited = Parameters { rate_mbit: 0.0, ..trial };
        let of_disk = DISK_BYTES_PER_S * unlimited.estimated_time().as_secs_f64();
        assert!((10.0 * DISK_BYTES_PER_S..=of_disk).contains(&unlimited.written_bytes(2)));
    }
}
