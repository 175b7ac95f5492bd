//! Injects the faults of an experiment file into a trial's cluster while it runs.
//!
//! `faults = [{ at_ms = 2000, do = "kill leader" }, { at_ms = 5000, do = "restart" }]` counts from
//! the start of the measured window. The generator's own loop injects the faults, so one mechanism
//! serves real and virtual time.

use super::tested_store::{TestedStore, data_holder};
use super::trial::{ClientSide, TrialConfig};
use crate::quantity;
use distkv_bench::Measurement;
use distkv_bench::{Target, TargetCompletion, TargetError, TargetOp};
use distkv_core::config::Policy;
use distkv_core::kv::Admin;
use distkv_core::types::{Code, NodeId};
use distkv_store::system::control::NetemCommand;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeSet, VecDeque};
use std::str::FromStr;
use std::time::{Duration, Instant};

/// One fault of a time line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FaultStep {
    /// Time from the start of the measured window.
    pub at_ms: u64,
    /// The action; see [`FaultAction`].
    #[serde(rename = "do")]
    pub action: String,
}

/// An action on a cluster.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum FaultAction {
    /// `kill leader`: kills its process without warning.
    KillLeader,
    /// `kill follower`: kills a node that does not lead.
    KillFollower,
    /// `kill data holder`: kills a follower whose home shard is a data shard, so that coded reads
    /// must decode; any follower if none has one.
    KillDataHolder,
    /// `kill balancer`: kills the first balancer that runs.
    KillBalancer,
    /// `restart`: starts all killed processes again.
    Restart,
    /// `pause leader`: pauses its process.
    PauseLeader,
    /// `resume`: ends the pause.
    Resume,
    /// `loss 5`: loses this percentage of the datagrams between nodes.
    Loss(f64),
    /// `delay 10`: delays datagrams between nodes by this many milliseconds.
    Delay(f64),
    /// `rate 50`: limits what each node sends, in Mbit/s; 0 is no limit.
    Rate(f64),
    /// `partition leader`: separates the largest minority of nodes that includes the leader.
    PartitionLeader,
    /// `partition followers`: separates the largest minority of nodes, all of them followers.
    PartitionFollowers,
    /// `heal`: ends partitions, and restores the trial's own loss and delay.
    Heal,
    /// `size 4096`: sets the length of later values, up to that of the trial.
    Size(u32),
    /// `policy craft 3+2`: sets the policy and the code of later values.
    Policy(Policy, Code),
}

impl FaultAction {
    /// True if the action can cause an election, at once or when it is undone.
    pub(super) const fn can_elect(self) -> bool {
        match self {
            Self::KillLeader
            | Self::PauseLeader
            | Self::PartitionLeader
            | Self::PartitionFollowers => true,
            Self::KillFollower
            | Self::KillDataHolder
            | Self::KillBalancer
            | Self::Size(_)
            | Self::Restart
            | Self::Resume
            | Self::Loss(_)
            | Self::Delay(_)
            | Self::Rate(_)
            | Self::Heal
            | Self::Policy(..) => false,
        }
    }

    /// Converts the action to a fault of the cluster of `trial`, and returns its name for the time
    /// line, too. `ranks` finds the running nodes in order, from the leader on.
    ///
    /// # Errors
    /// The reason why the action is impossible.
    pub(super) fn on_cluster(
        self,
        trial: &TrialConfig,
        ranks: impl FnOnce() -> Result<Vec<NodeId>, String>,
    ) -> Result<(ClusterFault, String), String> {
        let kill = |ranks: &[NodeId], place: usize| -> Result<(ClusterFault, String), String> {
            let node = *ranks.get(place).ok_or("too few nodes run")?;
            Ok((ClusterFault::Kill(node), format!("kill {node}")))
        };
        let network = |loss, delay_ms, rate_mbit| {
            let command = NetemCommand { loss, delay_ms, rate_mbit, ..NetemCommand::default() };
            ClusterFault::Network(command)
        };
        match self {
            Self::KillLeader => kill(&ranks()?, 0),
            Self::KillFollower => kill(&ranks()?, 1),
            Self::KillDataHolder => {
                let code = trial.parsed_code().map_err(|error| error.to_string())?;
                let ranks = ranks()?;
                kill(&ranks, data_holder(&ranks, code.k()))
            }
            Self::KillBalancer => Err("there is no balancer".to_owned()),
            Self::Size(_) => Err("the size of values is the generator's".to_owned()),
            Self::Restart => Ok((ClusterFault::Restart, "restart".to_owned())),
            Self::PauseLeader => {
                let node = *ranks()?.first().ok_or("no node runs")?;
                Ok((ClusterFault::Pause(node), format!("pause {node}")))
            }
            Self::Resume => Ok((ClusterFault::Resume, "resume".to_owned())),
            Self::Loss(percent) => {
                Ok((network(Some(percent / 100.0), None, None), format!("loss {percent} %")))
            }
            Self::Delay(ms) => Ok((network(None, Some(ms), None), format!("delay {ms} ms"))),
            Self::Rate(mbit) => Ok((network(None, None, Some(mbit)), format!("{mbit} Mbit/s"))),
            Self::PartitionLeader => Ok(partition(trial, ranks()?, 0)),
            Self::PartitionFollowers => Ok(partition(trial, ranks()?, 1)),
            Self::Heal => {
                // Partitions, loss and delay end, and the bandwidth stays.
                let (loss, delay_ms) = (Some(trial.loss_percent / 100.0), Some(trial.delay_ms));
                let heal = Some(Vec::new());
                let command = NetemCommand { heal, loss, delay_ms, ..NetemCommand::default() };
                Ok((ClusterFault::Network(command), "heal".to_owned()))
            }
            Self::Policy(policy, code) => {
                let admin = Admin::Policy { policy, k: code.k(), m: code.m(), hybrid_bytes: None };
                Ok((ClusterFault::Ask(admin), format!("policy {policy} {code}")))
            }
        }
    }
}

