//! Tests of whole trials on a fake store in memory. Each test sets its failures and its leaders.

use super::*;
use crate::machine::times::MachineTimes;
use crate::model::curve::Curve;
use crate::model::error::LEADER_MOVED;
use crate::model::remarks;
use crate::model::result::{Leadership, NodeResources, TrialResult};
use crate::model::sample::sample;
use crate::model::trial::faults::FaultStep;
use crate::model::trial::peak::{BestStep, PeakPlan};
use distkv_bench::{MemoryTarget, Target, TargetCompletion, TargetError, TargetOp, TargetOutcome};
use std::time::Instant;

/// A target in virtual time. Once it is broken, every operation fails.
struct FakeTarget {
    inner: MemoryTarget,
    clock: Instant,
    answers_after: Duration,
    /// Operations answered together, each time after `answers_after`.
    at_once: usize,
    /// The number of answers that the generator can take at the same time.
    seen_at_once: usize,
    is_broken: bool,
    /// A client, and how many of its next operations fail.
    refused: (usize, u32),
    pending: Vec<(usize, TargetOp)>,
    submitted_count: usize,
}

impl Target for FakeTarget {
    fn submit(&mut self, client: usize, op: TargetOp) {
        self.pending.push((client, op));
        self.submitted_count += 1;
    }

    fn wait(
        &mut self,
        completions: &mut Vec<TargetCompletion>,
        deadline: Instant,
    ) -> Result<(), TargetError> {
        let known = completions.len();
        if self.pending.is_empty() {
            self.clock = self.clock.max(deadline);
            return Ok(());
        }
        let rounds = u32::try_from(self.pending.len().div_ceil(self.at_once)).unwrap();
        let answered_at = self.clock + self.answers_after;
        self.clock += self.answers_after * rounds;
        // More clients than this see their answers only after as long again.
        let is_late = self.pending.len() > self.seen_at_once;
        let completed_at = if is_late { answered_at } else { self.clock };
        self.clock += self.answers_after * u32::from(is_late);
        for (client, op) in self.pending.drain(..) {
            self.inner.submit(client, op);
        }
        self.inner.wait(completions, deadline)?;
        for completion in &mut completions[known..] {
            completion.completed_at = completed_at;
            let (client, times) = &mut self.refused;
            let is_refused = completion.client == *client && *times > 0;
            *times -= u32::from(is_refused);
            if self.is_broken || is_refused {
                completion.outcome = TargetOutcome::failed("unavailable", false);
            }
        }
        Ok(())
    }

    fn now(&self) -> Instant {
        self.clock
    }

    fn has_virtual_time(&self) -> bool {
        true
    }
}

struct FakeStore {
    target: FakeTarget,
    /// True if the target is broken: during the load, and after it.
    is_broken: [bool; 2],
    /// Leader and ballot round for each call of `used`. The last entry holds for all further calls.
    leaders: Vec<(u32, u64)>,
    asked_count: u64,
    /// The reason that every wait for level nodes returns.
    apart: Option<String>,
    /// Faults and waits, each with the number of operations before it.
    told: Vec<(String, usize)>,
    /// What each operation adds to the machine's times.
    ticks: MachineTimes,
    /// False if faults find no leader.
    has_leader: bool,
}

impl FakeStore {
    fn new(is_broken: [bool; 2], leaders: &[(u32, u64)]) -> Self {
        let mut leaders = leaders.to_vec();
        leaders.reverse();
        let target = FakeTarget {
            inner: MemoryTarget::new(),
            clock: Instant::now(),
            answers_after: Duration::from_millis(1),
            at_once: usize::MAX,
            seen_at_once: usize::MAX,
            is_broken: false,
            refused: (0, 0),
            pending: Vec::new(),
            submitted_count: 0,
        };
        let (told, ticks) = (Vec::new(), MachineTimes::default());
        Self {
            target,
            is_broken,
            leaders,
            asked_count: 0,
            apart: None,
            told,
            ticks,
            has_leader: true,
        }
    }
}

impl TestedStore for FakeStore {
    fn target(&mut self) -> &mut dyn Target {
        &mut self.target
    }

