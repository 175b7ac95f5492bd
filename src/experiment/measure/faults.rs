//! Injects the faults of a trial while it runs.
//!
//! The generator's own loop injects them, so one mechanism serves real and virtual time.

use super::outages::Outages;
use crate::model::quantity;
use crate::model::result::TimelineEvent;
use crate::model::trial::faults::{Fault, FaultStep};
use crate::systems::TestedStore;
use distkv_bench::{
    HistoryRecorder, Measurement, RecordedTarget, Target, TargetCompletion, TargetError, TargetOp,
};
use std::collections::{BTreeSet, VecDeque};
use std::time::{Duration, Instant};

/// The clients after a `heal`.
struct Healing {
    since: Instant,
    /// Clients whose present operation was submitted after the `heal`.
    asked: BTreeSet<usize>,
    /// Clients with a successful operation that was submitted after the `heal`.
    served: BTreeSet<usize>,
}

/// A target that injects the faults of a time line into its store.
pub(super) struct FaultedTarget<'a> {
    tested: &'a mut dyn TestedStore,
    pub(super) recorder: Option<&'a mut HistoryRecorder>,
    from: Instant,
    steps: VecDeque<(u64, Fault, String)>,
    /// The injected faults, the number of those that failed, and the times from a `heal` until
    /// every client had a successful operation that was submitted after it. In an open loop, some
    /// clients may submit nothing, so this may never be reached.
    pub(super) noted: Measurement,
    clients: usize,
    healing: Option<Healing>,
    /// None in a phase without faults.
    outages: Option<Outages>,
    /// Largest length of a value; longer values are cut.
    value_bytes: usize,
}

impl<'a> FaultedTarget<'a> {
    /// Injects each of `steps` at its time, counted from now. The actions must be valid, because
    /// others are skipped.
    pub(super) fn new(
        tested: &'a mut dyn TestedStore,
        steps: &[FaultStep],
        clients: usize,
    ) -> Self {
        let read =
            |step: &FaultStep| Some((step.at_ms, step.action.parse().ok()?, step.action.clone()));
        let mut steps: Vec<_> = steps.iter().filter_map(read).collect();
        steps.sort_by_key(|(at_ms, ..)| *at_ms);
        Self {
            from: tested.target().now(),
            outages: (!steps.is_empty()).then(Outages::default),
            steps: steps.into(),
            noted: Measurement::default(),
            tested,
            clients,
            healing: None,
            recorder: None,
            value_bytes: usize::MAX,
        }
    }

    /// Returns all that it has noted, with the outages. The phase must have ended.
    pub(super) fn finish(mut self) -> Measurement {
        if let Some(outages) = self.outages {
            outages.finish(self.tested.now(), &mut self.noted);
        }
        self.noted
    }

    /// Gives `load` its target. In a phase without faults, the operations bypass this type, whose
    /// crate is not optimised.
    pub(super) fn load<T>(&mut self, load: impl FnOnce(&mut dyn Target) -> T) -> T {
        if self.outages.is_some() { load(self) } else { load(&mut self.target()) }
    }

    fn target(&mut self) -> RecordedTarget<'_> {
        RecordedTarget { target: self.tested.target(), recorder: self.recorder.as_deref_mut() }
    }

    /// Injects the due faults, and returns the time of the next one. A fault that is impossible,
    /// such as killing a leader when none leads, is recorded and is no error.
    fn inject_due(&mut self) -> Option<Instant> {
        while let Some((at_ms, ..)) = self.steps.front() {
            let at = self.from + Duration::from_millis(*at_ms);
            let start = self.tested.target().now();
            if at > start {
                return Some(at);
            }
            let Some((_, action, text)) = self.steps.pop_front() else { break };
            let done = if let Fault::Size(bytes) = action {
                self.value_bytes = bytes as usize;
                Ok(text.clone())
            } else {
                self.tested.inject(action)
            };
            let is_done = done.is_ok();
            let name = done.unwrap_or_else(|reason| {
                let not_done = self.noted.numbers.entry(quantity::FAULTS_NOT_DONE.to_owned());
                *not_done.or_default() += 1.0;
                format!("{text}{}{reason}", TimelineEvent::NOT_DONE)
            });
            let end = self.tested.target().now();
            if let Some(outages) = &mut self.outages {
                outages.injected(start, end, is_done);
            }
            let elapsed = end.saturating_duration_since(self.from);
            let at_ms = u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX);
            self.noted.events.push((at_ms, name));
            if is_done && action == Fault::Heal {
                self.healing = Some(Healing {
                    since: self.tested.target().now(),
                    asked: BTreeSet::new(),
                    served: BTreeSet::new(),
                });
            }
        }
        None
    }
}

impl Target for FaultedTarget<'_> {
    fn submit(&mut self, client: usize, mut op: TargetOp) {
        if let TargetOp::Put { value, .. } = &mut op {
            value.truncate(self.value_bytes);
        }
        if let Some(healing) = &mut self.healing {
            healing.asked.insert(client);
        }
        if let Some(outages) = &mut self.outages {
            outages.submitted(|| self.tested.now());
        }
        self.target().submit(client, op);
    }

    fn wait(
        &mut self,
        completions: &mut Vec<TargetCompletion>,
        deadline: Instant,
    ) -> Result<(), TargetError> {
        let next = self.inject_due();
        let deadline = next.map_or(deadline, |next| next.min(deadline));
        let known = completions.len();
        self.target().wait(completions, deadline)?;
        if let Some(outages) = &mut self.outages {
            completions[known..].iter().for_each(|completion| outages.completed(completion));
        }
        if let Some(healing) = &mut self.healing {
            for completion in &completions[known..] {
                if healing.asked.contains(&completion.client) && !completion.outcome.is_bad() {
                    healing.served.insert(completion.client);
                }
            }
            if healing.served.len() == self.clients {
                let last = completions[known..].iter().map(|completion| completion.completed_at);
                let last = last.max().unwrap_or(healing.since);
                let healed_ms = last.saturating_duration_since(healing.since).as_secs_f64() * 1e3;
                self.noted.samples.entry(quantity::HEAL_MS.to_owned()).or_default().push(healed_ms);
                self.healing = None;
            }
        }
        Ok(())
    }

    fn now(&self) -> Instant {
        self.tested.now()
    }

    fn has_virtual_time(&self) -> bool {
        self.tested.has_virtual_time()
    }
}
