//! Names the parameters that an experiment sets or varies, and that its trials do not obey.
//!
//! This is a notice and no error, because one file may set a parameter for several stores or targets.

use super::Experiment;
use super::points::Combination;
use super::study::Study;
use crate::model::cost::CostModel;
use crate::model::parameters::{Parameter, Parameters};
use crate::model::trial::{Shaper, TrialKind, TrialTarget, has_values};
use std::collections::{BTreeMap, BTreeSet};
use toml::Value;

impl Experiment {
    /// A line for each parameter that some sort of its trials would ignore.
    pub(crate) fn ignored(&self) -> Vec<String> {
        let mut combinations = self.readable_combinations().unwrap_or_default();
        // Every study has these keys, whether or not a section needs them.
        let usual = Study::default().setting;
        for Combination { table, .. } in &mut combinations {
            table.retain(|key, value| {
                !usual.contains_key(key) || self.setting.get(key) != Some(value)
            });
        }
        ignored(&self.id, &combinations)
    }
}

/// A line for each parameter that is written with another value than its default for trials of one
/// target, store and kind, none of which obeys it.
pub(super) fn ignored(id: &str, combinations: &[Combination]) -> Vec<String> {
    let defaults = Parameters::default_fields();
    let mut obeyed = BTreeMap::<&str, BTreeMap<String, bool>>::new();
    for Combination { table, point } in combinations {
        if point.not_simulated().is_some() {
            continue;
        }
        for (key, value) in table {
            if !has_values(defaults, &[(key.clone(), value.clone())].into()) {
                let is_obeyed = obeyed.entry(key).or_default().entry(sort(point)).or_default();
                *is_obeyed |= Parameter::named(key).applies_to(point);
            }
        }
    }
    let has_seed = obeyed.remove("seed").is_some();
    let mut lines: Vec<String> =
        obeyed.iter().filter_map(|(key, by_sort)| disobeyed(id, key, by_sort)).collect();
    for key in obeyed.keys() {
        lines.extend(idle(id, key, combinations));
    }
    if has_seed {
        lines.push(format!("{id}: seed has no effect; use --seed"));
    }
    let mut link_lines = BTreeSet::new();
    let mut site_lines = BTreeSet::new();
    for Combination { point, .. } in combinations {
        if let Some(line) = unlinked(id, point) {
            link_lines.insert(line);
        }
        if let Some(layout) = point.site_layout() {
            site_lines.extend(layout.round_trips.zeros());
        }
    }
    lines.extend(link_lines);
    lines.extend(site_lines);
    lines
}

/// A line with the sorts of trials that do not obey the parameter `key`, if there are any.
fn disobeyed(id: &str, key: &str, is_obeyed_by_sort: &BTreeMap<String, bool>) -> Option<String> {
    let sorts: Vec<&str> = is_obeyed_by_sort
        .iter()
        .filter(|(_, is_obeyed)| !**is_obeyed)
        .map(|(sort, _)| sort.as_str())
        .collect();
    let (last, others) = sorts.split_last()?;
    let others = others.join(", ");
    let sorts = if others.is_empty() { (*last).to_owned() } else { format!("{others} and {last}") };
    let scope = Parameter::named(key).scope_text().replace('`', "");
    Some(format!("{id}: {key} has no effect on its {sorts} trials; it applies to {scope}"))
}

/// A line for each value of the parameter `key` that can change none of the loads which have it.
fn idle(id: &str, key: &str, combinations: &[Combination]) -> Vec<String> {
    let defaults = Parameters::default_fields();
    let mut reasons_by_value = BTreeMap::<&str, BTreeSet<Option<&str>>>::new();
    for Combination { table, point } in combinations {
        if Parameter::named(key).applies_to(point)
            && let Some(value) = table.get(key).and_then(Value::as_str)
            && defaults.get(key).is_some_and(|default| default != value)
        {
            let reason = CostModel::new(point).and_then(|model| model.idleness(key));
            reasons_by_value.entry(value).or_default().insert(reason);
        }
    }
    let mut lines = Vec::new();
    for (value, reasons) in reasons_by_value {
        if let Some(reasons) = reasons.into_iter().collect::<Option<Vec<&str>>>() {
            let reasons = reasons.join(", and ");
            lines.push(format!("{id}: {key} = {value} has no effect here: {reasons}"));
        }
    }
    lines
}

/// A line for a user's store whose network is not that of the stores beside it, unless its program
/// makes it so.
fn unlinked(id: &str, point: &Parameters) -> Option<String> {
    if point.store != "command" {
        return None;
    }
    let name = point.own_store_name()?;
    let what = if point.rate_mbit > 0.0 && point.shaper != Shaper::Kernel {
        "limit its own bandwidth, unless you set shaper = \"kernel\""
    } else if point.delay_ms + point.loss_percent > 0.0 {
        "emulate the delay and packet loss itself"
    } else {
        return None;
    };
    Some(format!("{id}: the command of {name} must {what}"))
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
        let notices = |text: &str| {
            Experiment::parse("x.toml", &format!("id = 'X'\n{text}")).unwrap().ignored()
        };
        assert_eq!(
            notices("axes.store = ['distkv', 'etcd', 'redis']\naxes.cache_bytes = [0, 9]"),
            ["X: cache_bytes has no effect on its etcd and redis trials; it applies to DistKV's \
              nodes"]
        );
        let command = "[fixed]\nstore = 'command'\ncommand = 'sh mine.sh'\nrate_mbit = 5";
        assert!(
            notices(command)[0].starts_with("X: the command of mine must limit its own bandwidth")
        );
        assert!(notices(&format!("{command}\nshaper = 'kernel'")).is_empty());
        assert_eq!(notices("fixed.seed = 5"), ["X: seed has no effect; use --seed"]);
        let small = "axes.write_to = ['leader', 'any']\nfixed.workload = 'a'";
        assert!(notices(small)[0].ends_with("here: values below 4 KiB all go to the leader"));
        assert!(
            notices(&format!("{small}\nfixed.resize_records = true\nfixed.value_bytes = 4096"))
                .is_empty()
        );
        assert!(notices("fixed.read_from = 'any'")[0].ends_with("the workload has no reads"));
        assert!(
            notices("fixed = { sites = 'a,b', round_trips = 'a/b=0' }")[0].contains("0 ms apart")
        );
        assert!(notices("fixed.balancers = 2")[0].contains("the front balancer"));
        assert!(notices("fixed.balancers = 2\naxes.front = ['direct', 'balancer']").is_empty());
    }
}
