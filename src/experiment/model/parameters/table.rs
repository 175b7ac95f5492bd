//! The table of parameters. A row has a parameter's meaning, name, type and default, the trials that
//! obey it, and whatever else sets it apart; see [`Parameter`].
//!
//! The end of a name gives the unit. A default never changes, because ids and stored results leave
//! defaults out.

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

macro_rules! parameters {
    ($($(#[$doc:meta])+ $name:ident: $type:ty = $default:expr, $row:expr;)+) => {
        /// All parameters of a trial. The keys of experiment files are the names of these fields.
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        #[serde(deny_unknown_fields, default)]
        #[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "TrialConfig"))]
        #[non_exhaustive]
        pub struct Parameters {
            $($(#[$doc])+ pub $name: $type,)+
            /// Costs of the modelled work in a simulated trial; none in a real one.
            #[serde(skip_serializing_if = "Option::is_none")]
            pub costs: Option<Costs>,
            /// The contents of the user's file that `workload` names.
            #[serde(skip_serializing_if = "Option::is_none")]
            #[cfg_attr(test, schemars(with = "Option<serde_json::Map<String, serde_json::Value>>"))]
            pub(crate) workload_file: Option<Workload>,
            /// The counts and the digest of the trace that `workload` names.
            #[serde(skip_serializing_if = "Option::is_none")]
            #[cfg_attr(test, schemars(with = "Option<serde_json::Map<String, serde_json::Value>>"))]
            pub(crate) trace: Option<TraceFacts>,
            /// It is set only on the way from the runner to a launcher.
            #[serde(skip_serializing_if = "Option::is_none")]
            #[cfg_attr(test, schemars(skip))]
            pub(crate) peak_plan: Option<PeakPlan>,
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

        pub(crate) static PARAMETERS: &[Parameter] =
            &[$(Parameter { name: stringify!($name), ..$row }),+];
    };
}

parameters! {
    /// What the trial measures: `cluster`, `codec`, `failover`, `capacity`, `rejoin` or `replace`.
    kind: TrialKind = TrialKind::Cluster, of(scope::ALL).unsaid();
    /// Number of nodes in the cluster.
    nodes: u8 = 5, of(scope::SIZED).axis("nodes").text("N={}").caption("{}").shown("{} nodes");
    /// Code as `K+M`; replication is `1+(nodes-1)`.
    code: String = "3+2".to_owned(), of(scope::CODED).compared().axis("code").caption("{}");
    /// The name of the policy, such as `replicate`, `craft` or `hybrid`.
    policy: String = "craft".to_owned(),
        of(scope::POLICIES).compared().withheld().axis("system").caption("{}");
    /// The name of the coding library, such as `rusty-erasure` or `reed-solomon-simd`.
    backend: String = NamedBackend::default().to_string(),
        of(scope::REAL_CODING).compared().axis("coding backend").caption("{}");
    /// The durability: `sync`, `os` or `memory`.
    durability: String = "sync".to_owned(),
        of(scope::STORES).unsaid()
            .names(&[("sync", "fsync"), ("os", "no fsync"), ("memory", "in memory")]);
    /// Bytes of a value, or of one shard when `kind` is `codec`.
    value_bytes: u64 = 4096,
        of(scope::RAW).least(1).most(VALUE_BYTES_MAX).axis("value size").caption("{} values");
    /// Records loaded before the run.
    records: u64 = 100,
        of(scope::RECORDS).count().most(1_000_000_000).text("{} records").caption("{}");
    /// Closed-loop clients.
    clients: u32 = 8, of(scope::LOAD).count().most(CLIENTS_MAX).text("{} clients").caption("{}");
    /// If above `clients`, the trial searches for the number of clients between the two: the
    /// smallest one that reaches nine tenths of the highest throughput.
    clients_max: u32 = 0,
        of(scope::LOAD).most(CLIENTS_MAX).axis("maximum clients").caption("up to {} clients");
    /// If true, the point gets a load curve, and each trial measures `peak_ops_per_s` at the best
    /// client count of that curve. All other numbers are those of the run with `clients`.
    peak: bool = false, of(scope::PEAKS).unsaid().column_group(32);
    /// Share of reads, 0 to 1; the rest are puts of whole records.
    read_share: f64 = 0.0,
        of(scope::MIXED).least(0).most(1).axis("read ratio")
            .caption("{percent} % reads").names(&[("0", "writes only"), ("1", "reads only")]);
    /// Consistency of reads: `linearizable`, `lease` or `eventual`.
    read_mode: ReadMode = ReadMode::Linearizable,
        of(scope::READ_MODES).compared().axis("read consistency").caption("{} reads");
    /// The nodes that answer linearizable reads: the `leader`, or `any`. With `shards`, any node does,
    /// and in every read mode the client fetches the shards of coded values of 4 KiB and more itself.
    read_from: ReadFrom = ReadFrom::Leader,
        of(scope::READ_MODES).compared().text("reads at {}").caption("{}")
            .except("shards", "direct reads").column_group(13).axis("read route")
            .names(&[("leader", "leader reads"), ("any", "any-node reads")]);
    /// The nodes that take puts of 4 KiB and more: the `leader`, or `any`.
    write_to: WriteTo = WriteTo::Leader,
        of(scope::LOADED_NODES).compared().text("writes at {}").caption("{}").column_group(24)
            .axis("write route").names(&[("leader", "leader writes"), ("any", "any-node writes")]);
    /// Distribution of the keys of raw loads: `uniform`, `zipfian` (YCSB's) or `zipfian-true`. A
    /// YCSB workload has the distribution of its file.
    distribution: String = "uniform".to_owned(),
        of(scope::DRAWN_KEYS).axis("key distribution").caption("{} keys")
            .names(&[("zipfian", "Zipfian"), ("zipfian-true", "exact Zipfian")]);
    /// A YCSB core workload by its letter, `a` to `f`, a built-in workload by its name, or the path of
    /// a YCSB file or a trace; empty for raw values of `value_bytes`.
    workload: String = String::new(), of(scope::ALL).axis("workload").caption("workload {}");
    /// If true, the records of a YCSB workload have `value_bytes`. They get fewer fields if that size
    /// is no multiple of their number.
    resize_records: bool = false, of(scope::FIELDS).unsaid().column_group(36);
    /// The operations that are used from the start of a trace; 0 means a part for a short trial.
    trace_operations: u64 = 0,
        of(scope::TRACES).count().most(10_000_000).column_group(14)
            .caption("the first {} operations of the trace");
    /// The factor by which a trace runs faster than its own times; 0 means as fast as possible.
    trace_speed: f64 = 0.0,
        of(scope::TRACES).least(0).most(1_000_000).axis("replay speed").text("{} x")
            .caption("replay at {} speed").zero("fastest", "replay at full speed").column_group(15)
            .shown("{}x");
    /// The data of a trial in a steady state. So much is loaded, and overwritten until throughput and
    /// the bytes written per byte have settled. With 0, the trial measures a fresh store.
    stored_bytes: u64 = 0,
        of(scope::TIMED_LOAD).most(1 << 50).axis("stored data")
            .caption("{} of data in steady state").column_group(16);
    /// If true, the files of the nodes are kept out of the system's page cache.
    cold_reads: bool = false,
        of(scope::REAL_LOADED_NODES).caption("{}").column_group(17).axis("page cache")
            .names(&[("true", "cold page cache"), ("false", "warm page cache")]);
    /// Closed-loop clients that load the cluster during a failover or a repair.
    busy_clients: u32 = 0,
        of(scope::KILLS).most(1024).text("{} clients").caption("{} during the fault")
            .column_group(18).axis("clients during the fault").names(&[("0", "idle cluster")]);
    /// Operations per second of an open loop with Poisson arrivals; 0 means a closed loop. In a
    /// trial of kind `capacity`, the load from which the search begins.
    offered_ops_per_s: f64 = 0.0,
        of(scope::LOAD).least(0).most(100_000_000).axis("offered load").unit("ops/s")
            .text("{} op/s").caption("{} offered").shown("{} ops/s");
    /// Latency from due time that 99 of 100 operations must not exceed in a trial of kind
    /// `capacity`, in milliseconds.
    p99_objective_ms: f64 = 100.0,
        of(scope::CAPACITY).axis("p99 latency objective").unit("ms")
            .caption("a p99 latency objective of {}").shown("{} ms");
    /// Leaders killed in a trial of kind `failover`, or followers in one of kind `rejoin` or
    /// `replace`.
    kills: u32 = 3,
        of(scope::KILLS).most(10_000).axis("failures per trial").caption("{} failures per trial");
    /// Followers killed between load and run: in every repeat those whose ids follow the leader's.
    failed_nodes: u8 = 0, of(scope::LOADED_NODES).text("{} failed").caption("{value} failed nodes");
    /// If true, every record is overwritten without the failed nodes, and these start again and get
    /// what they lack before the run.
    failed_nodes_return: bool = false,
        of(scope::FAILED_NODES).withheld().axis("failed nodes").caption("{}")
            .names(&[("true", "failed nodes recovered"), ("false", "failed nodes down")]);
    /// Size of a node's cache of recent values, in bytes.
    cache_bytes: u64 = Limits::default().cache_bytes as u64,
        of(scope::NODES).own().axis("cache size").caption("{} cache");
    /// If true, the leader also records the data shards of its proposals.
    leader_copy: bool = false,
        of(scope::NODES).compared().flag("+ copy at the leader").caption("{}")
            .names(&[("true", "full copy at the leader"), ("false", "no copy at the leader")]);
    /// The store: `distkv`, `etcd`, `redis`, or the floors `bare`, `disk`, `bare-new` and `disk-new`.
    /// With a `command`, it is any name of your own, or `command`.
    store: String = DISTKV.to_owned(), of(scope::LOAD).compared().caption("{}");
    /// The command that runs a store of your own: a line for the shell, or a program with arguments.
    command: CommandLine = CommandLine::default(),
        of(scope::COMMAND).compared().verbatim().unsaid();
    /// The programs without which the `command` is skipped, separated by commas. `PROGRAM=PACKAGE`
    /// names the package of one.
    needs: String = String::new(),
        of(scope::COMMAND).compared().verbatim().unsaid().column_group(31);
    /// Whether clients connect to the nodes (`direct`) or to load balancers (`balancer`).
    front: Front = Front::Direct,
        of(scope::LOADED_NODES).compared().own().withheld().axis("front end").caption("{}")
            .names(&[("direct", "no load balancer"), ("balancer", "load balancer")]);
    /// Number of load balancers; with the front `balancer` there is at least one.
    balancers: u8 = 0,
        of(scope::BALANCERS).compared().own().withheld().axis("load balancers")
            .caption("{} load balancers");
    /// Connections of all clients to the balancers; 0 means one for each client.
    connections: u32 = 0,
        of(scope::BALANCERS).compared().own().withheld().caption("{} connections")
            .zero("0", "one connection per client");
    /// Number of threads among which the clients are divided, each with its own socket.
    generators: u32 = 1,
        of(scope::KEYS).compared().axis("load generators").caption("{} load generators");
    /// Length of an interval of the time line, in milliseconds.
    interval_ms: u64 = 1000, of(scope::LOAD).least(1).unsaid();
    /// Distinguishes trials that are equal otherwise.
    label: String = String::new(), of(scope::ALL).compared().verbatim().unsaid().axis("variant");
    /// Faults and other changes during the run.
    faults: Vec<FaultStep> = Vec::new(), of(scope::LOADED_NODES).unsaid();
    /// Side of a partition that clients reach: `both`, `minority` or `majority`.
    client_side: ClientSide = ClientSide::Both,
        of(scope::RECORDS).axis("clients' side of the partition").caption("clients on {}")
            .names(&[
                ("both", "both sides"),
                ("minority", "minority side"),
                ("majority", "majority side"),
            ]);
    /// Times that every record is overwritten in order, instead of a timed run; 0 means a timed
    /// run.
    overwrite_rounds: u32 = 0, of(scope::LOAD).most(1_000_000).caption("{} overwrites per record");
    /// Datagrams lost, in percent, on every link between two nodes.
    loss_percent: f64 = 0.0,
        of(scope::NODES).least(0).most(100).axis("packet loss").unit("%").text("{} %")
            .caption("{} packet loss");
    /// Mean number of datagrams that are lost in a row; 1 means that losses are independent.
    loss_burst: f64 = 1.0,
        of(scope::LOSSY).least(1).most(1_000_000).axis("mean loss burst").unit("packets")
            .text("bursts of {}").caption("loss in {} packets").column_group(3);
    /// Datagrams lost, in percent, in each direction between a client and a node.
    client_loss_percent: f64 = 0.0,
        of(scope::NODES).least(0).most(100).axis("client packet loss").unit("%").text("{} %")
            .caption("{} client packet loss").column_group(4);
    /// One-way delay added between a client and a node, in milliseconds.
    client_delay_ms: f64 = 0.0,
        of(scope::NODES).least(0).axis("client one-way delay").unit("ms").text("{} ms")
            .caption("{} one-way delay to clients").column_group(5);
    /// One-way delay added to every link between two nodes, in milliseconds.
    delay_ms: f64 = 0.0,
        of(scope::NODES).least(0).axis("one-way delay").unit("ms").text("{} ms")
            .caption("{} one-way delay");
    /// Largest deviation of a datagram's delay from `delay_ms`, in milliseconds. Delays are uniform
    /// within it but never negative, and datagrams may overtake each other.
    jitter_ms: f64 = 0.0,
        of(scope::NODES).least(0).axis("jitter").unit("ms").text("{} ms").caption("{} jitter")
            .column_group(2);
    /// The rate of the links, in Mbit/s; 0 means no limit.
    rate_mbit: f64 = 0.0,
        of(scope::LINKED).least(0).axis("bandwidth").unit("Mbit/s").text("{} Mbit/s").caption("{}")
            .zero("no limit", "unlimited bandwidth").names(&[("0", "unlimited")]);
    /// What the rate limits: each direction of each node (`duplex`), all traffic together (`shared`),
    /// or the payload that each node sends (`egress`). Experiments have `duplex` unless they set it;
    /// `egress` is the default only of stored results.
    links: LinkModel = LinkModel::Egress,
        of(scope::LIMITED).unsaid().column_group(6).axis("link model")
            .names(&[
                ("duplex", "full-duplex links"),
                ("shared", "one shared link"),
                ("egress", "egress-limited links"),
            ]);
    /// The bytes that can wait for a limited link. Further datagrams are dropped.
    queue_bytes: u64 = DEFAULT_CARD_QUEUE_BYTES,
        of(scope::LIMITED).least(1600).most(1 << 27).axis("queue size").caption("{} link queues")
            .column_group(7);
    /// What enforces the rate: the `emulator`, or the `kernel`, which needs root or user namespaces.
    shaper: Shaper = Shaper::Emulator,
        of(scope::LIMITED).compared().caption("{}").column_group(8).axis("traffic shaper")
            .names(&[("emulator", "emulated links"), ("kernel", "kernel-shaped links")]);
    /// The share of `rate_mbit` that each node has in both directions, by id; empty means all of
    /// it.
    node_rate_shares: Vec<f64> = Vec::new(),
        of(scope::NODES).axis("bandwidth shares by node").caption("bandwidth shares of {} by node");
    /// Additional one-way delay between each node and all others, by id, in milliseconds; empty means
    /// none.
    node_delays_ms: Vec<f64> = Vec::new(),
        of(scope::NODES).axis("added delay by node").unit("ms")
            .caption("added delays of {} ms by node");
    /// The sites that the nodes take in turn, with commas between them; empty means none.
    sites: String = String::new(),
        of(scope::NODES).caption("nodes in {}").column_group(25);
    /// The site of the node that leads at first; empty means the first of `sites`.
    leader_site: String = String::new(),
        of(scope::LOADED_SITES).withheld().axis("leader site").caption("leader in {}")
            .column_group(26);
    /// The site of all clients, which needs no node; empty means the first of `sites`.
    client_site: String = String::new(),
        of(scope::SITES).withheld().axis("client site").caption("clients in {}").column_group(27);
    /// The round trips between the sites: a file, or milliseconds as in `a/b=20 a/c=35 b/c=30`; empty
    /// means those of the built-in regions.
    round_trips: String = String::new(),
        of(scope::SITES).withheld().verbatim().caption("round-trip times of {} ms")
            .column_group(28).axis("round-trip times");
    /// The setting `transport.max_window_bytes`, which bounds the congestion window to each peer. 0
    /// means the store's default.
    max_window_bytes: u64 = 0,
        of(scope::NODES).most(1 << 30).own().axis("maximum window")
            .caption("windows of at most {}").zero("default", "default windows").column_group(29);
    /// The setting `transport.max_in_flight_bytes`, which bounds the values under way at a node. 0
    /// means the store's default.
    max_in_flight_bytes: u64 = 0,
        of(scope::NODES).most(1 << 30).own().axis("maximum bytes in flight")
            .caption("at most {} in flight").zero("default", "default in-flight limit")
            .column_group(30);
    /// Emulated additional time of every sync of each node, by id, in milliseconds; empty means
    /// none.
    node_disk_delays_ms: Vec<f64> = Vec::new(),
        of(scope::NODES).axis("added fsync time by node").unit("ms")
            .caption("added fsync times of {} ms by node");
    /// Emulated: share of syncs on all nodes that take `disk_tail_ms` longer, in percent.
    disk_tail_percent: f64 = 0.0,
        of(scope::NODES).axis("slow fsyncs").unit("%").caption("{} slow fsyncs").shown("{} %");
    /// Additional time of the syncs that `disk_tail_percent` selects, in milliseconds.
    disk_tail_ms: f64 = 0.0,
        of(scope::NODES).axis("added time of a slow fsync").unit("ms")
            .caption("{} added to slow fsyncs").shown("{} ms");
    /// Largest datagram in bytes. Experiments with a rate, loss or delay have Ethernet's 1472 unless
    /// they set it.
    datagram_bytes: u32 = 8160, of(scope::LINKED).axis("datagram size").caption("{} datagrams");
    /// Form of the datagrams: `plain`, or `sealed` with keys.
    transport: TransportKind = TransportKind::Plain,
        of(scope::REAL_NODES).compared().own().caption("{} transport")
            .names(&[("plain", "unencrypted"), ("sealed", "encrypted")]);
    /// Greatest length of a log segment in bytes.
    segment_bytes: u32 = 64 << 20,
        of(scope::SEGMENTS).own().axis("segment size").caption("{} log segments");
    /// The setting `limits.garbage_bytes`, by which superseded values trigger an index snapshot.
    /// 0 means the store's default.
    garbage_bytes: u64 = 0,
        of(scope::NODES).own().axis("garbage threshold").caption("a garbage threshold of {}");
    /// The syncs that a node hands to its disk's thread.
    sync_thread: SyncThread = SyncThread::Auto,
        of(scope::NODES).compared().own().axis("fsync thread").caption("fsync thread '{}'");
    /// If false, no write bypasses the system's cache.
    direct_writes: bool = true,
        of(scope::REAL_NODES).compared().own().axis("disk I/O").caption("{}")
            .names(&[("true", "direct I/O"), ("false", "buffered I/O")]);
    /// Niceness of the store's processes, 0 to 19, so that the generator beside them is not late.
    nice: u8 = 0, of(scope::REAL_STORES).most(19).unsaid();
    /// Warm-up before measuring, in milliseconds.
    warmup_ms: u64 = 300, of(scope::TIMED_LOAD).most(WEEK_MS).axis("warm-up").seconds().unsaid();
    /// Measured time, in milliseconds.
    duration_ms: u64 = 1500,
        of(scope::TIMED).most(WEEK_MS).axis("measured time").seconds()
            .caption("at least {} measured per trial");
    /// Seed of the workload and of the emulated network. A run derives it from `--seed`.
    seed: u64 = 0, of(scope::SEEDED).unsaid();
    /// Execution environment: `processes` for real processes, `sim` for virtual time.
    target: TrialTarget = TrialTarget::Processes,
        of(scope::ALL).unsaid().axis("source")
            .names(&[("processes", "measured"), ("sim", "simulated")]);
    /// Machines of a simulated trial's nodes: one for all (`shared`), or one for each (`apart`).
    placement: PlacementKind = PlacementKind::Shared,
        of(scope::SIMULATED).withheld().caption("{}")
            .names(&[("shared", "all nodes on one machine"), ("apart", "one machine per node")]);
    /// The setting `storage.space_multiple` of the nodes.
    space_multiple: f64 = 1.4,
        of(scope::NODES).compared().column_group(1).axis("space amplification limit")
            .caption("a space amplification limit of {}");
    /// If true, `overwrite_rounds` draws its keys by `distribution` instead of in order.
    random_overwrites: bool = false,
        of(scope::OVERWRITES).column_group(1).axis("overwrite order").caption("{}")
            .names(&[("true", "random overwrites"), ("false", "sequential overwrites")]);
    /// Time without load at the trial's end, after which `allocated_at_rest` is measured.
    rest_ms: u64 = 0,
        of(scope::LOAD).most(WEEK_MS).column_group(1).axis("idle time").unit("ms")
            .caption("{} idle after the load").shown("{} ms");
    /// What the trial has in common with its baseline: `nodes`, `tolerance`, or nothing (`name`).
    baseline_by: BaselineBy = BaselineBy::Nodes, of(scope::ALL).unsaid().column_group(1);
}

const WEEK_MS: u64 = 7 * 86_400_000;
