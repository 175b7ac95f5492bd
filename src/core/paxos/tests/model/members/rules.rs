//! The real `decide` and the real `Proposal::is_chosen_in`, asked about states of the model.
//!
//! To break a rule of these two, the model changes what they are given, and never the functions.

use super::super::super::super::message::{PromiseEntry, ShardedValue};
use super::setup::{Broken, Setup, stranger};
use super::state::{Accepted, CLOSING, Kept, NEW, NODES};
use crate::config::{Configuration, Seat};
use crate::paxos::candidate::promises::{Collected, Decision, SlotDecision, decide};
use crate::paxos::leader::proposal::{NextQuorum, Proposal};
use crate::types::{
    Ballot, Bytes, Digest, NodeSet, Protection, Shard, ShardSet, Slot, ValueId, ValueMeta,
};
use std::sync::Mutex;

/// What the promises say of one slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Found {
    /// It is applied somewhere: nothing is proposed there.
    Applied,
    /// Nobody accepted anything there or behind it, so the leader proposes a value of its own.
    Free,
    /// Something was accepted behind it, so the leader proposes a no-op.
    NoOp,
    /// This value id may be chosen.
    Value(u8),
    /// The slot lies behind the entry that starts other members.
    Behind,
}

/// What a leader does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outcome {
    pub end: Found,
    pub next: Found,
    /// True if the new members decide.
    pub is_new: bool,
}

/// The promises by node; 0 for none.
pub type Said = [u16; NODES];

const END: Slot = Slot(1);
const NEXT: Slot = Slot(2);
/// The flag in a value id of either slot.
const FLAG: u8 = CLOSING | NEW;

/// The rules of a run. Each question is asked once.
pub struct Rules {
    pub old: Configuration,
    pub new: Configuration,
    /// The members whose promises count, before the closing entry and after it.
    counted: [Configuration; 2],
    /// Whether a set of acknowledgements, as bits, chooses the closing entry, another value among
    /// the old members, or one among the new.
    closing: Vec<bool>,
    closing_by_both: Vec<bool>,
    by_old: Vec<bool>,
    by_new: Vec<bool>,
    /// True for the mutant `OldEpochOvertakes`.
    is_overtaken: bool,
    known: Mutex<Vec<(Said, Option<Outcome>)>>,
}

const PLACES: usize = 1 << 18;

impl Rules {
    pub fn new(setup: &Setup) -> Self {
        let [old, new] = setup.configurations();
        let counted =
            [&old, &new].map(|configuration| match setup.breaks(Broken::CountsStrangers) {
                true => with_strangers(setup, configuration),
                false => configuration.clone(),
            });
        let closing_by_both = table(&old, Some(&new));
        let (by_old, by_new) = (table(&old, None), table(&new, None));
        let is_by = |broken| setup.breaks(broken);
        let closing = match (is_by(Broken::ClosesByOldAlone), is_by(Broken::ClosesByNewAlone)) {
            (true, _) => by_old.clone(),
            (false, true) => by_new.clone(),
            (false, false) => closing_by_both.clone(),
        };
        let is_overtaken = setup.breaks(Broken::OldEpochOvertakes);
        // A key without promises decides nothing.
        let known = Mutex::new(vec![([0; NODES], None); PLACES]);
        Self { old, new, counted, closing, closing_by_both, by_old, by_new, is_overtaken, known }
    }

    /// True if `id` is chosen in the slot that may end the change.
    pub fn is_end_chosen(&self, id: u8, acks: u8) -> bool {
        let table = if id & CLOSING == 0 { &self.by_old } else { &self.closing };
        table[usize::from(acks)]
    }

    /// True if a value is chosen in the slot behind it.
    pub fn is_next_chosen(&self, is_new: bool, acks: u8) -> bool {
        let table = if is_new { &self.by_new } else { &self.by_old };
        table[usize::from(acks)]
    }

    /// True if an acknowledgement of `node` counts for a value that these members choose.
    pub fn is_counted(&self, node: usize, (by_old, by_new): (bool, bool)) -> bool {
        let node = u8::try_from(node).unwrap();
        by_old && self.old.is_member(node) || by_new && self.new.is_member(node)
    }

    /// True if these nodes choose the closing entry among the old members and among the new.
    pub fn is_by_both(&self, acks: u8) -> bool {
        self.closing_by_both[usize::from(acks)]
    }

    /// True if these promises may decide anything, now or once one tells of the new members.
    pub fn may_decide(&self, nodes: u8) -> bool {
        self.counted.iter().any(|configuration| {
            let counted = NodeSet(u64::from(nodes)).intersection(configuration.ids());
            counted.count() >= configuration.rules.quorums().prepare
        })
    }

