//! Selects the points that `distkv explain` shows.

use super::RunFolder;
use crate::points::PointTable;
use crate::text::explanation::{Section, overview};
use distkv_experiment::Experiment;

/// The reason why a run cannot be explained as asked.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages say what they are")]
pub enum ExplainError {
    #[error("no experiment named '{name}' has results here; choose one of {known}")]
    UnknownExperiment { name: String, known: String },
    #[error("there is nothing to explain: no valid trial of {0} has put a store under load")]
    NoLoad(String),
    #[error("--point needs a single experiment; name one of {known}")]
    SeveralExperiments { known: String },
    #[error("--point {number}: the points of {name} have the numbers 1 to {count}")]
    UnknownPoint { number: usize, name: String, count: usize },
}

impl RunFolder<'_> {
    /// Returns the table of the points of the experiment `name`, or the resources at its point
    /// `number`. Several experiments get one row each.
    ///
    /// # Errors
    /// Fails if `name` or `number` select no point under load.
    pub fn explain(
        &self,
        name: Option<&str>,
        number: Option<usize>,
    ) -> Result<String, ExplainError> {
        let has_trials = |experiment: &&Experiment| {
            self.trials.iter().any(|trial| trial.experiment() == experiment.id)
        };
        let all = &self.definitions.experiments;
        let measured: Vec<&Experiment> = all.iter().filter(has_trials).collect();
        let mut chosen = measured.clone();
        if let Some(name) = name {
            chosen.retain(|experiment| experiment.is_selected(all, name));
            if chosen.is_empty() {
                let (name, known) = (name.to_owned(), names(measured));
                return Err(ExplainError::UnknownExperiment { name, known });
            }
        }
        let is_chosen = |id: &str| chosen.iter().any(|experiment| experiment.id == id);
        let table =
            PointTable::new(self.trials.iter().filter(|trial| is_chosen(trial.experiment())));
        let sections: Vec<Section<'_>> = chosen
            .iter()
            .filter_map(|experiment| Section::new(experiment, &table.of(&experiment.id)))
            .collect();
        match (&sections[..], number) {
            ([], _) => Err(ExplainError::NoLoad(names(chosen))),
            ([section], None) => Ok(section.table()),
            ([section], Some(number)) => section.point(number).ok_or_else(|| {
                let name = section.experiment.name().to_owned();
                ExplainError::UnknownPoint { number, name, count: section.point_count() }
            }),
            (_, None) => Ok(overview(&sections)),
            (_, Some(_)) => {
                let known = names(sections.iter().map(|section| section.experiment));
                Err(ExplainError::SeveralExperiments { known })
            }
        }
    }
}

fn names<'a>(experiments: impl IntoIterator<Item = &'a Experiment>) -> String {
    experiments.into_iter().map(Experiment::name).collect::<Vec<_>>().join(", ")
}
