//! The summary at the end of a run: a table per experiment in Markdown, and a short text for the
//! terminal.

use super::caption::{doubt, label, note};
use super::cost::Prices;
use super::data::{FigureData, ratio_text};
use super::markdown::text as escaped;
use super::quantity::STOLEN_SHARE;
use super::remarks::{
    BEYOND_BOUND, STOLEN, VIOLATION, distortions, remarks, unlike_trace, violation,
};
use super::result::TrialResult;
use super::{cost_table, findings, model_error, noise_floor, sentences};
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
    listed(experiments, &findings::list(figures), figures, results, set_aside, prices)
}

/// Same as [`priced`], beginning with these `answers`.
pub(crate) fn listed(
    experiments: &[Experiment],
    answers: &str,
    figures: &[FigureData],
    results: &[TrialResult],
    set_aside: &[TrialResult],
    prices: Option<&Prices>,
) -> String {
    let mut text = "# Results\n\n".to_owned();
    for line in answers.lines() {
        let indent = if line.starts_with(' ') { "  " } else { "" };
        let _ = writeln!(text, "{indent}- {}", escaped(line.trim_start()));
    }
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
    text.extend(warnings(results).lines().map(|line| escaped(line) + "\n"));
    text.push_str(&histories(results));
    text.push_str(&noise_floor::paragraph(results));
    text.push_str(&model_error::paragraph(results));
    if let Some(prices) = prices {
        let _ = writeln!(text, "\nPrices: {}.", escaped(&prices.source));
    }
    for experiment in experiments {
        let drawn = || {
            let is_ours = |data: &&FigureData| experiment.figures.iter().any(|f| f.id == data.id);
            figures.iter().filter(is_ours)
        };
        if drawn().next().is_none() {
            continue;
        }
        let _ =
            writeln!(text, "\n## {}: {}\n", escaped(&experiment.id), escaped(&experiment.title));
        if !experiment.claim.is_empty() {
            let _ = writeln!(text, "Expected before the run: {}\n", escaped(&experiment.claim));
        }
        let ours = results.iter().filter(|result| result.trial.experiment == experiment.id);
        let invalid = ours.clone().filter(|result| !result.is_valid()).count();
        let _ = write!(text, "{} trials, {invalid} invalid and left out", ours.count());
        let again = set_aside.iter().filter(|result| result.trial.experiment == experiment.id);
        match again.count() {
            0 => text.push_str(".\n\n"),
            count => {
                let _ = writeln!(text, "; {count} more were invalid and run again (`invalid/`).\n");
            }
        }
        if drawn().any(|data| !data.ratios.is_empty()) {
            text.push_str("| figure | measured | at | series | baseline | ratio |\n");
            text.push_str("| --- | --- | --- | --- | --- | --- |\n");
            for data in drawn() {
                let (label, baseline) =
                    (label(&data.metric), super::caption::baseline(data).to_owned());
                for ratio in &data.ratios {
                    let value = ratio_text(&ratio.ratio) + &doubt(data);
                    let cells =
                        [&data.title, &label, &ratio.x_text, &ratio.series, &baseline, &value];
                    let _ = writeln!(text, "| {} |", cells.map(|cell| escaped(cell)).join(" | "));
                }
            }
            text.push('\n');
        }
        for notice in crate::figure::unmatched(std::slice::from_ref(experiment), results) {
            if notice.contains("no ratio") {
                let _ = writeln!(text, "Note on {}.\n", escaped(&notice));
            }
        }
        if let Some(prices) = prices {
            text.push_str(&cost_table::markdown(experiment, results, prices));
        }
        for data in drawn() {
            let id = &data.id;
            let _ = writeln!(
                text,
                "- [{}](figures/{id}.svg): {} Method: {}.",
                escaped(&data.title),
                escaped(&sentences::answer(data)),
                escaped(&note(data))
            );
        }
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
    figures.iter().map(|data| format!("{}: {}\n", data.id, sentences::answer(data))).collect()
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
