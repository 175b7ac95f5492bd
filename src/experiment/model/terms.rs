//! The names that readers see for systems, sites, operations and remarks.
//!
//! Files keep the keys that these names stand for. The names of parameters and metrics are in their
//! tables.

use super::trial::{DISTKV, Parameters};
use super::{quantity, remarks};
use distkv_core::types::Code;
use distkv_store::system::quoting::one_line;

/// The names of the system that a policy, or a baseline without a protocol, stands for.
struct System {
    policy: &'static str,
    /// The name without a code.
    family: &'static str,
    /// The name with the `{code}`, or with the number of `{nodes}`.
    pattern: &'static str,
}

const fn system(policy: &'static str, family: &'static str, pattern: &'static str) -> System {
    System { policy, family, pattern }
}

const SYSTEMS: [System; 11] = [
    system("replicate", "Replication", "Replication ({nodes}x)"),
    system("chain", "Chain replication", "Chain replication ({nodes}x)"),
    system("craft", "Erasure coding", "EC {code}"),
    system("hybrid", "EC (Hybrid)", "EC {code} (Hybrid)"),
    system("crossword", "Crossword", "Crossword {code}"),
    system("flexraft", "FlexRaft", "FlexRaft {code}"),
    system("rs-paxos", "RS-Paxos", "RS-Paxos {code}"),
    system("bare", "Raw I/O", "Raw I/O {code}"),
    system("bare-new", "Raw I/O, new files", "Raw I/O {code}, new files"),
    system("disk", "Raw disk I/O", "Raw disk I/O {code}"),
    system("disk-new", "Raw disk I/O, new files", "Raw disk I/O {code}, new files"),
];

/// The stores whose names have capitals.
const STORES: [(&str, &str); 3] = [(DISTKV, "DistKV"), ("redis", "Redis"), ("ceph", "Ceph")];

/// The built-in regions. A site of the user's keeps its name.
const SITES: [(&str, &str); 7] = [
    ("east-us", "East US"),
    ("central-us", "Central US"),
    ("west-us", "West US"),
    ("north-europe", "North Europe"),
    ("west-europe", "West Europe"),
    ("japan-east", "Japan East"),
    ("southeast-asia", "Southeast Asia"),
];

const OPERATIONS: [(&str, &str); 7] = [
    (quantity::PUT, "write"),
    (quantity::GET, "read"),
    (quantity::RMW, "read-modify-write"),
    (quantity::UPDATE_READ, "update's read"),
    (quantity::UPDATE_PUT, "update's write"),
    (quantity::RMW_READ, "read-modify-write's read"),
    (quantity::RMW_PUT, "read-modify-write's write"),
];

/// The remarks whose keys are no standard terms.
const NOTES: [(&str, &str); 33] = [
    (remarks::NOT_DONE, "fault not injected"),
    (remarks::BEHIND, "overloaded"),
    (remarks::MOST_CLIENTS, "peak at the highest client count"),
    (remarks::PEAK_OF_CORES, "peak limited by shared CPU cores"),
    (remarks::PEAK_OF_GENERATOR, "peak limited by the load generator"),
    (remarks::PEAK_OF_LOAD_LINK, "peak limited by the load generator's link"),
    (remarks::PEAK_OF_RECORDS, "peak limited by the record count"),
    (remarks::BUSY_GENERATOR, "load generator above 25 % of CPU time"),
    (remarks::LATE_GENERATOR, "load generator late or CPU-bound"),
    (remarks::STOLEN, "CPU steal above 5 %"),
    (remarks::BEYOND_BOUND, "above the bandwidth bound"),
    (remarks::NO_PREDICTION, "outside the model's range"),
    ("other programs took over 10 % of CPU time", "other processes above 10 % of CPU time"),
    ("a slow node fell behind", "lagging follower"),
    ("simulated tail, which is no prediction", "simulated tail, outside the model's range"),
    ("loaded in alternating turns", "interleaved time slices"),
    ("calculated: too many nodes are away", "calculated: too many nodes are down"),
    ("percentile of all trials together", "percentile of pooled trials"),
    ("limit not identified", "bottleneck not identified"),
    ("limited by the cores", "CPU-bound"),
    ("limited by the links and the cores", "network- and CPU-bound"),
    ("limited by the disk", "disk-bound"),
    ("limited by the cores and the disk", "CPU- and disk-bound"),
    ("limited by the links", "network-bound"),
    ("limited by the shared link", "network-bound at the shared link"),
    ("limited by the leader's link", "network-bound at the leader"),
    ("limited by a follower's link", "network-bound at a follower"),
    ("limited by one node's link", "network-bound at one node"),
    ("limited by the load host's link", "network-bound at the load generator"),
    ("limited by the round trips", "latency-bound"),
    ("limited by the send windows", "window-bound"),
    ("limited by the bytes in flight", "bound by the in-flight limit"),
    (
        "left out, with too few operations for this percentile,",
        "too few samples for the percentile",
    ),
];

