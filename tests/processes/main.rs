//! Tests of the program as a user starts it: real processes on loopback, real disks, other stores.
#![allow(
    clippy::cast_possible_truncation,
    clippy::cast_possible_wrap,
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::unwrap_used,
    clippy::wildcard_enum_match_arm,
    missing_docs
)]

mod answers;
mod balancers;
mod check;
mod client;
mod cluster;
mod containers;
mod crowd;
mod data;
mod disturbed;
mod export;
mod faults;
mod hosts;
mod isolation;
mod links;
mod load;
mod load_curves;
mod manual;
mod membership;
mod numbers;
mod operated;
mod other_stores;
#[cfg(feature = "manual")]
mod package;
mod power;
mod proxy;
mod published;
mod reclaim;
mod redis_tools;
mod released;
mod released_harness;
mod sealed;
mod several_keys;
mod shell;
mod sites;
mod slurm;
mod small_disk;
mod start;
mod study;
mod sweep;
mod targets;
mod trials;
mod unreadable;
mod user_files;
