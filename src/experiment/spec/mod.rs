//! Reads experiment files, applies a profile and `--set` to them, and expands them into trials.
//!
//! Every key is a field of [`Parameters`], or one from which such a field follows, as `data_bytes`
//! is. An unknown key is an error that names the file and the key. The trials are the cross product of
//! the axes and the cases, where a case is a table that sets several keys at once.

pub(super) mod assignment;
mod break_even;
mod catalogue;
mod costs;
mod defaults;
pub(crate) mod defined;
mod disks;
pub mod figure;
mod file;
pub mod folder;
mod ignored;
pub mod kept;
mod layout;
pub(super) mod limits;
mod load;
pub mod overrides;
pub mod panel;
mod point_error;
mod points;
pub mod quantities;
mod roles;
mod sections;
pub(crate) mod selection;
mod sites;
mod stored_keys;
pub mod study;
#[cfg(test)]
mod study_tests;
mod supplement;
pub(crate) mod sweep;
mod texts;
pub(crate) mod traces;
pub(super) mod values;
pub mod wording;

use crate::model::parameters::PARAMETERS;
use crate::model::spelling::suggestion;
use crate::model::trial::{Parameters, Trial};
pub use assignment::sets_repeats;
use assignment::{Assignment, REPEATS};
pub use disks::DiskFailures;
use distkv_core::rng::Rng;
use figure::FigureSpec;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::Path;
use supplement::Supplement;
use thiserror::Error;
use wording::{Situation, Wording};

/// The name and text of each built-in experiment file, sorted by name.
pub const BUILT_IN: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/experiments.rs"));

/// The text of the built-in file of predictions and sanity checks.
pub const BUILT_IN_CLAIMS: &str = include_str!("../experiments/claims/claims.toml");

/// The text of the built-in price list.
pub const BUILT_IN_PRICES: &str = include_str!("../experiments/claims/prices.toml");

/// The profiles that every experiment has.
pub const PROFILES: [&str; 2] = ["quick", "paper"];

/// The default repeats of a first round, which are the fewest that give an interval.
pub(crate) const fn first_round() -> u32 {
    3
}

/// The seed of all trials of one repeat, in a run with `seed`.
pub fn seed_of_repeat(seed: u64, repeat: u32) -> u64 {
    // Kept under 2^53 so that any JSON reader holds it exactly.
    Rng::new(seed.wrapping_add(u64::from(repeat))).next_u64() >> 11
}

pub(super) type Values = BTreeMap<String, toml::Value>;

