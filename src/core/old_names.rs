//! Keeps released names and types working, by aliases and conversions to the present ones.
//!
//! The items are grouped by the module that exports them.

use crate::config::EpochConfig;
use crate::kv::State;
use crate::paxos::Paxos;
use crate::replica::Replica;
use crate::storage::StoredValue;
use crate::time::Instant;
use crate::types::{DecodeError, Reader, Slot, ValueId, Writer};

pub mod coding {
    use crate::coding::{BackendError, Coder, NamedBackend};
    use crate::types::Code;
    use serde::{Deserialize, Serialize};
    use std::fmt;
    use std::str::FromStr;

    /// One of the three original Reed-Solomon libraries. [`NamedBackend`] covers all backends.
    #[derive(
        Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
    )]
    #[serde(rename_all = "kebab-case")]
    pub enum Backend {
        /// The `reed-solomon-erasure` crate, with its SIMD routines written in C.
        ReedSolomonErasure,
        /// The `reed-solomon-simd` crate, an O(n log n) algorithm designed for many large shards.
        ReedSolomonSimd,
        /// The `rusty_erasure` crate, a Rust implementation of the algorithms of ISA-L.
        #[default]
        RustyErasure,
    }

    impl Backend {
        /// All variants.
        pub const ALL: [Self; 3] =
            [Self::ReedSolomonErasure, Self::ReedSolomonSimd, Self::RustyErasure];
    }

    impl From<Backend> for NamedBackend {
        fn from(backend: Backend) -> Self {
            backend.to_string().parse().expect("each has a row")
        }
    }

    impl Coder {
        /// Creates a coder in the same way as [`Self::named`].
        pub fn new(backend: Backend, code: Code) -> Self {
            Self::named(backend.into(), code)
        }
    }

    impl fmt::Display for Backend {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(match self {
                Self::ReedSolomonErasure => "reed-solomon-erasure",
                Self::ReedSolomonSimd => "reed-solomon-simd",
                Self::RustyErasure => "rusty-erasure",
            })
        }
    }

    impl FromStr for Backend {
        type Err = BackendError;

        fn from_str(text: &str) -> Result<Self, BackendError> {
            Self::ALL
                .into_iter()
                .find(|backend| backend.to_string() == text)
                .ok_or_else(|| BackendError(text.to_owned()))
        }
    }
}

pub mod history {
    pub use crate::history::RecordedOperation as Operation;
}

pub mod paxos {
    pub use crate::paxos::ChangeAnswer as Begun;
    pub use crate::paxos::MemberStanding as Standing;
}

pub mod storage {
    pub use crate::storage::StoredRecord as Resting;
}

pub mod netem {
    pub use crate::netem::CardConfig as NodeConfig;
}

pub mod replica {
    pub use crate::client as client_machine;
    pub use crate::replica::SnapshotContents as IndexImage;
}

impl Paxos {
    /// Proposes an epoch with the rules of `wanted`. `None` if this node does not lead, or another
    /// change is under way.
    pub fn propose_epoch(&mut self, now: Instant, wanted: EpochConfig) -> Option<ValueId> {
        self.propose_policy(now, wanted, wanted.policy.into())
    }

    /// True if too few nodes have disk space for new values, as far as this node knows.
    pub fn is_space_low(&self) -> bool {
        self.room() != crate::paxos::Room::Enough
    }

    /// Starts to gather the payload of an applied slot, which [`Self::poll_gathered`] returns. False
    /// if too many gathers are under way.
    pub fn gather_payload(&mut self, now: Instant, slot: Slot) -> bool {
        self.gather_sized(now, slot, 0)
    }

    /// Gathers an applied value anew, and records the shards that `stored` lacks; k of them if
    /// `is_unknown`. False if that cannot begin now. [`Self::poll_repaired`] reports the end.
    pub fn repair(
        &mut self,
        now: Instant,
        slot: Slot,
        stored: Option<StoredValue>,
        is_unknown: bool,
    ) -> bool {
        self.repair_sized(now, slot, 0, stored, is_unknown)
    }

    /// Returns the next slot whose shards were recorded anew.
    pub fn poll_repaired(&mut self) -> Option<Slot> {
        self.poll_repaired_shape().map(|(slot, _)| slot)
    }
}

impl Replica {
    /// The earlier name of [`Self::state_snapshot`].
    #[must_use]
    pub fn state_image(&self) -> Vec<u8> {
        self.state_snapshot()
    }
}

impl State {
    /// An alias of [`Self::write_snapshot`], kept for compatibility.
    pub fn write_image(&self, to: &mut Writer) {
        self.write_snapshot(to);
    }

    /// An alias of [`Self::read_snapshot`], kept for compatibility.
    pub fn read_image(from: &mut Reader) -> Result<Self, DecodeError> {
        Self::read_snapshot(from)
    }
}
