//! What one run of the model explores: sizes, features, and the rule that it breaks.

use super::super::super::assignment::wanted;
use super::state::{HOME, NODES_MAX, REST};
use crate::config::{Policy, Quorums};
use crate::types::{Code, ShardSet};

/// Which shards may be added to a node's home inside a ballot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Growth {
    /// No shards are added.
    Never,
    /// Shards are added as for craft's full copies: the first k shards, and the home.
    Copies,
}

/// A rule broken on purpose (numbers of docs/internals/protocol.md), or none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Broken {
    Nothing,
    /// 1: shards count at the highest ballot of acceptance only.
    CountsHighestBallotOnly,
    /// 2: shards of the same value replace the earlier ones.
    Replaces,
    /// 3: what is recovered is proposed under a new value id, and coded anew.
    RenamesValue,
    /// 5: a leader decides with Q1 - 1 promises.
    DecidesWithFewer,
    /// 5: the highest origin wins, not the highest ballot of acceptance.
    OriginWins,
    /// 5: a no-op although claims reach k and bytes are missing.
    IgnoresClaims,
    /// 5: a promise does not say that its sender has applied.
    HidesApplied,
    /// 6: a promise that comes late changes the decision.
    DecidesAgain,
    /// 7: once full copies are sent, earlier single shards count as copies.
    CountsSinglesAsCopies,
    /// 9: promises are answered before they are durable.
    PromisesEarly,
    /// 9: acceptances are answered before they are durable.
    AcknowledgesEarly,
    /// 9: a candidate's own ballot is not durable, so that it uses it again.
    ReusesBallot,
    /// 10: a leader takes its own value for chosen when a node says that it has applied the slot.
    TrustsApplied,
    /// 10: a commit covers what was accepted at other ballots.
    CommitsAnyBallot,
    /// 11: a leader of a new epoch decides a slot of the old one by the new prepare quorum.
    IgnoresOldEpoch,
    /// 12: a node whose directory was lost comes back under its old identity.
    KeepsLostIdentity,
    /// 13: a damaged slot is answered as an empty one.
    HidesDamage,
    /// 13: promises with unknown damage, and those with damage in this slot, are each compared with
    /// Q1, and not counted together.
    CountsDamageApart,
    /// 13: a damaged slot that was gathered counts as sound with fewer than k shards.
    RepairsWithHome,
    /// 19: unknown damage ends with a value of a ballot at which the lost record may have been
    /// accepted.
    SettlesEarly,
}

/// Kinds of damage, as bits. This one is a damaged record whose slot is known.
pub const SLOT: u8 = 1;
/// A damaged record whose slot cannot be read.
pub const UNKNOWN: u8 = 2;
/// The bytes of shards are damaged; the head of their record is sound.
pub const BYTES: u8 = 4;

/// The bounds of a run.
#[derive(Clone, Copy, Debug)]
pub struct Setup {
    pub nodes: u8,
    /// The number of data shards.
    pub k: u8,
    /// Q1.
    pub prepare: u8,
    pub ballots: u8,
    pub growth: Growth,
    /// True if leaders tell what is chosen, and nodes apply it and gather what they lack.
    pub has_commits: bool,
    /// True if a node may know that a slot is chosen while it misses an earlier one.
    pub has_gaps: bool,
    /// The kinds of damage. `damages` is how often any of them happens.
    pub damage: u8,
    pub damages: u8,
    /// True if unknown damage may end, with a later ballot's own value in a slot below.
    pub has_settling: bool,
    /// How often a node crashes. Above 0, its steps are durable only after a sync.
    pub crashes: u8,
    /// The last ballot that knows only the slot's epoch, and the prepare quorum of that epoch.
    /// Later ballots know a newer epoch.
    pub old_epoch: Option<(u8, u8)>,
    /// True if the branches that a run has taken are part of its states.
    pub has_history: bool,
    pub broken: Broken,
}

impl Setup {
    /// `nodes` with prepare quorum `prepare`, up to `ballots`, single shards only.
    pub const fn new(nodes: u8, prepare: u8, ballots: u8) -> Self {
        Self {
            nodes,
            k: 2,
            prepare,
            ballots,
            growth: Growth::Never,
            has_commits: false,
            has_gaps: false,
            damage: 0,
            damages: 0,
            has_settling: false,
            crashes: 0,
            old_epoch: None,
            has_history: false,
            broken: Broken::Nothing,
        }
    }

    /// The code (k, m) with the prepare quorum of the default policy, and growing shards.
    pub fn wide(k: u8, m: u8, ballots: u8) -> Self {
        let quorums = Quorums::of(Policy::DEFAULT, Code::new(k, m).unwrap(), (k + m).into());
        Self { k, ..Self::new(k + m, quorums.prepare as u8, ballots).growing() }
    }

    pub const fn growing(mut self) -> Self {
        self.growth = Growth::Copies;
        self
    }

    pub const fn committing(mut self) -> Self {
        self.has_commits = true;
        self
    }

    pub const fn with_gaps(mut self) -> Self {
        self.has_commits = true;
        self.has_gaps = true;
        self
    }

    pub const fn damaged(mut self, damage: u8, damages: u8) -> Self {
        self.damage = damage;
        self.damages = damages;
        self
    }

    pub const fn settling(mut self) -> Self {
        self.has_settling = true;
        self
    }

    pub const fn crashing(mut self, crashes: u8) -> Self {
        self.crashes = crashes;
        self
    }

    pub const fn after_epoch(mut self, last_ballot: u8, prepare: u8) -> Self {
        self.old_epoch = Some((last_ballot, prepare));
        self
    }

    pub const fn remembering(mut self) -> Self {
        self.has_history = true;
        self
    }

    pub const fn breaking(mut self, broken: Broken) -> Self {
        self.broken = broken;
        self
    }

    pub fn breaks(&self, broken: Broken) -> bool {
        self.broken == broken
    }

    /// True if steps are durable only after a sync.
    pub const fn has_disk(&self) -> bool {
        self.crashes > 0
    }

    /// The prepare quorum that a ballot uses. Rule 11: that of the slot's epoch, whoever leads.
    pub fn prepare_of(&self, ballot: u8) -> u8 {
        match self.old_epoch {
            Some((last, prepare)) if ballot <= last || !self.breaks(Broken::IgnoresOldEpoch) => {
                prepare
            }
            Some(_) | None => self.prepare,
        }
    }

    /// The shards that a node names from its own view, as indexes of the code.
    pub fn shards(&self, rank: usize, local: u8) -> ShardSet {
        let home = ShardSet::one(u8::try_from(rank).unwrap());
        let code = Code::new(self.k, self.nodes - self.k).unwrap();
        let rest = wanted(code, u8::try_from(rank).unwrap(), self.k).without(home);
        let mut shards = ShardSet::EMPTY;
        if local & HOME != 0 {
            shards = shards.union(home);
        }
        if local & REST != 0 {
            shards = shards.union(rest);
        }
        shards
    }

    /// The ranks that may be swapped, because their homes play the same part.
    pub fn alike(&self) -> [std::ops::Range<usize>; 2] {
        let (nodes, k) = (usize::from(self.nodes), usize::from(self.k));
        let has_copies = self.growth != Growth::Never || self.has_commits && self.damages > 0;
        if has_copies { [0..k, k..nodes] } else { [0..nodes, nodes..nodes] }
    }

    pub fn ranks(&self) -> std::ops::Range<usize> {
        0..usize::from(self.nodes).min(NODES_MAX)
    }
}
