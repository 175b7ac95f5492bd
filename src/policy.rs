//! A program with replication policies of its own, and the whole command line of `distkv`.
//!
//! The folder `examples/own-policy` is the template of such a program, and `docs/policies.md` leads
//! from it to a figure.

use crate::coding::NamedBackend;
use distkv_core::config::policies::register;
#[doc(inline)]
pub use distkv_core::config::policies::{Definition, Pick, PolicyInput};
use distkv_experiment::trial::STORE_NAMES;
use std::process::ExitCode;

/// Runs the command line of `distkv`, with `policies` beside the built-in ones.
#[must_use]
pub fn main(policies: &[Definition]) -> ExitCode {
    // Results and `sweep --baseline` have these names where they have those of policies.
    let backends = NamedBackend::all().map(NamedBackend::name);
    let reserved = Vec::from_iter(backends.chain(STORE_NAMES).chain(["copies", "coded"]));
    if let Err(reason) = register(policies, &reserved) {
        eprintln!("error: {reason}");
        return ExitCode::FAILURE;
    }
    crate::cli::main()
}
