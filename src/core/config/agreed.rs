//! The settings that must be equal in the cluster files of all nodes (rule 18).
//!
//! Each data directory keeps the table of its first start, and nodes compare tables when they meet.
//! Addresses are left out because members move, and so are settings that each node may choose.

use super::ClusterConfig;
use crate::types::Durability;
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// The settings that must be equal on all nodes, by name.
///
/// A setting that appears in only one of two tables comes from a different DistKV version and is
/// not compared.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Agreed(BTreeMap<String, String>);

/// The first setting in which two tables differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The name of the setting in the cluster file.
    pub name: String,
    /// The value in this node's cluster file.
    pub here: String,
    /// The value in the other table.
    pub there: String,
}

impl Agreed {
    /// Extracts the settings that must be equal on all nodes from a cluster configuration.
    pub fn of(cluster: &ClusterConfig) -> Self {
        let ids: Vec<String> =
            cluster.members.iter().map(|member| member.id.0.to_string()).collect();
        let (limits, timing) = (&cluster.limits, &cluster.timing);
        // `sync` and `os` write the same directories, and the log records which mode it had.
        let durability = match cluster.durability_mode() {
            Durability::Sync | Durability::Os => "disk",
            Durability::Memory => "memory",
        };
        // A route is each leader's own choice, so nodes that lack it can stay members.
        let policy = Some(cluster.named_policy()).filter(|policy| !policy.is_relayed());
        let settings = [
            ("node", ids.join(",")),
            ("policy", policy.unwrap_or(cluster.policy.into()).to_string()),
            ("code", cluster.code.to_string()),
            ("hybrid_bytes", cluster.hybrid_bytes.to_string()),
            ("backend", cluster.backend.clone()),
            ("durability", durability.to_owned()),
            ("limits.key_bytes", limits.key_bytes.to_string()),
            ("limits.value_bytes", limits.value_bytes.to_string()),
            ("timing.lease_ms", timing.lease_ms.to_string()),
            ("timing.clock_drift", timing.clock_drift.to_string()),
        ];
        Self(settings.map(|(name, value)| (name.to_owned(), value)).into())
    }

    /// Serialises the table as text, with one line per setting followed by a checksum.
    pub fn to_text(&self) -> String {
        let mut text = String::new();
        for (name, value) in &self.0 {
            // Writing to a string cannot fail.
            let _ = writeln!(text, "{name} = {value}");
        }
        let checksum = crc_fast::crc32_iscsi(text.as_bytes());
        let _ = writeln!(text, "{CHECKSUM}{checksum:08x}");
        text
    }

    /// Parses the output of [`Self::to_text`]. Returns `None` if the text is malformed or its
    /// checksum is wrong.
    pub fn from_text(text: &str) -> Option<Self> {
        let (body, checksum) = text.split_at(text.rfind(CHECKSUM)?);
        let checksum = u32::from_str_radix(checksum.strip_prefix(CHECKSUM)?.trim_end(), 16).ok()?;
        if crc_fast::crc32_iscsi(body.as_bytes()) != checksum {
            return None;
        }
        let setting = |line: &str| {
            let (name, value) = line.split_once(" = ")?;
            Some((name.to_owned(), value.to_owned()))
        };
        body.lines().map(setting).collect::<Option<_>>().map(Self)
    }

    /// Returns the first setting that differs from `there`, the table of a peer.
    pub fn difference(&self, there: &Self) -> Option<Difference> {
        self.differences(there).next()
    }

    /// Returns the first setting that conflicts with `kept`, the table stored in a data directory.
    ///
    /// Timing settings may change across a restart, and limits may increase.
    pub fn misfit(&self, kept: &Self) -> Option<Difference> {
        self.differences(kept).find(|difference| {
            let is_bound = difference.name.starts_with("limits.");
            let has_risen =
                || difference.here.parse::<u64>().ok() >= difference.there.parse::<u64>().ok();
            !(difference.name.starts_with("timing.") || is_bound && has_risen())
        })
    }

