//! Atomic file writes to any path that a user specifies.
//!
//! A regular file is written under a temporary name in the same directory, synced, and then
//! renamed, keeping the permissions of the file that it replaces. A symbolic link is preserved, and
//! its target is replaced. Pipes, devices and standard output are written directly.

use crate::model::result::SCHEMA_VERSION;
use distkv_store::system::generated;
use distkv_store::system::privacy::{PRIVATE_MODE, make_private};
use serde::de::DeserializeOwned;
use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, Write as _};
use std::os::fd::AsFd as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use thiserror::Error;
use xxhash_rust::xxh3::xxh3_64;

/// The destination to which a path resolves.
#[derive(Debug, PartialEq, Eq)]
pub enum Destination {
    /// A regular file, which may not exist yet.
    File(PathBuf),
    /// A pipe, a device or an open file, which is written to rather than replaced.
    Stream(PathBuf),
    /// The standard output of this process. It is not reopened, because that would overwrite it
    /// from the start.
    Stdout,
}

/// Writes `bytes` to the destination of `path`, atomically if it is a regular file.
pub(crate) fn write_atomically(path: &Path, bytes: &[u8]) -> Result<(), ResultError> {
    let all = |mut to: &File| to.write_all(bytes);
    let write = || {
        let destination = Destination::of(path)?;
        match (destination.write(all), &destination) {
            (Err(error), Destination::File(file)) => {
                let file = open_own(file, error)?;
                file.set_len(0)?;
                all(&file)?;
                file.sync_all()
            }
            (written, _) => written,
        }
    };
    write().map_err(|source| ResultError::Io { path: path.to_owned(), source })
}

/// Like `write_atomically`, but first keeps an existing file under another name if DistKV did not
/// generate it, or if it was edited since.
pub fn write_generated(path: &Path, bytes: &[u8]) -> Result<(), ResultError> {
    let failed = |source| ResultError::Io { path: path.to_owned(), source };
    if let Destination::File(file) = Destination::of(path).map_err(failed)? {
        let digest = xxh3_64(bytes);
        // An equal file is not recorded as generated, because it may be the user's original.
        if generated::digest(&file).is_ok_and(|found| found == digest) {
            return Ok(());
        }
        generated::keep_unless_generated(&file).map_err(failed)?;
        generated::record(&file, digest);
    }
    write_atomically(path, bytes)
}

/// Reads a JSON file in which a run keeps its state, or returns the default if there is none.
pub fn read_json_or_default<T: DeserializeOwned + Default>(path: &Path) -> Result<T, ResultError> {
    let parsed = match distkv_store::system::text::read_data(path) {
        Ok(text) => serde_json::from_str(&text).map_err(Into::into),
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            Ok(T::default())
        }
        Err(error) => Err(error),
    };
    parsed.map_err(|source| ResultError::Io { path: path.to_owned(), source })
}

/// Removes a generated file, if it exists. Like [`write_generated`], it keeps any other contents.
pub fn remove_generated(path: &Path) -> Result<(), ResultError> {
    if !path.is_file() {
        return Ok(());
    }
    let removed = generated::keep_unless_generated(path).and_then(|()| std::fs::remove_file(path));
    removed.map_err(|source| ResultError::Io { path: path.to_owned(), source })
}

/// Returns an error if no file can be written at `path`. An existing file is left unchanged.
///
/// Call this before spending time on producing the contents.
pub fn check_writable(path: &Path) -> Result<(), ResultError> {
    let check = || match Destination::of(path)? {
        Destination::File(file) => match create_beside(&file, USUAL_MODE) {
            Ok((beside, _)) => std::fs::remove_file(beside),
            Err(error) => open_own(&file, error).map(drop),
        },
        // Opening and closing a pipe would end it for its reader.
        Destination::Stream(_) | Destination::Stdout => Ok(()),
    };
    check().map_err(|source| ResultError::Io { path: path.to_owned(), source })
}

