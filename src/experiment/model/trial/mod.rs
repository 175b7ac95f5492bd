//! A single trial: its parameters, the properties derived from them, and its id.
//!
//! This module starts no processes. A trial's id is the hash of its canonical JSON, so an
//! interrupted run can resume, and a trial whose parameters have changed is run again.

pub(crate) mod cluster;
pub(crate) mod compared;
pub(crate) mod estimates;
pub mod faults;
pub(crate) mod front;
pub(super) mod id_record;
pub(crate) mod kinds;
pub(super) mod labelled;
mod links;
pub(crate) mod peak;
pub(super) mod sites;
pub(crate) mod store;
pub(crate) mod trace;
pub(super) mod unequal;
pub(crate) mod workload;

pub use super::parameters::Parameters;
pub use compared::has_values;
pub use front::Front;
pub use kinds::{
    BaselineBy, ClientSide, PlacementKind, Shaper, TransportKind, TrialKind, TrialTarget,
};
pub use store::{CommandLine, STORE_NAMES, StoreKind};

use super::spelling::suggestion;
use distkv_core::coding::NamedBackend;
use distkv_core::config::{NamedPolicy, Policy};
use distkv_core::types::{Code, CodeError, Durability, NODES_MAX, ReadMode};
use distkv_sim::timed::Costs;
use faults::Fault;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::sync::LazyLock;
use std::time::Duration;

/// The name of DistKV as a store in experiment files.
pub const DISTKV: &str = "distkv";

impl Parameters {
    /// The code, parsed.
    pub fn parsed_code(&self) -> Result<Code, CodeError> {
        self.code.parse()
    }

    /// Returns a text that is equal for all repeats of one point.
    pub fn point_key(&self) -> String {
        let mut record = id_record::of(self);
        record.insert("seed", Cow::Owned(0.into()));
        id_record::text(&record)
    }

    /// The highest number of clients in the run, each with a session.
    pub(crate) fn sessions(&self) -> usize {
        self.clients.max(self.clients_max).max(1) as usize
    }

    /// The numbers of clients to try, in order.
    pub(crate) fn clients_tried(&self) -> impl Iterator<Item = u32> + use<> {
        let doubled = |clients: &u32| clients.checked_mul(2);
        let last = self.clients_max;
        std::iter::successors(Some(self.clients.max(1)), doubled)
            .take_while(move |clients| *clients <= last)
    }

    /// The sizes that values get during the run.
    pub(crate) fn sizes(&self) -> impl Iterator<Item = u32> {
        let actions = self.faults.iter().filter_map(|step| step.action.parse().ok());
        actions.filter_map(
            |action| {
                if let Fault::Size(bytes) = action { Some(bytes) } else { None }
            },
        )
    }

    /// Normalises the parameters, so that equivalent trials have equal configurations.
    ///
    /// Parameters without an effect are reset to a fixed value, and replication is written as its
    /// code.
    pub fn normalise(&mut self) {
        if self.target == TrialTarget::Processes {
            (self.placement, self.costs) = (PlacementKind::Shared, None);
        } else {
            // Nothing competes with the nodes for virtual time.
            self.nice = 0;
            self.costs = self.costs.take().or_else(built_in_costs);
        }
        if let Some(workload) = self.named_workload() {
            (self.value_bytes, self.read_share) = (workload.record_bytes_mean(), 0.0);
            self.distribution = workload.request_distribution.to_string();
        }
        self.generators = self.generators.min(self.clients).max(1);
        self.normalise_trace();
        self.normalise_front();
        self.normalise_store();
        self.normalise_links();
        self.normalise_sites();
        self.failed_nodes_return &= self.failed_nodes > 0;
        let family = self.policy.parse().map(NamedPolicy::family);
        if family == Ok(Policy::Replicate) && self.kind != TrialKind::Codec {
            (self.code, self.leader_copy) = (format!("1+{}", self.nodes.saturating_sub(1)), false);
        }
    }

