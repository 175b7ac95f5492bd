//! The rows of a panel. They are all its numbers, whatever its kind: the drawing, the tables and the
//! sentences read the same rows.

use crate::comparisons::{Ratio, Weakness};
use crate::format::Bounded;
use crate::trials::Note;
use distkv_experiment::stats::Estimate;

/// One number of a panel.
#[derive(Clone, Debug)]
pub struct Row {
    /// The index into the panel's series.
    pub series: usize,
    /// The index into the values of the x axis.
    pub position: usize,
    pub place: Place,
    /// Its coordinate in a drawing of points, the start of its interval in seconds, or the share of
    /// the samples at or below it.
    pub x: f64,
    /// The plotted value. In a figure of ratios and in a surface, that is the ratio.
    pub y: Estimate,
    /// The ratio to its baseline, from paired trials. Only points and cells have one.
    pub ratio: Option<Ratio>,
    pub pairing: Pairing,
    pub notes: Vec<Note>,
}

/// What a row is, and what tells it from the others of its series at its position.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Place {
    /// A point of a line, or a bar.
    Point,
    /// The cell of a surface at this position of the y axis.
    Cell(usize),
    /// The part of a stacked bar with this index.
    Part(usize),
    /// The sum of the parts, which precede it.
    Total,
    /// The median over the trials in an interval of a timeline.
    Interval { to_seconds: f64 },
    /// A step of a cumulative distribution.
    Sample,
    /// The mean of a timeline after this number of events, up to the next one.
    Phase(usize),
    /// The quantile of a distribution with this name.
    Quantile(&'static str),
    /// The median of a distribution, with its interval.
    Median,
    /// The highest offered load up to which a series served all operations.
    ServedLoad,
}

/// How the point of a row relates to the baseline.
#[derive(Clone, Copy, Debug, Default)]
pub struct Pairing {
    pub is_baseline: bool,
    /// A failure that only its baseline survives.
    pub weakness: Option<Weakness>,
    pub same_route: SameRoute,
}

/// The baseline that has the same route of writes as a point.
#[derive(Clone, Copy, Debug, Default)]
pub enum SameRoute {
    /// It is the usual baseline.
    #[default]
    Baseline,
    /// It is in the series with this index.
    Series(usize),
    Missing,
}

/// The rows of one series; never empty.
#[derive(Clone, Copy, Debug)]
pub struct Line<'a> {
    pub series: usize,
    pub rows: &'a [Row],
}

/// The rows of one stacked bar: the parts that were measured, and their total.
#[derive(Clone, Copy, Debug)]
pub struct Stack<'a> {
    pub parts: &'a [Row],
    pub total: &'a Row,
}

impl Row {
    /// A row at the origin that is compared with nothing.
    pub fn new(series: usize, place: Place, y: Estimate) -> Self {
        let pairing = Pairing::default();
        Self { series, position: 0, place, x: 0.0, y, ratio: None, pairing, notes: Vec::new() }
    }

    pub fn has(&self, note: Note) -> bool {
        self.notes.contains(&note)
    }

    /// True if the CPU or the disk is its bottleneck.
    pub fn is_machine_bound(&self) -> bool {
        self.notes.iter().any(|note| note.is_machine_bottleneck())
    }

    /// True if a reader must not take its value as it is.
    pub fn is_hollow(&self) -> bool {
        self.notes.iter().any(|note| Note::HOLLOW.contains(note))
    }

    /// The notes for which it is no plain measurement, apart from being a bound.
    pub fn flaws(&self) -> Vec<Note> {
        let is_flaw = |note: &Note| match *note {
            Note::LOWER_BOUND | Note::UPPER_BOUND => false,
            Note::UNAVAILABLE => true,
            _ => Note::HOLLOW.contains(note),
        };
        self.notes.iter().copied().filter(is_flaw).collect()
    }

    /// Whether the plotted value is only a bound.
    pub fn bounded(&self) -> Bounded {
        Bounded::new(self.has(Note::LOWER_BOUND), self.has(Note::UPPER_BOUND))
    }

    /// False if operations failed or fell behind, or if the numbers cannot be right.
    pub fn is_served(&self) -> bool {
        let failures = [Note::ERRORS, Note::NOT_STARTED, Note::BEHIND, Note::BEYOND_BOUND];
        !failures.into_iter().any(|note| self.has(note))
    }

    /// Its position on the y axis of a surface; 0 in any other plot.
    pub const fn y_position(&self) -> usize {
        if let Place::Cell(position) = self.place { position } else { 0 }
    }

    /// The end of its interval in a timeline; `x` in any other plot.
    pub const fn x_end(&self) -> f64 {
        if let Place::Interval { to_seconds } = self.place { to_seconds } else { self.x }
    }
}

impl<'a> Line<'a> {
    /// The lines of `rows`, in which those of one series are neighbours.
    pub fn all(rows: &'a [Row]) -> Vec<Self> {
        let by_series = rows.chunk_by(|row, next| row.series == next.series);
        by_series.map(|rows| Self { series: rows[0].series, rows }).collect()
    }

    pub fn row_at(self, position: usize) -> Option<&'a Row> {
        self.rows.iter().find(|row| row.position == position)
    }

    /// The least value of a distribution with at least this share of samples at or below it.
    pub fn quantile(self, share: f64) -> f64 {
        let needed = share * self.rows.len() as f64 - 1e-9;
        let index = (0..self.rows.len()).find(|index| (index + 1) as f64 >= needed);
        self.rows[index.unwrap_or(self.rows.len() - 1)].y.value()
    }
}

impl Stack<'_> {
    /// The height of the part with this index; None if it was not measured.
    pub fn part(self, index: usize) -> Option<f64> {
        Some(self.parts.iter().find(|row| row.place == Place::Part(index))?.y.value())
    }
}

/// A number without an interval.
pub const fn exactly(median: f64) -> Estimate {
    Estimate { median, low: None, high: None, trials: 1 }
}
