//! The resources that an operation takes.

use crate::trials::Trial;
use distkv_experiment::TrialKind;
use distkv_experiment::metric::Metric;
use distkv_experiment::stats::median;
use serde::Serialize;

/// The resources that one operation consumes, summed over all nodes.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Cost {
    /// CPU time in microseconds; NaN for a store that does not report it.
    pub cpu_us: f64,
    /// Bytes written to disk; NaN for a store that does not report them.
    pub written_bytes: f64,
    /// Bytes sent; `None` for a store that does not report them.
    pub sent_bytes: Option<f64>,
    /// The storage overhead after the load phase: bytes of records on disk per byte of live user
    /// data.
    pub stored_per_byte: Option<f64>,
}

impl Cost {
    /// The cost of an operation in the run of a trial; None if no operation was completed, or if
    /// the trial does not measure operations under load.
    pub(crate) fn from_trial(trial: &Trial) -> Option<Self> {
        if !matches!(trial.parameters().kind, TrialKind::Cluster | TrialKind::Capacity) {
            return None;
        }
        let run = trial.run().filter(|run| run.operations > 0)?;
        let operations = run.served() as f64;
        let written: u64 = run.storing().map(|process| process.bytes_written).sum();
        let cpu_seconds: f64 = run.storing().map(|process| process.cpu_seconds).sum();
        // Results have 0 for what is unknown. A user's program may report or omit each number;
        // other processes were observed if they have CPU time.
        let is_reported = !trial.parameters().command.is_empty();
        let per_operation = |total: f64| {
            let is_known = if is_reported { total > 0.0 } else { cpu_seconds > 0.0 };
            if is_known { total / operations } else { f64::NAN }
        };
        let sent = run.counted_bytes(|process| process.bytes_sent);
        Some(Self {
            cpu_us: per_operation(cpu_seconds * 1e6),
            written_bytes: per_operation(written as f64),
            sent_bytes: sent.map(|bytes| bytes as f64 / operations),
            stored_per_byte: trial.measure(&Metric::RecordsAfterLoad).filter(|ratio| *ratio > 0.0),
        })
    }

    /// Returns the median of each resource over several trials, or `None` if `costs` is empty. A
    /// resource that is unknown in any trial is unknown in the result.
    pub fn median(costs: &[Self]) -> Option<Self> {
        if costs.is_empty() {
            return None;
        }
        let median_of = |resource: fn(&Self) -> Option<f64>| {
            let amounts: Option<Vec<f64>> = costs.iter().map(resource).collect();
            median(&amounts?)
        };
        Some(Self {
            cpu_us: median_of(|cost| Some(cost.cpu_us)).unwrap_or(f64::NAN),
            written_bytes: median_of(|cost| Some(cost.written_bytes)).unwrap_or(f64::NAN),
            sent_bytes: median_of(|cost| cost.sent_bytes),
            stored_per_byte: median_of(|cost| cost.stored_per_byte),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::costs::Prices;
    use distkv_core::resources::NodeResources;
    use distkv_experiment::Parameters;
    use distkv_experiment::quantity::STORE;
    use distkv_experiment::sample::sample;

    #[test]
    fn costs_are_of_all_nodes_and_of_loads_alone() {
        let trial = Trial::new(sample("E1", 0, Parameters::default(), 900));
        let cost = Cost::from_trial(&trial).unwrap();
        // Five nodes take 0.4 s each for a thousand operations.
        assert!((cost.cpu_us - 2000.0).abs() < 1e-6, "{cost:?}");
        let sent = 5.0 * (1000 * 4096 * 5 / 3) as f64 / 1000.0;
        assert!((cost.sent_bytes.unwrap() - sent).abs() < 1e-6, "{cost:?}");
        let failover = Parameters { kind: TrialKind::Failover, ..Parameters::default() };
        assert_eq!(Cost::from_trial(&Trial::new(sample("E9", 0, failover, 900))), None);
    }

    /// The CPU time, written bytes and sent bytes of an operation, as far as they are known, for a
    /// store with these totals.
    fn known_resources(
        command: &str,
        cpu_seconds: f64,
        bytes_written: u64,
        bytes_sent: u64,
    ) -> [Option<f64>; 3] {
        let command = serde_json::from_value(command.into()).unwrap();
        let mut result = sample("E8", 0, Parameters { command, ..Parameters::default() }, 900);
        result.phases[1].nodes = vec![NodeResources {
            role: STORE.to_owned(),
            cpu_seconds,
            bytes_written,
            bytes_sent,
            ..NodeResources::default()
        }];
        let cost = Cost::from_trial(&Trial::new(result)).unwrap();
        let median = Cost::median(&[cost, cost]).unwrap();
        let known = |amount: f64| if amount.is_nan() { None } else { Some(amount) };
        let resources = [known(median.cpu_us), known(median.written_bytes), median.sent_bytes];
        let price = Prices::built_in().unwrap().of_million(&median);
        assert_eq!(price.is_some(), resources.iter().all(Option::is_some), "{median:?}");
        resources
    }

    #[test]
    fn what_another_store_does_not_report_is_unknown_and_the_rest_counts() {
        // Without a command, the harness starts and observes the servers itself.
        assert_eq!(known_resources("", 0.5, 0, 0), [Some(500.0), Some(0.0), None]);
        assert_eq!(known_resources("mine", 0.0, 0, 4_000_000), [None, None, Some(4000.0)]);
        assert_eq!(known_resources("mine", 0.5, 0, 0), [Some(500.0), None, None]);
        assert_eq!(
            known_resources("mine", 0.5, 2_000_000, 4_000_000),
            [Some(500.0), Some(2000.0), Some(4000.0)]
        );
    }
}
