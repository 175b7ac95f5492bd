//! Fetches chosen values from peers, for missed slots, reads and repairs, and serves those of peers.
//!
//! `missed` finds what a node lacks, `gather` collects the shards of one value, and `restore` moves
//! index snapshots. Their answers have an assured part of each path beside new values (rule 29).
//!
//! An input only queues [`Step`]s. [`CatchUp::poll_action`] takes them one by one, and pauses at each
//! [`Action`], so that the next step sees the slots that the action has applied. What an action does to
//! the acceptor is in `learner`.

pub(super) mod gather;
mod hedging;
mod missed;
pub(super) mod restore;
pub(super) mod serving;
#[cfg(test)]
mod tests;
mod window;

use super::coders::{Coders, Rebuilt};
use super::health::Health;
use super::learner::{Chosen, ChosenShards, Repair};
use super::message::{Message, ShardedValue, Want};
use super::spreading::Buffer;
use super::view::View;
use crate::config::{Limits, Settings};
use crate::time::{Duration, Instant};
use crate::types::{NodeSet, Shape, Slot, ValueId};
use gather::{Answer, Gathered, Gathers, Request};
use hedging::LastAnswer;
use missed::Missed;
use restore::{IndexPart, Restoring};
use serving::Servings;
use std::collections::{BTreeMap, VecDeque};

#[derive(Debug)]
pub(super) struct CatchUp {
    pub(super) missed: Missed,
    pub(super) restoring: Restoring,
    pub(super) servings: Servings,
    gathers: Gathers,
    gathered: VecDeque<Gathered>,
    repaired: VecDeque<(Slot, Shape)>,
    /// Peers that left a request for shards unanswered. An answer takes a peer off this list.
    silent: NodeSet,
    last_answers: BTreeMap<u8, LastAnswer>,
    /// Slots to fetch, by id of the peer that is asked.
    wants: BTreeMap<u8, Vec<Want>>,
    /// Both are empty between two inputs.
    steps: VecDeque<Step>,
    actions: VecDeque<Action>,
    /// The values rebuilt from shards of peers, and the requests made because a peer was late.
    pub(super) rebuilt_count: u64,
    pub(super) late_request_count: u64,
}

/// What catching up may read.
#[derive(Clone, Copy)]
pub(super) struct Context<'a> {
    pub(super) view: View<'a>,
    pub(super) health: &'a Health,
    /// It shows the slots whose shards an entry node is still sending.
    pub(super) buffer: &'a Buffer,
}

/// What catching up asks of consensus.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Action {
    /// Read an applied slot for a gather of this node, or for the first request of a peer.
    ReadForGather(Slot),
    ReadForPeer(Slot),
    ReadIndex {
        slot: Slot,
        part: u32,
    },
    /// Answer a request with values of applied slots.
    SendShards {
        to: u8,
        floor: Slot,
        missing: Vec<Slot>,
        entries: Vec<ShardedValue>,
    },
    FetchIndex {
        from: u8,
        slot: Slot,
        part: u32,
    },
    SendIndexPart {
        to: u8,
        part: IndexPart,
    },
    /// Ask all known nodes who the members are.
    Probe,
    StepDown(&'static str),
    /// A peer has applied this value, which contradicts this node's leadership.
    YieldTo(ValueId),
    /// A peer has applied this value, which this node has accepted.
    Learn(Chosen),
    /// Store a chosen value that was missed. `stands_in` asks for k shards of it (rule M4).
    Keep {
        value: Rebuilt<Chosen>,
        stands_in: bool,
    },
    /// Store shards of an applied value anew.
    RecordAgain {
        value: Rebuilt<Chosen>,
        repair: Repair,
        stands_in: bool,
    },
    Warn {
        what: &'static str,
        peer: Option<u8>,
        details: String,
    },
    Trace(String),
}

