//! A key as the state stores it.
//!
//! Short keys lie in the index itself, so a search reads no other memory. The copies of a
//! long key share its bytes.

use std::cmp::Ordering;
use std::ops::Deref;
use std::sync::Arc;

/// A key, in the order of its bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum StoredKey {
    /// The bytes with zeros behind them, and the length without these.
    Short([u8; SHORT_BYTES_MAX as usize], u8),
    Long(Arc<[u8]>),
}

impl StoredKey {
    pub(crate) fn new(key: &[u8]) -> Self {
        let Ok(length @ 0..=SHORT_BYTES_MAX) = u8::try_from(key.len()) else {
            return Self::Long(key.into());
        };
        let mut bytes = [0; SHORT_BYTES_MAX as usize];
        bytes[..key.len()].copy_from_slice(key);
        Self::Short(bytes, length)
    }
}

impl Deref for StoredKey {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        match self {
            Self::Short(bytes, length) => &bytes[..usize::from(*length)],
            Self::Long(bytes) => bytes,
        }
    }
}

impl Ord for StoredKey {
    fn cmp(&self, other: &Self) -> Ordering {
        if let (Self::Short(a, a_length), Self::Short(b, b_length)) = (self, other) {
            // Equal bytes mean that one key is the other with zeros behind it.
            return words(a).cmp(&words(b)).then(a_length.cmp(b_length));
        }
        (**self).cmp(other)
    }
}

impl PartialOrd for StoredKey {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// The bytes as two overlapping numbers with the same order. Comparing the arrays would call
/// `memcmp`.
fn words(bytes: &[u8; SHORT_BYTES_MAX as usize]) -> (u128, u128) {
    let word = |part: Option<&[u8; 16]>| u128::from_be_bytes(*part.expect("keys have 30 bytes"));
    (word(bytes.first_chunk()), word(bytes.last_chunk()))
}

/// A stored key then has 32 bytes, whether it is short or long.
const SHORT_BYTES_MAX: u8 = 30;
const _: () = assert!(size_of::<StoredKey>() == 32);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_have_the_order_of_their_bytes() {
        let most = usize::from(SHORT_BYTES_MAX);
        let mut keys = vec![Vec::new()];
        for length in [1, 2, 8, 9, most - 1, most, most + 1, 2 * most, 300] {
            for (first, last) in [(0, 0), (0, 1), (1, 0), (7, 255), (255, 7)] {
                let mut key = vec![0_u8; length];
                (key[0], key[length - 1]) = (first, last);
                keys.push(key);
            }
        }
        for a in &keys {
            assert_eq!(*StoredKey::new(a), **a);
            for b in &keys {
                assert_eq!(StoredKey::new(a).cmp(&StoredKey::new(b)), a.cmp(b), "{a:?} {b:?}");
            }
        }
    }
}
