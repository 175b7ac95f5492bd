//! Finds the baseline of a point: the one that has the baseline's name, the same cluster size and
//! the same conditions. With `baseline_by`, the size may differ.
//!
//! The two may differ only in what follows from the named parameter, as the code follows from the
//! policy `replicate`. A label is different: it stands for a case that the user has put together. So
//! it may differ in everything that the figure does not tell apart, but for the size of the cluster.

use distkv_core::types::Code;
use distkv_experiment::{Parameter, Parameters};
use serde_json::{Map, Value};

/// The parameters of a trial, by name.
pub(crate) type ParameterValues = Map<String, Value>;

/// The result of a search for a baseline.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Found<T> {
    /// The baseline.
    Base(T),
    /// There is none that fits, for this reason.
    Missing(String),
    /// The point is a baseline itself, or no candidate has the baseline's name.
    Unwanted,
}

/// Searches `candidates` for the baseline `name` of `own`. `shown` are the parameters that tell
/// points apart for the reader; one of them has the name. Of several that fit, the most similar wins.
pub(crate) fn find<'a, T>(
    name: &str,
    shown: &[&str],
    own: &ParameterValues,
    candidates: impl Iterator<Item = (T, &'a ParameterValues)>,
) -> Found<T> {
    // Where routes are compared, all have one baseline, whose puts go to the leader.
    let is_at_leader =
        |values: &ParameterValues| values.get(ROUTE).is_some_and(|to| to == "leader");
    let candidates = Vec::from_iter(candidates);
    let has_routes =
        shown.contains(&ROUTE) && name != "any" && candidates.iter().any(|one| is_at_leader(one.1));
    let named = |values: &ParameterValues| {
        let key = shown.iter().copied().find(|key| values.get(*key).is_some_and(|v| v == name));
        key.filter(|_| !has_routes || is_at_leader(values))
    };
    if named(own).is_some() {
        return Found::Unwanted;
    }
    let judge = |(candidate, base): (T, &ParameterValues)| {
        let key = named(base)?;
        let differing = own.keys().filter(|other| own.get(*other) != base.get(*other));
        let differing: Vec<&str> = differing.map(String::as_str).collect();
        let count = differing.len();
        let is_misfit = |other: &&str| {
            !(has_routes && *other == ROUTE || may_differ(key, other, shown, [own, base]))
        };
        let mut misfits: Vec<&str> = differing.into_iter().filter(is_misfit).collect();
        if own.get("baseline_by").is_some_and(|by| by != "nodes") {
            let class = |values: &ParameterValues| {
                Some(serde_json::from_value::<Parameters>(values.clone().into()).ok()?.size_class())
            };
            let is_of_copies =
                key == "code" && base.get("policy").is_some_and(|policy| policy == "replicate");
            misfits.retain(|other| !(*other == "nodes" || is_of_copies && SYSTEM.contains(other)));
            misfits.extend((class(own) != class(base)).then_some("baseline_by"));
        }
        // Of two codes that both differ from its own, that with as many data shards is nearer.
        let k = |values: &ParameterValues| {
            Some(values.get("code")?.as_str()?.parse::<Code>().ok()?.k())
        };
        Some(((misfits.len(), count, k(own) != k(base)), misfits, candidate))
    };
    let mut judged: Vec<_> = candidates.into_iter().filter_map(judge).collect();
    judged.sort_by_key(|one| one.0);
    let is_tie = judged.get(1).is_some_and(|second| second.0 == judged[0].0);
    match judged.into_iter().next() {
        None => Found::Unwanted,
        Some((_, misfits, _)) if !misfits.is_empty() => {
            let wanted = misfits.iter().map(|key| match *key {
                "baseline_by" => "the same tolerance of failures".to_owned(),
                _ => format!("{key} = {}", own[*key]),
            });
            let wanted = wanted.collect::<Vec<_>>().join(" and ");
            Found::Missing(format!(
                "no valid trial of {name} has {wanted} and is otherwise the same"
            ))
        }
        Some(_) if is_tie => Found::Missing(format!("several series of {name} fit equally well")),
        Some((_, _, candidate)) => Found::Base(candidate),
    }
}

