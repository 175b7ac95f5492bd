//! The rows of the setup table: all that the figures of the evaluation share.

use crate::analysis::environment::{Build, Environment, Property};
use crate::analysis::scope::{Scope, Span};
use crate::figures::{Figure, Origin};
use crate::format::{alternatives, amount_text, capitalised, fixed_text, listed, trials_text};
use crate::text::caption::setup::has_outlying_interval;
use crate::text::caption::{sentences, trial_counts};
use distkv_experiment::language::decimal;
use distkv_experiment::quantity::Unit;
use distkv_experiment::stats::{TRIALS_MIN, median};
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
    pub fn rows(&self) -> Vec<(String, String)> {
        let has_cluster = !self.scope.policies.is_empty();
        let defaults = has_cluster.then(|| sentences(&[text!("shared-defaults")]));
        let mut rows = self.machine();
        rows.extend([
            ("setup-software", self.software()),
            ("setup-cluster", self.cluster().into_iter().collect()),
            ("setup-network", self.network().into_iter().collect()),
            ("setup-data", self.data().into_iter().collect()),
            ("setup-consistency", self.consistency()),
            ("setup-defaults", defaults.into_iter().collect()),
            ("setup-trials", self.trials()),
            ("setup-statistics", self.statistics()),
        ]);
        rows.retain(|(_, parts)| !parts.is_empty());
        let row = |(heading, parts): (&str, Vec<String>)| {
            let parts: Vec<String> = parts.iter().map(|part| capitalised(part)).collect();
            (text!(heading), parts.join(" "))
        };
        rows.into_iter().map(row).collect()
    }

    fn values(&self, property: Property) -> Vec<&str> {
        let values = self.environment.properties.get(&property).into_iter().flatten();
        values.map(|(value, _)| value.as_str()).filter(|value| *value != "unknown").collect()
    }

    /// The entry `id` with the values of `property`; None if it is unknown.
    fn statement(&self, id: &str, property: Property) -> Option<String> {
        let values = self.values(property);
        if values.is_empty() { None } else { Some(text!(id, value = alternatives(&values))) }
    }

    fn machine(&self) -> Vec<(&'static str, Vec<String>)> {
        let environment = self.environment;
        if environment.simulated_count == environment.trial_count {
            return vec![("setup-machine", vec![text!("setup-simulated")])];
        }
        let statements = |parts: [(&str, Property); 2]| {
            parts.into_iter().filter_map(|(id, property)| self.statement(id, property)).collect()
        };
        let machine = [("setup-processor", Property::Cpu), ("setup-memory", Property::Memory)];
        let system = [("setup-kernel", Property::Kernel), ("setup-files", Property::FileSystem)];
        let mut placements = Vec::new();
        if environment.has_measured_on_shared_machine {
            placements.push(text!("setup-shared-machine"));
        }
        let counts = environment.machine_counts.iter();
        placements.extend(counts.map(|count| text!("run-machines", count = count)));
        vec![
            ("setup-machine", statements(machine)),
            ("setup-system", statements(system)),
            ("setup-placement", vec![text!("setup-placements", value = alternatives(&placements))]),
        ]
    }

    fn software(&self) -> Vec<String> {
        let versions = self.environment.crate_versions.get("distkv").into_iter().flatten();
        let versions: Vec<&String> = versions.collect();
        let builds = self.environment.cited_builds.iter().map(|build| match build {
            Build::Commit(commit) => {
                let digits: String = commit.chars().take(COMMIT_DIGITS).collect();
                text!("setup-commit", commit = digits)
            }
            Build::SourceDigest(digest) => text!("setup-source-digest", digest = digest),
        });
        let builds: Vec<String> = builds.collect();
        let is_changed = self.environment.has_uncommitted_changes;
        let id = if is_changed { "setup-changed-build" } else { "setup-build" };
        let ours = text!(id, versions = listed(&versions), builds = listed(&builds));
        let others = self.statement("setup-other-stores", Property::OtherStore);
        std::iter::once(ours).chain(others).collect()
    }

    fn cluster(&self) -> Option<String> {
        let sizes = self.scope.cluster_sizes?;
        Some(text!("setup-nodes", nodes = span_text(sizes), count = sizes.greatest))
    }

    fn network(&self) -> Option<String> {
        let scope = self.scope;
        let condition = |id, span: Option<Span>| Some(text!(id, value = span_text(span?)));
        let conditions = [
            condition("setup-bandwidth", scope.rates),
            condition("setup-round-trip", scope.round_trips),
            scope.has_sites.then(|| text!("setup-regions")),
            condition("setup-loss", scope.losses),
        ];
        let conditions: Vec<String> = conditions.into_iter().flatten().collect();
        if conditions.is_empty() {
            return scope.has_loopback.then(|| text!("setup-loopback"));
        }
        Some(text!("setup-emulated", conditions = listed(&conditions)))
    }

    fn data(&self) -> Option<String> {
        let sizes = &self.scope.data_bytes;
        let bytes = |size: f64| amount_text(size, Unit::Bytes);
        let [least, greatest] = [f64::min, f64::max].map(|end| sizes.iter().copied().reduce(end));
        let [low, high, median] = [least?, greatest?, median(sizes)?].map(bytes);
        let id = if low == high { "setup-data-size" } else { "setup-data-sizes" };
        Some(text!(id, low = low, high = high, median = median))
    }

    fn consistency(&self) -> Vec<String> {
        let writes = (!self.scope.policies.is_empty()).then(|| text!("setup-ordered-writes"));
        let reads = self.scope.read_modes.iter().map(|mode| text!(&format!("setup-reads-{mode}")));
        writes.into_iter().chain(reads).collect()
    }

    fn origin(&self) -> Origin {
        let origins = self.figures.iter().map(|figure| figure.origin());
        origins.reduce(Origin::merged).unwrap_or_default()
    }

    fn trials(&self) -> Vec<String> {
        let mut parts = vec![text!(
            if self.seconds.is_some() { "setup-timed-trials" } else { "setup-untimed-trials" },
            trials = trials_text(self.scope.trial_count),
            time = self.seconds.map(duration_text).unwrap_or_default(),
            per_point = trial_counts(&self.origin()),
        )];
        match self.values(Property::Day)[..] {
            [] => {}
            [day] => parts.push(text!("setup-day", day = day)),
            [first, .., last] => parts.push(text!("setup-days", first = first, last = last)),
        }
        parts
    }

    fn statistics(&self) -> Vec<String> {
        let trials_max = self.origin().trials_max;
        if trials_max <= 1 {
            return vec![text!("setup-single-trials")];
        }
        let mut parts = vec![text!("setup-means")];
        if trials_max >= TRIALS_MIN {
            parts.push(text!("setup-intervals"));
        }
        if self.figures.iter().any(|figure| figure.has_baseline()) {
            parts.push(text!("setup-pairs"));
        }
        if self.figures.iter().flat_map(|figure| &figure.panels).any(has_outlying_interval) {
            parts.push(sentences(&[text!("shared-arrowheads")]));
        }
        parts
    }
}

/// A time in the unit that suits it: `1.5 s`, `40 s` or `12 minutes`.
pub fn duration_text(seconds: f64) -> String {
    let number = match seconds {
        ..9.95 => decimal((seconds * 10.0).round().max(1.0) / 10.0),
        ..120.0 => fixed_text(seconds, 0),
        _ => return text!("setup-minutes", minutes = fixed_text(seconds / 60.0, 0)),
    };
    text!("amount", number = number, unit = text!("unit-seconds"))
}

fn span_text(span: Span) -> String {
    let [low, high] = [span.least, span.greatest].map(decimal);
    if low == high { low } else { text!("range", low = low, high = high) }
}
