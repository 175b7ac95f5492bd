//! Small sets as bit masks: nodes by rank or id, and shard indexes, both below [`NODES_MAX`].

use serde::{Deserialize, Serialize};

/// The maximum number of nodes in a cluster, and thus of shards of a value.
///
/// Node ids, ranks and shard indexes are less than this number. Ids are never reused, so it also
/// limits the number of nodes over the lifetime of a cluster.
pub const NODES_MAX: u8 = 64;

macro_rules! bit_set {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(
            Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
        )]
        pub struct $name(pub u64);

        impl $name {
            /// The empty set.
            pub const EMPTY: Self = Self(0);

            /// The set of all possible members.
            pub const ALL: Self = Self::first(NODES_MAX as u32);

            /// Returns the set {0, …, count - 1}. `count` must be at most [`NODES_MAX`].
            pub const fn first(count: u32) -> Self {
                assert!(count <= NODES_MAX as u32, "beyond what a set can hold");
                if count == 0 { Self::EMPTY } else { Self(u64::MAX >> (u64::BITS - count)) }
            }

            /// Returns the set that contains only `index`, which must be less than [`NODES_MAX`].
            pub const fn one(index: u8) -> Self {
                assert!(index < NODES_MAX, "beyond what a set can hold");
                Self(1 << index)
            }

            /// Returns the number of members.
            pub const fn count(self) -> u32 {
                self.0.count_ones()
            }

            /// Returns true if the set has no members.
            pub const fn is_empty(self) -> bool {
                self.0 == 0
            }

            /// Returns true if `index` is a member. An index of [`NODES_MAX`] or more is never a
            /// member.
            pub const fn contains(self, index: u8) -> bool {
                index < NODES_MAX && self.0 & (1 << index) != 0
            }

            /// Returns true if every member of `other` is a member of `self`.
            pub const fn contains_all(self, other: Self) -> bool {
                self.0 & other.0 == other.0
            }

            /// Returns the union of the two sets.
            #[must_use]
            pub const fn union(self, other: Self) -> Self {
                Self(self.0 | other.0)
            }

            /// Returns the intersection of the two sets.
            #[must_use]
            pub const fn intersection(self, other: Self) -> Self {
                Self(self.0 & other.0)
            }

            /// Returns the members of `self` that are not in `other`.
            #[must_use]
            pub const fn without(self, other: Self) -> Self {
                Self(self.0 & !other.0)
            }

            /// Adds `index`, which must be less than [`NODES_MAX`].
            pub const fn insert(&mut self, index: u8) {
                self.0 |= Self::one(index).0;
            }

            /// Removes `index`.
            pub const fn remove(&mut self, index: u8) {
                if index < NODES_MAX {
                    self.0 &= !(1 << index);
                }
            }

            /// Iterates over the members in ascending order.
            pub fn iter(self) -> impl Iterator<Item = u8> {
                let mut rest = self.0;
                // Lists that are made of a range are allocated once, in their full length.
                (0..self.count()).map(move |_| {
                    let index = u8::try_from(rest.trailing_zeros()).unwrap_or(NODES_MAX);
                    rest &= rest.wrapping_sub(1);
                    index
                })
            }
        }

        impl FromIterator<u8> for $name {
            fn from_iter<I: IntoIterator<Item = u8>>(indexes: I) -> Self {
                let mut set = Self::EMPTY;
                for index in indexes {
                    set.insert(index);
                }
                set
            }
        }
    };
}

bit_set! {
    /// A set of node ids.
    NodeSet
}
bit_set! {
    /// A set of shard indexes.
    ShardSet
}

impl NodeSet {
    /// Adds or removes `node`.
    pub(crate) const fn set(&mut self, node: u8, is_member: bool) {
        if is_member { self.insert(node) } else { self.remove(node) }
    }
}

const _: () = assert!(NODES_MAX as u32 <= u64::BITS, "a set is one mask");

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_set_holds_every_index_below_its_bound() {
        for count in 0..=NODES_MAX {
            let set = NodeSet::first(count.into());
            assert_eq!(set.count(), u32::from(count));
            assert!(set.iter().eq(0..count), "{set:?}");
            assert_eq!((0..count).collect::<NodeSet>(), set);
        }
        let mut ends = ShardSet::one(0).union(ShardSet::one(NODES_MAX - 1));
        assert!(ends.iter().eq([0, NODES_MAX - 1]));
        ends.remove(NODES_MAX - 1);
        ends.remove(NODES_MAX);
        assert_eq!(ends, ShardSet::one(0));
        assert!(!ShardSet::ALL.contains(NODES_MAX));
    }
}
