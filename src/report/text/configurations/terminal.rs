//! Fits the table of configurations into a terminal by leaving out columns.

use super::definition::{ColumnDefinition, Section, sorted_notes, to_table};
use crate::format::table::{Field, TERMINAL_WIDTH, Table};

/// The table with as many `columns` as a terminal has room for, and the notes on these.
pub fn narrow(mut columns: Vec<ColumnDefinition>, has_peaks: bool) -> (Table, Vec<String>) {
    for column in &mut columns {
        if column.fields.iter().all(|field| *field == Field::Empty) {
            column.hide();
        }
    }
    let mut left_out = Vec::new();
    if has_peaks {
        columns.sort_by_key(|column| column.section);
        for column in &mut columns {
            if column.section == Section::Replaced && column.is_visible() {
                left_out.push(column.hide());
            }
        }
    }
    while is_too_wide(&to_table(&columns))
        && let Some(column) = least_needed(&mut columns)
    {
        left_out.push(column.hide());
    }
    let mut notes = notes_on_visible(&columns);
    if !left_out.is_empty() {
        notes.push(format!("The files also have: {}.", left_out.join(", ")));
    }
    (to_table(&columns), notes)
}

fn is_too_wide(table: &Table) -> bool {
    table.plain().lines().any(|line| line.chars().count() > TERMINAL_WIDTH)
}

/// The next column to leave out; None if all that remain are essential.
fn least_needed(columns: &mut [ColumnDefinition]) -> Option<&mut ColumnDefinition> {
    columns
        .iter_mut()
        .filter(|column| column.is_visible() && column.priority.is_some())
        .min_by_key(|column| (column.is_requested, column.priority))
}

fn notes_on_visible(columns: &[ColumnDefinition]) -> Vec<String> {
    sorted_notes(columns.iter().filter(|column| column.is_visible()))
        .into_iter()
        .filter(|note| note.is_in_terminal)
        .map(|note| note.text.clone())
        .collect()
}
