//! Divides the process's limit of open files among the parts of a node that hold many.
//!
//! Each part has a fixed share, so that none can take the descriptor that the log needs next.

use super::process::allow_open_files;
use std::sync::LazyLock;

/// The shares of this process. Their first use raises its limit if that is low and may be raised.
pub(crate) static SHARES: LazyLock<Shares> =
    LazyLock::new(|| Shares::of(allow_open_files(WANTED_COUNT)));

/// The most descriptors that each part may hold.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shares {
    limit: usize,
    /// The files of a data directory. Others are opened again when they are used.
    pub(crate) file_count: usize,
    /// The deleted files that wait for their space to be freed.
    pub(crate) deleted_count: usize,
    /// The connections of the HTTP server.
    pub(crate) connection_count: usize,
}

impl Shares {
    fn of(limit: usize) -> Self {
        let spare = limit.max(LIMIT_MIN) - FIXED_COUNT;
        let (file_count, connection_count) = ((spare / 2).min(256), (spare / 4).min(64));
        let deleted_count = (spare - file_count - connection_count).min(512);
        Self { limit, file_count, deleted_count, connection_count }
    }

    /// Checks that a node can live within the limit. The error names the remedy.
    pub(super) fn check(self) -> Result<(), String> {
        if self.limit >= LIMIT_MIN {
            return Ok(());
        }
        Err(format!(
            "the open file limit is {}, and a node needs {LIMIT_MIN}: raise it with 'ulimit -n', \
             or with LimitNOFILE in a service",
            self.limit
        ))
    }
}

/// This limit gives every part its largest share.
const WANTED_COUNT: usize = 1024;
/// These are kept for standard streams, sockets, runtimes, and files that are open for a moment.
const FIXED_COUNT: usize = 28;
const LIMIT_MIN: usize = 32;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_shares_fit_every_limit_that_is_accepted() {
        for limit in 0..=WANTED_COUNT {
            let shares = Shares::of(limit);
            let sum = shares.file_count + shares.deleted_count + shares.connection_count;
            assert_eq!(shares.check().is_ok(), FIXED_COUNT + sum <= limit, "{shares:?}");
            assert!(shares.file_count >= 2 && shares.connection_count >= 1, "{shares:?}");
        }
    }
}
