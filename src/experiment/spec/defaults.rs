//! What an experiment file may leave out: its title, profiles, figures, and most of a claim.

use super::assignment::convert_units;
use super::break_even;
use super::figure::FigureSpec;
use super::layout::{Layout, varied};
use super::{Experiment, PROFILES, SpecError, Values, parameter_names, unknown_key};
use crate::model::metric::{Metric, Statistic};
use crate::model::parameters::{Parameter, Parameters};
use crate::model::trial::Trial;
use crate::model::{quantity, terms};
use crate::text;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// What a default figure shows.
#[derive(Clone, Copy)]
struct Template<'a> {
    /// The end of the figure's id.
    name: &'a str,
    /// The entry of its title; empty if the name of the metric is the title.
    title: &'a str,
    metric: &'a str,
}

const fn template<'a>(name: &'a str, title: &'a str, metric: &'a str) -> Template<'a> {
    Template { name, title, metric }
}

/// The figures of a file without any, as far as its trials record them.
const FIGURES: [Template<'static>; 27] = [
    template("capacity", "title-capacity", quantity::CAPACITY_OPS_PER_S),
    template("throughput", "title-throughput", "throughput"),
    template(GAIN, "title-gain", "throughput"),
    template(TIMELINE, "title-timeline", "throughput"),
    template("p50", "title-p50", "all_p50"),
    template("p99", "title-p99", "all_p99"),
    template("get-p50", "title-get-p50", "get_p50"),
    template("get-p99", "title-get-p99", "get_p99"),
    template("put-p50", "title-put-p50", "put_p50"),
    template("put-p99", "title-put-p99", "put_p99"),
    template("scan-p50", "title-scan-p50", "scan_p50"),
    template("scan-p99", "title-scan-p99", "scan_p99"),
    template("rmw-p50", "title-rmw-p50", "rmw_p50"),
    template("rmw-p99", "title-rmw-p99", "rmw_p99"),
    template("latency-distribution", "title-latency-distribution", "all_latency"),
    template("storage", "title-storage", "records_after_load"),
    template(SENT, "title-sent", "wire_leader"),
    template("disk", "title-disk", "allocated_after_run"),
    template("cpu", "title-cpu", "cpu_per_operation"),
    template("written", "title-written", "bytes_written_per_op"),
    template("traffic", "title-traffic", "wire_per_user_byte"),
    template("encode", "title-encode", "encode_speed"),
    template("decode", "title-decode", "decode_speed"),
    template("library-encode", "title-library-encode", quantity::LIBRARY_ENCODE_SPEED),
    template("library-decode", "title-library-decode", quantity::LIBRARY_DECODE_SPEED),
    template("failover", "title-failover", quantity::FIRST_COMMIT_MS),
    template("repair", "title-repair", quantity::REPAIR_SECONDS),
];
/// The parameters that files usually vary. Others, such as `records`, often follow from them.
const USUAL_AXES: [&str; 10] = [
    "backend",
    "code",
    "delay_ms",
    "failed_nodes",
    "label",
    "loss_percent",
    "offered_ops_per_s",
    "rate_mbit",
    "value_bytes",
    "workload",
];
const GAIN: &str = "gain";
const SENT: &str = "sent";
const TIMELINE: &str = "timeline";

/// Where the points come from that decide an experiment's default figures.
#[derive(Clone, Copy, Debug)]
pub(super) enum PointSource<'a> {
    /// The expansion of its file, before a run.
    File,
    /// Its own among these trials of a run. No file is expanded, and no workload is read.
    Measured(&'a [&'a Trial]),
}

impl Experiment {
    /// Gives the experiment all that its file leaves out.
    pub(super) fn fill_in(&mut self, source: PointSource<'_>) -> Result<(), SpecError> {
        if self.title.is_empty() {
            self.title = self.name().to_owned();
        }
        for name in PROFILES {
            self.profile.entry(name.to_owned()).or_default();
        }
        if self.has_figures && self.claims.is_empty() {
            return Ok(());
        }
        let profiled = PROFILES.iter().map(|name| self.clone().under_profile(name));
        let profiled: Vec<Self> = profiled.collect::<Result<_, _>>()?;
        let planned = match source {
            PointSource::File => readable_points(&profiled)?,
            PointSource::Measured(_) => Vec::new(),
        };
        if !self.has_figures {
            let keys = profiled.iter().flat_map(Self::written_keys).collect();
            match source {
                PointSource::File => self.add_default_figures(&keys, &planned),
                PointSource::Measured(trials) => {
                    let measured = self.measured_points(trials.iter().copied());
                    self.add_default_figures(&keys, &measured);
                }
            }
        }
        for (mut claim, number) in std::mem::take(&mut self.claims).into_iter().zip(1..) {
            self.complete_claim(&mut claim, number, &planned)?;
            self.claims.push(claim);
        }
        Ok(())
    }

