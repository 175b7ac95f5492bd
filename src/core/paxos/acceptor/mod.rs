//! The acceptor: promises and accepted shards, and what of them is known to be chosen.
//!
//! Memory holds only the slots above the last applied one, without the bytes of their shards, which
//! stay in the log. Invariants: no entry's ballot is above the promise; no entry is at or below
//! `applied`.

pub(super) mod barred;
pub(super) mod dispersed;
pub(super) mod doubts;
pub(super) mod effects;
pub(super) mod last_room;
pub(super) mod promising;

use super::message::{Ack, Message, ShardedValue};
use super::slot_window::{SlotWindow, capacity_kept};
use super::{Output, Paxos, Role};
use crate::config::{Configuration, EpochConfig, Epochs};
use crate::events::Level;
use crate::mutant::{Mutant, Rule, breaks, enforced};
use crate::storage::{DoubtBounds, Recovered, RecoveredEntry};
use crate::time::Instant;
use crate::types::{Ballot, Content, Record, Shard, ShardSet, Slot, ValueMeta};
use doubts::Doubts;
use effects::Effect;
use std::collections::VecDeque;

/// The acceptor's state. Other modules read it, and change it by its methods only.
#[derive(Debug)]
pub(super) struct Acceptor {
    pub(super) promised: Ballot,
    /// Accepted slots above `applied`.
    entries: SlotWindow<AcceptedSlot>,
    doubts: Doubts,
    pub(super) applied: Slot,
    /// Up to this slot the log may lack superseded values and hold values that were never chosen.
    /// All that the node knows of these slots is that they are chosen (rule 14).
    pub(super) floor: Slot,
    /// The last slot up to which all slots are known to be chosen, though perhaps not held here.
    pub(super) commit: Slot,
    /// The latest leader's ballot and commit. It covers what was accepted at that ballot (rule 10).
    pub(super) commit_mark: (Ballot, Slot),
    /// The epoch in force after `applied`, and the earlier ones (rule 11).
    pub(super) epochs: Epochs,
    /// Applied values that the replica has not taken yet.
    chosen: VecDeque<ValueMeta>,
}

#[derive(Clone, Debug)]
pub(super) struct AcceptedSlot {
    /// The ballot of acceptance.
    pub(super) ballot: Ballot,
    pub(super) meta: ValueMeta,
    /// Recorded shards, durable or on their way to disk.
    pub(super) held: ShardSet,
    pub(super) is_chosen: bool,
}

impl Acceptor {
    /// Starts from what the log recovered. `base` is applied already, and the last of `epochs` is
    /// in force after it. The entries above it, up to `recovered.chosen`, are handed out again as
    /// chosen. `accept_ahead_slots` bounds the slots to which a lost record can belong.
    pub(super) fn new(
        recovered: Recovered,
        accept_ahead_slots: u64,
        (base, epochs): (Slot, Epochs),
    ) -> Self {
        let Recovered { promised, floor, chosen, mut entries, .. } = recovered;
        // Memory peaks below, so the index and the settled entries are freed first.
        drop((recovered.index, recovered.settled));
        let promised = entries.iter().map(|entry| entry.ballot).fold(promised, Ballot::max);
        let settled = base.max(floor);
        entries.retain(|entry| entry.meta.slot() > settled);
        let faulty = recovered.faulty.into_iter().filter(|slot| *slot > settled).collect();
        let mut acceptor = Self {
            promised,
            entries: SlotWindow::default(),
            doubts: Doubts::new(faulty),
            applied: base,
            floor,
            commit: chosen.max(settled),
            commit_mark: (Ballot::ZERO, Slot::ZERO),
            epochs,
            chosen: VecDeque::with_capacity(entries.len()),
        };
        // The slot of a lost record is unknown, so the records above the chosen slots may be
        // incomplete (rule 13).
        if recovered.unknown_damage {
            let slots = entries.iter().map(|entry| entry.meta.slot());
            let (near, round) = (slots.fold(acceptor.commit, Slot::max), promised.round);
            let known = recovered.doubt.filter(|_| !breaks(Mutant::DoubtsAgain));
            let DoubtBounds { near, round } = known.unwrap_or(DoubtBounds { near, round });
            let until = Slot(near.0.saturating_add(1 + accept_ahead_slots));
            acceptor.doubts.lose_unknown(until, round);
        }
        acceptor.apply_known();
        for RecoveredEntry { ballot, meta, shards: held } in entries {
            let slot = meta.slot();
            // The record of a damaged slot cannot be trusted, so the slot is fetched from peers.
            let is_chosen = slot <= chosen && !acceptor.doubts.named().contains(&slot);
            acceptor.entries.insert(slot, AcceptedSlot { ballot, meta, held, is_chosen });
            // Chosen entries leave the window at once, or it would hold a copy of them all.
            acceptor.apply_known();
        }
        acceptor
    }

