//! Tests that no parameter is ignored: for each target, store and kind of trial, a parameter changes
//! what is run exactly if its row says that it applies.
//!
//! Simulated trials are run, and their outcomes compared. For real ones, the test compares the plans
//! from which their processes are started, and what their load does to a store in memory.

use super::*;
use crate::Experiment;
use crate::model::parameters::PARAMETERS;
use crate::model::trial::TrialTarget;
use crate::model::trial::cluster::cluster_config;
use crate::model::trial::faults::Fault;
use crate::model::trial::store::{MeasuredStore, STORE_NAMES};
use crate::systems::external::ServerPlan;
use crate::systems::floor;
use crate::systems::processes::ProcessPlan;
use crate::systems::simulated::{SimulatedStore, timed_config};
use crate::systems::{Rest, TestedStore, Used};
use distkv_bench::{MemoryTarget, Target, TargetCompletion, TargetError, TargetOp};
use distkv_core::config::Member;
use distkv_core::types::NodeId;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};

/// Parameters that choose the sort of trial, or only tell the report what to compare.
const CHOICES: [&str; 5] = ["target", "store", "kind", "label", "baseline_by"];

const SMALL: &str = "records = 20\nvalue_bytes = 600\nclients = 2\nwarmup_ms = 10\n\
    duration_ms = 40\np99_objective_ms = 10";
const TRACE: &str = "workload = 'measure/trace.csv'\ntrace_operations = 4";
const SITES: &str = "sites = 'a,b'\nround_trips = 'a/b=1'";
const CHURN: &str = "value_bytes = 30000\nsegment_bytes = 65536\ngarbage_bytes = 65536\n\
    duration_ms = 150";

/// A parameter, another value for it, and what else a trial needs to show the effect. Without an entry,
/// a flag is turned over and a number is raised.
const EXAMPLES: &[(&str, &str, &str)] = &[
    ("code", "'2+3'", ""),
    ("policy", "'replicate'", ""),
    ("backend", "'reed-solomon-erasure'", ""),
    ("durability", "'os'", ""),
    ("clients_max", "4", ""),
    ("read_mode", "'lease'", "read_share = 0.5"),
    ("read_from", "'any'", "read_share = 0.5"),
    ("write_to", "'any'", "value_bytes = 8000"),
    ("distribution", "'zipfian'", ""),
    ("workload", "'a'", ""),
    ("resize_records", "true", "workload = 'a'"),
    ("offered_ops_per_s", "300", ""),
    ("p99_objective_ms", "2", ""),
    ("failed_nodes_return", "true", "failed_nodes = 1"),
    ("cache_bytes", "0", "read_share = 0.5"),
    ("command", "'other'", ""),
    ("needs", "'sh'", ""),
    ("front", "'balancer'", ""),
    ("balancers", "2", "front = 'balancer'"),
    ("connections", "5", "front = 'balancer'"),
    ("interval_ms", "10", ""),
    ("faults", "[{ at_ms = 5, do = 'delay 1' }]", ""),
    ("client_side", "'majority'", ""),
    ("node_rate_shares", "[1, 1, 1, 1, 0.5]", "rate_mbit = 100"),
    ("node_delays_ms", "[0, 0, 0, 0, 1]", ""),
    ("sites", "'north-europe,west-europe'", ""),
    ("leader_site", "'b'", SITES),
    ("client_site", "'b'", SITES),
    ("round_trips", "'a/b=2'", SITES),
    ("max_window_bytes", "3000", "value_bytes = 30000\ndelay_ms = 1"),
    ("max_in_flight_bytes", "1", ""),
    ("quorum_first", "false", "code = '2+3'\nvalue_bytes = 30000\nrate_mbit = 100\nclients = 1"),
    ("node_disk_delays_ms", "[0, 0, 0, 0, 1]", ""),
    ("disk_tail_percent", "50", "disk_tail_percent = 10\ndisk_tail_ms = 1"),
    ("disk_tail_ms", "2", "disk_tail_percent = 10\ndisk_tail_ms = 1"),
    ("datagram_bytes", "1400", "value_bytes = 6000"),
    ("links", "'shared'", "rate_mbit = 100"),
    ("queue_bytes", "1600", "rate_mbit = 20"),
    ("shaper", "'kernel'", "rate_mbit = 100"),
    ("loss_burst", "4", "loss_percent = 5"),
    ("transport", "'sealed'", ""),
    ("segment_bytes", "131072", CHURN),
    ("garbage_bytes", "100000000", CHURN),
    ("space_multiple", "50", CHURN),
    ("sync_thread", "'always'", ""),
    ("placement", "'apart'", ""),
    ("stored_bytes", "6000", "segment_bytes = 65536"),
    ("trace_operations", "3", TRACE),
    ("trace_speed", "100", TRACE),
    ("random_overwrites", "true", "overwrite_rounds = 1"),
];

