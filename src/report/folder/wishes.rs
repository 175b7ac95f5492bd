//! Tells the runner where more repeats are wanted: for claims without an answer, and for wide
//! intervals in the main figures.

use super::LiveReport;
use crate::analysis::predictions::{FurtherPairs, decide};
use crate::data::{Row, estimates};
use crate::result::TrialResult;
use crate::statistics::sequential::gain;
use crate::trials::Trial;
use distkv_experiment::{Guide, Wish};

impl Guide for LiveReport<'_> {
    fn wishes(&self, experiment: &str, results: &[TrialResult]) -> Vec<Wish> {
        let plan = self.plan;
        let mut own =
            Vec::from_iter(plan.experiments.iter().filter(|file| file.id == experiment).cloned());
        plan.overrides.let_follow(&mut own);
        plan.efforts.keep_wanted_figures(&mut own);
        let Some(own) = own.first() else { return Vec::new() };
        let is_for_claims = plan.request.is_for_claims(own);
        let is_asked =
            |id: &str| !is_for_claims || plan.request.claims.iter().any(|claim| claim.id == id);
        let mut wishes = Vec::new();
        if !plan.overrides.is_of(experiment) {
            let trials = Trial::from_results(results);
            let defined = self.defined;
            for prediction in decide(&defined.claims, &defined.wordings, &trials, &plan.efforts) {
                if !prediction.is_aside
                    && is_asked(&prediction.id)
                    && let Some(FurtherPairs { points, count }) = prediction.further_pairs
                {
                    let points = points.into_iter().map(Into::into).collect();
                    wishes.push(Wish::Answer {
                        points,
                        pairs: count,
                        is_check: prediction.is_check,
                    });
                }
            }
        }
        let is_listed =
            plan.efforts.0.get(experiment).is_some_and(|effort| effort.figures.is_some());
        let is_named =
            |id: &str| plan.request.only.iter().any(|named| named.trim().eq_ignore_ascii_case(id));
        let has_main = own.figures.iter().any(|spec| spec.adjusted.paper);
        let rows: Vec<Row<'_>> = results.iter().map(Row::of).collect();
        for (index, spec) in own.figures.iter().enumerate().filter(|_| !is_for_claims) {
            if is_listed || is_named(&spec.id) || spec.adjusted.paper || !has_main && index == 0 {
                let twin = crate::peak::twin(spec);
                let all = twin.iter().chain([spec]).flat_map(|spec| estimates(own, spec, &rows));
                wishes.extend(all.filter_map(|(point, estimate)| {
                    let gain = gain(&estimate, plan.request.wanted_precision())?;
                    Some(Wish::Narrower { point: Box::new(point.into()), gain })
                }));
            }
        }
        wishes
    }

    fn after_comparison(&mut self) {
        self.draw_if_due();
    }
}
