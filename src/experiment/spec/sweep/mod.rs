//! A sweep: lists of values for some parameters, turned into the experiment file that they stand for.
//!
//! The clusters that are compared become its cases, and their conditions its axes. Each cluster gets a
//! baseline, and impossible combinations are left out.

mod file;
mod settings;
#[cfg(test)]
mod tests;

use super::DiskFailures;
use super::assignment::Assignment;
use super::ignored::ignored;
use super::points::{Combination, DATA_BYTES, RECORDS_MAX, read_workload, with};
use super::sites::ROUND_TRIPS;
use super::{Experiment, SpecError, Values};
use crate::model::spelling::suggestion;
use crate::model::trial::{BaselineBy, Parameters, TrialKind};
use distkv_bench::{LengthDistribution, Trace};
use distkv_core::coding::NamedBackend;
use distkv_core::config::NamedPolicy;
use distkv_core::types::Code;
use settings::UserSettings;
use std::collections::{BTreeMap, BTreeSet};
use thiserror::Error;
use toml::Value;

/// The request for a parameter sweep, as given to `distkv sweep`.
#[derive(Clone, Debug, Default)]
pub struct Sweep {
    /// The parameters in the syntax of `--set`, such as `loss=0,1%`.
    pub set: Vec<String>,
    /// The baseline: a code, a policy, a backend or another listed value. By default, each cluster
    /// is compared with replication that tolerates the same number of failures.
    pub baseline: Option<String>,
    /// The number of node failures that every cluster must tolerate. If no code is given, it also
    /// determines the codes.
    pub tolerate: Option<u8>,
    /// The assumptions for calculating the probability of data loss.
    pub disks: DiskFailures,
}

/// What a sweep begins with: short trials, and more data than the cache holds.
const DEFAULTS: &str = "id = 'sweep'\nrepeats = 0\n[fixed]\nvalue_bytes = 65536\n\
    data_bytes = 8388608\nrecords_max = 4000\ncache_bytes = 1048576\n\
    warmup_ms = 200\nduration_ms = 1000\ninterval_ms = 250";
/// Those of the defaults that mean nothing to a trace.
const GENERATED_LOAD_KEYS: [&str; 4] = ["data_bytes", "records_max", "warmup_ms", "duration_ms"];
/// The time for which a trial continues after its last fault.
const RECOVERY_MS: i64 = 3000;
/// The interval of the timeline of a trial with faults.
const FAULT_INTERVAL_MS: i64 = 100;
/// The parameters of a case.
const CLUSTER_KEYS: [&str; 4] = ["policy", "nodes", "code", "backend"];
pub(super) const FILE: &str = "sweep.toml";
const REPLICATE: &str = "replicate";

/// Why a combination is left out of a sweep.
#[derive(Debug, Error)]
enum Exclusion {
    /// The parameters have this problem, in the words of [`Parameters::problem`] or
    /// [`Parameters::cannot_serve`].
    #[error("{0}")]
    Impossible(String),
    #[error("its fault tolerance is only {0}")]
    LowTolerance(u32),
    #[error("a workload needs at least one client")]
    NoClient,
}

