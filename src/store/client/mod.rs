//! The parts of the client library: the core's client machine on a real socket. Most programs need
//! only [`crate::Client`] or [`crate::AsyncClient`].
//!
//! This [`AsyncClient`] also has read modes, statistics, and several machines for high loads.
//! [`ClientDriver`] runs any number of sessions on one thread, and [`Client`] is an async client with
//! one session that blocks, and that can also ask single nodes.
//!
//! [`export`] and [`import`] carry all rows out of a cluster and into one. Retries, sessions and the
//! search for the leader are in [`distkv_core::client`].

mod answers;
mod archive;
mod asynchronous;
#[cfg(test)]
mod asynchronous_tests;
mod blocking;
mod carry;
mod driver;
mod grouping;
mod inbox;

mod rescue;
mod waiting;

pub use archive::{ArchiveError, ArchiveReader, ArchiveRow, ArchiveWriter};
pub use asynchronous::{Answer, AsyncClient, AsyncClientStats, ClientOptions, RequestError};
pub use blocking::{Client, ClientError};
pub use carry::{Carried, CarryError, export, import, import_through, verify};
pub use distkv_core::client::{ClientStats, NodeLoad};
pub use driver::{ClientDriver, DriverError};
#[doc(hidden)]
pub use rescue::export_readable;
pub(crate) use waiting::wait_for;
