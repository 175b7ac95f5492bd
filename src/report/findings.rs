//! The findings of a run: the first questions of a reader, each answered from the data of a figure.
//!
//! The answers follow from the data alone: if coding loses in a run, the answer says so.

use super::caption::{capitalised, number_text, sentence, what};
use super::data::{Cell, Distribution, FigureData, Plot, Points, Ratio, Surface, short};
use super::metric::{Metric, Unit};
use super::stats::Estimate;
use distkv_core::types::Code;
use std::collections::BTreeSet;
use std::fmt::Write as _;

/// A question with its answer.
#[derive(Clone, Debug)]
pub struct Finding<'a> {
    /// The question in words.
    pub question: String,
    /// The answer: one sentence with its numbers.
    pub answer: String,
    /// The figure that the numbers are from.
    pub figure: &'a FigureData,
}

/// Number of findings: as many as a reader takes in at once.
const COUNT: usize = 5;

/// Questions with the figures that answer them, the preferred figure first. Questions whose answer
/// only a measurement gives come before the gain on a slow link, which arithmetic predicts.
const QUESTIONS: [(&str, &[&str]); COUNT] = [
    ("What do slow disks change?", &["e18-throughput"]),
    ("What does packet loss change?", &["e5-throughput"]),
    ("What do reads cost that miss the cache?", &["e12-reads", "e10-read-p50"]),
    ("How long does a leader's death stop writes?", &["e9-first-commit"]),
    ("When does coding pay?", &["e2-break-even", "e1-throughput"]),
];

/// Experiments by question, in the order of the report. All other experiments come last.
pub const STORY: [(&str, &[&str]); 4] = [
    (
        "When does coding pay?",
        &[
            "E2",
            "E18",
            "E18-size",
            "E19",
            "E1",
            "E6",
            "E6-seven",
            "E20",
            "E11-capacity",
            "E11",
            "E8",
            "E8-best",
            "E8-puts",
            "E8-floors",
            "E8-new",
            "E8-aged",
            "E8-aged-small",
            "E8-reads",
            "E8-unsynced",
            "E8-sockets",
            "E1-storage",
            "E1-data",
            "E1-growth",
            "E1-stalls",
            "E1-cores",
            "E1-direct",
            "E1-compaction",
            "E1-large",
            "E1-sockets",
            "S2",
            "S3",
            "S4",
        ],
    ),
    (
        "What does it cost?",
        &[
            "E3",
            "S5",
            "E4",
            "E4-policies",
            "E4-sealed",
            "E12-reads",
            "E14",
            "E12",
            "E7",
            "E7-e2e",
            "E16",
            "E16-pipelines",
            "E16-latency",
            "E16-connections",
            "E16-reads",
        ],
    ),
    (
        "What happens under failures?",
        &[
            "E9",
            "E9-time",
            "E10",
            "E10-many",
            "E10-repair",
            "E10-return",
            "E5",
            "E13",
            "E17",
            "E15",
            "E16-failures",
        ],
    ),
    ("How is it checked?", &["AA", "S1"]),
];

/// The position of an experiment in [`STORY`].
pub fn rank(experiment: &str) -> usize {
    let all = STORY.iter().flat_map(|chapter| chapter.1);
    all.clone().position(|known| *known == experiment).unwrap_or(all.count())
}

/// The answers that these figures give. If they are fewer than `COUNT`, the first figure of each
/// further experiment adds its caption.
pub fn findings<'a>(figures: &[&'a FigureData]) -> Vec<Finding<'a>> {
    let of = |(question, ids): &(&str, &[&str])| {
        let figure = ids.iter().find_map(|id| figures.iter().find(|data| data.id == **id))?;
        let figure: &'a FigureData = figure;
        Some(Finding { question: (*question).to_owned(), answer: answer(figure), figure })
    };
    let mut found: Vec<Finding<'a>> = QUESTIONS.iter().filter_map(of).collect();
    let mut told: BTreeSet<&str> = found.iter().map(|one| one.figure.experiment.as_str()).collect();
    let mut others = figures.to_vec();
    others.sort_by_key(|data| rank(&data.experiment));
    for figure in others {
        if found.len() < COUNT && told.insert(&figure.experiment) {
            let question = format!("{}: {}.", figure.experiment, figure.title);
            found.push(Finding { question, answer: sentence(figure), figure });
        }
    }
    found
}

/// The findings as a numbered list; empty when there is none.
pub fn list(figures: &[FigureData]) -> String {
    let mut text = String::new();
    let figures: Vec<&FigureData> = figures.iter().collect();
    for (index, one) in findings(&figures).iter().enumerate() {
        let Finding { question, answer, figure } = one;
        let _ = writeln!(text, "{}. {question} {answer} ({})", index + 1, figure.id);
    }
    text
}

fn answer(data: &FigureData) -> String {
    let text = match &data.plot {
        Plot::Surface(surface) => over_surface(&data.metric, surface),
        Plot::Points(_) if !data.ratios.is_empty() => over_baseline(data),
        Plot::Points(points) => by_code(data, points),
        Plot::Distributions(all) => Some(medians(&data.metric, all)),
        Plot::Stacked(_) | Plot::Timeline(_) | Plot::Facets(_) => None,
    };
    text.map_or_else(|| sentence(data), |text| format!("{text}."))
}

/// The median with its interval, `2.99 (2.98-3.00)`; the median alone if there is no interval or if
/// both ends read the same.
fn number(of: &Estimate, shown: impl Fn(f64) -> String) -> String {
    match (of.low, of.high) {
        (Some(low), Some(high)) if shown(low) != shown(high) => {
            format!("{} ({}-{})", shown(of.median), shown(low), shown(high))
        }
        (Some(_) | None, _) => shown(of.median),
    }
}

