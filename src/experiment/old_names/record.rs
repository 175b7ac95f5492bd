//! The released record of a trial's parameters, and its conversions from and to [`Parameters`].
//!
//! The record can gain no field, and the ids of trials hash its JSON. So it carries the parameters that
//! it has no field for as a line of JSON behind its label, unless they have their defaults. No other
//! module knows of that line. Results that have it are read, and new ones have plain fields.

use crate::model::metric::Metric;
use crate::model::trial::faults::FaultStep;
use crate::model::trial::{
    BaselineBy, ClientSide, CommandLine, Front, Parameters, PlacementKind, StoreKind,
    TransportKind, TrialKind, TrialTarget,
};
use distkv_core::config::SyncThread;
use distkv_core::types::{Code, CodeError, ReadMode};
use distkv_sim::timed::Costs;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::time::Duration;

macro_rules! record {
    ($($name:ident: $type:ty $(, unless $is_usual:literal)?;)+) => {
        /// The parameters of a trial, with a fixed set of fields. [`Self::typed`] returns all
        /// parameters, including those without a field here.
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        #[serde(from = "Parameters")]
        pub struct TrialConfig {$(
            #[doc = concat!("See [`field@Parameters::", stringify!($name), "`].")]
            $(#[serde(skip_serializing_if = $is_usual)])?
            pub $name: $type,
        )+}

        impl TrialConfig {
            const FIELDS: &[&str] = &[$(stringify!($name)),+];

            /// Moves the record's fields out of `all`, and leaves their defaults there.
            fn take_from(all: &mut Parameters) -> Self {
                let usual = Parameters::default();
                Self { $($name: std::mem::replace(&mut all.$name, usual.$name)),+ }
            }

            fn copy_to(&self, all: &mut Parameters) {
                $(all.$name.clone_from(&self.$name);)+
            }
        }
    };
}

record! {
    kind: TrialKind;
    nodes: u8;
    code: String;
    policy: String;
    backend: String;
    durability: String;
    value_bytes: u64;
    records: u64;
    clients: u32;
    clients_max: u32, unless "is_zero";
    read_share: f64;
    read_mode: ReadMode;
    distribution: String;
    workload: String;
    offered_ops_per_s: f64;
    p99_objective_ms: f64;
    kills: u32;
    failed_nodes: u8;
    failed_nodes_return: bool, unless "std::ops::Not::not";
    cache_bytes: u64;
    leader_copy: bool, unless "std::ops::Not::not";
    store: String;
    command: CommandLine, unless "CommandLine::is_empty";
    front: Front, unless "is_zero";
    balancers: u8, unless "is_zero";
    connections: u32, unless "is_zero";
    generators: u32, unless "is_one";
    interval_ms: u64;
    label: String;
    faults: Vec<FaultStep>;
    client_side: ClientSide;
    overwrite_rounds: u32;
    loss_percent: f64;
    delay_ms: f64;
    rate_mbit: f64;
    node_rate_shares: Vec<f64>, unless "Vec::is_empty";
    node_delays_ms: Vec<f64>, unless "Vec::is_empty";
    node_disk_delays_ms: Vec<f64>, unless "Vec::is_empty";
    disk_tail_percent: f64, unless "is_zero";
    disk_tail_ms: f64, unless "is_zero";
    datagram_bytes: u32;
    transport: TransportKind, unless "TransportKind::is_plain";
    segment_bytes: u32;
    garbage_bytes: u64, unless "is_zero";
    sync_thread: SyncThread, unless "is_zero";
    direct_writes: bool, unless "is_true";
    nice: u8, unless "is_zero";
    warmup_ms: u64;
    duration_ms: u64;
    seed: u64;
    target: TrialTarget;
    placement: PlacementKind;
    costs: Option<Costs>, unless "Option::is_none";
}

impl From<Parameters> for TrialConfig {
    fn from(mut all: Parameters) -> Self {
        let (mut record, usual) = (Self::take_from(&mut all), Parameters::default());
        if all != usual {
            let (mut rest, usual) = (all.fields(), usual.fields());
            rest.retain(|key, value| usual.get(key) != Some(value));
            record.label = format!("{}\n{}", record.label, Value::Object(rest));
        }
        record
    }
}

impl Default for TrialConfig {
    fn default() -> Self {
        Parameters::default().into()
    }
}

macro_rules! delegate {
    ($($(#[$doc:meta])+ $name:ident($($argument:ident: $type:ty)?) -> $result:ty;)+) => {$(
        $(#[$doc])+
        pub fn $name(&self $(, $argument: $type)?) -> $result {
            self.typed().$name($($argument)?)
        }
    )+};
}

impl TrialConfig {
    /// Returns all parameters as typed fields.
    pub fn typed(&self) -> Parameters {
        let split = self.label.rsplit_once('\n').and_then(|(label, json)| {
            let rest: Map<String, Value> = serde_json::from_str(json).ok()?;
            let has_field = rest.keys().any(|key| Self::FIELDS.contains(&key.as_str()));
            let rest = Some(rest).filter(|rest| !rest.is_empty() && !has_field)?;
            Some((label, serde_json::from_value(rest.into()).ok()?))
        });
        let (label, mut all) = split.unwrap_or_else(|| (&self.label, Parameters::default()));
        self.copy_to(&mut all);
        all.label.truncate(label.len());
        all
    }

    pub(crate) fn serialize_plainly<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        self.typed().serialize(to)
    }

    /// Builds a configuration from the given parameters, with defaults for all others.
    pub fn from_parameters(all: Value) -> Result<Self, serde_json::Error> {
        serde_json::from_value(all)
    }

    /// Returns all parameters by name.
    pub fn parameters(&self) -> Map<String, Value> {
        self.typed().by_name()
    }

    /// Returns four of the parameters that this type has no field for. [`Self::typed`] returns all
    /// of them.
    pub fn later(&self) -> LaterParameters {
        let Parameters { space_multiple, random_overwrites, rest_ms, baseline_by, .. } =
            self.typed();
        LaterParameters { space_multiple, random_overwrites, rest_ms, baseline_by }
    }

    /// See [`Parameters::normalise`].
    pub fn normalise(&mut self) {
        let mut all = self.typed();
        all.normalise();
        *self = all.into();
    }

    /// See [`Parameters::problem`].
    pub fn fault(&self) -> Option<String> {
        self.typed().problem()
    }

    /// Returns the timeout of an operation.
    pub const fn operation_timeout(&self) -> Duration {
        self.client_side.operation_timeout()
    }

    /// Returns the expected time for one trial of each point. If `in_turns` is true, the trials are
    /// interleaved where possible, and are then set up concurrently.
    pub fn time_together(points: &[&Self], in_turns: bool) -> Duration {
        Parameters::time_together(&Vec::from_iter(points.iter().map(|one| one.typed())), in_turns)
    }

    /// Returns true if `parameter` distinguishes the compared systems, and false if it is a
    /// condition under which they are compared.
    pub fn is_compared(parameter: &str) -> bool {
        Parameters::is_compared(parameter)
    }

    /// Returns true if the trial can be interleaved with others in time slices.
    pub fn can_take_turns(&self) -> bool {
        self.typed().can_be_interleaved()
    }

    delegate! {
        /// Parses the erasure code.
        parsed_code() -> Result<Code, CodeError>;
        /// Returns the reason why a simulation skips this trial, if it does.
        not_simulated() -> Option<String>;
        /// Returns true if the trial's parameters contain all of `values`.
        has(values: &BTreeMap<String, toml::Value>) -> bool;
        /// Returns the number of node failures that the trial's cluster tolerates, or `None` for
        /// another store.
        tolerated() -> Option<u32>;
        /// Returns a number that is equal for a cluster and its baseline.
        size_class() -> u32;
        /// Returns true if the trial's results depend on a real disk.
        uses_disk() -> bool;
        /// Returns the approximate disk space that the trial needs, in bytes.
        disk_bytes() -> u64;
        /// Returns the expected duration of the measurement, without startup, load phase and
        /// warm-up.
        measuring_time() -> Duration;
        /// Returns the expected duration of the whole trial.
        estimated_time() -> Duration;
        /// Returns the third-party store that the trial starts, if any.
        external_store() -> Option<StoreKind>;
        /// Returns true if a result of this trial can have a value for `metric`.
        records(metric: &Metric) -> bool;
        /// Returns true if a result of this trial can have samples called `name`.
        records_samples(name: &str) -> bool;
        /// Returns true if the trial runs operations after it has loaded its records.
        records_timeline() -> bool;
    }
}

/// Returns a point's parameters as JSON, with the seed set to 0.
pub fn seedless(config: &TrialConfig) -> String {
    serde_json::json!(TrialConfig { seed: 0, ..config.clone() }).to_string()
}

impl Parameters {
    /// A text that is equal for all repeats of one point. Released runs have stored it.
    #[doc(hidden)]
    #[must_use]
    pub fn point_key(&self) -> String {
        seedless(&self.clone().into())
    }
}

/// Returns the disk space that the largest trial needs, in bytes. Each trial's data is removed
/// before the next trial starts.
pub fn largest_bytes<'a>(trials: impl IntoIterator<Item = &'a TrialConfig>) -> u64 {
    trials.into_iter().map(TrialConfig::disk_bytes).max().unwrap_or(0)
}

/// Some fields of [`Parameters`] that [`TrialConfig`] lacks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
#[expect(missing_docs, reason = "`Parameters` describes the fields")]
pub struct LaterParameters {
    pub space_multiple: f64,
    pub random_overwrites: bool,
    pub rest_ms: u64,
    pub baseline_by: BaselineBy,
}

impl Default for LaterParameters {
    fn default() -> Self {
        TrialConfig::default().later()
    }
}

impl LaterParameters {
    /// Returns these parameters by name.
    pub fn by_name(&self) -> Map<String, Value> {
        serde_json::json!(self).as_object().cloned().unwrap_or_default()
    }
}

/// Lets serde leave out usual values, so that configurations from before a parameter keep their
/// ids.
#[allow(clippy::trivially_copy_pass_by_ref)] // As serde calls it.
fn is_zero<T: Default + PartialEq>(number: &T) -> bool {
    *number == T::default()
}

const fn is_one(number: &u32) -> bool {
    *number == 1
}

const fn is_true(flag: &bool) -> bool {
    *flag
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn later_parameters_look_like_others_and_leave_usual_trials_their_ids() {
        let given = serde_json::json!({
            "label": "a\nb", "rest_ms": 5, "nodes": 9, "code": "6+3", "baseline_by": "tolerance"
        });
        let config = TrialConfig::from_parameters(given.clone()).unwrap();
        let stored: TrialConfig = serde_json::from_value(serde_json::json!(config)).unwrap();
        for (key, value) in given.as_object().unwrap() {
            assert_eq!(&stored.parameters()[key], value);
        }
        assert_eq!(stored.size_class(), 3);
        let usual = TrialConfig::default();
        assert_eq!(TrialConfig::from_parameters(usual.parameters().into()).unwrap(), usual);
        assert!(TrialConfig::from_parameters(serde_json::json!({ "rest_ms": "long" })).is_err());
    }

    #[test]
    fn a_label_that_only_looks_like_parameters_stays_whole() {
        for label in ["a\n{}", "a\n[]", "a\n{\"nodes\":3}", "a\n{\"mine\":1}"] {
            let all = Parameters { label: label.to_owned(), ..Parameters::default() };
            assert_eq!(TrialConfig::from(all.clone()).typed(), all);
        }
    }
}
