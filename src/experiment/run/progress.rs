//! Progress of a run: a bar on a terminal, else a line for each trial, with the estimated time
//! left.

use crate::machine::suspension::AwakeClock;
use crate::model::parameters::Parameter;
use crate::model::trial::Trial;
use crate::model::trial::{Parameters, TrialKind};
use distkv_store::system::quoting::abridged;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{IsTerminal as _, Write as _};
use std::time::Duration;

pub(super) struct Progress {
    bar: Option<ProgressBar>,
    ended_count: usize,
    planned_count: usize,
    /// The name of every planned point, by experiment and parameters.
    names: BTreeMap<(String, String), String>,
    /// The questions of the experiments, by their ids.
    pub questions: BTreeMap<String, String>,
    pub clock: AwakeClock,
    /// Estimated time of the planned trials that have ended, without reused ones.
    expected_of_ended: Duration,
    /// Estimated time of the planned trials that have not ended.
    expected_of_rest: Duration,
    /// The time that the run may take, if it adds trials to the planned ones.
    pub allowed: Option<Duration>,
}

impl Progress {
    pub(super) fn new(trials: &[Trial]) -> Self {
        let bar = std::io::stderr().is_terminal().then(|| {
            let bar = ProgressBar::with_draw_target(Some(1), ProgressDrawTarget::stderr());
            if let Ok(style) = ProgressStyle::with_template("{bar:30} {elapsed} {wide_msg}") {
                bar.set_style(style);
            }
            bar.enable_steady_tick(Duration::from_secs(1));
            bar
        });
        Self {
            bar,
            ended_count: 0,
            planned_count: trials.len(),
            names: trials.iter().map(point).zip(names(trials)).collect(),
            questions: BTreeMap::new(),
            clock: AwakeClock::start(),
            expected_of_ended: Duration::ZERO,
            expected_of_rest: super::estimated_time(trials),
            allowed: None,
        }
    }

    pub(super) fn advance(&mut self, trial: &Trial, outcome: &str) {
        let (elapsed, expected) = (self.clock.elapsed(), trial.parameters().estimated_time());
        self.ended_count += 1;
        self.expected_of_rest = self.expected_of_rest.saturating_sub(expected);
        // Trials that were there already took no time, and say nothing about the pace.
        if elapsed > Duration::from_millis(100) && outcome != "reused" {
            self.expected_of_ended += expected;
        }
        let pace = elapsed.as_secs_f64() / self.expected_of_ended.as_secs_f64();
        let pace = if pace.is_finite() { pace.clamp(0.2, 5.0) } else { 1.0 };
        let planned = self.expected_of_rest.mul_f64(pace);
        let (how, left) = match self.allowed.map(|allowed| allowed.saturating_sub(elapsed)) {
            Some(allowed) if allowed >= planned => ("at most", allowed.as_secs()),
            Some(_) | None => ("about", planned.as_secs()),
        };
        let (text, elapsed) = (format!("{}: {outcome}", self.name(trial)), elapsed.as_secs());
        if let Some(bar) = &self.bar {
            bar.set_length(elapsed + left);
            bar.set_position(elapsed);
            bar.set_message(format!("{how} {left} s left; {text}"));
            return;
        }
        let number = match (self.ended_count, self.planned_count) {
            (ended, planned) if ended <= planned => format!("{ended}/{planned}"),
            (ended, planned) => format!("{planned}+{}", ended - planned),
        };
        say(&format!("[{number}] {elapsed} s, {how} {left} s left: {text}"));
    }

    /// Prints a line about a trial that is not over yet.
    pub(super) fn note(&self, trial: &Trial, text: &str) {
        let line = format!("{}: {text}", self.name(trial));
        match &self.bar {
            Some(bar) => bar.println(line),
            None => say(&line),
        }
    }

    fn name(&self, trial: &Trial) -> String {
        let question = self.questions.get(&trial.experiment).unwrap_or(&trial.experiment);
        let name = self.names.get(&point(trial)).map_or("", String::as_str);
        format!("{question} ({name}, repeat {})", trial.repeat)
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.bar.iter().for_each(ProgressBar::finish_and_clear);
    }
}

fn point(trial: &Trial) -> (String, String) {
    (trial.experiment.clone(), trial.point_key())
}

/// Prints a line. A reader that has gone away does not end the run.
fn say(line: &str) {
    let _ = writeln!(std::io::stderr(), "{}", abridged(line));
}

