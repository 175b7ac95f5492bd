//! `rusty_erasure`: GF(2^8) by vector instructions, with a Cauchy matrix, which decodes every
//! erasure pattern.

use super::coder::{ErasureCode, PerShard};
use crate::types::{Code, ShardSet};
use rusty_erasure::{Coder, DecodePlan, Matrix};
use std::collections::BTreeMap;
use std::fmt;

pub(super) struct Library {
    coder: Coder,
    /// Decoding plans by (shards present, shards lost).
    plans: BTreeMap<(ShardSet, ShardSet), DecodePlan>,
}

impl Library {
    pub(super) fn new(code: Code) -> Self {
        let matrix = Matrix::cauchy(usize::from(code.k()), usize::from(code.m()))
            .expect("1 <= k, 1 <= m and k + m <= NODES_MAX are within the library's range");
        let coder = rusty_erasure::coder(matrix).expect("a Cauchy matrix is a systematic one");
        Self { coder, plans: BTreeMap::new() }
    }
}

impl ErasureCode for Library {
    fn encode(&mut self, data: &[&[u8]], parity: &mut [&mut [u8]]) {
        let shard_bytes = data.first().map_or(0, |shard| shard.len());
        let rest = shard_bytes % STEP_BYTES;
        if rest == 0 || rest == shard_bytes {
            return self.coder.encode(data, parity).expect(FITS);
        }
        // The library calculates what is left after its last whole step byte by byte, which takes
        // longer than all steps of a short shard. One more step that ends with the shard covers it.
        for part in [0..shard_bytes - rest, shard_bytes - STEP_BYTES..shard_bytes] {
            let data: PerShard<&[u8]> = data.iter().map(|shard| &shard[part.clone()]).collect();
            let mut parity: PerShard<&mut [u8]> =
                parity.iter_mut().map(|shard| &mut shard[part.clone()]).collect();
            self.coder.encode(&data, &mut parity).expect(FITS);
        }
    }

    fn recover(&mut self, present: &[Option<&[u8]>], lost: ShardSet, out: &mut [&mut [u8]]) {
        let held: ShardSet =
            (0_u8..).zip(present).filter(|(_, p)| p.is_some()).map(|(index, _)| index).collect();
        if self.plans.len() >= PLANS_MAX {
            self.plans.clear();
        }
        let coder = &self.coder;
        let plan = self.plans.entry((held, lost)).or_insert_with(|| {
            let present: Vec<bool> = present.iter().map(Option::is_some).collect();
            let lost: Vec<usize> = lost.iter().map(usize::from).collect();
            coder.decode_plan(&present, &lost).expect("k shards of a Cauchy code always decode")
        });
        coder.recover_with(plan, present, out).expect("counts and lengths are those of the plan");
    }
}

impl fmt::Debug for Library {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("rusty_erasure").field("plans", &self.plans.len()).finish()
    }
}

/// Bytes of a shard that the vector instructions calculate at once.
const STEP_BYTES: usize = 32;
const FITS: &str = "counts and lengths are those of the code";
/// Decoding plans kept. A running cluster shows fewer erasure patterns.
const PLANS_MAX: usize = 256;
