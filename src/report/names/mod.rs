//! The names that readers see for systems, conditions and metrics.
//!
//! Names are made from typed values, and nothing reads them back. Readers know "coded 3+2" and
//! "5 copies", where experiment files say `craft` and `replicate`.

mod conditions;
mod metrics;
mod systems;

pub use conditions::{
    Setting, axis_label, axis_text, common_setup, condition_text, panel_text, parameter_text,
    plain_value, policy_text, shown_value, tick_text,
};
pub use metrics::{Quantity, column_name, metric_column, metric_label};
pub use systems::{legend_name, series_name, store_name, system_name};
