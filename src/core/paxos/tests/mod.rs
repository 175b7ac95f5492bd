//! Paxos over a scripted network and a log in memory: the protocol's rules, and small random runs.

mod adaptive;
mod bounds;
mod checks;
mod cluster;
mod confirmers;
mod copies;
mod decision;
mod digests;
mod dispersed;
mod elections;
mod findings;
mod full_disks;
mod gathering;
mod hedging;
mod laws;
mod long_values;
mod member_runs;
mod membership;
#[cfg(feature = "models")]
mod model;
mod random;
mod restoring;
mod roll_calls;
mod serving;
mod shown;
