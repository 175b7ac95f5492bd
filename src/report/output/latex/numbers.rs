//! `numbers.tex`, which defines `\result{NAME}` for every number of the answers and the figures.

use super::Characters;
use crate::format::escape;
use crate::format::marks;
use crate::model::Report;
use crate::text::results::{self, NamedResult, slug};
use askama::Template;
use distkv_experiment::text;
use std::collections::BTreeSet;

#[derive(Template)]
#[template(path = "numbers.tex", syntax = "latex")]
struct NumbersFile<'a> {
    run: &'a str,
    characters: Characters,
    groups: Vec<Group>,
}

/// The results of an answer or a figure, with their whole names.
struct Group {
    heading: String,
    results: Vec<NamedResult>,
}

/// The text of the file for the `run` of this name.
pub fn text(run: &str, report: &Report<'_>) -> String {
    let mut groups = Vec::new();
    for experiment in report.answered() {
        let prefix = slug(experiment.experiment.short_id());
        let answer = &experiment.answer;
        let mut of_answer = vec![NamedResult::new("answer", answer.for_print().join(" "))];
        of_answer.extend(answer.results.iter().cloned());
        groups.push(Group::new(experiment.heading(), &prefix, of_answer));
        for (index, shown) in experiment.figures.iter().enumerate() {
            let figure = shown.figure;
            let is_of_section = index == 0 && experiment.experiment.is_section;
            let prefix = if is_of_section { prefix.clone() } else { slug(&figure.id) };
            groups.push(Group::new(figure.title.clone(), &prefix, results::of_figure(figure)));
        }
    }
    // The first definition of each name counts.
    let mut names = BTreeSet::new();
    for group in &mut groups {
        group.results.retain(|result| names.insert(result.name.clone()));
    }
    let results = groups.iter().flat_map(|group| &group.results);
    let texts: String = results.map(|result| marks::without_marks(&result.text)).collect();
    let characters = Characters::of(&(texts + &text!("latex-not-measured")));
    NumbersFile { run, characters, groups }.to_string()
}

impl Group {
    fn new(heading: String, prefix: &str, mut results: Vec<NamedResult>) -> Self {
        for result in &mut results {
            let parts = std::iter::once(prefix).chain(result.name.split('/'));
            let parts: Vec<&str> = parts.filter(|part| !part.is_empty()).collect();
            result.name = parts.join("/");
        }
        Self { heading, results }
    }
}
