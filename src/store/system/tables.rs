//! Parses the free-form tables of a cluster file into the settings of the corresponding layers.
//!
//! - `[transport]` is a [`TransportConfig`] with the additional key `max_in_flight_bytes`. Its
//!   `cluster_id` is taken from the cluster.
//! - `[netem]` is a [`NetemConfig`] with the additional keys `model`, `client_link`, `sites`,
//!   `seed` and `allow_control`.
//! - `[storage]` contains [`LogOptions`], the node settings `reserve_bytes`, `direct_writes` and
//!   `sync_thread`, and `slow_syncs` for emulated slow disks.

use super::keys::{KeyFileError, key_path, read_key_file};
use super::names::look_up_member;
use super::text;
use distkv_core::coding::NamedBackend;
pub use distkv_core::config::SLOW_SYNCS;
use distkv_core::config::{ClusterConfig, InFlightLimit, Member, SyncThread};
use distkv_core::netem::{CardConfig, LinkConfig, LinkModel, LinkOverride, NetemConfig, Topology};
use distkv_core::storage::{Durability, LogOptions, SlowSyncs};
use distkv_core::transport::TransportConfig;
use distkv_core::types::NodeId;
use serde::de::DeserializeOwned;
use std::net::SocketAddr;
use std::path::Path;
use thiserror::Error;

