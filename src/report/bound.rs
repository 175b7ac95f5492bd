//! Theoretical bounds, drawn beside the measured values.
//!
//! A bound follows from the configurations of the trials alone, except for the time of a sync: that
//! is the least value that the trials measured. A bound with several values at one x is not drawn.

use super::figure_spec::BoundKind;
use super::metric::{Metric, Unit};
use super::quantity;
use super::result::TrialResult;
use distkv_core::config::NamedPolicy;
use distkv_experiment::Parameters;
use distkv_experiment::trial::DISTKV;
use std::collections::{BTreeMap, BTreeSet};

/// A theoretical line.
#[derive(Clone, Debug, PartialEq)]
pub struct Bound {
    /// Name in the legend.
    pub name: String,
    /// Points (x, y) in the order of x.
    pub points: Vec<(f64, f64)>,
}

/// The lines of `kind` for `metric`; `cells` are the trials at each x. If the bound depends on the
/// code, replication and coding have a line each.
pub fn bounds(kind: BoundKind, metric: &Metric, cells: &[(f64, Vec<&TrialResult>)]) -> Vec<Bound> {
    if kind == BoundKind::RoundTripAndSync {
        let at = |(x, trials): &(f64, Vec<&TrialResult>)| Some((*x, round_trip_and_sync(trials)?));
        let points: Option<Vec<(f64, f64)>> = cells.iter().map(at).collect();
        let line = |points| Bound { name: "one round trip + one sync".to_owned(), points };
        return points.map(line).into_iter().collect();
    }
    let lines = lines(kind, metric, cells).into_iter();
    lines.map(|(class, points)| Bound { name: class.name, points }).collect()
}

/// The theoretical gains: all other lines divided by that of full copies. Empty without that line.
pub(crate) fn gains(
    kind: BoundKind,
    metric: &Metric,
    cells: &[(f64, Vec<&TrialResult>)],
) -> Vec<Bound> {
    let mut lines = lines(kind, metric, cells);
    // Of two such lines, that of the leader comes before that of any node.
    let full = lines.keys().find(|class| class.is_of_full_copies).cloned();
    let Some(full) = full.and_then(|class| lines.remove(&class)) else { return Vec::new() };
    let over = |(x, y): (f64, f64)| {
        let below = full.iter().find(|at| (at.0 - x).abs() < 1e-9 && at.1 > 0.0)?;
        Some((x, y / below.1))
    };
    let gain = |(class, points): (Class, Line)| Bound {
        name: class.name,
        points: points.into_iter().filter_map(over).collect(),
    };
    lines.into_iter().map(gain).collect()
}

type Line = Vec<(f64, f64)>;

/// The configurations that share a line.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Class {
    name: String,
    is_of_full_copies: bool,
}

fn lines(
    kind: BoundKind,
    metric: &Metric,
    cells: &[(f64, Vec<&TrialResult>)],
) -> BTreeMap<Class, Line> {
    let classes = Classes::of(cells);
    let mut lines: BTreeMap<Class, Line> = BTreeMap::new();
    let mut ambiguous = BTreeSet::new();
    for (x, trials) in cells {
        let mut here: BTreeMap<Class, (f64, String)> = BTreeMap::new();
        for trial in trials {
            let config = &trial.with_measured_links();
            let Some(value) = value_of(kind, metric, config) else { continue };
            let class = classes.class(kind, config);
            // Policies of one code share the line of the one that can do best.
            let (first, policy) =
                here.entry(class.clone()).or_insert((value, config.policy.clone()));
            if (*first - value).abs() <= 1e-9 * first.abs() {
                continue;
            }
            if *policy == config.policy {
                ambiguous.insert(class);
            } else if (value > *first) == (metric.more_is_better() == Some(true)) {
                (*first, *policy) = (value, config.policy.clone());
            }
        }
        for (class, (value, _)) in here {
            lines.entry(class).or_default().push((*x, value));
        }
    }
    lines.retain(|class, _| !ambiguous.contains(class));
    lines
}

