//! The bodies of the fuzz targets, for `fuzz/fuzz_targets` and `cargo test`.
//!
//! A target must not panic for any bytes. If random bytes would never pass a checksum, they serve
//! as a program that changes the messages of a valid peer or a valid log, and the checksum is
//! corrected afterwards. Sizes are limited, so that a run takes from microseconds to a few
//! milliseconds.

#[path = "control.rs"]
mod control;
#[path = "recovery.rs"]
mod log_recovery;
#[path = "peers.rs"]
mod peer_messages;
#[path = "sealed.rs"]
mod sealed_datagrams;

pub use log_recovery::recovery;
pub use peer_messages::peers;
pub use sealed_datagrams::sealed;

use distkv_bench::read_lines;
use distkv_bench::{MemoryTarget, Phase, PhaseConfig, Properties, Workload, run_phase};
use distkv_core::config::{ClusterConfig, Member, Policy};
use distkv_core::driver::{Network, NodeDriver, NodeDriverConfig};
use distkv_core::history::Recorded;
use distkv_core::kv::{Admin, Command, Op, Outcome, Read, Request, Response};
use distkv_core::netem::CardRoom;
use distkv_core::paxos::Envelope;
use distkv_core::replica::{Replica, ReplicaConfig, SnapshotContents, encode_index};
use distkv_core::storage::{Log, LogOptions, SimDisk};
use distkv_core::time::{Duration, Instant};
use distkv_core::transport::{Transmit, Transport, TransportConfig, TransportEvent};
use distkv_core::types::{Bytes, Code, NodeId, ReadMode, Slot};
use distkv_store::client::{ArchiveReader, ArchiveWriter};
use distkv_store::system::control::decode_answer;
use distkv_store::system::tables;
use std::net::SocketAddr;
use std::sync::Arc;
use xxhash_rust::xxh3::{Xxh3, xxh3_64};

/// A target, by the name of its file and its corpus.
pub type Target = (&'static str, fn(&[u8]));

/// All targets.
pub const TARGETS: &[Target] = &[
    ("datagrams", datagrams),
    ("envelopes", envelopes),
    ("peers", peers),
    ("requests", requests),
    ("clients", clients),
    ("recovery", recovery),
    ("cluster_files", cluster_files),
    ("workloads", workloads),
    ("histories", histories),
    ("archives", archives),
    ("indexes", indexes),
    ("sealed", sealed),
];

/// Reads numbers from the bytes, and zeros after their end.
struct Program<'a>(&'a [u8]);

impl<'a> Program<'a> {
    fn is_over(&self) -> bool {
        self.0.is_empty()
    }

    fn u8(&mut self) -> u8 {
        let Some((&first, rest)) = self.0.split_first() else { return 0 };
        self.0 = rest;
        first
    }

    fn u16(&mut self) -> u16 {
        u16::from_le_bytes([self.u8(), self.u8()])
    }

    /// A number that is small, near a power of two, or arbitrary.
    fn u64(&mut self) -> u64 {
        let kind = self.u8();
        match kind {
            0..=127 => u64::from(kind),
            128..=191 => (1_u64 << (kind - 128)).wrapping_sub(1),
            192..=223 => u64::MAX - u64::from(kind - 192),
            224.. => u64::from_le_bytes(std::array::from_fn(|_| self.u8())),
        }
    }

    /// Up to 255 bytes, preceded by their number.
    fn bytes(&mut self) -> &'a [u8] {
        let count = usize::from(self.u8()).min(self.0.len());
        let (taken, rest) = self.0.split_at(count);
        self.0 = rest;
        taken
    }
}

fn address(port: u16) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, 1], port))
}

fn crc32c(bytes: &[u8]) -> u32 {
    let mut crc = u32::MAX;
    for byte in bytes {
        crc ^= u32::from(*byte);
        for _ in 0..8 {
            crc = if crc & 1 == 1 { crc >> 1 ^ 0x82F6_3B78 } else { crc >> 1 };
        }
    }
    !crc
}

