//! Progress of a run: a bar on a terminal, else a line for each trial, with the estimated time
//! left.

use crate::model::trial::Trial;
use distkv_store::system::quoting::abridged;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{IsTerminal as _, Write as _};
use std::time::{Duration, Instant};

pub(super) struct Progress {
    bar: Option<ProgressBar>,
    total: usize,
    /// Estimated time of every trial.
    expected: Vec<Duration>,
    /// The name of every trial.
    names: Vec<String>,
    started: Instant,
    /// Estimated and actual time of the trials run so far.
    learnt: (Duration, Duration),
    last: Instant,
}

impl Progress {
    pub(super) fn new(trials: &[Trial]) -> Self {
        let bar = std::io::stderr().is_terminal().then(|| {
            let bar = ProgressBar::with_draw_target(
                Some(trials.len() as u64),
                ProgressDrawTarget::stderr(),
            );
            let template = "{bar:30} {pos}/{len} {elapsed} {msg}";
            if let Ok(style) = ProgressStyle::with_template(template) {
                bar.set_style(style);
            }
            bar
        });
        let expected = trials.iter().map(|trial| trial.config.estimated_time()).collect();
        let now = Instant::now();
        let learnt = (Duration::ZERO, Duration::ZERO);
        Self {
            bar,
            total: trials.len(),
            expected,
            names: names(trials),
            started: now,
            learnt,
            last: now,
        }
    }

    pub(super) fn advance(&mut self, index: usize, outcome: &str) {
        self.learn(index);
        let text = format!("{}: {outcome}", self.names[index]);
        if let Some(bar) = &self.bar {
            bar.inc(1);
            bar.set_message(format!("left about {} s; {text}", self.left(index).as_secs()));
            return;
        }
        let left = self.left(index);
        say(&format!(
            "[{}/{}] {} s, about {} s left: {text}",
            index + 1,
            self.total,
            self.started.elapsed().as_secs(),
            left.as_secs(),
        ));
    }

    /// Prints a line about a trial that is not over yet.
    pub(super) fn note(&self, index: usize, text: &str) {
        let line = format!("{}: {text}", self.names[index]);
        match &self.bar {
            Some(bar) => bar.println(line),
            None => say(&line),
        }
    }

    /// Adds a trial's estimated and actual time. Reused trials take next to no time and are left
    /// out.
    fn learn(&mut self, index: usize) {
        let took = std::mem::replace(&mut self.last, Instant::now()).elapsed();
        if took > Duration::from_millis(100) {
            self.learnt.0 += self.expected[index];
            self.learnt.1 += took;
        }
    }

    /// Time for the trials after `index`: their estimates, corrected by how long the earlier ones
    /// took.
    fn left(&self, index: usize) -> Duration {
        let estimated: Duration = self.expected[index + 1..].iter().sum();
        let (expected, took) = self.learnt;
        let factor =
            if expected.is_zero() { 1.0 } else { took.as_secs_f64() / expected.as_secs_f64() };
        estimated.mul_f64(factor.clamp(0.2, 5.0))
    }

    pub(super) fn finish(&self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}

/// Prints a line. A reader that has gone away does not end the run.
fn say(line: &str) {
    let _ = writeln!(std::io::stderr(), "{}", abridged(line));
}

/// A name for each trial, with the parameters that tell it from others of its experiment.
fn names(trials: &[Trial]) -> Vec<String> {
    let short = |Trial { experiment, config, .. }: &Trial| {
        // The policy of a floor ends with its code.
        let policy = config.policy.trim_end_matches(&config.code).trim_end();
        format!("{experiment} {policy} {} {} B {}", config.code, config.value_bytes, config.backend)
    };
    let all: Vec<_> = trials.iter().map(|of| (short(of), of.config.parameters())).collect();
    let (mut firsts, mut varied) = (BTreeMap::new(), BTreeSet::new());
    for (name, parameters) in &all {
        let first = *firsts.entry(name).or_insert(parameters);
        let differing = parameters.iter().filter(|(key, value)| first.get(*key) != Some(value));
        let shown = differing.filter(|(key, _)| !UNNAMED.contains(&key.as_str()));
        varied.extend(shown.map(|(key, _)| (name, key)));
    }
    let named = all.iter().zip(trials).map(|((name, parameters), trial)| {
        let own = parameters.iter().filter(|(key, _)| varied.contains(&(name, *key)));
        let own: Vec<_> = own.map(|(key, value)| format!(" {key}={value}")).collect();
        format!("{name}{} repeat {}", own.concat().replace('"', ""), trial.repeat)
    });
    named.collect()
}

/// Parameters that follow from the repeat, or are too long for a line.
const UNNAMED: [&str; 3] = ["seed", "faults", "command"];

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
        let ends = names.iter().map(|name| name.split_once("-erasure ").unwrap().1);
        assert_eq!(
            ends.collect::<Vec<_>>(),
            ["clients=1 durability=sync repeat 0", "clients=32 durability=os repeat 0", "repeat 0"]
        );
    }
}
