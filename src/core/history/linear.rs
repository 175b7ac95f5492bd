//! A search for a linear order of one key's operations, which does not trust the slots in answers.
//!
//! Source: Wing and Gong, with Lowe's memory of visited states. The operations done are stored as a
//! first index and a window of bits, so the cost depends on concurrency and not on length. The
//! search gives up after a bounded number of steps.
//!
//! Two rules prune it and lose no order: reads that fit, and writes whose value nobody read, are
//! taken at once; and no write follows a value that occurs only once while a read of it is open.
//! Versions are not modelled: a successful compare-and-set is a write, and a failed one is ignored;
//! the order check in [`super::History`] covers both. Invariant: bit 0 of `done` is never set.

use super::order::{Outcome, RecordedOperation, Request};
use crate::time::Instant;
use std::collections::{BTreeMap, BTreeSet};

/// The result of a search for a linearization.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub enum Search {
    /// A linearization exists.
    Linearizable,
    /// No linearization exists. None of the operations in `stuck` can extend the longest valid
    /// prefix that was found.
    NotLinearizable { stuck: Vec<RecordedOperation> },
    /// The search was abandoned because of too many concurrent operations or too many steps.
    GaveUp,
}

/// The effect of an operation on the key.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Step {
    /// Needs this state and leaves it.
    Observe(Option<u64>),
    /// Leaves this state.
    Write(Option<u64>),
    /// Needs any value and removes it.
    Remove,
}

impl Step {
    /// The state after the step, if it changes the state.
    const fn leaves(self) -> Option<Option<u64>> {
        match self {
            Self::Observe(_) => None,
            Self::Write(state) => Some(state),
            Self::Remove => Some(None),
        }
    }
}

struct Event<'a> {
    step: Step,
    invoked: Instant,
    returned: Instant,
    /// A write whose value nobody read or needs, so its place among the writes does not matter.
    is_idle: bool,
    operation: &'a RecordedOperation,
}

/// A partial order: which operations are done, and the state of the key after them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Reached {
    /// Index of the first required event that is not done.
    first: usize,
    /// Bit i: the required event `first + i` is done.
    done: u128,
    /// Bit i: the optional event i has happened.
    happened: u128,
    state: Option<u64>,
}

struct Searcher<'a> {
    /// Events that happen exactly once, by invocation.
    required: Vec<Event<'a>>,
    /// Events that happen once or never, by invocation.
    optional: Vec<Event<'a>>,
    /// For each state that the key has at most once, the required events that observe it.
    readers: BTreeMap<Option<u64>, Vec<usize>>,
}

/// Searches for a linearization of `operations`, which must all access one initially absent key.
pub fn search(operations: &[&RecordedOperation]) -> Search {
    search_from(operations, &[None], STEPS_MAX)
}

/// Searches for a linearization of `operations`, which must all access one key whose initial state
/// is among `initial`. The search is abandoned after `steps_max` steps.
pub fn search_from(
    operations: &[&RecordedOperation],
    initial: &[Option<u64>],
    steps_max: usize,
) -> Search {
    let searcher = Searcher::new(operations, initial);
    if searcher.optional.len() > WINDOW {
        return Search::GaveUp;
    }
    let start = |state: &Option<u64>| Reached { first: 0, done: 0, happened: 0, state: *state };
    let mut open: Vec<Reached> = initial.iter().map(start).collect();
    let mut seen: BTreeSet<Reached> = open.iter().copied().collect();
    let mut furthest: Option<Reached> = None;
    while let Some(reached) = open.pop() {
        if reached.first == searcher.required.len() {
            return Search::Linearizable;
        }
        let Some((horizon, candidates)) = searcher.candidates(&reached) else {
            return Search::GaveUp;
        };
        if seen.len() > steps_max {
            return Search::GaveUp;
        }
        if furthest.is_none_or(|furthest| furthest.count() < reached.count()) {
            furthest = Some(reached);
        }
        searcher.follow(&reached, horizon, &candidates, |next| {
            if seen.insert(next) {
                open.push(next);
            }
        });
    }
    let stuck = furthest.map(|furthest| searcher.stuck(&furthest)).unwrap_or_default();
    Search::NotLinearizable { stuck }
}

impl Reached {
    fn count(&self) -> usize {
        self.first + self.done.count_ones() as usize
    }

    /// The same order with the required event `first + offset` done.
    fn with(mut self, offset: usize, state: Option<u64>) -> Self {
        self.done |= 1 << offset;
        let over = self.done.trailing_ones();
        self.first += over as usize;
        self.done = self.done.checked_shr(over).unwrap_or(0);
        self.state = state;
        self
    }
}

