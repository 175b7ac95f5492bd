//! Sealed datagrams: the layer between the transport and the network in a cluster with keys.
//!
//! A session consists of fresh keys for two peers. They are made in one round trip of Noise, which
//! only a holder of the pre-shared key can begin or answer. A session seals whole datagrams and
//! accepts each once, in any order. This layer never retransmits: lost datagrams, handshakes
//! included, are sent again when the transport sends again.
//!
//! Rules:
//! - **S1:** A datagram causes no action and no state before a key has opened it.
//! - **S2:** A first message names the address that it is for, and a member's also the one that it
//!   is from, so it is useless elsewhere. A session accepts datagrams from its peer's address only.
//! - **S3:** A new session replaces the old one only after an authentic datagram has arrived over
//!   it, which replaying a first message cannot cause. The previous session still opens datagrams
//!   in flight.
//! - **S4:** Datagrams to and from a member's address use the members' key. An address has sessions
//!   by one key at a time, and what it said by one key does not count for another.
//! - **S5:** Clients begin handshakes and never answer them. Nodes answer all, and begin them with
//!   members.
//!
//! Source: the Noise protocol framework, rev. 34; WireGuard (Donenfeld, NDSS'17) for rule S3.

mod noise;
mod peers;
mod session;
mod stats;
#[cfg(test)]
mod tests;
mod window;

pub use session::SEAL_BYTES;
pub use stats::{SealStats, Stranger};

use crate::config::{Key, Keys};
use crate::time::{Duration, Instant};
use crate::transport::{Transmit, Transport, wire};
use chacha20::ChaCha20Rng;
use noise::{BegunHandshake, HANDSHAKE_BYTES};
use peers::PeerSessions;
use rand_core::{Rng as _, SeedableRng as _};
use session::{SealError, SealSession};
use std::collections::{BTreeMap, VecDeque};
use std::net::{IpAddr, SocketAddr};

/// Length of the kind and the receiver's session number.
const HEAD_BYTES: usize = 4;
/// Length of an IP address as IPv6, and a port.
const ADDRESS_BYTES: usize = 18;
/// Length of a first message's payload: the initiator's session number, the receiver's address, and
/// a member's own address.
const FIRST_BYTES: usize = 4 + 2 * ADDRESS_BYTES;
const NUMBERS: u32 = 1 << 24;

/// The key that a peer has shown, which determines what it may send.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Party {
    /// The members' key, which allows every message.
    Member,
    /// The clients' or the operators' key, which allows requests. [`Transport::may_operate`] tells
    /// them apart.
    Client,
}

/// The key that a peer uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum KeyOf {
    Members,
    Operators,
    Clients,
}

/// The settings for sealing.
#[derive(Clone, Debug)]
pub struct SealConfig {
    /// The keys that this process has.
    pub keys: Keys,
    /// For a node, its address. `None` for a client, which answers no handshakes.
    pub listens_at: Option<SocketAddr>,
    /// 32 unpredictable bytes, used for one start only.
    pub entropy: [u8; 32],
    /// A session is renewed after this many datagrams in one direction. Above 2^23, the safety
    /// margin of AES-GCM becomes thin (RFC 9001, appendix B).
    pub renew_datagrams: u64,
    /// A session of this age is renewed when something is sent.
    pub renew_after: Duration,
}

impl SealConfig {
    /// Settings with the default bounds.
    #[must_use]
    pub const fn new(keys: Keys, listens_at: Option<SocketAddr>, entropy: [u8; 32]) -> Self {
        let renew_after = Duration::from_secs(600);
        Self { keys, listens_at, entropy, renew_datagrams: 1 << 22, renew_after }
    }
}

impl KeyOf {
    const fn find(self, keys: &Keys) -> Option<&Key> {
        match self {
            Self::Members => keys.members.as_ref(),
            Self::Operators => keys.operators.as_ref(),
            Self::Clients => Some(&keys.clients),
        }
    }

