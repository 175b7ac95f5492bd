//! The order in which whole nodes send datagrams, announce reads, and wait for them.

use crate::config::{ClusterConfig, Policy};
use crate::driver::{Network, NodeDriver, NodeDriverConfig};
use crate::kv::{Op, Read, Request};
use crate::netem::CardRoom;
use crate::replica::Output;
use crate::replica::testing::{address, cluster_of, key_of, member_of, set_limits, value_of};
use crate::storage::{Access, Log, LogOptions, SimDisk};
use crate::time::{Duration, Instant};
use crate::transport::Transmit;
use crate::types::{Bytes, NodeId, ReadMode, Slot};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Disk(Access),
    ToPeer,
    ToClient,
}

/// The network of one iteration, which notes the accesses to `disk` between its datagrams.
struct Wire {
    now: Instant,
    disk: SimDisk,
    sent: Vec<Transmit>,
    steps: Vec<Step>,
}

impl Wire {
    fn note_accesses(&mut self) {
        self.steps.extend(self.disk.take_accesses().into_iter().map(Step::Disk));
    }
}

impl<D> Network<D> for Wire {
    fn now(&self) -> Instant {
        self.now
    }

    fn room(&mut self) -> CardRoom {
        CardRoom { bytes: usize::MAX, ready_at: Instant::ZERO }
    }

    fn send(&mut self, transmit: Transmit) {
        self.note_accesses();
        self.steps.push(if transmit.to == address(CLIENT) { Step::ToClient } else { Step::ToPeer });
        self.sent.push(transmit);
    }

    fn control(&mut self, _command: &Bytes) -> Vec<u8> {
        Vec::new()
    }

    fn trace(&mut self, _line: String) {}
}

/// Nodes whose network and disks have no delay.
struct Cluster {
    nodes: Vec<NodeDriver<SimDisk>>,
    leader: usize,
    now: Instant,
}

impl Cluster {
    /// A cluster with values of `value_bytes` in the slots from 2 to `last`.
    fn with_values(config: &ClusterConfig, last: u64, value_bytes: usize) -> Self {
        let start = |id: NodeId| {
            let durability = config.durability.parse().unwrap();
            let options = LogOptions { cluster: 1, node: id, durability, ..LogOptions::default() };
            let (log, _) = Log::open(SimDisk::new(), options, 1).unwrap();
            let bounds =
                NodeDriverConfig { reserve_bytes: 0, space_interval: Duration::from_secs(1) };
            NodeDriver::new(member_of(config.clone(), id.0), log, bounds, Instant::ZERO)
        };
        let nodes = config.members.iter().map(|member| start(member.id)).collect();
        let mut cluster = Self { nodes, leader: 0, now: Instant::ZERO };
        cluster.leader = loop {
            cluster.tick();
            if let Some(leader) = cluster.nodes.iter().position(|node| node.replica.is_leader()) {
                break leader;
            }
        };
        for slot in 1..=last {
            let paxos = &mut cluster.nodes[cluster.leader].replica.paxos;
            let header = value_of(slot, paxos.epoch().code, 0).header;
            let value = Bytes::from(vec![7; if slot == 1 { 0 } else { value_bytes }]);
            paxos.propose(cluster.now, header, &value).expect("it leads");
            cluster.work();
        }
        while cluster.nodes.iter().any(|node| node.replica.state.key_count() < last - 1) {
            cluster.tick();
        }
        cluster
    }

    fn alone(last: u64, value_bytes: usize, is_uncached: bool) -> Self {
        let mut cluster =
            Self::with_values(&cluster_of(Policy::Replicate, 1, 1), last, value_bytes);
        cluster.nodes[0].log.disk_mut().set_uncached(is_uncached);
        cluster
    }

    /// Lets node `id` run its loop, and delivers its datagrams.
    fn run_iteration(&mut self, id: usize) -> Vec<Step> {
        let (node, now) = (&mut self.nodes[id], self.now);
        let (from, disk) = (address(node.replica.node().0), node.log.disk_mut().clone());
        let mut wire = Wire { now, disk, sent: Vec::new(), steps: Vec::new() };
        node.turn(&mut wire).unwrap();
        while node.syncing().is_some() {
            node.end_sync(|| now).unwrap();
            node.turn(&mut wire).unwrap();
        }
        wire.note_accesses();
        for replica in self.nodes.iter_mut().map(|node| &mut node.replica) {
            let own = address(replica.node().0);
            for transmit in wire.sent.iter().filter(|transmit| transmit.to == own) {
                transmit.datagrams().for_each(|bytes| replica.handle_datagram(now, from, bytes));
            }
        }
        wire.steps
    }

