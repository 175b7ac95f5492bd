//! Errors in a cluster file, each with what to do about it.

use crate::types::NODES_MAX;
use thiserror::Error;

/// An error in a cluster configuration.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum ConfigError {
    #[error("cluster file: {0}")]
    Syntax(String),
    #[error("cluster file: {count} nodes; give between 1 and {NODES_MAX} [[node]] tables")]
    NodeCount { count: usize },
    #[error("cluster file: node id {id} is too large; ids are below {NODES_MAX}")]
    NodeId { id: u8 },
    #[error("cluster file: node id {id} is given twice; every [[node]] needs its own id")]
    DuplicateId { id: u8 },
    #[error("cluster file: address {address} is given to node {first} and node {second}")]
    DuplicateAddress { address: String, first: u8, second: u8 },
    #[error("cluster file: node {id}: address '{address}' is not of the form IP:PORT or HOST:PORT")]
    Address { id: u8, address: String },
    #[error(
        "code {code} has {n} shards but the cluster has {nodes} nodes; each node stores one shard, \
         so k + m must be {nodes}"
    )]
    CodeSize { code: String, n: u8, nodes: usize },
    #[error("unsafe configuration: {inequality}; {advice}")]
    Unsafe { inequality: String, advice: String },
    /// An unknown policy name, from a cluster file or a command-line option.
    #[error("policy: '{text}' is not one of {names}")]
    Policy { text: String, names: String },
    #[error("cluster file: {key}: {problem}")]
    Value { key: &'static str, problem: String },
}
