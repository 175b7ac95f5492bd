//! The texts that frame the sections of the evaluation: its introduction, its setup and its precision.

pub mod introduction;
pub mod setup;

use crate::analysis::precision::Precision;

/// A share as a margin: `±2.5 %`.
pub fn margin_text(share: f64) -> String {
    let percent = 100.0 * share;
    match percent {
        ..0.05 => "<0.1 %".to_owned(),
        ..9.95 => format!("\u{b1}{percent:.1} %"),
        _ => format!("\u{b1}{percent:.0} %"),
    }
}

/// The median and the widest interval of a figure, as the cells of a table.
pub fn precision_cells(precision: Precision) -> [String; 2] {
    match precision {
        Precision::Intervals { median, widest } => [median, widest].map(margin_text),
        Precision::Deterministic => ["exact"; 2].map(str::to_owned),
        Precision::Unknown => ["none"; 2].map(str::to_owned),
    }
}

/// What these cells mean.
pub const PRECISION_NOTE: &str = "Each entry is half the width of a 95 % confidence interval, \
    relative to its estimate. Points that were identical in all trials are left out.";
