//! Tests of the core without processes: seeds of the simulator, deliberately broken rules, and
//! invalid bytes.
#![allow(
    clippy::cast_possible_truncation,
    clippy::cast_possible_wrap,
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::unwrap_used,
    clippy::wildcard_enum_match_arm,
    missing_docs
)]

mod checkers;
mod fuzz;
#[cfg(mutants)]
mod mutants;
mod seeds;

// The mutants use the clusters of the core's own tests, which refer to these modules as their own
// crate's.
#[cfg(mutants)]
use distkv_core::{coding, config, mutant, paxos, rng, storage, time, types};
