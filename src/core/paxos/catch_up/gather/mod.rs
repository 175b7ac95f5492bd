//! Gathering: collects k shards of a chosen value from nodes that have applied it.
//!
//! One mechanism serves three needs: a node that missed slots gets its own shard, decoded and coded
//! anew; a new leader gets the slots that others have applied; a read gets a value that is not at
//! hand. Only applied slots are served, so everything gathered is chosen. Digests verify each
//! shard, and the payload after decoding.

mod asking;
mod table;

pub(in crate::paxos) use table::{GatherLoad, Gathers, VALUES_MIN};

use super::hedging::HedgeTimer;
use crate::config::InFlightLimit;
use crate::mutant::{Rule, enforced};
use crate::paxos::acceptor::{AcceptedSlot, is_sound};
use crate::paxos::assignment::{due, wanted};
use crate::paxos::message::ShardedValue;
use crate::paxos::{MemberStanding, Paxos, ReadPurpose};
use crate::storage::StoredValue;
use crate::time::Instant;
use crate::types::{Bytes, Epoch, NodeSet, Record, Shape, Shard, ShardSet, Slot, ValueMeta};
use std::collections::BTreeMap;

#[derive(Debug)]
pub(in crate::paxos) struct Gather {
    /// True if a read waits for the payload.
    pub(super) wants_payload: bool,
    /// Set if the value is applied and this node lacks shards of it.
    repair: Option<Repair>,
    /// The length of the payload, as far as the read or repair knows it.
    payload_bytes: usize,
    began: Instant,
    meta: Option<ValueMeta>,
    shards: BTreeMap<u8, Shard>,
    /// The peers that were asked.
    asked: NodeSet,
    /// The peers among them that have answered anything.
    answered: NodeSet,
    /// The peers that sent shards and may hold more, and whether they were asked for those.
    givers: NodeSet,
    has_asked_givers: bool,
    /// False as long as every giver is a member that has shown one shard to be all that it holds.
    may_have_surplus: bool,
    pub(super) hedge: HedgeTimer,
    try_again_at: Instant,
    /// The number of repeated requests. Each one waits longer, to spare a slow link.
    tries: u32,
    /// True until the own log has answered. Shards of peers count only from then on.
    is_local: bool,
    /// True as long as a read waits for all data shards, although the own shard would stand in for one.
    shuns_parity: bool,
}

/// The shards of an applied value that are recorded anew, beside this node's share.
#[derive(Clone, Copy, Debug)]
struct Repair {
    damaged: ShardSet,
    /// True if the record is damaged: it may have answered for k shards.
    is_unknown: bool,
}

/// The result of a gather for a read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gathered {
    /// The slot whose value was gathered.
    pub slot: Slot,
    /// The payload of that value.
    pub payload: Bytes,
}

impl Paxos {
    /// Starts to gather the payload of an applied slot, which [`Self::poll_gathered`] returns.
    /// False if too many gathers are under way; the caller then asks again later.
    pub(crate) fn gather_sized(&mut self, now: Instant, slot: Slot, payload_bytes: usize) -> bool {
        assert!(slot <= self.acceptor.applied, "{slot} is not applied");
        if !self.gathers.has_room(slot, false, self.limits()) {
            return false;
        }
        let gather = self.gathers.remove(slot).unwrap_or_else(|| {
            self.read(slot, ReadPurpose::Gather);
            Gather { is_local: true, shuns_parity: self.can_shun_parity(slot), ..Gather::new(now) }
        });
        self.gathers.insert(slot, Gather { wants_payload: true, payload_bytes, ..gather });
        true
    }

    /// The bytes that may be gathered for reads at once.
    pub(crate) const fn read_limit(&self) -> &InFlightLimit {
        &self.gathers.read_limit
    }

    /// Ends the gather of `slot` for a read that has given up.
    pub fn cancel_gather(&mut self, slot: Slot) {
        if slot <= self.acceptor.applied
            && let Some(gather) = self.gathers.remove(slot).filter(|g| g.repair.is_some())
        {
            self.gathers.insert(slot, Gather { wants_payload: false, ..gather });
        }
    }

    /// True if `stored`, as read from the own log, holds this node's share and no damage.
    pub fn is_whole(&self, stored: &StoredValue) -> bool {
        let held: ShardSet = stored.shards.iter().map(|shard| shard.index).collect();
        stored.damaged.is_empty()
            && self.share(stored.meta.shape()).is_some_and(|share| held.contains_all(share))
    }