/// An error from reading or validating a cluster file.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum ClusterFileError {
    #[error(
        "{file}: {source}; start a cluster with 'distkv cluster', or name its file with --cluster"
    )]
    Unreadable { file: String, source: std::io::Error },
    #[error("{file}: {source}")]
    Config { file: String, source: distkv_core::config::ConfigError },
    #[error(transparent)]
    Table(#[from] TableError),
    #[error(transparent)]
    Keys(#[from] KeyFileError),
}

/// An invalid setting in a table of the cluster file.
#[derive(Debug, Error)]
#[error("cluster file: [{table}]: {problem}")]
pub struct TableError {
    /// Name of the table in the cluster file.
    pub table: &'static str,
    /// A description of the problem and of the valid values.
    pub problem: String,
}

impl TableError {
    /// The same error with its place in a file of this text: the last line that sets what the
    /// problem names first.
    fn in_file(self, path: &Path, text: &str) -> Self {
        let mut names = self.problem.split(|c: char| !c.is_alphanumeric() && c != '_');
        let line = names.find_map(|name| {
            let sets = |line: &str| line.split_once('=').is_some_and(|(key, _)| key.trim() == name);
            text.lines().zip(1..).filter(|(line, _)| sets(line)).last()
        });
        let line = line.map_or_else(String::new, |(_, number)| format!(", line {number}"));
        Self { problem: format!("{}{line}: {}", path.display(), self.problem), ..self }
    }
}

/// Reads and validates a cluster file, including its tables and its key file.
///
/// # Errors
/// Returns a [`ClusterFileError`] that names the file and the invalid setting.
pub fn read_cluster_file(path: &Path) -> Result<ClusterConfig, ClusterFileError> {
    let file = path.display().to_string();
    let text = text::read(path)
        .map_err(|source| ClusterFileError::Unreadable { file: file.clone(), source })?;
    let mut cluster = ClusterConfig::from_toml_with(&text, &look_up_member)
        .map_err(|source| ClusterFileError::Config { file, source })?;
    if let Some(key_file) = &cluster.key_file {
        cluster.keys = Some(read_key_file(&key_path(path, key_file))?);
    }
    check(&cluster).map_err(|error| error.in_file(path, &text))?;
    Ok(cluster)
}

/// The tables of a cluster file as one node uses them.
pub(crate) struct NodeTables {
    pub(crate) transport: TransportConfig,
    /// The emulated network with its seed.
    pub(crate) netem: Option<(NetemConfig, u64)>,
    pub(crate) topology: Topology,
    pub(crate) allows_netem_control: bool,
    pub(crate) reserve_bytes: u64,
    pub(crate) has_direct_writes: bool,
    pub(crate) log: LogOptions,
    pub(crate) slow_syncs: SlowSyncs,
    pub(crate) sync_thread: SyncThread,
}

impl NodeTables {
    /// Parses all tables for `node`, which listens at `address` on this machine.
    pub(crate) fn parse(
        cluster: &ClusterConfig,
        node: NodeId,
        address: SocketAddr,
    ) -> Result<Self, TableError> {
        Ok(Self {
            transport: transport_config(cluster)?,
            netem: netem_config(cluster)?,
            topology: topology(cluster)?,
            allows_netem_control: is_netem_control_allowed(cluster)?,
            reserve_bytes: reserve_bytes(cluster)?,
            has_direct_writes: has_direct_writes(cluster)?,
            log: log_options(cluster, node)?,
            slow_syncs: slow_syncs(cluster)?,
            sync_thread: sync_thread(cluster, address)?,
        })
    }
}

/// Validates the tables of a cluster configuration.
///
/// # Errors
/// Returns [`TableError`] for the first invalid table.
pub fn check(cluster: &ClusterConfig) -> Result<(), TableError> {
    let first = &cluster.members[0];
    NodeTables::parse(cluster, first.id, first.address)?;
    if let Err(error) = cluster.backend.parse::<NamedBackend>() {
        return Err(TableError { table: "cluster", problem: format!("backend: {error}") });
    }
    Ok(())
}

/// Checks that a node of the cluster can run on this processor. Clients code nothing, so
/// [`check`] does not ask this.
///
/// # Errors
/// [`TableError`] that names the backend and the remedy.
pub fn check_processor(cluster: &ClusterConfig) -> Result<(), TableError> {
    let checked = cluster.backend.parse().map_or(Ok(()), NamedBackend::check_processor);
    checked.map_err(|error| TableError { table: "cluster", problem: format!("backend: {error}") })
}

/// The `[storage]` table and the durability of a cluster file, for one node's log.
///
/// # Errors
/// [`TableError`] for an unknown key, an impossible size or an unknown durability.
pub fn log_options(cluster: &ClusterConfig, node: NodeId) -> Result<LogOptions, TableError> {
    let others = ["reserve_bytes", SLOW_SYNCS, SyncThread::KEY, DIRECT_WRITES];
    let mut options: LogOptions = parse(cluster, "storage", &others)?;
    options.cluster = cluster.cluster;
    options.node = node;
    options.durability = cluster
        .durability
        .parse::<Durability>()
        .map_err(|problem| TableError { table: "storage", problem })?;
    // A record of full copies is at most one and a half times as long as the value, plus its key
    // and metadata.
    let limits = &cluster.limits;
    let longest = limits.value_bytes + limits.value_bytes / 2 + limits.key_bytes + 4096;
    let is_short = (options.record_bytes_max as usize) < longest;
    let too_short = is_short.then(|| {
        format!(
            "storage.record_bytes_max {} must be {longest} at least, as limits.value_bytes is {}",
            options.record_bytes_max, limits.value_bytes
        )
    });
    match options.problem().or(too_short) {
        Some(problem) => Err(TableError { table: "storage", problem }),
        None => Ok(options),
    }
}

/// The syncs that the node at `address` on this machine hands to its disk's thread.
pub(crate) fn sync_thread(
    cluster: &ClusterConfig,
    address: SocketAddr,
) -> Result<SyncThread, TableError> {
    let setting =
        SyncThread::of(cluster).map_err(|problem| TableError { table: "storage", problem })?;
    let is_here = |other: &SocketAddr| other.ip() == address.ip() || other.ip().is_loopback();
    let others = cluster.members.iter().map(|member| member.address);
    let others = others.filter(|other| *other != address && is_here(other)).count();
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    Ok(setting.fitted(cluster, others + 1, cores))
}

/// Returns the settings for emulated slow disks, which add no delay if `slow_syncs` is not set.
///
/// # Errors
/// Returns [`TableError`] for an unknown key or an invalid value.
pub fn slow_syncs(cluster: &ClusterConfig) -> Result<SlowSyncs, TableError> {
    let storage = cluster.tables.get("storage");
    let Some(table) = storage.and_then(|storage| storage.get(SLOW_SYNCS)) else {
        return Ok(SlowSyncs::default());
    };
    let problem = |problem: String| TableError {
        table: "storage",
        problem: format!("{SLOW_SYNCS}: {problem}"),
    };
    let slow: SlowSyncs = table.clone().try_into().map_err(|error| problem(format!("{error}")))?;
    match slow.problem() {
        Some(wrong) => Err(problem(wrong)),
        None => Ok(slow),
    }
}

/// An emulated network between the nodes of a cluster on one machine. Datagrams to clients share
/// the node's bandwidth, but are neither lost nor delayed.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct EmulatedNetwork {
    /// The packet loss per link and direction, in percent.
    pub loss_percent: f64,
    /// The one-way delay, in milliseconds.
    pub delay_ms: f64,
    /// The outgoing bandwidth of each node, in Mbit/s; 0 means unlimited.
    pub rate_mbit: f64,
    /// The maximum datagram size, in bytes; 0 keeps the transport's default.
    pub datagram_bytes: u32,
    /// The random seed for packet loss.
    pub seed: u64,
}

