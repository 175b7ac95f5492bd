//! The keys of a `[[figures]]` block for which [`FigureSpec`](super::figure::FigureSpec) has no
//! field.

use std::num::{NonZeroU64, NonZeroUsize};

/// The default changes nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FigureOptions {
    /// True if each number of clients stands at its throughput on the x axis.
    pub is_load_curve: bool,
    /// True for a break-even figure, whose kind is that of a surface.
    pub is_break_even: bool,
    /// The operations that every trial must have beyond the last percentile of a percentile plot.
    pub samples_beyond: Option<NonZeroU64>,
    /// The most panels side by side.
    pub panels_per_row: Option<NonZeroUsize>,
    /// Further lines below each category of the x axis, with placeholders.
    pub x_notes: Vec<String>,
    /// Further sentences of the caption, with placeholders.
    pub caption: Option<String>,
}
