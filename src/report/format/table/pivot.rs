//! Builds a table from fields that arrive in any order, each with the names of its row and column.

use super::{Field, Table};
use std::collections::BTreeMap;

/// Rows and columns appear in the order in which they were first named.
#[derive(Clone, Debug, Default)]
pub struct Pivot {
    /// The labels of each row.
    rows: Vec<Vec<String>>,
    columns: Vec<String>,
    fields: BTreeMap<(usize, usize), Field>,
}

impl Pivot {
    /// A pivot that begins with these columns, even if some stay empty.
    pub fn with_columns(headings: impl IntoIterator<Item = impl ToString>) -> Self {
        let columns = headings.into_iter().map(|heading| heading.to_string()).collect();
        Self { columns, ..Self::default() }
    }

    /// Sets a field. A later value replaces an earlier one.
    pub fn insert(&mut self, row: Vec<String>, column: &str, field: Field) {
        let row = index_or_push(&mut self.rows, row);
        let column = index_or_push(&mut self.columns, column.to_owned());
        self.fields.insert((row, column), field);
    }

    /// Adds the rows of `other`, each with `label` before its own labels.
    pub fn append(&mut self, label: &str, other: &Self) {
        for heading in &other.columns {
            index_or_push(&mut self.columns, heading.clone());
        }
        for (&(row, column), field) in &other.fields {
            let mut labels = other.rows[row].clone();
            labels.insert(0, label.to_owned());
            self.insert(labels, &other.columns[column], field.clone());
        }
    }

    /// The table, with `label_headings` above the labels of the rows.
    pub fn table(&self, label_headings: &[impl AsRef<str>]) -> Table {
        let mut rows = Vec::new();
        for (row, labels) in self.rows.iter().enumerate() {
            let mut fields: Vec<Field> = labels.iter().cloned().map(Field::Text).collect();
            for column in 0..self.columns.len() {
                fields.push(self.fields.get(&(row, column)).cloned().unwrap_or(Field::Empty));
            }
            rows.push(fields);
        }
        let labels = label_headings.iter().map(AsRef::as_ref);
        Table::for_people(labels.chain(self.columns.iter().map(String::as_str)), rows)
    }

    /// The pivot with its rows as columns. The labels of a row join to one heading.
    pub fn transposed(&self) -> Self {
        let fields = self.fields.iter();
        Self {
            rows: self.columns.iter().map(|heading| vec![heading.clone()]).collect(),
            columns: self.rows.iter().map(|labels| labels.join(", ")).collect(),
            fields: fields.map(|(&(row, column), field)| ((column, row), field.clone())).collect(),
        }
    }
}

fn index_or_push<T: PartialEq>(items: &mut Vec<T>, item: T) -> usize {
    if let Some(index) = items.iter().position(|known| *known == item) {
        return index;
    }
    items.push(item);
    items.len() - 1
}
