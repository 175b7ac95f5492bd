//! Names the parameters that an experiment sets or varies, and that its trials do not obey.
//!
//! This is a notice and no error, because one file may set a parameter for several stores or targets.

use super::{Experiment, Values};
use crate::model::parameters::{Parameter, Parameters};
use crate::model::trial::{Shaper, TrialKind, TrialTarget, has_values};
use std::collections::{BTreeMap, BTreeSet};
use toml::Value;

impl Experiment {
    /// A line for each parameter that some sort of its trials would ignore.
    pub(crate) fn ignored(&self) -> Vec<String> {
        let tables = self.combinations().unwrap_or_default().into_iter();
        let points = tables.filter_map(|table| Some((table.clone(), self.point(table).ok()?)));
        ignored(&self.id, &Vec::from_iter(points))
    }
}

/// A line for each parameter that is written with another value than its default for trials of one
/// target, store and kind, none of which obeys it.
pub(super) fn ignored(id: &str, points: &[(Values, Parameters)]) -> Vec<String> {
    let usual = Parameters::default().by_name();
    let mut obeyed = BTreeMap::<&str, BTreeMap<String, bool>>::new();
    for (written, point) in points.iter().filter(|one| one.1.not_simulated().is_none()) {
        for (key, value) in written {
            if !has_values(&usual, &[(key.clone(), value.clone())].into()) {
                let is_obeyed = obeyed.entry(key).or_default().entry(sort(point)).or_default();
                *is_obeyed |= Parameter::named(key).applies_to(point);
            }
        }
    }
    let seed = obeyed.remove("seed").map(|_| format!("{id}: seed has no effect; use --seed"));
    let line = |(key, mut sorts): (&str, BTreeMap<String, bool>)| {
        sorts.retain(|_, is_obeyed| !*is_obeyed);
        let (last, _) = sorts.pop_last()?;
        let others = Vec::from_iter(sorts.into_keys()).join(", ");
        let sorts = if others.is_empty() { last } else { format!("{others} and {last}") };
        let scope = Parameter::named(key).scope_text().replace('`', "");
        Some(format!("{id}: {key} has no effect on its {sorts} trials; it applies to {scope}"))
    };
    let unlinked = BTreeSet::from_iter(points.iter().filter_map(|one| unlinked(id, &one.1)));
    let layouts = points.iter().filter_map(|one| one.1.site_layout());
    let zeros =
        BTreeSet::from_iter(layouts.flat_map(|one| Vec::from_iter(one.round_trips.zeros())));
    let idle = Vec::from_iter(obeyed.keys().flat_map(|key| idle(id, key, points)));
    obeyed
        .into_iter()
        .filter_map(line)
        .chain(idle)
        .chain(seed)
        .chain(unlinked)
        .chain(zeros)
        .collect()
}

/// A line for each value of the parameter `key` that can change none of the loads which have it.
fn idle(id: &str, key: &str, points: &[(Values, Parameters)]) -> Vec<String> {
    let usual = Parameters::default().by_name();
    let mut reasons = BTreeMap::<&str, BTreeSet<_>>::new();
    for (written, point) in points.iter().filter(|one| Parameter::named(key).applies_to(&one.1)) {
        let value = written.get(key).and_then(Value::as_str);
        if let Some(value) =
            value.filter(|value| usual.get(key).is_some_and(|usual| usual != value))
        {
            reasons.entry(value).or_default().insert(point.idleness(key));
        }
    }
    let line = |(value, reasons): (&str, BTreeSet<Option<&str>>)| {
        let reasons = reasons.into_iter().collect::<Option<Vec<_>>>()?.join(", and ");
        Some(format!("{id}: {key} = {value} has no effect of its own here: {reasons}"))
    };
    reasons.into_iter().filter_map(line).collect()
}

/// A line for a user's store whose network is not that of the stores beside it, unless its program
/// makes it so.
fn unlinked(id: &str, point: &Parameters) -> Option<String> {
    let name = point.own_store_name().filter(|_| point.store == "command")?;
    let what = if point.rate_mbit > 0.0 && point.shaper != Shaper::Kernel {
        "limit its links, unless you set shaper = \"kernel\""
    } else if point.delay_ms + point.loss_percent > 0.0 {
        "add the delay and the loss"
    } else {
        return None;
    };
    Some(format!("{id}: the program of {name} must itself {what}"))
}

/// The words for a trial's target, store and kind, such as `simulated capacity`.
fn sort(point: &Parameters) -> String {
    let system = match point.target {
        TrialTarget::Sim => "simulated",
        TrialTarget::Processes if point.measures_distkv() => "real",
        TrialTarget::Processes => &point.store,
    };
    if point.kind == TrialKind::Cluster {
        return system.to_owned();
    }
    format!("{system} {:?}", point.kind).to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_parameter_is_named_with_the_trials_that_ignore_it() {
        let said = |text: &str| {
            Experiment::parse("x.toml", &format!("id = 'X'\n{text}")).unwrap().ignored()
        };
        assert_eq!(
            said("axes.store = ['distkv', 'etcd', 'redis']\naxes.cache_bytes = [0, 9]"),
            ["X: cache_bytes has no effect on its etcd and redis trials; it applies to DistKV's \
              nodes"]
        );
        let own = "[fixed]\nstore = 'command'\ncommand = 'sh mine.sh'\nrate_mbit = 5";
        assert!(said(own)[0].starts_with("X: the program of mine must itself limit its links"));
        assert!(said(&format!("{own}\nshaper = 'kernel'")).is_empty());
        assert_eq!(said("fixed.seed = 5"), ["X: seed has no effect; use --seed"]);
        let small = "axes.write_to = ['leader', 'any']\nfixed.workload = 'a'";
        assert!(said(small)[0].ends_with("here: values below 4 KiB all go to the leader"));
        assert!(
            said(&format!("{small}\nfixed.resize_records = true\nfixed.value_bytes = 4096"))
                .is_empty()
        );
        assert!(said("fixed.read_from = 'any'")[0].ends_with("the load has no reads"));
        assert!(said("fixed = { sites = 'a,b', round_trips = 'a/b=0' }")[0].contains("0 ms apart"));
        assert!(said("fixed.balancers = 2")[0].contains("the front balancer"));
        assert!(said("fixed.balancers = 2\naxes.front = ['direct', 'balancer']").is_empty());
    }
}
