//! The pure core of DistKV: all decisions of nodes and clients, without the system that they run
//! on.
//!
//! Nothing here reads a clock, a socket, a file, a thread or an environment variable: time and
//! randomness are arguments, effects are outputs. Layers, lowest first: [`types`], [`time`], [`rng`],
//! [`mutant`], [`resources`], [`events`]; [`config`]; [`coding`]; [`storage`], [`transport`],
//! [`netem`], [`kv`], [`history`]; [`paxos`], [`client`]; [`replica`]; [`driver`]. Imports point
//! downward only.
#![cfg_attr(
    test,
    allow(
        clippy::unwrap_used,
        clippy::cast_possible_truncation,
        clippy::disallowed_methods,
        clippy::disallowed_types
    )
)]

pub mod client;
pub mod coding;
pub mod config;
pub mod driver;
pub mod events;
pub mod history;
pub mod kv;
pub mod mutant;
pub mod netem;
mod old_names;
pub mod paxos;
pub mod replica;
pub mod resources;
pub mod rng;
pub mod storage;
pub mod time;
pub mod transport;
pub mod types;
