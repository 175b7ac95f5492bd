//! Gives each step of a load curve the records that its clients need, so that they do not read the same
//! values at once. Further records are written under the conditions of the first ones.

use super::PlainTrial;
use crate::model::error::{TrialError, failed};
use crate::model::trial::faults::Fault;
use crate::systems::Rest;
use distkv_bench::{Phase, PhaseConfig, Workload};
use std::time::Duration;

/// New links cost the nodes their congestion windows, so only so long a load gets them.
const SLOW_LOAD_SECONDS: f64 = 1.5;

impl PlainTrial<'_> {
    /// Lets the workload choose among as many records as so many `clients` need, in every repeat.
    pub(super) fn use_records_for(&mut self, clients: u32) -> Result<(), TrialError> {
        let mut records = self.trial.records_for(clients);
        if self.workload.proportions.insert > 0.0 {
            // Inserts follow the last record, so none can be left out.
            self.loaded_records = self.workload.record_count;
            records = records.max(self.loaded_records);
        }
        if records > self.loaded_records {
            self.load_up_to(records, clients)?;
        }
        if records != self.workload.record_count {
            (self.workload.record_count, self.workload.insert_count) = (records, records);
            if let Some(generators) = self.tested.generators() {
                generators.forget_workloads();
            }
        }
        Ok(())
    }

    fn load_up_to(&mut self, records: u64, clients: u32) -> Result<(), TrialError> {
        let (own, count) = (self.workload.clone(), records - self.loaded_records);
        let is_degraded = self.trial.failed_nodes > 0 && !self.trial.failed_nodes_return;
        if is_degraded {
            self.tested.inject(Fault::Restart).map_err(failed)?;
            let lacking = self.tested.settle(Rest::Whole)?;
            self.invalid.extend(lacking);
        }
        let is_unlimited = !self.tested.has_virtual_time()
            && self.trial.can_lift_rate()
            && self.trial.put_link_seconds(count as f64) > SLOW_LOAD_SECONDS;
        if is_unlimited {
            self.tested.replace_links(0.0)?;
        }
        self.workload = Workload {
            record_count: records,
            insert_start: self.loaded_records,
            insert_count: count,
            ..own.clone()
        };
        self.tested.set_loading(true);
        let config = PhaseConfig { clients: clients as usize, ..self.config(Duration::ZERO) };
        let mut load = self.with_resources(Phase::Load, &config, false)?;
        self.tested.set_loading(false);
        (self.workload, self.loaded_records) = (own, records);
        self.records += count;
        self.check_load(&load);
        self.await_surplus(&mut load)?;
        if is_unlimited {
            self.tested.replace_links(self.trial.rate_mbit)?;
        }
        if is_degraded {
            self.restore_leader()?;
            self.fail_nodes()?;
        }
        Ok(())
    }
}
