//! The settings of the core that a cluster file keeps in its untyped tables, or that follow from
//! others.

use super::{AdmissionWindow, ClusterConfig, InFlightLimit, Timeouts};

/// What a node reads once, at its start.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub(crate) timeouts: Timeouts,
    /// The limit with which a leader's proposals begin, and so do the gathers for reads.
    pub(crate) in_flight: InFlightLimit,
    /// The same for the puts of all entry nodes together.
    pub(crate) entered: InFlightLimit,
    /// True if clients may change the emulated network.
    pub(crate) allows_netem_control: bool,
}

impl Settings {
    pub(crate) fn of(cluster: &ClusterConfig) -> Self {
        let in_flight = InFlightLimit::of_node(cluster);
        let control = cluster.tables.get("netem").and_then(|netem| netem.get("allow_control"));
        Self {
            timeouts: Timeouts::of(&cluster.timing),
            entered: in_flight.of_entry_nodes(&cluster.limits),
            in_flight,
            allows_netem_control: control.and_then(toml::Value::as_bool) == Some(true),
        }
    }

    /// The window with which a leader or an entry node begins.
    pub(crate) fn window(&self) -> AdmissionWindow {
        AdmissionWindow::new(self.timeouts.admitted_queue)
    }
}
