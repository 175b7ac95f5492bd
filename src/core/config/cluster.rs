//! The cluster file, parsed and checked.

use super::{ConfigError, EpochConfig, Keys, Limits, NamedPolicy, Policy, Quorums, Timing};
use crate::types::{Code, DigestKind, Durability, Epoch, NODES_MAX, NodeId, NodeSet};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::SocketAddr;

/// A node listed in the cluster file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// The unique id of the node, which also identifies it in ballots.
    pub id: NodeId,
    /// The address and port on which the node listens.
    pub address: SocketAddr,
}

/// A validated cluster configuration.
///
/// Members are sorted by id. The rank of a member in that order is the index of its home shard.
#[derive(Clone, Debug, PartialEq)]
pub struct ClusterConfig {
    /// The cluster id, which is also recorded in every data directory.
    pub cluster: u64,
    /// Whether the file states the id. If not, the id is 1 and does not tell clusters apart, so
    /// clients recognize the cluster by its members (rule C2).
    pub has_id: bool,
    /// The policy family. [`Self::named_policy`] returns the specific policy.
    pub policy: Policy,
    /// The erasure code for new values.
    pub code: Code,
    /// The size in bytes below which the `hybrid` policy replicates a value in full.
    pub hybrid_bytes: u32,
    /// The name of the coding backend (`coding::NamedBackend`). It is a string because `coding` is
    /// a higher layer than this module.
    pub backend: String,
    /// The name of the durability mode. [`Self::durability_mode`] returns the parsed value.
    pub durability: String,
    /// Whether the leader also stores all data shards of its proposals, which lets it serve reads
    /// locally.
    pub leader_copy: bool,
    /// The digest algorithm for new values and their shards.
    pub digest: DigestKind,
    /// Whether new erasure-coded values carry the digests of all their shards.
    pub cross_checksum: bool,
    /// The nodes, sorted by id.
    pub members: Vec<Member>,
    /// The `host:port` addresses, as written in the file, of the members that are listed by host
    /// name.
    pub names: BTreeMap<NodeId, String>,
    /// The path of the key file, relative to the cluster file. Without a key file, datagrams are
    /// not encrypted.
    pub key_file: Option<String>,
    /// The contents of the key file, which is read together with the cluster file. Keys are never
    /// printed.
    pub keys: Option<Keys>,
    /// Whether a node may listen beyond loopback although there is no key file.
    pub without_keys: bool,
    /// Upper bounds for queues, windows, batches and caches.
    pub limits: Limits,
    /// Intervals and timeouts.
    pub timing: Timing,
    /// The entries of the file that have no field of their own. These are the `[transport]`,
    /// `[storage]` and `[netem]` tables, which their respective layers parse, and `policy` if it is
    /// not the name of a policy family.
    pub tables: toml::Table,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct RawCluster {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cluster: Option<u64>,
    policy: NamedPolicy,
    code: String,
    #[serde(default = "default_hybrid_bytes")]
    hybrid_bytes: u32,
    #[serde(default)]
    backend: Option<String>,
    #[serde(default)]
    durability: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    key_file: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    without_keys: bool,
    #[serde(default)]
    leader_copy: bool,
    #[serde(default)]
    digest: DigestKind,
    #[serde(default)]
    cross_checksum: bool,
    #[serde(default)]
    limits: Limits,
    #[serde(default)]
    timing: Timing,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    transport: Option<toml::Table>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    storage: Option<toml::Table>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    netem: Option<toml::Table>,
    node: Vec<RawMember>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct RawMember {
    id: u8,
    address: String,
}

impl ClusterConfig {
    /// Creates a configuration with the default limits and timing.
    ///
    /// # Errors
    /// [`ConfigError`] if the configuration is unsafe or inconsistent.
    pub fn new(
        cluster: u64,
        policy: Policy,
        code: Code,
        members: Vec<Member>,
    ) -> Result<Self, ConfigError> {
        Self::unchecked(cluster, policy, code, members).checked()
    }

    fn unchecked(cluster: u64, policy: Policy, code: Code, members: Vec<Member>) -> Self {
        Self {
            cluster,
            has_id: true,
            policy,
            code,
            hybrid_bytes: default_hybrid_bytes(),
            backend: DEFAULT_BACKEND.to_owned(),
            durability: DEFAULT_DURABILITY.to_owned(),
            leader_copy: false,
            digest: DigestKind::default(),
            cross_checksum: false,
            key_file: None,
            keys: None,
            without_keys: false,
            members,
            names: BTreeMap::new(),
            limits: Limits::default(),
            timing: Timing::default(),
            tables: toml::Table::new(),
        }
    }

    /// Parses a cluster file that contains no host names.
    ///
    /// # Errors
    /// [`ConfigError`], which names the invalid setting and how to correct it.
    pub fn from_toml(text: &str) -> Result<Self, ConfigError> {
        Self::from_toml_with(text, &|_, _| None)
    }

    /// Parses a cluster file, using `look_up` to resolve the host names of members.
    pub fn from_toml_with(
        text: &str,
        look_up: &dyn Fn(NodeId, &str) -> Option<SocketAddr>,
    ) -> Result<Self, ConfigError> {
        let raw: RawCluster =
            toml::from_str(text).map_err(|error| ConfigError::Syntax(error.to_string()))?;
        let code = raw.code.parse().map_err(|error: crate::types::CodeError| {
            ConfigError::Value { key: "code", problem: error.to_string() }
        })?;
        let mut members = Vec::with_capacity(raw.node.len());
        let mut names = BTreeMap::new();
        for RawMember { id, address: written } in raw.node {
            let address = match written.parse() {
                Ok(address) => address,
                Err(_) => {
                    let found = look_up(NodeId(id), &written);
                    names.insert(NodeId(id), written.clone());
                    found.ok_or(ConfigError::Address { id, address: written })?
                }
            };
            members.push(Member { id: NodeId(id), address });
        }
        let mut tables = toml::Table::new();
        let named = [("transport", raw.transport), ("storage", raw.storage), ("netem", raw.netem)];
        for (name, table) in named {
            if let Some(table) = table {
                tables.insert(name.to_owned(), toml::Value::Table(table));
            }
        }
        let mut config = Self {
            cluster: raw.cluster.unwrap_or(DEFAULT_CLUSTER),
            has_id: raw.cluster.is_some(),
            policy: raw.policy.family(),
            code,
            hybrid_bytes: raw.hybrid_bytes,
            backend: raw.backend.unwrap_or_else(|| DEFAULT_BACKEND.to_owned()),
            durability: raw.durability.unwrap_or_else(|| DEFAULT_DURABILITY.to_owned()),
            leader_copy: raw.leader_copy,
            digest: raw.digest,
            cross_checksum: raw.cross_checksum,
            key_file: raw.key_file,
            keys: None,
            without_keys: raw.without_keys,
            members,
            names,
            limits: raw.limits,
            timing: raw.timing,
            tables,
        };
        config.set_policy(raw.policy);
        config.checked()
    }

    /// Serialises the configuration as a cluster file. Parsing the result yields the same
    /// configuration.
    pub fn to_toml(&self) -> String {
        let table = |name: &str| self.tables.get(name).and_then(|t| t.as_table().cloned());
        let raw = RawCluster {
            cluster: Some(self.cluster).filter(|id| self.has_id || *id != DEFAULT_CLUSTER),
            policy: self.named_policy(),
            code: self.code.to_string(),
            hybrid_bytes: self.hybrid_bytes,
            backend: Some(self.backend.clone()),
            durability: Some(self.durability.clone()),
            leader_copy: self.leader_copy,
            digest: self.digest,
            cross_checksum: self.cross_checksum,
            key_file: self.key_file.clone(),
            without_keys: self.without_keys,
            limits: self.limits.clone(),
            timing: self.timing.clone(),
            transport: table("transport"),
            storage: table("storage"),
            netem: table("netem"),
            node: self
                .members
                .iter()
                .map(|member| RawMember {
                    id: member.id.0,
                    address: match self.names.get(&member.id) {
                        Some(name) => name.clone(),
                        None => member.address.to_string(),
                    },
                })
                .collect(),
        };
        toml::to_string(&raw).expect("every field of a cluster file is plain TOML")
    }

    /// Serialises the configuration like [`Self::to_toml`], but omits settings that have their
    /// default values. The cluster then adopts the defaults of later versions.
    pub fn to_brief_toml(&self) -> String {
        let table =
            |config: &Self| config.to_toml().parse::<toml::Table>().expect("it was just written");
        let mut own = table(self);
        let mut defaults =
            table(&Self::unchecked(self.cluster, self.policy, self.code, Vec::new()));
        defaults.retain(|key, _| !["cluster", "policy", "code"].contains(&key));
        remove_equal(&mut own, &defaults);
        own.to_string()
    }

    /// Returns the initial policy of the cluster.
    pub fn named_policy(&self) -> NamedPolicy {
        NamedPolicy::of(self.policy, self.tables.get("policy").and_then(toml::Value::as_str))
    }

    /// Sets the policy and its family. Use [`Self::checked`] to verify that the code is valid for
    /// the policy.
    pub fn set_policy(&mut self, policy: NamedPolicy) {
        self.policy = policy.family();
        self.tables.remove("policy");
        self.tables.extend(policy.own_name().map(|name| ("policy".to_owned(), name.into())));
    }

    /// Returns the first configuration epoch, which the cluster file defines.
    pub fn epoch(&self) -> EpochConfig {
        EpochConfig {
            epoch: Epoch(0),
            nodes: u8::try_from(self.members.len()).unwrap_or(u8::MAX),
            policy: self.policy,
            code: self.code,
            hybrid_bytes: self.hybrid_bytes,
        }
    }

    /// Returns the durability mode.
    ///
    /// An unknown name yields [`Durability::Sync`], but nodes reject a cluster file that contains
    /// such a name.
    pub fn durability_mode(&self) -> Durability {
        self.durability.parse().unwrap_or_default()
    }

    /// Returns the quorum sizes for the policy and code, which were validated at construction.
    pub fn quorums(&self) -> Quorums {
        self.epoch().quorums()
    }

    /// Returns the ids of all members.
    pub fn nodes(&self) -> NodeSet {
        self.members.iter().map(|member| member.id.0).collect()
    }

    /// Returns the rank of `node` in the sorted member list, which is the index of its home shard.
    pub fn rank(&self, node: NodeId) -> Option<u8> {
        let rank = self.members.iter().position(|member| member.id == node)?;
        u8::try_from(rank).ok()
    }

    /// Returns the address on which `node` listens.
    pub fn address(&self, node: NodeId) -> Option<SocketAddr> {
        self.members.iter().find(|member| member.id == node).map(|member| member.address)
    }

    /// Sorts the members and validates the configuration.
    pub fn checked(mut self) -> Result<Self, ConfigError> {
        self.members.sort_by_key(|member| member.id);
        check_members(&self.members)?;
        self.code = self.epoch().checked()?.code;
        self.limits.check()?;
        self.timing.check()?;
        Ok(self)
    }
}

/// Removes the values that `defaults` has too, and the tables that this leaves empty.
fn remove_equal(table: &mut toml::Table, defaults: &toml::Table) {
    table.retain(|key, value| match (value, defaults.get(key)) {
        (toml::Value::Table(inner), Some(toml::Value::Table(defaults))) => {
            remove_equal(inner, defaults);
            !inner.is_empty()
        }
        (value, default) => Some(&*value) != default,
    });
}

fn check_members(members: &[Member]) -> Result<(), ConfigError> {
    if members.is_empty() || members.len() > usize::from(NODES_MAX) {
        return Err(ConfigError::NodeCount { count: members.len() });
    }
    for (at, member) in members.iter().enumerate() {
        if member.id.0 >= NODES_MAX {
            return Err(ConfigError::NodeId { id: member.id.0 });
        }
        for other in &members[..at] {
            if other.id == member.id {
                return Err(ConfigError::DuplicateId { id: member.id.0 });
            }
            if other.address == member.address {
                let address = member.address.to_string();
                let (first, second) = (other.id.0, member.id.0);
                return Err(ConfigError::DuplicateAddress { address, first, second });
            }
        }
    }
    Ok(())
}

const fn default_hybrid_bytes() -> u32 {
    EpochConfig::DEFAULT_HYBRID_BYTES
}

const DEFAULT_CLUSTER: u64 = 1;
const DEFAULT_BACKEND: &str = "rusty-erasure";
const DEFAULT_DURABILITY: &str = Durability::Sync.name();

#[cfg(test)]
mod tests {
    use super::*;

    fn members(count: u8) -> Vec<Member> {
        (0..count)
            .map(|id| Member {
                id: NodeId(id),
                address: SocketAddr::from(([127, 0, 0, 1], 7000 + u16::from(id))),
            })
            .collect()
    }

    fn cluster(policy: Policy, k: u8, n: u8) -> Result<ClusterConfig, ConfigError> {
        ClusterConfig::new(1, policy, Code::new(k, n - k).unwrap(), members(n))
    }

    #[test]
    fn quorums_follow_their_formulas() {
        for n in 1..=9_u8 {
            let f = u32::from((n - 1) / 2);
            for k in 1..=n {
                let q = cluster(Policy::RsPaxos, k, n).unwrap().quorums();
                assert_eq!(q.prepare, (u32::from(n) + u32::from(k)).div_ceil(2));
                assert_eq!(q.accept, (u32::from(n) + u32::from(k)) / 2);
                assert_eq!(q.tolerated, u32::from(n - k) / 2);
                for policy in [Policy::Craft, Policy::Hybrid] {
                    let epoch = cluster(policy, k, n).unwrap().epoch();
                    let q = epoch.quorums();
                    assert_eq!(epoch.is_wide(), u32::from(k) > f + 1);
                    assert_eq!(q.tolerated, f.min(u32::from(n - k)));
                    assert_eq!(q.prepare, q.nodes - q.tolerated);
                    assert_eq!(q.accept, q.tolerated + u32::from(k));
                }
            }
            assert_eq!(cluster(Policy::Replicate, 1, n).unwrap().quorums().tolerated, f);
            let k = u8::try_from(f + 1).unwrap();
            let q = cluster(Policy::Crossword, k, n).unwrap().quorums();
            assert_eq!(q.tolerated, f);
            for c in 1..=f + 1 {
                assert_eq!(q.acks_needed(f + 1, c), 2 * f + 2 - c);
            }
            assert!(k == n || cluster(Policy::Crossword, k + 1, n).is_err());
        }
    }

    #[test]
    fn a_cluster_file_survives_printing_and_parsing() {
        let config = cluster(Policy::Craft, 3, 5).unwrap();
        assert_eq!(ClusterConfig::from_toml(&config.to_toml()), Ok(config));
    }

    #[test]
    fn a_name_stands_for_an_address_and_stays_in_the_file() {
        let written = cluster(Policy::Craft, 3, 5).unwrap().to_toml();
        let text = written.replace("127.0.0.1:7001", "db1:7000");
        let address: SocketAddr = "10.0.0.1:7000".parse().unwrap();
        let named = ClusterConfig::from_toml_with(&text, &|node, name| {
            assert_eq!((node, name), (NodeId(1), "db1:7000"));
            Some(address)
        });
        let named = named.unwrap();
        assert_eq!(named.address(NodeId(1)), Some(address));
        assert_eq!(named.to_toml(), text);
    }

    #[test]
    fn a_wrong_policy_is_named_without_a_file() {
        let error = "raft".parse::<Policy>().unwrap_err().to_string();
        assert!(error.starts_with("policy: 'raft' is not one of replicate, "), "{error}");
    }

    #[test]
    fn bad_files_are_refused_by_name() {
        let good = cluster(Policy::Craft, 3, 5).unwrap().to_toml();
        let cases = [
            (good.replace("id = 1", "id = 0"), "node id 0 is given twice"),
            (good.replace(":7001", ":7000"), "given to node 0 and node 1"),
            (good.replace("3+2", "4+1").replace("craft", "crossword"), "4 is not 2 + 1"),
            (good.replace("3+2", "3+3"), "k + m must be 5"),
            (good.replace("3+2", "0+5"), "k must be at least 1"),
            (good.replace("policy", "polcy"), "polcy"),
            (good.replace("127.0.0.1:7001", "localhost"), "IP:PORT"),
            (good.replace("xxh3", "md5"), "blake3"),
        ];
        for (text, expected) in cases {
            let error = ClusterConfig::from_toml(&text).unwrap_err().to_string();
            assert!(error.contains(expected), "{error} lacks {expected}");
        }
    }

    #[test]
    fn a_brief_file_has_only_what_differs_from_the_defaults() {
        let mut config = cluster(Policy::Hybrid, 1, 1).unwrap();
        (config.limits.sessions, config.leader_copy) = (7, true);
        config.has_id = false;
        let text = config.to_brief_toml();
        let mut keys: Vec<_> =
            text.lines().filter_map(|line| Some(line.split_once(" = ")?.0)).collect();
        keys.sort_unstable();
        assert_eq!(keys, ["address", "code", "id", "leader_copy", "policy", "sessions"]);
        assert_eq!(ClusterConfig::from_toml(&text).as_ref(), Ok(&config));
        (config.has_id, config.without_keys) = (true, true);
        assert_eq!(ClusterConfig::from_toml(&config.to_brief_toml()), Ok(config));
    }

    #[test]
    fn a_wide_code_stays_wide_when_members_change() {
        let after = |k, n, nodes| {
            cluster(Policy::Hybrid, k, n).unwrap().epoch().code_for(nodes).unwrap().to_string()
        };
        assert_eq!([8, 9, 10].map(|nodes| after(6, 9, nodes)), ["6+2", "6+3", "7+3"]);
        assert_eq!([4, 5, 6].map(|nodes| after(3, 5, nodes)), ["2+2", "3+2", "3+3"]);
    }
}