impl EmulatedNetwork {
    /// Sets the `[netem]` and `[transport]` tables of `cluster`.
    pub fn write_to(&self, cluster: &mut ClusterConfig) {
        if self.datagram_bytes > 0 {
            let transport = cluster
                .tables
                .entry("transport")
                .or_insert_with(|| toml::Value::Table(toml::Table::new()));
            if let Some(table) = transport.as_table_mut() {
                table.insert("datagram_bytes".to_owned(), i64::from(self.datagram_bytes).into());
            }
        }
        let link = LinkConfig {
            loss: self.loss_percent / 100.0,
            delay_ms: self.delay_ms,
            ..LinkConfig::default()
        };
        set_netem(cluster, &even_network(&cluster.members, &link, self.rate_mbit), self.seed);
    }
}

/// The network in which `link` leads to every member, and each sends at most `rate_mbit`.
pub fn even_network(members: &[Member], link: &LinkConfig, rate_mbit: f64) -> NetemConfig {
    if link.is_clear() && rate_mbit == 0.0 {
        return NetemConfig::default();
    }
    let to_member =
        |member: &Member| LinkOverride { from: None, to: Some(member.address), link: link.clone() };
    NetemConfig {
        links: members.iter().map(to_member).collect(),
        card: CardConfig { rate_mbit, ..CardConfig::default() },
        ..NetemConfig::default()
    }
}

/// Sets the `[netem]` table of `cluster`, unless `network` emulates nothing.
pub fn set_netem(cluster: &mut ClusterConfig, network: &NetemConfig, seed: u64) {
    if *network == NetemConfig::default() {
        return;
    }
    let mut table =
        toml::Table::try_from(network).expect("every field of an emulated network is plain TOML");
    // TOML's integers are signed, so 63 bits are left for the seed.
    table.insert("seed".to_owned(), (seed >> 1).cast_signed().into());
    cluster.tables.insert("netem".to_owned(), toml::Value::Table(table));
}

