//! Files that are written once, as those of a log that has no dead segment to overwrite.
//!
//! Their syncs also write metadata, and a virtual disk must find room for each new block. A node's
//! [`FileDisk`] writes them: without its reserved space, zeroes and direct writes, the floor would
//! be slower than the store.

use distkv_core::storage::{Disk as _, DiskError};
use distkv_core::types::Bytes;
use distkv_store::system::FileDisk;
use std::collections::VecDeque;
use std::path::Path;

pub(super) struct NewFiles {
    disk: FileDisk,
    file_bytes: u64,
    kept_bytes: u64,
    /// The names and lengths of the files, the oldest first.
    files: VecDeque<(String, u64)>,
    created_count: u64,
    /// The end of the bytes in the last file.
    at: u64,
    batch: Bytes,
}

impl NewFiles {
    /// Files of `file_bytes` in `dir`. The oldest are deleted when all have more than `kept_bytes`.
    pub(super) fn create(dir: &Path, file_bytes: u64, kept_bytes: u64) -> Result<Self, DiskError> {
        let disk = FileDisk::open(dir)?.with_direct_writes(true);
        let (files, batch) = Default::default();
        Ok(Self { disk, file_bytes, kept_bytes, files, created_count: 0, at: 0, batch })
    }

    /// Writes `bytes` behind the last ones, or to a new file, and syncs them.
    pub(super) fn write(&mut self, bytes: usize) -> Result<(), DiskError> {
        if self.files.back().is_none_or(|(_, length)| self.at + bytes as u64 > *length) {
            self.add_file(self.file_bytes.max(bytes as u64))?;
        }
        if self.batch.len() < bytes {
            self.batch = vec![7; bytes.next_power_of_two()].into();
        }
        let (name, _) = self.files.back().expect("a file was added");
        self.disk.write_at(name, self.at, &[self.batch.slice(..bytes)])?;
        self.at += bytes as u64;
        self.disk.sync(name)
    }

    fn add_file(&mut self, bytes: u64) -> Result<(), DiskError> {
        while bytes + self.files.iter().map(|(_, length)| length).sum::<u64>() > self.kept_bytes
            && let Some((oldest, _)) = self.files.pop_front()
        {
            self.disk.delete(&oldest)?;
        }
        (self.created_count, self.at) = (self.created_count + 1, 0);
        let name = self.created_count.to_string();
        self.disk.create(&name, bytes)?;
        self.files.push_back((name, bytes));
        Ok(())
    }
}
