//! The writers of a table for a terminal, Markdown, HTML and JSON.

use super::{Field, Table};
use crate::markdown;
use crate::page::escaped;
use distkv_store::system::quoting::one_line;
use serde_json::{Map, Value, json};

/// The letters in a line of a terminal, behind the indent of an answer.
pub(crate) const WIDTH: usize = 98;

/// A column as people read it.
struct Shown<'a> {
    heading: &'a str,
    cells: Vec<String>,
    is_numeric: bool,
}

impl Table {
    /// The table in aligned columns. If it would be too wide, headings take several lines.
    pub(crate) fn plain(&self) -> String {
        let [wide, narrow] = [false, true].map(|wraps| self.aligned(wraps));
        if self.width() <= WIDTH { wide } else { narrow }
    }

    /// The letters in the longest line, if no heading is wrapped.
    pub(crate) fn width(&self) -> usize {
        self.aligned(false).lines().map(|line| line.chars().count()).max().unwrap_or(0)
    }

    pub(crate) fn markdown(&self) -> String {
        let columns = self.shown();
        let line = |cell: &dyn Fn(&Shown<'_>) -> String| {
            format!("| {} |\n", Vec::from_iter(columns.iter().map(cell)).join(" | "))
        };
        let rule = line(&|column| if column.is_numeric { "---:" } else { "---" }.to_owned());
        let rows = (0..self.rows.len()).map(|row| line(&|one| markdown::text(&one.cells[row])));
        line(&|column| markdown::text(column.heading)) + &rule + &String::from_iter(rows)
    }

    /// Cells have no end tags, which saves space: there are many.
    pub(crate) fn html(&self) -> String {
        let columns = self.shown();
        let class = |column: &Shown<'_>| if column.is_numeric { " class=n" } else { "" };
        let mut text = "<div class=\"scroll\"><table><thead><tr>".to_owned();
        for column in &columns {
            text += &format!("<th scope=\"col\"{}>{}", class(column), escaped(column.heading));
        }
        text += "<tbody>\n";
        for row in 0..self.rows.len() {
            let cell = |one: &Shown<'_>| format!("<td{}>{}", class(one), escaped(&one.cells[row]));
            text += &format!("<tr>{}\n", String::from_iter(columns.iter().map(cell)));
        }
        text + "</table></div>"
    }

    /// An object for each row, with the names of the columns as its keys.
    pub(crate) fn json(&self) -> Value {
        let value = |field: &Field| match field {
            Field::Text(text) => json!(text),
            Field::Number(number) => json!(number),
            Field::Named(value, _) => value.clone(),
            Field::Empty => Value::Null,
        };
        let names = || self.columns.iter().map(|column| column.name.clone());
        let object = |row: &Vec<Field>| Map::from_iter(names().zip(row.iter().map(value)));
        self.rows.iter().map(object).collect()
    }

    fn shown(&self) -> Vec<Shown<'_>> {
        let (headings, rows) = self.read_by_people();
        let is_numeric = |field: &Field| match field {
            Field::Number(_) | Field::Empty => true,
            Field::Named(value, text) => value.is_number() && !text.contains(' '),
            Field::Text(_) => false,
        };
        let column = |(at, heading)| Shown {
            heading,
            cells: rows.iter().map(|row| one_line(&Field::text(row[at]))).collect(),
            is_numeric: rows.iter().all(|row| is_numeric(row[at])),
        };
        headings.into_iter().enumerate().map(column).collect()
    }

    fn aligned(&self, wraps: bool) -> String {
        let letters = |text: &str| text.chars().count();
        let width = |column: &Shown<'_>| {
            let words = column.cells.iter().map(String::as_str).chain(column.heading.split(' '));
            let least =
                if wraps { letters(column.heading) * 2 / 5 } else { letters(column.heading) };
            words.map(letters).fold(least, usize::max)
        };
        let columns = self.shown();
        let headings = columns.iter().map(|one| wrapped(&one_line(one.heading), width(one)));
        let headings = Vec::from_iter(headings);
        let above = headings.iter().map(Vec::len).max().unwrap_or(0);
        let mut lines = vec![String::new(); above + self.rows.len()];
        for (column, heading) in columns.iter().zip(headings) {
            let (width, blanks) = (width(column), vec![String::new(); above - heading.len()]);
            for (line, text) in
                lines.iter_mut().zip(blanks.iter().chain(&heading).chain(&column.cells))
            {
                *line += &if column.is_numeric {
                    format!("{text:>width$}  ")
                } else {
                    format!("{text:width$}  ")
                };
            }
        }
        String::from_iter(lines.iter().map(|line| format!("{}\n", line.trim_end())))
    }
}

/// The words of `text` in lines of at most `width` letters.
pub(crate) fn wrapped(text: &str, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match lines.last_mut() {
            Some(line) if line.chars().count() + word.chars().count() < width => {
                *line += &format!(" {word}");
            }
            Some(_) | None => lines.push(word.to_owned()),
        }
    }
    lines
}
