//! The names that readers see for systems, conditions and metrics.
//!
//! Names are made from typed values, and nothing reads them back. Readers know "EC 3+2" and
//! "Replication (5x)", where experiment files say `craft` and `replicate`. The words come from the
//! catalogue.

mod amounts;
mod conditions;
mod events;
mod given;
mod metrics;
mod systems;

pub use amounts::{number_value, rate_text, size_text};
pub use conditions::{
    Setting, axis_label, bandwidth_text, common_setup, condition_text, parameter_text, plain_value,
    policy_text, shown_value, value_size_text,
};
pub use events::{event_name, event_phrase};
pub use given::{given_text, is_name_part, refers_to, with_given_parts};
pub use metrics::{Quantity, column_name, metric_column, metric_label, metric_name};
pub use systems::{
    given_series_name, legend_name, route_part, series_name, store_title, system_name,
};
