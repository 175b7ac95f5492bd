//! Tests of a node's index snapshots, and of their pace.

use super::pace::{ITEMS_AT_ONCE, STEP_INTERVAL};
use super::*;
use crate::paxos::{self, Message};
use crate::replica::encode_index;
use crate::replica::testing::{first_of_three, next_put, put_values, value_of};
use crate::storage::RecoveredEntry;
use crate::time::Duration;
use crate::types::{Ballot, Record, ShardSet};

impl Snapshots {
    /// Breaks an invariant, to test that it is checked.
    pub(in crate::replica) fn miscount(&mut self) {
        self.durable = self.begun.next();
    }
}

#[test]
fn a_disk_that_gets_full_forgets_what_the_last_snapshot_covers() {
    let mut replica = first_of_three();
    put_values(&mut replica, 30, 100);
    (replica.snapshots.begun, replica.snapshots.durable) = (Slot(20), Slot(20));
    replica.snapshots.garbage.add(Slot(5), 100);
    replica.snapshots.garbage.add(Slot(25), 100);
    // A nearly full disk accepts no put that would make another snapshot due.
    replica.handle_space(Instant::ZERO, true);
    assert!(replica.has_snapshot_work(), "dropping garbage counts");
    let reclaims = replica.snapshots.reclaims.drain(..);
    let reclaims: Vec<(_, Vec<_>)> =
        reclaims.map(|(floor, slots)| (floor, slots.collect())).collect();
    assert_eq!(reclaims, [(Slot(20), vec![Slot(5)])]);
    assert!(replica.snapshots.garbage.take_up_to(Slot(30)).eq([Slot(25)]));
}

#[test]
fn a_snapshot_ends_however_fast_keys_are_put() {
    let mut replica = first_of_three();
    put_values(&mut replica, 30, 100);
    let (code, mut slot) = (replica.paxos.epoch().code, 30);
    replica.begin_snapshot();
    for step in 0..100 {
        for _ in 0..10 {
            slot += 1;
            replica.state.apply(&value_of(slot, code, 100)).expect("a put");
        }
        replica.continue_snapshot(Instant::ZERO + STEP_INTERVAL * step);
    }
    assert!(replica.snapshots.encoder.is_none());
}

#[test]
fn a_snapshot_from_a_peer_ends_the_encoding_of_an_older_one() {
    let (mut replica, mut peer, now) = (first_of_three(), first_of_three(), Instant::ZERO);
    put_values(&mut replica, 30, 100);
    put_values(&mut peer, 40, 100);
    replica.begin_snapshot();
    replica.continue_snapshot(now);
    assert!(replica.snapshots.encoder.is_some(), "no key is left to encode");
    // The peer has dropped the next slot, and sends its snapshot instead.
    let (slot, missing, entries) = (Slot(40), vec![Slot(1)], Vec::new());
    let bytes = encode_index(peer.paxos.applied_epochs(), None, &peer.state);
    replica.paxos.bar(now, false);
    for message in [
        Message::Shards { applied: slot, floor: slot, missing, entries },
        Message::IndexPart { slot, part: 0, parts: 1, bytes },
    ] {
        replica.paxos.handle_message(now, 1, message);
    }
    replica.take_in_restored(now);
    assert_eq!(replica.storage_status().repairing, Some((29, 39)), "ten values were missed");
    // The older encoding would end here without its other keys, and be stored.
    let mut stored = Vec::new();
    for step in 0..100 {
        let now = now + STEP_INTERVAL * step;
        replica.advance_snapshots(now);
        while let Some(output) = replica.paxos.poll_output(now) {
            let paxos::Output::Persist { records, .. } = output else { continue };
            for record in records {
                let Record::Index { slot, bytes, .. } = record else { continue };
                let contents = decode(&IndexSnapshot { slot, bytes });
                stored.push(contents.map(|contents| contents.state.applied()));
            }
        }
    }
    assert_eq!(stored, [Ok(slot)], "one whole snapshot must be stored");
}

#[test]
fn a_snapshot_ends_before_the_next_is_due_however_large_the_batches_are() {
    let mut replica = first_of_three();
    put_values(&mut replica, 30_000, 100);
    let (code, mut now) = (replica.paxos.epoch().code, Instant::ZERO);
    replica.begin_snapshot();
    for slot in 30_001..=45_000 {
        replica.state.apply(&value_of(slot, code, 100)).expect("a put");
        if slot % 3000 == 0 {
            now = now + STEP_INTERVAL;
            replica.continue_snapshot(now);
        }
    }
    assert!(replica.snapshots.encoder.is_none());
}

