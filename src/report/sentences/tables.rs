//! The small table of an answer: the values of a figure without their intervals.

use super::blanks::{rival, unit, what, words};
use crate::caption::{self, larger_unit, number_text, with_unit};
use crate::data::{FigureData, Plot, legend_name, short};
use crate::findings::contest::{Contest, Entry, Quantity, STRETCH, index_of};
use crate::findings::duel::Duel;
use crate::peak;
use crate::table::{Field, Table};
use distkv_experiment::spec::wording::Wording;
use serde_json::Value;

/// The values that a block's `at` asks for.
pub(super) fn wanted(block: &Wording) -> Vec<(String, Value)> {
    let value = |value| serde_json::to_value(value).unwrap_or_default();
    block.at.iter().map(|(key, wanted)| (key.clone(), value(wanted))).collect()
}

/// The table of `figure`, and the notes on its marks.
pub(super) fn of(figure: &FigureData, block: &Wording) -> (Option<Table>, Vec<String>) {
    let contests = Contest::all(figure);
    let mut cells = Cells::default();
    let corner = match (&figure.plot, &contests[..]) {
        (Plot::Facets(panels), _) if figure.has_several_metrics() => {
            let is_shown = |column: &Value| {
                block.columns.is_empty() || block.columns.iter().any(|name| column == name)
            };
            for (panel, contest) in
                panels.iter().zip(&contests).filter(|one| is_shown(&one.0.value))
            {
                cells.add_panel(contest, &panel.name, &wanted(block));
            }
            let at = contests[0].places.iter().enumerate();
            let mut at = at.filter(|(place, _)| contests[0].is_at(*place, &wanted(block)));
            let only = at.next().filter(|_| at.next().is_none());
            only.map(|(place, _)| super::blanks::place(&contests[0], &contests[0].places[place]))
                .unwrap_or_default()
        }
        (_, [contest, ..]) if contest.places.len() == 1 => {
            cells.add_with_ratios(contest);
            String::new()
        }
        (_, [contest, ..]) => {
            cells.add_places(contest);
            match (contest.places.first().and_then(|place| place.first()), &figure.adjusted.x.label)
            {
                (Some(x), Some(label)) if x.key == "label" => {
                    format!("{} by {label}", heading(contest).0)
                }
                _ => heading(contest).0,
            }
        }
        (_, []) => String::new(),
    };
    let note = format!("{MARK} {}.", caption::capitalised(&cells.flaws.join(", ")));
    let notes = Vec::from_iter((!cells.flaws.is_empty()).then_some(note));
    let tables = [false, true].map(|is_turned| cells.table(&corner, is_turned));
    let is_turned = tables[0].width() > WIDTH_MAX && tables[1].width() < tables[0].width();
    (Some(tables[usize::from(is_turned)].clone()).filter(|table| !table.rows.is_empty()), notes)
}

/// The fields of a table by the names of their rows and columns.
#[derive(Default)]
struct Cells {
    rows: Vec<String>,
    columns: Vec<String>,
    fields: Vec<((usize, usize), Field)>,
    flaws: Vec<&'static str>,
}

impl Cells {
    /// Adds a column for one of several metrics.
    fn add_panel(&mut self, contest: &Contest<'_>, name: &str, at: &[(String, Value)]) {
        let entries =
            Vec::from_iter(contest.entries.iter().filter(|one| contest.is_at(one.place, at)));
        let has_one_place = entries.iter().all(|entry| entry.place == entries[0].place);
        for entry in entries {
            let row = row_name(contest, entry, if has_one_place { usize::MAX } else { 0 });
            self.add(row, name.to_owned(), contest, entry, 1.0);
        }
    }

    /// Adds a column for the values at the only place, and one for their ratios.
    fn add_with_ratios(&mut self, contest: &Contest<'_>) {
        let (heading, factor) = heading(contest);
        for entry in &contest.entries {
            self.add(rival(contest, entry.rival), heading.clone(), contest, entry, factor);
        }
        for of in (0..contest.rivals.len()).filter(|_| contest.quantity != Quantity::Ratio) {
            if let Some(duel) =
                Duel::of(contest, Some(of), None, &[]).filter(|one| one.over.is_none())
            {
                let heading = format!("over {}", baseline(contest));
                let (best, ratio) = (duel.best(), duel.best().ratio.value());
                let sign = peak::sign(best.entry.is_lower_bound, best.is_upper_bound);
                let text = format!("{sign}{}", short(ratio));
                self.put(rival(contest, of), heading, Field::Named(ratio.into(), text));
            }
        }
    }

