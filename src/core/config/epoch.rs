//! One configuration epoch: what a chosen log entry fixes for all slots after it (rule 11).
//!
//! The cluster file defines the first epoch. Each later one arrives with its members in a
//! [`super::Configuration`], the header of a log entry: every node receives headers in full, and
//! the Paxos machine reads this one when it is applied.

use super::policy::{check, default_code};
use super::{ConfigError, Policy, Quorums};
use crate::types::{Code, DecodeError, Epoch, NODES_MAX, Reader, Writer, invalid};

/// The policy, erasure code and cluster size of one configuration epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EpochConfig {
    /// The epoch number. The cluster file defines epoch 0.
    pub epoch: Epoch,
    /// Number of nodes, N.
    pub nodes: u8,
    /// The policy for values of this epoch.
    pub policy: Policy,
    /// The erasure code for values of this epoch.
    pub code: Code,
    /// The size in bytes below which the `hybrid` policy replicates a value in full.
    pub hybrid_bytes: u32,
}

impl EpochConfig {
    /// The default of [`Self::hybrid_bytes`].
    pub const DEFAULT_HYBRID_BYTES: u32 = 4096;

    /// Validates the epoch, and sets the code to (1, N - 1) if the policy is `replicate`.
    ///
    /// # Errors
    /// [`ConfigError`] if the code does not match the number of nodes or a quorum inequality is
    /// violated.
    pub fn checked(mut self) -> Result<Self, ConfigError> {
        if self.policy == Policy::Replicate {
            self.code = self.copies();
        }
        if self.code.n() != self.nodes {
            let (code, n) = (self.code.to_string(), self.code.n());
            return Err(ConfigError::CodeSize { code, n, nodes: usize::from(self.nodes) });
        }
        check(self.policy, self.code, u32::from(self.nodes))?;
        Ok(self)
    }

    /// Returns the quorum sizes for the policy, the code and N.
    pub fn quorums(&self) -> Quorums {
        Quorums::of(self.policy, self.code, u32::from(self.nodes))
    }

    /// Returns true if the code is wide, meaning that k exceeds F + 1 under `craft` or `hybrid`.
    pub fn is_wide(&self) -> bool {
        let largest = self.policy.largest_k(self.nodes.into());
        largest.is_some_and(|largest| u32::from(self.code.k()) > largest)
    }

    /// Returns the default code after a membership change to `nodes` members.
    ///
    /// A wide code gains data shards when the cluster grows and loses parity shards when it
    /// shrinks, so that every prepare quorum can still reconstruct older values. If the cluster
    /// size changes, the new code has at least one parity shard, unless only one node remains.
    ///
    /// # Errors
    /// [`ConfigError`] if no such code exists.
    pub fn code_for(&self, nodes: u8) -> Result<Code, ConfigError> {
        if nodes == self.code.n() {
            return Ok(self.code);
        }
        let k = match self.is_wide() {
            true => nodes - self.code.m().min(nodes.saturating_sub(self.code.k())),
            false => default_code(self.policy, self.code.k(), nodes)?.k(),
        };
        let k = k.min(nodes.saturating_sub(1)).max(1);
        Code::new(k, nodes.saturating_sub(k))
            .map_err(|error| ConfigError::Value { key: "code", problem: error.to_string() })
    }

    /// Returns the code for full replication, (1, N - 1). It is used for replicated values and for
    /// values without a payload.
    pub fn copies(&self) -> Code {
        Code::new(1, self.nodes.saturating_sub(1)).expect("1 to NODES_MAX nodes")
    }

    /// Appends the encoded epoch to `to`.
    pub(crate) fn write(&self, to: &mut Writer) {
        to.u64(self.epoch.0);
        to.u8(self.nodes);
        let policy = Policy::ALL.iter().position(|policy| *policy == self.policy);
        to.u8(policy.and_then(|at| u8::try_from(at).ok()).unwrap_or(u8::MAX));
        to.u8(self.code.k());
        to.u8(self.code.m());
        to.u32(self.hybrid_bytes);
    }

    /// Decodes the output of [`Self::write`].
    pub(crate) fn read(from: &mut Reader) -> Result<Self, DecodeError> {
        let epoch = Epoch(from.counter("epoch")?);
        let nodes = from.u8("nodes")?;
        let policy = from.u8("policy")?;
        let (k, m) = (from.u8("k")?, from.u8("m")?);
        let hybrid_bytes = from.u32("hybrid_bytes")?;
        let policy =
            *Policy::ALL.get(usize::from(policy)).ok_or_else(|| invalid("policy", policy))?;
        let code = Code::new(k, m).map_err(|_| invalid("code", k))?;
        if nodes == 0 || nodes > NODES_MAX {
            return Err(invalid("nodes", nodes));
        }
        let read = Self { epoch, nodes, policy, code, hybrid_bytes };
        // `write` only encodes checked epochs, so one that `checked` would change is invalid.
        read.checked().ok().filter(|checked| *checked == read).ok_or_else(|| invalid("code", k))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::Bytes;

    fn written(epoch: &EpochConfig) -> Bytes {
        let mut to = Writer::new();
        epoch.write(&mut to);
        to.finish().concat().into()
    }

    #[test]
    fn an_epoch_survives_the_log() {
        for policy in Policy::ALL {
            let code = Code::new(3, 2).unwrap();
            let epoch = EpochConfig { epoch: Epoch(7), nodes: 5, policy, code, hybrid_bytes: 99 };
            let epoch = epoch.checked().unwrap();
            let bytes = written(&epoch);
            assert_eq!(EpochConfig::read(&mut Reader::new(bytes.clone())), Ok(epoch));
            for cut in 0..bytes.len() {
                let mut from = Reader::new(bytes.slice(..cut));
                assert!(EpochConfig::read(&mut from).is_err(), "cut at {cut}");
            }
        }
        let code = Code::new(4, 1).unwrap();
        let epoch = Epoch(1);
        let wide =
            EpochConfig { epoch, nodes: 5, policy: Policy::Crossword, code, hybrid_bytes: 0 };
        assert!(wide.checked().is_err());
        assert!(EpochConfig::read(&mut Reader::new(written(&wide))).is_err());
    }
}
