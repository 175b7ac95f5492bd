//! The storage overhead of a point, and how it was measured.

use super::Point;
use crate::trials::Trial;
use distkv_experiment::DISTKV;
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::{PASSING_RECORD_BYTES, RECORDS_PASSING_PEAK};
use distkv_experiment::stats::Estimate;

/// The bytes on all disks for each byte that users have stored.
#[derive(Clone, Copy, Debug, Default)]
pub struct Storage {
    pub overhead: Option<Estimate>,
    /// What `overhead` counts; None without a valid trial.
    pub basis: Option<StorageBasis>,
    /// True if `overhead` was measured before the failures of the trials.
    pub is_before_failures: bool,
    /// The overhead right after the load; None unless the nodes had surplus shards to drop.
    pub transient_overhead: Option<Estimate>,
}

/// What a storage overhead counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum StorageBasis {
    /// The records of the log that stay after the load.
    RecordsAfterLoad,
    /// The allocated space at the end of the run. It counts in a steady state, and for another
    /// store, of whose records nothing is known.
    AllocatedAfterRun,
}

impl Storage {
    pub(super) fn new(point: &Point<'_>) -> Self {
        let Some(first) = point.trials.first() else { return Self::default() };
        let basis = StorageBasis::from_trial(first);
        let metric = basis.metric();
        let transient_overhead = if point.trials.iter().any(|trial| had_surplus_shards(trial)) {
            point.estimate(&Metric::Quantity(RECORDS_PASSING_PEAK.to_owned()))
        } else {
            None
        };
        Self {
            overhead: point.estimate(&metric).filter(|overhead| overhead.value() > 0.0),
            basis: Some(basis),
            is_before_failures: basis == StorageBasis::RecordsAfterLoad
                && first.is_measured_before_failures(&metric),
            transient_overhead,
        }
    }
}

impl StorageBasis {
    fn from_trial(trial: &Trial) -> Self {
        let parameters = trial.parameters();
        let is_steady = parameters.stored_bytes > 0;
        let hides_records = parameters.store != DISTKV
            && trial.measure(&Metric::RecordsAfterLoad).is_none_or(|bytes| bytes == 0.0);
        if is_steady || hides_records { Self::AllocatedAfterRun } else { Self::RecordsAfterLoad }
    }

    const fn metric(self) -> Metric {
        match self {
            Self::RecordsAfterLoad => Metric::RecordsAfterLoad,
            Self::AllocatedAfterRun => Metric::AllocatedAfterRun,
        }
    }
}

/// True if the trial waited for its nodes to drop surplus shards before it counted their records.
fn had_surplus_shards(trial: &Trial) -> bool {
    trial.measure(&Metric::Quantity(PASSING_RECORD_BYTES.to_owned())).is_some()
        && StorageBasis::from_trial(trial) == StorageBasis::RecordsAfterLoad
}
