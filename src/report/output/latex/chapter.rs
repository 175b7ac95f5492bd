//! `evaluation.tex`, which a thesis includes, and the documents `main.tex` and `supplement.tex`.

use super::document::{self, Document, Heading, Paragraph, Part};
use super::floats::{self, Float, reference};
use super::{numbers, threats};
use crate::figures::break_even::BreakEvenPanel;
use crate::format::marks::{self, Mark};
use crate::format::wrapped;
use crate::model::{Chapter, ExperimentReport, Report, Section};
use crate::render::plot::Theme;
use crate::text::break_even;
use crate::text::caption::shared_setup;
use crate::text::chapter::introduction::Introduction;
use crate::text::chapter::setup::Setup;
use crate::text::results::slug;
use distkv_experiment::atomic_file::{ResultError, write_generated};
use distkv_experiment::text;
use std::path::Path;

/// The names of the files that are written here or by the appendix, without `.tex`.
pub const FILES: [&str; 5] = ["evaluation", "numbers", "main", "supplement", "appendix"];

const SETUP_LABEL: &str = "distkv-setup";
/// The number of capitals that fit into the head of a page in the class `book`.
const RUNNING_HEAD_CHARS: usize = 34;

/// Writes the files into `dir`, which has the drawings of all figures. `run` is the name that
/// qualifies their labels and numbers.
pub fn write(dir: &Path, run: &str, report: &Report<'_>, theme: &Theme) -> Result<(), ResultError> {
    let chapter = Chapter::new(report);
    let evaluation = document::body(run, &evaluation(report, &chapter, theme));
    let supplement = document::body(run, &supplement(&chapter, theme));
    let document = |name, title, body| Document { name, title, body, theme }.to_string();
    // Without sections, `main.tex` is the place from which users copy figures and captions.
    let main = if report.has_sections() { None } else { Some(evaluation.as_str()) };
    for (name, text) in [
        ("numbers.tex", &numbers::text(run, report)),
        ("main.tex", &document("main", text!("chapter-title"), main)),
        ("supplement.tex", &document("supplement", text!("supplement-title"), Some(&supplement))),
        ("evaluation.tex", &evaluation),
    ] {
        write_generated(&dir.join(name), text.as_bytes())?;
    }
    Ok(())
}

fn evaluation(report: &Report<'_>, chapter: &Chapter<'_>, theme: &Theme) -> Vec<Part> {
    if chapter.sections.is_empty() {
        return vec![only_text(text!("chapter-without-figures"))];
    }
    let mut parts = vec![opening(chapter)];
    parts.extend(chapter.sections.iter().map(|part| section(part, theme)));
    parts.push(threats::section(report, chapter));
    parts
}

fn supplement(chapter: &Chapter<'_>, theme: &Theme) -> Vec<Part> {
    if chapter.supplement.is_empty() {
        return vec![only_text(text!("supplement-without-figures"))];
    }
    let figures = chapter.supplement.iter().flat_map(|section| &section.figures);
    let mut parts = vec![only_text(shared_setup(figures.map(|shown| shown.figure)))];
    parts.extend(chapter.supplement.iter().map(|part| section(part, theme)));
    parts
}

fn only_text(text: String) -> Part {
    Part { paragraphs: vec![vec![text].into()], ..Part::default() }
}

/// The introduction, with the table of the setup.
fn opening(chapter: &Chapter<'_>) -> Part {
    let experiments = || chapter.sections.iter().map(|section| section.results.experiment);
    let introduction = Introduction {
        scope: &chapter.scope,
        usual: &chapter.usual_scope,
        system: experiments().find_map(|experiment| experiment.system.as_deref()),
        figures: &chapter.figures(),
    };
    let mut paragraphs: Vec<Paragraph> =
        vec![introduction.opening().into(), introduction.systems().into()];
    if experiments().any(|experiment| experiment.is_beside_thesis) {
        let title = Mark::Title.on(&text!("thesis-cited-title"));
        paragraphs.push(Paragraph {
            lead: None,
            sentences: vec![text!("introduction-thesis", thesis = marks::thesis())],
            footnote: Some(text!("thesis-footnote", title = title)),
        });
    }
    let (table, section) = (reference("tab", SETUP_LABEL), reference("sec", threats::LABEL));
    paragraphs.push(vec![text!("introduction-outline", table = table, section = section)].into());
    Part { heading: None, paragraphs, floats: setup_table(chapter) }
}

fn setup_table(chapter: &Chapter<'_>) -> Vec<Float> {
    let setup = Setup {
        environment: &chapter.environment,
        scope: &chapter.scope,
        figures: &chapter.figures(),
        seconds: chapter.sections.iter().map(|section| section.results.seconds).sum(),
    };
    let rows: Vec<Vec<String>> =
        setup.rows().into_iter().map(|(heading, text)| vec![heading, text]).collect();
    let tabular = floats::wrapped_table(&rows, false, 8);
    floats::table(SETUP_LABEL, &text!("setup-title"), "", 0.0, vec![tabular])
}

fn section(section: &Section<'_>, theme: &Theme) -> Part {
    let results = section.results;
    let mut heading = results.question.unwrap_or_else(|| title(results)).to_owned();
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
    sentences.push(references(section));
    let short = running_head(title(results));
    Part {
        heading: Some(Heading { text: heading, short, label: slug(&results.experiment.id) }),
        paragraphs: vec![sentences.into()],
        floats: section.figures.iter().flat_map(|shown| floats::of_figure(shown, theme)).collect(),
    }
}

fn title<'a>(results: &ExperimentReport<'a>) -> &'a str {
    let experiment = results.experiment;
    if experiment.title.is_empty() { &experiment.id } else { &experiment.title }
}

/// As many words of `title` as fit above a page.
fn running_head(title: &str) -> String {
    let lines = wrapped(&marks::without_marks(title), RUNNING_HEAD_CHARS);
    if lines.len() > 1 { format!("{}\u{2026}", lines[0]) } else { lines.concat() }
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
