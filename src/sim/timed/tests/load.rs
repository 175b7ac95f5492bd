//! Closed-loop clients on duplex links, for the tests that overload or disturb a cluster.

use super::*;
use crate::timed::TimedNode;
use crate::timed::machine::Machine;
use crate::world::node::{NodeConfig, SimNode};
use distkv_core::config::NamedPolicy;
use distkv_core::kv::{Admin, Lag, Outcome};
use distkv_core::netem::{LinkModel, Topology};
use distkv_core::rng::Rng;
use distkv_core::types::{ReadFrom, Slot, WriteTo};
use std::fmt;

/// Every built-in policy with its code, a wide code, and one for an even number of nodes.
pub(super) const POLICIES: [(&str, (u8, u8)); 9] = [
    ("replicate", (1, 4)),
    ("chain", (1, 4)),
    ("rs-paxos", (3, 2)),
    ("craft", (3, 2)),
    ("flexraft", (3, 2)),
    ("crossword", (3, 2)),
    ("hybrid", (3, 2)),
    ("hybrid", (6, 3)),
    ("craft", (4, 2)),
];

/// The two parts of a table of cases. Only the full checks have time for the second.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Policies {
    Default,
    Others,
}

/// Runs the cases of these `policies` whose names have all words of `DISTKV_CASE`, two at a time, and
/// fails with all that `shortfalls` returns.
pub(super) fn check_cases<Case: Send>(
    cases: Vec<(String, Case)>,
    policies: Policies,
    shortfalls: impl Fn(&str, Case) -> Vec<String> + Sync,
) {
    let words = std::env::var("DISTKV_CASE").unwrap_or_default();
    let is_wanted = |name: &str| {
        name.starts_with("hybrid 3+2 ") == (policies == Policies::Default)
            && words.split_whitespace().all(|word| name.split(' ').any(|own| own == word))
    };
    let waiting = std::sync::Mutex::new(cases.into_iter().filter(|(name, _)| is_wanted(name)));
    let work = || {
        let next = || waiting.lock().unwrap().next();
        let each = std::iter::from_fn(next).map(|(name, case)| shortfalls(&name, case));
        each.flatten().collect::<Vec<_>>()
    };
    let missed = std::thread::scope(|scope| {
        let other = scope.spawn(work);
        [work(), other.join().unwrap()].concat()
    });
    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Setup {
    pub policy: &'static str,
    pub code: (u8, u8),
    pub write_to: WriteTo,
    /// If set, every second client reads by this route, and the nodes have no cache.
    pub read_from: Option<ReadFrom>,
    pub rate_mbit: f64,
    pub value_bytes: usize,
    pub key_count: u64,
}

impl Setup {
    /// Five nodes with links of 20 Mbit/s, and values of 64 KiB.
    pub fn of(policy: &'static str, write_to: WriteTo) -> Self {
        Self {
            policy,
            code: (3, 2),
            write_to,
            read_from: None,
            rate_mbit: 20.0,
            value_bytes: 64 << 10,
            key_count: 300,
        }
    }

    /// So many clients keep every link busy.
    pub fn client_count(&self) -> usize {
        let is_ample = self.rate_mbit >= 50.0 || self.value_bytes <= 8 << 10;
        usize::from(self.code.0 + self.code.1) * if is_ample { 6 } else { 3 }
    }
}

impl fmt::Display for Setup {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { policy, code: (k, m), write_to, rate_mbit, value_bytes, key_count, .. } = self;
        let kib = value_bytes >> 10;
        let route = if *write_to == WriteTo::Any { "any" } else { "leader" };
        let reads = match self.read_from {
            None => "",
            Some(ReadFrom::Leader) => " leader-reads",
            Some(ReadFrom::Shards) => " direct",
            Some(_) => " any-node-reads",
        };
        write!(to, "{policy} {k}+{m} {route}{reads} {rate_mbit}Mbit/s {kib}KiB {key_count}keys")
    }
}

pub(super) struct Load {
    pub cluster: TimedCluster,
    pub setup: Setup,
    /// The outcomes of the operations that have not succeeded.
    pub failures: Vec<ClientOutcome>,
    /// The sizes from which each put draws its own.
    pub value_sizes: Vec<usize>,
    /// The percentage of reads. If it is set, every client draws its operations by it.
    pub read_percent: Option<u64>,
    client_count: usize,
    /// Whether each session has an operation open. The last one is the operator's.
    is_busy: Vec<bool>,
    ended_at: Vec<Instant>,
    read_at: Vec<Instant>,
    /// The end of each successful operation, and the length of its value.
    moved: Vec<(Instant, usize)>,
    /// The length of each session's last put.
    put_bytes: Vec<usize>,
    /// The longest value. The others are its prefixes.
    value: Bytes,
    rng: Rng,
}

impl Load {
    pub fn start(setup: Setup) -> Self {
        let mut load = Self::idle(setup, |_| {});
        load.set_clients(setup.client_count());
        load
    }

