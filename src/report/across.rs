//! Lays out the numbers of a figure as a table for print, with a row for each position on the axes
//! and a column for each series. Each cell holds an estimate with its interval.
//!
//! The table with all columns, which programs read, is [`super::table`].

use super::caption::{number_text, with_unit, y_words};
use super::data::{AxisValues, Distribution, FigureData, Plot, Points, StackedBars, Surface};
use super::load_curve;
use super::stats::Estimate;
use super::table::{Field, Table, tex_comment};

/// Marks a point that is drawn hollow.
const HOLLOW: &str = "\u{2020}";

/// Letters across the text of a LaTeX page with one column, and lines of a table down it.
const PAGE: (usize, usize) = (68, 40);

/// A table with a column for each series.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Across {
    /// What the fields contain.
    pub what: String,
    /// Headings of the first columns, which name the place.
    pub places: Vec<String>,
    /// Headings of the other columns, one for each series.
    pub series: Vec<String>,
    /// The place of each row, and a field for each series; a field without a value is empty.
    pub rows: Vec<(Vec<String>, Vec<String>)>,
}

impl Across {
    /// The table of any figure.
    pub fn of(data: &FigureData) -> Self {
        let (what, unit) = y_words(data);
        let mut table = Self { what: with_unit(&what, unit), ..Self::default() };
        match &data.plot {
            Plot::Points(points) if points.x_key == load_curve::X_KEY => {
                table.what = format!("throughput (op/s) at {}", table.what);
                table.add_curves(points, &data.axes[0]);
            }
            Plot::Points(points) => table.add_points(points),
            Plot::Stacked(bars) => {
                let what = data.adjusted.y.label.as_ref().unwrap_or(&bars.y_what);
                table.what = with_unit(what, bars.unit_kind());
                table.add_stacks(bars);
            }
            Plot::Timeline(timelines) => {
                table.places = vec!["from (s)".to_owned()];
                for timeline in timelines {
                    for point in &timeline.points {
                        let at = vec![number_text(point.from_seconds)];
                        table.put(at, &timeline.name, estimate(&point.y));
                    }
                }
            }
            Plot::Distributions(all) => table.add_distributions(all),
            Plot::Surface(surface) => table.add_surface(surface),
            Plot::Facets(all) => {
                let key = data.adjusted.facet.as_deref().unwrap_or_default().replace('_', " ");
                for facet in all {
                    let of_one = Self::of(&facet.data);
                    let places = [key.clone()].into_iter().chain(of_one.places);
                    (table.places, table.what) = (places.collect(), of_one.what);
                    for (place, fields) in of_one.rows {
                        let at: Vec<String> =
                            [facet.name.clone()].into_iter().chain(place).collect();
                        for (series, field) in of_one.series.iter().zip(fields) {
                            table.put(at.clone(), series, field);
                        }
                    }
                }
                if data.has_several_metrics() {
                    table.what.clone_from(&data.title);
                    // A place on x that all rows share is part of the set-up.
                    if table.rows.iter().all(|row| row.0.last() == table.rows[0].0.last()) {
                        table.places.pop();
                        table.rows.iter_mut().for_each(|row| drop(row.0.pop()));
                    }
                }
            }
        }
        table
    }

    /// A `tabular` with booktabs' rules, `title` as a comment above it. Series that do not fit side by
    /// side continue below, and rows that do not fit on a page continue in a further `tabular`.
    pub fn tex(&self, title: &str) -> String {
        let (pieces, what) = (self.pieces(), Some(self.what.as_str()));
        let tabulars = match pieces.split_first() {
            Some((first, below)) if !self.is_long() => vec![first.tabular(what, below)],
            Some(_) | None => pieces.iter().map(|piece| piece.tabular(what, &[])).collect(),
        };
        tex_comment(title) + &tabulars.join("\n\\medskip\n")
    }

