//! A change of members under `stateright` (docs/internals/simulator.md): a slot that may hold the
//! entry that ends the change, and the slot behind it, under old members and new.
//!
//! It asks the real `decide` and the real `Proposal::is_chosen_in`. What nodes and leaders do with
//! the answers is restated in `protocol`, and must follow `paxos::leader`, `acceptor` and
//! `Paxos::enter_configuration`. Left out: codes (k = 1), what was before the entry (every node
//! holds it), the change after this one, pages, timing.
//!
//! The large runs: the command of the parent module, with `model::members::exhaustive::full` or
//! `model::members::walks::full` as its filter.

mod exhaustive;
mod mutants;
mod protocol;
mod rules;
mod setup;
mod state;
mod walks;
