//! Cost of an operation on all nodes together: CPU time, bytes written and sent, and money by a
//! table of prices.
//!
//! The money is a sum over the measured resources, not a bill: idle machines cost as much.

use super::claims::ClaimsFileError;
use super::metric::Metric;
use super::result::TrialResult;
use super::stats::median;
use distkv_bench::Phase;
use distkv_experiment::TrialKind;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The contents of `prices.toml`.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Prices {
    /// Currency of all prices, such as `USD`.
    pub currency: String,
    /// Provider and date of the prices.
    pub source: String,
    /// Price of one core for an hour.
    pub cpu_hour: f64,
    /// Price of 10^9 bytes sent by a node.
    pub sent_gb: f64,
    /// Price of 10^9 bytes written to disk.
    pub written_gb: f64,
    /// Price of 10^9 bytes on disk for a month.
    pub stored_gb_month: f64,
}

/// Resources that an operation takes, on all nodes together.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Cost {
    /// CPU time in microseconds; NaN for a store that does not report it.
    pub cpu_us: f64,
    /// Bytes written to disk; NaN for a store that does not report them.
    pub written_bytes: f64,
    /// Bytes sent; None for a store that does not report them.
    pub sent_bytes: Option<f64>,
    /// Bytes of records on disk per live user byte, after the load.
    pub stored_per_byte: Option<f64>,
}

impl Prices {
    /// The prices that are built into the program.
    pub fn built_in() -> Result<Self, ClaimsFileError> {
        let text = distkv_experiment::spec::BUILT_IN_PRICES;
        Self::parse("experiments/claims/prices.toml", text)
    }

    /// Reads the text of a file of prices.
    pub fn parse(file: &str, text: &str) -> Result<Self, ClaimsFileError> {
        let wrong = |reason| ClaimsFileError { file: file.to_owned(), reason };
        let read: Self = toml::from_str(text).map_err(|error| wrong(error.to_string()))?;
        let Self { cpu_hour, sent_gb, written_gb, stored_gb_month, .. } = read;
        let all = [
            ("cpu_hour", cpu_hour),
            ("sent_gb", sent_gb),
            ("written_gb", written_gb),
            ("stored_gb_month", stored_gb_month),
        ];
        match all.into_iter().find(|(_, price)| !price.is_finite() || *price < 0.0) {
            Some((key, price)) => Err(wrong(format!("{key} = {price}: no price"))),
            None => Ok(read),
        }
    }

    /// Price of a million operations; None if one of the resources is unknown.
    pub fn of_million(&self, cost: &Cost) -> Option<f64> {
        let cpu = cost.cpu_us / 3600.0 * self.cpu_hour;
        let gigabytes = |bytes: f64| bytes * 1e6 / 1e9;
        let sent = gigabytes(cost.sent_bytes?) * self.sent_gb;
        Some(cpu + sent + gigabytes(cost.written_bytes) * self.written_gb)
            .filter(|price| !price.is_nan())
    }

    /// Price of 10^9 live user bytes on disk for a month; None if the bytes on disk are unknown.
    pub fn of_month(&self, cost: &Cost) -> Option<f64> {
        Some(cost.stored_per_byte? * self.stored_gb_month)
    }
}

impl Cost {
    /// Cost of an operation in the run of a trial; None if no operation was completed, or if the
    /// trial does not measure operations under load.
    pub fn of(result: &TrialResult) -> Option<Self> {
        let is_load =
            matches!(result.trial.parameters().kind, TrialKind::Cluster | TrialKind::Capacity);
        let run = result.phase(Phase::Run).filter(|run| is_load && run.operations > 0)?;
        let operations = run.served() as f64;
        let written: u64 = run.storing().map(|process| process.bytes_written).sum();
        let cpu_seconds: f64 = run.storing().map(|process| process.cpu_seconds).sum();
        // Results have 0 for what is unknown. A program of the user reports each number or none;
        // other processes were watched if they have CPU time.
        let is_reported = !result.trial.parameters().command.is_empty();
        let known = |used: f64| {
            let is_known = if is_reported { used > 0.0 } else { cpu_seconds > 0.0 };
            if is_known { used / operations } else { f64::NAN }
        };
        let sent = run.counted_bytes(|process| process.bytes_sent);
        let at_rest = Metric::RecordsAfterLoad.of(result).filter(|ratio| *ratio > 0.0);
        Some(Self {
            cpu_us: known(cpu_seconds * 1e6),
            written_bytes: known(written as f64),
            sent_bytes: sent.map(|bytes| bytes as f64 / operations),
            stored_per_byte: at_rest,
        })
    }

    /// The median of each resource over several trials, unknown if it is unknown in one of them;
    /// None without trials.
    pub fn median(costs: &[Self]) -> Option<Self> {
        let median_of = |part: &dyn Fn(&Self) -> Option<f64>| {
            median(&costs.iter().map(part).collect::<Option<Vec<f64>>>()?)
        };
        (!costs.is_empty()).then(|| Self {
            cpu_us: median_of(&|cost| Some(cost.cpu_us)).unwrap_or(f64::NAN),
            written_bytes: median_of(&|cost| Some(cost.written_bytes)).unwrap_or(f64::NAN),
            sent_bytes: median_of(&|cost| cost.sent_bytes),
            stored_per_byte: median_of(&|cost| cost.stored_per_byte),
        })
    }
}

