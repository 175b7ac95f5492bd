//! The order, the rates and the end of scrubs and repairs.

use super::*;
use crate::paxos::Message;
use crate::replica::testing::{
    address, first_of_five_coded, first_of_three, key_of, leader_alone, overwrite, put_values,
    set_limits, value_of,
};
use crate::replica::{LogReader, Output};
use crate::types::{Ballot, Record, ShardSet};

/// As [`put_values`], but Paxos counts the slots as applied too, so it can repair them.
fn apply_values(replica: &mut Replica, last: u64, payload_bytes: u32) {
    put_values(replica, last, payload_bytes);
    let epochs = replica.paxos.applied_epochs().clone();
    assert!(replica.paxos.install(Instant::ZERO, Slot(last), epochs));
}

#[test]
fn a_repair_without_keys_ends() {
    // A snapshot without any key came from a peer. While the repair lasts, the node reports
    // that it holds nothing durably, and no change of members could be closed.
    let mut replica = first_of_three();
    replica.snapshots.skipped = Some((Slot(0), Slot(9)));
    let due = replica.scrub_timeout().expect("the repair is due");
    assert!(replica.poll_timeout().is_some_and(|at| at <= due), "no timer for the repair");
    replica.tick_scrub(due);
    assert!(!replica.snapshots.is_repair_outstanding());
}

#[test]
fn who_has_lost_a_current_value_says_that_it_holds_nothing_until_it_is_back() {
    let mut replica = first_of_three();
    set_limits(&mut replica, |limits| limits.scrub_bytes_per_second = 0);
    apply_values(&mut replica, 3, 100);
    assert!(!replica.snapshots.is_repair_outstanding());
    replica.snapshots.lost.insert(Slot(2));
    // In the first pass no node has the value; in the second it is found intact.
    let give_up_at = Instant::ZERO + Duration::from_secs(4);
    while replica.snapshots.is_repair_outstanding() {
        let due = replica.scrub_timeout().expect("it is due although the scrub is off");
        replica.tick_scrub(due);
        let is_back = due > give_up_at;
        while let Some(slot) = replica.scrub.poll_read() {
            if is_back || slot != Slot(2) {
                replica.scrub.open.remove(&slot);
            } else {
                replica.handle_scrubbed(due, slot, None);
            }
        }
        let passes = replica.scrub.passes;
        let status = replica.storage_status();
        let mut named = Vec::new();
        if passes == 1 {
            named.push(key_of(2).escape_ascii().to_string());
        }
        let told = (status.unrebuilt_count, status.unrebuilt_keys);
        assert_eq!(told, (named.len() as u64, named));
        assert_eq!(replica.snapshots.is_repair_outstanding(), passes < 2, "{passes} passes");
    }
}

#[test]
fn values_that_wait_behind_a_lost_one_have_their_turn() {
    let mut replica = first_of_five_coded();
    apply_values(&mut replica, 5, 4 << 20);
    set_limits(&mut replica, |limits| limits.scrub_bytes_per_second = 1 << 30);
    let mut ticks: BTreeMap<Slot, u32> = BTreeMap::new();
    while replica.scrub.passes == 0 {
        let due = replica.scrub_timeout().expect("a scrub is due");
        replica.tick_scrub(due);
        while let Some(slot) = replica.scrub.poll_read() {
            replica.handle_scrubbed(due, slot, None);
        }
        let open = replica.scrub.open.iter();
        let open = open.filter(|(_, task)| matches!(task.step, ScrubStep::Repairing { .. }));
        assert!(open.clone().count() <= 1, "one such value fills the room");
        open.for_each(|(slot, _)| *ticks.entry(*slot).or_default() += 1);
    }
    assert_eq!(ticks.into_values().collect::<Vec<_>>(), [40; 4]);
}

