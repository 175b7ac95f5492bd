//! Disk space: reserving it for a file, and asking how much is left.

use rustix::fs::{FallocateFlags, fallocate, statvfs};
use rustix::io::{Errno, retry_on_intr};
use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::path::Path;

/// Reserves `bytes` of a shorter `file`, which then has this length. New bytes read as zeros.
pub(super) fn reserve(mut file: &File, bytes: u64) -> io::Result<()> {
    match retry_on_intr(|| fallocate(file, FallocateFlags::empty(), 0, bytes)) {
        // Some file systems cannot reserve space, but writing has the same effect.
        Err(Errno::OPNOTSUPP) => {
            file.rewind()?;
            io::copy(&mut io::repeat(0).take(bytes), &mut file).map(drop)
        }
        reserved => Ok(reserved?),
    }
}

/// Returns the number of bytes available to an unprivileged process on the file system of
/// `directory`. User and group quotas may allow less.
///
/// # Errors
/// Fails if the file system cannot be queried.
pub fn free_bytes(directory: &Path) -> io::Result<u64> {
    let space = statvfs(directory)?;
    Ok(space.f_bavail.saturating_mul(space.f_frsize))
}
