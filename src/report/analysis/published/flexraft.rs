//! How well our latencies fit those of the FlexRaft paper.

use super::has_series_of;
use crate::figures::published::Publication;
use crate::figures::published::flexraft::{Counterpart, SYSTEMS, counterparts};
use crate::figures::{Figure, Panel};

/// From this value size upwards, the bandwidth decides the latency.
const LARGE_BYTES: f64 = (1 << 20) as f64;

/// The fits by value size. Each is None unless it has points of several policies.
#[derive(Debug)]
pub struct Fits {
    /// From 1 MiB upwards.
    pub large: Option<Fit>,
    /// Below 1 MiB.
    pub small: Option<Fit>,
}

/// How well some of our points fit the paper's.
#[derive(Debug)]
pub struct Fit {
    /// The greatest share by which a ratio between two policies differs from the paper's.
    pub error: f64,
    /// Each of our latencies over the paper's.
    pub ratios: Vec<f64>,
}

/// One of our latencies over the paper's.
struct Sample {
    value_bytes: f64,
    ratio: f64,
    /// The same ratio for the first system, if this is another one.
    ratio_of_first: Option<f64>,
}

impl Fits {
    /// None unless one of `figures` has the paper's latencies.
    pub fn new(figures: &[&Figure]) -> Option<Self> {
        let figure = figures.iter().find(|figure| has_series_of(figure, Publication::FlexRaft))?;
        let samples = figure.panels.iter().flat_map(samples);
        let (large, small): (Vec<Sample>, Vec<Sample>) =
            samples.partition(|sample| sample.value_bytes >= LARGE_BYTES);
        Some(Self { large: Fit::new(&large), small: Fit::new(&small) })
    }
}

impl Fit {
    fn new(samples: &[Sample]) -> Option<Self> {
        let errors = samples
            .iter()
            .filter_map(|sample| Some((sample.ratio / sample.ratio_of_first? - 1.0).abs()));
        Some(Self {
            error: errors.reduce(f64::max)?,
            ratios: samples.iter().map(|sample| sample.ratio).collect(),
        })
    }
}

fn samples(panel: &Panel) -> Vec<Sample> {
    let of_first = counterparts(panel, 0);
    let mut samples = Vec::new();
    for system in 0..SYSTEMS.len() {
        for pair in counterparts(panel, system) {
            let first = of_first.iter().find(|first| first.ours.position == pair.ours.position);
            samples.push(Sample {
                value_bytes: panel.x_value(pair.ours).value.as_f64().unwrap_or_default(),
                ratio: ratio(&pair),
                ratio_of_first: if system == 0 { None } else { first.map(ratio) },
            });
        }
    }
    samples
}

fn ratio(pair: &Counterpart<'_>) -> f64 {
    pair.ours.y.value() / pair.published_ms
}