/// When an idle node with 100,000 keys writes how many bytes of their snapshot.
fn writes_of_a_snapshot(prepare: fn(&mut Replica)) -> Vec<(Duration, usize)> {
    let (mut replica, mut now) = (first_of_three(), Instant::ZERO);
    put_values(&mut replica, 100_000, 100);
    replica.begin_snapshot();
    prepare(&mut replica);
    let mut writes = Vec::new();
    while let Some(due) = replica.snapshots.poll_timeout() {
        now = now.max(due);
        replica.advance_snapshots(now);
        while let Some(output) = replica.paxos.poll_output(now) {
            let paxos::Output::Persist { records, .. } = output else { continue };
            let bytes = records.iter().map(|record| {
                if let Record::Index { bytes, .. } = record { bytes.len() } else { 0 }
            });
            writes.push((now.since(Instant::ZERO), bytes.sum()));
        }
    }
    writes.retain(|(_, bytes)| *bytes > 0);
    let whole = encode_index(replica.paxos.applied_epochs(), None, &replica.state);
    assert_eq!(writes.iter().map(|(_, bytes)| bytes).sum::<usize>(), whole.len());
    writes
}

#[test]
fn a_snapshot_is_encoded_in_short_steps_and_each_part_is_written_when_it_is_full() {
    let writes = writes_of_a_snapshot(|_| {});
    assert!(writes.len() == 3 && writes.iter().all(|(_, bytes)| *bytes <= 1 << 20), "{writes:?}");
    // A part has 37,000 of these keys.
    let least = STEP_INTERVAL * 200;
    assert!(writes[0].0 >= least && writes[1].0 >= writes[0].0 + least, "{writes:?}");
}

#[test]
fn a_snapshot_that_cannot_wait_is_encoded_in_long_steps() {
    let reasons: [fn(&mut Replica); 4] = [
        |replica| replica.snapshots.garbage_bytes = 40 << 20,
        |replica| replica.is_low = true,
        |replica| replica.snapshots.installed = Slot(1),
        |replica| {
            let (now, epochs) = (Instant::ZERO, replica.paxos.applied_epochs().clone());
            assert!(replica.paxos.install(now, replica.state.applied(), epochs));
            replica.paxos.bar(now, false);
            replica.paxos.handle_message(now, 1, Message::FetchIndex { slot: Slot(9), part: 0 });
        },
    ];
    for reason in reasons {
        let writes = writes_of_a_snapshot(reason);
        assert!(writes[2].0 <= STEP_INTERVAL * 50, "{writes:?}");
    }
}

/// The slots of each step that drops 10,000, while `load` slots are applied between the steps.
fn steps_of_dropping(load: u64) -> Vec<u64> {
    let (mut snapshots, mut paxos) = (Snapshots::default(), first_of_three().paxos);
    let (mut now, mut applied, mut steps) = (Instant::ZERO, Slot(50_000), Vec::new());
    snapshots.drop_next(now, applied, ITEMS_AT_ONCE);
    (0..10_000).for_each(|_| snapshots.garbage.add(Slot::ZERO, 0));
    snapshots.reclaims.push_back((Slot::ZERO, snapshots.garbage.take_up_to(Slot::ZERO)));
    while let Some(due) = snapshots.poll_timeout() {
        (now, applied) = (now.max(due), Slot(applied.0 + load));
        snapshots.drop_next(now, applied, ITEMS_AT_ONCE);
        snapshots.drop_next(now + STEP_INTERVAL, applied, ITEMS_AT_ONCE);
        let Some(Output::Reclaim { slots, is_last, .. }) = snapshots.poll_reclaim(&mut paxos)
        else {
            panic!("nothing is dropped at {now:?}");
        };
        steps.push(slots.len() as u64);
        assert_eq!(is_last, steps.iter().sum::<u64>() == 10_000);
        snapshots.drop_next(now, applied, ITEMS_AT_ONCE);
        assert!(snapshots.poll_reclaim(&mut paxos).is_none(), "two steps at {now:?}");
    }
    assert_eq!(steps.iter().sum::<u64>(), 10_000);
    steps
}

#[test]
fn many_slots_are_dropped_in_steps_of_a_timer() {
    assert!(steps_of_dropping(0).iter().all(|slots| *slots <= ITEMS_AT_ONCE));
}

#[test]
fn slots_are_dropped_faster_than_they_become_garbage() {
    assert!(steps_of_dropping(2000).len() <= 2);
}

