//! The catch of a duel: a place or a metric in which its winner loses, or a failure that it does not
//! survive.

use super::contest::Contest;
use super::duel::{Duel, Lead, Outcome};
use crate::baseline::{self, Found};
use crate::choices::sites::service_survives;
use crate::data::is_wanted;
use crate::peak;
use crate::result::TrialResult;
use distkv_experiment::{Experiment, Parameters};

#[derive(Debug)]
pub(crate) enum Catch<'a> {
    /// It is behind in the worst round of the duel.
    Loses,
    /// It is behind in the worst round of this duel, which is about another metric.
    LosesIn(Duel<'a>),
    /// It is behind in the worst round of this duel with a third rival.
    LosesTo(Duel<'a>),
    /// Another rival is behind its baseline in the worst round of this duel.
    OtherLoses(Duel<'a>),
    /// It stops when a site is lost, and its baseline does not.
    StopsWithoutSite,
    /// It goes on without fewer nodes than its baseline.
    ToleratesFewer { own: u32, baseline: u32 },
    /// It is neither ahead nor behind in the worst round.
    Ties,
}

/// The weightiest catch of `duel` in its numbers. `others` have the other metrics of the same trials.
pub(crate) fn in_numbers<'a>(duel: &Duel<'a>, others: &'a [Contest<'a>]) -> Option<Catch<'a>> {
    duel.contest.is_more_better()?;
    if !matches!(duel.outcome(), Outcome::Ahead | Outcome::From | Outcome::Mixed) {
        return None;
    }
    if duel.worst().lead == Lead::Behind {
        return Some(Catch::Loses);
    }
    let rival = &duel.contest.rivals[duel.of];
    // A sentence could not tell another figure's set-up from this one's. A panel has a name.
    let is_alike = |other: &Contest<'_>| {
        let (own, theirs) = (duel.contest.data, other.data);
        let [ours, others] = [own, theirs].map(|data| {
            let kept =
                data.common().filter(|axis| axis.key != "clients" || own.metric != peak::metric());
            Vec::from_iter(kept.map(|axis| &axis.values))
        });
        other.panel.is_some() || own.metric != theirs.metric && ours == others
    };
    for other in others.iter().filter(|other| other.is_more_better().is_some() && is_alike(other)) {
        let Some(of) = other.rivals.iter().position(|own| own == rival) else { continue };
        let found = Duel::of(other, Some(of), None, &[]);
        let Some(found) = found.filter(|found| found.over.or(duel.over).is_none()) else {
            continue;
        };
        // Among so many numbers, some of those without an interval would be behind by chance.
        let worst = found.worst();
        if worst.lead == Lead::Behind && worst.ratio.low.is_some() && worst.entry.flaws.is_empty() {
            return Some(Catch::LosesIn(found));
        }
    }
    if let Some(lost) = duel.with_others().into_iter().find(|one| one.worst().lead == Lead::Behind)
    {
        return Some(Catch::LosesTo(lost));
    }
    (duel.worst().lead != Lead::Ahead).then_some(Catch::Ties)
}

/// The heaviest loss of any rival against its baseline, unless that is the one of `duel`.
pub(crate) fn in_other_rivals<'a>(duel: &Duel<'a>) -> Option<Catch<'a>> {
    let contest = duel.contest;
    contest.is_more_better()?;
    let all = (0..contest.rivals.len()).filter_map(|of| Duel::of(contest, Some(of), None, &[]));
    let lost = all.filter(|one| one.over.is_none() && one.worst().lead == Lead::Behind);
    let worst = lost.min_by(|one, other| one.worst().gain.total_cmp(&other.worst().gain))?;
    (worst.of != duel.of).then_some(Catch::OtherLoses(worst))
}

/// A failure that the baseline survives, and the rival of `duel` does not.
pub(crate) fn in_failures<'a>(
    duel: &Duel<'a>,
    experiment: &Experiment,
    results: &[TrialResult],
) -> Option<Catch<'a>> {
    let name = experiment.baseline.as_deref().filter(|_| duel.over.is_none())?;
    let id = &duel.contest.data.id;
    let spec =
        experiment.figures.iter().find(|spec| spec.id == *id || peak::twin_id(&spec.id) == *id)?;
    let shown = Vec::from_iter(spec.parameters().map(String::as_str).chain(["policy", "code"]));
    let mut points: Vec<(Parameters, baseline::ParameterValues)> = Vec::new();
    for result in results.iter().filter(|result| result.trial.experiment == experiment.id) {
        let mut point = result.trial.parameters();
        point.seed = 0;
        if points.iter().all(|known| known.0 != point) {
            let values = point.by_name();
            points.push((point, values));
        }
    }
    let rival = &duel.contest.rivals[duel.of];
    for (own, values) in &points {
        let all = own.for_figures();
        let has =
            |(key, value): &(String, _)| all.get(key).is_some_and(|own| is_wanted(own, value));
        let is_shown = spec.only.iter().all(|(key, wanted)| {
            has(&(key.clone(), serde_json::to_value(wanted).unwrap_or_default()))
        });
        if !is_shown || !rival.parameters.iter().all(has) {
            continue;
        }
        let candidates = points.iter().map(|(point, values)| (point, values));
        let Found::Base(base) = baseline::find(name, &shown, values, candidates) else { continue };
        if [own, base].map(service_survives) == [Some(false), Some(true)] {
            return Some(Catch::StopsWithoutSite);
        }
        if let (Some(own), Some(baseline)) = (own.tolerated(), base.tolerated())
            && own < baseline
        {
            return Some(Catch::ToleratesFewer { own, baseline });
        }
    }
    None
}
