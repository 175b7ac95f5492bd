//! The answers to questions of agreement, which name no winner.

use super::Draft;
use super::table::ratio_field;
use crate::analysis::agreement::{
    StoreValues, compares_stores, greatest_difference, panel_agreements, store_values,
};
use crate::figures::Figure;
use crate::format::table::{Field, Table};
use crate::format::{factor_text, number_text};
use crate::names::metric_label;
use distkv_core::types::Code;
use distkv_experiment::text;

/// None if the main figure has nothing to compare.
pub(super) fn answer(figures: &[&Figure], tolerance: f64) -> Option<Draft> {
    if compares_stores(figures[0]) {
        about_stores(figures[0], tolerance)
    } else {
        about_ratios(figures, tolerance)
    }
}

fn about_ratios(figures: &[&Figure], tolerance: f64) -> Option<Draft> {
    let panels = panel_agreements(figures[0], tolerance);
    let worst = panels.iter().max_by_key(|panel| panel.count - panel.agreeing_count)?;
    let agreeing: usize = panels.iter().map(|panel| panel.agreeing_count).sum();
    let count: usize = panels.iter().map(|panel| panel.count).sum();
    let percent = &percent_text(tolerance);
    let metric = figures[0].metric().what();
    let sentences = if agreeing == count {
        let baseline = figures[0].baseline_name();
        vec![text!("agreement-everywhere", what = metric, percent = percent, baseline = baseline)]
    } else {
        vec![
            text!(
                "agreement-partly",
                percent = percent,
                what = metric,
                agreeing = agreeing,
                count = count
            ),
            text!(
                "agreement-worst-panel",
                panel = worst.panel.name(),
                agreeing = worst.agreeing_count,
                count = worst.count
            ),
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
    let headings = [
        String::new(),
        text!("agreement-points"),
        text!("agreement-within", percent = percent_text(tolerance)),
        text!("agreement-least-ratio"),
        text!("agreement-greatest-ratio"),
    ];
    Table::for_people(headings, rows)
}

fn about_stores(figure: &Figure, tolerance: f64) -> Option<Draft> {
    let stores = store_values(figure);
    let difference = greatest_difference(&stores)?;
    let differing = stores.iter().find(|store| std::ptr::eq(store.series, difference.store))?;
    let mut sentences = vec![text!(
        if difference.share() <= tolerance {
            "agreement-stores-yes"
        } else {
            "agreement-stores-no"
        },
        panel = differing.panel.name(),
        store = &difference.store.legend,
        theirs = factor_text(difference.theirs),
        ours = factor_text(difference.ours),
    )];
    let counts = replica_counts(figure);
    let (fewest, most) = (counts.iter().min()?, counts.iter().max()?);
    let mut notes = Vec::new();
    let over_spread = stores.iter().filter_map(|store| Some((store, store.speedup_over_spread?)));
    if let Some((store, greatest)) = over_spread.max_by(|left, right| left.1.total_cmp(&right.1)) {
        let (ratio, panel) = (factor_text(greatest), store.panel.name());
        sentences.push(text!("agreement-spread", fewest = fewest, ratio = ratio, panel = panel));
        notes.push(text!("agreement-speedups", most = most, fewest = fewest));
    }
    let headings = [
        metric_label(figure.metric()),
        text!("agreement-replicas", count = most),
        text!("agreement-coded"),
        text!("agreement-speedup", count = most),
        text!("agreement-replicas", count = fewest),
        text!("agreement-speedup", count = fewest),
    ];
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
