//! Assignments: which shards of a value each node is sent.
//!
//! One mechanism: node i is sent `c` consecutive shards from its home, or a full copy at c = k. A
//! policy only picks the code and c; c rises when too few nodes are alive for it. What counts as
//! chosen is decided elsewhere, from what was acknowledged (rule 8).

use crate::config::policies::delay_model::DelayModel;
use crate::config::policies::{Pick, PolicyInput, has_steps, least_c};
use crate::config::{EpochConfig, NamedPolicy};
use crate::mutant::{Rule, enforced};
use crate::types::{Code, NodeSet, ShardSet, ValueMeta};

/// Returns the code of a new value and the number of shards for each node, as a leader without
/// measurements of its links assigns them while the members `alive` are up.
#[must_use]
pub fn planned_assignment(
    policy: NamedPolicy,
    epoch: &EpochConfig,
    alive: NodeSet,
    in_flight_bytes: usize,
    payload_bytes: usize,
) -> (Code, u8) {
    let quorums = epoch.quorums();
    let input = PolicyInput { epoch, quorums, alive, in_flight_bytes, delays: DelayModel::NONE };
    let Pick { code, c } = policy.pick(&input, payload_bytes);
    (code, grown(&input, code, c))
}

/// The c, at least `c`, with which the nodes alive can choose the value. A value of another epoch
/// may need more shards per node than its own policy gave it.
pub(super) fn grown(input: &PolicyInput<'_>, code: Code, c: u8) -> u8 {
    let is_own = code == input.epoch.code;
    if is_own && !input.epoch.policy.grows_assignments() {
        return c;
    }
    let least = least_c(input, code);
    let is_stepless = !input.epoch.policy.is_adaptive() || !has_steps(input);
    if least > c && is_stepless { code.k() } else { least.max(c) }
}

/// The `busy` nodes, if the others can choose a value with `c` shards each; else none. Such nodes are
/// sent only their home shard (rule 29).
pub(super) fn relieved(input: &PolicyInput<'_>, busy: NodeSet, code: Code, c: u8) -> NodeSet {
    let needed = input.quorums.acks_needed(code.k().into(), c.into());
    if input.alive.without(busy).count() >= needed { busy } else { NodeSet::EMPTY }
}

/// The shards that the node of `rank` may get: `c` consecutive ones from its home on, or, for a
/// full copy, its home and the data shards, which need no decoding.
pub(super) fn wanted(code: Code, rank: u8, c: u8) -> ShardSet {
    let home = rank % code.n();
    if c >= code.k() && code.k() > 1 {
        return ShardSet::one(home).union(ShardSet::first(u32::from(code.k())));
    }
    (0..c.max(1)).map(|step| (home + step) % code.n()).collect()
}

/// The shards that the node of `rank` still needs when it holds `held`. It gets its home, and at most
/// k in all: more would cost more than a copy, and might fit no message (rule 15).
pub(super) fn due(code: Code, rank: u8, c: u8, held: ShardSet) -> ShardSet {
    let due = wanted(code, rank, c).without(held);
    let home = ShardSet::one(rank % code.n()).intersection(due);
    let room = u32::from(code.k()).saturating_sub(held.union(home).count());
    if enforced(Rule::ShardsFitMessage, due.without(home).count() <= room) {
        return due;
    }
    due.without(home).iter().take(room as usize).collect::<ShardSet>().union(home)
}

/// The shards of `leader_copy`: all data shards too, if a promise of `message_bytes` can hold them.
pub(super) fn leader_copy(meta: &ValueMeta, rank: u8, message_bytes: usize) -> ShardSet {
    let (code, k) = (meta.code, meta.code.k());
    let fits = code.shard_bytes(meta.payload_bytes as usize) * usize::from(k + 1) <= message_bytes;
    if fits { wanted(code, rank, k) } else { due(code, rank, k, ShardSet::EMPTY) }
}

#[cfg(test)]
mod tests {
    use super::super::choice::is_chosen;
    use super::*;
    use crate::config::Policy;
    use crate::rng::Rng;
    use crate::types::{Epoch, NODES_MAX};

    fn epoch(policy: Policy, nodes: u8) -> EpochConfig {
        let k = u8::try_from(policy.default_k(u32::from(nodes))).unwrap();
        let code = Code::new(k, nodes - k).unwrap();
        let epoch = EpochConfig { epoch: Epoch(0), nodes, policy, code, hybrid_bytes: 1000 };
        epoch.checked().unwrap()
    }

    /// True if the shards assigned to the nodes alive choose the value.
    fn chooses(input: &PolicyInput<'_>, pick: Pick) -> bool {
        let acks: Vec<ShardSet> = (0..input.epoch.nodes)
            .map(|rank| {
                let held = due(pick.code, rank, pick.c, ShardSet::EMPTY);
                assert_eq!(
                    held.count(),
                    u32::from(pick.c),
                    "more bytes than the policy has picked"
                );
                if input.alive.contains(rank) { held } else { ShardSet::EMPTY }
            })
            .collect();
        is_chosen(&acks, input.quorums.prepare, u32::from(pick.code.k()))
    }

