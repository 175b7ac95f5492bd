//! Calculated bounds, drawn beside the measured values.
//!
//! A bound follows from the configurations of the trials alone, except for the time of a sync: that
//! is the least value that the trials measured. A bound with several values at one x is not drawn.

use super::{Row, Series};
use crate::trials::Trial;
use distkv_core::config::NamedPolicy;
use distkv_core::types::Code;
use distkv_experiment::cost::CostModel;
use distkv_experiment::figure::{Adjusted, BoundKind};
use distkv_experiment::language::in_english;
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::Unit;
use distkv_experiment::{DISTKV, Parameters, quantity, terms, text};
use std::collections::{BTreeMap, BTreeSet};

/// A calculated line.
#[derive(Clone, Debug, PartialEq)]
pub struct Bound {
    /// The name in the legend.
    pub name: String,
    /// The same in English, for programs.
    pub english_name: String,
    /// True for the ratio of two bounds. That is a model and no limit: a measured ratio exceeds it
    /// whenever the baseline is further from its own bound.
    pub is_ratio: bool,
    /// The index of the series that it belongs to, unless it belongs to a class of systems.
    pub series: Option<usize>,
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

/// A trial at its place on the x axis.
pub struct Case<'a> {
    pub series: usize,
    pub position: usize,
    pub x: f64,
    pub trial: &'a Trial,
    /// In a figure of ratios, a trial of the baseline that its measured ratio has.
    pub baseline: Option<&'a Trial>,
}

impl Bound {
    /// A bound that is no ratio. `name` is called for each language.
    fn new(name: impl Fn() -> String, points: Vec<BoundPoint>) -> Self {
        Self {
            name: name(),
            english_name: in_english(&name),
            is_ratio: false,
            series: None,
            points,
        }
    }

    /// The bandwidth bound of a store that spreads `code` over more nodes than it has shards.
    pub fn of_spread(code: Code, nodes: u8, points: Vec<BoundPoint>) -> Self {
        let system = || terms::code_name(&code.to_string());
        Self::new(|| text!("bound-of-spread", system = system(), nodes = nodes), points)
    }

    /// The bound on the throughput of the series with this `index`, from its `cases`.
    pub fn of_series(index: usize, series: &Series, cases: &[Case<'_>]) -> Option<Self> {
        let point = |column: &[Case<'_>]| {
            Some(column[0].point(column[0].value(BoundKind::Link, &Metric::Throughput)?))
        };
        let points: Vec<BoundPoint> = by_position(cases).filter_map(point).collect();
        let name = |system: &str| {
            text!("bound-of-system", bound = text!("bound-bandwidth"), system = system)
        };
        (!points.is_empty()).then(|| Self {
            name: name(&series.legend),
            english_name: in_english(|| name(&series.english_legend())),
            is_ratio: false,
            series: Some(index),
            points,
        })
    }

    /// Applies the `names` of a figure.
    pub fn rename(&mut self, style: &Adjusted) {
        self.name = style.shown(&self.name);
        self.english_name = style.shown(&self.english_name);
    }

    /// The note of its rows in CSV files.
    pub fn note(&self) -> String {
        let kind = if self.is_ratio { "; ratio of two bounds" } else { "" };
        format!("{}{kind}", self.english_name)
    }

    /// Its value at the position of `row`, unless it belongs to another series.
    pub fn y_above(&self, row: &Row) -> Option<f64> {
        self.y_at(row.position).filter(|_| self.series.is_none_or(|series| series == row.series))
    }

    pub fn y_at(&self, position: usize) -> Option<f64> {
        self.points.iter().find(|point| point.position == position).map(|point| point.y)
    }
}

impl Case<'_> {
    const fn point(&self, y: f64) -> BoundPoint {
        BoundPoint { position: self.position, x: self.x, y }
    }

    /// The bound of its trial, divided by that of its baseline if it has one.
    fn value(&self, kind: BoundKind, metric: &Metric) -> Option<f64> {
        let of = |trial: &Trial| bound_value(kind, metric, trial.with_measured_links());
        match self.baseline {
            None => of(self.trial),
            // This bound is the same for all systems.
            Some(_) if kind == BoundKind::LinkFullCopies => None,
            Some(baseline) => Some(of(self.trial)? / of(baseline)?),
        }
    }
}