/// The experiment of a file, or of its `[supplement]` block.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Experiment {
    /// The name of the file, for use in messages.
    #[serde(skip)]
    pub file: String,
    /// The id that its trials have. That of a built-in experiment is the name of its file.
    pub id: String,
    /// A short title.
    #[serde(default)]
    pub title: String,
    /// The question that the experiment answers, which is its heading in the report.
    pub question: Option<String>,
    /// The sort key by which experiments are run and shown, in ascending order. Experiments without
    /// one come last.
    pub order: Option<i64>,
    /// Whether it is a section of the evaluation chapter. Sections precede all other experiments.
    #[serde(skip)]
    pub is_section: bool,
    /// The heading that it shares with neighbouring sections.
    pub part: Option<String>,
    /// Whether its points take the parameters that they lack from the setting of the study.
    pub follows_setting: Option<bool>,
    /// These parameters; empty unless it follows the setting.
    #[serde(skip)]
    pub setting: Values,
    /// The points that `--set` has selected from. They still decide the loads of the selected ones.
    #[serde(skip)]
    pub unselected: Vec<Values>,
    /// The policy under evaluation, if it is a section.
    #[serde(skip)]
    pub system: Option<String>,
    /// The place of its answer in the summary of the chapter. The first also supplies the figure.
    pub headline: Option<u32>,
    /// Whether the file is in the subdirectory `engineering`, and therefore runs only when it is
    /// named.
    #[serde(skip)]
    pub is_aside: bool,
    /// The prediction in one sentence, committed before the run that tests it.
    #[serde(default)]
    pub claim: String,
    /// The series that serves as the baseline for ratios, if any.
    #[serde(default)]
    pub baseline: Option<String>,
    /// The number of trials of each point. It defaults to the size of the runner's first round.
    #[serde(default = "first_round")]
    pub repeats: u32,
    /// Whether the file sets `repeats` outside its profiles.
    #[serde(skip)]
    pub has_repeats: bool,
    /// Whether the trials may be interleaved. If it is false, they all run sequentially.
    pub turns: Option<bool>,
    /// The assumptions for the experiment's table of configurations, or `None` if it has no such
    /// table.
    pub disks: Option<DiskFailures>,
    /// The parameters that all trials share.
    #[serde(default)]
    pub fixed: Values,
    /// The parameters that vary, in all combinations.
    #[serde(default)]
    pub axes: BTreeMap<String, Vec<toml::Value>>,
    /// The sets of parameters that vary together.
    #[serde(default)]
    pub cases: Vec<Values>,
    /// The predictions and sanity checks in the file, with their defaults filled in.
    #[serde(default)]
    pub claims: Vec<toml::Table>,
    /// The `[supplement]` block, until it has become an experiment of its own.
    pub supplement: Option<Supplement>,
    /// The id of the experiment whose `[supplement]` block this is.
    #[serde(skip)]
    pub supplement_of: Option<String>,
    /// Whether no file defines it, so that it was derived from stored trials.
    #[serde(skip)]
    pub is_undefined: bool,
    /// The figures to draw.
    #[serde(default)]
    pub figures: Vec<FigureSpec>,
    /// Whether the file has the key `figures`. If not, it gets the default figures of a sweep.
    #[serde(skip)]
    pub has_figures: bool,
    /// Whether its figures also show the latencies that the thesis has published.
    #[serde(default, rename = "beside_thesis")]
    pub is_beside_thesis: bool,
    /// Whether its figures also show the latencies of the FlexRaft paper.
    #[serde(default, rename = "beside_flexraft")]
    pub is_beside_flexraft: bool,
    /// If given, its answer counts the ratios that are within this share of 1.
    pub tolerance: Option<f64>,
    /// Sentences with which its answer begins.
    pub introduction: Option<String>,
    /// Sentences with which its answer ends.
    pub remark: Option<String>,
    /// The sentences for its answer, of which the first that fits is taken.
    #[serde(default, rename = "answer")]
    pub answers: Vec<Wording>,
    /// Further sentences, of which all that fit follow the answer.
    #[serde(default, rename = "finding")]
    pub findings: Vec<Wording>,
    /// The sentences for its caveat, of which the first that fits is taken.
    #[serde(default, rename = "catch")]
    pub catches: Vec<Wording>,
    /// The situations for which the summary recommends a system.
    #[serde(default, rename = "situation")]
    pub situations: Vec<Situation>,
    /// The profiles by name, such as `quick` and `paper`.
    #[serde(default)]
    pub profile: BTreeMap<String, Profile>,
    /// The assignments from `--set`, if they produced trials that the file does not define.
    #[serde(skip)]
    pub overridden: Vec<String>,
}

/// The parts of an experiment that a profile replaces.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Profile {
    /// The number of trials of each point.
    pub repeats: Option<u32>,
    /// The parameters that all trials share.
    #[serde(default)]
    pub fixed: Values,
    /// The axes, each of which replaces the experiment's axis of the same name.
    #[serde(default)]
    pub axes: BTreeMap<String, Vec<toml::Value>>,
    /// The cases, which replace all of the experiment's cases if any are given.
    #[serde(default)]
    pub cases: Vec<Values>,
    /// The ids of the figures to draw, if these are not all.
    pub figures: Option<Vec<String>>,
    /// The names of the predictions to test, if these are not all.
    pub claims: Option<Vec<String>>,
}

/// The reason why an experiment cannot be run as written.
#[derive(Debug, Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum SpecError {
    #[error("{file}: {reason}")]
    Syntax { file: String, reason: String },
    #[error("{file}: unknown parameter '{key}'; known: {known}")]
    UnknownKey { file: String, key: String, known: String },
    #[error("{file}: {reason}")]
    Value { file: String, reason: String },
    #[error("{file}: no profile '{profile}': add the line [profile.{profile}] at its end")]
    Profile { file: String, profile: String },
}

impl Experiment {
    /// Returns the name of its file without the extension, or the id of a supplement.
    pub fn name(&self) -> &str {
        if self.supplement_of.is_some() { &self.id } else { self.file_stem() }
    }

    fn file_stem(&self) -> &str {
        Path::new(&self.file).file_stem().and_then(OsStr::to_str).unwrap_or_default()
    }

