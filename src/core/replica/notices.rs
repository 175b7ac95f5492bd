//! Notices for the operator in a node's log: its standing in the cluster, which nodes refuse it,
//! and whose messages are too long for it.

use super::Replica;
use crate::config::NamedPolicy;
use crate::events::{Event, Level};
use crate::paxos;
use crate::storage::Recovered;
use crate::types::NodeId;
use std::net::SocketAddr;

impl Replica {
    /// The next event for the operator's log, with the notices among them.
    pub fn poll_event(&mut self) -> Option<Event> {
        self.paxos.poll_event().or_else(|| {
            let text = self.poll_notice()?;
            let is_usual = [IS_MEMBER, LEARNS, WAITS].iter().any(|start| text.starts_with(start));
            Some(Event { level: if is_usual { Level::Info } else { Level::Warning }, text })
        })
    }

    /// The next notice: an event that the operator may have to act on.
    pub fn poll_notice(&mut self) -> Option<String> {
        self.notices.pop_front()
    }

    pub(super) fn notice_standing(&mut self) {
        let standing = self.paxos.standing();
        if standing == self.stood {
            return;
        }
        self.stood = standing;
        let text = match standing {
            paxos::MemberStanding::Member => IS_MEMBER,
            paxos::MemberStanding::Newcomer => LEARNS,
            paxos::MemberStanding::Unknown => {
                "is not yet a member: add it with 'distkv admin add-node' or 'replace-node'"
            }
            paxos::MemberStanding::Removed => {
                "was removed from the cluster: its id is permanently refused; stop it"
            }
        };
        self.notices.push_back(text.to_owned());
    }

    /// Reports it when the log puts a policy in force that this program does not have.
    pub(super) fn notice_policy(&mut self) {
        let name = self.paxos.applied_epochs().policy_name.as_deref();
        let lacked = name.filter(|name| NamedPolicy::find(name).is_none());
        if lacked != self.lacked_policy.as_deref() {
            self.lacked_policy = lacked.map(str::to_owned);
            let family = self.paxos.policy();
            self.notices.extend(lacked.map(|name| {
                format!(
                    "lacks the policy {name}, and would use {family} as the leader: restart it \
                     with a binary that includes {name}"
                )
            }));
        }
    }

    pub(super) fn notice_repair(&mut self) {
        let is_repairing = self.snapshots.is_repair_outstanding();
        if std::mem::replace(&mut self.was_repairing, is_repairing) != is_repairing {
            let text = if is_repairing { "begins a repair" } else { "has repaired all its shards" };
            self.paxos.report(Level::Info, text.to_owned());
        }
    }

    /// Reports that a peer refuses this node's data directory (rule 12).
    pub(super) fn notice_refused(&mut self, by: NodeId, is_copy: bool) {
        let own = self.config.node;
        let why = match is_copy {
            true => "this data directory is an old copy, and lacks the promises made since",
            false => "had another data directory before, and this one lacks its promises",
        };
        let subject = if is_copy { String::new() } else { format!("{own} ") };
        self.notices.push_back(format!(
            "refused by {by}: {subject}{why}; replace it with a new node: run 'distkv admin \
             replace-node' with --old {} and the new node's id and address",
            own.0
        ));
    }

    /// Reports once that this node's host name leads to another address than the one it listens at.
    pub(super) fn notice_own_name(&mut self, address: SocketAddr) {
        let own = self.config.cluster.address(self.config.node);
        if let Some(own) = own.filter(|own| *own != address && !self.has_told_name) {
            self.has_told_name = true;
            self.notices.push_back(format!(
                "listens on {own}, but its name resolves to {address} now: restart it to listen \
                 there"
            ));
        }
    }

    /// Reports once that this node discards messages of the peer at `from`, which takes them as
    /// delivered. Nodes send no other invalid frames.
    pub(super) fn notice_too_long(&mut self, from: SocketAddr) {
        let Some(node) = self.node_at(from) else { return };
        if self.too_long_from.contains(node) {
            return;
        }
        self.too_long_from.insert(node);
        let max_bytes = self.config.transport.max_message_bytes;
        self.notices.push_back(format!(
            "discards long messages of {from}: transport.max_message_bytes, here {max_bytes}, is \
             too small for that node's limits.page_bytes; give both settings the same values on \
             all nodes"
        ));
    }
}

/// The damage that the start has found in the log, in words.
pub(super) fn damage_of(recovered: &Recovered) -> Option<String> {
    let count = recovered.faulty.len();
    let more = if recovered.unknown_damage { ", and others whose slots are unknown" } else { "" };
    (count > 0 || recovered.unknown_damage)
        .then(|| format!("has found damage in its log: the records of {count} slots{more}"))
}

