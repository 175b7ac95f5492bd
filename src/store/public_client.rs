//! The clients for programs that use a cluster: [`Client`] waits for each answer, and
//! [`AsyncClient`] has the same methods as futures.
//!
//! Both find the leader, repeat requests through a failover, and do each write at most once. All
//! operations are linearizable. The module [`client`](crate::client) has the parts below them.

use crate::client::{self, ClientOptions, DriverError, RequestError, wait_for};
use crate::system::tables::{ClusterFileError, read_cluster_file};
use distkv_core::config::ClusterConfig;
use distkv_core::kv::Refusal;
use distkv_core::types::{Bytes, ReadFrom, WriteTo};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// Why a client cannot be opened, or an operation has failed. Only after
/// [`Error::OutcomeUnknown`] may something have been written.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The cluster file or its key file cannot be used.
    #[error(transparent)]
    ClusterFile(#[from] ClusterFileError),
    /// The system provides no socket or thread.
    #[error(transparent)]
    System(#[from] DriverError),
    /// A read got no answer in time.
    #[error("no answer in time: check the cluster with 'distkv status'")]
    TimedOut,
    /// A write got no answer in time. It may have taken effect, or may still do so.
    #[error(
        "no answer in time: the write may or may not have been applied; read the key to find out"
    )]
    OutcomeUnknown,
    /// The cluster has refused the operation.
    #[error("{}", RequestError::Refused(*.0))]
    Refused(Refusal),
    /// This client has too many operations under way.
    #[error("{}", RequestError::Overloaded)]
    Overloaded,
    /// The client's thread has ended.
    #[error("{}", RequestError::Closed)]
    Closed,
}

impl Error {
    fn of_write(error: RequestError) -> Self {
        match error {
            RequestError::Unknown => Self::OutcomeUnknown,
            RequestError::Refused(refusal) => Self::Refused(refusal),
            RequestError::Overloaded => Self::Overloaded,
            RequestError::Closed => Self::Closed,
        }
    }

    fn of_read(error: RequestError) -> Self {
        if error == RequestError::Unknown { Self::TimedOut } else { Self::of_write(error) }
    }
}

/// A key with its value.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Entry {
    /// The key.
    pub key: Bytes,
    /// The value.
    pub value: Bytes,
    /// The version of the value, which grows with each write of the key.
    pub version: u64,
}

/// The result of a compare-and-set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[must_use = "the value may not have been written"]
pub enum Swap {
    /// The value was written, and has this version.
    Written(u64),
    /// Nothing was written, because the key has this version, or none if it does not exist.
    Conflict(Option<u64>),
}

/// A client for async programs, within any runtime. Its clones share one socket and one thread.
#[derive(Clone, Debug)]
pub struct AsyncClient(client::AsyncClient);

impl AsyncClient {
    /// A client of the cluster that `cluster_file` describes, whose operations end after 30 s. This
    /// only reads the file and its keys; the first operation reaches the nodes.
    pub fn open(cluster_file: impl AsRef<Path>) -> Result<Self, Error> {
        let cluster = Arc::new(read_cluster_file(cluster_file.as_ref())?);
        Self::connect(&cluster, ClientOptions::default().deadline)
    }

    /// A client whose operations end after `timeout`. [`read_cluster_file`] gives a `cluster`.
    pub fn connect(cluster: &Arc<ClusterConfig>, timeout: Duration) -> Result<Self, Error> {
        // Nodes keep a bounded number of sessions, so a client takes few.
        let options = ClientOptions { deadline: timeout, sessions: 16, ..ClientOptions::default() };
        Ok(Self(client::AsyncClient::connect(cluster, options)?))
    }

    /// Sets the nodes that answer the reads of this client and its clones. They stay linearizable.
    pub fn set_read_from(&self, from: ReadFrom) {
        self.0.set_read_from(from);
    }

    /// Sets the nodes that take the large puts of this client and its clones, with equal guarantees.
    pub fn set_write_to(&self, to: WriteTo) {
        self.0.set_write_to(to);
    }

    /// The entry of `key`; `None` if the key does not exist.
    pub async fn get(&self, key: impl AsRef<[u8]>) -> Result<Option<Entry>, Error> {
        let key = owned(key);
        let found = self.0.get(key.clone()).await.map_err(Error::of_read)?;
        Ok(found.map(|(version, value)| Entry { key, value, version }))
    }

    /// Writes `key`. Returns the new version.
    pub async fn put(&self, key: impl AsRef<[u8]>, value: impl Into<Bytes>) -> Result<u64, Error> {
        self.0.put(owned(key), value).await.map_err(Error::of_write)
    }

    /// Removes `key`. Returns true if it existed.
    pub async fn delete(&self, key: impl AsRef<[u8]>) -> Result<bool, Error> {
        Ok(self.0.delete(owned(key)).await.map_err(Error::of_write)?.is_some())
    }