    /// Does the work of this moment, and returns the steps of all nodes.
    fn work(&mut self) -> Vec<Step> {
        let mut all = Vec::new();
        loop {
            let steps: Vec<Step> =
                (0..self.nodes.len()).flat_map(|id| self.run_iteration(id)).collect();
            all.extend(&steps);
            if !steps.contains(&Step::ToPeer) {
                return all;
            }
        }
    }

    /// Does the work of the next timer.
    fn tick(&mut self) -> Vec<Step> {
        let due = self.nodes.iter().filter_map(NodeDriver::poll_timeout).min();
        self.now = self.now.max(due.expect("a timer runs"));
        self.nodes.iter_mut().for_each(|node| node.replica.handle_timeout(self.now));
        self.work()
    }

    /// Lets a client ask node `id` for the value of `slot`.
    fn get(&mut self, id: usize, slot: u64, mode: ReadMode) {
        let (read, op) = (Read { mode, ..Read::default() }, Op::Get { key: key_of(slot) });
        let request = Request { session: 0, sequence: slot, answered_below: 0, read, op };
        self.nodes[id].replica.handle_request(
            self.now,
            address(CLIENT),
            request,
            Default::default(),
        );
        self.nodes[id].replica.advance(self.now);
    }
}

const CLIENT: u8 = 9;

/// The offsets that were read.
fn reads(steps: &[Step]) -> Vec<u64> {
    let offset = |step: &Step| match step {
        Step::Disk(Access::Read(offset)) => Some(*offset),
        Step::Disk(Access::Announced(_)) | Step::ToPeer | Step::ToClient => None,
    };
    steps.iter().filter_map(offset).collect()
}

/// The steps of an iteration that makes its announcements after its first read.
fn steps_of(read: &[u64], announced: &[u64]) -> Vec<Step> {
    let announced = announced.iter().copied().map(Access::Announced);
    let mut read = read.iter().copied().map(Access::Read);
    read.next().into_iter().chain(announced).chain(read).map(Step::Disk).collect()
}

#[test]
fn a_node_asks_for_the_shards_that_it_lacks_before_it_reads_its_own() {
    let coded = cluster_of(Policy::Craft, 3, 5);
    let copied = ClusterConfig { leader_copy: true, ..coded.clone() };
    let hybrid = cluster_of(Policy::Hybrid, 3, 5);
    for (config, value_bytes, is_at_leader, lacking) in [
        (&coded, 1000, true, 2),
        (&copied, 1000, true, 0),
        (&copied, 1000, false, 2),
        (&hybrid, 1000, true, 0),
        (&hybrid, 10_000, true, 2),
    ] {
        let mut cluster = Cluster::with_values(config, 4, value_bytes);
        let id = (cluster.leader + usize::from(!is_at_leader)) % 5;
        (2..=4).for_each(|slot| cluster.get(id, slot, ReadMode::Eventual));
        let mut steps = cluster.run_iteration(id);
        let own = reads(&steps);
        assert_eq!(own.len(), 3);
        let answer = vec![Step::ToClient; usize::from(lacking == 0)];
        // For the home of a parity shard, the three holders of data shards rotate.
        let peers = if id >= 3 && lacking > 0 { 3 } else { lacking };
        assert_eq!(steps, [vec![Step::ToPeer; peers], steps_of(&own, &[]), answer].concat());
        steps.extend(cluster.work());
        assert_eq!(reads(&steps).len(), 3 * (1 + lacking), "no shard is read needlessly");
        assert!((2..=4).all(|slot| cluster.nodes[id].replica.cache.holds(Slot(slot))));
    }
}

#[test]
fn reads_are_gathered_at_once_as_far_as_their_bytes_allow() {
    let mut config = cluster_of(Policy::Craft, 3, 5);
    config.limits.in_flight_bytes = 10_000;
    for (count, value_bytes, at_once) in [(300, 10, 300), (20, 1000, 10), (5, 20_000, 3)] {
        let mut cluster = Cluster::with_values(&config, count + 1, value_bytes);
        let (id, mut slots) = (cluster.leader, 2..count + 2);
        slots.clone().for_each(|slot| cluster.get(id, slot, ReadMode::Eventual));
        assert_eq!(reads(&cluster.run_iteration(id)).len(), at_once, "{value_bytes} B");
        cluster.work();
        cluster.tick();
        assert!(slots.all(|slot| cluster.nodes[id].replica.cache.holds(Slot(slot))));
    }
}

