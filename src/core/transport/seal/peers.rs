//! The peers with sessions: beginning, using, renewing and dropping sessions, and bounded waiting
//! queues.

use super::{
    BegunHandshake, FIRST_BYTES, HANDSHAKE_BYTES, HEAD_BYTES, KeyOf, Kind, SEAL_BYTES, Seal,
    SealSession, UNCONFIRMED_MAX, noise, put_first, put_head,
};
use crate::mutant::{Rule, enforced};
use crate::time::{Duration, Instant};
use crate::transport::Transmit;
use std::collections::VecDeque;
use std::net::SocketAddr;

/// The sessions with one address.
#[derive(Debug, Default)]
pub(super) struct PeerSessions {
    /// The session for sending.
    current: Option<u32>,
    /// The session before it, which still opens datagrams in flight.
    previous: Option<u32>,
    pub begun: Option<PendingHandshake>,
    /// Batches that wait for a session.
    waiting: VecDeque<Transmit>,
    waiting_bytes: usize,
}

/// A handshake that this side began.
#[derive(Debug)]
pub(super) struct PendingHandshake {
    pub key_of: KeyOf,
    /// This side's number for the session.
    pub number: u32,
    pub state: BegunHandshake,
    message: Vec<u8>,
    since: Instant,
    sent_at: Instant,
    pause: Duration,
}

impl Seal {
    /// Sets the members' addresses (rule S4).
    pub fn expect(&mut self, members: &[SocketAddr]) {
        self.members = members.to_vec();
        for member in members {
            if self.key_of(*member).is_some_and(|key_of| key_of != KeyOf::Members) {
                self.forget(*member);
            }
        }
    }

    /// See [`Transport::may_operate`](crate::transport::Transport::may_operate).
    pub fn may_operate(&self, from: SocketAddr) -> bool {
        let is_theirs = self.config.keys.operators.is_some();
        !is_theirs
            || self.key_of(from).is_some_and(|key_of| {
                enforced(Rule::OnlyOperatorsOperate, key_of != KeyOf::Clients)
            })
    }

    /// Seals a batch. Without a session it begins one, and the batch waits if there is room.
    pub fn handle_transmit(&mut self, now: Instant, transmit: Transmit) -> Option<Transmit> {
        let to = transmit.to;
        let current = self.peers.get(&to).and_then(|peer| peer.current);
        let current = current.and_then(|number| self.sessions.get_mut(&number));
        // Sessions are renewed long before this limit. A peer that does not answer until then is
        // sent nothing more over the old one.
        let last = self.config.renew_datagrams.saturating_mul(4);
        let Some(session) = current.filter(|session| session.used() < last) else {
            self.begin(now, to);
            self.hold(transmit);
            return None;
        };
        let is_old = session.used() >= self.config.renew_datagrams
            || session.since + self.config.renew_after <= now;
        let sealed = sealed(session, &transmit);
        self.stats.own_bytes += (sealed.contents.len() - transmit.contents.len()) as u64;
        if is_old {
            self.begin(now, to);
        }
        Some(sealed)
    }

    /// The next handshake, or a batch that waited for one.
    pub fn poll_transmit(&mut self) -> Option<Transmit> {
        self.outputs.pop_front()
    }

    /// True if [`Self::poll_transmit`] has a batch.
    pub fn has_output(&self) -> bool {
        !self.outputs.is_empty()
    }

