//! The DistKV command line, extended with the custom policy `cautious`.

use distkv::config::Policy;
use distkv::policy::{Definition, Pick, PolicyInput};

/// The allocator that `distkv` uses. Keep it so that the performance of your nodes is comparable.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Encodes each value so that it can be committed without waiting for the slowest live node.
fn cautious(input: &PolicyInput<'_>, _value_bytes: usize) -> Pick {
    let k = input.alive.count().saturating_sub(input.quorums.tolerated + 1);
    input.spread(k, 1)
}

pub fn main() -> std::process::ExitCode {
    distkv::policy::main(&[Definition::new("cautious", Policy::Craft, cautious)])
}