/// A name for each trial in words: its system, and the conditions that its experiment varies.
fn names(trials: &[Trial]) -> Vec<String> {
    let all = Vec::from_iter(trials.iter().map(|trial| (trial, trial.parameters().by_name())));
    let (mut firsts, mut varied) = (BTreeMap::new(), BTreeSet::new());
    for (Trial { experiment, .. }, parameters) in &all {
        let first = *firsts.entry(experiment).or_insert(parameters);
        let differing = parameters.iter().filter(|(key, value)| first.get(*key) != Some(value));
        let shown = differing.filter(|(key, _)| !UNNAMED.contains(&key.as_str()));
        varied.extend(shown.map(|(key, _)| (experiment, key)));
    }
    let name = |(trial, parameters): &(&Trial, Map<String, Value>)| {
        let (point, mut system) = (trial.parameters(), system(&trial.parameters()));
        let has_other_code = |(other, of_it): &(&Trial, Map<String, Value>)| {
            other.experiment == trial.experiment
                && of_it["policy"] == parameters["policy"]
                && of_it["code"] != parameters["code"]
        };
        if point.measures_command() && all.iter().any(has_other_code) {
            system += &format!(" {}", point.code);
        }
        if let Some(longer) = point.label.split(", ").find(|part| part.starts_with(&system)) {
            longer.clone_into(&mut system);
        }
        let own = parameters.iter().filter(|(key, _)| varied.contains(&(&trial.experiment, *key)));
        let words = own.filter_map(|(key, value)| match (Parameter::named(key), value.as_str()) {
            // A workload has its own sizes.
            (row, _)
                if !row.applies_to(&point)
                    || key == "value_bytes"
                        && !point.workload.is_empty()
                        && !point.resize_records =>
            {
                None
            }
            (_, Some(name)) if name.is_empty() || name == system || key == "label" => None,
            (_, Some(name)) if key == "workload" => Some(format!("workload {name}")),
            (_, Some(name)) if key == "read_from" => Some(format!("reads from {name}")),
            (_, Some(name)) if key == "write_to" => Some(format!("writes to {name}")),
            (_, Some(name)) if !key.contains("site") => Some(name.to_owned()),
            (row, Some(_) | None) => row.caption_text(value),
        });
        let mut words = Vec::from_iter([system.clone()].into_iter().chain(words));
        if varied.contains(&(&trial.experiment, &"label".to_owned())) {
            let said = format!(" {} ", words.join(" "));
            let news = point.label.split(", ").filter(|part| !said.contains(&format!(" {part} ")));
            words.splice(1..1, news.map(str::to_owned));
        }
        words.retain(|words| !words.is_empty());
        words.join(", ")
    };
    all.iter().map(name).collect()
}

/// The system of a point as figures call it, such as `5 copies` or `coded 3+2`.
fn system(point: &Parameters) -> String {
    let Parameters { policy, code, nodes, .. } = point;
    match policy.as_str() {
        _ if point.kind == TrialKind::Codec => format!("the code {code} alone"),
        _ if !point.measures_distkv() => point.own_store_name().unwrap_or_else(|| policy.clone()),
        _ if point.is_relayed() => format!("{policy} of {nodes}"),
        "replicate" => format!("{nodes} copies"),
        "craft" => format!("coded {code}"),
        _ => format!("{policy} {code}"),
    }
}

/// Parameters that the system's name tells, that only tune a trial, or that are too long for a line.
const UNNAMED: [&str; 16] = [
    "needs",
    "round_trips",
    "policy",
    "code",
    "nodes",
    "store",
    "kind",
    "seed",
    "costs",
    "faults",
    "command",
    "records",
    "warmup_ms",
    "duration_ms",
    "datagram_bytes",
    "links",
];

#[cfg(test)]
mod tests {
    use super::*;
    use crate::TrialConfig;

    #[test]
    fn a_name_has_the_parameters_that_its_experiment_varies() {
        let trial = |(id, clients, durability): (&str, u32, &str)| {
            let (seed, durability) = (clients.into(), durability.to_owned());
            let config = TrialConfig { clients, seed, durability, ..TrialConfig::default() };
            Trial { experiment: id.to_owned(), repeat: 0, config }
        };
        let names = names(&[("A", 1, "sync"), ("A", 32, "os"), ("B", 8, "os")].map(trial));
        assert_eq!(names, ["coded 3+2, 1 client, sync", "coded 3+2, 32 clients, os", "coded 3+2"]);
    }

    #[test]
    fn a_name_does_not_repeat_what_its_label_says() {
        let trial = |(label, clients): (&str, u32)| {
            let point = Parameters { label: label.to_owned(), clients, ..Parameters::default() };
            Trial { experiment: "A".to_owned(), repeat: 0, config: point.into() }
        };
        let points =
            [("coded", 1), ("coded 3+2 via any node", 1), ("coded 3+2, puts, 8 clients", 8)];
        let wanted = [
            "coded 3+2, 1 client",
            "coded 3+2 via any node, 1 client",
            "coded 3+2, puts, 8 clients",
        ];
        assert_eq!(names(&points.map(trial)), wanted);
    }
}