    fn now(&self) -> Instant {
        self.target.now()
    }

    fn machine_times(&self) -> MachineTimes {
        let (count, MachineTimes { working, idle, stolen }) =
            (self.target.submitted_count as u64, self.ticks);
        // Much was stolen before the trial.
        MachineTimes { working: count * working, idle: count * idle, stolen: count * stolen + 9999 }
    }

    fn set_loading(&mut self, is_loading: bool) {
        self.target.is_broken = self.is_broken[usize::from(!is_loading)];
    }

    fn used(&mut self) -> Result<Vec<NodeResources>, TrialError> {
        let next = if self.leaders.len() > 1 { self.leaders.pop() } else { None };
        let (leader, round) = next.unwrap_or(self.leaders[0]);
        self.asked_count += 1;
        let writes = self.asked_count;
        let node = |node: u32| NodeResources {
            role: quantity::NODE.to_owned(),
            node,
            leader: node == leader,
            ballot_round: round,
            counts: [("stage_writes".to_owned(), writes)].into(),
            ..NodeResources::default()
        };
        Ok((0..3).map(node).collect())
    }

    fn settle(&mut self, rest: Rest) -> Result<Option<String>, TrialError> {
        self.told.push((format!("{rest:?}"), self.target.submitted_count));
        Ok(self.apart.clone())
    }

    fn inject(&mut self, fault: Fault) -> Result<String, String> {
        self.told.push((format!("{fault:?}"), self.target.submitted_count));
        match fault {
            Fault::KillFollower if !self.has_leader => Err("no node leads".to_owned()),
            Fault::Heal => {
                self.target.refused = (1, 30);
                Ok("heal".to_owned())
            }
            Fault::KillLeader
            | Fault::KillFollower
            | Fault::KillDataHolder
            | Fault::KillBalancer
            | Fault::Size(_)
            | Fault::Restart
            | Fault::PauseLeader
            | Fault::Resume
            | Fault::Loss(_)
            | Fault::Delay(_)
            | Fault::Rate(_)
            | Fault::PartitionLeader
            | Fault::PartitionFollowers
            | Fault::Policy(..) => Ok("done".to_owned()),
        }
    }

    fn broken(&mut self) -> Option<String> {
        None
    }

    fn stop(&mut self) -> Vec<String> {
        Vec::new()
    }
}

fn trial(faults: &[&str]) -> Parameters {
    let step = |action: &&str| FaultStep { at_ms: 20, action: (*action).to_owned() };
    Parameters {
        records: 4,
        value_bytes: 64,
        clients: 2,
        warmup_ms: 0,
        duration_ms: 100,
        interval_ms: 25,
        faults: faults.iter().map(step).collect(),
        ..Parameters::default()
    }
}

fn outcome(tested: &mut FakeStore, trial: &Parameters) -> TrialOutcome {
    run(tested, trial, None, &CancelFlag::default()).unwrap()
}

fn said(trial: &Parameters, outcome: TrialOutcome) -> Vec<&'static str> {
    let mut result = sample("X", 0, trial.clone(), 900);
    result.phases = outcome.phases;
    remarks::remarks(&result)
}

#[test]
fn a_store_that_does_nothing_has_no_throughput_and_its_trial_counts() {
    let found = outcome(&mut FakeStore::new([false, true], &[(0, 1)]), &trial(&[]));
    let run = &found.phases[1];
    assert_eq!((run.operations, found.invalid.len()), (0, 0), "{:?}", found.invalid);
    assert!(run.errors > 0 && run.throughput_ops_per_s == 0.0);
    assert_eq!(run.failed_latency[quantity::PUT].count, run.errors);
    let found = outcome(&mut FakeStore::new([true, true], &[(0, 1)]), &trial(&[]));
    assert!(found.invalid[0].contains("not loaded"), "{:?}", found.invalid);
}

