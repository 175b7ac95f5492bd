//! The stores that a trial can measure besides DistKV: etcd, Redis, those of a user's command, and
//! floors.
//!
//! This module checks their parameters and measures etcd and Redis, which [`super::stores`] starts.

use super::faults::FaultAction;
use super::floor::{FloorFiles, FloorKind};
use super::hosts::{Generators, Sessions};
use super::measured::{failed, process_used};
use super::outcome::TrialError;
use super::stores::{ExternalStore, Running, StoreKind};
use super::tested_store::{Rest, TestedStore, Used};
use super::trial::{CancelFlag, DISTKV, TrialConfig, TrialKind};
use crate::quantity;
use distkv_bench::Target;
use distkv_core::types::Durability;
use std::path::Path;
use std::time::Instant;

/// The store that a trial measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MeasuredStore {
    /// DistKV.
    Distkv,
    /// Another store, which the trial starts.
    External(StoreKind),
    /// A store that a program of the user measures; see [`super::command`].
    Command,
    /// Input and output without a store; see [`super::floor`].
    Floor(FloorKind, FloorFiles),
}

impl TrialConfig {
    /// The store that `store` names; None for an unknown name.
    pub(super) fn measured_store(&self) -> Option<MeasuredStore> {
        match self.store.as_str() {
            DISTKV => Some(MeasuredStore::Distkv),
            "command" => Some(MeasuredStore::Command),
            "bare" => Some(MeasuredStore::Floor(FloorKind::Bare, FloorFiles::Reused)),
            "disk" => Some(MeasuredStore::Floor(FloorKind::Disk, FloorFiles::Reused)),
            "bare-new" => Some(MeasuredStore::Floor(FloorKind::Bare, FloorFiles::New)),
            "disk-new" => Some(MeasuredStore::Floor(FloorKind::Disk, FloorFiles::New)),
            name => {
                let mut kinds = [StoreKind::Etcd, StoreKind::Redis].into_iter();
                kinds.find(|kind| kind.name() == name).map(MeasuredStore::External)
            }
        }
    }

    /// True if the trial measures DistKV.
    pub(super) fn measures_distkv(&self) -> bool {
        self.measured_store() == Some(MeasuredStore::Distkv)
    }

    /// The store of another system that the trial starts, if any.
    pub fn external_store(&self) -> Option<StoreKind> {
        match self.measured_store()? {
            MeasuredStore::External(kind) => Some(kind),
            MeasuredStore::Distkv | MeasuredStore::Command | MeasuredStore::Floor(..) => None,
        }
    }

    /// Resets the parameters that do not apply to the trial's store, so that equal trials have
    /// equal configurations.
    pub(super) fn normalise_store(&mut self) {
        let blank = Self::default();
        if self.measured_store() == Some(MeasuredStore::Command) {
            // The command gets all parameters, so none is reset. In results, its label or `command`
            // takes the place of the policy.
            let name = if self.label.is_empty() { &self.store } else { &self.label };
            self.policy.clone_from(name);
            return;
        }
        self.command = blank.command;
        if self.measures_distkv() {
            return;
        }
        let is_floor = matches!(self.measured_store(), Some(MeasuredStore::Floor(..)));
        if !is_floor || self.policy == "replicate" {
            self.code = format!("1+{}", self.nodes.saturating_sub(1));
        }
        // Figures tell series apart by their policy, and each code has its own floor.
        let Self { store, code, .. } = &self;
        self.policy = if is_floor { format!("{store} {code}") } else { store.clone() };
        (self.cache_bytes, self.leader_copy) = (blank.cache_bytes, blank.leader_copy);
        (self.transport, self.sync_thread) = (blank.transport, blank.sync_thread);
        self.direct_writes = blank.direct_writes;
        // etcd always writes files, and its results must say so.
        if self.external_store() == Some(StoreKind::Etcd)
            && self.durability == Durability::Memory.name()
        {
            Durability::Os.name().clone_into(&mut self.durability);
        }
    }

    /// The reason why the trial is impossible with its store, if so.
    pub(super) fn store_fault(&self) -> Option<String> {
        let is_command = match self.measured_store() {
            Some(MeasuredStore::Distkv) => return None,
            Some(MeasuredStore::Floor(..)) if self.floor_fault().is_some() => {
                return self.floor_fault();
            }
            Some(MeasuredStore::External(_) | MeasuredStore::Floor(..)) => false,
            Some(MeasuredStore::Command) => true,
            None => {
                let known = "distkv, etcd, redis, command, bare, disk, bare-new, disk-new";
                return Some(format!("store '{}' is none of {known}", self.store));
            }
        };
        if is_command && (self.command.is_empty() || self.kind != TrialKind::Cluster) {
            return Some(
                "store 'command': needs command, what to run, and kind cluster".to_owned(),
            );
        }
        let is_plain = self.faults.is_empty() && self.failed_nodes == 0;
        // A command gets the network's parameters and may emulate it.
        let has_network =
            !is_command && (self.loss_percent > 0.0 || self.delay_ms > 0.0 || self.rate_mbit > 0.0);
        (!is_plain || has_network)
            .then(|| format!("store '{}': no faults or emulated network", self.store))
    }
}

/// A running store of another system, with the clients that load it.
pub(super) struct ExternalTestedStore {
    target: Box<dyn Target>,
    generators: Option<Generators>,
    running: Running,
}

impl ExternalTestedStore {
    /// Starts the store with its files in `dir`.
    ///
    /// # Errors
    /// [`TrialError::Skipped`] if the store is not available, with a note on what to install or
    /// build.
    pub(super) fn start(
        kind: StoreKind,
        trial: &TrialConfig,
        dir: &Path,
        cancel: &CancelFlag,
    ) -> Result<Self, TrialError> {
        let durability = trial.durability.parse().map_err(failed)?;
        let running = ExternalStore::start_with(kind, trial.nodes, durability, trial.nice, dir);
        let Some(running) = running.map_err(failed)? else {
            return Err(TrialError::Skipped(kind.missing().unwrap_or_default()));
        };
        let (timeout, has_scans) = (trial.operation_timeout(), trial.has_scans());
        let target = running.target(trial.sessions(), timeout, has_scans, Some(cancel.clone()));
        let mut target = target.map_err(failed)?;
        target.set_read_mode(trial.read_mode);
        let sessions = Sessions { store: running.address().to_string(), ..Sessions::of(trial) };
        let generators = Generators::on_threads(trial, &sessions).map_err(failed)?;
        Ok(Self { target, generators, running })
    }
}

impl TestedStore for ExternalTestedStore {
    fn target(&mut self) -> &mut dyn Target {
        &mut *self.target
    }

    fn now(&self) -> Instant {
        self.target.now()
    }

    fn generators(&mut self) -> Option<&mut Generators> {
        self.generators.as_mut()
    }

    fn set_loading(&mut self, _is_loading: bool) {}

    fn used(&mut self) -> Result<Used, TrialError> {
        // All resources used since the start; the trial subtracts what was used before a phase.
        let mut all = self.running.resources();
        all.push(process_used(quantity::GENERATOR, 0, None));
        Ok(all)
    }

    fn settle(&mut self, _rest: Rest) -> Result<Option<String>, TrialError> {
        Ok(None)
    }

    fn inject(&mut self, _action: FaultAction) -> Result<String, String> {
        Err("faults are for clusters of ours".to_owned())
    }

    fn broken(&mut self) -> Option<String> {
        self.running.check().err().map(|error| error.to_string())
    }

    fn stop(&mut self) -> Vec<String> {
        Vec::new()
    }
}
