//! The command line of DistKV, with the policy `cautious` beside the built-in ones.

use distkv::config::Policy;
use distkv::policy::{Definition, Pick, PolicyInput};

/// The allocator of `distkv`. With another, your nodes would not be as fast as its nodes.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Codes each value so that it can be chosen without the slowest of the living nodes.
fn cautious(input: &PolicyInput<'_>, _value_bytes: usize) -> Pick {
    let k = input.alive.count().saturating_sub(input.quorums.tolerated + 1);
    input.spread(k, 1)
}

pub fn main() -> std::process::ExitCode {
    distkv::policy::main(&[Definition::new("cautious", Policy::Craft, cautious)])
}
