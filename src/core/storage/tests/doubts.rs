//! Tests of doubt: the place of the damage bounds it, restarts preserve it, and it ends for good
//! (rule 19).

use super::super::{Disk as _, Log, OpenError, Recovered, SimDisk};
use super::damage::{FIRST, header_offset};
use super::{accept, ballot, open, options, promise};
use crate::rng::Rng;
use crate::types::{Record, ShardSet, Slot};
use std::collections::BTreeMap;

fn chosen(slot: u64) -> Record {
    Record::Chosen { slot: Slot(slot) }
}

/// Values of `bytes` in slots 1 to 8, each synced separately, with a chosen mark for the slot
/// before.
fn eight(bytes: usize) -> SimDisk {
    let disk = SimDisk::new();
    let (mut log, _) = open(&disk);
    log.append(&[promise(6)]).unwrap();
    for slot in 1..=8 {
        log.append(&[accept(slot, (6, 6), &[0], bytes), chosen(slot - 1)]).unwrap();
        log.sync().unwrap();
    }
    disk
}

/// Damages the prefix of the record of `slot`.
fn lose_start(disk: &mut SimDisk, slot: u64) {
    let at = header_offset(disk, slot) - 70;
    assert!(disk.corrupt_at(FIRST, at, 4));
}

fn doubts(recovered: &Recovered) -> (Vec<u64>, bool) {
    (recovered.faulty.iter().map(|slot| slot.0).collect(), recovered.unknown_damage)
}

#[test]
fn repaired_damage_is_never_doubted_again() {
    let mut disk = eight(600);
    lose_start(&mut disk, 3);
    // Slot 1 was known to be chosen before the lost record, and no slot above 3 was accepted.
    for _ in 0..3 {
        assert_eq!(doubts(&open(&disk).1), (vec![2, 3], false));
    }
    let (mut log, _) = open(&disk);
    log.append(&[accept(2, (6, 6), &[0], 600), accept(3, (6, 6), &[0], 600)]).unwrap();
    log.sync().unwrap();
    drop(log);
    assert_eq!(doubts(&open(&disk).1), (vec![2, 3], false), "nothing says that these are chosen");
    let (mut log, _) = open(&disk);
    log.append(&[accept(2, (6, 6), &[0], 600), accept(3, (6, 6), &[0], 600), chosen(8)]).unwrap();
    log.sync().unwrap();
    drop(log);
    for _ in 0..3 {
        assert_eq!(doubts(&open(&disk).1), (vec![], false));
    }
}

#[test]
fn a_late_proposal_does_not_stand_for_the_chosen_value_that_was_lost() {
    let mut disk = eight(600);
    let at = header_offset(&disk, 3);
    assert!(disk.corrupt_at(FIRST, at, 4));
    let (mut log, recovered) = open(&disk);
    assert_eq!(doubts(&recovered), (vec![3], false));
    log.append(&[accept(3, (7, 7), &[0, 1, 2], 600)]).unwrap();
    log.sync().unwrap();
    drop(log);
    assert_eq!(doubts(&open(&disk).1), (vec![3], false));
}

#[test]
fn a_doubt_in_all_slots_stays_where_it_began_until_it_is_settled() {
    let disk = SimDisk::new();
    let (mut log, _) = open(&disk);
    log.append(&[promise(6)]).unwrap();
    for slot in 1..=5 {
        log.append(&[accept(slot, (6, 6), &[0], 600)]).unwrap();
        log.sync().unwrap();
    }
    drop(log);
    lose_start(&mut disk.clone(), 3);
    for round in 7..10 {
        let (mut log, recovered) = open(&disk);
        let doubt = recovered.doubt.expect("no mark follows the damage");
        assert_eq!((doubt.near, doubt.round, recovered.unknown_damage), (Slot(5), 6, true));
        log.append(&[promise(round), accept(round, (round, round), &[0], 600)]).unwrap();
        log.sync().unwrap();
    }
    let (mut log, _) = open(&disk);
    let again: Vec<Record> = (1..10).map(|slot| accept(slot, (9, 9), &[0], 600)).collect();
    log.append(&again).unwrap();
    log.append(&[chosen(9)]).unwrap();
    log.sync().unwrap();
    assert!(open(&disk).1.unknown_damage, "the doubt must last until `reclaim` settles it");
    let (mut log, _) = open(&disk);
    log.reclaim(Slot::ZERO, &[], true).unwrap();
    log.sync().unwrap();
    drop(log);
    for _ in 0..3 {
        assert_eq!(doubts(&open(&disk).1), (vec![], false));
    }
}

/// The accepted values on which peers may rely: ballot, origin and shards by slot.
type Truth = BTreeMap<u64, (u64, u64, ShardSet)>;