    /// Gathers an applied value anew and records the shards that this node lacks, given what its
    /// log holds. `is_unknown` means that a lost record may have answered for k shards.
    /// [`Self::poll_repaired_shape`] reports the end. False if too many gathers are under way, or
    /// this node does not know its place yet.
    pub(crate) fn repair_sized(
        &mut self,
        now: Instant,
        (slot, payload_bytes): (Slot, usize),
        stored: Option<StoredValue>,
        is_unknown: bool,
    ) -> bool {
        assert!(slot <= self.acceptor.applied, "{slot} is not applied");
        let window = self.catching_up.repair_window.values() + self.catching_up.stuck_repairs;
        if self.home(Epoch(0)).is_none()
            || !self.gathers.has_room(slot, true, self.limits())
            || self.gathers.get(slot).is_none() && self.gathers.repair_count() >= window
        {
            return false;
        }
        let damaged = stored.as_ref().map_or(ShardSet::EMPTY, |stored| stored.damaged);
        let repair = Some(Repair { damaged, is_unknown });
        let is_new = self.gathers.get(slot).is_none();
        let gather = self.gathers.remove(slot).unwrap_or_else(|| Gather::new(now));
        self.gathers.insert(slot, Gather { repair, payload_bytes, ..gather });
        if is_new {
            self.continue_gather(now, slot, stored);
        }
        true
    }

    /// Returns the next slot whose shards were recorded anew, with the shape of its value.
    pub(crate) fn poll_repaired_shape(&mut self) -> Option<(Slot, Shape)> {
        self.repaired.pop_front()
    }

    /// Ends the repair of `slot`, whose value is superseded.
    pub fn cancel_repair(&mut self, slot: Slot) {
        if let Some(gather) = self.gathers.remove(slot).filter(|gather| gather.wants_payload) {
            self.gathers.insert(slot, Gather { repair: None, ..gather });
        }
    }

    /// Returns the next payload that was gathered for a read.
    pub fn poll_gathered(&mut self) -> Option<Gathered> {
        self.gathered.pop_front()
    }

    /// Handles the log's answer for a slot that is gathered.
    pub(in crate::paxos) fn continue_gather(
        &mut self,
        now: Instant,
        slot: Slot,
        stored: Option<StoredValue>,
    ) {
        let Some(gather) = self.gathers.get_mut(slot) else { return };
        gather.is_local = false;
        if let Some(stored) = stored {
            gather.shuns_parity &= stored.shards.len() == 1;
            gather.meta = Some(stored.meta);
            gather.may_have_surplus |= stored.shards.len() > 1;
            gather.shards = stored.shards.into_iter().map(|s| (s.index, s)).collect();
        }
        let expected_count = gather.unanswered().count() as usize;
        if !self.try_finish(now, slot) {
            self.ask_beside(now, slot, false, expected_count);
        }
    }

    /// Ends the gathers that have all shards and waited for a configuration to be applied.
    pub(super) fn finish_complete(&mut self, now: Instant) {
        if self.home(Epoch(0)).is_none() {
            return;
        }
        let rules = self.acceptor.rules();
        let is_known =
            |gather: &Gather| gather.meta.as_ref().is_some_and(|meta| meta.epoch <= rules.epoch);
        let complete = self.gathers.iter().filter(|(_, g)| !g.is_local && g.has_all());
        let complete = complete.filter(|(_, gather)| is_known(gather));
        let complete: Vec<Slot> = complete.map(|(slot, _)| slot).collect();
        for slot in complete {
            self.try_finish(now, slot);
        }
    }

    /// Fetches chosen slots that are not applied here for a while, and repeats overdue requests.
    pub(in crate::paxos) fn tick_gather(&mut self, now: Instant) {
        if now < self.catching_up.at {
            return;
        }
        let applied = self.acceptor.applied;
        let is_behind = self.acceptor.commit > applied;
        let has_place = self.home(Epoch(0)).is_some();
        let is_idle = self.gathers.is_empty() && !self.is_restoring();
        if self.catching_up.is_new && !is_behind && has_place && is_idle {
            return;
        }
        self.catching_up.at = now + self.settings.timeouts.fetch;
        let is_stuck = self.catching_up.is_new || applied == self.catching_up.applied_at_tick;
        if is_behind && is_stuck {
            self.catching_up.begin(self.missed_until());
        }
        self.catching_up.is_new &= !is_behind;
        self.catching_up.applied_at_tick = applied;
        self.gathers.end_missed(applied);
        self.tick_restore(now);
        // The members that this node knows may have been replaced. The new ones can help it.
        let is_in_vain = self.standing() != MemberStanding::Unknown
            && self.gathers.iter().any(|(_, gather)| gather.tries > 1);
        if self.home(Epoch(0)).is_none() || is_in_vain {
            self.probe();
        }
        let period = self.fetch_period();
        self.catching_up.missed_window.advance(now, period);
        self.catching_up.repair_window.advance(now, period);
        self.ask_again(now);
        let stuck = self.gathers.iter().filter(|(_, g)| g.repair.is_some() && g.tries > 0);
        self.catching_up.stuck_repairs = stuck.count();
        self.catch_up(now);
    }

