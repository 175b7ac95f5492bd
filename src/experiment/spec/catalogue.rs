//! The catalogue of a directory of experiments: the question that each answers, and their order.

use super::figure_options::FigureOptions;
use super::folder::{DEFAULT_EXPERIMENTS_DIR, ENGINEERING};
use super::panel::Panel;
use super::recorded::WorkloadSource;
use super::wording::Wording;
use super::{BUILT_IN, Experiment, SpecError};
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The metadata of an experiment file: its position in the catalogue, and how it is run.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[non_exhaustive]
pub struct Entry {
    /// The id of the experiment.
    pub id: String,
    /// The question that the experiment answers, which is its heading in the report.
    pub question: Option<String>,
    /// The sort key by which experiments are run and shown, in ascending order. Experiments without
    /// one come last.
    pub order: Option<i64>,
    /// The experiment's section number in the evaluation chapter. Sections precede all other
    /// experiments.
    pub section: Option<u32>,
    /// The place of its answer in the summary of the chapter. The first also supplies the figure.
    #[doc(hidden)]
    pub headline: Option<u32>,
    /// Whether the file is in the subdirectory `engineering`, and therefore runs only when it is
    /// named.
    #[serde(skip)]
    pub is_aside: bool,
    /// Whether the trials may be interleaved. If it is false, they all run sequentially.
    pub turns: Option<bool>,
    /// The assumptions for the experiment's table of configurations, or `None` if it has no such
    /// table.
    pub disks: Option<DiskFailures>,
    /// The predictions and sanity checks in the file, with their defaults filled in.
    #[serde(default)]
    pub claims: Vec<toml::Table>,
    /// The panels of those figures that show several metrics, by the ids of the figures.
    #[doc(hidden)]
    #[serde(skip)]
    pub panels: BTreeMap<String, Vec<Panel>>,
    /// The further options of its figures, by their ids.
    #[doc(hidden)]
    #[serde(skip)]
    pub figure_options: BTreeMap<String, FigureOptions>,
    /// True if its figures also show the latencies that the thesis has published.
    #[doc(hidden)]
    #[serde(default)]
    pub is_beside_thesis: bool,
    /// The same for the latencies of the FlexRaft paper.
    #[doc(hidden)]
    #[serde(default)]
    pub is_beside_flexraft: bool,
    /// If given, its answer counts the ratios that are within this share of 1.
    #[doc(hidden)]
    pub tolerance: Option<f64>,
    /// Sentences with which its answer ends.
    #[doc(hidden)]
    pub remark: Option<String>,
    /// The sentences for its answer, of which the first that fits is taken.
    #[doc(hidden)]
    #[serde(skip)]
    pub answers: Vec<Wording>,
    /// The same for its catch.
    #[doc(hidden)]
    #[serde(skip)]
    pub catches: Vec<Wording>,
    /// Further sentences, of which all that fit follow the answer.
    #[doc(hidden)]
    #[serde(skip)]
    pub findings: Vec<Wording>,
    /// False if it gets the figures of a sweep.
    #[doc(hidden)]
    #[serde(skip)]
    pub has_figures: bool,
    pub(super) repeats: Option<u32>,
    #[serde(default)]
    pub(super) profile: BTreeMap<String, ProfileEntry>,
}

/// A model of independent disk failures: how often disks fail, and how soon they are replaced.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct DiskFailures {
    /// The fraction of disks that fail per year.
    pub failure_rate: f64,
    /// The time to replace a failed disk and restore its data, in days.
    pub replacement_days: f64,
}

