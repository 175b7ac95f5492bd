//! Summarises a trace by its counts and sizes. Results store only this summary, not the trace.

use super::{Action, Step, Trace, counted};
use crate::workload::Workload;
use crate::workload::properties::Properties;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::Xxh3Default;

/// A trace in numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the names of the fields say what they are")]
pub struct TraceFacts {
    /// It tells traces apart, and does not depend on the names of their keys.
    pub digest: String,
    pub operations: u64,
    /// Puts and deletes.
    pub writes: u64,
    pub keys: u64,
    pub loaded_keys: u64,
    pub read_bytes: u64,
    pub written_bytes: u64,
    /// The bytes of all values at the end.
    pub live_bytes: u64,
    /// The shortest and the longest value.
    pub value_bytes: [u32; 2],
    /// The time of the last operation, if the times are used.
    pub millis: u64,
}

impl Trace {
    /// Counts the trace.
    pub fn facts(&self) -> TraceFacts {
        let (mut digest, live) = (Xxh3Default::new(), self.stored(&self.run));
        for Step(action, key, bytes) in self.load.iter().chain(&self.run) {
            let fields = [*action as u32, *key, *bytes, self.key_bytes[*key as usize].into()];
            digest.update(fields.map(u32::to_le_bytes).as_flattened());
        }
        let times = || self.seconds.iter().map(|at| std::time::Duration::from_secs_f64(at + 5e-7));
        times().for_each(|at| digest.update(&at.as_micros().to_le_bytes()));
        digest.update(&(self.load.len() as u64).to_le_bytes());
        TraceFacts {
            digest: format!("{:016x}", digest.digest()),
            operations: self.run.len() as u64,
            writes: self.sizes(Action::Put).chain(self.sizes(Action::Delete)).count() as u64,
            keys: live.len() as u64,
            loaded_keys: self.load.len() as u64,
            read_bytes: self.sizes(Action::Get).sum(),
            written_bytes: self.sizes(Action::Put).sum(),
            live_bytes: live.into_iter().flatten().map(u64::from).sum(),
            value_bytes: [self.values().min(), self.values().max()].map(Option::unwrap_or_default),
            millis: times().next_back().and_then(|at| at.as_millis().try_into().ok()).unwrap_or(0),
        }
    }

    fn sizes(&self, action: Action) -> impl Iterator<Item = u64> {
        self.run.iter().filter(move |step| step.0 == action).map(|step| step.2.into())
    }

    /// The sizes of all values that are loaded or put.
    fn values(&self) -> impl Iterator<Item = u32> {
        self.load.iter().chain(&self.run).filter(|step| step.0 == Action::Put).map(|step| step.2)
    }

    /// The mix and the sizes in words. The trace must have a value.
    pub(super) fn sentences(&self, stand_ins: usize) -> [String; 3] {
        let percent = |part: u64, whole: u64| 100.0 * part as f64 / whole.max(1) as f64;
        let [puts, deletes, misses] = [Action::Put, Action::Delete, Action::Miss]
            .map(|action| percent(self.sizes(action).count() as u64, self.run.len() as u64));
        let mut sizes = Vec::from_iter(self.values());
        sizes.sort_unstable();
        let [least, median, p90, most] =
            [0, 50, 90, 100].map(|at| sizes[(sizes.len() * at).div_ceil(100).max(1) - 1]);
        let from =
            |least| sizes.iter().filter(|bytes| **bytes >= least).copied().map(u64::from).sum();
        let [keys, loaded] =
            [self.key_bytes.len(), self.load.len()].map(|all| (all - stand_ins) as u64);
        let (operations, keys) =
            (counted(self.run.len() as u64, "operation"), counted(keys, "key"));
        [
            format!(
                "{operations} on {keys} ({loaded} preloaded); {puts:.1} % writes, \
                 {deletes:.1} % deletes, and {misses:.1} % reads of a missing key"
            ),
            format!("expected results: {}", self.tally()),
            format!(
                "values have {least} to {most} bytes (median {median}, p90 {p90}); the hybrid \
                 policy would erasure-code {:.0} % of their bytes",
                percent(from(HYBRID_BYTES), from(0))
            ),
        ]
    }
}

impl TraceFacts {
    /// The YCSB workload with the same counts, mix and bounds of sizes.
    pub fn workload(&self, name: &str) -> Workload {
        let Self { operations, keys, value_bytes: [least, most], .. } = self;
        let writes = self.writes as f64 / *operations as f64;
        let lengths = if least == most { "constant" } else { "uniform" };
        let text = format!(
            "recordcount={keys}\noperationcount={operations}\nfieldcount=1\nfieldlength={most}\n\
             minfieldlength={least}\nfieldlengthdistribution={lengths}\nreadproportion={}\n\
             updateproportion={writes}\nrequestdistribution=sequential\ndistkv.update=put\n\
             distkv.record=raw",
            1.0 - writes
        );
        let properties = Properties::parse(name, &text).expect("the lines are well-formed");
        Workload::from_properties(&properties).expect("a trace has a key, and limited sizes").0
    }
}

/// By default, `hybrid` copies shorter values.
const HYBRID_BYTES: u32 = 4096;
