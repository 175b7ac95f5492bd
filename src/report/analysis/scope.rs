//! What some trials cover: their systems, their emulated conditions and their length.

use crate::names::{plain_value, store_title};
use crate::trials::{Note, Trial};
use distkv_core::types::{Code, ReadFrom};
use distkv_experiment::stats::median;
use distkv_experiment::{DISTKV, Experiment, Shaper, TrialKind};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default)]
pub struct Scope {
    pub trial_count: usize,
    pub simulated_count: usize,
    /// The number of trials with much CPU steal.
    pub stolen_count: usize,
    /// The policies of the clusters of DistKV.
    pub policies: BTreeSet<String>,
    /// The titles of all other stores.
    pub other_stores: BTreeSet<String>,
    /// For each policy and code, the ids of the experiments that use it.
    systems: BTreeMap<(String, Code), BTreeSet<String>>,
    /// The code of the study's default point, which names and examples prefer.
    setting_code: Option<Code>,
    /// The numbers of nodes of the clusters of DistKV.
    pub cluster_sizes: Option<Span>,
    /// The limits of the bandwidth, in Mbit/s.
    pub rates: Option<Span>,
    /// True if the kernel enforces some of these limits.
    pub has_kernel_links: bool,
    /// True if some measured cluster on one machine has no such limit.
    pub has_loopback: bool,
    /// The added round-trip times, in milliseconds.
    pub round_trips: Option<Span>,
    /// True if some nodes have the round-trip times of distant sites.
    pub has_sites: bool,
    /// The packet loss, in percent.
    pub losses: Option<Span>,
    /// True if some trials run a YCSB workload.
    pub has_workloads: bool,
    /// True if some clients read from all nodes.
    pub has_any_node_reads: bool,
    /// The read modes of the trials of DistKV that read.
    pub read_modes: BTreeSet<String>,
    /// The size of the loaded records of each trial under load.
    pub data_bytes: Vec<f64>,
    /// The measured time of each trial under load.
    seconds: Vec<f64>,
}

/// The least and the greatest of some numbers above 0.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Span {
    pub least: f64,
    pub greatest: f64,
}

impl Scope {
    pub fn new<'a>(trials: impl IntoIterator<Item = &'a Trial>) -> Self {
        let mut scope = Self::default();
        for trial in trials {
            scope.trial_count += 1;
            scope.simulated_count += usize::from(trial.is_simulated());
            scope.stolen_count += usize::from(trial.has_remark(Note::STOLEN));
            if trial.parameters().kind != TrialKind::Codec {
                scope.add_system(trial);
                scope.add_network(trial);
                scope.add_data(trial);
                scope.seconds.extend(trial.run().map(|run| run.seconds));
            }
        }
        scope
    }

    /// The same scope for trials of `experiments`, which may have a default point.
    pub fn in_study_of<'a>(self, mut experiments: impl Iterator<Item = &'a Experiment>) -> Self {
        let setting_code = experiments
            .find_map(|experiment| experiment.setting.get("code")?.as_str()?.parse().ok());
        Self { setting_code, ..self }
    }

    /// The erasure code of the default point, or else the one that most experiments use.
    pub fn usual_code(&self) -> Option<Code> {
        self.most_used(|_, code| code.k() > 1)
    }

    /// The code with which most experiments use `policy`.
    pub fn code_of(&self, policy: &str) -> Option<Code> {
        self.most_used(|other, _| other == policy)
    }

    /// The number of erasure codes.
    pub fn code_count(&self) -> usize {
        let codes = self.systems.keys().map(|(_, code)| code).filter(|code| code.k() > 1);
        codes.collect::<BTreeSet<_>>().len()
    }

    pub fn has_replication(&self) -> bool {
        self.systems.keys().any(|(_, code)| code.k() == 1)
    }

    pub fn median_seconds(&self) -> Option<f64> {
        median(&self.seconds)
    }

    pub const fn has_delay(&self) -> bool {
        self.round_trips.is_some() || self.has_sites
    }

    fn add_system(&mut self, trial: &Trial) {
        let parameters = trial.parameters();
        if parameters.store != DISTKV {
            self.other_stores.extend(store_title(trial));
            return;
        }
        self.policies.insert(parameters.policy.clone());
        Span::include(&mut self.cluster_sizes, parameters.nodes.into());
        if let Ok(code) = parameters.parsed_code() {
            let experiments = self.systems.entry((parameters.policy.clone(), code)).or_default();
            experiments.insert(trial.experiment().to_owned());
        }
    }

    fn add_data(&mut self, trial: &Trial) {
        let parameters = trial.parameters();
        let has_workload = !parameters.workload.is_empty();
        self.has_workloads |= has_workload && parameters.trace.is_none();
        if parameters.store == DISTKV && (has_workload || parameters.read_share > 0.0) {
            self.has_any_node_reads |= parameters.read_from == ReadFrom::Any;
            self.read_modes.insert(plain_value(trial.value("read_mode")));
        }
        if trial.run().is_some() {
            self.data_bytes.push(parameters.records as f64 * parameters.value_bytes as f64);
        }
    }

    fn most_used(&self, is_wanted: impl Fn(&str, Code) -> bool) -> Option<Code> {
        let wanted = self.systems.iter().filter(|((policy, code), _)| is_wanted(policy, *code));
        let is_of_setting = |code: Code| {
            self.setting_code.is_some_and(|own| code == own || code.k() == 1 && code.n() == own.n())
        };
        let ranked = wanted.map(|((_, code), used)| (is_of_setting(*code), used.len(), *code));
        ranked.max().map(|(.., code)| code)
    }

    fn add_network(&mut self, trial: &Trial) {
        let parameters = trial.parameters();
        Span::include(&mut self.rates, parameters.rate_mbit);
        Span::include(&mut self.round_trips, 2.0 * parameters.delay_ms);
        Span::include(&mut self.round_trips, 2.0 * parameters.client_delay_ms);
        Span::include(&mut self.losses, parameters.loss_percent);
        Span::include(&mut self.losses, parameters.client_loss_percent);
        self.has_sites |= !parameters.sites.is_empty();
        if parameters.rate_mbit > 0.0 {
            self.has_kernel_links |= parameters.shaper == Shaper::Kernel;
        } else {
            self.has_loopback |= trial.result().provenance.shared_machine && !trial.is_simulated();
        }
    }
}

impl Span {
    fn include(span: &mut Option<Self>, value: f64) {
        if value > 0.0 {
            let span = span.get_or_insert(Self { least: value, greatest: value });
            span.least = span.least.min(value);
            span.greatest = span.greatest.max(value);
        }
    }
}
