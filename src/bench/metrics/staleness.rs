//! Measures the age of the values that reads return, by comparison with this generator's writes.
//!
//! A read is stale if a newer version of its key was acknowledged before the read was sent; its age
//! is the time in between. Writes of other clients are not known, and only the last
//! [`VERSIONS_MAX`] writes of each key are kept, so an age is never overstated. A read of a key
//! that this generator has not written counts as fresh.

use crate::targets::target::{Target, TargetCompletion, TargetError, TargetOp, TargetOutcome};
use distkv_core::rng::Rng;
use distkv_core::types::{Bytes, ReadFrom, ReadMode, WriteTo};
use std::collections::{HashMap, VecDeque};
use std::time::{Duration, Instant};

/// A wrapper around a target that measures the staleness of its reads.
pub struct Watched<'a> {
    inner: &'a mut dyn Target,
    /// The operation of each session: its key, whether it is a read, and when it was sent.
    outstanding: HashMap<usize, (Bytes, bool, Instant)>,
    ages: Ages,
}

/// Staleness statistics of reads. The age of a stale read is the time from the acknowledgement of a
/// newer version until the read was sent.
#[derive(Debug)]
pub struct Ages {
    /// The acknowledged versions of each key, with their times.
    written: HashMap<Bytes, VecDeque<(u64, Instant)>>,
    reads: u64,
    stale: u64,
    /// Ages of stale reads: a uniform sample of at most [`SAMPLES_MAX`].
    samples: Vec<Duration>,
    rng: Rng,
}

impl<'a> Watched<'a> {
    /// Wraps `inner`. `seed` determines which ages are sampled if there are too many to keep.
    pub fn new(inner: &'a mut dyn Target, seed: u64) -> Self {
        Self { inner, outstanding: HashMap::new(), ages: Ages::new(seed) }
    }

    /// Returns the measured ages.
    pub fn into_ages(self) -> Ages {
        self.ages
    }
}

impl Target for Watched<'_> {
    fn set_read_mode(&mut self, mode: ReadMode) {
        self.inner.set_read_mode(mode);
    }

    fn set_read_from(&mut self, from: ReadFrom) {
        self.inner.set_read_from(from);
    }

    fn set_write_to(&mut self, to: WriteTo) {
        self.inner.set_write_to(to);
    }

    fn set_put_attempts(&mut self, attempts: u32) {
        self.inner.set_put_attempts(attempts);
    }

    fn submit(&mut self, client: usize, op: TargetOp) {
        let seen = match &op {
            TargetOp::Read { key } => Some((key.clone(), true)),
            TargetOp::Put { key, .. } | TargetOp::Delete { key } => Some((key.clone(), false)),
            TargetOp::Scan { .. } => None,
        };
        if let Some((key, is_read)) = seen {
            self.outstanding.insert(client, (key, is_read, self.inner.now()));
        }
        self.inner.submit(client, op);
    }

    fn wait(
        &mut self,
        completions: &mut Vec<TargetCompletion>,
        deadline: Instant,
    ) -> Result<(), TargetError> {
        let known = completions.len();
        self.inner.wait(completions, deadline)?;
        for completion in &completions[known..] {
            let Some((key, is_read, sent_at)) = self.outstanding.remove(&completion.client) else {
                continue;
            };
            match completion.outcome {
                TargetOutcome::Done { version: Some(version) } if !is_read => {
                    self.ages.handle_written(key, version, completion.completed_at);
                }
                TargetOutcome::Value { version: Some(version), .. } if is_read => {
                    self.ages.handle_read(&key, version, sent_at);
                }
                TargetOutcome::Done { .. }
                | TargetOutcome::Value { .. }
                | TargetOutcome::Rows { .. }
                | TargetOutcome::Error { .. }
                | TargetOutcome::Timeout => {}
            }
        }
        Ok(())
    }

    fn now(&self) -> Instant {
        self.inner.now()
    }

    fn has_virtual_time(&self) -> bool {
        self.inner.has_virtual_time()
    }
}

