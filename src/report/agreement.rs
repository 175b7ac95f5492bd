//! The answer of an experiment that asks whether two things agree, such as our link emulator and links
//! that the kernel limits. For each panel it counts the ratios that are near 1.

use crate::caption::doubt;
use crate::data::{FigureData, Plot, short};

/// A line for each figure of ratios with panels, which counts those within `tolerance` of 1.
pub(crate) fn findings<'a>(
    figures: impl Iterator<Item = &'a FigureData>,
    tolerance: f64,
) -> Option<String> {
    let own = figures.filter(|data| data.adjusted.ratio);
    let lines = Vec::from_iter(own.filter_map(|data| sentence(data, tolerance)));
    (!lines.is_empty()).then(|| lines.join("\n"))
}

fn sentence(figure: &FigureData, tolerance: f64) -> Option<String> {
    let Plot::Facets(facets) = &figure.plot else { return None };
    let of_rate = facets.iter().filter_map(|facet| {
        let ratios = || facet.data.ratios.iter().map(|point| point.ratio.value());
        let near = ratios().filter(|ratio| (ratio - 1.0).abs() <= tolerance).count();
        let [least, most] = [ratios().reduce(f64::min)?, ratios().reduce(f64::max)?].map(short);
        let (all, rate) = (ratios().count(), &facet.name);
        Some(format!("{near} of {all} points at {rate} (ratios of {least} to {most})"))
    });
    Some(format!(
        "In {}, the ratio to {} is within {:.0} % of 1 at {}{}.",
        crate::caption::what(&figure.metric),
        crate::caption::baseline(figure),
        100.0 * tolerance,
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

    const ID: &str = "E20";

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
        let text = findings(figures.iter(), 0.1).unwrap();
        assert_eq!(
            text.lines().next().unwrap(),
            "In throughput, the ratio to kernel is within 10 % of 1 at \
             15 of 15 points at 10 Mbit/s (ratios of 1.00 to 1.00), \
             15 of 15 points at 200 Mbit/s (ratios of 1.00 to 1.00), \
             9 of 15 points at 1000 Mbit/s (ratios of 1.00 to 1.50)."
        );
    }
}
