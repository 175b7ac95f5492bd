//! Measures how long a cluster is unavailable after its leader is killed.
//!
//! The cluster is under light load when its leader is killed with SIGKILL. The surviving nodes are
//! then polled for their role every few milliseconds, while clients write new values and read old
//! ones, of which a follower holds only a shard. Three times are measured from the kill: until a
//! node reports that it leads with a higher ballot, until the first write submitted after the kill
//! succeeds, and until the first such linearizable read succeeds. The killed node is then
//! restarted, and the next kill waits until it has caught up. The nodes exit when the calling
//! thread does.
//!
//! In a trial, `busy_clients` put the cluster under full load around each kill. The timed write and
//! read then use small values.

use super::busy::Busy;
use crate::hosts::{Cluster, Site};
use crate::model::error::{TrialError, failed};
use distkv_bench::targets::cluster::{cluster_op, target_outcome};
use distkv_bench::{CancelFlag, HistoryRecorder, TargetCompletion, TargetOp};
use distkv_core::client::{ClientOutcome, Completion, SubmitError};
use distkv_core::config::ClusterConfig;
use distkv_core::kv::{NodeStatus, Outcome};
use distkv_core::rng::Rng;
use distkv_core::types::{Bytes, NodeId};
use distkv_store::client::{ClientDriver, DriverError};
use distkv_store::node::launcher::LaunchError;
use distkv_store::system::distance::stretched;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::time::{Duration, Instant};
use thiserror::Error;

/// The parameters of a failover measurement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct FailoverPlan {
    pub kills: usize,
    pub value_bytes: usize,
    /// The seed for the pauses between kills. Their lengths are random, so that kills occur at any
    /// point between two heartbeats.
    pub seed: u64,
    pub nice: u8,
}

/// The measurements for one killed leader.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Kill {
    /// The id of the killed node.
    pub killed: u8,
    /// The id of the new leader.
    pub leader: u8,
    /// The time from the kill until the new leader reported that it leads, in milliseconds.
    pub leader_ms: f64,
    /// The time from the kill until a write submitted after it was acknowledged, in milliseconds.
    pub commit_ms: f64,
    /// The time from the kill until a linearizable read submitted after it was answered, in
    /// milliseconds.
    pub read_ms: f64,
    /// The number of election attempts by the surviving nodes in this time. All but one of them
    /// failed.
    pub campaigns: u64,
}

/// The distribution of one failover time over all kills.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct Spread {
    pub median_ms: f64,
    /// The 99th percentile by the nearest-rank method, in milliseconds.
    pub p99_ms: f64,
    pub min_ms: f64,
    pub max_ms: f64,
    /// The lower edge in milliseconds and the count of each non-empty bucket. Buckets are
    /// [`BUCKET_MS`] wide.
    pub histogram: Vec<(u64, u64)>,
}

/// The result of a failover measurement.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct FailoverReport {
    pub schema_version: u32,
    pub policy: String,
    pub code: String,
    pub nodes: usize,
    /// The cluster's minimum election timeout, in milliseconds.
    pub election_ms: u64,
    pub leader: Spread,
    pub commit: Spread,
    pub read: Spread,
    pub kills: Vec<Kill>,
}

