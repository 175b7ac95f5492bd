//! A study: the sections of an evaluation chapter, its default point, and the roles of its systems.
//!
//! It comes from `study.toml` in a directory of experiments, and from the options of a run. A run
//! records the result as `study.json` beside its copies of the experiments.

use super::assignment::{Assignment, REPEATS};
use super::folder::{folder_of, unreadable};
use super::{Experiment, SpecError, Values, kept};
use crate::model::parameters::Parameters;
use distkv_core::config::{NamedPolicy, Policy};
use distkv_store::system::text;
use serde::{Deserialize, Serialize};
use std::path::Path;
use toml::Value;

/// The name of a study's file in its directory.
pub const FILE: &str = "study.toml";
/// The name of the record that a run keeps of its study.
pub(super) const RECORD: &str = "study.json";

/// The options of a run that change its study. Each names a key of the setting, except the last.
pub const OPTIONS: [&str; 10] = [
    "--policy",
    "--code",
    "--nodes",
    "--value",
    "--rate",
    "--links",
    "--loss",
    "--delay",
    "--backend",
    BASELINE_OPTION,
];
const BASELINE_OPTION: &str = "--baseline";

/// What an evaluation chapter measures.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Study {
    /// The names of built-in sections and the files of the user's, in order. Without a list, the
    /// sections are the files whose id begins with `chapter-`.
    pub(super) sections: Option<Vec<String>>,
    /// The policies that the system is compared with. Ratios refer to the first.
    pub(super) baselines: Vec<String>,
    /// The parameters of the default point. Its policy is the system under evaluation.
    pub(super) setting: Values,
}

/// The contents of `study.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    sections: Option<Vec<String>>,
    baselines: Option<Vec<String>>,
    #[serde(default)]
    setting: Values,
}

impl Default for Study {
    fn default() -> Self {
        let setting = [
            ("policy", Value::from("craft")),
            ("code", "3+2".into()),
            ("nodes", 5.into()),
            ("rate_mbit", 50.into()),
            ("value_bytes", 16384.into()),
        ];
        Self {
            sections: None,
            baselines: vec!["replicate".to_owned(), "chain".to_owned()],
            setting: setting.into_iter().map(|(key, value)| (key.to_owned(), value)).collect(),
        }
    }
}

impl Study {
    /// Reads the study of the experiments at `path`, which is the default one if they have none.
    ///
    /// # Errors
    /// Fails if its file cannot be read, or if no cluster can have its setting.
    pub fn at(path: &Path) -> Result<Self, SpecError> {
        let folder = folder_of(path);
        let file = folder.join(FILE);
        if !is_study_file(&file) {
            return Ok(Self::recorded_in(folder)?.unwrap_or_default());
        }
        let source = text::read(&file).map_err(|error| unreadable(&file, &error))?;
        let File { sections, baselines, setting } =
            toml::from_str(&source).map_err(|error| unreadable(&file, &error))?;
        let changes = setting.iter().map(|(key, value)| {
            (key.as_str(), value.as_str().map_or_else(|| value.to_string(), str::to_owned))
        });
        let study = Self { sections, ..Self::default() }.changed(changes, baselines);
        study.map_err(|reason| unreadable(&file, &reason))
    }

    /// Returns the study with these [`OPTIONS`] and their values.
    ///
    /// # Errors
    /// Fails if a value is invalid, or if no cluster can have the resulting setting.
    pub fn with_options(self, options: &[(String, String)]) -> Result<Self, SpecError> {
        let (baselines, others): (Vec<_>, Vec<_>) =
            options.iter().partition(|(name, _)| name == BASELINE_OPTION);
        let baselines = baselines.last().map(|(_, list)| {
            list.split(',').map(|policy| policy.trim().to_owned()).collect::<Vec<_>>()
        });
        let changes =
            others.iter().map(|(name, text)| (name.trim_start_matches('-'), text.clone()));
        let study = self.changed(changes, baselines);
        study.map_err(|reason| SpecError::Value { file: "the setting".to_owned(), reason })
    }

    /// Returns the text of a `study.toml` that lists all built-in sections.
    ///
    /// # Errors
    /// Fails if a built-in experiment is invalid.
    pub fn template() -> Result<String, SpecError> {
        let built_in = Experiment::built_in()?;
        let sections = built_in.iter().filter(|experiment| experiment.is_section);
        let lines: Vec<String> = sections
            .map(|section| {
                let name = format!("\"{}\",", section.short_id());
                format!("  {name:16}# {}", section.question.as_ref().unwrap_or(&section.title))
            })
            .collect();
        Ok(include_str!("study_template.toml").replace("  # SECTIONS", &lines.join("\n")))
    }

    /// The policy under evaluation.
    pub(super) fn system(&self) -> &str {
        self.setting.get("policy").and_then(Value::as_str).unwrap_or_default()
    }

    /// The record in `folder`, if that holds a run's copies and has one.
    pub(super) fn recorded_in(folder: &Path) -> Result<Option<Self>, SpecError> {
        let file = folder.join(RECORD);
        if !file.is_file() || !kept::has_copies(folder) {
            return Ok(None);
        }
        let source = text::read(&file).map_err(|error| unreadable(&file, &error))?;
        serde_json::from_str(&source).map_err(|error| unreadable(&file, &error))
    }

