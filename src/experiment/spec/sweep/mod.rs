//! A sweep: lists of values for some parameters, turned into the experiment file that they stand for.
//!
//! The clusters that are compared become its cases, and their conditions its axes. Each cluster gets a
//! baseline, and impossible combinations are left out.

mod file;
#[cfg(test)]
mod tests;

use super::catalogue::DiskFailures;
use super::ignored::ignored;
use super::points::{DATA_BYTES, RECORDS_MAX, read_workload, with};
use super::sites::ROUND_TRIPS;
use super::{Experiment, SpecError, Values};
use crate::model::spelling::suggestion;
use crate::model::trial::{Parameters, TrialKind};

use distkv_bench::{LengthDistribution, Trace};
use distkv_core::coding::NamedBackend;
use distkv_core::config::NamedPolicy;
use distkv_core::types::Code;
use std::collections::{BTreeMap, BTreeSet};
use toml::Value;

/// The question of `distkv sweep`.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Sweep {
    /// The parameters as `--set` takes them: `loss=0,1%`.
    pub set: Vec<String>,
    /// A code, a policy, a backend or another listed name to compare with. By default, each cluster
    /// is compared with the full copies that tolerate as many failures.
    pub baseline: Option<String>,
    /// The failures that every cluster must tolerate. If no code is given, it chooses them.
    pub tolerate: Option<u8>,
    /// The assumptions for the probability of losing data.
    pub disks: DiskFailures,
}

/// What a sweep begins with: short trials, and more data than the cache holds.
const USUAL: &str = "id = 'sweep'\nrepeats = 0\n[fixed]\nvalue_bytes = 65536\n\
    data_bytes = 8388608\nrecords_max = 4000\ncache_bytes = 1048576\n\
    warmup_ms = 200\nduration_ms = 1000\ninterval_ms = 250";
/// Those of them that mean nothing to a trace.
const OF_DRAWN_LOADS: [&str; 4] = ["data_bytes", "records_max", "warmup_ms", "duration_ms"];
/// The parameters of a case.
const CLUSTER: [&str; 4] = ["policy", "nodes", "code", "backend"];
pub(super) const FILE: &str = "sweep.toml";
const COPIES: &str = "replicate";

impl Sweep {
    /// The text of the experiment file. `notice` gets a line for all that is left out.
    ///
    /// # Errors
    /// If a name or a number cannot be read, or no combination is possible.
    pub fn experiment(&self, notice: &dyn Fn(&str)) -> Result<String, SpecError> {
        let mut asked: Experiment = toml::from_str(USUAL).map_err(refused)?;
        self.set.iter().try_for_each(|assignment| asked.set(assignment))?;
        self.note_workloads(&mut asked, notice)?;
        self.note_sites(&mut asked, notice)?;
        for key in CLUSTER {
            asked.axes.extend(asked.fixed.remove_entry(key).map(|(key, one)| (key, vec![one])));
        }
        self.choose_codes(&mut asked);
        let is_by_tolerance = self.add_baseline(&mut asked)?;
        let copies = asked.baseline.as_deref().and_then(relayed).unwrap_or(COPIES);
        if let Some(policies) =
            asked.axes.get_mut("policy").filter(|all| is_by_tolerance && all.len() > 1)
        {
            // The copies come with the baselines, and on their numbers of nodes.
            policies.retain(|policy| policy.as_str() != Some(copies));
        }
        let mut possible = self.possible(&asked, notice)?;
        if is_by_tolerance {
            let baselines = possible.iter().filter_map(|(table, point)| {
                let is_coded = point.policy != copies && point.kind != TrialKind::Codec;
                let nodes = 2 * point.tolerated().filter(|_| is_coded)? + 1;
                let table = as_copies(table, copies, nodes);
                let point =
                    asked.point(table.clone()).ok().filter(|point| point.problem().is_none())?;
                Some((table, point))
            });
            let baselines = Vec::from_iter(baselines);
            asked.baseline = (!baselines.is_empty()).then(|| copies.to_owned());
            possible.extend(baselines);
        } else if let Some(name) = &asked.baseline {
            let with_it = possible
                .iter()
                .filter(|one| one.0.values().any(|value| value.as_str() == Some(name)));
            if !(1..possible.len()).contains(&with_it.count()) {
                return Err(refused(format!("--baseline {name}: no comparison with it is left")));
            }
        }
        ask_for_peaks(&mut asked, &possible);
        let mut seen = BTreeSet::new();
        let of_all = ignored(&asked.id, &possible);
        possible.retain(|(_, point)| seen.insert(point.point_key()));
        // The plan names what is still in the file.
        let of_file = ignored(&asked.id, &possible);
        of_all.iter().filter(|line| !of_file.contains(line)).for_each(|line| notice(line));
        note_records(&possible, notice);
        note_empty_sites(&possible, notice);
        Ok(file::text(&asked, &Vec::from_iter(possible.into_iter().map(|one| one.0)), self.disks))
    }

