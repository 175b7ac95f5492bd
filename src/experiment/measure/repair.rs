//! Measures how long a returning or new node needs until it holds all its data, and the cost.
//!
//! A local cluster holds all records. In a trial of kind `rejoin`, a follower is
//! killed, every record is overwritten, and the node is started again with its old data. In a trial
//! of kind `replace`, a follower is killed for good and an operator's command puts a new node in
//! its place. Time counts from the start of the node's process until the node has applied what the
//! leader has and lacks no shard; for a new node, until the change of members is settled as well.
//! The cost is the bytes that all other nodes sent in this time. With `busy_clients`, whose bytes
//! would count too, it is the throughput that they lose. The nodes end with the calling thread.

use super::busy::Busy;
use super::history::judge;
use crate::hosts::{Cluster, Site};
use crate::model::error::{TrialError, failed};
use crate::model::quantity;
use crate::model::result::{PhaseResult, TrialOutcome};
use crate::model::trial::{Parameters, TrialKind};
use crate::systems::processes::{config_at, replace_links};
use distkv_bench::targets::ClusterTarget;
use distkv_bench::{CancelFlag, HistoryRecorder, Phase, RecordedTarget, Target as _, TargetOp};
use distkv_core::kv::{Admin, NodeStatus, Role};
use distkv_core::replica::LATE_SHARD_REQUESTS;
use distkv_core::rng::Rng;
use distkv_core::types::{Bytes, Code, NodeId, ReadMode};
use distkv_store::client::Client;
use distkv_store::system::distance::{emulated_round_trip_ms, stretched};
use std::path::Path;
use std::time::{Duration, Instant};

#[derive(Clone, Copy, Debug)]
struct Repair {
    began: Instant,
    took: Duration,
    bytes: u64,
    late_requests: u64,
}

/// Runs a trial of kind `rejoin` or `replace`, with the cluster's files in `dir`.
pub(super) fn measure(
    site: &Site,
    trial: &Parameters,
    dir: &Path,
    cancel: &CancelFlag,
) -> Result<TrialOutcome, TrialError> {
    let config = config_at(site, trial)?;
    let (code, plan) = (config.code, RepairPlan::of(trial));
    let round_trip_ms = emulated_round_trip_ms(&config).map_err(failed)? + site.round_trip_ms();
    let limit = stretched(config.timing.election(), LIMIT);
    let mut cluster = site.start(config, plan.nice, dir)?;
    cluster.wait_for_leader(LIMIT)?;
    let client = Client::new(cluster.cluster(), plan.timeout).map_err(failed)?;
    // On a slow link, answers wait in its queue, and frequent questions would take much of its rate.
    let queue = trial.link_time(trial.queue_bytes as f64).min(Duration::from_secs(1));
    // A node that has just started must first be greeted.
    let way = queue + Duration::from_secs_f64(2e-3 * round_trip_ms);
    let operator = Client::new(cluster.cluster(), STATUS_TIMEOUT + way).map_err(failed)?;
    let watcher = Client::new(cluster.cluster(), WATCH_TIMEOUT + way).map_err(failed)?;
    let value_bytes = usize::try_from(plan.value_bytes).map_err(failed)?;
    let rng = Rng::new(plan.seed);
    let mut repaired = RepairedCluster {
        cluster,
        client,
        operator,
        watcher,
        cancel,
        records: plan.records,
        timeout: plan.timeout,
        recorder: HistoryRecorder::default(),
        value_bytes,
        rng,
        lifted_mbit: trial.loads_unlimited().then_some(trial.rate_mbit),
        pause: ASK_EVERY.max(trial.link_time(ASKED_APART_BYTES)),
        limit: limit + trial.link_time(3.0 * plan.records as f64 * plan.value_bytes as f64),
    };
    repaired.write_all()?;
    let (mut busy, config) = (Busy::of(trial)?, repaired.cluster.cluster().clone());
    let (mut repairs, mut shares, mut others) =
        (Vec::new(), Vec::new(), HistoryRecorder::default());
    for round in 0..plan.kills {
        let mut repair = || {
            if plan.is_replaced {
                repaired.replace(round, code.n(), code)
            } else {
                repaired.rejoin()
            }
        };
        let Some(busy) = &mut busy else {
            repairs.push(repair()?);
            continue;
        };
        let warmup = busy.warmup;
        let (healthy, repair) = busy.during(&config, &mut others, || {
            let from = Instant::now() + warmup;
            std::thread::sleep(warmup * 3);
            (from..Instant::now(), repair())
        })?;
        let repair @ Repair { began, took, .. } = repair?;
        shares.push(
            others.throughput(&(began..began + took)) / others.throughput(&healthy).max(1e-9),
        );
        repairs.push(repair);
    }
    let mut reader = repaired.target()?;
    repaired.recorder.read_back(&mut reader);
    repaired.recorder.join(others);
    let unclean = repaired.cluster.stop();
    let all = |measure: fn(&Repair) -> f64| repairs.iter().map(measure).collect::<Vec<f64>>();
    let samples = [
        (quantity::REPAIR_SECONDS.to_owned(), all(|repair| repair.took.as_secs_f64())),
        match busy {
            Some(_) => (quantity::REPAIR_THROUGHPUT_SHARE.to_owned(), shares),
            None => (quantity::REPAIR_BYTES.to_owned(), all(|repair| repair.bytes as f64)),
        },
        (quantity::REPAIR_LATE_COUNT.to_owned(), all(|repair| repair.late_requests as f64)),
    ];
    let run = PhaseResult {
        name: Phase::Run.to_string(),
        operations: repairs.len() as u64,
        seconds: repairs.iter().map(|repair| repair.took.as_secs_f64()).sum(),
        live_user_bytes: plan.records * plan.value_bytes,
        samples: samples.into(),
        ..PhaseResult::default()
    };
    let invalid = unclean.into_iter().map(|node| format!("{node} did not stop by itself"));
    let invalid = invalid.collect();
    let mut outcome = TrialOutcome { phases: vec![run], invalid, ..TrialOutcome::default() };
    judge(&repaired.recorder, ReadMode::Linearizable, &mut outcome);
    Ok(outcome)
}

