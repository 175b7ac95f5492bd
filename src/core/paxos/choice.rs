//! When a value is chosen: one function over bit sets for every policy (docs/internals/protocol.md,
//! section 4).
//!
//! With A the acceptors of one value id at one ballot, the value is chosen when every set of Q1
//! nodes holds at least k distinct shards of it through A. So k distinct shards are left, whichever
//! N - Q1 nodes are missing. The tests compare this with a search of all subsets, for N up to 9.

use crate::config::policies::EXACT_NODES_MAX;
use crate::types::{NODES_MAX, ShardSet};

/// True if a value is chosen. `acks[rank]` is the set of shards that the node of that rank holds
/// durably of one value id, accepted at one ballot; it is empty if the node has not accepted.
/// `prepare` is Q1, `k` the code's k.
///
/// Above `EXACT_NODES_MAX` nodes, `true` may come late if shards overlap in another way than
/// leaders send them, but it is never wrong.
pub fn is_chosen(acks: &[ShardSet], prepare: u32, k: u32) -> bool {
    let nodes = u32::try_from(acks.len()).unwrap_or(u32::MAX);
    assert!(prepare <= nodes, "Q1 {prepare} of {nodes} nodes");
    let away = nodes - prepare;
    let mut seen = ShardSet::EMPTY;
    let mut full_count = 0;
    let mut single_count = 0;
    let mut is_disjoint = true;
    for &held in acks.iter().filter(|held| !held.is_empty()) {
        let count = held.count();
        if count >= k {
            full_count += 1;
            continue;
        }
        is_disjoint &= count == 1 && seen.intersection(held).is_empty();
        single_count += 1;
        seen = seen.union(held);
    }
    // There are more full copies than nodes that can be taken away.
    if full_count > away {
        return true;
    }
    // A full copy left over is enough, so the worst removal begins with all full copies.
    if is_disjoint {
        return single_count >= k + (away - full_count);
    }
    let partial: Vec<ShardSet> =
        acks.iter().copied().filter(|held| held.count() < k && !held.is_empty()).collect();
    if partial.iter().all(|held| held.count() == 1) {
        // The worst removal takes whole shards away, those with the fewest holders first.
        let holders = |index: u8| partial.iter().filter(|held| held.contains(index)).count();
        let mut holders: Vec<usize> = seen.iter().map(holders).collect();
        holders.sort_unstable();
        let mut left = (away - full_count) as usize;
        let is_lost = |count: &usize| {
            let is_lost = *count <= left;
            left = left.saturating_sub(*count);
            is_lost
        };
        let lost_count = holders.iter().copied().take_while(is_lost).count();
        return holders.len() - lost_count >= k as usize;
    }
    let away = away - full_count;
    runs_survive(acks, away, k)
        || acks.len() <= EXACT_NODES_MAX && survives(&partial, away, ShardSet::EMPTY, k)
}

/// True if the consecutive shards that nodes without a full copy hold from their rank on keep k
/// distinct ones, whichever `away` of these nodes are taken away. Any a runs of c shards with
/// different starts cover at least a + c - 1 shards, or all.
fn runs_survive(acks: &[ShardSet], away: u32, k: u32) -> bool {
    let nodes = u8::try_from(acks.len()).unwrap_or(u8::MAX);
    let mut by_length = [0_u32; NODES_MAX as usize + 1];
    for (held, rank) in acks.iter().zip(0..nodes).filter(|(held, _)| held.count() < k) {
        let run = (rank..nodes).chain(0..rank).take_while(|index| held.contains(*index));
        by_length[run.count()] += 1;
    }
    let mut count = 0;
    k <= u32::from(nodes)
        && (1..k).rev().any(|c| {
            count += by_length[c as usize];
            count + c > k + away
        })
}

