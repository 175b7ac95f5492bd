//! `flexraft`: one shard per node, of a code whose k shrinks with the nodes that are away.
//!
//! Source: Zhang, Kang and Lee, FlexRaft (ICPP 2023; IEEE TPDS 2024). `docs/policies.md` has the
//! differences.

use super::{Pick, PolicyInput};

pub(super) fn pick(input: &PolicyInput<'_>, _payload_bytes: usize) -> Pick {
    let k = input.alive.count().saturating_sub(input.quorums.tolerated);
    input.spread(k, 1)
}