    /// The accepted slots above the last applied one.
    pub(super) fn entries(&self) -> &SlotWindow<AcceptedSlot> {
        &self.entries
    }

    /// The open slots in which this node may have lost what it accepted.
    pub(super) fn doubts(&self) -> &Doubts {
        &self.doubts
    }

    /// Notes that every slot up to `slot` is chosen, perhaps with values that are not held here.
    pub(super) fn hear_chosen(&mut self, slot: Slot) {
        self.commit = self.commit.max(slot);
    }

    /// Notes that every slot up to `commit` is chosen, as the leader of `ballot` says. This covers
    /// what was accepted at that ballot (rule 10).
    pub(super) fn learn_commit(&mut self, ballot: Ballot, commit: Slot) {
        if (ballot, commit) <= self.commit_mark {
            // An Accept may come after the commit that covers it: nothing else would apply it then.
            return self.apply_known();
        }
        // A node that is behind holds thousands of entries that earlier commits have covered.
        let after = if ballot == self.commit_mark.0 { self.commit_mark.1 } else { Slot::ZERO };
        for entry in self.entries.within(after.next(), commit) {
            entry.is_chosen |= enforced(Rule::CommitCoversItsBallot, entry.ballot == ballot);
        }
        self.commit_mark = (ballot, commit);
        self.hear_chosen(commit);
        self.apply_known();
    }

    /// Notes that the value accepted in `slot` is the chosen one.
    pub(super) fn learn_chosen(&mut self, slot: Slot) {
        if let Some(entry) = self.entries.get_mut(slot) {
            entry.is_chosen = true;
        }
        self.apply_known();
    }

    /// Accepts a chosen value that was gathered, with the shards `held`. No ballot can decide
    /// otherwise, so the promised one may stand here. Earlier shards of the value count too, unless
    /// they are in doubt (rules 2 and 13).
    pub(super) fn accept_gathered(&mut self, meta: ValueMeta, held: ShardSet, is_doubted: bool) {
        let slot = meta.slot();
        let is_same = |entry: &&AcceptedSlot| entry.meta.id == meta.id && !is_doubted;
        let before = self.entries.get(slot).filter(is_same).map(|entry| entry.held);
        let held = before.unwrap_or(ShardSet::EMPTY).union(held);
        let entry = AcceptedSlot { ballot: self.promised, meta, held, is_chosen: true };
        self.entries.insert(slot, entry);
        self.doubts.settle(slot);
        self.apply_known();
    }

    /// Applies the next slots as long as they are chosen and held.
    pub(super) fn apply_known(&mut self) {
        while let Some((slot, entry)) = self
            .entries
            .pop_first_if(|first, entry| first == self.applied.next() && entry.is_chosen)
        {
            self.applied = slot;
            self.doubts.handle_applied(&entry.meta);
            if entry.meta.content() == Content::Configuration
                && let Ok(next) = Configuration::decode_with(entry.meta.header.clone())
            {
                self.epochs.enter_with(slot, next);
            } else if entry.meta.payload_bytes > 0 {
                self.epochs.note(entry.meta.epoch, entry.meta.code);
            }
            self.chosen.push_back(entry.meta);
        }
        self.hear_chosen(self.applied);
        self.doubts.settle_up_to(self.applied);
    }

    /// The applied values that the replica has not taken yet.
    pub(super) fn next_chosen(&self) -> impl ExactSizeIterator<Item = &ValueMeta> {
        self.chosen.iter()
    }

    /// Takes out the next applied value, for the replica.
    pub(super) fn pop_chosen(&mut self) -> Option<ValueMeta> {
        let next = self.chosen.pop_front();
        self.chosen.shrink_to(capacity_kept(self.chosen.len(), self.chosen.capacity()));
        next
    }

    /// Policy, code and N in force after the last applied slot.
    pub(super) fn rules(&self) -> &EpochConfig {
        &self.epochs.current.rules
    }

    /// Notes that a record of `slot` cannot be read. Its shards must be recorded anew to count.
    pub(super) fn lose(&mut self, slot: Slot) {
        if slot > self.applied {
            self.doubts.lose(slot);
        }
        if let Some(entry) = self.entries.get_mut(slot) {
            entry.held = ShardSet::EMPTY;
        }
    }

