//! The figure that shows each claim.

use super::Content;
use crate::analysis::predictions::Prediction;
use crate::claims::{Claim, Claims};
use crate::data::FigureData;
use distkv_experiment::figure_spec::FigureSpec;
use std::cmp::Reverse;

/// Finds the figure that shows a claim.
pub(super) struct Shown<'a> {
    content: &'a Content<'a>,
    claims: Vec<Claim>,
}

impl<'a> Shown<'a> {
    pub fn of(content: &'a Content<'a>) -> Self {
        let built_in = Claims::built_in().map_or_else(|_| Vec::new(), |all| all.claims);
        Self { content, claims: [content.stated_claims.claims.clone(), built_in].concat() }
    }

    /// The figure that the row names; otherwise the figure of the same experiment that fits best.
    /// The same metric counts more than the same parameters, and the first of equal fits is taken.
    pub fn figure_of(&self, row: &Prediction) -> Option<&'a FigureData> {
        let figures = || self.content.figures.iter().map(|figure| figure.0);
        if let Some(named) = figures().find(|data| Some(&data.id) == row.figure.as_ref()) {
            return Some(named);
        }
        let is_it = |claim: &&Claim| claim.id == row.id && claim.claim == row.statement;
        let claim = self.claims.iter().find(is_it);
        let fit = |data: &&FigureData| {
            let Some(claim) = claim else { return Reverse(0) };
            let is_at = spec_of(self.content, data).is_none_or(|spec| is_at(spec, claim));
            Reverse(2 * u8::from(data.metric == claim.metric) + u8::from(is_at))
        };
        figures().filter(|data| data.experiment == row.experiment).min_by_key(fit)
    }
}

pub(super) fn spec_of<'a>(content: &Content<'a>, data: &FigureData) -> Option<&'a FigureSpec> {
    content.experiments.iter().flat_map(|one| &one.figures).find(|spec| spec.id == data.id)
}

/// True if the figure draws trials with the claim's parameters.
fn is_at(spec: &FigureSpec, claim: &Claim) -> bool {
    let number = |value: &toml::Value| {
        value.as_float().or_else(|| value.as_integer().map(|whole| whole as f64))
    };
    spec.only.iter().all(|(key, drawn)| {
        let claimed = claim.at.get(key).or_else(|| claim.above.get(key));
        claimed.is_none_or(|claimed| match (number(claimed), number(drawn)) {
            (Some(one), Some(other)) => one.total_cmp(&other).is_eq(),
            (None, _) | (_, None) => {
                claimed == drawn || drawn.as_array().is_some_and(|all| all.contains(claimed))
            }
        })
    })
}
