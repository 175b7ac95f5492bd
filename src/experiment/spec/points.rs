//! The points of an experiment: all combinations of its cases and axes, each completed by what follows
//! from its parameters.

use super::assignment::type_problem;
use super::{Experiment, SpecError, Values, parameter_names};
use crate::model::trial::faults::FaultAction;
use crate::model::trial::{Parameters, STORE_NAMES, TrialKind, workload};
use distkv_bench::{OfferedLoad, Workload, WorkloadWarning};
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

/// The parameters of trials, and the keys from which `records` follows.
pub(super) fn keys_of_files() -> BTreeSet<String> {
    parameter_names().into_iter().chain([DATA_BYTES, RECORDS_MAX].map(str::to_owned)).collect()
}

impl Experiment {
    /// The experiment as versions without the parameter `links` read its file.
    #[doc(hidden)]
    #[must_use]
    pub fn with_former_links(mut self) -> Self {
        self.fixed.entry("links".to_owned()).or_insert("egress".into());
        self.fixed
            .entry("datagram_bytes".to_owned())
            .or_insert(Parameters::default().datagram_bytes.into());
        self
    }

    /// True if the file names the parameter `peak`.
    #[doc(hidden)]
    #[must_use]
    pub fn asks_for_peaks(&self) -> bool {
        let of_profiles =
            self.profile.values().flat_map(|one| one.cases.iter().chain([&one.fixed]));
        of_profiles.chain(&self.cases).chain([&self.fixed]).any(|table| table.contains_key("peak"))
    }