    /// Repeats overdue requests.
    fn ask_again(&mut self, now: Instant) {
        let overdue: Vec<Slot> = self
            .gathers
            .iter()
            .filter(|(_, gather)| !gather.is_local && gather.try_again_at <= now)
            .filter(|(_, gather)| !gather.has_all() && !self.is_queued_at_peers(now, gather))
            .map(|(slot, _)| slot)
            .collect();
        let mut missed_count = 0;
        for slot in overdue {
            let Some(gather) = self.gathers.get(slot) else { continue };
            if !gather.is_for_applied() {
                missed_count += 1;
                if missed_count > self.missed_max() {
                    // The values are longer than was expected. This one is gathered in its turn.
                    self.gathers.remove(slot);
                    continue;
                }
            }
            let (tries, answered) = (gather.tries, gather.answered);
            let is_read = gather.wants_payload;
            let queued = if is_read { NodeSet::EMPTY } else { self.queued_at(now, gather) };
            let late = gather.unanswered().without(queued);
            self.silent = self.silent.union(late);
            // A peer that still reports has lost the request, and may be asked again (rule 29).
            if let Some(gather) = self.gathers.get_mut(slot).filter(|_| !is_read) {
                gather.asked = gather.asked.without(late.intersection(self.reports.recent(now)));
            }
            self.late_request_count += match queued.count() {
                0 => self.ask(now, slot, true),
                count => self.ask_beside(now, slot, false, count as usize),
            };
            if tries >= TRIES_MAX && !self.is_receiving() {
                self.restore_in_place_of(now, slot, answered);
            }
        }
    }

    pub(in crate::paxos) fn handle_shards(
        &mut self,
        now: Instant,
        from: u8,
        (applied, floor): (Slot, Slot),
        missing: &[Slot],
        entries: Vec<ShardedValue>,
    ) {
        // This node is behind a peer that has applied more than it knew to be chosen.
        self.acceptor.hear_chosen(applied);
        self.silent.remove(from);
        let sent = entries.iter().map(|value| (value.meta.slot(), true));
        let told = sent.chain(missing.iter().map(|slot| (*slot, false)));
        let least = self.least_hedge_delay();
        for (slot, has_shards) in told {
            if let Some(gather) = self.gathers.get_mut(slot) {
                gather.answered.insert(from);
                if has_shards {
                    // The answer of a near peer says nothing of those that are far away.
                    let far =
                        gather.unanswered().iter().map(|peer| self.links.distance(peer)).max();
                    gather.hedge.note_answered(now, least + far.unwrap_or_default());
                    self.last_answers.insert(from, gather.hedge.answer(now));
                }
            }
        }
        for value in entries {
            self.take_shards(now, from, value);
        }
        let next = self.acceptor.applied.next();
        if floor >= next && missing.contains(&next) {
            // A peer that has lost its state may have a floor that it has not reached again.
            self.start_restore(now, from, floor.min(applied).max(next));
        }
        for slot in missing {
            let Some(gather) = self.gathers.get(*slot) else { continue };
            if gather.wants_payload {
                self.ask(now, *slot, false);
            } else {
                // No client waits, so the shards that other peers still owe are not asked for twice.
                let owed = gather.unanswered().without(self.silent).count();
                self.ask_beside(now, *slot, false, owed as usize);
            }
        }
        self.catch_up(now);
    }