/// The classes of configurations with a line each: replication, coding, or each code if one x has
/// several codes.
struct Classes {
    codes_at_one_x: usize,
    only_code: Option<String>,
    /// True if one x has trials with full copies and trials with coded values.
    has_both: bool,
}

impl Classes {
    fn of(cells: &[(f64, Vec<&TrialResult>)]) -> Self {
        let coded = |trials: &[&TrialResult]| -> BTreeSet<String> {
            let codes = trials.iter().map(|trial| trial.trial.parameters());
            codes.filter(|config| shares(config) > 1.0).map(|config| config.code).collect()
        };
        let all: BTreeSet<String> = cells.iter().flat_map(|cell| coded(&cell.1)).collect();
        let has_copies = |trials: &[&TrialResult]| {
            trials.iter().any(|trial| shares(&trial.trial.parameters()) <= 1.0)
        };
        let has_both =
            |cell: &(f64, Vec<&TrialResult>)| has_copies(&cell.1) && !coded(&cell.1).is_empty();
        Self {
            has_both: cells.iter().any(has_both),
            codes_at_one_x: cells.iter().map(|cell| coded(&cell.1).len()).max().unwrap_or(0),
            only_code: (all.len() == 1).then(|| all.into_iter().next()).flatten(),
        }
    }

    fn class(&self, kind: BoundKind, config: &Parameters) -> Class {
        let has_own_line = kind != BoundKind::NOverK || self.has_both;
        let is_copied = shares(config) <= 1.0 && !config.is_relayed();
        Class {
            name: self.name(kind, config),
            is_of_full_copies: kind == BoundKind::LinkFullCopies || has_own_line && is_copied,
        }
    }

    fn name(&self, kind: BoundKind, config: &Parameters) -> String {
        let what = match kind {
            BoundKind::NOverK if !self.has_both => return "theory n/k".to_owned(),
            BoundKind::NOverK => "theory n/k",
            BoundKind::LinkFullCopies => return "link, full copies".to_owned(),
            BoundKind::Link => "link",
            BoundKind::WireShards => "theory (N-1)/k",
            BoundKind::RoundTripAndSync => "round trip + sync",
        };
        let is_coded = shares(config) > 1.0;
        let name = match &self.only_code {
            _ if config.is_relayed() => format!("{what}, {}", config.policy),
            _ if !is_coded => format!("{what}, full copies"),
            Some(code) => format!("{what}, {code}"),
            None if self.codes_at_one_x > 1 => format!("{what}, {}", config.code),
            None => format!("{what}, coded"),
        };
        if config.has_entry_nodes() && kind != BoundKind::NOverK {
            name + " via any node"
        } else {
            name
        }
    }
}

/// The number k of data shards, or 0 for an invalid code, which the check of the experiment
/// excludes.
fn shares(config: &Parameters) -> f64 {
    config.parsed_code().map_or(0.0, |code| f64::from(code.k()))
}

fn value_of(kind: BoundKind, metric: &Metric, config: &Parameters) -> Option<f64> {
    let mut trial = config.clone();
    let code = config.parsed_code().ok()?;
    if kind == BoundKind::LinkFullCopies {
        "replicate".clone_into(&mut trial.policy);
        trial.normalise();
    }
    // Only a family's own policy is known to store the cluster's code.
    let has_own_codes = |policy: NamedPolicy| policy != policy.family().into() && code.k() > 1;
    match kind {
        BoundKind::NOverK
            if config.store == DISTKV && config.policy.parse().map_or(true, has_own_codes) =>
        {
            None
        }
        BoundKind::NOverK => Some(f64::from(code.n()) / f64::from(code.k())),
        BoundKind::WireShards if metric.to_string() == "wire_leader" => trial.least_leader_bytes(),
        BoundKind::WireShards => trial.least_spread_bytes(),
        BoundKind::Link if metric.unit_kind() == Unit::Milliseconds => {
            let is_get = metric.latency().is_some_and(|(kind, _)| kind == quantity::GET);
            trial.least_latency_ms(!is_get && trial.read_share < 1.0)
        }
        BoundKind::Link | BoundKind::LinkFullCopies => trial.link_ops_per_s(),
        BoundKind::RoundTripAndSync => None,
    }
}