impl Sweep {
    /// Returns the text of the sweep's experiment file. `notice` receives a line for everything
    /// that is omitted.
    ///
    /// # Errors
    /// Returns an error if a name or a number cannot be parsed, or if no combination of the
    /// parameters is valid.
    pub fn experiment(&self, notice: &dyn Fn(&str)) -> Result<String, SpecError> {
        let mut asked: Experiment = toml::from_str(DEFAULTS).map_err(refused)?;
        let settings = UserSettings::apply(&self.set, &mut asked)?;
        adapt_to_workloads(&mut asked, &settings, notice)?;
        adapt_to_sites(&mut asked, &settings, notice)?;
        adapt_to_faults(&mut asked, &settings, notice);
        for key in CLUSTER_KEYS {
            if let Some(value) = asked.fixed.remove(key) {
                asked.axes.insert(key.to_owned(), vec![value]);
            }
        }
        self.choose_codes(&mut asked);
        let is_by_tolerance = self.add_baseline(&mut asked)? == BaselineBy::Tolerance;
        let replication = asked.baseline.as_deref().and_then(relayed).unwrap_or(REPLICATE);
        if is_by_tolerance
            && let Some(policies) = asked.axes.get_mut("policy")
            && policies.len() > 1
        {
            // Replication comes with the baselines, and on their numbers of nodes.
            policies.retain(|policy| policy.as_str() != Some(replication));
        }
        let mut possible = self.possible(&asked, notice)?;
        if is_by_tolerance {
            let baselines: Vec<Combination> = possible
                .iter()
                .filter_map(|combination| baseline_of(&asked, combination, replication))
                .collect();
            asked.baseline = (!baselines.is_empty()).then(|| replication.to_owned());
            possible.extend(baselines);
        } else if let Some(name) = &asked.baseline {
            check_comparison(name, &possible)?;
        }
        ask_for_peaks(&mut asked, &possible);
        remove_duplicates(&asked.id, &mut possible, notice);
        note_records(&possible, notice);
        note_empty_sites(&possible, notice);
        let tables = possible.into_iter().map(|combination| combination.table).collect();
        Ok(file::text(&asked, tables, self.disks))
    }

    /// True if the kernel is to limit the links of some trials. This reads no file.
    pub fn asks_for_kernel_links(&self) -> bool {
        let kernel = Value::from("kernel");
        let mut assignments = self.set.iter().flat_map(|text| Assignment::parse(text));
        assignments
            .any(|assignment| assignment.key == "shaper" && assignment.values.contains(&kernel))
    }

    /// Chooses codes if none is given. For f failures these are the two on the fewest nodes, of which
    /// one need not wait for all, and two wider ones.
    fn choose_codes(&self, asked: &mut Experiment) {
        if asked.axes.contains_key("code") {
            return;
        }
        let shapes = match (self.tolerate.map(i64::from), asked.axes.get("nodes")) {
            (None, Some(_)) => return,
            (None, None) => vec![(3, 2)],
            (Some(f), Some(nodes)) => {
                nodes.iter().filter_map(Value::as_integer).map(|n| ((n - f).max(0), f)).collect()
            }
            (Some(f), None) => {
                let shapes = [(f, f + 1), (f + 1, f), (f + f.max(2), f), (f + (2 * f).max(3), f)];
                shapes.into_iter().filter(|(k, _)| *k > 1).collect()
            }
        };
        asked.axes.remove("nodes");
        asked.axes.insert(
            "code".to_owned(),
            shapes.iter().map(|(k, m)| format!("{k}+{m}").into()).collect(),
        );
    }

    /// Adds the baseline to the list that it belongs to. Returns what a cluster and its baseline have
    /// in common.
    fn add_baseline(&self, asked: &mut Experiment) -> Result<BaselineBy, SpecError> {
        let name = self.baseline.as_deref().map_or("copies", str::trim);
        let baseline_by = if name == "copies" || relayed(name).is_some() {
            BaselineBy::Tolerance
        } else if name.parse::<Code>().is_ok() {
            if !asked.axes.contains_key("code") {
                return Err(refused(format!("--baseline {name}: use --code instead of --nodes")));
            }
            add_to_axis(asked, "code", name);
            BaselineBy::Name
        } else if name.parse::<NamedPolicy>().is_ok() {
            add_to_axis(asked, "policy", name);
            BaselineBy::Nodes
        } else if name.parse::<NamedBackend>().is_ok() {
            add_to_axis(asked, "backend", name);
            BaselineBy::Nodes
        } else if asked.axes.values().flatten().any(|value| value.as_str() == Some(name)) {
            BaselineBy::Nodes
        } else {
            let backends = NamedBackend::all().map(NamedBackend::name);
            let policies = NamedPolicy::all().map(NamedPolicy::name);
            let nearest = suggestion(name, backends.chain(policies).chain(["copies"]));
            return Err(refused(format!(
                "--baseline {name}: it is not a code, policy, backend or name in a list{nearest}"
            )));
        };
        let written = Value::try_from(baseline_by).map_err(refused)?;
        asked.fixed.insert("baseline_by".to_owned(), written);
        asked.baseline = Some(name.to_owned());
        Ok(baseline_by)
    }