    /// The id at the top of its file.
    fn file_id(&self) -> &str {
        self.supplement_of.as_ref().unwrap_or(&self.id)
    }

    /// Returns true if `name` is the id of one of the experiment's figures.
    pub fn has_figure(&self, name: &str) -> bool {
        self.figures.iter().any(|figure| figure.id.eq_ignore_ascii_case(name))
    }

    /// True if it has a file that leaves its figures to the defaults, as that of a sweep does.
    pub const fn is_sweep(&self) -> bool {
        !self.has_figures && !self.is_undefined
    }

    /// True if the file fixes the number of repeats under `profile`.
    pub(crate) fn has_repeats_under(&self, profile: &str) -> bool {
        let in_profile = self.profile.get(profile).and_then(|profile| profile.repeats);
        self.has_repeats || in_profile.is_some_and(|repeats| repeats > 0)
    }

    /// Returns the names of the predictions that `profile` tests, if these are not all.
    pub fn claims_of(&self, profile: &str) -> Option<&[String]> {
        self.profile.get(profile)?.claims.as_deref()
    }

    /// Applies the profile `name`.
    pub fn under_profile(mut self, name: &str) -> Result<Self, SpecError> {
        let Some(profile) = self.profile.remove(name) else {
            return Err(SpecError::Profile { file: self.file, profile: name.to_owned() });
        };
        self.repeats = profile.repeats.unwrap_or(self.repeats);
        self.fixed.extend(profile.fixed);
        self.axes.extend(profile.axes);
        if !profile.cases.is_empty() {
            self.cases = profile.cases;
        }
        Ok(self)
    }

    /// Overrides one parameter. Values may have units.
    ///
    /// `key=value` fixes the parameter and removes its axis, while `key=one,two` makes it an axis.
    pub fn set(&mut self, assignment: &str) -> Result<(), SpecError> {
        self.assign(Assignment::parse(assignment)?);
        Ok(())
    }

    fn assign(&mut self, assignment: Assignment) {
        let Assignment { key, mut values, .. } = assignment;
        if key == REPEATS {
            let repeats = values[0].as_integer().and_then(|count| u32::try_from(count).ok());
            self.repeats = repeats.unwrap_or(self.repeats);
            return;
        }
        self.axes.remove(&key);
        for case in &mut self.cases {
            case.remove(&key);
        }
        if key == "duration_ms" {
            for table in self.cases.iter_mut().chain([&mut self.fixed]) {
                table.remove(load::OPERATIONS_MIN);
            }
        }
        if values.len() > 1 {
            self.fixed.remove(&key);
            self.axes.insert(key, values);
        } else {
            self.fixed.insert(key, values.remove(0));
        }
    }

    /// True if [`Self::overridden`] sets anything but the number of repeats.
    pub fn has_overridden_parameters(&self) -> bool {
        self.overridden.iter().any(|assignment| !sets_repeats(assignment))
    }

    /// Returns true if any trial has the value that `assignment` set.
    ///
    /// Another parameter may override the value; for example, a YCSB workload determines the value
    /// size. For lists, tables and `repeats`, the result is always true.
    pub(crate) fn has_taken(&self, assignment: &str) -> Result<bool, SpecError> {
        let Assignment { key, values, .. } = Assignment::parse(assignment)?;
        let set = serde_json::json!(values[0]);
        let is_set = |config: &Parameters| {
            let has = config.by_name().remove(&key).unwrap_or_default();
            has == set || (has.is_number() && has.as_f64() == set.as_f64())
        };
        let is_plain = !set.is_array()
            && !set.is_object()
            && parameter_names().contains(&key)
            && !load::is_automatic(&key, &values[0]);
        Ok(!is_plain || self.points()?.iter().any(is_set))
    }

    /// Overrides parameters with `key=value` assignments.
    ///
    /// Returns true if this produces trials that the file does not define, in which case the caller
    /// must adapt the figures with [`Self::follow`]. Assignments that only narrow an axis, or
    /// select among the values that the cases give a key, produce no such trials.
    pub(crate) fn set_all(&mut self, assignments: &[String]) -> Result<bool, SpecError> {
        if assignments.iter().all(|text| sets_repeats(text)) {
            assignments.iter().try_for_each(|text| self.set(text))?;
            return Ok(false);
        }
        let point_keys = |experiment: &Self| -> Result<BTreeSet<String>, SpecError> {
            let points = experiment.points()?;
            Ok(points.iter().map(Parameters::point_key).collect())
        };
        let before = point_keys(self)?;
        let mut narrowed = Self { unselected: self.completed_tables()?, ..self.clone() };
        for text in assignments {
            let assignment = Assignment::parse(text)?;
            narrowed.select_cases(&assignment);
            narrowed.assign(assignment);
            self.set(text)?;
        }
        if point_keys(&narrowed).is_ok_and(|keys| keys.is_subset(&before)) {
            *self = narrowed;
            return Ok(false);
        }
        Ok(!point_keys(self)?.is_subset(&before))
    }

