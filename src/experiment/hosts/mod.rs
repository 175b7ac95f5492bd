//! Trials on several machines.
//!
//! This program reaches each host of a [`HostsFile`] by the command that the file gives, copies
//! itself there (`reach`) and starts an agent ([`agent`]). Both ends of the pipe exchange requests,
//! answers and signs of life (`wire`).
//!
//! The trial itself runs on one host, the one with the load, by the code for a single machine. If
//! several hosts are for load, the others make their part of it (`generators`). Every latency comes
//! from one clock. The agents start the nodes of their hosts. The trial's requests to them go back
//! through the pipe, and this program passes them on (`fleet`), so that hosts need no way to log in
//! to each other.
//!
//! An agent ends when its input ends or is silent for a minute: it kills its nodes and removes its
//! data. Nodes die with their agent, however it ends, and the next agent removes what a killed one
//! left. A trial that lost a host does not count, and is run again.

pub(super) mod cluster;
mod eviction;
pub(super) mod file;
pub(super) mod generators;
pub(super) mod host_pipe;
pub(super) mod kernel;
pub(super) mod load;
pub(super) mod place;
pub(super) mod preflight;
pub(super) mod probe;
pub(super) mod reach;
pub(super) mod wire;

pub use crate::old_names::hosts::*;
pub use cluster::{Cluster, Site};
pub use file::{Host, HostRole, HostsError, HostsFile};
pub use generators::{BegunPhase, Generators, MergedPhase};
#[doc(hidden)]
pub use kernel::in_user_namespace;
pub use load::Sessions;