    const fn party(self) -> Party {
        match self {
            Self::Members => Party::Member,
            Self::Operators | Self::Clients => Party::Client,
        }
    }
}

impl Transport {
    /// True if the sender of the last message from this address may change the cluster. That takes
    /// the operators' key if the cluster has one, and any key otherwise.
    #[must_use]
    pub fn may_operate(&self, from: SocketAddr) -> bool {
        self.seal.as_ref().is_none_or(|seal| seal.may_operate(from))
    }
}

/// The kind of a sealed datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    First(KeyOf),
    Answer,
    Sealed,
}

/// The state of all sessions.
#[derive(Debug)]
pub(super) struct Seal {
    config: SealConfig,
    cluster_id: u64,
    max_peers: usize,
    random: ChaCha20Rng,
    /// The members' addresses (rule S4).
    members: Vec<SocketAddr>,
    peers: BTreeMap<SocketAddr, PeerSessions>,
    sessions: BTreeMap<u32, SealSession>,
    next_number: u32,
    /// Sessions over which no datagram has arrived yet, the oldest first.
    unconfirmed: VecDeque<u32>,
    /// Answered first messages, by their public keys, with the sessions made.
    answered: BTreeMap<u64, u32>,
    answered_order: VecDeque<u64>,
    outputs: VecDeque<Transmit>,
    stats: SealStats,
    strangers: stats::Strangers,
}

impl Seal {
    pub fn new(config: SealConfig, cluster_id: u64, max_peers: usize) -> Self {
        let mut random = ChaCha20Rng::from_seed(config.entropy);
        // A random start avoids the numbers of the last process, whose datagrams may still arrive.
        let next_number = random.next_u32() % NUMBERS;
        Self {
            config,
            cluster_id,
            max_peers,
            random,
            members: Vec::new(),
            peers: BTreeMap::new(),
            sessions: BTreeMap::new(),
            next_number,
            unconfirmed: VecDeque::new(),
            answered: BTreeMap::new(),
            answered_order: VecDeque::new(),
            outputs: VecDeque::new(),
            stats: SealStats::default(),
            strangers: stats::Strangers::default(),
        }
    }

    pub const fn stats(&self) -> SealStats {
        self.stats
    }

    /// A peer without this cluster's keys that tried to connect. Each kind is reported once.
    pub fn take_stranger(&mut self) -> Option<Stranger> {
        self.strangers.take()
    }

    /// Handles one datagram. If it is authentic and not empty, its contents are written to the
    /// start of `out`. Returns the sender's party and the length.
    pub fn handle_datagram(
        &mut self,
        now: Instant,
        from: SocketAddr,
        bytes: &[u8],
        out: &mut Vec<u8>,
    ) -> Option<(Party, usize)> {
        let Some((kind, number, rest)) = parse_head(bytes) else {
            self.stats.unsealed += 1;
            // A merely damaged datagram is not reported.
            if wire::parse(bytes, wire::binding_of(self.cluster_id)).is_ok() {
                self.strangers.note(Stranger::Unsealed { from });
            }
            return None;
        };
        match kind {
            Kind::Sealed => self.open(now, from, number, rest, out),
            Kind::First(key_of) => {
                self.handle_first(now, from, key_of, rest);
                None
            }
            Kind::Answer => {
                self.handle_answer(now, from, number, rest);
                None
            }
        }
    }

    fn open(
        &mut self,
        now: Instant,
        from: SocketAddr,
        number: u32,
        rest: &[u8],
        out: &mut Vec<u8>,
    ) -> Option<(Party, usize)> {
        let Some(session) = self.sessions.get_mut(&number).filter(|known| known.peer == from)
        else {
            self.stats.unknown += 1;
            return None;
        };
        let bytes = match session.open(rest, out) {
            Ok(bytes) => bytes,
            Err(SealError::Replayed) => {
                self.stats.replayed += 1;
                return None;
            }
            Err(SealError::Forged) => {
                self.stats.forged += 1;
                return None;
            }
        };
        session.heard_at = now;
        let (party, is_first) = (session.key_of.party(), session.answer.take().is_some());
        if is_first && !self.confirm(now, number) {
            return None;
        }
        // An empty one only proves that its sender has the keys.
        (bytes > 0).then_some((party, bytes))
    }