    /// What a leader decides with these promises; `None` if they do not suffice.
    pub fn decide(&self, said: Said) -> Option<Outcome> {
        let mut key = 0_u64;
        for word in said {
            key = (key << 16 ^ u64::from(word)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
            key ^= key >> 29;
        }
        let place = usize::try_from(key >> 32).unwrap() % PLACES;
        let mut known = self.known.lock().unwrap();
        if known[place].0 != said {
            known[place] = (said, self.ask(said, false));
        }
        known[place].1
    }

    /// For a mutant only: what the same promises say of the slot behind the closing entry.
    pub fn decide_behind(&self, said: Said) -> Found {
        self.ask(said, true).map_or(Found::Free, |outcome| outcome.next)
    }

    fn ask(&self, said: Said, is_behind: bool) -> Option<Outcome> {
        let given = said.iter().zip(0_u8..).filter(|(said, _)| **said != 0);
        let promises =
            given.map(|(said, node)| (node, self.whole(Kept::of_said(*said), is_behind))).collect();
        match decide(&promises) {
            Decision::Wait => None,
            Decision::Lead { applied, configuration, proposals } => {
                let mut proposals = proposals.iter();
                let end = if applied >= END { Found::Applied } else { found(proposals.next()) };
                let next = match end {
                    Found::Value(id) if id & CLOSING != 0 => Found::Behind,
                    Found::Applied
                    | Found::Free
                    | Found::NoOp
                    | Found::Value(_)
                    | Found::Behind => found(proposals.next()),
                };
                assert_eq!(proposals.next(), None, "{end:?} and {next:?}, and more");
                let is_new = configuration.rules.epoch == self.new.rules.epoch;
                Some(Outcome { end, next, is_new })
            }
        }
    }

    /// A complete promise, as `Paxos::start_promise` makes it. With `is_behind` it is made as if
    /// the entry in `end` were applied, and had started nothing.
    fn whole(&self, kept: Kept, is_behind: bool) -> Collected {
        let mut entries = Vec::new();
        if kept.end.at != 0 && !is_behind {
            entries.push(self.entry(END, kept.end));
        }
        if kept.next.at != 0 {
            entries.push(self.entry(NEXT, kept.next));
        }
        let [old, new] = &self.counted;
        let is_new = kept.has_applied && kept.end.id & CLOSING != 0 && !is_behind;
        let applied = if kept.has_applied || is_behind { END } else { Slot::ZERO };
        Collected::whole(applied, if is_new { new } else { old }.clone(), entries)
    }

    /// The members in whose epoch a value without [`NEW`] lies; for a mutant only, the new ones.
    fn proposers(&self, slot: Slot) -> &Configuration {
        if slot == NEXT && self.is_overtaken { &self.new } else { &self.old }
    }

    fn entry(&self, slot: Slot, accepted: Accepted) -> PromiseEntry {
        PromiseEntry::Accepted {
            ballot: ballot(accepted.at),
            claimed: ShardSet::one(0),
            value: ShardedValue {
                meta: meta(slot, accepted.id, self.proposers(slot), &self.new),
                shards: vec![Shard::new(0, Bytes::from_static(b"ab"))],
            },
        }
    }
}

fn ballot(round: u8) -> Ballot {
    Ballot { round: u64::from(round), node: 0 }
}

fn meta(slot: Slot, id: u8, old: &Configuration, new: &Configuration) -> ValueMeta {
    let is_closing = slot == END && id & CLOSING != 0;
    let configuration = if slot == NEXT && id & NEW != 0 { new } else { old };
    let put = || Bytes::from_static(b"put");
    ValueMeta {
        id: ValueId { origin: ballot(id & !FLAG), slot },
        epoch: configuration.rules.epoch,
        code: old.rules.copies(),
        payload_bytes: 2,
        digest: Digest(u128::from(id)),
        protection: Protection::default(),
        header: if is_closing { new.encode() } else { put() },
    }
}

fn found(proposal: Option<&SlotDecision>) -> Found {
    match proposal {
        None => Found::Free,
        Some(SlotDecision::NoOp) => Found::NoOp,
        Some(SlotDecision::Value { meta, .. }) => {
            Found::Value(u8::try_from(meta.digest.0).unwrap())
        }
    }
}

/// The same rules, with every node of the model as a member.
fn with_strangers(setup: &Setup, configuration: &Configuration) -> Configuration {
    // The seat has an incarnation of its own, so that the lists stay different.
    let seat = |id: u8| Seat { incarnation: 1, ..stranger(id) };
    let nodes = u8::try_from(setup.nodes().len()).unwrap();
    let strangers = (0..nodes).filter(|id| !configuration.is_member(*id)).map(seat);
    let members = configuration.members.iter().copied().chain(strangers).collect();
    Configuration { members, ..configuration.clone() }
}

/// For each set of acknowledgements, whether the real rule takes a value proposed under
/// `configuration` for chosen. `also` is what `Leader::propose` notes of an entry that starts other
/// members.
fn table(configuration: &Configuration, also: Option<&Configuration>) -> Vec<bool> {
    let chosen = |set: usize| {
        let next_quorum = also.map(|next| NextQuorum {
            members: next.members.clone(),
            prepare: next.rules.quorums().prepare,
        });
        let value =
            ShardedValue { meta: meta(NEXT, 1, configuration, configuration), shards: Vec::new() };
        let mut proposal = Proposal::modelled(value, next_quorum);
        for node in (0_u8..).take(NODES).filter(|node| set & 1 << node != 0) {
            proposal.acks.add(node, ShardSet::one(0));
        }
        proposal.is_chosen_in(configuration)
    };
    (0..1 << NODES).map(chosen).collect()
}
