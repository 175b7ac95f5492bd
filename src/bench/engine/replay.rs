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
        engine.answers = (phase == Phase::Run).then(Default::default);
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
            key: self.trace.key(step),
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
    use crate::output::report::PhaseReport;
    use crate::targets::target::{
        MemoryTarget, TargetCompletion, TargetError, TargetOp, TargetOutcome,
    };
    use crate::workload::trace::TracePart;
    use crate::workload::trace::tally::Tally;
    use distkv_core::rng::Rng;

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
            let is_absent =
                matches!(&op, TargetOp::Delete { key } if self.memory.value(key).is_none());
            self.memory.submit(client, op);
            self.memory.wait(ended, until)?;
            // As a cluster does.
            if let Some(last) = ended.last_mut().filter(|_| is_absent) {
                last.outcome = TargetOutcome::Value { value: None, version: None };
            }
            Ok(())
        }
    }

    /// Random rows, with what they say by a naive replay of its own. Only the last of four keys is
    /// always as the rows before have left it; the others also change and vanish in between.
    fn random_trace(rng: &mut Rng) -> (String, Tally) {
        let (mut text, mut says) = ("op,key,size\n".to_owned(), Tally::default());
        let mut held = [None; 4];
        for line in 0..4 + rng.below(60) {
            let (key, size) =
                (if line < 4 { line } else { rng.below(4) } as usize, 1 + rng.below(3));
            let (op, shown) = match if line < 4 { rng.below(2) * 3 } else { rng.below(7) } {
                0 => ("set", Some(size)),
                1 => ("append", Some(size)),
                2 => ("delete", None),
                3 if key < 3 || line < 4 => ("get", Some(size)),
                4 if key < 3 => ("get", Some(0)),
                _ => ("get", None),
            };
            held[key] = match (op, shown) {
                ("append", _) => Some(held[key].unwrap_or(0) + size),
                ("get", None) => held[key],
                _ => shown.filter(|size| *size > 0),
            };
            says.operations += 1;
            match (op, held[key]) {
                ("get", Some(size)) => {
                    (says.hits, says.read_bytes) = (says.hits + 1, says.read_bytes + size)
                }
                ("get", None) => says.misses += 1,
                _ => says.written_bytes += shown.unwrap_or(0),
            }
            text +=
                &format!("{op},k{key},{}\n", shown.map_or(String::new(), |size| size.to_string()));
        }
        (text, says)
    }

    fn trace_of(text: &str) -> Trace {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, text).unwrap();
        Trace::read(file.path(), TracePart::first(2000)).unwrap()
    }

    fn replayed(trace: &Trace, store: &mut Backwards, phase: Phase) -> PhaseReport {
        let config = PhaseConfig { clients: 4, ..PhaseConfig::default() };
        trace.replay(store, (phase, &config), None, &mut |_| {}, None).0.finished().unwrap().into()
    }

    #[test]
    fn the_store_answers_what_the_file_says_in_every_pass_and_after_other_runs() {
        let (mut rng, mut store) = (Rng::new(1), Backwards::default());
        for _ in 0..100 {
            let (text, says) = random_trace(&mut rng);
            let once = trace_of(&text);
            for (trace, passes) in [(once.clone(), 1), (once.clone(), 1), (once.for_trial(3), 3)] {
                replayed(&trace, &mut store, Phase::Load);
                let run = replayed(&trace, &mut store, Phase::Run);
                let expected = says.named().map(|(name, count)| (name, count * passes));
                assert!(Tally::of(&run).named().eq(expected), "{text}{}", trace.comparison(&run));
                assert!(trace.comparison(&run).starts_with("the store's replies match the trace"));
            }
        }
    }

    #[test]
    fn other_answers_than_those_of_the_trace_are_counted() {
        let trace = trace_of("op,key,size\nget,a,5\nget,b,6\nset,a,7\ndelete,b,\n");
        let mut store = Backwards::default();
        let [_, _, again] =
            [Phase::Load, Phase::Run, Phase::Run].map(|phase| replayed(&trace, &mut store, phase));
        let said = trace.comparison(&again);
        let answered = "returned by the store: 4 operations, 1 hit, 1 miss, 7 bytes read";
        assert!(
            said.contains(answered) && said.contains("2 reads had a different reply"),
            "{said}"
        );
    }

    #[test]
    fn operations_on_one_key_keep_their_order_while_others_overlap() {
        let mut rng = Rng::new(1);
        // A read without a size finds that of the last put.
        let lines = (1..=2000).map(|size| match (rng.below(4), rng.below(5)) {
            (0, key) => format!("set,{key},{size}\n"),
            (1, key) => format!("del,{key},\n"),
            (_, key) => format!("get,{key},\n"),
        });
        let trace = trace_of(&format!("op,key,size\n{}", String::from_iter(lines)));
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