    /// Names a value that is none of the names which its parameter takes, and the nearest of these.
    pub(crate) fn name_problem(&self) -> Option<String> {
        let policy = self.policy.parse::<NamedPolicy>().err().filter(|_| self.measures_distkv());
        if let Some(error) = policy {
            return Some(format!(
                "{error}{}",
                suggestion(&self.policy, NamedPolicy::all().map(NamedPolicy::name))
            ));
        }
        if let Err(error) = self.backend.parse::<NamedBackend>() {
            let known = NamedBackend::all().map(NamedBackend::name);
            return Some(format!("backend: {error}{}", suggestion(&self.backend, known)));
        }
        let lists: [(&str, &str, &[&str]); 3] = [
            ("durability", &self.durability, &Durability::ALL.map(Durability::name)),
            ("store", &self.store, &STORE_NAMES),
            ("distribution", &self.distribution, &["uniform", "zipfian", "zipfian-true"]),
        ];
        // A workload has its own distribution, and a user's store its own name.
        let mut lists = lists.into_iter().filter(|list| match list.0 {
            "distribution" => self.workload.is_empty(),
            "store" => !self.measures_command(),
            _ => true,
        });
        let Some((key, name, known)) = lists.find(|(_, name, known)| !known.contains(name)) else {
            return self.workload_problem().or_else(|| self.site_name_problem());
        };
        let remedy = match suggestion(name, known) {
            near if near.is_empty() && key == "store" => "; a custom store needs a command".into(),
            near => near,
        };
        Some(format!("{key} '{name}' is not one of {}{remedy}", known.join(", ")))
    }

    /// Returns the reason why the parameters are invalid, if they are.
    pub fn problem(&self) -> Option<String> {
        let of_one = self.name_problem().or_else(|| self.range_problem());
        if let Some(problem) = of_one.or_else(|| self.limit_problem()) {
            return Some(problem);
        }
        let code = match self.parsed_code() {
            Ok(code) => code,
            Err(error) => return Some(error.to_string()),
        };
        // A user's store may spread each value over some of its nodes.
        let is_spread = self.measures_command() && code.n() < self.nodes;
        if self.kind != TrialKind::Codec && code.n() != self.nodes && !is_spread {
            return Some(format!("code {} has {} shards, nodes is {}", code, code.n(), self.nodes));
        }
        if let Some(Err(error)) =
            self.faults.iter().map(|step| step.action.parse::<Fault>()).find(Result::is_err)
        {
            return Some(format!("faults: {error}"));
        }
        if self.sizes().any(|bytes| u64::from(bytes) > self.value_bytes) {
            return Some("faults: size above value_bytes, from which values are cut".to_owned());
        }
        if let Some(problem) =
            self.unequal_problem().or_else(|| self.disk_problem()).or_else(|| self.links_problem())
        {
            return Some(problem);
        }
        let of_store = self.sites_problem().or_else(|| self.store_problem());
        if let Some(problem) = of_store.or_else(|| self.cluster_problem()) {
            return Some(problem);
        }
        let of_kind = self
            .capacity_problem()
            .or_else(|| self.repair_problem())
            .or_else(|| self.data_problem());
        if let Some(problem) =
            of_kind.or_else(|| self.front_problem()).or_else(|| self.generators_problem())
        {
            return Some(problem);
        }
        let is_closed = self.kind == TrialKind::Cluster && self.offered_ops_per_s == 0.0;
        let is_timed = self.duration_ms > 0 && self.overwrite_rounds == 0;
        if self.clients_max > 0 && !(is_closed && is_timed && self.front == Front::Direct) {
            return Some("clients_max: only for timed closed loops without balancers".to_owned());
        }
        None
    }

    /// False if one generator must make the whole load, because only one can inject faults,
    /// keep operations in order, or compare reads with earlier writes.
    pub(crate) fn is_load_divisible(&self) -> bool {
        let is_age_measured = self.read_mode == ReadMode::Eventual && self.read_share > 0.0;
        let is_alone = !self.faults.is_empty() || self.overwrite_rounds > 0 || is_age_measured;
        !is_alone && self.trace.is_none() && self.front == Front::Direct
    }

    fn generators_problem(&self) -> Option<String> {
        let has_clients = matches!(self.kind, TrialKind::Cluster | TrialKind::Capacity);
        let has_server = self.measures_distkv() || self.external_store().is_some();
        let is_possible = has_clients && has_server && self.is_load_divisible();
        (self.generators > 1 && !is_possible).then(|| {
            "generators: only for stores distkv, etcd and redis and kinds cluster and capacity, \
             without faults, traces, overwrite_rounds, eventual reads or balancers"
                .to_owned()
        })
    }

    /// What is wrong with the parameters of a search for a capacity, if anything.
    fn capacity_problem(&self) -> Option<String> {
        if self.kind != TrialKind::Capacity {
            return None;
        }
        let is_positive = |number: f64| number.is_finite() && number > 0.0;
        if !is_positive(self.offered_ops_per_s) || !is_positive(self.p99_objective_ms) {
            let keys = "offered_ops_per_s (from which the search begins) and p99_objective_ms";
            return Some(format!("kind capacity: {keys} must be above 0"));
        }
        (self.duration_ms == 0 || self.overwrite_rounds > 0 || !self.faults.is_empty()).then(|| {
            "kind capacity: duration_ms must not be 0, and no faults or overwrite_rounds".to_owned()
        })
    }