    /// The combinations that can run.
    fn possible(
        &self,
        asked: &Experiment,
        notice: &dyn Fn(&str),
    ) -> Result<Vec<Combination>, SpecError> {
        let mut possible = Vec::new();
        let mut left_out = BTreeMap::<String, Values>::new();
        for mut table in asked.combinations()? {
            let mut point = asked.point(table.clone()).map_err(refused)?;
            if let Some(problem) = point.name_problem() {
                return Err(refused(problem));
            }
            if let Err(reason) = self.admit(asked, &point) {
                // What all combinations with this problem have in common names them.
                let common = left_out.entry(reason.to_string()).or_insert(table.clone());
                common.retain(|key, value| {
                    asked.axes.contains_key(key) && table.get(key) == Some(value)
                });
                continue;
            }
            if point.measures_distkv() && point.parsed_code().is_ok_and(|code| code.k() == 1) {
                let has_code = table.contains_key("code");
                let policy = relayed(&point.policy).unwrap_or(REPLICATE);
                table = as_replication(&table, policy, point.nodes.into());
                if has_code {
                    table.insert("code".to_owned(), point.code.into());
                }
                point = asked.point(table.clone()).map_err(refused)?;
            }
            possible.push(Combination { table, point });
        }
        for (reason, common) in left_out {
            notice(&format!("omitted: {}: {reason}", Value::from(common)).replace("{}: ", ""));
        }
        if possible.is_empty() {
            return Err(refused("no combination is possible, for the reasons above"));
        }
        Ok(possible)
    }

    /// Checks that `point` can run and, unless it is the baseline, tolerates enough failures.
    fn admit(&self, asked: &Experiment, point: &Parameters) -> Result<(), Exclusion> {
        if let Some(problem) = point.problem().or_else(|| point.cannot_serve()) {
            return Err(Exclusion::Impossible(problem));
        }
        let is_baseline = asked.baseline.as_ref() == Some(&point.code);
        if !is_baseline
            && let Some(tolerated) = point.tolerated()
            && tolerated < self.tolerate.unwrap_or(0).into()
        {
            return Err(Exclusion::LowTolerance(tolerated));
        }
        if point.clients == 0 {
            return Err(Exclusion::NoClient);
        }
        Ok(())
    }
}

/// True if `table` belongs to a sweep, and has other bounds on its records than the default ones.
pub(super) fn has_own_bounds(id: &str, table: &Values) -> bool {
    let Ok(defaults) = toml::from_str::<Experiment>(DEFAULTS) else { return false };
    id == defaults.id
        && [DATA_BYTES, RECORDS_MAX].iter().any(|key| table.get(*key) != defaults.fixed.get(*key))
}