    /// Answers a first message from a holder of the key, once.
    fn handle_first(&mut self, now: Instant, from: SocketAddr, key_of: KeyOf, message: &[u8]) {
        let Some(own) = self.config.listens_at else {
            self.stats.misdirected += 1;
            return;
        };
        let prologue = self.prologue(key_of);
        let key = key_of.find(&self.config.keys);
        let read = key.map(|key| noise::read_first(&mut self.random, key, &prologue, message));
        self.strangers.note_handshake(from, !matches!(read, Some(Ok(_))));
        let Some(Ok((handshake, payload))) = read else {
            self.stats.foreign += 1;
            return;
        };
        let (their_number, to, named) = parse_first(&payload);
        let is_from = key_of != KeyOf::Members || named == put_address(from);
        // Rule S4: only a peer with the members' key may use a member's address.
        let is_member = self.members.contains(&from);
        if to != put_address(own) || !is_from || is_member && key_of != KeyOf::Members {
            self.stats.misdirected += 1;
            return;
        }
        let name = name_of(message);
        if let Some(number) = self.answered.get(&name) {
            // The answer may have been lost, so it is repeated. Once the session has been used, a
            // repetition is a replay.
            let session = self.sessions.get(number).filter(|session| session.peer == from);
            match session.and_then(|session| session.answer.clone()) {
                Some(answer) => self.push(from, answer),
                None => self.stats.replayed += 1,
            }
            return;
        }
        let number = self.take_number();
        let mut answer = Vec::with_capacity(HEAD_BYTES + HANDSHAKE_BYTES + 4);
        put_head(&mut answer, Kind::Answer, their_number);
        let keys = handshake.answer(&number.to_le_bytes(), &mut answer);
        let mut session = SealSession::new((key_of, from), keys, their_number, now);
        session.answer = Some(answer.clone());
        self.wait_for_use(number, session);
        self.answered.insert(name, number);
        self.answered_order.push_back(name);
        if self.answered_order.len() > ANSWERED_MAX
            && let Some(oldest) = self.answered_order.pop_front()
        {
            self.answered.remove(&oldest);
        }
        self.push(from, answer);
    }

    /// Handles the answer to our own first message.
    fn handle_answer(&mut self, now: Instant, from: SocketAddr, number: u32, message: &[u8]) {
        let begun = self.peers.get_mut(&from).and_then(|peer| peer.begun.as_mut());
        let Some(begun) = begun.filter(|begun| begun.number == number) else {
            self.stats.unknown += 1;
            return;
        };
        let Ok(theirs) = begun.state.read_answer(message) else {
            self.stats.forged += 1;
            return;
        };
        let Some(done) = self.peers.get_mut(&from).and_then(|peer| peer.begun.take()) else {
            return;
        };
        let theirs = u32::from_le_bytes(theirs) % NUMBERS;
        let session = SealSession::new((done.key_of, from), done.state.finish(), theirs, now);
        self.sessions.insert(number, session);
        self.take_up(number, true);
    }

    /// The data that both sides must agree on, beside the key.
    fn prologue(&self, key_of: KeyOf) -> [u8; 24] {
        let mut prologue = *b"DistKV sealed 1 ........";
        prologue[15] = kind_byte(Kind::First(key_of));
        prologue[16..].copy_from_slice(&self.cluster_id.to_le_bytes());
        prologue
    }

