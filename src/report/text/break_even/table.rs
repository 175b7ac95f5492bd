//! The table of the fits of a break-even figure.

use crate::figures::break_even::BreakEvenPanel;
use crate::figures::{Figure, Split};
use crate::format::listed;
use crate::format::table::{Field, PageLayout, Pivot, Table};
use crate::statistics::latency_model::Term;
use crate::statistics::least_squares::{Coefficient, Fit};
use crate::trials::Note;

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
    let mut cells = Pivot::default();
    for panel in &panels {
        let Ok(model) = &panel.plot.model else { continue };
        let (group, columns) = if has_several_systems(figure) {
            (Some(panel.names().join(" and ")), ["system", "baseline"])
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
        heading: formula(most_terms).to_owned(),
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
    let mut notes = vec![format!(
        "The model is {}, fitted by least squares on relative errors; \u{b1} gives 95 % confidence \
         intervals. Errors are mean relative errors, and the left-out error predicts each point \
         from all others.",
        formula(term_count)
    )];
    let tallies: Vec<String> = panels.iter().filter_map(|panel| tally(figure, *panel)).collect();
    if !tallies.is_empty() {
        notes.push(format!(
            "Where one system is clearly faster, the fitted difference has the same sign at {}.",
            listed(&tallies)
        ));
    }
    if figure.origin().notes.contains_key(&Note::NO_PREDICTION) {
        notes.push(
            "The fit includes simulated points that the network does not limit, and for which the \
             simulation is therefore no prediction."
                .to_owned(),
        );
    }
    notes
}

/// A coefficient for a sentence: with two significant digits, or as a whole number.
pub fn coefficient_text(value: f64) -> String {
    format!("{value:.*}", decimals(value))
}

/// A relative error in percent.
pub fn percent_text(share: f64) -> String {
    format!("{:.1}", 100.0 * share)
}

fn tally(figure: &Figure, panel: BreakEvenPanel<'_>) -> Option<String> {
    let decided = panel.plot.decided_count();
    if decided == 0 {
        return None;
    }
    let whose =
        if figure.split.is_some() { format!(" of {}", panel.panel.name()) } else { String::new() };
    Some(format!("{} of {decided} points{whose}", panel.plot.agreeing_count()?))
}

/// The most terms that a model of the `panels` has.
fn term_count(panels: &[BreakEvenPanel<'_>]) -> Option<usize> {
    let models = panels.iter().filter_map(|panel| panel.plot.model.as_ref().ok());
    models.map(|model| model.subject.coefficients.len()).max()
}

const fn formula(term_count: usize) -> &'static str {
    if term_count == Term::ALL.len() {
        "latency = a + b\u{b7}size + (c\u{b7}size + d)/bandwidth"
    } else {
        "latency = a + b\u{b7}size + c\u{b7}size/bandwidth"
    }
}

/// The fields of a fit's column, each with the label of its row.
fn fields(fit: &Fit, term_count: usize) -> Vec<(String, Field)> {
    let mut fields = Vec::new();
    for (index, term) in Term::ALL.into_iter().enumerate().take(term_count) {
        let label = match term.unit() {
            Some(unit) => format!("{} ({unit})", term.symbol()),
            None => term.symbol().to_owned(),
        };
        fields.push((label, fit.coefficients.get(index).map_or(Field::Empty, coefficient_field)));
    }
    let r_squared = Field::Named(fit.r_squared.into(), format!("{:.3}", fit.r_squared));
    let percent = |share: f64| Field::Named(share.into(), percent_text(share));
    fields.extend([
        ("R\u{b2}".to_owned(), r_squared),
        ("error (%)".to_owned(), percent(fit.error)),
        ("left-out error (%)".to_owned(), percent(fit.left_out_error)),
        ("points".to_owned(), Field::count(fit.left_out.len())),
    ]);
    fields
}

fn coefficient_field(&Coefficient { value, margin }: &Coefficient) -> Field {
    let decimals = decimals(value.abs().max(margin)).max(decimals(10.0 * margin));
    Field::Named(value.into(), format!("{value:.decimals$} \u{b1}{margin:.decimals$}"))
}

/// The decimals that give `value` two significant digits, up to three.
fn decimals(value: f64) -> usize {
    [9.95, 0.995, 0.0995].into_iter().filter(|least| value.abs() < *least).count()
}
