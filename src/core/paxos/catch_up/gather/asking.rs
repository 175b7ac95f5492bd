//! Which peers a gather asks for shards, and for how many.

use super::Gather;
use crate::paxos::catch_up::serving::WANTS_PER_MESSAGE;
use crate::paxos::{Message, Paxos, Role, Want};
use crate::time::Instant;
use crate::types::{NodeSet, Shape, Slot};

impl Paxos {
    /// Asks peers for the missing shards of `slot`. As many new peers as shards are missing are
    /// asked for one shard each; if fewer are left, they are asked for all that they hold. If none
    /// is left, those that sent shards are asked again, once. `is_repeated` means that the resend
    /// time has passed; in the end all peers are asked for all that they hold. Returns how many
    /// peers were asked.
    pub(in crate::paxos) fn ask(&mut self, now: Instant, slot: Slot, is_repeated: bool) -> u64 {
        let shunned = self
            .gathers
            .get_mut(slot)
            .is_some_and(|gather| std::mem::take(&mut gather.shuns_parity));
        if shunned && self.try_finish(now, slot) {
            return 0;
        }
        self.ask_beside(now, slot, is_repeated, 0)
    }

    /// Asks peers for the shards of a read before the own log answers, so that all disks work at
    /// once. That log has `held_bytes` of the payload.
    pub(crate) fn ask_ahead(
        &mut self,
        now: Instant,
        slot: Slot,
        payload_bytes: usize,
        held_bytes: usize,
    ) {
        let is_new = |gather: &Gather| gather.is_local && gather.asked.is_empty();
        if held_bytes < payload_bytes && self.gathers.get(slot).is_some_and(is_new) {
            let shard_bytes = self.likely_shape(slot).1.shard_bytes(payload_bytes);
            let shunned = self.gathers.get(slot).is_some_and(|gather| gather.shuns_parity);
            let held = (held_bytes / shard_bytes).saturating_sub(shunned.into());
            self.ask_beside(now, slot, false, held);
        }
    }