    fn take_shards(&mut self, now: Instant, from: u8, value: ShardedValue) {
        let slot = value.meta.slot();
        let is_member = self.newest_configuration().is_member(from);
        let Some(gather) = self.gathers.get_mut(slot) else { return };
        if gather.is_local {
            return;
        }
        if let Some(known) = &gather.meta {
            // Both nodes have applied the slot, so two different values mean that agreement is
            // broken.
            assert_eq!(known.id, value.meta.id, "two values chosen for {slot}");
        }
        // For an applied value the own log's record takes precedence over what a peer says.
        let known = gather.meta.as_ref().filter(|_| slot <= self.acceptor.applied);
        if !is_sound(known.unwrap_or(&value.meta), &value.shards) {
            self.trace(|| format!("{slot} from n{from}: damaged shards"));
            let details = || format!("{slot} from n{from}");
            self.events.warn_sparingly("has received damaged shards", Some(from), details);
            self.ask(now, slot, false);
            return;
        }
        if gather.meta.is_none() && !gather.is_for_applied() {
            self.catching_up.note_usual(value.meta.payload_bytes);
            self.catching_up.note_length(value.meta.payload_bytes as usize, &self.config.limits);
        }
        gather.givers.insert(from);
        gather.may_have_surplus |= value.shards.len() > 1 || !is_member;
        gather.meta.get_or_insert(value.meta);
        // Two nodes may hold the same shard of a value that is older than one node's membership.
        let known_count = gather.shards.len();
        for shard in value.shards {
            gather.shards.insert(shard.index, shard);
        }
        let is_empty_handed = gather.shards.len() == known_count;
        let still_asked = gather.unanswered().without(self.silent);
        let is_in_vain = is_empty_handed || still_asked.is_empty();
        if !self.try_finish(now, slot) && is_in_vain {
            self.ask(now, slot, false);
        }
    }

    /// Ends the gather of `slot` if that is possible now. True if it has ended.
    fn try_finish(&mut self, now: Instant, slot: Slot) -> bool {
        let Some(gather) = self.gathers.get(slot) else { return true };
        let Some(meta) = gather.meta.clone() else { return false };
        if self.is_overtaken(meta.id) {
            // A later ballot has chosen this value. The slot is applied soon, and what this leader
            // proposed there would then count as chosen (rule 10).
            self.step_down(now, "another ballot has chosen");
        }
        let Some(gather) = self.gathers.get(slot) else { return true };
        let is_held = self
            .acceptor
            .entries()
            .get(slot)
            .filter(|entry| enforced(Rule::ShardsOfChosenId, entry.meta.id == meta.id))
            .is_some_and(|entry| !self.acceptor.doubts().is_faulty(slot) && self.holds_own(entry));
        let (wants_payload, repair) = (gather.wants_payload, gather.repair);
        // The home of the own shard is known when every earlier configuration is applied; a
        // newcomer must also know its place.
        let is_ahead = slot > self.acceptor.applied && meta.epoch > self.acceptor.rules().epoch;
        if !is_held && (is_ahead || self.home(meta.epoch).is_none()) {
            return false;
        }
        if is_held && !wants_payload && repair.is_none() {
            self.gathers.remove(slot);
            self.catching_up.missed_window.note_value(now, self.fetch_period());
            self.acceptor.learn_chosen(slot);
            self.advance_commit();
            return true;
        }
        if !gather.has_all() {
            return false;
        }
        let shards: Vec<Shard> = gather.shards.values().cloned().collect();
        let payload = if meta.payload_bytes == 0 {
            Some(Bytes::new()).filter(|payload| meta.is_payload(payload))
        } else {
            self.coders.decode(&meta, &shards)
        };
        let Some(payload) = payload else {
            // The shards match their own digests, but the payload does not match the value's. All
            // shards are dropped, and every peer is asked again.
            if let Some(gather) = self.gathers.get_mut(slot) {
                gather.shards.clear();
                gather.asked = NodeSet::EMPTY;
            }
            self.trace(|| format!("{slot}: decoded bytes do not match the value's digest"));
            self.events.warn_sparingly("has decoded a damaged value", None, || slot.to_string());
            return false;
        };
        let stands_in = gather.may_have_surplus && self.may_stand_in(slot);
        let is_rebuilt = meta.code.k() > 1 && !gather.givers.is_empty();
        // Answers to an earlier gather of the slot may end this one in less than a round trip.
        if let (began, Some((round_trip, giver))) =
            (gather.began, self.links.farthest(gather.givers))
            && wants_payload
            && self.has_far_member()
            && now.since(began) >= round_trip
        {
            self.gathers.read_limit.note_round_trip(giver.into(), round_trip);
            self.gathers.read_limit.note_ended(now, giver.into(), began, payload.len());
        }
        self.gathers.remove(slot);
        self.rebuilt_count += u64::from(is_rebuilt);
        if !wants_payload && meta.payload_bytes > 0 {
            self.catching_up.k = Some(meta.code.k());
        }
        if slot > self.acceptor.applied {
            self.catching_up.missed_window.note_value(now, self.fetch_period());
            self.keep(meta, &payload, stands_in);
        } else if let Some(repair) = repair {
            self.catching_up.repair_window.note_value(now, self.fetch_period());
            self.record_again(meta, &payload, repair, stands_in);
        }
        if wants_payload {
            self.gathered.push_back(Gathered { slot, payload });
        }
        true
    }