/// Passes on the warnings about workload files. Workloads have their own sizes of values, unless one
/// is asked for. Where these are mixed, `hybrid` joins the policies.
fn adapt_to_workloads(
    asked: &mut Experiment,
    settings: &UserSettings,
    notice: &dyn Fn(&str),
) -> Result<(), SpecError> {
    let values =
        asked.axes.get("workload").into_iter().flatten().chain(asked.fixed.get("workload"));
    let names: Vec<&str> = values.filter_map(Value::as_str).collect();
    if names.is_empty() {
        return Ok(());
    }
    let paths = names.iter().filter_map(|name| asked.workload_path(name));
    let (traces, files): (Vec<_>, Vec<_>) = paths.partition(|path| Trace::is_at(path));
    for path in files {
        let (_, warnings) = read_workload(&path, settings.contains("records")).map_err(refused)?;
        for warning in warnings {
            notice(&warning.to_string());
        }
    }
    if traces.len() == names.len() {
        // An abbreviated key is dropped like a default. No trial changes by that, but the text of the
        // file decides the folder in which a sweep resumes.
        for key in GENERATED_LOAD_KEYS {
            if !settings.contains_in_full(key) {
                asked.fixed.remove(key);
            }
        }
    }
    let combinations = asked.readable_combinations()?;
    let points: Vec<&Parameters> =
        combinations.iter().map(|combination| &combination.point).collect();
    let has_size = settings.contains("value_bytes");
    if has_size {
        let mixed = points.iter().filter(|point| !point.has_one_length());
        let names: BTreeSet<&String> = mixed.map(|point| &point.workload).collect();
        for name in names {
            notice(&format!("--value has no effect on {name}, whose values have mixed sizes"));
        }
    }
    if has_size && points.iter().any(|point| point.has_one_length()) {
        if !settings.contains("resize_records") {
            asked.fixed.insert("resize_records".to_owned(), true.into());
        }
    } else {
        asked.axes.remove("value_bytes");
        asked.fixed.remove("value_bytes");
    }
    let has_mixed_sizes = points
        .iter()
        .filter_map(|point| point.named_workload())
        .any(|workload| workload.field_length_distribution != LengthDistribution::Constant);
    if has_mixed_sizes && !settings.contains("policy") {
        compare_with_hybrid(asked);
    }
    Ok(())
}

/// Puts the round trips into the file. Between sites, trials are longer, they read as much as they
/// write, and `hybrid` joins the policies.
fn adapt_to_sites(
    asked: &mut Experiment,
    settings: &UserSettings,
    notice: &dyn Fn(&str),
) -> Result<(), SpecError> {
    if !settings.contains("sites") {
        return Ok(());
    }
    if let Some(name) = asked.fixed.get(ROUND_TRIPS).and_then(Value::as_str)
        && let Some(used) = asked.round_trips(name, &asked.combinations()?).map_err(refused)?
    {
        notice(&format!("{name} gives these round-trip times in ms: {used}"));
        asked.fixed.insert(ROUND_TRIPS.to_owned(), used.into());
    }
    if !settings.contains("workload") && !settings.contains("read_share") {
        asked.fixed.insert("read_share".to_owned(), 0.5.into());
    }
    if !settings.contains("policy") {
        compare_with_hybrid(asked);
    }
    for (key, millis) in [("warmup_ms", 2000), ("duration_ms", 5000)] {
        if !settings.contains(key)
            && let Some(time) = asked.fixed.get_mut(key)
        {
            *time = millis.into();
        }
    }
    Ok(())
}

/// Lets trials with faults go on beyond the last one, and gives them a finer timeline.
fn adapt_to_faults(asked: &mut Experiment, settings: &UserSettings, notice: &dyn Fn(&str)) {
    let steps = asked.fixed.get("faults").and_then(Value::as_array).into_iter().flatten();
    let Some(last_ms) = steps.filter_map(|step| step.get("at_ms")?.as_integer()).max() else {
        return;
    };
    if !settings.contains("interval_ms") {
        asked.fixed.insert("interval_ms".to_owned(), FAULT_INTERVAL_MS.into());
    }
    let Some(Value::Integer(duration_ms)) = asked.fixed.get_mut("duration_ms") else { return };
    if !settings.contains("duration_ms") {
        *duration_ms = last_ms.saturating_add(RECOVERY_MS).max(*duration_ms);
    } else if *duration_ms <= last_ms {
        notice(&format!(
            "faults: the trials end before the one at {last_ms} ms; raise duration_ms"
        ));
    }
}

fn compare_with_hybrid(asked: &mut Experiment) {
    asked.axes.insert("policy".to_owned(), vec!["craft".into(), "hybrid".into()]);
}

/// Adds the value `name` to the axis `key`. A new axis begins with the parameter's default.
fn add_to_axis(asked: &mut Experiment, key: &str, name: &str) {
    let default = Parameters::default().by_name()[key].as_str().map(Value::from);
    let axis = asked.axes.entry(key.to_owned()).or_insert_with(|| default.into_iter().collect());
    axis.push(name.into());
}

