//! Removes the files of a trial in such a way that the next one does not pay for it.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::time::Instant;

/// Removes `dir`, if it exists, and returns when the disk has freed its space.
pub(crate) fn free(dir: &Path) -> io::Result<()> {
    let began = Instant::now();
    let was_empty = fs::read_dir(dir).map_or(true, |mut entries| entries.next().is_none());
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        Ok(()) | Err(_) => {}
    }
    if let Some(parent) = dir.parent().filter(|_| !was_empty) {
        let removal = began.elapsed();
        // A file system with a journal frees and discards blocks only at its next commit.
        rustix::fs::syncfs(File::open(parent)?)?;
        // After a removal of 3 GB that took 1.8 s, syncs had half their rate for another 0.5 s.
        std::thread::sleep(removal / 3);
    }
    Ok(())
}
