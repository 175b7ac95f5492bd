//! Summarises the experiment `kernel-links`, which compares our link emulator with links that the
//! kernel limits. For each rate it counts the points at which the two agree.

use crate::caption::doubt;
use crate::data::{FigureData, Plot, short};

const ID: &str = "E20";
/// The emulator agrees with the kernel if their ratio is this near to 1.
const TOLERANCE: f64 = 0.1;

/// A sentence for each figure, on a line of its own; None unless they are of that experiment.
pub(crate) fn findings<'a>(figures: impl Iterator<Item = &'a FigureData>) -> Option<String> {
    let own = figures.filter(|data| data.experiment == ID && data.adjusted.ratio);
    let lines = Vec::from_iter(own.filter_map(sentence));
    (!lines.is_empty()).then(|| lines.join("\n"))
}

fn sentence(figure: &FigureData) -> Option<String> {
    let Plot::Facets(facets) = &figure.plot else { return None };
    let of_rate = facets.iter().filter_map(|facet| {
        let ratios = || facet.data.ratios.iter().map(|point| point.ratio.value());
        let near = ratios().filter(|ratio| (ratio - 1.0).abs() <= TOLERANCE).count();
        let [least, most] = [ratios().reduce(f64::min)?, ratios().reduce(f64::max)?].map(short);
        let (all, rate) = (ratios().count(), &facet.name);
        Some(format!("{near} of {all} points at {rate} (ratios of {least} to {most})"))
    });
    Some(format!(
        "In {}, the emulator is within {:.0} % of the kernel at {}{}.",
        crate::caption::what(&figure.metric),
        100.0 * TOLERANCE,
        Vec::from_iter(of_rate).join(", "),
        doubt(figure)
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::Experiment;
    use distkv_experiment::sample::sample;
    use distkv_experiment::trial::{Shaper, TrialKind};

    #[test]
    fn points_are_counted_by_rate() {
        let all = Experiment::built_in().unwrap();
        let experiment = all.into_iter().find(|one| one.id == ID).unwrap();
        let trials = experiment.trials(1).unwrap().into_iter();
        let results =
            trials.filter(|result| result.config.kind == TrialKind::Cluster).map(|trial| {
                let point = trial.config.typed();
                let is_off = point.shaper == Shaper::Emulator
                    && point.rate_mbit > 500.0
                    && point.clients == 8;
                let mut result = sample(ID, 0, trial.config, 1000);
                result.phases[1].throughput_ops_per_s = if is_off { 0.15 } else { 0.1 };
                result
            });
        let figures = crate::figure::data_of(&[experiment], &Vec::from_iter(results)).unwrap();
        let text = findings(figures.iter()).unwrap();
        assert_eq!(
            text.lines().next().unwrap(),
            "In throughput, the emulator is within 10 % of the kernel at \
             15 of 15 points at 10 Mbit/s (ratios of 1.00 to 1.00), \
             15 of 15 points at 200 Mbit/s (ratios of 1.00 to 1.00), \
             9 of 15 points at 1000 Mbit/s (ratios of 1.00 to 1.50)."
        );
    }
}
