//! What a member buffers and accepts of dispersed values.

use crate::coding::NamedBackend;
use crate::config::{ClusterConfig, Member, Policy};
use crate::paxos::message::Advice;
use crate::paxos::{DispersalId, DispersalMessage, Output, Paxos, RequestId, ShardedValue, Spread};
use crate::replica::testing::address;
use crate::storage::Recovered;
use crate::time::{Duration, Instant};
use crate::types::{Ballot, Bytes, Code, NodeId, Record, ShardSet, Slot, ValueId, ValueMeta};
use std::sync::Arc;

const NOW: Instant = Instant::ZERO;
const BALLOT: Ballot = Ballot { round: 1, node: 0 };

/// Node 3 of a cluster with 3+2, which has room for three shards. Node 0 leads, and node 1 disperses.
struct Holder(Paxos);

impl Holder {
    fn new() -> Self {
        let members = (0..5).map(|id| Member { id: NodeId(id), address: address(id) }).collect();
        let code = Code::new(3, 2).unwrap();
        let mut cluster = ClusterConfig::new(1, Policy::Hybrid, code, members).unwrap();
        cluster.limits.waiting_bytes = 300;
        let state = (Recovered::default(), None);
        Self(Paxos::new(
            Arc::new(cluster),
            NodeId(3),
            NamedBackend::default(),
            state,
            NOW,
            1,
            false,
        ))
    }

    /// Gives it the shard `index` of a value of `byte`s. Returns the value, and what it reports.
    fn give(&mut self, number: u64, byte: u8, index: usize) -> (ValueMeta, Option<ShardSet>) {
        let (id, code) = (ValueId { origin: BALLOT, slot: Slot::ZERO }, self.0.epoch().code);
        let mut value = self.0.coders.new_value(
            &self.0.config,
            crate::types::Epoch(0),
            id,
            code,
            Bytes::from_static(b"\x01"),
            &vec![byte; 300].into(),
        );
        value.shards = vec![value.shards[index].clone()];
        let (meta, client) = (value.meta.clone(), (index == 3).then(|| address(9)));
        let message = DispersalMessage::Disperse { value, advice: Advice::NONE, client };
        self.0.handle_dispersal(NOW, 1, name(number), message);
        self.0.check_invariants();
        let buffered = self.said().map(|(_, message)| {
            let DispersalMessage::Buffered { shards, .. } = message else { panic!("{message:?}") };
            shards
        });
        (meta, buffered)
    }

    fn said(&mut self) -> Option<(u8, DispersalMessage)> {
        let Spread::Dispersal { to, message, .. } = self.0.poll_spread()? else {
            panic!("it relays")
        };
        Some((to, message))
    }

    /// Proposes `meta` under the name `number`. Returns true if the holder says that it lacks it.
    fn propose(&mut self, number: u64, mut meta: ValueMeta) -> bool {
        meta.id.slot = Slot(1);
        let message = DispersalMessage::AcceptBuffered { meta, is_counted: true };
        self.0.handle_dispersal(NOW, 0, name(number), message);
        matches!(self.said(), Some((0, DispersalMessage::Lacking { .. })))
    }

    /// The indexes of the shards that it has recorded since the last call.
    fn recorded(&mut self) -> ShardSet {
        let mut values = Vec::new();
        while let Some(output) = self.0.poll_output(NOW) {
            let Output::Persist { records, .. } = output else { continue };
            for record in records {
                if let Record::Accept { meta, shards, .. } = record {
                    values.push(ShardedValue { meta, shards });
                }
            }
        }
        values.iter().flat_map(|value| &value.shards).map(|shard| shard.index).collect()
    }
}

const fn name(number: u64) -> DispersalId {
    DispersalId { request: RequestId { session: 1, sequence: 1 }, entry: 1, number }
}

#[test]
fn further_shards_count_only_with_the_home_shard() {
    let mut holder = Holder::new();
    let (meta, reported) = holder.give(1, 7, 4);
    assert_eq!(
        (reported, holder.propose(1, meta), holder.recorded()),
        (None, true, ShardSet::EMPTY)
    );
    let both = ShardSet::from_iter([3, 4]);
    assert_eq!((holder.give(1, 7, 3).1, holder.recorded()), (Some(both), both));
}

#[test]
fn shards_of_another_attempt_or_another_payload_are_not_accepted() {
    let mut holder = Holder::new();
    let ((first, _), (second, _)) = (holder.give(1, 7, 3), holder.give(2, 8, 3));
    assert!(holder.propose(3, first.clone()) && holder.propose(1, second));
    assert_eq!(holder.recorded(), ShardSet::EMPTY);
    assert_eq!((holder.propose(1, first), holder.recorded()), (false, ShardSet::one(3)));
}

#[test]
fn shards_of_two_values_do_not_mix_under_one_name() {
    let mut holder = Holder::new();
    let ((first, _), (_, reported)) = (holder.give(1, 7, 3), holder.give(1, 8, 4));
    assert_eq!(
        (reported, holder.propose(1, first), holder.recorded()),
        (None, false, ShardSet::one(3))
    );
}

#[test]
fn shards_are_buffered_within_their_bytes_and_their_time() {
    let mut holder = Holder::new();
    let mut is_buffered = |number| holder.give(number, 7, 3).1.is_some();
    assert_eq!([1, 2, 3, 4].map(&mut is_buffered), [true, true, true, false]);
    holder.0.tick_dispersals(NOW + Duration::from_millis(3999));
    assert!(holder.0.spreading.has_dispersals());
    holder.0.tick_dispersals(NOW + Duration::from_secs(4));
    assert!(!holder.0.spreading.has_dispersals());
}

#[test]
#[cfg(mutants)]
fn a_member_that_accepts_shards_of_another_value_is_found() {
    use crate::mutant::{Mutant, breaking};
    let (outcome, reached) = breaking(
        &[Mutant::AcceptsOtherShards],
        shards_of_another_attempt_or_another_payload_are_not_accepted,
    );
    assert!(outcome.is_err() && reached > 0);
}
