//! Pairs each point of a panel with its baseline, and names that baseline. [`baseline::find`] chooses
//! it; a panel only says which parameters it shows and which points stand side by side.

use super::grid::{Cell, Grid, Group};
use crate::comparisons::Weakness;
use crate::comparisons::baseline::{self, MissingBaseline, Search};
use crate::figures::{Baseline, BaselineSize, Pairing, Place, Row, SameRoute};
use crate::names::{condition_text, policy_text, series_name};
use crate::points::Point;
use crate::trials::Trial;
use distkv_experiment::figure::FigureSpec;
use distkv_experiment::language::in_english;
use distkv_experiment::stats::Estimate;
use distkv_experiment::{BaselineBy, Experiment, terms, text};
use distkv_store::system::quoting::one_line;
use serde_json::Value;
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

/// The point of one series at one position.
#[derive(Clone, Copy)]
pub struct GridPoint<'g, 'a> {
    /// The index of `group` in the grid.
    pub series: usize,
    pub group: &'g Group<'a>,
    pub cell: Cell,
    pub point: &'g Point<'a>,
}

#[derive(Clone, Copy)]
pub struct Pair<'g, 'a> {
    pub subject: GridPoint<'g, 'a>,
    pub baseline: GridPoint<'g, 'a>,
}

/// A point that should have a baseline, and has none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unpaired {
    /// The point in words.
    pub point: String,
    pub reason: MissingBaseline,
}

#[derive(Default)]
pub struct Baselines<'g, 'a> {
    /// By series and position.
    pub pairs: Vec<Pair<'g, 'a>>,
    pub unpaired: Vec<Unpaired>,
    /// By series and cell, the baseline of a point and how it relates to that.
    pairings: BTreeMap<(usize, Cell), (Option<&'g Point<'a>>, Pairing)>,
}

impl<'g, 'a> Baselines<'g, 'a> {
    pub fn find(experiment: &Experiment, spec: &FigureSpec, grid: &'g Grid<'a>) -> Self {
        let mut baselines = Self::default();
        let Some(name) = experiment.baseline.as_deref() else { return baselines };
        let mut members = Vec::new();
        for (series, group) in grid.groups.iter().enumerate() {
            for (&cell, point) in &group.cells {
                members.push(GridPoint { series, group, cell, point });
            }
        }
        let points: Vec<&Point<'_>> = members.iter().map(|member| member.point).collect();
        let x_key = if ["k", "m"].contains(&spec.x.as_str()) { "code" } else { &spec.x };
        let shown: Vec<&str> = spec.series.iter().map(String::as_str).chain([x_key]).collect();
        let may_differ_in_x = ["code", "nodes", "write_to", "store"].contains(&x_key)
            || grid.x_axis.values.iter().any(|x| x.value == name);
        // Simulated series are compared with simulated ones, unless the figure compares targets.
        let compares_targets = shown.contains(&"target");
        let scope = |index: usize| {
            let GridPoint { group, cell, .. } = members[index];
            (group.is_simulated && !compares_targets, cell.y, (!may_differ_in_x).then_some(cell.x))
        };
        let searches = baseline::find(name, &shown, &points, scope);
        // A baseline elsewhere in the figure does not fit, but shows what is lacking.
        let anywhere = LazyCell::new(|| baseline::find(name, &shown, &points, |_| ()));
        for (index, (search, &subject)) in searches.iter().zip(&members).enumerate() {
            if let Some(found) = search.found() {
                baselines.pairs.push(Pair { subject, baseline: members[found] });
            } else if let Search::Missing(reason) =
                if *search == Search::Absent { &anywhere[index] } else { search }
            {
                let x_text = &grid.x_axis.values[subject.cell.x].text;
                let point =
                    text!("figure-point", series = subject.group.legend(), position = x_text);
                baselines.unpaired.push(Unpaired { point, reason: reason.clone() });
            }
        }
        let on_same_route = baseline::find_on_same_route(name, &shown, &points, scope);
        baselines.add_pairings(&members, &searches, &on_same_route);
        baselines
    }

