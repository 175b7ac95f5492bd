//! The answer of a section whose figure has stacked bars: the largest part of each bar.

use super::sentence::Sentence;
use crate::figures::{Figure, Panel, Plot, Stack, StackedBars};
use crate::format::{amount_text, capitalised, listed};

/// A sentence for each panel, and one on the first part. Empty unless `figure` has stacked bars.
pub fn sentences(figure: &Figure) -> Vec<Sentence> {
    let mut sentences = Vec::new();
    let mut first_part: Option<(&str, f64)> = None;
    for panel in &figure.panels {
        let Plot::Stacked(bars) = &panel.plot else { return Vec::new() };
        for stack in panel.stacks() {
            let most = first_part.map_or(0.0, |(_, most)| most);
            first_part = Some((&bars.parts[0], percent(stack, 0).max(most)));
        }
        let clauses = largest_parts(panel, bars);
        sentences.push(Sentence::new(match &panel.label {
            Some(label) => format!("At {}, the largest stage is {clauses}", label.name),
            None => format!("The largest stage is {clauses}"),
        }));
    }
    if let Some((name, most)) = first_part {
        let text = format!("{} takes at most {:.0} % of any total", capitalised(name), most.ceil());
        sentences.push(Sentence::new(text));
    }
    sentences
}

/// Each part that is the largest of some bar, with these bars.
fn largest_parts(panel: &Panel, bars: &StackedBars) -> String {
    let mut clauses = Vec::new();
    for (part, name) in bars.parts.iter().enumerate() {
        let is_largest = |&stack: &Stack<'_>| {
            (0..bars.parts.len()).all(|other| percent(stack, other) <= percent(stack, part))
        };
        let stacks = panel.stacks().into_iter().filter(is_largest);
        let shares: Vec<String> = stacks.map(|stack| share(panel, bars, stack, part)).collect();
        if !shares.is_empty() {
            clauses.push(format!("{name}, with {}", listed(&shares)));
        }
    }
    clauses.join(", or ")
}

/// Such as "60 % of 2.5 ms for EC 3+2".
fn share(panel: &Panel, bars: &StackedBars, stack: Stack<'_>, part: usize) -> String {
    let position = &panel.x_value(stack.total).text;
    let bar = match panel.series.as_slice() {
        [_] => position.clone(),
        several => format!("{}, {position}", several[stack.total.series].legend),
    };
    let total = amount_text(stack.total.y.value(), bars.quantity.unit);
    format!("{:.0} % of {total} for {bar}", percent(stack, part))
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
        let texts: Vec<String> = found.iter().map(Sentence::to_string).collect();
        insta::assert_snapshot!(texts.join("\n"));
    }
}
