//! Derives client counts, offered loads and trial lengths from the cost model.
//!
//! Points that are compared must have the same load. So the points that differ only in their system
//! or their faults form a group, in which the most demanding point decides. The results depend on
//! the parameters alone, and not on the machine, so that a run can be resumed and repeated anywhere.

use super::assignment::{check_type, shortest};
use super::points::with;
use super::{Experiment, Values};
use crate::model::cost::{CostModel, cpu_ops_per_s};
use crate::model::parameters::Parameters;
use crate::model::utilisation::SHARED_CORES;
use distkv_bench::nearest_count;
use std::collections::BTreeMap;
use toml::Value;

/// The offered load, as a share of the capacity of the slowest system.
pub(super) const LOAD_SHARE: &str = "load_share";
/// The operations that the slowest system must complete, for which `duration_ms` may grow.
pub(super) const OPERATIONS_MIN: &str = "operations_min";

/// The value of `clients` that saturates all systems, and that of `warmup_ms` that fills their queues.
const AUTO: &str = "auto";
/// The value of `clients` that stands for all powers of two up to [`AUTO`].
const DOUBLING: &str = "doubling";

/// The keys in which the points of one group may differ.
const COMPARED: [&str; 9] = [
    "policy",
    "code",
    "nodes",
    "write_to",
    "read_from",
    "backend",
    "leader_copy",
    "failed_nodes",
    "loss_percent",
];

/// What the model expects of one point.
#[derive(Clone, Copy)]
struct Pace {
    capacity_ops_per_s: f64,
    idle_seconds: f64,
    /// The clients that it needs to fill its links, at any bandwidth.
    clients_min: f64,
}

/// The paces of the points of a group; empty if none of them has a model.
struct Group(Vec<Pace>);

impl Experiment {
    /// Replaces the keys and values of this module in `tables` by parameters of trials.
    pub(super) fn with_loads(&self, tables: Vec<Values>) -> Vec<Values> {
        let mut groups: BTreeMap<String, Group> = BTreeMap::new();
        for table in tables.iter().chain(&self.unselected).filter(|table| has_derived_values(table))
        {
            let pace = self.point(unfitted(table)).ok().and_then(|point| Pace::new(&point));
            groups.entry(group_key(table)).or_insert(Group(Vec::new())).0.extend(pace);
        }
        let mut fitted = Vec::new();
        for table in tables {
            if has_derived_values(&table) {
                fitted.extend(groups[&group_key(&table)].fit(&table));
            } else {
                fitted.push(table);
            }
        }
        fitted
    }
}

impl Pace {
    fn new(point: &Parameters) -> Option<Self> {
        // Both limits are those of a full cluster, whose clients share the cost of a round.
        let busy = Parameters { clients: MODELLED_CLIENTS, ..point.clone() };
        let model = CostModel::new(&busy)?;
        let limits = [model.link_ops_per_s(), cpu_ops_per_s(&busy, SHARED_CORES as usize)];
        Some(Self {
            capacity_ops_per_s: limits.into_iter().flatten().reduce(f64::min)?,
            idle_seconds: model.idle_operation_seconds() + PROCESSING_SECONDS,
            clients_min: if point.has_entry_nodes() {
                (CLIENTS_PER_ENTRY_NODE * u32::from(point.nodes)).next_power_of_two().into()
            } else {
                CLIENTS_OF_A_CHAIN
            },
        })
    }
}

impl Group {
    /// The tables that `table` stands for. Without a model, they keep the defaults of parameters.
    fn fit(&self, table: &Values) -> Vec<Values> {
        let mut plain = unfitted(table);
        if self.0.is_empty() {
            return vec![plain];
        }
        if let Some(share) = number(table, LOAD_SHARE) {
            let offered = two_digits(share * self.least(|pace| pace.capacity_ops_per_s));
            plain.entry("offered_ops_per_s".to_owned()).or_insert(offered.into());
        }
        let most = self.saturating_clients(has_short_queues(table));
        let counts: Vec<u32> = match table.get("clients").and_then(Value::as_str) {
            Some(AUTO) => vec![most],
            Some(DOUBLING) => (0..=most.ilog2()).map(|doublings| 1 << doublings).collect(),
            Some(_) | None => return vec![self.with_times(plain, table)],
        };
        let tables = counts.into_iter().map(|count| with(&plain, "clients", count));
        tables.map(|plain| self.with_times(plain, table)).collect()
    }

