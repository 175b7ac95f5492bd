//! The queue of the runs that wait for a lock.
//!
//! A waiting run holds a locked file, its ticket, whose name has its time of arrival. The system
//! releases the lock when the run ends for any reason, so a leftover ticket counts for nothing.
//!
//! Invariant: a waiting run takes its locks only when no earlier ticket is held.

use super::guard::GuardError;
use rustix::fs::OFlags;
use std::fs::{File, OpenOptions, Permissions, TryLockError};
use std::io;
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

const PREFIX: &str = ".distkv-waits-";
/// It ends the name of a ticket whose run needs the machine for itself.
const EXCLUSIVE: &str = "-alone";

/// A place in the queue of one folder. Dropping it leaves the queue.
#[derive(Debug)]
pub(crate) struct Ticket {
    path: PathBuf,
    _locked: File,
}

impl Ticket {
    /// Joins the queue in `dir` as a run that has arrived at `arrival`.
    pub fn take(dir: &Path, arrival: SystemTime, is_exclusive: bool) -> Result<Self, GuardError> {
        let nanos = arrival.duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos();
        let kind = if is_exclusive { EXCLUSIVE } else { "" };
        let path = dir.join(format!("{PREFIX}{nanos:024}-{}{kind}", std::process::id()));
        // It gets its name only when it is locked, or another run would take it for a stale one.
        let create = || -> io::Result<File> {
            let draft = tempfile::NamedTempFile::new_in(dir)?;
            draft.as_file().set_permissions(Permissions::from_mode(0o644))?;
            // A file system without locks has no queue.
            let _ = draft.as_file().try_lock();
            Ok(draft.persist(&path)?)
        };
        match create() {
            Ok(locked) => Ok(Self { path, _locked: locked }),
            Err(source) => Err(GuardError::Io { path, source }),
        }
    }

    /// True if no run that has arrived earlier still waits.
    pub fn is_first(&self) -> bool {
        let dir = self.path.parent().unwrap_or(Path::new("."));
        held_tickets(dir).all(|other| other >= self.path)
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.path);
    }
}

/// The process id of a run that waits in `dir` to have the machine for itself, if there is one.
pub(crate) fn exclusive_waiter(dir: &Path) -> Option<String> {
    held_tickets(dir).find_map(|path| {
        let name = path.to_str()?.strip_suffix(EXCLUSIVE)?;
        Some(name.rsplit_once('-')?.1.to_owned())
    })
}

fn held_tickets(dir: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    let tickets = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(PREFIX));
    tickets.map(|entry| entry.path()).filter(|path| is_held(path))
}

/// True if the run of a ticket is alive. A stale ticket is removed, if its owner allows that.
fn is_held(path: &Path) -> bool {
    // Another user may have put a link there, or a pipe, on which an open would block.
    let flags = (OFlags::NOFOLLOW | OFlags::NONBLOCK).bits().cast_signed();
    let Ok(file) = OpenOptions::new().read(true).custom_flags(flags).open(path) else {
        return false;
    };
    match file.try_lock_shared() {
        Err(TryLockError::WouldBlock) => true,
        Err(TryLockError::Error(_)) => false,
        Ok(()) => {
            let _ = std::fs::remove_file(path);
            false
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn runs_are_first_in_the_order_of_their_arrival_and_a_dead_one_holds_up_nobody() {
        let dir = tempfile::tempdir().unwrap();
        let stale = dir.path().join(format!("{PREFIX}{:024}-1{EXCLUSIVE}", 1));
        std::fs::write(&stale, "").unwrap();
        let take = |seconds, is_exclusive| {
            let arrival = UNIX_EPOCH + Duration::from_secs(seconds);
            Ticket::take(dir.path(), arrival, is_exclusive).unwrap()
        };
        let (third, first, second) = (take(100, false), take(9, false), take(10, true));
        assert_eq!([&first, &second, &third].map(Ticket::is_first), [true, false, false]);
        drop(first);
        assert!(
            second.is_first()
                && !third.is_first()
                && exclusive_waiter(dir.path()) == Some(std::process::id().to_string())
        );
        drop(second);
        assert!(third.is_first() && exclusive_waiter(dir.path()).is_none());
        drop(third);
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0);
    }
}
