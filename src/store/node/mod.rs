//! The node process, and clusters on the local machine.
//!
//! [`run`] runs one node in the current process, [`launcher`] starts several node processes, and
//! [`ThreadCluster`] runs nodes on threads of the current process. The protocol is implemented in
//! [`distkv_core::replica`]; this module connects it to a socket, a log, a clock and signals.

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
mod wire;

pub use local_proxy::{LocalProxy, LocalProxyError};
pub use log::LogFailure;
pub use report::{NodeReport, REPORT_FILE, ReportError};
pub use server::{NodeError, NodeOptions, run};
pub use threads::ThreadCluster;
