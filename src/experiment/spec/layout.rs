//! The layout of a figure that no file defines: what is on its x axis, in its series and in its panels.

use super::parameter_names;
use crate::model::parameters::{Parameter, Parameters};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashSet};

/// The places of the varying parameters in a figure. The systems that are compared are the series, the
/// first of their conditions is on x, and the second gives panels. Further ones join the series.
pub(super) struct Layout {
    pub x: String,
    pub is_continuous: bool,
    pub series: Vec<String>,
    pub facet: Option<String>,
}

impl Layout {
    pub fn of(
        written_keys: &BTreeSet<String>,
        points: &[Parameters],
        baseline: Option<&str>,
        asked_x: Option<&str>,
    ) -> Self {
        let all = Vec::from_iter(points.iter().map(Parameters::for_figures));
        let count = |keys: &[&str]| {
            let rows = all.iter().map(|one| keys.iter().map(|key| &one[*key]).collect::<Vec<_>>());
            rows.collect::<HashSet<_>>().len()
        };
        let is_written = |key: &str| written_keys.contains(key);
        // A rate of 0 stands for no limit, which has no place among the numbers.
        let is_continuous = |key: &str| {
            let is_zero_plain = Parameter::named(key).zero.is_none();
            all.iter().all(|one| one[key].is_number() && (is_zero_plain || one[key] != 0.0))
        };
        let is_baseline =
            |key: &str| baseline.is_some_and(|name| all.iter().any(|one| one[key] == name));
        let names = parameter_names();
        let counts = BTreeMap::from_iter(names.iter().map(|key| (key.as_str(), count(&[key]))));
        let mut varying = Vec::from_iter(counts.keys().copied().filter(|key| counts[key] > 1));
        varying.sort_by_key(|key| {
            // A trial has only the round trips of its sites, which name it better.
            let is_derived = !is_written(key) || *key == super::sites::ROUND_TRIPS;
            (asked_x != Some(key), is_derived, !is_continuous(key), Reverse(counts[key]))
        });
        let size = if is_written("nodes") && !is_written("code") && counts["nodes"] > 1 {
            "nodes"
        } else if points.iter().any(|point| {
            point.external_store().is_some() || point.measures_command() && !is_written("code")
        }) {
            // Such a store has no code, and must not stand over that of full copies.
            "store"
        } else {
            "code"
        };
        let (mut shown, mut conditions) = (vec!["policy", "code"], Vec::new());
        for key in varying {
            // What follows from the other parameters, as the nodes from the code, is not shown.
            let with_it = [&shown[..], &[key]].concat();
            if count(&with_it) > count(&shown) || is_baseline(key) && !shown.contains(&key) {
                conditions
                    .extend((!Parameters::is_compared(key) && !is_baseline(key)).then_some(key));
                shown = with_it;
            }
        }
        let is_one_system = count(&["policy", "code"]) == 1;
        let other = shown.get(2).filter(|_| is_one_system);
        let x = asked_x.unwrap_or(conditions.first().or(other).unwrap_or(&size));
        let facet = conditions.iter().copied().find(|key| *key != x);
        if ["k", "m", "nodes"].contains(&x) {
            // The series tell codes apart only as far as the axis does not.
            let is_enough = |keys: &&[&str]| {
                count(&[&["policy", x], *keys].concat()) == count(&["policy", "code"])
            };
            let rest = [&[][..], &["copies"]].into_iter().find(is_enough);
            shown.splice(
                1..2,
                rest.unwrap_or(if x == "m" { &["k"] } else { &["m"] }).iter().copied(),
            );
        }
        shown.retain(|key| *key != x && Some(*key) != facet);
        Self {
            x: x.to_owned(),
            is_continuous: is_continuous(x),
            series: shown.into_iter().map(str::to_owned).collect(),
            facet: facet.map(str::to_owned),
        }
    }

    /// The series and the panels of a figure that has an x axis of its own. The condition on x gives
    /// the panels, while compared systems stay together.
    pub fn without_x(&self, points: &[Parameters]) -> (Vec<String>, Option<String>) {
        let x = if ["k", "m"].contains(&self.x.as_str()) { "code" } else { &self.x }.to_owned();
        let values =
            BTreeSet::from_iter(points.iter().map(|one| one.for_figures()[&x].to_string()));
        let mut series = self.series.clone();
        if values.len() > 1 && !Parameters::is_compared(&x) {
            series.extend(self.facet.clone());
            return (series, Some(x));
        }
        series.extend((!series.contains(&x)).then_some(x));
        (series, self.facet.clone())
    }
}

/// The parameter that `name` stands for, which may be that of an option. It must vary among `points`.
pub(super) fn varied(name: &str, points: &[Parameters]) -> Result<String, String> {
    let all = Vec::from_iter(points.iter().map(Parameters::for_figures));
    let keys = parameter_names().into_iter().chain(["k", "m"].map(str::to_owned));
    let keys = Vec::from_iter(keys.filter(|key| all.iter().any(|one| one[key] != all[0][key])));
    let start = match name {
        "data" => "stored_bytes",
        "speed" => "trace_speed",
        _ => name,
    };
    let found = keys
        .iter()
        .find(|key| *key == start || key.rsplit_once('_').is_some_and(|parts| parts.0 == start));
    found
        .cloned()
        .ok_or_else(|| format!("--x {name}: the trials vary only these: {}", keys.join(", ")))
}
