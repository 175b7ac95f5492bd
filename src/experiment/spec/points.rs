//! The points of an experiment: all combinations of its cases and axes, each completed by what follows
//! from its parameters.

use super::assignment::{Assignment, check_type};
use super::load::{LOAD_SHARE, OPERATIONS_MIN};
use super::point_error::PointError;
use super::{Experiment, SpecError, Values, parameter_names};
use crate::model::parallel;
use crate::model::trial::faults::Fault;
use crate::model::trial::{Parameters, STORE_NAMES, TrialKind, workload};
use distkv_bench::{OfferedLoad, TraceFacts, Workload, WorkloadWarning, nearest_count};
use distkv_core::netem::LinkModel;
use distkv_core::types::Code;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use toml::Value;

/// The amount of data to load, for any size of values. With a fixed number of records, small values
/// would all fit in a cache, and loading large ones would take up the time of the trial.
pub(super) const DATA_BYTES: &str = "data_bytes";
/// The most records that follow from [`DATA_BYTES`] or from a workload's file.
pub(super) const RECORDS_MAX: &str = "records_max";

/// The size of a node's cache, as a share of the data.
pub(super) const CACHE_SHARE: &str = "cache_share";

/// A combination of an experiment's parameters, and the point that follows from it.
#[derive(Clone, Debug)]
pub(super) struct Combination {
    /// The parameters as they are written.
    pub table: Values,
    pub point: Parameters,
}

/// The contents that a point's workload name stands for. A built-in workload has neither field.
struct WorkloadContents {
    file: Option<Workload>,
    trace: Option<TraceFacts>,
}

/// The parameters of trials, and the keys from which some of them follow.
pub(super) fn keys_of_files() -> BTreeSet<String> {
    let sources = [DATA_BYTES, RECORDS_MAX, CACHE_SHARE, LOAD_SHARE, OPERATIONS_MIN];
    parameter_names().into_iter().chain(sources.map(str::to_owned)).collect()
}

impl Experiment {
    /// The keys that it sets or varies.
    pub(super) fn written_keys(&self) -> BTreeSet<String> {
        let of_cases = self.cases.iter().flat_map(Values::keys);
        self.fixed.keys().chain(self.axes.keys()).chain(of_cases).cloned().collect()
    }

    /// The parameters of each case, without the axes.
    pub(super) fn tables(&self) -> Vec<Values> {
        if self.cases.is_empty() {
            return vec![self.fixed.clone()];
        }
        self.cases
            .iter()
            .map(|case| self.fixed.clone().into_iter().chain(case.clone()).collect())
            .collect()
    }

    /// The parameters of each point, as they are written or follow from the study.
    pub(super) fn combinations(&self) -> Result<Vec<Values>, SpecError> {
        Ok(self.with_loads(self.completed_tables()?))
    }

    /// The same without the loads that follow from the cost model.
    pub(super) fn completed_tables(&self) -> Result<Vec<Values>, SpecError> {
        self.check_size()?;
        let mut tables = self.tables();
        for (key, values) in &self.axes {
            let extended = tables
                .iter()
                .flat_map(|table| values.iter().map(|value| with(table, key, value.clone())));
            tables = extended.collect();
        }
        Ok(tables.into_iter().filter_map(|table| self.with_setting(table)).collect())
    }

    /// The distinct points. One that cannot be run is an error.
    pub fn points(&self) -> Result<Vec<Parameters>, SpecError> {
        let invalid = |reason: String| SpecError::Value { file: self.id.clone(), reason };
        let keyed = parallel::try_map(self.combinations()?, |table| {
            let point = self.point(table).map_err(|error| invalid(error.to_string()))?;
            match point.problem() {
                Some(problem) => Err(invalid(problem)),
                None => Ok((point.point_key(), point)),
            }
        })?;
        let mut seen = BTreeSet::new();
        Ok(keyed.into_iter().filter_map(|(key, point)| seen.insert(key).then_some(point)).collect())
    }

    /// The combinations that give a point, with the workloads of their files.
    pub(super) fn readable_combinations(&self) -> Result<Vec<Combination>, SpecError> {
        let mut readable = Vec::new();
        for table in self.combinations()? {
            if let Ok(point) = self.point(table.clone()) {
                readable.push(Combination { table, point });
            }
        }
        Ok(readable)
    }

    /// The keys of the points with a peak whose number of records the user has set: directly, by a
    /// workload file, or by a bound on the command line.
    pub(crate) fn points_with_fixed_records(&self) -> Vec<String> {
        let mut assignments = self.overridden.iter().flat_map(|text| Assignment::parse(text));
        let is_bound_overridden =
            assignments.any(|assignment| [DATA_BYTES, RECORDS_MAX].contains(&&*assignment.key));
        let mut keys = Vec::new();
        for Combination { table, point } in self.readable_combinations().unwrap_or_default() {
            let is_given = is_bound_overridden
                || table.contains_key("records")
                || super::sweep::has_own_bounds(&self.id, &table);
            let in_file = point.workload_file.as_ref().map(|workload| workload.record_count);
            if point.has_peak() && (is_given || in_file == Some(point.records)) {
                keys.push(point.point_key());
            }
        }
        keys
    }

