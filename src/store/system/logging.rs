//! Diagnostic logging for nodes and load balancers: lines with a timestamp and a level on standard
//! error.

use tracing::Level;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt as _;

/// Installs a `tracing` subscriber that writes to standard error, unless one is already installed.
///
/// `RUST_LOG` selects the events. The default is `info` and above.
pub fn to_standard_error() {
    let usual = Targets::new().with_default(Level::INFO);
    let asked = std::env::var("RUST_LOG").ok().filter(|text| !text.trim().is_empty());
    let (filter, fault) = match asked.map(|text| text.parse::<Targets>()).transpose() {
        Ok(asked) => (asked.unwrap_or(usual), None),
        Err(error) => (usual, Some(error)),
    };
    // A full disk or a closed pipe must not stop the node, so errors of the log are not reported.
    let lines = tracing_subscriber::fmt::layer().with_writer(std::io::stderr);
    let lines = lines.with_target(false).log_internal_errors(false);
    let subscriber = tracing_subscriber::registry().with(filter).with(lines);
    if let (Ok(()), Some(error)) = (tracing::subscriber::set_global_default(subscriber), fault) {
        tracing::warn!("RUST_LOG is ignored: {error}; write a level, such as RUST_LOG=warn");
    }
}

/// A counter of a listener's failures to accept a connection, used to rate-limit their log
/// messages.
#[derive(Debug, Default)]
pub struct FailedAccepts(u64);

impl FailedAccepts {
    /// Records a failure and pauses briefly. Only the 1st, 2nd, 4th, 8th failure and so on are
    /// logged.
    ///
    /// The usual cause is a lack of file descriptors, and the pause gives other connections time to
    /// close.
    pub async fn pause(&mut self, error: std::io::Error) {
        self.0 += 1;
        if self.0.is_power_of_two() {
            tracing::warn!("cannot accept a connection: {error} (failure {})", self.0);
        }
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    }
}
