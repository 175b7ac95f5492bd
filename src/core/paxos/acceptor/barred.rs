//! A node that may not take part (rule 16): its peers refuse it, or it does not know if they do.
//!
//! It asks its peers whether it may take part, and does nothing else. It does not vote, promise,
//! accept, serve or lead, and it stores nothing, so that its next start finds the same gaps.
//!
//! The question is a pre-vote for ballot zero. Every node that does not refuse the asker answers
//! it, even with an older program.

use crate::paxos::Paxos;
use crate::paxos::message::Message;
use crate::time::Instant;
use crate::types::Ballot;

impl Paxos {
    /// Bars this node from taking part, or admits it. The caller knows what the peers have said.
    pub fn bar(&mut self, now: Instant, is_barred: bool) {
        if is_barred == std::mem::replace(&mut self.is_barred, is_barred) {
            return;
        }
        if is_barred {
            self.step_down(now, "may not take part");
            self.leader = None;
            self.ask_for_admission();
        } else {
            // While barred, this node ignored what it was told about the members, so it asks again.
            self.probe();
        }
    }

    /// True if this node is kept from taking part.
    pub const fn is_barred(&self) -> bool {
        self.is_barred
    }

    pub(in crate::paxos) fn ask_for_admission(&mut self) {
        for node in self.judges().iter() {
            self.send(node, Message::PreVote { ballot: Ballot::ZERO, number: FOR_ADMISSION });
        }
    }

    /// True if this node is barred and must ignore the message. It still answers other nodes that
    /// ask for admission, and learns who the members are.
    pub(in crate::paxos) const fn is_barred_from(&self, message: &Message) -> bool {
        self.is_barred && !matches!(message, Message::PreVote { .. } | Message::Members { .. })
    }
}

/// The number of a question for admission; real pre-votes count from 1.
pub(in crate::paxos) const FOR_ADMISSION: u64 = 0;

impl Message {
    /// True if the message is an answer. No node sends one to a node that it refuses.
    pub const fn is_answer(&self) -> bool {
        match self {
            Self::PreVoteReply { .. }
            | Self::Promise(_)
            | Self::Accepted { .. }
            | Self::Nack { .. }
            | Self::HeartbeatReply { .. }
            | Self::Members { .. }
            | Self::Shards { .. }
            | Self::IndexPart { .. } => true,
            Self::PreVote { .. }
            | Self::Prepare { .. }
            | Self::Accept { .. }
            | Self::Heartbeat { .. }
            | Self::TakeOver { .. }
            | Self::Probe { .. }
            | Self::Fetch { .. }
            | Self::FetchIndex { .. }
            | Self::Refused { .. } => false,
        }
    }
}
