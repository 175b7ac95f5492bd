//! DistKV: a distributed key-value store that agrees by Multi-Paxos and stores its values
//! erasure-coded, and the harness that measures it.
//!
//! # Using a cluster
//! `Client::open` takes the file of a running cluster, such as the one that `distkv cluster` writes.
//! `AsyncClient` has the same methods as futures. With `Entry`, `Swap` and `Error`, these are all
//! that most programs need. They are built with `default-features = false, features = ["client"]`.
#![cfg_attr(
    feature = "client",
    doc = concat!("```no_run\n", include_str!("../examples/connect.rs"), "```")
)]
//!
//! # Beyond that
//! - `node::ThreadCluster` starts a cluster within a program, for its tests
//!   (`examples/local_cluster.rs`).
//! - [`coding`] cuts values into shards and rebuilds them (`examples/codes.rs`).
//! - `bench::Target` lets the load generator measure a store of your own
//!   (`examples/own_target.rs`).
//! - `policy::main` gives a replication policy of your own the whole command line
//!   (`examples/own-policy`).
//!
//! The other modules are the parts that the program `distkv` is made of. What they have released
//! keeps working, but new programs should begin with the items above.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::cast_possible_truncation))]

pub use distkv_core::{coding, config, kv, time, types};
#[doc(hidden)]
pub use distkv_core::{driver, mutant, netem, paxos, replica, resources, rng, transport};
#[doc(hidden)]
pub use distkv_sim as sim;

#[doc(inline)]
pub use distkv_core::types::{ReadFrom, WriteTo};
#[cfg(feature = "client")]
pub use distkv_store::node;
#[cfg(feature = "client")]
#[doc(inline)]
pub use distkv_store::{AsyncClient, Client, Entry, Error, Swap};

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

/// The parts below [`Client`] and [`AsyncClient`], and what the load generator drives.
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
pub mod policy;
#[cfg(feature = "edge")]
pub mod source;
