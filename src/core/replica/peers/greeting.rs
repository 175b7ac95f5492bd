//! Greetings between nodes: their settings, and how far their logs have come.
//!
//! Nodes compare the settings that must be equal by name. Nodes with different settings ignore each
//! other's messages (rule 18).
//!
//! Each node also reports its last durable promise and its last durable accepted slot to all
//! others. A node that starts behind its own report has an old copy of its directory, which lacks
//! later promises. Its peers therefore refuse it like a node that lost its directory (rule 20), and
//! record that on disk. They keep the reports in memory only: if all of them have restarted since,
//! the copy is not recognized.
//!
//! Invariant: a node accepts no other message of a process before its greeting, so no message of an
//! old copy counts. This holds for each address. A node that has moved must greet again, because
//! its first greeting is ignored until the old address is silent.
//!
//! Greetings also carry the features of the program, and the reports of `healing` and `lag`.
//!
//! Older program versions count a greeting as garbage, and need not send one.

use super::message::{PeerMessage, Sender};
use crate::config::{Agreed, NamedPolicy};
use crate::mutant::{Mutant, Rule, breaks, enforced};
use crate::paxos::{Feature, Features, LinkReport, PeerReport, Ticket};
use crate::replica::Replica;
use crate::storage::Recovered;
use crate::time::{Duration, Instant};
use crate::transport::MessageId;
use crate::types::{Ballot, Bytes, DecodeError, NodeId, NodeSet, Reader, Record, Slot, Writer};
use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

/// How far a log has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::replica) struct LogReach {
    promised: Ballot,
    /// The last slot that is accepted or known to be chosen.
    last: Slot,
}

/// A greeting, in which a node describes itself to a peer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::replica) struct Greeting {
    /// Number of starts of its directory.
    boot: u64,
    /// Random name of the process.
    life: u64,
    /// If true, `reach` is what the log held at the start; otherwise, what is durable now.
    is_start: bool,
    reach: LogReach,
    /// The [`Agreed`] settings as text; empty if they were sent before.
    settings: Bytes,
    /// True if the sender has no greeting from this address of the receiver.
    wants_answer: bool,
    /// The last slot up to which the sender durably holds its shards. Older programs send none.
    held: Option<Slot>,
    features: Features,
    /// True if the sender's promises do not count in some slots (rule 13).
    is_doubting: bool,
    /// If the sender's disk is full, the last slot that may have shards from a leader.
    full_after: Option<Slot>,
    /// The policies that the sender's program has added to the built-in ones, with spaces between.
    policies: String,
    /// Older programs send none.
    link: Option<LinkReport>,
}

/// What a node knows of its peers' logs and settings, and tells them of its own.
#[derive(Debug)]
pub(in crate::replica) struct Greetings {
    /// Random name of this process.
    pub(in crate::replica) life: u64,
    own: Agreed,
    started: LogReach,
    durable: LogReach,
    /// Reach of the records that are being written, by ticket.
    written: VecDeque<(Ticket, LogReach)>,
    told: LogReach,
    tell_at: Instant,
    /// The address from which each peer has greeted this node last.
    heard_from: BTreeMap<u8, SocketAddr>,
    /// The first greeting that was sent to each node at its present address.
    greeted: BTreeMap<u8, (SocketAddr, MessageId)>,
    peers: BTreeMap<u8, PeerProgress>,
    /// Nodes that differ in a setting that must be equal.
    pub(in crate::replica) different: NodeSet,
    /// Nodes that have shown the same settings.
    pub(in crate::replica) agreeing: NodeSet,
    /// The added policies of each peer that has greeted.
    policies: BTreeMap<u8, String>,
}

/// The furthest progress that a peer has reported for its data directory.
#[derive(Clone, Copy, Debug, Default)]
struct PeerProgress {
    incarnation: u64,
    boot: u64,
    life: u64,
    /// The furthest progress that earlier processes of the peer have reported.
    before: LogReach,
    reach: LogReach,
    has_gone_back: bool,
}

impl LogReach {
    fn of(recovered: &Recovered) -> Self {
        let entries = recovered.entries.last().map_or(Slot::ZERO, |entry| entry.meta.slot());
        let faulty = recovered.faulty.last().copied().unwrap_or(Slot::ZERO);
        let last = match recovered.unknown_damage {
            // The damaged record may be the last one, so the log must not look like an old copy.
            // The node reports the damage itself.
            true => UNKNOWN,
            false => entries.max(faulty).max(recovered.chosen).max(recovered.floor),
        };
        Self { promised: recovered.promised, last }
    }

