//! Finds the system that is the baseline of a dataset.
//!
//! Sentences call that system by the baseline's name, so it must be exactly what that name stands
//! for. Without such a system, only the paired ratios refer to the baseline.

use super::{Dataset, System};
use crate::figures::{Baseline, Series};
use std::collections::BTreeSet;

/// The selector of full replication, whose name has its number of replicas.
const REPLICATION: &str = "replicate";
/// The parameters that the name of full replication covers.
const OF_REPLICATION: [&str; 6] = ["policy", "store", "code", "k", "m", "copies"];

/// The index of that system; None unless there is exactly one.
pub fn find(dataset: &Dataset<'_>) -> Option<usize> {
    let baseline = match dataset.panel {
        Some(panel) => panel.baseline.as_ref()?,
        None => dataset.figure.common_baseline()?,
    };
    if !baseline.sizes.is_empty() {
        return None;
    }
    let paired = dataset.observations.iter().filter(|observation| observation.is_baseline);
    let paired: BTreeSet<usize> = paired.map(|observation| observation.system).collect();
    if let Some(index) = only(paired.iter().copied())
        && is_baseline_series(dataset, index)
    {
        return Some(index);
    }
    let has_pairs = !paired.is_empty() || dataset.has_ratios();
    only(
        (0..dataset.systems.len())
            .filter(|index| is_selected(dataset, &dataset.systems[*index], baseline, has_pairs)),
    )
}

/// True if a system that has all baseline points is a series that is compared with nothing itself,
/// and has no simulated or measured twin.
fn is_baseline_series(dataset: &Dataset<'_>, index: usize) -> bool {
    let system = &dataset.systems[index];
    let twins = dataset.systems.iter().filter(|other| other.parameters == system.parameters);
    let mut observations = dataset.observations.iter().filter(|found| found.system == index);
    (whole_series(dataset, system).is_some() || is_series_at_code(dataset, system))
        && twins.count() == 1
        && observations.all(|observation| observation.ratio.is_none())
}

/// True if the selector of the experiment file stands for `system`.
fn is_selected(
    dataset: &Dataset<'_>,
    system: &System,
    baseline: &Baseline,
    has_pairs: bool,
) -> bool {
    let selector = baseline.selector.as_str();
    let series = whole_series(dataset, system);
    let has_value = system.parameters.iter().any(|(_, value)| value == selector);
    if dataset.style().names.contains_key(selector) {
        // The name that the figure gives to the baseline is that of a series.
        has_value && series.is_some_and(|series| series.is_renamed)
    } else if !has_pairs {
        has_value || system.is_named(selector)
    } else if selector == REPLICATION {
        let has_code = series.is_some()
            || system.parameters.contains("code")
            || dataset.common_value("code").is_some();
        let is_plain = system.parameters.iter().all(|(key, _)| OF_REPLICATION.contains(&key));
        has_value && has_code && is_plain
    } else {
        has_value
    }
}

/// The series that has the parameters of `system`, and no others.
fn whole_series<'a>(dataset: &Dataset<'a>, system: &System) -> Option<&'a Series> {
    dataset.figure.series().into_iter().find(|series| series.parameters == system.parameters)
}

/// True if `system` is a series at one code of the x axis. Its default name has that code already.
fn is_series_at_code(dataset: &Dataset<'_>, system: &System) -> bool {
    let parameters = system.parameters.iter().filter(|(key, _)| *key != "code");
    dataset.figure.series().into_iter().any(|series| {
        series.parameters.contains("policy")
            && !series.is_renamed
            && series.parameters.iter().eq(parameters.clone())
    })
}

fn only(mut indices: impl Iterator<Item = usize>) -> Option<usize> {
    let first = indices.next()?;
    if indices.next().is_some() { None } else { Some(first) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::{experiment, figure, results};

    #[test]
    fn the_baseline_is_found_whatever_its_name_and_the_kind_of_figure() {
        for block in [
            "x = 'value_bytes'",
            "x = 'value_bytes'\nnames = { replicate = 'coded 3+2', craft = '5 copies' }",
            "kind = 'timeline'",
            "kind = 'timeline'\nnames = { replicate = 'Base' }",
        ] {
            let experiment = experiment(&format!("y = 'throughput'\n{block}"));
            let figure = figure(&experiment, &results(&[(1024, 0.0)]));
            let dataset = Dataset::from_figure(&figure);
            let system = &dataset.systems[dataset.baseline.unwrap()];
            assert_eq!(system.parameters.get("policy").unwrap(), "replicate", "{block}");
        }
    }

    #[test]
    fn a_figure_of_ratios_has_no_system_for_its_baseline() {
        let experiment = experiment("x = 'value_bytes'\ny = 'throughput'\nratio = true");
        let figure = figure(&experiment, &results(&[(1024, 0.0)]));
        assert_eq!(Dataset::from_figure(&figure).baseline, None);
    }
}