    /// As [`Self::ask`], while `expected_count` shards are on their way. If these suffice, nobody
    /// is asked.
    pub(super) fn ask_beside(
        &mut self,
        now: Instant,
        slot: Slot,
        is_repeated: bool,
        expected_count: usize,
    ) -> u64 {
        let contacts = self.contacts();
        let held = self.acceptor.entries().get(slot).filter(|entry| self.holds_own(entry));
        let held = held.map(|e| e.meta.id).filter(|_| !self.acceptor.doubts().is_faulty(slot));
        let (dead, data_holders) = (self.dead(), self.data_holders(slot));
        let (is_leader_busy, may_stand_in) = (self.is_leader_busy(), self.may_stand_in(slot));
        let (likely_k, period) = (self.likely_shape(slot).1.k(), self.fetch_period());
        let Some(gather) = self.gathers.get_mut(slot) else { return 0 };
        let like_last = self.catching_up.k.filter(|_| !gather.wants_payload);
        let k = gather.meta.as_ref().map(|meta| meta.code.k()).or(like_last);
        let needed = usize::from(k.unwrap_or(likely_k));
        let lacking = needed.saturating_sub(gather.usable_count()).max(1);
        let mut missing = lacking.saturating_sub(expected_count);
        if missing == 0 {
            return 0;
        }
        gather.tries = (gather.tries + u32::from(is_repeated)).min(DOUBLINGS_MAX);
        let is_nobody_left = contacts.without(gather.asked).is_empty();
        let is_everybody = is_repeated && (gather.tries > 1 || is_nobody_left);
        if is_everybody {
            (gather.asked, gather.answered) = (NodeSet::EMPTY, NodeSet::EMPTY);
            missing = usize::MAX;
        }
        let wait = if gather.wants_payload { self.settings.timeouts.fetch } else { period };
        gather.try_again_at = now + wait * (1 << gather.tries);
        // The leader comes first, because it has applied most; then the ids after the own one,
        // which spreads load. Silent peers come last, or each value would wait for them again.
        let leader = self.leader.map(|ballot| ballot.owner().0).filter(|id| contacts.contains(*id));
        let (before, after): (Vec<u8>, Vec<u8>) = contacts.iter().partition(|id| *id < self.own);
        let others = after.into_iter().chain(before).filter(|id| Some(*id) != leader);
        let mut order: Vec<u8> = leader.into_iter().chain(others).collect();
        if gather.wants_payload && needed > 1 {
            // Data shards need no decoding. Their holders take turns if not all are needed.
            order.sort_by_key(|id| !data_holders.contains(*id));
            let count = data_holders.count();
            let rotation = usize::try_from(slot.0 % u64::from(count.max(1))).unwrap_or(0);
            order[..count as usize].rotate_left(rotation);
            // Decoding takes less time than a longer way.
            order.sort_by_key(|id| self.links.distance(*id));
        }
        // A repair asks the leader last, because clients depend on the leader. So does catching up
        // under load: a full link of the leader would bring old values no faster than new ones.
        let can_wait = gather.repair.is_some() || is_leader_busy && !gather.wants_payload;
        let is_spared = |id: u8| can_wait && Some(id) == leader;
        let mut silent = self.silent;
        if can_wait && !gather.wants_payload {
            // A peer that was late once would never be asked again, and its path stay unused.
            silent = silent.without(self.reports.recent(now));
            // Each path assures only its own share, so the requests take the paths of new values:
            // that from the relay in a chain, and else all in turn.
            let others = &mut order[usize::from(leader.is_some())..];
            others.rotate_left(usize::try_from(slot.0).unwrap_or(0) % others.len().max(1));
            let relay = self.catching_up.relay.filter(|(_, at)| now.since(*at) < period * 4);
            order.sort_by_key(|id| {
                let is_relay = relay.is_some_and(|(relay, _)| relay == *id);
                (self.reports.is_catching_up(*id), !is_relay)
            });
        }
        order.sort_by_key(|id| (silent.contains(*id), is_spared(*id)));
        let is_left = |id: &&u8| !gather.asked.contains(**id) && !dead.contains(**id);
        let left = order.iter().filter(is_left).filter(|id| !silent.contains(**id)).count();
        // If too few followers are level, the value was probably chosen while several were away, and
        // each holds more shards. Otherwise the leader would have to send some of every value.
        let is_level = |id: &&u8| !is_spared(**id) && !self.reports.is_catching_up(**id);
        let level = order.iter().filter(is_level).filter(|id| !silent.contains(**id)).count();
        let is_missed = can_wait && !gather.is_for_applied();
        let asks_one = is_missed && gather.asked.is_empty() && (1..missing).contains(&level);
        let is_all = is_everybody || asks_one || left < missing || may_stand_in;
        if asks_one && !is_everybody {
            missing = 1;
        }
        gather.may_have_surplus |= !is_all;
        if left == 0 && !is_everybody && !gather.has_asked_givers {
            // No other peer answers. Those that sent one shard may hold more, and are asked once;
            // then the resend time decides.
            gather.has_asked_givers = !gather.givers.is_empty();
            gather.asked = gather.asked.without(gather.givers);
            missing = missing.max(gather.givers.count() as usize);
        }
        let held = if gather.is_for_applied() { None } else { held };
        let mut asked = Vec::new();
        for id in order {
            let is_dead = dead.contains(id);
            if missing == 0 || gather.asked.contains(id) || (is_dead && !is_everybody) {
                continue;
            }
            gather.asked.insert(id);
            missing -= 1;
            asked.push(id);
        }
        if !asked.is_empty() {
            gather.hedge.note_asked(now);
        }
        for id in &asked {
            self.wants.entry(*id).or_default().push(Want { slot, is_all, held });
        }
        asked.len() as u64
    }

    /// The peers that this node, as the leader, knows to be dead.
    fn dead(&self) -> NodeSet {
        let Role::Leader(leader) = &self.role else { return NodeSet::EMPTY };
        leader.peers.iter().filter(|(_, peer)| !peer.is_alive).map(|(id, _)| *id).collect()
    }

    /// The peers whose home shard of `slot` is a data shard.
    fn data_holders(&self, slot: Slot) -> NodeSet {
        let (epoch, code) = self.likely_shape(slot);
        let holds_data = |id: &u8| self.acceptor.epochs.home(epoch, *id) % code.n() < code.k();
        self.contacts().iter().filter(holds_data).collect()
    }

    /// True if decoding is slow, and peers that answer hold all data shards of `slot`.
    pub(super) fn can_shun_parity(&self, slot: Slot) -> bool {
        self.coders.backend.is_slow_to_decode()
            && self.census.live.name_of(slot).is_some_and(|(_, code)| {
                let holders = self.data_holders(slot).without(self.dead().union(self.silent));
                code.k() > 1 && holders.count() == u32::from(code.k())
            })
    }

    /// The shape of a live value, or else the one in force as a guess. A wrong guess costs needless
    /// shards or a second request.
    fn likely_shape(&self, slot: Slot) -> Shape {
        let rules = self.acceptor.rules();
        self.census.live.name_of(slot).unwrap_or((rules.epoch, rules.code))
    }

    /// Sends the collected requests.
    pub(in crate::paxos) fn flush_gathers(&mut self) {
        while let Some((to, wants)) = self.wants.pop_first() {
            for wants in wants.chunks(WANTS_PER_MESSAGE) {
                self.send(to, Message::Fetch { wants: wants.to_vec() });
            }
        }
    }
}

/// The most doublings of the resend time between repeated requests.
const DOUBLINGS_MAX: u32 = 5;
