//! The durability of appended records.

use serde::{Deserialize, Serialize};

/// When an appended record counts as durable. Every result names the mode.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(rename_all = "kebab-case")]
pub enum Durability {
    /// The record is synced (fdatasync) before the node answers.
    #[default]
    Sync,
    /// The operating system has the record: it survives a crash of the process, but not a power
    /// loss.
    Os,
    /// Nothing survives a restart.
    Memory,
}

impl Durability {
    /// All modes.
    pub const ALL: [Self; 3] = [Self::Sync, Self::Os, Self::Memory];

    /// Its name in files and on the command line.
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
