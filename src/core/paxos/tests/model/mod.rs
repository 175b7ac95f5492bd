//! The consensus core under `stateright`: every interleaving within bounds
//! (docs/internals/simulator.md).
//!
//! It asks the real `is_chosen`, `decide` and `wanted`. `acceptor` restates what an acceptor does
//! with one slot, and must follow `paxos::acceptor` and `gather`. Left out: elections, pages,
//! timing, several slots.
//!
//! Two reductions are bounds: a node promises each ballot once, even if damage comes between two
//! `Prepare`s, and states are remembered by hashes (`checking::visit`). The others leave out only
//! what cannot matter, or add behaviour that nodes do not have. Nodes whose homes play the same
//! part are interchangeable. Leaders are separate from nodes, and a leader crashes by silence. A
//! leader decides with the last promise that it uses; promises that no decision uses are left out.
//! Messages that no node can use any more are forgotten.
//!
//! The small runs are in `check.sh models`. The large ones:
//! `cargo test --release -p distkv-core --features models model::exhaustive::full -- --ignored
//! --nocapture --test-threads=1`, each up to `DISTKV_MODEL_STEPS` steps, those whose name contains
//! `DISTKV_MODEL_RUN`; and `...::walks::full` likewise.

mod acceptor;
mod checking;
mod exhaustive;
mod members;
mod mutants;
mod protocol;
mod rules;
mod setup;
mod state;
mod surplus;
mod walks;
