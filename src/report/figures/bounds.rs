//! Calculated bounds, drawn beside the measured values.
//!
//! A bound follows from the configurations of the trials alone, except for the time of a sync: that
//! is the least value that the trials measured. A bound with several values at one x is not drawn.

use crate::trials::Trial;
use distkv_core::config::NamedPolicy;
use distkv_core::types::Code;
use distkv_experiment::cost::CostModel;
use distkv_experiment::figure::{Adjusted, BoundKind};
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::Unit;
use distkv_experiment::{DISTKV, Parameters, quantity, terms};
use std::collections::{BTreeMap, BTreeSet};

/// A calculated line.
#[derive(Clone, Debug, PartialEq)]
pub struct Bound {
    /// The name in the legend.
    pub name: String,
    /// True for the ratio of two bounds. That is a model and no limit: a measured ratio exceeds it
    /// whenever the baseline is further from its own bound.
    pub is_ratio: bool,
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

pub const BANDWIDTH_BOUND: &str = "Bandwidth bound";
pub const ANALYTICAL_MODEL: &str = "Analytical model";

impl Bound {
    /// A bound that is no ratio, and not that of replication.
    const fn new(name: String, points: Vec<BoundPoint>) -> Self {
        Self { name, is_ratio: false, is_of_replication: false, points }
    }

    /// The bandwidth bound of a store that spreads `code` over more nodes than it has shards.
    pub fn of_spread(code: Code, nodes: u8, points: Vec<BoundPoint>) -> Self {
        let system = terms::code_name(&code.to_string());
        Self::new(format!("{BANDWIDTH_BOUND}, {system} across {nodes} nodes"), points)
    }

    /// Applies the `names` of a figure.
    pub fn rename(&mut self, style: &Adjusted) {
        self.name = style.shown(&self.name);
    }

    /// The note of its rows in CSV files.
    pub fn note(&self) -> String {
        let kind = if self.is_ratio { "; ratio of two bounds" } else { "" };
        format!("{}{kind}", self.name)
    }

    pub fn y_at(&self, position: usize) -> Option<f64> {
        self.points.iter().find(|point| point.position == position).map(|point| point.y)
    }
}

/// The lines of `kind` for `metric`. If the bound depends on the code, replication and erasure coding
/// have a line each.
pub fn bounds(kind: BoundKind, metric: &Metric, columns: &[TrialsAt<'_>]) -> Vec<Bound> {
    if kind != BoundKind::RoundTripAndSync {
        let lines = lines(kind, metric, columns).into_iter();
        return lines.map(|(class, points)| class.bound(term(kind), points)).collect();
    }
    let mut points = Vec::new();
    for column in columns {
        let Some(y) = round_trip_and_sync(&column.trials) else { return Vec::new() };
        points.push(BoundPoint { position: column.position, x: column.x, y });
    }
    vec![Bound::new(term(kind).to_owned(), points)]
}

/// The calculated speedups: all other lines divided by that of replication. Empty without that line.
pub fn speedups(kind: BoundKind, metric: &Metric, columns: &[TrialsAt<'_>]) -> Vec<Bound> {
    let mut lines = lines(kind, metric, columns);
    // Of two such lines, that of leader writes comes before that of any-node writes.
    let base = lines.keys().find(|class| class.is_of_replication).cloned();
    let Some(replication) = base.and_then(|class| lines.remove(&class)) else { return Vec::new() };
    let mut speedups = Vec::new();
    for (class, mut points) in lines {
        points.retain_mut(|point| {
            let base = replication.iter().find(|base| base.position == point.position);
            let Some(base) = base.filter(|base| base.y > 0.0) else { return false };
            point.y /= base.y;
            true
        });
        speedups.push(Bound { is_ratio: true, ..class.bound(ANALYTICAL_MODEL, points) });
    }
    speedups
}

/// What the legend calls a line of this kind.
pub const fn term(kind: BoundKind) -> &'static str {
    match kind {
        BoundKind::Link | BoundKind::LinkFullCopies => BANDWIDTH_BOUND,
        BoundKind::NOverK => "Lower bound n/k",
        BoundKind::WireShards => "Lower bound (N-1)/k",
        BoundKind::RoundTripAndSync => "One round trip + one sync",
    }
}

/// The configurations that share a line.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Class {
    /// The system for readers; None if the line holds for all systems.
    system: Option<String>,
    is_of_replication: bool,
}

impl Class {
    fn bound(self, term: &str, points: Vec<BoundPoint>) -> Bound {
        let name =
            self.system.map_or_else(|| term.to_owned(), |system| format!("{term}, {system}"));
        Bound { is_of_replication: self.is_of_replication, ..Bound::new(name, points) }
    }
}

/// The bound of a class at one position, and the policy that has it.
struct Best<'a> {
    value: f64,
    policy: &'a str,
}

