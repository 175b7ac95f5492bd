//! The answer of a section whose figure has stacked bars: the largest part of each bar.

use super::{Draft, table};
use crate::analysis::figure::FigureAnalysis;
use crate::figures::{Figure, Panel, Plot, Stack, StackedBars};
use crate::format::{amount_text, capitalised, listed};
use crate::trials::ParameterList;
use distkv_experiment::text;

pub(super) fn answer(main: &FigureAnalysis<'_>) -> Draft {
    let (table, notes) = table::build(&main.datasets, &[], &ParameterList::default());
    Draft { sentences: sentences(main.figure), table, notes, ..Draft::default() }
}

/// The sentences of each panel, and one on the first part.
fn sentences(figure: &Figure) -> Vec<String> {
    let Plot::Stacked(bars) = &figure.first_panel().plot else { return Vec::new() };
    let mut sentences: Vec<String> =
        figure.panels.iter().flat_map(|panel| largest_parts(panel, bars)).collect();
    let stacks = figure.panels.iter().flat_map(Panel::stacks);
    let most = stacks.map(|stack| percent(stack, 0)).fold(0.0, f64::max).ceil();
    sentences.push(capitalised(&text!("stages-first", stage = &bars.parts[0], percent = most)));
    sentences
}

/// A sentence for each part that is the largest of some bar.
fn largest_parts(panel: &Panel, bars: &StackedBars) -> Vec<String> {
    let id = if panel.label.is_some() { "stages-largest-in-panel" } else { "stages-largest" };
    let mut sentences = Vec::new();
    for (part, name) in bars.parts.iter().enumerate() {
        let is_largest = |&stack: &Stack<'_>| {
            (0..bars.parts.len()).all(|other| percent(stack, other) <= percent(stack, part))
        };
        let stacks = panel.stacks().into_iter().filter(is_largest);
        let shares: Vec<String> = stacks.map(|stack| share(panel, bars, stack, part)).collect();
        if !shares.is_empty() {
            sentences.push(text!(id, panel = panel.name(), stage = name, shares = listed(&shares)));
        }
    }
    sentences
}

/// Such as "60 % of 2.5 ms for EC 3+2".
fn share(panel: &Panel, bars: &StackedBars, stack: Stack<'_>, part: usize) -> String {
    let position = &panel.x_value(stack.total).text;
    let bar = match panel.series.as_slice() {
        [_] => position.clone(),
        several => format!("{}, {position}", several[stack.total.series].legend),
    };
    let total = amount_text(stack.total.y.value(), bars.quantity.unit);
    text!("stages-share", percent = percent(stack, part).round(), total = total, system = bar)
}

/// The share of one part in the height of its bar.
fn percent(stack: Stack<'_>, part: usize) -> f64 {
    let height: f64 = stack.parts.iter().map(|part| part.y.value()).sum();
    match stack.part(part) {
        Some(part) if height > 0.0 => 100.0 * part / height,
        Some(_) | None => 0.0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::{built_in, figure};
    use distkv_experiment::sample::sample;

    #[test]
    fn the_answer_names_the_largest_stage_of_each_bar() {
        let (experiments, _) = built_in(&["chapter-stages"]);
        let mut results = Vec::new();
        for trial in experiments[0].trials(1).unwrap() {
            let is_fast = trial.config.policy == "craft" && trial.config.rate_mbit > 50.0;
            let times =
                if is_fast { [25.0, 75.0, 300.0, 100.0] } else { [100.0, 100.0, 200.0, 600.0] };
            let mut result = sample(&trial.experiment, trial.repeat, trial.config, 900);
            for (stage, time) in ["encode", "wire", "sync", "quorum"].into_iter().zip(times) {
                result.phases[1].numbers.insert(format!("stage_{stage}_us"), time);
            }
            results.push(result);
        }
        let found = sentences(&figure(&experiments[0], &results));
        insta::assert_snapshot!(found.join("\n"));
    }
}
