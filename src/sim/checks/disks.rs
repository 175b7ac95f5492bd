//! Compares what nodes hold with what was chosen.
//!
//! The checks run at the end of each phase. Shards are also counted after each change of members,
//! and whenever the leader names another number of failures that the values survive (rule 21).
//!
//! A log's record of an applied slot above its floor must be the value chosen there, because
//! the node would give it to others. Live values must be durable on so many nodes that any nodes
//! the cluster can do without may be missing (rule 1). Nodes that have applied the same slots must
//! be in the same state to the byte, the results of requests included.

use crate::world::World;
use crate::world::node::SimNode;
use distkv_core::config::Configuration;
use distkv_core::replica::Replica;
use distkv_core::storage::{Log, SimDisk};
use distkv_core::time::{Duration, Instant};
use distkv_core::types::{Epoch, NodeId, NodeSet, ShardSet, Slot, ValueMeta};
use std::collections::BTreeMap;

/// The value and the shards that a node holds, by slot.
type Held = BTreeMap<Slot, (ValueMeta, ShardSet)>;

/// The last number of failures that was checked, with its epoch and the members counted.
#[derive(Debug, Default)]
pub(crate) struct Watched {
    look_at: Instant,
    checked: Option<(Epoch, NodeSet, u32)>,
}

impl World {
    /// Runs all checks; called at the end of a phase.
    pub(crate) fn check_claims(&mut self) -> Result<(), String> {
        let mut opened = BTreeMap::new();
        for rank in 0..self.nodes.len() {
            if let Some(log) = self.check_applied(rank)?
                && self.nodes[rank].disk.is_synced()
            {
                opened.insert(rank, log);
            }
        }
        self.check_held(opened)
    }

    /// Checks that a node holds no value in an applied slot that was never chosen there. Returns
    /// the log, which was opened for this.
    fn check_applied(&mut self, rank: usize) -> Result<Option<Log<SimDisk>>, String> {
        let node = &self.nodes[rank];
        if node.is_lost() {
            return Ok(None);
        }
        let Some((log, recovered)) = node.reopened(false) else { return Ok(None) };
        // The slots that the node takes as applied: after a restart, and as it runs now. The
        // snapshot that it runs on may not be stored yet.
        let running = node.replica().map(|replica| {
            let status = replica.status(self.now);
            (status.storage.floor, status.applied)
        });
        let believed = [Some((recovered.floor, recovered.chosen)), running];
        for entry in &recovered.entries {
            let slot = entry.meta.slot();
            let is_in = |(floor, last): &(Slot, Slot)| slot > *floor && slot <= *last;
            if !believed.iter().flatten().any(is_in) || recovered.faulty.contains(&slot) {
                continue;
            }
            self.totals.claims += 1;
            let agreed = self.executed.meta(slot);
            if agreed.is_some_and(|agreed| *agreed != entry.meta) {
                return Err(format!(
                    "{} would tell {:?} as chosen where {agreed:?} was",
                    node.id, entry.meta
                ));
            }
        }
        Ok(Some(log))
    }

    /// Counts the shards if the leader says something new about them.
    pub(crate) fn watch_redundancy(&mut self) -> Result<(), String> {
        if self.now < self.watched.look_at {
            return Ok(());
        }
        self.watched.look_at = self.now + LOOK_INTERVAL;
        let said = self.said_redundancy().filter(|(_, _, survived)| *survived > 0);
        if said.is_none() || std::mem::replace(&mut self.watched.checked, said) == said {
            return Ok(());
        }
        self.check_held(BTreeMap::new())
    }

    fn said_redundancy(&self) -> Option<(Epoch, NodeSet, u32)> {
        let leader = self.leader()?;
        leader.redundancy().map(|redundancy| {
            (leader.configuration().rules.epoch, redundancy.counted, redundancy.survived)
        })
    }

    /// Checks that every live value survives the failures that the cluster tolerates beside its lost
    /// members, and those that the leader says it does. It is skipped after damage, which is recorded
    /// by slot and not by shard. Of the logs in `opened`, by rank, everything is durable; the others
    /// are opened here.
    pub(crate) fn check_held(
        &mut self,
        mut opened: BTreeMap<usize, Log<SimDisk>>,
    ) -> Result<(), String> {
        if !self.damaged.is_untouched() {
            return Ok(());
        }
        let latest = self.executed.configurations().last();
        let configuration = latest.unwrap_or_else(|| Configuration::first(&self.scenario.cluster));
        let live: Vec<ValueMeta> = self.executed.live();
        let nodes = self.nodes.iter_mut().enumerate();
        let members =
            nodes.filter(|(_, node)| configuration.is_member(node.id.0) && !node.is_lost());
        let mut held: BTreeMap<NodeId, Held> = members
            .map(|(rank, node)| (node.id, node.holds(&live, opened.remove(&rank))))
            .collect();
        let lost = configuration.ids().without(held.keys().map(|id| id.0).collect());
        let quorums = configuration.rules.quorums();
        let spare = self.nodes_to_spare().min(quorums.nodes - quorums.prepare);
        if let Some(spare) = spare.checked_sub(lost.count()) {
            self.check_survival(&live, &held, spare)?;
        }
        let said = self.said_redundancy().filter(|(epoch, ..)| *epoch == configuration.rules.epoch);
        let Some((_, counted, survived)) = said else { return Ok(()) };
        // A leader needs time to notice a loss, and faults may delay the last messages for long.
        let is_recent = self.now < Instant::ZERO + self.scenario.heal_at + NOTICED_WITHIN;
        let unnoticed = if is_recent { counted.intersection(lost).count() } else { 0 };
        if survived <= unnoticed {
            return Ok(());
        }
        held.retain(|id, _| counted.contains(id.0));
        self.check_survival(&live, &held, survived - unnoticed)
            .map_err(|what| format!("the leader says that {survived} may fail, but {what}"))
    }

