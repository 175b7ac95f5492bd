//! Floors: what the machine's sockets and disk allow for a load of puts, without any store.
//!
//! A floor moves as many bytes as DistKV does with the same code and durability, and waits for
//! as many nodes. It has no checksums, coding, index, sessions, retries or compaction, and keeps no
//! data. Its nodes are threads of this process.

mod link;
mod new_files;
mod node;
mod raw_file;
#[cfg(test)]
mod tests;

pub use node::{KEPT_BYTES, NodePlan};
pub use raw_file::RawFile;

use super::target::{Target, TargetCompletion, TargetError, TargetOp, TargetOutcome};
use crate::cancel::CancelFlag;
use distkv_core::resources::NodeResources;
use link::Link;
use node::Node;
use std::collections::VecDeque;
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};
use thiserror::Error;

/// A running floor, with the generator's end of it.
pub struct Floor {
    link: Link,
    nodes: Vec<Node>,
    /// The clients of the puts that are under way, which end in this order.
    waiting: VecDeque<usize>,
    answered: u64,
    /// The time of the last answer, or of the first put after a pause.
    progress_at: Instant,
    timeout: Duration,
    cancel: CancelFlag,
}

/// The work that a floor does for a put.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FloorKind {
    /// The value travels to a leader and a share of it to each follower. All write their share.
    Bare,
    /// Each node writes its share when the generator says so. No value travels.
    Disk,
}

/// The size of a floor, and the load that it must take.
#[derive(Clone, Copy, Debug)]
pub struct FloorPlan {
    /// The number of nodes.
    pub nodes: u8,
    /// The number of nodes that must have written a put before it is answered.
    pub quorum: usize,
    /// The length of every value.
    pub value_bytes: usize,
    /// The most puts that are in flight at once.
    pub clients: usize,
    /// The longest wait for an answer.
    pub timeout: Duration,
    /// The settings of each node.
    pub node: NodePlan,
}

/// The reason why a floor cannot start.
#[derive(Debug, Error)]
pub enum FloorError {
    /// The system's socket buffers would hold the clients back. They need this many bytes.
    #[error("the values in flight need sysctl net.core.rmem_max={0}")]
    SmallBuffers(usize),
    /// A socket, a file or a thread could not be created.
    #[error("{0}")]
    System(String),
}

impl Floor {
    /// Starts the nodes, with their files in `dir`.
    pub fn start(
        kind: FloorKind,
        plan: FloorPlan,
        dir: &Path,
        cancel: &CancelFlag,
    ) -> Result<Self, FloorError> {
        let FloorPlan { nodes, quorum, value_bytes, clients, timeout, node } = plan;
        let links = (0..=nodes).map(|_| Link::new()).collect::<io::Result<Vec<Link>>>();
        let mut links = links.map_err(|error| FloorError::System(error.to_string()))?;
        let mut link = links.pop().expect("one link more than nodes was made");
        match kind {
            FloorKind::Bare => {
                let (leader, followers) = links.split_at_mut(1);
                leader[0].lead(followers, quorum - 1, node.share_bytes);
                link.lead(leader, 1, value_bytes);
            }
            FloorKind::Disk => link.lead(&mut links, quorum, 0),
        }
        if let Some(bytes) = link.lacking_buffer_bytes(clients) {
            return Err(FloorError::SmallBuffers(bytes));
        }
        let start =
            |(link, number)| Node::start(number, link, node, dir).map_err(FloorError::System);
        Ok(Self {
            link,
            nodes: links.into_iter().zip(0..).map(start).collect::<Result<_, _>>()?,
            waiting: VecDeque::new(),
            answered: 0,
            progress_at: Instant::now(),
            timeout,
            cancel: cancel.clone(),
        })
    }

    /// The resources that each node has used since its start, without a role.
    pub fn resources(&self) -> Vec<NodeResources> {
        self.nodes.iter().map(Node::used).collect()
    }

    /// The reason why a node has ended by itself, if one has.
    pub fn failure(&self) -> Option<String> {
        self.nodes.iter().find_map(Node::failure)
    }
}

impl Target for Floor {
    fn submit(&mut self, client: usize, _put: TargetOp) {
        if self.waiting.is_empty() {
            self.progress_at = Instant::now();
        }
        self.waiting.push_back(client);
    }

    /// May return after the deadline, which in a closed loop delays no operation.
    fn wait(
        &mut self,
        completions: &mut Vec<TargetCompletion>,
        _deadline: Instant,
    ) -> Result<(), TargetError> {
        TargetError::check(Some(&self.cancel))?;
        let submitted = self.answered + self.waiting.len() as u64;
        let exchanged = self.link.pass_on(submitted).and_then(|()| self.link.receive());
        exchanged.map_err(|error| TargetError { reason: error.to_string() })?;
        while self.answered < self.link.acknowledged()
            && let Some(client) = self.waiting.pop_front()
        {
            let (outcome, completed_at) = (TargetOutcome::Done { version: None }, Instant::now());
            completions.push(TargetCompletion { client, outcome, served_at: None, completed_at });
            (self.answered, self.progress_at) = (self.answered + 1, completed_at);
        }
        let is_silent = !self.waiting.is_empty() && self.progress_at.elapsed() > self.timeout;
        let silence = || format!("no response within {} s", self.timeout.as_secs());
        let silence = is_silent.then(silence);
        let reason = if completions.is_empty() { self.failure().or(silence) } else { None };
        reason.map_or(Ok(()), |reason| Err(TargetError { reason }))
    }
}