/// Lets the scrub work until `millis`. The log has no value, and no peer answers.
fn repair_until(replica: &mut Replica, millis: u64) {
    let end = Instant::ZERO + Duration::from_millis(millis);
    while let Some(due) = replica.scrub_timeout().filter(|due| *due <= end) {
        replica.tick_scrub(due);
        assert!(replica.scrub.to_read.len() <= QUEUED_MAX, "a long step stalls the node");
        while let Some(slot) = replica.scrub.poll_read() {
            replica.handle_scrubbed(due, slot, None);
        }
    }
}

/// A node that has taken over the slots up to `last` by a snapshot.
fn restored(last: u64, payload_bytes: u32) -> Replica {
    let mut replica = first_of_five_coded();
    apply_values(&mut replica, last, payload_bytes);
    replica.snapshots.skipped = Some((Slot::ZERO, Slot(last)));
    replica.scrub.begin_repair(Instant::ZERO, replica.snapshots.walk(&replica.state));
    replica.paxos.bar(Instant::ZERO, false);
    replica
}

/// The slots that the next pass reads, if all are intact.
fn next_pass(replica: &mut Replica) -> Vec<u64> {
    let (mut slots, passes) = (Vec::new(), replica.scrub.passes);
    while replica.scrub.passes == passes {
        replica.tick_scrub(replica.scrub.due);
        slots.extend(replica.scrub.to_read.drain(..).map(|slot| slot.0));
        replica.scrub.open.clear();
    }
    slots
}

#[test]
fn a_repair_visits_only_missed_values_by_slot_unless_the_disk_has_lost_others() {
    let by_key = [10, 3, 11, 5, 7];
    for (lost, first, done) in [(7, &[7, 10][..], 2), (3, &by_key, 0)] {
        let mut replica = first_of_five_coded();
        put_values(&mut replica, 6, 100);
        [6, 4, 2, 2].into_iter().for_each(|key| overwrite(&mut replica, key, 100));
        replica.snapshots.skipped = Some((Slot(5), Slot(10)));
        replica.snapshots.lost.insert(Slot(lost));
        replica.scrub.begin_repair(Instant::ZERO, replica.snapshots.walk(&replica.state));
        assert_eq!(replica.storage_status().repairing, Some((done, 5)));
        // This supersedes the missed slot 8.
        overwrite(&mut replica, 4, 100);
        assert_eq!(next_pass(&mut replica), first);
        assert!(!replica.snapshots.is_repair_outstanding());
        assert_eq!(next_pass(&mut replica), by_key, "the scrub visits all keys again");
    }
}

#[test]
fn a_repair_asks_for_few_values_before_the_first_answer() {
    let mut replica = restored(2000, 1000);
    for (millis, asked_count) in [(0, 6), (20, 6), (1000, 6)] {
        repair_until(&mut replica, millis);
        let queued_count = replica.scrub.queued_count();
        assert_eq!(replica.scrub.open.len() - queued_count, asked_count, "after {millis} ms");
        assert!(queued_count <= QUEUED_MAX);
    }
}

#[test]
fn a_node_that_is_behind_takes_no_superseded_value_for_lost() {
    // The missed slot writes the key under repair, or another one.
    for (key, lost_count) in [(2, 0), (1, 1)] {
        let mut replica = restored(2, 100);
        let hear_of = |replica: &mut Replica, applied| {
            let (floor, missing, entries) = (Slot(2), vec![Slot(2)], Vec::new());
            let answer = Message::Shards { applied, floor, missing, entries };
            replica.paxos.handle_message(Instant::ZERO, 1, answer);
        };
        hear_of(&mut replica, Slot(3));
        repair_until(&mut replica, 20_000);
        assert_eq!((replica.scrub.passes, replica.scrub.given_up.count), (0, 0));
        // Under load there is always a later slot, which must not put the decision off.
        hear_of(&mut replica, Slot(9));
        overwrite(&mut replica, key, 100);
        repair_until(&mut replica, 20_200);
        assert_eq!(replica.storage_status().unrebuilt_count, lost_count);
        assert_eq!(replica.snapshots.is_repair_outstanding(), lost_count > 0);
    }
}

