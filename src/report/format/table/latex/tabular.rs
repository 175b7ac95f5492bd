//! Sets a table in one style: the widths of its columns, its bands of columns, and its pages.
//!
//! The limits are those of a page with one column in the class `article`, at 10, 11 and 12 points.

use super::cell::{Cell, Role, stacked_width, text_width, widest_word};
use super::{Tabular, latex_row};
use std::ops::Range;

/// A label is not wrapped to less than this width in em.
const MIN_LABEL_WIDTH: f64 = 8.0;
/// A heading is not wrapped to less than this fraction of its width.
const MIN_HEADING_FRACTION: f64 = 0.25;
/// The width in em to which a title may widen a narrow table.
const TITLE_WIDTH: f64 = 20.0;

/// The text of a table.
pub struct Grid {
    pub title: String,
    pub label_heading: String,
    /// It stands above the headings of the values, unless it is empty.
    pub spanning_heading: String,
    pub value_headings: Vec<String>,
    pub rows: Vec<Row>,
}

pub struct Row {
    /// The name of its group of rows; empty in a table without groups.
    pub group: String,
    pub label: String,
    pub values: Vec<Option<String>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Style {
    /// The font and the spacing of the document.
    Plain,
    /// `\footnotesize`, with narrow gaps between the columns.
    Small,
    /// The same, with each interval below its value.
    Stacked,
}

/// A table that is set.
pub struct Typeset {
    /// One for each page.
    pub tabulars: Vec<String>,
    /// The number of groups of columns that stand below each other.
    pub bands: usize,
    /// In em.
    pub width: f64,
}

/// The least and the greatest useful width of a column, in em.
#[derive(Clone, Copy, Default)]
struct Extent {
    wrapped: f64,
    unwrapped: f64,
}

/// Source lines of a `tabular`, with their height in lines of text.
#[derive(Clone, Default)]
struct Block {
    latex: String,
    lines: f64,
}

/// A grid with its style and the widths of its columns.
struct Setter<'a> {
    grid: &'a Grid,
    style: Style,
    /// That of the labels, followed by those of the values in a band.
    widths: Vec<f64>,
}

impl Style {
    /// The width of the text on a page, in em.
    const fn page_width(self) -> f64 {
        match self {
            Self::Plain => 31.5,
            Self::Small | Self::Stacked => 38.5,
        }
    }

    /// The lines on a page, less those of a caption.
    const fn page_lines(self) -> f64 {
        match self {
            Self::Plain => 32.0,
            Self::Small | Self::Stacked => 40.0,
        }
    }

    /// The padding of a column in em, on both sides together.
    const fn padding(self) -> f64 {
        match self {
            Self::Plain => 1.2,
            Self::Small | Self::Stacked => 0.8,
        }
    }

    fn table_width(self, widths: &[f64]) -> f64 {
        widths.iter().map(|width| width + self.padding()).sum()
    }
}

impl Grid {
    /// The grid with its rows as columns; None if it has groups of rows.
    pub fn transposed(&self) -> Option<Self> {
        if self.rows.iter().any(|row| !row.group.is_empty()) {
            return None;
        }
        let rows = self.value_headings.iter().enumerate().map(|(column, heading)| Row {
            group: String::new(),
            label: heading.clone(),
            values: self.rows.iter().map(|row| row.values[column].clone()).collect(),
        });
        Some(Self {
            title: self.title.clone(),
            label_heading: String::new(),
            spanning_heading: self.label_heading.clone(),
            value_headings: self.rows.iter().map(|row| row.label.clone()).collect(),
            rows: rows.collect(),
        })
    }

    /// Sets the grid in as few bands as fit on the page. These have about equally many columns.
    pub fn typeset(&self, style: Style) -> Typeset {
        let count = self.value_headings.len().max(1);
        let label = self.label_extent();
        let values: Vec<Extent> =
            (0..self.value_headings.len()).map(|column| self.value_extent(column, style)).collect();
        let mut widths = Vec::new();
        for bands in 1..=count {
            let per_band = count.div_ceil(bands);
            let mut extents = vec![Extent::default(); per_band];
            for (column, extent) in values.iter().enumerate() {
                extents[column % per_band].include(*extent);
            }
            extents.insert(0, label);
            widths = fitted_widths(&extents, style);
            if style.table_width(&widths) <= style.page_width() {
                break;
            }
        }
        Setter { grid: self, style, widths }.typeset()
    }