/// True if a point and its baseline, which has its name in `named`, may differ in `key`.
fn may_differ(named: &str, key: &str, shown: &[&str], both: [&ParameterValues; 2]) -> bool {
    let is_of_system = |key: &str| {
        let has_other_store =
            both.iter().any(|one| one.get("store").is_some_and(|s| s != "distkv"));
        SYSTEM.contains(&key) || has_other_store && Parameter::named(key).is_own
    };
    match (named, key) {
        _ if key == named => true,
        (_, "seed" | "costs") => true,
        // With the same policy, the size of the cluster is what the labels compare.
        ("label", "nodes") => {
            both[0].get("policy") == both[1].get("policy") && !shown.contains(&key)
        }
        ("label", "code" | "leader_copy" | "write_to") => true,
        ("label", _) | (_, "label") => !shown.contains(&key),
        ("policy" | "store", _) => is_of_system(key),
        ("front", _) => ["balancers", "connections"].contains(&key),
        ("target", _) => ["placement", "nice"].contains(&key),
        _ => false,
    }
}

const ROUTE: &str = "write_to";

/// Parameters that follow from the system. Full copies have a code of their own, always a copy at
/// the leader, and no use for a coding library.
const SYSTEM: [&str; 7] = ["policy", "store", "command", "needs", "code", "leader_copy", "backend"];

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn found(name: &str, shown: &[&str], own: Value, candidates: &[Value]) -> Found<usize> {
        let candidates = candidates.iter().map(|one| one.as_object().unwrap()).enumerate();
        find(name, shown, own.as_object().unwrap(), candidates)
    }

    #[test]
    fn the_baseline_has_the_same_size_and_conditions() {
        let point = |policy: &str, code: &str, nodes: u8, loss: u8| {
            json!({
                "policy": policy, "code": code, "nodes": nodes, "loss_percent": loss
            })
        };
        let copies = [point("replicate", "1+2", 3, 0), point("replicate", "1+8", 9, 0)];
        let find = |own: Value| found("replicate", &["policy", "code"], own, &copies);
        assert_eq!(find(point("craft", "2+1", 3, 0)), Found::Base(0));
        assert_eq!(find(point("craft", "5+4", 9, 0)), Found::Base(1));
        assert_eq!(find(copies[1].clone()), Found::Unwanted);
        for (own, named) in [
            (point("craft", "3+2", 5, 0), "nodes = 5"),
            (point("craft", "5+4", 9, 1), "loss_percent = 1"),
        ] {
            assert!(matches!(find(own), Found::Missing(why) if why.contains(named)), "{named}");
        }
    }

    #[test]
    fn the_code_is_a_condition_unless_it_follows_from_the_baseline() {
        let point = |mode: &str, code: &str| json!({ "read_mode": mode, "code": code });
        let (shown, strong) = (["read_mode", "code"], [point("linearizable", "2+3")]);
        let found = found("linearizable", &shown, point("eventual", "3+2"), &strong);
        assert!(matches!(found, Found::Missing(why) if why.contains("code")));
    }

    #[test]
    fn routes_that_are_compared_have_one_baseline() {
        let point = |policy: &str, to: &str| json!({ "policy": policy, "write_to": to });
        let copies = [point("replicate", "any"), point("replicate", "leader")];
        for own in [point("craft", "any"), point("craft", "leader"), copies[0].clone()] {
            assert_eq!(found("replicate", &["policy", "write_to"], own, &copies), Found::Base(1));
        }
        assert_eq!(found("replicate", &["policy"], point("craft", "any"), &copies), Found::Base(0));
    }

    #[test]
    fn a_label_stands_for_its_case() {
        let point = |label: &str, policy: &str, nodes: u8, cache: u8| {
            json!({
                "label": label, "policy": policy, "nodes": nodes, "cache_bytes": cache
            })
        };
        let find = |own: Value| found("A", &["label"], own, &[point("A", "replicate", 3, 1)]);
        assert_eq!(find(point("B", "craft", 3, 0)), Found::Base(0));
        assert_eq!(find(point("B", "replicate", 9, 1)), Found::Base(0));
        assert!(matches!(find(point("B", "craft", 9, 1)), Found::Missing(_)));
    }
}
