//! Shows that a change of the code has left the behaviour as it was (docs/internals/contributing.md).
//!
//! The digest of a run covers every delivered datagram and every write to a log, each with its time.

use crate::Plant;
use distkv_core::time::Instant;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use xxhash_rust::xxh3::xxh3_64_with_seed;

thread_local! {
    static DIGEST: Cell<u64> = const { Cell::new(0) };
}

/// Adds to the digest of the run on this thread.
pub(crate) fn note(now: Instant, bytes: &[u8]) {
    DIGEST.set(xxh3_64_with_seed(bytes, DIGEST.get() ^ now.as_nanos()));
}

/// A run with its name.
pub(crate) type Run = (String, Box<dyn Fn() + Sync>);

#[test]
#[ignore = "on demand"]
fn digests_are_those_of_the_file() {
    let file = std::env::var("DISTKV_DIGESTS").expect("DISTKV_DIGESTS names a file");
    let seeds = std::env::var("SIM_SEEDS").map_or(1000, |count| count.parse().unwrap());
    let mut runs = crate::timed::tests::rivals::runs();
    for seed in 0..seeds {
        let run = move || {
            // Other tests demand that seeds pass. Here a failure only has to be the same one.
            if let Err(failure) = crate::run(seed, Plant::None, None) {
                note(Instant::ZERO, failure.what.as_bytes());
            }
        };
        runs.push((format!("seed {seed}"), Box::new(run)));
    }
    let next = AtomicUsize::new(0);
    let work = || {
        let mut digests = Vec::new();
        while let Some((name, run)) = runs.get(next.fetch_add(1, Ordering::Relaxed)) {
            run();
            digests.push((name.clone(), format!("{:016x}", DIGEST.take())));
        }
        digests
    };
    let digests: BTreeMap<String, String> = std::thread::scope(|scope| {
        let count = std::thread::available_parallelism().map_or(1, usize::from);
        let threads = Vec::from_iter((0..count).map(|_| scope.spawn(work)));
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    let Ok(text) = std::fs::read_to_string(&file) else {
        return std::fs::write(&file, toml::to_string(&digests).unwrap()).unwrap();
    };
    let before: BTreeMap<String, String> = toml::from_str(&text).unwrap();
    let changed = digests.iter().filter(|(name, digest)| before.get(*name) != Some(digest));
    let changed = Vec::from_iter(changed.map(|(name, _)| name));
    assert!(changed.is_empty(), "{} of {} runs differ: {changed:?}", changed.len(), digests.len());
}
