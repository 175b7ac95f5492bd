//! The interface between the log and a disk: named files in one directory, read and written at
//! offsets.
//!
//! An implementation has no paths and no retries, and reports the first error. After a
//! failed write or sync the log stops; unreadable data counts as damage. Creating, reusing,
//! deleting, truncating and replacing a file are durable when they return. Bytes written with
//! [`Disk::write_at`] are durable only after [`Disk::sync`] of that file.

use crate::types::Bytes;
use thiserror::Error;

/// Files by name in one directory that belongs to one node.
pub trait Disk {
    /// Creates `name` with `bytes` reserved, all reading as zero. Durable when it returns.
    ///
    /// # Errors
    /// [`DiskError::NoSpace`] when the bytes cannot be reserved, in which case no file is left
    /// behind; [`DiskError::Exists`].
    fn create(&mut self, name: &str, bytes: u64) -> Result<(), DiskError>;

    /// Like [`Self::create`], but `name` may take over the space of the file `old` with its bytes.
    /// `old` is gone when this succeeds. After a crash, either file or none may be there.
    ///
    /// # Errors
    /// As [`Self::create`].
    fn reuse(&mut self, old: &str, name: &str, bytes: u64) -> Result<(), DiskError> {
        self.delete(old)?;
        self.create(name, bytes)
    }

    /// Like [`Self::reuse`], for a file that is only kept for a later reuse. Nothing needs to be
    /// durable.
    ///
    /// # Errors
    /// As [`Self::create`].
    fn set_aside(&mut self, old: &str, name: &str, bytes: u64) -> Result<(), DiskError> {
        self.reuse(old, name, bytes)
    }

    /// Writes `parts` one after the other from `offset` (bytes) on. After a crash, any part of this
    /// write may be there.
    ///
    /// # Errors
    /// [`DiskError`]; it is then unknown how much was written.
    fn write_at(&mut self, name: &str, offset: u64, parts: &[Bytes]) -> Result<(), DiskError>;

    /// Lets the disk write data back between syncs, which will be rare. If that fails, the next
    /// write or sync fails.
    fn write_back_steadily(&mut self) {}

    /// Reads `bytes` from `offset` on; fewer only at the end of the file.
    ///
    /// # Errors
    /// [`DiskError`]; for existing but unreadable bytes, [`DiskError::Failed`] with the operation
    /// `read`.
    fn read_at(&mut self, name: &str, offset: u64, bytes: usize) -> Result<Bytes, DiskError>;

    /// Announces a read, so that the device can fetch its bytes meanwhile. It does not wait for
    /// them, and errors are left to the read.
    fn read_ahead(&mut self, _name: &str, _offset: u64, _bytes: usize) {}

    /// True if the last read had to wait for the device; false if that is unknown.
    fn has_missed_cache(&self) -> bool {
        false
    }

    /// Makes everything written to `name` durable (fdatasync).
    ///
    /// # Errors
    /// [`DiskError`]; the bytes written since the last sync may then be lost, and a successful
    /// second call does not prove otherwise.
    fn sync(&mut self, name: &str) -> Result<(), DiskError>;

    /// Begins to sync everything written to `name` so far. Other calls may follow while the sync
    /// runs, but no second call of this function.
    ///
    /// # Errors
    /// As [`Self::sync`].
    fn begin_sync(&mut self, name: &str) -> Result<(), DiskError> {
        self.sync(name)
    }

    /// Waits for the sync that was begun.
    ///
    /// # Errors
    /// As [`Self::sync`].
    fn end_sync(&mut self) -> Result<(), DiskError> {
        Ok(())
    }

    /// Cuts `name` to `bytes` and frees the rest. Durable when it returns.
    ///
    /// # Errors
    /// [`DiskError`] when the system refuses.
    fn truncate(&mut self, name: &str, bytes: u64) -> Result<(), DiskError>;

    /// Deletes `name`; a missing file is no error.
    ///
    /// # Errors
    /// [`DiskError`] when the system refuses.
    fn delete(&mut self, name: &str) -> Result<(), DiskError>;

    /// Deletes several files. After a crash, any of them may be left.
    ///
    /// # Errors
    /// As [`Self::delete`].
    fn delete_all(&mut self, names: &[String]) -> Result<(), DiskError> {
        names.iter().try_for_each(|name| self.delete(name))
    }

    /// Lists all files, names ascending.
    ///
    /// # Errors
    /// [`DiskError`] when the directory cannot be read.
    fn list(&mut self) -> Result<Vec<FileInfo>, DiskError>;

    /// Replaces a small file atomically: after a crash it has either the old or the new contents.
    ///
    /// # Errors
    /// [`DiskError`] when the system refuses.
    fn replace(&mut self, name: &str, contents: &[u8]) -> Result<(), DiskError>;

    /// Bytes that can still be reserved; `None` if unknown.
    ///
    /// # Errors
    /// [`DiskError`] when the system does not answer.
    fn free_bytes(&mut self) -> Result<Option<u64>, DiskError>;

    /// A number that identifies this boot of the machine (not of the process); `None` if unknown.
    /// Unsynced data survives only while it stays the same.
    fn machine_boot(&mut self) -> Option<u64>;

    /// A new number that no client can guess. A log that begins without one reuses no files.
    fn draw_secret(&mut self) -> Option<u64> {
        None
    }
}

/// One file of a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileInfo {
    /// Name of the file within the directory.
    pub name: String,
    /// Length of the file.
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
    /// True if existing bytes could not be read.
    #[must_use]
    pub fn is_of_reading(&self) -> bool {
        matches!(self, Self::Failed { operation: "read", .. })
    }
}

/// The remedy for a data directory that is lost. Its id cannot be used again (rule 12).
pub(crate) const REPLACE: &str = "replace the node by one with a new id and an empty directory \
    ('distkv admin replace-node --help')";
