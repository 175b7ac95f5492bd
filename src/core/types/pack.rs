//! Encoding with bincode, for rare, small structures that evolve: the status of a node, its
//! identity file, the header of a snapshot. Only this module uses bincode. Frequent messages and
//! records have a hand-written format, see `wire`.
//!
//! Source: bincode 2.0.1, standard configuration (little-endian, variable-length integers). A
//! golden test fixes its bytes, because the crate is no longer developed.

use super::DecodeError;
use serde::{Serialize, de::DeserializeOwned};

/// Serialises `value` with bincode.
pub fn pack<T: Serialize>(value: &T) -> Vec<u8> {
    bincode::serde::encode_to_vec(value, bincode::config::standard()).expect(
        "writing to memory fails only for types without a known length, which we have none of",
    )
}

/// Deserialises the output of [`pack`], allocating at most 16 MiB. `field` identifies the data in
/// errors.
///
/// # Errors
/// [`DecodeError`] if `bytes` does not encode a `T` or has trailing data.
pub fn unpack<T: DeserializeOwned>(bytes: &[u8], field: &'static str) -> Result<T, DecodeError> {
    let config = bincode::config::standard().with_limit::<UNPACKED_BYTES_MAX>();
    let (value, used) = bincode::serde::decode_from_slice(bytes, config)
        .map_err(|_| DecodeError::Invalid { field, value: bytes.len() as u64 })?;
    if used == bytes.len() {
        Ok(value)
    } else {
        Err(DecodeError::Trailing { count: bytes.len() - used })
    }
}

/// Limits what a hostile length can make [`unpack`] allocate.
const UNPACKED_BYTES_MAX: usize = 16 << 20;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::{Ballot, Epoch, NodeId, Slot, ValueId};

    #[test]
    fn packed_bytes_never_change() {
        let id = ValueId { origin: Ballot { round: 300, node: 4 }, slot: Slot(7) };
        let value = (NodeId(3), id, Epoch(1), String::from("ab"), vec![1_u32, 70_000]);
        let golden = [3, 251, 44, 1, 4, 7, 1, 2, b'a', b'b', 2, 1, 252, 0x70, 0x11, 1, 0];
        assert_eq!(pack(&value), golden);
        type Packed = (NodeId, ValueId, Epoch, String, Vec<u32>);
        assert_eq!(unpack::<Packed>(&golden, "golden"), Ok(value));
        for cut in 0..golden.len() {
            assert!(unpack::<Packed>(&golden[..cut], "golden").is_err(), "cut at {cut}");
        }
        assert!(unpack::<Packed>(&[golden.as_slice(), &[0]].concat(), "golden").is_err());
    }
}
