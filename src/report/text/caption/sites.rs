//! What a caption says about nodes at several sites.

use crate::figures::Figure;
use crate::format::listed;
use crate::names::{condition_text, parameter_text};
use distkv_experiment::language::decimal;
use distkv_experiment::{Parameters, text};
use serde_json::Value;

const SITES: &str = "sites";

/// The longest round trip between two sites of each placement, in the order of the figure.
pub fn round_trips(figure: &Figure) -> Option<String> {
    let mut times = Vec::new();
    for sites in placements(figure) {
        let mut parameters = Parameters::default();
        sites.clone_into(&mut parameters.sites);
        let table = figure.common_value("round_trips").and_then(Value::as_str);
        table.unwrap_or_default().clone_into(&mut parameters.round_trips);
        times.push(decimal(parameters.site_layout()?.longest_round_trip_ms()));
    }
    (!times.is_empty()).then(|| text!("caption-round-trips", times = listed(&times)))
}

/// The distinct lists of sites on the x axis, above the panels, in the series or in the setup.
fn placements(figure: &Figure) -> Vec<&str> {
    let is_split = figure.split.as_ref().is_some_and(|split| split.key() == SITES);
    let mut values: Vec<&Value> = figure.common_value(SITES).into_iter().collect();
    for panel in &figure.panels {
        if is_split {
            values.extend(panel.label.as_ref().map(|label| &label.value));
        }
        if panel.x_axis.key == SITES {
            values.extend(panel.x_axis.values.iter().map(|position| &position.value));
        }
        values.extend(panel.series.iter().filter_map(|series| series.parameters.get(SITES)));
    }
    let mut placements = Vec::new();
    for sites in values.into_iter().filter_map(Value::as_str) {
        if !sites.is_empty() && !placements.contains(&sites) {
            placements.push(sites);
        }
    }
    placements
}

/// Makes one of the two `conditions` that name the site of the clients and that of the leader, if
/// these are the same.
pub fn merge_common_site(figure: &Figure, conditions: &mut Vec<String>) {
    let Some(site) = figure.common_value("client_site") else { return };
    let [clients, leader] = ["client_site", "leader_site"].map(|key| condition_text(key, site));
    if conditions.contains(&leader)
        && let Some(merged) = conditions.iter_mut().find(|condition| **condition == clients)
    {
        *merged = text!("caption-common-site", site = parameter_text("client_site", site));
        conditions.retain(|condition| *condition != leader);
    }
}
