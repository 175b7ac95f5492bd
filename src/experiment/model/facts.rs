//! Descriptions of the hosts of a multi-machine run, which every result of the run includes.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The properties of a host, as determined before the first measurement.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct HostFacts {
    /// The host's name in the hosts file.
    pub name: String,
    /// The host's address on the network that connects the hosts.
    pub address: String,
    /// Whether the host runs nodes.
    pub has_nodes: bool,
    /// Whether the host runs load generators.
    pub has_load: bool,
    /// A hash of the boot id. Hosts on the same machine, such as containers, have the same hash,
    /// and it changes at every boot.
    pub machine: String,
    /// The processor model.
    pub cpu_model: String,
    /// The number of logical cores.
    pub cores: u32,
    /// The size of main memory, in bytes.
    pub memory_bytes: u64,
    /// The kernel release.
    pub kernel: String,
    /// The CPU frequency governor.
    pub governor: String,
    /// The device that holds the host's data.
    pub disk: String,
    /// The file system that holds the host's data.
    pub file_system: String,
    /// The free space on that file system, in bytes.
    pub free_bytes: u64,
    /// The network interface that has the host's address, with its speed if known.
    pub network_card: String,
    /// The median time to write and sync 4 KiB, in microseconds.
    pub sync_us: f64,
    /// The CPU usage of other processes while the run was idle, in cores.
    pub busy_cores: f64,
    /// The error of the clock during half a second of observation, in milliseconds.
    pub clock_jump_ms: f64,
    /// The offset of the clock from that of the machine that started the run, in milliseconds.
    pub clock_offset_ms: f64,
    /// The uncertainty of `clock_offset_ms`, in milliseconds.
    pub clock_within_ms: f64,
    /// The network paths to the other hosts, by host name.
    pub links: BTreeMap<String, LinkFacts>,
}

/// The measured properties of the network path from one host to another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LinkFacts {
    /// The median round-trip time of a small datagram, in microseconds.
    pub round_trip_us: f64,
    /// The rate at which a burst arrived, in Mbit/s. It cannot exceed what a single sender can
    /// send.
    pub mbit_per_s: f64,
}

/// Returns the number of distinct machines that run nodes, or 0 for a run without a hosts file.
pub fn machines(hosts: &[HostFacts]) -> usize {
    let with_nodes = hosts.iter().filter(|host| host.has_nodes);
    with_nodes.map(|host| &host.machine).collect::<BTreeSet<_>>().len()
}
