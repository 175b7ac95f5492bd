//! How well the chapter's measurements agree with the cost model, and with evidence from outside.

use super::floats::reference;
use crate::format::marks::Mark;
use crate::format::{factor_text, fixed_text, listed};
use crate::model::{Chapter, Report};
use crate::points::Point;
use distkv_core::types::WriteTo;
use distkv_experiment::bottleneck::Bottleneck;
use distkv_experiment::stats::median;
use distkv_experiment::text;

/// A throughput within this share of its prediction agrees with the model.
const TOLERANCE: f64 = 0.15;
/// The experiments that compare DistKV with something else, each with the entry for a run without it.
const OUTSIDE_EVIDENCE: [(&str, &str); 2] = [
    ("kernel-links", "validation-no-kernel-links"),
    ("other-stores", "validation-no-other-stores"),
];

/// The throughput of one point as a share of its prediction.
struct Agreement<'a> {
    figure: &'a str,
    bottleneck: Bottleneck,
    share: f64,
}

/// The title and the sentences of each topic.
pub fn topics(report: &Report<'_>, chapter: &Chapter<'_>) -> Vec<(String, Vec<String>)> {
    let topics = [
        ("validation-model", model_error(chapter)),
        ("validation-outside", outside_evidence(report)),
        ("validation-papers", papers(chapter)),
    ];
    let filled = topics.into_iter().filter(|(_, sentences)| !sentences.is_empty());
    filled.map(|(id, sentences)| (text!(id), sentences)).collect()
}

/// The plotted points, at their peak if they have one, each with the id of its figure.
fn plotted<'a>(chapter: &Chapter<'a>) -> Vec<(&'a str, Point<'a>)> {
    let mut found = Vec::new();
    for section in &chapter.sections {
        let figure = section.figures[0].figure;
        let origin = figure.origin();
        for point in section.results.points.iter().filter(|point| origin.has(point)) {
            found.push((figure.id.as_str(), point.at_peak().unwrap_or_else(|| (*point).clone())));
        }
    }
    found
}

fn model_error(chapter: &Chapter<'_>) -> Vec<String> {
    let agreement = |(figure, point): (_, Point<'_>)| {
        Some(Agreement { figure, bottleneck: point.bottleneck()?, share: point.predicted_share()? })
    };
    let all: Vec<Agreement<'_>> = plotted(chapter).into_iter().filter_map(agreement).collect();
    let on_links: Vec<_> = all.iter().filter(|found| found.bottleneck.links().is_some()).collect();
    let waiting: Vec<_> =
        all.iter().filter(|found| found.bottleneck == Bottleneck::RoundTrips).collect();
    let mut sentences = Vec::new();
    sentences.extend(agreement_sentence("validation-network-bound", &on_links));
    sentences.extend(outliers_sentence("validation-outliers", &on_links));
    sentences.extend(agreement_sentence("validation-latency-bound", &waiting));
    sentences.extend(outliers_sentence("validation-latency-outliers", &waiting));
    if !sentences.is_empty() {
        sentences.push(text!("validation-model-limits"));
    }
    sentences
}

fn agreement_sentence(id: &str, points: &[&Agreement<'_>]) -> Option<String> {
    let shares: Vec<f64> = points.iter().map(|found| found.share).collect();
    let percent = |share: f64| fixed_text(100.0 * share, 0);
    Some(text!(
        id,
        count = points.len(),
        agreeing = points.iter().filter(|found| found.agrees()).count(),
        tolerance = percent(TOLERANCE),
        median = percent(median(&shares)?),
        lowest = percent(shares.iter().copied().reduce(f64::min)?),
        highest = percent(shares.iter().copied().reduce(f64::max)?),
    ))
}

/// The sentence on the figures with `points` that depart from the model, if any do.
fn outliers_sentence(id: &str, points: &[&Agreement<'_>]) -> Option<String> {
    let outliers = points.iter().filter(|found| !found.agrees());
    let mut numbers: Vec<String> = outliers.map(|found| reference("fig", found.figure)).collect();
    numbers.dedup();
    let figures = || text!("threats-figures", count = numbers.len(), numbers = listed(&numbers));
    (!numbers.is_empty()).then(|| text!(id, figures = figures()))
}

impl Agreement<'_> {
    fn agrees(&self) -> bool {
        (self.share - 1.0).abs() <= TOLERANCE
    }
}

fn outside_evidence(report: &Report<'_>) -> Vec<String> {
    let answered = report.answered();
    let mut sentences = Vec::new();
    for (id, absence) in OUTSIDE_EVIDENCE {
        match answered.iter().find(|results| results.experiment.id == id) {
            Some(results) => {
                sentences.push(results.heading());
                sentences.extend(results.answer.for_print().into_iter().map(String::from));
            }
            None => sentences.push(text!(absence)),
        }
    }
    sentences
}

/// The published speedups, beside ours in the configuration of the CRaft paper.
fn papers(chapter: &Chapter<'_>) -> Vec<String> {
    let mut points: Vec<Point<'_>> = plotted(chapter).into_iter().map(|(_, point)| point).collect();
    points.retain(|point| {
        let trial = point.parameters();
        let is_plain = trial.workload.is_empty()
            && trial.read_share + trial.loss_percent == 0.0
            && (trial.failed_nodes, trial.write_to) == (0, WriteTo::Leader);
        let is_saturated = point.bottleneck().is_some_and(|found| found.links().is_some());
        is_plain && is_saturated && trial.clients > 1
    });
    let of_system = |policy: &'static str, code: &'static str| {
        let has = move |point: &&Point<'_>| {
            point.parameters().policy == policy && point.parameters().code == code
        };
        points.iter().filter(has)
    };
    let conditions = |point: &Point<'_>| {
        let trial = point.parameters();
        (trial.value_bytes, trial.rate_mbit, trial.delay_ms)
    };
    let speedup = |coded: &Point<'_>| {
        let mut replicated = of_system("replicate", "1+4");
        let replicated = replicated.find(|other| conditions(other) == conditions(coded))?;
        Some(coded.throughput()?.value() / replicated.throughput()?.value())
    };
    let speedups: Vec<f64> = of_system("craft", "3+2").filter_map(speedup).collect();
    let Some(ours) = median(&speedups) else { return Vec::new() };
    let citation = |key| Mark::Citation.on(key);
    vec![
        text!(
            "validation-craft",
            citation = citation("wang2020"),
            published = factor_text(2.8),
            ratio = factor_text(ours)
        ),
        text!("validation-rs-paxos", citation = citation("mu2014"), published = factor_text(2.5)),
    ]
}
