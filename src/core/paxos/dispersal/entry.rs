//! A follower that takes a put: it codes the value by the policy, and gives each member its shards.
//!
//! It keeps all shards until the put has ended, to send more of them in place of silent members. A put
//! is offered to one leader only. Invariant: the kept values are within their bounds, or only one.

use super::{Dispersals, take_request};
use crate::config::policies::delay_model::DelayModel;
use crate::config::policies::{Pick, PolicyInput};
use crate::paxos::assignment::{due, grown, relieved};
use crate::paxos::leader::cut;
use crate::paxos::leader::proposal::Acks;
use crate::paxos::message::{Advice, DispersalId, DispersalMessage};
use crate::paxos::{Feature, Paxos, ShardedValue};
use crate::time::Instant;
use crate::types::{Ballot, Bytes, NodeSet, ShardSet, Slot, ValueId};
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

/// How a dispersal has ended before its request was applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    /// The leader will never propose it.
    Declined,
    /// The entry node waits no longer. The put may still take effect.
    GivenUp,
}

#[derive(Debug, Default)]
pub(super) struct Entered {
    puts: BTreeMap<DispersalId, EnteredPut>,
    /// The sum of their payloads.
    bytes: usize,
    /// The last advice, and the ballot of the leader that gave it.
    advice: Option<(Ballot, Advice)>,
    ended: VecDeque<(DispersalId, Ending)>,
}

#[derive(Debug)]
struct EnteredPut {
    /// The value with all its shards.
    value: ShardedValue,
    client: SocketAddr,
    /// The shards for each node. It only grows.
    c: u8,
    sent: Acks,
    began: Instant,
    /// The last time at which shards were on their way.
    moved_at: Instant,
    /// The last time at which this node has reported its own shards.
    reported_at: Instant,
    is_proposed: bool,
    is_overdue: bool,
}

impl EnteredPut {
    const fn bytes(&self) -> usize {
        self.value.meta.payload_bytes as usize
    }
}

impl Entered {
    pub(super) fn note_proposed(&mut self, id: DispersalId) {
        if let Some(put) = self.puts.get_mut(&id) {
            put.is_proposed = true;
        }
    }

    pub(super) fn check_invariants(&self, (most_count, most_bytes): (usize, usize)) {
        let bytes: usize = self.puts.values().map(EnteredPut::bytes).sum();
        assert_eq!(bytes, self.bytes, "bytes of entered puts");
        assert!(bytes <= most_bytes || self.puts.len() == 1, "too many entered bytes");
        assert!(self.puts.len() <= most_count, "too many entered puts");
    }
}

impl Paxos {
    /// True if this node may take a put now, while it hears the members `reached`.
    pub(crate) fn can_disperse(&self, reached: NodeSet) -> bool {
        let Some(ballot) = self.followed() else { return false };
        let current = &self.acceptor.epochs.current;
        let older = self.features.without(Feature::Dispersal).intersection(current.ids());
        let reached = reached.intersection(current.ids());
        self.has_vote()
            && !self.is_low
            && !self.config.leader_copy
            && older.is_empty()
            && reached.contains(ballot.owner().0)
            && reached.count() >= self.quorums().working
    }

    /// True if this node has the memory for another put of `payload_bytes`.
    pub(crate) fn has_room_to_disperse(&self, payload_bytes: usize) -> bool {
        let Entered { puts, bytes, .. } = &self.dispersals.entered;
        let (most_count, most_bytes) = self.dispersal_bounds(self.has_far_member());
        puts.len() < most_count && (puts.is_empty() || bytes + payload_bytes <= most_bytes)
    }

    /// The bytes that clients may still send. Each member has its part of what all members can hold.
    pub(crate) fn room_to_disperse(&self) -> usize {
        // Near members have no room for more, however long their disks take.
        let limit = &self.dispersals.limit;
        let all = limit.bytes() - if self.has_far_member() { 0 } else { limit.added_bytes() };
        let part = all / usize::from(self.acceptor.rules().nodes);
        part.max(1).saturating_sub(self.dispersals.entered.bytes)
    }

    /// Forgets the puts of an applied request, and lets the limit learn from them.
    pub(super) fn forget_entered(&mut self, now: Instant, request: (u64, u64)) {
        let nodes = usize::from(self.acceptor.rules().nodes);
        let nearest = self.links.round_trips.first().map(|(time, _)| *time);
        let Dispersals { entered, limit, .. } = &mut self.dispersals;
        for put in take_request(&mut entered.puts, request) {
            entered.bytes -= put.bytes();
            limit.note_round_trip(0, nearest.unwrap_or_default());
            limit.note_ended(now, 0, put.began, put.bytes() * nodes);
        }
    }

    /// The number of puts that this node has taken, and that have not ended.
    pub(crate) fn entered_count(&self) -> usize {
        self.dispersals.entered.puts.len()
    }

    /// Codes a put of `client` and sends the shards, if [`Self::can_disperse`].
    pub(crate) fn disperse(
        &mut self,
        now: Instant,
        (id, client): (DispersalId, SocketAddr),
        (header, payload): (Bytes, &Bytes),
        reached: NodeSet,
    ) {
        let Some(origin) = self.followed() else { return };
        let Pick { code, c } = self.with_input(reached, |input| {
            let pick = self.policy().pick(input, payload.len());
            Pick { c: pick.c.max(self.advice().c.min(pick.code.k())), ..pick }
        });
        let unordered = ValueId { origin, slot: Slot::ZERO };
        let value = self.code_value(unordered, code, header, payload);
        let put = EnteredPut {
            value,
            client,
            c,
            sent: Acks::default(),
            began: now,
            moved_at: now,
            reported_at: now,
            is_proposed: false,
            is_overdue: false,
        };
        self.dispersals.entered.bytes += put.bytes();
        self.dispersals.entered.puts.insert(id, put);
        self.hand_out(now, id, reached);
    }