    /// Notes that these shards of `slot` are damaged. They must be recorded anew to count.
    pub(super) fn lose_shards(&mut self, slot: Slot, damaged: ShardSet) {
        if let Some(entry) = self.entries.get_mut(slot) {
            entry.held = entry.held.without(damaged);
        }
    }

    /// True if the state is lost and only the promises are left. The node then does not know which
    /// epoch is in force behind the slots that it answered for, so it is silent in elections until
    /// it has caught up.
    pub(super) fn is_stateless(&self) -> bool {
        self.applied < self.floor
    }

    /// Notes that the log may forget the slots up to `floor`.
    pub(super) fn raise_floor(&mut self, floor: Slot) {
        self.floor = self.floor.max(floor);
    }

    /// Takes every slot up to `slot` as applied by an index snapshot. The log may hold values there
    /// that were never chosen.
    pub(super) fn install(&mut self, slot: Slot, epochs: Epochs) {
        assert!(slot > self.applied, "{slot} is applied ({})", self.applied);
        assert!(self.chosen.is_empty(), "applied values wait while a snapshot is taken in");
        while self.entries.pop_first_if(|first, _| first <= slot).is_some() {}
        self.applied = slot;
        self.floor = self.floor.max(slot);
        self.epochs = epochs;
        self.apply_known();
    }

    pub(super) fn check_invariants(&self) {
        for (slot, entry) in self.entries.iter() {
            assert_eq!(slot, entry.meta.slot(), "misfiled entry");
            assert!(slot > self.applied, "{slot} is applied ({})", self.applied);
            assert!(
                entry.ballot <= self.promised,
                "{slot} accepted at {} above the promise {}",
                entry.ballot,
                self.promised
            );
        }
        let (applied, commit) = (self.applied, self.commit);
        assert!(applied <= commit, "applied above the commit: {applied} > {commit}");
    }
}

/// True if a node that has applied up to `applied` accepts `slot`. It refuses slots further ahead.
pub(super) fn is_near(applied: Slot, slot: Slot, ahead_slots: u64) -> bool {
    enforced(Rule::AcceptsNearSlots, slot.0 <= applied.0.saturating_add(ahead_slots))
}

impl Paxos {
    /// Raises the promise. It is durable before a message speaks of it (rule 9).
    pub(super) fn promise(&mut self, ballot: Ballot) {
        assert!(ballot > self.acceptor.promised, "{ballot} <= {}", self.acceptor.promised);
        self.acceptor.promised = ballot;
        // An unfinished promise to a lower candidate would mix in what is accepted from now on.
        self.promising.cancel();
        self.effects.persist(Record::Promise { ballot });
    }

    pub(super) fn handle_accept(
        &mut self,
        now: Instant,
        from: u8,
        ballot: Ballot,
        commit: Slot,
        values: Vec<ShardedValue>,
    ) {
        if !self.follow(now, from, ballot) {
            return;
        }
        let mut is_stale = false;
        // A node without a place may have the address of a lost member, and get that one's shards.
        let has_place = self.view().has_place();
        for value in values.into_iter().filter(|_| has_place) {
            if !enforced(Rule::AcceptsOpenSlots, value.meta.slot() > self.acceptor.applied) {
                is_stale = true;
                continue;
            }
            self.catch_up.missed.note_usual(value.meta.payload_bytes);
            if let Some(ack) = self.accept(ballot, value) {
                self.catch_up.missed.note_accepted(now, ack.slot());
                self.effects.hold(Effect::Ack { to: from, ballot, ack });
            }
        }
        self.acceptor.learn_commit(ballot, commit);
        if is_stale {
            // An Accept for an applied slot is answered "chosen" (rule 10): `applied` says so.
            let applied = self.acceptor.applied;
            self.send(from, Message::Accepted { ballot, applied, acks: Vec::new() });
        }
    }

    /// Reports that a value of the leader at `ballot` is not accepted, and `why`.
    fn refuse(&mut self, ballot: Ballot, why: impl Fn() -> String) {
        self.trace(|| format!("refuse {}", why()));
        self.events.warn_sparingly("does not accept a value", Some(ballot.owner().0), why);
    }

