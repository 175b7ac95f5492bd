//! `evaluation.tex` and `tables.tex`, which a thesis includes, and the documents `main.tex` and
//! `supplement.tex`.

use super::document::{self, Document, Heading, Part, running_head};
use super::floats::{self, Float, reference};
use super::references::{self, BibFile};
use super::{frame, numbers, paper, threats};
use crate::figures::FigureError;
use crate::figures::break_even::BreakEvenPanel;
use crate::model::{Chapter, ExperimentReport, Report, Section};
use crate::render::plot::Theme;
use crate::text::break_even;
use crate::text::caption::shared_setup;
use crate::text::results::slug;
use distkv_experiment::atomic_file::write_generated;
use distkv_experiment::text;
use std::path::Path;

/// The names of the files that are written here or by the appendix, without `.tex`.
pub const FILES: [&str; 6] = ["evaluation", "tables", "numbers", "main", "supplement", "appendix"];

/// Writes the files into `dir`, which has the drawings of all figures. `run` is the name that
/// qualifies their labels and numbers.
pub fn write(dir: &Path, run: &str, report: &Report<'_>, theme: &Theme) -> Result<(), FigureError> {
    let chapter = Chapter::new(report);
    let (text, tables) = evaluation(report, &chapter, theme);
    let heading = Some(Heading::new(text!("tables-title"), "distkv-tables"));
    let paragraphs = vec![vec![text!("tables-introduction")].into()];
    let appendix = [Part { heading, paragraphs, floats: tables }];
    let [evaluation, tables] = document::bodies(run, [&text, &appendix]);
    let supplement = document::body(run, &supplement(&chapter, theme));
    let document = |name, title, body: Option<&str>| {
        let references =
            if body.is_none() { references::cited_in(&evaluation) } else { Vec::new() };
        Document { name, title, body, references, theme }.to_string()
    };
    // Without sections, `main.tex` is the place from which users copy figures and captions.
    let main = if report.has_sections() { None } else { Some(evaluation.as_str()) };
    for (name, text) in [
        ("numbers.tex", &numbers::text(run, report)),
        ("main.tex", &document("main", text!("chapter-title"), main)),
        ("supplement.tex", &document("supplement", text!("supplement-title"), Some(&supplement))),
        ("evaluation.tex", &evaluation),
        ("references.bib", &BibFile.to_string()),
    ] {
        write_generated(&dir.join(name), text.as_bytes())?;
    }
    if report.has_sections() {
        write_generated(&dir.join("tables.tex"), tables.as_bytes())?;
        paper::write_diagram(dir, frame::DIAGRAM, &chapter.systems, theme)?;
    }
    Ok(())
}

/// The text of the evaluation, and the tables of data that a run with sections moves to an appendix.
fn evaluation(
    report: &Report<'_>,
    chapter: &Chapter<'_>,
    theme: &Theme,
) -> (Vec<Part>, Vec<Float>) {
    if chapter.sections.is_empty() {
        return (vec![only_text(text!("chapter-without-figures"))], Vec::new());
    }
    let mut tables = Vec::new();
    let mut without_tables = |mut part: Part| {
        if report.has_sections() {
            tables.extend(part.floats.extract_if(.., |float| float.is_table()));
        }
        part
    };
    let mut parts = frame::opening(report, chapter);
    let groups = chapter.sections.chunk_by(|section, next| group(section) == group(next));
    for (sections, number) in groups.zip(1..) {
        if let Some(title) = group(&sections[0]) {
            let heading = Some(Heading::new(title.to_owned(), &format!("distkv-part-{number}")));
            parts.push(Part { heading, ..Part::default() });
        }
        for own in sections {
            parts.push(without_tables(section(own, theme, report.has_sections())));
        }
    }
    let threats = without_tables(threats::section(report, chapter));
    parts.extend(frame::closing(report, chapter, threats));
    (parts, tables)
}

/// The heading that `section` shares with its neighbours.
fn group<'a>(section: &Section<'a>) -> Option<&'a str> {
    let experiment = section.results.experiment;
    experiment.part.as_deref().filter(|_| experiment.is_section)
}

