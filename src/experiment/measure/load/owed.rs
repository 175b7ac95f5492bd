//! Corrects the time of a run for the data that followers have not yet received when it ends.
//!
//! A majority answers while the others fall behind, so a short run on slow links can acknowledge more
//! than the links carry. Its time is extended by the share of the bytes that had not arrived.

use super::PlainTrial;
use crate::measure::phase::writes_of;
use crate::model::cost::CostModel;
use crate::model::error::TrialError;
use crate::model::quantity;
use crate::model::result::{Leadership, NodeResources};
use distkv_bench::{Measurement, Phase, PhaseConfig};

impl PlainTrial<'_> {
    /// Like [`Self::phase`], and counts what the followers receive meanwhile.
    pub(super) fn followed_phase(
        &mut self,
        phase: Phase,
        config: &PhaseConfig,
        has_faults: bool,
    ) -> Result<Measurement, TrialError> {
        if !self.may_owe(phase) {
            return self.phase(phase, config, has_faults);
        }
        let before = received(&self.tested.used()?);
        let measured = self.phase(phase, config, has_faults)?;
        self.received_bytes += received(&self.tested.used()?).saturating_sub(before);
        Ok(measured)
    }

    /// Notes the share that was owed in `run`, whose nodes are level by now.
    pub(super) fn note_owed(&mut self, run: &mut Measurement) {
        let in_time = std::mem::take(&mut self.received_bytes) as f64;
        let written = writes_of(run) as f64 * self.trial.value_bytes as f64;
        let model = CostModel::new(&self.trial);
        let least = written * model.map_or(0.0, |model| model.least_follower_bytes());
        // Heartbeats arrive later too, so no more is due than the model asks for.
        let due = least.min(received(&run.processes) as f64);
        if in_time > 0.0 && due > 0.0 && run.leader_at_start == Leadership::among(&run.processes) {
            run.numbers.insert(quantity::OWED_SHARE.to_owned(), (1.0 - in_time / due).max(0.0));
        }
    }

    /// Nodes that were made slower than the others are meant to lag.
    fn may_owe(&self, phase: Phase) -> bool {
        let trial = &self.trial;
        let is_even = !trial.has_unequal_nodes() && trial.node_disk_delays_ms.is_empty();
        phase == Phase::Run && trial.rate_mbit > 0.0 && trial.has_bound() && is_even
    }
}

fn received(processes: &[NodeResources]) -> u64 {
    let followers =
        processes.iter().filter(|process| process.role == quantity::NODE && !process.leader);
    followers.map(|node| node.bytes_received).sum()
}
