//! The answers that come from a break-even figure.

use super::Draft;
use super::sweep::SENTENCES_MAX;
use crate::figures::Figure;
use crate::figures::break_even::BreakEvenPanel;
use crate::text::break_even::{
    comparison_of_fits, location, misfits, notes, thesis_location, wide_table,
};
use distkv_experiment::text;

/// Where the systems break even, here and in the thesis; None unless `figure` shows that. A
/// section also says where the fit and the measurements disagree.
pub fn answer(figure: &Figure, is_section: bool) -> Option<Draft> {
    let (published, ours): (Vec<_>, Vec<_>) =
        BreakEvenPanel::all(figure).into_iter().partition(|panel| panel.panel.is_published());
    let first = *ours.first()?;
    let mut sentences = locations(figure);
    if is_section {
        sentences.extend(misfits(first));
    }
    if let Some(thesis) = published.first() {
        sentences.extend(thesis_location(thesis.plot).into_iter().flatten());
        sentences.extend(comparison_of_fits(first, thesis.plot));
    }
    Some(Draft { sentences, table: wide_table(figure), notes: notes(figure), ..Draft::default() })
}

/// A sentence for each system of this run; empty unless `figure` is a break-even figure.
pub fn locations(figure: &Figure) -> Vec<String> {
    let mut panels = BreakEvenPanel::all(figure);
    panels.retain(|panel| !panel.panel.is_published());
    if panels.len() > SENTENCES_MAX {
        return vec![text!("break-even-many", figure = &figure.id, count = panels.len())];
    }
    panels.into_iter().flat_map(location).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::break_even::samples::{GRID, coded_takes, figure, scattered};
    use crate::format::marks::without_marks;
    use crate::text::break_even::named_numbers;

    #[test]
    fn an_interpolated_location_begins_with_a_sentence_that_can_stand_alone() {
        let draft = answer(&figure(GRID, scattered), false).unwrap();
        let [first, second, _] = &draft.sentences[..] else { panic!("{:?}", draft.sentences) };
        assert!(first.ends_with("from 256 B at the lowest bandwidth, 10 Mbit/s."), "{first}");
        assert!(second.contains("Interpolated"), "{second}");
    }

    #[test]
    fn wording() {
        let with = |keys: &str, coded_ms| figure(keys, coded_takes(coded_ms));
        let thesis = with(&format!("{GRID}\nfixed.code = '2+3'\nfixed.links = 'shared'"), 3.0);
        let draft = answer(&thesis, true).unwrap();
        let mut lines: Vec<String> = draft.sentences;
        lines.extend(draft.table.map(|table| table.plain()));
        lines.extend(draft.notes);
        for other in [
            with(GRID, 0.5),
            with(GRID, 1e4),
            with("axes.value_bytes = [256, 65536]\naxes.rate_mbit = [10, 100]", 3.0),
            with("axes.value_bytes = [40000, 50000, 60000]\naxes.rate_mbit = [10, 10000]", 3.0),
            figure(GRID, scattered),
        ] {
            lines.extend(locations(&other));
        }
        insta::assert_snapshot!(without_marks(&lines.join("\n")));

        let numbers = named_numbers(&thesis);
        for (name, text) in [
            ("thesis/agreeing-points", "38"),
            ("system/a", "3.0 ms"),
            ("thesis/system/b", "390 ms/MB"),
            ("thesis/bandwidth/200kb", "39 Mbit/s"),
        ] {
            assert!(numbers.contains(&(name.to_owned(), text.to_owned())), "{name}: {numbers:?}");
        }
    }
}
