//! Creates and reads key files, and makes the settings for sealed datagrams from them.

use super::process::entropy;
use super::quoting::shell_word;
use distkv_core::config::{ClusterConfig, KeyError, Keys};
use distkv_core::transport::seal::SealConfig;
use std::fs::OpenOptions;
use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use thiserror::Error;

/// Why keys cannot be read, written or created.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum KeyFileError {
    #[error(
        "key file {file}: {source}; the cluster file names it: copy it from a machine that has it, \
         or create the keys of a new cluster with: distkv keys {}",
        shell_word(file)
    )]
    Unreadable { file: String, source: io::Error },
    /// Other users of the machine can read the keys.
    #[error(
        "key file {file} can be read by others (mode {mode:03o}): chmod 600 {}",
        shell_word(file)
    )]
    Open { file: String, mode: u32 },
    #[error("key file {file}: {source}")]
    Malformed { file: String, source: KeyError },
    #[error("key file {file}: {source}")]
    Unwritten { file: String, source: io::Error },
    /// The file exists, and a cluster may depend on its keys.
    #[error("{file} already exists, and keys are never overwritten: remove it, or name another")]
    Exists { file: String },
    #[error("the key file is a copy without the members' key: a node needs the whole file")]
    NoMembers,
    /// Clients of this cluster have the rights of operators.
    #[error(
        "key file {file} has no operators' key: whoever has the clients' key may change the \
         cluster. To separate the roles, add an operators line as 'distkv keys' writes it to the \
         key file of every node, and restart the nodes one by one"
    )]
    NoOperators { file: String },
    #[error("the cluster's datagrams are encrypted, but its key file was not read")]
    NotRead,
    #[error("cannot obtain random numbers from the operating system: {0}")]
    Entropy(io::Error),
}

/// The path of `key_file`, which is relative to the directory of the cluster file.
#[must_use]
pub fn key_path(cluster_file: &Path, key_file: &str) -> PathBuf {
    cluster_file.parent().unwrap_or_else(|| Path::new("")).join(key_file)
}

/// Reads a key file. Other users of the machine must not be able to read it.
///
/// # Errors
/// [`KeyFileError`], whose message has the remedy.
pub fn read_key_file(path: &Path) -> Result<Keys, KeyFileError> {
    let file = path.display().to_string();
    let unreadable = |source| KeyFileError::Unreadable { file: file.clone(), source };
    let metadata = std::fs::metadata(path).map_err(unreadable)?;
    let mode = metadata.permissions().mode() & 0o777;
    if mode & 0o077 != 0 {
        return Err(KeyFileError::Open { file, mode });
    }
    let text = super::text::read(path).map_err(unreadable)?;
    Keys::from_toml(&text).map_err(|source| KeyFileError::Malformed { file, source })
}

/// Writes `keys` to a new file that only its owner can read.
///
/// # Errors
/// [`KeyFileError::Exists`], [`KeyFileError::Unwritten`].
pub fn write_key_file(path: &Path, keys: &Keys) -> Result<(), KeyFileError> {
    let file = path.display().to_string();
    let written =
        OpenOptions::new().write(true).create_new(true).mode(0o600).open(path).and_then(
            |mut to| to.write_all(keys.to_toml().as_bytes()).and_then(|()| to.sync_all()),
        );
    written.map_err(|source| {
        if source.kind() == io::ErrorKind::AlreadyExists {
            KeyFileError::Exists { file }
        } else {
            KeyFileError::Unwritten { file, source }
        }
    })
}

/// New random keys, with one for operators.
///
/// # Errors
/// [`KeyFileError::Entropy`].
pub fn new_keys() -> Result<Keys, KeyFileError> {
    let random = || entropy().map_err(KeyFileError::Entropy);
    Ok(Keys::new(random()?, random()?).with_operators(random()?))
}

/// Gives a new cluster random keys, and names a key file beside its cluster file.
///
/// # Errors
/// [`KeyFileError::Entropy`].
pub fn seal(cluster: &mut ClusterConfig) -> Result<(), KeyFileError> {
    cluster.keys = Some(new_keys()?);
    cluster.key_file = Some(KEY_FILE.to_owned());
    Ok(())
}

/// The settings for sealing, of a node that listens at `listens_at` or of a client (`None`). There
/// are none if the cluster has no keys.
///
/// # Errors
/// [`KeyFileError`] if keys are missing. The caller must never continue without sealing.
pub fn seal_config(
    cluster: &ClusterConfig,
    listens_at: Option<SocketAddr>,
) -> Result<Option<SealConfig>, KeyFileError> {
    let Some(keys) = cluster.keys.clone() else {
        return if cluster.key_file.is_some() { Err(KeyFileError::NotRead) } else { Ok(None) };
    };
    if listens_at.is_some() && keys.members.is_none() {
        return Err(KeyFileError::NoMembers);
    }
    let entropy = entropy().map_err(KeyFileError::Entropy)?;
    Ok(Some(SealConfig::new(keys, listens_at, entropy)))
}

const KEY_FILE: &str = "cluster.keys";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_written_once_and_read_by_their_owner_alone() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("cluster.keys");
        let missing = read_key_file(&path).unwrap_err().to_string();
        assert!(missing.contains("distkv keys"), "{missing}");
        let keys = new_keys().unwrap();
        assert_ne!(keys, new_keys().unwrap());
        write_key_file(&path, &keys).unwrap();
        assert_eq!(read_key_file(&path).unwrap(), keys);
        assert!(matches!(write_key_file(&path, &keys), Err(KeyFileError::Exists { .. })));
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o640)).unwrap();
        let open = read_key_file(&path).unwrap_err().to_string();
        assert!(open.contains("(mode 640): chmod 600"), "{open}");
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600)).unwrap();
        std::fs::write(&path, "clients = 'x'").unwrap();
        let wrong = read_key_file(&path).unwrap_err().to_string();
        assert!(wrong.contains("cluster.keys: clients is not 64"), "{wrong}");
    }
}
