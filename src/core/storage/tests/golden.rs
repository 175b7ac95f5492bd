//! Tests that a data directory of format 3, written by a program without marks of the highest
//! accepted slot, can be opened, both intact and damaged.

use super::super::{Disk as _, Log, LogOptions, Recovered, SimDisk};
use super::damage::FIRST;
use crate::types::{Bytes, NodeId, Slot};

pub(super) fn released() -> SimDisk {
    let mut disk = SimDisk::new();
    let files: [(&str, &[u8]); 2] = [
        ("identity", include_bytes!("../../../../tests/golden/log-3/identity")),
        (FIRST, include_bytes!("../../../../tests/golden/log-3/log-0000000001.seg")),
    ];
    for (name, contents) in files {
        disk.replace(name, contents).unwrap();
    }
    disk
}

pub(super) fn open(disk: &SimDisk) -> (Log<SimDisk>, Recovered) {
    let (cluster, node) = (862_813_086, NodeId(0));
    let options = LogOptions { cluster, node, segment_bytes: 64 << 10, ..LogOptions::default() };
    Log::open(disk.clone(), options, 1).unwrap()
}

/// Its values of key1 to key12.
fn values(log: &mut Log<SimDisk>, recovered: &Recovered) -> Vec<Bytes> {
    let slots = recovered.entries.iter().map(|entry| entry.meta.slot());
    let shards = slots.flat_map(|slot| log.read(slot).unwrap().unwrap().shards);
    shards.map(|shard| shard.bytes).filter(|bytes| bytes.starts_with(b"value")).collect()
}

#[test]
fn a_released_log_opens_with_all_its_values() {
    let disk = released();
    for _ in 0..3 {
        let (mut log, recovered) = open(&disk);
        assert!(recovered.faulty.is_empty() && !recovered.unknown_damage, "{recovered:?}");
        let expected: Vec<String> = (1..=12).map(|key| format!("value{key}")).collect();
        assert_eq!(values(&mut log, &recovered), expected);
    }
}

#[test]
fn damage_of_a_released_log_is_bounded_by_the_start_that_finds_it() {
    let mut disk = released();
    let file = disk.read_at(FIRST, 0, 64 << 10).unwrap();
    let at = file.windows(6).position(|bytes| bytes == b"value5").unwrap();
    disk.lose(FIRST, at as u64 - 200, 160);
    let found = open(&disk).1.doubt.expect("no record bounds the slots of the lost one");
    assert!(found.near > Slot(12), "{found:?}");
    for _ in 0..3 {
        let (mut log, recovered) = open(&disk);
        assert_eq!((recovered.doubt, recovered.unknown_damage), (Some(found), true));
        assert!(values(&mut log, &recovered).len() > 8);
    }
}