    /// Keeps the cases with the assigned value, if every case sets its key and some have that value.
    fn select_cases(&mut self, Assignment { key, values, .. }: &Assignment) {
        let [value] = values.as_slice() else { return };
        let has_value = |case: &Values| case.get(key) == Some(value);
        if self.cases.iter().all(|case| case.contains_key(key)) && self.cases.iter().any(has_value)
        {
            self.cases.retain(has_value);
        }
    }

    /// Adapts the figures to `assignments`.
    ///
    /// A figure that selects one value of a parameter now selects the assigned value, unless its
    /// panels differ in that parameter. A list of values becomes panels or series. Figures that become
    /// duplicates are removed.
    pub(crate) fn follow(&mut self, assignments: &[String]) {
        let set = assignments.iter().filter_map(|text| Assignment::parse(text).ok());
        let set: Vec<Assignment> = set.collect();
        let mut kept: Vec<FigureSpec> = Vec::new();
        for mut figure in std::mem::take(&mut self.figures) {
            for Assignment { key, values, .. } in &set {
                if values.len() > 1 {
                    figure.tell_apart(key);
                } else if !figure.panels.iter().any(|panel| panel.selects_by(key))
                    && let Some(pinned) = figure.only.get_mut(key)
                {
                    pinned.clone_from(&values[0]);
                }
            }
            if !kept.iter().any(|other| figure.is_like(other)) {
                kept.push(figure);
            }
        }
        self.figures = kept;
        self.overridden = assignments.to_vec();
        self.reword_for(&set);
    }

    /// Returns all trials, in blocks. Each block is one repetition of every point, in its own
    /// random order.
    ///
    /// The trials of one repetition share a workload seed and are therefore paired.
    pub fn trials(&self, seed: u64) -> Result<Vec<Trial>, SpecError> {
        let points = self.points()?;
        let mut order = Rng::new(seed ^ xxhash_rust::xxh3::xxh3_64(self.id.as_bytes()));
        let mut trials = Vec::new();
        for repeat in 0..self.repeats {
            let mut block: Vec<Trial> = points
                .iter()
                .map(|config| Trial {
                    experiment: self.id.clone(),
                    repeat,
                    config: Parameters { seed: seed_of_repeat(seed, repeat), ..config.clone() },
                })
                .collect();
            for last in (1..block.len()).rev() {
                let other = order.below(last as u64 + 1);
                block.swap(last, usize::try_from(other).unwrap_or(last));
            }
            trials.extend(block);
        }
        Ok(trials)
    }

    /// Returns the keys of the points under `profile`, with the overrides applied. The set is empty
    /// if they cannot be run.
    pub fn points_under(&self, profile: &str) -> BTreeSet<String> {
        let points = self.clone().under_profile(profile).and_then(|mut profiled| {
            for assignment in &self.overridden {
                profiled.set(assignment)?;
            }
            profiled.points()
        });
        points.unwrap_or_default().iter().map(Parameters::point_key).collect()
    }

    /// Returns the keys of the points under the profiles `quick` and `paper` together.
    pub fn all_points(&self) -> BTreeSet<String> {
        PROFILES.iter().flat_map(|name| self.points_under(name)).collect()
    }
}

/// The text of the built-in experiment `noise-floor`, which tests change.
#[cfg(test)]
fn noise_floor() -> &'static str {
    include_str!("../experiments/engineering/noise-floor.toml")
}

/// Returns the names of all trial parameters.
pub fn parameter_names() -> BTreeSet<String> {
    PARAMETERS.iter().map(|row| row.name.to_owned()).collect()
}

/// Returns the canonical form of an assignment for [`Experiment::set`]. For example,
/// `value_bytes=4KiB` becomes `value_bytes=4096`.
pub(crate) fn assignment_text(assignment: &str) -> Result<String, SpecError> {
    Ok(Assignment::parse(assignment)?.text)
}