    fn max(self, other: Self) -> Self {
        Self { promised: self.promised.max(other.promised), last: self.last.max(other.last) }
    }

    fn is_behind(self, other: Self) -> bool {
        self.promised < other.promised || self.last < other.last
    }
}

impl Greeting {
    pub(super) fn write(&self, to: &mut Writer) {
        to.u64(self.boot);
        to.u64(self.life);
        to.u8(u8::from(self.is_start));
        self.reach.promised.write(to);
        to.u64(self.reach.last.0);
        to.small(&self.settings);
        to.u8(u8::from(self.wants_answer));
        if let Some(held) = self.held {
            to.u64(held.0);
            FLAGS_OF_OLDER.into_iter().for_each(|flag| to.u8(flag));
            to.u32(self.features.0);
            to.u8(u8::from(self.is_doubting));
            let has_policies = !self.policies.is_empty();
            let fetched_value_bytes = self.link.and_then(|link| link.fetched_value_bytes);
            let follows = u8::from(self.full_after.is_some()) * IS_FULL
                + u8::from(has_policies) * ADDS
                + u8::from(self.link.is_some()) * HAS_LINK
                + u8::from(fetched_value_bytes.is_some()) * FETCHES;
            to.u8(follows);
            self.full_after.into_iter().for_each(|slot| to.u64(slot.0));
            if has_policies {
                to.small(self.policies.as_bytes());
            }
            if let Some(link) = self.link {
                to.u64(link.intake);
                to.u64(link.state_bytes);
                to.u8(u8::from(link.is_catching_up));
                to.u8(u8::from(link.is_saturated));
            }
            fetched_value_bytes.into_iter().for_each(|bytes| to.u32(bytes));
        }
    }

    /// Parses a greeting. Bytes that a later program version appends are ignored.
    pub(super) fn read(from: &mut Reader) -> Result<Self, DecodeError> {
        let mut greeting = Self {
            boot: from.u64("boot")?,
            life: from.u64("life")?,
            is_start: from.u8("is_start")? != 0,
            reach: LogReach { promised: Ballot::read(from)?, last: Slot(from.counter("last")?) },
            settings: from.bytes("settings")?,
            wants_answer: from.u8("wants_answer")? != 0,
            held: from.counter("held").ok().map(Slot),
            features: Features::default(),
            is_doubting: false,
            full_after: None,
            policies: String::new(),
            link: None,
        };
        // Older programs name no features, and are known by where their greetings end.
        if greeting.held.is_some() {
            greeting.features = Features::up_to(Feature::WideCodes);
        }
        if FLAGS_OF_OLDER.iter().all(|_| from.u8("flag").is_ok()) {
            greeting.features = Features::up_to(Feature::ReadIndex);
        }
        if let Ok(bits) = from.u32("features") {
            greeting.features = Features(bits);
            greeting.is_doubting = from.u8("is_doubting")? != 0;
            let follows = from.u8("follows")?;
            let is_full = follows & IS_FULL != 0;
            greeting.full_after =
                is_full.then(|| from.counter("full_after")).transpose()?.map(Slot);
            if follows & ADDS != 0 {
                greeting.policies = from.text("policies")?;
            }
            if follows & HAS_LINK != 0 {
                greeting.link = Some(LinkReport {
                    intake: from.counter("intake")?,
                    state_bytes: from.counter("state_bytes")?,
                    is_catching_up: from.u8("is_catching_up")? != 0,
                    is_saturated: from.u8("is_saturated")? != 0,
                    fetched_value_bytes: (follows & FETCHES != 0)
                        .then(|| from.u32("fetched_value_bytes"))
                        .transpose()?,
                });
            }
        }
        Ok(greeting)
    }
}

impl Greetings {
    pub(in crate::replica) fn new(
        now: Instant,
        own: Agreed,
        life: u64,
        recovered: &Recovered,
    ) -> Self {
        let started = LogReach::of(recovered);
        // With unknown damage, reports begin at slot 0 and grow with new records. They would never
        // grow from `UNKNOWN`, which is above all slots.
        let known = if started.last == UNKNOWN { Slot::ZERO } else { started.last };
        let durable = LogReach { last: known, ..started };
        Self {
            life,
            own,
            started,
            durable,
            written: VecDeque::new(),
            told: durable,
            tell_at: now,
            heard_from: BTreeMap::new(),
            greeted: BTreeMap::new(),
            peers: BTreeMap::new(),
            different: NodeSet::EMPTY,
            agreeing: NodeSet::EMPTY,
            policies: BTreeMap::new(),
        }
    }

