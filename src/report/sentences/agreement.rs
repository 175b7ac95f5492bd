//! The answers to questions of agreement, which name no winner.

use super::{Said, times};
use crate::caption::{baseline, label, number_text, what};
use crate::data::FigureData;
use crate::findings::agreement::{furthest, gains, nearness, over_spread};
use crate::table::{Field, Table};

/// The answer from figures of ratios, or from one of stores and codes; None for other figures.
pub(super) fn answer(figures: &[&FigureData]) -> Option<Said> {
    let tolerance = figures[0].tolerance()?;
    of_ratios(figures, tolerance).or_else(|| of_stores(figures[0], tolerance))
}

/// The answer from one figure. A caption has no question, so "Yes" and "No" are left out.
pub(super) fn finding(figure: &FigureData) -> Option<Vec<String>> {
    let mut sentences = answer(&[figure])?.sentences;
    let first = &mut sentences[0];
    if let Some(rest) = ["Yes: ", "No: "].iter().find_map(|word| first.strip_prefix(word)) {
        *first = rest[..1].to_uppercase() + &rest[1..];
    }
    Some(sentences)
}

fn of_ratios(figures: &[&FigureData], tolerance: f64) -> Option<Said> {
    let (all, percent) = (nearness(figures[0], tolerance), percent(tolerance));
    let worst = all.iter().max_by_key(|panel| panel.count - panel.near_count)?;
    let near: usize = all.iter().map(|panel| panel.near_count).sum();
    let count: usize = all.iter().map(|panel| panel.count).sum();
    let (metric, baseline) = (what(&figures[0].metric), baseline(figures[0]));
    let sentences = if near == count {
        vec![format!(
            "Yes: the {metric} is within {percent} % of that of '{baseline}' at all points."
        )]
    } else {
        vec![
            format!("They agree within {percent} % in {metric} at {near} of {count} points."),
            format!(
                "At {}, only {} of {} points agree.",
                worst.panel, worst.near_count, worst.count
            ),
        ]
    };
    let rows = figures.iter().flat_map(|figure| {
        nearness(figure, tolerance).into_iter().map(|panel| {
            let name = Field::Text(format!("{}, {}", what(&figure.metric), panel.panel));
            let ratios = [panel.least, panel.most].map(ratio);
            [
                [name, Field::count(panel.count), Field::count(panel.near_count)].to_vec(),
                ratios.to_vec(),
            ]
            .concat()
        })
    });
    let within = format!("within {percent} %");
    let table = Table::for_people(["", "points", &within, "least ratio", "greatest ratio"], rows);
    Some(Said { sentences, table: Some(table), notes: Vec::new() })
}

fn of_stores(figure: &FigureData, tolerance: f64) -> Option<Said> {
    let all = gains(figure);
    let (other, [theirs, ours]) = furthest(&all)?;
    let (store, is_near) = (other.store, (theirs / ours - 1.0).abs() <= tolerance);
    let [theirs, ours] = [theirs, ours].map(times);
    let sentence = if is_near {
        format!("Yes: coding gains {theirs} times in {store}, where it gains {ours} times in ours.")
    } else {
        format!("No: coding gains {theirs} times in {store}, where it gains {ours} times in ours.")
    };
    let rows = all.iter().map(|one| {
        let name = Field::Text(format!("{}, {}", one.store, one.panel));
        let [copies, coded, spread] = [one.copies, one.coded, one.spread]
            .map(|rate| rate.map_or(Field::Empty, Field::Number));
        let [gain, over] =
            [one.gain(), over_spread(one, &all)].map(|gain| gain.map_or(Field::Empty, ratio));
        vec![name, copies, coded, gain, spread, over]
    });
    let headings =
        [&label(&figure.metric), "copies", "coded", "gain", "spread copies", "gain over these"];
    let table = Table::for_people(headings, rows).without_empty_columns();
    let most = all.iter().filter_map(|one| over_spread(one, &all)).reduce(f64::max);
    let catch = most.map(|most| {
        format!(
            "Over fewer copies that are spread over the same nodes, it gains at most {} times.",
            times(most)
        )
    });
    Some(Said {
        sentences: [sentence].into_iter().chain(catch).collect(),
        table: Some(table),
        notes: Vec::new(),
    })
}

fn ratio(ratio: f64) -> Field {
    Field::Named(ratio.into(), crate::data::short(ratio))
}

fn percent(share: f64) -> String {
    let percent = 100.0 * share;
    if percent >= 1.0 { format!("{percent:.0}") } else { number_text(percent) }
}