/// True if `kept` and `rest` keep k distinct shards, whichever `away` of `rest` are taken away.
fn survives(rest: &[ShardSet], away: u32, kept: ShardSet, k: u32) -> bool {
    if kept.count() >= k {
        return true;
    }
    let Some((&first, rest)) = rest.split_first() else {
        return false;
    };
    if rest.len() < away as usize {
        return false;
    }
    survives(rest, away, kept.union(first), k) && (away == 0 || survives(rest, away - 1, kept, k))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Rng;

    /// Tries every set of Q1 nodes.
    fn naive(acks: &[ShardSet], prepare: u32, k: u32) -> bool {
        (0_u32..1 << acks.len()).filter(|set| set.count_ones() == prepare).all(|set| {
            let union = acks
                .iter()
                .enumerate()
                .filter(|(rank, _)| set & (1 << rank) != 0)
                .fold(ShardSet::EMPTY, |union, (_, held)| union.union(*held));
            union.count() >= k
        })
    }

    #[test]
    fn choice_agrees_with_its_naive_twin_on_single_shards() {
        for nodes in 1..=9_u32 {
            for prepare in 1..=nodes {
                for k in 1..=nodes {
                    for set in 0_u64..1 << nodes {
                        let acks: Vec<ShardSet> =
                            (0..nodes).map(|rank| ShardSet(set & (1 << rank))).collect();
                        assert_eq!(
                            is_chosen(&acks, prepare, k),
                            naive(&acks, prepare, k),
                            "N {nodes} Q1 {prepare} k {k} acks {acks:?}"
                        );
                    }
                }
            }
        }
    }

    #[test]
    fn choice_agrees_with_its_naive_twin_on_any_shards() {
        let mut rng = Rng::new(31);
        for round in 0..60_000_u32 {
            let nodes = 1 + round % 9;
            let prepare = 1 + u32::try_from(rng.below(u64::from(nodes))).unwrap();
            let k = 1 + u32::try_from(rng.below(u64::from(nodes))).unwrap();
            let density = rng.unit();
            let acks: Vec<ShardSet> = (0..nodes)
                .map(|rank| match rng.below(4) {
                    0 => ShardSet::EMPTY,
                    1 => ShardSet::one(u8::try_from(rank).unwrap()),
                    2 => ShardSet::first(k),
                    _ => {
                        (0..u8::try_from(nodes).unwrap()).filter(|_| rng.chance(density)).collect()
                    }
                })
                .collect();
            assert_eq!(
                is_chosen(&acks, prepare, k),
                naive(&acks, prepare, k),
                "N {nodes} Q1 {prepare} k {k} acks {acks:?}"
            );
        }
    }

    #[test]
    fn design_table_holds() {
        // craft, N = 5, k = 3: F + k = 5 single shards, or full copies at three nodes (rule 7).
        let full = ShardSet::first(3);
        let single = |rank: u8| ShardSet::one(rank);
        let none = ShardSet::EMPTY;
        let all = [single(0), single(1), single(2), single(3), single(4)];
        assert!(is_chosen(&all, 3, 3));
        assert!(!is_chosen(&[all[0], all[1], all[2], all[3], none], 3, 3));
        assert!(is_chosen(&[full, full, full, none, none], 3, 3));
        // Three single shards and one full copy are no majority of copies.
        assert!(!is_chosen(&[full, all[1], all[2], none, none], 3, 3));
        // rs-paxos, N = 5, k = 3, Q1 = 4: four acks.
        assert!(is_chosen(&[all[0], all[1], none, all[3], all[4]], 4, 3));
        assert!(!is_chosen(&[all[0], all[1], none, none, all[4]], 4, 3));
    }

    #[test]
    fn large_clusters_are_never_told_too_early() {
        let mut rng = Rng::new(7);
        for _ in 0..2_000 {
            let acks: Vec<ShardSet> = (0..14)
                .map(|_| (0..14).filter(|_| rng.chance(0.2)).collect::<ShardSet>())
                .collect();
            let (prepare, k) = (10, 4);
            assert!(!is_chosen(&acks, prepare, k) || naive(&acks, prepare, k), "{acks:?}");
        }
    }

    #[test]
    fn runs_of_ten_plus_four_choose_in_time_and_never_too_early() {
        let mut rng = Rng::new(8);
        let run = |rank: u8, c: u64| (0..c as u8).map(|step| (rank + step) % 14).collect();
        for away in 0..=4 {
            let held = |rank| run(rank, if u64::from(rank) < away { 0 } else { away + 1 });
            assert!(is_chosen(&(0..14).map(held).collect::<Vec<_>>(), 10, 10), "{away} away");
        }
        let mut chosen_count = 0;
        for _ in 0..2_000 {
            let acks: Vec<ShardSet> = (0..14).map(|rank| run(rank, rng.below(11))).collect();
            chosen_count += u32::from(is_chosen(&acks, 10, 10));
            assert!(!is_chosen(&acks, 10, 10) || naive(&acks, 10, 10), "{acks:?}");
        }
        assert!((200..1_900).contains(&chosen_count), "{chosen_count}");
    }
}