pub(super) fn unknown_key(file: &str, key: &str, known: &BTreeSet<String>) -> SpecError {
    let known = known.iter().cloned().collect::<Vec<_>>().join(", ") + &suggestion(key, known);
    SpecError::UnknownKey { file: file.to_owned(), key: key.to_owned(), known }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run;

    fn quick() -> Vec<Experiment> {
        let mut experiments = Experiment::built_in().unwrap();
        experiments.sort_by_key(|experiment| experiment.id != "noise-floor");
        experiments
            .into_iter()
            .map(|experiment| experiment.under_profile("quick").unwrap())
            .collect()
    }

    #[test]
    fn built_in_files_expand_under_both_profiles() {
        assert!(!run::plan(&quick(), 1, 0, |_| false).unwrap().is_empty());
        for experiment in Experiment::built_in().unwrap() {
            let mut experiment = experiment.under_profile("paper").unwrap();
            // Some are left out by the profile, and run by their name.
            experiment.repeats = experiment.repeats.max(1);
            assert!(!experiment.trials(1).unwrap().is_empty());
        }
    }

    #[test]
    fn an_unknown_key_is_named_with_its_file() {
        let text = noise_floor().replace("[fixed]", "[fixed]\nnodez = 5");
        let error = Experiment::parse("x.toml", &text).unwrap_err().to_string();
        assert!(error.contains("x.toml") && error.contains("nodez"), "{error}");
        let error = quick()[0].set("cleints=3").unwrap_err().to_string();
        assert!(error.contains("cleints") && error.contains("clients"), "{error}");
    }

    #[test]
    fn a_missing_profile_is_named_with_its_file_and_the_line_to_add() {
        let experiment = Experiment::parse("x.toml", noise_floor()).unwrap();
        let error = experiment.under_profile("long").unwrap_err().to_string();
        assert!(error.starts_with("x.toml: ") && error.contains("[profile.long]"), "{error}");
    }

    #[test]
    fn blocks_hold_every_point_once_in_an_order_that_the_seed_decides() {
        let experiment = quick().remove(0);
        let trials = experiment.trials(7).unwrap();
        assert_eq!(trials, experiment.trials(7).unwrap());
        assert_ne!(trials, experiment.trials(8).unwrap());
        let block = trials.len() / experiment.repeats as usize;
        let ids: BTreeSet<String> = trials.iter().map(Trial::id).collect();
        assert_eq!(ids.len(), trials.len());
        for (index, trial) in trials.iter().enumerate() {
            assert_eq!(trial.repeat as usize, index / block);
        }
    }

    #[test]
    fn a_value_that_cannot_be_is_named_by_its_parameter() {
        let text = noise_floor().replace("policy = \"craft\"", "policy = 5");
        let error = Experiment::parse("x.toml", &text).unwrap().trials(1).unwrap_err();
        assert!(error.to_string().starts_with("noise-floor: policy = 5: "), "{error}");
        let names = ["policy=raft", "backend=isal", "durability=fsync", "value_bytes=64MiB"];
        for set in names {
            let (key, value) = set.split_once('=').unwrap();
            let is_named = |experiment: &mut Experiment| {
                let error = experiment.set_all(&[set.to_owned()]).unwrap_err().to_string();
                error.contains(key) && (error.contains(value) || error.contains("67108864"))
            };
            assert!(is_named(&mut quick()[0]), "{set}");
        }
        // The code alone has no policy, but an unknown policy is refused all the same.
        let codec =
            quick().into_iter().find(|experiment| experiment.id == "chapter-backends").unwrap();
        assert!(codec.clone().set_all(&["policy=raft".to_owned()]).is_err());
        assert!(codec.clone().set_all(&["policy=replicate".to_owned()]).is_ok());
    }

    #[test]
    fn a_value_that_something_else_decides_is_not_taken() {
        let find = |id: &str| quick().into_iter().find(|experiment| experiment.id == id).unwrap();
        let is_taken = |id: &str, set: &str| {
            let mut experiment = find(id);
            experiment.set(set).unwrap();
            experiment.has_taken(set).unwrap()
        };
        assert!(
            is_taken("chapter-codes", "value_bytes=64KiB")
                && !is_taken("chapter-ycsb", "value_bytes=64KiB")
        );
        assert!(is_taken("chapter-codes", "delay=5ms") && is_taken("chapter-codes", "repeats=2"));
        assert!(!is_taken("chapter-codes", "placement=apart"), "real nodes share this machine");
    }

    #[test]
    fn repeats_alone_override_no_parameter() {
        let mut experiment = quick().remove(0);
        experiment.overridden.push("repeats=2".to_owned());
        assert!(!experiment.has_overridden_parameters());
        experiment.overridden.push("clients=2".to_owned());
        assert!(experiment.has_overridden_parameters());
    }

    #[test]
    fn set_replaces_an_axis() {
        let mut experiment = quick().remove(0);
        experiment.set("value_bytes=4096").unwrap();
        let trials = experiment.trials(1).unwrap();
        assert!(trials.iter().all(|trial| trial.config.value_bytes == 4096));
    }

    #[test]
    fn set_selects_among_the_values_that_all_cases_give_a_key() {
        let text =
            "id = 'X'\ncases = [{ rate_mbit = 50, clients = 2 }, { rate_mbit = 0, clients = 9 }]";
        let clients = |assignments: &[&str]| {
            let mut experiment = Experiment::parse("x.toml", text).unwrap();
            let assignments: Vec<String> = assignments.iter().map(ToString::to_string).collect();
            let is_changed = experiment.set_all(&assignments).unwrap();
            let points = experiment.points().unwrap();
            (is_changed, Vec::from_iter(points.iter().map(|point| point.clients)))
        };
        assert_eq!(clients(&["rate_mbit=0"]), (false, vec![9]));
        assert_eq!(clients(&["rate=50mbit", "repeats=2"]), (false, vec![2]));
        assert_eq!(clients(&["rate_mbit=70"]), (true, vec![2, 9]));
        assert_eq!(clients(&["rate_mbit=50", "nodes=3"]), (true, vec![2, 9]));
    }

    #[test]
    fn figures_follow_what_was_set() {
        let figure = |id: &str, only: &str| {
            format!(
                "[[figures]]
id = '{id}'
title = 'x'
x = 'clients'
y = 'throughput'
{only}
"
            )
        };
        let text = "id = 'X'
axes = { rate_mbit = [0, 200], clients = [1, 2] }
"
        .to_owned()
            + &figure("both", "series = ['rate_mbit']")
            + &figure("limited", "only.rate_mbit = 200")
            + &figure("loopback", "only.rate_mbit = 0");
        let find = || Experiment::parse("x.toml", &text).unwrap();
        let set = |value: &str| vec![format!("rate_mbit={value}"), "repeats=2".to_owned()];
        assert!(!find().set_all(&set("200")).unwrap(), "one of its own values");
        let mut other = find();
        assert!(other.set_all(&set("100")).unwrap());
        assert_eq!(other.repeats, 2);
        other.follow(&set("100")[..1]);
        let hundred = toml::Value::Integer(100);
        // The first figure has a series for each rate.
        assert!(other.figures[1..].iter().all(|figure| figure.only["rate_mbit"] == hundred));
        assert!(
            other.figures.iter().all(|figure| figure.title.ends_with(", changed to 100 Mbit/s"))
        );
        let is_of_rate = |id: &str| other.figures.iter().any(|figure| figure.id == id);
        assert!(is_of_rate("limited") && !is_of_rate("loopback"));
    }

    #[test]
    fn as_much_is_loaded_of_small_values_as_of_large_ones() {
        let experiment = |fixed: &str| {
            let text = format!(
                "id = \"X\"\ntitle = \"x\"\nclaim = \"x\"\nrepeats = 1\nfigures = []\n\
                 [fixed]\n{fixed}\n[axes]\nvalue_bytes = [1024, 65536, 1048576]\n"
            );
            Experiment::parse("x.toml", &text).unwrap()
        };
        let loaded = |experiment: &Experiment| {
            let trials = experiment.trials(1).unwrap();
            let mut records: Vec<u64> = trials.iter().map(|trial| trial.config.records).collect();
            records.sort_unstable();
            records
        };
        let mut sized = experiment("data_bytes = 524288");
        assert_eq!(loaded(&sized), [1, 8, 512], "one value at least");
        sized.set("records=5").unwrap();
        assert_eq!(loaded(&sized), [5, 5, 5], "what is set counts");
        let error = experiment("data_bytes = \"8 XB\"").trials(1).unwrap_err().to_string();
        assert!(error.starts_with("X: data_bytes = "), "{error}");
    }
}
