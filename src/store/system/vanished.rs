//! Detects that another program has deleted, moved or replaced files of a running node's log.
//!
//! Writes to a deleted file succeed as long as it is open, so the node would go on acknowledging
//! data that its next start cannot find. A start does notice the loss of older segments, because
//! the newest segment lists them. It cannot notice the loss of the newest segment, so that one is
//! put back.

use rustix::fs::{AtFlags, StatxFlags, statx};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd as _;
use std::path::Path;

/// True if no directory has this open file any more.
pub(super) fn is_unlinked(file: &File) -> bool {
    // A question for the file's times would make its next write update them, and cost a sync more.
    statx(file, "", AtFlags::EMPTY_PATH, StatxFlags::NLINK)
        .is_ok_and(|status| status.stx_nlink == 0)
}

/// Those of `expected` that are not in `directory`. Empty if the directory cannot be listed for
/// another reason than its absence, such as a lack of file descriptors.
pub(super) fn absent(directory: &Path, expected: &BTreeSet<String>) -> BTreeSet<String> {
    let mut absent = expected.clone();
    let listed = fs::read_dir(directory).and_then(|mut entries| {
        entries.try_for_each(|entry| {
            absent.remove(entry?.file_name().to_string_lossy().as_ref());
            Ok(())
        })
    });
    match listed {
        Err(error) if error.kind() != io::ErrorKind::NotFound => BTreeSet::new(),
        Ok(()) | Err(_) => absent,
    }
}

/// Copies an open file to `path`, durably and atomically.
pub(super) fn put_back(file: &File, path: &Path) -> io::Result<()> {
    let copy = path.with_extension("copying");
    let copied = fs::copy(format!("/proc/self/fd/{}", file.as_raw_fd()), &copy)
        .and_then(|_| File::open(&copy)?.sync_all())
        .and_then(|()| fs::rename(&copy, path));
    if copied.is_err() {
        // Best effort: the error to report is that of the copy.
        let _ = fs::remove_file(&copy);
    }
    copied.and_then(|()| File::open(path.parent().unwrap_or(path))?.sync_all())
}