    fn label_extent(&self) -> Extent {
        let mut extent = Extent::of_heading(&self.label_heading);
        for row in &self.rows {
            let unwrapped = text_width(&row.label);
            let wrapped = widest_word(&row.label).max(unwrapped.min(MIN_LABEL_WIDTH));
            extent.include(Extent { wrapped, unwrapped });
        }
        extent
    }

    fn value_extent(&self, column: usize, style: Style) -> Extent {
        let mut extent = Extent::of_heading(&self.value_headings[column]);
        for text in self.rows.iter().map(|row| row.value(column)) {
            let width =
                if style == Style::Stacked { stacked_width(text) } else { text_width(text) };
            extent.include(Extent { wrapped: width, unwrapped: width });
        }
        extent
    }
}

impl Row {
    fn value(&self, column: usize) -> &str {
        self.values[column].as_deref().unwrap_or("-")
    }
}

impl Extent {
    fn of_heading(text: &str) -> Self {
        let unwrapped = text_width(text);
        let wrapped = (unwrapped * MIN_HEADING_FRACTION).min(MIN_LABEL_WIDTH);
        Self { wrapped: widest_word(text).max(wrapped), unwrapped }
    }

    const fn include(&mut self, other: Self) {
        self.wrapped = self.wrapped.max(other.wrapped);
        self.unwrapped = self.unwrapped.max(other.unwrapped);
    }
}

/// Narrows the widest columns until the table fits on the page, or none can be narrowed further.
fn fitted_widths(extents: &[Extent], style: Style) -> Vec<f64> {
    let mut limit = style.page_width();
    loop {
        let widths: Vec<f64> =
            extents.iter().map(|extent| limit.min(extent.unwrapped).max(extent.wrapped)).collect();
        if limit <= 0.0 || style.table_width(&widths) <= style.page_width() {
            return widths;
        }
        limit -= 0.25;
    }
}

impl Block {
    fn row(cells: Vec<Cell>) -> Self {
        let lines = cells.iter().map(|cell| cell.lines).max().unwrap_or(1);
        Self { latex: latex_row(cells.into_iter().map(|cell| cell.latex)), lines: lines as f64 }
    }

    /// A rule or a space, which is less than half a line high.
    fn separator(command: &str) -> Self {
        Self { latex: format!("{command}\n"), lines: 0.5 }
    }

    fn push(&mut self, other: &Self) {
        self.latex.push_str(&other.latex);
        self.lines += other.lines;
    }
}