    /// The trial of one combination, which may still be impossible.
    pub(super) fn point(&self, mut table: Values) -> Result<Parameters, PointError> {
        complete_cluster(&mut table);
        self.complete_sites(&mut table)?;
        let name = table.get("workload").and_then(Value::as_str).unwrap_or_default().to_owned();
        let contents = self.workload_contents(&name, &table)?;
        let is_resized = table.get("resize_records").and_then(Value::as_bool) == Some(true);
        let mut named = contents.file.clone();
        // A core workload that is named by its letter keeps the default number of records.
        if named.is_none() && (name.len() > 1 || is_resized) {
            named = workload::built_in(&name);
        }
        if is_resized {
            let bytes = number(&table, "value_bytes").as_u64();
            let bytes = bytes.unwrap_or(Parameters::default().value_bytes);
            named = named.map(|named| workload::resized(named, bytes));
        }
        complete_records(&mut table, named.as_ref())?;
        if let Some(named) = &named {
            complete_clients(&mut table, named)?;
        }
        let cache_share = take_share(&mut table, CACHE_SHARE)?;
        let mut point = read_parameters(&table)?;
        point.workload_file = contents.file;
        point.trace = contents.trace;
        complete_links(&mut point, &table);
        point.normalise();
        if let Some(share) = cache_share
            && !table.contains_key("cache_bytes")
            && point.measures_distkv()
        {
            let data_bytes = point.records as f64 * point.value_bytes as f64;
            point.cache_bytes = nearest_count(share * data_bytes);
        }
        Ok(point)
    }

    /// The trace or the YCSB file that the workload `name` of `table` stands for.
    fn workload_contents(
        &self,
        name: &str,
        table: &Values,
    ) -> Result<WorkloadContents, PointError> {
        let operations = number(table, "trace_operations").as_u64().unwrap_or(0);
        let speed = number(table, "trace_speed").as_f64().unwrap_or(0.0);
        if let Some(trace) = self.trace(name, operations, speed)? {
            return Ok(WorkloadContents { file: None, trace: Some(trace) });
        }
        let file = self.workload_file(name, table.contains_key("records"))?;
        Ok(WorkloadContents { file, trace: None })
    }

    /// The contents of the user's YCSB file `name`, or of its copy.
    fn workload_file(&self, name: &str, has_records: bool) -> Result<Option<Workload>, PointError> {
        let original = self.workload_path(name);
        let workload = if let Some(copy) = self.kept_file(name, original.is_some()) {
            super::kept::read(&copy)?
        } else if let Some(original) = original {
            let (workload, _warnings) = read_workload(&original, has_records)?;
            workload
        } else {
            return Ok(None);
        };
        Ok(Some(Workload { file: name.to_owned(), ..workload }))
    }

    /// The file of the workload `name`, beside the experiment's file or in the working directory. As in
    /// `distkv bench`, it comes before a built-in workload, but a letter always means a core workload.
    pub(super) fn workload_path(&self, name: &str) -> Option<PathBuf> {
        if name.is_empty() || name.len() == 1 && workload::built_in(name).is_some() {
            return None;
        }
        [Path::new(&self.file).with_file_name(name), name.into()]
            .into_iter()
            .find(|path| path.is_file() || distkv_bench::is_pipe(path))
    }
}

/// Reads a YCSB file. It may leave out `recordcount` if the experiment `has_records`.
pub(super) fn read_workload(
    path: &Path,
    has_records: bool,
) -> Result<(Workload, Vec<WorkloadWarning>), PointError> {
    Workload::load(path, &[]).or_else(|error| {
        match Workload::load(path, &["recordcount=1".to_owned()]) {
            Ok(read) if has_records => Ok(read),
            Ok(_) => Err(PointError::NoRecordCount(error)),
            Err(_) => Err(PointError::Workload(error)),
        }
    })
}

/// The value of `key` as JSON, in which an integer can also be read as a float. Null if it is missing.
pub(super) fn number(table: &Values, key: &str) -> serde_json::Value {
    serde_json::json!(table.get(key))
}

/// Reads a complete table. The error names the first value that has the wrong type, if any does.
fn read_parameters(table: &Values) -> Result<Parameters, PointError> {
    serde_json::from_value(serde_json::json!(table)).or_else(|error| {
        for (key, value) in table {
            check_value(key, value)?;
        }
        Err(PointError::Parameters(error))
    })
}

fn check_value(key: &str, value: &Value) -> Result<(), PointError> {
    check_type(key, value).map_err(|source| PointError::Type {
        key: key.to_owned(),
        value: value.clone(),
        source,
    })
}

