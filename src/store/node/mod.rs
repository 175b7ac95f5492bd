//! The node process, and clusters of nodes on this machine.
//!
//! [`run`] runs one node in this process, [`launcher`] starts several node processes, and
//! [`ThreadCluster`] runs nodes on threads of this process. The protocol is in
//! [`distkv_core::replica`]; this module adds only the socket, the log, the clock and the signals.

mod ballast;
mod health;
mod iterations;
pub mod launcher;
mod local_proxy;
mod log;
mod own_name;
mod report;
mod server;
mod settings;
mod threads;

pub use crate::old_names::node::*;
pub use crate::system::{clock, control, keys, names, process, socket, tables, timer};
pub use local_proxy::{LocalProxy, LocalProxyError};
pub use log::LogFailure;
pub use report::{NodeReport, REPORT_FILE, ReportError};
pub use server::{NodeError, NodeOptions, run};
pub use threads::ThreadCluster;
