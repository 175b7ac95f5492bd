//! The part of a value that each node gets, and the quorum of a write, as the policy picks them.

use super::Parameters;
use super::mix::Mix;
use distkv_bench::nearest_count;
use distkv_core::config::{EpochConfig, NamedPolicy, Quorums};
use distkv_core::paxos::planned_assignment;
use distkv_core::types::{Code, Epoch, NodeSet};

/// How a value is spread. A built-in policy may send more than this, but never less.
#[derive(Clone, Copy, Debug)]
pub(super) struct Spread {
    /// The part of the value that the leader and each awaited follower store.
    pub share: f64,
    /// The part that each of the other followers stores.
    spare_share: f64,
    /// The number of followers that are up.
    pub followers: usize,
    /// The number of followers that must acknowledge a write.
    pub awaited: usize,
    /// The same if the policy sends further shards to avoid waiting.
    pub fewest_awaited: usize,
}

impl Spread {
    /// The spread while the other clients of a closed loop have their writes in flight.
    pub fn under_load(trial: &Parameters, mix: &Mix) -> Option<Self> {
        let others = if trial.offered_ops_per_s > 0.0 { 0 } else { trial.clients.max(1) - 1 };
        let writes = f64::from(others) * mix.write_share;
        Self::new(trial, mix, trial.absent_count(), writes)
    }

    /// The spread on an idle cluster.
    pub fn idle(trial: &Parameters, mix: &Mix) -> Option<Self> {
        Self::new(trial, mix, trial.absent_count(), 0.0)
    }

    /// The spread of the records, which are loaded before any node fails.
    pub fn of_records(trial: &Parameters, mix: &Mix) -> Option<Self> {
        Self::new(trial, mix, 0, f64::from(trial.clients.max(1) - 1))
    }

    fn new(trial: &Parameters, mix: &Mix, absent: u8, writes_in_flight: f64) -> Option<Self> {
        let policy = trial.policy.parse::<NamedPolicy>().ok()?;
        let hybrid_bytes = EpochConfig::DEFAULT_HYBRID_BYTES;
        let (nodes, code) = (trial.nodes, trial.parsed_code().ok()?);
        let epoch =
            EpochConfig { epoch: Epoch(0), nodes, policy: policy.family(), code, hybrid_bytes };
        let epoch = epoch.checked().ok()?;
        let quorums = epoch.quorums();
        let running = u32::from(nodes.checked_sub(absent)?);
        if !trial.measures_distkv() || running < quorums.working {
            return None;
        }
        // Of values with mixed sizes, the long ones have most of the bytes.
        let least_bytes = if trial.has_one_length() { 1 } else { hybrid_bytes };
        let bytes = mix.stored_bytes.max(least_bytes.into());
        let [in_flight_bytes, bytes] = [writes_in_flight * bytes, bytes]
            .map(|bytes| usize::try_from(nearest_count(bytes)).unwrap_or(usize::MAX));
        let (code, c) =
            planned_assignment(policy, &epoch, NodeSet::first(running), in_flight_bytes, bytes);
        let (k, followers) = (f64::from(code.k()), running as usize - 1);
        let awaited = quorums.acks_needed(code.k().into(), c.into()) as usize - 1;
        let fewest = (quorums.nodes - quorums.prepare) as usize;
        Some(Self {
            share: f64::from(c) / k,
            spare_share: if policy.copies_to_quorum() { 1.0 } else { f64::from(c) } / k,
            followers,
            awaited: awaited.min(followers),
            fewest_awaited: if policy.family().is_adaptive() { fewest } else { awaited },
        })
    }

    /// The part of the value for each follower, beginning with the awaited ones.
    pub fn parts(self) -> impl Iterator<Item = f64> {
        (0..self.followers)
            .map(move |place| if place < self.awaited { self.share } else { self.spare_share })
    }

    /// The sum of all followers' parts.
    pub fn sent(self) -> f64 {
        self.parts().sum()
    }

    /// The number of nodes that are up.
    pub const fn running(self) -> usize {
        self.followers + 1
    }
}

impl Parameters {
    /// The nodes that may be lost at any moment without an acknowledged value, which are N - Q1.
    pub fn spare_nodes(&self) -> Option<u32> {
        let family = self.policy.parse::<NamedPolicy>().ok()?.family();
        let quorums = Quorums::of(family, self.parsed_code().ok()?, self.nodes.into());
        quorums.nodes.checked_sub(quorums.prepare)
    }

    /// The replication that survives as many disk failures as the trial's erasure code; None if that
    /// would need all nodes.
    pub fn equally_durable_copies(&self) -> Option<Code> {
        let code = self.parsed_code().ok().filter(|code| code.k() > 1)?;
        format!("1+{}", code.n() - code.k()).parse().ok()
    }

    /// True if followers pass the values on, so that the leader sends each once.
    pub fn is_relayed(&self) -> bool {
        self.policy.parse().is_ok_and(NamedPolicy::is_relayed)
    }

    /// True if the policy chooses the number of shards by what it measures.
    pub fn adapts_shards(&self) -> bool {
        self.policy.parse().is_ok_and(|policy: NamedPolicy| policy.family().is_adaptive())
    }

    /// The number of nodes that are down during the run.
    pub(crate) const fn absent_count(&self) -> u8 {
        if self.failed_nodes_return { 0 } else { self.failed_nodes }
    }
}