#[test]
#[ignore = "long"]
fn a_parameter_changes_what_is_run_or_is_declared_not_to_apply() {
    let rows = || PARAMETERS.iter().filter(|row| !CHOICES.contains(&row.name));
    let (mut wrong, mut idle) = (Vec::new(), BTreeSet::from_iter(rows().map(|row| row.name)));
    for sort in sorts() {
        let mut known = BTreeMap::new();
        for row in rows() {
            let example = EXAMPLES.iter().find(|example| example.0 == row.name);
            let needs = example.map(|example| example.2);
            let needs = needs.filter(|needs| point(&[&sort, needs]).is_some()).unwrap_or("");
            let usual = point(&[&sort, needs]).unwrap();
            let value = example.map_or_else(|| other(&usual, row.name), |one| one.1.to_owned());
            let change = format!("{} = {value}", row.name);
            // A trial that is refused or skipped is named to the user, too.
            let Some(changed) = point(&[&sort, needs, &change]) else { continue };
            let has_effect = *known.entry(needs).or_insert_with(|| run(&usual)) != run(&changed);
            if has_effect != row.applies_to(&changed) {
                wrong.push(format!("{change} has an effect: {has_effect}, with {sort:?}"));
            }
            if has_effect
                && (!changed.measures_command() || ["command", "needs"].contains(&row.name))
            {
                idle.remove(row.name);
            }
        }
    }
    assert!(wrong.is_empty(), "the table says otherwise:\n{}", wrong.join("\n"));
    assert!(idle.is_empty(), "no trial obeys {idle:?}");
}

/// The combinations of target, store and kind that can run.
fn sorts() -> Vec<String> {
    let kinds = json!(schemars::schema_for!(TrialKind));
    let mut all = Vec::new();
    for kind in kinds["oneOf"].as_array().unwrap().iter().map(|variant| &variant["const"]) {
        let offered = if kind == "capacity" { 800 } else { 0 };
        for target in ["processes", "sim"] {
            all.extend(STORE_NAMES.map(|store| {
                format!(
                    "target = '{target}'\nstore = '{store}'\nkind = {kind}\ncommand = 'mine'\n\
                     offered_ops_per_s = {offered}"
                )
            }));
        }
    }
    // The parameter `store` is declared to apply to loads alone.
    all.retain(|sort| {
        point(&[sort]).is_some_and(|trial| trial.has_load() || trial.measures_distkv())
    });
    assert!(all.len() >= 17, "{all:?}");
    all
}

/// The small trial with these lines of an experiment file; None if it is refused or skipped.
fn point(lines: &[&str]) -> Option<Parameters> {
    let mut experiment: Experiment = toml::from_str("id = 'X'").unwrap();
    for text in [SMALL].iter().chain(lines) {
        experiment.fixed.extend(text.parse::<toml::Table>().unwrap());
    }
    Some(experiment.points().ok()?[0].clone()).filter(|point| point.not_simulated().is_none())
}

fn other(usual: &Parameters, name: &str) -> String {
    let value = &usual.by_name()[name];
    if let Value::Bool(flag) = value {
        return (!flag).to_string();
    }
    let number = value.as_f64().unwrap_or_else(|| panic!("{name} needs an entry in EXAMPLES"));
    (2.0 * number + 1.0).to_string()
}

