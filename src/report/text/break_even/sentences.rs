//! The sentences that say where two systems break even.

use super::table::with_margin;
use crate::analysis::break_even::{self, Crossings, Discrepancy};
use crate::figures::break_even::{BreakEven, BreakEvenPanel};
use crate::figures::published::thesis::{CODED, LARGE_BYTES};
use crate::format::{fixed_text, listed, marks};
use crate::names::{rate_text, size_text};
use crate::statistics::latency_model::{Conditions, Outcome, Term};
use crate::statistics::least_squares::FitError;
use distkv_experiment::quantity::{GET, PUT};
use distkv_experiment::text;

/// The sentences on where the systems of `panel` break even, or why no such point can be named. The
/// first can stand alone.
pub fn location(panel: BreakEvenPanel<'_>) -> Vec<String> {
    let mut sentences = absence(panel)
        .map(|sentence| vec![sentence])
        .or_else(|| measured_location(panel))
        .unwrap_or_else(|| fitted_location(panel));
    if panel.subject.is_simulated() {
        sentences.push(text!("break-even-simulated", system = panel.names()[0]));
    }
    sentences
}

/// None unless one system is faster in the whole measured range.
fn absence(panel: BreakEvenPanel<'_>) -> Option<String> {
    let [system, baseline] = panel.names();
    let (faster, slower) = if break_even::holds_throughout(panel.plot, Outcome::SubjectFaster) {
        (system, baseline)
    } else if break_even::holds_throughout(panel.plot, Outcome::BaselineFaster) {
        (baseline, system)
    } else {
        return None;
    };
    Some(text!("break-even-absent", faster = faster, slower = slower, operation = operation(panel)))
}

/// The break-even points that the measurements bracket, if the model has none.
fn measured_location(panel: BreakEvenPanel<'_>) -> Option<Vec<String>> {
    let plot = panel.plot;
    let [system, baseline] = panel.names();
    let points = plot.measured_crossings();
    if points.is_empty() || Crossings::new(plot).is_some() {
        return None;
    }
    let crossings = Crossings::Sizes { points, is_subject_faster_above: true };
    let [low, high] = plot.bracketing_sizes()?.map(|size| size_text(size, &plot.sizes()));
    let mut sentences: Vec<String> = clear_lead(panel).into_iter().collect();
    sentences.push(text!(
        "break-even-interpolated",
        system = system,
        baseline = baseline,
        places = places(plot, &crossings),
        advantage = advantage(panel, &crossings),
        low = low,
        high = high,
    ));
    let percent = fixed_text((100.0 * plot.largest_loss()?).ceil(), 0);
    sentences.push(text!("break-even-largest-loss", system = system, percent = percent));
    Some(sentences)
}

/// The sizes from which the system is clearly faster, at all bandwidths and at the lowest one.
fn clear_lead(panel: BreakEvenPanel<'_>) -> Option<String> {
    let plot = panel.plot;
    let [system, baseline] = panel.names();
    let everywhere = plot.size_of_clear_lead(f64::INFINITY)?;
    let rate = plot.rates().into_iter().reduce(f64::min)?;
    let least = plot.size_of_clear_lead(rate).unwrap_or(everywhere);
    Some(text!(
        if least < everywhere { "break-even-earlier-lead" } else { "break-even-lead" },
        system = system,
        baseline = baseline,
        operation = operation(panel),
        size = size_text(everywhere, &plot.sizes()),
        least_size = size_text(least, &plot.sizes()),
        bandwidth = rate_text(rate, &plot.rates()),
    ))
}

fn fitted_location(panel: BreakEvenPanel<'_>) -> Vec<String> {
    let plot = panel.plot;
    let [system, baseline] = panel.names();
    let Some(crossings) = Crossings::new(plot) else { return without_curve(panel) };
    // The measurements lead, because the fit can contradict them.
    let mut sentences: Vec<String> = clear_lead(panel).into_iter().collect();
    sentences.push(text!(
        "break-even-fitted",
        system = system,
        baseline = baseline,
        places = places(plot, &crossings),
        advantage = advantage(panel, &crossings),
    ));
    sentences.push(intervals(plot, &crossings));
    match [Outcome::SubjectFaster, Outcome::BaselineFaster].map(|outcome| plot.count(outcome)) {
        [0, 0] => sentences.push(text!("break-even-no-clear-point")),
        [0, _] => sentences.push(text!("break-even-never-clearly-faster", system = system)),
        [_, 0] => sentences.push(text!("break-even-never-clearly-faster", system = baseline)),
        [_, _] => {}
    }
    sentences
}

