//! The share of the reads for which a node must gather shards from its peers.
//!
//! A node's cache evicts the least recently used value, and concurrent reads of one value share a
//! gather. Source of the approximation: Che, Tung and Wang, Hierarchical Web Caching Systems (IEEE
//! JSAC 2002).

use super::{CostModel, Counting};
use distkv_bench::RequestDistribution;

/// Records that are requested equally often.
struct Class {
    count: f64,
    /// The share of the requests for each of them.
    popularity: f64,
}

impl CostModel<'_> {
    /// The part of a value that a node fetches from its peers to return it, on average.
    pub(super) fn fetched_share(&self, counting: Counting, is_scan: bool) -> f64 {
        let trial = self.trial;
        let has_copy = match counting {
            // Adaptive policies and failures may leave a node with more than its share.
            Counting::Bound => trial.leader_copy || trial.failed_nodes > 0 || trial.adapts_shards(),
            Counting::Prediction => trial.leader_copy && trial.reads_at_leader(),
        };
        let missing = 1.0 - self.held_share();
        if has_copy || missing <= 0.0 || !is_scan && self.has_direct_reads() {
            return 0.0;
        }
        missing * self.miss_share(counting, is_scan)
    }

    /// The share of the values read that are neither in the node's cache nor on their way there.
    pub(super) fn miss_share(&self, counting: Counting, is_scan: bool) -> f64 {
        let trial = self.trial;
        let records = trial.records.max(1) as f64;
        let cached = trial.cache_bytes as f64 / trial.value_bytes as f64;
        let clients = trial.sessions() as f64 / self.readers();
        let rows = if is_scan { self.mix.rows_per_scan } else { 1.0 };
        match counting {
            Counting::Bound if trial.cache_bytes == 0 && trial.sessions() == 1 => 1.0,
            // With popular keys, a small cache may serve nearly all reads.
            Counting::Bound if trial.distribution != "uniform" || !trial.has_one_length() => 0.0,
            Counting::Bound => (1.0 - (cached + clients * rows) / records).max(0.0),
            Counting::Prediction => {
                let cached = trial.cache_bytes as f64 / (self.mix.stored_bytes + ENTRY_BYTES);
                // A gather is in flight for about half of its read, and an open loop has few.
                let is_closed = trial.offered_ops_per_s <= 0.0;
                let gathering = if is_closed { (clients - 1.0).max(0.0) * rows / 2.0 } else { 0.0 };
                // The ranges of scans spread the popularity of their first keys.
                let classes = if is_scan { uniform(records) } else { self.popularity() };
                1.0 - hit_share(&classes, cached.floor() + gathering, self.valid_share(rows))
            }
        }
    }

    /// The probability that the last access to a record has left it in a node's cache. A write
    /// removes the old value everywhere, and only a leader write adds the new one, at the leader.
    fn valid_share(&self, rows: f64) -> f64 {
        if self.trial.reads_at_leader() && !self.trial.has_entry_nodes() {
            return 1.0;
        }
        let requests = self.mix.per_operation();
        let reads = (requests.gets + requests.scans * rows) / self.readers();
        if requests.puts > 0.0 { reads / (reads + requests.puts) } else { 1.0 }
    }

    fn popularity(&self) -> Vec<Class> {
        let (count, workload) = (self.trial.records.max(1), self.mix.workload.as_ref());
        let records = count as f64;
        let ranked = |weight: &dyn Fn(f64) -> f64| -> Vec<Class> {
            let class = |(rank, count)| Class { count, popularity: weight(rank) };
            rank_classes(count).map(class).collect()
        };
        let mut classes = match (self.trial.distribution.parse(), workload) {
            // YCSB hashes ten billion ranks onto the records, so the tail is nearly uniform.
            (Ok(RequestDistribution::Zipfian), _) => {
                let head = total(&ranked(&zipf_weight));
                ranked(&|rank| zipf_weight(rank) + (SCRAMBLED_WEIGHT - head) / records)
            }
            (Ok(RequestDistribution::ZipfianTrue | RequestDistribution::Latest), _) => {
                ranked(&zipf_weight)
            }
            (Ok(RequestDistribution::Hotspot), Some(workload))
                if (1.0..records).contains(&(records * workload.hotspot_data_fraction)) =>
            {
                let hot = records * workload.hotspot_data_fraction;
                let share = workload.hotspot_operation_fraction;
                let sets = [(hot, share), (records - hot, 1.0 - share)];
                let class = |(count, share)| Class { count, popularity: share / count };
                sets.into_iter().map(class).collect()
            }
            (Ok(RequestDistribution::Exponential), Some(workload)) => {
                let rest = 1.0 - workload.exponential_percentile / 100.0;
                ranked(&|rank| rest.powf((rank - 1.0) / (records * workload.exponential_fraction)))
            }
            (Ok(_) | Err(_), _) => uniform(records),
        };
        let sum = total(&classes);
        classes.iter_mut().for_each(|class| class.popularity /= sum);
        classes
    }
}

fn uniform(records: f64) -> Vec<Class> {
    vec![Class { count: records, popularity: 1.0 / records }]
}

fn total(classes: &[Class]) -> f64 {
    classes.iter().map(|class| class.count * class.popularity).sum()
}

/// The hit ratio of a cache for `capacity` records. A record is in it if it was accessed within a
/// characteristic time, and if that access was one of the share `valid` that fill the cache.
fn hit_share(classes: &[Class], capacity: f64, valid: f64) -> f64 {
    let cached = |class: &Class, time: f64| valid * (1.0 - (-class.popularity * time).exp());
    // The characteristic time, in accesses, is found by bisection of its logarithm.
    let (mut low, mut high) = (1e-9_f64, 1e15_f64);
    for _ in 0..20 {
        let time = (low * high).sqrt();
        let occupied: f64 = classes.iter().map(|class| class.count * cached(class, time)).sum();
        if occupied < capacity { low = time } else { high = time }
    }
    classes.iter().map(|class| class.count * class.popularity * cached(class, low)).sum()
}

/// Divides the ranks from 1 to `count` into classes whose width is an eighth of their rank, and
/// returns the mean rank and the width of each.
pub(super) fn rank_classes(count: u64) -> impl Iterator<Item = (f64, f64)> {
    let next = |first: u64| first.saturating_add((first / 8).max(1));
    let firsts = std::iter::successors(Some(1), move |first| Some(next(*first)));
    firsts.take_while(move |first| *first <= count).map(move |first| {
        let last = (next(first) - 1).min(count);
        (f64::midpoint(first as f64, last as f64), (last - first + 1) as f64)
    })
}

/// The weight of a rank in YCSB's Zipf distributions.
pub(super) fn zipf_weight(rank: f64) -> f64 {
    rank.powf(-0.99)
}

/// The sum of the weights of all ranks in YCSB's `zipfian`.
const SCRAMBLED_WEIGHT: f64 = 26.469;
/// The bytes that a cache charges for a value besides its length.
const ENTRY_BYTES: f64 = 128.0;