fn round_trip_and_sync(trials: &[&TrialResult]) -> Option<f64> {
    let each = trials.iter().filter_map(|trial| {
        let sync_us = Metric::Quantity(quantity::STAGE_SYNC_US.to_owned()).of(trial)?;
        Some(2.0 * trial.trial.parameters().delay_ms + sync_us / 1000.0)
    });
    each.reduce(f64::min)
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::TrialConfig;
    use distkv_experiment::sample::sample;

    #[test]
    fn an_unknown_policy_has_no_bound() {
        let bound_of = |policy: &str| {
            let config = TrialConfig { policy: policy.to_owned(), ..TrialConfig::default() };
            value_of(BoundKind::WireShards, &Metric::WireLeader, &config.typed())
        };
        assert_eq!(
            ["craft", "flexraft", "of-a-fork"].map(bound_of),
            [Some(4.0 / 3.0), Some(4.0 / 3.0), None]
        );
    }

    #[test]
    fn copies_from_any_node_are_the_base_of_a_theoretical_gain_too() {
        let trials = [("replicate", "1+4"), ("craft", "3+2")].map(|(policy, code)| {
            let mut point = Parameters::default();
            (point.policy, point.code) = (policy.to_owned(), code.to_owned());
            (point.write_to, point.rate_mbit) = (distkv_core::types::WriteTo::Any, 50.0);
            point.links = distkv_core::netem::LinkModel::Duplex;
            sample("E1", 0, point.into(), 900)
        });
        let found = gains(BoundKind::Link, &Metric::Throughput, &[(0.0, trials.iter().collect())]);
        // Each link takes in a whole copy of every put, or 7/15 of its bytes.
        assert!(found.len() == 1 && (found[0].points[0].1 - 15.0 / 7.0).abs() < 0.1, "{found:?}");
    }

    #[test]
    fn a_majority_of_copies_and_the_fewest_shards_are_what_latency_waits_for() {
        let trial_of = |policy: &str, code: &str, offered_ops_per_s: f64| {
            let config = TrialConfig {
                policy: policy.to_owned(),
                code: code.to_owned(),
                value_bytes: 65536,
                rate_mbit: 200.0,
                offered_ops_per_s,
                clients: 8,
                ..TrialConfig::default()
            };
            sample("E1", 0, config, 900)
        };
        let trials = [trial_of("replicate", "1+4", 10.0), trial_of("craft", "3+2", 10.0)];
        let cells = [(65536.0, trials.iter().collect())];
        let put_p50 = "put_p50".parse().unwrap();
        let found = bounds(BoundKind::Link, &put_p50, &cells);
        let at: Vec<f64> = found.iter().map(|bound| bound.points[0].1).collect();
        // A copy of 64 KiB takes 2.62 ms at 200 Mbit/s. The leader waits for two copies, or four
        // thirds.
        let is_near = |found: f64, expected: f64| (found - expected).abs() < 0.01;
        assert!(at.len() == 2 && at.iter().any(|ms| is_near(*ms, 5.24)), "{found:?}");
        assert!(at.iter().any(|ms| is_near(*ms, 3.5)), "{found:?}");
        // Eight clients in a closed loop: eight times four copies, or eight times four thirds.
        let trials = [trial_of("replicate", "1+4", 0.0), trial_of("craft", "3+2", 0.0)];
        let found = bounds(BoundKind::Link, &put_p50, &[(65536.0, trials.iter().collect())]);
        let at: Vec<f64> = found.iter().map(|bound| bound.points[0].1).collect();
        assert!(at.len() == 2 && at.iter().any(|ms| is_near(*ms, 83.89)), "{found:?}");
        assert!(at.iter().any(|ms| is_near(*ms, 27.96)), "{found:?}");
    }
}
