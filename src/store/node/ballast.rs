//! Reserves a little disk space in a file, which a node deletes if it must start on a full disk.
//!
//! The space suffices for the identity file, a short segment and the first steps of cleaning.
//! Errors are ignored, because without the file only a start on a full disk fails.

use crate::system::free_bytes;
use rustix::fs::{FallocateFlags, fallocate};
use std::fs::File;
use std::path::Path;

/// Deletes the ballast in `dir` if the disk has less free space than that.
pub(super) fn drop_if_full(dir: &Path) {
    if free_bytes(dir).is_ok_and(|free| free < BYTES) {
        let _ = std::fs::remove_file(dir.join(NAME));
    }
}

/// Makes the ballast in `dir` if it is missing and the disk has room to spare.
pub(super) fn make_if_missing(dir: &Path) {
    let path = dir.join(NAME);
    if !path.metadata().is_ok_and(|file| file.len() >= BYTES)
        && free_bytes(dir).is_ok_and(|free| free > 16 * BYTES)
        && let Ok(file) = File::create(path)
    {
        let _ = fallocate(file, FallocateFlags::empty(), 0, BYTES);
    }
}

const NAME: &str = "ballast";
const BYTES: u64 = 512 << 10;
