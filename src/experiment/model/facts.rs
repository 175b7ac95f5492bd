//! Facts about the hosts of a run on several machines. They are in every result.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A host, as it was found before the first measurement.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct HostFacts {
    /// Name in the hosts file.
    pub name: String,
    /// Address on the network between the hosts.
    pub address: String,
    /// True if the host runs nodes.
    pub has_nodes: bool,
    /// True if the host runs load generators.
    pub has_load: bool,
    /// Hash of the boot id: equal for hosts that are one machine, such as containers, and new at
    /// each boot.
    pub machine: String,
    /// Processor model.
    pub cpu_model: String,
    /// Logical cores.
    pub cores: u32,
    /// Bytes of main memory.
    pub memory_bytes: u64,
    /// Kernel release.
    pub kernel: String,
    /// CPU frequency governor.
    pub governor: String,
    /// Device of the host's data.
    pub disk: String,
    /// File system of the host's data.
    pub file_system: String,
    /// Free bytes of that file system.
    pub free_bytes: u64,
    /// Network card that has the address, with its speed if the system knows it.
    pub network_card: String,
    /// Median time of writing 4 KiB and syncing it.
    pub sync_us: f64,
    /// Cores that other programs used while this run was idle.
    pub busy_cores: f64,
    /// Error of the clock within the half second for which it was watched.
    pub clock_jump_ms: f64,
    /// Offset of the clock from that of the machine that started the run.
    pub clock_offset_ms: f64,
    /// Uncertainty of `clock_offset_ms`.
    pub clock_within_ms: f64,
    /// Links to the other hosts, by their names.
    pub links: BTreeMap<String, LinkFacts>,
}

/// The link from one host to another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LinkFacts {
    /// Median round trip of a small datagram.
    pub round_trip_us: f64,
    /// Rate at which a burst arrived, at most what one sender can send.
    pub mbit_per_s: f64,
}

/// Number of machines with nodes; 0 without a hosts file.
pub fn machines(hosts: &[HostFacts]) -> usize {
    let with_nodes = hosts.iter().filter(|host| host.has_nodes);
    with_nodes.map(|host| &host.machine).collect::<BTreeSet<_>>().len()
}
