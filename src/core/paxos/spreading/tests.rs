//! The routes of a value, by themselves.

use super::*;
use crate::config::Policy;
use crate::paxos::message::Advice;
use crate::paxos::view::testing::{BALLOT, leader, node, value};
use crate::paxos::{Paxos, ShardedValue};
use crate::replica::testing::address;
use crate::types::{Bytes, NodeSet};

const NOW: Instant = Instant::ZERO;
const ID: DispersalId =
    DispersalId { request: RequestId { session: 1, sequence: 1 }, entry: 1, number: 1 };
const ALL: NodeSet = NodeSet(0b11111);

/// The part under test, beside a node that only lends its view and its coders.
struct Part {
    spreading: Spreading,
    health: Health,
    paxos: Paxos,
}

impl Part {
    fn of(id: u8) -> Self {
        let (paxos, mut health) = (node(Policy::Craft, id), Health::default());
        if id == 0 {
            health.begin_leading(NOW, ALL, ALL);
        }
        Self { spreading: Spreading::new(NOW, &paxos.settings), health, paxos }
    }

    fn run<T>(&mut self, input: impl FnOnce(&mut Spreading, Context<'_>, &mut Coders) -> T) -> T {
        let context = Context { view: self.paxos.view(), health: &self.health };
        input(&mut self.spreading, context, &mut Coders::new(self.paxos.coders.backend))
    }

    fn hear(&mut self, from: u8, message: DispersalMessage) -> Vec<Action> {
        self.run(|part, context, coders| {
            part.handle_message(NOW, context, coders, from, ID, message)
        })
    }

    /// Gives the leader its own shard of the put [`ID`], and returns the whole value.
    fn open_offer(&mut self) -> ShardedValue {
        let whole = value(&mut self.paxos, 0);
        let value = ShardedValue::cut(&whole.meta, &whole.shards, ShardSet::one(0));
        self.hear(
            1,
            DispersalMessage::Disperse { value, advice: Advice::NONE, client: Some(address(9)) },
        );
        whole
    }

    fn report(&mut self, from: u8) {
        self.hear(from, DispersalMessage::Buffered { ballot: BALLOT, shards: ShardSet::one(from) });
    }

    /// The messages that wait, but for Accepts.
    fn notices(&mut self) -> Vec<(u8, DispersalMessage)> {
        let all = std::iter::from_fn(|| self.spreading.poll_outgoing());
        all.filter_map(|sent| match sent.notice {
            Notice::Step(message) => Some((sent.to, message)),
            Notice::Accept { .. } => None,
        })
        .collect()
    }

    /// The shards that wait for each follower.
    fn queued(&mut self) -> Vec<(u8, Vec<u8>)> {
        let (leader, timing) = (self.paxos.view().leading().unwrap(), &self.paxos.config.timing);
        let batches =
            self.spreading.replicator.take_batches(NOW, leader, &self.health, timing, None);
        let indexes = |entries: Vec<Proposed>| {
            entries
                .into_iter()
                .flat_map(|value| value.into_value().shards)
                .map(|shard| shard.index)
                .collect()
        };
        batches.into_iter().map(|batch| (batch.to, indexes(batch.entries))).collect()
    }
}

#[test]
fn each_follower_gets_its_home_shard_and_a_full_copy_once_another_is_dead() {
    let mut part = Part::of(0);
    let value = value(&mut part.paxos, 1);
    leader(&mut part.paxos).propose(value);
    let plan = Plan { c: 1, dispersed: None };
    let own = part.run(|part, context, _| part.start(NOW, context, Slot(1), plan)).unwrap().own;
    assert_eq!(
        (own, part.queued()),
        (ShardSet::one(0), [1, 2, 3, 4].map(|id| (id, vec![id])).into())
    );

    for id in 0..4 {
        leader(&mut part.paxos).in_flight.acknowledge(Slot(1), id, ShardSet::one(id));
    }
    part.health.begin_leading(NOW, ALL, NodeSet(0b01111));
    assert!(part.run(|part, context, _| part.replicator.reassign(context, NodeSet::one(4))));
    let actions =
        part.run(|part, context, coders| part.send_again(NOW, context, coders, Resend::Everything));
    assert_eq!(actions, [Action::AcceptOwn { slot: Slot(1), shards: ShardSet::from_iter([1, 2]) }]);
    assert_eq!(part.queued(), [(1, vec![0, 2]), (2, vec![0, 1]), (3, vec![0, 1])]);
}

#[test]
fn an_offer_is_ready_when_its_shards_would_choose_it_and_a_declined_one_never_is() {
    for is_overdue in [false, true] {
        let mut part = Part::of(0);
        part.report(4);
        part.open_offer();
        [1, 2].into_iter().for_each(|from| part.report(from));
        assert!(part.spreading.poll_offered().is_none(), "3+2 needs five single shards");
        if is_overdue {
            part.hear(1, DispersalMessage::Overdue);
        }
        part.report(3);
        part.open_offer();
        part.hear(1, DispersalMessage::Overdue);
        let declined = Vec::from_iter(is_overdue.then_some((1, DispersalMessage::Declined)));
        assert_eq!(
            (part.spreading.poll_offered().is_some(), part.notices()),
            (!is_overdue, declined)
        );
    }
}

#[test]
fn a_recall_asks_the_members_and_then_the_entry_node_before_it_gives_the_ballot_up() {
    for is_answered in [false, true] {
        let mut part = Part::of(0);
        let mut whole = part.open_offer();
        whole.meta.id.slot = Slot(1);
        let (value, plan) =
            (whole.meta.id, part.spreading.plan_for_offer(leader(&mut part.paxos), ID).unwrap());
        leader(&mut part.paxos).propose(ShardedValue::cut(
            &whole.meta,
            &whole.shards,
            ShardSet::one(0),
        ));
        part.run(|part, context, _| part.start(NOW, context, Slot(1), plan));
        part.hear(2, DispersalMessage::Lacking { value });
        assert_eq!(
            part.notices(),
            [1, 2, 3, 4].map(|to| (to, DispersalMessage::Recall { value, is_all: false }))
        );

        let tick = |part: &mut Part, millis| {
            let now = NOW + Duration::from_millis(millis);
            part.run(|part, context, coders| part.tick_recalls(now, context, coders))
        };
        assert!(tick(&mut part, 99).is_empty() && part.notices().is_empty());
        assert!(tick(&mut part, 100).is_empty());
        assert_eq!(part.notices(), [(1, DispersalMessage::Recall { value, is_all: true })]);
        if is_answered {
            let actions =
                part.hear(1, DispersalMessage::Recalled { value, shards: Some(whole.clone()) });
            assert!(
                matches!(&actions[..], [Action::Recalled(rebuilt)] if *rebuilt.meta() == whole.meta)
            );
        }
        assert_eq!(matches!(tick(&mut part, 500)[..], [Action::CampaignAgain(_)]), !is_answered);
    }
}

#[test]
fn an_entry_node_calls_its_put_overdue_once_and_then_gives_it_up() {
    let mut part = Part::of(1);
    let put = Put {
        id: ID,
        client: address(9),
        header: Bytes::from_static(b"\x01"),
        payload: vec![7; 300].into(),
    };
    part.run(|part, context, coders| part.disperse(NOW, context, coders, put, ALL));
    assert_eq!(Vec::from_iter(part.notices().iter().map(|(to, _)| *to)), [0, 2, 3, 4, 0]);
    let mut after = |millis| {
        let now = NOW + Duration::from_millis(millis);
        part.run(|part, context, _| part.tick_entered(now, context, ALL, |_| false));
        (part.notices(), part.spreading.poll_ended().map(|ended| ended.ending))
    };
    assert_eq!(after(199), (vec![], None));
    assert_eq!(after(200), (vec![(0, DispersalMessage::Overdue)], None));
    assert_eq!(after(1999), (vec![], None));
    assert_eq!(after(2000), (vec![], Some(Ending::GivenUp)));
}