impl Destination {
    /// Resolves `path`, following all symbolic links.
    pub fn of(path: &Path) -> io::Result<Self> {
        let mut at = path.to_owned();
        for _ in 0..LINKS_MAX {
            if STDOUT.iter().any(|name| at == Path::new(name)) {
                return Ok(Self::Stdout);
            }
            if OPEN_FILES.iter().any(|folder| at.starts_with(folder)) {
                return Ok(Self::Stream(at));
            }
            let Ok(target) = std::fs::read_link(&at) else {
                return match std::fs::metadata(&at) {
                    Ok(known) if known.is_dir() => Err(ErrorKind::IsADirectory.into()),
                    Ok(known) if !known.is_file() => Ok(Self::Stream(at)),
                    Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
                    Err(_) if at.as_os_str().as_encoded_bytes().ends_with(b"/") => {
                        let why = "no such directory: create it, or specify a file";
                        Err(io::Error::new(ErrorKind::NotFound, why))
                    }
                    Ok(_) | Err(_) => Ok(Self::File(at)),
                };
            };
            at = at.parent().unwrap_or(Path::new("")).join(target);
        }
        Err(io::Error::other("a symbolic link loop"))
    }

    /// Calls `write` with the open destination.
    ///
    /// A regular file gets its final name only after everything has succeeded, so an error leaves
    /// the previous file unchanged.
    pub fn write<T, E: From<io::Error>>(
        &self,
        write: impl FnOnce(&File) -> Result<T, E>,
    ) -> Result<T, E> {
        self.write_with(USUAL_MODE, write)
    }

    /// Like [`Self::write`], but only its owner can read a regular file, also while it is written.
    pub fn write_private<T, E: From<io::Error>>(
        &self,
        write: impl FnOnce(&File) -> Result<T, E>,
    ) -> Result<T, E> {
        self.write_with(PRIVATE_MODE, write)
    }

    fn write_with<T, E: From<io::Error>>(
        &self,
        mode: u32,
        write: impl FnOnce(&File) -> Result<T, E>,
    ) -> Result<T, E> {
        let path = match self {
            Self::File(path) => path,
            Self::Stream(path) => return write(&OpenOptions::new().append(true).open(path)?),
            Self::Stdout => {
                io::stdout().flush()?;
                return write(&File::from(io::stdout().as_fd().try_clone_to_owned()?));
            }
        };
        let (beside, file) = create_beside(path, mode)?;
        unfinished().push(beside.clone());
        let finish = || -> Result<T, E> {
            // Whoever could not read the former contents must not read the new ones.
            if let (Ok(known), USUAL_MODE) = (std::fs::metadata(path), mode) {
                file.set_permissions(known.permissions())?;
            }
            let written = write(&file)?;
            file.sync_all()?;
            match std::fs::rename(&beside, path) {
                // A file that is a mount of its own, as in containers, cannot be replaced.
                Err(error) if error.kind() == ErrorKind::ResourceBusy => {
                    if mode == PRIVATE_MODE {
                        make_private(path)?;
                    }
                    let mut from = File::open(&beside)?;
                    let mut to = OpenOptions::new().write(true).truncate(true).open(path)?;
                    io::copy(&mut from, &mut to)?;
                    to.sync_all()?;
                    std::fs::remove_file(&beside)?;
                }
                renamed => renamed?,
            }
            Ok(written)
        };
        let finished = finish().inspect_err(|_| drop(std::fs::remove_file(&beside)));
        unfinished().retain(|other| *other != beside);
        finished
    }
}

/// Removes the temporary files of unfinished writes. Call this before the process exits abruptly.
pub fn remove_unfinished() {
    for file in unfinished().iter() {
        let _ = std::fs::remove_file(file);
    }
}

/// The files of this process that have no final name yet.
fn unfinished() -> MutexGuard<'static, Vec<PathBuf>> {
    static FILES: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());
    FILES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Creates a new file in the folder of `path`. Its name is short, and unique because two processes
/// may write at once.
fn create_beside(path: &Path, mode: u32) -> io::Result<(PathBuf, File)> {
    let mut number = 0_u32;
    loop {
        let beside = path.with_file_name(format!(".distkv-{}-{number}.tmp", std::process::id()));
        match OpenOptions::new().write(true).create_new(true).mode(mode).open(&beside) {
            Ok(file) => return Ok((beside, file)),
            Err(error) if error.kind() == ErrorKind::AlreadyExists => number += 1,
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Err(io::Error::new(ErrorKind::NotFound, "its directory does not exist"));
            }
            Err(error) => return Err(error),
        }
    }
}

/// Opens the file itself if `error` says that its folder allows no new file: users may own a file
/// in a folder that is not theirs.
fn open_own(path: &Path, error: io::Error) -> io::Result<File> {
    if error.kind() != ErrorKind::PermissionDenied {
        return Err(error);
    }
    OpenOptions::new().write(true).open(path).map_err(|_| error)
}

