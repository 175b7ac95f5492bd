//! The sentences that say where two systems break even.

use super::table::coefficient_text;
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
    let mut sentences = vec![text!(
        "break-even-fitted",
        system = system,
        baseline = baseline,
        places = places(plot, &crossings),
        advantage = advantage(panel, &crossings),
    )];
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
    if !thresholds.is_empty() {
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
pub fn thesis_location(plot: &BreakEven) -> Option<String> {
    let crossings = Crossings::at_sizes_from(plot, LARGE_BYTES)?;
    let system = CODED.name();
    Some(text!(
        "break-even-of-thesis",
        thesis = marks::thesis(),
        places = places(plot, &crossings),
        advantage = text!(advantage_entry(&crossings), system = system, operation = "write"),
    ))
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
    [name, coefficient_text(found.term, found.theirs), coefficient_text(found.term, found.ours)]
}

/// The outermost `crossings`.
fn places(plot: &BreakEven, crossings: &Crossings) -> String {
    match crossings {
        Crossings::Sizes { points, .. } => outermost(plot, points, "break-even-at-size"),
        Crossings::Rates { points, .. } => outermost(plot, points, "break-even-at-bandwidth"),
    }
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
