//! What defines a column: its names, its fields, its notes, and its treatment in a terminal.

use crate::format::table::{Column, Field, Table};

/// A terminal moves the scenarios into subheadings before it drops a column with this priority.
pub const MAIN_PRIORITY: u32 = 200;

/// A column with all that is known about it. By default it is in the files, and not in a terminal.
#[derive(Clone, Debug)]
pub struct ColumnDefinition {
    pub column: Column,
    /// One for each row.
    pub fields: Vec<Field>,
    pub notes: Vec<ColumnNote>,
    terminal_heading: String,
    is_in_terminal: bool,
    /// The fields in a terminal, if these differ.
    terminal_fields: Option<Vec<Field>>,
    /// A terminal leaves out the columns with the lowest priorities. None keeps the column.
    pub priority: Option<u32>,
    /// True if the user has asked for it. A terminal then leaves out all other columns first.
    pub is_requested: bool,
    pub section: Section,
}

/// Where a terminal puts a column. Within a section, columns keep their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Section {
    Scenario,
    System,
    Throughput,
    Speedup,
    /// The column is about tolerated failures or the storage that these take.
    Redundancy,
    Latency,
    Other,
}

/// One or more sentences that accompany a column.
#[derive(Clone, Debug)]
pub struct ColumnNote {
    topic: Topic,
    text: String,
    audience: Audience,
}

/// Who reads a note. The files and the report have the definitions, which a terminal omits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audience {
    Files,
    Terminal,
}

/// What a note is about. Notes appear in this order, and within a topic in that of their columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    Meaning,
    Assumptions,
    /// In which phase of a trial a column was measured.
    Phase,
    Bottleneck,
    Simulation,
    Sites,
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
            terminal_heading: heading.to_owned(),
            is_in_terminal: false,
            terminal_fields: None,
            priority: None,
            is_requested: false,
            section: Section::Other,
        }
    }

    /// People see the column in the files only if `is_shown`; programs always do.
    pub fn shown_if(mut self, is_shown: bool) -> Self {
        if !is_shown {
            self.column.heading.clear();
        }
        self
    }

    /// Sets the heading in a terminal, if that differs.
    pub fn short_heading(mut self, heading: Option<String>) -> Self {
        self.terminal_heading = heading.unwrap_or(self.terminal_heading);
        self
    }

    /// A terminal shows the column in `section`, if `applies`.
    pub const fn terminal_if(mut self, applies: bool, section: Section) -> Self {
        self.is_in_terminal = applies;
        self.section = section;
        self
    }

    pub const fn terminal(self, section: Section) -> Self {
        self.terminal_if(true, section)
    }

    pub fn terminal_fields(mut self, fields: Vec<Field>) -> Self {
        self.terminal_fields = Some(fields);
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

    /// Adds a note to the files.
    pub fn note(self, topic: Topic, text: impl Into<String>) -> Self {
        self.notes(topic, [text.into()])
    }

    pub fn note_if(self, applies: bool, topic: Topic, text: impl Into<String>) -> Self {
        if applies { self.note(topic, text) } else { self }
    }

    /// Adds any number of notes to the files.
    pub fn notes(self, topic: Topic, texts: impl IntoIterator<Item = String>) -> Self {
        self.notes_for(Audience::Files, topic, texts)
    }

    /// Adds notes that a terminal prints if it shows the column.
    pub fn terminal_notes(self, topic: Topic, texts: impl IntoIterator<Item = String>) -> Self {
        self.notes_for(Audience::Terminal, topic, texts)
    }

    fn notes_for(
        mut self,
        audience: Audience,
        topic: Topic,
        texts: impl IntoIterator<Item = String>,
    ) -> Self {
        self.notes.extend(texts.into_iter().map(|text| ColumnNote { topic, text, audience }));
        self
    }

    /// The column as a terminal shows it, with the rows in this `order`; None if it has no values
    /// there.
    pub fn for_terminal(&self, order: &[usize]) -> Option<Self> {
        let fields = self.terminal_fields.as_ref().unwrap_or(&self.fields);
        let is_empty = |field: &Field| *field == Field::Empty || *field == Field::blank();
        if !self.is_in_terminal || fields.iter().all(is_empty) {
            return None;
        }
        Some(Self {
            column: Column::new(&self.column.name, &self.terminal_heading),
            fields: order.iter().map(|&index| fields[index].clone()).collect(),
            ..self.clone()
        })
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

/// The notes of `columns` for `audience`, in the order in which they are printed and each once.
pub fn sorted_notes(columns: &[ColumnDefinition], audience: Audience) -> Vec<&str> {
    let notes = columns.iter().flat_map(|column| &column.notes);
    let mut notes: Vec<&ColumnNote> = notes.filter(|note| note.audience == audience).collect();
    notes.sort_by_key(|note| note.topic);
    let mut texts: Vec<&str> = notes.into_iter().map(|note| note.text.as_str()).collect();
    texts.dedup();
    texts
}
