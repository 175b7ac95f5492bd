//! Divides a run among several generators that start together. Their parts add up to the whole run.

use super::phase::PhaseConfig;
use crate::workload::Workload;
use crate::workload::offered::{OfferedLoad, RateStep};
use std::time::Duration;

impl PhaseConfig {
    /// Returns the configuration for generator `index` of `count`, with its share of the sessions,
    /// the operations of those sessions, and an equal share of the offered load.
    pub fn part(&self, index: usize, count: usize) -> Self {
        let upto = |index: usize| self.clients * index / count;
        let (from, to) = (upto(index), upto(index + 1));
        let clients = self.clients.max(1) as u64;
        // If the whole run has the same number of operations for each session, so has each part.
        let operations = |all: u64| all * to as u64 / clients - all * from as u64 / clients;
        Self {
            clients: to - from,
            seed: self.seed.wrapping_add((index as u64) << 32),
            operations: self.operations.map(operations),
            offered: self.offered.as_ref().map(|load| load.part(index, count)),
            ..self.clone()
        }
    }

    /// Returns the start delay of generator `index` relative to the first one. At a constant rate,
    /// these delays space the operations of all generators evenly.
    pub fn part_delay(&self, index: usize) -> Duration {
        match self.offered {
            Some(OfferedLoad::Constant(rate)) => Duration::from_secs_f64(index as f64 / rate),
            Some(OfferedLoad::Ramp { .. } | OfferedLoad::Steps(_) | OfferedLoad::Trace { .. })
            | None => Duration::ZERO,
        }
    }
}

impl OfferedLoad {
    /// Part `index` of `count` equal parts. Of a trace, it has every `count`-th due time, from
    /// number `index` on.
    fn part(&self, index: usize, count: usize) -> Self {
        let divided = |rate: f64| rate / count as f64;
        match self {
            Self::Constant(rate) => Self::Constant(divided(*rate)),
            Self::Ramp { from, to } => Self::Ramp { from: divided(*from), to: divided(*to) },
            Self::Steps(steps) => {
                let part = |step: &RateStep| RateStep { rate: divided(step.rate), ..*step };
                Self::Steps(steps.iter().map(part).collect())
            }
            Self::Trace { file, due_seconds, .. } => {
                let own = due_seconds.iter().skip(index).step_by(count);
                let due_seconds: std::sync::Arc<[f64]> = own.copied().collect();
                let count = due_seconds.len() as u64;
                Self::Trace { file: file.clone(), count, due_seconds }
            }
        }
    }
}

impl Workload {
    /// Returns the workload for generator `index` of several, so that each inserts distinct
    /// records.
    pub fn part(&self, index: usize) -> Self {
        if index == 0 {
            return self.clone();
        }
        // `in_step` refuses only indices far above any number of generators.
        self.clone().in_step(index as u64).unwrap_or_else(|| self.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_add_up_to_the_whole() {
        let config = PhaseConfig {
            clients: 8,
            operations: Some(24),
            offered: Some(OfferedLoad::Constant(300.0)),
            ..PhaseConfig::default()
        };
        let parts: Vec<PhaseConfig> = (0..3).map(|index| config.part(index, 3)).collect();
        assert_eq!(parts.iter().map(|part| part.clients).sum::<usize>(), 8);
        for part in &parts {
            assert_eq!(part.operations, Some(3 * part.clients as u64), "three rounds of each");
            assert_eq!(part.offered, Some(OfferedLoad::Constant(100.0)));
        }
        assert_ne!(parts[0].seed, parts[1].seed);
        assert_eq!(config.part_delay(2), Duration::from_secs_f64(2.0 / 300.0));
        assert_eq!(config.part(0, 1), config);
    }

    #[test]
    fn a_trace_is_dealt_out() {
        let trace = OfferedLoad::parse_trace("t", "0\n1\n2\n3\n4\n").unwrap();
        let due = |index| {
            let OfferedLoad::Trace { due_seconds, count, .. } = trace.part(index, 2) else {
                panic!("a part of a trace is one");
            };
            (count, due_seconds.to_vec())
        };
        assert_eq!(due(0), (3, vec![0.0, 2.0, 4.0]));
        assert_eq!(due(1), (2, vec![1.0, 3.0]));
    }
}