/// Corrects the checksum of a datagram, and its magic number and version (`transport/wire.rs`).
fn seal(datagram: &mut [u8], cluster_id: u64) {
    if datagram.len() < 32 {
        return;
    }
    datagram[..3].copy_from_slice(&[0x5C, 0xD1, 1]);
    datagram[3] &= 3;
    let head = u32::from_le_bytes([datagram[0], datagram[1], datagram[2], datagram[3]]);
    let binding = crc32c(&cluster_id.to_le_bytes());
    let checksum = crc32c(&datagram[8..]) ^ head.wrapping_mul(0x9E37_79B1) ^ binding;
    datagram[4..8].copy_from_slice(&checksum.to_le_bytes());
}

fn small_transport() -> TransportConfig {
    TransportConfig {
        cluster_id: 7,
        datagram_bytes: 600,
        max_peers: 4,
        max_message_bytes: 1 << 16,
        max_send_bytes_per_peer: 1 << 17,
        max_reassembly_bytes_per_peer: 1 << 17,
        max_reassembly_bytes: 1 << 18,
        max_event_bytes: 1 << 17,
        ..TransportConfig::default()
    }
}

/// A transport with an honest peer, whose datagrams are changed, and strangers.
pub fn datagrams(data: &[u8]) {
    let mut program = Program(data);
    let config = small_transport();
    if config.validate().is_err() {
        return;
    }
    let (here, there) = (address(1), address(2));
    let mut machine = Transport::new(config.clone(), 5, 1);
    let mut peer = Transport::new(config, 9, 2);
    let mut now = Instant::from_nanos(1);
    let mut last: Vec<u8> = Vec::new();
    for _ in 0..200 {
        if program.is_over() {
            break;
        }
        match program.u8() % 8 {
            0 => machine.handle_datagram(now, address(3 + program.u16() % 8), program.bytes()),
            1 => {
                let mut datagram = program.bytes().to_vec();
                let receiver_epoch: u64 = if program.u8().is_multiple_of(2) { 5 } else { 0 };
                if datagram.len() >= 24 {
                    datagram[16..24].copy_from_slice(&receiver_epoch.to_le_bytes());
                }
                seal(&mut datagram, 7);
                machine.handle_datagram(now, address(2 + program.u16() % 8), &datagram);
            }
            2 => {
                let mut datagram = last.clone();
                for _ in 0..=program.u8() % 4 {
                    let at = usize::from(program.u16());
                    let with = program.u8();
                    let length = datagram.len().max(1);
                    if let Some(byte) = datagram.get_mut(at % length) {
                        *byte ^= with;
                    }
                }
                datagram.truncate(datagram.len().saturating_sub(usize::from(program.u8() % 64)));
                seal(&mut datagram, 7);
                machine.handle_datagram(now, there, &datagram);
            }
            3 => {
                let message = Bytes::from(vec![program.u8(); usize::from(program.u16() % 4096)]);
                let _ = peer.send(now, here, &[message]);
            }
            4 => {
                let message = Bytes::from(vec![program.u8(); usize::from(program.u16() % 4096)]);
                let _ = machine.send(now, address(2 + u16::from(program.u8() % 6)), &[message]);
            }
            5 => {
                now = now + Duration::from_micros(program.u64() % 3_000_000);
                machine.handle_timeout(now);
                peer.handle_timeout(now);
            }
            6 => {
                while let Some(transmit) = peer.poll_transmit(now) {
                    for datagram in transmit.datagrams() {
                        last = datagram.to_vec();
                        machine.handle_datagram(now, there, datagram);
                    }
                }
            }
            _ => {
                let is_passed = program.u8() % 4 > 0;
                while let Some(transmit) = machine.poll_transmit(now) {
                    for datagram in transmit.datagrams() {
                        if is_passed && transmit.to == there {
                            peer.handle_datagram(now, here, datagram);
                        }
                    }
                }
            }
        }
        while let Some(event) = machine.poll_event() {
            if let TransportEvent::Message { bytes, .. } = event {
                assert!(bytes.len() <= 1 << 16, "a message of {} bytes", bytes.len());
            }
        }
        while peer.poll_event().is_some() {}
        machine.check_invariants();
        peer.check_invariants();
    }
}

/// Messages between nodes. A decoded message must encode to the same bytes.
pub fn envelopes(data: &[u8]) {
    if let Ok(envelope) = Envelope::decode(Bytes::copy_from_slice(data)) {
        let bytes: Bytes = envelope.encode().concat().into();
        assert_eq!(Envelope::decode(bytes), Ok(envelope));
    }
}

