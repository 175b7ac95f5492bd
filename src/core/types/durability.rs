//! The durability of appended records.

use serde::{Deserialize, Serialize};

/// The durability mode, which determines when an appended record counts as durable. Every benchmark
/// result records the mode.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(rename_all = "kebab-case")]
pub enum Durability {
    /// The record is synced to disk (fdatasync) before the node responds.
    #[default]
    Sync,
    /// The record is written to the operating system's cache. It survives a process crash, but not
    /// a power loss.
    Os,
    /// The record is kept in memory only and does not survive a restart.
    Memory,
}

impl Durability {
    /// All modes.
    pub const ALL: [Self; 3] = [Self::Sync, Self::Os, Self::Memory];

    /// Returns the name used in configuration files and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Sync => "sync",
            Self::Os => "os",
            Self::Memory => "memory",
        }
    }
}

impl std::str::FromStr for Durability {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::ALL.into_iter().find(|mode| mode.name() == text).ok_or_else(|| {
            let names = Self::ALL.map(Self::name).join(", ");
            format!("durability '{text}' is not one of {names}")
        })
    }
}
