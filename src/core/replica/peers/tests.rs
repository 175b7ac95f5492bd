//! The bytes of every family of messages, which nodes of other versions read and write too.

use super::greeting::tests::{full_greeting, greeting, greeting_with_log};
use super::message::{PeerMessage, Sender, Tag};
use crate::paxos::{Advice, DispersalId, DispersalMessage, Hop, Message, RequestId, ShardedValue};
use crate::replica::Output;
use crate::replica::reads::read_index::ReadIndexMessage;
use crate::replica::testing::{address, first_of_three, value_of};
use crate::time::Instant;
use crate::types::{Ballot, Bytes, Code, NodeId, NodeSet, Record, Shard, ShardSet, Slot};
use std::path::Path;

const SENDER: Sender = Sender { node: NodeId(1), incarnation: 300 };
const BALLOT: Ballot = Ballot { round: 1, node: 1 };

/// A value of one byte in `slot`, with the shard `index`.
fn value(slot: u64, code: Code, index: u8) -> ShardedValue {
    let mut meta = value_of(2, code, 1);
    (meta.id.origin, meta.id.slot) = (BALLOT, Slot(slot));
    ShardedValue { meta, shards: vec![Shard::new(index, vec![7; code.shard_bytes(1)].into())] }
}

fn relayed(ballot: Ballot) -> PeerMessage {
    let entries = vec![value(1, Code::new(1, 2).unwrap(), 0)];
    let route = vec![Hop { node: 0, home: 0 }, Hop { node: 2, home: 2 }];
    PeerMessage::Relayed { route, accept: Message::Accept { ballot, commit: Slot(0), entries } }
}

/// One message of each form, with its name in the fuzz corpus `peers`.
fn samples() -> Vec<(&'static str, PeerMessage)> {
    let code = Code::new(2, 1).unwrap();
    let (unordered, meta) = (value(0, code, 0), value(1, code, 0).meta);
    let (ballot, value, advice) = (BALLOT, meta.id, Advice { able: NodeSet(5), c: 2 });
    let id = DispersalId { request: RequestId { session: 1, sequence: 2 }, entry: 1, number: 4 };
    let dispersal = |message| PeerMessage::Dispersal(id, message);
    let read_index = |slot| PeerMessage::ReadIndex(ReadIndexMessage { life: 9, number: 700, slot });
    let client = Some(address(9));
    vec![
        ("paxos", PeerMessage::Paxos(Message::Heartbeat { ballot, sequence: 8, commit: Slot(3) })),
        ("greeting", PeerMessage::Greeting(greeting().into())),
        ("greeting-full", PeerMessage::Greeting(full_greeting().into())),
        ("greeting-log", PeerMessage::Greeting(greeting_with_log().into())),
        ("relayed", relayed(BALLOT)),
        ("read-index-question", read_index(None)),
        ("read-index-answer", read_index(Some(3))),
        (
            "dispersal-disperse",
            dispersal(DispersalMessage::Disperse { value: unordered.clone(), advice, client }),
        ),
        (
            "dispersal-buffered",
            dispersal(DispersalMessage::Buffered { ballot, shards: ShardSet(6) }),
        ),
        ("dispersal-advise", dispersal(DispersalMessage::Advise { ballot, advice })),
        ("dispersal-overdue", dispersal(DispersalMessage::Overdue)),
        ("dispersal-declined", dispersal(DispersalMessage::Declined)),
        (
            "dispersal-accept",
            dispersal(DispersalMessage::AcceptBuffered { meta, is_counted: true }),
        ),
        ("dispersal-lacking", dispersal(DispersalMessage::Lacking { value })),
        ("dispersal-recall", dispersal(DispersalMessage::Recall { value, is_all: true })),
        (
            "dispersal-recalled",
            dispersal(DispersalMessage::Recalled { value, shards: Some(unordered) }),
        ),
        ("dispersal-recalled-none", dispersal(DispersalMessage::Recalled { value, shards: None })),
    ]
}

fn decode(bytes: Bytes) -> Option<(Sender, PeerMessage)> {
    PeerMessage::decode(Tag::of(&bytes)?, bytes).ok()
}

/// A new message gets a new file. A file that is there must never change.
#[test]
fn every_message_has_the_bytes_of_its_file() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../fuzz/corpus/peers");
    let mut tags = Vec::new();
    for (name, message) in samples() {
        let (file, bytes) = (folder.join(name), message.encode(SENDER).concat());
        if !file.exists() {
            std::fs::write(&file, &bytes).unwrap();
            panic!("{} is new: commit it", file.display());
        }
        assert_eq!(bytes, std::fs::read(file).unwrap(), "{name}");
        tags.extend(Tag::of(&bytes));
        assert_eq!(decode(bytes.into()), Some((SENDER, message)), "{name}");
    }
    tags.dedup();
    assert_eq!(tags, Tag::ALL);
}

#[test]
fn no_part_of_a_message_is_read() {
    for (name, message) in samples() {
        let bytes = Bytes::from(message.encode(SENDER).concat());
        let is_read = (0..bytes.len()).any(|cut| decode(bytes.slice(..cut)).is_some());
        assert!(!is_read, "{name}");
    }
}

/// Node 1 passes on values of the leader 2, which only later speaks to this node itself.
#[test]
fn a_relayed_value_is_taken_only_from_the_leader_that_is_followed() {
    let (now, mut replica) = (Instant::ZERO, first_of_three());
    let ballot = Ballot { round: 1, node: 2 };
    let is_recorded = |replica: &mut crate::replica::Replica| {
        assert!(replica.handle_peer_message(now, address(1), SENDER, relayed(ballot)));
        let mut records = Vec::new();
        while let Some(output) = replica.poll_output(now) {
            if let Output::Persist { records: batch, .. } = output {
                records.extend(batch);
            }
        }
        records.iter().any(|record| matches!(record, Record::Accept { .. }))
    };
    // A node with a new directory would wait for its admission.
    replica.paxos.bar(now, false);
    assert!(!is_recorded(&mut replica));
    replica.paxos.bar(now, false);
    replica.paxos.handle_message(
        now,
        2,
        Message::Heartbeat { ballot, sequence: 1, commit: Slot(0) },
    );
    assert!(is_recorded(&mut replica));
}

#[test]
#[cfg(mutants)]
fn a_node_that_takes_any_relayed_value_is_found() {
    use crate::mutant::{Mutant, breaking};
    let (outcome, reached) = breaking(
        &[Mutant::TakesAnyRelay],
        a_relayed_value_is_taken_only_from_the_leader_that_is_followed,
    );
    assert!(outcome.is_err() && reached > 0);
}
