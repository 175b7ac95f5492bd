//! `craft`: one shard per node. When too few nodes are alive for that, F + 1 of them get full copies.
//!
//! Source: Wang et al., CRaft (FAST 2020), with p = 0 as in its experiments.

use super::{Pick, PolicyInput, least_c};

pub(super) fn pick(input: &PolicyInput<'_>, _payload_bytes: usize) -> Pick {
    let code = input.epoch.code;
    let c = if least_c(input, code) > 1 { code.k() } else { 1 };
    Pick { code, c }
}
