//! A file lock that is released as soon as its owner drops it.
//!
//! Closing the file is not enough. The lock belongs to all copies of the descriptor, and a child
//! process that another thread is starting has such a copy until it executes its program.

use std::fs::File;

/// A locked file, which is unlocked when this value is dropped.
#[derive(Debug)]
pub struct HeldLock(File);

impl HeldLock {
    /// Takes ownership of a file that the caller has locked.
    #[must_use]
    pub fn new(locked: File) -> Self {
        Self(locked)
    }
}

impl Drop for HeldLock {
    fn drop(&mut self) {
        // This fails on a file system without locks, where there is nothing to release.
        let _ = self.0.unlock();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_is_released_although_a_copy_of_its_descriptor_is_open() {
        let path = tempfile::NamedTempFile::new().unwrap();
        let [file, other] = [(); 2].map(|()| File::open(&path).unwrap());
        file.lock().unwrap();
        let _inherited_by_a_child = file.try_clone().unwrap();
        let held = HeldLock::new(file);
        assert!(other.try_lock().is_err());
        drop(held);
        other.try_lock().unwrap();
    }
}
