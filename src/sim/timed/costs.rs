//! The costs of work in virtual time: CPU of a node's loop iteration, wake-ups, syncs, the wire.
//!
//! The model is linear and has few numbers on purpose. Each is fitted to or measured on a real
//! machine (`experiment::calibrate`), none is tuned by hand. It influences no protocol step.

use distkv_core::time::Duration;
use serde::{Deserialize, Serialize};

/// The costs on one kind of machine.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Costs {
    /// CPU of a loop iteration without its work, in microseconds.
    pub turn_us: f64,
    /// CPU per datagram sent, in microseconds. It includes the receiving of one.
    pub datagram_us: f64,
    /// CPU per byte sent or received, in nanoseconds: coding, digests, copies.
    pub network_byte_ns: f64,
    /// CPU per byte written to the log, in nanoseconds.
    pub disk_byte_ns: f64,
    /// CPU of a sync, in microseconds.
    pub sync_cpu_us: f64,
    /// CPU of the load generator per operation, in microseconds.
    pub operation_us: f64,
    /// CPU of the load generator per byte of an operation's value, in nanoseconds.
    pub operation_byte_ns: f64,
    /// Time from a datagram's arrival until a sleeping thread runs, in microseconds.
    pub wake_us: f64,
    /// Duration of a sync of a few bytes on an idle disk, in microseconds.
    pub sync_us: f64,
    /// Time of the disk per byte, in nanoseconds. All nodes on the disk share it.
    pub sync_byte_ns: f64,
    /// Number of syncs that the disk does at the same time.
    pub sync_parallel: u32,
    /// Time for one way between two machines, in microseconds, beside a trial's own delay.
    pub wire_us: f64,
}

/// The machines on which the nodes run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Placement {
    /// All nodes and the generator share one machine and its disk.
    Shared {
        /// Number of cores.
        cores: u32,
    },
    /// Each node has its own machine. The generator is never the bottleneck.
    Apart,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Work {
    pub(super) datagrams_sent: u64,
    pub(super) network_bytes: u64,
    pub(super) disk_bytes: u64,
    pub(super) syncs: u64,
    pub(super) operations: u64,
    pub(super) operation_bytes: u64,
}

impl Default for Costs {
    /// The costs on a virtual machine with 2 cores and a virtio disk. A calibration replaces them.
    fn default() -> Self {
        Self {
            turn_us: 3.0,
            datagram_us: 3.0,
            network_byte_ns: 0.3,
            disk_byte_ns: 0.3,
            sync_cpu_us: 20.0,
            operation_us: 5.0,
            operation_byte_ns: 0.3,
            wake_us: 30.0,
            sync_us: 150.0,
            sync_byte_ns: 0.65,
            sync_parallel: 4,
            wire_us: 5.0,
        }
    }
}

impl Costs {
    pub(super) fn iteration(&self, work: Work) -> Duration {
        let micros = self.turn_us
            + self.datagram_us * work.datagrams_sent as f64
            + self.sync_cpu_us * work.syncs as f64
            + self.operation_us * work.operations as f64
            + self.operation_byte_ns * work.operation_bytes as f64 / 1e3
            + self.network_byte_ns * work.network_bytes as f64 / 1e3
            + self.disk_byte_ns * work.disk_bytes as f64 / 1e3;
        micros_of(micros)
    }

    /// Checks the ranges.
    pub fn validate(&self) -> Result<(), String> {
        let fields = [
            ("turn_us", self.turn_us),
            ("datagram_us", self.datagram_us),
            ("network_byte_ns", self.network_byte_ns),
            ("disk_byte_ns", self.disk_byte_ns),
            ("sync_cpu_us", self.sync_cpu_us),
            ("operation_us", self.operation_us),
            ("operation_byte_ns", self.operation_byte_ns),
            ("wake_us", self.wake_us),
            ("sync_us", self.sync_us),
            ("sync_byte_ns", self.sync_byte_ns),
            ("wire_us", self.wire_us),
        ];
        for (name, value) in fields {
            if !(0.0..=1e6).contains(&value) {
                return Err(format!("{name} = {value} is not in 0..=1000000"));
            }
        }
        if self.sync_parallel == 0 {
            return Err("sync_parallel = 0: a disk does at least one sync at a time".to_owned());
        }
        Ok(())
    }
}

/// A duration in microseconds; 0 for a negative one.
pub(super) fn micros_of(micros: f64) -> Duration {
    Duration::from_secs_f64((micros / 1e6).max(0.0))
}
