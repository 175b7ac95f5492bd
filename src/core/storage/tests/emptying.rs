//! Tests of emptying segments: what is read and when, and what damage or a drop changes.

use super::super::segments::{file_name, segment_files};
use super::super::{Access, Disk as _, Log, LogOptions, SimDisk};
use super::{accept, indexes, options};
use crate::types::Slot;

const STEP_BYTES: u64 = 100_000;

pub(in crate::storage) fn open(disk: &SimDisk) -> Log<SimDisk> {
    let options = LogOptions { segment_bytes: 1 << 20, ..options() };
    Log::open(disk.clone(), options, 1).unwrap().0
}

/// A log of twenty segments in which every tenth slot lives, and these slots.
fn sparse(disk: &SimDisk, value_bytes: usize, is_restarted: bool) -> (Log<SimDisk>, Vec<Slot>) {
    let (mut log, last) = (open(disk), (20 << 20) / value_bytes as u64);
    for slot in 1..=last {
        log.append(&[accept(slot, (1, 1), &[0], value_bytes)]).unwrap();
    }
    log.sync().unwrap();
    if is_restarted {
        log = open(disk);
    }
    let (live, dead): (Vec<_>, Vec<_>) = (1..=last).map(Slot).partition(|slot| slot.0 % 10 == 0);
    log.reclaim(Slot(last), &dead, true).unwrap();
    disk.take_accesses();
    (log, live)
}

/// Compacts until nothing is left to do.
fn compact(log: &mut Log<SimDisk>) {
    let has_ended = (0..1000).any(|_| log.compact(STEP_BYTES).unwrap() == 0);
    assert!(has_ended, "compaction goes round in circles");
    log.sync().unwrap();
    log.check_invariants();
}

#[test]
fn large_dead_records_are_not_read_but_count_for_the_pace() {
    for is_restarted in [false, true] {
        let disk = SimDisk::new();
        let (mut log, live) = sparse(&disk, 5000, is_restarted);
        // These records are in other segments, and must not be read either.
        for slot in &live {
            log.append(&[accept(slot.0, (1, 1), &[1], 5000)]).and_then(|()| log.sync()).unwrap();
        }
        let (read_before, before) = (disk.bytes_read(), log.usage());
        let steps: Vec<u64> = (0..50).map(|_| log.compact(STEP_BYTES).unwrap()).collect();
        log.sync().unwrap();
        let (read, examined) = (disk.bytes_read() - read_before, steps.iter().sum::<u64>());
        let written = log.usage().bytes_written - before.bytes_written;
        assert!(read > 0 && read <= written, "{read} B were read to copy {written} B");
        assert!((9 * read..11 * read).contains(&examined), "{read} B in {examined} B");
        assert!(steps.iter().all(|bytes| *bytes < 2 * STEP_BYTES), "{steps:?}");
        assert!(live.iter().all(|slot| indexes(&mut log, slot.0) == [0, 1]));
    }
}

#[test]
fn a_step_reads_what_the_one_before_announced_and_small_records_share_a_read() {
    let disk = SimDisk::new();
    let (mut log, _) = sparse(&disk, 1000, false);
    let mut reads = Vec::new();
    for (budget_bytes, count) in [(STEP_BYTES, 1), (3 * STEP_BYTES, 3), (STEP_BYTES, 1)] {
        log.compact(budget_bytes).unwrap();
        let accesses = disk.take_accesses();
        let announced = accesses.strip_prefix(&reads[..]).expect("the announced reads come first");
        assert_eq!(announced.len(), count, "{accesses:?}");
        let read = |access: &Access| match access {
            Access::Announced(offset) => Access::Read(*offset),
            Access::Read(offset) => panic!("the read at {offset} was not announced"),
        };
        reads = announced.iter().map(read).collect();
    }
}

#[test]
fn a_record_that_is_dropped_after_its_announcement_is_not_copied() {
    for is_deleted in [false, true] {
        let (mut log, live) = sparse(&SimDisk::new(), 1000, false);
        log.compact(STEP_BYTES).unwrap();
        let floor = *live.last().unwrap();
        log.drop_slots(floor, &live).unwrap();
        if is_deleted {
            log.reclaim(floor, &[], true).unwrap();
        }
        compact(&mut log);
        assert_eq!(log.usage().record_bytes, 0);
    }
}

