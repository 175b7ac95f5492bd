//! Finds the figure that shows each prediction.

use super::Run;
use crate::analysis::predictions::{Claim, Claims, Prediction};
use crate::figures::Figure;
use distkv_experiment::figure_spec::FigureSpec;

/// For each prediction of `run`, the figure that shows it.
pub(super) fn figures_of_predictions<'a>(run: &Run<'a>) -> Vec<Option<&'a Figure>> {
    let built_in = Claims::built_in().map(|built_in| built_in.claims).unwrap_or_default();
    let mut figures = Vec::new();
    for prediction in run.predictions {
        let mut claims = run.claims.claims.iter().chain(&built_in);
        let claim =
            claims.find(|claim| claim.id == prediction.id && claim.claim == prediction.statement);
        figures.push(best_figure(run, prediction, claim));
    }
    figures
}

/// The figure that the prediction names; otherwise the figure of the same experiment that fits its
/// `claim` best. The same metric counts more than the same parameters, and the first of equal fits is
/// taken.
fn best_figure<'a>(
    run: &Run<'a>,
    prediction: &Prediction,
    claim: Option<&Claim>,
) -> Option<&'a Figure> {
    let figures = || run.figures.iter().map(|report| report.figure);
    if let Some(named) = figures().find(|figure| Some(&figure.id) == prediction.figure.as_ref()) {
        return Some(named);
    }
    let mut candidates = figures().filter(|figure| figure.experiment == prediction.experiment);
    let Some(claim) = claim else { return candidates.next() };
    candidates.min_by_key(|figure| {
        let mut specs = run.experiments.iter().flat_map(|experiment| &experiment.figures);
        let spec = specs.find(|spec| spec.id == figure.id);
        let has_other_metric = *figure.metric() != claim.metric;
        let has_other_trials = spec.is_some_and(|spec| !draws_trials_of(spec, claim));
        (has_other_metric, has_other_trials)
    })
}

/// True if the figure draws trials with the claim's parameters.
fn draws_trials_of(spec: &FigureSpec, claim: &Claim) -> bool {
    spec.only.iter().all(|(key, drawn)| {
        let claimed = claim.at.get(key).or_else(|| claim.above.get(key));
        claimed.is_none_or(|claimed| is_selected(claimed, drawn))
    })
}

fn is_selected(claimed: &toml::Value, drawn: &toml::Value) -> bool {
    match number(claimed).zip(number(drawn)) {
        Some((claimed, drawn)) => claimed.total_cmp(&drawn).is_eq(),
        None => claimed == drawn || drawn.as_array().is_some_and(|list| list.contains(claimed)),
    }
}

fn number(value: &toml::Value) -> Option<f64> {
    value.as_float().or_else(|| value.as_integer().map(|whole| whole as f64))
}
