//! The consistency of a read, and the nodes that may answer reads and take writes.

use serde::{Deserialize, Serialize};

/// The consistency of a read (docs/internals/protocol.md, section 10).
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub enum ReadMode {
    /// The leader answers after more than N - Q1 nodes have confirmed it.
    #[default]
    Linearizable,
    /// The leader answers alone while it holds a lease; otherwise as with `Linearizable`.
    Lease,
    /// Any node answers from what it has applied; monotonic for each client.
    Eventual,
}

impl ReadMode {
    /// All read modes.
    pub const ALL: [Self; 3] = [Self::Linearizable, Self::Lease, Self::Eventual];

    /// Its name in files and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Linearizable => "linearizable",
            Self::Lease => "lease",
            Self::Eventual => "eventual",
        }
    }
}

impl std::str::FromStr for ReadMode {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::ALL.into_iter().find(|mode| mode.name() == text).ok_or_else(|| {
            let names = Self::ALL.map(Self::name).join(", ");
            format!("read mode '{text}' is not one of {names}")
        })
    }
}

impl std::fmt::Display for ReadMode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.name())
    }
}

/// The route of reads. Eventual reads always go to any node, so only `Shards` changes them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[non_exhaustive]
pub enum ReadFrom {
    /// Only the leader answers.
    #[default]
    Leader,
    /// Followers answer too, with the same guarantee. This costs them a round trip to the leader.
    Any,
    /// As `Any`, but the client fetches the shards of a coded value of 4 KiB or more itself. This
    /// spares the nodes' links, and costs the client a further round trip.
    Shards,
}

impl ReadFrom {
    /// Shorter values always come whole, since the further messages would outweigh them.
    #[doc(hidden)]
    pub const LEAST_BYTES: u32 = 4096;
}

impl std::fmt::Display for ReadFrom {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Leader => "leader",
            Self::Any => "any",
            Self::Shards => "shards",
        })
    }
}

impl std::str::FromStr for ReadFrom {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "leader" => Ok(Self::Leader),
            "any" => Ok(Self::Any),
            "shards" => Ok(Self::Shards),
            _ => Err(format!("'{text}' is not one of leader, any, shards")),
        }
    }
}

/// The nodes that take puts from clients. The leader orders all writes in any case.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[non_exhaustive]
pub enum WriteTo {
    /// The leader takes every value, and sends the others their shards.
    #[default]
    Leader,
    /// Any node takes a value of 4 KiB or more, and sends the shards. This costs a round trip more.
    Any,
}

impl WriteTo {
    /// Shorter values always go to the leader, since the further messages would outweigh them.
    #[doc(hidden)]
    pub const LEAST_BYTES: usize = 4096;
}

impl std::str::FromStr for WriteTo {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "leader" => Ok(Self::Leader),
            "any" => Ok(Self::Any),
            _ => Err(format!("'{text}' is neither leader nor any")),
        }
    }
}