    fn take_number(&mut self) -> u32 {
        loop {
            self.next_number = (self.next_number + 1) % NUMBERS;
            let number = self.next_number;
            let is_begun =
                |peer: &PeerSessions| peer.begun.as_ref().is_some_and(|b| b.number == number);
            if !self.sessions.contains_key(&number) && !self.peers.values().any(is_begun) {
                return number;
            }
        }
    }

    fn push(&mut self, to: SocketAddr, contents: Vec<u8>) {
        if self.outputs.len() < OUTPUTS_MAX {
            self.stats.own_bytes += contents.len() as u64;
            self.outputs.push_back(Transmit { to, segment_bytes: contents.len(), contents });
        }
    }
}

/// Identifies a first message by its public key, which is never used twice.
fn name_of(message: &[u8]) -> u64 {
    message.first_chunk().map_or(0, |chunk| u64::from_le_bytes(*chunk))
}

const fn kind_byte(kind: Kind) -> u8 {
    match kind {
        Kind::First(KeyOf::Members) => 1,
        Kind::First(KeyOf::Clients) => 2,
        Kind::Answer => 3,
        Kind::Sealed => 4,
        Kind::First(KeyOf::Operators) => 5,
    }
}

fn put_head(out: &mut Vec<u8>, kind: Kind, number: u32) {
    out.extend_from_slice(&(u32::from(kind_byte(kind)) | number << 8).to_le_bytes());
}

/// Splits a datagram into its kind, the receiver's session number, and the rest.
fn parse_head(bytes: &[u8]) -> Option<(Kind, u32, &[u8])> {
    let (head, rest) = bytes.split_first_chunk()?;
    let head = u32::from_le_bytes(*head);
    let firsts = [KeyOf::Members, KeyOf::Clients, KeyOf::Operators].map(Kind::First);
    let mut kinds = [Kind::Answer, Kind::Sealed].into_iter().chain(firsts);
    let kind = kinds.find(|kind| u32::from(kind_byte(*kind)) == head & 0xFF)?;
    Some((kind, head >> 8, rest))
}

fn put_address(address: SocketAddr) -> [u8; ADDRESS_BYTES] {
    let mut out = [0; ADDRESS_BYTES];
    let ip = match address.ip() {
        IpAddr::V4(ip) => ip.to_ipv6_mapped(),
        IpAddr::V6(ip) => ip,
    };
    out[..16].copy_from_slice(&ip.octets());
    out[16..].copy_from_slice(&address.port().to_le_bytes());
    out
}

fn put_first(number: u32, to: SocketAddr, from: Option<SocketAddr>) -> [u8; FIRST_BYTES] {
    let mut out = [0; FIRST_BYTES];
    out[..4].copy_from_slice(&number.to_le_bytes());
    out[4..4 + ADDRESS_BYTES].copy_from_slice(&put_address(to));
    if let Some(from) = from {
        out[4 + ADDRESS_BYTES..].copy_from_slice(&put_address(from));
    }
    out
}

/// The initiator's session number, the receiver's address, and the sender's address.
fn parse_first(payload: &[u8; FIRST_BYTES]) -> (u32, [u8; ADDRESS_BYTES], [u8; ADDRESS_BYTES]) {
    let (mut to, mut from) = ([0; ADDRESS_BYTES], [0; ADDRESS_BYTES]);
    to.copy_from_slice(&payload[4..4 + ADDRESS_BYTES]);
    from.copy_from_slice(&payload[4 + ADDRESS_BYTES..]);
    let number = u32::from_le_bytes([payload[0], payload[1], payload[2], payload[3]]);
    (number % NUMBERS, to, from)
}

/// Messages that wait to be sent. Further ones are dropped, as on a network.
const OUTPUTS_MAX: usize = 1024;
/// Answered sessions that have not been used yet.
const UNCONFIRMED_MAX: usize = 256;
/// First messages that are recognized as replays. An attacker who has recorded more can have each
/// answered once more.
const ANSWERED_MAX: usize = 16_384;