    /// `searches` and `on_same_route` have a result for each of the `members`.
    fn add_pairings(
        &mut self,
        members: &[GridPoint<'g, 'a>],
        searches: &[Search],
        on_same_route: &[Search],
    ) {
        let used: BTreeSet<usize> = searches.iter().filter_map(Search::found).collect();
        for (index, member) in members.iter().enumerate() {
            let found = searches[index].found();
            let baseline = found.map(|found| members[found].point);
            let pairing = Pairing {
                // Without any pair, the points that have the baseline's name count.
                is_baseline: used.contains(&index)
                    || used.is_empty() && searches[index] == Search::Itself,
                weakness: baseline
                    .and_then(|other| Weakness::new(member.point.parameters(), other.parameters())),
                same_route: match on_same_route[index].found() {
                    same if same == found => SameRoute::Baseline,
                    Some(other) => SameRoute::Series(members[other].series),
                    None => SameRoute::Missing,
                },
            };
            self.pairings.insert((member.series, member.cell), (baseline, pairing));
        }
    }

    /// The baseline of the point of `series` in `cell`.
    pub fn baseline_of(&self, series: usize, cell: Cell) -> Option<&'g Point<'a>> {
        self.pairings.get(&(series, cell))?.0
    }

    /// A row for the point of `series` in `cell`, without a ratio.
    pub fn row(&self, series: usize, cell: Cell, place: Place, y: Estimate) -> Row {
        let pairing = self.pairings.get(&(series, cell)).map(|(_, pairing)| *pairing);
        Row { position: cell.x, pairing: pairing.unwrap_or_default(), ..Row::new(series, place, y) }
    }

    /// Describes the baseline that the experiment file calls `selector`.
    pub fn describe(&self, selector: &str, spec: &FigureSpec) -> Baseline {
        let style = &spec.adjusted;
        let given = style.names.get(selector).map(|name| one_line(name));
        let sizes = self.sizes();
        let trials: Vec<&Trial> =
            self.pairs.iter().map(|pair| pair.baseline.point.first_trial()).collect();
        let is_replication = given.is_none() && selector == "replicate" && !trials.is_empty();
        let by_tolerance =
            trials.iter().any(|trial| trial.parameters().baseline_by == BaselineBy::Tolerance);
        let sized = if by_tolerance { "baseline-by-tolerance" } else { "baseline-by-nodes" };
        let default_name = || {
            let system = given.clone().unwrap_or_else(|| selector_text(selector, &trials));
            if !sizes.is_empty() {
                text!(sized, system = system)
            } else if is_replication {
                series_name(&[("policy", Value::from(selector))].into_iter().collect(), &trials)
            } else {
                system
            }
        };
        let name = match self.only_series() {
            Some(group) if sizes.is_empty() => group.name.clone(),
            Some(_) | None => default_name(),
        };
        let in_sentence = match style.names.get(&name) {
            None if is_replication && !sizes.is_empty() => {
                text!(sized, system = text!("baseline-replication"))
            }
            Some(_) | None => style.shown(&name),
        };
        let english_name = style.shown(&in_english(default_name));
        Baseline { name: style.shown(&name), in_sentence, english_name, sizes }
    }

    /// The series that is the baseline of all other series, if one is.
    fn only_series(&self) -> Option<&Group<'a>> {
        let group = self.pairs.first()?.baseline.group;
        let is_only = self.pairs.iter().all(|Pair { subject, baseline }| {
            baseline.group.name == group.name
                && baseline.group.parameters != subject.group.parameters
        });
        is_only.then_some(group)
    }

    /// The size of each system's baseline; empty if all have the same.
    fn sizes(&self) -> Vec<BaselineSize> {
        let baseline_nodes = |pair: &Pair<'_, '_>| pair.baseline.point.parameters().nodes;
        let distinct: BTreeSet<u8> = self.pairs.iter().map(baseline_nodes).collect();
        if distinct.len() < 2 {
            return Vec::new();
        }
        let mut sizes = BTreeSet::new();
        for pair in &self.pairs {
            let nodes = baseline_nodes(pair);
            let parameters = pair.subject.point.parameters();
            let system = terms::system_name(parameters);
            sizes.insert(BaselineSize { nodes, system });
        }
        sizes.into_iter().collect()
    }
}

/// The value `selector` in words. It is a policy, unless another parameter of `trials` has it.
fn selector_text(selector: &str, trials: &[&Trial]) -> String {
    let mut values = trials.iter().take(1).flat_map(|trial| trial.values());
    match values.find(|(_, value)| *value == selector) {
        Some((key, value)) => condition_text(key, value),
        None => policy_text(selector),
    }
}