#[test]
fn where_a_window_would_hold_few_operations_whole_rounds_are_measured() {
    for (answers_ms, warmup_ms, read_share, expected) in [
        // The window holds a hundred rounds and is timed. The last round ends with it and does not
        // count.
        (1, 0, 0.0, (198, 0.1)),
        // The window holds few rounds: the last one is finished, and there are at least five.
        (12, 0, 0.0, (18, 0.108)),
        (30, 0, 0.0, (10, 0.15)),
        (45, 50, 0.0, (10, 0.225)),
        (150, 50, 0.0, (10, 0.75)),
        // Five rounds would take too long for a window of 0.1 s, so that fewer are measured.
        (500, 0, 0.0, (4, 1.0)),
        (5000, 0, 0.0, (2, 5.0)),
        (45, 0, 0.5, (10, 0.225)),
        (5000, 50, 1.0, (2, 5.0)),
    ] {
        let mut tested = FakeStore::new([false, false], &[(0, 1)]);
        tested.target.answers_after = Duration::from_millis(answers_ms);
        let trial = Parameters { warmup_ms, read_share, ..trial(&[]) };
        let found = outcome(&mut tested, &trial);
        let run = &found.phases[1];
        assert!(found.invalid.is_empty(), "{:?}", found.invalid);
        assert_eq!((run.operations, run.seconds), expected, "{answers_ms} ms");
        let counted = run.timeline.iter().flat_map(|point| point.operations.values()).sum::<u64>();
        let length_ms = run.timeline.iter().map(|point| point.interval_ms).sum::<u64>();
        assert_eq!((counted, length_ms as f64 / 1e3), expected, "the time line at {answers_ms} ms");
        if (run.seconds - 0.1).abs() > 1e-9 {
            let exact = 2e3 / answers_ms as f64;
            assert!((run.throughput_ops_per_s / exact - 1.0).abs() < 1e-6, "{answers_ms} ms");
        }
    }
    // Faults happen at set times, so that their trial only finishes its last round.
    let mut tested = FakeStore::new([false, false], &[(0, 1)]);
    tested.target.answers_after = Duration::from_millis(45);
    assert_eq!(outcome(&mut tested, &trial(&["loss 1"])).phases[1].seconds, 0.135);
}

#[test]
fn a_run_has_as_many_clients_as_its_store_can_use() {
    // The last store answers so late that a timed try would see nothing.
    for (at_once, answers_ms, found) in
        [(8, 1, 8.0), (1, 1, 2.0), (1000, 1, 64.0), (1000, 60, 64.0)]
    {
        let mut tested = FakeStore::new([false, false], &[(0, 1)]);
        tested.target.at_once = at_once;
        tested.target.answers_after = Duration::from_millis(answers_ms);
        let trial = Parameters { clients_max: 100, ..trial(&[]) };
        assert_eq!((trial.sessions(), trial.problem()), (100, None));
        let outcome = outcome(&mut tested, &trial);
        assert_eq!(outcome.phases[1].numbers[quantity::CLIENTS_COUNT], found);
        let is_at_limit = said(&trial, outcome).contains(&remarks::MOST_CLIENTS);
        assert_eq!(is_at_limit, at_once == 1000, "{found} clients");
    }
}

/// The result of `trial` on a store that answers so many operations `at_once`, every millisecond.
fn with_curve(trial: &Parameters, at_once: usize, seat: Option<&Seat>) -> TrialResult {
    let mut tested = FakeStore::new([false, false], &[(0, 1)]);
    tested.target.at_once = at_once;
    let outcome = run(&mut tested, trial, seat, &CancelFlag::default()).unwrap();
    assert_eq!(outcome.invalid, [""; 0]);
    let mut result = sample("X", 0, Parameters { peak_plan: None, ..trial.clone() }, 900);
    result.phases = outcome.phases;
    result
}

fn client_counts(result: &TrialResult) -> Vec<u32> {
    result.load_curve().iter().map(|step| step.trial.config.clients).collect()
}