/// Returns the transport settings for all nodes and clients of `cluster`.
///
/// # Errors
/// Returns [`TableError`] for an unknown key or an invalid value.
pub fn transport_config(cluster: &ClusterConfig) -> Result<TransportConfig, TableError> {
    let mut config: TransportConfig = parse(cluster, "transport", &[InFlightLimit::KEY])?;
    config.cluster_id = cluster.cluster;
    let is_given = |table: &toml::Table| table.contains_key("datagram_bytes");
    let is_given =
        cluster.tables.get("transport").and_then(toml::Value::as_table).is_some_and(is_given);
    // Datagrams that are too large for a path are lost each time. Loopback takes all sizes.
    let is_loopback = cluster.members.iter().all(|member| member.address.ip().is_loopback());
    if !is_given && (!is_loopback || topology(cluster)?.model != LinkModel::Egress) {
        let is_v6 = cluster.members.iter().any(|member| member.address.is_ipv6());
        let ethernet = TransportConfig::for_ethernet().datagram_bytes;
        config.datagram_bytes = ethernet - if is_v6 { IPV6_MORE_BYTES } else { 0 };
    }
    let problem = |problem: String| TableError { table: "transport", problem };
    config.validate().map_err(|error| problem(error.to_string()))?;
    InFlightLimit::bound_of(cluster).map_err(problem)?;
    // A value travels whole between client and leader, with its key and header. Messages between
    // nodes are no longer than that, or than a page.
    let limits = &cluster.limits;
    let needed = limits.longest_message();
    if config.max_message_bytes < needed {
        return Err(problem(format!(
            "max_message_bytes = {} is too small for limits.value_bytes = {} and \
             limits.page_bytes = {}: give at least {needed}, or lower these",
            config.max_message_bytes, limits.value_bytes, limits.page_bytes
        )));
    }
    Ok(config)
}

/// Returns the configuration and seed of the emulated network, or `None` if there is no `[netem]`
/// table.
///
/// # Errors
/// Returns [`TableError`] for an unknown key or an invalid value.
pub fn netem_config(cluster: &ClusterConfig) -> Result<Option<(NetemConfig, u64)>, TableError> {
    let Some(table) = cluster.tables.get("netem").and_then(toml::Value::as_table) else {
        return Ok(None);
    };
    let others = [&["seed", ALLOW_CONTROL][..], &Topology::KEYS].concat();
    let config: NetemConfig = parse(cluster, "netem", &others)?;
    let problem = |problem: String| TableError { table: "netem", problem };
    config.validate().map_err(|error| problem(error.to_string()))?;
    let seed = natural(table, "netem", "seed", 1)?;
    Ok(Some((config, seed)))
}

/// The model of the emulated links, and the links of clients.
pub(crate) fn topology(cluster: &ClusterConfig) -> Result<Topology, TableError> {
    Topology::of(cluster).map_err(|problem| TableError { table: "netem", problem })
}

/// Returns whether clients may change the emulated network at run time.
///
/// # Errors
/// Returns [`TableError`] if `allow_control` is not a boolean.
pub fn is_netem_control_allowed(cluster: &ClusterConfig) -> Result<bool, TableError> {
    Ok(flag(cluster, "netem", ALLOW_CONTROL)?.unwrap_or(false))
}

/// True if large writes of the log may bypass the system's cache.
fn has_direct_writes(cluster: &ClusterConfig) -> Result<bool, TableError> {
    Ok(flag(cluster, "storage", DIRECT_WRITES)?.unwrap_or(true))
}

fn flag(
    cluster: &ClusterConfig,
    table: &'static str,
    key: &str,
) -> Result<Option<bool>, TableError> {
    let Some(value) = cluster.tables.get(table).and_then(|table| table.get(key)) else {
        return Ok(None);
    };
    let problem = format!("{key} = {value} must be true or false");
    value.as_bool().map(Some).ok_or(TableError { table, problem })
}

/// Allows clients to change the emulated network at run time.
pub fn allow_netem_control(cluster: &mut ClusterConfig) {
    let netem = cluster.tables.entry("netem");
    let netem = netem.or_insert_with(|| toml::Value::Table(toml::Table::new()));
    if let Some(table) = netem.as_table_mut() {
        table.insert(ALLOW_CONTROL.to_owned(), true.into());
    }
}