fn supplement(chapter: &Chapter<'_>, theme: &Theme) -> Vec<Part> {
    if chapter.supplement.is_empty() {
        return vec![only_text(text!("supplement-without-figures"))];
    }
    let figures = chapter.supplement.iter().flat_map(|section| &section.figures);
    let mut parts = vec![only_text(shared_setup(figures.map(|shown| shown.figure)))];
    parts.extend(chapter.supplement.iter().map(|part| section(part, theme, false)));
    parts
}

fn only_text(text: String) -> Part {
    Part { paragraphs: vec![vec![text].into()], ..Part::default() }
}

/// A section of the chapter cites its figure beside its first result, and has its table elsewhere.
fn section(section: &Section<'_>, theme: &Theme, is_in_chapter: bool) -> Part {
    let results = section.results;
    let is_below = is_in_chapter && group(section).is_some();
    let question = results.question.filter(|_| !is_below);
    let mut heading = question.unwrap_or_else(|| title(results)).to_owned();
    let mut sentences = Vec::new();
    if section.is_continuation {
        heading = text!("supplement-further-figures", title = title(results));
    } else {
        sentences.extend(results.answer.for_print().into_iter().map(String::from));
    }
    // The answer covers only the break-even point of the main figure.
    let main = results.figures.first().map(|report| &report.figure.id);
    for shown in section.figures.iter().filter(|shown| Some(&shown.figure.id) != main) {
        let panels = BreakEvenPanel::all(shown.figure).into_iter();
        let ours = panels.filter(|panel| !panel.panel.is_published());
        sentences.extend(ours.flat_map(break_even::location));
    }
    if !section.is_continuation {
        sentences.extend(remarks(section).into_iter().map(str::to_owned));
    }
    match sentences.get_mut(results.answer.first_result).filter(|_| is_in_chapter) {
        Some(result) => {
            let figure = reference("fig", &section.figures[0].figure.id);
            let sentence = result.strip_suffix('.').unwrap_or(result);
            *result = text!("chapter-with-figure", sentence = sentence, figure = figure);
        }
        None => sentences.push(references(section)),
    }
    let short = running_head(title(results));
    Part {
        heading: Some(Heading {
            text: heading,
            short,
            label: slug(&results.experiment.id),
            is_below,
        }),
        paragraphs: vec![sentences.into()],
        floats: section.figures.iter().flat_map(|shown| floats::of_figure(shown, theme)).collect(),
    }
}

fn title<'a>(results: &ExperimentReport<'a>) -> &'a str {
    let experiment = results.experiment;
    if experiment.title.is_empty() { &experiment.id } else { &experiment.title }
}

/// The sentence that refers to the figures and the tables of a section.
fn references(section: &Section<'_>) -> String {
    let (first, last) =
        (section.figures[0].figure, section.figures[section.figures.len() - 1].figure);
    let id = match section.figures.len() {
        1 if BreakEvenPanel::all(first).is_empty() => "chapter-figure-and-values",
        1 => "chapter-figure-and-fits",
        2 => "chapter-two-figures",
        _ => "chapter-several-figures",
    };
    text!(
        id,
        figure = reference("fig", &first.id),
        table = reference("tab", &first.id),
        last_figure = reference("fig", &last.id),
        last_table = reference("tab", &last.id),
    )
}

/// What the experiment file says about the panels that a section shows, and about its results.
fn remarks<'e>(section: &Section<'e>) -> Vec<&'e str> {
    let experiment = section.results.experiment;
    let mut remarks = Vec::new();
    for figure in section.figures.iter().map(|shown| shown.figure) {
        let spec = experiment.figures.iter().find(|spec| spec.id == figure.id);
        for panel in spec.into_iter().flat_map(|spec| &spec.panels) {
            let mut labels = figure.panels.iter().filter_map(|drawn| drawn.label.as_ref());
            if labels.any(|label| label.value == panel.column) {
                remarks.extend(panel.note.as_deref());
            }
        }
    }
    remarks.extend(experiment.remark.as_deref());
    remarks
}
