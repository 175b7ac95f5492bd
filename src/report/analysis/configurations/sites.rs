//! A configuration at several sites: its least latencies, the traffic between the sites, and what
//! survives the loss of a site.

use crate::points::Point;
use crate::trials::sites::{nodes_down_without_a_site, service_survives_a_site};
use distkv_core::resources::BYTES_BETWEEN_SITES;
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::{GET, PUT};
use distkv_experiment::stats::median;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Sites {
    /// The lowest latency that the round trips allow; None if the load has no gets.
    pub least_get_ms: Option<f64>,
    /// The same for puts.
    pub least_put_ms: Option<f64>,
    /// This includes the traffic of clients.
    pub bytes_between_sites_per_op: Option<f64>,
    /// True if the cluster is known to keep serving without any one site.
    pub service_survives: bool,
    pub data_survival: DataSurvival,
}

/// The data that survives the loss of any one site.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DataSurvival {
    Complete,
    /// The newest puts may be lost, and the rest must be salvaged.
    OlderValues,
    Lost,
}

impl Sites {
    /// None unless the nodes of `point` are at sites.
    pub(super) fn new(point: &Point<'_>) -> Option<Self> {
        let parameters = point.parameters();
        let nodes_down = nodes_down_without_a_site(parameters)?;
        let suffices = |spare: Option<u32>| spare.is_some_and(|spare| nodes_down <= spare as usize);
        let parity_shards = parameters.parsed_code().ok().map(|code| code.m().into());
        let data_survival = if suffices(parameters.spare_nodes()) {
            DataSurvival::Complete
        } else if suffices(parity_shards) {
            DataSurvival::OlderValues
        } else {
            DataSurvival::Lost
        };
        let bytes_between_sites = Metric::Quantity(format!("{BYTES_BETWEEN_SITES}_per_op"));
        Some(Self {
            least_get_ms: least_latency_ms(point, GET),
            least_put_ms: least_latency_ms(point, PUT),
            bytes_between_sites_per_op: median(&point.measurements(&bytes_between_sites)),
            service_survives: service_survives_a_site(parameters) == Some(true),
            data_survival,
        })
    }
}

/// The result is rounded to microseconds.
fn least_latency_ms(point: &Point<'_>, kind: &str) -> Option<f64> {
    if !point.has_operations(kind) {
        return None;
    }
    Some((point.parameters().least_round_trips_ms(kind == PUT) * 1e3).round() / 1e3)
}