/// A fault as a cluster carries it out.
pub(super) enum ClusterFault {
    Kill(NodeId),
    /// Starts all killed processes again.
    Restart,
    Pause(NodeId),
    Resume,
    /// Separates the first nodes from all others, and the clients from the second ones.
    Part(Vec<NodeId>, Vec<NodeId>),
    /// Changes the network between all nodes.
    Network(NetemCommand),
    Ask(Admin),
}

/// Separates the largest minority of the nodes from the others. `skip` is 0 to begin with the
/// leader, 1 to spare it.
fn partition(trial: &TrialConfig, ranks: Vec<NodeId>, skip: usize) -> (ClusterFault, String) {
    let minority = (usize::from(trial.nodes) - 1) / 2;
    let side: Vec<NodeId> = ranks.into_iter().skip(skip).take(minority).collect();
    let others = (0..trial.nodes).map(NodeId).filter(|node| !side.contains(node));
    let unreached = match trial.client_side {
        ClientSide::Both => Vec::new(),
        ClientSide::Minority => others.collect(),
        ClientSide::Majority => side.clone(),
    };
    let names: Vec<String> = side.iter().map(ToString::to_string).collect();
    let name = format!("partition: {} apart", names.join(", "));
    (ClusterFault::Part(side, unreached), name)
}

impl FromStr for FaultAction {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let number = |word: &str, high: f64| {
            let number = word.parse::<f64>().ok().filter(|number| (0.0..=high).contains(number));
            number.ok_or_else(|| format!("'{text}': {word} is not a number in 0..={high}"))
        };
        Ok(match words.as_slice() {
            ["kill", "leader"] => Self::KillLeader,
            ["kill", "follower"] => Self::KillFollower,
            ["kill", "data", "holder"] => Self::KillDataHolder,
            ["kill", "balancer"] => Self::KillBalancer,
            ["restart"] => Self::Restart,
            ["pause", "leader"] => Self::PauseLeader,
            ["resume"] => Self::Resume,
            ["loss", percent] => Self::Loss(number(percent, 100.0)?),
            ["delay", millis] => Self::Delay(number(millis, 10_000.0)?),
            ["rate", mbit] => Self::Rate(number(mbit, 1e6)?),
            ["size", bytes] => Self::Size(
                bytes.parse().map_err(|_| format!("'{text}': {bytes} is no number of bytes"))?,
            ),
            ["partition", "leader"] => Self::PartitionLeader,
            ["partition", "followers"] => Self::PartitionFollowers,
            ["heal"] => Self::Heal,
            ["policy", policy, code] => Self::Policy(
                policy.parse().map_err(|error| format!("'{text}': {error}"))?,
                code.parse().map_err(|error| format!("'{text}': {error}"))?,
            ),
            _ => {
                return Err(format!(
                    "'{text}' is no fault; there are: kill leader, kill follower, kill data \
                     holder, kill balancer, restart, pause leader, resume, loss PERCENT, \
                     delay MS, rate MBIT, size BYTES, partition leader, partition followers, heal, \
                     policy NAME K+M"
                ));
            }
        })
    }
}

/// The clients after a `heal`.
struct Healing {
    since: Instant,
    /// Clients whose present operation was submitted after the `heal`.
    asked: BTreeSet<usize>,
    /// Clients with a successful operation that was submitted after the `heal`.
    served: BTreeSet<usize>,
}

