//! Provenance of the numbers on the page: marks, machines, invalid trials, citation.

use crate::data::store_name;
use crate::table::{Field, Table};
use distkv_experiment::Parameters;
use distkv_experiment::hosts::facts::machines;
use distkv_experiment::result::{Provenance, TrialResult};
use distkv_experiment::spec::recorded::WorkloadSource;
use distkv_experiment::spec::{Experiment, PROFILES};
use std::collections::{BTreeMap, BTreeSet};

/// Marks at the top of the page: the number of trials, their machines, simulation and builds.
pub(super) fn marks(results: &[TrialResult]) -> Vec<String> {
    let machine = || results.iter().map(|result| &result.provenance);
    let simulated = machine().filter(|one| one.simulated).count();
    let mut marks = vec![format!("{} trials", results.len())];
    if machine().any(|one| one.shared_machine && !one.simulated) {
        marks.push("all nodes of a trial share one machine".to_owned());
    }
    let several = machine().filter(|one| !one.shared_machine && !one.simulated);
    let counts: BTreeSet<usize> = several.map(|one| machines(&one.hosts)).collect();
    marks.extend(counts.iter().map(|count| format!("nodes on {count} machines")));
    if simulated > 0 {
        marks.push(format!("{simulated} trials simulated"));
    }
    if machine().any(|one| one.dirty && commit(one).is_some()) {
        marks.push("built with uncommitted changes".to_owned());
    }
    let build = |one: &Provenance| one.source.clone().unwrap_or_else(|| one.commit.clone());
    let builds: BTreeSet<String> = machine().map(build).collect();
    if builds.len() > 1 {
        marks.push(format!("trials of {} builds", builds.len()));
    }
    marks
}

/// What the histories have shown, and what has distorted the trials.
pub(super) fn warnings(results: &[TrialResult]) -> Vec<String> {
    let all = crate::summary::histories(results) + &crate::summary::warnings(results);
    all.lines().filter(|line| !line.is_empty()).map(str::to_owned).collect()
}

/// The commit of the program. None if its checkout was gone or had changed at the time of the trial;
/// `dirty` then says nothing about the build.
fn commit(provenance: &Provenance) -> Option<&str> {
    Some(provenance.commit.as_str()).filter(|commit| *commit != "unknown")
}

/// The first profile whose points include all of these trials; seeds are ignored.
pub(super) fn profile_of<'a>(
    experiment: &Experiment,
    results: impl Iterator<Item = &'a TrialResult>,
    workloads: WorkloadSource<'_>,
) -> Option<&'static str> {
    let measured: BTreeSet<String> = results.map(|result| result.trial.point_key()).collect();
    PROFILES
        .into_iter()
        .find(|name| measured.is_subset(&experiment.points_under_with(name, workloads)))
}

/// A table of every value of every property, with its number of trials.
pub(super) fn table(results: &[TrialResult]) -> Table {
    let mut properties: BTreeMap<&str, BTreeMap<String, usize>> = BTreeMap::new();
    for result in results {
        let one = &result.provenance;
        let versions = one.crate_versions.iter().map(|(name, version)| format!("{name} {version}"));
        let day = one.started_at.split('T').next().unwrap_or_default();
        let kind = if one.simulated { "simulated" } else { "measured" };
        let place = match machines(&one.hosts) {
            0 | 1 if one.shared_machine => "one machine".to_owned(),
            0 | 1 => "a machine each".to_owned(),
            count => format!("{count} machines"),
        };
        // The version that a script prints may have any form, so it stays whole.
        let store = one.store_version.as_ref().and_then(|version| {
            let own = result.trial.parameters().own_store_name();
            own.map(|name| format!("{name} {version}")).or_else(|| store_name(result))
        });
        let dirty = if one.dirty { " with uncommitted changes" } else { "" };
        for (name, value) in [
            ("commit", commit(one).map(|commit| format!("{commit}{dirty}")).unwrap_or_default()),
            ("source digest", one.source.clone().unwrap_or_default()),
            ("compiler", one.rustc.clone().unwrap_or_default()),
            ("versions", versions.collect::<Vec<_>>().join(", ")),
            ("other store", store.unwrap_or_default()),
            ("CPU", format!("{} ({} logical cores)", one.cpu_model, one.cores)),
            ("memory", format!("{:.1} GiB", one.memory_bytes as f64 / f64::from(1 << 30))),
            ("kernel", one.kernel.clone()),
            ("frequency governor", one.governor.clone()),
            ("disk", one.disk.clone()),
            ("file system", one.file_system.clone()),
            ("durability", one.durability.clone()),
            ("nodes", place),
            ("trials", kind.to_owned()),
            ("day", day.to_owned()),
        ] {
            if !value.is_empty() {
                *properties.entry(name).or_default().entry(value).or_default() += 1;
            }
        }
    }
    let rows = properties.into_iter().flat_map(|(name, values)| {
        values.into_iter().map(move |(value, count)| {
            vec![Field::plain(name), Field::Text(value), Field::count(count)]
        })
    });
    Table::for_people(["property", "value", "trials"], rows)
}

/// A table of the invalid trials, with the reasons.
pub(super) fn invalid(results: &[TrialResult]) -> Table {
    let row = |TrialResult { id, trial, invalid_reasons, .. }: &TrialResult| {
        let Parameters { policy, code, value_bytes, nodes, .. } = &trial.parameters();
        let parameters = format!("{policy} {code} {value_bytes} B, N={nodes}");
        let why = invalid_reasons.join("; ");
        let texts =
            [trial.experiment.clone(), id.clone(), trial.repeat.to_string(), parameters, why];
        Vec::from(texts.map(Field::Text))
    };
    let rows = results.iter().filter(|result| !result.is_valid()).map(row);
    Table::for_people(["experiment", "trial", "repeat", "parameters", "why"], rows)
}

/// A BibTeX entry for the program, with the builds that produced the results.
pub(super) fn citation(results: &[TrialResult]) -> String {
    let build = |one: &Provenance| match (commit(one), &one.source) {
        (None, Some(digest)) => format!("source digest {digest}"),
        (Some(_), _) | (None, None) => format!("commit {}", one.commit),
    };
    let builds = BTreeSet::from_iter(results.iter().map(|result| build(&result.provenance)));
    let builds = Vec::from_iter(builds).join(", ");
    let year = results.iter().map(|result| result.provenance.started_at.as_str()).max();
    let year = year.and_then(|start| start.split('-').next()).unwrap_or_default();
    format!(
        "@software{{distkv,\n  title = {{DistKV: Multi-Paxos with erasure coding, measured}},\n  \
         version = {{{}}},\n  year = {{{year}}},\n  note = {{{builds}}}\n}}",
        env!("CARGO_PKG_VERSION"),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::TrialConfig;
    use distkv_experiment::sample::sample;

    #[test]
    fn a_checkout_that_changed_after_the_build_is_not_taken_for_a_changed_build() {
        let said = |commit: &str| {
            let mut results = [sample("X", 0, TrialConfig::default(), 900)];
            let provenance = &mut results[0].provenance;
            (provenance.commit, provenance.dirty, provenance.source) =
                (commit.to_owned(), true, Some("d1".to_owned()));
            marks(&results).concat() + &table(&results).plain() + &citation(&results)
        };
        let (known, unknown) = (said("c1"), said("unknown"));
        assert!(known.matches("uncommitted").count() == 2 && known.contains("{commit c1}"));
        assert!(!unknown.contains("commit") && unknown.contains("{source digest d1}"), "{unknown}");
    }
}
