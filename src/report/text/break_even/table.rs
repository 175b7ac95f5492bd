//! The table of the fits of a break-even figure.

use crate::figures::break_even::BreakEvenPanel;
use crate::figures::{Figure, Split};
use crate::format::table::{Field, PageLayout, Pivot, Table};
use crate::format::{fixed_text, listed, marks};
use crate::statistics::latency_model::Term;
use crate::statistics::least_squares::{Coefficient, Fit};
use crate::trials::Note;
use distkv_experiment::text;

/// The fits for a terminal and the page: those of two studies side by side, and otherwise as
/// [`narrow_table`] has them. None unless `figure` is a break-even figure with a fit.
pub fn wide_table(figure: &Figure) -> Option<Table> {
    Some(layout(figure, has_several_systems(figure))?.table)
}

/// The same for one column of a paper, with a group of rows for each panel.
pub fn narrow_table(figure: &Figure) -> Option<PageLayout> {
    layout(figure, figure.split.is_some())
}

fn layout(figure: &Figure, has_groups: bool) -> Option<PageLayout> {
    let panels = BreakEvenPanel::all(figure);
    let most_terms = term_count(&panels)?;
    let roles = [text!("break-even-system-heading"), text!("break-even-baseline-heading")];
    let mut cells = Pivot::default();
    for panel in &panels {
        let Ok(model) = &panel.plot.model else { continue };
        let (group, columns) = if has_several_systems(figure) {
            (Some(listed(&panel.names())), roles.each_ref().map(String::as_str))
        } else if has_groups {
            (Some(panel.panel.name().to_owned()), panels[0].names())
        } else {
            (None, panel.names())
        };
        for (column, fit) in columns.into_iter().zip(model.fits()) {
            let term_count = if has_groups { fit.coefficients.len() } else { most_terms };
            for (label, field) in fields(fit, term_count) {
                cells.insert(group.iter().cloned().chain([label]).collect(), column, field);
            }
        }
    }
    let label_headings = vec![""; 1 + usize::from(has_groups)];
    Some(PageLayout {
        table: cells.table(&label_headings),
        heading: formula(most_terms),
        label_columns: label_headings.len(),
    })
}

const fn has_several_systems(figure: &Figure) -> bool {
    matches!(figure.split, Some(Split::Parameter(_)))
}

/// What a reader of these tables must know.
pub fn notes(figure: &Figure) -> Vec<String> {
    let panels = BreakEvenPanel::all(figure);
    let Some(term_count) = term_count(&panels) else { return Vec::new() };
    let mut notes = vec![text!("break-even-model-note", formula = formula(term_count))];
    let tallies: Vec<String> = panels.iter().filter_map(|panel| tally(figure, *panel)).collect();
    if !tallies.is_empty() {
        notes.push(text!("break-even-agreement-note", tallies = listed(&tallies)));
    }
    if figure.origin().notes.contains_key(&Note::NO_PREDICTION) {
        notes.push(text!("break-even-simulation-note"));
    }
    notes
}

/// A coefficient of `term` with its unit: with two significant digits, or as a whole number.
pub fn coefficient_text(term: Term, value: f64) -> String {
    with_unit(term, fixed_text(value, decimals(value)))
}

/// The same with its margin: `49±7 ms`.
pub fn with_margin(term: Term, Coefficient { value, margin }: Coefficient) -> String {
    let [value, margin] = [value, margin].map(|number| fixed_text(number, decimals(value)));
    with_unit(term, format!("{value}\u{b1}{margin}"))
}

fn with_unit(term: Term, number: String) -> String {
    match unit(term) {
        Some(unit) => text!("amount", number = number, unit = unit),
        None => number,
    }
}

/// A relative error in percent.
pub fn percent_text(share: f64) -> String {
    fixed_text(100.0 * share, 1)
}

fn unit(term: Term) -> Option<String> {
    Some(text!(match term {
        Term::Fixed => "unit-milliseconds",
        Term::PerByte => "break-even-unit-per-byte",
        Term::Transfers => return None,
        Term::Headers => "unit-kilobytes",
    }))
}

fn tally(figure: &Figure, panel: BreakEvenPanel<'_>) -> Option<String> {
    let decided = panel.plot.decided_count();
    if decided == 0 {
        return None;
    }
    let name =
        if panel.panel.is_published() { marks::thesis() } else { panel.panel.name().to_owned() };
    Some(text!(
        if figure.split.is_some() { "break-even-agreeing-in-panel" } else { "break-even-agreeing" },
        count = panel.plot.agreeing_count()?,
        total = decided,
        panel = name,
    ))
}

/// The most terms that a model of the `panels` has.
fn term_count(panels: &[BreakEvenPanel<'_>]) -> Option<usize> {
    let models = panels.iter().filter_map(|panel| panel.plot.model.as_ref().ok());
    models.map(|model| model.subject.coefficients.len()).max()
}

fn formula(term_count: usize) -> String {
    let has_headers = term_count == Term::ALL.len();
    text!(if has_headers { "break-even-formula-with-headers" } else { "break-even-formula" })
}

/// The fields of a fit's column, each with the label of its row.
fn fields(fit: &Fit, term_count: usize) -> Vec<(String, Field)> {
    let mut fields = Vec::new();
    for (index, term) in Term::ALL.into_iter().enumerate().take(term_count) {
        let label = match unit(term) {
            Some(unit) => text!("label-with-unit", label = term.symbol(), unit = unit),
            None => term.symbol().to_owned(),
        };
        fields.push((label, fit.coefficients.get(index).map_or(Field::Empty, coefficient_field)));
    }
    let r_squared = Field::Named(fit.r_squared.into(), fixed_text(fit.r_squared, 3));
    let percent = |share: f64| Field::Named(share.into(), percent_text(share));
    fields.extend([
        (text!("break-even-r-squared"), r_squared),
        (text!("break-even-error"), percent(fit.error)),
        (text!("break-even-left-out-error"), percent(fit.left_out_error)),
        (text!("break-even-points"), Field::count(fit.left_out.len())),
    ]);
    fields
}

fn coefficient_field(&Coefficient { value, margin }: &Coefficient) -> Field {
    let decimals = decimals(value.abs().max(margin)).max(decimals(10.0 * margin));
    let [number, margin] = [value, margin].map(|number| fixed_text(number, decimals));
    Field::Named(value.into(), format!("{number} \u{b1}{margin}"))
}

/// The decimals that give `value` two significant digits, up to three.
fn decimals(value: f64) -> usize {
    [9.95, 0.995, 0.0995].into_iter().filter(|least| value.abs() < *least).count()
}
