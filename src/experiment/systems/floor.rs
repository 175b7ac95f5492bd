//! A floor as the store of a trial: raw sockets and disks that move the bytes of its puts.

use super::{Rest, TestedStore, Used};
use crate::model::error::{TrialError, failed};
use crate::model::quantity;
use crate::model::result::NodeResources;
use crate::model::trial::Parameters;
use crate::model::trial::faults::Fault;
use distkv_bench::targets::floor::{Floor, FloorError, FloorKind, FloorPlan, NodePlan};
use distkv_bench::{CancelFlag, Target};
use distkv_core::config::{Policy, Quorums};
use std::path::Path;
use std::time::Instant;

/// All that a floor takes from the trial's parameters.
pub(crate) fn plan(trial: &Parameters) -> Result<FloorPlan, TrialError> {
    let code = trial.parsed_code().map_err(failed)?;
    let quorum = Quorums::of(Policy::Craft, code, trial.nodes.into()).accept;
    let value_bytes = usize::try_from(trial.value_bytes).map_err(failed)?;
    Ok(FloorPlan {
        nodes: trial.nodes,
        quorum: quorum.min(trial.nodes.into()) as usize,
        value_bytes,
        clients: trial.sessions(),
        timeout: trial.operation_timeout(),
        node: NodePlan {
            share_bytes: value_bytes.div_ceil(code.k().into()) + HEADER_BYTES,
            new_file_bytes: trial.is_floor_of_new_files().then_some(trial.segment_bytes.into()),
            durability: trial.durability.parse().map_err(failed)?,
            nice: trial.nice,
        },
    })
}

/// Starts the trial's floor, with its files in `dir`.
///
/// # Errors
/// [`TrialError::Skipped`] if the system's socket buffers would hold the clients back.
pub(crate) fn start(
    kind: FloorKind,
    trial: &Parameters,
    dir: &Path,
    cancel: &CancelFlag,
) -> Result<Floor, TrialError> {
    Floor::start(kind, plan(trial)?, dir, cancel).map_err(|error| match error {
        FloorError::SmallBuffers(_) => {
            let (store, clients) = (&trial.store, trial.sessions());
            TrialError::Skipped(format!("{store}: skipped with {clients} clients, {error}"))
        }
        FloorError::System(_) => failed(error),
    })
}

impl TestedStore for Floor {
    fn target(&mut self) -> &mut dyn Target {
        self
    }

    fn now(&self) -> Instant {
        Instant::now()
    }

    fn set_loading(&mut self, _is_loading: bool) {}

    fn used(&mut self) -> Result<Used, TrialError> {
        let with_role = |node| NodeResources { role: quantity::STORE.to_owned(), ..node };
        Ok(self.resources().into_iter().map(with_role).collect())
    }

    fn settle(&mut self, _rest: Rest) -> Result<Option<String>, TrialError> {
        Ok(None)
    }

    fn inject(&mut self, _action: Fault) -> Result<String, String> {
        Err("faults can be injected only into DistKV clusters".to_owned())
    }

    fn broken(&mut self) -> Option<String> {
        self.failure()
    }

    fn stop(&mut self) -> Vec<String> {
        Vec::new()
    }
}

/// About what a put costs a node of DistKV beside its share: key, names, digests and headers.
const HEADER_BYTES: usize = 100;

#[cfg(test)]
#[path = "floor_tests.rs"]
mod tests;
