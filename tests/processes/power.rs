//! A file system whose power a test can cut: ext4 in an image file. Mounting it needs root.

use super::start::{missing, told};
use std::path::PathBuf;
use std::process::Command;

pub struct PoweredDisk {
    dir: tempfile::TempDir,
    is_mounted: bool,
}

impl PoweredDisk {
    /// Without root it is a plain folder, which loses nothing in a cut.
    pub fn new(bytes: u64) -> Self {
        let mut disk = Self { dir: tempfile::tempdir().unwrap(), is_mounted: false };
        std::fs::create_dir(disk.path()).unwrap();
        std::fs::File::create(disk.image()).unwrap().set_len(bytes).unwrap();
        let made = Command::new("mkfs.ext4").args(["-q", "-b", "4096"]).arg(disk.image()).status();
        disk.is_mounted = made.is_ok_and(|status| status.success()) && disk.mount();
        if !disk.is_mounted {
            missing("no power is cut: mounting an image takes mkfs.ext4, loop devices and root");
        }
        disk
    }

    pub fn path(&self) -> PathBuf {
        self.dir.path().join("mounted")
    }

    fn image(&self) -> PathBuf {
        self.dir.path().join("image")
    }

    /// With these options, little reaches the image before a sync asks for it.
    fn mount(&self) -> bool {
        let options = ["-o", "loop,commit=600,noinit_itable"];
        told(Command::new("mount").args(options).arg(self.image()).arg(self.path())).0 == Some(0)
    }

    fn unmount(&self) -> bool {
        told(Command::new("umount").arg("--lazy").arg(self.path())).0 == Some(0)
    }

    /// Loses all that has not reached the device. The processes that use it must have been killed.
    pub fn cut_power(&self) {
        if !self.is_mounted {
            return;
        }
        // Two equal readings show the device at one moment.
        let read = || std::fs::read(self.image()).unwrap();
        let on_device = std::iter::repeat_with(read).find(|first| *first == read()).unwrap();
        assert!(self.unmount());
        std::fs::remove_file(self.image()).unwrap();
        std::fs::write(self.image(), on_device).unwrap();
        assert!(self.mount());
    }
}

impl Drop for PoweredDisk {
    fn drop(&mut self) {
        if self.is_mounted {
            self.unmount();
        }
    }
}