/// The reason why a failover measurement ended early.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum FailoverError {
    #[error(transparent)]
    Launch(#[from] LaunchError),
    #[error(transparent)]
    Driver(#[from] DriverError),
    #[error(transparent)]
    Submit(#[from] SubmitError),
    #[error(
        "timed out after {seconds} s waiting for {what}; see the nodes' logs in the cluster's \
         directory"
    )]
    Stuck { what: &'static str, seconds: f64 },
    #[error("cancelled")]
    Cancelled,
}

/// Runs `plan` on a new cluster of `config` in `dir`, and calls `progress` after each kill.
///
/// After an error, [`FailoverReport::of`] can build a report from the kills so far.
///
/// # Errors
/// Returns a [`FailoverError`] if the measurement cannot be completed. No node is left running.
pub fn run_failover(
    site: &Site,
    config: ClusterConfig,
    dir: &Path,
    plan: FailoverPlan,
    cancel: &CancelFlag,
    mut progress: impl FnMut(usize, &Kill),
) -> Result<FailoverReport, FailoverError> {
    let mut cluster = site.start(config.clone(), plan.nice, dir)?;
    cluster.wait_for_leader(LIMIT)?;
    let mut watch = Watch::new(&cluster, plan)?;
    watch.load()?;
    let mut kills = Vec::with_capacity(plan.kills);
    while kills.len() < plan.kills {
        if cancel.is_cancelled() {
            return Err(FailoverError::Cancelled);
        }
        let before = watch.settle(&cluster)?;
        let killed = NodeId(before.node);
        let kill = watch.kill(&mut cluster, &before)?;
        cluster.start_node(killed)?;
        progress(kills.len() + 1, &kill);
        kills.push(kill);
    }
    cluster.stop();
    Ok(FailoverReport::of(&config, kills))
}

/// The kills of a trial on a started cluster, and all that its clients saw.
pub(super) fn of_trial(
    mut cluster: Cluster,
    mut plan: FailoverPlan,
    mut busy: Option<Busy>,
    cancel: &CancelFlag,
) -> Result<(Vec<Kill>, HistoryRecorder), TrialError> {
    cluster.wait_for_leader(LIMIT)?;
    if busy.is_some() {
        plan.value_bytes = plan.value_bytes.min(1024);
    }
    let (config, mut kills, mut others) =
        (cluster.cluster().clone(), Vec::new(), HistoryRecorder::default());
    let mut watch = Watch::new(&cluster, plan).map_err(failed)?;
    watch.load().map_err(failed)?;
    let warmup = busy.as_ref().map_or(Duration::ZERO, |busy| busy.warmup);
    while kills.len() < plan.kills {
        if cancel.is_cancelled() {
            return Err(TrialError::Cancelled);
        }
        let before = watch.settle(&cluster).map_err(failed)?;
        let mut kill = || {
            std::thread::sleep(warmup.mul_f64(1.0 + watch.rng.unit() / 2.0));
            watch.kill(&mut cluster, &before)
        };
        let kill = match &mut busy {
            Some(busy) => busy.during(&config, &mut others, kill)?,
            None => kill(),
        };
        kills.push(kill.map_err(failed)?);
        cluster.start_node(NodeId(before.node))?;
    }
    cluster.stop();
    watch.recorder.join(others);
    Ok((kills, watch.recorder))
}

impl FailoverReport {
    /// The version of the report format that this crate writes.
    pub const SCHEMA_VERSION: u32 = 2;

    /// Builds the report for `kills` in a cluster of `config`.
    pub fn of(config: &ClusterConfig, kills: Vec<Kill>) -> Self {
        let spread = |time: fn(&Kill) -> f64| Spread::of(kills.iter().map(time).collect());
        Self {
            schema_version: Self::SCHEMA_VERSION,
            policy: config.named_policy().to_string(),
            code: config.code.to_string(),
            nodes: config.members.len(),
            election_ms: config.timing.election_ms,
            leader: spread(|kill| kill.leader_ms),
            commit: spread(|kill| kill.commit_ms),
            read: spread(|kill| kill.read_ms),
            kills,
        }
    }
}

impl Spread {
    /// Returns the distribution of `times_ms`. All statistics are zero if it is empty.
    pub fn of(mut times_ms: Vec<f64>) -> Self {
        times_ms.sort_by(f64::total_cmp);
        let at = |hundredths: usize| {
            let rank = (times_ms.len() * hundredths).div_ceil(100).max(1);
            times_ms.get(rank - 1).copied().unwrap_or(0.0)
        };
        let mut histogram: BTreeMap<u64, u64> = BTreeMap::new();
        for time in &times_ms {
            let millis = Duration::try_from_secs_f64(time / 1e3).map_or(0, |span| span.as_millis());
            let millis = u64::try_from(millis).unwrap_or(u64::MAX);
            *histogram.entry(millis / BUCKET_MS * BUCKET_MS).or_default() += 1;
        }
        Self {
            median_ms: at(50),
            p99_ms: at(99),
            min_ms: at(0),
            max_ms: at(100),
            histogram: histogram.into_iter().collect(),
        }
    }
}

/// A client that loads the cluster and asks its nodes for their roles.
///
/// Its first sessions put, the next ones read, and each of the last asks one node for its status. A
/// session has one request at a time.
struct Watch {
    driver: ClientDriver,
    /// The longest wait for any event.
    limit: Duration,
    nodes: Vec<NodeId>,
    value: Bytes,
    rng: Rng,
    /// Submission time of the request under way, by session.
    submitted: Vec<Option<Instant>>,
    seen: BTreeMap<NodeId, NodeStatus>,
    /// Submission and end of the last successful put.
    last_put: Option<(Instant, Instant)>,
    /// Submission and end of the last successful read.
    last_read: Option<(Instant, Instant)>,
    next_load_at: Instant,
    next_question_at: Instant,
    recorder: HistoryRecorder,
}

impl Watch {
    fn new(cluster: &Cluster, plan: FailoverPlan) -> Result<Self, FailoverError> {
        let nodes = cluster.nodes();
        let sessions = FIRST_STATUS + nodes.len();
        let limit = stretched(cluster.cluster().timing.election(), LIMIT);
        let driver = ClientDriver::with(cluster.cluster(), sessions, |config| {
            // Short timeouts, because the client's own waits are part of the measured times.
            config.attempt_timeout = Duration::from_millis(15);
            config.backoff_min = Duration::from_millis(2);
            config.backoff_max = Duration::from_millis(5);
            config.operation_timeout = limit;
        })?;
        let now = Instant::now();
        Ok(Self {
            driver,
            limit,
            nodes,
            value: vec![7; plan.value_bytes].into(),
            rng: Rng::new(plan.seed),
            submitted: vec![None; sessions],
            seen: BTreeMap::new(),
            last_put: None,
            last_read: None,
            next_load_at: now,
            next_question_at: now,
            recorder: HistoryRecorder::default(),
        })
    }

    /// Writes the values that are read later.
    fn load(&mut self) -> Result<(), FailoverError> {
        let (deadline, mut numbers) = (Instant::now() + self.limit, 0..OLD_KEYS);
        loop {
            while let Some((session, number)) =
                self.idle(PUTS).and_then(|session| Some((session, numbers.next()?)))
            {
                let value = self.value.clone();
                self.submit(session, TargetOp::Put { key: old_key(number), value })?;
            }
            if self.submitted.iter().all(Option::is_none) {
                return Ok(());
            }
            self.collect(deadline)?;
            if Instant::now() >= deadline {
                return Err(self.stuck("the initial writes"));
            }
        }
    }

    /// The first session in `sessions` without a request.
    fn idle(&self, mut sessions: Range<usize>) -> Option<usize> {
        sessions.find(|session| self.submitted[*session].is_none())
    }

    /// Submits the requests that are due and handles answers until the next ones are. The node
    /// `dead` is not asked.
    fn step(&mut self, dead: Option<NodeId>) -> Result<(), FailoverError> {
        let now = Instant::now();
        if now >= self.next_load_at {
            self.next_load_at = now + LOAD_EVERY;
            if let Some(session) = self.idle(PUTS) {
                let key = Bytes::from(format!("key-{session}"));
                self.submit(session, TargetOp::Put { key, value: self.value.clone() })?;
            }
            if let Some(session) = self.idle(READS) {
                let key = old_key(self.rng.below(OLD_KEYS));
                self.submit(session, TargetOp::Read { key })?;
            }
        }
        if now >= self.next_question_at {
            self.next_question_at = now + ASK_EVERY;
            for (session, node) in (FIRST_STATUS..).zip(&self.nodes) {
                if Some(*node) != dead && self.submitted[session].is_none() {
                    self.driver.submit_status(session, *node, self.limit)?;
                    self.submitted[session] = Some(now);
                }
            }
        }
        self.collect(self.next_load_at.min(self.next_question_at))
    }

    fn submit(&mut self, session: usize, op: TargetOp) -> Result<(), FailoverError> {
        let now = *self.submitted[session].insert(Instant::now());
        self.recorder.begin(session, &op, now);
        self.driver.submit(session, cluster_op(op, 0))?;
        Ok(())
    }

    /// Handles the next answers, if they come before `until`.
    fn collect(&mut self, until: Instant) -> Result<(), FailoverError> {
        let mut ended = Vec::new();
        self.driver.wait(until, |completion| ended.push(completion))?;
        let now = Instant::now();
        for Completion { session_index, outcome, served_at, .. } in ended {
            self.recorder.end(&TargetCompletion {
                client: session_index,
                outcome: target_outcome(outcome.clone()),
                served_at: Some(served_at.0),
                completed_at: now,
            });
            let submitted = self.submitted[session_index].take().unwrap_or(now);
            match outcome {
                ClientOutcome::Done(Outcome::Written { .. }) => {
                    self.last_put = Some((submitted, Instant::now()));
                }
                ClientOutcome::Done(Outcome::Value { .. }) => {
                    self.last_read = Some((submitted, Instant::now()));
                }
                ClientOutcome::Done(Outcome::Status(status)) => {
                    self.seen.insert(NodeId(status.node), *status);
                }
                ClientOutcome::Done(_) | ClientOutcome::Failed(_) | ClientOutcome::Unknown => {}
            }
        }
        Ok(())
    }

    /// Waits until all nodes have caught up with the leader, and then for a random time.
    fn settle(&mut self, cluster: &Cluster) -> Result<NodeStatus, FailoverError> {
        let deadline = Instant::now() + self.limit;
        let mut quiet_until = None;
        loop {
            self.step(None)?;
            let now = Instant::now();
            let leader = NodeStatus::of_leader(self.seen.values()).cloned();
            let is_even = leader.as_ref().is_some_and(|leader| {
                let ballot = leader.ballot;
                let known = cluster.nodes().into_iter().filter_map(|node| self.seen.get(&node));
                let even = known.filter(|status| {
                    status.ballot == ballot && status.applied.0 + EVEN_SLOTS >= leader.applied.0
                });
                even.count() == cluster.nodes().len() && leader.peers.iter().all(|peer| peer.alive)
            });
            if !is_even {
                quiet_until = None;
            } else if let Some(leader) = leader
                && now
                    >= *quiet_until
                        .get_or_insert(now + Duration::from_millis(400 + self.rng.below(200)))
            {
                return Ok(leader);
            }
            if now >= deadline {
                return Err(self.stuck("all nodes to follow one leader"));
            }
        }
    }

    /// Kills the leader, and waits for the next one, a commit and a read.
    fn kill(&mut self, cluster: &mut Cluster, before: &NodeStatus) -> Result<Kill, FailoverError> {
        let killed = NodeId(before.node);
        let campaigns_before = self.campaigns(killed);
        let (at, deadline) = (Instant::now(), Instant::now() + self.limit);
        cluster.kill(killed)?;
        self.seen.remove(&killed);
        if let Some(at) = self.nodes.iter().position(|node| *node == killed) {
            // The killed node's status request gets no answer and must not block the next one.
            self.submitted[FIRST_STATUS + at] = None;
        }
        let (mut led, mut committed, mut read) = (None, None, None);
        loop {
            self.step(Some(killed))?;
            self.seen.remove(&killed);
            let now = Instant::now();
            let next = NodeStatus::of_leader(self.seen.values());
            let next = next.filter(|status| status.ballot > before.ballot);
            led = led.or(next.map(|status| (status.node, now)));
            let first = |known: Option<Instant>, last: Option<(Instant, Instant)>| {
                known.or(last.filter(|(submitted, _)| *submitted > at).map(|(_, ended)| ended))
            };
            committed = first(committed, self.last_put);
            read = first(read, self.last_read);
            if let (Some((leader, led_at)), Some(committed_at), Some(read_at)) =
                (led, committed, read)
            {
                return Ok(Kill {
                    killed: killed.0,
                    leader,
                    leader_ms: (led_at - at).as_secs_f64() * 1e3,
                    commit_ms: (committed_at - at).as_secs_f64() * 1e3,
                    read_ms: (read_at - at).as_secs_f64() * 1e3,
                    campaigns: self.campaigns(killed).saturating_sub(campaigns_before),
                });
            }
            if now >= deadline {
                return Err(self.stuck("a commit and a read after the leader was killed"));
            }
        }
    }

    const fn stuck(&self, what: &'static str) -> FailoverError {
        FailoverError::Stuck { what, seconds: self.limit.as_secs_f64() }
    }

    fn campaigns(&self, without: NodeId) -> u64 {
        let others = self.seen.iter().filter(|(node, _)| **node != without);
        others.map(|(_, status)| status.campaigns).sum()
    }
}

fn old_key(number: u64) -> Bytes {
    Bytes::from(format!("old-{number}"))
}

/// The width of a histogram bucket, in milliseconds.
pub const BUCKET_MS: u64 = 50;
/// The longest wait for any event in a near cluster.
const LIMIT: Duration = Duration::from_secs(30);
const PUTS: Range<usize> = 0..8;
const READS: Range<usize> = 8..12;
/// The first of the sessions that ask for the status, one for each node.
const FIRST_STATUS: usize = READS.end;
/// Number of values that are read and never written again.
const OLD_KEYS: u64 = 64;
const LOAD_EVERY: Duration = Duration::from_millis(10);
const ASK_EVERY: Duration = Duration::from_millis(4);
/// A node counts as caught up if it is at most this many slots behind the leader. These may be in
/// flight.
const EVEN_SLOTS: u64 = 20;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_spread_takes_the_nearest_rank() {
        let spread = Spread::of((1..=100).map(f64::from).collect());
        assert_eq!((spread.median_ms, spread.p99_ms), (50.0, 99.0));
        assert_eq!((spread.min_ms, spread.max_ms), (1.0, 100.0));
        assert_eq!(spread.histogram, [(0, 49), (50, 50), (100, 1)]);
        assert_eq!(Spread::of(Vec::new()).histogram, []);
    }
}