    /// What is wrong with the parameters of a trial of kind `rejoin` or `replace`, if anything.
    fn repair_problem(&self) -> Option<String> {
        if !matches!(self.kind, TrialKind::Rejoin | TrialKind::Replace) {
            return None;
        }
        if !self.measures_distkv() || self.nodes < 3 {
            return Some("kinds rejoin and replace: 3 or more nodes of distkv".to_owned());
        }
        let ids = u32::from(self.nodes) + self.kills;
        let is_possible = self.kills > 0 && self.records > 0 && ids <= u32::from(NODES_MAX);
        (!is_possible).then(|| {
            format!("kinds rejoin and replace: kills, records; at most {NODES_MAX} nodes and kills")
        })
    }

    /// The reason why this trial is skipped in virtual time, if it is. Running it on this
    /// machine instead would mark real numbers as simulated.
    pub(crate) fn not_simulated(&self) -> Option<String> {
        if self.target != TrialTarget::Sim {
            return None;
        }
        let what = match self.kind {
            _ if !self.measures_distkv() => format!("store {}", self.store),
            TrialKind::Codec | TrialKind::Failover | TrialKind::Rejoin | TrialKind::Replace => {
                format!("kind {:?}", self.kind).to_lowercase()
            }
            _ if !self.transport.is_plain() => "encrypted transport".to_owned(),
            _ if self.shaper == Shaper::Kernel => "kernel traffic shaping".to_owned(),
            _ if self.generators > 1 => "several generators".to_owned(),
            _ if self.front == Front::Balancer => "load balancers".to_owned(),
            TrialKind::Cluster | TrialKind::Capacity => return None,
        };
        Some(format!("{what}: skipped, not simulated"))
    }

    /// The time after which an operation fails. It is short if clients reach only one side of a
    /// partition, so that operations without an answer show as errors. Slow links add twice the time of
    /// a full copy for each node and client, and long ones a hundred round trips.
    pub(crate) fn operation_timeout(&self) -> Duration {
        let clients =
            if self.has_load() { self.opened_sessions() } else { 1 + self.busy_clients as usize };
        let copies = clients as f64 * f64::from(self.nodes);
        self.client_side.operation_timeout()
            + self.link_time(2.0 * copies * self.value_bytes as f64)
            + Duration::from_secs_f64(100.0 * self.round_trip_seconds(1.0).min(1e4))
    }
}

/// The text of the calibration that is built into the program.
pub(crate) const CALIBRATION: &str = include_str!("../../experiments/calibration.json");

pub(crate) fn built_in_costs() -> Option<Costs> {
    static COSTS: LazyLock<Option<Costs>> = LazyLock::new(|| {
        let calibration: serde_json::Value = serde_json::from_str(CALIBRATION).ok()?;
        Costs::deserialize(calibration.get("costs")?).ok()
    });
    *COSTS
}

/// A trial and its position in an experiment.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Trial {
    /// The id of the experiment.
    pub experiment: String,
    /// The number of the repetition, starting at 0. Trials of the same repetition are paired.
    pub repeat: u32,
    /// The trial's parameters.
    #[serde(deserialize_with = "labelled::deserialize")]
    pub config: Parameters,
}

impl Trial {
    /// A text that is equal for all repeats of one point.
    #[must_use]
    pub fn point_key(&self) -> String {
        self.config.point_key()
    }

    /// Returns the parameters and the repetition as text. They determine the result, regardless of
    /// the experiment.
    pub fn content(&self) -> String {
        format!("{} {}", self.repeat, id_record::text(&id_record::of(&self.config)))
    }

    /// Returns the trial's id: the XXH3-128 hash of its canonical JSON (sorted keys, no spaces), as
    /// 32 hexadecimal digits.
    pub fn id(&self) -> String {
        /// The fields are in alphabetical order.
        #[derive(Serialize)]
        struct Canonical<'a> {
            config: id_record::Record,
            experiment: &'a str,
            repeat: u32,
            schema_version: u32,
        }
        let json = serde_json::to_vec(&Canonical {
            config: id_record::of(&self.config),
            experiment: &self.experiment,
            repeat: self.repeat,
            schema_version: super::result::SCHEMA_VERSION,
        });
        format!("{:032x}", xxhash_rust::xxh3::xxh3_128(&json.expect("all keys are strings")))
    }
}
