//! The parts of the chapter around its results: the systems, the cost model and the setup before
//! them, and the validation and the summary after them.

use super::document::{Heading, Paragraph, Part};
use super::floats::{self, Content, Float, Width, reference};
use super::{threats, validation};
use crate::format::marks::{self, Mark};
use crate::model::{Chapter, Report, Summary};
use crate::text::chapter::costs;
use crate::text::chapter::introduction::{Introduction, default_point};
use crate::text::chapter::setup::Setup;
use distkv_experiment::text;

/// The id of the diagram of the systems.
pub const DIAGRAM: &str = "distkv-systems";
const COSTS_LABEL: &str = "distkv-costs";
const SETUP_LABEL: &str = "distkv-setup";
const SUMMARY_LABEL: &str = "distkv-summary";

/// What precedes the results. Only a run with sections has headings, the cost model and the method.
pub fn opening(report: &Report<'_>, chapter: &Chapter<'_>) -> Vec<Part> {
    let experiments = || chapter.sections.iter().map(|section| section.results.experiment);
    let introduction = Introduction {
        scope: &chapter.scope,
        usual: &chapter.usual_scope,
        system: experiments().find_map(|experiment| experiment.system.as_deref()),
        figures: &chapter.figures(),
    };
    let mut first: Vec<Paragraph> = vec![introduction.opening().into()];
    if experiments().any(|experiment| experiment.is_beside_thesis) {
        let title =
            Mark::Title.on(&text!("thesis-cited-title")) + &Mark::Citation.on("wibisono2025");
        first[0].sentences.push(text!("introduction-thesis", thesis = marks::thesis()));
        first[0].footnote = Some(text!("thesis-footnote", title = title));
    }
    let (table, threats) = (reference("tab", SETUP_LABEL), reference("sec", threats::LABEL));
    let mut method = vec![text!("introduction-outline", table = table, section = threats)];
    if !report.has_sections() {
        first.extend([introduction.systems().into(), method.into()]);
        return vec![Part { heading: None, paragraphs: first, floats: setup_table(chapter) }];
    }
    first.push(
        vec![text!("introduction-summary", section = reference("sec", SUMMARY_LABEL))].into(),
    );
    method.splice(0..0, default_point(experiments()).into_iter().chain(introduction.method()));
    vec![
        Part { paragraphs: first, ..Part::default() },
        systems(chapter, introduction.systems()),
        Part {
            heading: Some(Heading::new(text!("method-title"), "distkv-method").below_another()),
            paragraphs: vec![method.into()],
            floats: setup_table(chapter),
        },
    ]
}

fn systems(chapter: &Chapter<'_>, introduction: Vec<String>) -> Part {
    let heading = Some(Heading::new(text!("systems-title"), DIAGRAM));
    let mut part = Part { heading, paragraphs: vec![introduction.into()], floats: Vec::new() };
    if chapter.systems.is_empty() {
        return part;
    }
    let (figure, table) = (reference("fig", DIAGRAM), reference("tab", COSTS_LABEL));
    part.paragraphs.push(costs::sentences(&chapter.systems, &figure, &table).into());
    let (lead, caption) = (text!("diagram-title"), text!("diagram-caption"));
    let content =
        Content::Drawing { id: DIAGRAM.to_owned(), width_cm: 15.0, description: lead.clone() };
    part.floats.push(Float { lead, caption, content });
    let mut widths = [Width::Number(5.0); 6];
    widths[0] = Width::Text(14.0);
    let tabular = floats::text_table(&costs::rows(&chapter.systems), &widths, true);
    let mut caption = vec![text!("cost-caption")];
    if chapter.systems.iter().any(|system| system.parameters.adapts_shards()) {
        caption.push(text!("cost-adaptive"));
    }
    let (title, caption) = (text!("cost-title"), caption.join(" "));
    part.floats.extend(floats::table(COSTS_LABEL, &title, &caption, 40.0, vec![tabular]));
    part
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
    let tabular = floats::text_table(&rows, &[Width::Text(7.0), Width::Rest], false);
    floats::table(SETUP_LABEL, &text!("setup-title"), "", 0.0, vec![tabular])
}

/// The validation, the `threats` below it, and the summary.
pub fn closing(report: &Report<'_>, chapter: &Chapter<'_>, mut threats: Part) -> Vec<Part> {
    let Some(summary) = Summary::new(report) else { return vec![threats] };
    let topics = validation::topics(report, chapter).into_iter();
    let paragraph = |(lead, sentences)| Paragraph { lead: Some(lead), sentences, footnote: None };
    let validation = Part {
        heading: Some(Heading::new(text!("validation-title"), "distkv-validation")),
        paragraphs: topics.map(paragraph).collect(),
        floats: Vec::new(),
    };
    threats.heading = threats.heading.map(Heading::below_another);
    vec![validation, threats, summary_part(&summary)]
}

fn summary_part(summary: &Summary<'_>) -> Part {
    let heading = Some(Heading::new(text!("summary-title"), SUMMARY_LABEL));
    // The first sentence repeats the introduction. The main section has a paragraph of its own.
    let (main, further) = summary.sentences[1..].split_at(summary.first.answer.headline.len());
    let filled = [main, further].into_iter().filter(|sentences| !sentences.is_empty());
    let paragraphs = filled.map(|sentences| sentences.to_vec().into()).collect();
    let mut part = Part { heading, paragraphs, floats: Vec::new() };
    if summary.recommendations.is_empty() {
        return part;
    }
    let table = reference("tab", SUMMARY_LABEL);
    part.paragraphs
        .push(vec![text!("summary-see-table", table = table), text!("summary-scope")].into());
    let mut rows = vec![[&Summary::headings()[..], &[text!("latex-figure")]].concat()];
    for (results, recommendation) in &summary.recommendations {
        let source = if results.experiment.is_section {
            reference("fig", &results.figures[0].figure.id)
        } else {
            text!("summary-in-supplement")
        };
        rows.push([&recommendation.cells()[..], &[source]].concat());
    }
    let mut widths = [13.5, 10.5, 7.0, 11.5, 0.0].map(Width::Text);
    widths[4] = Width::Number(3.5);
    let tabular = floats::text_table(&rows, &widths, true);
    let (title, caption) = (text!("summary-table-title"), text!("summary-table-caption"));
    part.floats = floats::table(SUMMARY_LABEL, &title, &caption, 45.0, vec![tabular]);
    part
}