/// A log as an acceptor writes it, its true contents, and the end of the records that may be
/// damaged.
fn lived(rng: &mut Rng) -> (SimDisk, Truth, u64) {
    let disk = SimDisk::new();
    let (mut log, _) = open(&disk);
    let (mut truth, mut applied, mut round, mut end) = (Truth::new(), 0, 1, 0);
    for _ in 0..rng.range(5, 60) {
        let slot = rng.range(applied + 1, applied + 7);
        if rng.chance(0.1) {
            round += 1;
            log.append(&[promise(round)]).unwrap();
        }
        let (_, origin, shards) = truth.get(&slot).copied().unwrap_or((0, round, ShardSet::EMPTY));
        let origin = if rng.chance(0.3) { round } else { origin };
        let old = if truth.get(&slot).is_some_and(|known| known.1 == origin) {
            shards
        } else {
            ShardSet::EMPTY
        };
        let index = u8::try_from(rng.below(5)).unwrap();
        log.append(&[accept(slot, (round, origin), &[index], 50)]).unwrap();
        truth.insert(slot, (round, origin, old.union(ShardSet::one(index))));
        while truth.contains_key(&(applied + 1)) && rng.chance(0.5) {
            applied += 1;
            log.append(&[chosen(applied)]).unwrap();
        }
        if rng.chance(0.5) {
            end = log.usage().bytes_written;
            log.sync().unwrap();
        }
    }
    // Damage in the last batch is outside the failure model.
    for _ in 0..2 {
        round += 1;
        log.append(&[promise(round)]).unwrap();
        log.sync().unwrap();
    }
    (disk, truth, end)
}

/// Checks that a promise of this node reports every accepted slot correctly, or as unknown.
fn check(recovered: &Recovered, truth: &Truth, context: &str) {
    let entry = |slot: u64| recovered.entries.iter().find(|entry| entry.meta.slot().0 == slot);
    let is_faulty = |slot: u64| recovered.faulty.contains(&Slot(slot));
    // Slots that the node applies at its start do not appear in promises.
    let is_applied = |slot: &u64| entry(*slot).is_some() && !is_faulty(*slot);
    let applied = (1..=recovered.chosen.0).take_while(is_applied).last().unwrap_or(0);
    for (slot, (round, origin, shards)) in truth {
        let is_told = entry(*slot).is_some_and(|entry| {
            let is_it = entry.meta.id.origin == ballot(*origin);
            let is_whole = entry.ballot == ballot(*round) && entry.shards.contains_all(*shards);
            is_it && (is_whole || *slot <= applied || entry.shards.count() >= 3)
        });
        let is_doubted = recovered.unknown_damage || is_faulty(*slot);
        assert!(is_told || is_doubted, "{context}: {slot} at {round}: {recovered:?}");
    }
}

#[test]
fn whatever_is_lost_no_accepted_slot_is_told_as_empty_at_any_start() {
    let mut bounded_count = 0;
    for seed in 0..400 {
        let mut rng = Rng::new(seed);
        let (mut disk, truth, end) = lived(&mut rng);
        for _ in 0..rng.range(1, 4) {
            let at = rng.below(end.max(1));
            if rng.chance(0.3) {
                disk.corrupt_at(FIRST, at, 1 << rng.below(8));
            } else {
                disk.lose(FIRST, at, usize::try_from(rng.range(1, 2500).min(end - at)).unwrap());
            }
        }
        for start in 0..3 {
            let (_, recovered) = open(&disk);
            bounded_count += u32::from(!recovered.unknown_damage && !recovered.faulty.is_empty());
            check(&recovered, &truth, &format!("seed {seed}, start {start}"));
        }
    }
    assert!(bounded_count > 100, "{bounded_count} starts had doubts in some slots alone");
}

#[test]
fn a_sector_that_cannot_be_read_is_damage_of_what_lies_there() {
    let mut disk = eight(9000);
    let third = header_offset(&disk, 3);
    let (first, second) = (Slot(4), Slot(5));
    // Each of these pages lies within one shard.
    let page_of = |slot: Slot| (header_offset(&disk, slot.0) + 100).next_multiple_of(4096);
    let (page, later_page) = (page_of(first), page_of(second));
    disk.lose_sectors(FIRST, page, 1);
    disk.lose_sectors(FIRST, third - 70, 1);
    for _ in 0..3 {
        let (mut log, recovered) = open(&disk);
        assert!(!recovered.unknown_damage && recovered.faulty.contains(&Slot(3)), "{recovered:?}");
        let value = log.read(first).unwrap().expect("its head can be read");
        assert_eq!((value.shards.len(), value.damaged), (0, ShardSet::one(0)));
        assert_eq!(log.read(second).unwrap().expect("whole").shards.len(), 1);
        assert_eq!(log.read(Slot(3)).unwrap(), None);
    }
    // The log continues after damage that is found while it runs.
    let (mut log, _) = open(&disk);
    disk.lose_sectors(FIRST, later_page, 1);
    assert_eq!(log.read(second).unwrap().expect("its head").damaged, ShardSet::one(0));
    log.append(&[accept(9, (6, 6), &[0], 600)]).unwrap();
    log.sync().unwrap();
}

#[test]
fn what_cannot_be_read_at_the_end_is_no_torn_write() {
    let mut disk = eight(600);
    disk.lose_sectors(FIRST, header_offset(&disk, 8), 1);
    for _ in 0..3 {
        let (_, recovered) = open(&disk);
        assert!(recovered.unknown_damage, "unreadable bytes count as damage: {recovered:?}");
    }
}

#[test]
fn one_copy_of_the_identity_may_be_unreadable_and_not_the_whole_disk() {
    let mut disk = eight(600);
    disk.lose_sectors("identity", 0, 1);
    assert_eq!(open(&disk).1.boot, 2);
    disk.set_unreadable(true);
    let error = Log::open(disk.clone(), options(), 99).map(drop).unwrap_err();
    assert!(matches!(error, OpenError::Disk(_)), "{error}");
    disk.set_unreadable(false);
    let (mut log, _) = open(&disk);
    disk.set_unreadable(true);
    log.read(Slot(3)).expect_err("a disk that reads nothing has failed");
    assert!(disk.read_at(FIRST, 0, 1).is_err());
}
