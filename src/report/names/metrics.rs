//! The names of metrics: on axes for readers, and as columns for programs.

use crate::format::with_unit;
use crate::trials::peak_metric;
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::Unit;
use distkv_experiment::text;

/// What an axis or a table shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quantity {
    /// The name without the unit.
    pub name: String,
    pub unit: Unit,
}

impl Quantity {
    /// The name with the unit.
    pub fn label(&self) -> String {
        with_unit(&self.name, self.unit)
    }
}

/// A metric in words. A throughput names its kind of operation if `read_share` allows only one.
pub fn metric_name(metric: &Metric, read_share: Option<f64>) -> String {
    match (read_share, metric) {
        (Some(0.0), Metric::Throughput) => text!("throughput-of-writes"),
        (Some(1.0), Metric::Throughput) => text!("throughput-of-reads"),
        (Some(0.0), _) if *metric == peak_metric() => text!("peak-throughput-of-writes"),
        (Some(1.0), _) if *metric == peak_metric() => text!("peak-throughput-of-reads"),
        _ => metric.what(),
    }
}

/// Returns the display name of a metric, including its unit.
pub fn metric_label(metric: &Metric) -> String {
    with_unit(&metric.what(), metric.unit_kind())
}

/// The name of a metric's column, with the unit at the end: `put_p50_ms`.
pub fn metric_column(metric: &Metric) -> String {
    column_name(&metric.to_string(), metric.unit_kind())
}

/// The name of a column, with the unit at the end.
pub fn column_name(what: &str, unit: Unit) -> String {
    let suffix = match unit {
        Unit::OperationsPerSecond => "_ops_per_s",
        Unit::Microseconds => "_us",
        Unit::MicrosecondsPerOperation => "_us_per_op",
        Unit::Milliseconds => "_ms",
        Unit::Seconds => "_seconds",
        Unit::Bytes => "_bytes",
        Unit::GigabytesPerSecond => "_gb_per_s",
        Unit::PerByte => "_per_user_byte",
        Unit::Percent | Unit::PercentOfBytes => "_percent",
        Unit::Count | Unit::Share | Unit::Times | Unit::PerOperation => "",
    };
    let name = what.replace(' ', "_");
    if name.ends_with(suffix) { name } else { name + suffix }
}