    /// Tables of its series and rows, each of which fits on a page.
    fn pieces(&self) -> Vec<Table> {
        let (count, mut pieces) = (self.layout().0, Vec::new());
        for first in (0..self.series.len().max(1)).step_by(count) {
            let row = |(place, fields): &(Vec<String>, Vec<String>)| {
                let numbers =
                    fields.iter().skip(first).take(count).map(|text| match text.is_empty() {
                        true => Field::Empty,
                        false => Field::Named(serde_json::Value::Null, text.clone()),
                    });
                place.iter().cloned().map(Field::Text).chain(numbers).collect()
            };
            let headings = self.places.iter().chain(self.series.iter().skip(first).take(count));
            for rows in self.rows.chunks(PAGE.1 - 4) {
                pieces.push(Table::for_people(
                    headings.clone().map(String::as_str),
                    rows.iter().map(row),
                ));
            }
        }
        pieces
    }

    /// True if [`Self::tex`] is longer than a page.
    pub(crate) fn is_long(&self) -> bool {
        self.series.len().div_ceil(self.layout().0) * (self.rows.len() + 2) > PAGE.1 - 2
    }

    /// Approximate width of [`Self::tex`] in letters.
    pub fn width(&self) -> usize {
        self.layout().1.max(self.what.chars().count())
    }

    /// The most series that fit side by side, at least one, and the width that they need.
    fn layout(&self) -> (usize, usize) {
        let widest = |(column, heading): (usize, &String)| {
            let fields = self.rows.iter().filter_map(|row| row.0.iter().chain(&row.1).nth(column));
            fields.chain([heading]).map(|text| text.chars().count() + 3).max().unwrap_or(0)
        };
        let widths = Vec::from_iter(self.places.iter().chain(&self.series).enumerate().map(widest));
        let (places, series) = widths.split_at(self.places.len());
        let width = |count: usize| {
            let column = |at: usize| series.iter().skip(at).step_by(count).max().unwrap_or(&0);
            places.iter().sum::<usize>() + (0..count).map(column).sum::<usize>()
        };
        let count = (2..=series.len()).rev().find(|count| width(*count) <= PAGE.0).unwrap_or(1);
        (count, width(count))
    }

    fn put(&mut self, place: Vec<String>, series: &str, field: String) {
        let known = self.series.iter().position(|name| name == series);
        let column = known.unwrap_or(self.series.len());
        if known.is_none() {
            self.series.push(series.to_owned());
            for (_, fields) in &mut self.rows {
                fields.push(String::new());
            }
        }
        let known = self.rows.iter().position(|row| row.0 == place);
        let row = known.unwrap_or(self.rows.len());
        if known.is_none() {
            self.rows.push((place, vec![String::new(); self.series.len()]));
        }
        self.rows[row].1[column] = field;
    }

    fn add_points(&mut self, points: &Points) {
        self.places = vec![points.x_label.clone()];
        let mut all: Vec<_> = points.series.iter().flat_map(|line| &line.points).collect();
        all.sort_by(|one, other| one.x.total_cmp(&other.x));
        self.series = points.series.iter().map(|line| line.name.clone()).collect();
        for point in all {
            for line in &points.series {
                let is_here = |other: &&super::data::Point| other.x_text == point.x_text;
                let Some(own) = line.points.iter().find(is_here) else { continue };
                let mark = if own.flaws().is_empty() || !own.hollow { "" } else { HOLLOW };
                let field = format!("{}{}{mark}", own.bound_sign(), estimate(&own.y));
                self.put(vec![point.x_text.clone()], &line.name, field);
            }
            for bound in &points.bounds {
                let here = bound.points.iter().find(|at| (at.0 - point.x).abs() < 1e-9);
                if let Some((_, y)) = here {
                    self.put(vec![point.x_text.clone()], &bound.name, number_text(*y));
                }
            }
        }
    }