#[test]
fn a_put_ends_the_repair_of_a_lost_value_at_any_stage_although_the_scrub_is_off() {
    for millis in [0, 1000, 6000] {
        let mut replica = first_of_five_coded();
        set_limits(&mut replica, |limits| limits.scrub_bytes_per_second = 0);
        apply_values(&mut replica, 2, 100);
        replica.snapshots.lost.insert(Slot(2));
        repair_until(&mut replica, millis);
        let stage = (replica.scrub.open.len(), replica.scrub.unrebuilt.count);
        assert_eq!(stage, ((millis == 1000).into(), (millis == 6000).into()));
        overwrite(&mut replica, 2, 100);
        if millis == 6000 {
            assert!(replica.scrub_timeout().is_some(), "no pass would take back the report");
            next_pass(&mut replica);
        }
        let status = replica.storage_status();
        assert_eq!((status.repairing, status.unrebuilt_count), (None, 0), "after {millis} ms");
        assert!(replica.scrub.open.is_empty());
    }
}

#[test]
fn damage_that_a_read_meets_is_looked_at_next() {
    let mut replica = first_of_five_coded();
    set_limits(&mut replica, |limits| limits.scrub_bytes_per_second = 1);
    put_values(&mut replica, 3, 100);
    let code = replica.paxos.epoch().code;
    let read = |replica: &mut Replica, slot: u64, damaged: ShardSet| {
        let Output::Read { ticket, .. } = replica.read(Slot(slot), LogReader::Paxos) else {
            panic!("a read of the log");
        };
        let (ballot, meta) = (Ballot { round: 1, node: 0 }, value_of(slot, code, 100));
        let stored = StoredValue { ballot, meta, shards: Vec::new(), damaged };
        replica.handle_read(Instant::ZERO, ticket, Some(stored));
        replica.scrub.poll_read()
    };
    assert_eq!(read(&mut replica, 3, ShardSet::EMPTY), None, "nothing is wrong");
    assert_eq!(read(&mut replica, 2, ShardSet::one(0)), Some(Slot(2)));
    assert_eq!(read(&mut replica, 2, ShardSet::one(0)), None, "it is being looked at");
}

#[test]
fn a_value_is_looked_at_after_its_record_is_written() {
    let mut replica = first_of_five_coded();
    put_values(&mut replica, 2, 100);
    let (ballot, meta) =
        (Ballot { round: 1, node: 0 }, value_of(2, replica.paxos.epoch().code, 100));
    replica.paxos.persist(Record::Accept { ballot, meta, shards: Vec::new() });
    let due = replica.scrub_timeout().expect("a scrub is due");
    replica.tick_scrub(due);
    let outputs = std::iter::from_fn(|| replica.poll_output(due));
    let order: Vec<&str> = outputs
        .filter_map(|output| match output {
            Output::Persist { records, .. } if records.iter().any(is_accept) => Some("written"),
            Output::Read { .. } => Some("read"),
            Output::Persist { .. }
            | Output::Transmit(_)
            | Output::Reclaim { .. }
            | Output::ReadIndex { .. }
            | Output::Trace(_)
            | Output::Control { .. } => None,
        })
        .collect();
    assert_eq!(order, ["written", "read"], "the scrub read an unwritten record");
}

