//! The encoding of what messages are made of: values with shards, acknowledgements, promises.

use super::{
    Ack, Message, Promise, PromiseEntry, ShardedValue, VALUE_BYTES_MIN, Want, invalid, read_flag,
    read_list, write_list,
};
use crate::config::Configuration;
use crate::types::{
    Ballot, DecodeError, DigestKind, Protection, Reader, Shard, ShardSet, Slot, ValueMeta, Writer,
};

impl Message {
    /// Splits the entries of an accept into messages of about `page_bytes`, at least one. Any other
    /// message stays whole.
    pub fn paged(self, page_bytes: usize) -> Vec<Self> {
        let Self::Accept { ballot, commit, mut entries } = self else { return vec![self] };
        let (mut starts, mut bytes) = (Vec::new(), 0);
        for (at, value) in entries.iter().enumerate() {
            let value_bytes = value.wire_bytes();
            let is_over = bytes > 0 && bytes + value_bytes > page_bytes;
            bytes = if is_over { value_bytes } else { bytes + value_bytes };
            if is_over {
                starts.push(at);
            }
        }
        // The last page is cut off first: then no value moves twice, and in a single page none does.
        let accept = |entries| Self::Accept { ballot, commit, entries };
        let later = starts.into_iter().rev().map(|start| accept(entries.split_off(start)));
        let mut pages: Vec<Self> = later.collect();
        pages.push(accept(entries));
        pages.reverse();
        pages
    }

    /// The approximate bytes that the list adds to the buffer for small fields. Room for them is
    /// reserved, so that the buffer is not copied when it grows.
    pub(super) fn list_bytes(&self) -> usize {
        if let Self::Accept { entries, .. } = self {
            entries.iter().map(|value| value.wire_bytes().min(VALUE_COPIED_BYTES)).sum()
        } else if let Self::Accepted { acks, .. } = self {
            size_of_val(acks.as_slice())
        } else {
            0
        }
    }
}

impl Ack {
    pub(super) fn write(&self, to: &mut Writer) {
        self.id.write(to);
        to.u64(self.held.0);
    }
}

impl Want {
    pub(super) fn write(&self, to: &mut Writer) {
        to.u64(self.slot.0);
        to.u8(u8::from(self.is_all));
        to.u8(u8::from(self.held.is_some()));
        if let Some(id) = self.held {
            id.write(to);
        }
    }
}

impl ShardedValue {
    /// The value `meta` with those of `shards` that are `wanted`.
    pub(in crate::paxos) fn cut(meta: &ValueMeta, shards: &[Shard], wanted: ShardSet) -> Self {
        let mut kept = Vec::with_capacity(shards.len().min(wanted.count() as usize));
        kept.extend(shards.iter().filter(|shard| wanted.contains(shard.index)).cloned());
        Self { meta: meta.clone(), shards: kept }
    }

    pub(super) fn write(&self, to: &mut Writer) {
        self.meta.write(to);
        let kind = self.meta.protection.kind;
        write_list(to, &self.shards, |shard, to| shard.write(kind, to));
    }

    pub(super) fn read(from: &mut Reader) -> Result<Self, DecodeError> {
        let meta = ValueMeta::read(from)?;
        let read = |from: &mut Reader| Shard::read(meta.protection.kind, from);
        let shards = read_list(from, "shards", Shard::ENCODED_BYTES_MIN, read)?;
        Ok(Self { meta, shards })
    }

    /// The size of the encoded value.
    pub fn wire_bytes(&self) -> usize {
        let Protection { kind, shards: listed } = &self.meta.protection;
        let digest_bytes = if *kind == DigestKind::Blake3 { 16 } else { 8 };
        let listed = listed.as_ref().map_or(0, |all| all.len() * digest_bytes);
        let head_bytes = Shard::ENCODED_BYTES_MIN - 8 + digest_bytes;
        let shards: usize = self.shards.iter().map(|s| head_bytes + s.bytes.len()).sum();
        VALUE_BYTES_MIN + self.meta.header.len() + listed + shards
    }
}

impl Promise {
    pub(super) fn write(&self, to: &mut Writer) {
        self.ballot.write(to);
        to.u64(self.attempt);
        to.u32(self.page);
        to.u8(u8::from(self.is_last));
        to.u64(self.applied.0);
        self.configuration.write(to);
        write_list(to, &self.entries, |entry, to| match entry {
            PromiseEntry::Accepted { ballot, claimed, value } => {
                to.u8(0);
                ballot.write(to);
                to.u64(claimed.0);
                value.write(to);
            }
            PromiseEntry::Faulty { slot } => {
                to.u8(1);
                to.u64(slot.0);
            }
            PromiseEntry::AllFaulty => to.u8(2),
        });
    }

    pub(super) fn read(from: &mut Reader) -> Result<Self, DecodeError> {
        Ok(Self {
            ballot: Ballot::read(from)?,
            attempt: from.u64("attempt")?,
            page: from.u32("page")?,
            is_last: read_flag(from, "is_last")?,
            applied: Slot(from.counter("applied")?),
            configuration: Configuration::read(from)?,
            entries: read_list(from, "promise entries", 1, |from| {
                Ok(match from.u8("promise entry")? {
                    0 => PromiseEntry::Accepted {
                        ballot: Ballot::read(from)?,
                        claimed: ShardSet(from.u64("claimed")?),
                        value: ShardedValue::read(from)?,
                    },
                    1 => PromiseEntry::Faulty { slot: Slot(from.counter("slot")?) },
                    2 => PromiseEntry::AllFaulty,
                    other => return Err(invalid("promise entry", other)),
                })
            })?,
        })
    }
}

/// Few values have more in the buffer for small fields: their long shards are not copied.
const VALUE_COPIED_BYTES: usize = 512;
