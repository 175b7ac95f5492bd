//! The interface between the log and a disk: named files in one directory, read and written at
//! offsets.
//!
//! An implementation has no paths and no retries, and reports the first error. After a
//! failed write or sync the log stops; unreadable data counts as damage. Creating, reusing,
//! deleting, truncating and replacing a file are durable when they return. Bytes written with
//! [`Disk::write_at`] are durable only after [`Disk::sync`] of that file.

use crate::types::Bytes;
use thiserror::Error;

/// The storage interface of the log: named files in a directory that belongs to one node.
pub trait Disk {
    /// Creates the file `name` with `bytes` bytes preallocated, all of which read as zero. The file
    /// is durable when this returns.
    ///
    /// # Errors
    /// [`DiskError::NoSpace`] if the space cannot be allocated, in which case no file is left
    /// behind. [`DiskError::Exists`] if the file already exists.
    fn create(&mut self, name: &str, bytes: u64) -> Result<(), DiskError>;

    /// Creates the file `name` like [`Self::create`], but may recycle the space and contents of the
    /// file `old`.
    ///
    /// On success, `old` no longer exists. After a crash, either file or neither may exist.
    ///
    /// # Errors
    /// The same as for [`Self::create`].
    fn reuse(&mut self, old: &str, name: &str, bytes: u64) -> Result<(), DiskError> {
        self.delete(old)?;
        self.create(name, bytes)
    }

    /// Recycles `old` like [`Self::reuse`], as a spare file that is kept only for later reuse. The
    /// result need not be durable.
    ///
    /// # Errors
    /// The same as for [`Self::create`].
    fn set_aside(&mut self, old: &str, name: &str, bytes: u64) -> Result<(), DiskError> {
        self.reuse(old, name, bytes)
    }

    /// Writes `parts` consecutively, starting at byte `offset`. After a crash, any part of the
    /// write may have persisted.
    ///
    /// # Errors
    /// [`DiskError`] if the write fails. The amount of data written is then unknown.
    fn write_at(&mut self, name: &str, offset: u64, parts: &[Bytes]) -> Result<(), DiskError>;

    /// Enables continuous background writeback, for logs that rarely sync. If a writeback fails,
    /// the next write or sync fails.
    fn write_back_steadily(&mut self) {}

    /// Reads `bytes` bytes starting at `offset`. The result is shorter only at the end of the file.
    ///
    /// # Errors
    /// [`DiskError`] if the read fails. Data that exists but is unreadable yields
    /// [`DiskError::Failed`] with the operation `read`.
    fn read_at(&mut self, name: &str, offset: u64, bytes: usize) -> Result<Bytes, DiskError>;

    /// Hints that a range will be read soon, so that the device can prefetch it. The call does not
    /// block, and any error is reported by the later read.
    fn read_ahead(&mut self, _name: &str, _offset: u64, _bytes: usize) {}

    /// Returns true if the last read had to wait for the device, and false if it did not or if this
    /// is unknown.
    fn has_missed_cache(&self) -> bool {
        false
    }

    /// Makes everything written to `name` durable (fdatasync).
    ///
    /// # Errors
    /// [`DiskError`] if the sync fails. Data written since the last successful sync may then be
    /// lost, even if a later call succeeds.
    fn sync(&mut self, name: &str) -> Result<(), DiskError>;

    /// Starts to sync all data written to `name` so far. Other methods may be called while the sync
    /// is in progress, but this method must not be called again until it has ended.
    ///
    /// # Errors
    /// The same as for [`Self::sync`].
    fn begin_sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.sync(name)
    }

    /// Waits for the sync that [`Self::begin_sync`] started.
    ///
    /// # Errors
    /// The same as for [`Self::sync`].
    fn end_sync(&mut self) -> Result<(), DiskError> {
        Ok(())
    }

    /// Truncates `name` to `bytes` bytes and frees the remaining space. The change is durable when
    /// this returns.
    ///
    /// # Errors
    /// [`DiskError`] if the operating system reports an error.
    fn truncate(&mut self, name: &str, bytes: u64) -> Result<(), DiskError>;

    /// Deletes `name`. A missing file is not an error.
    ///
    /// # Errors
    /// [`DiskError`] if the operating system reports an error.
    fn delete(&mut self, name: &str) -> Result<(), DiskError>;

    /// Deletes several files. After a crash, any of them may still exist.
    ///
    /// # Errors
    /// The same as for [`Self::delete`].
    fn delete_all(&mut self, names: &[String]) -> Result<(), DiskError> {
        names.iter().try_for_each(|name| self.delete(name))
    }

    /// Lists all files, sorted by name.
    ///
    /// # Errors
    /// [`DiskError`] when the directory cannot be read.
    fn list(&mut self) -> Result<Vec<FileInfo>, DiskError>;

    /// Replaces a small file atomically. After a crash, the file has either its old or its new
    /// contents.
    ///
    /// # Errors
    /// [`DiskError`] if the operating system reports an error.
    fn replace(&mut self, name: &str, contents: &[u8]) -> Result<(), DiskError>;

    /// Returns the number of bytes that can still be allocated, or `None` if this is unknown.
    ///
    /// # Errors
    /// [`DiskError`] if the free space cannot be queried.
    fn free_bytes(&mut self) -> Result<Option<u64>, DiskError>;

    /// Returns an identifier of the current boot of the machine, or `None` if it is unknown.
    /// Unsynced data survives only as long as this identifier stays the same.
    fn machine_boot(&mut self) -> Option<u64>;

    /// Generates a random number that clients cannot guess. A log that is created without such a
    /// secret never recycles files.
    fn draw_secret(&mut self) -> Option<u64> {
        None
    }
}

/// The name and length of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileInfo {
    /// Name of the file within the directory.
    pub name: String,
    /// Length of the file in bytes.
    pub bytes: u64,
}

/// A failed disk operation.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum DiskError {
    #[error(
        "{file}: no space left on the device; free some, or move the data directory to a larger disk"
    )]
    NoSpace { file: String },
    #[error("{file} already exists; only one node may write to this directory")]
    Exists { file: String },
    #[error("{file} is missing: {REPLACE}")]
    Missing { file: String },
    #[error(
        "{directory} is in use by another process; stop it, or give this node its own directory"
    )]
    Locked { directory: String },
    #[error("{file}: {operation} failed: {reason}; check the disk before starting the node again")]
    Failed { file: String, operation: &'static str, reason: String },
}

impl DiskError {
    /// Returns true if the error is a failure to read existing data.
    #[must_use]
    pub fn is_of_reading(&self) -> bool {
        matches!(self, Self::Failed { operation: "read", .. })
    }
}

/// The remedy for a data directory that is lost. Its id cannot be used again (rule 12).
pub(crate) const REPLACE: &str = "replace the node by one with a new id and an empty directory \
    ('distkv admin replace-node --help')";
