//! The generic verdict on a figure, with which its caption begins.

use super::answer::sentence::Sentence;
use super::answer::{agreement, caveats, generic, reliability};
use crate::analysis::caveat;
use crate::analysis::comparison::Comparison;
use crate::analysis::dataset::Dataset;
use crate::analysis::figure::FigureAnalysis;

/// What a figure shows, with its caveat. Empty if it should show an agreement, and lacks the
/// numbers.
pub fn finding(analysis: &FigureAnalysis<'_>) -> String {
    reliability::qualified(analysis.figure, &sentences(analysis)).join(" ")
}

fn sentences(analysis: &FigureAnalysis<'_>) -> Vec<Sentence> {
    let datasets: Vec<&Dataset<'_>> = analysis.datasets.iter().collect();
    // Only a load curve has no dataset.
    let Some((dataset, others)) = datasets.split_first() else {
        return vec![Sentence::new(
            "Each line joins the client counts of one system, which double from point to point",
        )];
    };
    if analysis.figure.tolerance.is_some() {
        return agreement::without_question(analysis.figure);
    }
    if let Some(part) = analysis.largest_part() {
        return vec![Sentence::new(format!(
            "The largest part is {}, with {:.0} % of a bar on average",
            part.name,
            100.0 * part.share
        ))];
    }
    let Some(comparison) = Comparison::for_best_system(dataset) else {
        return vec![generic::value_range(dataset)];
    };
    let mut sentences = vec![generic::verdict(&comparison)];
    if let Some(caveat) = caveat::in_numbers(&comparison, others) {
        sentences.push(caveats::sentence(&comparison, &caveat));
    }
    sentences
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples;

    #[test]
    fn a_caption_of_cases_tells_of_the_worst_wherever_it_stands() {
        let experiment = samples::experiment(
            "kind = 'bars'\nx = 'label'\nx_label = 'failed nodes'\ny = 'throughput'",
        );
        let mut results = Vec::new();
        for (label, share) in [("0", 1.0), ("1", 0.25), ("2", 0.5)] {
            for mut result in samples::results(&[(1024, 0.0)]) {
                result.trial.config.label = label.to_owned();
                if result.trial.config.policy == "craft" {
                    result.phases[1].throughput_ops_per_s *= share;
                }
                results.push(result);
            }
        }
        let figure = samples::figure(&experiment, &results);
        insta::assert_snapshot!(finding(&FigureAnalysis::new(&figure)));
    }
}
