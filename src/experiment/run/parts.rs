//! The parts of a run. The profile `paper` measures the chapter first, and then the supplement, each
//! within a budget of its own. Any other run has a single part.

use super::plan::Plan;
use crate::results::effort::Efforts;
use std::collections::BTreeSet;
use std::time::Duration;

/// The default budget of the supplement. That of the chapter is the profile's.
const SUPPLEMENT_BUDGET: Duration = Duration::from_mins(90);
/// The chapter's share of a budget that the user gives, as of the default one.
const CHAPTER_SHARE: f64 = 4.0 / 7.0;

/// Experiments that get their first round and their added repeats before those of the next part.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Part {
    /// The ids of its experiments.
    pub experiments: BTreeSet<String>,
    /// The time that they may have together, including that of earlier runs.
    pub budget: Duration,
}

impl Part {
    pub(super) fn time_left(&self, efforts: &Efforts) -> Duration {
        self.budget.saturating_sub(efforts.spent(self.experiments.iter().map(String::as_str)))
    }
}

impl Plan {
    /// Returns the time budget of the whole run, including the time that earlier runs have spent on
    /// its experiments.
    pub fn allowed_time(&self) -> Duration {
        self.request.budget.unwrap_or_else(|| self.parts().iter().map(|part| part.budget).sum())
    }

    /// The time that the chapter may take, if a supplement follows it.
    pub fn allowed_time_of_chapter(&self) -> Option<Duration> {
        match self.parts().as_slice() {
            [chapter, _] => Some(chapter.budget),
            _ => None,
        }
    }

    /// The parts in their order.
    pub(super) fn parts(&self) -> Vec<Part> {
        let all: BTreeSet<String> =
            self.trials.iter().map(|trial| trial.experiment.clone()).collect();
        let (chapter, supplement): (BTreeSet<String>, BTreeSet<String>) =
            all.iter().cloned().partition(|id| self.sections.contains(id));
        let whole = Part { experiments: all, budget: self.request.allowed_time() };
        if self.request.profile != "paper" || chapter.is_empty() || supplement.is_empty() {
            return vec![whole];
        }
        let Some(budget) = self.request.budget else {
            return vec![
                Part { experiments: chapter, budget: whole.budget },
                Part { experiments: supplement, budget: SUPPLEMENT_BUDGET },
            ];
        };
        // A larger budget for a complete run goes wherever it is needed most.
        if self.expected_time_left(|trial| supplement.contains(&trial.experiment)).is_zero() {
            return vec![whole];
        }
        let share = budget.mul_f64(CHAPTER_SHARE).max(self.least_time(&chapter));
        let budget = share.min(budget.saturating_sub(self.least_time(&supplement)));
        vec![Part { experiments: chapter, budget }, whole]
    }

    /// The time that these experiments will have had at the end of their first round.
    fn least_time(&self, experiments: &BTreeSet<String>) -> Duration {
        self.expected_time_left(|trial| experiments.contains(&trial.experiment))
            + self.efforts.spent(experiments.iter().map(String::as_str))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::request::Request;

    fn plan(profile: &str, only: &[&str], budget_minutes: Option<u64>) -> Plan {
        let request = Request {
            only: only.iter().map(ToString::to_string).collect(),
            out: Some("no-such-folder".into()),
            budget: budget_minutes.map(Duration::from_mins),
            ..Request::new(profile)
        };
        Plan::new(request, |_| false, &|_| ()).unwrap()
    }

    fn budgets_in_minutes(plan: &Plan) -> Vec<u64> {
        plan.parts().iter().map(|part| part.budget.as_secs().div_ceil(60)).collect()
    }

    #[test]
    #[ignore = "long"]
    fn paper_measures_the_chapter_in_two_hours_and_then_the_supplement_in_90_minutes() {
        let paper = plan("paper", &[], None);
        assert_eq!(budgets_in_minutes(&paper), [120, 90]);
        assert_eq!(paper.allowed_time(), Duration::from_mins(210));
        assert_eq!(paper.parts()[0].experiments.len(), 17);
        assert!(paper.trials.is_sorted_by_key(|trial| !trial.experiment.starts_with("chapter-")));
    }

    #[test]
    #[ignore = "long"]
    fn only_chapter_is_the_first_part_of_either_profile() {
        for (profile, minutes) in [("paper", 120), ("quick", 12)] {
            let (whole, chapter) = (plan(profile, &[], None), plan(profile, &["chapter"], None));
            assert_eq!(budgets_in_minutes(&chapter), [minutes]);
            assert_eq!(chapter.parts()[0], whole.parts()[0]);
            assert_eq!(chapter.trials, whole.trials[..chapter.trials.len()]);
        }
    }

    #[test]
    #[ignore = "long"]
    fn a_given_budget_is_divided_like_the_default_one() {
        let paper = plan("paper", &[], Some(700));
        assert_eq!(budgets_in_minutes(&paper), [400, 700]);
        assert_eq!(paper.allowed_time(), Duration::from_mins(700));
    }
}
