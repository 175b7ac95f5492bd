//! What an experiment file may leave out: its title, profiles, figures, and most of a claim.

use super::assignment::convert_units;
use super::catalogue::Entry;
use super::figure::FigureSpec;
use super::{Experiment, PROFILES, SpecError, Values, parameter_names, unknown_key};
use crate::model::metric::Metric;
use crate::model::parameters::{Parameter, Parameters};
use crate::model::quantity;
use serde_json::json;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The figures of a file without any, as far as its trials record them: the end of the id, the title,
/// and the metric.
const FIGURES: [(&str, &str, &str); 11] = [
    ("capacity", "Highest load that is held", quantity::CAPACITY_OPS_PER_S),
    ("throughput", "Throughput", "throughput"),
    (GAIN, "Throughput over that of the baseline", "throughput"),
    ("p50", "Median latency", "all_p50"),
    ("p99", "99th percentile of the latency", "all_p99"),
    ("storage", "Bytes on disk after the load", "records_after_load"),
    (SENT, "Bytes that the leader sends", "wire_leader"),
    ("encode", "Speed of encoding", "encode_speed"),
    ("decode", "Speed of decoding", "decode_speed"),
    ("failover", "Time to the first commit", quantity::FIRST_COMMIT_MS),
    ("repair", "Time of a repair", quantity::REPAIR_SECONDS),
];
const GAIN: &str = "gain";
const SENT: &str = "sent";

impl Experiment {
    /// Gives the experiment and its `entry` all that their file leaves out.
    pub(super) fn fill_in(&mut self, entry: &mut Entry) -> Result<(), SpecError> {
        if self.title.is_empty() {
            self.title = self.name().to_owned();
        }
        for name in PROFILES {
            self.profile.entry(name.to_owned()).or_default();
        }
        if entry.has_figures && entry.claims.is_empty() {
            return Ok(());
        }
        let mut tables = Vec::new();
        for name in PROFILES {
            tables.extend(self.clone().under_profile(name)?.combinations()?);
        }
        // A combination that is no trial is reported when it is to run.
        let points = Vec::from_iter(tables.iter().flat_map(|table| self.point(table.clone())));
        if !entry.has_figures {
            let copies = points.iter().filter(|point| point.policy == "replicate").count();
            if (1..points.len()).contains(&copies) {
                self.baseline.get_or_insert("replicate".to_owned());
            }
            self.figures = self.usual_figures(&tables, &points);
            entry.disks.get_or_insert_default();
        }
        entry
            .claims
            .iter_mut()
            .zip(1..)
            .try_for_each(|(claim, number)| self.complete_claim(claim, number, &points))
    }

    fn usual_figures(&self, tables: &[Values], points: &[Parameters]) -> Vec<FigureSpec> {
        let Layout { x, is_continuous, series, facet } =
            Layout::of(tables, points, self.baseline.as_deref());
        let stem = self.id.to_lowercase().replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        let kind = if is_continuous { "lines" } else { "bars" };
        let width = if facet.is_some() { "text" } else { "column" };
        let figure = |(name, title, y): (&str, &str, &str)| {
            let y_label = match name {
                GAIN => Some("relative throughput"),
                "storage" | SENT => Some("bytes per user byte"),
                _ => None,
            };
            let title = if name == GAIN && self.baseline.as_deref() == Some("replicate") {
                "Throughput over that of full copies"
            } else {
                title
            };
            let is_steady = name == "storage" && points.iter().all(|point| point.stored_bytes > 0);
            let (title, y) = if is_steady {
                ("Disk space in a steady state", "allocated_after_run")
            } else {
                (title, y)
            };
            let block = json!({
                "id": format!("{stem}-{name}"), "title": title, "kind": kind, "x": x, "y": y,
                "series": series, "facet": facet, "ratio": name == GAIN, "width": width,
                "y_label": y_label,
            });
            serde_json::from_value::<FigureSpec>(block).expect("the block has all that it needs")
        };
        // What the leader sends is the difference between policies that code.
        let puts = Metric::percentile(quantity::PUT, 50.0);
        let coding = points
            .iter()
            .filter(|of| of.measures_distkv() && of.policy != "replicate" && of.records(&puts));
        let policies = BTreeSet::from_iter(coding.map(|point| &point.policy));
        let is_wanted = |name| match name {
            GAIN => self.baseline.is_some(),
            SENT => policies.len() > 1,
            _ => true,
        };
        let all = FIGURES.into_iter().filter(|one| is_wanted(one.0)).map(figure);
        all.filter(|figure| points.iter().any(|point| point.records(&figure.y))).collect()
    }