/// The lines of `kind` for `metric`, from `cases` in the order of their positions. If the bound
/// depends on the code, replication and erasure coding have a line each.
pub fn bounds(kind: BoundKind, metric: &Metric, cases: &[Case<'_>]) -> Vec<Bound> {
    let is_ratio = cases.iter().any(|case| case.baseline.is_some());
    let entry = match kind {
        _ if is_ratio => "bound-model",
        BoundKind::Link | BoundKind::LinkOfEach | BoundKind::LinkFullCopies => "bound-bandwidth",
        BoundKind::NOverK => "bound-storage",
        BoundKind::WireShards => "bound-traffic",
        BoundKind::RoundTripAndSync => {
            let points: Option<Vec<_>> = by_position(cases).map(round_trip_and_sync).collect();
            let bound = |points| Bound::new(|| text!("bound-round-trip-and-sync"), points);
            return points.map(bound).into_iter().collect();
        }
    };
    let mut bounds = Vec::new();
    for (class, points) in lines(kind, metric, cases) {
        let name = || match &class {
            Some(class) => text!("bound-of-system", bound = text!(entry), system = class.name()),
            None => text!(entry),
        };
        bounds.push(Bound { is_ratio, ..Bound::new(name, points) });
    }
    bounds
}

fn by_position<'c, 'a>(cases: &'c [Case<'a>]) -> impl Iterator<Item = &'c [Case<'a>]> {
    cases.chunk_by(|case, next| case.position == next.position)
}

/// The configurations that share a line.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Class {
    system: System,
    has_any_node_writes: bool,
}

/// The systems of a class. A code is None if it changes along the x axis.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum System {
    Coded {
        code: Option<String>,
    },
    /// A policy of the user's, which may send other data than the built-in ones.
    Own {
        policy: String,
        code: Option<String>,
    },
    Chain,
    Replicated,
}

impl Class {
    fn name(&self) -> String {
        let system = match &self.system {
            System::Coded { code: Some(code) } => terms::code_name(code),
            System::Coded { code: None } => text!("bound-class-coded"),
            System::Own { policy, code: Some(code) } => terms::coded_system_name(policy, code),
            System::Own { policy, code: None } => terms::policy_name(policy),
            System::Chain => text!("bound-class-chain"),
            System::Replicated => text!("bound-class-replicated"),
        };
        if self.has_any_node_writes {
            text!("bound-class-any-node-writes", system = system)
        } else {
            system
        }
    }
}

/// The bound of a class at one position, and the policy that has it.
struct Best<'a> {
    value: f64,
    policy: &'a str,
}

