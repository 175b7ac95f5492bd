//! The reads that are announced to the disk.
//!
//! A node waits for each read of its log, so the device would otherwise work on one at a time, and
//! clients would wait for all of them. Announcements never change what a read returns.

use super::{LogReader, Replica};
use crate::types::Slot;

impl Replica {
    /// The slots that are read after the unanswered read. Announcements slow cached reads by a
    /// tenth, so those for clients and peers are made only if that read `has_missed_cache`.
    pub(crate) fn reads_to_announce(&self, has_missed_cache: bool) -> Vec<Slot> {
        match self.read_tickets.back() {
            Some((_, _, LogReader::Scrub)) => self.next_scrub_reads(),
            Some(_) if has_missed_cache => self.paxos.next_reads().collect(),
            Some(_) | None => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::{only_node, value_of};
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
            let config =
                NodeDriverConfig { reserve_bytes: 0, space_interval: Duration::from_secs(1) };
            let driver = NodeDriver::new(only_node(), log, config, now);
            let mut node = Self { driver, disk, now };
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
            let due = self.driver.poll_timeout().expect("a timer runs");
            self.now = self.now.max(due);
            self.driver.replica.handle_timeout(self.now);
            self.work()
        }
    }

    /// The offsets that were read.
    fn reads(accesses: &[Access]) -> Vec<u64> {
        let offset = |access: &Access| match access {
            Access::Read(offset) => Some(*offset),
            Access::Announced(_) => None,
        };
        accesses.iter().filter_map(offset).collect()
    }

    /// The accesses of a turn that makes its announcements after its first read.
    fn turn(read: &[u64], announced: &[u64]) -> Vec<Access> {
        let announced = announced.iter().copied().map(Access::Announced);
        let mut read = read.iter().copied().map(Access::Read);
        read.next().into_iter().chain(announced).chain(read).collect()
    }

    #[test]
    fn the_other_reads_of_a_turn_are_announced_once_if_the_first_has_missed_the_cache() {
        for is_uncached in [false, true] {
            let mut node = Node::with_values(11, 100);
            node.disk.set_uncached(is_uncached);
            for slot in 2..=11 {
                assert!(node.driver.replica.paxos.gather_payload(node.now, Slot(slot)));
            }
            let accesses = node.work();
            let read = reads(&accesses);
            assert_eq!(read.len(), 10);
            assert_eq!(accesses, turn(&read, if is_uncached { &read[1..] } else { &[] }));
        }
    }

    #[test]
    fn the_scrub_announces_the_reads_of_its_next_tick_and_no_others() {
        // A tick is bounded by the number of small values, and by the size of larger ones.
        for (value_bytes, per_tick) in [(100, 64), (30_000, 4), (200_000, 1)] {
            let mut node = Node::with_values(4 * per_tick as u64, value_bytes);
            let ticks = std::iter::repeat_with(|| node.tick()).take(100);
            let ticks: Vec<Vec<Access>> = ticks.filter(|tick| !tick.is_empty()).take(3).collect();
            for at in [0, 1] {
                let (read, next) = (reads(&ticks[at]), reads(&ticks[at + 1]));
                assert_eq!(next.len(), per_tick);
                assert_eq!(
                    ticks[at],
                    turn(&read, &[&read[1..], &next].concat()),
                    "{value_bytes} B"
                );
            }
        }
    }
}
