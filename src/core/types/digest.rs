//! Digests of payloads and shards, and the protection of a value.
//!
//! XXH3 detects accidental damage at almost no cost. BLAKE3 also withstands an attacker who chooses
//! the bytes. The protection of a value never changes; the cluster file sets that of new values.

use super::{DecodeError, Reader};
use bytes::{BufMut as _, BytesMut};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The digest of a payload or a shard.
///
/// A payload digest has 128 bits. A shard digest has the length that its [`DigestKind`] defines,
/// and occupies the low bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Digest(pub u128);

/// The hash function for digests.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(rename_all = "lowercase")]
pub enum DigestKind {
    /// XXH3, with 128 bits for a payload and 64 bits for a shard.
    #[default]
    Xxh3,
    /// The first 128 bits of BLAKE3. A second-preimage attack takes 2^128 attempts. Finding a
    /// collision takes 2^64 attempts, but only helps an attacker who writes both values.
    Blake3,
}

/// The integrity protection of a value and its shards.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Protection {
    /// The hash function for all digests of the value.
    pub kind: DigestKind,
    /// The digests of all n shards in index order (a cross-checksum), which reveal an incorrect
    /// shard regardless of its sender. Without them, a shard is verified only against the digest
    /// that accompanies it.
    pub shards: Option<Arc<[Digest]>>,
}

impl Digest {
    /// Computes the XXH3-128 digest of a payload.
    pub fn of(payload: &[u8]) -> Self {
        DigestKind::Xxh3.payload(payload)
    }
}

impl DigestKind {
    /// Computes the digest of a payload.
    pub fn payload(self, payload: &[u8]) -> Digest {
        match self {
            Self::Xxh3 => Digest(xxhash_rust::xxh3::xxh3_128(payload)),
            Self::Blake3 => blake3_128(payload),
        }
    }

    /// Computes the digest of a shard.
    pub fn shard(self, bytes: &[u8]) -> Digest {
        match self {
            Self::Xxh3 => Digest(xxhash_rust::xxh3::xxh3_64(bytes).into()),
            Self::Blake3 => blake3_128(bytes),
        }
    }

    /// Appends a shard digest to `to`, as 8 bytes for XXH3 or 16 bytes for BLAKE3. Messages and log
    /// records use the same encoding.
    pub fn put(self, digest: Digest, to: &mut BytesMut) {
        let bytes = digest.0.to_le_bytes();
        match self {
            Self::Xxh3 => to.put_slice(&bytes[..8]),
            Self::Blake3 => to.put_slice(&bytes),
        }
    }

    /// Decodes the output of [`Self::put`].
    pub fn read(self, from: &mut Reader) -> Result<Digest, DecodeError> {
        Ok(Digest(match self {
            Self::Xxh3 => from.u64("shard digest")?.into(),
            Self::Blake3 => from.u128("shard digest")?,
        }))
    }
}

fn blake3_128(bytes: &[u8]) -> Digest {
    let hash = blake3::hash(bytes);
    Digest(u128::from_le_bytes(hash.as_bytes().first_chunk().copied().unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digests_never_change() {
        // Digests are stored on disks. That of "abc" by BLAKE3 is a published test vector.
        let blake3 = 0x6437_b3ac_3846_5133_ffb6_3b75_273a_8db5_u128.swap_bytes();
        assert_eq!(DigestKind::Blake3.shard(b"abc"), Digest(blake3));
        assert_eq!(DigestKind::Blake3.payload(b"abc"), Digest(blake3));
        assert_eq!(DigestKind::Xxh3.shard(b"abc"), Digest(0x78af_5f94_892f_3950));
        assert_eq!(Digest::of(b"abc"), Digest(0x06b0_5ab6_733a_6185_78af_5f94_892f_3950));
    }
}