/// What can be said if there is no model, or if it has no break-even curve.
fn without_curve(panel: BreakEvenPanel<'_>) -> Vec<String> {
    let plot = panel.plot;
    let [system, baseline] = panel.names();
    let sentence = |id| {
        text!(
            id,
            system = system,
            baseline = baseline,
            wins = plot.count(Outcome::SubjectFaster),
            losses = plot.count(Outcome::BaselineFaster),
            total = plot.points.len(),
        )
    };
    match plot.model {
        Err(FitError::TooFewPoints { needed }) => {
            let id = "break-even-too-few-points";
            return vec![text!(id, system = system, baseline = baseline, needed = needed)];
        }
        Err(FitError::RankDeficient) => return vec![sentence("break-even-undetermined")],
        Ok(_) => {}
    }
    let thresholds = break_even::thresholds(plot);
    if let Some(lead) = clear_lead(panel).filter(|_| !break_even::biased_rates(plot).is_empty()) {
        // The thresholds of such a fit would mislead.
        vec![lead, sentence("break-even-unlocated")]
    } else if !thresholds.is_empty() {
        let places = outermost(plot, &thresholds, "break-even-from-size");
        let lead = text!("break-even-significant-lead", system = system, places = places);
        vec![sentence("break-even-tally"), lead]
    } else if plot.decided_count() == 0 {
        vec![sentence("break-even-undecided")]
    } else {
        vec![sentence("break-even-unlocated")]
    }
}

/// Where the systems of the thesis break even, for the sizes of its own curve.
pub fn thesis_location(plot: &BreakEven) -> Option<[String; 2]> {
    let crossings = Crossings::at_sizes_from(plot, LARGE_BYTES)?;
    let system = CODED.name();
    let location = text!(
        "break-even-of-thesis",
        thesis = marks::thesis(),
        places = places(plot, &crossings),
        advantage = text!(advantage_entry(&crossings), system = system, operation = "write"),
    );
    Some([location, intervals(plot, &crossings)])
}

/// The coefficients in which our fits differ most from those of the `thesis`.
pub fn comparison_of_fits(ours: BreakEvenPanel<'_>, thesis: &BreakEven) -> Option<String> {
    let found =
        break_even::discrepancies(ours.plot.model.as_ref().ok()?, thesis.model.as_ref().ok()?);
    let Some((first, others)) = found.split_first() else {
        return Some(text!("break-even-fits-agree"));
    };
    let second = others.iter().find(|other| other.system == first.system);
    let [term, theirs, our] = discrepancy_texts(first);
    let [other_term, other_theirs, other_ours] = second.map(discrepancy_texts).unwrap_or_default();
    Some(text!(
        if second.is_some() { "break-even-fits-differ-twice" } else { "break-even-fits-differ" },
        system = ours.names()[first.system],
        thesis = marks::thesis(),
        term = term,
        theirs = theirs,
        ours = our,
        other_term = other_term,
        other_theirs = other_theirs,
        other_ours = other_ours,
    ))
}

/// The name of the term, and its coefficients in the thesis and here.
fn discrepancy_texts(found: &Discrepancy) -> [String; 3] {
    let name = text!(match found.term {
        Term::Fixed => "break-even-fixed-latency",
        Term::PerByte => "break-even-time-per-byte",
        Term::Transfers => "break-even-transfers",
        Term::Headers => "break-even-header-size",
    });
    let [theirs, ours] = [found.theirs, found.ours].map(|fitted| with_margin(found.term, fitted));
    [name, theirs, ours]
}

/// The outermost `crossings`.
fn places(plot: &BreakEven, crossings: &Crossings) -> String {
    match crossings {
        Crossings::Sizes { points, .. } => outermost(plot, points, "break-even-at-size"),
        Crossings::Rates { points, .. } => outermost(plot, points, "break-even-at-bandwidth"),
    }
}