impl Ages {
    fn new(seed: u64) -> Self {
        let (written, samples) = (HashMap::new(), Vec::new());
        Self { written, reads: 0, stale: 0, samples, rng: Rng::new(seed) }
    }

    fn handle_written(&mut self, key: Bytes, version: u64, at: Instant) {
        let versions = self.written.entry(key).or_default();
        if versions.len() >= VERSIONS_MAX {
            versions.pop_front();
        }
        versions.push_back((version, at));
    }

    fn handle_read(&mut self, key: &Bytes, version: u64, sent_at: Instant) {
        self.reads += 1;
        let versions = self.written.get(key).into_iter().flatten();
        let newer = versions.filter(|(other, at)| *other > version && *at < sent_at);
        let Some(since) = newer.map(|(_, at)| *at).min() else { return };
        let age = sent_at.saturating_duration_since(since);
        self.stale += 1;
        if self.samples.len() < SAMPLES_MAX {
            self.samples.push(age);
        } else if let Ok(place) = usize::try_from(self.rng.below(self.stale))
            && let Some(kept) = self.samples.get_mut(place)
        {
            *kept = age;
        }
    }

    /// Returns the fraction of answered reads that were stale, or 0 if there were no reads.
    pub fn stale_share(&self) -> f64 {
        if self.reads == 0 { 0.0 } else { self.stale as f64 / self.reads as f64 }
    }

    /// Returns the ages of stale reads in arbitrary order, or a uniform sample of 1,000 if there
    /// are more.
    pub fn samples(&self) -> &[Duration] {
        &self.samples
    }
}

impl std::fmt::Debug for Watched<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Watched").field("ages", &self.ages).finish_non_exhaustive()
    }
}

/// Number of writes that are kept for each key.
const VERSIONS_MAX: usize = 64;
/// Number of ages that are kept.
const SAMPLES_MAX: usize = 1000;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_was_acknowledged_before_makes_a_read_stale() {
        let begin = Instant::now();
        let at = |millis| begin + Duration::from_millis(millis);
        let key = Bytes::from_static(b"key");
        let mut ages = Ages::new(1);
        ages.handle_read(&key, 3, at(0));
        for (version, millis) in [(5, 10), (8, 30), (7, 40)] {
            ages.handle_written(key.clone(), version, at(millis));
        }
        // These reads are fresh: one of the newest version, one of an old version before a newer
        // one was acknowledged, and one of another key.
        ages.handle_read(&key, 8, at(100));
        ages.handle_read(&key, 3, at(10));
        ages.handle_read(&Bytes::from_static(b"other"), 1, at(100));
        assert_eq!((ages.stale_share(), ages.samples()), (0.0, [].as_slice()));
        // The first read is stale since the acknowledgement of 5, the second one since that of 8.
        // Version 7 was acknowledged later than 8.
        ages.handle_read(&key, 3, at(100));
        ages.handle_read(&key, 5, at(100));
        let ages_seen = [Duration::from_millis(90), Duration::from_millis(70)];
        assert_eq!((ages.stale_share(), ages.samples()), (2.0 / 6.0, ages_seen.as_slice()));
    }

    #[test]
    fn too_many_ages_are_sampled() {
        let (begin, key) = (Instant::now(), Bytes::from_static(b"key"));
        let mut ages = Ages::new(1);
        ages.handle_written(key.clone(), 2, begin);
        for millis in 1..=10_000 {
            ages.handle_read(&key, 1, begin + Duration::from_millis(millis));
        }
        assert_eq!((ages.stale_share(), ages.samples().len()), (1.0, SAMPLES_MAX));
        let late = Duration::from_millis(5000);
        let late = ages.samples().iter().filter(|age| **age > late).count();
        assert!((400..600).contains(&late), "{late} of the later half");
    }
}