    /// True if `node` has greeted, and its program has not added the policy `name`.
    pub(in crate::replica) fn lacks_policy(&self, node: u8, name: &str) -> bool {
        self.policies.get(&node).is_some_and(|names| names.split(' ').all(|known| known != name))
    }

    /// Records that `records` are being written under `ticket`.
    pub(in crate::replica) fn write(&mut self, ticket: Ticket, records: &[Record]) {
        let mut reach = LogReach::default();
        for record in records {
            let (promised, last) = match record {
                Record::Promise { ballot } => (*ballot, Slot::ZERO),
                Record::Accept { ballot, meta, .. } => (*ballot, meta.slot()),
                Record::Chosen { slot } => (Ballot::ZERO, *slot),
                Record::Peer { .. } | Record::Index { .. } => continue,
            };
            reach = reach.max(LogReach { promised, last });
        }
        self.written.push_back((ticket, reach));
    }

    /// Records that everything up to `ticket` is durable.
    pub(in crate::replica) fn persisted(&mut self, ticket: Ticket) {
        while let Some((_, reach)) = self.written.pop_front_if(|(needed, _)| *needed <= ticket) {
            self.durable = self.durable.max(reach);
        }
    }

    /// True if this directory of `node` lacks records that it once had.
    pub(in crate::replica) fn has_gone_back(&self, node: NodeId, incarnation: u64) -> bool {
        let progress =
            self.peers.get(&node.0).filter(|progress| progress.incarnation == incarnation);
        progress.is_some_and(|progress| !enforced(Rule::LogsNeverGoBack, !progress.has_gone_back))
    }

    fn learn(&mut self, sender: Sender, greeting: &Greeting) {
        let incarnation = sender.incarnation;
        let Greeting { boot, life, reach, is_start, .. } = *greeting;
        let progress = self.peers.entry(sender.node.0).or_default();
        if progress.incarnation != incarnation {
            *progress = PeerProgress { incarnation, ..PeerProgress::default() };
        }
        if progress.life != life {
            progress.has_gone_back |= progress.life != 0 && boot <= progress.boot;
            (progress.life, progress.boot) = (life, progress.boot.max(boot));
            progress.before = progress.reach;
        }
        progress.has_gone_back |= is_start && reach.is_behind(progress.before);
        if reach.last < UNKNOWN {
            progress.reach = progress.reach.max(reach);
        }
    }
}

impl Replica {
    /// True if this node knows that the log of `node` had come further than `recovered`.
    #[must_use]
    pub fn knows_later(&self, node: NodeId, recovered: &Recovered) -> bool {
        let progress = self.greetings.peers.get(&node.0);
        progress.is_some_and(|progress| LogReach::of(recovered).is_behind(progress.reach))
    }

    /// Greets every peer. This precedes all other messages.
    pub(in crate::replica) fn greet_all(&mut self, now: Instant) {
        for node in self.paxos.contacts().iter() {
            if let Some(address) = self.paxos.address(node) {
                self.greet(now, node, address, true);
            }
        }
    }

    /// True if `node` has this process's greeting. Otherwise greets it, unless that is under way.
    pub(in crate::replica) fn has_greeted(
        &mut self,
        now: Instant,
        node: u8,
        address: SocketAddr,
    ) -> bool {
        let greeted = self.greetings.greeted.get(&node).filter(|(to, _)| *to == address);
        match greeted.map_or(Some(false), |(to, id)| self.transport.has_arrived(*to, *id)) {
            Some(true) => true,
            None => false,
            // The transport gives a message up when its peer is silent for long.
            Some(false) => {
                self.greetings.greeted.remove(&node);
                self.greet(now, node, address, true);
                false
            }
        }
    }

    /// True if `node` has greeted this node from `address`, or never, like older program versions.
    /// Otherwise asks for a greeting.
    pub(in crate::replica) fn has_greeting_from(
        &mut self,
        now: Instant,
        node: u8,
        address: SocketAddr,
    ) -> bool {
        let heard_from = self.greetings.heard_from.get(&node);
        if heard_from.is_none_or(|known| *known == address) {
            return true;
        }
        if self.has_greeted(now, node, address) {
            self.greet(now, node, address, true);
        }
        false
    }