#[test]
fn the_peak_is_measured_anew_where_the_curve_levels_off_and_leaves_the_run_as_it_is() {
    for (at_once, clients, top) in [(2, 2, 256), (128, 128, 512), (100_000, 2048, 2048)] {
        let [plain, result] =
            [false, true].map(|peak| with_curve(&Parameters { peak, ..trial(&[]) }, at_once, None));
        assert_eq!(plain.phases[1].latency, result.phases[1].latency);
        assert!(plain.at_peak().is_none() && plain.load_curve().is_empty());
        assert_eq!(client_counts(&result), Vec::from_iter((0..=u32::ilog2(top)).map(|n| 1 << n)));
        for step in result.load_curve() {
            let expected = 1000.0 * f64::from(step.trial.config.clients.min(clients));
            let measured = step.phases[0].throughput_ops_per_s;
            assert!((measured / expected - 1.0).abs() < 0.011, "{measured}, not {expected}");
        }
        let peak = result.at_peak().unwrap();
        assert_eq!(peak.trial.config.clients, clients);
        let expected = 1000.0 * f64::from(clients);
        assert!((peak.phases[0].throughput_ops_per_s / expected - 1.0).abs() < 0.011, "{peak:?}");
        assert_eq!(remarks::remarks(&peak).contains(&remarks::MOST_CLIENTS), clients == 2048);
        assert_eq!(remarks::is_lower_bound(&peak), clients == 2048);
    }
}

#[test]
fn compared_stores_climb_one_ladder_and_each_has_its_own_best_step() {
    let trial = Parameters { peak: true, ..trial(&[]) };
    let results = crate::measure::time_slices::side_by_side(2, 1, |index, seat| {
        with_curve(&trial, [4, 128][index], Some(&seat))
    });
    for (result, best) in results.iter().zip([4, 128]) {
        assert_eq!(client_counts(result), [1, 2, 4, 8, 16, 32, 64, 128, 256, 512]);
        assert_eq!(Curve::of(result).unwrap().1.clients, best);
        assert_eq!(result.at_peak().unwrap().trial.config.clients, best);
    }
}

#[test]
fn a_later_repeat_measures_only_the_best_step_and_its_peak_is_not_below_its_run() {
    let peak_with = |clients| {
        let best = Some(BestStep { clients, round_us: 1000, cut: None });
        let peak_plan = Some(PeakPlan { best, ..PeakPlan::default() });
        let result = with_curve(&Parameters { peak: true, peak_plan, ..trial(&[]) }, 64, None);
        assert!(result.load_curve().is_empty());
        result.at_peak().unwrap().trial.config.clients
    };
    assert_eq!([16, 1].map(peak_with), [16, 2]);
}

#[test]
fn the_records_grow_with_the_readers_and_a_fixed_number_ends_the_curve() {
    let peak_with = |grown_bytes_max| {
        let peak_plan = Some(PeakPlan { grown_bytes_max, ..PeakPlan::default() });
        let (read_share, cache_bytes, records) = (1.0, 0, 64);
        let trial =
            Parameters { peak: true, peak_plan, read_share, cache_bytes, records, ..trial(&[]) };
        let result = with_curve(&trial, 32, None);
        assert_eq!(result.phases[1].live_user_bytes, 64 * 64, "the run keeps its records");
        let peak = result.at_peak().unwrap();
        assert_eq!(peak.phases[0].errors, 0, "a read has missed its record");
        let parameters = &peak.trial.config;
        let is_cut = remarks::remarks(&peak).contains(&remarks::PEAK_OF_RECORDS);
        (parameters.clients, parameters.records, is_cut)
    };
    assert_eq!([1 << 20, 0].map(peak_with), [(32, 256, false), (8, 64, true)]);
}

#[test]
fn a_run_whose_leader_is_at_another_site_is_invalid() {
    let sites = "east-us,japan-east,west-europe".to_owned();
    let mut trial = Parameters { sites, nodes: 3, code: "2+1".to_owned(), ..trial(&[]) };
    trial.normalise();
    let invalid = |leader| outcome(&mut FakeStore::new([false; 2], &[(leader, 1)]), &trial).invalid;
    assert!(invalid(0).is_empty() && invalid(1).len() == 1, "{:?}", invalid(1));
}

