//! The setting `sync_thread`, which selects the syncs that run on a separate thread.
//!
//! The node can go on working during such a sync, but the hand-over costs a wake-up of each thread.
//! That pays for large or slow syncs. A leader that has a core for each thread gains from smaller
//! syncs too, because it goes on answering clients.

use super::ClusterConfig;
use serde::{Deserialize, Serialize};

/// The disk syncs that a node performs on a background thread.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub enum SyncThread {
    /// Automatic choice between `OwnCores` and `SharedCores`, based on the number of cores and
    /// nodes on the machine.
    #[default]
    Auto,
    /// The same syncs as `SharedCores`, plus the leader's syncs that cover several values.
    OwnCores,
    /// Large or slow syncs, syncs that cover several values on a slow disk, and all syncs of a node
    /// with a distant member.
    SharedCores,
    /// All syncs.
    Always,
    /// No syncs.
    Never,
}

impl SyncThread {
    /// The key of the setting in the `[storage]` table.
    pub const KEY: &str = "sync_thread";

    /// Reads the setting from a cluster configuration.
    ///
    /// # Errors
    /// A message that lists the valid values, if the setting has an unknown value.
    pub fn of(cluster: &ClusterConfig) -> Result<Self, String> {
        let value = cluster.tables.get("storage").and_then(|storage| storage.get(Self::KEY));
        let parsed = value.cloned().map_or(Ok(Self::Auto), toml::Value::try_into);
        parsed.map_err(|error| format!("{}: {}", Self::KEY, error.message()))
    }

    /// Resolves `Auto` for a machine with `cores` cores that runs `nodes` nodes of `cluster`. Other
    /// values are returned unchanged.
    #[must_use]
    pub fn fitted(self, cluster: &ClusterConfig, nodes: usize, cores: usize) -> Self {
        // Emulated links and disks stand for separate machines, and a link stalls while its node
        // waits.
        let storage = cluster.tables.get("storage");
        let is_emulated = cluster.tables.contains_key("netem")
            || storage.is_some_and(|storage| storage.get(SLOW_SYNCS).is_some());
        match self {
            Self::Auto if is_emulated || 2 * nodes <= cores => Self::OwnCores,
            Self::Auto => Self::SharedCores,
            Self::OwnCores | Self::SharedCores | Self::Always | Self::Never => self,
        }
    }
}

/// The key in the `[storage]` table that configures emulated slow disks.
pub const SLOW_SYNCS: &str = "slow_syncs";

#[cfg(test)]
mod tests {
    use super::*;

    fn cluster(tables: &str) -> ClusterConfig {
        let node = "[[node]]\nid = 0\naddress = '127.0.0.1:7400'";
        let text = format!("policy = 'replicate'\ncode = '1+0'\n{tables}\n{node}");
        ClusterConfig::from_toml(&text).unwrap()
    }

    #[test]
    fn nodes_without_two_cores_each_share_them_unless_the_file_says_otherwise() {
        let fitted = |tables: &str, nodes, cores| {
            let cluster = cluster(tables);
            SyncThread::of(&cluster).unwrap().fitted(&cluster, nodes, cores)
        };
        for (nodes, cores) in [(1, 2), (5, 10)] {
            assert_eq!(fitted("", nodes, cores), SyncThread::OwnCores);
            assert_eq!(fitted("", nodes, cores - 1), SyncThread::SharedCores);
        }
        assert_eq!(fitted("netem.seed = 1", 5, 2), SyncThread::OwnCores);
        assert_eq!(fitted("storage.slow_syncs.tail_ms = 1", 5, 2), SyncThread::OwnCores);
        assert_eq!(fitted("storage.sync_thread = 'never'", 1, 2), SyncThread::Never);
    }

    #[test]
    fn an_unknown_value_is_refused_with_the_known_ones() {
        let error = SyncThread::of(&cluster("storage.sync_thread = 'often'")).unwrap_err();
        assert!(["sync_thread", "often", "own-cores"].iter().all(|part| error.contains(part)));
    }
}
