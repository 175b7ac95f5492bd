//! One operation on a store as its client saw it, and the line of a history that it becomes.
//!
//! The history files of `distkv bench` and the checks of trials with faults both record these.

use crate::targets::target::{TargetCompletion, TargetOp, TargetOutcome};
use distkv_core::history::{Line, LineOp, LineOutcome};
use distkv_core::types::{Bytes, Digest, ReadMode};
use std::ops::Range;
use std::time::Instant;

/// An operation and its answer. Of a value, only the digest is kept.
#[derive(Debug)]
pub struct Call {
    pub client: usize,
    pub op: LineOp,
    pub key: Bytes,
    digest: Option<u128>,
    pub version: Option<u64>,
    pub slot: Option<u64>,
    /// From the invocation to the answer; empty without an answer.
    pub time: Range<Instant>,
    pub outcome: LineOutcome,
}

impl Call {
    /// An operation that `client` invokes at `now`. Its outcome is unknown until it has ended.
    #[must_use]
    pub fn begin(client: usize, op: &TargetOp, now: Instant) -> Self {
        let (op, key, digest) = match op {
            TargetOp::Read { key } => (LineOp::Get, key, None),
            TargetOp::Put { key, value } => (LineOp::Put, key, Some(Digest::of(value).0)),
            TargetOp::Delete { key } => (LineOp::Delete, key, None),
            TargetOp::Scan { start, .. } => (LineOp::Scan, start, None),
        };
        let (key, outcome) = (key.clone(), LineOutcome::Unknown);
        Self { client, op, key, digest, version: None, slot: None, time: now..now, outcome }
    }

    /// Notes the answer.
    pub fn end(&mut self, ended: &TargetCompletion) {
        self.time.end = ended.completed_at.max(self.time.start);
        (self.outcome, self.version) = match &ended.outcome {
            TargetOutcome::Value { value, version } => {
                self.digest = self.digest.or(value.as_ref().map(|value| Digest::of(value).0));
                (LineOutcome::Ok, *version)
            }
            TargetOutcome::Done { version } => (LineOutcome::Ok, *version),
            TargetOutcome::Rows { .. } => (LineOutcome::Ok, None),
            TargetOutcome::Error { is_ambiguous: false, .. } => (LineOutcome::Fail, None),
            TargetOutcome::Error { .. } | TargetOutcome::Timeout => (LineOutcome::Unknown, None),
        };
        self.slot = ended.served_at.filter(|_| self.outcome == LineOutcome::Ok);
    }

    /// The line of a history whose reads ask for `mode`, and whose clock is `nanos`.
    pub fn line(&self, mode: ReadMode, nanos: impl Fn(Instant) -> u64) -> Line {
        Line {
            client: self.client as u64,
            op: self.op,
            key: String::from_utf8_lossy(&self.key).into_owned(),
            rows: None,
            value_digest: self.digest.map(|digest| format!("{digest:032x}")),
            version: self.version,
            expected: None,
            slot: self.slot,
            mode,
            invoke_ns: nanos(self.time.start),
            return_ns: (self.outcome != LineOutcome::Unknown).then(|| nanos(self.time.end)),
            outcome: self.outcome,
        }
    }
}