    /// Sends each live member the shards that it has not been sent, and more if others are silent.
    fn hand_out(&mut self, now: Instant, id: DispersalId, reached: NodeSet) {
        let Some(put) = self.dispersals.entered.puts.get(&id) else { return };
        let (code, advice) = (put.value.meta.code, self.advice());
        let (c, relieved) = self.with_input(reached, |input| {
            let c = grown(input, code, put.c);
            let busy = reached.iter().filter(|node| c > 1 && self.reports.is_catching_up(*node));
            (c, relieved(input, busy.collect(), code, c))
        });
        let Some(put) = self.dispersals.entered.puts.get_mut(&id) else { return };
        put.c = c;
        let current = &self.acceptor.epochs.current;
        let mut own = None;
        for to in reached.intersection(advice.able).iter() {
            let Some(home) = current.place(to) else { continue };
            let missing =
                due(code, home, if relieved.contains(to) { 1 } else { c }, put.sent.of(to));
            if missing.is_empty() {
                continue;
            }
            let client = put.sent.of(to).is_empty().then_some(put.client);
            put.sent.add(to, missing);
            put.moved_at = now;
            let shards = cut(&put.value.shards, missing);
            let value = ShardedValue { meta: put.value.meta.clone(), shards };
            if to == self.own {
                own = Some((value, client.is_some()));
            } else {
                let message = DispersalMessage::Disperse { value, advice, client };
                self.dispersals.outgoing.push_back((to, id, message));
            }
        }
        if let Some((value, is_first)) = own {
            self.hold_and_report(now, id, value, is_first);
        }
    }

    /// Looks after the puts that this node has taken. `is_moving` tells if shards are on their way.
    pub(crate) fn tick_entered(
        &mut self,
        now: Instant,
        reached: NodeSet,
        is_moving: impl Fn(DispersalId) -> bool,
    ) {
        let overdue = self.settings.timeouts.dispersal_overdue + self.grace();
        let (patience, followed) = (self.patience(), self.followed());
        let epoch = self.acceptor.rules().epoch;
        for id in Vec::from_iter(self.dispersals.entered.puts.keys().copied()) {
            let Some(put) = self.dispersals.entered.puts.get_mut(&id) else { continue };
            if is_moving(id) {
                put.moved_at = now;
            }
            let (ballot, waited) = (put.value.meta.id.origin, now.since(put.moved_at));
            if followed != Some(ballot) || waited >= patience {
                self.end_entered(id, Ending::GivenUp);
            } else if put.is_proposed || put.is_overdue {
                // The next step is the leader's.
            } else if now.since(put.reported_at) >= patience && waited < overdue {
                // A long value takes longer to the others than this node's own shards would be held.
                put.reported_at = now;
                let value = ShardedValue { meta: put.value.meta.clone(), shards: Vec::new() };
                self.hold_and_report(now, id, value, false);
            } else if waited >= overdue || put.value.meta.epoch != epoch {
                put.is_overdue = true;
                self.tell(ballot.owner().0, id, DispersalMessage::Overdue);
            } else {
                self.hand_out(now, id, reached);
            }
        }
    }

    pub(super) fn handle_advice(&mut self, ballot: Ballot, advice: Advice) {
        // Without shards for the leader, nothing would be offered, and so no advice be corrected.
        if advice.able.contains(ballot.owner().0) {
            self.dispersals.entered.advice = Some((ballot, advice));
        }
    }

    pub(super) fn end_entered(&mut self, id: DispersalId, ending: Ending) {
        let entered = &mut self.dispersals.entered;
        if let Some(put) = entered.puts.remove(&id) {
            entered.bytes -= put.bytes();
            entered.ended.push_back((id, ending));
        }
    }

    /// Returns the next put of this entry node that has ended without being applied.
    pub(crate) fn poll_ended(&mut self) -> Option<(DispersalId, Ending)> {
        self.dispersals.entered.ended.pop_front()
    }

    /// The data shards of a put that this node has taken.
    pub(super) fn entered_value(&self, id: DispersalId) -> Option<ShardedValue> {
        let ShardedValue { meta, shards } = &self.dispersals.entered.puts.get(&id)?.value;
        let shards = cut(shards, ShardSet::first(meta.code.k().into()));
        Some(ShardedValue { meta: meta.clone(), shards })
    }

    fn advice(&self) -> Advice {
        let advice = self.dispersals.entered.advice.filter(|(ballot, _)| self.follows(*ballot));
        advice.map_or(Advice::NONE, |(_, advice)| advice)
    }

    /// Calls `decide` with what this follower knows. Only the leader measures delays.
    fn with_input<T>(&self, reached: NodeSet, decide: impl FnOnce(&PolicyInput<'_>) -> T) -> T {
        let current = &self.acceptor.epochs.current;
        decide(&PolicyInput {
            epoch: &current.rules,
            quorums: current.rules.quorums(),
            alive: reached.intersection(self.advice().able).intersection(current.ids()),
            in_flight_bytes: self.dispersals.entered.bytes,
            delays: DelayModel::NONE,
        })
    }
}