    /// Records a value at the promised ballot. Returns the acknowledgement to hold, or `None` if
    /// the value is refused.
    pub(super) fn accept(&mut self, ballot: Ballot, value: ShardedValue) -> Option<Ack> {
        assert_eq!(ballot, self.acceptor.promised, "accepting at another ballot");
        let ShardedValue { meta, mut shards } = value;
        let slot = meta.slot();
        let applied = self.acceptor.applied;
        if !is_near(applied, slot, self.limits().accept_ahead_slots) {
            self.refuse(ballot, || format!("{slot}: too far above {applied}"));
            return None;
        }
        // This node has just made the shards of its own proposals and their digests. Only a list of
        // digests may come from an earlier leader.
        let is_own = ballot.owner() == self.node && meta.protection.shards.is_none();
        let unverified: &[Shard] = if is_own { &[] } else { &shards };
        if !is_sound(&meta, unverified) {
            self.refuse(ballot, || {
                format!("{}: header or shards that are not of its code", meta.id)
            });
            return None;
        }
        // Rule 11: the proposer did not know the earlier entry that ended this value's epoch. The
        // value must not replace what is proposed behind that entry.
        let of_slot = self.acceptor.entries.get(slot).map(|entry| entry.meta.epoch);
        let latest = self.acceptor.rules().epoch.max(of_slot.unwrap_or_default());
        if !enforced(Rule::OnlyLatestEpochCounts, meta.epoch >= latest) {
            self.refuse(ballot, || format!("{}: of an epoch that ended before it", meta.id));
            return None;
        }
        let acceptor = &mut self.acceptor;
        let is_chosen = (ballot, slot) <= acceptor.commit_mark && ballot == acceptor.commit_mark.0;
        let mut held = ShardSet::EMPTY;
        if let Some(entry) = acceptor.entries.get_mut(slot).filter(|e| e.meta.id == meta.id) {
            if !enforced(Rule::OneValuePerId, entry.meta == meta) {
                // The same id with other content means that an id was used twice (rule 9).
                self.refuse(ballot, || format!("{}: another value of the same id", meta.id));
                return None;
            }
            let is_less = !shards.iter().all(|shard| entry.held.contains(shard.index));
            held = if is_less && breaks(Mutant::ReplacesShards) {
                ShardSet::EMPTY
            } else {
                entry.held
            };
            shards.retain(|shard| !held.contains(shard.index));
            if entry.ballot == ballot && shards.is_empty() {
                return Some(Ack { id: meta.id, held });
            }
        }
        let bytes: usize = shards.iter().map(|shard| shard.bytes.len()).sum();
        if meta.payload_bytes > 0 {
            if ballot.owner() != self.node && !self.last_room.admits(ballot, meta.id, bytes as u64)
            {
                self.refuse(ballot, || format!("{slot}: the disk is full"));
                return None;
            }
            self.last_payload = self.last_payload.max(slot);
        }
        // Rule 2: the node keeps its earlier shards beside the new ones.
        for shard in &shards {
            held.insert(shard.index);
        }
        let id = meta.id;
        // With k shards recorded since the damage the slot is sound again (rule 13).
        if held.count() >= u32::from(meta.code.k()) {
            acceptor.doubts.settle(slot);
        }
        let entry = AcceptedSlot { ballot, meta: meta.clone(), held, is_chosen };
        acceptor.entries.insert(slot, entry);
        self.effects.persist(Record::Accept { ballot, meta, shards });
        Some(Ack { id, held })
    }

    /// Follows the sender of a leader's message, or tells it that a higher ballot is promised. True
    /// if it is followed.
    pub(super) fn follow(&mut self, now: Instant, from: u8, ballot: Ballot) -> bool {
        if ballot < self.acceptor.promised {
            let promised = self.acceptor.promised;
            self.send(from, Message::Nack { promised });
            return false;
        }
        if ballot.owner().0 != from || from == self.own {
            self.trace(|| format!("refuse {ballot} from n{from}: not its owner"));
            return false;
        }
        if ballot > self.acceptor.promised {
            self.promise(ballot);
        }
        if !matches!(self.role, Role::Follower) {
            self.step_down(now, "another node is the leader");
        }
        if self.leader.replace(ballot) != Some(ballot) {
            self.events.push(Level::Info, format!("follows n{from}, which leads at {ballot}"));
        }
        self.elections.hear_leader(now);
        self.reset_election(now);
        true
    }

