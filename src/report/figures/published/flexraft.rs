//! Puts the latencies that the FlexRaft paper measured in a cloud beside those of `flexraft-paper`.

use super::{Publication, PublishedSystem, point_beside};
use crate::figures::{Figure, Panel, Row};
use distkv_experiment::metric::Statistic;
use distkv_experiment::quantity::PUT;

/// The paper's ratios are over the first system.
pub const SYSTEMS: [PublishedSystem; 3] = [
    PublishedSystem {
        system: ["craft", "3+2"],
        parameters: &[("policy", "craft"), ("code", "3+2")],
    },
    PublishedSystem {
        system: ["craft", "2+3"],
        parameters: &[("policy", "craft"), ("code", "2+3")],
    },
    PublishedSystem {
        system: ["flexraft", "3+2"],
        parameters: &[("policy", "flexraft"), ("code", "3+2")],
    },
];
/// With a node down, the first system of the paper sends full copies to all followers.
const COPYING: PublishedSystem =
    PublishedSystem { system: SYSTEMS[0].system, parameters: &[("policy", "replicate")] };
const SIZES_KIB: [u32; 5] = [4, 64, 256, 1024, 2048];
/// The mean milliseconds of a write, by failed nodes, system and size.
const LATENCIES_MS: [[[f64; SIZES_KIB.len()]; SYSTEMS.len()]; 2] = [
    [[3.8, 5.0, 9.4, 29.6, 56.8], [4.0, 5.3, 11.1, 36.7, 71.7], [4.1, 5.1, 9.4, 29.6, 57.0]],
    [[3.7, 5.6, 13.0, 46.3, 89.9], [3.8, 4.9, 9.9, 31.8, 62.1], [3.9, 5.1, 10.4, 31.1, 61.6]],
];

/// One of our points, and the paper's latency there.
pub struct Counterpart<'a> {
    pub ours: &'a Row,
    pub published_ms: f64,
}

/// Adds the paper's points to a figure of the mean put latency over the value size, with panels by
/// failed nodes.
pub fn add_to(figure: &mut Figure) {
    for panel in &mut figure.panels {
        for (index, system) in SYSTEMS.into_iter().enumerate() {
            let points = counterparts(panel, index)
                .iter()
                .map(|pair| point_beside(pair.ours, pair.published_ms))
                .collect();
            Publication::FlexRaft.add_line(panel, system, points);
        }
    }
}

/// Our points of the system with this index in [`SYSTEMS`], as far as the paper has them too.
pub fn counterparts(panel: &Panel, system: usize) -> Vec<Counterpart<'_>> {
    let Some(latencies_ms) = published_latencies(panel) else { return Vec::new() };
    let line_of = |system: PublishedSystem| {
        panel.lines().into_iter().find(|line| system.corresponds_to(&panel.series[line.series]))
    };
    let copying = line_of(COPYING).filter(|_| system == 0 && failed_nodes(panel) == Some(1));
    let Some(line) = copying.or_else(|| line_of(SYSTEMS[system])) else { return Vec::new() };
    let mut counterparts = Vec::new();
    for ours in line.rows {
        let bytes = &panel.x_value(ours).value;
        let size = SIZES_KIB.iter().position(|kib| *bytes == kib << 10);
        if let Some(size) = size {
            counterparts.push(Counterpart { ours, published_ms: latencies_ms[system][size] });
        }
    }
    counterparts
}

/// The paper's latencies for the metric and the failed nodes of `panel`, by system and size.
fn published_latencies(panel: &Panel) -> Option<&'static [[f64; SIZES_KIB.len()]; SYSTEMS.len()]> {
    if panel.points().is_none() || panel.metric.latency() != Some((PUT, Statistic::Mean)) {
        return None;
    }
    LATENCIES_MS.get(failed_nodes(panel)?)
}

fn failed_nodes(panel: &Panel) -> Option<usize> {
    usize::try_from(panel.label.as_ref()?.value.as_u64()?).ok()
}