/// The mode of a new file, before the umask applies.
const USUAL_MODE: u32 = 0o666;
/// The number of links that Linux follows.
const LINKS_MAX: usize = 40;
const STDOUT: [&str; 2] = ["/proc/self/fd/1", "/dev/fd/1"];
/// Folders of files that are already open, whatever their kind.
const OPEN_FILES: [&str; 2] = ["/proc", "/dev/fd"];

/// An error in reading or writing a result file.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum ResultError {
    #[error("{path}: {source}")]
    Io { path: PathBuf, source: io::Error },
    #[error("{path}: not a result of schema version {SCHEMA_VERSION}: {reason}; rerun the trial")]
    Format { path: PathBuf, reason: String },
    /// A duplicate of another result in the same directory, which would be counted twice.
    #[error("{path}: a copy of {id}.json in the same directory")]
    Copy { path: PathBuf, id: String },
}

#[cfg(test)]
mod tests {

    use super::*;
    use std::os::unix::fs::{PermissionsExt as _, symlink};

    #[test]
    fn a_file_is_replaced_and_a_link_stays_one() {
        let dir = tempfile::tempdir().unwrap();
        let at = |name: &str| dir.path().join(name);
        std::fs::create_dir(at("deep")).unwrap();
        std::fs::write(at("deep/real"), "old and longer").unwrap();
        let mode = std::fs::Permissions::from_mode(0o640);
        std::fs::set_permissions(at("deep/real"), mode).unwrap();
        symlink("deep/real", at("link")).unwrap();
        symlink("deep/new", at("dangling")).unwrap();
        symlink("round", at("round")).unwrap();
        for (name, target) in [("link", "deep/real"), ("dangling", "deep/new")] {
            check_writable(&at(name)).unwrap();
            write_atomically(&at(name), b"new").unwrap();
            assert!(at(name).is_symlink(), "{name}");
            assert_eq!(std::fs::read_to_string(at(target)).unwrap(), "new");
        }
        let failing = |mut to: &File| to.write_all(b"half").and(Err(io::Error::other("stopped")));
        let failed: io::Result<()> = Destination::of(&at("link")).unwrap().write(failing);
        assert_eq!(failed.unwrap_err().to_string(), "stopped");
        assert_eq!(std::fs::read_to_string(at("link")).unwrap(), "new");
        let mode = std::fs::metadata(at("deep/real")).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o640);
        assert_eq!(std::fs::read_dir(at("deep")).unwrap().count(), 2, "nothing is left beside");
        for name in ["deep", "round", "no/such/folder", "folder/", "deep/real/"] {
            let checked = check_writable(&at(name)).unwrap_err().to_string();
            assert!(checked.contains(name), "{checked}");
            assert_eq!(write_atomically(&at(name), b"x").unwrap_err().to_string(), checked);
        }
    }

    #[test]
    fn only_generated_contents_are_replaced_or_removed_without_a_copy() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("main.tex");
        let kept = |number: u32| {
            std::fs::read_to_string(dir.path().join(format!("main.tex.kept-{number}"))).ok()
        };
        write_generated(&file, b"first").unwrap();
        write_generated(&file, b"second").unwrap();
        assert_eq!(kept(1), None);
        std::fs::write(&file, "mine").unwrap();
        write_generated(&file, b"mine").unwrap();
        write_generated(&file, b"third").unwrap();
        assert_eq!(std::fs::read_to_string(&file).unwrap(), "third");
        std::fs::write(&file, "third, edited").unwrap();
        remove_generated(&file).unwrap();
        assert_eq!([kept(1).unwrap(), kept(2).unwrap()], ["mine", "third, edited"]);
        assert!(!file.exists());
    }

    #[test]
    fn a_pipe_is_written_to() {
        let dir = tempfile::tempdir().unwrap();
        let pipe = dir.path().join("pipe");
        let made = std::process::Command::new("mkfifo").arg(&pipe).status().unwrap();
        assert!(made.success());
        check_writable(&pipe).unwrap();
        let reader = std::thread::spawn({
            let pipe = pipe.clone();
            move || std::fs::read_to_string(pipe).unwrap()
        });
        write_atomically(&pipe, b"through").unwrap();
        assert_eq!(reader.join().unwrap(), "through");
        assert!(!std::fs::metadata(&pipe).unwrap().is_file());
        assert_eq!(Destination::of(Path::new("/dev/stdout")).unwrap(), Destination::Stdout);
    }
}
