//! The provenance of a run in words: marks, machines, invalid trials and the citation.

use crate::analysis::environment::{Build, Environment, Property};
use crate::format::table::{Field, Table};
use crate::format::{capitalised, trials_text};
use crate::names::condition_text;
use crate::trials::Trial;
use distkv_experiment::terms::system_name;
use distkv_experiment::text;

/// The marks at the top of the page: the number of trials, their machines, simulation and builds.
pub fn marks(environment: &Environment) -> Vec<String> {
    let mut marks = vec![trials_text(environment.trial_count)];
    if environment.has_measured_on_shared_machine {
        marks.push(text!("run-shared-machine"));
    }
    for count in &environment.machine_counts {
        marks.push(text!("run-machines", count = count));
    }
    if environment.simulated_count > 0 {
        marks.push(text!("run-simulated", trials = trials_text(environment.simulated_count)));
    }
    if environment.has_uncommitted_changes {
        marks.push(text!("run-uncommitted"));
    }
    if environment.build_count > 1 {
        marks.push(text!("run-builds", count = environment.build_count));
    }
    marks.extend(mixed_files(environment));
    marks
}

/// A mark for each file of a custom store that changed between the trials.
pub fn mixed_files(environment: &Environment) -> Vec<String> {
    let mixed = environment.command_files.iter().filter(|(_, digests)| digests.len() > 1);
    mixed
        .map(|(path, digests)| text!("run-file-versions", count = digests.len(), path = path))
        .collect()
}

/// The number of an experiment's trials, with those that are `invalid` and those that were
/// `repeated` because they were. Counts of zero are left out.
pub fn trial_counts(total: usize, invalid: usize, repeated: usize) -> String {
    let id = match (invalid, repeated) {
        (0, 0) => "run-trials-valid",
        (_, 0) => "run-trials-excluded",
        (0, _) => "run-trials-repeated",
        (_, _) => "run-trials-excluded-and-repeated",
    };
    capitalised(&text!(id, trials = trials_text(total), invalid = invalid, repeated = repeated))
}

pub fn property_name(property: Property) -> String {
    text!(match property {
        Property::Commit => "property-commit",
        Property::SourceDigest => "property-source-digest",
        Property::Compiler => "property-compiler",
        Property::Versions => "property-versions",
        Property::OtherStore => "property-other-store",
        Property::Cpu => "property-cpu",
        Property::Memory => "property-memory",
        Property::Kernel => "property-kernel",
        Property::Governor => "property-governor",
        Property::Disk => "property-disk",
        Property::FileSystem => "property-file-system",
        Property::Durability => "property-durability",
        Property::Placement => "property-placement",
        Property::Target => "property-target",
        Property::Day => "property-day",
    })
}

/// A table of every value of every property, with its number of trials.
pub fn properties_table(environment: &Environment) -> Table {
    let mut properties: Vec<_> = environment.properties.iter().collect();
    properties.sort_by_key(|(property, _)| property_name(**property));
    let mut rows = Vec::new();
    for (property, values) in properties {
        for (value, count) in values {
            let name = Field::Text(property_name(*property));
            rows.push(vec![name, Field::plain(value), Field::count(*count)]);
        }
    }
    let headings = ["run-property", "run-value", "run-trials"].map(|id| text!(id));
    Table::for_people(headings.iter().map(String::as_str), rows)
}

/// A table of `invalid` trials, with the reasons.
pub fn invalid_table(invalid: &[&Trial]) -> Table {
    let mut rows = Vec::new();
    for trial in invalid {
        let mut parameters = vec![system_name(trial.parameters())];
        parameters
            .extend(["nodes", "value_bytes"].map(|key| condition_text(key, trial.value(key))));
        rows.push(vec![
            Field::plain(trial.experiment()),
            Field::plain(&trial.result().id),
            Field::Text(trial.repeat().to_string()),
            Field::Text(parameters.join(", ")),
            Field::Text(trial.result().invalid_reasons.join("; ")),
        ]);
    }
    let headings = ["run-experiment", "run-trial", "run-repeat", "run-parameters", "run-reason"];
    Table::for_people(headings.map(|id| text!(id)).iter().map(String::as_str), rows)
}

/// A BibTeX entry for the software, with the builds that produced the results.
pub fn citation(environment: &Environment) -> String {
    let builds = environment.cited_builds.iter().map(|build| match build {
        Build::Commit(commit) => format!("commit {commit}"),
        Build::SourceDigest(digest) => format!("source digest {digest}"),
    });
    let builds: Vec<String> = builds.collect();
    format!(
        "@software{{distkv,\n  title = {{DistKV: Multi-Paxos with erasure coding, measured}},\n  \
         version = {{{}}},\n  year = {{{}}},\n  note = {{{}}}\n}}",
        env!("CARGO_PKG_VERSION"),
        environment.year,
        builds.join(", "),
    )
}