    /// Gives a claim its defaults, and refuses it unless each of its sides is among the `points`.
    fn complete_claim(
        &self,
        claim: &mut toml::Table,
        number: u32,
        points: &[Parameters],
    ) -> Result<(), SpecError> {
        let id = format!("{}-{number}", self.id);
        let words = if self.claim.is_empty() { &self.title } else { &self.claim };
        let usual = [
            ("id", id.as_str()),
            ("claim", words),
            ("source", self.name()),
            ("experiment", &self.id),
            ("metric", "throughput"),
            ("direction", "at_least"),
        ];
        for (key, value) in usual {
            claim.entry(key).or_insert(value.into());
        }
        let [at, above, below] = ["at", "above", "below"].map(|name| {
            let side = claim.get_mut(name)?.as_table_mut()?;
            side.iter_mut().for_each(|(key, value)| convert_units(key, value));
            Some(side.clone())
        });
        let known = parameter_names();
        for side in above.into_iter().chain(below) {
            let side = Values::from_iter(at.clone().into_iter().flatten().chain(side));
            if let Some(key) = side.keys().find(|key| !known.contains(*key)) {
                return Err(unknown_key(&self.file, key, &known));
            }
            if !points.is_empty() && !points.iter().any(|point| point.has(&side)) {
                let reason = format!("claim {number}: no trial has {}", toml::Value::from(side));
                return Err(SpecError::Value { file: self.file.clone(), reason });
            }
        }
        Ok(())
    }
}

/// The places of the varying parameters in a figure. The systems that are compared are the series, the
/// first of their conditions is on x, and the second gives panels. Further ones join the series.
struct Layout {
    x: String,
    is_continuous: bool,
    series: Vec<String>,
    facet: Option<String>,
}

impl Layout {
    fn of(tables: &[Values], points: &[Parameters], baseline: Option<&str>) -> Self {
        let all = Vec::from_iter(points.iter().map(Parameters::by_name));
        let count = |keys: &[&str]| {
            let rows =
                all.iter().map(|one| Vec::from_iter(keys.iter().map(|key| one[*key].to_string())));
            BTreeSet::from_iter(rows).len()
        };
        let is_written = |key: &str| tables.iter().any(|table| table.contains_key(key));
        // A rate of 0 stands for no limit, which has no place among the numbers.
        let is_continuous = |key: &str| {
            let is_zero_plain = Parameter::named(key).zero.is_none();
            all.iter().all(|one| one[key].is_number() && (is_zero_plain || one[key] != 0.0))
        };
        let is_baseline =
            |key: &str| baseline.is_some_and(|name| all.iter().any(|one| one[key] == name));
        let names = parameter_names();
        let counts = BTreeMap::from_iter(names.iter().map(|key| (key.as_str(), count(&[key]))));
        let mut varying = Vec::from_iter(counts.keys().copied().filter(|key| counts[key] > 1));
        varying.sort_by_key(|key| (!is_written(key), !is_continuous(key), Reverse(counts[key])));
        let size = if is_written("nodes") && !is_written("code") && counts["nodes"] > 1 {
            "nodes"
        } else {
            "code"
        };
        let (mut shown, mut conditions) = (vec!["policy", "code"], Vec::new());
        for key in varying {
            // What follows from the other parameters, as the nodes from the code, is not shown.
            let with_it = [&shown[..], &[key]].concat();
            if count(&with_it) > count(&shown) || is_baseline(key) && !shown.contains(&key) {
                conditions
                    .extend((!Parameters::is_compared(key) && !is_baseline(key)).then_some(key));
                shown = with_it;
            }
        }
        let is_one_system = count(&["policy", "code"]) == 1;
        let other = shown.get(2).filter(|_| is_one_system);
        let (x, facet) =
            (*conditions.first().or(other).unwrap_or(&size), conditions.get(1).copied());
        shown.retain(|key| *key != x && Some(*key) != facet && (x, *key) != ("nodes", "code"));
        Self {
            x: x.to_owned(),
            is_continuous: is_continuous(x),
            series: shown.into_iter().map(str::to_owned).collect(),
            facet: facet.map(str::to_owned),
        }
    }
}