/// Requests, responses, commands and answers. Decoded ones must encode to the same bytes.
pub fn requests(data: &[u8]) {
    let bytes = Bytes::copy_from_slice(data);
    control::obey(data);
    if let Ok(request) = Request::decode(bytes.clone()) {
        if let Op::Control { command } = &request.op {
            control::obey(command);
        }
        assert_eq!(Request::decode(request.encode().concat().into()), Ok(request));
    }
    if let Ok(response) = Response::decode(bytes.clone()) {
        if let Outcome::Controlled { answer } = &response.outcome {
            let _ = decode_answer(answer);
        }
        assert_eq!(Response::decode(response.encode().concat().into()), Ok(response));
    }
    if let Ok(command) = Command::decode(bytes) {
        assert_eq!(Command::decode(command.encode()), Ok(command));
    }
}

/// A cluster of one node with clients that send any request.
pub fn clients(data: &[u8]) {
    let mut program = Program(data);
    let member = Member { id: NodeId(0), address: address(1) };
    let code = Code::new(1, 0).expect("a code");
    let cluster = ClusterConfig::new(7, Policy::Replicate, code, vec![member]);
    let mut cluster = cluster.expect("a cluster of one");
    cluster.limits.sessions = 3;
    cluster.limits.session_window = 4;
    cluster.limits.value_bytes = 4096;
    let cluster = Arc::new(cluster);
    let transport = small_transport();
    let mut client = Transport::new(transport.clone(), 9, 2);
    let mut node = Node::start(SimDisk::new(), &cluster, transport.clone());
    for sequence in 1..60 {
        if program.is_over() {
            break;
        }
        match program.u8() % 16 {
            0 => node.pass(Duration::from_micros(program.u64() % 3_000_000)),
            1 => node = Node::start(node.stop(), &cluster, transport.clone()),
            2 => {
                let raw = Bytes::copy_from_slice(program.bytes());
                let _ = client.send(node.wire.now, address(1), &[raw]);
            }
            _ => {
                let request = request(&mut program, sequence);
                let _ = client.send(node.wire.now, address(1), &request.encode());
            }
        }
        node.exchange(&mut client);
    }
}

fn request(program: &mut Program<'_>, sequence: u64) -> Request {
    let key = |program: &mut Program<'_>| match program.u8() {
        0 => Bytes::new(),
        255 => Bytes::from(vec![7; 2000]),
        other => Bytes::from(vec![b'a' + other % 4]),
    };
    let op = match program.u8() % 10 {
        0 | 1 => Op::OpenSession,
        2 => Op::Get { key: key(program) },
        3 | 4 => Op::Put {
            key: key(program),
            value: vec![program.u8(); usize::from(program.u16()) % 5000].into(),
        },
        5 => Op::Delete { key: key(program) },
        6 => Op::CompareAndSet {
            key: key(program),
            expected: program.u64(),
            value: Bytes::copy_from_slice(program.bytes()),
        },
        7 => Op::Scan { start: key(program), limit: u32::from(program.u16()) },
        8 => Op::Admin(admin(program)),
        _ if program.u8().is_multiple_of(2) => Op::Status,
        _ => Op::Control { command: Bytes::copy_from_slice(program.bytes()) },
    };
    let sequence = if program.u8().is_multiple_of(2) { sequence } else { program.u64() };
    let mode = ReadMode::ALL[usize::from(program.u8()) % ReadMode::ALL.len()];
    let read = Read { mode, at_least: Slot(program.u64()) };
    Request { session: program.u64(), sequence, answered_below: program.u64(), read, op }
}

fn admin(program: &mut Program<'_>) -> Admin {
    match program.u8() % 4 {
        0 => Admin::Transfer { to: program.u8() },
        1 => {
            let policy = Policy::ALL[usize::from(program.u8()) % Policy::ALL.len()];
            let hybrid_bytes = Some(u32::from(program.u16()));
            Admin::Policy { policy, k: program.u8() % 4, m: program.u8() % 4, hybrid_bytes }
        }
        2 => {
            let kind = program.u8();
            let joins = (kind & 1 == 1).then(|| (program.u8(), newcomer(program)));
            let leaves = (kind & 2 == 2).then(|| program.u8());
            Admin::Change { joins, leaves, k: small_or_any(program), m: small_or_any(program) }
        }
        _ => Admin::CancelChange,
    }
}

