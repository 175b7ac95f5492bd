//! The fastest durable way to write, against which logs and clusters are held.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

/// A file that is overwritten again and again, so that its syncs write no metadata.
#[derive(Debug)]
pub struct RawFile {
    file: File,
    file_bytes: usize,
    at: usize,
    batch: Vec<u8>,
}

impl RawFile {
    /// Creates the file, and fills its `file_bytes` durably.
    ///
    /// # Errors
    /// The error of the system.
    pub fn create(path: &Path, file_bytes: usize) -> io::Result<Self> {
        let mut raw = Self { file: File::create(path)?, file_bytes, at: 0, batch: Vec::new() };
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
}

const FILL_BYTES: usize = 64 << 10;