    /// Begins a session, or repeats the first message if that was sent a while ago (rule S5).
    pub fn begin(&mut self, now: Instant, to: SocketAddr) {
        let key_of = match self.config.listens_at {
            None if self.config.keys.operators.is_some() => KeyOf::Operators,
            None => KeyOf::Clients,
            Some(_) if self.members.contains(&to) => KeyOf::Members,
            Some(_) => return,
        };
        let Some(key) = key_of.find(&self.config.keys).cloned() else { return };
        let known = self.peers.get_mut(&to).and_then(|peer| peer.begun.as_mut());
        if let Some(begun) = known.filter(|begun| now < begun.since + BEGUN_MAX) {
            if now >= begun.sent_at + begun.pause {
                (begun.sent_at, begun.pause) = (now, begun.pause * 2);
                let message = begun.message.clone();
                self.push(to, message);
            }
            return;
        }
        let number = self.take_number();
        let payload = put_first(number, to, self.config.listens_at);
        let mut message = Vec::with_capacity(HEAD_BYTES + HANDSHAKE_BYTES + FIRST_BYTES);
        put_head(&mut message, Kind::First(key_of), 0);
        let prologue = self.prologue(key_of);
        let state = noise::begin(&mut self.random, &key, &prologue, &payload, &mut message);
        self.stats.begun += 1;
        self.push(to, message.clone());
        let (since, sent_at, pause) = (now, now, PAUSE_MIN);
        let begun = PendingHandshake { key_of, number, state, message, since, sent_at, pause };
        self.place(to).begun = Some(begun);
    }

    /// Handles the first authentic datagram over a session that the peer began. Returns false if
    /// the peer may not use this address, and drops the session.
    pub(super) fn confirm(&mut self, now: Instant, number: u32) -> bool {
        self.unconfirmed.retain(|waiting| *waiting != number);
        let Some(session) = self.sessions.get(&number) else { return false };
        let (key_of, peer) = (session.key_of, session.peer);
        // A client cannot take the place of a live member, whatever its address.
        let is_living = |known: &&SealSession| now < known.heard_at + LIVING;
        let known = self.current(peer).filter(is_living).map(|known| known.key_of);
        let is_members = known == Some(KeyOf::Members) || self.members.contains(&peer);
        if key_of != KeyOf::Members && is_members {
            self.sessions.remove(&number);
            self.stats.misdirected += 1;
            return false;
        }
        self.take_up(number, false);
        true
    }

    /// Uses the session for sending from now on. If this side began it (`is_ours`), something must
    /// be sent at once, because the peer uses it only after a datagram has arrived over it.
    pub(super) fn take_up(&mut self, number: u32, is_ours: bool) {
        let Some(session) = self.sessions.get(&number) else { return };
        let (key_of, to) = (session.key_of, session.peer);
        let is_other = self.key_of(to).is_some_and(|known| known != key_of);
        let peer = self.place(to);
        let before = peer.current.replace(number);
        let mut gone = [std::mem::replace(&mut peer.previous, before), None];
        if is_other {
            gone[1] = peer.previous.take();
        }
        let mut waiting = std::mem::take(&mut peer.waiting);
        peer.waiting_bytes = 0;
        for number in gone.into_iter().flatten() {
            self.sessions.remove(&number);
        }
        self.stats.sessions += 1;
        if is_ours && waiting.is_empty() {
            waiting.push_back(Transmit { to, segment_bytes: 1, contents: Vec::new() });
        }
        for transmit in waiting {
            let Some(session) = self.sessions.get_mut(&number) else { return };
            let sealed = sealed(session, &transmit);
            self.stats.own_bytes += (sealed.contents.len() - transmit.contents.len()) as u64;
            self.outputs.push_back(sealed);
        }
    }

    /// Keeps an answered session until its first datagram arrives. If there are too many, the
    /// oldest is dropped.
    pub(super) fn wait_for_use(&mut self, number: u32, session: SealSession) {
        self.sessions.insert(number, session);
        self.unconfirmed.push_back(number);
        // After a restart of the cluster, all clients begin anew at once.
        if self.unconfirmed.len() > UNCONFIRMED_MAX.max(self.max_peers)
            && let Some(oldest) = self.unconfirmed.pop_front()
        {
            self.sessions.remove(&oldest);
        }
    }

    fn current(&self, peer: SocketAddr) -> Option<&SealSession> {
        self.sessions.get(&self.peers.get(&peer)?.current?)
    }

