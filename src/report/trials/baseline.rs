//! Finds the baseline of a point: the one that has the baseline's name, the same cluster size and
//! the same conditions. With `baseline_by`, the size may differ.
//!
//! The two may differ only in what follows from the named parameter, as the code follows from the
//! policy `replicate`. A label is different: it stands for a case that the user has put together. So
//! it may differ in everything that the figure does not tell apart, but for the size of the cluster.

use super::ParameterValues;
use distkv_core::types::Code;
use distkv_experiment::{Parameter, Parameters, terms};
use serde_json::Value;
use std::fmt;

/// The result of a search for a baseline.
#[derive(Debug, PartialEq, Eq)]
pub enum Search<T> {
    Found(T),
    /// Some candidates have the baseline's name, but none can serve.
    Missing(MissingBaseline),
    /// The point is a baseline itself, or no candidate has the baseline's name.
    NotNeeded,
}

/// Why a point has no baseline.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MissingBaseline {
    #[error(
        "no valid trial of the baseline ({}) has {} and is otherwise the same",
        terms::policy_name(.name), joined(.requirements)
    )]
    Unmatched { name: String, requirements: Vec<Requirement> },
    #[error("several series of the baseline ({}) fit equally well", terms::policy_name(.name))]
    Ambiguous { name: String },
}

/// Something that a baseline must have, and that the nearest candidate lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Requirement {
    Value { key: String, value: Value },
    SameTolerance,
}

/// How a candidate differs from a point.
struct Mismatch {
    unmet: Vec<Requirement>,
    differing_count: usize,
    has_other_k: bool,
}

/// What a search looks for.
struct Query<'a> {
    name: &'a str,
    shown: &'a [&'a str],
    /// Where routes are compared, all have one baseline, which has leader writes.
    compares_routes: bool,
}

/// Searches `candidates` for the baseline `name` of `point`. `shown` are the parameters that tell
/// points apart for the reader; one of them has the name. Of several that fit, the most similar wins.
pub fn find<'a, T>(
    name: &str,
    shown: &[&str],
    point: &ParameterValues,
    candidates: impl Iterator<Item = (T, &'a ParameterValues)>,
) -> Search<T> {
    let candidates: Vec<(T, &ParameterValues)> = candidates.collect();
    let compares_routes = shown.contains(&ROUTE)
        && name != "any"
        && candidates.iter().any(|(_, values)| has_leader_writes(values));
    let query = Query { name, shown, compares_routes };
    if query.naming_key(point).is_some() {
        return Search::NotNeeded;
    }
    let mut ranked: Vec<(Mismatch, T)> = candidates
        .into_iter()
        .filter_map(|(candidate, values)| Some((query.mismatch(point, values)?, candidate)))
        .collect();
    ranked.sort_by_key(|(mismatch, _)| mismatch.rank());
    let mut ranked = ranked.into_iter();
    let Some((best, candidate)) = ranked.next() else { return Search::NotNeeded };
    let name = name.to_owned();
    if !best.unmet.is_empty() {
        Search::Missing(MissingBaseline::Unmatched { name, requirements: best.unmet })
    } else if ranked.next().is_some_and(|(second, _)| second.rank() == best.rank()) {
        Search::Missing(MissingBaseline::Ambiguous { name })
    } else {
        Search::Found(candidate)
    }
}

impl<T> Search<T> {
    pub fn found(self) -> Option<T> {
        match self {
            Self::Found(baseline) => Some(baseline),
            Self::Missing(_) | Self::NotNeeded => None,
        }
    }
}

impl<'a> Query<'a> {
    /// The parameter in which `values` have the baseline's name; None if they are no baseline.
    fn naming_key(&self, values: &ParameterValues) -> Option<&'a str> {
        if self.compares_routes && !has_leader_writes(values) {
            return None;
        }
        self.shown.iter().copied().find(|key| has(values, key, self.name))
    }

    /// None unless `candidate` has the baseline's name.
    fn mismatch(&self, point: &ParameterValues, candidate: &ParameterValues) -> Option<Mismatch> {
        let naming_key = self.naming_key(candidate)?;
        let may_differ_in_size = point.get("baseline_by").is_some_and(|by| by != "nodes");
        let is_replication = naming_key == "code" && has(candidate, "policy", "replicate");
        let mut unmet = Vec::new();
        let mut differing_count = 0;
        for (key, value) in point {
            if candidate.get(key) == Some(value) {
                continue;
            }
            differing_count += 1;
            let follows_from_size =
                key == "nodes" || is_replication && SYSTEM.contains(&key.as_str());
            let is_allowed = self.compares_routes && key == ROUTE
                || may_differ_in_size && follows_from_size
                || self.may_differ(naming_key, key, point, candidate);
            if !is_allowed {
                unmet.push(Requirement::Value { key: key.clone(), value: value.clone() });
            }
        }
        if may_differ_in_size && size_class(point) != size_class(candidate) {
            unmet.push(Requirement::SameTolerance);
        }
        let has_other_k = data_shards(point) != data_shards(candidate);
        Some(Mismatch { unmet, differing_count, has_other_k })
    }

    /// True if a point and its baseline, which has its name in `naming_key`, may differ in `key`.
    fn may_differ(
        &self,
        naming_key: &str,
        key: &str,
        point: &ParameterValues,
        baseline: &ParameterValues,
    ) -> bool {
        let is_hidden = !self.shown.contains(&key);
        match (naming_key, key) {
            _ if key == naming_key => true,
            (_, "seed" | "costs") => true,
            // With the same policy, the size of the cluster is what the labels compare.
            ("label", "nodes") => point.get("policy") == baseline.get("policy") && is_hidden,
            ("label", "code" | "leader_copy" | "write_to") => true,
            ("label", _) | (_, "label") => is_hidden,
            ("policy" | "store", _) => {
                let has_other_store = is_other_store(point) || is_other_store(baseline);
                SYSTEM.contains(&key) || has_other_store && Parameter::named(key).is_own
            }
            ("front", _) => ["balancers", "connections"].contains(&key),
            ("target", _) => ["placement", "nice"].contains(&key),
            _ => false,
        }
    }
}

