//! Fetching and serving, by themselves.

use super::*;
use crate::config::Policy;
use crate::paxos::Paxos;
use crate::paxos::view::testing::{BALLOT, node, value};
use crate::types::{Bytes, ShardSet};

/// The part under test, beside a node that only lends its view. That node never acts.
struct Part {
    catch_up: CatchUp,
    paxos: Paxos,
    now: Instant,
}

impl Part {
    /// The node `id`, which has heard that slot 1 is chosen, and has asked for it. Returns the value
    /// too.
    fn missing_a_slot(id: u8) -> (Self, ShardedValue) {
        let (mut paxos, now) = (node(Policy::Craft, id), Instant::ZERO);
        let value = value(&mut paxos, 1);
        paxos.acceptor.hear_chosen(Slot(1));
        let mut part = Self { catch_up: CatchUp::new(now, &paxos.settings), paxos, now };
        part.run(|part, _, context| part.hear_missed(context, BALLOT, Slot(1)));
        assert_eq!(part.run(CatchUp::tick), []);
        (part, value)
    }

    /// Gives the part an input, and returns the actions of its first step that has any.
    fn run(&mut self, input: impl FnOnce(&mut CatchUp, Instant, Context<'_>)) -> Vec<Action> {
        let (context, mut coders) =
            (self.paxos.catch_up_context(), Coders::new(self.paxos.coders.backend));
        input(&mut self.catch_up, self.now, context);
        let first = self.catch_up.poll_action(self.now, context, &mut coders);
        self.catch_up.steps.clear();
        first.into_iter().chain(self.catch_up.actions.drain(..)).collect()
    }

    fn asked(&mut self) -> Vec<u8> {
        std::iter::from_fn(|| self.catch_up.poll_fetch()).map(|(to, _)| to).collect()
    }

    /// The peer `from` answers with its home shard of `whole`.
    fn answer(&mut self, from: u8, whole: &ShardedValue) -> Vec<Action> {
        let value = ShardedValue::cut(&whole.meta, &whole.shards, ShardSet::one(from));
        let value = ChosenShards::assumed(value);
        let answer = Answer { from, applied: Slot(1), floor: Slot::ZERO, missing: Vec::new() };
        self.run(|part, now, context| part.handle_shards(now, context, answer, vec![value]))
    }
}

#[test]
fn a_missed_value_is_kept_after_k_shards_and_a_damaged_one_is_replaced() {
    let (mut part, value) = Part::missing_a_slot(1);
    assert_eq!(part.asked(), [0, 2, 3]);
    assert_eq!([part.answer(0, &value), part.answer(2, &value)], [[], []]);
    let mut damaged = value.clone();
    damaged.shards[3].bytes = vec![0; damaged.shards[3].bytes.len()].into();
    assert!(matches!(part.answer(3, &damaged)[..], [Action::Warn { peer: Some(3), .. }]));
    assert_eq!(part.asked(), [4]);
    let actions = part.answer(4, &value);
    assert!(
        matches!(&actions[..], [Action::Keep { value: kept, .. }] if *kept.meta() == value.meta)
    );
}

#[test]
fn a_further_peer_is_asked_when_one_takes_three_times_as_long_as_the_others() {
    let (mut part, value) = Part::missing_a_slot(1);
    part.asked();
    part.now = Instant::ZERO + Duration::from_millis(10);
    part.answer(0, &value);
    part.answer(2, &value);
    let due = Instant::ZERO + Duration::from_millis(30) + part.paxos.settings.timeouts.hedge_min;
    assert_eq!(part.catch_up.poll_timeout(part.paxos.view()), Some(due));
    part.now = due;
    part.run(|part, now, _| part.tick_hedging(now));
    assert_eq!((part.asked(), part.catch_up.late_request_count), (vec![4], 1));
}

#[test]
fn a_leader_yields_before_it_keeps_a_value_that_it_has_not_proposed() {
    let (mut part, value) = Part::missing_a_slot(0);
    assert_eq!(part.answer(1, &value), [Action::YieldTo(value.meta.id)]);
}

#[test]
fn a_slot_that_a_peer_has_dropped_comes_by_its_snapshot_part_by_part() {
    let (mut part, _) = Part::missing_a_slot(1);
    let (from, slot) = (2, Slot(9));
    let answer = Answer { from, applied: Slot(12), floor: slot, missing: vec![Slot(1)] };
    let actions =
        part.run(|part, now, context| part.handle_shards(now, context, answer, Vec::new()));
    assert_eq!(actions, [Action::FetchIndex { from, slot, part: 0 }]);
    let mut send = |from: u8, number: u32, bytes: &'static [u8]| {
        let sent = IndexPart { slot, part: number, parts: 2, bytes: Bytes::from_static(bytes) };
        part.run(|part, now, context| part.handle_index_part(now, context, from, sent))
    };
    assert_eq!(send(from, 0, b"one ")[0], Action::FetchIndex { from, slot, part: 1 });
    assert_eq!([send(3, 1, b"another"), send(from, 1, b"peer")], [[], []]);
    assert_eq!(part.catch_up.restoring.take_ready().unwrap().bytes, b"one peer"[..]);
}

#[test]
fn a_slot_is_served_only_once_it_is_applied() {
    let (mut part, _) = Part::missing_a_slot(1);
    let wants = vec![Want { slot: Slot(1), is_all: false, held: None }];
    let actions = part.run(|part, now, context| part.handle_fetch(now, context, 2, wants));
    let (floor, missing) = (Slot::ZERO, vec![Slot(1)]);
    assert_eq!(actions, [Action::SendShards { to: 2, floor, missing, entries: Vec::new() }]);
    assert_eq!(part.run(CatchUp::serve_pending), []);
    part.paxos.acceptor.applied = Slot(1);
    assert_eq!(part.run(CatchUp::serve_pending), [Action::ReadForPeer(Slot(1))]);
}