#[test]
fn one_move_of_the_leader_has_the_trial_repeated_or_leaves_its_peak_right() {
    let (sites, code) = ("east-us,japan-east,west-europe".to_owned(), "2+1".to_owned());
    let mut trial = Parameters { sites, nodes: 3, code, peak: true, ..trial(&[]) };
    trial.normalise();
    let mut valid_count = 0;
    // The leader is away at one of the times at which the trial asks for it.
    for asked_before in 0..24 {
        let leaders = [vec![(0, 1); asked_before], vec![(1, 2), (0, 3)]].concat();
        let mut tested = FakeStore::new([false; 2], &leaders);
        tested.target.at_once = 16;
        let TrialOutcome { phases, invalid, .. } = outcome(&mut tested, &trial);
        assert!(invalid.iter().all(|why| why.starts_with(LEADER_MOVED)), "{invalid:?}");
        if invalid.is_empty() {
            assert_eq!(phases[2].clients(), Some(16), "moved after {asked_before} questions");
            valid_count += 1;
        }
    }
    assert!(valid_count >= 16, "{valid_count}");
}

#[test]
fn no_more_clients_are_chosen_than_the_generator_can_serve() {
    let mut tested = FakeStore::new([false, false], &[(0, 1)]);
    (tested.target.seen_at_once, tested.target.answers_after) = (8, Duration::from_millis(10));
    let found = outcome(&mut tested, &Parameters { clients_max: 100, ..trial(&[]) });
    assert_eq!(found.phases[1].numbers[quantity::CLIENTS_COUNT], 8.0);
    assert!(found.invalid.is_empty(), "{:?}", found.invalid);
}

#[test]
fn a_fault_that_cannot_be_carried_out_is_an_event_and_the_run_goes_on() {
    let trial = trial(&["kill follower", "loss 1"]);
    let mut tested = FakeStore { has_leader: false, ..FakeStore::new([false, false], &[(0, 1)]) };
    let found = outcome(&mut tested, &trial);
    let run = &found.phases[1];
    assert!(found.invalid.is_empty() && run.operations > 0, "{:?}", found.invalid);
    let events: Vec<&str> = run.events.iter().map(|event| event.name.as_str()).collect();
    assert_eq!(events, ["kill follower: not done, no node leads", "done"]);
    assert_eq!(run.numbers[quantity::FAULTS_NOT_DONE], 1.0);
    assert_eq!(said(&trial, found), [remarks::NOT_DONE]);
}

#[test]
fn a_search_for_a_capacity_allows_nodes_with_slow_links_to_lag() {
    for (node_rate_shares, is_invalid) in [(vec![1.0, 0.1], false), (Vec::new(), true)] {
        let mut tested = FakeStore::new([false, false], &[(0, 1)]);
        tested.apart = Some("apart".to_owned());
        let (kind, offered_ops_per_s) = (TrialKind::Capacity, 500.0);
        let trial = Parameters { kind, offered_ops_per_s, node_rate_shares, ..trial(&[]) };
        let invalid = outcome(&mut tested, &trial).invalid;
        assert_eq!(invalid.contains(&"apart".to_owned()), is_invalid, "{invalid:?}");
    }
}

#[test]
fn nodes_that_return_have_missed_every_record_and_are_whole_before_the_run() {
    let trial = Parameters { failed_nodes: 2, failed_nodes_return: true, ..trial(&[]) };
    let mut tested = FakeStore::new([false, false], &[(0, 1)]);
    let found = outcome(&mut tested, &trial);
    assert!(found.invalid.is_empty() && found.phases.len() == 2, "{:?}", found.invalid);
    let told = tested.told.iter().map(|(what, count)| (what.as_str(), *count));
    let kill = ("KillFollower", 4);
    let expected = [("Level", 4), kill, kill, ("Restart", 8), ("Whole", 8)];
    assert_eq!(told.take(5).collect::<Vec<_>>(), expected);
}

#[test]
fn nodes_that_return_in_virtual_time_hold_their_shards_again() {
    let mut trial = Parameters {
        target: TrialTarget::Sim,
        failed_nodes: 2,
        failed_nodes_return: true,
        ..trial(&[])
    };
    trial.normalise();
    let mut tested = SimulatedStore::start(&trial, &CancelFlag::default()).unwrap();
    let found = run(&mut tested, &trial, None, &CancelFlag::default()).unwrap();
    assert!(found.invalid.is_empty(), "{:?}", found.invalid);
    let nodes = &found.phases[1].nodes;
    assert!(nodes.len() == 5 && nodes.iter().all(|node| node.payload_bytes > 0), "{nodes:?}");
    assert!(nodes.iter().all(|node| node.count("cache_hits").is_some()), "{nodes:?}");
}