/// An address of either family; those of the node and the client may occur.
fn newcomer(program: &mut Program<'_>) -> SocketAddr {
    let (kind, port) = (program.u8(), program.u16());
    match kind % 4 {
        0 => address(port % 8),
        1 => SocketAddr::from(([program.u8(), program.u8(), program.u8(), program.u8()], port)),
        2 => SocketAddr::from((std::array::from_fn::<u8, 16, _>(|_| program.u8()), port)),
        _ => address(port),
    }
}

/// The parts of a code, which is valid in most cases.
fn small_or_any(program: &mut Program<'_>) -> u8 {
    match program.u8() {
        small @ 0..=127 => small % 4,
        any => any,
    }
}

/// A network without limits, which keeps what a node sends.
struct Wire {
    now: Instant,
    sent: Vec<Transmit>,
}

impl<D> Network<D> for Wire {
    fn now(&self) -> Instant {
        self.now
    }

    fn room(&mut self) -> CardRoom {
        CardRoom { bytes: usize::MAX, ready_at: self.now }
    }

    fn send(&mut self, transmit: Transmit) {
        self.sent.push(transmit);
    }

    fn control(&mut self, command: &Bytes) -> Vec<u8> {
        command.to_vec()
    }

    fn trace(&mut self, _line: String) {}
}

/// A node with the loop of every real one.
struct Node {
    driver: NodeDriver<SimDisk>,
    wire: Wire,
}

impl Node {
    fn start(disk: SimDisk, cluster: &Arc<ClusterConfig>, transport: TransportConfig) -> Self {
        let options = LogOptions { cluster: 7, segment_bytes: 64 << 10, ..LogOptions::default() };
        let (log, recovered) = Log::open(disk, options, 99).expect("its own log opens");
        let cluster = Arc::clone(cluster);
        let (is_traced, is_observed) = (false, false);
        let (node, seal) = (NodeId(0), None);
        let config = ReplicaConfig { cluster, node, transport, seal, is_traced, is_observed };
        let now = Instant::from_nanos(1);
        let replica = Replica::new(config, recovered, now, 3).expect("its own log is readable");
        let bounds = NodeDriverConfig { reserve_bytes: 0, space_interval: Duration::from_secs(1) };
        let driver = NodeDriver::new(replica, log, bounds, now);
        let mut node = Self { driver, wire: Wire { now, sent: Vec::new() } };
        // Long enough for an election of the only node.
        for _ in 0..20 {
            node.pass(Duration::from_millis(100));
        }
        node
    }

    fn stop(self) -> SimDisk {
        self.driver.log.into_disk()
    }

    fn pass(&mut self, time: Duration) {
        self.wire.now = self.wire.now + time;
        self.driver.replica.handle_timeout(self.wire.now);
        self.work();
    }

    /// Does everything that the replica asks for, and returns what it sends.
    fn work(&mut self) -> Vec<Transmit> {
        loop {
            self.driver.turn(&mut self.wire).expect("a simulated disk works");
            self.driver.check_invariants();
            if self.driver.syncing().is_none() {
                return std::mem::take(&mut self.wire.sent);
            }
            self.driver.end_sync(|| self.wire.now).expect("a simulated disk works");
        }
    }

    fn exchange(&mut self, client: &mut Transport) {
        let now = self.wire.now;
        for _ in 0..4 {
            while let Some(transmit) = client.poll_transmit(now) {
                for datagram in transmit.datagrams() {
                    self.driver.replica.handle_datagram(now, address(2), datagram);
                }
            }
            // Messages to newcomers are lost, because there are none.
            for transmit in self.work().iter().filter(|transmit| transmit.to == address(2)) {
                for datagram in transmit.datagrams() {
                    client.handle_datagram(now, address(1), datagram);
                }
            }
            while let Some(event) = client.poll_event() {
                let TransportEvent::Message { bytes, .. } = event else { continue };
                // A sender that uses the messages of nodes must identify itself.
                if bytes.first() == Some(&Envelope::KIND) {
                    Envelope::decode(bytes).expect("a node's own envelope");
                } else {
                    Response::decode(bytes).expect("a node's own response");
                }
            }
        }
    }
}

