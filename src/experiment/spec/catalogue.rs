//! The built-in experiments, and the order in which experiments are run and shown.

use super::defaults::PointSource;
use super::folder::{DEFAULT_EXPERIMENTS_DIR, ENGINEERING};
use super::study::Study;
use super::{BUILT_IN, Experiment, SpecError};
use crate::model::parallel;
use std::ffi::OsStr;
use std::path::Path;

impl Experiment {
    /// Returns the built-in experiments in their order.
    pub fn built_in() -> Result<Vec<Self>, SpecError> {
        Self::built_in_for(&Study::default(), PointSource::File)
    }

    pub(super) fn built_in_for(
        study: &Study,
        source: PointSource<'_>,
    ) -> Result<Vec<Self>, SpecError> {
        let parsed = parallel::try_map(BUILT_IN, |(file, text)| {
            Self::from_toml(file, text)?.with_supplement(study, source)
        })?;
        Ok(in_order(parsed.into_iter().flatten().collect(), Path::new(DEFAULT_EXPERIMENTS_DIR)))
    }

    /// Returns true if a built-in file has the id of this experiment's file.
    pub fn has_built_in_id(&self) -> bool {
        let id = OsStr::new(self.file_id());
        BUILT_IN.iter().any(|(file, _)| Path::new(file).file_stem() == Some(id))
    }
}

/// Sorts the experiments that were found under the path `given`.
pub(super) fn in_order(mut experiments: Vec<Experiment>, given: &Path) -> Vec<Experiment> {
    for experiment in &mut experiments {
        experiment.is_aside = Path::new(&experiment.file).starts_with(given.join(ENGINEERING));
    }
    experiments.sort_by_key(|&Experiment { is_aside, is_section, order, .. }| {
        (is_aside, !is_section, order.is_none(), order)
    });
    experiments
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_question_has_one_file_whose_name_is_its_id() {
        let mut experiments = Experiment::built_in().unwrap();
        assert_eq!(experiments[0].id, "chapter-break-even");
        experiments.retain(|experiment| experiment.supplement_of.is_none());
        let mut questions = std::collections::BTreeSet::new();
        for experiment in &experiments {
            let Experiment { file, id, question, order, .. } = experiment;
            assert_eq!(id, experiment.name());
            assert_eq!(question.is_some() && order.is_some(), !experiment.is_aside, "{file}");
            assert!(question.iter().all(|question| questions.insert(question)), "{file}");
        }
    }
}