#[test]
fn parts_make_the_snapshot_of_the_first_moment() {
    for part_bytes in [1, 7, 100, 1 << 20] {
        let mut replica = first_of_three();
        put_values(&mut replica, 30, 100);
        let epochs = replica.paxos.applied_epochs();
        let skipped = Some((Slot(1), Slot(2)));
        let whole = encode_index(epochs, skipped, &replica.state);
        let mut encoder = IndexEncoder::new(epochs, skipped, &mut replica.state, part_bytes);
        let mut slot = 30;
        let mut records = Vec::new();
        while !encoder.is_done() {
            slot += 1;
            let value = value_of(slot, replica.paxos.epoch().code, 100);
            replica.state.apply(&value).expect("a put");
            records.extend(encoder.step(&mut replica.state, 3));
        }
        let parts = u32::try_from(whole.chunks(part_bytes).len()).expect("few");
        let expected = (0..).zip(whole.chunks(part_bytes)).map(|(part, bytes)| {
            let (slot, floor, bytes) = (Slot(30), Slot::ZERO, whole.slice_ref(bytes));
            Record::Index { slot, part, parts, bytes, floor }
        });
        assert_eq!(records, expected.collect::<Vec<_>>());
    }
}

fn entry(meta: ValueMeta) -> RecoveredEntry {
    RecoveredEntry { ballot: Ballot { round: 1, node: 0 }, meta, shards: ShardSet::one(0) }
}

#[test]
fn a_start_repairs_no_value_that_was_superseded_and_dropped_after_the_snapshot() {
    let mut before = first_of_three();
    put_values(&mut before, 3, 100);
    // The record of slot 2 is gone, and slot 4 writes `key`.
    let repairing = |key, chosen, skipped| {
        let bytes = encode_index(before.paxos.applied_epochs(), skipped, &before.state);
        let held = [value_of(3, before.paxos.epoch().code, 100), next_put(&before, key, 100)];
        let recovered = Recovered {
            index: Some(IndexSnapshot { slot: Slot(3), bytes }),
            entries: held.map(entry).into(),
            chosen: Slot(chosen),
            ..Recovered::default()
        };
        let replica = Replica::new(before.config.clone(), recovered, Instant::ZERO, 1).unwrap();
        replica.storage_status().repairing
    };
    assert_eq!(repairing(2, 4, None), None);
    assert_eq!(repairing(3, 4, None), Some((0, 2)), "another key");
    assert_eq!(repairing(2, 3, None), Some((0, 2)), "a put that may not be chosen");
    assert_eq!(repairing(2, 4, Some((Slot(2), Slot(3)))), Some((1, 2)), "only missed values");
}

#[test]
fn a_current_value_whose_record_is_gone_is_a_loss() {
    let mut replica = first_of_three();
    put_values(&mut replica, 3, 100);
    let code = replica.paxos.epoch().code;
    let bytes = encode_index(replica.paxos.applied_epochs(), None, &replica.state);
    let lost = |metas: &[&ValueMeta], faulty: &[Slot]| {
        let recovered = Recovered {
            index: Some(IndexSnapshot { slot: Slot(3), bytes: bytes.clone() }),
            entries: metas.iter().copied().cloned().map(entry).collect(),
            faulty: faulty.to_vec(),
            ..Recovered::default()
        };
        let Restored { snapshots, .. } = Restored::new(&recovered, &Limits::default()).unwrap();
        assert_eq!(snapshots.is_repair_outstanding(), !snapshots.lost.is_empty());
        let settled = recovered.entries.iter().map(SettledEntry::from).collect();
        let brief = Recovered { settled, entries: Vec::new(), ..recovered };
        assert_eq!(
            Restored::new(&brief, &Limits::default()).unwrap().snapshots.lost,
            snapshots.lost
        );
        Vec::from_iter(snapshots.lost)
    };
    let [second, third, mut other] = [2, 3, 3].map(|slot| value_of(slot, code, 100));
    other.id.origin.round += 1;
    assert_eq!(lost(&[&second, &third], &[]), [], "the session needs no record");
    assert_eq!(lost(&[&third], &[]), [Slot(2)]);
    assert_eq!(lost(&[], &[]), [Slot(2), Slot(3)]);
    assert_eq!(lost(&[&second, &other], &[]), [Slot(3)], "a value that was never chosen");
    assert_eq!(lost(&[&second, &third], &[Slot(2)]), [Slot(2)], "a damaged record beside it");
}
