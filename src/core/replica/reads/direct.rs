//! Gives this node's shards to clients that rebuild values themselves (rule 30).
//!
//! Both steps of a direct read are gets. They pass the checks, limits and queues of any other read, and
//! part from it only here, once the version is fixed.
//!
//! Invariant: a client is sent shards only of a value that its key had in the applied state.

use super::{Caller, Replica};
use crate::kv::{Entry, Holder, Op, Refusal, ShardResponse, Wanted};
use crate::storage::StoredValue;
use crate::time::Instant;
use crate::types::{Bytes, Shape, Slot};
use std::collections::VecDeque;

/// The gets that wait for a read of the log.
#[derive(Debug, Default)]
pub(in crate::replica) struct ShardReads {
    queued: VecDeque<ShardRead>,
    /// The one for which the driver reads the log.
    current: Option<ShardRead>,
    pub(in crate::replica) served_count: u64,
}

#[derive(Debug)]
struct ShardRead {
    caller: Caller,
    key: Bytes,
    /// The key's entry in the state at `served_at`.
    entry: Entry,
    served_at: Slot,
}

impl ShardReads {
    pub(super) fn count(&self) -> usize {
        self.queued.len() + usize::from(self.current.is_some())
    }

    /// The next slot to read from the log.
    pub(in crate::replica) fn poll_read(&mut self) -> Option<Slot> {
        if self.current.is_some() {
            return None;
        }
        self.current = self.queued.pop_front();
        self.current.as_ref().map(|read| read.entry.version)
    }

    /// The slots that are read after the current one.
    pub(super) fn next_slots(&self) -> impl Iterator<Item = Slot> {
        self.queued.iter().map(|read| read.entry.version)
    }
}

impl Replica {
    /// True if `caller` is to get shards of `entry`, and not the value.
    pub(super) fn sends_shards(&self, caller: Caller, entry: Entry) -> bool {
        match caller.wanted {
            Wanted::Value => false,
            Wanted::OwnShards { least_bytes } => {
                let shape = self.paxos.live().name_of(entry.version);
                entry.payload_bytes >= least_bytes.max(1)
                    && shape.is_some_and(|(_, code)| code.k() > 1)
                    && !self.cache.holds(entry.version)
            }
            Wanted::Shard { .. } => true,
        }
    }

    /// Answers a get with shards of `entry`, which is what `key` has now.
    pub(super) fn queue_shard_read(&mut self, caller: Caller, key: Bytes, entry: Entry) {
        if matches!(caller.wanted, Wanted::OwnShards { .. }) {
            self.cache.count_miss();
        }
        let served_at = self.state.applied();
        self.reads.of_shards.queued.push_back(ShardRead { caller, key, entry, served_at });
    }

    /// Handles the log's answer for the current read.
    pub(in crate::replica) fn handle_shard_read(
        &mut self,
        now: Instant,
        stored: Option<StoredValue>,
    ) {
        let Some(read) = self.reads.of_shards.current.take() else { return };
        let caller = read.caller;
        // After damage, the log may have another value in the slot than the chosen one.
        let stored = stored.filter(|stored| stored.meta.fingerprint() == read.entry.fingerprint);
        match stored.and_then(|stored| self.shard_response(&read, stored)) {
            Some(response) => {
                if self.transport.send(now, caller.address, &response.encode()).is_err() {
                    return self.refuse(now, caller, Refusal::Busy);
                }
                self.reads.of_shards.served_count += response.shards.len() as u64;
            }
            None if matches!(caller.wanted, Wanted::Shard { .. }) => {
                self.refuse(now, caller, Refusal::Unavailable);
            }
            // Without a record this node cannot describe the value, and so gathers it.
            None => {
                let caller = Caller { wanted: Wanted::Value, ..caller };
                self.serve(now, caller, Op::Get { key: read.key }, self.read_give_up_at(now));
            }
        }
    }

    /// The answer to `read`; `None` if the one shard that it asks for is not here.
    fn shard_response(&self, read: &ShardRead, stored: StoredValue) -> Option<ShardResponse> {
        let StoredValue { meta, mut shards, .. } = stored;
        let (k, mut holders) = (meta.code.k(), Vec::new());
        if let Wanted::Shard { index, .. } = read.caller.wanted {
            shards.retain(|shard| shard.index == index);
            shards.first()?;
        } else {
            // Any k shards rebuild the value, and more might not fit a message (rule 15).
            shards.truncate(k.into());
            if self.backend.is_slow_to_decode() && shards.len() < usize::from(k) {
                // The client comes back for parity only if it cannot get all data shards.
                shards.retain(|shard| shard.index < k);
            }
            holders = self.holders(meta.shape());
        }
        let (sequence, offset) = (read.caller.sequence, self.state.offset);
        let served_at = Slot(self.state.shown(read.served_at.0));
        let backend = self.backend.name().to_owned();
        Some(ShardResponse { sequence, served_at, meta, shards, backend, holders, offset })
    }

    /// The present members, each with the shards that it keeps of the values of `shape` (rule 4).
    fn holders(&self, shape: Shape) -> Vec<Holder> {
        let epochs = self.paxos.applied_epochs();
        let mut holders = Vec::new();
        for seat in epochs.current.members.iter() {
            let share = epochs.share(shape, seat.id.0);
            holders.extend(share.iter().map(|index| Holder { node: seat.id, index }));
        }
        holders
    }
}