    /// The experiment as versions without the parameter `peak` had it.
    #[doc(hidden)]
    #[must_use]
    pub fn without_peaks(mut self) -> Self {
        let profiles = self.profile.values_mut();
        let of_profiles = profiles.flat_map(|one| one.cases.iter_mut().chain([&mut one.fixed]));
        for table in of_profiles.chain(&mut self.cases).chain([&mut self.fixed]) {
            table.remove("peak");
        }
        self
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

    /// The parameters of each point, as they are written.
    pub(super) fn combinations(&self) -> Result<Vec<Values>, SpecError> {
        self.check_size()?;
        let mut tables = self.tables();
        for (key, values) in &self.axes {
            let extended = tables
                .iter()
                .flat_map(|table| values.iter().map(|value| with(table, key, value.clone())));
            tables = extended.collect();
        }
        Ok(tables)
    }

    pub(crate) fn points(&self) -> Result<Vec<Parameters>, SpecError> {
        let (mut seen, mut points) = (BTreeSet::new(), Vec::new());
        let wrong = |reason: String| SpecError::Value { file: self.id.clone(), reason };
        for table in self.combinations()? {
            let config = self.point(table).map_err(wrong)?;
            if let Some(problem) = config.problem() {
                return Err(wrong(problem));
            }
            if seen.insert(serde_json::json!(config).to_string()) {
                points.push(config);
            }
        }
        Ok(points)
    }

    /// The keys of the points with a peak whose number of records the user has set: directly, by a
    /// workload file, or by a bound on the command line.
    pub(crate) fn points_with_fixed_records(&self) -> Vec<String> {
        let is_bound = |set: &String| {
            [DATA_BYTES, RECORDS_MAX].iter().any(|key| set.trim_start().starts_with(key))
        };
        let is_overridden = self.overridden.iter().any(is_bound);
        let fixed = self.combinations().unwrap_or_default().into_iter().filter_map(|table| {
            let is_given = is_overridden
                || table.contains_key("records")
                || super::sweep::has_own_bounds(&self.id, &table);
            let point = self.point(table).ok().filter(Parameters::has_peak)?;
            let of_file = point.workload_file.as_ref().map(|workload| workload.record_count);
            (is_given || of_file == Some(point.records)).then(|| point.point_key())
        });
        fixed.collect()
    }

    /// The trial of one combination, which may still be impossible.
    pub(super) fn point(&self, mut table: Values) -> Result<Parameters, String> {
        complete_cluster(&mut table);
        self.complete_sites(&mut table)?;
        let name = table.get("workload").and_then(Value::as_str).unwrap_or_default().to_owned();
        let number = |key: &str| serde_json::json!(table.get(key));
        let operations = number("trace_operations").as_u64().unwrap_or(0);
        let speed = number("trace_speed").as_f64().unwrap_or(0.0);
        let (own, trace) = match super::recorded::contents((&self.id, &name), operations, speed) {
            Some(recorded) => recorded,
            None => match self.trace(&name, operations, speed)? {
                Some(trace) => (None, Some(trace)),
                None => (self.workload_file(&name, table.contains_key("records"))?, None),
            },
        };
        // Released files with a letter have the number of records of raw values.
        let is_resized = table.get("resize_records").and_then(Value::as_bool) == Some(true);
        let built_in = || workload::built_in(&name).filter(|_| name.len() > 1 || is_resized);
        let mut named = own.clone().or_else(built_in);
        if is_resized {
            let bytes = number("value_bytes").as_u64().unwrap_or(Parameters::default().value_bytes);
            named = named.map(|named| workload::resized(named, bytes));
        }
        complete_records(&mut table, named.as_ref())?;
        named.iter().try_for_each(|named| complete_clients(&mut table, named))?;
        let read = serde_json::from_value::<Parameters>(serde_json::json!(table));
        let mut config = read.map_err(|error| {
            let mut problems = table.iter().filter_map(|(key, found)| {
                Some(format!("{key} = {found}: {}", type_problem(key, found)?))
            });
            problems.next().unwrap_or_else(|| error.to_string())
        })?;
        (config.workload_file, config.trace) = (own, trace);
        complete_links(&mut config, &table);
        config.normalise();
        Ok(config)
    }

    /// The contents of the user's YCSB file `name`, or of its copy.
    fn workload_file(&self, name: &str, has_records: bool) -> Result<Option<Workload>, String> {
        let path = self.workload_path(name);
        let read = match self.kept_file(name, path.is_some()) {
            Some(kept) => Some(super::kept::read(&kept)),
            None => path.map(|path| Ok(read_workload(&path, has_records)?.0)),
        };
        Ok(read.transpose()?.map(|read| Workload { file: name.to_owned(), ..read }))
    }

    /// Why a combination of its parameters gives no point, if any does not.
    #[doc(hidden)]
    pub fn unreadable_point(&self) -> Option<String> {
        let profiles = super::PROFILES.iter().flat_map(|name| self.clone().under_profile(name));
        let mut tables = profiles.flat_map(|one| one.combinations()).flatten();
        tables.find_map(|table| self.point(table).err())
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
) -> Result<(Workload, Vec<WorkloadWarning>), String> {
    Workload::load(path, &[]).or_else(|error| {
        match Workload::load(path, &["recordcount=1".to_owned()]) {
            Ok(read) if has_records => Ok(read),
            Ok(_) => Err(format!("{error}; or give --set records=N")),
            Err(_) => Err(error.to_string()),
        }
    })
}

/// A copy of `table` in which `key` has this value.
pub(super) fn with(table: &Values, key: &str, value: impl Into<Value>) -> Values {
    table.clone().into_iter().chain([(key.to_owned(), value.into())]).collect()
}

/// Gives emulated links the model and the datagrams of an Ethernet, unless `table` has others. A loss
/// or delay of 0 counts too, so that all points of such an axis have the same datagrams.
fn complete_links(config: &mut Parameters, table: &Values) {
    if config.kind == TrialKind::Codec {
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
    let mut actions = config.faults.iter().flat_map(|step| step.action.parse());
    let is_emulated = config.link_model().is_some()
        || keys.iter().any(|key| table.contains_key(*key))
        || config.has_load()
            && actions.any(|action| matches!(action, FaultAction::Loss(_) | FaultAction::Delay(_)));
    if is_emulated && !table.contains_key("datagram_bytes") {
        config.datagram_bytes = 1472;
    }
    if !table.contains_key("links") {
        config.links = LinkModel::Duplex;
    }
}

/// Lets the nodes follow from the code, or the code with k = F + 1 from the nodes. A store with a name
/// of the user's has full copies unless it is given a code.
fn complete_cluster(table: &mut Values) {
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
fn complete_records(table: &mut Values, workload: Option<&Workload>) -> Result<(), String> {
    let count = |value: &Value| u64::try_from(value.as_integer()?).ok();
    let mut take = |key: &str| {
        let Some(value) = table.remove(key) else { return Ok(None) };
        type_problem(key, &value)
            .map_or(Ok(count(&value)), |why| Err(format!("{key} = {value}: {why}")))
    };
    let (data_bytes, most) = (take(DATA_BYTES)?, take(RECORDS_MAX)?);
    // An invalid `value_bytes` is reported when all parameters are read.
    let value_bytes =
        workload.map(Workload::record_bytes_mean).or_else(|| count(table.get("value_bytes")?));
    let value_bytes = value_bytes.unwrap_or(Parameters::default().value_bytes).max(1);
    let bounds = [
        data_bytes.map(|all| all / value_bytes),
        most,
        workload.map(|workload| workload.record_count),
    ];
    if let Some(stored @ 1..) = table.get("stored_bytes").and_then(count) {
        table.insert("records".to_owned(), (stored / value_bytes).max(1).cast_signed().into());
    } else if let Some(records) = bounds.into_iter().flatten().min() {
        table.entry("records".to_owned()).or_insert(records.max(1).cast_signed().into());
    }
    Ok(())
}

/// Takes YCSB's `threadcount` and `target` for the clients and their load, unless `table` has these.
fn complete_clients(table: &mut Values, workload: &Workload) -> Result<(), String> {
    const OFFERED: &str = "offered_ops_per_s";
    if let Ok(clients @ 2..) = u32::try_from(workload.thread_count) {
        table.entry("clients".to_owned()).or_insert(clients.into());
    }
    match workload.offered.as_ref().filter(|_| !table.contains_key(OFFERED)) {
        Some(OfferedLoad::Constant(rate)) => drop(table.insert(OFFERED.to_owned(), (*rate).into())),
        Some(load) => {
            let file = &workload.file;
            return Err(format!("{file}: a trial offers one rate, not {load}: set {OFFERED}"));
        }
        None => {}
    }
    Ok(())
}
