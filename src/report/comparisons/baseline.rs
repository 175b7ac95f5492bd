//! Finds the baseline of a point: the one that has the baseline's name, the same cluster size and
//! the same conditions. With `baseline_by`, the size may differ.
//!
//! The two may differ only in what follows from the named parameter, as the code follows from the
//! policy `replicate`. A label is different: it stands for a case that the user has put together. So
//! it may differ in everything that the figure does not tell apart, but for the size of the cluster.

use crate::points::Point;
use distkv_experiment::{BaselineBy, DISTKV, Parameter, terms};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The result of a search for a baseline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Search {
    /// The baseline is the point with this index.
    Found(usize),
    /// Some points have the baseline's name, but none can serve.
    Missing(MissingBaseline),
    /// The point is a baseline itself.
    Itself,
    /// No point has the baseline's name.
    Absent,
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

/// A search among the points of one scope.
struct Query<'a> {
    name: &'a str,
    shown: &'a [&'a str],
    /// The parameters in which the points differ.
    varying: &'a [&'a str],
    /// Where routes are compared, all have one baseline, which has leader writes.
    compares_routes: bool,
}

/// A point that has the baseline's name.
#[derive(Clone, Copy)]
struct Candidate<'a> {
    index: usize,
    point: &'a Point<'a>,
    /// The parameter that has the name.
    naming_key: &'a str,
}

/// The facts about a point and a candidate that allow them to differ in further parameters.
#[derive(Clone, Copy)]
struct Leeway {
    has_same_policy: bool,
    has_other_store: bool,
    may_differ_in_size: bool,
    is_replication: bool,
}

/// Searches `points` for the baseline `name` of each of them.
///
/// `shown` are the parameters that tell points apart for the reader; one of them has the name. A
/// point and its baseline have the same `scope`, which is given their indices. Of several points that
/// fit, the most similar wins.
pub fn find<K: Ord>(
    name: &str,
    shown: &[&str],
    points: &[&Point<'_>],
    scope: impl Fn(usize) -> K,
) -> Vec<Search> {
    let varying: Vec<&str> = varying_keys(points).into_iter().collect();
    let mut scopes: BTreeMap<K, Vec<(usize, &Point<'_>)>> = BTreeMap::new();
    for (index, point) in points.iter().enumerate() {
        scopes.entry(scope(index)).or_default().push((index, point));
    }
    let mut searches = vec![Search::Absent; points.len()];
    for members in scopes.values() {
        let compares_routes = shown.contains(&ROUTE)
            && name != "any"
            && members.iter().any(|(_, point)| has_leader_writes(point));
        Query { name, shown, varying: &varying, compares_routes }.run(members, &mut searches);
    }
    searches
}

/// The same as [`find`], except that each route of writes has its own baseline. A ratio to that does
/// not credit a system with the speedup of its route.
pub fn find_on_same_route<K: Ord>(
    name: &str,
    shown: &[&str],
    points: &[&Point<'_>],
    scope: impl Fn(usize) -> K,
) -> Vec<Search> {
    if !shown.contains(&ROUTE) || ["leader", "any"].contains(&name) {
        return find(name, shown, points, scope);
    }
    let others: Vec<&str> = shown.iter().copied().filter(|key| *key != ROUTE).collect();
    find(name, &others, points, |index| (scope(index), has_leader_writes(points[index])))
}

/// The parameters in which `points` differ, apart from their seeds and the simulator's calibration.
pub fn varying_keys<'a>(points: &[&Point<'a>]) -> BTreeSet<&'a str> {
    let Some(first) = points.first().map(|point| point.values()) else { return BTreeSet::new() };
    let values = points.iter().flat_map(|point| point.values());
    values
        .filter(|(key, value)| first.get(*key) != Some(*value))
        .map(|(key, _)| key.as_str())
        .filter(|key| !["seed", "costs"].contains(key))
        .collect()
}

impl Search {
    pub const fn found(&self) -> Option<usize> {
        match self {
            Self::Found(baseline) => Some(*baseline),
            Self::Missing(_) | Self::Itself | Self::Absent => None,
        }
    }
}