    fn key_of(&self, peer: SocketAddr) -> Option<KeyOf> {
        self.current(peer).map(|session| session.key_of)
    }

    fn hold(&mut self, transmit: Transmit) {
        let known = self.peers.get_mut(&transmit.to);
        let bytes = transmit.contents.len();
        match known.filter(|peer| peer.waiting_bytes + bytes <= WAITING_BYTES_MAX) {
            Some(peer) => {
                peer.waiting_bytes += bytes;
                peer.waiting.push_back(transmit);
            }
            None => self.stats.dropped += 1,
        }
    }

    /// The entry of an address. If the table is full, the peer that has been silent longest and is
    /// not a member is dropped. It will begin a new handshake when it returns.
    fn place(&mut self, address: SocketAddr) -> &mut PeerSessions {
        let is_full = self.peers.len() >= self.max_peers;
        if is_full && !self.peers.contains_key(&address) && !self.members.contains(&address) {
            let others = self.peers.keys().filter(|peer| !self.members.contains(peer));
            let heard_at = |peer: &SocketAddr| self.current(*peer).map(|session| session.heard_at);
            let longest = others.min_by_key(|peer| heard_at(peer)).copied();
            longest.into_iter().for_each(|peer| self.forget(peer));
        }
        self.peers.entry(address).or_default()
    }

    fn forget(&mut self, address: SocketAddr) {
        let Some(peer) = self.peers.remove(&address) else { return };
        for number in [peer.current, peer.previous].into_iter().flatten() {
            self.sessions.remove(&number);
        }
    }

    /// Panics if a bound is exceeded or the tables disagree.
    pub fn check_invariants(&self) {
        let unconfirmed_max = UNCONFIRMED_MAX.max(self.max_peers);
        assert!(self.unconfirmed.len() <= unconfirmed_max, "too many sessions that nobody uses");
        assert!(self.peers.len() <= self.max_peers + 2 * self.members.len() + 64, "too many peers");
        for (address, peer) in &self.peers {
            for number in [peer.current, peer.previous].into_iter().flatten() {
                let session = self.sessions.get(&number);
                assert_eq!(session.map(|s| s.peer), Some(*address), "session {number} is misfiled");
            }
            let bytes: usize = peer.waiting.iter().map(|transmit| transmit.contents.len()).sum();
            assert_eq!(bytes, peer.waiting_bytes, "bytes that wait for {address}");
            assert!(bytes <= WAITING_BYTES_MAX, "too much waits for {address}");
        }
        let used = self.peers.values().flat_map(|peer| [peer.current, peer.previous]);
        let known = used.flatten().count() + self.unconfirmed.len();
        assert_eq!(self.sessions.len(), known, "sessions that are nobody's");
    }
}

/// Seals each datagram of a batch separately. Equal lengths stay equal.
fn sealed(session: &mut SealSession, transmit: &Transmit) -> Transmit {
    let seals = transmit.datagrams().len().max(1);
    let mut contents = Vec::with_capacity(transmit.contents.len() + seals * SEAL_BYTES);
    if transmit.contents.is_empty() {
        session.seal(&[], &mut contents);
    }
    for datagram in transmit.datagrams() {
        session.seal(datagram, &mut contents);
    }
    let segment_bytes = transmit.segment_bytes.max(1) + SEAL_BYTES;
    Transmit { to: transmit.to, segment_bytes, contents }
}

/// A first message is repeated after this time, and then after twice as long each time.
const PAUSE_MIN: Duration = Duration::from_millis(40);
/// After this time a new one replaces it, because the peer may have forgotten its answer.
const BEGUN_MAX: Duration = Duration::from_secs(3);
/// A peer that was heard within this time is considered live.
const LIVING: Duration = Duration::from_secs(30);
/// Most bytes that wait for one session: two initial congestion windows.
pub(super) const WAITING_BYTES_MAX: usize = 1 << 20;