    /// Sends a greeting. If `is_start`, it holds the settings and what the log held at the start.
    fn greet(&mut self, now: Instant, node: u8, to: SocketAddr, is_start: bool) {
        let settings = if is_start { self.greetings.own.to_text() } else { String::new() };
        let registered = NamedPolicy::all().filter(|policy| policy.is_registered());
        let greeting = Greeting {
            boot: self.boot,
            life: self.greetings.life,
            is_start,
            reach: if is_start { self.greetings.started } else { self.greetings.durable },
            settings: settings.into(),
            wants_answer: self.greetings.heard_from.get(&node) != Some(&to),
            held: Some(self.held()),
            features: Features::OWN,
            is_doubting: !self.paxos.is_sound(),
            full_after: self.paxos.full_after(),
            policies: registered.map(NamedPolicy::name).collect::<Vec<_>>().join(" "),
            link: Some(self.link_report()),
        };
        let sent = self.send_at(now, node, to, &PeerMessage::Greeting(Box::new(greeting)));
        if let (Some(id), true) = (sent, is_start) {
            // A peer that restarts does not get what was on its way to its last start.
            let known = self.greetings.greeted.get(&node).filter(|(at, _)| *at == to);
            let is_lost = |first| self.transport.has_arrived(to, first) == Some(false);
            if known.is_none_or(|(_, first)| is_lost(*first)) {
                self.greetings.greeted.insert(node, (to, id));
            }
        }
    }

    /// Tells the peers that have greeted this node how far its log has come, if that has changed
    /// or `is_due`. The others are then greeted again.
    pub(in crate::replica) fn tell_reach(&mut self, now: Instant, is_due: bool) {
        let durable = self.greetings.durable;
        if !is_due && (now < self.greetings.tell_at || durable == self.greetings.told) {
            return;
        }
        (self.greetings.told, self.greetings.tell_at) = (durable, now + TELL_INTERVAL);
        for node in self.paxos.contacts().iter() {
            let Some(address) = self.paxos.address(node).filter(|_| !self.has_lost_address(node))
            else {
                continue;
            };
            if self.greetings.heard_from.contains_key(&node) {
                self.greet(now, node, address, false);
            } else if self.config.cluster.rank(NodeId(node)).is_none() {
                // Two nodes that have joined later may have had no other reason to meet.
                self.has_greeted(now, node, address);
            } else if is_due && self.has_greeted(now, node, address) {
                // The peer has ignored the greeting if it still expected this node elsewhere.
                self.greet(now, node, address, true);
            }
        }
    }

    /// Notes how far the sender's log has come, before its data directory is checked.
    pub(super) fn note_progress(&mut self, from: SocketAddr, sender: Sender, greeting: &Greeting) {
        self.greetings.heard_from.insert(sender.node.0, from);
        // Another directory with the same id must not overwrite what is known of the right one.
        if self.paxos.other_directory(sender.node, sender.incarnation).is_none() {
            self.greetings.learn(sender, greeting);
        }
    }

    pub(super) fn handle_greeting(
        &mut self,
        now: Instant,
        from: SocketAddr,
        node: NodeId,
        greeting: &Greeting,
    ) {
        self.compare_settings(node, &greeting.settings);
        let held = greeting.held.filter(|_| !self.greetings.different.contains(node.0));
        self.hear_held(now, node.0, held, greeting.full_after);
        let report = PeerReport {
            features: greeting.features,
            is_doubting: greeting.is_doubting,
            is_full: greeting.full_after.is_some(),
            link: held.and(greeting.link),
        };
        self.paxos.handle_peer_report(now, node.0, &report);
        self.greetings.policies.insert(node.0, greeting.policies.clone());
        if greeting.wants_answer {
            self.greet(now, node.0, from, true);
            self.greet(now, node.0, from, false);
        }
    }

    fn compare_settings(&mut self, node: NodeId, settings: &Bytes) {
        let text = std::str::from_utf8(settings).ok();
        let Some(theirs) = text.and_then(Agreed::from_text) else { return };
        let difference = self.greetings.own.difference(&theirs);
        let Some(setting) = difference.filter(|_| !breaks(Mutant::IgnoresSettings)) else {
            self.greetings.different.remove(node.0);
            self.greetings.agreeing.insert(node.0);
            return;
        };
        self.greetings.agreeing.remove(node.0);
        if !self.greetings.different.contains(node.0) {
            self.greetings.different.insert(node.0);
            self.notices.push_back(format!(
                "does not hear {node}: {} is {} in this node's cluster file, and {} in its: {}",
                setting.name,
                setting.here,
                setting.there,
                setting.remedy()
            ));
        }
    }
}