    /// Passes on the warnings about workload files. Workloads have their own sizes of values, unless
    /// one is asked for. Where these are mixed, `hybrid` joins the policies.
    fn note_workloads(
        &self,
        asked: &mut Experiment,
        notice: &dyn Fn(&str),
    ) -> Result<(), SpecError> {
        let names =
            asked.axes.get("workload").into_iter().flatten().chain(asked.fixed.get("workload"));
        let names = Vec::from_iter(names.filter_map(Value::as_str));
        if names.is_empty() {
            return Ok(());
        }
        let has_records = asked.fixed.contains_key("records") || asked.axes.contains_key("records");
        let paths = names.iter().filter_map(|name| asked.workload_path(name));
        let (traces, files): (Vec<_>, Vec<_>) = paths.partition(|path| Trace::is_at(path));
        let has_only_traces = traces.len() == names.len();
        for path in files {
            let (_, warnings) = read_workload(&path, has_records).map_err(refused)?;
            warnings.iter().for_each(|warning| notice(&warning.to_string()));
        }
        if has_only_traces {
            let is_set = |key: &str| self.set.iter().any(|assignment| assignment.starts_with(key));
            asked.fixed.retain(|key, _| !OF_DRAWN_LOADS.contains(&key.as_str()) || is_set(key));
        }
        let points = asked.combinations()?.into_iter().flat_map(|table| asked.point(table));
        let points = Vec::from_iter(points);
        let has_size = self.set.iter().any(|assignment| assignment.trim().starts_with("value"));
        let mixed = points.iter().filter(|point| has_size && !point.has_one_length());
        for name in BTreeSet::from_iter(mixed.map(|point| &point.workload)) {
            notice(&format!("--value has no effect on {name}, whose values have mixed sizes"));
        }
        if has_size && points.iter().any(Parameters::has_one_length) {
            if !asked.axes.contains_key("resize_records") {
                asked.fixed.entry("resize_records".to_owned()).or_insert(true.into());
            }
        } else {
            asked.axes.remove("value_bytes");
            asked.fixed.remove("value_bytes");
        }
        let mut workloads = points.iter().filter_map(Parameters::named_workload);
        if workloads
            .any(|workload| workload.field_length_distribution != LengthDistribution::Constant)
            && !asked.fixed.contains_key("policy")
        {
            asked.axes.entry("policy".to_owned()).or_insert(vec!["craft".into(), "hybrid".into()]);
        }
        Ok(())
    }