    #[test]
    fn every_policy_works_with_every_set_of_nodes_it_tolerates() {
        for policy in NamedPolicy::all().chain("random".parse()) {
            let wide = ["3+1", "4+2", "6+3", "10+4"].into_iter().filter_map(|code| {
                let code: Code = code.parse().unwrap();
                EpochConfig { code, ..epoch(policy.family(), code.n()) }
                    .checked()
                    .ok()
                    .filter(EpochConfig::is_wide)
            });
            for epoch in (1..=9).map(|nodes| epoch(policy.family(), nodes)).chain(wide) {
                let nodes = epoch.nodes;
                let (quorums, delays) = (epoch.quorums(), DelayModel::new(usize::from(nodes)));
                for set in 1_u64..1 << nodes {
                    let alive = NodeSet(set);
                    let input = PolicyInput {
                        epoch: &epoch,
                        quorums,
                        alive,
                        in_flight_bytes: 0,
                        delays: &delays,
                    };
                    for bytes in [0, 10, 100_000] {
                        let picked = policy.pick(&input, bytes);
                        let grown = Pick { c: grown(&input, picked.code, picked.c), ..picked };
                        assert!(picked.code.n() == nodes && picked.code.k() <= epoch.code.k());
                        let is_enough = alive.count() >= quorums.working;
                        assert!(
                            chooses(&input, grown) || !is_enough,
                            "{policy} N {nodes} alive {set:b}, {bytes} B: {grown:?}"
                        );
                    }
                }
            }
        }
    }

    #[test]
    fn every_policy_works_in_large_clusters() {
        let mut rng = Rng::new(49);
        for (policy, nodes) in
            NamedPolicy::all().flat_map(|policy| [13, 32, 49, NODES_MAX].map(|n| (policy, n)))
        {
            let epoch = epoch(policy.family(), nodes);
            let (quorums, delays) = (epoch.quorums(), DelayModel::new(usize::from(nodes)));
            for round in 0..40 {
                // The number of nodes alive falls from all to the fewest that can work.
                let alive_count =
                    u64::from(quorums.working).max(u64::from(nodes).saturating_sub(round));
                let mut alive = NodeSet::first(nodes.into());
                while u64::from(alive.count()) > alive_count {
                    alive.remove(u8::try_from(rng.below(nodes.into())).unwrap());
                }
                let input = PolicyInput {
                    epoch: &epoch,
                    quorums,
                    alive,
                    in_flight_bytes: 0,
                    delays: &delays,
                };
                for bytes in [0, 10, 100_000] {
                    let picked = policy.pick(&input, bytes);
                    let grown = Pick { c: grown(&input, picked.code, picked.c), ..picked };
                    assert!(
                        chooses(&input, grown),
                        "{policy} N {nodes} alive {alive:?}: {grown:?}"
                    );
                }
            }
        }
    }

    #[test]
    fn acks_needed_agrees_with_the_rule() {
        for nodes in 1..=9_u8 {
            let epoch = epoch(Policy::Crossword, nodes);
            let (quorums, delays) = (epoch.quorums(), DelayModel::new(usize::from(nodes)));
            for c in 1..=epoch.code.k() {
                let needed = quorums.acks_needed(u32::from(epoch.code.k()), u32::from(c));
                for set in 1_u64..1 << nodes {
                    let input = PolicyInput {
                        epoch: &epoch,
                        quorums,
                        alive: NodeSet(set),
                        in_flight_bytes: 0,
                        delays: &delays,
                    };
                    if set.count_ones() >= needed {
                        assert!(chooses(&input, Pick { code: epoch.code, c }), "N {nodes} c {c}");
                    }
                }
                // One node fewer is not enough: the shards of consecutive nodes overlap most.
                let input = PolicyInput {
                    epoch: &epoch,
                    quorums,
                    alive: NodeSet::first(needed - 1),
                    in_flight_bytes: 0,
                    delays: &delays,
                };
                assert!(!chooses(&input, Pick { code: epoch.code, c }), "N {nodes} c {c} {needed}");
            }
        }
    }

    #[test]
    fn hybrid_divides_what_is_long_and_copies_what_is_short() {
        let (hybrid, epoch) = (NamedPolicy::from(Policy::Hybrid), epoch(Policy::Hybrid, 5));
        let (quorums, delays) = (epoch.quorums(), DelayModel::new(5));
        let input = PolicyInput {
            epoch: &epoch,
            quorums,
            alive: NodeSet::first(5),
            in_flight_bytes: 0,
            delays: &delays,
        };
        assert_eq!(hybrid.pick(&input, 999), Pick { code: epoch.copies(), c: 1 });
        assert_eq!(hybrid.pick(&input, 1000), Pick { code: epoch.code, c: 1 });
        let input = PolicyInput { alive: NodeSet::first(4), ..input };
        assert_eq!(hybrid.pick(&input, 1000).c, 2, "one missing node needs no full copies");
        assert_eq!(grown(&input, epoch.code, 1), 2);
    }
}