#[test]
fn the_values_of_a_step_are_read_before_any_is_asked_for_but_not_before_a_record() {
    for has_record in [false, true] {
        let (mut replica, now) = (restored(7, 100), Instant::ZERO);
        replica.tick_scrub(now);
        let mut read_count = 0;
        while read_count < 6 {
            let output = replica.poll_output(now).expect("reads are left");
            let Output::Read { ticket, .. } = output else { continue };
            assert!(replica.paxos.unwritten_count() == 0 && replica.batch.is_none());
            replica.handle_read(now, ticket, None);
            read_count += 1;
            if has_record && read_count == 4 {
                replica.paxos.persist(Record::Promise { ballot: Ballot { round: 1, node: 0 } });
                // A datagram holds the record's batch back for one output.
                replica.transport.send(now, address(9), &[vec![7].into()]).unwrap();
            }
        }
        let asked = std::iter::from_fn(|| replica.paxos.poll_message(now)).map(|(_, message)| {
            let Message::Fetch { wants } = message else { panic!("{message:?}") };
            wants.len()
        });
        // Each peer gets one request, and three shards of each value are asked for.
        let asked: Vec<usize> = asked.collect();
        assert!(asked.len() <= 4, "{asked:?}");
        assert_eq!(asked.iter().sum::<usize>(), 3 * if has_record { 2 } else { 6 });
    }
}

fn is_accept(record: &Record) -> bool {
    matches!(record, Record::Accept { .. })
}

/// Number of values that are visited in ten seconds, if each read is answered at once.
fn looked_at(replica: &mut Replica) -> u64 {
    let (mut count, start) = (0, replica.scrub.due);
    while let Some(due) = replica.scrub_timeout() {
        if due >= start + Duration::from_secs(10) {
            break;
        }
        replica.tick_scrub(due);
        count += std::iter::from_fn(|| replica.scrub.poll_read()).count() as u64;
        replica.scrub.open.clear();
    }
    count
}

#[test]
fn repairs_and_scrubs_keep_to_their_rates() {
    for (mut replica, k) in [(first_of_three(), 1), (first_of_five_coded(), 3)] {
        put_values(&mut replica, 3000, 10_000);
        let with = |replica: &mut Replica, repair: u64, scrub: u64| {
            set_limits(replica, |limits| {
                limits.repair_bytes_per_second = repair;
                limits.scrub_bytes_per_second = scrub;
            });
            replica.scrub.begin_repair(Instant::ZERO, replica.snapshots.walk(&replica.state));
            looked_at(replica)
        };
        let is_kept = |count: u64, each: u64, rate: u64| {
            let bytes = count * each / 10;
            assert!(bytes <= rate * 11 / 10 && bytes >= rate / 2, "{bytes} B/s of {rate}");
        };
        // A scrub reads this node's own shard; a repair fetches k shards from others.
        is_kept(with(&mut replica, 9, 100_000), 10_000 / k, 100_000);
        is_kept(with(&mut replica, 9, 900_000), 10_000 / k, 900_000);
        replica.snapshots.skipped = Some((Slot(0), Slot(3000)));
        is_kept(with(&mut replica, 500_000, 9), 10_000, 500_000);
    }
}

#[test]
fn small_values_are_visited_at_the_set_rate_in_steps_that_leave_time_for_clients() {
    // The rate, and the values that a scrub and a leader's repair visit in ten seconds.
    for (rate, counts) in [(409_600, [1000, 4000]), (1 << 30, [64_000; 2])] {
        for (is_repair, count) in [false, true].into_iter().zip(counts) {
            let mut replica = if is_repair { leader_alone().1 } else { first_of_three() };
            put_values(&mut replica, 70_000, 768);
            set_limits(&mut replica, |limits| {
                (limits.repair_bytes_per_second, limits.scrub_bytes_per_second) = (rate, rate);
            });
            replica.snapshots.lost.extend(is_repair.then_some(Slot(2)));
            assert_eq!(looked_at(&mut replica), count, "{rate} B/s, repair: {is_repair}");
        }
    }
}

#[test]
fn a_value_that_stays_lost_does_not_keep_a_leader_busy() {
    let mut replica = leader_alone().1;
    put_values(&mut replica, 10_000, 100);
    replica.snapshots.lost.insert(Slot(2));
    replica.scrub.unrebuilt.add(&key_of(2));
    assert_eq!(looked_at(&mut replica), 6400);
}