#[test]
fn nodes_return_only_where_the_others_can_write_without_them() {
    let checked = |policy: &str, failed_nodes: u8| {
        let policy = policy.to_owned();
        let trial = Parameters { policy, failed_nodes, failed_nodes_return: true, ..trial(&[]) };
        trial.cannot_serve()
    };
    assert_eq!([checked("craft", 2), checked("rs-paxos", 1)], [None, None]);
    let why = checked("rs-paxos", 2).unwrap();
    assert!(why.contains("RS-Paxos 3+2 tolerates at most 1"), "{why}");
}

#[test]
fn a_cluster_is_healed_when_every_client_is_served() {
    let found = outcome(&mut FakeStore::new([false, false], &[(0, 1)]), &trial(&["heal"]));
    let healed = &found.phases[1].samples[quantity::HEAL_MS];
    assert!(healed.len() == 1 && (30.0..35.0).contains(&healed[0]), "{healed:?}");
}

#[test]
fn unplanned_elections_are_counted_and_leave_out_the_leaders_numbers() {
    // `used` is called before and after the load, and before and after the run.
    let steady = [(0, 3), (0, 3), (0, 3), (0, 3)];
    let moved = [(0, 3), (0, 3), (0, 3), (1, 5)];
    let again = [(0, 3), (0, 3), (0, 3), (0, 4)];
    for (leaders, faults, elections, has_one) in [
        (steady, &[][..], None, true),
        (moved, &["loss 1"][..], Some(2.0), false),
        (again, &[][..], Some(1.0), false),
        (moved, &["kill leader"][..], None, false),
    ] {
        let trial = trial(faults);
        let found = outcome(&mut FakeStore::new([false, false], &leaders), &trial);
        let run = &found.phases[1];
        assert!(found.invalid.is_empty(), "{:?}", found.invalid);
        assert_eq!(run.numbers.get(quantity::UNPLANNED_ELECTIONS).copied(), elections);
        assert_eq!(run.leader_at_start, Some(Leadership { node: 0, round: 3 }));
        assert_eq!(run.has_one_leader(), has_one);
        assert_eq!(run.numbers.contains_key(quantity::STAGE_SYNC_US), has_one);
        let remark = elections.map(|_| remarks::ELECTION);
        assert_eq!(said(&trial, found).first().copied(), remark);
    }
}

#[test]
fn a_run_tells_how_much_of_its_time_the_cores_were_idle_or_stolen() {
    for (stolen, share, remark) in [(5, 0.05, None), (6, 0.06, Some(remarks::STOLEN))] {
        let (mut tested, trial) = (FakeStore::new([false, false], &[(0, 1)]), trial(&[]));
        tested.ticks = MachineTimes { working: 60 - stolen, idle: 40, stolen };
        let found = outcome(&mut tested, &trial);
        let numbers = &found.phases[1].numbers;
        assert_eq!([numbers[quantity::IDLE_SHARE], numbers[quantity::STOLEN_SHARE]], [0.4, share]);
        assert_eq!(said(&trial, found).first().copied(), remark);
    }
}

#[test]
fn records_that_were_inserted_are_live_after_the_run() {
    let mut trial = Parameters { warmup_ms: 100, ..trial(&[]) };
    (trial.workload, trial.records) = ("d".to_owned(), 50);
    trial.normalise();
    let mut tested = FakeStore::new([false, false], &[(0, 1)]);
    let found = outcome(&mut tested, &trial);
    let records = tested.target.inner.key_count() as u64;
    assert!(records > 50);
    let live: Vec<u64> = found.phases.iter().map(|phase| phase.live_user_bytes).collect();
    assert_eq!(live, [50 * trial.value_bytes, records * trial.value_bytes]);
}

