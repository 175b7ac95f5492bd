//! `summary.md`, which has the answers of a run with their methods, and the warnings about its trials.

use super::answers::{Answered, Sources};
use super::caption::{baseline, doubt, label, note};
use super::cost::Prices;
use super::data::{FigureData, ratio_text};
use super::markdown::text as escaped;
use super::quantity::STOLEN_SHARE;
use super::remarks::{
    BEYOND_BOUND, STOLEN, VIOLATION, distortions, remarks, unlike_trace, violation,
};
use super::result::TrialResult;
use super::sentences::{Said, finding};
use super::table::{Field, Table};
use super::{cost_table, findings, model_error, noise_floor};
use crate::text::predictions;
use distkv_bench::Phase;
use distkv_experiment::spec::Experiment;
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// The text of `summary.md` without costs; figures are linked relative to the output directory.
pub fn markdown(
    experiments: &[Experiment],
    figures: &[FigureData],
    results: &[TrialResult],
    set_aside: &[TrialResult],
) -> String {
    priced(experiments, figures, results, set_aside, None)
}

/// Same as [`markdown`], with the cost of operations if there are `prices`.
pub fn priced(
    experiments: &[Experiment],
    figures: &[FigureData],
    results: &[TrialResult],
    set_aside: &[TrialResult],
    prices: Option<&Prices>,
) -> String {
    let (catalogue, usual) = (&findings::built_in_catalogue(), Prices::built_in());
    let Some(known) = prices.or(usual.as_ref().ok()) else { return String::new() };
    let sources = Sources { experiments, catalogue, results, prices: known, predictions: &[] };
    let answers = Answered::all(sources, &Vec::from_iter(figures));
    of_answers(&answers, results, set_aside, prices)
}

