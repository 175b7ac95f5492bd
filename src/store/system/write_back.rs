//! Steady syncs of a log with durability `os`, one at a time, on a thread beside the node's.
//!
//! Without them, dirty pages pile up until the kernel stops the writer, or until a segment ends. A
//! writer that is faster than its disk must wait at some time. Here it waits often and briefly.

use super::syncing::{FileSync, Syncer, Syncing};
use std::fs::File;
use std::io;
use std::sync::Arc;
use std::time::Duration;

#[derive(Debug)]
pub(super) struct WriteBack {
    /// A thread of its own, because the results of the disk's other one belong to the log's syncs.
    syncer: Syncer,
    /// Bytes written since the last sync began.
    pub(super) bytes: u64,
    /// True from the begin of a sync until its result is taken.
    pub(super) is_syncing: bool,
}

impl WriteBack {
    pub(super) fn start() -> io::Result<Self> {
        Ok(Self { syncer: Syncer::start(Arc::default())?, bytes: 0, is_syncing: false })
    }

    /// Counts `bytes` written to `file`, and begins a sync if they are many and none runs. Returns
    /// the error of the last one.
    pub(super) fn count(&mut self, bytes: u64, file: &File) -> io::Result<()> {
        self.bytes += bytes;
        if self.bytes > BACKLOG_BYTES_MAX {
            self.finish()?;
        } else if self.is_syncing {
            let Some(result) = self.syncer.poll() else { return Ok(()) };
            self.is_syncing = false;
            result?;
        }
        // Without a free descriptor, the next write tries again.
        if self.bytes >= WRITE_BACK_BYTES
            && let Ok(file) = file.try_clone()
        {
            self.begin(FileSync { file: Arc::new(file), write: None, delay: Duration::ZERO });
        }
        Ok(())
    }

    pub(super) fn begin(&mut self, sync: FileSync) {
        self.bytes = 0;
        self.is_syncing = true;
        self.syncer.take(&mut Syncing::Begun(sync));
    }

    /// Waits for the last sync, unless its result was taken.
    pub(super) fn finish(&mut self) -> io::Result<()> {
        if std::mem::take(&mut self.is_syncing) { self.syncer.wait().map(drop) } else { Ok(()) }
    }
}

/// So few that the sync at the end of a segment is short, and so many that syncs stay rare.
pub(super) const WRITE_BACK_BYTES: u64 = 1 << 20;
/// With more bytes behind the running sync, a write waits for it.
pub(super) const BACKLOG_BYTES_MAX: u64 = 4 << 20;