impl<'a> Searcher<'a> {
    fn new(operations: &[&'a RecordedOperation], initial: &[Option<u64>]) -> Self {
        let mut required: Vec<Event<'a>> = Vec::new();
        let mut optional: Vec<Event<'a>> = Vec::new();
        for operation in operations {
            let Some(step) = step_of(operation) else { continue };
            let (invoked, returned) = (operation.invoked, operation.returned);
            let event = Event { step, invoked, returned, is_idle: false, operation };
            let is_optional = operation.outcome == Outcome::Unknown;
            if is_optional { &mut optional } else { &mut required }.push(event);
        }
        required.sort_by_key(|event| event.invoked);
        // A value that nobody read matters only to a delete that needs some value.
        let has_remove = required.iter().any(|event| event.step == Step::Remove);
        let seen: BTreeSet<Option<u64>> = required
            .iter()
            .filter_map(|event| match event.step {
                Step::Observe(state) => Some(state),
                Step::Write(_) | Step::Remove => None,
            })
            .collect();
        let is_idle = |event: &Event<'_>| match event.step {
            Step::Write(value) => !has_remove && !seen.contains(&value),
            Step::Observe(_) | Step::Remove => false,
        };
        optional.retain(|event| !is_idle(event));
        for event in &mut required {
            event.is_idle = is_idle(event);
        }
        optional.sort_by_key(|event| event.invoked);
        let mut readers: BTreeMap<Option<u64>, Vec<usize>> = BTreeMap::new();
        for (at, event) in required.iter().enumerate() {
            if let Step::Observe(state) = event.step {
                readers.entry(state).or_default().push(at);
            }
        }
        let left = required.iter().chain(&optional).filter_map(|event| event.step.leaves());
        let mut once = BTreeSet::new();
        for state in left.chain(initial.iter().copied()) {
            if !once.insert(state) {
                readers.remove(&state);
            }
        }
        Self { required, optional, readers }
    }

    /// Offsets of the open events that must observe the key's present state, which never comes
    /// back.
    fn bound(&self, reached: &Reached) -> impl Iterator<Item = usize> {
        let readers = self.readers.get(&reached.state).map_or(&[][..], |readers| readers);
        let (first, done) = (reached.first, reached.done);
        let open = readers.iter().rev().map_while(move |at| at.checked_sub(first));
        open.filter(move |offset| *offset >= WINDOW || done & (1 << offset) == 0)
    }

    /// Offsets of the required events that may come next, and the latest time at which the next
    /// event can begin. `None` if they exceed the window.
    fn candidates(&self, reached: &Reached) -> Option<(Instant, Vec<usize>)> {
        let mut horizon = Instant::from_nanos(u64::MAX);
        let mut candidates = Vec::new();
        for (offset, event) in self.required[reached.first..].iter().enumerate() {
            if event.invoked > horizon {
                break;
            }
            if offset >= WINDOW {
                return None;
            }
            if reached.done & (1 << offset) == 0 {
                horizon = horizon.min(event.returned);
                candidates.push(offset);
            }
        }
        candidates.retain(|offset| self.required[reached.first + offset].invoked <= horizon);
        Some((horizon, candidates))
    }

    /// Passes every possible next step to `next`; the most promising one comes last.
    fn follow(
        &self,
        reached: &Reached,
        horizon: Instant,
        candidates: &[usize],
        mut next: impl FnMut(Reached),
    ) {
        let event = |offset: usize| &self.required[reached.first + offset];
        let fits = |offset: &&usize| event(**offset).step == Step::Observe(reached.state);
        if let Some(offset) = candidates.iter().find(fits) {
            return next(reached.with(*offset, reached.state));
        }
        // No read fits, so a write comes next. It must wait for open reads of the present state; a
        // write that nobody read may come first.
        if self.bound(reached).next().is_some() {
            return;
        }
        if let Some(offset) = candidates.iter().find(|offset| event(**offset).is_idle)
            && let Step::Write(state) = event(*offset).step
        {
            return next(reached.with(*offset, state));
        }
        for (index, event) in self.optional.iter().enumerate().rev() {
            if event.invoked > horizon || reached.happened & (1 << index) != 0 {
                continue;
            }
            if let Step::Write(state) = event.step {
                next(Reached { happened: reached.happened | 1 << index, state, ..*reached });
            }
        }
        for offset in candidates.iter().rev() {
            match event(*offset).step {
                Step::Write(state) => next(reached.with(*offset, state)),
                Step::Remove if reached.state.is_some() => next(reached.with(*offset, None)),
                Step::Observe(_) | Step::Remove => {}
            }
        }
    }

    fn stuck(&self, reached: &Reached) -> Vec<RecordedOperation> {
        let candidates = self.candidates(reached).map(|(_, candidates)| candidates);
        let event = |offset: usize| &self.required[reached.first + offset];
        // These operations prevent every further write.
        let offsets: BTreeSet<usize> =
            candidates.unwrap_or_default().into_iter().chain(self.bound(reached)).collect();
        offsets.into_iter().map(|offset| event(offset).operation.clone()).collect()
    }
}

fn step_of(operation: &RecordedOperation) -> Option<Step> {
    let written = match operation.request {
        Request::Put { digest } | Request::CompareAndSet { digest, .. } => Some(digest),
        Request::Delete | Request::Get => None,
    };
    let is_delete = operation.request == Request::Delete;
    match operation.outcome {
        Outcome::Refused | Outcome::Mismatch { .. } => None,
        Outcome::Unknown => operation.is_write().then_some(Step::Write(written)),
        Outcome::Found { digest, .. } => Some(Step::Observe(Some(digest))),
        Outcome::Absent => Some(Step::Observe(None)),
        Outcome::Written { .. } if is_delete => Some(Step::Remove),
        Outcome::Written { .. } => Some(Step::Write(written)),
    }
}

/// Most operations that overlap the oldest open one, and most writes without an answer.
const WINDOW: usize = 128;

/// States visited before the search gives up.
const STEPS_MAX: usize = 20_000;
