//! The requests that the operations of a workload send to the store.

use super::Parameters;
use distkv_bench::{LengthDistribution, RecordFormat, ScanDistribution, Workload};

/// Numbers of requests, which need not be whole.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Requests {
    pub puts: f64,
    pub gets: f64,
    pub scans: f64,
}

/// The composition of a point's load.
pub(super) struct Mix {
    /// None for plain writes and reads.
    pub workload: Option<Workload>,
    /// The share of the operations that write.
    pub write_share: f64,
    /// The mean number of gets that a write makes first.
    gets_per_write: f64,
    /// The share of scans among the operations that only read.
    scan_share: f64,
    pub rows_per_scan: f64,
    /// The length of a stored value, including the names and lengths of its fields.
    pub stored_bytes: f64,
}

impl Requests {
    pub fn puts(puts: f64) -> Self {
        Self { puts, ..Self::default() }
    }

    pub fn reads(self) -> f64 {
        self.gets + self.scans
    }
}

impl Mix {
    pub fn new(trial: &Parameters) -> Self {
        let plain = Self {
            workload: None,
            write_share: 1.0 - trial.read_share,
            gets_per_write: 0.0,
            scan_share: 0.0,
            rows_per_scan: 0.0,
            stored_bytes: trial.value_bytes as f64,
        };
        let Some(workload) = trial.named_workload() else { return plain };
        let shares = workload.proportions;
        let updates = shares.update + shares.read_modify_write;
        let (writes, reads) = (updates + shares.insert, shares.read + shares.scan);
        let first_gets = match trial.trace {
            Some(_) => 0.0,
            None if workload.update_reads_first() => updates + shares.read_modify_write,
            None => shares.read_modify_write,
        };
        Self {
            write_share: writes / (writes + reads),
            gets_per_write: if writes > 0.0 { first_gets / writes } else { 0.0 },
            scan_share: if reads > 0.0 { shares.scan / reads } else { 0.0 },
            rows_per_scan: rows_per_scan(&workload, trial.records.max(1)),
            stored_bytes: plain.stored_bytes + field_head_bytes(&workload),
            workload: Some(workload),
        }
    }

    /// The requests of so many operations that write, and that only read.
    pub fn requests(&self, writes: f64, reads: f64) -> Requests {
        let scans = reads * self.scan_share;
        Requests { puts: writes, gets: reads - scans + writes * self.gets_per_write, scans }
    }

    /// The requests of the mean operation.
    pub fn per_operation(&self) -> Requests {
        self.requests(self.write_share, 1.0 - self.write_share)
    }

    /// The mean number of values that an operation reads, including the rows of scans.
    pub fn values_read(&self) -> f64 {
        let requests = self.per_operation();
        requests.gets + requests.scans * self.rows_per_scan
    }
}

/// The mean number of rows of a scan. One that starts near the last key returns fewer than it asks
/// for.
fn rows_per_scan(workload: &Workload, records: u64) -> f64 {
    if workload.proportions.scan <= 0.0 {
        return 0.0;
    }
    let (least, most) = (workload.min_scan_length, workload.max_scan_length);
    let (mut rows, mut weights) = (0.0, 0.0);
    for (rank, count) in super::cache::rank_classes(most.saturating_sub(least) + 1) {
        let weight = match workload.scan_length_distribution {
            ScanDistribution::Uniform => count,
            ScanDistribution::Zipfian => count * super::cache::zipf_weight(rank),
        };
        let length = (least as f64 + rank - 1.0).min(records as f64);
        rows += weight * length * (1.0 - (length - 1.0) / (2.0 * records as f64));
        weights += weight;
    }
    rows / weights
}

/// The bytes of a record besides the contents of its fields: for each field, a name with a digit,
/// and two lengths.
fn field_head_bytes(workload: &Workload) -> f64 {
    match workload.record {
        RecordFormat::Raw => 0.0,
        RecordFormat::Fields => {
            (workload.field_count * (workload.field_name_prefix.len() + 3)) as f64
        }
    }
}

impl Parameters {
    /// The share of the operations that write.
    pub(crate) fn put_share(&self) -> f64 {
        Mix::new(self).write_share
    }

    /// The mean number of reads that a write makes first.
    pub(crate) fn reads_per_write(&self) -> f64 {
        Mix::new(self).gets_per_write
    }

    /// The mean number of values that an operation reads.
    pub(crate) fn values_read(&self) -> f64 {
        Mix::new(self).values_read()
    }

    /// True if the workload has updates that read their record before they write it, as YCSB's do.
    pub fn updates_read_first(&self) -> bool {
        self.trace.is_none()
            && self.named_workload().is_some_and(|workload| {
                workload.proportions.update > 0.0 && workload.update_reads_first()
            })
    }

    /// True if the model holds for a whole run: its conditions stay, and its values have one size.
    pub(crate) fn has_bound(&self) -> bool {
        self.faults.is_empty() && self.has_one_length()
    }

    pub(crate) fn has_one_length(&self) -> bool {
        let lengths = self.named_workload().map(|workload| workload.field_length_distribution);
        self.trace.is_none() && lengths.is_none_or(|length| length == LengthDistribution::Constant)
    }
}
