//! A table, and its writer for each format: exact in CSV and JSON for programs, and rounded for people
//! in LaTeX (booktabs), HTML, Markdown and a terminal.

mod figures;
mod writers;

pub(crate) use figures::metric_name;
pub(crate) use writers::{WIDTH, wrapped};

use super::caption::number_text;
use distkv_experiment::trials_csv::csv_text;
use distkv_store::system::quoting::one_line;
use serde_json::Value;

/// The plotted numbers.
#[derive(Clone, Debug, PartialEq)]
pub struct Table {
    /// Names and headings of the columns.
    pub columns: Vec<Column>,
    /// Rows with one field for each column.
    pub rows: Vec<Vec<Field>>,
}

/// A column, for programs, for people, or for both.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Column {
    /// Name in CSV, with the unit; empty if the column is for people alone.
    pub name: String,
    /// Heading for people; empty if the column is for programs alone.
    pub heading: String,
}

/// The content of a cell of a table.
#[derive(Clone, Debug, PartialEq)]
pub enum Field {
    /// A text that programs and people read alike.
    Text(String),
    /// A number, which is rounded for people.
    Number(f64),
    /// A value for programs, and its text for people.
    Named(Value, String),
    /// No value, such as an end of the interval of a single trial.
    Empty,
}

impl Table {
    /// A table whose columns are for people alone.
    pub(crate) fn for_people<'a>(
        headings: impl IntoIterator<Item = &'a str>,
        rows: impl IntoIterator<Item = Vec<Field>>,
    ) -> Self {
        // An empty heading would hide its column.
        let heading = |text: &str| if text.is_empty() { " " } else { text }.to_owned();
        let column = |text| Column { name: String::new(), heading: heading(text) };
        Self { columns: headings.into_iter().map(column).collect(), rows: Vec::from_iter(rows) }
    }

    /// The same table, in which people do not see the columns without any value.
    pub(crate) fn without_empty_columns(&self) -> Self {
        let mut table = self.clone();
        for (at, column) in table.columns.iter_mut().enumerate() {
            if self.rows.iter().all(|row| row[at] == Field::Empty) {
                column.heading.clear();
            }
        }
        table
    }

    /// The table as CSV, with fields quoted where needed. No text starts like a formula.
    pub fn csv(&self) -> String {
        let is_named = |column: &Column| !column.name.is_empty();
        let names = self.columns.iter().filter(|column| is_named(column));
        let mut text = names.map(|column| csv_text(&column.name)).collect::<Vec<_>>().join(",");
        for row in &self.rows {
            let fields = self.columns.iter().zip(row).filter(|(column, _)| is_named(column));
            let fields: Vec<String> = fields.map(|(_, field)| field.csv()).collect();
            text.push('\n');
            text.push_str(&fields.join(","));
        }
        text + "\n"
    }

    /// The headings and rows that people read.
    pub fn read_by_people<'a>(&'a self) -> (Vec<&'a str>, Vec<Vec<&'a Field>>) {
        let is_shown = |column: &Column| !column.heading.is_empty();
        let shown = self.columns.iter().filter(|column| is_shown(column));
        let row = |row: &'a Vec<Field>| -> Vec<&'a Field> {
            let fields = self.columns.iter().zip(row).filter(|(column, _)| is_shown(column));
            fields.map(|(_, field)| field).collect()
        };
        let headings = shown.map(|column| column.heading.as_str()).collect();
        (headings, self.rows.iter().map(row).collect())
    }

    /// A `tabular` with booktabs' rules, `title` as a comment above it.
    pub fn tex(&self, title: &str) -> String {
        tex_comment(title) + &self.tabular(None, &[])
    }

    /// The `tabular` under a heading for all columns. Tables with as many columns continue it `below`.
    pub(crate) fn tabular(&self, heading: Option<&str>, below: &[Self]) -> String {
        let (headings, rows) = self.read_by_people();
        let is_number = |column: usize| {
            rows.iter().all(|row| match row[column] {
                Field::Number(_) | Field::Empty | Field::Named(Value::Null, _) => true,
                Field::Text(_) | Field::Named(..) => false,
            })
        };
        let letters: String =
            (0..headings.len()).map(|at| if is_number(at) { 'r' } else { 'l' }).collect();
        let mut parts = Vec::from_iter(heading.map(|heading| {
            format!("\\multicolumn{{{}}}{{c}}{{{}}} \\\\\n", letters.len(), tex_escaped(heading))
        }));
        for table in [self].into_iter().chain(below) {
            let (headings, rows) = table.read_by_people();
            parts.push(tex_row(headings.into_iter().map(str::to_owned)));
            parts.push(rows.iter().map(|row| tex_row(row.iter().map(|one| one.text()))).collect());
        }
        let parts = parts.join("\\midrule\n");
        format!(
            "\\begin{{tabular}}{{{letters}}}\n\\toprule\n{parts}\\bottomrule\n\\end{{tabular}}\n"
        )
    }
}