/// Returns the free disk space, in bytes, below which a node rejects puts.
///
/// # Errors
/// Returns [`TableError`] if `reserve_bytes` is not a non-negative integer.
pub fn reserve_bytes(cluster: &ClusterConfig) -> Result<u64, TableError> {
    let Some(table) = cluster.tables.get("storage").and_then(toml::Value::as_table) else {
        return Ok(DEFAULT_RESERVE_BYTES);
    };
    natural(table, "storage", "reserve_bytes", DEFAULT_RESERVE_BYTES)
}

/// Parses table `name` without the keys `not_its_own`, which belong to other layers. A missing
/// table gives the defaults.
pub(super) fn parse<T: DeserializeOwned>(
    cluster: &ClusterConfig,
    name: &'static str,
    not_its_own: &[&str],
) -> Result<T, TableError> {
    let mut table =
        cluster.tables.get(name).and_then(|table| table.as_table().cloned()).unwrap_or_default();
    for key in not_its_own {
        table.remove(*key);
    }
    toml::Value::Table(table).try_into().map_err(|error| {
        let mut problem = error.to_string().trim_end().replace('\n', " ");
        // Otherwise the error is about a setting within a table of this table.
        if problem == error.message() {
            for key in not_its_own {
                let known = format!("expected one of `{key}`, ");
                problem = problem.replace("expected one of ", &known);
            }
        }
        TableError { table: name, problem }
    })
}

fn natural(
    table: &toml::Table,
    name: &'static str,
    key: &str,
    default: u64,
) -> Result<u64, TableError> {
    let Some(value) = table.get(key) else { return Ok(default) };
    value.as_integer().and_then(|number| u64::try_from(number).ok()).ok_or_else(|| TableError {
        table: name,
        problem: format!("{key} = {value} must be a non-negative integer"),
    })
}

const ALLOW_CONTROL: &str = "allow_control";
/// The key in the `[storage]` table that allows large writes to bypass the page cache.
pub const DIRECT_WRITES: &str = "direct_writes";
/// The header of IPv6 is longer than that of IPv4 by these bytes.
const IPV6_MORE_BYTES: usize = 20;
/// Room for deletes and elections: two segments of the default length, and a margin.
const DEFAULT_RESERVE_BYTES: u64 = 192 << 20;

#[cfg(test)]
mod tests {
    use super::*;

    fn cluster(extra: &str) -> ClusterConfig {
        let text = format!(
            "cluster = 7\npolicy = 'replicate'\ncode = '1+0'\n[[node]]\nid = 0\n\
             address = '127.0.0.1:7000'\n{extra}"
        );
        ClusterConfig::from_toml(&text).unwrap()
    }

    #[test]
    fn tables_reach_their_layers() {
        let plain = cluster("");
        assert_eq!(transport_config(&plain).unwrap().cluster_id, 7);
        assert!(netem_config(&plain).unwrap().is_none());
        assert_eq!(reserve_bytes(&plain).unwrap(), DEFAULT_RESERVE_BYTES);
        assert!(!is_netem_control_allowed(&plain).unwrap());
        let mut controlled = plain.clone();
        allow_netem_control(&mut controlled);
        check(&controlled).unwrap();
        assert!(is_netem_control_allowed(&controlled).unwrap());
        assert!(netem_config(&controlled).unwrap().is_some());
        assert_eq!(transport_config(&plain).unwrap().datagram_bytes, 8160);
        let mut ethernet = plain.clone();
        ethernet.members[0].address = "10.0.0.1:7000".parse().unwrap();
        assert_eq!(transport_config(&ethernet).unwrap().datagram_bytes, 1472);
        ethernet.members[0].address = "[fd00::1]:7000".parse().unwrap();
        assert_eq!(transport_config(&ethernet).unwrap().datagram_bytes, 1452);
        let full = cluster(
            "[transport]\ndatagram_bytes = 1472\n[netem]\nseed = 5\nlink = { loss = 0.1 }\n\
             [storage]\nreserve_bytes = 9",
        );
        assert_eq!(transport_config(&full).unwrap().datagram_bytes, 1472);
        let (netem, seed) = netem_config(&full).unwrap().unwrap();
        assert_eq!((netem.link.loss, seed), (0.1, 5));
        assert_eq!(reserve_bytes(&full).unwrap(), 9);
    }

