//! Seeded runs in which members come and go at any moment, with every other fault of a network.

use super::cluster::Cluster;
use super::random::{change_policy, work};
use crate::config::Policy;
use crate::rng::Rng;

fn run(seed: u64) {
    let mut rng = Rng::new(seed);
    let shapes = [
        (Policy::Replicate, 1, 3),
        (Policy::Craft, 2, 3),
        (Policy::Craft, 2, 4),
        (Policy::Craft, 3, 5),
        (Policy::Crossword, 2, 4),
        (Policy::Hybrid, 2, 5),
        (Policy::Hybrid, 4, 5),
        (Policy::Hybrid, 4, 6),
        (Policy::RsPaxos, 2, 4),
        (Policy::RsPaxos, 2, 5),
    ];
    let (policy, k, nodes) = shapes[usize::try_from(rng.below(shapes.len() as u64)).unwrap()];
    let mut cluster = Cluster::new(policy, k, nodes);
    let loss = rng.unit() * 0.25;
    let mut proposed = 0_usize;
    for _ in 0..4000 {
        work(&mut cluster, &mut rng, loss, &mut proposed);
        if rng.chance(0.005)
            && let Some(leader) = cluster.leader()
        {
            change(&mut cluster, &mut rng, leader);
        }
    }
    // The faults end. A change under way is closed or cancelled, and every member catches up.
    let id = cluster.heal(6000);
    cluster.pass(5000, |_| false);
    assert_eq!(cluster.chosen.get(&id.slot), Some(&id), "seed {seed}: not live after heal");
    let leader = cluster.elect();
    let now = cluster.configuration(leader);
    let applied = cluster.nodes[usize::from(leader)].applied.len();
    for seat in now.members.iter() {
        let count = cluster.nodes[usize::from(seat.id.0)].applied.len();
        assert_eq!(count, applied, "seed {seed}: {} is behind", seat.id);
    }
    // Every value with a payload survives the loss of any N - Q1 members.
    check_homes(&cluster, seed, leader);
}

/// Asks for any change, sensible or not.
fn change(cluster: &mut Cluster, rng: &mut Rng, leader: u8) {
    let now = cluster.configuration(leader);
    let members: Vec<u8> = now.members.iter().map(|seat| seat.id.0).collect();
    let some = members[usize::try_from(rng.below(members.len() as u64)).unwrap()];
    if rng.chance(0.15) {
        cluster.cancel_change(leader);
        return;
    }
    let n = now.rules.nodes;
    let (joins, leaves, nodes) = match rng.below(4) {
        0 if n < 7 => (true, None, n + 1),
        1 if n > 2 => (false, Some(some), n - 1),
        _ => (true, Some(some), n),
    };
    let Ok(code) = now.rules.code_for(nodes) else { return };
    let joins = if joins {
        if now.change.is_some() || cluster.count() >= 20 {
            return;
        }
        Some(cluster.add_node())
    } else {
        None
    };
    cluster.change(leader, joins, leaves, (code.k(), code.m()));
    if rng.chance(0.2) {
        change_policy(cluster, rng, leader, n);
    }
}

/// Checks that every member has its home shard of every chosen value on its disk, and that k shards
/// are left whichever N - Q1 members are lost.
pub fn check_homes(cluster: &Cluster, seed: u64, leader: u8) {
    let now = cluster.configuration(leader);
    let prepare = now.rules.quorums().prepare;
    for meta in &cluster.nodes[usize::from(leader)].applied {
        if meta.payload_bytes == 0 || meta.epoch > now.rules.epoch {
            continue;
        }
        for seat in now.members.iter() {
            let home =
                cluster.paxos(leader).applied_epochs().home(meta.epoch, seat.id.0) % meta.code.n();
            let log = &cluster.nodes[usize::from(seat.id.0)].durable;
            let value = log.values.get(&meta.slot()).filter(|(_, stored, _)| stored.id == meta.id);
            let is_there = value.is_some_and(|(_, _, shards)| shards.contains_key(&home));
            assert!(is_there, "seed {seed}: {} lacks its home {home} of {}", seat.id, meta.id);
        }
        let held = now.members.iter().map(|seat| {
            let log = &cluster.nodes[usize::from(seat.id.0)].durable;
            let value = log.values.get(&meta.slot()).filter(|(_, stored, _)| stored.id == meta.id);
            value.map(|(_, _, shards)| shards.keys().copied().collect()).unwrap_or_default()
        });
        let held: Vec<_> = held.collect();
        let is_kept = super::super::is_chosen(&held, prepare, u32::from(meta.code.k()));
        // A smaller Q1 of a later policy is the operator's wish, not an effect of the change.
        let is_of_members = meta.code.n() != now.rules.nodes || meta.epoch == now.rules.epoch;
        assert!(is_kept || !is_of_members, "seed {seed}: {} of {}: {held:?}", meta.id, meta.code);
    }
}

#[test]
fn random_runs_with_changes_of_members_agree_and_heal() {
    let seeds = std::env::var("DISTKV_MEMBER_SEEDS").ok();
    let (first, count) = seeds
        .as_deref()
        .and_then(|text| text.split_once('+'))
        .map_or((0, 300), |(a, b)| (a.parse().unwrap(), b.parse().unwrap()));
    for seed in first..first + count {
        let outcome = std::panic::catch_unwind(|| run(seed));
        if let Err(cause) = outcome {
            eprintln!("paxos::tests::member_runs failed with seed {seed}");
            std::panic::resume_unwind(cause);
        }
    }
}
