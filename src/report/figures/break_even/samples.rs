//! Break-even figures of made-up sweeps, for the tests of this layer and those above it.

use crate::figures::{Figure, build_all};
use crate::points::PointTable;
use crate::trials::Trial;
use distkv_experiment::sample::sample;
use distkv_experiment::{Experiment, Parameters, StoredLatency};
use hdrhistogram::Histogram;
use std::time::Duration;

pub const GRID: &str =
    "axes.value_bytes = [256, 4096, 65536, 1048576]\naxes.rate_mbit = [10, 100, 1000]";

/// The break-even figure of three repeats of one client's writes with both policies. `keys` has the
/// rest of the experiment file, and `fixed_ms` gives each trial its fixed latency. Erasure coding
/// transfers a value three times, and replication five times. Both take 10 ms per MB.
pub fn figure(keys: &str, fixed_ms: impl Fn(&Parameters) -> f64) -> Figure {
    let text = format!(
        "id = 'X'\nrepeats = 3\nfixed.clients = 1\naxes.policy = ['replicate', 'craft']\n{keys}"
    );
    let experiments = [Experiment::parse("x.toml", &text).unwrap()];
    let mut trials = Vec::new();
    for trial in experiments[0].trials(1).unwrap() {
        let parameters = &trial.config;
        let is_coded = parameters.policy == "craft";
        let transfer_ms = parameters.value_bytes as f64 * 8e-3 / parameters.rate_mbit;
        let processing_ms = parameters.value_bytes as f64 / 1e5;
        let ms =
            fixed_ms(parameters) + processing_ms + transfer_ms * if is_coded { 3.0 } else { 5.0 };
        let noise = if is_coded { 0.01 * (f64::from(trial.repeat) - 1.0) } else { 0.0 };
        let mut result = sample("X", trial.repeat, trial.config, 1000);
        let latency = Duration::from_secs_f64(ms * noise.exp() / 1e3);
        let mut histogram = Histogram::<u64>::new(3).unwrap();
        histogram.record_n(latency.as_micros().try_into().unwrap(), 1000).unwrap();
        result.phases[1].latency.insert("put".to_owned(), StoredLatency::of(&histogram).unwrap());
        trials.push(Trial::new(result));
    }
    let figures = build_all(&experiments, &PointTable::new(&trials)).unwrap();
    figures.into_iter().find(|figure| figure.id == "x-break-even").unwrap()
}

/// A fixed latency of 1 ms for replication, and of `coded_ms` for erasure coding.
pub fn coded_takes(coded_ms: f64) -> impl Fn(&Parameters) -> f64 {
    move |parameters| if parameters.policy == "craft" { coded_ms } else { 1.0 }
}

/// A fixed latency of about 1 ms, with which now one system and now the other is slower.
pub fn scattered(parameters: &Parameters) -> f64 {
    let is_slower = (parameters.policy == "craft") == (parameters.rate_mbit == 100.0);
    if is_slower { 1.1 } else { 1.0 }
}
