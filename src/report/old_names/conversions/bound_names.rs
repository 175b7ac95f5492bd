//! Restores a bound from its released name, which is all that the released type has of it.

use crate::figures::bounds::{ANALYTICAL_MODEL, Bound, BoundPoint, term};
use distkv_core::types::Code;
use distkv_experiment::figure_spec::BoundKind;

/// The bound with this `key`, before any renaming. An unknown key is drawn as it is.
pub(super) fn bound(key: &str, is_ratio: bool, points: Vec<BoundPoint>) -> Bound {
    if let Some((code, nodes)) = spread(key) {
        return Bound::of_spread(code, nodes, points);
    }
    let name = drawn_name(key, is_ratio).unwrap_or_else(|| key.to_owned());
    let is_of_replication = key.contains("full copies");
    Bound { is_ratio, is_of_replication, ..Bound::new(name, key.to_owned(), points) }
}

fn spread(key: &str) -> Option<(Code, u8)> {
    let words = key.strip_prefix("bound of ")?.strip_suffix(" nodes")?;
    let (system, nodes) = words.split_once(" spread over ")?;
    let code = match system.split_once(' ') {
        Some((copies, _)) => format!("1+{}", copies.parse::<u8>().ok()?.checked_sub(1)?),
        None => system.to_owned(),
    };
    Some((code.parse().ok()?, nodes.parse().ok()?))
}

fn drawn_name(key: &str, is_ratio: bool) -> Option<String> {
    let (what, system) = key.split_once(", ").unwrap_or((key, ""));
    let kind = match what {
        "link" => BoundKind::Link,
        "theory n/k" => BoundKind::NOverK,
        "theory (N-1)/k" => BoundKind::WireShards,
        "one round trip + one sync" => BoundKind::RoundTripAndSync,
        _ => return None,
    };
    let term = if is_ratio { ANALYTICAL_MODEL } else { term(kind) };
    let (system, route) = match system.strip_suffix(" via any node") {
        Some(system) => (system, ", any-node writes"),
        None => (system, ""),
    };
    Some(match system {
        "" => term.to_owned(),
        "full copies" => format!("{term}, replication{route}"),
        "coded" => format!("{term}, EC{route}"),
        code if code.parse::<Code>().is_ok() => format!("{term}, EC {code}{route}"),
        policy => format!("{term}, {policy} replication{route}"),
    })
}