/// The cluster with the policy `replication` that tolerates as many failures as a coded one. None if
/// `coded` is no coded cluster, or if that baseline cannot run.
fn baseline_of(asked: &Experiment, coded: &Combination, replication: &str) -> Option<Combination> {
    if coded.point.policy == replication || coded.point.kind == TrialKind::Codec {
        return None;
    }
    let nodes = 2 * coded.point.tolerated()? + 1;
    let table = as_replication(&coded.table, replication, nodes);
    let point = asked.point(table.clone()).ok()?;
    point.problem().is_none().then_some(Combination { table, point })
}

/// Refuses the `baseline` unless some combinations have it, and others do not.
fn check_comparison(baseline: &str, possible: &[Combination]) -> Result<(), SpecError> {
    let count = possible
        .iter()
        .filter(|combination| {
            combination.table.values().any(|value| value.as_str() == Some(baseline))
        })
        .count();
    if count == 0 || count == possible.len() {
        return Err(refused(format!("--baseline {baseline}: no comparison with it is left")));
    }
    Ok(())
}

/// Lets all trials measure their peaks, unless the user has chosen their load, or some cannot.
fn ask_for_peaks(asked: &mut Experiment, possible: &[Combination]) {
    let are_all_free = possible.iter().all(|Combination { table, point }| {
        let has_clients = table.contains_key("clients") || table.contains_key("peak");
        !has_clients && point.can_have_peak()
    });
    if are_all_free {
        asked.fixed.insert("peak".to_owned(), true.into());
    }
}

/// Keeps the first combination of each point, and reports the ignored parameters that disappear with
/// the others. The plan names those that are still in the file.
fn remove_duplicates(id: &str, possible: &mut Vec<Combination>, notice: &dyn Fn(&str)) {
    let ignored_before = ignored(id, possible);
    let mut seen = BTreeSet::new();
    possible.retain(|combination| seen.insert(combination.point.point_key()));
    let ignored_in_file = ignored(id, possible);
    for line in ignored_before {
        if !ignored_in_file.contains(&line) {
            notice(&line);
        }
    }
}

/// The policy `name`, if it relays full copies. All other policies send copies as `replicate` does.
fn relayed(name: &str) -> Option<&'static str> {
    let policy = name.parse::<NamedPolicy>().ok()?;
    policy.is_relayed().then(|| policy.name())
}

/// Full replication on so many nodes, under the conditions of `table`.
fn as_replication(table: &Values, policy: &str, nodes: u32) -> Values {
    let mut conditions = table.clone();
    conditions.retain(|key, _| !CLUSTER_KEYS.contains(&key.as_str()));
    with(&with(&conditions, "policy", policy), "nodes", nodes)
}

/// Reports workloads that are run with fewer records than they ask for.
fn note_records(possible: &[Combination], notice: &dyn Fn(&str)) {
    let mut lines = BTreeSet::new();
    for Combination { table, point } in possible {
        if table.contains_key("records") || point.trace.is_some() || point.stored_bytes > 0 {
            continue;
        }
        let Some(workload) = point.named_workload() else { continue };
        if point.records < workload.record_count {
            lines.insert(format!(
                "{}: trials load {} records; --set records={} loads all",
                point.workload, point.records, workload.record_count
            ));
        }
    }
    for line in lines {
        notice(&line);
    }
}

/// Reports clusters that have fewer nodes than sites.
fn note_empty_sites(possible: &[Combination], notice: &dyn Fn(&str)) {
    let mut lines = BTreeSet::new();
    for combination in possible {
        let Parameters { sites, nodes, .. } = &combination.point;
        let empty: Vec<&str> = sites.split(',').skip((*nodes).into()).collect();
        let empty = empty.join(",");
        if !empty.is_empty() {
            lines.insert(format!("--sites: {nodes} nodes leave the last sites unused: {empty}"));
        }
    }
    for line in lines {
        notice(&line);
    }
}

fn refused(reason: impl ToString) -> SpecError {
    SpecError::Value { file: "sweep".to_owned(), reason: reason.to_string() }
}