/// A copy of `table` in which `key` has this value.
pub(super) fn with(table: &Values, key: &str, value: impl Into<Value>) -> Values {
    table.clone().into_iter().chain([(key.to_owned(), value.into())]).collect()
}

/// Gives emulated links the model and the datagrams of an Ethernet, unless `table` has others. A loss
/// or delay of 0 counts too, so that all points of such an axis have the same datagrams.
fn complete_links(point: &mut Parameters, table: &Values) {
    if point.kind == TrialKind::Codec {
        return;
    }
    let keys = [
        "loss_percent",
        "delay_ms",
        "jitter_ms",
        "client_loss_percent",
        "client_delay_ms",
        "node_delays_ms",
        "sites",
    ];
    let mut actions = point.faults.iter().flat_map(|step| step.action.parse());
    let is_emulated = point.link_model().is_some()
        || keys.iter().any(|key| table.contains_key(*key))
        || point.has_load()
            && actions.any(|action| matches!(action, Fault::Loss(_) | Fault::Delay(_)));
    if is_emulated && !table.contains_key("datagram_bytes") {
        point.datagram_bytes = 1472;
    }
    if !table.contains_key("links") {
        point.links = LinkModel::Duplex;
    }
}

/// Lets the nodes follow from the code, or the code with k = F + 1 from the nodes. A store with a name
/// of the user's has full copies unless it is given a code.
pub(super) fn complete_cluster(table: &mut Values) {
    if table.get("kind").and_then(Value::as_str) == Some("codec") {
        return;
    }
    let store = table.get("store").and_then(Value::as_str);
    let nodes = table.get("nodes").and_then(Value::as_integer);
    if let Some(code) = table.get("code").and_then(|code| code.as_str()?.parse::<Code>().ok()) {
        table.entry("nodes".to_owned()).or_insert(code.n().into());
    } else if store.is_some_and(|name| !STORE_NAMES.contains(&name)) {
        let further = nodes.unwrap_or_else(|| Parameters::default().nodes.into()).saturating_sub(1);
        table.entry("code".to_owned()).or_insert(format!("1+{further}").into());
    } else if let Some(nodes) = nodes {
        table
            .entry("code".to_owned())
            .or_insert(format!("{}+{}", nodes - nodes / 2, nodes / 2).into());
    }
}

/// Unless `table` has `records`, gives it the most that the workload, [`DATA_BYTES`] and
/// [`RECORDS_MAX`] allow, at least 1. `stored_bytes` overrides them all.
fn complete_records(table: &mut Values, workload: Option<&Workload>) -> Result<(), PointError> {
    let data_bytes = take_count(table, DATA_BYTES)?;
    let records_max = take_count(table, RECORDS_MAX)?;
    // An invalid `value_bytes` is reported when all parameters are read.
    let value_bytes =
        workload.map(Workload::record_bytes_mean).or_else(|| count(table.get("value_bytes")?));
    let value_bytes = value_bytes.unwrap_or(Parameters::default().value_bytes).max(1);
    let bounds = [
        data_bytes.map(|bytes| bytes / value_bytes),
        records_max,
        workload.map(|workload| workload.record_count),
    ];
    if let Some(stored @ 1..) = table.get("stored_bytes").and_then(count) {
        table.insert("records".to_owned(), (stored / value_bytes).max(1).cast_signed().into());
    } else if let Some(records) = bounds.into_iter().flatten().min() {
        table.entry("records".to_owned()).or_insert(records.max(1).cast_signed().into());
    }
    Ok(())
}

/// Removes the count `key`, which is no parameter of trials, from `table`.
fn take_count(table: &mut Values, key: &str) -> Result<Option<u64>, PointError> {
    let Some(value) = table.remove(key) else { return Ok(None) };
    check_value(key, &value)?;
    Ok(count(&value))
}

/// Removes the share `key`, which is no parameter of trials, from `table`.
fn take_share(table: &mut Values, key: &str) -> Result<Option<f64>, PointError> {
    let Some(value) = table.remove(key) else { return Ok(None) };
    check_value(key, &value)?;
    Ok(serde_json::json!(value).as_f64())
}

fn count(value: &Value) -> Option<u64> {
    u64::try_from(value.as_integer()?).ok()
}

/// Takes YCSB's `threadcount` and `target` for the clients and their load, unless `table` has these.
fn complete_clients(table: &mut Values, workload: &Workload) -> Result<(), PointError> {
    const OFFERED: &str = "offered_ops_per_s";
    if let Ok(clients @ 2..) = u32::try_from(workload.thread_count) {
        table.entry("clients".to_owned()).or_insert(clients.into());
    }
    if table.contains_key(OFFERED) {
        return Ok(());
    }
    match &workload.offered {
        Some(OfferedLoad::Constant(rate)) => {
            table.insert(OFFERED.to_owned(), (*rate).into());
            Ok(())
        }
        Some(load) => {
            Err(PointError::VaryingLoad { file: workload.file.clone(), load: load.clone() })
        }
        None => Ok(()),
    }
}