impl<'a> Query<'a> {
    /// Stores the result for each of the `members` of a scope at its index in `searches`.
    fn run(&self, members: &[(usize, &'a Point<'a>)], searches: &mut [Search]) {
        let mut candidates = Vec::new();
        let mut others = Vec::new();
        for &(index, point) in members {
            if let Some(naming_key) = self.naming_key(point) {
                candidates.push(Candidate { index, point, naming_key });
                searches[index] = Search::Itself;
            } else {
                others.push((index, point));
            }
        }
        // A point is tried only against the candidates that agree in what can never differ.
        let mut binding = self.varying.to_vec();
        binding.retain(|key| {
            !candidates.iter().any(|other| self.may_differ(other.naming_key, key, Leeway::WIDEST))
        });
        let conditions = |point: &Point<'_>| -> Vec<String> {
            binding.iter().map(|key| point.value(key).to_string()).collect()
        };
        let mut by_conditions: BTreeMap<Vec<String>, Vec<Candidate<'_>>> = BTreeMap::new();
        for &candidate in &candidates {
            by_conditions.entry(conditions(candidate.point)).or_default().push(candidate);
        }
        for (index, point) in others {
            let near = by_conditions.get(&conditions(point));
            searches[index] = self.nearest(point, near.unwrap_or(&candidates));
        }
    }

    /// The parameter in which `point` has the baseline's name; None if it is no baseline.
    fn naming_key(&self, point: &Point<'_>) -> Option<&'a str> {
        if self.compares_routes && !has_leader_writes(point) {
            return None;
        }
        let has_name = |key: &&str| point.values().get(*key).is_some_and(|own| own == self.name);
        self.shown.iter().copied().find(has_name)
    }

    fn nearest(&self, point: &Point<'_>, candidates: &[Candidate<'_>]) -> Search {
        let mut ranked: Vec<(Mismatch, usize)> =
            candidates.iter().map(|other| (self.mismatch(point, other), other.index)).collect();
        ranked.sort_by_key(|(mismatch, _)| mismatch.rank());
        let mut ranked = ranked.into_iter();
        let Some((best, index)) = ranked.next() else { return Search::Absent };
        let name = self.name.to_owned();
        if !best.unmet.is_empty() {
            Search::Missing(MissingBaseline::Unmatched { name, requirements: best.unmet })
        } else if ranked.next().is_some_and(|(second, _)| second.rank() == best.rank()) {
            Search::Missing(MissingBaseline::Ambiguous { name })
        } else {
            Search::Found(index)
        }
    }

    fn mismatch(&self, point: &Point<'_>, candidate: &Candidate<'_>) -> Mismatch {
        let (ours, theirs) = (point.parameters(), candidate.point.parameters());
        let leeway = Leeway {
            has_same_policy: ours.policy == theirs.policy,
            has_other_store: ours.store != DISTKV || theirs.store != DISTKV,
            may_differ_in_size: ours.baseline_by != BaselineBy::Nodes,
            is_replication: theirs.policy == "replicate",
        };
        let mut unmet = Vec::new();
        let mut differing_count = 0;
        for &key in self.varying {
            let value = point.value(key);
            if candidate.point.value(key) != value {
                differing_count += 1;
                if !self.may_differ(candidate.naming_key, key, leeway) {
                    unmet.push(Requirement::Value { key: key.to_owned(), value: value.clone() });
                }
            }
        }
        if leeway.may_differ_in_size && ours.size_class() != theirs.size_class() {
            unmet.push(Requirement::SameTolerance);
        }
        let has_other_k = point.value("k") != candidate.point.value("k");
        Mismatch { unmet, differing_count, has_other_k }
    }

    /// True if a point and its baseline, which has its name in `naming_key`, may differ in `key`.
    fn may_differ(&self, naming_key: &str, key: &str, leeway: Leeway) -> bool {
        let is_hidden = !self.shown.contains(&key);
        let follows_from_size = key == "nodes"
            || naming_key == "code" && leeway.is_replication && SYSTEM.contains(&key);
        match (naming_key, key) {
            _ if key == naming_key || leeway.may_differ_in_size && follows_from_size => true,
            (_, ROUTE) if self.compares_routes => true,
            // With the same policy, the size of the cluster is what the labels compare.
            ("label", "nodes") => leeway.has_same_policy && is_hidden,
            ("label", "code" | "leader_copy" | ROUTE) => true,
            ("label", _) | (_, "label") => is_hidden,
            ("policy" | "store", _) => {
                SYSTEM.contains(&key) || leeway.has_other_store && Parameter::named(key).is_own
            }
            ("front", _) => ["balancers", "connections"].contains(&key),
            ("target", _) => ["placement", "nice"].contains(&key),
            _ => false,
        }
    }
}

impl Leeway {
    const WIDEST: Self = Self {
        has_same_policy: true,
        has_other_store: true,
        may_differ_in_size: true,
        is_replication: true,
    };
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

fn has_leader_writes(point: &Point<'_>) -> bool {
    point.value(ROUTE) == "leader"
}

/// The parameter that has the route of writes.
pub const ROUTE: &str = "write_to";

/// Parameters that follow from the system. Replication has a code of its own, always a copy at the
/// leader, and no use for a coding backend.
const SYSTEM: [&str; 7] = ["policy", "store", "command", "needs", "code", "leader_copy", "backend"];

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trials::Trial;
    use distkv_experiment::sample::sample;
    use serde_json::json;

    /// Calls `search` with a point for each of `values`.
    fn with_points<T>(values: &[Value], search: impl Fn(&[&Point<'_>]) -> T) -> T {
        let parameters =
            values.iter().map(|values| serde_json::from_value(values.clone()).unwrap());
        let trials: Vec<Trial> =
            parameters.map(|parameters| Trial::new(sample("X", 0, parameters, 900))).collect();
        let points: Vec<Point<'_>> = trials.iter().map(|trial| Point::new([trial])).collect();
        search(&points.iter().collect::<Vec<_>>())
    }

    /// Searches the `candidates` for the baseline of a point with these `values`.
    fn found(name: &str, shown: &[&str], values: Value, candidates: &[Value]) -> Search {
        let all = [candidates, &[values]].concat();
        with_points(&all, |points| find(name, shown, points, |_| ()).pop().unwrap())
    }

    /// The parameters that the nearest candidate has wrong.
    fn unmet(search: Search) -> Vec<String> {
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
        assert_eq!(find(copies[1].clone()), Search::Itself);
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
    fn each_route_and_each_scope_can_have_its_own_baseline() {
        use Search::{Absent, Found, Itself};
        let point = |policy: &str, to: &str| json!({ "policy": policy, "write_to": to });
        let values =
            ["replicate", "craft"].map(|policy| [point(policy, "leader"), point(policy, "any")]);
        let shown = ["policy", "write_to"];
        with_points(&values.concat(), |points| {
            let on_same_route = find_on_same_route("replicate", &shown, points, |_| ());
            assert_eq!(on_same_route, [Itself, Itself, Found(0), Found(1)]);
            let last_apart = find("replicate", &shown, points, |index| index == 3);
            assert_eq!(last_apart, [Itself, Found(0), Found(0), Absent]);
        });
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
