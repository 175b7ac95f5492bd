//! Writes durably through the page cache in the fastest way, as a baseline for logs and clusters.
//! Direct writes of large batches are up to a tenth faster.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::thread::{self, JoinHandle};

/// A file that is overwritten again and again, so that its syncs write no metadata.
#[derive(Debug)]
pub struct RawFile {
    file: File,
    file_bytes: usize,
    at: usize,
    batch: Vec<u8>,
    /// The last sync that [`Self::write_back`] began, and the bytes written since.
    syncing: Option<JoinHandle<io::Result<()>>>,
    dirty_bytes: usize,
}

impl RawFile {
    /// Creates the file, and fills its `file_bytes` durably.
    ///
    /// # Errors
    /// The error of the system.
    pub fn create(path: &Path, file_bytes: usize) -> io::Result<Self> {
        let (file, batch) = (File::create(path)?, Vec::new());
        let mut raw = Self { file, file_bytes, at: 0, batch, syncing: None, dirty_bytes: 0 };
        for _ in 0..file_bytes / FILL_BYTES {
            raw.write(FILL_BYTES, false)?;
        }
        raw.file.sync_all()?;
        Ok(raw)
    }

    /// Writes `bytes` behind the last ones, or at the start if they do not fit there.
    ///
    /// # Errors
    /// The error of the system.
    pub fn write(&mut self, bytes: usize, is_synced: bool) -> io::Result<()> {
        if self.at + bytes > self.file_bytes {
            self.at = 0;
        }
        self.batch.resize(self.batch.len().max(bytes), 7);
        self.file.write_all_at(&self.batch[..bytes], self.at as u64)?;
        self.at += bytes;
        if is_synced { self.file.sync_data() } else { Ok(()) }
    }

    /// Writes `bytes`, which a thread syncs later. True if such a sync began, as one does after
    /// each quarter of the file. It waits for the one before: bytes that are overwritten in memory
    /// would never cost the disk anything, while those of a log do.
    pub(super) fn write_back(&mut self, bytes: usize) -> io::Result<bool> {
        self.write(bytes, false)?;
        self.dirty_bytes += bytes;
        if self.dirty_bytes < self.file_bytes / 4 {
            return Ok(false);
        }
        if let Some(syncing) = self.syncing.take() {
            syncing.join().expect("a sync does not panic")?;
        }
        let file = self.file.try_clone()?;
        self.syncing = Some(thread::Builder::new().spawn(move || file.sync_data())?);
        self.dirty_bytes = 0;
        Ok(true)
    }
}

const FILL_BYTES: usize = 64 << 10;
