//! DistKV: a distributed key-value store that agrees by Multi-Paxos and stores its values
//! erasure-coded, and the harness that measures it.
//!
//! This package is the command line; its library gathers the crates that it is made of. Without the
//! default features it is the pure core with its simulator; `client` adds real nodes and clients:
#![cfg_attr(
    feature = "client",
    doc = concat!("```no_run\n", include_str!("../examples/local_cluster.rs"), "```")
)]
//!
//! The folder `examples` has more programs: `blocking.rs` uses a cluster without async, `codes.rs`
//! cuts a value into shards and rebuilds it, and `own_target.rs` measures a store of your own.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::cast_possible_truncation))]

pub use distkv_core::{coding, config, kv, time, types};
#[doc(hidden)]
pub use distkv_core::{driver, mutant, netem, paxos, replica, resources, rng, transport};
#[doc(hidden)]
pub use distkv_sim as sim;

#[cfg(feature = "client")]
pub use distkv_store::node;

/// The durable log, and the real files that it can be on.
pub mod storage {
    pub use distkv_core::storage::*;
    #[cfg(feature = "client")]
    pub use distkv_store::system::{FileDisk, free_bytes};
}

/// What clients saw of a store, and the checkers that judge it.
pub mod history {
    #[cfg(feature = "edge")]
    pub use distkv_bench::{ReadError, read_file, read_lines};
    pub use distkv_core::history::*;
}

/// Clients of a cluster, and what the load generator drives.
#[cfg(feature = "client")]
pub mod client {
    #[cfg(feature = "edge")]
    pub use distkv_bench::targets::{
        Balancers, ClusterTarget, StoreAddress, StoreAddressError, StoreOptions,
    };
    pub use distkv_store::client::*;
}

/// Experiments: their files, their expansion to trials, and the runner.
#[cfg(feature = "edge")]
pub mod experiment {
    pub use crate::source;
    pub use distkv_experiment::*;
}

#[cfg(feature = "edge")]
pub use {distkv_bench as bench, distkv_report as report};

#[cfg(feature = "edge")]
mod build_info;
#[cfg(feature = "edge")]
#[doc(hidden)]
pub mod cli;
#[cfg(feature = "edge")]
pub mod source;
