//! The table of parameters. A row has a parameter's meaning, name, type and default, the trials that
//! obey it, and whatever else sets it apart; see [`Parameter`].
//!
//! The end of a name gives the unit. A default never changes, because ids and stored results leave
//! defaults out. Its words for readers are in the catalogue.

use super::{Parameter, of, scope};
use crate::model::trial::faults::FaultStep;
use crate::model::trial::peak::PeakPlan;
use crate::model::trial::{
    BaselineBy, ClientSide, CommandLine, DISTKV, Front, PlacementKind, Shaper, TransportKind,
    TrialKind, TrialTarget,
};
use distkv_bench::{CLIENTS_MAX, TraceFacts, VALUE_BYTES_MAX, Workload};
use distkv_core::coding::NamedBackend;
use distkv_core::config::{Limits, SyncThread};
use distkv_core::netem::{DEFAULT_CARD_QUEUE_BYTES, LinkModel};
use distkv_core::types::{ReadFrom, ReadMode, WriteTo};
use distkv_sim::timed::Costs;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::sync::LazyLock;

fn push_changed<T: PartialEq + Serialize>(
    changed: &mut Vec<(&'static str, Value)>,
    name: &'static str,
    value: &T,
    default: &T,
) {
    if value != default {
        changed.push((name, serde_json::json!(value)));
    }
}

macro_rules! parameters {
    ($($(#[$doc:meta])+ $name:ident: $type:ty = $default:expr, $row:expr;)+) => {
        /// All parameters of a trial. The keys of experiment files are the names of these fields.
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        #[serde(deny_unknown_fields, default)]
        #[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "TrialConfig"))]
        pub struct Parameters {
            $($(#[$doc])+ pub $name: $type,)+
            /// The cost model of a simulated trial; absent in a real trial.
            #[serde(skip_serializing_if = "Option::is_none")]
            pub costs: Option<Costs>,
            /// The contents of the user's file that `workload` names.
            #[serde(skip_serializing_if = "Option::is_none")]
            #[cfg_attr(test, schemars(with = "Option<serde_json::Map<String, serde_json::Value>>"))]
            pub workload_file: Option<Workload>,
            /// The counts and the digest of the trace that `workload` names.
            #[serde(skip_serializing_if = "Option::is_none")]
            #[cfg_attr(test, schemars(with = "Option<serde_json::Map<String, serde_json::Value>>"))]
            pub trace: Option<TraceFacts>,
            /// It is set only on the way from the runner to a launcher.
            #[serde(skip_serializing_if = "Option::is_none")]
            #[cfg_attr(test, schemars(skip))]
            pub peak_plan: Option<PeakPlan>,
        }

        impl Default for Parameters {
            fn default() -> Self {
                Self {
                    $($name: $default,)+
                    costs: None,
                    workload_file: None,
                    trace: None,
                    peak_plan: None,
                }
            }
        }

        impl Parameters {
            /// The fields that differ from their defaults, in the order of the table. A trial has
            /// few of these, so keys and checks that begin here need not convert all the others.
            pub(crate) fn changed_fields(&self) -> Vec<(&'static str, Value)> {
                static DEFAULT: LazyLock<Parameters> = LazyLock::new(Parameters::default);
                let default = &*DEFAULT;
                let mut changed = Vec::new();
                $(push_changed(&mut changed, stringify!($name), &self.$name, &default.$name);)+
                push_changed(&mut changed, "costs", &self.costs, &None);
                push_changed(&mut changed, "workload_file", &self.workload_file, &None);
                push_changed(&mut changed, "trace", &self.trace, &None);
                push_changed(&mut changed, "peak_plan", &self.peak_plan, &None);
                changed
            }
        }

        pub(crate) static PARAMETERS: &[Parameter] =
            &[$(Parameter { name: stringify!($name), ..$row }),+];
    };
}

parameters! {
    /// The kind of trial: `cluster` (a store under load), `codec` (erasure coding alone),
    /// `failover` (leader failures), `capacity` (the highest load within a latency objective),
    /// `rejoin` (repair of a restarted follower) or `replace` (repair after a node is replaced).
    kind: TrialKind = TrialKind::Cluster, of(scope::ALL).unsaid();
    /// The number of nodes in the cluster.
    nodes: u8 = 5, of(scope::SIZED).text("N={}");
    /// The erasure code, written `K+M` for K data shards and M parity shards. Replication is
    /// `1+(nodes-1)`.
    code: String = "3+2".to_owned(), of(scope::CODED).compared();
    /// The policy that decides how values are encoded and distributed, such as `replicate`, `craft`
    /// or `hybrid`.
    policy: String = "craft".to_owned(), of(scope::POLICIES).compared().withheld();
    /// The erasure coding library, such as `rusty-erasure` or `reed-solomon-simd`.
    backend: String = NamedBackend::default().to_string(), of(scope::REAL_CODING).compared();
    /// The durability of an acknowledged write: `sync` (synced to disk), `os` (written without a
    /// sync) or `memory` (not written to disk).
    durability: String = "sync".to_owned(), of(scope::STORES).unsaid();
    /// The size of a value, in bytes. In a `codec` trial, the size of one shard.
    value_bytes: u64 = 4096, of(scope::RAW).least(1).most(VALUE_BYTES_MAX);
    /// The number of records that are loaded before the run.
    records: u64 = 100, of(scope::RECORDS).count().most(1_000_000_000).text("{} records");
    /// The number of concurrent clients. In a closed loop, each has one operation in flight.
    clients: u32 = 8, of(scope::LOAD).count().most(CLIENTS_MAX).text("{} clients");
    /// The upper limit of a search for the client count. If it exceeds `clients`, the trial doubles
    /// the count from `clients` up to this limit, and uses the smallest count that reaches 90 % of
    /// the highest throughput.
    clients_max: u32 = 0, of(scope::LOAD).most(CLIENTS_MAX);
    /// Whether to measure peak throughput. The point then gets a load curve, and each trial
    /// measures `peak_ops_per_s` at the best client count of that curve. All other metrics come
    /// from the run with `clients` clients.
    peak: bool = false, of(scope::PEAKS).unsaid().column_group(32);
    /// The fraction of operations that are reads. The others write whole records.
    read_share: f64 = 0.0, of(scope::MIXED).least(0).most(1);
    /// The consistency of reads: `linearizable`, `lease` or `eventual`.
    read_mode: ReadMode = ReadMode::Linearizable, of(scope::READ_MODES).compared();
    /// The read route: `leader` (only the leader serves linearizable reads), `any` (every node
    /// does) or `shards` (direct reads). With `shards`, every node serves reads, and in every read
    /// mode the client itself fetches the shards of erasure-coded values of 4 KiB or more.
    read_from: ReadFrom = ReadFrom::Leader,
        of(scope::READ_MODES).compared().text("reads at {}").except("shards", "direct reads")
            .column_group(13);
    /// The write route for values of 4 KiB or more: `leader` (leader writes) or `any` (any-node
    /// writes).
    write_to: WriteTo = WriteTo::Leader,
        of(scope::LOADED_NODES).compared().text("writes at {}").column_group(24);
    /// The key distribution when no `workload` is set: `uniform`, `zipfian` (as in YCSB) or
    /// `zipfian-true` (exact Zipfian). A YCSB workload uses the distribution in its file.
    distribution: String = "uniform".to_owned(), of(scope::DRAWN_KEYS);
    /// The workload: a letter from `a` to `f` for a YCSB core workload, the name of a built-in
    /// workload, or the path of a YCSB file or a trace. If it is empty, clients write and read
    /// plain values of `value_bytes`.
    workload: String = String::new(), of(scope::ALL);
    /// Whether the records of a YCSB workload are resized to `value_bytes`. They get fewer fields
    /// if that size is not a multiple of the field count.
    resize_records: bool = false, of(scope::FIELDS).unsaid().column_group(36);
    /// The number of operations to replay from the start of a trace; 0 selects a length that suits
    /// a short trial.
    trace_operations: u64 = 0, of(scope::TRACES).count().most(10_000_000).column_group(14);
    /// The replay speed of a trace, as a multiple of its recorded speed; 0 means as fast as
    /// possible.
    trace_speed: f64 = 0.0,
        of(scope::TRACES).least(0).most(1_000_000).text("{} x").zero("fastest").column_group(15);
    /// The size of the data set for a steady-state measurement, in bytes. The trial loads this much
    /// data and overwrites it until throughput and write amplification have stabilised. With 0, it
    /// measures a fresh store.
    stored_bytes: u64 = 0, of(scope::TIMED_LOAD).most(1 << 50).column_group(16);
    /// Whether the nodes' files are kept out of the operating system's page cache.
    cold_reads: bool = false, of(scope::REAL_LOADED_NODES).column_group(17);
    /// The number of closed-loop clients that load the cluster during a failover or a repair.
    busy_clients: u32 = 0, of(scope::KILLS).most(1024).text("{} clients").column_group(18);
    /// The offered load of an open loop with Poisson arrivals, in operations per second; 0 means a
    /// closed loop. In a `capacity` trial, the load at which the search starts.
    offered_ops_per_s: f64 = 0.0,
        of(scope::LOAD).least(0).most(100_000_000).unit("unit-operations-per-second")
            .text("{} op/s");
    /// The objective for the 99th-percentile latency in a `capacity` trial, in milliseconds.
    /// Latency is measured from an operation's scheduled start.
    p99_objective_ms: f64 = 100.0, of(scope::CAPACITY).unit("unit-milliseconds");
    /// The number of leaders killed in a `failover` trial, or of followers killed in a `rejoin` or
    /// `replace` trial.
    kills: u32 = 3, of(scope::KILLS).most(10_000);
    /// The number of followers that are killed between the load phase and the run. Every repetition
    /// kills the nodes whose ids follow the leader's.
    failed_nodes: u8 = 0, of(scope::LOADED_NODES).text("{} failed");
    /// Whether the `failed_nodes` recover before the run. Every record is overwritten while they
    /// are down; they then restart and catch up.
    failed_nodes_return: bool = false, of(scope::FAILED_NODES).withheld();
    /// The size of each node's cache of recent values, in bytes.
    cache_bytes: u64 = Limits::default().cache_bytes as u64, of(scope::NODES).own();
    /// Whether the leader also stores all data shards of the values that it proposes, so that it
    /// can read them locally.
    leader_copy: bool = false, of(scope::NODES).compared().flag("+ copy at the leader");
    /// The store to measure: `distkv`, `etcd`, `redis`, or one of the raw I/O baselines `bare`,
    /// `disk`, `bare-new` and `disk-new`. If `command` is set, a name of your choice or `command`.
    store: String = DISTKV.to_owned(), of(scope::LOAD).compared();
    /// The command that runs a custom store: a shell command line, or an array of a program and its
    /// arguments.
    command: CommandLine = CommandLine::default(),
        of(scope::COMMAND).compared().verbatim().unsaid();
    /// A comma-separated list of the programs that `command` requires. The trial is skipped if one
    /// is missing. `PROGRAM=PACKAGE` also names the package that provides a program.
    needs: String = String::new(),
        of(scope::COMMAND).compared().verbatim().unsaid().column_group(31);
    /// The processes that clients connect to: the nodes (`direct`) or load balancers (`balancer`).
    front: Front = Front::Direct, of(scope::LOADED_NODES).compared().own().withheld();
    /// The number of load balancers. With `front = "balancer"`, there is at least one.
    balancers: u8 = 0, of(scope::BALANCERS).compared().own().withheld();
    /// The total number of client connections to the load balancers; 0 means one per client.
    connections: u32 = 0, of(scope::BALANCERS).compared().own().withheld().zero("0");
    /// The number of load generator threads. The clients are divided among them, and each thread
    /// has its own socket.
    generators: u32 = 1, of(scope::KEYS).compared();
    /// The length of one interval of the timeline, in milliseconds.
    interval_ms: u64 = 1000, of(scope::LOAD).least(1).unsaid();
    /// A free-form name that distinguishes otherwise identical trials.
    label: String = String::new(), of(scope::ALL).compared().verbatim().unsaid();
    /// The schedule of faults and other changes during the run, as a list of entries such as
    /// `{ at_ms = 2000, do = "kill leader" }`.
    faults: Vec<FaultStep> = Vec::new(), of(scope::LOADED_NODES).unsaid();
    /// The side of a network partition that clients can reach: `both`, `minority` or `majority`.
    client_side: ClientSide = ClientSide::Both, of(scope::RECORDS);
    /// The number of times that every record is overwritten, in order, in place of a timed run; 0
    /// means a timed run.
    overwrite_rounds: u32 = 0, of(scope::LOAD).most(1_000_000);
    /// The packet loss on every link between two nodes, in percent.
    loss_percent: f64 = 0.0, of(scope::NODES).least(0).most(100).unit("unit-percent").text("{} %");
    /// The mean number of consecutive packets lost in a burst; 1 means independent losses.
    loss_burst: f64 = 1.0,
        of(scope::LOSSY).least(1).most(1_000_000).unit("unit-packets").text("bursts of {}")
            .column_group(3);
    /// The packet loss in each direction between a client and a node, in percent.
    client_loss_percent: f64 = 0.0,
        of(scope::NODES).least(0).most(100).unit("unit-percent").text("{} %").column_group(4);
    /// The one-way delay added between a client and a node, in milliseconds.
    client_delay_ms: f64 = 0.0,
        of(scope::NODES).least(0).unit("unit-milliseconds").text("{} ms").column_group(5);
    /// The one-way delay added to every link between two nodes, in milliseconds.
    delay_ms: f64 = 0.0, of(scope::NODES).least(0).unit("unit-milliseconds").text("{} ms");
    /// The maximum deviation of a packet's delay from `delay_ms`, in milliseconds. Delays are
    /// uniformly distributed but never negative, and packets may be reordered.
    jitter_ms: f64 = 0.0,
        of(scope::NODES).least(0).unit("unit-milliseconds").text("{} ms").column_group(2);
    /// The bandwidth limit, in Mbit/s; 0 means unlimited. `links` selects what it applies to.
    rate_mbit: f64 = 0.0,
        of(scope::LINKED).least(0).unit("unit-megabits-per-second").text("{} Mbit/s")
            .zero("no limit");
    /// The traffic that `rate_mbit` limits: each direction of each node (`duplex`), all traffic
    /// together (`shared`), or the payload that each node sends (`egress`). Experiments use
    /// `duplex` unless they set this parameter; `egress` is the default only in stored results.
    links: LinkModel = LinkModel::Egress, of(scope::LIMITED).unsaid().column_group(6);
    /// The queue size of a bandwidth-limited link, in bytes. Packets that do not fit are dropped.
    queue_bytes: u64 = DEFAULT_CARD_QUEUE_BYTES,
        of(scope::LIMITED).least(1600).most(1 << 27).column_group(7);
    /// The mechanism that enforces the bandwidth limit: the emulated network (`emulator`) or kernel
    /// links (`kernel`), which need root or user namespaces.
    shaper: Shaper = Shaper::Emulator, of(scope::LIMITED).compared().column_group(8);
    /// The fraction of `rate_mbit` that each node has in both directions, listed by node id. If the
    /// list is empty, every node has the full bandwidth.
    node_rate_shares: Vec<f64> = Vec::new(), of(scope::NODES);
    /// The additional one-way delay between each node and all others, in milliseconds, listed by
    /// node id. An empty list adds no delay.
    node_delays_ms: Vec<f64> = Vec::new(), of(scope::NODES).unit("unit-milliseconds");
    /// A comma-separated list of sites, to which the nodes are assigned round-robin. If it is
    /// empty, no sites are emulated.
    sites: String = String::new(), of(scope::NODES).column_group(25);
    /// The site of the initial leader. If it is empty, the first of `sites` is used.
    leader_site: String = String::new(), of(scope::LOADED_SITES).withheld().column_group(26);
    /// The site of all clients, which need not have a node. If it is empty, the first of `sites` is
    /// used.
    client_site: String = String::new(), of(scope::SITES).withheld().column_group(27);
    /// The round-trip times between the sites: the path of a file, or milliseconds in the form
    /// `a/b=20 a/c=35 b/c=30`. If it is empty, the times of the built-in regions are used.
    round_trips: String = String::new(), of(scope::SITES).withheld().verbatim().column_group(28);
    /// The maximum congestion window per peer, in bytes (the setting `transport.max_window_bytes`);
    /// 0 means the store's default.
    max_window_bytes: u64 = 0,
        of(scope::NODES).most(1 << 30).own().zero("default").column_group(29);
    /// The upper bound on the bytes of values that a node keeps in flight on high-latency paths
    /// (the setting `transport.max_in_flight_bytes`); 0 means the store's default.
    max_in_flight_bytes: u64 = 0,
        of(scope::NODES).most(1 << 30).own().zero("default").column_group(30);
    /// The emulated delay added to every disk sync of each node, in milliseconds, listed by node
    /// id. An empty list adds no delay.
    node_disk_delays_ms: Vec<f64> = Vec::new(), of(scope::NODES).unit("unit-milliseconds");
    /// The percentage of disk syncs, on all nodes, that get the emulated delay `disk_tail_ms`.
    disk_tail_percent: f64 = 0.0, of(scope::NODES).unit("unit-percent");
    /// The delay added to the disk syncs that `disk_tail_percent` selects, in milliseconds.
    disk_tail_ms: f64 = 0.0, of(scope::NODES).unit("unit-milliseconds");
    /// The maximum datagram size, in bytes. Experiments with a bandwidth limit, packet loss or
    /// delay use 1472, as on Ethernet, unless they set this parameter.
    datagram_bytes: u32 = 8160, of(scope::LINKED);
    /// The protection of datagrams: `plain` (unencrypted) or `sealed` (encrypted).
    transport: TransportKind = TransportKind::Plain, of(scope::REAL_NODES).compared().own();
    /// The maximum size of a log segment, in bytes.
    segment_bytes: u32 = 64 << 20, of(scope::SEGMENTS).own();
    /// The setting `limits.garbage_bytes`, which determines how many bytes of superseded values
    /// trigger an index snapshot; 0 means the store's default.
    garbage_bytes: u64 = 0, of(scope::NODES).own();
    /// The rule for which disk syncs a node runs on a separate thread: `auto`, `own-cores`,
    /// `shared-cores`, `always` or `never`.
    sync_thread: SyncThread = SyncThread::Auto, of(scope::NODES).compared().own();
    /// Whether nodes may use direct I/O for writes. If it is false, all writes go through the page
    /// cache.
    direct_writes: bool = true, of(scope::REAL_NODES).compared().own();
    /// The niceness of the store's processes. A higher value helps a load generator on the same
    /// machine to keep its schedule.
    nice: u8 = 0, of(scope::REAL_STORES).most(19).unsaid();
    /// The warm-up time before the measurement, in milliseconds.
    warmup_ms: u64 = 300, of(scope::TIMED_LOAD).most(WEEK_MS).seconds().unsaid();
    /// The duration of the measurement, in milliseconds.
    duration_ms: u64 = 1500, of(scope::TIMED).most(WEEK_MS).seconds();
    /// The random seed of the workload and of the emulated network. A run derives it from `--seed`.
    seed: u64 = 0, of(scope::SEEDED).unsaid();
    /// The execution environment: real processes (`processes`) or simulation (`sim`).
    target: TrialTarget = TrialTarget::Processes, of(scope::ALL).unsaid();
    /// The placement of the nodes in a simulated trial: all on one machine (`shared`), or each on
    /// its own (`apart`).
    placement: PlacementKind = PlacementKind::Shared, of(scope::SIMULATED).withheld();
    /// The ratio of log size to live data above which a node compacts its log (the setting
    /// `storage.space_multiple`).
    space_multiple: f64 = 1.4, of(scope::NODES).compared().column_group(1);
    /// Whether `overwrite_rounds` draws its keys from `distribution` instead of writing them in
    /// order.
    random_overwrites: bool = false, of(scope::OVERWRITES).column_group(1);
    /// The idle time at the end of the trial, in milliseconds, after which `allocated_at_rest` is
    /// measured.
    rest_ms: u64 = 0, of(scope::LOAD).most(WEEK_MS).column_group(1).unit("unit-milliseconds");
    /// The property by which a point is matched with its baseline: the same number of nodes
    /// (`nodes`), the same number of tolerated failures (`tolerance`), or the baseline's name alone
    /// (`name`).
    baseline_by: BaselineBy = BaselineBy::Nodes, of(scope::ALL).unsaid().column_group(1);
    /// Whether the nodes that complete a quorum get a large value before the others (the setting
    /// `transport.quorum_first`).
    quorum_first: bool = true, of(scope::NODES).compared().own().column_group(38);
}

const WEEK_MS: u64 = 7 * 86_400_000;
