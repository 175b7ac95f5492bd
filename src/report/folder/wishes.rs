//! Tells the runner where more repeats are wanted: for undecided predictions, and for wide intervals
//! in the main figures.

use super::LiveReport;
use crate::analysis::predictions::{FurtherPairs, decide};
use crate::figures::plotted_estimates;
use crate::points::PointTable;
use crate::statistics::sequential::gain;
use crate::trials::Trial;
use distkv_experiment::figure::FigureSpec;
use distkv_experiment::{Experiment, Guide, TrialResult, Wish};

impl Guide for LiveReport<'_> {
    fn wishes(&self, experiment: &str, results: &[TrialResult]) -> Vec<Wish> {
        let Some(experiment) = self.planned(experiment) else { return Vec::new() };
        let trials = Trial::from_results(results);
        let table = PointTable::new(&trials);
        let mut wishes = Vec::new();
        if !self.plan.overrides.is_of(&experiment.id) {
            wishes.extend(self.wishes_of_predictions(&experiment, &table));
        }
        if !self.plan.request.is_for_claims(&experiment) {
            wishes.extend(self.wishes_of_figures(&experiment, &table));
        }
        wishes
    }

    fn after_comparison(&mut self) {
        self.draw_if_due();
    }
}

impl LiveReport<'_> {
    /// The experiment with this id, and with the figures that the run draws.
    fn planned(&self, id: &str) -> Option<Experiment> {
        let planned = self.plan.experiments.iter().find(|experiment| experiment.id == id)?;
        let mut experiments = [planned.clone()];
        self.plan.overrides.let_follow(&mut experiments);
        self.plan.efforts.keep_wanted_figures(&mut experiments);
        experiments.into_iter().next()
    }

    fn wishes_of_predictions(&self, experiment: &Experiment, table: &PointTable<'_>) -> Vec<Wish> {
        let request = &self.plan.request;
        let is_for_claims = request.is_for_claims(experiment);
        let definitions = self.definitions;
        let mut wishes = Vec::new();
        for prediction in decide(&definitions.claims, table, &self.plan.efforts) {
            let is_named = request.claims.iter().any(|claim| claim.name == prediction.name);
            if !prediction.is_aside
                && (is_named || !is_for_claims)
                && let Some(FurtherPairs { points, count }) = prediction.further_pairs
            {
                wishes.push(Wish::Answer { points, pairs: count, is_check: prediction.is_check });
            }
        }
        wishes
    }

    fn wishes_of_figures(&self, experiment: &Experiment, table: &PointTable<'_>) -> Vec<Wish> {
        let points = table.of(&experiment.id);
        let precision = self.plan.request.wanted_precision();
        let mut wishes = Vec::new();
        for spec in self.figures_to_narrow(experiment) {
            for (point, estimate) in plotted_estimates(experiment, spec, &points) {
                if let Some(gain) = gain(&estimate, precision) {
                    wishes.push(Wish::Narrower { point: Box::new(point.clone()), gain });
                }
            }
        }
        wishes
    }

    /// The figures that the profile lists, those that `--only` names, and the main ones.
    fn figures_to_narrow<'e>(&self, experiment: &'e Experiment) -> Vec<&'e FigureSpec> {
        let effort = self.plan.efforts.0.get(&experiment.id);
        let are_listed = effort.is_some_and(|effort| effort.figures.is_some());
        let has_marked = experiment.figures.iter().any(|spec| spec.adjusted.paper);
        let only = &self.plan.request.only;
        let mut figures = Vec::new();
        for (index, spec) in experiment.figures.iter().enumerate() {
            let is_named = only.iter().any(|name| name.trim().eq_ignore_ascii_case(&spec.id));
            let is_main = if has_marked { spec.adjusted.paper } else { index == 0 };
            if are_listed || is_named || is_main {
                figures.push(spec);
            }
        }
        figures
    }
}
