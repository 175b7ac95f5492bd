//! The numbers by which configurations are ranked, and when one configuration dominates another.

use crate::analysis::costs::Prices;
use crate::format::number_text;
use crate::points::Point;
use crate::trials::durability;
use distkv_experiment::DiskFailures;
use distkv_experiment::quantity::ALL_KINDS;

/// The numbers of a configuration that decide whether it dominates another. None means unknown.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Scores {
    /// The number of nodes that may be down while the cluster keeps serving.
    pub tolerated_node_failures: Option<u32>,
    /// The number of disks that may be lost while the data can still be salvaged.
    pub survived_disk_failures: Option<u8>,
    pub storage_overhead: Option<f64>,
    pub ops_per_s: Option<f64>,
    pub peak_ops_per_s: Option<f64>,
    pub is_peak_lower_bound: bool,
    pub p50_ms: Option<f64>,
    pub p99_ms: Option<f64>,
    pub price_of_million: Option<f64>,
    pub price_of_gb_month: Option<f64>,
    /// The probability of losing data within a year.
    pub yearly_loss: Option<f64>,
}

/// How one number compares with that of another configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Standing {
    Better,
    /// Both read the same in the table.
    Same,
    Worse,
    /// Only one of the two is known.
    Incomparable,
}

impl Scores {
    pub(super) fn new(point: &Point<'_>, disks: DiskFailures, prices: &Prices) -> Self {
        let tolerated_node_failures = point.parameters().tolerated();
        // The code says nothing about a store whose tolerance is unknown.
        let code = tolerated_node_failures.and(point.parameters().parsed_code().ok());
        let storage_overhead = point.storage().overhead.map(|overhead| overhead.value());
        let latency = point.percentiles(ALL_KINDS);
        Self {
            tolerated_node_failures,
            survived_disk_failures: code.map(|code| code.m()),
            storage_overhead,
            ops_per_s: point.throughput().map(|throughput| throughput.value()),
            peak_ops_per_s: point.peak().map(|peak| peak.throughput.value()),
            is_peak_lower_bound: point.peak().is_some_and(|peak| peak.is_lower_bound),
            p50_ms: latency.p50_ms,
            p99_ms: latency.p99_ms,
            price_of_million: point.cost().and_then(|cost| prices.of_million(&cost)),
            price_of_gb_month: storage_overhead.map(|overhead| overhead * prices.stored_gb_month),
            yearly_loss: code.map(|code| durability::yearly_loss(code, disks)),
        }
    }

    /// True if it is nowhere worse than `other` and somewhere better, as far as the table has
    /// digits.
    pub(super) fn dominates(&self, other: &Self) -> bool {
        // The true peak of `other` may be higher than any that was measured.
        if other.is_peak_lower_bound {
            return false;
        }
        let standings = [
            more_is_better(self.tolerated_node_failures, other.tolerated_node_failures),
            more_is_better(self.survived_disk_failures, other.survived_disk_failures),
            less_is_better(self.storage_overhead, other.storage_overhead),
            more_is_better(self.ops_per_s, other.ops_per_s),
            more_is_better(self.peak_ops_per_s, other.peak_ops_per_s).if_both_known(),
            less_is_better(self.p50_ms, other.p50_ms),
            // A slow configuration may have too few operations for its tail.
            less_is_better(self.p99_ms, other.p99_ms).if_both_known(),
            less_is_better(self.price_of_million, other.price_of_million),
            less_is_better(self.price_of_gb_month, other.price_of_gb_month),
            less_is_better(self.yearly_loss, other.yearly_loss),
        ];
        standings.contains(&Standing::Better)
            && !standings.contains(&Standing::Worse)
            && !standings.contains(&Standing::Incomparable)
    }
}

impl Standing {
    /// The standing in a number that counts only if both configurations have it.
    fn if_both_known(self) -> Self {
        if self == Self::Incomparable { Self::Same } else { self }
    }
}

fn more_is_better<T: Into<f64>>(ours: Option<T>, theirs: Option<T>) -> Standing {
    match (ours.map(T::into), theirs.map(T::into)) {
        (None, None) => Standing::Same,
        (Some(_), None) | (None, Some(_)) => Standing::Incomparable,
        (Some(ours), Some(theirs)) if number_text(ours) == number_text(theirs) => Standing::Same,
        (Some(ours), Some(theirs)) if ours.total_cmp(&theirs).is_gt() => Standing::Better,
        (Some(_), Some(_)) => Standing::Worse,
    }
}

fn less_is_better(ours: Option<f64>, theirs: Option<f64>) -> Standing {
    more_is_better(theirs, ours)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plain() -> Scores {
        Scores {
            storage_overhead: Some(2.0),
            ops_per_s: Some(2.0),
            p99_ms: Some(2.0),
            yearly_loss: Some(2.0),
            ..Scores::default()
        }
    }

    fn faster() -> Scores {
        Scores { ops_per_s: Some(3.0), ..plain() }
    }

    #[test]
    fn a_configuration_dominates_only_if_it_is_nowhere_worse_and_somewhere_better() {
        let invisibly_larger = Scores { storage_overhead: Some(2.001), ..faster() };
        assert!(invisibly_larger.dominates(&plain()));
        assert!(plain().dominates(&Scores { yearly_loss: Some(3.0), ..plain() }));
        for other in [plain(), Scores { yearly_loss: Some(3.0), ..faster() }] {
            assert!(!other.dominates(&plain()) && !plain().dominates(&other), "{other:?}");
        }
    }

    #[test]
    fn an_unknown_number_prevents_dominance_unless_it_is_the_tail_or_the_peak() {
        assert!(!faster().dominates(&Scores { storage_overhead: None, ..plain() }));
        assert!(faster().dominates(&Scores { p99_ms: None, ..plain() }));
        assert!(faster().dominates(&Scores { peak_ops_per_s: Some(9.0), ..plain() }));
    }

    #[test]
    fn a_higher_peak_or_a_lower_bound_is_not_dominated() {
        let with_peak = |ops_per_s, scores| Scores { peak_ops_per_s: Some(ops_per_s), ..scores };
        assert!(with_peak(9.0, plain()).dominates(&with_peak(8.0, plain())));
        assert!(!with_peak(8.0, faster()).dominates(&with_peak(9.0, plain())));
        let limited = Scores { is_peak_lower_bound: true, ..with_peak(8.0, plain()) };
        assert!(!with_peak(9.0, faster()).dominates(&limited));
    }
}
