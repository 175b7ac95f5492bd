//! Tests that a node announces its reads to the disk before it waits for them.

use super::testing::{only_node, set_limits, value_of};
use crate::driver::tests::Nowhere;
use crate::driver::{NodeDriver, NodeDriverConfig};
use crate::storage::{Access, Log, LogOptions, SimDisk};
use crate::time::{Duration, Instant};
use crate::types::{Bytes, Slot};

/// A cluster of one node.
struct Node {
    driver: NodeDriver<SimDisk>,
    disk: SimDisk,
    now: Instant,
}

impl Node {
    /// A leader with values of `value_bytes` in the slots from 2 to `last`.
    fn with_values(last: u64, value_bytes: usize) -> Self {
        let (disk, now) = (SimDisk::new(), Instant::ZERO);
        let options = LogOptions { cluster: 1, ..LogOptions::default() };
        let (log, _) = Log::open(disk.clone(), options, 1).unwrap();
        let config = NodeDriverConfig { reserve_bytes: 0, space_interval: Duration::from_secs(1) };
        let mut node = Self { driver: NodeDriver::new(only_node(), log, config, now), disk, now };
        while !node.driver.replica.is_leader() {
            node.tick();
        }
        for slot in 1..=last {
            let paxos = &mut node.driver.replica.paxos;
            let header = value_of(slot, paxos.epoch().code, 0).header;
            let value = Bytes::from(vec![7; if slot == 1 { 0 } else { value_bytes }]);
            paxos.propose(node.now, header, &value).expect("it leads");
            node.work();
        }
        assert_eq!(node.driver.replica.state.key_count(), last - 1);
        node
    }

    /// Does the work of this moment, and returns its accesses to the disk.
    fn work(&mut self) -> Vec<Access> {
        loop {
            self.driver.turn(&mut Nowhere(self.now)).unwrap();
            if self.driver.syncing().is_none() {
                return self.disk.take_accesses();
            }
            self.driver.end_sync(|| self.now).unwrap();
        }
    }

    /// Does the work of the next timer.
    fn tick(&mut self) -> Vec<Access> {
        self.now = self.now.max(self.driver.poll_timeout().expect("a timer runs"));
        self.driver.replica.handle_timeout(self.now);
        self.work()
    }
}

fn reads(accesses: &[Access]) -> impl Iterator<Item = u64> {
    accesses.iter().filter_map(|access| match access {
        Access::Read(offset) => Some(*offset),
        Access::Announced(_) => None,
    })
}

#[test]
fn reads_of_one_turn_are_announced_once_before_the_first_is_waited_for() {
    let mut node = Node::with_values(11, 100);
    for slot in 2..=11 {
        assert!(node.driver.replica.paxos.gather_payload(node.now, Slot(slot)));
    }
    let accesses = node.work();
    assert_eq!(reads(&accesses).count(), 10);
    let announced = reads(&accesses).skip(1).map(Access::Announced);
    assert_eq!(accesses, announced.chain(reads(&accesses).map(Access::Read)).collect::<Vec<_>>());
}

#[test]
fn the_scrub_announces_the_reads_of_its_next_tick_and_no_others() {
    // A tick is bounded by the number of small values, and by the size of larger ones.
    for (last, value_bytes, per_tick) in [(300, 100, 64), (30, 3000, 4), (9, 20_000, 1)] {
        let mut node = Node::with_values(last, value_bytes);
        let rate = if per_tick == 64 { 1 << 20 } else { 100_000 };
        set_limits(&mut node.driver.replica, |limits| limits.scrub_bytes_per_second = rate);
        let ticks = std::iter::repeat_with(|| node.tick()).take(100);
        let ticks: Vec<Vec<Access>> = ticks.filter(|tick| !tick.is_empty()).take(3).collect();
        for [before, tick] in [[&ticks[0], &ticks[1]], [&ticks[1], &ticks[2]]] {
            assert_eq!(reads(tick).count(), per_tick);
            let announced = reads(before).skip(1).chain(reads(tick)).map(Access::Announced);
            let expected: Vec<Access> = announced.chain(reads(before).map(Access::Read)).collect();
            assert_eq!(*before, expected, "values of {value_bytes} bytes");
        }
    }
}
