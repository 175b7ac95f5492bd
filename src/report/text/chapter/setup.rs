//! The rows of the setup table: all that the figures of the evaluation share.

use crate::analysis::environment::{Environment, Property};
use crate::analysis::scope::{Scope, Span};
use crate::figures::{Figure, Origin};
use crate::format::{capitalised, listed, trials_text};
use crate::text::caption::setup::has_outlying_interval;
use crate::text::caption::trial_counts;
use distkv_experiment::stats::TRIALS_MIN;
use distkv_experiment::text;

/// The number of digits that identify a commit.
const COMMIT_DIGITS: usize = 10;

/// All that the table is made from.
pub struct Setup<'a> {
    pub environment: &'a Environment,
    pub scope: &'a Scope,
    pub figures: &'a [&'a Figure],
    /// The time that the experiments have taken, if it was recorded.
    pub seconds: Option<f64>,
}

impl Setup<'_> {
    /// The heading and the text of each row that the run can fill.
    pub fn rows(&self) -> Vec<(&'static str, String)> {
        let has_cluster = !self.scope.policies.is_empty();
        let mut rows = self.machine();
        rows.extend([
            ("Software", self.software()),
            ("Network", self.network()),
            ("Defaults", if has_cluster { text!("shared-defaults") } else { String::new() }),
            ("Trials", self.trials()),
            ("Statistics", self.statistics()),
        ]);
        rows.retain(|(_, text)| !text.is_empty());
        rows.into_iter().map(|(heading, text)| (heading, capitalised(&text))).collect()
    }

    fn values(&self, property: Property) -> Vec<&str> {
        let values = self.environment.properties.get(&property).into_iter().flatten();
        values.map(|(value, _)| value.as_str()).filter(|value| *value != "unknown").collect()
    }

    /// The values of `property` in place of the braces of `pattern`; None if it is unknown.
    fn phrase(&self, property: Property, pattern: &str) -> Option<String> {
        let values = self.values(property);
        if values.is_empty() { None } else { Some(pattern.replace("{}", &values.join(" or "))) }
    }

    fn machine(&self) -> Vec<(&'static str, String)> {
        let environment = self.environment;
        if environment.simulated_count == environment.trial_count {
            return vec![("Machine", "simulated in all trials".to_owned())];
        }
        let processor = self.phrase(Property::Cpu, "{}");
        let machine = [
            processor.map(|text| text.replace("(R)", "").replace("(TM)", "")),
            self.phrase(Property::Memory, "{} of memory"),
        ];
        let system = [
            self.phrase(Property::Kernel, "Linux {}"),
            self.phrase(Property::FileSystem, "data on {}"),
        ];
        let mut placements = Vec::new();
        if environment.has_measured_on_shared_machine {
            placements.push("all nodes and clients on one machine".to_owned());
        }
        let counts = environment.machine_counts.iter();
        placements.extend(counts.map(|count| format!("nodes on {count} machines")));
        vec![
            ("Machine", joined(machine, ", ")),
            ("System", joined(system, ", ")),
            ("Placement", placements.join(", or ")),
        ]
    }

    fn software(&self) -> String {
        let versions = self.environment.crate_versions.get("distkv").into_iter().flatten();
        let versions: Vec<&str> = versions.map(String::as_str).collect();
        let commits: Vec<String> = self.values(Property::Commit).into_iter().map(short).collect();
        // The commits must not stand for builds whose commit is unknown.
        let build =
            if commits.is_empty() || commits.len() < self.values(Property::SourceDigest).len() {
                self.phrase(Property::SourceDigest, "source digest {}")
            } else {
                Some(format!("commit {}", listed(&commits)))
            };
        let name = format!("DistKV {}", listed(&versions)).trim_end().to_owned();
        let mut programs = vec![joined([Some(name), build], ", ")];
        programs.extend(self.values(Property::OtherStore).into_iter().map(str::to_owned));
        programs.join("; ")
    }

    fn network(&self) -> String {
        let scope = self.scope;
        let mut conditions = Vec::new();
        if let Some(rates) = scope.rates {
            conditions.push(format!("a bandwidth of {} Mbit/s", span_text(rates)));
        }
        if let Some(times) = scope.round_trips {
            conditions.push(format!("a round-trip time of {} ms", span_text(times)));
        }
        if scope.has_sites {
            conditions.push("the round-trip times between regions".to_owned());
        }
        if let Some(losses) = scope.losses {
            conditions.push(format!("{} % packet loss", span_text(losses)));
        }
        if !conditions.is_empty() {
            format!("emulated where a figure says so, with {}", listed(&conditions))
        } else if scope.has_loopback {
            "loopback, without a bandwidth limit".to_owned()
        } else {
            String::new()
        }
    }

    fn origin(&self) -> Origin {
        let origins = self.figures.iter().map(|figure| figure.origin());
        origins.reduce(Origin::merged).unwrap_or_default()
    }

    fn trials(&self) -> String {
        let mut total = trials_text(self.scope.trial_count);
        if let Some(seconds) = self.seconds {
            total = format!("{total} in {}", duration_text(seconds));
        }
        let days = self.values(Property::Day);
        let period = match days.as_slice() {
            [] => None,
            [day] => Some(format!("on {day}")),
            [first, .., last] => Some(format!("from {first} to {last}")),
        };
        let per_point = format!("{} per point", trial_counts(&self.origin()));
        joined([Some(joined([Some(total), period], " ")), Some(per_point)], "; ")
    }

    fn statistics(&self) -> String {
        let trials_max = self.origin().trials_max;
        if trials_max <= 1 {
            return "each point is from a single trial, and has no confidence interval".to_owned();
        }
        let mut sentences = vec!["Points and bars are geometric means over their trials"];
        if trials_max >= TRIALS_MIN {
            sentences
                .push("The 95 % confidence intervals are Student's t intervals of the logarithms");
        }
        if self.figures.iter().any(|figure| figure.has_baseline()) {
            sentences.push("Ratios to a baseline come from paired trials");
        }
        let arrowheads = text!("shared-arrowheads");
        if self.figures.iter().flat_map(|figure| &figure.panels).any(has_outlying_interval) {
            sentences.push(&arrowheads);
        }
        sentences.join(". ")
    }
}

/// A time in the unit that suits it: `1.5 s`, `40 s` or `12 minutes`.
pub fn duration_text(seconds: f64) -> String {
    match seconds {
        ..9.95 => format!("{} s", (seconds * 10.0).round().max(1.0) / 10.0),
        ..120.0 => format!("{seconds:.0} s"),
        _ => format!("{:.0} minutes", seconds / 60.0),
    }
}

/// A commit with fewer digits, and with any remark that follows it.
fn short(commit: &str) -> String {
    let (hash, remark) = commit.split_at(commit.find(' ').unwrap_or(commit.len()));
    hash.chars().take(COMMIT_DIGITS).chain(remark.chars()).collect()
}

fn span_text(span: Span) -> String {
    let [least, greatest] = [span.least, span.greatest].map(|value| value.to_string());
    if least == greatest { least } else { format!("{least} to {greatest}") }
}

fn joined<const N: usize>(parts: [Option<String>; N], separator: &str) -> String {
    parts.into_iter().flatten().collect::<Vec<_>>().join(separator)
}