impl Field {
    pub(crate) fn plain(text: &str) -> Self {
        Self::Text(text.to_owned())
    }

    pub(crate) fn count(count: usize) -> Self {
        Self::Named(count.into(), count.to_string())
    }

    /// The field as people read it.
    pub fn text(&self) -> String {
        match self {
            Self::Text(text) | Self::Named(_, text) => text.clone(),
            Self::Number(number) => number_text(*number),
            Self::Empty => "-".to_owned(),
        }
    }

    fn csv(&self) -> String {
        match self {
            Self::Text(text) => csv_text(text),
            Self::Number(number) => number.to_string(),
            Self::Named(Value::String(text), _) => csv_text(text),
            Self::Named(Value::Null, _) | Self::Empty => String::new(),
            Self::Named(value, _) => {
                value.as_f64().map_or_else(|| csv_text(&value.to_string()), |n| n.to_string())
            }
        }
    }
}

pub(crate) fn tex_comment(text: &str) -> String {
    format!("% {}\n", Vec::from_iter(text.split_whitespace()).join(" "))
}

/// One row of a LaTeX table. Without the guard, LaTeX would read a row that starts with `[` or `*`
/// as an argument of the line before.
fn tex_row(fields: impl Iterator<Item = String>) -> String {
    let row = fields.map(|field| tex_escaped(&field)).collect::<Vec<_>>().join(" & ");
    let guard = if row.starts_with(['[', '*']) { "{}" } else { "" };
    format!("{guard}{row} \\\\\n")
}

/// Escapes the characters that are special in LaTeX.
pub fn tex_escaped(text: &str) -> String {
    let mut escaped = String::new();
    for letter in one_line(text).chars() {
        match letter {
            '%' | '_' | '&' | '#' | '$' | '{' | '}' => {
                escaped.push('\\');
                escaped.push(letter);
            }
            '\\' => escaped.push_str("\\textbackslash{}"),
            '~' => escaped.push_str("\\textasciitilde{}"),
            '^' => escaped.push_str("\\textasciicircum{}"),
            '|' => escaped.push_str("\\textbar{}"),
            '<' => escaped.push_str("$<$"),
            '>' => escaped.push_str("$>$"),
            '\u{b5}' => escaped.push_str("$\\mu$"),
            '\u{2264}' => escaped.push_str("$\\leq$"),
            '\u{2265}' => escaped.push_str("$\\geq$"),
            '\u{2020}' => escaped.push_str("\\dag{}"),
            other => escaped.push(other),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::figures::{column, text};
    use super::*;

    #[test]
    fn fields_are_quoted_for_csv_and_escaped_for_latex() {
        let rows = vec![
            vec![text("craft, sim"), Field::Number(1234.5)],
            vec![text("loss 5 %"), Field::Empty],
        ];
        let columns = vec![column("series", "series"), column("put_p50_us", "put_p50 (\u{b5}s)")];
        let table = Table { columns, rows };
        assert_eq!(table.csv(), "series,put_p50_us\n\"craft, sim\",1234.5\nloss 5 %,\n");
        let tex = table.tex("T");
        assert!(tex.contains("{lr}"), "{tex}");
        assert!(tex.contains("series & put\\_p50 ($\\mu$s) \\\\"), "{tex}");
        assert!(tex.contains("loss 5 \\% & - \\\\") && tex.contains("craft, sim & 1234"), "{tex}");
    }

    #[test]
    fn people_and_programs_each_have_their_own() {
        let size = Field::Named(65536.into(), "64 KiB".to_owned());
        let columns =
            vec![column("", "series"), column("policy", ""), column("value_bytes", "size")];
        let rows = vec![vec![text("craft (sim)"), text("craft"), size]];
        let table = Table { columns, rows };
        assert_eq!(table.csv(), "policy,value_bytes\ncraft,65536\n");
        assert!(
            table.tex("T").contains("series & size \\\\\n\\midrule\ncraft (sim) & 64 KiB \\\\")
        );
    }

    #[test]
    fn a_name_is_no_formula_and_no_argument() {
        for (name, in_csv) in [
            ("=1+1", "'=1+1"),
            ("@x", "'@x"),
            ("-a,b", "\"'-a,b\""),
            ("-5", "-5"),
            ("3+2", "3+2"),
            ("a\rb", "\"a\rb\""),
        ] {
            assert_eq!(text(name).csv(), in_csv);
        }
        let table = Table { columns: vec![column("n", "[h]")], rows: vec![vec![text("[a] b")]] };
        let tex = table.tex("one\n\\input{two}");
        assert!(tex.starts_with("% one \\input{two}\n\\begin"), "{tex}");
        assert!(tex.contains("\n{}[h] \\\\\n\\midrule\n{}[a] b \\\\\n"), "{tex}");
    }
}