    /// Enough clients for the fastest system, unless they would queue too long at the slowest.
    fn saturating_clients(&self, has_short_queues: bool) -> u32 {
        let wanted = self.0.iter().map(|pace| {
            pace.capacity_ops_per_s * (IDLE_MULTIPLE * pace.idle_seconds).max(QUEUE_SECONDS_MIN)
        });
        let wanted = wanted.fold(1.0, f64::max).log2().ceil();
        let slowest = self.least(|pace| pace.capacity_ops_per_s);
        let mut bearable = slowest * QUEUE_SECONDS_MAX;
        if has_short_queues {
            let fewest = self.0.iter().map(|pace| pace.clients_min).fold(0.0, f64::max);
            bearable = bearable.min((slowest * SHORT_QUEUE_SECONDS).max(fewest));
        }
        let doublings = wanted.min(bearable.log2().floor()).clamp(2.0, 10.0);
        1 << nearest_count(doublings)
    }

    /// Gives `plain`, which has its load, the times that the `written` table asks for.
    fn with_times(&self, mut plain: Values, written: &Values) -> Values {
        let defaults = Parameters::default();
        let clients = number(&plain, "clients").unwrap_or(defaults.clients.into());
        let offered = number(&plain, "offered_ops_per_s").filter(|offered| *offered > 0.0);
        let closed = self.least(|pace| pace.capacity_ops_per_s.min(clients / pace.idle_seconds));
        let mut millis = number(&plain, "duration_ms").unwrap_or(defaults.duration_ms as f64);
        if let Some(operations) = number(written, OPERATIONS_MIN) {
            let needed = rounded_up(1e3 * operations / offered.unwrap_or(closed));
            millis = needed.clamp(millis, STRETCH_MAX * millis);
            plain.insert("duration_ms".to_owned(), shortest(millis));
        }
        if is_word(written, "warmup_ms", AUTO) {
            let round_ms = if offered.is_some() { 0.0 } else { 1e3 * clients / closed };
            let warmup = rounded_up((WARMUP_ROUNDS * round_ms).max(millis / 10.0)).min(millis);
            plain.insert("warmup_ms".to_owned(), shortest(warmup));
        }
        plain
    }

    fn least(&self, value: impl Fn(&Pace) -> f64) -> f64 {
        self.0.iter().map(value).fold(f64::INFINITY, f64::min)
    }
}

/// `table` without the keys and values of this module.
pub(super) fn unfitted(table: &Values) -> Values {
    let mut plain = table.clone();
    plain.retain(|key, value| !is_derived(key, value));
    plain
}

/// A trial of less than a second cannot afford a long queue, and one with a peak finds further clients
/// by itself.
fn has_short_queues(table: &Values) -> bool {
    table.get("peak").and_then(Value::as_bool) == Some(true)
        || number(table, "duration_ms").is_some_and(|millis| millis < 1000.0)
}

fn has_derived_values(table: &Values) -> bool {
    table.iter().any(|(key, value)| is_derived(key, value))
}

/// An invalid share or count is left in its table, where it is reported.
fn is_derived(key: &str, value: &Value) -> bool {
    is_automatic(key, value)
        || [LOAD_SHARE, OPERATIONS_MIN].contains(&key) && check_type(key, value).is_ok()
}

/// True if `value` is a word that leaves the parameter `key` to the model.
pub(super) fn is_automatic(key: &str, value: &Value) -> bool {
    matches!((key, value.as_str()), ("clients", Some(AUTO | DOUBLING)) | ("warmup_ms", Some(AUTO)))
}

fn is_word(table: &Values, key: &str, word: &str) -> bool {
    table.get(key).and_then(Value::as_str) == Some(word)
}

fn group_key(table: &Values) -> String {
    let conditions = table.iter().filter(|(key, _)| !COMPARED.contains(&key.as_str()));
    conditions.map(|(key, value)| format!("{key}={value};")).collect()
}

fn number(table: &Values, key: &str) -> Option<f64> {
    super::points::number(table, key).as_f64()
}

fn two_digits(number: f64) -> f64 {
    format!("{number:.1e}").parse().unwrap_or(number)
}

fn rounded_up(millis: f64) -> f64 {
    (millis / TIME_STEP_MS).ceil() * TIME_STEP_MS
}

const MODELLED_CLIENTS: u32 = 64;
/// The time of an operation on the CPU and the disk, which the model of its latency leaves out.
const PROCESSING_SECONDS: f64 = 0.001;
/// Clients that choose among the nodes keep all links busy only if most of them are queueing.
const IDLE_MULTIPLE: f64 = 3.0;
/// A queue of this length lets the leader batch small values.
const QUEUE_SECONDS_MIN: f64 = 0.035;
/// A trial lasts for several times its queue, so a longer one would make it very long.
const QUEUE_SECONDS_MAX: f64 = 1.5;
const SHORT_QUEUE_SECONDS: f64 = 0.4;
const CLIENTS_OF_A_CHAIN: f64 = 16.0;
const CLIENTS_PER_ENTRY_NODE: u32 = 6;
const WARMUP_ROUNDS: f64 = 1.5;
/// The factor by which a trial may exceed the `duration_ms` of its file.
const STRETCH_MAX: f64 = 10.0;
const TIME_STEP_MS: f64 = 250.0;
