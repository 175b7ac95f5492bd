//! The one emulated link that the nodes on a machine share.
//!
//! Its whole state is the time at which its queue will be empty. Nodes keep that in a file in memory,
//! so no process has to relay their datagrams. One sparse file serves all clusters of a user, and
//! killed nodes therefore leave nothing more behind.

use crate::system::clock::Clock;
use distkv_core::time::{Duration, Instant};
use std::fs::File;
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::PathBuf;

#[derive(Debug)]
pub(crate) struct SharedLink {
    file: File,
    name: u64,
    clock: Clock,
}

impl SharedLink {
    /// Opens the link that has the number `name`, for a node with this clock.
    pub fn open(name: u64, clock: Clock) -> io::Result<Self> {
        let in_memory = Some(PathBuf::from("/dev/shm")).filter(|dir| dir.is_dir());
        // In a user namespace of their own, all users are root.
        let map = std::fs::read_to_string("/proc/self/uid_map").unwrap_or_default();
        let user = match Vec::from_iter(map.split_whitespace())[..] {
            [_, outside, "1"] => outside.to_owned(),
            _ => rustix::process::geteuid().as_raw().to_string(),
        };
        let path =
            in_memory.unwrap_or_else(std::env::temp_dir).join(format!("distkv-links-{user}"));
        let mut options = File::options();
        options.read(true).write(true).create(true).mode(0o600).custom_flags(libc::O_NOFOLLOW);
        let explain = |error| {
            io::Error::other(format!("a shared link needs to write {}: {error}", path.display()))
        };
        let link = Self { file: options.open(&path).map_err(explain)?, name, clock };
        // With its page allocated now, no later write can fail for lack of space.
        link.write(link.lock()).and_then(|()| link.file.unlock()).map_err(explain)?;
        Ok(link)
    }

    /// Keeps other nodes off the link, and returns the time at which its queue will be empty. The
    /// wait is bounded, because an experiment may have paused the holder.
    pub(super) fn lock(&self) -> Instant {
        let deadline = self.clock.now() + TIMEOUT;
        while self.file.try_lock().is_err() && self.clock.now() < deadline {
            std::thread::sleep(Duration::from_micros(1));
        }
        let mut entry = [[0; 8]; 2];
        let read = self.file.read_exact_at(entry.as_flattened_mut(), self.offset());
        let [name, nanos] = entry.map(u64::from_le_bytes);
        let nanos = if read.is_ok() && name == self.name { nanos } else { 0 };
        Instant::from_nanos(nanos.saturating_sub(self.clock.origin))
    }

    pub(super) fn unlock(&self, free_at: Instant) {
        // Both have succeeded in `open`.
        let _ = (self.write(free_at), self.file.unlock());
    }

    fn write(&self, free_at: Instant) -> io::Result<()> {
        let entry = [self.name, free_at.as_nanos().saturating_add(self.clock.origin)];
        self.file.write_all_at(entry.map(u64::to_le_bytes).as_flattened(), self.offset())
    }

    const fn offset(&self) -> u64 {
        self.name % ENTRIES * 16
    }
}

const ENTRIES: u64 = 1 << 16;
const TIMEOUT: Duration = Duration::from_millis(5);