/// Two bytes by which programs without named features see that a peer has all of theirs.
const FLAGS_OF_OLDER: [u8; 2] = [1, 1];
/// Bits that announce the slot of a full disk, the names of added policies, and the report of the link.
const IS_FULL: u8 = 1;
const ADDS: u8 = 2;
const HAS_LINK: u8 = 4;
const FETCHES: u8 = 8;
/// Interval between reports. Peers may not know of the progress since the last one.
const TELL_INTERVAL: Duration = Duration::from_millis(250);
/// A slot above all others, for a log with a damaged record that may be of any slot.
const UNKNOWN: Slot = Slot(u64::MAX >> 2);

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::config::Policy;
    use crate::kv::Admin;
    use crate::paxos::{Envelope, Message};
    use crate::replica::testing::{address, first_of_three};

    pub(in crate::replica::peers) fn greeting() -> Greeting {
        Greeting {
            boot: 1,
            life: 1,
            is_start: true,
            reach: LogReach::default(),
            settings: Bytes::new(),
            wants_answer: true,
            held: Some(Slot(5)),
            features: Features::up_to(Feature::Dispersal),
            is_doubting: false,
            full_after: None,
            policies: String::new(),
            link: None,
        }
    }

    /// A greeting with every optional field.
    pub(in crate::replica::peers) fn full_greeting() -> Greeting {
        let link =
            LinkReport { intake: 5, state_bytes: 6, is_catching_up: true, ..LinkReport::default() };
        Greeting {
            reach: LogReach { promised: Ballot { round: 2, node: 1 }, last: Slot(6) },
            settings: Bytes::from_static(b"settings"),
            is_doubting: true,
            full_after: Some(Slot(3)),
            policies: "mine yours".to_owned(),
            link: Some(link),
            ..greeting()
        }
    }

    fn bytes_of(greeting: &Greeting) -> Bytes {
        let mut to = Writer::new();
        greeting.write(&mut to);
        to.into_bytes()
    }

    fn hear(
        replica: &mut Replica,
        now: Instant,
        from: SocketAddr,
        node: u8,
        said: Greeting,
    ) -> bool {
        let sender = Sender { node: NodeId(node), incarnation: 9 };
        replica.handle_peer_message(now, from, sender, PeerMessage::Greeting(said.into()))
    }

    #[test]
    fn a_node_that_has_moved_is_heard_after_it_has_greeted_from_there() {
        let (mut now, mut replica) = (Instant::ZERO, first_of_three());
        assert!(hear(&mut replica, now, address(1), 1, greeting()));
        let elsewhere = SocketAddr::from(([10, 0, 1, 1], 7000));
        assert!(!hear(&mut replica, now, elsewhere, 1, greeting()), "it is not silent at home");
        now = now + Duration::from_secs(10);
        let message = Message::Refused { incarnation: replica.incarnation };
        let envelope = || Envelope { from: NodeId(1), incarnation: 9, message: message.clone() };
        assert!(!replica.handle_envelope(now, elsewhere, envelope()), "it has not greeted");
        assert!(hear(&mut replica, now, elsewhere, 1, greeting()));
        assert!(replica.handle_envelope(now, elsewhere, envelope()));
    }

    #[test]
    fn a_greeting_survives_what_later_programs_append() {
        let mut fetching = full_greeting();
        fetching.link.as_mut().unwrap().fetched_value_bytes = Some(16_384);
        for sent in [greeting(), full_greeting(), fetching] {
            let bytes = [&bytes_of(&sent)[..], &[7; 9]].concat();
            assert_eq!(Greeting::read(&mut Reader::new(bytes.into())), Ok(sent));
        }
    }

    #[test]
    fn nothing_new_begins_while_a_member_runs_an_older_program_or_has_never_greeted() {
        let (now, mut replica) = (Instant::ZERO, first_of_three());
        let wide = Admin::Policy { policy: Policy::Hybrid, k: 3, m: 0, hybrid_bytes: None };
        // Older programs end their greetings so many bytes earlier.
        let mut greet = |node: u8, cut: usize| {
            let bytes = bytes_of(&greeting());
            let older = Greeting::read(&mut Reader::new(bytes.slice(..bytes.len() - cut))).unwrap();
            assert!(hear(&mut replica, now, address(node), node, older));
            [
                replica.misunderstanding(&wide).is_none(),
                replica.unknown_policy("flexraft").is_none(),
                replica.paxos.features().with(Feature::FullDiskReports).contains(node),
            ]
        };
        assert_eq!(greet(1, 0), [false, false, true]);
        assert_eq!(greet(2, 16), [false, false, false]);
        assert_eq!(greet(2, 8), [true, false, false]);
        assert_eq!(greet(2, 6), [true, true, false]);
        assert_eq!(greet(2, 0), [true, true, true]);
        assert_eq!(greet(2, 16), [false, false, false], "it was downgraded");
    }
}
