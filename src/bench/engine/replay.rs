//! Replays a trace: sessions take its steps in order, and wait for each other where keys are equal.
//!
//! Invariant: a write is sent only after all earlier operations on its key have ended, and a read only
//! after all earlier writes. Reads of one key may overlap.

use super::Engine;
use super::phase::{PhaseConfig, PhaseEnd, Progress};
use super::timer_slack::ShortTimerSlack;
use crate::cancel::CancelFlag;
use crate::metrics::details::PhaseDetails;
use crate::output::history::HistoryWriter;
use crate::targets::target::Target;
use crate::workload::kinds::Phase;
use crate::workload::operations::{Plan, PlanKind};
use crate::workload::trace::{Action, Step, Trace};
use std::collections::{HashMap, VecDeque};
use std::time::Instant;

impl Trace {
    /// Loads or runs the trace, until its end or a limit of `config`, or until `stop` is set.
    pub fn replay(
        &self,
        target: &mut dyn Target,
        (phase, config): (Phase, &PhaseConfig),
        history: Option<&mut HistoryWriter>,
        progress: &mut dyn FnMut(Progress),
        stop: Option<&CancelFlag>,
    ) -> (PhaseEnd, PhaseDetails) {
        let (_slack, workload) = (ShortTimerSlack::new(), self.facts().workload(""));
        let mut engine = Engine::new(target, &workload, phase, config, history, &|| {});
        engine.replay = Some(Replay {
            trace: self,
            phase,
            steps: self.steps(phase).iter(),
            keys: HashMap::new(),
        });
        engine.run(progress, stop)
    }
}

pub(super) struct Replay<'a> {
    trace: &'a Trace,
    phase: Phase,
    steps: std::slice::Iter<'a, Step>,
    keys: HashMap<u64, BusyKey>,
}

#[derive(Default)]
struct BusyKey {
    under_way: usize,
    is_written: bool,
    /// Operations with their sessions and due times.
    waiting: VecDeque<(usize, Plan, Instant)>,
}

impl Replay<'_> {
    pub fn is_exhausted(&self) -> bool {
        self.steps.len() == 0
    }

    pub fn next(&mut self) -> Option<Plan> {
        let step @ Step(action, key, _) = *self.steps.next()?;
        let kind = match action {
            _ if self.phase == Phase::Load => PlanKind::Insert,
            Action::Get | Action::Miss => PlanKind::Read,
            Action::Put | Action::Delete => PlanKind::Update,
        };
        Some(Plan {
            kind,
            number: key.into(),
            key: self.trace.key(key),
            scan_rows: 0,
            field: 0,
            step: Some(step),
        })
    }

    /// The next operation on the key `number`, if it may be sent now.
    fn release(&mut self, number: u64) -> Option<(usize, Plan, Instant)> {
        let key = self.keys.get_mut(&number)?;
        let (is_free, is_read) = (key.under_way == 0, !key.is_written);
        let Some(next) =
            key.waiting.pop_front_if(|next| is_free || is_read && next.1.kind == PlanKind::Read)
        else {
            if is_free {
                self.keys.remove(&number);
            }
            return None;
        };
        (key.under_way, key.is_written) = (key.under_way + 1, next.1.kind != PlanKind::Read);
        Some(next)
    }
}

impl Engine<'_> {
    /// Sends an operation; one of a trace as soon as the order of its key allows.
    pub(super) fn submit_in_order(
        &mut self,
        client: usize,
        plan: Plan,
        now: Instant,
        due: Instant,
    ) {
        let Some(replay) = &mut self.replay else {
            return self.submit_first(client, plan, now, due);
        };
        let number = plan.number;
        replay.keys.entry(number).or_default().waiting.push_back((client, plan, due));
        self.submit_released(number);
    }

    /// Notes the end of an operation on the key `number`.
    pub(super) fn end_in_order(&mut self, number: u64) {
        if let Some(key) = self.replay.as_mut().and_then(|replay| replay.keys.get_mut(&number)) {
            key.under_way -= 1;
            self.submit_released(number);
        }
    }

    fn submit_released(&mut self, number: u64) {
        while let Some((client, plan, due)) =
            self.replay.as_mut().and_then(|replay| replay.release(number))
        {
            self.submit_first(client, plan, self.target.now(), due);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metrics::measurement::counter;
    use crate::targets::target::{MemoryTarget, TargetCompletion, TargetError, TargetOp};
    use crate::workload::trace::TracePart;

    /// A store that always serves the newest request first.
    #[derive(Default)]
    struct Backwards {
        memory: MemoryTarget,
        waiting: Vec<(usize, TargetOp)>,
        most: usize,
    }

    impl Target for Backwards {
        fn submit(&mut self, client: usize, op: TargetOp) {
            self.waiting.push((client, op));
            self.most = self.most.max(self.waiting.len());
        }

        fn wait(
            &mut self,
            ended: &mut Vec<TargetCompletion>,
            until: Instant,
        ) -> Result<(), TargetError> {
            let (client, op) = self.waiting.pop().unwrap();
            self.memory.submit(client, op);
            self.memory.wait(ended, until)
        }
    }

    #[test]
    fn operations_on_one_key_keep_their_order_while_others_overlap() {
        let mut rng = distkv_core::rng::Rng::new(1);
        let lines = (1..=2000).map(|size| {
            format!(
                "{},{},{size}\n",
                ["get", "get", "set", "del"][rng.below(4) as usize],
                rng.below(5)
            )
        });
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, format!("op,key,size\n{}", String::from_iter(lines))).unwrap();
        let trace = Trace::read(file.path(), TracePart::first(2000)).unwrap();
        let (mut store, config) =
            (Backwards::default(), PhaseConfig { clients: 16, ..PhaseConfig::default() });
        let [_, run] = [Phase::Load, Phase::Run].map(|phase| {
            trace
                .replay(&mut store, (phase, &config), None, &mut |_| {}, None)
                .0
                .finished()
                .unwrap()
        });
        let facts = trace.facts();
        assert_eq!((run.count(counter::OPERATIONS), run.errors_and_timeouts()), (2000, (0, 0)));
        assert_eq!(run.count(counter::VALUE_BYTES), facts.read_bytes + facts.written_bytes);
        assert!(store.most > 5, "{}", store.most);
    }
}
