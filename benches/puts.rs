//! Replicated puts compared with a lower bound: the same bytes sent and synced without the protocol.
//!
//! The floor is a leader and four followers on a thread each. They send the bytes that a put costs
//! DistKV, and sync them, without checksums, coding, sessions or retries. DistKV's nodes are
//! processes with default settings, and so sync too. One client thread keeps as many puts under way
//! at both. Disks are not equally fast at all times, so a ratio needs several runs.
#![allow(clippy::disallowed_methods)]

use bytes::Bytes;
use criterion::measurement::WallTime;
use criterion::{
    BenchmarkGroup, Criterion, SamplingMode, Throughput, criterion_group, criterion_main,
};
use distkv::client::ClientDriver;
use distkv::config::{ClusterConfig, Policy};
use distkv::kv::{Op, Outcome};
use distkv::node::launcher::{LocalCluster, loopback_members};
use distkv::replica::client_machine::ClientOutcome;
use distkv::transport::Transmit;
use distkv::types::Code;
use distkv_allocator as _;
use distkv_store::system::socket::{NodeSocket, SocketConfig};
use std::fs::File;
use std::net::SocketAddr;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Runtime};

/// The size of the values, and how they are replicated.
#[derive(Clone, Copy)]
struct Case {
    /// Number of puts under way.
    clients: usize,
    value_bytes: usize,
    policy: Policy,
    k: u8,
    /// Number of followers that must have a put before it is answered.
    acks: usize,
}

impl Case {
    /// Bytes of a put that each node stores.
    fn share_bytes(self) -> usize {
        self.value_bytes.div_ceil(self.k.into()) + HEADER_BYTES
    }
}

/// What takes puts from one client thread.
trait Cluster {
    fn submit(&mut self, puts: usize);
    /// Waits for answers, and returns their number.
    fn wait(&mut self) -> usize;
}

/// A socket with a thread of its own. Loopback loses no datagram while the buffers have room, so
/// the receiver only counts bytes.
struct Side {
    runtime: Runtime,
    socket: NodeSocket,
}

impl Side {
    fn new() -> Self {
        let runtime = Builder::new_current_thread().enable_all().build().expect("a runtime");
        let socket = {
            let _guard = runtime.enter();
            let any = SocketAddr::from(([127, 0, 0, 1], 0));
            NodeSocket::bind(any, SocketConfig::default(), None).expect("a port is free")
        };
        Self { runtime, socket }
    }

    /// Sends `bytes` in as few datagrams as possible.
    fn send(&mut self, to: SocketAddr, mut bytes: usize) {
        while bytes > 0 {
            let contents = vec![7; bytes.min(DATAGRAM_BYTES)];
            bytes -= contents.len();
            let transmit = Transmit { to, segment_bytes: DATAGRAM_BYTES, contents };
            self.socket.send(distkv::time::Instant::ZERO, transmit);
        }
    }

    /// Waits for datagrams, and passes all that have arrived to `take`. Returns false if none came
    /// in time.
    fn receive(&mut self, take: impl FnMut(SocketAddr, &[u8])) -> bool {
        let wait = async { tokio::time::timeout(PATIENCE, self.socket.readable()).await };
        let arrived = self.runtime.block_on(wait);
        self.socket.recv_batch(take);
        arrived.is_ok()
    }
}

/// A file that is full of zeroes, and is written from its start again when its end is reached.
struct Raw {
    file: File,
    at: usize,
}

impl Raw {
    fn new() -> Self {
        let file = tempfile::tempfile_in(env!("CARGO_TARGET_TMPDIR")).expect("it is writable");
        file.write_all_at(&vec![0; RAW_BYTES], 0).expect("there is space");
        file.sync_all().expect("the disk works");
        Self { file, at: 0 }
    }

    fn write(&mut self, batch: &[u8]) {
        if batch.is_empty() {
            return;
        }
        if self.at + batch.len() > RAW_BYTES {
            self.at = 0;
        }
        self.file.write_all_at(batch, self.at as u64).expect("the disk works");
        self.file.sync_data().expect("the disk works");
        self.at += batch.len();
    }
}

/// The client of the floor. Its nodes end when nothing has come for a while.
struct Floor {
    client: Side,
    leader: SocketAddr,
    case: Case,
}

impl Floor {
    fn start(case: Case) -> Self {
        let (client, leader) = (Side::new(), Side::new());
        let (from, to) = (client.socket.local_addr(), leader.socket.local_addr());
        let followers = [(); FOLLOWERS].map(|()| {
            let follower = Side::new();
            let address = follower.socket.local_addr();
            std::thread::spawn(move || follow(follower, to, case));
            address
        });
        std::thread::spawn(move || lead(leader, from, followers, case));
        Self { client, leader: to, case }
    }
}

impl Cluster for Floor {
    fn submit(&mut self, puts: usize) {
        self.client.send(self.leader, puts * self.case.value_bytes);
    }

    fn wait(&mut self) -> usize {
        let mut answered = 0;
        let is_answered = self.client.receive(|_, datagram| answered += datagram.len());
        assert!(is_answered, "a datagram was lost: net.core.rmem_max must be 4194304 or more");
        answered
    }
}