/// The sentence with the confidence intervals of the outermost `crossings` of the fitted model.
fn intervals(plot: &BreakEven, crossings: &Crossings) -> String {
    let (Crossings::Sizes { points, .. } | Crossings::Rates { points, .. }) = crossings;
    let is_of_size = matches!(crossings, Crossings::Sizes { .. });
    let end = |point: Conditions| {
        if is_of_size {
            size_text(point.value_bytes, &plot.sizes())
        } else {
            rate_text(point.rate_mbit, &plot.rates())
        }
    };
    let interval = |&point: &Conditions| match break_even::interval(plot, point, is_of_size)
        .map(|found| found.map(end))
    {
        [Some(low), Some(high)] if low == high => text!("break-even-interval-narrow", value = low),
        [Some(low), Some(high)] => text!("range", low = low, high = high),
        [Some(low), None] => text!("break-even-interval-from", low = low),
        [None, Some(high)] => text!("break-even-interval-up-to", high = high),
        [None, None] => text!("break-even-interval-open"),
    };
    let last = points.last().filter(|_| points.len() > 1);
    let texts: Vec<String> = points.first().into_iter().chain(last).map(interval).collect();
    text!("break-even-intervals", count = texts.len(), intervals = listed(&texts))
}

/// The sentences on the points at which the baseline wins, and on where the fit misses the points.
pub fn misfits(panel: BreakEvenPanel<'_>) -> Vec<String> {
    let plot = panel.plot;
    let [system, baseline] = panel.names();
    let percent = |share: f64| fixed_text((100.0 * share).ceil(), 0);
    let mut sentences = Vec::new();
    let losses = plot.points.iter().filter(|point| point.outcome == Outcome::BaselineFaster);
    let largest_size = losses.map(|point| point.sample.conditions.value_bytes).reduce(f64::max);
    // An interpolated location has said that already.
    if let Some((size, loss)) = largest_size.zip(plot.largest_loss())
        && !plot.has_measured_curve()
    {
        sentences.push(text!(
            "break-even-losses",
            system = system,
            baseline = baseline,
            count = plot.count(Outcome::BaselineFaster),
            total = plot.points.len(),
            size = size_text(size, &plot.sizes()),
            percent = percent(loss),
        ));
    }
    let total = plot.decided_count();
    if let Some(count) = plot.agreeing_count().map(|count| total - count).filter(|count| *count > 0)
    {
        sentences.push(text!("break-even-contradicted", count = count, total = total));
    }
    for (rate, error) in break_even::biased_rates(plot) {
        let id = if error > 0.0 { "break-even-fit-too-high" } else { "break-even-fit-too-low" };
        let bandwidth = rate_text(rate, &plot.rates());
        sentences.push(text!(id, bandwidth = bandwidth, percent = percent(error.abs())));
    }
    sentences
}

/// The clause on the side of the `crossings` on which the system of `panel` is faster.
fn advantage(panel: BreakEvenPanel<'_>, crossings: &Crossings) -> String {
    text!(advantage_entry(crossings), system = panel.names()[0], operation = operation(panel))
}

const fn advantage_entry(crossings: &Crossings) -> &'static str {
    match crossings {
        Crossings::Sizes { is_subject_faster_above: true, .. } => "break-even-larger-values",
        Crossings::Sizes { .. } => "break-even-smaller-values",
        Crossings::Rates { is_subject_faster_above: true, .. } => "break-even-higher-bandwidths",
        Crossings::Rates { .. } => "break-even-lower-bandwidths",
    }
}

/// The first and the last of `points` as a list, each in the words of the entry `id`.
fn outermost(plot: &BreakEven, points: &[Conditions], id: &str) -> String {
    let place = |point: &Conditions| {
        let size = size_text(point.value_bytes, &plot.sizes());
        text!(id, size = size, bandwidth = rate_text(point.rate_mbit, &plot.rates()))
    };
    let mut texts: Vec<String> =
        points.first().into_iter().chain(points.last()).map(place).collect();
    texts.dedup();
    listed(&texts)
}

/// The selector for the verb of a sentence.
fn operation(panel: BreakEvenPanel<'_>) -> &'static str {
    match panel.panel.metric.latency() {
        Some((PUT, _)) => "write",
        Some((GET, _)) => "read",
        Some(_) | None => "other",
    }
}
