//! The durable log: the acceptor's state and the shards of values.
//!
//! Each node has one log over a small [`Disk`]: real files, or a simulated disk that can lose
//! power. The log consists of segments of checksummed records. One sync covers all waiting records,
//! and recovery distinguishes a torn tail from damage. The space of dropped slots is freed: dead
//! segments are deleted or overwritten, and the emptiest ones are emptied by copying their live
//! records. The log does not know what the records mean.

mod disk;
mod doubts;
mod emptying;
mod error;
mod identity;
mod index;
mod index_page;
mod index_snapshots;
mod log;
mod memory;
mod options;
mod readable;
mod reclaim;
mod record;
mod recovery;
mod replayed;
mod resting;
mod rolling;
mod scan;
mod segment_table;
mod segments;
mod sim_disk;
mod slow_syncs;
mod stored;
mod surplus;
mod survey;
mod syncing;
#[cfg(test)]
mod tests;

pub use crate::old_names::storage::*;
pub use crate::types::Durability;
pub(crate) use disk::REPLACE;
pub use disk::{Disk, DiskError, FileInfo};
pub use error::{LogError, OpenError};
pub use identity::Identity;
pub use log::{Log, LogUsage, identity_of};
pub use options::LogOptions;
#[cfg(test)]
pub(crate) use sim_disk::Access;
pub use sim_disk::{DiskStats, SimDisk, TripKind};
pub use slow_syncs::{SlowSyncs, SyncDelays};
pub use stored::{
    DoubtBounds, IndexSnapshot, Recovered, RecoveredEntry, SettledEntry, StoredValue,
};
pub use survey::{StoredRecord, survey};