/// All that a repair takes from the trial's parameters, beside the cluster file.
#[derive(Debug)]
pub(super) struct RepairPlan {
    is_replaced: bool,
    kills: u32,
    records: u64,
    value_bytes: u64,
    timeout: Duration,
    nice: u8,
    seed: u64,
}

impl RepairPlan {
    pub(super) fn of(trial: &Parameters) -> Self {
        let Parameters { kills, records, value_bytes, nice, seed, .. } = *trial;
        let (is_replaced, timeout) = (trial.kind == TrialKind::Replace, trial.operation_timeout());
        Self { is_replaced, kills, records, value_bytes, timeout, nice, seed }
    }
}

struct RepairedCluster<'a> {
    cluster: Cluster,
    client: Client,
    /// Finds the leader. It asks all nodes, and waits for the dead ones.
    operator: Client,
    /// Asks single nodes while a repair is timed.
    watcher: Client,
    cancel: &'a CancelFlag,
    records: u64,
    value_bytes: usize,
    rng: Rng,
    timeout: Duration,
    recorder: HistoryRecorder,
    /// The rate of the links, if records are written without it.
    lifted_mbit: Option<f64>,
    /// The pause between two questions, and the longest wait for any event.
    pause: Duration,
    limit: Duration,
}

impl RepairedCluster<'_> {
    /// Writes every record with new random bytes.
    fn write_all(&mut self) -> Result<(), TrialError> {
        if self.lifted_mbit.is_some() {
            replace_links(&self.cluster, &mut self.client, 0.0)?;
        }
        let (mut writer, mut ended) = (self.target()?, Vec::new());
        for record in 0..self.records {
            self.check_cancelled()?;
            let mut value = vec![0; self.value_bytes];
            self.rng.fill(&mut value);
            let key = format!("record-{record}");
            let mut writer =
                RecordedTarget { target: &mut writer, recorder: Some(&mut self.recorder) };
            writer.submit(0, TargetOp::Put { key: key.into(), value: Bytes::from(value) });
            while ended.is_empty() {
                writer.wait(&mut ended, Instant::now() + self.timeout).map_err(failed)?;
            }
            if let Some(bad) = ended.pop().filter(|put| put.outcome.is_bad()) {
                return Err(failed(format!("record {record} was not written: {:?}", bad.outcome)));
            }
        }
        self.lifted_mbit.map_or(Ok(()), |rate| replace_links(&self.cluster, &mut self.client, rate))
    }

    fn target(&self) -> Result<ClusterTarget, TrialError> {
        ClusterTarget::new(self.cluster.cluster(), 1, self.timeout).map_err(failed)
    }

    fn check_cancelled(&self) -> Result<(), TrialError> {
        if self.cancel.is_cancelled() { Err(TrialError::Cancelled) } else { Ok(()) }
    }

    /// Kills a follower, overwrites every record, and starts the follower again.
    fn rejoin(&mut self) -> Result<Repair, TrialError> {
        let (node, leader) = self.kill_follower()?;
        self.write_all()?;
        let sent_before = self.sent_bytes(node)?;
        let began = Instant::now();
        self.cluster.start_node(node)?;
        let missed = std::cell::OnceCell::new();
        self.until(began, leader, |repaired, leader| {
            let own = repaired.watcher.status(node).map_err(failed)?;
            Ok(own.is_some_and(|own| {
                let lacks = (own.storage.restoring.is_some(), own.storage.repairing.is_some());
                own.applied >= *missed.get_or_init(|| leader.applied) && lacks == (false, false)
            }))
        })?;
        self.repair(began, node, sent_before)
    }

    /// Kills a follower, and puts a node with the next free id in its place.
    fn replace(&mut self, round: u32, nodes: u8, code: Code) -> Result<Repair, TrialError> {
        let (old, leader) = self.kill_follower()?;
        let number = u32::from(nodes) + round;
        let new = NodeId(u8::try_from(number).map_err(failed)?);
        let sent_before = self.sent_bytes(new)?;
        let began = Instant::now();
        let address = self.cluster.start_newcomer(new)?;
        let (joins, leaves) = (Some((new.0, address)), Some(old.0));
        let change = Admin::Change { joins, leaves, k: code.k(), m: code.m() };
        self.client.admin(change).map_err(failed)?;
        self.until(began, leader, |_, leader| {
            let is_member = leader.members.iter().any(|member| member.node == new.0);
            Ok(is_member && leader.change.is_none() && leader.settled)
        })?;
        self.repair(began, new, sent_before)
    }

    fn repair(
        &mut self,
        began: Instant,
        node: NodeId,
        sent_before: u64,
    ) -> Result<Repair, TrialError> {
        let took = began.elapsed();
        let bytes = self.sent_bytes(node)?.saturating_sub(sent_before);
        // The node counts from its start, with which its repair began.
        let own = self.cluster.reports()?.remove(&node);
        let late = own.and_then(|mut own| own.resources.counts.remove(LATE_SHARD_REQUESTS));
        Ok(Repair { began, took, bytes, late_requests: late.unwrap_or(0) })
    }

    /// Bytes that all nodes but `node` have sent since their start.
    fn sent_bytes(&mut self, node: NodeId) -> Result<u64, TrialError> {
        let reports = self.cluster.reports()?;
        let others = reports.iter().filter(|(other, _)| **other != node);
        Ok(others.map(|(_, report)| report.bytes_sent).sum())
    }

    /// Kills the member before the leader in the order of ids. Returns its id and the leader's.
    fn kill_follower(&mut self) -> Result<(NodeId, NodeId), TrialError> {
        let leader = self.leader()?;
        let members: Vec<u8> = leader.members.iter().map(|member| member.node).collect();
        let place = members.iter().position(|member| *member == leader.node).unwrap_or(0);
        let node = NodeId(members[(place + members.len() - 1) % members.len()]);
        self.cluster.kill(node)?;
        Ok((node, NodeId(leader.node)))
    }

    /// The status of the leader. Waits until there is one.
    fn leader(&mut self) -> Result<NodeStatus, TrialError> {
        let deadline = Instant::now() + self.limit;
        loop {
            self.check_cancelled()?;
            let statuses = self.operator.statuses().map_err(failed)?;
            let known = statuses.into_iter().filter_map(|(_, status)| status);
            if let Some(leader) = NodeStatus::of_leader(known) {
                return Ok(leader);
            }
            self.wait(deadline, "a leader")?;
        }
    }

    /// Asks the leader for its status until `is_over` holds.
    fn until(
        &mut self,
        began: Instant,
        leader: NodeId,
        is_over: impl Fn(&mut Self, &NodeStatus) -> Result<bool, TrialError>,
    ) -> Result<(), TrialError> {
        let mut leader = leader;
        let mut unanswered = 0;
        loop {
            self.check_cancelled()?;
            let status = self.watcher.status(leader).map_err(failed)?;
            match status.filter(|status| status.role == Role::Leader) {
                Some(status) if is_over(self, &status)? => return Ok(()),
                Some(_) => unanswered = 0,
                // Single questions may be lost on a busy machine.
                None if unanswered < UNANSWERED_MAX => unanswered += 1,
                None => leader = NodeId(self.leader()?.node),
            }
            self.wait(began + self.limit, "the node to catch up")?;
        }
    }

    fn wait(&self, deadline: Instant, what: &str) -> Result<(), TrialError> {
        if Instant::now() >= deadline {
            let seconds = self.limit.as_secs();
            return Err(failed(format!("timed out after {seconds} s waiting for {what}")));
        }
        std::thread::sleep(self.pause);
        Ok(())
    }
}

/// The longest wait for any event on unlimited links.
const LIMIT: Duration = Duration::from_secs(60);
/// The wait for one answer; after it the question is repeated.
const STATUS_TIMEOUT: Duration = Duration::from_millis(250);
/// The wait for one answer while a repair is timed. It is short, because questions to a process
/// that is still starting are lost.
const WATCH_TIMEOUT: Duration = Duration::from_millis(15);
/// Unanswered questions to the leader after which all nodes are asked who leads.
const UNANSWERED_MAX: u32 = 20;
/// The pause between two questions. With [`WATCH_TIMEOUT`] it is the resolution of the times.
const ASK_EVERY: Duration = Duration::from_millis(5);
/// A limited link carries so much between two questions, which then take about 1 % of it.
const ASKED_APART_BYTES: f64 = 50_000.0;