impl Setter<'_> {
    fn typeset(&self) -> Typeset {
        let per_band = self.widths.len() - 1;
        let count = self.grid.value_headings.len();
        let mut pages = vec![self.title()];
        for first in (0..count.max(1)).step_by(per_band) {
            let columns = first..count.min(first + per_band);
            let mut alone = vec![self.title()];
            self.add_band(&mut alone, columns.clone());
            let mut continued = pages.clone();
            self.add_band(&mut continued, columns);
            // A band is not split if it fits on a page of its own.
            if alone.len() == 1 && continued.len() > pages.len() {
                pages.extend(alone);
            } else {
                pages = continued;
            }
        }
        let width = self.style.table_width(&self.widths);
        let texts = self.grid.rows.iter().map(|row| &row.group).chain([&self.grid.title]);
        let widest_text = texts.map(|text| text_width(text)).fold(0.0, f64::max);
        Typeset {
            tabulars: pages.iter().map(|page| self.tabular(page)).collect(),
            bands: count.div_ceil(per_band),
            width: width.max(widest_text.min(TITLE_WIDTH) + self.style.padding()),
        }
    }

    /// Adds the rows that have a value in `columns`. Each page repeats the headings.
    fn add_band(&self, pages: &mut Vec<Block>, columns: Range<usize>) {
        let is_only_band = columns.len() == self.grid.value_headings.len();
        let mut previous: Option<&Row> = None;
        for row in &self.grid.rows {
            if !is_only_band && row.values[columns.clone()].iter().all(Option::is_none) {
                continue;
            }
            let block = self.row_after(previous, row, &columns);
            match pages.last_mut() {
                Some(page) if page.lines + block.lines <= self.style.page_lines() => {
                    page.push(&block);
                }
                Some(_) | None => {
                    let mut page = self.title();
                    page.push(&self.row_after(None, row, &columns));
                    pages.push(page);
                }
            }
            previous = Some(row);
        }
    }

    /// `row`, with all that separates it from the `previous` one of its band and page.
    fn row_after(&self, previous: Option<&Row>, row: &Row, columns: &Range<usize>) -> Block {
        let starts_group = previous.is_none_or(|previous| previous.group != row.group);
        let mut block = match previous {
            None => self.headings(columns),
            Some(_) if starts_group => Block::separator("\\addlinespace"),
            Some(_) if self.style == Style::Stacked => {
                Block { latex: "\\addlinespace[0.25em]\n".to_owned(), lines: 0.25 }
            }
            Some(_) => Block::default(),
        };
        if starts_group && !row.group.is_empty() {
            let mut name = Cell::wrapped(&row.group, self.text_limit(), Role::Label);
            name.latex = format!("\\itshape {}", name.latex);
            block.push(&Block::row(vec![spanning(name, self.widths.len(), 'l')]));
        }
        let mut cells = vec![Cell::wrapped(&row.label, self.widths[0], Role::Label)];
        for (column, &width) in columns.clone().zip(&self.widths[1..]) {
            cells.push(if self.style == Style::Stacked {
                Cell::stacked(row.value(column), width)
            } else {
                Cell::wrapped(row.value(column), width, Role::Value)
            });
        }
        block.push(&Block::row(cells));
        block
    }

    fn title(&self) -> Block {
        let title = Cell::wrapped(&self.grid.title, self.text_limit(), Role::Title);
        Block::row(vec![spanning(title, self.widths.len(), 'c')])
    }

    fn headings(&self, columns: &Range<usize>) -> Block {
        let mut block = Block::separator("\\midrule");
        if !self.grid.spanning_heading.is_empty() {
            let widths = &self.widths[1..=columns.len()];
            let width = self.style.table_width(widths) - self.style.padding();
            let heading = Cell::wrapped(&self.grid.spanning_heading, width, Role::Title);
            let corner = Cell::wrapped("", 0.0, Role::Label);
            block.push(&Block::row(vec![corner, spanning(heading, columns.len(), 'c')]));
            block.push(&Block::separator(&format!("\\cmidrule(l){{2-{}}}", columns.len() + 1)));
        }
        let label = Cell::wrapped(&self.grid.label_heading, self.widths[0], Role::LabelHeading);
        let mut cells = vec![label];
        for (column, &width) in columns.clone().zip(&self.widths[1..]) {
            cells.push(Cell::wrapped(&self.grid.value_headings[column], width, Role::ValueHeading));
        }
        // The rules of a table end too early if its last column occurs only within a span.
        cells.resize_with(self.widths.len(), || Cell::wrapped("", 0.0, Role::Label));
        block.push(&Block::row(cells));
        block.push(&Block::separator("\\midrule"));
        block
    }

    /// The width of a text that spans all columns.
    fn text_limit(&self) -> f64 {
        (self.style.table_width(&self.widths) - self.style.padding()).max(TITLE_WIDTH)
    }

    fn tabular(&self, page: &Block) -> String {
        let columns = &format!("l{}", "r".repeat(self.widths.len() - 1));
        let is_small = self.style != Style::Plain;
        Tabular { columns, rows: page.latex.trim_end(), is_small }.to_string()
    }
}

fn spanning(cell: Cell, columns: usize, alignment: char) -> Cell {
    let latex = format!("\\multicolumn{{{columns}}}{{{alignment}}}{{{}}}", cell.latex);
    Cell { latex, lines: cell.lines }
}