#[test]
fn a_live_record_that_cannot_be_copied_keeps_its_segment_and_no_other() {
    let harms: [fn(&mut SimDisk, &str); 3] = [
        |disk, name| disk.lose(name, 500_000, 20_000),
        |disk, name| disk.lose_sectors(name, 500_000, 20_000),
        |disk, name| disk.truncate(name, 500_000).unwrap(),
    ];
    for harm in harms {
        let mut disk = SimDisk::new();
        let (mut log, mut live) = sparse(&disk, 1000, false);
        // This makes the first segment the emptiest.
        let first: Vec<Slot> = live.drain(..20).collect();
        log.drop_slots(Slot(200), &first).unwrap();
        harm(&mut disk, &file_name(1));
        let lost = live.extract_if(.., |slot| indexes(&mut log, slot.0).is_empty()).count();
        assert!(lost > 0);
        compact(&mut log);
        log.reclaim(Slot(200), &[], true).unwrap();
        let files = segment_files(&mut disk).unwrap();
        assert!(files.contains_key(&1) && files.len() < 10, "{files:?}");
        assert!(live.iter().all(|slot| indexes(&mut log, slot.0) == [0]));
    }
}

#[test]
fn slots_in_any_order_and_with_several_records_are_copied_whole_and_once() {
    let mut disk = SimDisk::new();
    let mut log = open(&disk);
    let slot = |at: u64| at * 7 % 3000 + 1;
    for at in 0..3000 {
        // A slot has two records close together, and one in another segment.
        for (slot, index) in [(slot(at), 0), (slot(at + 1), 1), (slot(at + 1500), 2)] {
            log.append(&[accept(slot, (1, 1), &[index], 1000)]).unwrap();
        }
    }
    let dead: Vec<Slot> = (1..=3000).filter(|slot| slot % 10 != 0).map(Slot).collect();
    log.reclaim(Slot(3000), &dead, true).unwrap();
    let live_bytes = log.usage().record_bytes;
    compact(&mut log);
    log.reclaim(Slot(3000), &[], true).unwrap();
    assert_eq!(log.usage().record_bytes, live_bytes);
    assert!(segment_files(&mut disk).unwrap().len() <= 5);
    let mut log = open(&disk);
    assert!((10..=3000).step_by(10).all(|slot| indexes(&mut log, slot) == [0, 1, 2]));
}

#[test]
fn steps_keep_up_with_large_batches_and_make_up_for_a_late_start() {
    // A batch is a fifth of a segment, or three segments.
    for batch_slots in [10, 150] {
        let mut log = open(&SimDisk::new());
        for slot in 1..=9000 {
            log.append(&[accept(slot, (1, 1), &[0], 20_000)]).unwrap();
            // No segment dies by itself.
            if slot % 50 != 0 {
                log.drop_slots(Slot(slot), &[Slot(slot)]).unwrap();
            }
            if slot % batch_slots == 0 && slot > 900 {
                log.sync().and_then(|()| log.compact_in_step()).unwrap();
            }
        }
        let usage = log.usage();
        // Beside the bound's two segments, there are the current one, the spare, and a batch.
        let bound = 2 * usage.record_bytes + (4 << 20) + batch_slots * 20_000;
        assert!(usage.allocated_bytes <= bound, "batches of {batch_slots}: {usage:?}");
    }
}

#[test]
fn steps_free_a_little_more_than_is_appended() {
    let (mut log, _) = sparse(&SimDisk::new(), 1000, false);
    let step = |slot: u64| {
        log.append(&[accept(slot, (1, 1), &[0], 90_000)]).unwrap();
        log.sync().and_then(|()| log.compact_in_step()).unwrap()
    };
    // The first steps are longer, after all the writes that made this log.
    let examined: u64 = (30_000..30_020).map(step).skip(10).sum();
    let freed = examined * 9 / 10;
    assert!((1_000_000..1_050_000).contains(&freed), "{freed} B for ten values of 90,000 B");
}