/// Passes puts on to the followers, and answers each with one byte when enough of them have it.
fn lead(mut side: Side, client: SocketAddr, followers: [SocketAddr; FOLLOWERS], case: Case) {
    let (value_bytes, share_bytes) = (case.value_bytes, case.share_bytes());
    let (mut file, mut batch) = (Raw::new(), Vec::new());
    // The number of puts that each follower has synced.
    let mut synced = [0; FOLLOWERS];
    let (mut requested_bytes, mut answered) = (0, 0);
    loop {
        let is_used = side.receive(|from, datagram| {
            let follower = followers.iter().position(|address| *address == from);
            match follower {
                Some(at) => synced[at] += datagram.len(),
                None => requested_bytes += datagram.len(),
            }
        });
        if !is_used {
            return;
        }
        batch.resize(requested_bytes / value_bytes * share_bytes, 7);
        requested_bytes %= value_bytes;
        for follower in followers {
            side.send(follower, batch.len());
        }
        // The leader itself has synced all that followers have acknowledged by now. The slowest
        // follower must not fall behind by more than its socket's buffer holds.
        let mut ranked = synced;
        ranked.sort_unstable();
        let done = ranked[FOLLOWERS - case.acks].min(ranked[0] + BEHIND_BYTES / share_bytes);
        side.send(client, done - answered);
        answered = done;
        file.write(&batch);
    }
}

/// Syncs what arrives, and acknowledges each put with one byte.
fn follow(mut side: Side, leader: SocketAddr, case: Case) {
    let (mut file, mut batch, mut synced_bytes) = (Raw::new(), Vec::new(), 0);
    while side.receive(|_, datagram| batch.extend_from_slice(datagram)) {
        file.write(&batch);
        synced_bytes += batch.len();
        batch.clear();
        side.send(leader, synced_bytes / case.share_bytes());
        synced_bytes %= case.share_bytes();
    }
}

/// A cluster of DistKV, with a session for each put under way.
struct Store {
    driver: ClientDriver,
    value: Bytes,
    _cluster: LocalCluster,
    _directory: tempfile::TempDir,
}

impl Store {
    fn start(case: Case) -> Self {
        let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("it is writable");
        let members = loopback_members(5, None).expect("ports are free");
        let code = Code::new(case.k, 5 - case.k).expect("a code");
        let config = ClusterConfig::new(1, case.policy, code, members).expect("it is safe");
        let program = Path::new(env!("CARGO_BIN_EXE_distkv"));
        let mut cluster =
            LocalCluster::start(program, config, directory.path()).expect("the nodes start");
        cluster.wait_for_leader(Duration::from_secs(60)).expect("a leader is elected");
        let driver =
            ClientDriver::new(cluster.cluster(), case.clients, PATIENCE).expect("a client");
        let value = vec![7; case.value_bytes].into();
        Self { driver, value, _cluster: cluster, _directory: directory }
    }
}

impl Cluster for Store {
    fn submit(&mut self, puts: usize) {
        for _ in 0..puts {
            let session = self.driver.machine().idlest_session();
            let op = Op::Put { key: format!("key-{session}").into(), value: self.value.clone() };
            self.driver.submit(session, op).expect("the session is idle");
        }
    }

    fn wait(&mut self) -> usize {
        let mut answered = 0;
        let waited = self.driver.wait(Instant::now() + PATIENCE, |completion| {
            let outcome = completion.outcome;
            let is_written = matches!(outcome, ClientOutcome::Done(Outcome::Written { .. }));
            assert!(is_written, "{outcome:?}");
            answered += 1;
        });
        waited.expect("the client works");
        answered
    }
}

/// Measures the time of a put. Puts stay under way from one sample to the next.
fn measure<C: Cluster>(
    group: &mut BenchmarkGroup<'_, WallTime>,
    (id, clients): (&str, usize),
    start: impl Fn() -> C,
) {
    // Started only if this benchmark is chosen.
    let mut started = None;
    let (mut wanted, mut submitted, mut answered) = (0, 0, 0);
    group.bench_function(id, |bencher| {
        let cluster = started.get_or_insert_with(&start);
        bencher.iter_custom(|puts| {
            let puts = usize::try_from(puts).expect("a sample is short");
            let began = Instant::now();
            wanted += puts;
            while answered < wanted {
                let new = (answered + puts.min(clients)).saturating_sub(submitted);
                cluster.submit(new);
                submitted += new;
                answered += cluster.wait();
            }
            began.elapsed()
        });
    });
}

fn benchmark(criterion: &mut Criterion) {
    for (clients, value_bytes) in [(1, 1024), (8, 1024), (64, 1024), (64, 65_536)] {
        for (policy, k, acks) in [(Policy::Craft, 3, 4), (Policy::Replicate, 1, 2)] {
            let case = Case { clients, value_bytes, policy, k, acks };
            let name = format!("puts/{clients} under way, {value_bytes} B, {policy}");
            let mut group = criterion.benchmark_group(name);
            group.sample_size(10).sampling_mode(SamplingMode::Flat);
            group.warm_up_time(Duration::from_millis(500)).measurement_time(Duration::from_secs(3));
            group.throughput(Throughput::Elements(1));
            measure(&mut group, ("floor", clients), || Floor::start(case));
            measure(&mut group, ("DistKV", clients), || Store::start(case));
            group.finish();
        }
    }
}

const FOLLOWERS: usize = 4;
/// About what a put costs beside its value: key, names, digests and headers.
const HEADER_BYTES: usize = 100;
/// Loopback carries a datagram of this length whole. DistKV's are shorter, and share system calls
/// by segmentation offload.
const DATAGRAM_BYTES: usize = 65_000;
const BEHIND_BYTES: usize = 2 << 20;
const RAW_BYTES: usize = 16 << 20;
const PATIENCE: Duration = Duration::from_secs(5);

criterion_group!(benches, benchmark);
criterion_main!(benches);
