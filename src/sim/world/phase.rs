//! The phases at the end of a run: first only a few nodes are missing, then nothing is wrong.
//!
//! The cluster must serve clients while N - Q1 nodes are missing, not only when everything works
//! again. So every session writes and every key is read while some nodes are off, deaf, mute, alone
//! or paused, and again after they have returned. If members change or machines are lost, the
//! cluster first gets time to become whole; otherwise this phase follows the faults at once. Nodes
//! with damaged data count as missing for what is damaged (`damage.rs`).

use super::load::{Client, Demand};
use super::node::SimNode;
use super::{NEVER, World};
use crate::faults::{FaultEnd, LinkChange};
use distkv_core::replica::Replica;
use distkv_core::time::{Duration, Instant};
use distkv_core::types::{Durability, Slot};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SimPhase {
    /// Faults begin and end.
    Faulty,
    /// Some nodes are missing until the end of the phase.
    Short,
    /// Nothing is wrong. With `is_last`, the run ends when all nodes are level.
    Whole { is_last: bool },
    /// Nothing is written, and the nodes give space back.
    Resting,
    /// All nodes are level. New clients read every key from any node, and none may show an older
    /// state than this slot's.
    Level { applied: Slot },
}

/// A node that is missing in the phase after the faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Missing {
    /// The rank of the node.
    pub node: usize,
    /// How it is missing.
    pub way: Absence,
}

/// How a node is missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Absence {
    /// Its process does not run.
    Off,
    /// It hears no other node.
    Deaf,
    /// No other node hears it.
    Mute,
    /// It is cut off from all other nodes. Clients still reach it.
    Alone,
    /// Its process is paused.
    Still,
}

impl Absence {
    /// All of them.
    pub const ALL: [Self; 5] = [Self::Off, Self::Deaf, Self::Mute, Self::Alone, Self::Still];

    const fn kind(self) -> &'static str {
        match self {
            Self::Off => "missing: off",
            Self::Deaf => "missing: deaf",
            Self::Mute => "missing: mute",
            Self::Alone => "missing: alone",
            Self::Still => "missing: still",
        }
    }
}

/// The time limit of a phase.
#[derive(Debug)]
pub(crate) struct PhaseTimeout {
    began: Instant,
    give_up_at: Instant,
    least_gap: u64,
}

impl PhaseTimeout {
    pub(crate) const fn began(&self) -> Instant {
        self.began
    }

    /// The limit of a phase that begins now.
    pub(super) fn of(phase: SimPhase, now: Instant) -> Self {
        let bound = if phase == SimPhase::Short { SHORT_BOUND } else { LIVENESS_BOUND };
        Self { began: now, give_up_at: now + bound, least_gap: u64::MAX }
    }
}

impl World {
    /// True if the faults are over, except for missing nodes.
    pub(crate) fn is_healed(&self) -> bool {
        self.phase != SimPhase::Faulty
    }

    /// True if a value was chosen. Before that the cluster may need each of its nodes (rule 16).
    pub(crate) fn has_begun(&self) -> bool {
        self.executed.meta(Slot(1)).is_some()
    }

    /// Enters the phase after the faults.
    pub(crate) fn leave_faulty(&mut self) -> Result<(), String> {
        if self.is_beyond_recovery {
            self.phase = SimPhase::Whole { is_last: true };
            self.phase_timeout.give_up_at = self.now + STANDSTILL;
            return Ok(());
        }
        self.check_claims()?;
        let is_settled = self.has_begun()
            && self.former_clusters.is_empty()
            && self.plans.is_empty()
            && self.lost.is_empty()
            && self.nodes.len() == self.scenario.cluster.members.len();
        if !(is_settled && self.become_short()) {
            self.become_whole();
        }
        Ok(())
    }

    /// Enters the next phase when everything in this one is done.
    pub(super) fn advance_phase(&mut self) -> Result<(), String> {
        let is_done = self.clients.iter().all(Client::is_done);
        match self.phase {
            SimPhase::Short if is_done => {
                self.check_claims()?;
                let lasted = self.now.since(self.phase_timeout.began);
                self.totals.longest_short = self.totals.longest_short.max(lasted);
                self.become_whole();
            }
            SimPhase::Whole { is_last: false } if is_done && self.is_at_rest() => {
                if !self.become_short() {
                    self.phase = SimPhase::Whole { is_last: true };
                }
            }
            SimPhase::Whole { is_last: true } if is_done && !self.is_beyond_recovery => {
                if self.is_at_rest() && self.resting.is_some() {
                    self.say(|| "the cluster is idle".to_owned());
                    self.phase = SimPhase::Resting;
                    self.phase_timeout = PhaseTimeout::of(self.phase, self.now);
                } else if self.is_at_rest() {
                    self.read_everywhere();
                }
            }
            SimPhase::Resting => {
                if self.has_rested() {
                    self.read_everywhere();
                }
            }
            SimPhase::Faulty
            | SimPhase::Short
            | SimPhase::Whole { .. }
            | SimPhase::Level { .. } => {}
        }
        Ok(())
    }

