//! An attacker on the network of a sealed run, who hears everything and sends in the names of
//! others.
//!
//! The outsider hears every datagram, and has two senders: one with a foreign key, and one with the
//! clients' key. It repeats datagrams to their receivers, to others and to their senders, also from
//! before restarts, and damages them. The first sender begins handshakes. The second sends what
//! only members may send, and asks for what only operators may change. None of this may have an
//! effect: the run is checked like any other.

use super::World;
use distkv_core::config::{ClusterConfig, Keys};
use distkv_core::kv::{Admin, Op, Outcome, Read, Request, Response};
use distkv_core::paxos::{Envelope, Message};
use distkv_core::rng::Rng;
use distkv_core::time::{Duration, Instant};
use distkv_core::transport::seal::SealConfig;
use distkv_core::transport::{Transport, TransportConfig, TransportEvent};
use distkv_core::types::{Ballot, NODES_MAX, NodeId, Slot};
use std::net::SocketAddr;

/// A datagram: sender, receiver, bytes.
type Datagram = (SocketAddr, SocketAddr, Vec<u8>);

pub(crate) struct Outsider {
    rng: Rng,
    /// A sample of the datagrams heard during the run.
    heard: Vec<Datagram>,
    /// The first one has a foreign key, the second one the clients' key.
    liars: [(SocketAddr, Transport); 2],
    speaks_at: Instant,
    /// Number of datagrams that it has sent.
    pub(crate) injected: u64,
}

impl Outsider {
    pub(super) fn new(seed: u64, keys: &Keys, transport: &TransportConfig) -> Self {
        let mut rng = Rng::new(seed ^ 0x0007_51DE);
        let foreign = Keys::new([0xF0; 32], [0xF1; 32]);
        let clients = Keys { members: Some(keys.clients.clone()), ..keys.for_clients() };
        let mut liar = |last: u8, keys: Keys| {
            let address = SocketAddr::from(([10, 0, 9, last], 9000));
            let seal = SealConfig::new(keys, None, entropy(&mut rng));
            (address, Transport::with_seal(transport.clone(), 1, rng.next_u64(), Some(seal)))
        };
        let liars = [liar(1, foreign), liar(2, clients)];
        Self { rng, heard: Vec::new(), liars, speaks_at: Instant::ZERO, injected: 0 }
    }

    /// Hears a datagram. Returns another one to send, in some cases.
    fn hear(&mut self, from: SocketAddr, to: SocketAddr, bytes: &[u8]) -> Option<Datagram> {
        let rng = &mut self.rng;
        if self.heard.len() < HEARD_MAX {
            self.heard.push((from, to, bytes.to_vec()));
        } else if rng.chance(0.01) {
            let at = rng.below(HEARD_MAX as u64);
            self.heard[usize::try_from(at).unwrap_or(0)] = (from, to, bytes.to_vec());
        }
        if !rng.chance(INJECTED) {
            return None;
        }
        let at = usize::try_from(rng.below(self.heard.len() as u64)).unwrap_or(0);
        let (from, to, mut bytes) = self.heard[at].clone();
        Some(match rng.below(5) {
            0 | 1 => (from, to, bytes),
            // To its sender, in the name of its receiver.
            2 => (to, from, bytes),
            // In the name of another sender.
            3 => {
                let other = usize::try_from(rng.below(self.heard.len() as u64)).unwrap_or(0);
                (self.heard[other].0, to, bytes)
            }
            _ => {
                let at = usize::try_from(rng.below(bytes.len().max(1) as u64)).unwrap_or(0);
                if let Some(byte) = bytes.get_mut(at) {
                    *byte ^= 1 << rng.below(8);
                }
                (from, to, bytes)
            }
        })
    }