impl Default for DiskFailures {
    /// Returns the values from Backblaze's published durability calculation.
    fn default() -> Self {
        Self { failure_rate: 0.00405, replacement_days: 6.5 }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(super) struct ProfileEntry {
    pub(super) repeats: Option<u32>,
    pub(super) figures: Option<Vec<String>>,
    pub(super) claims: Option<Vec<String>>,
    #[serde(default)]
    pub(super) predictions_only: bool,
}

impl Entry {
    /// True if the file fixes the number of repeats under `profile`.
    pub(crate) fn has_repeats(&self, profile: &str) -> bool {
        let in_profile = self.profile.get(profile).and_then(|profile| profile.repeats);
        self.repeats.is_some() || in_profile.is_some_and(|repeats| repeats > 0)
    }

    /// Returns the ids of the figures that `profile` draws, or `None` if it draws all.
    pub fn figures(&self, profile: &str) -> Option<&[String]> {
        self.profile.get(profile)?.figures.as_deref()
    }

    /// True if, beside a chapter, `profile` runs only the trials of its predictions.
    pub(crate) fn is_for_predictions_only(&self, profile: &str) -> bool {
        self.profile.get(profile).is_some_and(|profile| profile.predictions_only)
    }

    /// The names of the claims that `profile` asks, if these are not all.
    #[doc(hidden)]
    pub fn claims_of(&self, profile: &str) -> Option<&[String]> {
        self.profile.get(profile)?.claims.as_deref()
    }

    /// Refuses impossible disks, sentences that cannot be filled, and a figure that is not there.
    pub(super) fn check(&self, experiment: &Experiment) -> Result<(), SpecError> {
        let DiskFailures { failure_rate, replacement_days } = self.disks.unwrap_or_default();
        if !(0.0..=1.0).contains(&failure_rate) || !(1e-6..=365.0).contains(&replacement_days) {
            let reason =
                "disks: failure_rate is 0 to 1, and replacement_days above 0 up to 365".to_owned();
            return Err(SpecError::Value { file: experiment.file.clone(), reason });
        }
        for (name, blocks) in
            [("answer", &self.answers), ("finding", &self.findings), ("catch", &self.catches)]
        {
            if let Some(why) = blocks.iter().find_map(|block| block.check(experiment).err()) {
                let reason = format!("[[{name}]]: {why}");
                return Err(SpecError::Value { file: experiment.file.clone(), reason });
            }
        }
        let mut named = self.profile.values().flat_map(|profile| profile.figures.iter().flatten());
        let Some(id) = named.find(|id| !experiment.has_figure(id)) else { return Ok(()) };
        let reason = format!("figures of a profile: no [[figures]] block has the id '{id}'");
        Err(SpecError::Value { file: experiment.file.clone(), reason })
    }
}

/// The metadata of a set of experiments, in their order.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Catalogue {
    /// An entry for each experiment.
    pub entries: Vec<Entry>,
}

impl Catalogue {
    /// Returns the built-in experiments in their order, and their catalogue.
    pub fn built_in() -> Result<(Vec<Experiment>, Self), SpecError> {
        Self::built_in_with(WorkloadSource::Files)
    }

    pub(super) fn built_in_with(
        workloads: WorkloadSource<'_>,
    ) -> Result<(Vec<Experiment>, Self), SpecError> {
        let listed =
            BUILT_IN.iter().map(|(file, text)| Experiment::parse_listed(file, text, workloads));
        let listed = listed.collect::<Result<_, _>>()?;
        Ok(Self::from_listed(listed, Path::new(DEFAULT_EXPERIMENTS_DIR)))
    }

    /// Sorts the experiments that were found under the path `given`.
    pub(super) fn from_listed(
        mut listed: Vec<(Experiment, Entry)>,
        given: &Path,
    ) -> (Vec<Experiment>, Self) {
        for (experiment, entry) in &mut listed {
            entry.is_aside = Path::new(&experiment.file).starts_with(given.join(ENGINEERING));
        }
        listed.sort_by_key(|(_, entry)| {
            let Entry { is_aside, section, order, .. } = *entry;
            (is_aside, section.is_none(), section, order.is_none(), order)
        });
        let (experiments, entries) = listed.into_iter().unzip();
        (experiments, Self { entries })
    }

    /// Returns the entry of the experiment `id`.
    pub fn get(&self, id: &str) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.id == id)
    }

    /// The ids of the experiments that are sections of the chapter.
    pub(crate) fn section_ids(&self) -> BTreeSet<String> {
        let sections = self.entries.iter().filter(|entry| entry.section.is_some());
        sections.map(|entry| entry.id.clone()).collect()
    }

    /// Returns the question of the experiment `id`, if it has one.
    pub fn question(&self, id: &str) -> Option<&str> {
        self.get(id)?.question.as_deref()
    }

    /// Returns the position of the experiment `id` in the order. Unknown experiments come last.
    pub fn rank(&self, id: &str) -> usize {
        self.entries.iter().position(|entry| entry.id == id).unwrap_or(self.entries.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_at_the_top_are_the_questions_and_each_name_selects_one() {
        let (experiments, catalogue) = Catalogue::built_in().unwrap();
        assert_eq!(experiments[0].name(), "chapter-break-even");
        for (experiment, entry) in experiments.iter().zip(&catalogue.entries) {
            let is_asked =
                entry.question.is_some() && (entry.order.is_some() || entry.section.is_some());
            assert_eq!(is_asked, !entry.is_aside, "{}", experiment.file);
            let selected = experiments
                .iter()
                .filter(|other| other.is_selected(&experiments, experiment.name()));
            assert!(selected.map(|other| &other.id).eq([&entry.id]), "{}", experiment.file);
        }
    }

    #[test]
    fn an_error_beside_the_keys_of_the_catalogue_has_its_line() {
        let text = "id = 'X'\nquestion = 'Why?'\norder = 1\ntitel = 'x'\n";
        let error = Experiment::parse("x.toml", text).unwrap_err().to_string();
        assert!(error.contains("line 4") && error.contains("titel"), "{error}");
    }
}
