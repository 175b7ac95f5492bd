//! The figures and tables of the evaluation, as floats that adapt to the page (`macros.tex`).

use crate::analysis::precision::{self, Precision};
use crate::figures::{Figure, Plot};
use crate::format::marks::Mark;
use crate::format::table::Tabular;
use crate::model::FigureReport;
use crate::render::plot::Theme;
use crate::render::tables::{dagger_note, print_table};
use crate::text::break_even;
use askama::Template;
use distkv_experiment::figure;
use distkv_experiment::text;

/// A drawing is reduced to this share of its width before it spans two columns.
const SCALE_MIN: f64 = 0.88;
/// The widths in centimetres at which figures are drawn by default.
const COLUMN_WIDTH_CM: f64 = 8.5;
const TEXT_WIDTH_CM: f64 = 17.85;

/// A figure or a table with its caption, which is plain text.
pub struct Float {
    /// The beginning of the caption, which is also the entry in the list of figures or tables.
    pub lead: String,
    pub caption: String,
    pub content: Content,
}

/// Each kind has the least width that it needs.
pub enum Content {
    Drawing {
        id: String,
        width_cm: f64,
        /// For screen readers.
        description: String,
    },
    Table {
        /// Without `tab:`; None for the continuation of a table.
        label: Option<String>,
        width_em: f64,
        /// In LaTeX.
        tabular: String,
    },
}

#[derive(Template)]
#[template(path = "rows.tex", syntax = "latex")]
struct Rows<'a> {
    rows: &'a [Vec<String>],
    widths: &'a [Width],
    has_headings: bool,
}

/// The width of a column in em, by the kind of its cells.
#[derive(Clone, Copy)]
pub enum Width {
    Text(f64),
    Number(f64),
    /// Text that fills the line.
    Rest,
}

/// The number of a figure, table or section, as the value of a placeholder. `kind` begins its label.
pub fn reference(kind: &str, id: &str) -> String {
    Mark::Reference.on(&format!("{kind}:{id}"))
}

/// A figure, followed by its table.
pub fn of_figure(report: &FigureReport<'_>, theme: &Theme) -> Vec<Float> {
    let figure = report.figure;
    let lead = &report.caption.lead;
    let is_column = figure.style.width == figure::Width::Column;
    let default_width_cm = if is_column { COLUMN_WIDTH_CM } else { TEXT_WIDTH_CM };
    let content = Content::Drawing {
        id: figure.id.clone(),
        width_cm: SCALE_MIN * theme.width_cm.unwrap_or(default_width_cm),
        description: text!("latex-description", title = lead),
    };
    let mut floats =
        vec![Float { lead: lead.clone(), caption: report.caption.body.clone(), content }];
    let layout = print_table(figure);
    let mut caption = table_caption(figure);
    caption.extend(dagger_note(figure).map(|note| text!("latex-table-note", note = note)));
    floats.extend(table(&figure.id, lead, &caption.join(" "), layout.width_em(), layout.pages()));
    floats
}

impl Float {
    pub const fn is_table(&self) -> bool {
        matches!(self.content, Content::Table { .. })
    }
}

/// A float for each of the `pages` of a table.
pub fn table(
    label: &str,
    lead: &str,
    caption: &str,
    width_em: f64,
    pages: Vec<String>,
) -> Vec<Float> {
    let float = |(index, tabular)| Float {
        lead: if index == 0 { lead.to_owned() } else { text!("latex-continued", title = lead) },
        caption: caption.to_owned(),
        content: Content::Table {
            label: (index == 0).then(|| label.to_owned()),
            width_em,
            tabular,
        },
    };
    pages.into_iter().enumerate().map(float).collect()
}

fn table_caption(figure: &Figure) -> Vec<String> {
    let notes = break_even::notes(figure);
    let id = if notes.is_empty() { data_entry(figure) } else { "latex-table-of-fits" };
    std::iter::once(text!(id, figure = reference("fig", &figure.id))).chain(notes).collect()
}

/// The entry that says what the table of `figure` has.
fn data_entry(figure: &Figure) -> &'static str {
    let is_load_curve = figure.is_load_curve() && figure.extras.by_clients.is_empty();
    if is_load_curve || Precision::new(figure) == Precision::Unknown {
        return "latex-table-of-data";
    }
    match figure.first_panel().plot {
        Plot::Distributions | Plot::Timelines(_) => return "latex-table-of-data",
        Plot::Surface(_) if figure.has_several_metrics() => return "latex-table-of-ratios",
        Plot::Points(_) | Plot::Stacked(_) | Plot::Surface(_) => {}
    }
    let mut numbers = precision::estimates(figure);
    numbers.retain(|number| number.low.is_some());
    match numbers.iter().filter(|number| number.is_exact()).count() {
        0 => "latex-table-with-intervals",
        count if count == numbers.len() => "latex-table-of-identical-trials",
        _ => "latex-table-with-some-intervals",
    }
}

/// A table of plain text, whose cells are wrapped.
pub fn text_table(rows: &[Vec<String>], widths: &[Width], has_headings: bool) -> String {
    let fixed = |width: &Width| match *width {
        Width::Text(em) | Width::Number(em) => Some(em),
        Width::Rest => None,
    };
    // Each column has a margin of less than one em.
    let others: f64 = widths.iter().map(|width| fixed(width).unwrap_or(0.0) + 1.0).sum();
    let column = |width| match fixed(width) {
        Some(em) => format!("p{{{em}em}}"),
        None => format!("p{{\\dimexpr\\linewidth-{others}em\\relax}}"),
    };
    let columns = &widths.iter().map(column).collect::<String>();
    let rows = Rows { rows, widths, has_headings }.to_string();
    Tabular { columns, rows: rows.trim_end(), is_small: true }.to_string()
}
