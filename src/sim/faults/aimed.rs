//! Faults that begin just after a node has done something: promised, won an election, chosen a
//! value, entered a configuration, or installed a snapshot. Random times hit such moments rarely.

use crate::scenario::fault::{Act, Fault, Moment};
use crate::world::World;
use crate::world::node::SimNode;
use distkv_core::replica::Replica;
use distkv_core::time::Duration;
use distkv_core::types::{Ballot, Epoch, Slot};

/// A fault that waits for a moment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Aimed {
    pub(super) moment: Moment,
    pub(super) act: Act,
    pub(super) delay: Duration,
    pub(super) span: Duration,
}

/// The state of a node after its last step; none while it is down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NodeState {
    promised: Ballot,
    elections_won: u64,
    commit: Slot,
    is_leader: bool,
    epoch: Epoch,
    restored: u64,
}

impl NodeState {
    fn of(replica: &Replica) -> Self {
        Self {
            promised: replica.promised(),
            elections_won: replica.elections_won(),
            commit: replica.commit(),
            is_leader: replica.is_leader(),
            epoch: replica.configuration().rules.epoch,
            restored: replica.restored_count(),
        }
    }

    fn has_done(&self, before: &Self, moment: Moment) -> bool {
        match moment {
            Moment::Promises => self.promised > before.promised,
            Moment::Wins => self.elections_won > before.elections_won,
            Moment::Chooses => self.is_leader && self.commit > before.commit,
            Moment::Reconfigures => self.epoch > before.epoch,
            Moment::Restores => self.restored > before.restored,
        }
    }
}

impl World {
    /// Called after each step of `rank`. Begins a fault that waits for what the node has just done.
    pub(crate) fn begin_aimed_faults(&mut self, rank: usize) {
        if self.aimed_faults.is_empty() {
            return;
        }
        let seen = self.nodes[rank].replica().map(NodeState::of);
        let before = std::mem::replace(&mut self.node_states[rank], seen);
        let (Some(seen), Some(before)) = (seen, before) else { return };
        let has_done = |aimed: &Aimed| seen.has_done(&before, aimed.moment);
        let Some(at) = self.aimed_faults.iter().position(has_done) else { return };
        let Aimed { act, delay, span, .. } = self.aimed_faults.remove(at);
        let kind = "aimed at a moment";
        self.totals.note_effect(kind);
        let (node, span) = (rank, span);
        let fault = match act {
            Act::Crash => Fault::Crash { node, down: span },
            Act::PowerCut => Fault::PowerCut { node, down: span },
            Act::Pause => Fault::Pause { node, span },
            Act::Isolate => Fault::Partition { from: 1 << rank, to: !(1 << rank), span },
        };
        let begin = self.now + delay;
        // The list is in descending order.
        let place = self.faults.partition_point(|(other, _)| *other > begin);
        self.faults.insert(place, (begin, fault));
    }

    /// Begins the fault as soon as any node does what it waits for.
    pub(super) fn wait_for_moment(&mut self, aimed: Aimed) {
        for rank in 0..self.nodes.len() {
            self.renew_state(rank);
        }
        self.aimed_faults.push(aimed);
    }

    /// Drops the faults that still wait, and those about to begin.
    pub(super) fn drop_aimed_faults(&mut self) {
        self.aimed_faults.clear();
        self.faults.clear();
    }

    /// Notes the present state of a node, which has a new process.
    pub(super) fn renew_state(&mut self, rank: usize) {
        self.node_states[rank] = self.nodes.get(rank).and_then(SimNode::replica).map(NodeState::of);
    }
}
