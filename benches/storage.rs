//! The log compared with a raw file, which shows the cost of records, checksums and the index.
//!
//! The raw file is overwritten with one pwrite and one fdatasync per batch. A log that overwrites
//! dead segments is held against it, and one whose values all live against a raw file that grows.
//! All files are below `target/`, and so on a real disk.

use bytes::Bytes;
use criterion::{BenchmarkId, Criterion, Throughput, criterion_group, criterion_main};
use distkv_bench::targets::floor::RawFile;
use distkv_core::storage::{Log, LogOptions};
use distkv_core::types::{
    Ballot, Code, Digest, Epoch, Protection, Record, Shard, Slot, ValueId, ValueMeta,
};
use distkv_store::system::FileDisk;
use std::io::Write as _;
use std::time::Duration;

/// As in the program.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// (payload bytes of a record, records of a batch)
const BATCHES: [(usize, u64); 4] = [(1024, 1), (1024, 64), (1024, 256), (65_536, 16)];
const RAW_BYTES: usize = 64 << 20;

fn directory() -> tempfile::TempDir {
    tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("the target directory is writable")
}

/// A log and the next slot.
struct Appender {
    log: Log<FileDisk>,
    slot: u64,
    payload: Bytes,
    _directory: tempfile::TempDir,
}

impl Appender {
    fn new(payload_bytes: usize, zero_ahead_bytes: u64) -> Self {
        let directory = directory();
        let disk = FileDisk::open(directory.path()).expect("the directory is ours");
        let disk = disk.with_zero_ahead(zero_ahead_bytes);
        let (log, _) = Log::open(disk, LogOptions::default(), 1).expect("the directory is empty");
        Self { log, slot: 0, payload: Bytes::from(vec![7; payload_bytes]), _directory: directory }
    }

    /// A log that has begun to overwrite its dead segments.
    fn overwriting(payload_bytes: usize) -> Self {
        let mut appender = Self::new(1 << 20, 0);
        while appender.log.usage().bytes_written < 3 * RAW_BYTES as u64 {
            appender.overwrite(1);
        }
        Self { payload: Bytes::from(vec![7; payload_bytes]), ..appender }
    }

    /// Appends and syncs `count` values, and drops them.
    fn overwrite(&mut self, count: u64) {
        let slots: Vec<Slot> = (1..=count).map(|after| Slot(self.slot + after)).collect();
        self.write(count);
        self.log.drop_slots(Slot(self.slot), &slots).expect("the log works");
    }

    /// Appends and syncs `count` values.
    fn write(&mut self, count: u64) {
        let mut records = Vec::with_capacity(usize::try_from(count).unwrap_or(0));
        let ballot = Ballot { round: 1, node: 0 };
        for _ in 0..count {
            self.slot += 1;
            let meta = ValueMeta {
                id: ValueId { origin: ballot, slot: Slot(self.slot) },
                epoch: Epoch(1),
                code: Code::new(3, 2).expect("a code"),
                payload_bytes: 3 * 1024,
                digest: Digest(u128::from(self.slot)),
                protection: Protection::default(),
                header: Bytes::from_static(b"put key-000000000001 of session 12"),
            };
            // The digest is part of the measured work: whoever codes a value computes it once.
            let shards = vec![Shard::new(0, self.payload.clone())];
            records.push(Record::Accept { ballot, meta, shards });
        }
        self.log.append(&records).expect("the disk works");
        self.log.sync().expect("the disk works");
    }
}

fn benchmark(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("storage");
    group.sample_size(20);
    group.warm_up_time(Duration::from_millis(300)).measurement_time(Duration::from_secs(2));
    for (bytes, count) in BATCHES {
        let batch_bytes = bytes * usize::try_from(count).unwrap_or(0);
        group.throughput(Throughput::Bytes(batch_bytes as u64));
        let parameter = format!("{bytes} B x {count} a sync");
        group.bench_function(BenchmarkId::new("raw file", &parameter), |bencher| {
            let directory = directory();
            let raw = RawFile::create(&directory.path().join("raw"), RAW_BYTES);
            let mut raw = raw.expect("there is space");
            bencher.iter(|| raw.write(batch_bytes, true).expect("the disk works"));
        });
        group.bench_function(BenchmarkId::new("log that overwrites", &parameter), |bencher| {
            let mut appender = Appender::overwriting(bytes);
            bencher.iter(|| appender.overwrite(count));
        });
        group.bench_function(BenchmarkId::new("raw file that grows", &parameter), |bencher| {
            let mut file = tempfile::tempfile_in(directory().path()).expect("it is writable");
            let batch = vec![7; batch_bytes];
            bencher.iter(|| {
                file.write_all(&batch).and_then(|()| file.sync_data()).expect("the disk works");
            });
        });
        for (name, zero_ahead_bytes) in [("log", 256 << 10), ("log without zeroes", 0)] {
            group.bench_function(BenchmarkId::new(name, &parameter), |bencher| {
                let mut appender = Appender::new(bytes, zero_ahead_bytes);
                bencher.iter(|| appender.write(count));
            });
        }
    }
    group.finish();
}

criterion_group!(benches, benchmark);
criterion_main!(benches);
