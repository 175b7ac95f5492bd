//! Released names that this crate does not use itself, by the module that offers them.

use crate::kv::State;
use crate::replica::Replica;
use crate::types::{DecodeError, Reader, Writer};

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

impl Replica {
    /// The earlier name of [`Self::state_snapshot`].
    #[must_use]
    pub fn state_image(&self) -> Vec<u8> {
        self.state_snapshot()
    }
}

impl State {
    /// The earlier name of [`Self::write_snapshot`].
    pub fn write_image(&self, to: &mut Writer) {
        self.write_snapshot(to);
    }

    /// The earlier name of [`Self::read_snapshot`].
    pub fn read_image(from: &mut Reader) -> Result<Self, DecodeError> {
        Self::read_snapshot(from)
    }
}
