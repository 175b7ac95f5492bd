//! A scenario, which determines a run, and its file: TOML that is written for a failure and read
//! for a replay.

pub(super) mod draw;
pub(super) mod fault;
pub(super) mod rare;
pub(super) mod setting;
pub(super) mod shape;
pub(super) mod shrink;

use crate::faults::members::NODES_MAX;
use crate::world::clock::ClockSetting;
use crate::world::phase::Missing;
use distkv_core::config::{ClusterConfig, ConfigError, EpochConfig, NamedPolicy};
use distkv_core::kv::Admin;
use distkv_core::netem::{self, LinkConfig, NetemConfigError};
use distkv_core::time::Duration;
use distkv_core::transport::TransportConfig;
use fault::{Fault, micros};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use thiserror::Error;

/// A deliberate bug, to show that the checkers find it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Plant {
    /// No bug.
    #[default]
    None,
    /// Records count as durable once written, before the sync.
    AckBeforeSync,
    /// A load balancer lets no command wait for earlier ones of its connection.
    Overtake,
}

/// A run, except for the seed that draws its random events.
#[derive(Clone, Debug, PartialEq)]
pub struct Scenario {
    /// The cluster, with small limits so that paging, windows and eviction happen.
    pub cluster: ClusterConfig,
    /// The settings of every link, those of clients included.
    pub link: LinkConfig,
    /// Bandwidth of every node's network card in Mbit/s; 0 for no limit. The `[netem]` table of the
    /// cluster may set the `model` of the links and the queue of the `card`.
    pub card_mbit: f64,
    /// Largest UDP payload.
    pub datagram_bytes: usize,
    /// True if datagrams are sealed and an outsider attacks.
    pub is_sealed: bool,
    /// Time that an acknowledgement waits for data to travel with.
    pub ack_delay: Duration,
    /// Number of clients.
    pub client_count: u64,
    /// Number of sessions of each client, which work side by side.
    pub sessions_per_client: u64,
    /// Each rank keeps this many more sessions, and results of a session, than the one before.
    pub uneven_sessions: usize,
    /// Number of keys.
    pub key_count: u64,
    /// Length of the longest value.
    pub value_bytes_max: u64,
    /// Number of operations of each client before the final reads.
    pub operations_per_client: u64,
    /// Maximum number of ordered writes and groups that the first client has in flight beside its
    /// other operations; `None` if it sends none.
    pub stream_depth: Option<u32>,
    /// If set, clients put at any node. Each step of a node with such puts is followed by a crash, a
    /// pause or a partition of that node with this probability.
    pub entry_fault_chance: Option<f64>,
    /// If set, clients read directly. They wait up to this time between the two steps of a read, so
    /// that writes and faults fall in between.
    pub direct_read_interlude_ms: Option<u32>,
    /// Time that a client waits for an answer before it asks another node.
    pub attempt_timeout: Duration,
    /// Longest pause of a client between operations.
    pub think_time: Duration,
    /// Processes wake up only at this interval, each at its own times, and handle everything that
    /// has arrived. If 0, they wake up for each datagram.
    pub wake_every: Duration,
    /// Longest sync of a node's disk.
    pub sync_time: Duration,
    /// The nodes' clocks by rank. Other nodes have the world's clock.
    pub clocks: Vec<ClockSetting>,
    /// The faults by the time of their beginning, ascending.
    pub faults: Vec<(Duration, Fault)>,
    /// The time at which all faults end.
    pub heal_at: Duration,
    /// The nodes that are missing after that, as far as the cluster can do without them. In the end
    /// they return.
    pub missing: Vec<Missing>,
}

/// A scenario with the seed of its random events, as a file holds it.
#[derive(Clone, Debug, PartialEq)]
pub struct ScenarioFile {
    /// The seed of the random events.
    pub seed: u64,
    /// What was run.
    pub scenario: Scenario,
}