/// A text of all that `trial` starts and does.
fn run(trial: &Parameters) -> String {
    let cancel = CancelFlag::default();
    if trial.target == TrialTarget::Sim {
        let mut simulated = SimulatedStore::start(trial, &cancel).unwrap();
        let mut outcome = load::run(&mut simulated, trial, None, &cancel).unwrap();
        for phase in &mut outcome.phases {
            // The generator's CPU time is real, and differs from run to run.
            phase.numbers.remove(quantity::GENERATOR_CPU_US_PER_OP);
        }
        // No operation of so short a trial reaches its timeout.
        let timeout = timed_config(trial).unwrap().0.operation_timeout;
        return format!("{outcome:?} {timeout:?}");
    }
    let cluster = || {
        let member = |id| Member { id: NodeId(id), address: ([127, 0, 0, 1 + id], 1).into() };
        cluster_config(trial, (0..trial.nodes).map(member).collect(), 1).unwrap().to_toml()
    };
    let store = trial.measured_store().unwrap();
    let started = match (trial.kind, store) {
        (_, MeasuredStore::Command) => {
            return format!("{:?}", Vec::from_iter(crate::systems::program::environment(trial)));
        }
        (TrialKind::Codec, _) => format!("{:?}", codec::CodecPlan::of(trial).unwrap()),
        (TrialKind::Failover, _) => format!("{} {:?}", cluster(), failover_plan(trial).unwrap()),
        (TrialKind::Rejoin | TrialKind::Replace, _) => {
            format!("{} {:?}", cluster(), repair::RepairPlan::of(trial))
        }
        (_, MeasuredStore::Distkv) => format!("{} {:?}", cluster(), ProcessPlan::of(trial)),
        (_, MeasuredStore::External(kind)) => format!("{:?}", ServerPlan::of(kind, trial).unwrap()),
        (_, MeasuredStore::Floor(..)) => format!("{:?}", floor::plan(trial).unwrap()),
    };
    if !trial.has_load() {
        let busy = busy::Busy::of(trial).unwrap().filter(|_| trial.kind != TrialKind::Codec);
        return format!("{started} {busy:?}");
    }
    let origin = Instant::now();
    let mut recorder = Recorder {
        memory: MemoryTarget::new(),
        waiting: VecDeque::new(),
        now: origin,
        log: Vec::new(),
        sees_keys: !matches!(store, MeasuredStore::Floor(..)),
    };
    let phases = load::run(&mut recorder, trial, None, &cancel).unwrap().phases;
    let timelines = Vec::from_iter(phases.iter().map(|phase| &phase.timeline));
    format!("{started} {:?} {:?} {timelines:?}", recorder.log, recorder.now - origin)
}

/// A store in virtual time that serves one operation in a millisecond, and notes all that it is told.
struct Recorder {
    memory: MemoryTarget,
    waiting: VecDeque<TargetCompletion>,
    now: Instant,
    log: Vec<String>,
    sees_keys: bool,
}

impl Target for Recorder {
    fn submit(&mut self, client: usize, op: TargetOp) {
        self.log.push(if !self.sees_keys {
            client.to_string()
        } else if let TargetOp::Put { key, value, .. } = &op {
            format!("{client} {key:?} {}", value.len())
        } else {
            format!("{client} {op:?}")
        });
        let mut ended = Vec::new();
        self.memory.submit(client, op);
        self.memory.wait(&mut ended, Instant::now()).unwrap();
        let free_at = self.waiting.back().map_or(self.now, |last| last.completed_at);
        let completed_at = free_at + Duration::from_millis(1);
        self.waiting.push_back(TargetCompletion { completed_at, ..ended.remove(0) });
    }

    fn wait(
        &mut self,
        ended: &mut Vec<TargetCompletion>,
        until: Instant,
    ) -> Result<(), TargetError> {
        let next = self.waiting.pop_front_if(|next| next.completed_at <= until);
        self.now = self.now.max(next.as_ref().map_or(until, |next| next.completed_at));
        ended.extend(next);
        Ok(())
    }

    fn now(&self) -> Instant {
        self.now
    }

    fn has_virtual_time(&self) -> bool {
        true
    }
}

impl TestedStore for Recorder {
    fn target(&mut self) -> &mut dyn Target {
        self
    }

    fn now(&self) -> Instant {
        self.now
    }

    fn has_virtual_time(&self) -> bool {
        true
    }

    fn set_loading(&mut self, _is_loading: bool) {}

    fn used(&mut self) -> Result<Used, TrialError> {
        Ok(Vec::new())
    }

    fn settle(&mut self, _rest: Rest) -> Result<Option<String>, TrialError> {
        Ok(None)
    }

    fn rest(&mut self, time: Duration) -> Result<(), TrialError> {
        self.now += time;
        Ok(())
    }

    fn inject(&mut self, action: Fault) -> Result<String, String> {
        self.log.push(format!("{action:?}"));
        Ok(String::new())
    }

    fn broken(&mut self) -> Option<String> {
        None
    }

    fn stop(&mut self) -> Vec<String> {
        Vec::new()
    }
}