    /// Releases the effects whose records are durable. Each leader's acknowledgements share
    /// messages.
    pub(super) fn release_durable(&mut self, now: Instant) {
        let mut acks: Vec<(u8, Ballot, Vec<Ack>)> = Vec::new();
        while let Some(effect) = self.effects.pop_durable() {
            match effect {
                Effect::Ack { to, ballot, ack } => match acks.last_mut() {
                    Some((t, b, list)) if *t == to && *b == ballot && list.len() < ACKS_MAX => {
                        list.push(ack);
                    }
                    Some(_) | None => acks.push((to, ballot, vec![ack])),
                },
                Effect::Prepare { ballot } => self.start_prepare(now, ballot),
                Effect::Promise { to, ballot, attempt } => {
                    self.start_promise(now, to, ballot, attempt);
                }
                Effect::Repaired => self.finish_repair(),
                Effect::Indexed { slot } => {
                    self.effects.handle_indexed(slot);
                    self.stored_index = self.stored_index.max(slot);
                }
            }
        }
        let applied = self.acceptor.applied;
        for (to, ballot, acks) in acks {
            if to == self.own {
                self.handle_accepted(now, to, ballot, Slot::ZERO, &acks);
            } else {
                self.send(to, Message::Accepted { ballot, applied, acks });
            }
        }
    }

    pub(super) fn trace(&mut self, line: impl FnOnce() -> String) {
        if self.is_traced {
            self.outputs.push_back(Output::Trace(line()));
        }
    }
}

/// The configuration in a value, if it holds one.
pub(super) fn configuration(meta: &ValueMeta) -> Option<Configuration> {
    match meta.content() {
        Content::Configuration => Configuration::decode(meta.header.clone()).ok(),
        Content::NoOp | Content::Command => None,
    }
}

/// True if the shards' indexes, lengths and digests match, and a configuration can be decoded.
pub(super) fn is_sound(meta: &ValueMeta, shards: &[Shard]) -> bool {
    if meta.content() == Content::Configuration && configuration(meta).is_none() {
        return false;
    }
    let shard_bytes = meta.code.shard_bytes(meta.payload_bytes as usize);
    let mut seen = ShardSet::EMPTY;
    shards.iter().all(|shard| {
        let is_new = !seen.contains(shard.index);
        seen.insert(shard.index);
        is_new
            && shard.index < meta.code.n()
            && shard.bytes.len() == shard_bytes
            && meta.is_intact(shard)
    })
}

/// The most acknowledgements in one message. So many fit the shortest limit on messages that a
/// cluster file may set (rule 15).
const ACKS_MAX: usize = 128;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{EpochConfig, Policy};
    use crate::types::{Bytes, Code, Digest, Epoch, Protection, ValueId};

    /// The doubts of a node that lost records of rounds up to 3, near slot 5. It holds these
    /// proposals, given as (round of origin, header), and knows that the slots up to `chosen` are
    /// chosen.
    fn doubts(proposals: &[(u64, &'static str)], chosen: u64) -> Doubts {
        let code = Code::new(1, 2).expect("a code");
        let entry = |(slot, (round, header)): (u64, &(u64, &'static str))| {
            let id = ValueId { origin: Ballot { round: *round, node: 0 }, slot: Slot(slot) };
            let meta = ValueMeta {
                id,
                epoch: Epoch(0),
                code,
                payload_bytes: 0,
                digest: Digest(0),
                protection: Protection::default(),
                header: Bytes::from_static(header.as_bytes()),
            };
            RecoveredEntry { ballot: Ballot { round: 9, node: 0 }, meta, shards: ShardSet::one(0) }
        };
        let recovered = Recovered {
            chosen: Slot(chosen),
            entries: (1..).zip(proposals).map(entry).collect(),
            unknown_damage: true,
            doubt: Some(DoubtBounds { near: Slot(5), round: 3 }),
            ..Recovered::default()
        };
        let policy = Policy::Replicate;
        let rules = EpochConfig { epoch: Epoch(0), nodes: 3, policy, code, hybrid_bytes: 0 };
        let epochs = Epochs::new(Configuration::of_ranks(rules));
        Acceptor::new(recovered, 4, (Slot::ZERO, epochs)).doubts
    }

    #[test]
    fn lost_records_are_in_doubt_until_nothing_depends_on_them() {
        const COMMAND: &str = "\u{1}command";
        // Values that a later ballot recovered, its no-ops, and values that are not chosen yet say
        // nothing about the slots behind them.
        let early = [(2, COMMAND), (3, COMMAND), (4, ""), (4, COMMAND)];
        assert!(!doubts(&early, 3).is_empty());
        assert!(doubts(&early, 4).is_empty(), "a later leader's new command ends the doubt");
        // Without such a command, the doubt lasts for all slots that may have been accepted.
        let old = [(3, COMMAND); 10];
        assert!(!doubts(&old, 9).is_empty());
        assert!(doubts(&old, 10).is_empty());
    }
}
