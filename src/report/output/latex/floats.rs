//! The figures and tables of the evaluation, as floats that adapt to the page (`macros.tex`).

use super::paper::{drawn_width_cm, table_path};
use super::prose::prose;
use crate::analysis::precision::{self, Precision};
use crate::figures::{Figure, Plot};
use crate::model::FigureReport;
use crate::render::plot::Theme;
use crate::render::tables::{dagger_note, print_table};
use crate::text::break_even;

/// A drawing is reduced to this share of its width before it spans two columns.
const SCALE_MIN: f64 = 0.88;

/// A table with its caption. All texts are LaTeX already.
pub struct TableFloat<'a> {
    /// The beginning of the caption, which is also the entry in the list of tables.
    pub lead: &'a str,
    pub caption: &'a str,
    /// None for the continuation of a table.
    pub label: Option<&'a str>,
    /// The least width that it needs.
    pub width_em: f64,
    pub content: &'a str,
}

impl TableFloat<'_> {
    pub fn latex(&self) -> String {
        let Self { lead, caption, label, width_em, content } = self;
        let label = label.map(|label| format!("\\label{{tab:{label}}}")).unwrap_or_default();
        format!(
            "\\begin{{distkvfloat}}{{table}}{{{width_em:.1}em}}\n\
             \\distkvtablecaption[{{{lead}}}]{{\\distkvlead{{{lead}}} {caption}{label}}}\n\
             {}\n\\end{{distkvfloat}}\n",
            content.trim_end()
        )
    }
}

pub fn figure(report: &FigureReport<'_>, theme: &Theme) -> String {
    let id = &report.figure.id;
    let lead = prose(&report.caption.lead);
    let body = prose(&report.caption.body);
    let width_cm = SCALE_MIN * drawn_width_cm(report.figure, theme);
    format!(
        "\\begin{{distkvfloat}}{{figure}}{{{width_cm:.1}cm}}\n\\distkvgraphic{{{id}}}\n\
         \\caption[{{{lead}}}]{{\\distkvlead{{{lead}}} {body}}}\n\\label{{fig:{id}}}\n\
         \\end{{distkvfloat}}\n"
    )
}

/// The table of a figure. One that is longer than a page becomes several floats.
pub fn table(report: &FigureReport<'_>) -> String {
    let figure = report.figure;
    let layout = print_table(figure);
    let lead = prose(&report.caption.lead);
    let mut caption = table_caption(figure);
    let pages = match table_path(figure) {
        Some(file) if !layout.is_long() => vec![format!("\\input{{\\distkvfolder {file}}}")],
        Some(_) | None => {
            caption.extend(dagger_note(figure).map(|note| format!(" {}.", prose(&note))));
            layout.pages()
        }
    };
    let continued = format!("{lead}, continued");
    let mut text = String::new();
    for (index, content) in pages.iter().enumerate() {
        let (lead, label) =
            if index == 0 { (&lead, Some(&*figure.id)) } else { (&continued, None) };
        let width_em = layout.width_em();
        text.push_str(&TableFloat { lead, caption: &caption, label, width_em, content }.latex());
        if pages.len() > 1 {
            text.push_str("\\distkvbarrier{3}\n");
        }
    }
    text
}

fn table_caption(figure: &Figure) -> String {
    let reference = format!("Figure~\\ref{{fig:{}}}", figure.id);
    let notes = break_even::notes(figure);
    if !notes.is_empty() {
        return format!("The fits of {reference}. {}", prose(&notes.join(" ")));
    }
    let data = format!("The data of {reference}");
    let is_load_curve = figure.is_load_curve() && figure.extras.by_clients.is_empty();
    let has_intervals = !is_load_curve && Precision::new(figure) != Precision::Unknown;
    match figure.first_panel().plot {
        Plot::Surface(_) if has_intervals && figure.has_several_metrics() => format!(
            "{data}. Parentheses mark ratios whose 95\\,\\% confidence interval includes 1."
        ),
        Plot::Points(_) | Plot::Stacked(_) | Plot::Surface(_) if has_intervals => {
            format!("{data}{}", intervals_clause(figure))
        }
        Plot::Points(_)
        | Plot::Stacked(_)
        | Plot::Surface(_)
        | Plot::Distributions
        | Plot::Timelines(_) => format!("{data}."),
    }
}

/// The rest of the caption of a table whose values have intervals.
fn intervals_clause(figure: &Figure) -> &'static str {
    let mut numbers = precision::estimates(figure);
    numbers.retain(|number| number.low.is_some());
    match numbers.iter().filter(|number| number.is_exact()).count() {
        0 => ", with 95\\,\\% confidence intervals in parentheses.",
        count if count == numbers.len() => ", which were identical in all trials.",
        _ => ", with 95\\,\\% confidence intervals in parentheses where the trials differed.",
    }
}