/// A target that injects the faults of a time line into its store.
pub(super) struct FaultedTarget<'a> {
    tested: &'a mut dyn TestedStore,
    from: Instant,
    steps: VecDeque<(u64, FaultAction, String)>,
    /// The injected faults, the number of those that failed, and the times from a `heal` until
    /// every client had a successful operation that was submitted after it. In an open loop, some
    /// clients may submit nothing, so this may never be reached.
    pub(super) noted: Measurement,
    clients: usize,
    healing: Option<Healing>,
    /// Largest length of a value; longer values are cut.
    value_bytes: usize,
}

impl<'a> FaultedTarget<'a> {
    /// Injects each of `steps` at its time, counted from now. The actions must be valid, because
    /// others are skipped.
    pub(super) fn new(
        tested: &'a mut dyn TestedStore,
        steps: &[FaultStep],
        clients: usize,
    ) -> Self {
        let read =
            |step: &FaultStep| Some((step.at_ms, step.action.parse().ok()?, step.action.clone()));
        let mut steps: Vec<_> = steps.iter().filter_map(read).collect();
        steps.sort_by_key(|(at_ms, ..)| *at_ms);
        Self {
            from: tested.target().now(),
            steps: steps.into(),
            noted: Measurement::default(),
            tested,
            clients,
            healing: None,
            value_bytes: usize::MAX,
        }
    }

    /// Injects the due faults, and returns the time of the next one. A fault that is impossible,
    /// such as killing a leader when none leads, is recorded and is no error.
    fn inject_due(&mut self) -> Option<Instant> {
        while let Some((at_ms, ..)) = self.steps.front() {
            let at = self.from + Duration::from_millis(*at_ms);
            if at > self.tested.target().now() {
                return Some(at);
            }
            let Some((_, action, text)) = self.steps.pop_front() else { break };
            let done = if let FaultAction::Size(bytes) = action {
                self.value_bytes = bytes as usize;
                Ok(text.clone())
            } else {
                self.tested.inject(action)
            };
            let is_done = done.is_ok();
            let name = done.unwrap_or_else(|reason| {
                let not_done = self.noted.numbers.entry(quantity::FAULTS_NOT_DONE.to_owned());
                *not_done.or_default() += 1.0;
                format!("{text}: not done, {reason}")
            });
            let elapsed = self.tested.target().now().saturating_duration_since(self.from);
            let at_ms = u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX);
            self.noted.events.push((at_ms, name));
            if is_done && action == FaultAction::Heal {
                self.healing = Some(Healing {
                    since: self.tested.target().now(),
                    asked: BTreeSet::new(),
                    served: BTreeSet::new(),
                });
            }
        }
        None
    }
}

impl Target for FaultedTarget<'_> {
    fn submit(&mut self, client: usize, mut op: TargetOp) {
        if let TargetOp::Put { value, .. } = &mut op {
            value.truncate(self.value_bytes);
        }
        if let Some(healing) = &mut self.healing {
            healing.asked.insert(client);
        }
        self.tested.target().submit(client, op);
    }

    fn wait(
        &mut self,
        completions: &mut Vec<TargetCompletion>,
        deadline: Instant,
    ) -> Result<(), TargetError> {
        let next = self.inject_due();
        let deadline = next.map_or(deadline, |next| next.min(deadline));
        let known = completions.len();
        self.tested.target().wait(completions, deadline)?;
        if let Some(healing) = &mut self.healing {
            for completion in &completions[known..] {
                if healing.asked.contains(&completion.client) && !completion.outcome.is_bad() {
                    healing.served.insert(completion.client);
                }
            }
            if healing.served.len() == self.clients {
                let last = completions[known..].iter().map(|completion| completion.completed_at);
                let last = last.max().unwrap_or(healing.since);
                let healed_ms = last.saturating_duration_since(healing.since).as_secs_f64() * 1e3;
                self.noted.samples.entry(quantity::HEAL_MS.to_owned()).or_default().push(healed_ms);
                self.healing = None;
            }
        }
        Ok(())
    }

    fn now(&self) -> Instant {
        self.tested.now()
    }

    fn has_virtual_time(&self) -> bool {
        self.tested.has_virtual_time()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_action_is_read_and_others_are_refused_with_what_there_is() {
        for text in [
            "kill leader",
            "kill balancer",
            "restart",
            "loss 5",
            "rate 50",
            "heal",
            "policy craft 3+2",
        ] {
            text.parse::<FaultAction>().unwrap();
        }
        assert_eq!("delay 2.5".parse(), Ok(FaultAction::Delay(2.5)));
        assert_eq!("size 4096".parse(), Ok(FaultAction::Size(4096)));
        assert_eq!("kill data holder".parse(), Ok(FaultAction::KillDataHolder));
        for text in ["kill", "loss 200", "rate x", "policy craft", "policy none 3+2", ""] {
            let error = text.parse::<FaultAction>().unwrap_err();
            assert!(error.contains(&format!("'{text}'")), "{error}");
        }
    }
}
