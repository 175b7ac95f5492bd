//! A load on an erasure code in this process: one value, encoded or decoded again and again.

use crate::cancel::CancelFlag;
use distkv_core::coding::{Coder, ErasureCode, NamedBackend};
use distkv_core::rng::Rng;
use distkv_core::types::{Bytes, Code, Shard, ShardSet};
use std::hint::black_box;
use std::ops::Range;
use std::time::{Duration, Instant};

/// The work that is repeated. Decoding lacks as many data shards as possible, which is the most
/// expensive case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CodingWork {
    /// Encodes the value as a node does.
    Encode,
    /// Decodes the value as a node does.
    Decode,
    /// Lets the library alone compute the parity shards, into existing buffers.
    LibraryEncode,
    /// Lets the library alone recover the lost data shards, into existing buffers.
    LibraryDecode,
}

/// A value with its shards, and the coder that works on them.
pub struct CodingLoad {
    coder: Coder,
    /// None for a code that only splits or copies the value.
    library: Option<Box<dyn ErasureCode>>,
    code: Code,
    payload: Bytes,
    /// All shards, in the order of their indices.
    shards: Vec<Shard>,
    buffers: Vec<Vec<u8>>,
}

impl CodingLoad {
    /// Draws a value of k times `shard_bytes`, and encodes it.
    pub fn new(backend: NamedBackend, code: Code, shard_bytes: usize, seed: u64) -> Self {
        let mut contents = vec![0; shard_bytes * usize::from(code.k())];
        Rng::new(seed).fill(&mut contents);
        let (mut coder, payload) = (Coder::named(backend, code), Bytes::from(contents));
        let shards = coder.encode(&payload);
        Self {
            coder,
            library: (code.k() > 1 && code.m() > 0).then(|| backend.open(code)),
            code,
            payload,
            buffers: vec![vec![0; shards[0].bytes.len()]; code.m().into()],
            shards,
        }
    }

    /// True if decoding restores the value.
    pub fn is_correct(&mut self) -> bool {
        let decoded = self.coder.decode(self.payload.len(), &self.shards[survivors(self.code)]);
        decoded.is_ok_and(|decoded| decoded == self.payload)
    }

    /// The kinds of work that the code has.
    pub fn kinds(&self) -> &'static [CodingWork] {
        use CodingWork::{Decode, Encode, LibraryDecode, LibraryEncode};
        match self.library {
            Some(_) => &[Encode, Decode, LibraryEncode, LibraryDecode],
            None => &[Encode, Decode],
        }
    }

    /// Repeats `work` for `time`, and at least once. Returns the number of repetitions and the seconds
    /// that they took, or None after a cancellation.
    ///
    /// # Panics
    /// If `work` is not among [`Self::kinds`].
    pub fn repeat(
        &mut self,
        work: CodingWork,
        time: Duration,
        cancel: &CancelFlag,
    ) -> Option<(u64, f64)> {
        let Self { coder, library, code, payload, shards, buffers } = self;
        let (held, library) = (survivors(*code), library.as_mut());
        let mut out: Vec<_> = buffers.iter_mut().map(Vec::as_mut_slice).collect();
        let bytes: Vec<_> = shards.iter().map(|shard| &shard.bytes[..]).collect();
        match work {
            CodingWork::Encode => timed(time, cancel, || coder.encode(black_box(payload))),
            CodingWork::Decode => {
                let held = &shards[held];
                timed(time, cancel, || coder.decode(payload.len(), black_box(held)))
            }
            CodingWork::LibraryEncode => {
                let (library, data) = (library.expect(HAS_LIBRARY), &bytes[..held.len()]);
                timed(time, cancel, || library.encode(black_box(data), &mut out))
            }
            CodingWork::LibraryDecode => {
                let (library, out) = (library.expect(HAS_LIBRARY), &mut out[..held.start]);
                let shard = |index: usize| held.contains(&index).then_some(bytes[index]);
                let present: Vec<_> = (0..bytes.len()).map(shard).collect();
                let lost = ShardSet::first(lost_count(*code).into());
                timed(time, cancel, || library.recover(black_box(&present), lost, out))
            }
        }
    }
}

fn lost_count(code: Code) -> u8 {
    code.m().min(code.k())
}

/// The indices of the k shards from which the value is decoded.
fn survivors(code: Code) -> Range<usize> {
    let first = usize::from(lost_count(code));
    first..first + usize::from(code.k())
}

fn timed<T>(
    time: Duration,
    cancel: &CancelFlag,
    mut work: impl FnMut() -> T,
) -> Option<(u64, f64)> {
    // Other work has displaced the buffers from the caches.
    black_box(work());
    let (start, mut count) = (Instant::now(), 0);
    while !cancel.is_cancelled() {
        // Reading the clock would take a tenth of the time for small shards.
        let batch = 1 + count / 16;
        for _ in 0..batch {
            black_box(work());
        }
        count += batch;
        let elapsed = start.elapsed();
        if elapsed >= time {
            return Some((count, elapsed.as_secs_f64().max(1e-9)));
        }
    }
    None
}

const HAS_LIBRARY: &str = "only a code with a library has this kind of work";

#[cfg(test)]
mod tests {
    use super::*;

    fn load() -> CodingLoad {
        CodingLoad::new(NamedBackend::default(), Code::new(3, 2).unwrap(), 100, 1)
    }

    #[test]
    fn a_wrong_parity_shard_is_noticed() {
        let mut load = load();
        assert!(load.is_correct());
        load.shards[4] = Shard::new(4, load.shards[3].bytes.clone());
        assert!(!load.is_correct());
    }

    #[test]
    fn the_library_alone_computes_the_same_shards_as_a_node() {
        let mut load = load();
        for (work, first) in [(CodingWork::LibraryEncode, 3), (CodingWork::LibraryDecode, 0)] {
            load.repeat(work, Duration::ZERO, &CancelFlag::default()).unwrap();
            for (buffer, shard) in load.buffers.iter().zip(&load.shards[first..]) {
                assert_eq!(buffer[..], shard.bytes[..], "{work:?}");
            }
        }
    }
}
