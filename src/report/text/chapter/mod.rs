//! The texts that frame the sections of the evaluation: its introduction, cost model, setup and
//! precision.

pub mod costs;
pub mod introduction;
pub mod setup;

use crate::analysis::precision::Precision;
use crate::format::fixed_text;
use distkv_experiment::text;

/// A share as a margin: `±2.5 %`.
pub fn margin_text(share: f64) -> String {
    let percent = 100.0 * share;
    match percent {
        ..0.05 => text!("precision-below", percent = fixed_text(0.1, 1)),
        ..9.95 => text!("precision-margin", percent = fixed_text(percent, 1)),
        _ => text!("precision-margin", percent = fixed_text(percent, 0)),
    }
}

/// The median and the widest interval of a figure, as the cells of a table. The entry
/// `precision-note` says what they mean.
pub fn precision_cells(precision: Precision) -> [String; 2] {
    match precision {
        Precision::Intervals { median, widest } => [median, widest].map(margin_text),
        Precision::Deterministic => ["precision-exact"; 2].map(|id| text!(id)),
        Precision::Unknown => ["precision-none"; 2].map(|id| text!(id)),
    }
}