    /// Lets new clients, which have seen nothing, read every key from any node.
    fn read_everywhere(&mut self) {
        let applied = self.leader().map_or(Slot::ZERO, |leader| leader.state_digest().0);
        self.say(|| format!("all nodes have caught up to {applied}"));
        self.phase = SimPhase::Level { applied };
        self.phase_timeout = PhaseTimeout::of(self.phase, self.now);
        for at in 0..self.clients.len() {
            self.restart_client(at);
            let keys = 0..self.scenario.key_count;
            self.clients[at].demands = keys.map(Demand::ReadAnywhere).collect();
        }
    }

    /// The end of a run whose cluster cannot recover.
    pub(super) fn ends_at(&self) -> Instant {
        if self.is_beyond_recovery && self.is_healed() {
            self.phase_timeout.give_up_at
        } else {
            NEVER
        }
    }

    /// True if nothing is under way and all nodes have applied the same slots.
    fn is_at_rest(&self) -> bool {
        self.plans.is_empty() && self.all_lost_are_refused() && self.is_level()
    }

    /// True if all clients are served and all nodes are level.
    pub(super) fn is_over(&self) -> bool {
        let is_read = matches!(self.phase, SimPhase::Level { .. });
        is_read && self.clients.iter().all(Client::is_done) || self.ends_at() <= self.now
    }

    /// Demands a write from every session, and a read of every key from every client.
    fn demand_everything(&mut self) {
        for client in &mut self.clients {
            let sessions = client.sessions.len();
            let mut demands: Vec<Demand> = (0..self.scenario.key_count).map(Demand::Read).collect();
            for _ in 0..sessions {
                demands.push(Demand::Write(self.rng.below(self.scenario.key_count)));
            }
            for at in (1..demands.len()).rev() {
                let other = self.rng.below(at as u64 + 1);
                demands.swap(at, usize::try_from(other).unwrap_or(0));
            }
            client.demands = demands;
        }
        self.clients_are_due();
        self.phase_timeout = PhaseTimeout::of(self.phase, self.now);
    }

    /// Lets as many nodes go missing as the cluster can do without. False if there are none.
    fn become_short(&mut self) -> bool {
        let mut missing: Vec<Missing> = Vec::new();
        let mut ranks: Vec<usize> = Vec::new();
        let is_on_disk = self.scenario.cluster.durability_mode() != Durability::Memory;
        if !self.damaged.is_untouched() {
            let live = self.executed.live();
            for rank in 0..self.nodes.len() {
                let node = &mut self.nodes[rank];
                let applied = node.replica().map_or(Slot::ZERO, |own| own.state_digest().0);
                if !self.damaged.is_hidden(rank, node.boots, applied) && node.is_whole(&live) {
                    self.damaged.note_repaired(rank);
                }
            }
        }
        for Missing { node, mut way } in self.scenario.missing.clone() {
            let rank = self.rank(node);
            let is_there = self.nodes[rank].is_up() && !self.nodes[rank].is_leaving;
            if !is_there || self.nodes[rank].is_lost() || ranks.contains(&rank) {
                continue;
            }
            ranks.push(rank);
            let is_enough =
                self.damaged.can_do_without(&ranks) && ranks.len() <= self.spare_members();
            if !is_enough || !self.can_be_found(&ranks) {
                ranks.pop();
                continue;
            }
            // Without its memory it is not the same node (rule 12).
            if way == Absence::Off && !is_on_disk {
                way = Absence::Still;
            }
            missing.push(Missing { node: rank, way });
        }
        if missing.is_empty() {
            return false;
        }
        self.say(|| format!("all faults end but {missing:?}"));
        for Missing { node, way } in &missing {
            *self.totals.faults.entry(way.kind()).or_default() += 1;
            self.totals.note_effect(way.kind());
            match way {
                Absence::Off => self.nodes[*node].stop(false),
                Absence::Still => self.nodes[*node].paused_until = Some(NEVER),
                Absence::Deaf | Absence::Mute | Absence::Alone => {
                    let links = self.links_of(*node, *way);
                    self.change_links(&links, LinkChange::Cut);
                }
            }
            self.touch(*node);
        }
        (self.missing, self.phase) = (missing, SimPhase::Short);
        // Nodes that start now must know that old damage is repaired.
        if is_on_disk && self.rng.chance(0.25) {
            for rank in 0..self.nodes.len() {
                if self.nodes[rank].is_up() && self.missing.iter().all(|other| other.node != rank) {
                    self.stop(rank, false, RESTART);
                }
            }
        }
        self.demand_everything();
        true
    }