    /// A cluster with a leader and no clients yet, whose configuration has passed `adjust`.
    pub fn idle(setup: Setup, adjust: impl FnOnce(&mut TimedConfig)) -> Self {
        let (policy, (k, m)) = (setup.policy.parse::<NamedPolicy>().unwrap(), setup.code);
        let (rate_mbit, sessions) = (setup.rate_mbit, 4 * setup.client_count() + 1);
        let mut config = TimedConfig { rate_mbit, sessions, ..config(policy.family(), k, k + m) };
        let file = Arc::make_mut(&mut config.cluster);
        file.tables.insert("policy".to_owned(), policy.name().into());
        Topology { model: LinkModel::Duplex, ..Topology::default() }.write_to(file);
        if setup.read_from.is_some() {
            file.limits.cache_bytes = 0;
        }
        adjust(&mut config);
        let sessions = config.sessions;
        let mut load = Self {
            cluster: TimedCluster::start(config).unwrap(),
            setup,
            failures: Vec::new(),
            value_sizes: vec![setup.value_bytes],
            read_percent: None,
            client_count: 0,
            is_busy: vec![false; sessions],
            ended_at: Vec::new(),
            read_at: Vec::new(),
            moved: Vec::new(),
            put_bytes: vec![0; sessions],
            value: Bytes::from(vec![7; setup.value_bytes]),
            rng: Rng::new(1),
        };
        load.cluster.set_write_to(setup.write_to);
        load.cluster.set_read_from(setup.read_from.unwrap_or_default());
        load.run(Duration::from_secs(2));
        load
    }

    pub fn set_clients(&mut self, count: usize) {
        self.client_count = count;
        (0..count).for_each(|session| self.submit(session));
    }

    fn submit(&mut self, session: usize) {
        if session < self.client_count && !std::mem::replace(&mut self.is_busy[session], true) {
            let key = Bytes::from(format!("key-{}", self.rng.below(self.setup.key_count)));
            let is_read = match self.read_percent {
                Some(percent) => self.rng.below(100) < percent,
                None => self.setup.read_from.is_some() && session % 2 == 1,
            };
            let op =
                if is_read { Op::Get { key } } else { Op::Put { key, value: self.draw_value() } };
            if let Op::Put { value, .. } = &op {
                self.put_bytes[session] = value.len();
            }
            self.cluster.submit(session, op, ReadMode::default()).unwrap();
        }
    }

    fn draw_value(&mut self) -> Bytes {
        let index = match self.value_sizes.len() {
            1 => 0,
            count => usize::try_from(self.rng.below(count as u64)).unwrap(),
        };
        self.value.slice(..self.value_sizes[index])
    }

    /// Writes every key once, one after another.
    pub fn fill(&mut self) {
        for key in 0..self.setup.key_count {
            let op = Op::Put { key: format!("key-{key}").into(), value: self.draw_value() };
            self.cluster.submit(0, op, ReadMode::default()).unwrap();
            let ended = self.cluster.run_until(self.cluster.now() + Duration::from_secs(60));
            assert!(matches!(ended.unwrap().unwrap().outcome, ClientOutcome::Done(_)));
        }
    }

    pub fn ask(&mut self, request: Admin) {
        let operator = self.is_busy.len() - 1;
        self.cluster.submit(operator, Op::Admin(request), ReadMode::default()).unwrap();
    }

    pub fn run(&mut self, span: Duration) {
        let end = self.cluster.now() + span;
        while let Some(ended) = self.cluster.run_until(end).unwrap() {
            match ended.outcome {
                ClientOutcome::Done(Outcome::Value { value, .. }) => {
                    let is_written = self.value_sizes.contains(&value.len())
                        && value == self.value[..value.len()];
                    assert!(is_written, "a read has returned other bytes");
                    self.read_at.push(self.cluster.now());
                    self.moved.push((self.cluster.now(), value.len()));
                }
                ClientOutcome::Done(Outcome::NotFound) => {}
                ClientOutcome::Done(_) => {
                    self.ended_at.push(self.cluster.now());
                    self.moved.push((self.cluster.now(), self.put_bytes[ended.session_index]));
                }
                outcome @ (ClientOutcome::Failed(_) | ClientOutcome::Unknown) => {
                    self.failures.push(outcome);
                }
            }
            self.is_busy[ended.session_index] = false;
            self.submit(ended.session_index);
        }
    }

    /// Goes on in steps of a second while `waits` holds, for `most` at most. Returns the time taken.
    pub fn run_while(&mut self, most: Duration, waits: impl Fn(&mut Self) -> bool) -> Duration {
        let began = self.cluster.now();
        loop {
            self.run(Duration::from_secs(1));
            let taken = self.cluster.now().since(began);
            if taken >= most || !waits(self) {
                return taken;
            }
        }
    }

    /// The puts a second in the last `span`.
    pub fn rate_over(&self, span: Duration) -> f64 {
        let now = self.cluster.now();
        let within = self.ended_at.iter().rev().take_while(|at| now.since(**at) < span);
        within.count() as f64 / span.as_secs_f64()
    }

    /// The number of values read in the last `span`.
    pub fn read_count(&self, span: Duration) -> usize {
        self.read_at.iter().rev().take_while(|at| self.cluster.now().since(**at) < span).count()
    }

