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
        let mut clauses = Vec::new();
        for stack in &bars.stacks {
            clauses.extend(largest_part(panel, bars, stack));
            let most = first_part.map_or(0.0, |(_, most)| most);
            first_part = Some((&bars.parts[0], percent(stack, 0).max(most)));
        }
        let clauses = listed(&clauses.iter().map(String::as_str).collect::<Vec<_>>());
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

/// Such as "fsync for EC 3+2 (60 % of 2.5 ms)".
fn largest_part(panel: &Panel, bars: &StackedBars, stack: &Stack) -> Option<String> {
    let largest = (0..bars.parts.len())
        .max_by(|left, right| percent(stack, *left).total_cmp(&percent(stack, *right)))?;
    let position = &panel.x_axis.values[stack.position].text;
    let bar = match panel.series.as_slice() {
        [_] => position.clone(),
        several => format!("{}, {position}", several[stack.series].legend),
    };
    let total = amount_text(stack.total.value(), bars.quantity.unit);
    Some(format!("{} for {bar} ({:.0} % of {total})", bars.parts[largest], percent(stack, largest)))
}

/// The share of one part in the height of its bar.
fn percent(stack: &Stack, part: usize) -> f64 {
    let height: f64 = stack.parts.iter().flatten().map(|part| part.value()).sum();
    match stack.parts[part] {
        Some(part) if height > 0.0 => 100.0 * part.value() / height,
        Some(_) | None => 0.0,
    }
}
