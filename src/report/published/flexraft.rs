//! Puts the latencies that the FlexRaft paper measured in a cloud beside those of `flexraft-paper`.

use super::{Source, is_published};
use crate::data::{Facet, FigureData, Plot, Point, Series};
use crate::findings::contest::exactly;
use crate::metric::Statistic;
use crate::quantity::PUT;

pub(super) const SOURCE: Source = Source {
    name: "paper",
    credit: "Zhang, Kang and Lee, ICPP 2023, read from the bars of their figures 3 and 5",
};

/// Our policy and code for each of their systems, and their name. The ratios are over the first.
const SYSTEMS: [(&str, &str, &str); 3] = [
    ("craft", "3+2", "CRaft, k = 3"),
    ("craft", "2+3", "CRaft, k = 2"),
    ("flexraft", "3+2", "FlexRaft"),
];
const KIB: [u32; 5] = [4, 64, 256, 1024, 2048];
/// The mean milliseconds of a write, by failed nodes, system and size.
const LATENCIES: [[[f64; KIB.len()]; SYSTEMS.len()]; 2] = [
    [[3.8, 5.0, 9.4, 29.6, 56.8], [4.0, 5.3, 11.1, 36.7, 71.7], [4.1, 5.1, 9.4, 29.6, 57.0]],
    [[3.7, 5.6, 13.0, 46.3, 89.9], [3.8, 4.9, 9.9, 31.8, 62.1], [3.9, 5.1, 10.4, 31.1, 61.6]],
];
/// From this size on, the links decide the latency.
const LARGE_BYTES: f64 = (1 << 20) as f64;

/// Adds their points to a figure of the mean put latency over the size, with panels by failed nodes.
pub(crate) fn add_published(figure: &mut FigureData) {
    let Plot::Facets(facets) = &mut figure.plot else { return };
    for facet in facets {
        for (system, (policy, code, name)) in SYSTEMS.into_iter().enumerate() {
            let point = |(own, theirs): (&Point, f64)| Point {
                y: exactly(theirs),
                hollow: false,
                notes: Vec::new(),
                ..own.clone()
            };
            let points = Vec::from_iter(pairs(facet, system).into_iter().map(point));
            if points.is_empty() {
                continue;
            }
            let name = SOURCE.add_key(&mut facet.data, name, &[("policy", policy), ("code", code)]);
            if let Plot::Points(all) = &mut facet.data.plot {
                all.series.push(Series { name, simulated: false, points });
            }
        }
    }
}

/// Our points of one system in a panel, each with their latency.
fn pairs(Facet { value, data, .. }: &Facet, system: usize) -> Vec<(&Point, f64)> {
    let is_theirs = data.metric.latency() == Some((PUT, Statistic::Mean));
    let theirs = LATENCIES.iter().zip(0..).find(|(_, failed)| is_theirs && *value == *failed);
    let (Plot::Points(points), Some((theirs, _))) = (&data.plot, theirs) else { return Vec::new() };
    let (policy, code, _) = SYSTEMS[system];
    let key = data.keys.iter().find(|key| {
        let has = |wanted: &str| key.parameters.iter().any(|(_, value)| value == wanted);
        has(policy) && has(code) && !is_published(data, &key.name)
    });
    let ours = points.series.iter().filter(|line| key.is_some_and(|key| key.name == line.name));
    let paired = ours.flat_map(|line| &line.points).filter_map(|point| {
        let at = KIB.iter().position(|kib| (f64::from(kib << 10) - point.x).abs() < 1.0)?;
        Some((point, theirs[system][at]))
    });
    paired.collect()
}

/// How well some of our points fit theirs.
pub(crate) struct Fit {
    /// The greatest share by which a ratio between two policies differs from theirs.
    pub error: f64,
    /// Each of our latencies over theirs.
    pub shares: Vec<f64>,
}

/// The fit from 1 MiB on, and that below; None unless a figure has their latencies.
pub(crate) fn findings(figures: &[&FigureData]) -> Option<[Option<Fit>; 2]> {
    let figure = figures.iter().find(|data| SOURCE.is_in(data))?;
    let Plot::Facets(facets) = &figure.plot else { return None };
    // For each point its size, our latency over theirs, and that of the first system.
    let mut all = Vec::new();
    for facet in facets {
        let share = |(own, theirs): &(&Point, f64)| own.y.value() / theirs;
        let first = pairs(facet, 0);
        for system in 0..SYSTEMS.len() {
            all.extend(pairs(facet, system).iter().map(|pair| {
                let base = first.iter().find(|base| system > 0 && base.0.x_text == pair.0.x_text);
                (pair.0.x, share(pair), base.map(share))
            }));
        }
    }
    Some([true, false].map(|is_large| {
        let own = all.iter().filter(|(bytes, ..)| (*bytes >= LARGE_BYTES) == is_large);
        let errors =
            own.clone().filter_map(|(_, share, base)| Some((share / (*base)? - 1.0).abs()));
        Some(Fit { error: errors.reduce(f64::max)?, shares: own.map(|one| one.1).collect() })
    }))
}
