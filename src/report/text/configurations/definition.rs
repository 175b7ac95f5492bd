//! What defines a column: its names, its fields, its notes, and its treatment in a terminal.

use crate::format::table::{Column, Field, Table};

/// A column with all that is known about it. By default people see it, and a terminal keeps it.
#[derive(Clone, Debug)]
pub struct ColumnDefinition {
    pub column: Column,
    /// One for each row.
    pub fields: Vec<Field>,
    pub notes: Vec<ColumnNote>,
    /// A narrow terminal leaves out the columns with the lowest priorities. None keeps the column.
    pub priority: Option<u32>,
    /// True if the user has asked for it. A terminal then leaves out all other columns first.
    pub is_requested: bool,
    pub section: Section,
}

/// Where a terminal puts a column if the table has peaks, which then come first. Within a section,
/// columns keep their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Section {
    /// The column tells the rows apart.
    Identity,
    /// The column has this position among those of the peak.
    Peak(u8),
    /// The column is about tolerated failures or the storage that these take.
    Redundancy,
    Other,
    /// The peak's columns replace it, so the terminal leaves it out.
    Replaced,
}

/// One or more sentences that accompany a column.
#[derive(Clone, Debug)]
pub struct ColumnNote {
    pub topic: Topic,
    pub text: String,
    /// False for a definition that the manual and the report give, and a terminal therefore omits.
    pub is_in_terminal: bool,
}

/// What a note is about. Notes appear in this order, and within a topic in that of their columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    Meaning,
    Assumptions,
    Simulation,
    Sites,
    /// In which phase of a trial a column was measured.
    Phase,
    Failures,
    Trials,
}

impl ColumnDefinition {
    /// Programs read `name` in CSV and JSON, and people read `heading`.
    pub fn new(name: &str, heading: &str, fields: Vec<Field>) -> Self {
        Self {
            column: Column::new(name, heading),
            fields,
            notes: Vec::new(),
            priority: None,
            is_requested: false,
            section: Section::Other,
        }
    }

    /// People see the column only if `is_shown`; programs always do.
    pub fn shown_if(mut self, is_shown: bool) -> Self {
        if !is_shown {
            self.hide();
        }
        self
    }

    pub const fn priority(mut self, priority: u32) -> Self {
        self.priority = Some(priority);
        self
    }

    pub const fn requested_if(mut self, is_requested: bool) -> Self {
        self.is_requested = is_requested;
        self
    }

    pub const fn section(mut self, section: Section) -> Self {
        self.section = section;
        self
    }

    /// Adds a note on the column's meaning that a terminal omits.
    pub fn meaning(mut self, text: &str) -> Self {
        let text = text.to_owned();
        self.notes.push(ColumnNote { topic: Topic::Meaning, text, is_in_terminal: false });
        self
    }

    /// Adds a note that a terminal prints if it shows the column.
    pub fn note(mut self, topic: Topic, text: impl Into<String>) -> Self {
        self.notes.push(ColumnNote { topic, text: text.into(), is_in_terminal: true });
        self
    }

    pub fn note_if(self, applies: bool, topic: Topic, text: impl Into<String>) -> Self {
        if applies { self.note(topic, text) } else { self }
    }

    /// Adds any number of notes.
    pub fn notes(mut self, topic: Topic, texts: impl IntoIterator<Item = String>) -> Self {
        for text in texts {
            self = self.note(topic, text);
        }
        self
    }

    pub const fn is_visible(&self) -> bool {
        self.column.is_visible()
    }

    /// Hides the column from people, and returns the heading that it had.
    pub fn hide(&mut self) -> String {
        std::mem::take(&mut self.column.heading)
    }
}

pub fn to_table(columns: &[ColumnDefinition]) -> Table {
    let row_count = columns.first().map_or(0, |first| first.fields.len());
    let row = |index: usize| columns.iter().map(|column| column.fields[index].clone()).collect();
    Table {
        columns: columns.iter().map(|definition| definition.column.clone()).collect(),
        rows: (0..row_count).map(row).collect(),
    }
}

/// The notes of `columns` in the order in which they are printed.
pub fn sorted_notes<'a>(
    columns: impl IntoIterator<Item = &'a ColumnDefinition>,
) -> Vec<&'a ColumnNote> {
    let mut notes: Vec<&ColumnNote> =
        columns.into_iter().flat_map(|column| &column.notes).collect();
    notes.sort_by_key(|note| note.topic);
    notes
}