    /// Stores the own shard of a chosen value that was missed. After damage it stores k shards: the
    /// damaged record may have answered for as many, and a promise must not say less (rule 13).
    /// So does a newcomer that `stands_in` for other members (rule M4).
    fn keep(&mut self, meta: ValueMeta, payload: &Bytes, stands_in: bool) {
        let is_faulty = self.acceptor.doubts().is_faulty(meta.slot());
        let is_doubted = !enforced(Rule::HomeShardNeedsSoundSlot, !is_faulty);
        let c = if is_doubted || stands_in { meta.code.k() } else { 1 };
        let Some(home) = self.home(meta.epoch) else { return };
        let held = due(meta.code, home, c, ShardSet::EMPTY);
        let shards = self.coders.encode_some(&meta, payload, held);
        let ballot = self.acceptor.promised;
        self.acceptor.accept_gathered(meta.clone(), held, is_doubted);
        self.effects.persist(Record::Accept { ballot, meta, shards });
        self.advance_commit();
    }

    /// Records shards of an applied value that this node should hold. No promise speaks of the slot
    /// any more, and the promised ballot lets this record replace any other one in the log.
    fn record_again(&mut self, meta: ValueMeta, payload: &Bytes, repair: Repair, stands_in: bool) {
        let (slot, ballot) = (meta.slot(), self.acceptor.promised);
        let c = if repair.is_unknown || stands_in { meta.code.k() } else { 1 };
        let Some(home) = self.home(meta.epoch) else { return };
        let share = self.share(meta.shape()).unwrap_or_default();
        let held = wanted(meta.code, home, c).union(share).union(repair.damaged);
        let shards = self.coders.encode_some(&meta, payload, held);
        // Together the shards may be too long for one record. The log unites the records of a
        // value.
        for part in shards.chunks(meta.code.k().into()) {
            let (meta, shards) = (meta.clone(), part.to_vec());
            self.effects.persist(Record::Accept { ballot, meta, shards });
        }
        self.repaired.push_back((slot, meta.shape()));
    }

    /// True if the node holds its home shard of the value, or does not know its place yet. An
    /// accepted shard may have been found damaged since.
    fn holds_own(&self, entry: &AcceptedSlot) -> bool {
        let is_ahead = entry.meta.epoch > self.acceptor.rules().epoch;
        let home = self.home(entry.meta.epoch).filter(|_| !is_ahead);
        home.is_none_or(|home| entry.held.contains_all(wanted(entry.meta.code, home, 1)))
    }
}

impl Gather {
    /// True if a read or a repair waits for this gather, whose slot is applied.
    pub(super) const fn is_for_applied(&self) -> bool {
        self.wants_payload || self.repair.is_some()
    }

    /// The peers that were asked and have not answered.
    pub(super) fn unanswered(&self) -> NodeSet {
        self.asked.without(self.answered)
    }

    /// The time at which silent peers are given up; `None` if the gather waits for none.
    pub(super) fn gives_up_at(&self) -> Option<Instant> {
        let is_waiting = !self.is_local && !self.unanswered().is_empty() && !self.has_all();
        self.hedge.until.filter(|_| is_waiting)
    }

    /// True if all shards are here. The gather then waits for this node's place or a configuration.
    fn has_all(&self) -> bool {
        self.meta.as_ref().is_some_and(|meta| {
            meta.payload_bytes == 0 || self.usable_count() >= usize::from(meta.code.k())
        })
    }

    fn usable_count(&self) -> usize {
        let end = self.meta.as_ref().filter(|_| self.shuns_parity).map(|meta| meta.code.k());
        end.map_or(self.shards.len(), |k| self.shards.range(..k).count())
    }

    pub(super) fn new(now: Instant) -> Self {
        Self {
            wants_payload: false,
            repair: None,
            payload_bytes: 0,
            began: now,
            meta: None,
            shards: BTreeMap::new(),
            asked: NodeSet::EMPTY,
            answered: NodeSet::EMPTY,
            givers: NodeSet::EMPTY,
            has_asked_givers: false,
            may_have_surplus: false,
            hedge: HedgeTimer::new(now),
            try_again_at: now,
            tries: 0,
            is_local: false,
            shuns_parity: false,
        }
    }
}

/// The number of requests in vain after which an index snapshot takes the place of a value.
const TRIES_MAX: u32 = 3;