/// The least factor that counts as a gain: a smaller one is not worth a change.
const GAIN: f64 = 1.1;

/// The ratio at small x with large y and at large x with small y, and the number of places where
/// the series is ahead.
fn over_surface(metric: &Metric, surface: &Surface) -> Option<String> {
    let at = |x: usize, y: usize| surface.cells.iter().find(|cell| (cell.x, cell.y) == (x, y));
    let (right, top) = (surface.xs.len().checked_sub(1)?, surface.ys.len().checked_sub(1)?);
    let text = |cell: &Cell| {
        let (x, y) = (&surface.xs[cell.x].1, &surface.ys[cell.y].1);
        (number(&cell.ratio, short), format!("{x} and {y}"))
    };
    // The interval, if there is one, must exclude 1.
    let is_clear = |ratio: &Estimate| {
        ratio.low.zip(ratio.high).is_none_or(|(low, high)| low > 1.0 || high < 1.0)
    };
    let is_ahead = |cell: &&Cell| match metric.more_is_better() {
        Some(false) => is_clear(&cell.ratio) && cell.ratio.median * GAIN <= 1.0,
        Some(true) | None => is_clear(&cell.ratio) && cell.ratio.median >= GAIN,
    };
    let (ahead, all) = (surface.cells.iter().filter(is_ahead).count(), surface.cells.len());
    let ((most, there), (least, here)) = (text(at(0, top)?), text(at(right, 0)?));
    let (series, baseline, what) = (&surface.series, &surface.baseline, what(metric));
    Some(format!(
        "{series} has {most} times the {what} of {baseline} at {there}, {least} times at {here}; \
         it is ahead by a tenth or more at {ahead} of {all} measured places"
    ))
}

/// The ratio to the baseline at both ends of the axis, for the `craft` series (for all if there is
/// none).
fn over_baseline(data: &FigureData) -> Option<String> {
    let baseline = data.baseline.as_deref()?;
    let mut names: Vec<&str> = Vec::new();
    for ratio in &data.ratios {
        if !names.contains(&ratio.series.as_str()) {
            names.push(&ratio.series);
        }
    }
    if names.iter().any(|name| name.contains("craft")) {
        names.retain(|name| name.contains("craft"));
    }
    let what = what(&data.metric);
    let is_label = data.axes.first().is_some_and(|axis| axis.key == "label");
    let place = |ratio: &Ratio| match is_label {
        true => format!("'{}'", ratio.x_text),
        false => ratio.x_text.clone(),
    };
    let text = |(index, name): (usize, &str)| {
        let own: Vec<&Ratio> = data.ratios.iter().filter(|ratio| ratio.series == name).collect();
        let (first, last) = (own.first()?, own.last()?);
        let [one, two] = [first, last].map(|ratio| number(&ratio.ratio, short));
        // Only the text of the first series names the metric and the baseline.
        let of = if index == 0 { format!(" the {what} of {baseline}") } else { String::new() };
        let start = format!("{name} has {one} times{of} at {}", place(first));
        Some(match own.len() {
            1 => start,
            _ => format!("{start}, {two} times at {}", place(last)),
        })
    };
    let texts: Vec<String> = names.into_iter().enumerate().filter_map(text).collect();
    Some(texts.join("; "))
}

/// Full copies compared with the code that stores the fewest bytes on as many nodes.
fn by_code(data: &FigureData, points: &Points) -> Option<String> {
    let all = points.series.iter().flat_map(|line| &line.points);
    let coded = all.filter_map(|point| Some((point.x_text.parse::<Code>().ok()?, point)));
    let coded: Vec<_> = coded.collect();
    let copies = coded.iter().filter(|at| at.0.k() == 1).max_by_key(|at| at.0.n())?;
    let is_twin = |at: &&(Code, _)| at.0.n() == copies.0.n() && at.0.k() > 1;
    let best = coded.iter().filter(is_twin).max_by_key(|at| at.0.k())?;
    let value = |at: &(Code, &super::data::Point)| number(&at.1.y, number_text);
    let unit = data.metric.unit_kind();
    let unit = if unit == Unit::PerByte { "bytes for a user byte" } else { unit.symbol() };
    Some(format!(
        "{} {unit} with the code {}, {} with full copies on as many nodes",
        value(best),
        best.1.x_text,
        value(copies)
    ))
}

fn medians(metric: &Metric, all: &[Distribution]) -> String {
    let text = |one: &Distribution| {
        let name = one.name.rsplit_once(", n=").map_or(one.name.as_str(), |split| split.0);
        format!("{} {} with {name}", number(&one.median, number_text), metric.unit_kind())
    };
    let texts = all.iter().map(text).collect::<Vec<_>>().join(", ");
    format!("{}, in the median: {texts}", capitalised(&what(metric)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::spec::Experiment;

    #[test]
    fn every_built_in_experiment_has_a_place_and_slow_disks_are_near_the_front() {
        let all = Experiment::built_in().unwrap();
        let ids = all.iter().map(|experiment| experiment.id.as_str());
        let last = rank("no experiment");
        let lost: Vec<&str> = ids.filter(|id| rank(id) == last).collect();
        assert!(lost.is_empty(), "in no chapter of STORY: {lost:?}");
        assert!(rank("E18") < 3 && rank("E8-best") == rank("E8") + 1);
    }
}