    /// The messages of the liars to `node`, which leads at `ballot`.
    fn speak(&mut self, now: Instant, node: SocketAddr, ballot: Ballot) -> Vec<Datagram> {
        self.speaks_at = now + PAUSE;
        let higher = Ballot { round: ballot.round + 1, node: LIAR };
        let message = if self.rng.chance(0.5) {
            Message::Heartbeat { ballot: higher, sequence: 1, commit: Slot(1 << 40) }
        } else {
            Message::Nack { promised: higher }
        };
        let envelope = Envelope { from: NodeId(LIAR), incarnation: 1, message }.encode();
        let mut said = Vec::new();
        for (address, transport) in &mut self.liars {
            transport.handle_timeout(now);
            // A full queue makes no difference, since no node accepts the message.
            let _ = transport.send(now, node, &envelope);
            while let Some(transmit) = transport.poll_transmit(now) {
                let datagrams = transmit.datagrams();
                said.extend(datagrams.map(|bytes| (*address, transmit.to, bytes.to_vec())));
            }
        }
        said
    }
}

impl World {
    /// Lets the outsider hear a datagram and react.
    pub(super) fn overhear(&mut self, from: SocketAddr, to: SocketAddr, bytes: &[u8]) {
        let Some(outsider) = &mut self.outsider else { return };
        let mut said: Vec<Datagram> = outsider.hear(from, to, bytes).into_iter().collect();
        if self.now >= outsider.speaks_at {
            let rank = usize::try_from(outsider.rng.below(self.nodes.len() as u64)).unwrap_or(0);
            let (node, replica) = (self.nodes[rank].address, self.nodes[rank].replica());
            if let Some(ballot) = replica.map(|replica| replica.promised()) {
                said.extend(outsider.speak(self.now, node, ballot));
            }
        }
        outsider.injected += said.len() as u64;
        for (from, to, bytes) in said {
            self.hand(from, to, bytes);
        }
    }

    /// Asks the leader for a change of the cluster, with the clients' key.
    pub(crate) fn ask_as_client(&mut self) {
        let leader = self.nodes[self.leader_rank()].address;
        let Some(outsider) = &mut self.outsider else { return };
        let [_, (_, client)] = &mut outsider.liars;
        // If this were allowed, a leader without a change under way would answer `Done` at once.
        let op = Op::Admin(Admin::CancelChange);
        let request =
            Request { session: 0, sequence: 1, answered_below: 0, read: Read::default(), op };
        // It is sent when the liars speak next.
        let _ = client.send(self.now, leader, &request.encode());
    }

    /// Delivers a datagram to one of the liars.
    pub(super) fn answer_liar(&mut self, from: SocketAddr, to: SocketAddr, bytes: &[u8]) {
        let Some(outsider) = &mut self.outsider else { return };
        for (_, transport) in outsider.liars.iter_mut().filter(|(address, _)| *address == to) {
            transport.handle_datagram(self.now, from, bytes);
            while let Some(event) = transport.poll_event() {
                let TransportEvent::Message { bytes, .. } = event else { continue };
                match Response::decode(bytes).map(|response| response.outcome) {
                    Ok(Outcome::Controlled { .. }) => self.totals.note_effect("change by a client"),
                    // A node that may not take part refuses every request in this way.
                    Ok(Outcome::Refused(_)) | Err(_) => {}
                    Ok(done) => panic!("sealing: a client may change the cluster: {done:?}"),
                }
            }
        }
    }
}

/// The settings of a node or client in a sealed run. Sessions are renewed often.
pub(super) fn seal_config(
    cluster: &ClusterConfig,
    listens_at: Option<SocketAddr>,
    rng: &mut Rng,
) -> Option<SealConfig> {
    let all = cluster.keys.as_ref()?;
    let keys = if listens_at.is_some() { all.clone() } else { all.for_clients() };
    let mut config = SealConfig::new(keys, listens_at, entropy(rng));
    (config.renew_datagrams, config.renew_after) = (500, Duration::from_secs(3));
    Some(config)
}

/// The keys of sealed runs.
pub(super) fn keys() -> Keys {
    Keys::new([0xA1; 32], [0xC1; 32]).with_operators([0xB1; 32])
}

/// Random bytes; nothing in a run is secret.
fn entropy(rng: &mut Rng) -> [u8; 32] {
    let mut entropy = [0; 32];
    rng.fill(&mut entropy);
    entropy
}

const HEARD_MAX: usize = 300;
/// Share of the datagrams to which the outsider reacts.
const INJECTED: f64 = 0.05;
const PAUSE: Duration = Duration::from_millis(100);
/// The highest id, which nodes of a run hardly ever have.
const LIAR: u8 = NODES_MAX - 1;
