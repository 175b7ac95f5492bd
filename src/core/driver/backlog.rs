//! Keeps a node answering while its log waits for the disk.
//!
//! Starting a segment takes several syncs in a row. On a slow disk, a node that waited for them would
//! be taken for dead. So the log works on another thread, and the replica's requests for it queue up.
//!
//! Invariants: the log gets all requests in their order. Nothing counts as durable any sooner (rule 9).
//! A node takes no more input once the backlog has [`BACKLOG_BYTES_MAX`].

use super::{Network, record_bytes};
use crate::replica::{Output, Replica};
use crate::time::Instant;
use std::collections::VecDeque;

/// The outputs that need the log, the oldest first.
#[derive(Debug, Default)]
pub(super) struct Backlog {
    outputs: VecDeque<Output>,
    bytes: usize,
}

impl Backlog {
    pub(super) fn len(&self) -> usize {
        self.outputs.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.outputs.is_empty()
    }

    pub(super) fn push(&mut self, output: Output) {
        self.bytes += weight_of(&output);
        self.outputs.push_back(output);
    }

    pub(super) fn pop(&mut self) -> Option<Output> {
        self.outputs.pop_front().inspect(|output| self.bytes -= weight_of(output))
    }
}

/// A node without its log.
#[derive(Debug)]
pub struct Responder<'a> {
    /// The machine. Datagrams and timers go to it directly, before [`Self::respond`].
    pub replica: &'a mut Replica,
    pub(super) backlog: &'a mut Backlog,
    /// The card accepts nothing until then.
    pub(super) held_until: &'a mut Option<Instant>,
}

impl Responder<'_> {
    /// True if the node may take more input.
    #[must_use]
    pub const fn has_room(&self) -> bool {
        self.backlog.bytes < BACKLOG_BYTES_MAX
    }

    /// Does all that the replica asks of the network, and keeps what it asks of the log.
    pub fn respond<D>(&mut self, network: &mut impl Network<D>) {
        self.hold(network);
        while let Some(output) = self.next_for_log(network) {
            self.backlog.push(output);
        }
    }

    /// Does what the replica asks, up to the next output that needs the log.
    pub(super) fn next_for_log<D>(&mut self, network: &mut impl Network<D>) -> Option<Output> {
        loop {
            match self.replica.poll_output(network.now())? {
                Output::Transmit(transmit) => {
                    network.send(transmit);
                    self.hold(network);
                }
                Output::Control { caller, command } => {
                    let answer = network.control(&command);
                    self.replica.handle_controlled(network.now(), caller, answer);
                }
                Output::Trace(line) => network.trace(line),
                output @ (Output::Persist { .. }
                | Output::Read { .. }
                | Output::ReadIndex { .. }
                | Output::Reclaim { .. }) => return Some(output),
            }
        }
    }

    /// Lets the replica send only as much as the card accepts.
    pub(super) fn hold<D>(&mut self, network: &mut impl Network<D>) {
        let room = network.room();
        *self.held_until = (room.bytes == 0).then_some(room.ready_at);
        self.replica.hold_transmits(room.bytes);
    }
}

/// An estimate of the memory that `output` holds.
fn weight_of(output: &Output) -> usize {
    let Output::Persist { records, .. } = output else { return ENTRY_BYTES };
    records.iter().map(|record| record_bytes(record) + ENTRY_BYTES).sum()
}

const ENTRY_BYTES: usize = 256;
/// About half a second of a gigabit link.
const BACKLOG_BYTES_MAX: usize = 64 << 20;