/// The line of each class. One that holds for all systems has no class.
fn lines(
    kind: BoundKind,
    metric: &Metric,
    cases: &[Case<'_>],
) -> BTreeMap<Option<Class>, Vec<BoundPoint>> {
    let classes = Classes::new(cases);
    let is_more_better = metric.more_is_better() == Some(true);
    let mut lines: BTreeMap<_, Vec<BoundPoint>> = BTreeMap::new();
    let mut ambiguous = BTreeSet::new();
    for column in by_position(cases) {
        let mut best_by_class = BTreeMap::new();
        for case in column {
            let Some(value) = case.value(kind, metric).filter(|value| value.is_finite()) else {
                continue;
            };
            let policy = case.trial.parameters().policy.as_str();
            let class = classes.class(kind, case.trial.parameters());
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
            lines.entry(class).or_default().push(column[0].point(best.value));
        }
    }
    lines.retain(|class, _| !ambiguous.contains(class));
    lines
}

/// The classes of configurations with a line each: replication, erasure coding, or each code if one
/// position has several codes.
struct Classes {
    has_line_per_code: bool,
    /// True if one position has both replicated and erasure-coded trials.
    has_both: bool,
}

impl Classes {
    fn new(cases: &[Case<'_>]) -> Self {
        let mut classes = Self { has_line_per_code: false, has_both: false };
        let mut all_codes = BTreeSet::new();
        for column in by_position(cases) {
            let trials =
                column.iter().flat_map(|case| case.baseline.into_iter().chain([case.trial]));
            let (coded, replicated): (Vec<&Parameters>, Vec<&Parameters>) =
                trials.map(Trial::parameters).partition(|parameters| is_coded(parameters));
            let codes: BTreeSet<&str> = coded.iter().map(|coded| coded.code.as_str()).collect();
            classes.has_line_per_code |= codes.len() > 1;
            classes.has_both |= !coded.is_empty() && !replicated.is_empty();
            all_codes.extend(codes);
        }
        classes.has_line_per_code |= all_codes.len() == 1;
        classes
    }

    fn class(&self, kind: BoundKind, parameters: &Parameters) -> Option<Class> {
        let code = self.has_line_per_code.then(|| parameters.code.clone());
        let is_own = parameters.policy.parse().is_ok_and(NamedPolicy::is_registered);
        let system = if kind == BoundKind::NOverK && !self.has_both {
            return None;
        } else if kind == BoundKind::LinkFullCopies {
            System::Replicated
        } else if is_own {
            System::Own { policy: parameters.policy.clone(), code }
        } else if parameters.is_relayed() {
            System::Chain
        } else if is_coded(parameters) {
            System::Coded { code }
        } else {
            System::Replicated
        };
        let depends_on_route = ![BoundKind::NOverK, BoundKind::LinkFullCopies].contains(&kind);
        Some(Class {
            system,
            has_any_node_writes: depends_on_route && parameters.has_entry_nodes(),
        })
    }
}

fn is_coded(parameters: &Parameters) -> bool {
    parameters.parsed_code().is_ok_and(|code| code.k() > 1)
}

fn bound_value(kind: BoundKind, metric: &Metric, parameters: &Parameters) -> Option<f64> {
    let code = parameters.parsed_code().ok()?;
    let model = || CostModel::new(parameters);
    match kind {
        BoundKind::NOverK => {
            // A family's own policy stores the cluster's code, and the model knows it of a user's.
            let has_own_codes = match parameters.policy.parse::<NamedPolicy>() {
                Ok(policy) if policy.is_registered() => {
                    let shards_sent = model()?.least_spread_bytes() * f64::from(code.k());
                    (shards_sent - f64::from(code.n() - 1)).abs() > 1e-9
                }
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
        BoundKind::Link | BoundKind::LinkOfEach => model()?.link_ops_per_s(),
        BoundKind::LinkFullCopies => {
            let mut replicated = parameters.clone();
            "replicate".clone_into(&mut replicated.policy);
            replicated.normalise();
            CostModel::new(&replicated)?.link_ops_per_s()
        }
        BoundKind::RoundTripAndSync => None,
    }
}

fn round_trip_and_sync(column: &[Case<'_>]) -> Option<BoundPoint> {
    let sync_us = Metric::Quantity(quantity::STAGE_SYNC_US.to_owned());
    let latency_ms = |Case { trial, .. }: &Case<'_>| {
        Some(2.0 * trial.parameters().delay_ms + trial.measure(&sync_us)? / 1000.0)
    };
    Some(column[0].point(column.iter().filter_map(latency_ms).reduce(f64::min)?))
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

    fn case<'a>(trial: &'a Trial, baseline: Option<&'a Trial>) -> Case<'a> {
        Case { series: 0, position: 0, x: 0.0, trial, baseline }
    }

    fn speedups(trial: &Trial, baseline: &Trial) -> Vec<Bound> {
        bounds(BoundKind::Link, &Metric::Throughput, &[case(trial, Some(baseline))])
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
        let found = speedups(&trials[1], &trials[0]);
        // Each link receives a whole copy of every put, or 7/15 of its bytes.
        assert_eq!(found.len(), 1);
        assert!((found[0].points[0].y - 15.0 / 7.0).abs() < 0.1, "{found:?}");
    }

    #[test]
    fn a_ratio_of_bounds_is_a_model_under_any_name() {
        let trials = systems(|parameters| parameters.rate_mbit = 50.0);
        let renamed = |names: &[(&str, &str)]| {
            let mut bound = speedups(&trials[1], &trials[0]).remove(0);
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
            let cases = [case(&trials[0], None), case(&trials[1], None)];
            let found = bounds(BoundKind::Link, &"put_p50".parse().unwrap(), &cases);
            assert_eq!(found.len(), 2);
            for (bound, expected) in found.iter().zip([coded_ms, replicated_ms]) {
                assert!((bound.points[0].y - expected).abs() < 0.01, "{found:?}");
            }
        }
    }
}
