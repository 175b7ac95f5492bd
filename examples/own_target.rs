//! Benchmarks a custom store, here an in-memory map, with a YCSB workload.

use distkv::bench::{Phase, PhaseConfig, Workload, run_phase};
use distkv::bench::{Target, TargetCompletion, TargetError, TargetOp, TargetOutcome};
use distkv::types::Bytes;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Instant;

#[derive(Default)]
struct Store {
    rows: BTreeMap<Bytes, Bytes>,
    completed: Vec<TargetCompletion>,
}

impl Target for Store {
    fn submit(&mut self, client: usize, op: TargetOp) {
        let version = None;
        let outcome = match op {
            TargetOp::Read { key } => {
                TargetOutcome::Value { value: self.rows.get(&key).cloned(), version }
            }
            TargetOp::Put { key, value } => {
                self.rows.insert(key, value);
                TargetOutcome::Done { version }
            }
            TargetOp::Scan { .. } | TargetOp::Delete { .. } => {
                TargetOutcome::failed("unsupported", false)
            }
        };
        let completed_at = self.now();
        self.completed.push(TargetCompletion { client, outcome, served_at: None, completed_at });
    }

    /// A networked store would block here until a response arrives or the deadline passes.
    fn wait(&mut self, done: &mut Vec<TargetCompletion>, _: Instant) -> Result<(), TargetError> {
        done.append(&mut self.completed);
        Ok(())
    }
}

/// Run this example with `cargo run --example own_target`.
pub fn main() -> Result<(), Box<dyn std::error::Error>> {
    let (workload, _) = Workload::load(Path::new("workloada"), &[])?;
    let config = PhaseConfig { clients: 16, operations: Some(100_000), ..PhaseConfig::default() };
    let mut store = Store::default();
    for phase in [Phase::Load, Phase::Run] {
        print!("{}", run_phase(&mut store, &workload, phase, &config, None, &mut |_| {})?);
    }
    Ok(())
}