    /// Puts the round trips into the file. Between sites, trials are longer, they read as much as they
    /// put, and `hybrid` joins the policies.
    fn note_sites(&self, asked: &mut Experiment, notice: &dyn Fn(&str)) -> Result<(), SpecError> {
        let has = |key: &str| asked.fixed.contains_key(key) || asked.axes.contains_key(key);
        if !has("sites") {
            return Ok(());
        }
        let (is_mixed, has_policy) = (has("workload") || has("read_share"), has("policy"));
        if let Some(name) = asked.fixed.get(ROUND_TRIPS).and_then(Value::as_str)
            && let Some(used) = asked.round_trips(name, &asked.combinations()?).map_err(refused)?
        {
            notice(&format!("{name} gives these round trips in ms: {used}"));
            asked.fixed.insert(ROUND_TRIPS.to_owned(), used.into());
        }
        if !is_mixed {
            asked.fixed.insert("read_share".to_owned(), 0.5.into());
        }
        if !has_policy {
            asked.axes.insert("policy".to_owned(), vec!["craft".into(), "hybrid".into()]);
        }
        for (name, millis) in [("warmup", 2000), ("duration", 5000)] {
            let is_set = self.set.iter().any(|assignment| assignment.trim().starts_with(name));
            let own = asked.fixed.get_mut(&format!("{name}_ms")).filter(|_| !is_set);
            own.into_iter().for_each(|time| *time = millis.into());
        }
        Ok(())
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
                nodes.iter().filter_map(|n| Some(((n.as_integer()? - f).max(0), f))).collect()
            }
            (Some(f), None) => {
                let all = [(f, f + 1), (f + 1, f), (f + f.max(2), f), (f + (2 * f).max(3), f)];
                all.into_iter().filter(|(k, _)| *k > 1).collect()
            }
        };
        asked.axes.remove("nodes");
        asked.axes.insert(
            "code".to_owned(),
            shapes.iter().map(|(k, m)| format!("{k}+{m}").into()).collect(),
        );
    }

    /// Adds the baseline to the list that it belongs to. Returns true if each cluster needs its own.
    fn add_baseline(&self, asked: &mut Experiment) -> Result<bool, SpecError> {
        let name = self.baseline.as_deref().map_or("copies", str::trim);
        let policies = NamedPolicy::all().map(NamedPolicy::name);
        let backends = NamedBackend::all().map(NamedBackend::name);
        let (key, by) = match name {
            _ if name == "copies" || relayed(name).is_some() => (None, "tolerance"),
            _ if name.parse::<Code>().is_ok() => (Some("code"), "name"),
            _ if name.parse::<NamedPolicy>().is_ok() => (Some("policy"), "nodes"),
            _ if name.parse::<NamedBackend>().is_ok() => (Some("backend"), "nodes"),
            _ if asked.axes.values().flatten().any(|value| value.as_str() == Some(name)) => {
                (None, "nodes")
            }
            _ => {
                let known = backends.chain(policies).chain(["copies"]);
                let (kinds, near) =
                    ("code, policy, backend or name in a list", suggestion(name, known));
                return Err(refused(format!("--baseline {name}: it is no {kinds}{near}")));
            }
        };
        if key == Some("code") && !asked.axes.contains_key("code") {
            return Err(refused(format!("--baseline {name}: give --code in place of --nodes")));
        }
        if let Some(key) = key {
            let usual = Parameters::default().by_name()[key].as_str().map(Value::from);
            asked.axes.entry(key.to_owned()).or_insert(Vec::from_iter(usual)).push(name.into());
        }
        asked.fixed.insert("baseline_by".to_owned(), by.into());
        asked.baseline = Some(name.to_owned());
        Ok(by == "tolerance")
    }

    /// The combinations that can run, each with its trial.
    fn possible(
        &self,
        asked: &Experiment,
        notice: &dyn Fn(&str),
    ) -> Result<Vec<(Values, Parameters)>, SpecError> {
        let (mut possible, mut problems) = (Vec::new(), BTreeMap::<String, Values>::new());
        for mut table in asked.combinations()? {
            let point = asked.point(table.clone()).map_err(refused)?;
            if let Some(problem) = point.name_problem() {
                return Err(refused(problem));
            }
            let is_baseline = asked.baseline.as_ref() == Some(&point.code);
            let weak = point
                .tolerated()
                .filter(|most| *most < self.tolerate.unwrap_or(0).into() && !is_baseline);
            let weak = weak.map(|most| format!("it tolerates only {most}"));
            let idle = (point.clients == 0).then(|| "a load needs a client".to_owned());
            if let Some(problem) =
                point.problem().or_else(|| point.cannot_serve()).or(weak).or(idle)
            {
                // What all combinations with this problem have in common names them.
                let common = problems.entry(problem).or_insert(table.clone());
                common.retain(|key, value| {
                    asked.axes.contains_key(key) && table.get(key) == Some(value)
                });
                continue;
            }
            if point.measures_distkv() && point.parsed_code().is_ok_and(|code| code.k() == 1) {
                let code = table.contains_key("code").then_some(point.code);
                let policy = relayed(&point.policy).unwrap_or(COPIES);
                table = as_copies(&table, policy, point.nodes.into());
                table.extend(code.map(|code| ("code".to_owned(), code.into())));
            }
            possible.push((table.clone(), asked.point(table).map_err(refused)?));
        }
        for (problem, common) in problems {
            notice(&format!("left out: {}: {problem}", Value::from(common)).replace("{}: ", ""));
        }
        if possible.is_empty() {
            return Err(refused("no combination is possible, for the reasons above"));
        }
        Ok(possible)
    }
}

