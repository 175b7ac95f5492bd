//! Keeps the files of a cluster out of the page cache, which their owner may do without root.

use rustix::fs::{Advice, fadvise};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::time::Duration;

/// Evicts all files below `dir` after every `pause`, until the returned handle is dropped.
pub(super) fn keep_cold(dir: PathBuf, pause: Duration) -> Sender<()> {
    let (handle, dropped) = channel();
    std::thread::spawn(move || {
        while dropped.recv_timeout(pause) == Err(RecvTimeoutError::Timeout) {
            evict(&dir);
        }
    });
    handle
}

/// Nodes remove files at any time, so errors mean nothing here.
fn evict(dir: &Path) {
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let Ok(kind) = entry.file_type() else { continue };
        if kind.is_dir() {
            evict(&entry.path());
        } else if kind.is_file()
            && let Ok(file) = File::open(entry.path())
        {
            let _ = fadvise(file, 0, None, Advice::DontNeed);
        }
    }
}