    fn add_curves(&mut self, points: &Points, clients: &AxisValues) {
        self.places = vec![points.x_label.clone()];
        self.series = points.series.iter().map(|line| line.name.clone()).collect();
        for (count, _) in &clients.values {
            for line in &points.series {
                if let Some(point) = line.points.iter().find(|point| point.x_text == *count) {
                    let [rate, latency] = [point.x, point.y.value()].map(number_text);
                    let mark = if point.hollow { HOLLOW } else { "" };
                    self.put(vec![count.clone()], &line.name, format!("{rate} at {latency}{mark}"));
                }
            }
        }
    }

    fn add_stacks(&mut self, bars: &StackedBars) {
        self.places = vec![bars.x_label.clone(), "part".to_owned()];
        for stack in &bars.stacks {
            let (at, bar) = (&bars.categories[stack.category], &bars.bars[stack.bar]);
            for (part, name) in stack.parts.iter().zip(&bars.parts) {
                if let Some(part) = part {
                    self.put(vec![at.clone(), name.name.clone()], bar, estimate(part));
                }
            }
            self.put(vec![at.clone(), "sum".to_owned()], bar, estimate(&stack.total));
        }
    }

    fn add_distributions(&mut self, all: &[Distribution]) {
        self.places = vec!["share of events".to_owned()];
        for (share, name) in [(0.5, "half"), (0.9, "90 %"), (0.99, "99 %"), (1.0, "all")] {
            for one in all {
                let field = format!("at most {}", number_text(one.quantile(share)));
                self.put(vec![name.to_owned()], &one.name, field);
            }
        }
    }

    fn add_surface(&mut self, surface: &Surface) {
        self.what = format!("{} over {}, by {}", surface.series, surface.baseline, surface.x_label);
        self.places = vec![surface.y_label.clone()];
        self.series = surface.xs.iter().map(|x| x.1.clone()).collect();
        let mut cells: Vec<_> = surface.cells.iter().collect();
        cells.sort_by_key(|cell| (cell.y, cell.x));
        for cell in cells {
            let (x, y) = (&surface.xs[cell.x].1, &surface.ys[cell.y].1);
            self.put(vec![y.clone()], x, estimate(&cell.ratio));
        }
    }
}

/// `2.10 (1.90-2.30)`, or `2.10` without an interval.
fn estimate(estimate: &Estimate) -> String {
    let median = number_text(estimate.value());
    match (estimate.low, estimate.high) {
        (Some(low), Some(high)) => {
            format!("{median} ({}-{})", number_text(low), number_text(high))
        }
        (Some(_) | None, _) if estimate.value().fract() == 0.0 => {
            format!("{:.0}", estimate.value())
        }
        (Some(_) | None, _) => median,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_beyond_a_page_go_on_in_further_tables() {
        let mut table = Across { places: vec!["at".to_owned()], ..Across::default() };
        (0..100).for_each(|at| table.put(vec![format!("row{at}")], "craft", "1".to_owned()));
        let tex = table.tex("T");
        assert!((0..100).all(|at| tex.contains(&format!("\nrow{at} & 1"))), "{tex}");
        assert!(table.is_long() && tex.matches("\\begin{tabular}").count() == 3, "{tex}");
    }

    #[test]
    fn a_series_that_begins_late_leaves_its_first_fields_open() {
        let mut table = Across { what: "op/s".into(), ..Across::default() };
        table.places = vec!["size".to_owned()];
        table.put(vec!["1 KiB".to_owned()], "replicate", "10 (9-11)".to_owned());
        table.put(vec!["4 KiB".to_owned()], "replicate", "8".to_owned());
        table.put(vec!["4 KiB".to_owned()], "craft", format!("9{HOLLOW}"));
        let tex = table.tex("T");
        let wanted = "size & replicate & craft \\\\\n\\midrule\n1 KiB & 10 (9-11) & - \\\\\n\
            4 KiB & 8 & 9\\dag{} \\\\\n\\bottomrule";
        assert!(tex.contains(wanted), "{tex}");
        assert_eq!(table.width(), 8 + 12 + 8);
        assert!(tex.contains("\\toprule\n\\multicolumn{3}{c}{op/s} \\\\\n"), "{tex}");
    }
}