    /// The longest time without a put since `began`.
    pub fn longest_stop(&self, began: Instant) -> Duration {
        let ended = self.ended_at.iter().copied().filter(|at| *at > began);
        let times = Vec::from_iter([began].into_iter().chain(ended).chain([self.cluster.now()]));
        times.windows(2).map(|pair| pair[1].since(pair[0])).max().unwrap()
    }

    /// The operations a second in the last `span`.
    pub fn throughput_over(&self, span: Duration) -> f64 {
        self.rate_over(span) + self.read_count(span) as f64 / span.as_secs_f64()
    }

    /// The bytes a second that were written or read in the last `span`.
    pub fn goodput_over(&self, span: Duration) -> f64 {
        let now = self.cluster.now();
        let within = self.moved.iter().rev().take_while(|(at, _)| now.since(*at) < span);
        within.map(|(_, bytes)| *bytes as f64).sum::<f64>() / span.as_secs_f64()
    }

    /// The attempts that the client has given up or seen refused.
    pub fn retry_count(&self) -> u64 {
        let stats = self.cluster.client.machine.stats();
        stats.attempts_lost + stats.refusals
    }

    /// The sum of a counter over the running nodes.
    pub fn total(&self, name: &str) -> u64 {
        self.cluster.resources().iter().map(|node| node.counts[name]).sum()
    }

    /// A counter of `node`.
    pub fn count(&self, node: NodeId, name: &str) -> u64 {
        self.cluster.nodes[usize::from(node.0)].node.resources().unwrap().counts[name]
    }

    pub fn chosen(&self) -> Slot {
        self.cluster.statuses().iter().map(|status| status.chosen).max().unwrap()
    }

    /// True if no node says that it is behind, and all have the puts of four seconds ago.
    pub fn is_level(&self) -> bool {
        let recent = 4.0 * self.rate_over(Duration::from_secs(4));
        let (statuses, chosen) = (self.cluster.statuses(), self.chosen());
        let is_level = |status: &NodeStatus| {
            status.change.is_none()
                && status.members.iter().any(|member| member.node == status.node)
                && status.storage.repairing.is_none()
                && (chosen.0 - status.applied.0) as f64 <= recent
        };
        statuses.iter().all(is_level) && self.lags().is_empty()
    }

    /// The nodes that say that they are behind.
    pub fn lags(&self) -> Vec<(NodeId, Lag)> {
        let nodes = self.cluster.nodes.iter().map(|timed| &timed.node);
        nodes.filter_map(|node| Some((node.id, node.replica()?.lag()?))).collect()
    }

    /// The nodes that say that their link is the bottleneck.
    pub fn bottlenecks(&self) -> Vec<NodeId> {
        let replicas = self.cluster.nodes.iter().filter_map(|timed| timed.node.replica());
        let named = replicas.filter(|replica| replica.bottleneck(self.cluster.now()).is_some());
        named.map(|replica| replica.node()).collect()
    }

    /// True if a node has more than one shard of a live value up to `until`.
    pub fn has_surplus(&mut self, until: Slot) -> bool {
        let running = self.cluster.nodes.iter_mut().filter(|timed| timed.node.is_up());
        let mut first =
            running.filter_map(|timed| timed.node.machines().1.surplus_after(Slot::ZERO));
        first.any(|slot| slot <= until)
    }

    /// The second follower behind the leader, which is in the middle of most chains.
    pub fn follower(&self) -> NodeId {
        NodeId((self.cluster.leader().unwrap().0 + 2) % (self.setup.code.0 + self.setup.code.1))
    }

    /// [`Self::follower`], and the one after it.
    pub fn two_followers(&self) -> [NodeId; 2] {
        let first = self.follower();
        [first, NodeId((first.0 + 1) % (self.setup.code.0 + self.setup.code.1))]
    }

    /// Leaves `node` this share of the others' bandwidth.
    pub fn slow_down(&mut self, node: NodeId, share: f64) {
        let mut shares = vec![1.0; self.cluster.nodes.len()];
        shares[usize::from(node.0)] = share;
        self.cluster.set_unequal_nodes(shares, Vec::new());
    }

    /// Starts a node on a machine of its own, and returns its id and address.
    pub fn start_newcomer(&mut self) -> (u8, SocketAddr) {
        let cluster = &mut self.cluster;
        let (rank, now) = (cluster.nodes.len(), cluster.now);
        let id = NodeId(u8::try_from(rank).unwrap());
        let address = SocketAddr::from(([10, 0, 0, id.0 + 1], 9000));
        let config = NodeConfig { id, address, ..cluster.nodes[0].node.config().clone() };
        let mut node = SimNode::new(config, self.rng.fork());
        node.start(now).unwrap();
        let delays = cluster.config.slow_syncs.of_node(id, cluster.config.seed);
        cluster.nodes.push(TimedNode::new(node, delays, rank));
        cluster.machines.push(Machine::new(2, &cluster.config.costs));
        cluster.by_address.insert(address, rank);
        cluster.netem.set_nodes(&Vec::from_iter(cluster.by_address.keys().copied()));
        (id.0, address)
    }
}