#[test]
fn an_open_loop_keeps_its_service_times_its_parts_and_its_kinds() {
    let mut trial = trial(&[]);
    (trial.workload, trial.records, trial.offered_ops_per_s) = ("f".to_owned(), 50, 5000.0);
    trial.normalise();
    assert_eq!((trial.distribution.as_str(), trial.problem()), ("zipfian", None));
    let found = outcome(&mut FakeStore::new([false, false], &[(0, 1)]), &trial);
    let run = &found.phases[1];
    // Two sessions of a millisecond or two: only the latency from due time includes the queue.
    let (due, sent) = (&run.latency[quantity::GET], &run.service_latency[quantity::GET]);
    assert!(due.p50_us > 5 * sent.p50_us && sent.p50_us < 2000, "{} {}", due.p50_us, sent.p50_us);
    assert!(run.not_started > 100, "{}", run.not_started);
    let all: u64 = run.latency.values().map(|latency| latency.count).sum();
    let started: u64 = run.service_latency.values().map(|latency| latency.count).sum();
    assert_eq!(all, started + run.not_started);
    let rmw = run.service_latency[quantity::RMW].count;
    assert_eq!(run.user_bytes_written, rmw * trial.value_bytes, "only what was written counts");
    let parts = [quantity::RMW_READ, quantity::RMW_PUT];
    assert_eq!(parts.map(|part| run.part_latency[part].count), [2 * rmw, rmw]);
    assert!(run.lag.as_ref().unwrap().count > 0);
    assert_eq!(run.distribution.as_deref(), Some("zipfian"));
    assert_eq!(run.update.as_deref(), Some("ycsb"));
    let point = &run.timeline[0];
    assert!(point.operations[quantity::GET] > 0 && point.operations[quantity::RMW] > 0);
    assert!(point.kinds[quantity::GET].p50_us > 0);
    // A closed loop has one latency: operations are due when they are sent.
    trial.offered_ops_per_s = 0.0;
    let found = outcome(&mut FakeStore::new([false, false], &[(0, 1)]), &trial);
    assert!(found.phases[1].service_latency.is_empty() && found.phases[1].not_started == 0);
}

#[test]
fn a_trial_counts_and_is_marked_when_its_generator_was_late() {
    let mut tested = FakeStore::new([false, false], &[(0, 1)]);
    (tested.target.seen_at_once, tested.target.answers_after) = (1, Duration::from_millis(10));
    let trial = Parameters { duration_ms: 2000, ..trial(&[]) };
    let found = outcome(&mut tested, &trial);
    assert!(found.invalid.is_empty(), "{:?}", found.invalid);
    assert_eq!(said(&trial, found), [remarks::LATE_GENERATOR]);
}

#[test]
fn time_slices_add_up_to_the_whole_run_and_are_long_against_the_slowest_store() {
    let trial = Parameters { warmup_ms: 200, duration_ms: 2000, ..trial(&[]) };
    // A time slice has a quarter of a second, or 50 rounds of the slower store.
    for (slower_ms, slices) in [(2, Some(8.0)), (12, Some(3.0)), (30, None)] {
        let runs = crate::measure::time_slices::side_by_side(2, 1, |index, seat| {
            let mut tested = FakeStore::new([false, false], &[(0, 1)]);
            tested.target.answers_after = Duration::from_millis([1, slower_ms][index]);
            run(&mut tested, &trial, Some(&seat), &CancelFlag::default()).unwrap().phases.remove(1)
        });
        for (run, ms) in runs.iter().zip([1, slower_ms]) {
            assert_eq!(run.numbers.get(quantity::TURNS_COUNT).copied(), slices);
            assert!((run.seconds - 2.0).abs() < 1e-6, "{}", run.seconds);
            assert!((run.throughput_ops_per_s * ms as f64 / 2e3 - 1.0).abs() < 0.02, "{run:?}");
            let in_intervals = run.timeline.iter().flat_map(|point| point.operations.values());
            assert_eq!(in_intervals.sum::<u64>(), run.operations);
            assert!(slices.is_none_or(|slices| run.timeline.len() as f64 == slices));
        }
    }
}