/// The median cost at each point of a run. `point` gives the name of a trial's point.
pub(super) fn by_point(
    results: &[TrialResult],
    point: impl Fn(&TrialResult) -> String,
) -> BTreeMap<String, Cost> {
    let mut costs: BTreeMap<String, Vec<Cost>> = BTreeMap::new();
    for result in results.iter().filter(|result| result.is_valid()) {
        if let Some(cost) = Cost::of(result) {
            costs.entry(point(result)).or_default().push(cost);
        }
    }
    costs.into_iter().filter_map(|(at, all)| Some((at, Cost::median(&all)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::caption::number_text;
    use distkv_experiment::TrialConfig;
    use distkv_experiment::quantity::STORE;
    use distkv_experiment::result::NodeResources;
    use distkv_experiment::sample::sample;

    #[test]
    fn a_million_operations_cost_what_they_took() {
        let prices = Prices::built_in().unwrap();
        assert!(prices.source.contains("20"), "they have a date");
        let round = Prices { cpu_hour: 3.6, sent_gb: 2.0, written_gb: 0.5, ..prices };
        let cost = Cost {
            cpu_us: 1000.0,
            written_bytes: 4000.0,
            sent_bytes: Some(3000.0),
            stored_per_byte: Some(1.5),
        };
        // 1000 CPU seconds, 3 GB sent and 4 GB written.
        let money = round.of_million(&cost).unwrap();
        assert!((money - (1.0 + 6.0 + 2.0)).abs() < 1e-9, "{money}");
        assert_eq!(round.of_million(&Cost { sent_bytes: None, ..cost }), None);
        assert!((round.of_month(&cost).unwrap() - 0.12).abs() < 1e-9);
    }

    #[test]
    fn costs_are_of_all_nodes_and_of_loads_alone() {
        let result = sample("E1", 0, TrialConfig::default(), 900);
        let cost = Cost::of(&result).unwrap();
        // Five nodes take 0.4 s each for a thousand operations.
        assert!((cost.cpu_us - 2000.0).abs() < 1e-6, "{cost:?}");
        let sent = 5.0 * (1000 * 4096 * 5 / 3) as f64 / 1000.0;
        assert!((cost.sent_bytes.unwrap() - sent).abs() < 1e-6, "{cost:?}");
        let killed = TrialConfig { kind: TrialKind::Failover, ..TrialConfig::default() };
        assert_eq!(Cost::of(&sample("E9", 0, killed, 900)), None);
    }

    #[test]
    fn what_another_store_does_not_report_is_unknown_and_the_rest_counts() {
        let costs_of = |command: &str, cpu_seconds: f64, [written, sent]: [u64; 2]| {
            let command = serde_json::from_value(command.into()).unwrap();
            let config = TrialConfig { command, ..TrialConfig::default() };
            let mut result = sample("E8", 0, config, 900);
            result.phases[1].nodes = vec![NodeResources {
                role: STORE.to_owned(),
                cpu_seconds,
                bytes_written: written,
                bytes_sent: sent,
                ..NodeResources::default()
            }];
            let cost = Cost::of(&result).unwrap();
            let median = Cost::median(&[cost, cost]).unwrap();
            let money = Prices::built_in().unwrap().of_million(&median);
            let sent = median.sent_bytes.unwrap_or(f64::NAN);
            let known = [median.cpu_us, median.written_bytes, sent].map(number_text);
            assert_eq!(money.is_some(), known.iter().all(|text| text != "unknown"), "{median:?}");
            known
        };
        let unknown = "unknown";
        assert_eq!(
            costs_of("", 0.5, [0, 0]),
            ["500", "0", unknown],
            "servers that this program starts"
        );
        assert_eq!(costs_of("mine", 0.0, [0, 4_000_000]), [unknown, unknown, "4000"]);
        assert_eq!(costs_of("mine", 0.5, [0, 0]), ["500", unknown, unknown]);
        assert_eq!(costs_of("mine", 0.5, [2_000_000, 4_000_000]), ["500", "2000", "4000"]);
    }

    #[test]
    fn a_price_that_is_none_is_named() {
        let text = distkv_experiment::spec::BUILT_IN_PRICES;
        let error_of = |text: String| Prices::parse("x.toml", &text).unwrap_err().to_string();
        let negative = error_of(text.replace("sent_gb = 0.02", "sent_gb = -1"));
        assert_eq!(negative, "x.toml: sent_gb = -1: no price");
        let unknown = error_of(format!("{text}\nsend_gb = 1\n"));
        assert!(unknown.contains("x.toml") && unknown.contains("send_gb"), "{unknown}");
    }
}