/// Work that must see the effect of all earlier actions.
#[derive(Debug)]
enum Step {
    /// Add the shards that a peer has sent.
    Take {
        from: u8,
        value: ChosenShards,
    },
    /// Find others for the slots that a peer lacks.
    HandleMissing(Answer),
    AskOthers(Slot),
    /// End a gather if that is possible, and `otherwise` ask for more shards.
    Finish {
        slot: Slot,
        otherwise: Option<Request>,
    },
    /// Give up the peers that have not answered in their time.
    Hedge(Slot),
    /// Repeat an overdue request.
    Repeat(Slot),
    CountStuckRepairs,
    /// End the gathers that are complete, and then fetch.
    CatchUp,
    /// Begin gathers for missed slots.
    Fetch,
}

impl Context<'_> {
    /// The time in which the answers to all open requests should come.
    fn fetch_period(self) -> Duration {
        let links = &self.health.links;
        self.view.timeouts.fetch + (links.common_lag + links.longest_round_trip()) * 2
    }
}

impl CatchUp {
    pub(super) fn new(now: Instant, settings: &Settings) -> Self {
        Self {
            missed: Missed::new(now),
            restoring: Restoring::default(),
            servings: Servings::default(),
            gathers: Gathers::new(settings.in_flight.clone()),
            gathered: VecDeque::new(),
            repaired: VecDeque::new(),
            silent: NodeSet::EMPTY,
            last_answers: BTreeMap::new(),
            wants: BTreeMap::new(),
            steps: VecDeque::new(),
            actions: VecDeque::new(),
            rebuilt_count: 0,
            late_request_count: 0,
        }
    }

    /// Goes on until consensus has to act. The caller polls after each input, until `None`.
    pub(super) fn poll_action(
        &mut self,
        now: Instant,
        context: Context<'_>,
        coders: &mut Coders,
    ) -> Option<Action> {
        while self.actions.is_empty() {
            match self.steps.pop_front()? {
                Step::Take { from, value } => self.take_shards(now, context, from, value),
                Step::HandleMissing(answer) => self.handle_missing(now, context, &answer),
                Step::AskOthers(slot) => self.ask_others(now, context, slot),
                Step::Finish { slot, otherwise } => {
                    self.finish(now, context, coders, slot, otherwise)
                }
                Step::Hedge(slot) => self.hedge(now, context, slot),
                Step::Repeat(slot) => self.repeat(now, context, slot),
                Step::CountStuckRepairs => self.missed.stuck_repairs = self.gathers.stuck_repairs(),
                Step::CatchUp => {
                    let complete = self.complete_gathers(context.view);
                    let finishing =
                        complete.into_iter().map(|slot| Step::Finish { slot, otherwise: None });
                    self.do_next(finishing.chain([Step::Fetch]));
                }
                Step::Fetch => self.fetch_missed(now, context),
            }
        }
        self.actions.pop_front()
    }

    /// Puts `steps` before all that wait, in their order.
    fn do_next(&mut self, steps: impl DoubleEndedIterator<Item = Step>) {
        for step in steps.rev() {
            self.steps.push_front(step);
        }
    }

    pub(super) fn check_invariants(&self, limits: &Limits) {
        assert!(self.steps.is_empty() && self.actions.is_empty(), "catching up was not polled");
        self.servings.check_invariants(limits);
        self.gathers.check_invariants(limits);
    }
}

/// The percentage of a busy path that `message` is assured of, if it helps `to` to catch up.
pub(super) fn background_share(health: &Health, to: u8, message: &Message) -> Option<u8> {
    let share = if let Message::Shards { entries, .. } = message {
        let is_coded = entries.first()?.meta.code.k() > 1;
        if is_coded { CODED_SHARE } else { COPIED_SHARE }
    } else if let Message::IndexPart { .. } = message {
        COPIED_SHARE
    } else {
        return None;
    };
    health.reports.is_catching_up(to).then_some(share)
}

/// New values keep a little more than half of a link that they fill.
const COPIED_SHARE: u8 = 41;
/// A coded value takes k shards to fetch, and one to receive when it is new.
const CODED_SHARE: u8 = 62;