/// Cluster files. An accepted file must be written and read without a change.
pub fn cluster_files(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let Ok(config) = ClusterConfig::from_toml(text) else { return };
    let printed = config.to_toml();
    let again = ClusterConfig::from_toml(&printed).expect("what is printed is read");
    assert_eq!(again.to_toml(), printed);
    let _ = tables::check(&config);
}

/// Workload files. An accepted workload can be run.
pub fn workloads(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let Ok(properties) = Properties::parse("fuzz", text) else { return };
    let Ok((workload, _)) = Workload::from_properties(&properties) else { return };
    let is_small = workload.record_count <= 100
        && workload.record_bytes_max() <= 1 << 16
        && workload.field_count <= 100
        && workload.field_length_histogram.len() <= 1000;
    if !is_small {
        return;
    }
    let mut target = MemoryTarget::new();
    for phase in [Phase::Load, Phase::Run] {
        let config = PhaseConfig { operations: Some(20), ..PhaseConfig::default() };
        let report = run_phase(&mut target, &workload, phase, &config, None, &mut |_| {});
        let report = report.expect("memory does not fail");
        assert!(report.failures <= report.operations + report.failures);
    }
}

/// Histories, which are checked if they are short.
pub fn histories(data: &[u8]) {
    let mut recorded = Recorded::default();
    recorded.set_preloaded(data.len() % 2 == 1);
    if read_lines("fuzz", data, &mut recorded).is_err() {
        return;
    }
    if data.iter().filter(|byte| **byte == b'{').count() <= 12 {
        let _ = recorded.check();
    }
}

/// Index snapshots, with or without a corrected digest. A decoded one must encode to the same
/// bytes.
pub fn indexes(data: &[u8]) {
    let Some((mode, bytes)) = data.split_first() else { return };
    let mut bytes = bytes.to_vec();
    if mode % 2 == 1 && bytes.len() >= 8 {
        let end = bytes.len() - 8;
        let digest = xxh3_64(&bytes[..end]);
        bytes[end..].copy_from_slice(&digest.to_le_bytes());
    }
    let bytes = Bytes::from(bytes);
    let Ok(contents) = SnapshotContents::decode(&bytes) else { return };
    contents.state.check_invariants();
    assert_eq!(encode_index(&contents.epochs, contents.skipped, &contents.state), bytes);
}

/// Exported rows, with or without corrected checksums. Decoded ones must encode to the same bytes.
pub fn archives(data: &[u8]) {
    let Some((mode, bytes)) = data.split_first() else { return };
    let mut bytes = bytes.to_vec();
    if mode % 2 == 1 {
        make_sums_good(&mut bytes);
    }
    let Ok(mut reader) = ArchiveReader::new(bytes.as_slice()) else { return };
    let mut writer = ArchiveWriter::new(Vec::new()).expect("memory does not fail");
    loop {
        match reader.next_row() {
            Ok(Some(row)) => writer.push(&row.key, &row.value).expect("it was read"),
            Ok(None) => break,
            Err(_) => return,
        }
    }
    assert_eq!(writer.finish().expect("memory does not fail"), bytes);
}

fn make_sums_good(bytes: &mut [u8]) {
    let (mut at, mut rows, mut sums) = (12, 0_u64, Xxh3::new());
    let number = |bytes: &[u8], at: usize| {
        bytes.get(at..at + 4).and_then(|b| b.try_into().ok()).map_or(0, u32::from_le_bytes)
    };
    while bytes.get(at) == Some(&1) {
        let end = at + 9 + number(bytes, at + 1) as usize + number(bytes, at + 5) as usize;
        let Some(sum) = bytes.get(at..end).map(xxh3_64) else { return };
        let Some(place) = bytes.get_mut(end..end + 8) else { return };
        place.copy_from_slice(&sum.to_le_bytes());
        sums.update(&sum.to_le_bytes());
        (at, rows) = (end + 8, rows + 1);
    }
    if let Some(place) = bytes.get_mut(at + 1..at + 17) {
        place[..8].copy_from_slice(&rows.to_le_bytes());
        place[8..].copy_from_slice(&sums.digest().to_le_bytes());
    }
}
