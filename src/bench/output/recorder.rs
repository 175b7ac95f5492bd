//! Records what the clients see, and checks it after the measurement.
//!
//! Within the measured time it only takes a digest of each value. Invariant: the record is a prefix of
//! the history, in which operations that were still under way have no answer.

use super::call::Call;
use crate::targets::target::{Target, TargetCompletion, TargetError, TargetOp};
use distkv_core::history::{LineOp, LineOutcome, Recorded};
use distkv_core::types::{Bytes, ReadMode};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::{Duration, Instant};

/// The operations of all clients, in the order of their invocations.
#[derive(Debug, Default)]
pub struct HistoryRecorder {
    calls: Vec<Call>,
    /// The place of each client's last call.
    open: BTreeMap<usize, usize>,
}

impl HistoryRecorder {
    /// Notes an operation that `client` invokes at `now`.
    pub fn begin(&mut self, client: usize, op: &TargetOp, now: Instant) {
        if self.calls.len() == CALLS_MAX {
            return self.open.clear();
        }
        self.open.insert(client, self.calls.len());
        self.calls.push(Call::begin(client, op, now));
    }

    /// Notes the answer to the last operation of a client.
    pub fn end(&mut self, ended: &TargetCompletion) {
        let Some(call) = self.open.remove(&ended.client).map(|at| &mut self.calls[at]) else {
            return;
        };
        call.end(ended);
        // Rows are not recorded, and a balancer does not tell whether a delete has found its key.
        let is_untold =
            call.op == LineOp::Scan || call.op == LineOp::Delete && call.version.is_none();
        if is_untold && call.outcome == LineOutcome::Ok {
            (call.outcome, call.slot) = (LineOutcome::Unknown, None);
        }
    }

    /// True if no operation has begun.
    pub const fn is_empty(&self) -> bool {
        self.calls.is_empty()
    }

    /// Adds the record of other clients.
    pub fn join(&mut self, mut other: Self) {
        let first = self.calls.iter().map(|call| call.client + 1).max().unwrap_or(0);
        other.calls.iter_mut().for_each(|call| call.client += first);
        self.calls.append(&mut other.calls);
    }

    /// The operations per second that succeeded within `time`.
    pub fn throughput(&self, time: &Range<Instant>) -> f64 {
        let ended = self
            .calls
            .iter()
            .filter(|call| call.outcome == LineOutcome::Ok && time.contains(&call.time.end));
        ended.count() as f64 / (time.end - time.start).as_secs_f64()
    }

    /// Reads written keys for a short time, so that a load without reads shows lost writes too.
    pub fn read_back(&mut self, target: &mut dyn Target) {
        let written = self.calls.iter().filter(|call| call.op == LineOp::Put);
        let keys = BTreeSet::from_iter(written.map(|call| call.key.clone()));
        let (deadline, mut ended) = (target.now() + READ_BACK, Vec::new());
        let mut target = RecordedTarget { target, recorder: Some(self) };
        for key in keys {
            target.submit(0, TargetOp::Read { key });
            while ended.drain(..).all(|one: TargetCompletion| one.client != 0) {
                if target.now() >= deadline || target.wait(&mut ended, deadline).is_err() {
                    return;
                }
            }
        }
    }

    /// Returns the number of operations that are proven linearizable, or else the violation.
    pub fn check(&self, mode: ReadMode) -> Result<usize, String> {
        let Some(origin) = self.calls.iter().map(|call| call.time.start).min() else {
            return Ok(0);
        };
        let nanos = |at: Instant| u64::try_from((at - origin).as_nanos()).unwrap_or(u64::MAX);
        // Eventual reads do not claim to be linearizable.
        let calls = || {
            self.calls.iter().filter(|call| mode != ReadMode::Eventual || call.op != LineOp::Get)
        };
        let mut recorded = Recorded::default();
        for (number, call) in (1..).zip(calls()) {
            recorded.push(number, &call.line(mode, nanos)).map_err(|error| error.to_string())?;
        }
        // Where the search gave up, only the slots can prove an order.
        let open = BTreeSet::from_iter(recorded.check()?.gave_up.into_iter().map(Bytes::from));
        let is_proven = |call: &&Call| {
            call.outcome == LineOutcome::Ok && (call.slot.is_some() || !open.contains(&call.key))
        };
        Ok(calls().filter(is_proven).count())
    }
}

/// A target whose operations are recorded, if there is a recorder.
pub struct RecordedTarget<'a> {
    /// The store that gets the operations.
    pub target: &'a mut dyn Target,
    /// Where they are recorded.
    pub recorder: Option<&'a mut HistoryRecorder>,
}

impl Target for RecordedTarget<'_> {
    fn submit(&mut self, client: usize, op: TargetOp) {
        if let Some(recorder) = &mut self.recorder {
            recorder.begin(client, &op, self.target.now());
        }
        self.target.submit(client, op);
    }

    fn wait(
        &mut self,
        ended: &mut Vec<TargetCompletion>,
        deadline: Instant,
    ) -> Result<(), TargetError> {
        let known = ended.len();
        self.target.wait(ended, deadline)?;
        if let Some(recorder) = &mut self.recorder {
            for completion in &ended[known..] {
                recorder.end(completion);
            }
        }
        Ok(())
    }

    fn now(&self) -> Instant {
        self.target.now()
    }

    fn has_virtual_time(&self) -> bool {
        self.target.has_virtual_time()
    }
}

/// The check of so many operations takes about a gigabyte.
const CALLS_MAX: usize = 2_000_000;
const READ_BACK: Duration = Duration::from_millis(200);