    #[test]
    fn direct_writes_are_allowed_unless_the_file_says_otherwise() {
        let set = |value: &str| cluster(&format!("[storage]\ndirect_writes = {value}"));
        check(&set("false")).unwrap();
        let allowed = [cluster(""), set("false")].map(|config| has_direct_writes(&config).unwrap());
        assert_eq!(allowed, [true, false]);
        let error = check(&set("0")).unwrap_err().to_string();
        assert!(error.contains("direct_writes = 0 must be true or false"), "{error}");
    }

    #[test]
    fn an_emulated_network_survives_the_cluster_file() {
        let mut config = cluster("");
        let network = EmulatedNetwork {
            loss_percent: 5.0,
            delay_ms: 2.5,
            rate_mbit: 200.0,
            datagram_bytes: 1400,
            seed: u64::MAX,
        };
        network.write_to(&mut config);
        let config = ClusterConfig::from_toml(&config.to_toml()).unwrap();
        check(&config).unwrap();
        let (netem, _) = netem_config(&config).unwrap().unwrap();
        let (node, client) = (config.members[0].address, "127.0.0.1:9".parse().unwrap());
        assert_eq!(netem.link_between(client, node).loss, 0.05);
        assert!(netem.link_between(node, client).is_clear());
        assert_eq!(netem.card_of(node).rate_mbit, 200.0);
        assert_eq!(transport_config(&config).unwrap().datagram_bytes, 1400);
    }

    #[test]
    fn an_error_in_a_table_names_file_and_line_and_every_valid_key() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let good = cluster("[storage]\nreserve_bytes = 9").to_toml();
        let text = good.replace("reserve_bytes", "reserve");
        std::fs::write(file.path(), &text).unwrap();
        let error = read_cluster_file(file.path()).unwrap_err().to_string();
        let line = 1 + text.lines().position(|line| line == "reserve = 9").unwrap();
        let place = format!("{}, line {line}: unknown field", file.path().display());
        assert!(error.contains(&place) && error.contains("`reserve_bytes`"), "{error}");
    }

    #[test]
    fn wrong_tables_are_named() {
        let text = |error: TableError| error.to_string();
        let wrong = cluster("[transport]\ndatagram_bites = 1472");
        assert!(text(transport_config(&wrong).unwrap_err()).contains("datagram_bites"));
        let wrong = cluster("[transport]\nmax_message_bytes = 1000000");
        assert!(text(transport_config(&wrong).unwrap_err()).contains("limits.value_bytes"));
        let wrong = cluster("[limits]\npage_bytes = 33554432");
        assert!(
            text(transport_config(&wrong).unwrap_err()).contains("limits.page_bytes = 33554432")
        );
        let wrong = cluster("[netem]\nlink = { loss = 2.0 }");
        assert!(text(netem_config(&wrong).unwrap_err()).contains("[netem]"));
        let wrong = cluster("[netem]\nallow_control = 1");
        assert!(text(check(&wrong).unwrap_err()).contains("true or false"));
        let wrong = cluster("[storage]\nreserve_bytes = -1");
        assert!(text(reserve_bytes(&wrong).unwrap_err()).contains("reserve_bytes"));
        let wrong = cluster("[storage]\nslow_syncs = { tail_ms = -1 }");
        assert!(text(check(&wrong).unwrap_err()).contains("slow_syncs: tail_ms -1"));
        let wrong = cluster("[storage]\nrecord_bytes_max = 1048576");
        assert!(text(check(&wrong).unwrap_err()).contains("limits.value_bytes"));
    }
}