/// True if `table` belongs to a sweep, and has other bounds on its records than the usual ones.
pub(super) fn has_own_bounds(id: &str, table: &Values) -> bool {
    let Ok(usual) = toml::from_str::<Experiment>(USUAL) else { return false };
    id == usual.id
        && [DATA_BYTES, RECORDS_MAX].iter().any(|key| table.get(*key) != usual.fixed.get(*key))
}

/// Lets all trials measure their peaks, unless the user has chosen their load, or some cannot.
fn ask_for_peaks(asked: &mut Experiment, possible: &[(Values, Parameters)]) {
    let is_free = |(table, point): &(Values, Parameters)| {
        let has_clients = table.contains_key("clients") || table.contains_key("peak");
        !has_clients && point.can_have_peak()
    };
    if possible.iter().all(is_free) {
        asked.fixed.insert("peak".to_owned(), true.into());
    }
}

/// The policy `name`, if it relays full copies. All other policies send copies as `replicate` does.
fn relayed(name: &str) -> Option<&'static str> {
    name.parse::<NamedPolicy>().ok().filter(|policy| policy.is_relayed()).map(NamedPolicy::name)
}

/// Full copies on so many nodes, under the conditions of `table`.
fn as_copies(table: &Values, policy: &str, nodes: u32) -> Values {
    let mut conditions = table.clone();
    conditions.retain(|key, _| !CLUSTER.contains(&key.as_str()));
    with(&with(&conditions, "policy", policy), "nodes", nodes)
}

/// Tells of workloads that are run with fewer records than they ask for.
fn note_records(possible: &[(Values, Parameters)], notice: &dyn Fn(&str)) {
    let cut =
        possible.iter().filter(|one| !one.0.contains_key("records")).filter_map(|(_, point)| {
            let (name, own, all) =
                (&point.workload, point.records, point.named_workload()?.record_count);
            (own < all && point.trace.is_none() && point.stored_bytes == 0).then(|| {
                format!("{name}: trials load {own} records; --set records={all} loads all")
            })
        });
    BTreeSet::from_iter(cut).iter().for_each(|line| notice(line));
}

/// Tells of clusters that have fewer nodes than sites.
fn note_empty_sites(possible: &[(Values, Parameters)], notice: &dyn Fn(&str)) {
    let cut = possible.iter().filter_map(|(_, Parameters { sites, nodes, .. })| {
        let rest = Vec::from_iter(sites.split(',').skip((*nodes).into())).join(",");
        (!rest.is_empty())
            .then(|| format!("--sites: {nodes} nodes leave out the last ones, {rest}"))
    });
    BTreeSet::from_iter(cut).iter().for_each(|line| notice(line));
}

fn refused(reason: impl ToString) -> SpecError {
    SpecError::Value { file: "sweep".to_owned(), reason: reason.to_string() }
}