    /// Checks that each of the `live` values keeps k shards without any `spare` of the holders.
    fn check_survival(
        &mut self,
        live: &[ValueMeta],
        held: &BTreeMap<NodeId, Held>,
        spare: u32,
    ) -> Result<(), String> {
        for meta in live.iter().filter(|meta| meta.payload_bytes > 0) {
            let shards = held.values().map(|held| match held.get(&meta.slot()) {
                Some((stored, shards)) if stored == meta => *shards,
                Some(_) | None => ShardSet::EMPTY,
            });
            let shards: Vec<ShardSet> = shards.collect();
            let fewest = fewest_without(&shards, spare as usize);
            self.totals.held += 1;
            if fewest < u32::from(meta.code.k()) {
                let ids = held.keys();
                return Err(format!(
                    "{} lives, and without some {spare} nodes {fewest} of its {} shards are left: \
                     {ids:?} hold {shards:?}",
                    meta.id, meta.code
                ));
            }
        }
        Ok(())
    }

    /// Checks that members which have applied the same slots are in the same state; called at the
    /// end of the run, when an entry may still be on its way to some.
    pub(super) fn check_states(&self) -> Result<(), String> {
        let Some(members) = self.final_members() else { return Ok(()) };
        let mut states = BTreeMap::new();
        for replica in members.iter().filter_map(|rank| self.nodes[*rank].replica()) {
            let (slot, snapshot) = (replica.state_digest().0, replica.state_snapshot());
            if *states.entry(slot).or_insert_with(|| snapshot.clone()) != snapshot {
                return Err(format!(
                    "{members:?} have applied {slot} and are not in the same state"
                ));
            }
        }
        Ok(())
    }
}

/// The number of distinct shards left when the worst `spare` nodes are missing.
fn fewest_without(shards: &[ShardSet], spare: usize) -> u32 {
    let count = shards.len();
    let sets =
        (0_u32..1 << count).filter(|missing| missing.count_ones() as usize == spare.min(count));
    let left = |missing: u32| {
        let there = (0..count).filter(|node| missing & (1 << node) == 0);
        there.fold(ShardSet::EMPTY, |all, node| all.union(shards[node])).count()
    };
    sets.map(left).min().unwrap_or(0)
}

impl SimNode {
    /// True if the node doubts no slot and holds a shard of every live value.
    pub(crate) fn is_whole(&mut self, live: &[ValueMeta]) -> bool {
        let is_sound = |own: &Replica| {
            own.doubted_slots() == Some(0) && own.storage_status().repairing.is_none()
        };
        if !self.replica().is_some_and(is_sound) {
            return false;
        }
        let held = self.holds(live, None);
        let is_held = |meta: &ValueMeta| {
            held.get(&meta.slot())
                .is_some_and(|(stored, shards)| stored == meta && !shards.is_empty())
        };
        live.iter().filter(|meta| meta.payload_bytes > 0).all(is_held)
    }

    /// The shards of these values that the node holds durably and intact.
    fn holds(&mut self, values: &[ValueMeta], durable: Option<Log<SimDisk>>) -> Held {
        let mut reopened = durable.or_else(|| self.reopened(true).map(|(log, _)| log));
        let mut held = Held::new();
        for meta in values {
            let slot = meta.slot();
            let stored = match &mut reopened {
                Some(log) => log.read(slot).ok().flatten(),
                None => self.read_in_memory(slot),
            };
            if let Some(stored) = stored {
                let shards = stored.shards.iter().map(|shard| shard.index).collect();
                held.insert(slot, (stored.meta, shards));
            }
        }
        held
    }
}

const LOOK_INTERVAL: Duration = Duration::from_millis(20);
const NOTICED_WITHIN: Duration = Duration::from_secs(5);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worst_nodes_are_the_ones_that_are_missing() {
        let one = |index| ShardSet::EMPTY.union([index].into_iter().collect());
        let single: Vec<ShardSet> = (0..5).map(one).collect();
        assert_eq!(fewest_without(&single, 0), 5);
        assert_eq!(fewest_without(&single, 2), 3);
        let copies = [ShardSet::first(3), ShardSet::first(3), ShardSet::EMPTY];
        assert_eq!(fewest_without(&copies, 1), 3);
        assert_eq!(fewest_without(&copies, 2), 0);
    }
}
