//! Calculated bounds, drawn beside the measured values.
//!
//! A bound follows from the configurations of the trials alone, except for the time of a sync: that
//! is the least value that the trials measured. A bound with several values at one x is not drawn.

use crate::trials::Trial;
use distkv_core::config::NamedPolicy;
use distkv_experiment::Parameters;
use distkv_experiment::figure_spec::BoundKind;
use distkv_experiment::metric::{Metric, Unit};
use distkv_experiment::quantity;
use distkv_experiment::trial::DISTKV;
use std::collections::{BTreeMap, BTreeSet};

/// A calculated line.
#[derive(Clone, Debug, PartialEq)]
pub struct Bound {
    /// The name in the legend.
    pub name: String,
    /// True for the bound of full replication.
    pub is_of_replication: bool,
    /// In the order of x.
    pub points: Vec<BoundPoint>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct BoundPoint {
    /// The index into the values of the x axis.
    pub position: usize,
    pub x: f64,
    pub y: f64,
}

/// The trials of all series at one position of the x axis.
pub struct TrialsAt<'a> {
    pub position: usize,
    pub x: f64,
    pub trials: Vec<&'a Trial>,
}

impl Bound {
    pub fn y_at(&self, position: usize) -> Option<f64> {
        self.points.iter().find(|point| point.position == position).map(|point| point.y)
    }
}

/// The lines of `kind` for `metric`. If the bound depends on the code, replication and erasure coding
/// have a line each.
pub fn bounds(kind: BoundKind, metric: &Metric, columns: &[TrialsAt<'_>]) -> Vec<Bound> {
    if kind != BoundKind::RoundTripAndSync {
        return lines(kind, metric, columns);
    }
    let mut points = Vec::new();
    for column in columns {
        let Some(y) = round_trip_and_sync(&column.trials) else { return Vec::new() };
        points.push(BoundPoint { position: column.position, x: column.x, y });
    }
    vec![Bound { name: "one round trip + one sync".to_owned(), is_of_replication: false, points }]
}

/// The calculated speedups: all other lines divided by that of replication. Empty without that line.
pub fn speedups(kind: BoundKind, metric: &Metric, columns: &[TrialsAt<'_>]) -> Vec<Bound> {
    let mut lines = lines(kind, metric, columns);
    // Of two such lines, that of leader writes comes before that of any-node writes.
    let Some(index) = lines.iter().position(|line| line.is_of_replication) else {
        return Vec::new();
    };
    let replication = lines.remove(index);
    for line in &mut lines {
        line.points.retain_mut(|point| match replication.y_at(point.position) {
            Some(base) if base > 0.0 => {
                point.y /= base;
                true
            }
            Some(_) | None => false,
        });
    }
    lines
}

/// The configurations that share a line.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Class {
    name: String,
    is_of_replication: bool,
}

/// The bound of a class at one position, and the policy that has it.
struct Best<'a> {
    value: f64,
    policy: &'a str,
}

fn lines(kind: BoundKind, metric: &Metric, columns: &[TrialsAt<'_>]) -> Vec<Bound> {
    let classes = Classes::new(columns);
    let is_more_better = metric.more_is_better() == Some(true);
    let mut lines: BTreeMap<Class, Vec<BoundPoint>> = BTreeMap::new();
    let mut ambiguous = BTreeSet::new();
    for column in columns {
        let mut best_by_class: BTreeMap<Class, Best<'_>> = BTreeMap::new();
        for trial in &column.trials {
            let parameters = trial.with_measured_links();
            let Some(value) = bound_value(kind, metric, parameters) else { continue };
            let policy = parameters.policy.as_str();
            let class = classes.class(kind, parameters);
            // Policies of one code share the line of the one that can do best.
            let best = best_by_class.entry(class.clone()).or_insert(Best { value, policy });
            if (best.value - value).abs() <= 1e-9 * best.value.abs() {
                continue;
            }
            if best.policy == policy {
                ambiguous.insert(class);
            } else if (value > best.value) == is_more_better {
                *best = Best { value, policy };
            }
        }
        for (class, best) in best_by_class {
            let point = BoundPoint { position: column.position, x: column.x, y: best.value };
            lines.entry(class).or_default().push(point);
        }
    }
    lines
        .into_iter()
        .filter(|(class, _)| !ambiguous.contains(class))
        .map(|(Class { name, is_of_replication }, points)| Bound {
            name,
            is_of_replication,
            points,
        })
        .collect()
}

/// The classes of configurations with a line each: replication, erasure coding, or each code if one
/// position has several codes.
struct Classes<'a> {
    /// The codes of all positions, without replication.
    codes: BTreeSet<&'a str>,
    has_several_codes_at_one_position: bool,
    /// True if one position has both replicated and erasure-coded trials.
    has_both: bool,
}

