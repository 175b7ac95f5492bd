//! What the chapter, its supplement and a list of figures are made of, and the documents around them.

use super::Characters;
use super::floats::{Content, Float};
use super::references::Reference;
use crate::format::{marks, wrapped};
use crate::render::plot::Theme;
use askama::Template;
use distkv_experiment::text;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

/// The size of the text on an A4 page in centimetres, unless the figures need more.
const TEXT_WIDTH_CM: f64 = 16.0;
const TEXT_HEIGHT_CM: f64 = 24.7;
const MARGIN_CM: f64 = 2.5;
/// The room that a page has for a caption below the highest figure.
const CAPTION_HEIGHT_CM: f64 = 5.0;

/// The number of capitals that fit into the head of a page in the class `book`.
const RUNNING_HEAD_CHARS: usize = 34;

/// A section, or what precedes the first. All its texts are plain.
#[derive(Default)]
pub struct Part {
    pub heading: Option<Heading>,
    pub paragraphs: Vec<Paragraph>,
    pub floats: Vec<Float>,
}

pub struct Heading {
    pub text: String,
    /// The running head.
    pub short: String,
    /// Without `sec:`.
    pub label: String,
    /// True for a subsection.
    pub is_below: bool,
}

#[derive(Default)]
pub struct Paragraph {
    /// A title at the beginning of its first line.
    pub lead: Option<String>,
    pub sentences: Vec<String>,
    pub footnote: Option<String>,
}

/// A document that pdflatex compiles by itself.
#[derive(Template)]
#[template(path = "document.tex", syntax = "latex")]
pub struct Document<'a> {
    /// Of its file, without `.tex`.
    pub name: &'a str,
    pub title: String,
    /// Its [`body`]; None if it includes `evaluation.tex`.
    pub body: Option<&'a str>,
    /// What it cites. Without references, citations print nothing.
    pub references: Vec<&'static Reference>,
    pub theme: &'a Theme,
}

#[derive(Template)]
#[template(path = "parts.tex", syntax = "latex")]
struct Parts<'a> {
    parts: &'a [Part],
}

#[derive(Template)]
#[template(path = "body.tex", syntax = "latex")]
struct Body<'a> {
    run: &'a str,
    /// It tells this text from that of any other run, even of one with the same name.
    id: String,
    first_figure: Option<&'a str>,
    text: &'a str,
}

/// The `parts` of the `run` with this name, and all commands that they need.
pub fn body(run: &str, parts: &[Part]) -> String {
    let [body] = bodies(run, [parts]);
    body
}

/// The same for several files, which can refer to each other in a document with further runs.
pub fn bodies<const N: usize>(run: &str, files: [&[Part]; N]) -> [String; N] {
    let texts = files.map(|parts| (parts, Parts { parts }.to_string()));
    let all: Vec<&String> = texts.iter().map(|(_, text)| text).collect();
    let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one((run, all));
    texts.each_ref().map(|(parts, text)| {
        let mut floats = parts.iter().flat_map(|part| &part.floats);
        let first_figure = floats.find_map(|float| match &float.content {
            Content::Drawing { id, .. } => Some(id.as_str()),
            Content::Table { .. } => None,
        });
        Body { run, id: format!("distkv-{:08x}", hash >> 32), first_figure, text }.to_string()
    })
}

impl Heading {
    pub fn new(text: String, label: &str) -> Self {
        Self { short: running_head(&text), text, label: label.to_owned(), is_below: false }
    }

    pub fn below_another(self) -> Self {
        Self { is_below: true, ..self }
    }
}

/// As many words of `title` as fit above a page.
pub fn running_head(title: &str) -> String {
    let lines = wrapped(&marks::without_marks(title), RUNNING_HEAD_CHARS);
    if lines.len() > 1 { format!("{}\u{2026}", lines[0]) } else { lines.concat() }
}

impl From<Vec<String>> for Paragraph {
    fn from(sentences: Vec<String>) -> Self {
        Self { sentences, ..Self::default() }
    }
}

impl Document<'_> {
    /// That of A4, or more for figures of the size that the user has asked for. The canvas rounds a
    /// size, so the page leaves it a millimetre.
    fn paper_width_cm(&self) -> f64 {
        let width = self.theme.width_cm.map_or(0.0, |width| width + 0.1);
        MARGIN_CM.mul_add(2.0, width.max(TEXT_WIDTH_CM))
    }

    fn paper_height_cm(&self) -> f64 {
        let height = self.theme.height_cm.map_or(0.0, |height| height + CAPTION_HEIGHT_CM);
        MARGIN_CM.mul_add(2.0, height.max(TEXT_HEIGHT_CM))
    }

    /// Those of the words outside of the body.
    fn characters(&self) -> Characters {
        let words = ["latex-figure", "latex-table", "latex-references", "supplement-prefix"]
            .map(|id| text!(id));
        Characters::of(&(words.concat() + &self.title))
    }
}
