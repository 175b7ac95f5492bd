//! The stores that a trial can measure besides DistKV: etcd, Redis, those of a user's command, and
//! floors.

use super::{DISTKV, Parameters, Shaper, TrialKind};
use distkv_bench::targets::floor::FloorKind;
use distkv_core::types::Durability;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::path::Path;

/// The names of all stores.
pub const STORE_NAMES: [&str; 8] =
    [DISTKV, "etcd", "redis", "command", "bare", "disk", "bare-new", "disk-new"];

/// The store that a trial measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MeasuredStore {
    /// DistKV.
    Distkv,
    /// Another store, which the trial starts.
    External(StoreKind),
    /// A store that a program of the user measures; see [`crate::measure::command`].
    Command,
    /// Input and output without a store; see [`distkv_bench::targets::floor`].
    Floor(FloorKind, FloorFiles),
}

impl Parameters {
    /// The store that `store` names. Any other name is that of a `command`, and None without one.
    pub(crate) fn measured_store(&self) -> Option<MeasuredStore> {
        match self.store.as_str() {
            DISTKV => Some(MeasuredStore::Distkv),
            "command" => Some(MeasuredStore::Command),
            "bare" => Some(MeasuredStore::Floor(FloorKind::Bare, FloorFiles::Reused)),
            "disk" => Some(MeasuredStore::Floor(FloorKind::Disk, FloorFiles::Reused)),
            "bare-new" => Some(MeasuredStore::Floor(FloorKind::Bare, FloorFiles::New)),
            "disk-new" => Some(MeasuredStore::Floor(FloorKind::Disk, FloorFiles::New)),
            name => {
                let mut kinds = [StoreKind::Etcd, StoreKind::Redis].into_iter();
                let known = kinds.find(|kind| kind.name() == name).map(MeasuredStore::External);
                let is_own = !name.trim().is_empty() && !self.command.is_empty();
                known.or(is_own.then_some(MeasuredStore::Command))
            }
        }
    }

    /// True if the trial measures DistKV.
    pub(crate) fn measures_distkv(&self) -> bool {
        self.measured_store() == Some(MeasuredStore::Distkv)
    }

    /// True if a program of the user measures the store.
    pub(crate) fn measures_command(&self) -> bool {
        self.measured_store() == Some(MeasuredStore::Command)
    }

    /// The name of the store that a program of the user runs: its own, its label, or that of the
    /// program. None for any other store.
    pub fn own_store_name(&self) -> Option<String> {
        let line = self.measures_command().then(|| self.command.to_string())?;
        let given = [&self.store, &self.label].into_iter();
        let mut given = given.filter(|name| !name.is_empty() && *name != "command");
        // The first word may be an interpreter.
        let mut words = line.split_whitespace();
        let (first, second) = (words.next()?, words.next());
        let program = second.filter(|word| word.contains(['/', '.'])).unwrap_or(first);
        let stem = || Some(Path::new(program).file_stem()?.to_string_lossy().into_owned());
        given.next().cloned().or_else(stem)
    }

    /// True for etcd or Redis on links that the kernel limits.
    pub(crate) fn is_server_on_links(&self) -> bool {
        self.external_store().is_some() && self.shaper == Shaper::Kernel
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
        if self.measures_command() {
            // The command gets all parameters, so none is reset. In results, its name, or else its
            // label, takes the place of the policy.
            let has_name = self.store != "command" || self.label.is_empty();
            self.policy.clone_from(if has_name { &self.store } else { &self.label });
            return;
        }
        (self.command, self.needs) = (blank.command, blank.needs);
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
    pub(super) fn store_problem(&self) -> Option<String> {
        let is_command = match self.measured_store() {
            Some(MeasuredStore::Distkv) => return None,
            Some(MeasuredStore::Floor(..)) if self.floor_problem().is_some() => {
                return self.floor_problem();
            }
            Some(MeasuredStore::External(_) | MeasuredStore::Floor(..)) => false,
            Some(MeasuredStore::Command) => true,
            None => return self.name_problem(),
        };
        if is_command && (self.command.is_empty() || self.kind != TrialKind::Cluster) {
            let store = &self.store;
            return Some(format!("store '{store}': needs a command to run, and the kind cluster"));
        }
        let is_plain = self.faults.is_empty() && self.failed_nodes == 0;
        let can_have_links = is_command || self.external_store().is_some();
        let is_limited = self.rate_mbit > 0.0 && !(can_have_links && self.shaper == Shaper::Kernel);
        // The store `command` gets the network's parameters and may emulate it.
        let has_network = self.store != "command"
            && (self.loss_percent > 0.0 || self.delay_ms > 0.0 || is_limited);
        let remedy = match can_have_links && is_limited && has_network {
            true => "; with shaper 'kernel', its bandwidth can be limited",
            false => "",
        };
        (!is_plain || has_network).then(|| {
            let store = &self.store;
            format!("store '{store}': no faults, failed nodes or emulated network{remedy}")
        })
    }
}

/// A third-party store that a trial can start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum StoreKind {
    /// An etcd cluster with as many members as the trial has nodes.
    Etcd,
    /// One Redis server.
    Redis,
}

impl StoreKind {
    /// Returns the store's name in experiment files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Etcd => "etcd",
            Self::Redis => "redis",
        }
    }
}

/// The files of a floor's nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FloorFiles {
    /// One file each, which is overwritten again and again.
    Reused,
    /// Files that are written once, as in a new or growing log.
    New,
}

impl Parameters {
    /// True if the store is a floor whose nodes keep up to [`KEPT_BYTES`] of new files each.
    pub(crate) fn is_floor_of_new_files(&self) -> bool {
        matches!(self.measured_store(), Some(MeasuredStore::Floor(_, FloorFiles::New)))
    }

    /// The reason why a floor cannot serve the trial's load, if so.
    pub(super) fn floor_problem(&self) -> Option<String> {
        if self.is_floor_of_new_files() && self.durability != Durability::Sync.name() {
            let remedy = "use bare or disk for others";
            return Some(format!("store '{}': only durability sync; {remedy}", self.store));
        }
        let is_of_puts = self.workload.is_empty() && self.read_share == 0.0;
        let is_closed = self.kind == TrialKind::Cluster && self.offered_ops_per_s == 0.0;
        (!is_of_puts || !is_closed).then(|| {
            let keys = "no workload, read_share, offered_ops_per_s or other kind";
            format!("store '{}': only closed-loop writes, so {keys}", self.store)
        })
    }
}

/// The command that runs a custom store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum CommandLine {
    /// A command line for `sh`.
    Shell(String),
    /// A program and its arguments.
    Program(Vec<String>),
}

impl CommandLine {
    /// Returns true if the command is empty.
    pub fn is_empty(&self) -> bool {
        self.to_string().trim().is_empty()
    }

    pub(crate) fn words(&self) -> Vec<&str> {
        match self {
            Self::Shell(line) => vec!["sh", "-c", line],
            Self::Program(words) => words.iter().map(String::as_str).collect(),
        }
    }
}

impl Default for CommandLine {
    fn default() -> Self {
        Self::Shell(String::new())
    }
}

impl fmt::Display for CommandLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Shell(line) => f.write_str(line),
            Self::Program(words) => f.write_str(&words.join(" ")),
        }
    }
}