impl<'a> Classes<'a> {
    fn new(columns: &[TrialsAt<'a>]) -> Self {
        let mut classes = Self {
            codes: BTreeSet::new(),
            has_several_codes_at_one_position: false,
            has_both: false,
        };
        for column in columns {
            let (coded, replicated): (Vec<&Parameters>, Vec<&Parameters>) = column
                .trials
                .iter()
                .map(|trial| trial.parameters())
                .partition(|parameters| is_coded(parameters));
            let codes: BTreeSet<&str> = coded.iter().map(|coded| coded.code.as_str()).collect();
            classes.has_several_codes_at_one_position |= codes.len() > 1;
            classes.has_both |= !coded.is_empty() && !replicated.is_empty();
            classes.codes.extend(codes);
        }
        classes
    }

    fn class(&self, kind: BoundKind, parameters: &Parameters) -> Class {
        let has_own_line = kind != BoundKind::NOverK || self.has_both;
        let is_replicated = !is_coded(parameters) && !parameters.is_relayed();
        Class {
            name: self.name(kind, parameters),
            is_of_replication: kind == BoundKind::LinkFullCopies || has_own_line && is_replicated,
        }
    }

    fn name(&self, kind: BoundKind, parameters: &Parameters) -> String {
        let what = match kind {
            BoundKind::NOverK if !self.has_both => return "theory n/k".to_owned(),
            BoundKind::NOverK => "theory n/k",
            BoundKind::LinkFullCopies => return "link, full copies".to_owned(),
            BoundKind::Link => "link",
            BoundKind::WireShards => "theory (N-1)/k",
            BoundKind::RoundTripAndSync => "round trip + sync",
        };
        let system = if parameters.is_relayed() {
            &parameters.policy
        } else if !is_coded(parameters) {
            "full copies"
        } else if self.codes.len() == 1 || self.has_several_codes_at_one_position {
            &parameters.code
        } else {
            "coded"
        };
        let has_route = parameters.has_entry_nodes() && kind != BoundKind::NOverK;
        let route = if has_route { " via any node" } else { "" };
        format!("{what}, {system}{route}")
    }
}

fn is_coded(parameters: &Parameters) -> bool {
    parameters.parsed_code().is_ok_and(|code| code.k() > 1)
}

fn bound_value(kind: BoundKind, metric: &Metric, parameters: &Parameters) -> Option<f64> {
    let code = parameters.parsed_code().ok()?;
    match kind {
        BoundKind::NOverK => {
            // Only a family's own policy is known to store the cluster's code.
            let has_own_codes = match parameters.policy.parse::<NamedPolicy>() {
                Ok(policy) => policy != policy.family().into() && code.k() > 1,
                Err(_) => true,
            };
            if parameters.store == DISTKV && has_own_codes {
                return None;
            }
            Some(f64::from(code.n()) / f64::from(code.k()))
        }
        BoundKind::WireShards if *metric == Metric::WireLeader => parameters.least_leader_bytes(),
        BoundKind::WireShards => parameters.least_spread_bytes(),
        BoundKind::Link if metric.unit_kind() == Unit::Milliseconds => {
            let is_get = metric.latency().is_some_and(|(operation, _)| operation == quantity::GET);
            parameters.least_latency_ms(!is_get && parameters.read_share < 1.0)
        }
        BoundKind::Link => parameters.link_ops_per_s(),
        BoundKind::LinkFullCopies => {
            let mut replicated = parameters.clone();
            "replicate".clone_into(&mut replicated.policy);
            replicated.normalise();
            replicated.link_ops_per_s()
        }
        BoundKind::RoundTripAndSync => None,
    }
}

fn round_trip_and_sync(trials: &[&Trial]) -> Option<f64> {
    let sync_us = Metric::Quantity(quantity::STAGE_SYNC_US.to_owned());
    let latency_ms = |trial: &&Trial| {
        Some(2.0 * trial.parameters().delay_ms + trial.measure(&sync_us)? / 1000.0)
    };
    trials.iter().filter_map(latency_ms).reduce(f64::min)
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_core::netem::LinkModel;
    use distkv_core::types::WriteTo;
    use distkv_experiment::sample::sample;

    /// Five-way replication and EC 3+2, each with the changes of `adjust`.
    fn systems(adjust: impl Fn(&mut Parameters)) -> Vec<Trial> {
        let mut trials = Vec::new();
        for (policy, code) in [("replicate", "1+4"), ("craft", "3+2")] {
            let mut parameters = Parameters::default();
            parameters.policy = policy.to_owned();
            parameters.code = code.to_owned();
            adjust(&mut parameters);
            trials.push(Trial::new(sample("E1", 0, parameters.into(), 900)));
        }
        trials
    }

    fn column(trials: &[Trial]) -> [TrialsAt<'_>; 1] {
        [TrialsAt { position: 0, x: 0.0, trials: trials.iter().collect() }]
    }

    #[test]
    fn an_unknown_policy_has_no_bound() {
        for (policy, expected) in
            [("craft", Some(4.0 / 3.0)), ("flexraft", Some(4.0 / 3.0)), ("of-a-fork", None)]
        {
            let mut parameters = Parameters::default();
            parameters.policy = policy.to_owned();
            let bound = bound_value(BoundKind::WireShards, &Metric::WireLeader, &parameters);
            assert_eq!(bound, expected, "{policy}");
        }
    }

    #[test]
    fn replication_with_any_node_writes_is_the_base_of_a_calculated_speedup_too() {
        let trials = systems(|parameters| {
            parameters.write_to = WriteTo::Any;
            parameters.rate_mbit = 50.0;
            parameters.links = LinkModel::Duplex;
        });
        let found = speedups(BoundKind::Link, &Metric::Throughput, &column(&trials));
        // Each link receives a whole copy of every put, or 7/15 of its bytes.
        assert_eq!(found.len(), 1);
        assert!((found[0].points[0].y - 15.0 / 7.0).abs() < 0.1, "{found:?}");
    }

    #[test]
    fn a_majority_of_copies_and_the_fewest_shards_are_what_latency_waits_for() {
        // A copy of 64 KiB takes 2.62 ms at 200 Mbit/s. Under a light load, the leader waits for two
        // copies, or four thirds. Eight clients in a closed loop wait for eight times four copies, or
        // eight times four thirds.
        for (offered_ops_per_s, replicated_ms, coded_ms) in [(10.0, 5.24, 3.5), (0.0, 83.89, 27.96)]
        {
            let trials = systems(|parameters| {
                parameters.value_bytes = 65536;
                parameters.rate_mbit = 200.0;
                parameters.offered_ops_per_s = offered_ops_per_s;
                parameters.clients = 8;
            });
            let found = bounds(BoundKind::Link, &"put_p50".parse().unwrap(), &column(&trials));
            assert_eq!(found.len(), 2);
            for bound in &found {
                let expected = if bound.is_of_replication { replicated_ms } else { coded_ms };
                assert!((bound.points[0].y - expected).abs() < 0.01, "{found:?}");
            }
        }
    }
}