/// A file that is no scenario.
#[derive(Clone, Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum ScenarioError {
    #[error("scenario: {0}")]
    Syntax(String),
    #[error("scenario: {0}")]
    Cluster(#[from] ConfigError),
    #[error("scenario: {0}")]
    Link(#[from] NetemConfigError),
    #[error("scenario: {0}")]
    Bound(&'static str),
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Raw {
    seed: u64,
    client_count: u64,
    #[serde(default = "one")]
    sessions_per_client: u64,
    #[serde(default)]
    uneven_sessions: usize,
    key_count: u64,
    value_bytes_max: u64,
    operations_per_client: u64,
    datagram_bytes: usize,
    #[serde(default)]
    card_mbit: f64,
    #[serde(default)]
    is_sealed: bool,
    #[serde(with = "micros", default = "default_ack_delay")]
    ack_delay_us: Duration,
    #[serde(with = "micros")]
    attempt_timeout_us: Duration,
    #[serde(with = "micros")]
    think_time_us: Duration,
    #[serde(with = "micros", default)]
    wake_every_us: Duration,
    #[serde(with = "micros")]
    sync_time_us: Duration,
    #[serde(with = "micros")]
    heal_at_us: Duration,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    entry_fault_chance: Option<f64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    direct_read_interlude_ms: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    stream_depth: Option<u32>,
    link: LinkConfig,
    cluster: toml::Table,
    #[serde(default)]
    clocks: Vec<ClockSetting>,
    #[serde(default)]
    missing: Vec<Missing>,
    #[serde(default)]
    faults: Vec<RawFault>,
}

#[derive(Serialize, Deserialize)]
struct RawFault {
    #[serde(with = "micros")]
    at_us: Duration,
    #[serde(flatten)]
    fault: Fault,
}

impl Scenario {
    /// The scenario of `seed`.
    pub fn draw(seed: u64) -> Self {
        Self::draw_with(seed, None)
    }

    /// As [`Self::draw`], for a cluster that begins with `policy` if one is given.
    pub fn draw_with(seed: u64, policy: Option<NamedPolicy>) -> Self {
        draw::scenario(seed, policy)
    }

    /// The cluster file of a rank. Nodes may allow more sessions than the first one; clients keep
    /// to the smallest window.
    pub(super) fn cluster_of(&self, rank: usize, all: &Arc<ClusterConfig>) -> Arc<ClusterConfig> {
        let more = rank * self.uneven_sessions;
        if more == 0 {
            return Arc::clone(all);
        }
        let mut cluster = ClusterConfig::clone(all);
        cluster.limits.sessions += more;
        cluster.limits.session_window += more;
        cluster.into()
    }

    /// The transport settings of clients.
    pub(super) fn transport(&self) -> TransportConfig {
        let usual = TransportConfig::default();
        let longest = self.cluster.limits.longest_message();
        let max_message_bytes = if self.is_tight() { longest } else { usual.max_message_bytes };
        TransportConfig {
            cluster_id: self.cluster.cluster,
            datagram_bytes: self.datagram_bytes,
            max_message_bytes,
            ack_delay_us: u64::try_from(self.ack_delay.as_micros()).unwrap_or(u64::MAX),
            ..usual
        }
    }

    /// The transport settings of nodes, which keep state for fewer peers in some runs.
    pub(super) fn transport_of_nodes(&self) -> TransportConfig {
        let usual = self.transport();
        let max_peers = self.max_peers().unwrap_or(usual.max_peers);
        let initial_window_datagrams = self
            .transport_setting("initial_window_datagrams")
            .unwrap_or(usual.initial_window_datagrams);
        TransportConfig { max_peers, initial_window_datagrams, ..usual }
    }

    /// The most peers of a node, if the cluster file bounds them.
    pub(super) fn max_peers(&self) -> Option<usize> {
        self.transport_setting("max_peers")
    }

    fn transport_setting(&self, key: &str) -> Option<usize> {
        let transport = self.cluster.tables.get("transport")?;
        usize::try_from(transport.get(key)?.as_integer()?).ok()
    }

    /// True if values are as long as the cluster allows, and messages no longer than one such value
    /// needs.
    pub(super) const fn is_tight(&self) -> bool {
        self.cluster.limits.value_bytes as u64 == self.value_bytes_max
    }

    /// True if keys are as long as the cluster allows, and many values about as long as a bound at
    /// which values are handled in another way. Only a low limit on keys has this effect, because
    /// long keys make runs slow.
    pub(super) const fn is_at_bounds(&self) -> bool {
        self.cluster.limits.key_bytes <= KEY_BYTES_MAX
    }

    /// Number of nodes that may lack their record of a slot while everything can still be rebuilt,
    /// under any policy of the run.
    pub(super) fn nodes_to_spare(&self) -> u32 {
        self.nodes_to_spare_until(Duration::MAX)
    }

    /// The same, if only the changes count that the operator has asked for until `end`.
    pub(super) fn nodes_to_spare_until(&self, end: Duration) -> u32 {
        let first = self.cluster.epoch();
        let mut rules = vec![first];
        let (mut fewest, mut most) = (first.nodes, first.nodes);
        for (_, fault) in self.faults.iter().filter(|(at, _)| *at <= end) {
            if let Fault::Operator(admin @ Admin::Policy { policy, .. }) = fault
                && let Some(code) = admin.code()
            {
                rules.push(EpochConfig { policy: *policy, code, ..first });
            }
            most += u8::from(matches!(fault, Fault::AddNode {}));
            fewest -= u8::from(matches!(fault, Fault::RemoveNode { .. }) && fewest > 3);
        }
        // For every number of nodes that the cluster may have, with the code that the operator then
        // takes.
        let spare = |rules: &EpochConfig, nodes: u8| {
            let code = rules.code_for(nodes).ok()?;
            let quorums = EpochConfig { nodes, code, ..*rules }.quorums();
            Some(quorums.nodes.saturating_sub(quorums.prepare))
        };
        let all = rules.iter().flat_map(|rules| (fewest..=most).filter_map(|n| spare(rules, n)));
        let removals = u32::from(first.nodes - fewest);
        all.min().unwrap_or(0).saturating_sub(removals)
    }
}

// With `inline`, the callers compile the large code for TOML, and they do not optimise it.
impl ScenarioFile {
    /// Reads a file.
    #[inline]
    pub fn from_toml(text: &str) -> Result<Self, ScenarioError> {
        let syntax = |error: &dyn fmt::Display| ScenarioError::Syntax(error.to_string());
        let raw: Raw = toml::from_str(text).map_err(|error| syntax(&error))?;
        let cluster = toml::to_string(&raw.cluster).map_err(|error| syntax(&error))?;
        let cluster = ClusterConfig::from_toml(&cluster)?;
        raw.link.validate()?;
        card(&cluster, raw.card_mbit).validate()?;
        netem::Topology::of(&cluster).map_err(ScenarioError::Syntax)?;
        // Machines that do not exist yet are allowed; a rank without a machine means another one.
        let is_rank = |node: Option<usize>| node.is_none_or(|node| node < NODES_MAX);
        let missing = raw.missing.iter().map(|missing| Some(missing.node));
        if !raw.faults.iter().map(|raw| raw.fault.node()).chain(missing).all(is_rank) {
            return Err(ScenarioError::Bound("a fault of a node that the cluster does not have"));
        }
        let is_possible = (1..=CLIENTS_MAX).contains(&raw.client_count)
            && (1..=SESSIONS_MAX).contains(&raw.sessions_per_client);
        if raw.key_count == 0 || !is_possible {
            let bound = "one key, 1 to 100 clients and 1 to 100 sessions of each are needed";
            return Err(ScenarioError::Bound(bound));
        }
        let mut faults: Vec<(Duration, Fault)> =
            raw.faults.into_iter().map(|raw| (raw.at_us, raw.fault)).collect();
        faults.sort_by_key(|(at, _)| *at);
        let scenario = Scenario {
            cluster,
            link: raw.link,
            datagram_bytes: raw.datagram_bytes,
            card_mbit: raw.card_mbit,
            is_sealed: raw.is_sealed,
            ack_delay: raw.ack_delay_us,
            client_count: raw.client_count,
            sessions_per_client: raw.sessions_per_client,
            uneven_sessions: raw.uneven_sessions,
            key_count: raw.key_count,
            value_bytes_max: raw.value_bytes_max,
            operations_per_client: raw.operations_per_client,
            stream_depth: raw.stream_depth,
            entry_fault_chance: raw.entry_fault_chance,
            direct_read_interlude_ms: raw.direct_read_interlude_ms,
            attempt_timeout: raw.attempt_timeout_us,
            think_time: raw.think_time_us,
            wake_every: raw.wake_every_us,
            sync_time: raw.sync_time_us,
            clocks: raw.clocks,
            faults,
            heal_at: raw.heal_at_us,
            missing: raw.missing,
        };
        Ok(Self { seed: raw.seed, scenario })
    }

    /// The file that reads as this.
    #[inline]
    pub fn to_toml(&self) -> String {
        let scenario = self.scenario.clone();
        let cluster = toml::from_str(&scenario.cluster.to_toml());
        let faults = scenario.faults.into_iter();
        let raw = Raw {
            seed: self.seed,
            client_count: scenario.client_count,
            sessions_per_client: scenario.sessions_per_client,
            uneven_sessions: scenario.uneven_sessions,
            key_count: scenario.key_count,
            value_bytes_max: scenario.value_bytes_max,
            operations_per_client: scenario.operations_per_client,
            datagram_bytes: scenario.datagram_bytes,
            card_mbit: scenario.card_mbit,
            is_sealed: scenario.is_sealed,
            ack_delay_us: scenario.ack_delay,
            attempt_timeout_us: scenario.attempt_timeout,
            think_time_us: scenario.think_time,
            wake_every_us: scenario.wake_every,
            sync_time_us: scenario.sync_time,
            heal_at_us: scenario.heal_at,
            missing: scenario.missing,
            entry_fault_chance: self.scenario.entry_fault_chance,
            direct_read_interlude_ms: self.scenario.direct_read_interlude_ms,
            stream_depth: scenario.stream_depth,
            link: scenario.link,
            cluster: cluster.expect("a cluster file is TOML"),
            clocks: scenario.clocks,
            faults: faults.map(|(at_us, fault)| RawFault { at_us, fault }).collect(),
        };
        toml::to_string(&raw).expect("every field of a scenario is plain TOML")
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cluster = &self.cluster;
        writeln!(
            f,
            "{} nodes, {} {}, backend {}, durability {}, {} clients with {} sessions x {} \
             operations on {} keys, values up to {} B",
            cluster.members.len(),
            cluster.named_policy(),
            cluster.code,
            cluster.backend,
            cluster.durability,
            self.client_count,
            self.sessions_per_client,
            self.operations_per_client,
            self.key_count,
            self.value_bytes_max
        )?;
        writeln!(f, "limits {:?}", cluster.limits)?;
        writeln!(f, "timing {:?}", cluster.timing)?;
        let sealed = if self.is_sealed { "encrypted " } else { "" };
        writeln!(f, "link {:?}, {sealed}datagrams of {} B", self.link, self.datagram_bytes)?;
        writeln!(f, "bandwidth {} Mbit/s per node (0: unlimited)", self.card_mbit)?;
        let (ack, think, sync) = (self.ack_delay, self.think_time, self.sync_time);
        writeln!(f, "acknowledgements after {ack:?}, think {think:?}, sync up to {sync:?}")?;
        writeln!(f, "processes wake up every {:?} (0: at once)", self.wake_every)?;
        if let Some(chance) = self.entry_fault_chance {
            writeln!(
                f,
                "any-node writes; the entry node fails with probability {chance} per step"
            )?;
        }
        if let Some(ms) = self.direct_read_interlude_ms {
            writeln!(f, "clients read directly, with up to {ms} ms between the two steps")?;
        }
        if let Some(depth) = self.stream_depth {
            writeln!(f, "one client has up to {depth} ordered writes and groups in flight")?;
        }
        if let Some(max_peers) = self.max_peers() {
            writeln!(f, "nodes keep state for {max_peers} peers")?;
        }
        for (rank, clock) in self.clocks.iter().enumerate() {
            let ClockSetting { offset_ms, drift_ppm } = clock;
            writeln!(f, "clock of rank {rank}: {offset_ms} ms ahead, {drift_ppm} ppm fast")?;
        }
        for (at, fault) in &self.faults {
            writeln!(f, "{:>8.3} s  {fault:?}", at.as_secs_f64())?;
        }
        write!(f, "{:>8.3} s  all faults end", self.heal_at.as_secs_f64())?;
        for Missing { node, way } in &self.missing {
            write!(f, "\n            but rank {node} is missing: {way:?}")?;
        }
        Ok(())
    }
}

/// A network card with this bandwidth, and with the queue that the cluster's file gives it.
pub(super) fn card(cluster: &ClusterConfig, rate_mbit: f64) -> netem::CardConfig {
    let netem = cluster.tables.get("netem");
    let card = netem.and_then(|netem| netem.get("card")?.clone().try_into().ok());
    netem::CardConfig { rate_mbit, ..card.unwrap_or_default() }
}

pub(super) fn address_of(rank: usize) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, u8::try_from(rank).unwrap_or(u8::MAX)], 7000))
}

