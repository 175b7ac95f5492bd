//! Finds the figure that shows each prediction.

use super::Run;
use crate::analysis::predictions::{Claim, Prediction};
use crate::figures::{Figure, Panel, Plot, XKind};
use crate::points::{Point, PointTable};
use crate::trials::peak_metric;
use distkv_experiment::has_values;
use distkv_experiment::metric::Metric;

/// A figure that plots the trials of a prediction.
#[derive(Clone, Copy, Debug)]
pub struct SupportingFigure<'a> {
    pub figure: &'a Figure,
    pub view: View,
}

/// How a figure shows the metric of a prediction, from the most direct way to the least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum View {
    /// It plots the very number that the prediction compares.
    Direct,
    /// The number is part of a distribution, a timeline or a map of ratios.
    Contained,
    /// It plots the peak throughput of the trials whose throughput the prediction compares.
    Peak,
}

/// For each prediction of `run`, the figure that shows it.
pub(super) fn figures_of_predictions<'a>(run: &Run<'a>) -> Vec<Option<SupportingFigure<'a>>> {
    let figures: Vec<&Figure> = run.figures.iter().map(|report| report.figure).collect();
    let mut supporting = Vec::new();
    for prediction in run.predictions {
        let mut claims = run.claims.claims.iter();
        let claim = claims.find(|claim| {
            claim.is_named(&prediction.name) && claim.experiment == prediction.experiment
        });
        let named = named_figure(&figures, prediction);
        supporting.push(named.or_else(|| best_figure(&figures, claim?, run.points)));
    }
    supporting
}

/// The figure that the stored row of a prediction names.
fn named_figure<'a>(
    figures: &[&'a Figure],
    prediction: &Prediction,
) -> Option<SupportingFigure<'a>> {
    let id = prediction.figure.as_ref()?;
    let figure = *figures.iter().find(|figure| figure.id == *id)?;
    Some(SupportingFigure { figure, view: View::Direct })
}

/// The figure that shows the metric of `claim` most directly, for the trials of all its points.
/// Among equal ones, a figure of the paper comes first.
fn best_figure<'a>(
    figures: &[&'a Figure],
    claim: &Claim,
    table: &PointTable<'_>,
) -> Option<SupportingFigure<'a>> {
    let mut sides = Vec::new();
    for side in claim.sides() {
        let mut points = table.of(&claim.experiment);
        points.retain(|point| has_values(point.values(), &side));
        sides.push(points);
    }
    let of_experiment = figures.iter().filter(|figure| figure.experiment == claim.experiment);
    let candidates = of_experiment.filter_map(|&figure| {
        let views: Option<Vec<View>> =
            sides.iter().map(|points| view_of_points(figure, &claim.metric, points)).collect();
        Some(SupportingFigure { figure, view: views?.into_iter().max()? })
    });
    candidates.min_by_key(|candidate| (candidate.view, !candidate.figure.style.paper))
}

/// The best view of `metric` among the panels that plot any of `points`.
fn view_of_points(figure: &Figure, metric: &Metric, points: &[&Point<'_>]) -> Option<View> {
    let has_points = |panel: &&Panel| points.iter().any(|point| panel.origin.has(point));
    figure.panels.iter().filter(has_points).filter_map(|panel| view(panel, metric)).min()
}

fn view(panel: &Panel, metric: &Metric) -> Option<View> {
    let is_same_metric = panel.metric == *metric;
    let latencies = panel.metric.latency().zip(metric.latency());
    let is_same_operation = latencies.is_some_and(|((plotted, _), (wanted, _))| plotted == wanted);
    let is_contained = match &panel.plot {
        Plot::Points(points) if points.x_kind == XKind::Percentile => is_same_operation,
        Plot::Points(_) | Plot::Stacked(_) if is_same_metric => return Some(View::Direct),
        Plot::Points(_) if *metric == Metric::Throughput && panel.metric == peak_metric() => {
            return Some(View::Peak);
        }
        Plot::Points(_) | Plot::Stacked(_) => false,
        Plot::Distributions => is_same_metric || is_same_operation,
        Plot::Timelines(_) => is_same_metric,
        // A map plots one series and its baseline, even if its trials have further series.
        Plot::Surface(_) => is_same_metric && panel.series.len() <= 2,
    };
    is_contained.then_some(View::Contained)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::predictions::Claims;
    use crate::figures::samples::{experiment, figures_of, results};
    use crate::trials::Trial;

    /// The figure for a prediction about `metric` at a bandwidth. The figure `x` plots throughput at
    /// 50 Mbit/s, `fast` at 200 Mbit/s, and `cdf` the distribution of latency at 200 Mbit/s.
    fn chosen(metric: &str, rate_mbit: u32) -> Option<(String, View)> {
        let common = "title = 't'\nseries = ['policy']\nonly.rate_mbit = 200";
        let experiment = experiment(&format!(
            "x = 'value_bytes'\ny = 'throughput'\nonly.rate_mbit = 50\n\
             [[figures]]\nid = 'fast'\nx = 'value_bytes'\ny = 'throughput'\n{common}\n\
             [[figures]]\nid = 'cdf'\nkind = 'cdf'\ny = 'put_latency'\n{common}"
        ));
        let results = results(&[(1024, 50.0), (1024, 200.0), (1024, 1000.0)]);
        let figures = figures_of(&[experiment], &results);
        let claim = format!(
            "[[claims]]\nid = 'c'\nclaim = 'c'\nsource = 's'\nexperiment = 'X'\n\
             metric = '{metric}'\nat.rate_mbit = {rate_mbit}\nabove.policy = 'craft'\n\
             below.policy = 'replicate'\ndirection = 'at_least'\nthreshold = 1"
        );
        let claims = Claims::parse("claims.toml", &claim).unwrap();
        let figures: Vec<&Figure> = figures.iter().collect();
        let trials = Trial::from_results(&results);
        let best = best_figure(&figures, &claims.claims[0], &PointTable::new(&trials))?;
        Some((best.figure.id.clone(), best.view))
    }

    #[test]
    fn a_figure_supports_a_prediction_only_with_its_trials_and_its_metric() {
        assert_eq!(chosen("throughput", 50), Some(("x".to_owned(), View::Direct)));
        assert_eq!(chosen("throughput", 200), Some(("fast".to_owned(), View::Direct)));
        assert_eq!(chosen("throughput", 1000), None);
        assert_eq!(chosen("put_p99", 200), Some(("cdf".to_owned(), View::Contained)));
        assert_eq!(chosen("put_p99", 50), None);
    }
}