    /// Returns an experiment with the default figures, for stored `trials` that no file defines.
    pub fn from_trials<'a>(id: &str, trials: impl Iterator<Item = &'a Trial>) -> Self {
        let (file, id, title) = (format!("{id}.toml"), id.to_owned(), id.to_owned());
        let mut experiment = Self { file, id, title, is_undefined: true, ..Self::default() };
        let points = experiment.measured_points(trials);
        experiment.add_default_figures(&USUAL_AXES.map(str::to_owned).into(), &points);
        experiment
    }

    /// The distinct points of its own among `trials`.
    fn measured_points<'a>(&self, trials: impl Iterator<Item = &'a Trial>) -> Vec<Parameters> {
        let own = trials.filter(|trial| trial.experiment == self.id);
        let distinct: BTreeMap<String, &Parameters> =
            own.map(|trial| (trial.point_key(), &trial.config)).collect();
        distinct.into_values().map(|point| Parameters { seed: 0, ..point.clone() }).collect()
    }

    /// Adds the figures and the table of a sweep, if there are `points`.
    fn add_default_figures(&mut self, written_keys: &BTreeSet<String>, points: &[Parameters]) {
        self.disks.get_or_insert_default();
        if points.is_empty() {
            return;
        }
        let copies = points.iter().filter(|point| point.policy == "replicate").count();
        if (1..points.len()).contains(&copies) {
            self.baseline.get_or_insert("replicate".to_owned());
        }
        let layout = Layout::of(written_keys, points, self.baseline.as_deref(), None);
        self.figures = self.default_figures(&layout, points, &FIGURES);
        if self.baseline.is_some()
            && let Some(figure) =
                break_even::default_figure(&self.figure_id("break-even"), &layout, points)
        {
            self.figures.push(figure);
        }
    }

    /// The figures of `--x` and `--metric` for its own among `trials`; none if it has no trial.
    pub fn asked_figures<'a>(
        &self,
        trials: impl Iterator<Item = &'a Trial>,
        x: Option<&str>,
        metrics: &[Metric],
    ) -> Result<Vec<FigureSpec>, String> {
        let points = self.measured_points(trials);
        if points.is_empty() {
            return Ok(Vec::new());
        }
        let x = x.map(|name| varied(name, &points)).transpose()?;
        if let Some(metric) =
            metrics.iter().find(|metric| !points.iter().any(|point| point.records(metric)))
        {
            return Err(format!(
                "--metric {metric}: these trials do not record this metric; try throughput or \
                 all_p99"
            ));
        }
        let layout =
            Layout::of(&self.written_keys(), &points, self.baseline.as_deref(), x.as_deref());
        let mut figures = Vec::new();
        if metrics.is_empty() {
            figures = self.default_figures(&layout, &points, &FIGURES);
        }
        for metric in metrics {
            let name = metric.to_string();
            let title = if *metric == Metric::Throughput { "title-throughput" } else { "" };
            figures.extend(self.default_figures(
                &layout,
                &points,
                &[template(&name, title, &name)],
            ));
        }
        for figure in &mut figures {
            figure.id += &format!("-by-{}", layout.x.replace('_', "-"));
        }
        Ok(figures)
    }

    /// The figures of those `templates` that suit the `points`.
    fn default_figures(
        &self,
        layout: &Layout,
        points: &[Parameters],
        templates: &[Template<'_>],
    ) -> Vec<FigureSpec> {
        // What the leader sends is the difference between policies that code.
        let puts = Metric::percentile(quantity::PUT, 50.0);
        let coding_policies: BTreeSet<&String> = points
            .iter()
            .filter(|point| {
                point.measures_distkv() && point.policy != "replicate" && point.records(&puts)
            })
            .map(|point| &point.policy)
            .collect();
        // What a program of the user reports is known only afterwards.
        let has_program = points.iter().any(|point| point.measures_command());
        let mut figures = Vec::new();
        for template in templates {
            let is_wanted = match template.name {
                "disk" | "cpu" | "written" | "traffic" => has_program,
                GAIN => self.baseline.is_some(),
                TIMELINE => {
                    !self.is_undefined && points.iter().any(|point| !point.faults.is_empty())
                }
                SENT => coding_policies.len() > 1,
                "get-p50" | "get-p99" | "put-p50" | "put-p99" => {
                    has_program || points.iter().any(|point| point.put_share().fract() > 0.0)
                }
                _ => true,
            };
            if is_wanted {
                figures.push(self.default_figure(*template, layout, points));
            }
        }
        figures.retain(|figure| points.iter().any(|point| point.records(&figure.y)));
        figures
    }

    /// The id of the default figure with this `name`.
    fn figure_id(&self, name: &str) -> String {
        let stem = self.id.to_lowercase().replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        format!("{stem}-{name}").replace(['_', '.'], "-")
    }

    fn default_figure(
        &self,
        template: Template<'_>,
        layout: &Layout,
        points: &[Parameters],
    ) -> FigureSpec {
        let Template { name, mut title, mut metric } = template;
        if name == GAIN && self.baseline.as_deref() == Some("replicate") {
            title = "title-gain-over-replication";
        }
        if name == "storage" && points.iter().all(|point| point.stored_bytes > 0) {
            title = "title-steady-storage";
            metric = "allocated_after_run";
        }
        let id = self.figure_id(name);
        let metric: Metric = metric.parse().expect("a template names a metric");
        let title = match title {
            "" => terms::capitalised(&metric.what()),
            entry => text!(entry, operation = only_operation(points)),
        };
        let is_distribution = matches!(metric.latency(), Some((_, Statistic::Whole)));
        let block = if name == TIMELINE {
            let (series, facet) = layout.without_x(points);
            json!({
                "id": id, "title": title, "kind": "timeline", "y": metric, "series": series,
                "facet": facet, "width": "text",
            })
        } else if is_distribution {
            let (series, facet) = layout.without_x(points);
            let width = if facet.is_some() { "text" } else { "column" };
            json!({
                "id": id, "title": title, "kind": "cdf", "y": metric, "series": series,
                "facet": facet, "width": width, "y_label": text!("axis-fraction-of-operations"),
            })
        } else {
            let Layout { x, is_continuous, series, facet } = layout;
            let kind = if *is_continuous { "lines" } else { "bars" };
            let width = if facet.is_some() { "text" } else { "column" };
            let x_label = match x.as_str() {
                "k" => Some(text!("axis-data-shards")),
                "m" => Some(text!("axis-parity-shards")),
                _ => None,
            };
            let axis = x_label.clone().unwrap_or_else(|| axis_name(x));
            let title = text!("title-by-axis", title = title, axis = axis);
            let y_label = match name {
                GAIN => Some(text!("axis-relative-throughput")),
                "storage" | SENT => Some(text!("axis-bytes-per-user-byte")),
                _ => None,
            };
            json!({
                "id": id, "title": title, "kind": kind, "x": x, "y": metric, "x_label": x_label,
                "series": series, "facet": facet, "ratio": name == GAIN, "width": width,
                "y_label": y_label,
            })
        };
        serde_json::from_value(block).expect("the block has all that it needs")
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
        let defaults = [
            ("id", id.as_str()),
            ("claim", words),
            ("source", self.name()),
            ("experiment", &self.id),
            ("metric", "throughput"),
            ("direction", "at_least"),
        ];
        for (key, value) in defaults {
            claim.entry(key).or_insert(value.into());
        }
        let shared_values = convert_side(claim, "at").unwrap_or_default();
        let known = parameter_names();
        for name in ["above", "below"] {
            let Some(side) = convert_side(claim, name) else { continue };
            let side: Values = shared_values.clone().into_iter().chain(side).collect();
            if let Some(key) = side.keys().find(|key| !known.contains(*key)) {
                return Err(unknown_key(&self.file, key, &known));
            }
            if !points.is_empty() && !points.iter().any(|point| point.has(&side)) {
                let reason =
                    format!("prediction {number}: no trial has {}", toml::Value::from(side));
                return Err(SpecError::Value { file: self.file.clone(), reason });
            }
        }
        Ok(())
    }
}