impl Mismatch {
    /// Lower is nearer. Of two codes that both differ, that with as many data shards is nearer.
    const fn rank(&self) -> (usize, usize, bool) {
        (self.unmet.len(), self.differing_count, self.has_other_k)
    }
}

impl fmt::Display for Requirement {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Value { key, value } => {
                let parameter = Parameter::named(key);
                if value.is_string() {
                    write!(formatter, "the {} {value}", parameter.name_text())
                } else {
                    formatter.write_str(&parameter.term(value))
                }
            }
            Self::SameTolerance => formatter.write_str("the same tolerance of failures"),
        }
    }
}

fn joined(requirements: &[Requirement]) -> String {
    let texts: Vec<String> = requirements.iter().map(Requirement::to_string).collect();
    texts.join(" and ")
}

fn has(values: &ParameterValues, key: &str, wanted: &str) -> bool {
    values.get(key).is_some_and(|value| value == wanted)
}

fn has_leader_writes(values: &ParameterValues) -> bool {
    has(values, ROUTE, "leader")
}

fn is_other_store(values: &ParameterValues) -> bool {
    values.get("store").is_some_and(|store| store != "distkv")
}

fn size_class(values: &ParameterValues) -> Option<u32> {
    let parameters: Parameters = serde_json::from_value(values.clone().into()).ok()?;
    Some(parameters.size_class())
}

fn data_shards(values: &ParameterValues) -> Option<u8> {
    let code: Code = values.get("code")?.as_str()?.parse().ok()?;
    Some(code.k())
}

const ROUTE: &str = "write_to";

/// Parameters that follow from the system. Replication has a code of its own, always a copy at the
/// leader, and no use for a coding backend.
const SYSTEM: [&str; 7] = ["policy", "store", "command", "needs", "code", "leader_copy", "backend"];

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn found(name: &str, shown: &[&str], values: Value, candidates: &[Value]) -> Search<usize> {
        let candidates = candidates.iter().map(|values| values.as_object().unwrap()).enumerate();
        find(name, shown, values.as_object().unwrap(), candidates)
    }

    /// The parameters that the nearest candidate has wrong.
    fn unmet(search: Search<usize>) -> Vec<String> {
        let Search::Missing(MissingBaseline::Unmatched { requirements, .. }) = search else {
            panic!("{search:?}");
        };
        requirements.iter().map(Requirement::to_string).collect()
    }

    #[test]
    fn the_baseline_has_the_same_size_and_conditions() {
        let point = |policy: &str, code: &str, nodes: u8, loss: u8| {
            json!({
                "policy": policy, "code": code, "nodes": nodes, "loss_percent": loss
            })
        };
        let copies = [point("replicate", "1+2", 3, 0), point("replicate", "1+8", 9, 0)];
        let find = |values: Value| found("replicate", &["policy", "code"], values, &copies);
        assert_eq!(find(point("craft", "2+1", 3, 0)), Search::Found(0));
        assert_eq!(find(point("craft", "5+4", 9, 0)), Search::Found(1));
        assert_eq!(find(copies[1].clone()), Search::NotNeeded);
        for (values, named) in [
            (point("craft", "3+2", 5, 0), "5 nodes"),
            (point("craft", "5+4", 9, 1), "1 % packet loss"),
        ] {
            assert_eq!(unmet(find(values)), [named]);
        }
    }

    #[test]
    fn the_code_is_a_condition_unless_it_follows_from_the_baseline() {
        let point = |mode: &str, code: &str| json!({ "read_mode": mode, "code": code });
        let shown = ["read_mode", "code"];
        let strong = [point("linearizable", "2+3")];
        let found = found("linearizable", &shown, point("eventual", "3+2"), &strong);
        assert_eq!(unmet(found), [r#"the code "3+2""#]);
    }

    #[test]
    fn routes_that_are_compared_have_one_baseline() {
        let point = |policy: &str, to: &str| json!({ "policy": policy, "write_to": to });
        let copies = [point("replicate", "any"), point("replicate", "leader")];
        for values in [point("craft", "any"), point("craft", "leader"), copies[0].clone()] {
            assert_eq!(
                found("replicate", &["policy", "write_to"], values, &copies),
                Search::Found(1)
            );
        }
        assert_eq!(
            found("replicate", &["policy"], point("craft", "any"), &copies),
            Search::Found(0)
        );
    }

    #[test]
    fn a_label_stands_for_its_case() {
        let point = |label: &str, policy: &str, nodes: u8, cache: u8| {
            json!({
                "label": label, "policy": policy, "nodes": nodes, "cache_bytes": cache
            })
        };
        let find = |values: Value| found("A", &["label"], values, &[point("A", "replicate", 3, 1)]);
        assert_eq!(find(point("B", "craft", 3, 0)), Search::Found(0));
        assert_eq!(find(point("B", "replicate", 9, 1)), Search::Found(0));
        assert!(matches!(find(point("B", "craft", 9, 1)), Search::Missing(_)));
    }
}