    /// True if both measure the same points in a section that they share.
    pub(crate) fn has_setting_of(&self, other: &Self) -> bool {
        (&self.setting, &self.baselines) == (&other.setting, &other.baselines)
    }

    /// True if it lists its sections.
    pub(crate) const fn has_sections(&self) -> bool {
        self.sections.is_some()
    }

    /// True if it lists the section `name`, which may be a file without its directory.
    pub(super) fn lists(&self, name: &str) -> bool {
        self.sections.iter().flatten().any(|listed| Path::new(listed).ends_with(name))
    }

    /// The default point of the system under evaluation.
    pub(super) fn point(&self) -> Result<Parameters, String> {
        let point = Experiment::default().point(self.setting.clone());
        point.map_err(|error| error.to_string())
    }

    /// Without `baselines`, a system that another one replaces becomes a baseline.
    fn changed<'a>(
        mut self,
        changes: impl Iterator<Item = (&'a str, String)>,
        baselines: Option<Vec<String>>,
    ) -> Result<Self, String> {
        let changes = changes.map(|(key, text)| parameter(key, &text));
        let changes: Values = changes.collect::<Result<_, _>>()?;
        match baselines {
            Some(baselines) => self.baselines = baselines,
            None => self.baselines.push(self.system().to_owned()),
        }
        if CLUSTER.iter().any(|key| changes.contains_key(*key)) {
            self.setting.retain(|key, _| !CLUSTER.contains(&key.as_str()));
        }
        self.setting.extend(changes);
        super::points::complete_cluster(&mut self.setting);
        let mut systems = vec![self.system().to_owned()];
        for baseline in self.baselines {
            if !systems.contains(&baseline) {
                systems.push(baseline);
            }
        }
        self.baselines = systems.split_off(1);
        self.check()?;
        Ok(self)
    }

    fn check(&self) -> Result<(), String> {
        if self.baselines.is_empty() {
            return Err(format!("{} needs a baseline other than itself", self.system()));
        }
        let point = self.point()?;
        for policy in std::iter::once(&point.policy).chain(&self.baselines) {
            let mut point = Parameters { policy: policy.clone(), ..point.clone() };
            point.normalise();
            point.problem().map_or(Ok(()), Err)?;
        }
        if replicates(self.system()) {
            return Err(format!(
                "{} uses no erasure code, and the sections vary the code of the system under \
                 evaluation: name it as a baseline, or compare it in a sweep",
                self.system()
            ));
        }
        if point.parsed_code().is_ok_and(|code| code.k() == 1) {
            return Err(format!("the code {} is replication: give it two data shards", point.code));
        }
        Ok(())
    }
}

/// True if `file` is a study. An experiment of the same name has an id.
pub(super) fn is_study_file(file: &Path) -> bool {
    let has_id =
        |source: String| source.parse::<toml::Table>().is_ok_and(|table| table.contains_key("id"));
    file.ends_with(FILE) && file.is_file() && !text::read(file).is_ok_and(has_id)
}

/// True if every node stores whole values under `policy`, whatever the code is.
pub(super) fn replicates(policy: &str) -> bool {
    policy.parse().map(NamedPolicy::family) == Ok(Policy::Replicate)
}

/// The parameter that `name` stands for, which may be the name of a sweep's option.
pub(super) fn parameter_name(name: &str) -> &str {
    match name {
        "value" => "value_bytes",
        "rate" => "rate_mbit",
        "loss" => "loss_percent",
        "delay" => "delay_ms",
        _ => name,
    }
}

/// Parses one parameter of a setting.
fn parameter(name: &str, text: &str) -> Result<(String, Value), String> {
    let parsed = Assignment::parse(&format!("{}={text}", parameter_name(name)));
    let Assignment { key, mut values, .. } = parsed.map_err(|error| match error {
        SpecError::UnknownKey { key, known, .. } => format!("unknown key '{key}'; known: {known}"),
        SpecError::Syntax { .. } | SpecError::Value { .. } | SpecError::Profile { .. } => {
            error.to_string()
        }
    })?;
    if CHOSEN_BY_SECTIONS.contains(&key.as_str()) {
        return Err(format!("each section chooses its own {key}; --set {key}=... overrides it"));
    }
    if values.len() > 1 {
        return Err(format!("{name} takes one value, since it is that of the default point"));
    }
    Ok((key, values.remove(0)))
}

/// The keys that follow from each other, so that a table has either both or none from the setting.
pub(super) const CLUSTER: [&str; 2] = ["code", "nodes"];

/// The keys on which the questions and the titles of the sections depend.
const CHOSEN_BY_SECTIONS: [&str; 17] = [
    REPEATS,
    "clients",
    "duration_ms",
    "failed_nodes",
    "faults",
    "kind",
    "label",
    "offered_ops_per_s",
    "peak",
    "read_from",
    "read_share",
    "records",
    "sites",
    "store",
    "warmup_ms",
    "workload",
    "write_to",
];
