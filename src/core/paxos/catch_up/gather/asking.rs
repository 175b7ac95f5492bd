//! Which peers a gather asks for shards, and for how many.

use super::Gather;
use crate::paxos::Want;
use crate::paxos::catch_up::serving::WANTS_PER_MESSAGE;
use crate::paxos::catch_up::{CatchUp, Context, Step};
use crate::paxos::view::View;
use crate::time::Instant;
use crate::types::{NodeSet, Shape, Slot, ValueId};

/// Why a gather asks for shards.
#[derive(Clone, Copy, Debug)]
pub(in crate::paxos) struct Request {
    /// The number of shards that are still on their way, if the gather counts on them. Without that it
    /// has timed out, and settles for parity shards.
    pub(in crate::paxos) expected_count: Option<usize>,
    /// True if the resend time has passed. In the end all peers are asked for all that they hold.
    pub(in crate::paxos) is_repeated: bool,
    /// True if a peer is late, which the node counts.
    pub(in crate::paxos) is_late: bool,
}

impl Request {
    pub(in crate::paxos) const PLAIN: Self =
        Self { expected_count: None, is_repeated: false, is_late: false };
    pub(super) const REPEATED: Self = Self { is_repeated: true, ..Self::PLAIN };

    /// A request beside one shard from each of the peers `expected`.
    pub(super) const fn beside(expected: NodeSet) -> Self {
        Self { expected_count: Some(expected.count() as usize), ..Self::PLAIN }
    }
}

/// The peers that a gather may ask.
struct Candidates {
    /// The best one first.
    order: Vec<u8>,
    /// Those that count as silent.
    silent: NodeSet,
    /// The number of those that answer, do not catch up themselves, and need not be spared.
    level_count: usize,
    /// True if no client waits for the value, and the leader is spared for it.
    can_wait: bool,
}

impl CatchUp {
    /// Asks peers for the shards of a read before the own log answers, so that all disks work at
    /// once. That log has `held_bytes` of the payload.
    pub(in crate::paxos) fn ask_ahead(
        &mut self,
        now: Instant,
        context: Context<'_>,
        slot: Slot,
        payload_bytes: usize,
        held_bytes: usize,
    ) {
        let Some(gather) = self.gathers.get(slot) else { return };
        if held_bytes < payload_bytes && gather.is_local && gather.asked.is_empty() {
            let shard_bytes = likely_shape(context.view, slot).1.shard_bytes(payload_bytes);
            let held = (held_bytes / shard_bytes).saturating_sub(gather.shuns_parity.into());
            self.ask(now, context, slot, Request { expected_count: Some(held), ..Request::PLAIN });
        }
    }

    /// Asks peers for the missing shards of `slot`. As many new peers as shards are missing are
    /// asked for one shard each; if fewer are left, they are asked for all that they hold. If none
    /// is left, those that sent shards are asked again, once.
    pub(in crate::paxos) fn ask(
        &mut self,
        now: Instant,
        context: Context<'_>,
        slot: Slot,
        request: Request,
    ) {
        let Some(gather) = self.gathers.get_mut(slot) else { return };
        if request.expected_count.is_none() && std::mem::take(&mut gather.shuns_parity) {
            // With the own parity shard, the shards at hand may suffice.
            return self.steps.push_front(Step::Finish { slot, otherwise: Some(request) });
        }
        let like_last = if gather.wants_payload { None } else { self.missed.k };
        let k = gather.meta.as_ref().map(|meta| meta.code.k()).or(like_last);
        let needed = usize::from(k.unwrap_or_else(|| likely_shape(context.view, slot).1.k()));
        let lacking = needed.saturating_sub(gather.usable_count()).max(1);
        let missing = lacking.saturating_sub(request.expected_count.unwrap_or(0));
        if missing == 0 {
            return;
        }
        let Some(candidates) = self.candidates(now, context, slot, needed) else { return };
        let asked =
            self.ask_first_of(now, context, slot, &candidates, missing, request.is_repeated);
        if request.is_late {
            self.late_request_count += u64::from(asked.count());
        }
    }

    /// The peers for the gather of `slot`, which takes `needed` shards in all.
    fn candidates(
        &self,
        now: Instant,
        context: Context<'_>,
        slot: Slot,
        needed: usize,
    ) -> Option<Candidates> {
        let (view, health, gather) = (context.view, context.health, self.gathers.get(slot)?);
        // The leader comes first, because it has applied most; then the ids after the own one,
        // which spreads load.
        let contacts = view.contacts();
        let leader = view.leader_id().filter(|id| contacts.contains(*id));
        let mut order: Vec<u8> = contacts.iter().collect();
        order.sort_by_key(|id| (Some(*id) != leader, *id < view.own));
        if gather.wants_payload && needed > 1 {
            // Data shards need no decoding. Their holders take turns if not all are needed.
            let data_holders = data_holders(view, slot);
            order.sort_by_key(|id| !data_holders.contains(*id));
            let count = data_holders.count();
            let rotation = usize::try_from(slot.0 % u64::from(count.max(1))).unwrap_or(0);
            order[..count as usize].rotate_left(rotation);
            // Near nodes come first, even for parity: decoding is faster than a round trip to a far
            // one.
            order.sort_by_key(|id| health.links.distance(*id));
        }
        if gather.wants_payload {
            // A lagging peer may lack the value, and its link is full.
            order.sort_by_key(|id| health.reports.is_catching_up(*id));
        }
        // A repair asks the leader last, because clients depend on the leader. So does catching up
        // under load: a full link of the leader would bring old values no faster than new ones.
        let can_wait =
            gather.repair.is_some() || self.is_leader_busy(view) && !gather.wants_payload;
        let spared = if can_wait { leader } else { None };
        let mut silent = self.silent;
        if can_wait && !gather.wants_payload {
            // A peer that was late once would never be asked again, and its path stay unused.
            silent = silent.without(health.reports.recent(now));
            // Each path assures only its own share, so the requests take the paths of new values:
            // that from the relay in a chain, and else all in turn.
            let others = &mut order[usize::from(leader.is_some())..];
            others.rotate_left(usize::try_from(slot.0).unwrap_or(0) % others.len().max(1));
            let relay = match self.missed.relay {
                Some((relay, at)) if now.since(at) < context.fetch_period() * RELAY_PERIODS => {
                    Some(relay)
                }
                Some(_) | None => None,
            };
            order.sort_by_key(|id| (health.reports.is_catching_up(*id), Some(*id) != relay));
        }
        // Silent peers come last, or each value would wait for them again.
        order.sort_by_key(|id| (silent.contains(*id), Some(*id) == spared));
        let is_level = |id: u8| Some(id) != spared && !health.reports.is_catching_up(id);
        let level_count = contacts.without(silent).iter().filter(|id| is_level(*id)).count();
        Some(Candidates { order, silent, level_count, can_wait })
    }