/// Same as [`priced`], for these `answers`.
pub(crate) fn of_answers(
    answers: &[Answered<'_>],
    results: &[TrialResult],
    set_aside: &[TrialResult],
    prices: Option<&Prices>,
) -> String {
    let mut text = "# Results\n".to_owned();
    text.extend(warnings(results).lines().map(|line| escaped(line) + "\n"));
    for answer in answers {
        let Said { sentences, table, notes } = &answer.said;
        let _ = writeln!(
            text,
            "\n## {}\n\n{}",
            escaped(&answer.question),
            escaped(&sentences.join(" "))
        );
        text.extend(table.iter().map(|table| format!("\n{}", table.markdown())));
        text.extend((!notes.is_empty()).then(|| format!("\n{}\n", escaped(&notes.join(" ")))));
        let _ = writeln!(
            text,
            "\n<details><summary>Figures, method and predictions</summary>\n\n{}\n</details>",
            method(answer, results, set_aside, prices)
        );
    }
    text.push_str("\n## About the numbers\n");
    text.push_str("\nNumbers are geometric means over trials, with 95 % intervals in brackets.");
    let is_shared = |one: &TrialResult| one.provenance.shared_machine;
    text.push_str(if results.is_empty() || results.iter().any(is_shared) {
        " All nodes share one machine: ratios on bare loopback are not those of a cluster.\n"
    } else {
        " Nodes run on machines of their own.\n"
    });
    let simulated = results.iter().filter(|one| one.provenance.simulated).count();
    if simulated > 0 {
        let _ = writeln!(text, "{simulated} of {} trials were simulated.", results.len());
    }
    text.push_str(&histories(results));
    text.push_str(&noise_floor::paragraph(results));
    text.push_str(&model_error::paragraph(results));
    if let Some(prices) = prices {
        let _ = writeln!(text, "\nPrices: {}.", escaped(&prices.source));
    }
    text
}

/// All that stands behind an answer: its figures, trials, predictions, ratios and costs.
fn method(
    answer: &Answered<'_>,
    results: &[TrialResult],
    set_aside: &[TrialResult],
    prices: Option<&Prices>,
) -> String {
    let (experiment, mut text) = (answer.experiment, String::new());
    let figures = || answer.main.iter().chain(&answer.further);
    for data in figures() {
        let [title, found, note] =
            [&data.title, &answer.finding(data), &note(data)].map(|one| escaped(one));
        let _ = writeln!(text, "- [{title}](figures/{}.svg): {found} Method: {note}.", data.id);
    }
    let ours = results.iter().filter(|result| result.trial.experiment == experiment.id);
    let invalid = ours.clone().filter(|result| !result.is_valid()).count();
    let _ = write!(text, "\n{} trials, {invalid} invalid and left out", ours.count());
    let _ = match set_aside.iter().filter(|one| one.trial.experiment == experiment.id).count() {
        0 => writeln!(text, "."),
        count => writeln!(text, "; {count} more were invalid and run again (`invalid/`)."),
    };
    if !experiment.claim.is_empty() {
        let _ = writeln!(text, "\nExpected before the run: {}", escaped(&experiment.claim));
    }
    for notice in crate::figure::unmatched(std::slice::from_ref(experiment), results) {
        let _ = writeln!(text, "\nNote on {}.", escaped(&notice));
    }
    // Stores are compared by their gains, which the answer's table has.
    let has_ratios = |data: &&&FigureData| {
        data.tolerance().is_none() || findings::agreement::gains(data).is_empty()
    };
    let ratios = figures().filter(has_ratios).flat_map(|data| {
        data.ratios.iter().zip(data.ratio_signs()).map(|(ratio, sign)| {
            let measured = label(&data.metric);
            let value = format!("{sign}{}{}", ratio_text(&ratio.ratio), doubt(data));
            let cells =
                [&data.title, &measured, &ratio.x_text, &ratio.series, baseline(data), &value];
            Vec::from(cells.map(Field::plain))
        })
    });
    let ratios =
        Table::for_people(["figure", "measured", "at", "series", "baseline", "ratio"], ratios);
    let tables = [predictions::table(&answer.predictions), ratios];
    for table in tables.iter().filter(|table| !table.rows.is_empty()) {
        let _ = write!(text, "\n{}", table.markdown());
    }
    if let Some(costs) = prices.and_then(|prices| cost_table::of(experiment, results, prices)) {
        let _ =
            write!(text, "\nAn operation takes, on all nodes together:\n\n{}", costs.markdown());
    }
    if let Some((table, notes)) = answer.whole_table() {
        let _ = writeln!(text, "\n{}\n{}", table.markdown(), escaped(&notes));
    }
    text
}

/// A paragraph for each condition of the machine that has distorted valid trials; else empty.
pub fn warnings(results: &[TrialResult]) -> String {
    let valid = || results.iter().filter(|result| result.is_valid());
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for distortion in valid().flat_map(distortions) {
        *counts.entry(distortion.warning).or_default() += 1;
    }
    let beyond = valid().filter(|result| remarks(result).contains(&BEYOND_BOUND)).count();
    let why = format!("Their throughput is {BEYOND_BOUND}, so do not rely on their points.");
    counts.extend((beyond > 0).then_some((why, beyond)));
    let unlike = Vec::from_iter(valid().map(unlike_trace).filter(|count| *count > 0));
    counts.extend(unlike.iter().max().map(|most| {
        let why = format!(
            "Up to {most} of their operations failed or had another answer than in the trace."
        );
        (why, unlike.len())
    }));
    let said = |(warning, count)| {
        format!("\nWarning for {count} of {} trials: {warning}\n", valid().count())
    };
    counts
        .into_iter()
        .map(said)
        .chain([stolen_time(results), model_error::costs(results)])
        .collect()
}

/// A paragraph on the histories of the trials with faults; empty if there are none.
pub(crate) fn histories(results: &[TrialResult]) -> String {
    let metric = super::metric::Metric::Quantity(super::quantity::LINEARIZABLE_COUNT.to_owned());
    let own = results.iter().filter(|result| result.shared_with.is_none());
    let counts = Vec::from_iter(own.filter_map(|result| metric.of(result)));
    let (trials, operations) = (counts.len(), counts.iter().sum::<f64>());
    match results.iter().filter_map(violation).count() {
        0 if trials == 0 => String::new(),
        0 => format!(
            "\nIn {trials} trials with faults, {operations} operations were found linearizable.\n"
        ),
        count => format!("\nThe histories of {count} trials with faults are {VIOLATION}.\n"),
    }
}

/// A warning if the host of a virtual machine withheld its cores from valid trials; else empty.
pub fn stolen_time(results: &[TrialResult]) -> String {
    let valid = || results.iter().filter(|result| result.is_valid());
    let marked = valid().filter(|result| remarks(result).contains(&STOLEN));
    let share = |result: &TrialResult| result.phase(Phase::Run)?.numbers.get(STOLEN_SHARE).copied();
    let shares: Vec<f64> = marked.filter_map(share).collect();
    let Some(most) = shares.iter().copied().reduce(f64::max) else { return String::new() };
    format!(
        "\nThe host of this virtual machine was busy: {STOLEN} in {} of {} trials, up to {:.0} %. \
         That distorts speeds and their ratios. Measure again later, with a new --out.\n",
        shares.len(),
        valid().count(),
        most * 100.0
    )
}

/// A line per figure, then the findings.
pub fn brief(figures: &[FigureData]) -> String {
    sentences(figures) + "\n" + &findings::list(figures)
}

/// A line per figure.
pub(crate) fn sentences(figures: &[FigureData]) -> String {
    figures.iter().map(|data| format!("{}: {}\n", data.id, finding(data))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::sample::sample;
    use distkv_experiment::trial::TrialConfig;

    #[test]
    fn a_run_on_a_busy_host_says_so_before_its_findings() {
        let results = [0.01, 0.4, 0.2].map(|share| {
            let mut result = sample("X", 0, TrialConfig::default(), 900);
            result.phases[1].numbers.insert(STOLEN_SHARE.to_owned(), share);
            result
        });
        let text = markdown(&[], &[], &results, &[]);
        assert!(text.contains("stolen in 2 of 3 trials, up to 40 %"), "{text}");
        assert!(!markdown(&[], &[], &results[..1], &[]).contains("stolen"));
    }
}
