//! The answers to questions of agreement, which name no winner.

use super::Draft;
use super::sentence::Sentence;
use super::table::ratio_field;
use crate::analysis::agreement::{
    StoreValues, greatest_difference, panel_agreements, store_values,
};
use crate::figures::Figure;
use crate::format::table::{Field, Table};
use crate::format::{factor_text, number_text};
use crate::names::metric_label;
use distkv_core::types::Code;

/// The answer from figures of ratios, or from one of stores and codes; None for other figures.
pub(super) fn answer(figures: &[&Figure]) -> Option<Draft> {
    let tolerance = figures[0].tolerance?;
    about_ratios(figures, tolerance).or_else(|| about_stores(figures[0], tolerance))
}

fn reply(agrees: bool, clause: &str) -> Sentence {
    Sentence::new(format!("{}: {clause}", if agrees { "Yes" } else { "No" }))
}

fn about_ratios(figures: &[&Figure], tolerance: f64) -> Option<Draft> {
    let panels = panel_agreements(figures[0], tolerance);
    let worst = panels.iter().max_by_key(|panel| panel.count - panel.agreeing_count)?;
    let agreeing: usize = panels.iter().map(|panel| panel.agreeing_count).sum();
    let count: usize = panels.iter().map(|panel| panel.count).sum();
    let percent = percent_text(tolerance);
    let metric = figures[0].metric().what();
    let sentences = if agreeing == count {
        let baseline = figures[0].baseline_name();
        let clause =
            format!("the {metric} is within {percent} % of that of '{baseline}' at all points");
        vec![reply(true, &clause)]
    } else {
        vec![
            Sentence::new(format!(
                "They agree within {percent} % in {metric} at {agreeing} of {count} points"
            )),
            Sentence::new(format!(
                "At {}, only {} of {} points agree",
                worst.panel.name(),
                worst.agreeing_count,
                worst.count
            )),
        ]
    };
    Some(Draft { sentences, table: Some(ratio_table(figures, tolerance)), ..Draft::default() })
}

fn ratio_table(figures: &[&Figure], tolerance: f64) -> Table {
    let mut rows = Vec::new();
    for figure in figures {
        for agreement in panel_agreements(figure, tolerance) {
            rows.push(vec![
                Field::Text(format!("{}, {}", figure.metric().what(), agreement.panel.name())),
                Field::count(agreement.count),
                Field::count(agreement.agreeing_count),
                ratio_field(agreement.least),
                ratio_field(agreement.greatest),
            ]);
        }
    }
    let within = format!("within {} %", percent_text(tolerance));
    Table::for_people(["", "points", &within, "min ratio", "max ratio"], rows)
}

fn about_stores(figure: &Figure, tolerance: f64) -> Option<Draft> {
    let stores = store_values(figure);
    let difference = greatest_difference(&stores)?;
    let differing = stores.iter().find(|store| std::ptr::eq(store.series, difference.store))?;
    let clause = format!(
        "with {}, erasure coding gives a speedup of {}x in {}, and of {}x in DistKV",
        differing.panel.name(),
        factor_text(difference.theirs),
        difference.store.legend,
        factor_text(difference.ours)
    );
    let mut sentences = vec![reply(difference.share() <= tolerance, &clause)];
    let counts = replica_counts(figure);
    let (fewest, most) = (counts.iter().min()?, counts.iter().max()?);
    let mut notes = Vec::new();
    let over_spread = stores.iter().filter_map(|store| Some((store, store.speedup_over_spread?)));
    if let Some((store, greatest)) = over_spread.max_by(|left, right| left.1.total_cmp(&right.1)) {
        sentences.push(Sentence::new(format!(
            "Over {fewest} replicas on the same nodes, the speedup is at most {}x ({})",
            factor_text(greatest),
            store.panel.name()
        )));
        notes.push(format!(
            "The speedups are those of EC over {most} and over {fewest} replicas. The latter uses \
             DistKV's EC for a store that has none."
        ));
    }
    let headings = [
        metric_label(figure.metric()),
        format!("{most} replicas"),
        "EC".to_owned(),
        format!("speedup over {most}"),
        format!("{fewest} replicas"),
        format!("speedup over {fewest}"),
    ];
    let headings = headings.each_ref().map(String::as_str);
    let table = Table::for_people(headings, stores.iter().map(store_row)).without_empty_columns();
    Some(Draft { sentences, table: Some(table), notes, ..Draft::default() })
}

/// The numbers of replicas among the codes on the x axes of `figure`.
fn replica_counts(figure: &Figure) -> Vec<u32> {
    let positions = figure.panels.iter().flat_map(|panel| &panel.x_axis.values);
    let codes = positions.filter_map(|position| position.value.as_str()?.parse::<Code>().ok());
    codes.filter(|code| code.k() == 1).map(|code| code.n().into()).collect()
}

fn store_row(store: &StoreValues<'_>) -> Vec<Field> {
    vec![
        Field::Text(format!("{}, {}", store.series.legend, store.panel.name())),
        store.replicated.map_or(Field::Empty, Field::Number),
        store.coded.map_or(Field::Empty, Field::Number),
        store.speedup().map_or(Field::Empty, ratio_field),
        store.spread.map_or(Field::Empty, Field::Number),
        store.speedup_over_spread.map_or(Field::Empty, ratio_field),
    ]
}

fn percent_text(share: f64) -> String {
    let percent = 100.0 * share;
    if percent >= 1.0 { format!("{percent:.0}") } else { number_text(percent) }
}
