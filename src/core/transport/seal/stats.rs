//! The counters of sealed datagrams, and peers that lack this cluster's keys.

use crate::types::NODES_MAX;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::SocketAddr;

/// Counters since the start, in datagrams unless named otherwise; all zero without keys.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealStats {
    /// Sessions established.
    pub sessions: u64,
    /// Handshakes begun by this side.
    pub begun: u64,
    /// Arrived without a seal: from a sender without keys, or garbage.
    pub unsealed: u64,
    /// First messages with another key, or of another cluster or version.
    pub foreign: u64,
    /// Of unknown sessions, or not from their peer's address.
    pub unknown: u64,
    /// Sealed without the session's keys, or damaged.
    pub forged: u64,
    /// Received before, or too old to tell.
    pub replayed: u64,
    /// First messages with our key, but for another address or from an address that may not send
    /// them.
    pub misdirected: u64,
    /// Batches dropped because too much waited for a session.
    pub dropped: u64,
    /// Bytes sent beside the transport's: heads, tags and handshakes.
    pub own_bytes: u64,
}

impl SealStats {
    /// Number of datagrams that were refused.
    #[must_use]
    pub const fn refused(&self) -> u64 {
        self.unsealed + self.foreign + self.unknown + self.forged + self.replayed + self.misdirected
    }
}

/// A peer that tried to connect without this cluster's keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stranger {
    /// The peer does not seal its datagrams.
    Unsealed {
        /// Source address of the datagram.
        from: SocketAddr,
    },
    /// The peer has another key.
    OtherKey {
        /// Source address of the datagram.
        from: SocketAddr,
    },
}

impl fmt::Display for Stranger {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unsealed { from } => write!(
                f,
                "{from} sends unencrypted datagrams: they are ignored; if it is a node or client \
                 of this cluster, give it the cluster's key file, and name it in its cluster file \
                 (key_file)"
            ),
            Self::OtherKey { from } => write!(
                f,
                "{from} attempts a handshake with another key, or for another cluster or version, \
                 and is ignored; if it belongs to this cluster, give it a copy of the cluster's \
                 key file"
            ),
        }
    }
}

/// The first stranger of each kind, until it is taken.
#[derive(Debug, Default)]
pub(super) struct Strangers {
    met: [Option<Stranger>; 2],
    told: [bool; 2],
    /// The latest senders whose last handshake has failed.
    suspects: Vec<SocketAddr>,
}

impl Strangers {
    /// Notes how a handshake has ended. Damage looks like another key, but a stranger tries again.
    pub fn note_handshake(&mut self, from: SocketAddr, has_failed: bool) {
        if !has_failed {
            self.suspects.retain(|suspect| *suspect != from);
        } else if self.suspects.contains(&from) {
            self.note(Stranger::OtherKey { from });
        } else {
            self.suspects.truncate(usize::from(NODES_MAX));
            self.suspects.insert(0, from);
        }
    }

    pub fn note(&mut self, stranger: Stranger) {
        let kind = match stranger {
            Stranger::Unsealed { .. } => 0,
            Stranger::OtherKey { .. } => 1,
        };
        if !self.told[kind] {
            self.told[kind] = true;
            self.met[kind] = Some(stranger);
        }
    }

    pub fn take(&mut self) -> Option<Stranger> {
        self.met.iter_mut().find_map(Option::take)
    }
}
