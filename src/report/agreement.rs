//! The answer of an experiment that asks whether two things agree, such as our link emulator and links
//! that the kernel limits, or the gains from coding in several stores.

use crate::caption::{amount_text, baseline, capitalised, doubt, what};
use crate::data::words::place_words;
use crate::data::{Facet, FigureData, Plot, Series, short};
use crate::sentences::listed;
use distkv_core::types::Code;
use distkv_experiment::trial::DISTKV;

/// The lines of all figures with panels: those of ratios count the ones within `tolerance` of 1, and
/// those of stores and codes compare the gains.
pub(crate) fn findings<'a>(
    figures: impl Iterator<Item = &'a FigureData>,
    tolerance: f64,
) -> Option<String> {
    let lines_of = |data: &FigureData| {
        let (Plot::Facets(all), false) = (&data.plot, data.adjusted.ratio) else {
            return Vec::from_iter(sentence(data, tolerance));
        };
        all.iter().filter_map(|one| gains(data, one, tolerance)).collect()
    };
    let lines = Vec::from_iter(figures.flat_map(lines_of));
    (!lines.is_empty()).then(|| lines.join("\n"))
}

/// The numbers of all stores in a panel of codes, and whether coding gains as much in them as in ours.
fn gains(figure: &FigureData, facet: &Facet, tolerance: f64) -> Option<String> {
    let (data, unit) = (&facet.data, figure.metric.unit_kind());
    let Plot::Points(points) = &data.plot else { return None };
    let ours = data.keys.iter().find(|key| key.parameters == [("store".into(), DISTKV.into())])?;
    let ours = points.series.iter().find(|line| line.name == ours.name)?;
    let is_copies = |(_, code): &&(String, serde_json::Value)| {
        code.as_str().and_then(|code| code.parse::<Code>().ok()).is_some_and(|code| code.k() == 1)
    };
    let (copies, coded): (Vec<_>, Vec<_>) = data.axes[0].values.iter().partition(is_copies);
    let ([(copies, _)], [(coded, _)]) = (&copies[..], &coded[..]) else { return None };
    let value = |line: &Series, at: &str| {
        Some(line.points.iter().find(|point| point.x_text == at)?.y.value())
    };
    let numbers = |at: &str| {
        let each = points.series.iter().filter_map(|line| {
            Some(format!("{} in {}", amount_text(value(line, at)?, unit), line.name))
        });
        format!("With {at}, the {} is {}", what(&figure.metric), listed(&Vec::from_iter(each)))
    };
    let gain = |line: &Series| Some(value(line, coded)? / value(line, copies)?);
    let own = gain(ours)?;
    let others = points.series.iter().filter(|line| line.name != ours.name).filter_map(|line| {
        let theirs = gain(line)?;
        let is_near = (theirs / own - 1.0).abs() <= tolerance;
        let verdict = if is_near { "agrees within" } else { "differs by more than" };
        let (name, percent) = (&line.name, 100.0 * tolerance);
        Some(format!(", and {} in {name}, which {verdict} {percent:.0} %", short(theirs)))
    });
    let place = place_words(figure, figure.adjusted.facet.as_ref()?, &facet.value, &facet.name);
    Some(format!(
        "{}, the ratio of {coded} to {copies} is {} in {}{}{}. {}. {}.",
        capitalised(&place),
        short(own),
        ours.name,
        String::from_iter(others),
        doubt(data),
        numbers(coded),
        numbers(copies),
    ))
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
        what(&figure.metric),
        baseline(figure),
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
    fn the_gains_of_other_stores_are_held_against_ours() {
        let all = Experiment::built_in().unwrap();
        let experiment = all.into_iter().find(|one| one.id == "E27").unwrap();
        let results = experiment.trials(1).unwrap().into_iter().map(|trial| {
            let point = trial.parameters();
            let mut result = sample("E27", trial.repeat, trial.config, 1000);
            result.phases[1].throughput_ops_per_s = match (&*point.code, &*point.store) {
                ("1+4", _) => 2.0,
                (_, "Ceph") if point.has_entry_nodes() => 4.0,
                _ => 5.0,
            };
            result
        });
        let figures = crate::figure::data_of(&[experiment], &Vec::from_iter(results)).unwrap();
        let text = findings(figures.iter(), 0.1).unwrap();
        let [leader, any] = Vec::from_iter(text.lines())[..] else { panic!("{text}") };
        assert!(
            leader.contains("2.50 in DistKV, and 2.50 in Ceph, which agrees within 10 %"),
            "{text}"
        );
        assert!(leader.ends_with("2.00 op/s in Ceph and 2.00 op/s in etcd."), "{text}");
        assert!(any.contains("2.00 in Ceph, which differs by more than 10 %"), "{text}");
        let caption = crate::sentences::answer(&figures[0]);
        assert!(
            caption.contains("Ceph with 5 copies") && !caption.contains("of 5 cop"),
            "{caption}"
        );
    }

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
