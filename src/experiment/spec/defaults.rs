//! What an experiment file may leave out: its title, profiles, figures, and most of a claim.

use super::assignment::convert_units;
use super::catalogue::Entry;
use super::figure::FigureSpec;
use super::layout::{Layout, varied};
use super::{Experiment, PROFILES, SpecError, Values, parameter_names, unknown_key};
use crate::model::metric::{Metric, Statistic};
use crate::model::parameters::Parameters;
use crate::model::quantity;
use crate::model::trial::Trial;
use serde_json::json;

use std::collections::BTreeSet;

/// The figures of a file without any, as far as its trials record them: the end of the id, the title,
/// and the metric.
const FIGURES: [(&str, &str, &str); 26] = [
    ("capacity", "Highest load that is held", quantity::CAPACITY_OPS_PER_S),
    ("throughput", "Throughput", "throughput"),
    (GAIN, "Throughput over that of the baseline", "throughput"),
    ("p50", "Median latency", "all_p50"),
    ("p99", "99th percentile of the latency", "all_p99"),
    ("get-p50", "Median latency of reads", "get_p50"),
    ("get-p99", "99th percentile of the latency of reads", "get_p99"),
    ("put-p50", "Median latency of writes", "put_p50"),
    ("put-p99", "99th percentile of the latency of writes", "put_p99"),
    ("scan-p50", "Median latency of scans", "scan_p50"),
    ("scan-p99", "99th percentile of the latency of scans", "scan_p99"),
    ("rmw-p50", "Median latency of read-modify-writes", "rmw_p50"),
    ("rmw-p99", "99th percentile of the latency of read-modify-writes", "rmw_p99"),
    ("latency-distribution", "Distribution of the latency", "all_latency"),
    ("storage", "Bytes on disk after the load", "records_after_load"),
    (SENT, "Bytes that the leader sends", "wire_leader"),
    ("disk", "Disk space at the end", "allocated_after_run"),
    ("cpu", "CPU time of an operation", "cpu_per_operation"),
    ("written", "Bytes written to disk for an operation", "bytes_written_per_op"),
    ("traffic", "Bytes that all nodes send", "wire_per_user_byte"),
    ("encode", "Speed of encoding with digests", "encode_speed"),
    ("decode", "Speed of decoding into a value", "decode_speed"),
    ("library-encode", "Speed of the library's encoding", quantity::LIBRARY_ENCODE_SPEED),
    ("library-decode", "Speed of the library's decoding", quantity::LIBRARY_DECODE_SPEED),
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
            self.figures = self.usual_figures(
                &Layout::of(&tables, &points, self.baseline.as_deref(), None),
                &points,
                &FIGURES,
            );
            entry.disks.get_or_insert_default();
        }
        entry
            .claims
            .iter_mut()
            .zip(1..)
            .try_for_each(|(claim, number)| self.complete_claim(claim, number, &points))
    }

    /// The figures of `--x` and `--metric` for its own among `trials`; none if it has no trial.
    #[doc(hidden)]
    pub fn asked_figures<'a>(
        &self,
        trials: impl Iterator<Item = &'a Trial>,
        x: Option<&str>,
        metrics: &[Metric],
    ) -> Result<Vec<FigureSpec>, String> {
        let own = trials.filter(|trial| trial.experiment == self.id);
        let points = Vec::from_iter(own.map(|trial| Parameters { seed: 0, ..trial.parameters() }));
        if points.is_empty() {
            return Ok(Vec::new());
        }
        let x = x.map(|name| varied(name, &points)).transpose()?;
        if let Some(metric) =
            metrics.iter().find(|metric| !points.iter().any(|point| point.records(metric)))
        {
            return Err(format!(
                "--metric {metric}: these trials have no such number; try throughput or all_p99"
            ));
        }
        let layout = Layout::of(
            &self.combinations().unwrap_or_default(),
            &points,
            self.baseline.as_deref(),
            x.as_deref(),
        );
        let texts =
            Vec::from_iter(metrics.iter().map(|metric| (metric.to_string(), metric.what())));
        let asked = Vec::from_iter(texts.iter().map(|(name, words)| (&**name, &**words, &**name)));
        let mut figures =
            self.usual_figures(&layout, &points, if asked.is_empty() { &FIGURES } else { &asked });
        for figure in &mut figures {
            figure.id += &format!("-by-{}", layout.x.replace('_', "-"));
            figure.title.get_mut(..1).into_iter().for_each(str::make_ascii_uppercase);
        }
        Ok(figures)
    }

    fn usual_figures(
        &self,
        layout: &Layout,
        points: &[Parameters],
        wanted: &[(&str, &str, &str)],
    ) -> Vec<FigureSpec> {
        let Layout { x, is_continuous, series, facet } = layout;
        let x_label = match x.as_str() {
            "k" => Some("data shards k"),
            "m" => Some("parity shards m"),
            _ => None,
        };
        let stem = self.id.to_lowercase().replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        let kind = if *is_continuous { "lines" } else { "bars" };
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
            let id = format!("{stem}-{name}").replace(['_', '.'], "-");
            let metric = y.parse::<Metric>().ok();
            let block = if metric
                .as_ref()
                .and_then(Metric::latency)
                .is_some_and(|one| one.1 == Statistic::Whole)
            {
                let (series, facet) = layout.without_x(points);
                let width = if facet.is_some() { "text" } else { "column" };
                json!({
                    "id": id, "title": title, "kind": "cdf", "y": y, "series": series,
                    "facet": facet, "width": width, "y_label": "share of operations",
                })
            } else {
                json!({
                    "id": id, "title": title, "kind": kind, "x": x, "y": y, "x_label": x_label,
                    "series": series, "facet": facet, "ratio": name == GAIN, "width": width,
                    "y_label": y_label,
                })
            };
            serde_json::from_value::<FigureSpec>(block).expect("the block has all that it needs")
        };
        // What the leader sends is the difference between policies that code.
        let puts = Metric::percentile(quantity::PUT, 50.0);
        let coding = points.iter().filter(|point| {
            point.measures_distkv() && point.policy != "replicate" && point.records(&puts)
        });
        let policies = BTreeSet::from_iter(coding.map(|point| &point.policy));
        // What a program of the user reports is known only afterwards.
        let has_program = points.iter().any(|point| point.measures_command());
        let is_wanted = |name| match name {
            "disk" | "cpu" | "written" | "traffic" => has_program,
            GAIN => self.baseline.is_some(),
            SENT => policies.len() > 1,
            "get-p50" | "get-p99" | "put-p50" | "put-p99" => {
                has_program || points.iter().any(|point| point.put_share().fract() > 0.0)
            }
            _ => true,
        };
        let all = wanted.iter().copied().filter(|one| is_wanted(one.0)).map(figure);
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
