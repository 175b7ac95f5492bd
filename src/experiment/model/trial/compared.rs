//! Which trials are compared with each other, and which of those can be interleaved.

use super::store::MeasuredStore;
use super::{BaselineBy, Parameters, Trial, TrialKind, TrialTarget};
use crate::model::parameters::Parameter;
use crate::model::terms;
use distkv_core::config::{NamedPolicy, Quorums};
use distkv_core::types::{Durability, ReadMode};
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::time::Duration;

/// The most nodes that run side by side.
const NODES_MAX: usize = 48;
/// The part of a trial's start that it spends waiting for an election, beside the others.
const SAVED_START: Duration = Duration::from_millis(700);

impl Parameters {
    /// True if the trial has all these values.
    pub fn has(&self, values: &BTreeMap<String, toml::Value>) -> bool {
        has_values(&self.by_name(), values)
    }

    /// True if pauses do not change what the trial measures, so that it can run in time slices.
    /// That needs a steady closed loop in which nothing piles up: no queue of an open loop, no
    /// unsynced data, no cleaning, and no backlog of a slow node.
    pub(crate) fn can_be_interleaved(&self) -> bool {
        let is_real = self.target == TrialTarget::Processes
            && self.measured_store() != Some(MeasuredStore::Command);
        let is_steady = self.kind == TrialKind::Cluster
            && self.duration_ms > 0
            && self.overwrite_rounds == 0
            && self.clients_max == 0
            && self.trace.is_none()
            && self.faults.is_empty();
        let piles_up = self.offered_ops_per_s > 0.0
            || self.durability == Durability::Os.name()
            || self.stored_bytes > 0
            || self.cold_reads
            || self.has_unequal_nodes()
            || self.has_slow_disks();
        is_real && (self.kind == TrialKind::Codec || is_steady && !piles_up)
    }

    /// True if there are several points, all of which can be interleaved, and their idle nodes are not
    /// so many that they would disturb the store under load.
    pub(crate) fn can_all_be_interleaved(points: &[Self]) -> bool {
        let nodes: usize = points.iter().map(|point| usize::from(point.nodes)).sum();
        points.len() > 1
            && nodes <= NODES_MAX
            && points.iter().all(|point| point.can_be_interleaved())
    }

    /// The expected time of one trial of each point. Interleaved trials are set up at the same time.
    pub fn time_together(points: &[Self], interleaved: bool) -> Duration {
        let whole: Duration = points.iter().map(|point| point.estimated_time()).sum();
        if !interleaved || !Self::can_all_be_interleaved(points) || !points[0].has_load() {
            return whole;
        }
        whole.saturating_sub(SAVED_START * (u32::try_from(points.len()).unwrap_or(1) - 1))
    }

    /// True for a parameter that tells compared systems apart, false for one of their conditions.
    pub fn is_compared(parameter: &str) -> bool {
        parameter == "nodes" || Parameter::named(parameter).is_compared
    }

    /// True if the two differ at most in parameters that neither of their trials obeys.
    pub fn is_equivalent_to(&self, other: &Self) -> bool {
        let theirs = other.fields();
        self.fields().iter().all(|(key, value)| {
            let parameter = Parameter::named(key);
            theirs.get(key) == Some(value)
                || ["seed", "costs"].contains(&key.as_str())
                || !parameter.applies_to(self) && !parameter.applies_to(other)
        })
    }

    /// The number of failures that the trial's cluster tolerates; None for another store.
    pub fn tolerated(&self) -> Option<u32> {
        let family = self.policy.parse::<NamedPolicy>().ok()?.family();
        Some(Quorums::of(family, self.parsed_code().ok()?, self.nodes.into()).tolerated)
    }

    /// The reason why the cluster can serve no operation at all, if so.
    pub(crate) fn cannot_serve(&self) -> Option<String> {
        let Self { policy, code, failed_nodes, .. } = self;
        let most = self.tolerated().filter(|_| self.has_load())?;
        // A fault may bring nodes back, and a single node answers eventual reads of its copies.
        let needs_quorum = self.failed_nodes_return
            || self.faults.is_empty()
                && (self.read_mode != ReadMode::Eventual || self.put_share() > 0.0);
        if u32::from(*failed_nodes) > most && needs_quorum {
            let system = terms::coded_system_name(policy, code);
            let failed = Parameter::named("failed_nodes").term(&(*failed_nodes).into());
            return Some(format!(
                "{failed} (failed_nodes): skipped, {system} tolerates at most {most}"
            ));
        }
        let is_cut =
            self.client_loss_percent >= 100.0 || self.loss_percent >= 100.0 && self.nodes > 1;
        is_cut.then(|| "100 % packet loss: skipped, no packet would arrive".to_owned())
    }

    /// A number that is equal for a cluster and its baseline.
    pub fn size_class(&self) -> u32 {
        let nodes = u32::from(self.nodes);
        match self.baseline_by {
            BaselineBy::Nodes => nodes,
            BaselineBy::Tolerance => self.tolerated().unwrap_or(nodes.saturating_sub(1) / 2),
            BaselineBy::Name => 0,
        }
    }

    /// A text that is equal for points that are compared with each other.
    pub(crate) fn conditions(&self) -> String {
        let mut common = self.changed_fields();
        common.retain(|(key, _)| {
            // Other stores have no such cache, and are compared with ours whatever its size.
            let is_ignored = ["seed", "cache_bytes"].contains(key) || Self::UNNAMED.contains(key);
            !is_ignored && !Self::is_compared(key)
        });
        common.push(("nodes", self.size_class().into()));
        serde_json::to_string(&common).expect("all keys are strings")
    }
}

/// Returns true if a trial's `parameters` contain all of `values`. Integers and floating-point
/// numbers are compared by value.
pub fn has_values(parameters: &Map<String, Value>, values: &BTreeMap<String, toml::Value>) -> bool {
    values.iter().all(|(key, wanted)| {
        let (wanted, found) = (serde_json::json!(wanted), parameters.get(key));
        let numbers = found.and_then(Value::as_f64).zip(wanted.as_f64());
        numbers.map_or(found == Some(&wanted), |(one, other)| one.total_cmp(&other).is_eq())
    })
}

/// The indices of the trials of each comparison, in the order of their first ones. A comparison is one
/// repeat of the points of an experiment that have the same conditions.
pub(crate) fn comparisons(trials: &[Trial]) -> Vec<Vec<usize>> {
    let (mut all, mut places) = (Vec::<Vec<usize>>::new(), BTreeMap::new());
    for (index, trial @ Trial { experiment, repeat, .. }) in trials.iter().enumerate() {
        let place =
            *places.entry((experiment, repeat, trial.config.conditions())).or_insert(all.len());
        if place == all.len() {
            all.push(Vec::new());
        }
        all[place].push(index);
    }
    all
}