/// The points of one experiment under its profiles. A combination that is no point is left out, and
/// is reported when it is to run.
fn readable_points(profiled: &[Experiment]) -> Result<Vec<Parameters>, SpecError> {
    let mut points = Vec::new();
    for (index, experiment) in profiled.iter().enumerate() {
        let is_repeated = profiled[..index].iter().any(|earlier| {
            (&earlier.fixed, &earlier.axes, &earlier.cases)
                == (&experiment.fixed, &experiment.axes, &experiment.cases)
        });
        if !is_repeated {
            points.extend(experiment.readable_combinations()?.into_iter().map(|one| one.point));
        }
    }
    Ok(points)
}

/// What the parameter `x` is called in a title.
fn axis_name(x: &str) -> String {
    Parameter::named(if ["code", "store"].contains(&x) { "policy" } else { x }).name_text()
}

/// The operation of all `points` if they have only one, and otherwise `all`.
fn only_operation(points: &[Parameters]) -> &'static str {
    let all_have = |read_share: f64| {
        let has = |point: &Parameters| point.read_share.total_cmp(&read_share).is_eq();
        points.iter().all(|point| point.workload.is_empty() && has(point))
    };
    if all_have(0.0) {
        quantity::PUT
    } else if all_have(1.0) {
        quantity::GET
    } else {
        quantity::ALL_KINDS
    }
}

/// Converts the units in the table `name` of a claim, and returns a copy of that table.
fn convert_side(claim: &mut toml::Table, name: &str) -> Option<toml::Table> {
    let side = claim.get_mut(name)?.as_table_mut()?;
    for (key, value) in side.iter_mut() {
        convert_units(key, value);
    }
    Some(side.clone())
}
