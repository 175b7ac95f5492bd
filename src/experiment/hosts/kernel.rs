//! Links that the kernel limits, in network namespaces that a trial makes for itself.
//!
//! The trial's thread moves into a new namespace, and its clients with it. A shared link is that
//! namespace's loopback device. For duplex links it has a bridge, and each node has a namespace of its
//! own behind a veth pair with a token bucket at both ends. The namespaces have no names, so they end
//! with their processes, however those end.

use crate::model::trial::{Parameters, TrialKind};
use distkv_core::netem::{LinkModel, bucket_bytes};
use distkv_core::types::NodeId;
use rustix::thread::{LinkNameSpaceType, UnshareFlags, move_into_link_name_space};
use std::fs::File;
use std::io;
use std::net::SocketAddr;
use std::os::fd::{AsFd as _, AsRawFd as _};
use std::process::Command;
use std::sync::LazyLock;

/// The namespaces of a trial's nodes, by id; none for a shared link.
#[derive(Debug)]
pub(super) struct KernelLinks(Vec<File>);

/// Returns the thread to its former namespace when it is dropped.
pub(super) struct Visit(File);

/// The reason why this process cannot make such links, if it cannot.
pub(crate) static UNAVAILABLE: LazyLock<Option<String>> = LazyLock::new(|| {
    let trial =
        Parameters { nodes: 1, rate_mbit: 1.0, links: LinkModel::Duplex, ..Parameters::default() };
    let error = KernelLinks::enter(&trial).err()?;
    Some(format!("shaper kernel: skipped, it needs root and the programs of iproute2 ({error})"))
});

impl KernelLinks {
    /// Makes the links of `trial`, and moves the calling thread to the clients' side of them.
    pub(super) fn enter(trial: &Parameters) -> io::Result<(Self, Visit)> {
        let visit = Visit::new_namespace()?;
        let mtu = (trial.datagram_bytes + 28).max(1500);
        let limit = |device: &str, mbit: f64| {
            // The kernel puts a whole batch of datagrams into the queue before the bucket passes any.
            let (bits, bucket) = (mbit * 1e6, bucket_bytes(mbit).max(f64::from(mtu + 100)));
            let queue = (trial.queue_bytes as f64).max(bucket.min(BATCH_BYTES));
            let burst = bucket.min(queue);
            run(&format!("ip link set {device} mtu {mtu} up"))?;
            let bucket = format!("tbf rate {bits:.0}bit burst {burst:.0} limit {queue:.0}");
            run(&format!("tc qdisc add dev {device} root {bucket}"))
        };
        if trial.links == LinkModel::Shared {
            return limit("lo", trial.rate_mbit).map(|()| (Self(Vec::new()), visit));
        }
        run("ip link set lo up")?;
        run("ip link add switch up type bridge")?;
        run("ip address add 10.99.0.254/24 dev switch")?;
        let newcomers = if trial.kind == TrialKind::Replace { trial.kills as usize } else { 0 };
        let host = |id: usize| {
            let (inside, mbit) = (Visit::new_namespace()?, trial.rate_mbit * trial.rate_share(id));
            let switch = format!("/proc/{}/fd/{}", std::process::id(), inside.0.as_raw_fd());
            run(&format!("ip link add eth0 type veth peer name port{id} netns {switch}"))?;
            run(&format!("ip address add 10.99.0.{}/24 dev eth0", id + 1))?;
            limit("eth0", mbit)?;
            let own = present()?;
            drop(inside);
            run(&format!("ip link set port{id} master switch"))?;
            limit(&format!("port{id}"), mbit).map(|()| own)
        };
        let hosts = (0..usize::from(trial.nodes) + newcomers).map(host);
        Ok((Self(hosts.collect::<io::Result<_>>()?), visit))
    }

    pub(super) fn address(&self, node: NodeId) -> SocketAddr {
        let ip = if self.0.is_empty() { [127, 0, 0, 1] } else { [10, 99, 0, node.0 + 1] };
        SocketAddr::from((ip, 7400 + u16::from(node.0)))
    }

    /// Moves the calling thread to the side of `node`, so that it can start the node's process there.
    pub(super) fn visit(&self, node: NodeId) -> io::Result<Visit> {
        let visit = Visit(present()?);
        self.0.get(usize::from(node.0)).map_or(Ok(()), move_to)?;
        Ok(visit)
    }
}

impl Visit {
    #[expect(deprecated, reason = "its successor is unsafe only because of another flag, FILES")]
    fn new_namespace() -> io::Result<Self> {
        let former = present()?;
        // A thread that could not return must not leave.
        move_to(&former)?;
        rustix::thread::unshare(UnshareFlags::NEWNET)?;
        Ok(Self(former))
    }
}

impl Drop for Visit {
    fn drop(&mut self) {
        move_to(&self.0).expect("the thread has entered this namespace before");
    }
}

/// The longest batch of datagrams that one system call sends, with the headers of each.
const BATCH_BYTES: f64 = 69_000.0;

fn present() -> io::Result<File> {
    File::open("/proc/thread-self/ns/net")
}

fn move_to(namespace: &File) -> io::Result<()> {
    Ok(move_into_link_name_space(namespace.as_fd(), Some(LinkNameSpaceType::Network))?)
}

/// Runs a command in the namespace of the calling thread.
fn run(line: &str) -> io::Result<()> {
    let mut words = line.split(' ');
    let problem = match Command::new(words.next().unwrap_or_default()).args(words).output() {
        Ok(output) if output.status.success() => return Ok(()),
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        Err(error) => error.to_string(),
    };
    Err(io::Error::other(format!("{line}: {problem}")))
}