    /// Adds a column for each value of the first condition. Further conditions get rows.
    fn add_places(&mut self, contest: &Contest<'_>) {
        let factor = heading(contest).1;
        for entry in &contest.entries {
            let column = match contest.places[entry.place].first() {
                Some(x) if x.key == STRETCH && !x.text.is_empty() => {
                    format!("{}: {}", x.value, x.text)
                }
                Some(x) if ["label", "sites"].contains(&x.key.as_str()) => x.text.clone(),
                Some(x) => words(contest, x),
                None => String::new(),
            };
            self.add(row_name(contest, entry, 1), column, contest, entry, factor);
        }
    }

    fn add(
        &mut self,
        row: String,
        column: String,
        contest: &Contest<'_>,
        entry: &Entry,
        factor: f64,
    ) {
        let value = entry.value.value() / factor;
        let text = match contest.quantity {
            Quantity::Ratio => short(value),
            _ if value.fract() == 0.0 => value.to_string(),
            Quantity::Metric | Quantity::Median | Quantity::ServedLoad => number_text(value),
        };
        for flaw in &entry.flaws {
            index_of(&mut self.flaws, flaw);
        }
        let mark = if entry.flaws.is_empty() { "" } else { MARK };
        let is_upper = contest.quantity == Quantity::Ratio && entry.has_bounded_baseline;
        let sign = peak::sign(entry.is_lower_bound, is_upper);
        self.put(row, column, Field::Named(value.into(), format!("{mark}{sign}{text}")));
    }

    fn put(&mut self, row: String, column: String, field: Field) {
        let at = (index_of(&mut self.rows, row), index_of(&mut self.columns, column));
        self.fields.push((at, field));
    }

    fn table(&self, corner: &str, is_turned: bool) -> Table {
        let (rows, columns) =
            if is_turned { (&self.columns, &self.rows) } else { (&self.rows, &self.columns) };
        let field = |row: usize, column: usize| {
            let at = if is_turned { (column, row) } else { (row, column) };
            self.fields.iter().find(|one| one.0 == at).map_or(Field::Empty, |one| one.1.clone())
        };
        let row = |(row, name): (usize, &String)| {
            let fields = (0..columns.len()).map(|column| field(row, column));
            [Field::Text(name.clone())].into_iter().chain(fields).collect()
        };
        let headings = [corner].into_iter().chain(columns.iter().map(String::as_str));
        Table::for_people(headings, rows.iter().enumerate().map(row))
    }
}

/// The name of a rival, with its conditions but for the first `skipped` ones.
fn row_name(contest: &Contest<'_>, entry: &Entry, skipped: usize) -> String {
    let rest = contest.places[entry.place].iter().skip(skipped);
    let is_mixed = contest.rivals.iter().any(|rival| !rival.is_simulated);
    let (name, told) = match &entry.series {
        Some(series) if skipped <= 1 && contest.places[entry.place].len() > skipped => {
            let is_marked = contest.rivals[entry.rival].is_simulated && is_mixed;
            let told = contest.data.keys.first().map_or(&[][..], |key| &key.parameters);
            (legend_name(series, is_marked), told)
        }
        Some(_) | None => (rival(contest, entry.rival), &[][..]),
    };
    let rest = rest.filter(|one| told.iter().all(|(key, _)| *key != one.key));
    rest.fold(name, |name, one| format!("{name}, {}", words(contest, one)))
}

/// The baseline, as short as a heading needs it.
fn baseline<'a>(contest: &Contest<'a>) -> &'a str {
    let data = contest.data;
    if data.baseline_sizes().is_empty() { caption::baseline(data) } else { "its baseline" }
}

/// What the values are, and the factor of their unit.
fn heading(contest: &Contest<'_>) -> (String, f64) {
    let (what, unit) = (what(contest), unit(contest));
    let most = contest.entries.iter().map(|entry| entry.value.value()).fold(0.0, f64::max);
    match larger_unit(unit, most) {
        _ if contest.quantity == Quantity::Ratio => {
            (format!("{what} over {}", baseline(contest)), 1.0)
        }
        Some((factor, larger)) => (format!("{what} ({larger})"), factor),
        None => (with_unit(&what, unit), 1.0),
    }
}

/// It stands before a value with flaws.
const MARK: &str = "\u{2020}";
const WIDTH_MAX: usize = 88;