const fn one() -> u64 {
    1
}

/// The value for files without this field.
const fn default_ack_delay() -> Duration {
    Duration::from_millis(1)
}

/// The most clients; their addresses differ in one byte.
const CLIENTS_MAX: u64 = 100;
const SESSIONS_MAX: u64 = 100;
/// Length of the longest keys in runs.
const KEY_BYTES_MAX: usize = 200;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scenario_survives_its_file() {
        for seed in 0..100 {
            let mut file = ScenarioFile { seed, scenario: Scenario::draw(seed) };
            // Files hold whole microseconds.
            for (at, _) in &mut file.scenario.faults {
                *at = Duration::from_micros(u64::try_from(at.as_micros()).unwrap());
            }
            let text = file.to_toml();
            let read = ScenarioFile::from_toml(&text);
            assert_eq!(read.unwrap_or_else(|error| panic!("{error}\n{text}")), file);
        }
    }

    #[test]
    fn impossible_files_are_refused() {
        let good = ScenarioFile { seed: 1, scenario: Scenario::draw(1) }.to_toml();
        for (from, to, expected) in [
            ("key_count = ", "key_count = 0 # ", "one key"),
            ("client_count", "clint_count", "clint_count"),
            ("loss = ", "loss = 7.0 # ", "probability"),
        ] {
            let error = ScenarioFile::from_toml(&good.replace(from, to)).unwrap_err().to_string();
            assert!(error.contains(expected), "{error} lacks {expected}");
        }
    }
}