const IS_MEMBER: &str = "is a member";
const LEARNS: &str = "is joining as a learner";
/// How the notice of a node begins that has not met all its peers yet.
const WAITS: &str = "waits for";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::paxos::{Envelope, Message};
    use crate::replica::testing::{address, first_of_three, only_node};
    use crate::time::{Duration, Instant};
    use crate::transport::{Transport, TransportConfig};
    use crate::types::{Ballot, Bytes, Slot};

    #[test]
    fn a_new_node_says_that_it_waits_only_if_it_has_peers() {
        for (mut replica, waits) in [(only_node(), false), (first_of_three(), true)] {
            replica.handle_timeout(Instant::ZERO + Duration::from_secs(10));
            let said = replica.notices;
            assert_eq!(said.iter().any(|line| line.starts_with("waits for")), waits, "{said:?}");
        }
    }

    #[test]
    fn who_refuses_is_named_once() {
        // A leader that refuses this node's directory still sends it heartbeats and refuses every
        // answer. Only the first refusal may produce a notice.
        let mut replica = first_of_three();
        replica.notices.clear();
        let ballot = Ballot { round: 1, node: 1 };
        for sequence in 1..4 {
            for message in [
                Message::Refused { incarnation: 5 },
                Message::Heartbeat { ballot, sequence, commit: Slot::ZERO },
            ] {
                let envelope = Envelope { from: NodeId(1), incarnation: 9, message };
                assert!(replica.handle_envelope(Instant::ZERO, address(1), envelope));
            }
        }
        let notice = replica.poll_notice().expect("it says that it is refused");
        assert!(notice.starts_with("refused by n1"), "{notice}");
        assert_eq!(replica.poll_notice(), None);
    }

    #[test]
    fn a_node_with_the_directory_of_another_cluster_answers_nobody() {
        let (now, mut replica) = (Instant::ZERO, first_of_three());
        let (ballot, promised) = (Ballot::ZERO, Ballot { round: 1, node: 1 });
        let answer = Message::PreVoteReply { ballot, number: 0, is_granted: false, promised };
        let say = |replica: &mut Replica, node: u8, incarnation: u64, message: &Message| {
            let envelope = Envelope { from: NodeId(node), incarnation, message: message.clone() };
            replica.handle_envelope(now, address(node), envelope)
        };
        assert!([1, 2].iter().all(|node| say(&mut replica, *node, 9, &answer)));
        assert!(!replica.paxos.is_barred());
        replica.notices.clear();
        // The nodes at these addresses have other directories now, and refuse this one.
        let refusal = Message::Refused { incarnation: 8 };
        assert!(!say(&mut replica, 1, 5, &refusal));
        assert!(replica.poll_notice().is_none() && !replica.paxos.is_barred(), "n1 may be wrong");
        assert!(!say(&mut replica, 2, 5, &refusal));
        assert!(replica.paxos.is_barred());
        let notice = replica.poll_notice().expect("it says why");
        assert!(notice.contains("another cluster"), "{notice}");
        assert!(!say(&mut replica, 2, 5, &refusal) && replica.poll_notice().is_none());
    }

    #[test]
    fn a_name_that_leads_elsewhere_is_reported_once() {
        let mut replica = first_of_three();
        replica.notices.clear();
        for to in [0, 7, 7] {
            replica.handle_lookup(Instant::ZERO, NodeId(0), address(to));
        }
        let notice = replica.poll_notice().expect("it says where its name leads");
        assert!(notice.contains("10.0.0.7") && notice.contains("restart"), "{notice}");
        assert_eq!(replica.poll_notice(), None);
    }

    #[test]
    fn a_peer_whose_messages_are_too_long_is_named_once() {
        let (now, mut replica) = (Instant::ZERO, first_of_three());
        replica.notices.clear();
        let max_message_bytes = replica.config.transport.max_message_bytes + 1;
        let config =
            TransportConfig { cluster_id: 1, max_message_bytes, ..TransportConfig::default() };
        let mut peer = Transport::new(config, 1, 1);
        let message = Bytes::from(vec![0; max_message_bytes]);
        peer.send(now, address(0), &[message]).expect("it is not too long for the peer");
        // Each of many datagrams has a part of the message.
        while let Some(transmit) = peer.poll_transmit(now) {
            for datagram in transmit.datagrams() {
                replica.handle_datagram(now, address(1), datagram);
            }
        }
        let notice = replica.poll_notice().expect("it says what it discards");
        assert!(notice.contains(&address(1).to_string()), "{notice}");
        assert_eq!(replica.poll_notice(), None);
    }
}