#[test]
fn a_log_in_memory_knows_what_it_lacks_too() {
    let config = ClusterConfig { durability: "memory".into(), ..cluster_of(Policy::Hybrid, 3, 5) };
    for (value_bytes, steps) in [(1000, &[Step::ToClient][..]), (10_000, &[Step::ToPeer; 2])] {
        let mut cluster = Cluster::with_values(&config, 2, value_bytes);
        cluster.get(cluster.leader, 2, ReadMode::Eventual);
        assert_eq!(cluster.run_iteration(cluster.leader), steps);
    }
}

#[test]
fn nothing_piles_up_under_a_driver_that_does_not_ask_ahead() {
    let mut cluster = Cluster::alone(2, 10, false);
    cluster.get(0, 2, ReadMode::Eventual);
    let replica = &mut cluster.nodes[0].replica;
    let Some(Output::Read { ticket, .. }) = replica.poll_output(cluster.now) else { panic!() };
    assert_eq!(replica.reads.begun, [(Slot(2), 10)]);
    replica.handle_read(cluster.now, ticket, None);
    assert_eq!(replica.reads.begun, []);
}

#[test]
fn a_read_is_confirmed_while_the_leader_reads_its_copy() {
    let mut cluster = Cluster::with_values(&cluster_of(Policy::Replicate, 1, 3), 2, 1000);
    cluster.get(cluster.leader, 2, ReadMode::Linearizable);
    let steps = cluster.run_iteration(cluster.leader);
    assert!(matches!(steps[..], [Step::ToPeer, Step::ToPeer, Step::Disk(_)]), "{steps:?}");
    assert_eq!(cluster.work(), [Step::ToPeer, Step::ToPeer, Step::ToClient]);
}

#[test]
fn answers_share_a_datagram_although_their_reads_waited_for_each_other() {
    let mut config = cluster_of(Policy::Replicate, 1, 1);
    config.limits.gathers = 32;
    let mut cluster = Cluster::with_values(&config, 101, 10);
    (2..=101).for_each(|slot| cluster.get(0, slot, ReadMode::Eventual));
    let steps = cluster.work();
    assert_eq!(steps, [steps_of(&reads(&steps), &[]), vec![Step::ToClient]].concat());
    assert_eq!(steps.len(), 101);
}

#[test]
fn the_other_reads_of_an_iteration_are_announced_once_if_the_first_has_missed_the_cache() {
    for is_uncached in [false, true] {
        let mut cluster = Cluster::alone(11, 100, is_uncached);
        for slot in 2..=11 {
            assert!(cluster.nodes[0].replica.paxos.gather_payload(cluster.now, Slot(slot), 0));
        }
        let steps = cluster.work();
        let read = reads(&steps);
        assert_eq!(read.len(), 10);
        assert_eq!(steps, steps_of(&read, if is_uncached { &read[1..] } else { &[] }));
    }
}

#[test]
fn the_scrub_announces_its_next_tick_and_after_a_miss_the_rest_of_this_one() {
    // A tick is bounded by the number of values, by a block for each, or by their size.
    for (value_bytes, kib_per_second, per_tick) in
        [(100, 2600, 64), (100, 1024, 26), (30_000, 1024, 4), (200_000, 1024, 1)]
    {
        for is_uncached in [false, true] {
            let mut cluster = Cluster::alone(4 * per_tick as u64, value_bytes, is_uncached);
            set_limits(&mut cluster.nodes[0].replica, |limits| {
                limits.scrub_bytes_per_second = kib_per_second << 10;
            });
            let ticks = std::iter::repeat_with(|| cluster.tick()).take(100);
            let ticks: Vec<Vec<Step>> = ticks.filter(|tick| !tick.is_empty()).take(3).collect();
            for at in [0, 1] {
                let (read, next) = (reads(&ticks[at]), reads(&ticks[at + 1]));
                assert_eq!(next.len(), per_tick);
                let rest = if is_uncached { &read[1..] } else { &[] };
                assert_eq!(ticks[at], steps_of(&read, &[rest, &next].concat()), "{value_bytes} B");
            }
        }
    }
}