    /// Writes `key` if it has the version `expected`, or with `None` if it does not exist.
    pub async fn compare_and_set(
        &self,
        key: impl AsRef<[u8]>,
        expected: Option<u64>,
        value: impl Into<Bytes>,
    ) -> Result<Swap, Error> {
        let swapped = self.0.compare_and_set(owned(key), expected.unwrap_or(0), value).await;
        Ok(match swapped.map_err(Error::of_write)? {
            Ok(version) => Swap::Written(version),
            Err(current) => Swap::Conflict((current > 0).then_some(current)),
        })
    }

    /// Up to `limit` entries from the key `start` on, in the order of their keys. Large values
    /// shorten a page, so that only an empty page is the last.
    pub async fn scan(&self, start: impl AsRef<[u8]>, limit: u32) -> Result<Vec<Entry>, Error> {
        let rows = self.0.scan(owned(start), limit).await.map_err(Error::of_read)?.into_iter();
        Ok(rows.map(|row| Entry { key: row.key, value: row.value, version: row.version }).collect())
    }
}

/// A client whose calls block. Any number of threads may share it.
#[derive(Clone, Debug)]
pub struct Client(AsyncClient);

impl Client {
    /// As [`AsyncClient::open`]: a client of the cluster that `cluster_file` describes.
    pub fn open(cluster_file: impl AsRef<Path>) -> Result<Self, Error> {
        AsyncClient::open(cluster_file).map(Self)
    }

    /// As [`AsyncClient::connect`]: a client whose operations end after `timeout`.
    pub fn connect(cluster: &Arc<ClusterConfig>, timeout: Duration) -> Result<Self, Error> {
        AsyncClient::connect(cluster, timeout).map(Self)
    }

    /// Sets the nodes that answer the reads of this client and its clones. They stay linearizable.
    pub fn set_read_from(&self, from: ReadFrom) {
        self.0.set_read_from(from);
    }

    /// Sets the nodes that take the large puts of this client and its clones, with equal guarantees.
    pub fn set_write_to(&self, to: WriteTo) {
        self.0.set_write_to(to);
    }

    /// The entry of `key`; `None` if the key does not exist.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Result<Option<Entry>, Error> {
        wait_for(self.0.get(key))
    }

    /// Writes `key`. Returns the new version.
    pub fn put(&self, key: impl AsRef<[u8]>, value: impl Into<Bytes>) -> Result<u64, Error> {
        wait_for(self.0.put(key, value))
    }

    /// Removes `key`. Returns true if it existed.
    pub fn delete(&self, key: impl AsRef<[u8]>) -> Result<bool, Error> {
        wait_for(self.0.delete(key))
    }

    /// Writes `key` if it has the version `expected`, or with `None` if it does not exist.
    pub fn compare_and_set(
        &self,
        key: impl AsRef<[u8]>,
        expected: Option<u64>,
        value: impl Into<Bytes>,
    ) -> Result<Swap, Error> {
        wait_for(self.0.compare_and_set(key, expected, value))
    }

    /// As [`AsyncClient::scan`]: up to `limit` entries from the key `start` on.
    pub fn scan(&self, start: impl AsRef<[u8]>, limit: u32) -> Result<Vec<Entry>, Error> {
        wait_for(self.0.scan(start, limit))
    }
}

fn owned(key: impl AsRef<[u8]>) -> Bytes {
    Bytes::copy_from_slice(key.as_ref())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::ThreadCluster;
    use distkv_core::types::NodeId;

    #[tokio::test]
    async fn both_clients_give_the_same_answers_also_within_a_runtime() {
        let dir = tempfile::tempdir().unwrap();
        let cluster = ThreadCluster::start(1, dir.path()).unwrap();
        let file = dir.path().join("cluster.toml");
        assert!(Client::open(&file).unwrap_err().to_string().contains("cluster.toml"));
        std::fs::write(&file, cluster.config().to_toml()).unwrap();
        let (client, twin) = (Client::open(&file).unwrap(), AsyncClient::open(&file).unwrap());
        assert_eq!(client.compare_and_set("a", Some(1), "x").unwrap(), Swap::Conflict(None));
        let Swap::Written(version) = client.compare_and_set("a", None, "x").unwrap() else {
            panic!("the key did not exist");
        };
        let late = twin.compare_and_set(b"a", None, "y").await.unwrap();
        assert_eq!(late, Swap::Conflict(Some(version)));
        let entry = Entry { key: "a".into(), value: "x".into(), version };
        assert_eq!(twin.scan("", 9).await.unwrap(), std::slice::from_ref(&entry));
        (0..300).for_each(|_| assert_eq!(client.get("a").unwrap().as_ref(), Some(&entry)));
        assert!(client.delete("a").unwrap() && !twin.delete("a").await.unwrap());
        assert!(matches!(client.put("", "x"), Err(Error::Refused(Refusal::KeyBound))));
    }

    #[test]
    fn without_an_answer_only_a_write_has_an_unknown_outcome() {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = ThreadCluster::start(1, dir.path()).unwrap();
        let client = Client::connect(cluster.config(), Duration::from_secs(1)).unwrap();
        assert!((0..60).any(|_| client.put("a", "x").is_ok()));
        cluster.stop(NodeId(0));
        assert!(matches!(client.put("a", "y"), Err(Error::OutcomeUnknown)));
        assert!(matches!(client.get("a"), Err(Error::TimedOut)));
    }
}
