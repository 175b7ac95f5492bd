//! Tests of dropping surplus shards and of cleaning at rest.

use super::super::{Log, LogError, LogOptions, SimDisk};
use super::{accept, indexes, open, open_with, options, shard_bytes};
use crate::rng::Rng;
use crate::types::{Record, ShardSet, Slot};

/// Writes `count` values with three shards in two records, and then an index snapshot.
fn fill(log: &mut Log<SimDisk>, count: u64, bytes: usize) {
    for slot in 1..=count {
        log.append(&[accept(slot, (1, 1), &[1, 2], bytes), accept(slot, (2, 1), &[0], bytes)])
            .unwrap();
    }
    let (slot, bytes) = (Slot(count), shard_bytes(0, 0, 0, 500));
    log.append(&[Record::Index { slot, part: 0, parts: 1, bytes, floor: Slot::ZERO }]).unwrap();
    log.sync().unwrap();
}

/// Drops the `dead` slots and all but shard 2 of the others, and cleans until nothing is left to
/// do.
fn rest(log: &mut Log<SimDisk>, floor: u64, dead: impl Fn(&u64) -> bool) -> Result<(), LogError> {
    log.reclaim(Slot(floor), &Vec::from_iter((1..=floor).filter(dead).map(Slot)), true)?;
    for _ in 0..1000 {
        log.check_invariants();
        if log.drop_surplus(Slot(floor), 100_000, |_| Some(ShardSet::one(2)))? == 0
            && !log.clean_at_rest(1 << 20)?
        {
            return Ok(());
        }
    }
    panic!("the work does not end: {:?}", log.usage());
}

#[test]
fn a_power_cut_at_any_point_of_the_work_loses_nothing_and_the_work_goes_on() {
    let (full, dead) = (SimDisk::new(), |slot: &u64| slot.is_multiple_of(3));
    fill(&mut open(&full).0, 60, 5000);
    for point in 0.. {
        let mut disk = full.duplicate();
        let (mut log, _) = open(&disk);
        disk.fail_after(point);
        let is_done = rest(&mut log, 60, dead).is_ok();
        disk.power_cut(&mut Rng::new(point));
        let (mut log, recovered) = open(&disk);
        assert!(recovered.faulty.is_empty() && !recovered.unknown_damage, "{point}");
        assert_eq!(recovered.index.unwrap().slot, Slot(60));
        // A promise names the slots above the floor, and must then name all their shards.
        assert!(
            recovered
                .entries
                .iter()
                .all(|value| value.meta.slot() <= recovered.floor || value.shards.count() == 3)
        );
        rest(&mut log, 60, dead).unwrap();
        (1..=60)
            .filter(|slot| !dead(slot))
            .for_each(|slot| assert_eq!(indexes(&mut log, slot), [2]));
        assert!(log.usage().allocated_bytes < 40 * 5000 + 3 * (64 << 10), "{:?}", log.usage());
        if is_done {
            return assert!(point > 10, "only {point} operations were tried");
        }
    }
}

#[test]
fn a_surplus_stays_above_the_given_slot_and_without_the_shard_to_keep() {
    let (mut log, _) = open(&SimDisk::new());
    fill(&mut log, 3, 100);
    let kept = |slot: Slot| Some(ShardSet::one(if slot.0 == 1 { 4 } else { 2 }));
    log.drop_surplus(Slot(2), u64::MAX, |stored| kept(stored.meta.slot())).unwrap();
    assert_eq!([1, 2, 3].map(|slot| indexes(&mut log, slot).len()), [3, 1, 3]);
}

#[test]
fn with_default_settings_a_log_at_rest_takes_little_more_than_its_live_records() {
    let defaults = LogOptions { segment_bytes: LogOptions::default().segment_bytes, ..options() };
    let (mut log, _) = open_with(&SimDisk::new(), defaults);
    fill(&mut log, 1200, 21_846);
    assert!(log.usage().allocated_bytes < log.usage().record_bytes * 11 / 10);
    rest(&mut log, 1200, |slot| slot % 4 > 0).unwrap();
    assert!(log.usage().allocated_bytes < 300 * 24_000 + (2 << 20), "{:?}", log.usage());
    rest(&mut log, 1200, |_| true).unwrap();
    assert!(log.usage().allocated_bytes <= 2 << 20, "{:?}", log.usage());
}