/// The system that a trial measures: `EC 3+2`, `Replication (5x)` or `etcd`.
pub fn system_name(trial: &Parameters) -> String {
    if let Some(name) = trial.own_store_name() {
        return policy_name(&name);
    }
    match trial.external_store() {
        Some(store) => policy_name(store.name()),
        None => coded_system_name(&trial.policy, &trial.code),
    }
}

/// The system that `policy` is with `code`.
pub fn coded_system_name(policy: &str, code: &str) -> String {
    let known = SYSTEMS.iter().find(|system| system.policy == policy);
    match (known, code.parse::<Code>()) {
        (Some(system), Ok(parsed)) => {
            system.pattern.replace("{code}", code).replace("{nodes}", &parsed.n().to_string())
        }
        (None, Ok(_)) => format!("{}, {}", policy_name(policy), code_name(code)),
        (_, Err(_)) => policy_name(policy),
    }
}

/// The system that `policy` is with any code. The policy of another store is that store's name.
pub fn policy_name(policy: &str) -> String {
    match SYSTEMS.iter().find(|system| system.policy == policy) {
        Some(system) => system.family.to_owned(),
        None => one_line(look_up(&STORES, policy)),
    }
}

/// A code without a policy: `EC 3+2`, or `Replication (5x)` for `1+4`.
pub fn code_name(code: &str) -> String {
    match code.parse::<Code>() {
        Ok(parsed) if parsed.k() == 1 => coded_system_name("replicate", code),
        Ok(_) => coded_system_name("craft", code),
        Err(_) => one_line(code),
    }
}

/// The names of `sites`, which have commas between them.
pub(super) fn site_names(sites: &str) -> String {
    let names: Vec<&str> = sites.split(',').map(|site| look_up(&SITES, site.trim())).collect();
    one_line(&names.join(", "))
}

/// A kind of operation, or a part of one: `write` for `put`.
pub fn operation_name(kind: &str) -> &str {
    look_up(&OPERATIONS, kind)
}

/// The remark that files have as `key`.
pub fn note(key: &str) -> &str {
    look_up(&NOTES, key)
}

/// The name of `key` in `table`, or else the key itself.
fn look_up<'a>(table: &[(&str, &'static str)], key: &'a str) -> &'a str {
    table.iter().find(|(known, _)| *known == key).map_or(key, |(_, name)| name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_core::config::NamedPolicy;
    use std::collections::BTreeSet;

    #[test]
    fn every_policy_has_a_name_of_its_own() {
        for policy in NamedPolicy::all() {
            assert!(SYSTEMS.iter().any(|system| system.policy == policy.name()), "{policy}");
        }
        let names: BTreeSet<String> =
            SYSTEMS.iter().map(|system| coded_system_name(system.policy, "3+2")).collect();
        assert_eq!(names.len(), SYSTEMS.len());
    }

    #[test]
    fn a_system_is_named_with_its_code_or_its_replicas() {
        assert_eq!(system_name(&Parameters::default()), "EC 3+2");
        assert_eq!(coded_system_name("chain", "1+4"), "Chain replication (5x)");
        assert_eq!(code_name("1+2"), "Replication (3x)");
        assert_eq!(coded_system_name("ceph", "3+2"), "Ceph, EC 3+2");
    }
}