    fn differences(&self, there: &Self) -> impl Iterator<Item = Difference> {
        // Other nodes often mean another code, too: their list is the cause, so it comes first.
        self.0.get_key_value("node").into_iter().chain(&self.0).filter_map(|(name, here)| {
            let there = there.0.get(name).filter(|there| *there != here)?;
            Some(Difference { name: name.clone(), here: here.clone(), there: there.clone() })
        })
    }
}

impl Difference {
    /// Returns instructions for changing the setting safely.
    pub fn remedy(&self) -> &'static str {
        match self.name.as_str() {
            "node" => {
                "the file lists the initial members: change them with 'distkv admin replace-node', \
                 'add-node' or 'remove-node'"
            }
            "policy" | "code" | "hybrid_bytes" => {
                "the file holds the initial setting: change it with 'distkv admin policy'"
            }
            name if name.starts_with("limits.") || name.starts_with("timing.") => {
                "stop all nodes, change it in every cluster file, and start them; limits may only \
                 be increased"
            }
            _ => {
                "to change it, create a new cluster and migrate the data with 'distkv export' and \
                 'distkv import'"
            }
        }
    }
}

const CHECKSUM: &str = "checksum = ";

#[cfg(test)]
mod tests {
    use super::*;

    fn file(change: (&str, &str)) -> Agreed {
        let text = "policy = 'replicate'\ncode = '1+2'\nbackend = 'rusty-erasure'\n\
                    durability = 'sync'\n[limits]\nvalue_bytes = 5000\n[timing]\nlease_ms = 200\n\
                    [[node]]\nid = 0\naddress = '10.0.0.1:7000'\n[[node]]\nid = 1\n\
                    address = '10.0.0.2:7000'\n[[node]]\nid = 2\naddress = '10.0.0.3:7000'\n";
        Agreed::of(&ClusterConfig::from_toml(&text.replace(change.0, change.1)).unwrap())
    }

    #[test]
    fn what_must_be_equal_is_compared_by_name() {
        let first = file(("", ""));
        let name = |difference: Option<Difference>| difference.map(|difference| difference.name);
        // Each case: a change in the file, the difference between running nodes, the difference to
        // an old directory.
        let cases = [
            (("id = 2", "id = 3"), Some("node"), Some("node")),
            (("replicate", "craft"), Some("policy"), Some("policy")),
            (("rusty-erasure", "reed-solomon-simd"), Some("backend"), Some("backend")),
            (("'sync'", "'memory'"), Some("durability"), Some("durability")),
            (("5000", "4000"), Some("limits.value_bytes"), Some("limits.value_bytes")),
            (("5000", "6000"), Some("limits.value_bytes"), None),
            (("lease_ms = 200", "lease_ms = 300"), Some("timing.lease_ms"), None),
            (("'sync'", "'os'"), None, None),
            (("10.0.0.3:7000", "10.0.0.9:7009"), None, None),
        ];
        for (change, running, kept) in cases {
            let other = file(change);
            assert_eq!(name(other.difference(&first)).as_deref(), running, "{change:?}");
            assert_eq!(name(other.misfit(&first)).as_deref(), kept, "{change:?}");
        }
        let mut fewer = first.clone();
        fewer
            .0
            .extend([("code", "1+1"), ("node", "0,1")].map(|(a, b)| (a.to_owned(), b.to_owned())));
        assert_eq!(name(fewer.misfit(&first)).as_deref(), Some("node"));
    }

    #[test]
    fn the_table_survives_its_file_and_damage_is_seen() {
        let (table, text) = (file(("", "")), file(("", "")).to_text());
        assert_eq!(Agreed::from_text(&text), Some(table));
        for at in 0..text.len() - 1 {
            let mut bytes = text.clone().into_bytes();
            bytes[at] ^= 1;
            let damaged = String::from_utf8(bytes).unwrap();
            assert_eq!(Agreed::from_text(&damaged), None, "{damaged}");
            assert_eq!(Agreed::from_text(&text[..at]), None, "cut at {at}");
        }
    }
}