    /// Number of nodes that the present members can do without. Cancelled changes may have left
    /// fewer members than planned.
    pub(crate) fn spare_members(&self) -> usize {
        let of_file = self.scenario.cluster.quorums();
        let quorums = self.leader().map_or(of_file, |l| l.configuration().rules.quorums());
        (quorums.nodes - quorums.prepare) as usize
    }

    /// True if a member from the cluster file is left. A client learns of the other members within
    /// ten seconds, but not from nodes that it cannot reach.
    fn can_be_found(&self, missing: &[usize]) -> bool {
        let first = self.scenario.cluster.members.len();
        (0..first).any(|rank| {
            let node = &self.nodes[rank];
            node.is_up() && !node.is_leaving && !node.is_lost() && !missing.contains(&rank)
        })
    }

    /// Brings the missing nodes back.
    fn become_whole(&mut self) {
        self.say(|| "all faults have ended".to_owned());
        let is_last = !self.missing.is_empty();
        for Missing { node, way } in std::mem::take(&mut self.missing) {
            match way {
                Absence::Off => self.fault_ends.push((self.now, FaultEnd::Start(node))),
                Absence::Still => self.nodes[node].paused_until = None,
                Absence::Deaf | Absence::Mute | Absence::Alone => {
                    let links = self.links_of(node, way);
                    self.change_links(&links, LinkChange::Heal);
                }
            }
            self.touch(node);
        }
        self.phase = SimPhase::Whole { is_last };
        self.demand_everything();
    }

    fn links_of(&self, rank: usize, way: Absence) -> Vec<(usize, usize)> {
        let (own, all) = (1 << rank, u32::MAX);
        let mut links = Vec::new();
        if way != Absence::Mute {
            links.extend(self.links_between(all, own));
        }
        if way != Absence::Deaf {
            links.extend(self.links_between(own, all));
        }
        links
    }

    /// Fails if the phase takes too long. A node may take long to catch up, a client may not.
    pub(super) fn check_progress(&mut self) -> Result<(), String> {
        let is_none_due = self.phase == SimPhase::Faulty || self.is_beyond_recovery;
        if is_none_due || self.now <= self.phase_timeout.give_up_at {
            return Ok(());
        }
        let gap = self.gap();
        let is_nearer = gap < self.phase_timeout.least_gap && self.phase != SimPhase::Short;
        if is_nearer && self.now < self.phase_timeout.began + LEVEL_BOUND {
            self.phase_timeout.give_up_at = self.now + LIVENESS_BOUND;
            self.phase_timeout.least_gap = gap;
            return Ok(());
        }
        let waiting = self.waiting();
        Err(match self.phase {
            SimPhase::Resting => {
                format!("no progress: surplus shards or garbage stay at rest ({waiting})")
            }
            SimPhase::Short => format!(
                "no progress with {:?}: after {SHORT_BOUND:?} clients still wait ({waiting})",
                self.missing
            ),
            SimPhase::Faulty | SimPhase::Whole { .. } | SimPhase::Level { .. } => format!(
                "no progress: {LIVENESS_BOUND:?} after all faults ended, clients still wait \
                 ({waiting})"
            ),
        })
    }

    /// The distance in slots between the nodes that have applied least and most. It counts as
    /// infinite while a client waits, because another node's catching up is no reason to let
    /// clients wait.
    fn gap(&self) -> u64 {
        let nodes = self.nodes.iter().filter(|node| !node.is_lost());
        let replicas = nodes.filter_map(SimNode::replica);
        let applied = || replicas.clone().map(|replica: &Replica| replica.state_digest().0.0);
        let is_done = self.clients.iter().all(Client::is_done);
        if is_done { applied().max().unwrap_or(0) - applied().min().unwrap_or(0) } else { u64::MAX }
    }
}

/// Virtual time from the beginning of a phase until every client must be served. Within the same
/// time, a node that catches up must have come nearer.
const LIVENESS_BOUND: Duration = Duration::from_secs(120);
/// Time for which a cluster that cannot recover is watched.
const STANDSTILL: Duration = Duration::from_secs(10);
const RESTART: Duration = Duration::from_millis(60);
/// Virtual time from the loss of nodes until every client must be served.
const SHORT_BOUND: Duration = Duration::from_secs(120);
/// Virtual time from the beginning of a phase until all nodes must be level.
const LEVEL_BOUND: Duration = Duration::from_secs(1200);