fn lines(
    kind: BoundKind,
    metric: &Metric,
    columns: &[TrialsAt<'_>],
) -> BTreeMap<Class, Vec<BoundPoint>> {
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
    lines.retain(|class, _| !ambiguous.contains(class));
    lines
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
            system: has_own_line.then(|| self.system(kind, parameters)),
            is_of_replication: kind == BoundKind::LinkFullCopies || has_own_line && is_replicated,
        }
    }

    fn has_line_per_code(&self) -> bool {
        self.codes.len() == 1 || self.has_several_codes_at_one_position
    }

    fn system(&self, kind: BoundKind, parameters: &Parameters) -> String {
        if kind == BoundKind::LinkFullCopies {
            return "replication".to_owned();
        }
        let system = if parameters.is_relayed() {
            format!("{} replication", parameters.policy)
        } else if !is_coded(parameters) {
            "replication".to_owned()
        } else if self.has_line_per_code() {
            format!("EC {}", parameters.code)
        } else {
            "EC".to_owned()
        };
        if has_route(kind, parameters) { format!("{system}, any-node writes") } else { system }
    }
}

fn has_route(kind: BoundKind, parameters: &Parameters) -> bool {
    parameters.has_entry_nodes() && kind != BoundKind::NOverK
}

fn is_coded(parameters: &Parameters) -> bool {
    parameters.parsed_code().is_ok_and(|code| code.k() > 1)
}

fn bound_value(kind: BoundKind, metric: &Metric, parameters: &Parameters) -> Option<f64> {
    let code = parameters.parsed_code().ok()?;
    let model = || CostModel::new(parameters);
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
        BoundKind::WireShards if *metric == Metric::WireLeader => {
            Some(model()?.least_leader_bytes())
        }
        BoundKind::WireShards => Some(model()?.least_spread_bytes()),
        BoundKind::Link if metric.unit_kind() == Unit::Milliseconds => {
            let is_get = metric.latency().is_some_and(|(operation, _)| operation == quantity::GET);
            model()?.least_latency_ms(!is_get && parameters.read_share < 1.0)
        }
        BoundKind::Link => model()?.link_ops_per_s(),
        BoundKind::LinkFullCopies => {
            let mut replicated = parameters.clone();
            "replicate".clone_into(&mut replicated.policy);
            replicated.normalise();
            CostModel::new(&replicated)?.link_ops_per_s()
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
            let mut parameters = Parameters {
                policy: policy.to_owned(),
                code: code.to_owned(),
                ..Parameters::default()
            };
            adjust(&mut parameters);
            trials.push(Trial::new(sample("E1", 0, parameters, 900)));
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
            let parameters = Parameters { policy: policy.to_owned(), ..Parameters::default() };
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
    fn a_ratio_of_bounds_is_a_model_under_any_name() {
        let trials = systems(|parameters| parameters.rate_mbit = 50.0);
        let renamed = |names: &[(&str, &str)]| {
            let mut bound =
                speedups(BoundKind::Link, &Metric::Throughput, &column(&trials)).remove(0);
            let names = names.iter().map(|&(old, new)| (old.into(), new.into())).collect();
            bound.rename(&Adjusted { names, ..Adjusted::default() });
            assert!(bound.note().ends_with("; ratio of two bounds"));
            bound.name
        };
        assert_eq!(renamed(&[]), "Analytical model, EC 3+2");
        assert_eq!(renamed(&[("Analytical model, EC 3+2", "Modell")]), "Modell");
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