    /// Asks as many of the `candidates` as the `missing` shards call for, and returns them.
    fn ask_first_of(
        &mut self,
        now: Instant,
        context: Context<'_>,
        slot: Slot,
        candidates: &Candidates,
        mut missing: usize,
        is_repeated: bool,
    ) -> NodeSet {
        let (view, mut asked) = (context.view, NodeSet::EMPTY);
        let Some(gather) = self.gathers.get_mut(slot) else { return asked };
        let contacts: NodeSet = candidates.order.iter().copied().collect();
        gather.tries = (gather.tries + u32::from(is_repeated)).min(DOUBLINGS_MAX);
        let wait = if gather.wants_payload { view.timeouts.fetch } else { context.fetch_period() };
        gather.try_again_at = now + wait * (1 << gather.tries);

        let is_everybody = is_repeated && (gather.tries > 1 || gather.asked.contains_all(contacts));
        // Only a leader knows of dead peers.
        let mut dead = context.health.followers.absent();
        let mut is_all = true;
        if is_everybody {
            (gather.asked, gather.answered, dead) =
                (NodeSet::EMPTY, NodeSet::EMPTY, NodeSet::EMPTY);
            missing = usize::MAX;
        } else {
            let left = contacts.without(gather.asked.union(dead).union(candidates.silent)).count()
                as usize;
            // If too few followers are level, the value was probably chosen while several were away,
            // and each holds more shards. Otherwise the leader would have to send some of every
            // value.
            let is_missed = candidates.can_wait && !gather.is_for_applied();
            if is_missed
                && gather.asked.is_empty()
                && (1..missing).contains(&candidates.level_count)
            {
                missing = 1;
            } else {
                is_all = left < missing || view.may_stand_in(slot);
            }
            if left == 0 && !gather.has_asked_givers {
                // No other peer answers. Those that sent one shard may hold more, and are asked once;
                // then the resend time decides.
                gather.has_asked_givers = !gather.givers.is_empty();
                gather.asked = gather.asked.without(gather.givers);
                missing = missing.max(gather.givers.count() as usize);
            }
        }
        gather.may_have_surplus |= !is_all;
        let held = gather.accepted(view, slot);
        let unasked = contacts.without(gather.asked.union(dead));
        for id in candidates.order.iter().filter(|id| unasked.contains(**id)).take(missing) {
            asked.insert(*id);
            self.wants.entry(*id).or_default().push(Want { slot, is_all, held });
        }
        if !asked.is_empty() {
            gather.asked = gather.asked.union(asked);
            gather.hedge.note_asked(now);
        }
        asked
    }

    /// True if peers that answer hold all data shards of `slot`.
    pub(super) fn can_shun_parity(&self, context: Context<'_>, slot: Slot) -> bool {
        let Some((_, code)) = context.view.census.live.name_of(slot) else { return false };
        let away = context.health.followers.absent().union(self.silent);
        code.k() > 1
            && data_holders(context.view, slot).without(away).count() == u32::from(code.k())
    }

    /// Returns the next of the collected requests, with the peer that is asked.
    pub(in crate::paxos) fn poll_fetch(&mut self) -> Option<(u8, Vec<Want>)> {
        let (to, mut wants) = self.wants.pop_first()?;
        if wants.len() > WANTS_PER_MESSAGE {
            self.wants.insert(to, wants.split_off(WANTS_PER_MESSAGE));
        }
        Some((to, wants))
    }
}

impl Gather {
    /// The value that this node has accepted in a missed `slot`, whose shards a peer need not send.
    fn accepted(&self, view: View<'_>, slot: Slot) -> Option<ValueId> {
        let entry = view.acceptor.entries().get(slot)?;
        (!self.is_for_applied() && view.is_intact(entry)).then_some(entry.meta.id)
    }
}

/// The peers whose home shard of `slot` is a data shard.
fn data_holders(view: View<'_>, slot: Slot) -> NodeSet {
    let (epoch, code) = likely_shape(view, slot);
    let holds_data = |id: &u8| view.acceptor.epochs.home(epoch, *id) % code.n() < code.k();
    view.contacts().iter().filter(holds_data).collect()
}

/// The shape of a live value, or else the one in force as a guess. A wrong guess costs needless
/// shards or a second request.
fn likely_shape(view: View<'_>, slot: Slot) -> Shape {
    let rules = view.acceptor.rules();
    view.census.live.name_of(slot).unwrap_or((rules.epoch, rules.code))
}

/// A follower counts as this node's relay for so many periods after its last value.
const RELAY_PERIODS: u32 = 4;
/// The most doublings of the resend time between repeated requests.
const DOUBLINGS_MAX: u32 = 5;
