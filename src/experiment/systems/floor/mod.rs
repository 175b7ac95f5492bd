//! Floors: what the machine's sockets and disk allow for a trial's puts, without any store.
//!
//! A floor moves as many bytes as DistKV does with the trial's code and durability, and waits for
//! as many nodes. It has no checksums, coding, index, sessions, retries or compaction, and keeps no
//! data. Its nodes are threads of this process, and the generator is that of every trial.

mod link;
mod new_files;
mod node;
pub(crate) mod raw_file;
#[cfg(test)]
mod tests;

use super::{Rest, TestedStore, Used};
use crate::model::error::{TrialError, failed};
use crate::model::trial::Parameters;
use crate::model::trial::faults::Fault;
use crate::model::trial::store::FloorKind;
use distkv_bench::{CancelFlag, Target, TargetCompletion, TargetError, TargetOp, TargetOutcome};
use distkv_core::config::{Policy, Quorums};
use link::Link;
use node::{Node, NodePlan};
use std::collections::VecDeque;
use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

/// A running floor, with the generator's end of it.
pub(crate) struct Floor {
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

/// All that a floor takes from the trial's parameters.
#[derive(Debug)]
pub(crate) struct FloorPlan {
    nodes: u8,
    quorum: usize,
    value_bytes: usize,
    timeout: Duration,
    node: NodePlan,
}

impl FloorPlan {
    pub(crate) fn of(trial: &Parameters) -> Result<Self, TrialError> {
        let code = trial.parsed_code().map_err(failed)?;
        let quorum = Quorums::of(Policy::Craft, code, trial.nodes.into()).accept;
        let quorum = quorum.min(trial.nodes.into()) as usize;
        let value_bytes = usize::try_from(trial.value_bytes).map_err(failed)?;
        let share_bytes = value_bytes.div_ceil(code.k().into()) + HEADER_BYTES;
        let durability = trial.durability.parse().map_err(failed)?;
        let new_file_bytes = trial.is_floor_of_new_files().then_some(trial.segment_bytes.into());
        let node = NodePlan { share_bytes, new_file_bytes, durability, nice: trial.nice };
        Ok(Self {
            nodes: trial.nodes,
            quorum,
            value_bytes,
            timeout: trial.operation_timeout(),
            node,
        })
    }
}

impl Floor {
    /// Starts the nodes, with their files in `dir`.
    ///
    /// # Errors
    /// [`TrialError::Skipped`] if the system's socket buffers would hold the clients back.
    pub(crate) fn start(
        kind: FloorKind,
        trial: &Parameters,
        dir: &Path,
        cancel: &CancelFlag,
    ) -> Result<Self, TrialError> {
        let FloorPlan { nodes, quorum, value_bytes, timeout, node: plan } = FloorPlan::of(trial)?;
        let links = (0..=nodes).map(|_| Link::new()).collect::<io::Result<Vec<Link>>>();
        let mut links = links.map_err(failed)?;
        let mut link = links.pop().expect("one link more than nodes was made");
        match kind {
            FloorKind::Bare => {
                let (leader, followers) = links.split_at_mut(1);
                leader[0].lead(followers, quorum - 1, plan.share_bytes);
                link.lead(leader, 1, value_bytes);
            }
            FloorKind::Disk => link.lead(&mut links, quorum, 0),
        }
        if let Some(bytes) = link.lacking_buffer_bytes(trial.sessions()) {
            let (store, clients) = (&trial.store, trial.sessions());
            let remedy = format!("sysctl net.core.rmem_max={bytes}");
            let note = format!("{store}: skipped, the values of {clients} clients need {remedy}");
            return Err(TrialError::Skipped(note));
        }
        let start = |(link, number)| Node::start(number, link, plan, dir).map_err(failed);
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
        let reason = if completions.is_empty() { self.broken().or(silence) } else { None };
        reason.map_or(Ok(()), |reason| Err(TargetError { reason }))
    }
}

impl TestedStore for Floor {
    fn target(&mut self) -> &mut dyn Target {
        self
    }

    fn now(&self) -> Instant {
        Instant::now()
    }

    fn set_loading(&mut self, _is_loading: bool) {}

    fn used(&mut self) -> Result<Used, TrialError> {
        Ok(self.nodes.iter().map(Node::used).collect())
    }

    fn settle(&mut self, _rest: Rest) -> Result<Option<String>, TrialError> {
        Ok(None)
    }

    fn inject(&mut self, _action: Fault) -> Result<String, String> {
        Err("faults can be injected only into DistKV clusters".to_owned())
    }

    fn broken(&mut self) -> Option<String> {
        self.nodes.iter().find_map(Node::failure)
    }

    fn stop(&mut self) -> Vec<String> {
        Vec::new()
    }
}

/// About what a put costs a node of DistKV beside its share: key, names, digests and headers.
const HEADER_BYTES: usize = 100;
