//! The sentences that say where two systems break even. They have no full stop.

use super::table::coefficient_text;
use crate::analysis::break_even::{self, Crossings, Discrepancy};
use crate::figures::break_even::{BreakEven, BreakEvenPanel};
use crate::figures::published::thesis::{CODED, LARGE_BYTES};
use crate::format::listed;
use crate::names::{rate_text, size_text};
use crate::statistics::latency_model::{Conditions, Outcome, Term};
use distkv_experiment::quantity::{GET, PUT};

/// Where the systems of `panel` break even, or why no such point can be named.
pub fn location(panel: BreakEvenPanel<'_>) -> String {
    let mark = if panel.subject.is_simulated() { " (simulated)" } else { "" };
    unmarked_location(panel) + mark
}

fn unmarked_location(panel: BreakEvenPanel<'_>) -> String {
    let plot = panel.plot;
    let [subject, baseline] = panel.names();
    let verb = verb(panel);
    for (outcome, faster, slower) in
        [(Outcome::SubjectFaster, subject, baseline), (Outcome::BaselineFaster, baseline, subject)]
    {
        if break_even::holds_throughout(plot, outcome) {
            return format!(
                "There is no break-even point in the measured range: {faster} {verb} faster than \
                 {slower} throughout"
            );
        }
    }
    if let Some(sentence) = measured_location(panel) {
        return sentence;
    }
    let unlocated = format!("No break-even point of {subject} and {baseline} can be located");
    if let Err(error) = &plot.model {
        return format!("{unlocated}, because {error}");
    }
    if let Some(crossings) = Crossings::new(plot) {
        let clause = clause(plot, subject, verb, &crossings);
        let caveat = match [Outcome::SubjectFaster, Outcome::BaselineFaster]
            .map(|outcome| plot.count(outcome))
        {
            [0, 0] => "; no single point has a clear difference".to_owned(),
            [0, _] => format!("; no single point shows {subject} as clearly faster"),
            [_, 0] => format!("; no single point shows {baseline} as clearly faster"),
            [_, _] => String::new(),
        };
        return format!(
            "By the fitted model, {subject} and {baseline} break even {clause}{caveat}"
        );
    }
    let thresholds = break_even::thresholds(plot);
    let losses = plot.count(Outcome::BaselineFaster);
    if thresholds.is_empty() && plot.decided_count() == 0 {
        return format!("{unlocated}: neither is clearly faster at any measured point");
    }
    let tally = format!(
        "{subject} is clearly faster at {} of the {} measured points, and {baseline} at {}",
        plot.count(Outcome::SubjectFaster),
        plot.points.len(),
        if losses == 0 { "none".to_owned() } else { losses.to_string() }
    );
    if thresholds.is_empty() {
        return format!("{unlocated}: {tally}");
    }
    let from = outermost(&thresholds, |point| format!("from {}", size_at_rate(plot, point)));
    format!(
        "{tally}. The fitted model locates no break-even curve, but the lead of {subject} is \
         significant in it {from}"
    )
}

/// The break-even points that the measurements bracket, if the model has none.
fn measured_location(panel: BreakEvenPanel<'_>) -> Option<String> {
    let plot = panel.plot;
    let [subject, baseline] = panel.names();
    let points = plot.measured_crossings();
    if points.is_empty() || Crossings::new(plot).is_some() {
        return None;
    }
    let crossings = Crossings::Sizes { points, is_subject_faster_above: true };
    let [low, high] = plot.bracketing_sizes()?.map(|size| size_text(size, &plot.sizes()));
    let mut sentences: Vec<String> = clear_lead(panel).into_iter().collect();
    sentences.push(format!(
        "Interpolated between the measured points, {subject} and {baseline} break even {}; the \
         confidence intervals only place the crossing between {low} and {high}",
        clause(plot, subject, verb(panel), &crossings)
    ));
    sentences.push(format!(
        "Where {subject} is clearly slower, its latency is at most {:.0} % higher",
        (100.0 * plot.largest_loss()?).ceil()
    ));
    Some(sentences.join(". "))
}

/// The sizes from which the subject is clearly faster, at all bandwidths and at the lowest one.
fn clear_lead(panel: BreakEvenPanel<'_>) -> Option<String> {
    let plot = panel.plot;
    let [subject, baseline] = panel.names();
    let everywhere = plot.size_of_clear_lead(f64::INFINITY)?;
    let mut text = format!(
        "{subject} {} faster than {baseline} at every measured point from {} upwards",
        verb(panel),
        size_text(everywhere, &plot.sizes())
    );
    let rate = plot.rates().into_iter().reduce(f64::min)?;
    if let Some(size) = plot.size_of_clear_lead(rate)
        && size < everywhere
    {
        text.push_str(&format!(
            ", and already from {} at {}",
            size_text(size, &plot.sizes()),
            rate_text(rate, &plot.rates())
        ));
    }
    Some(text)
}

/// Where the systems of the thesis break even, for the sizes of its own curve.
pub fn thesis_location(plot: &BreakEven) -> Option<String> {
    let clause =
        clause(plot, &CODED.name(), "writes", &Crossings::at_sizes_from(plot, LARGE_BYTES)?);
    Some(format!("Fitted to the measurements of the thesis, the model breaks even {clause}"))
}

/// The coefficients in which our fits differ most from those of the `thesis`.
pub fn comparison_of_fits(ours: BreakEvenPanel<'_>, thesis: &BreakEven) -> Option<String> {
    let mut found =
        break_even::discrepancies(ours.plot.model.as_ref().ok()?, thesis.model.as_ref().ok()?);
    let Some(&Discrepancy { system, .. }) = found.first() else {
        return Some("The coefficients of both studies agree within their intervals".to_owned());
    };
    found.retain(|found| found.system == system);
    found.truncate(2);
    let clauses: Vec<String> =
        found.iter().enumerate().map(|(index, one)| discrepancy_clause(one, index == 0)).collect();
    Some(format!(
        "The fits differ most for {}, whose {}",
        ours.names()[system],
        clauses.join(", and whose ")
    ))
}

fn discrepancy_clause(found: &Discrepancy, names_the_studies: bool) -> String {
    let name = match found.term {
        Term::Fixed => "fixed latency",
        Term::PerByte => "time per byte",
        Term::Transfers => "number of transfers",
        Term::Headers => "header size",
    };
    let unit = found.term.unit().map(|unit| format!(" {unit}")).unwrap_or_default();
    let (theirs, ours) = (coefficient_text(found.theirs), coefficient_text(found.ours));
    if names_the_studies {
        format!("{name} is {theirs}{unit} in the thesis and {ours}{unit} here")
    } else {
        format!("{name} is {theirs}{unit} against {ours}{unit}")
    }
}

/// The outermost `crossings`, and the side on which the `subject` is faster.
fn clause(plot: &BreakEven, subject: &str, verb: &str, crossings: &Crossings) -> String {
    match crossings {
        Crossings::Sizes { points, is_subject_faster_above } => {
            let side = if *is_subject_faster_above { "larger" } else { "smaller" };
            let places = outermost(points, |point| format!("at {}", size_at_rate(plot, point)));
            format!("{places}, and {subject} {verb} {side} values faster")
        }
        Crossings::Rates { points, is_subject_faster_above } => {
            let side = if *is_subject_faster_above { "higher" } else { "lower" };
            let places = outermost(points, |point| {
                let rate = rate_text(point.rate_mbit, &[]);
                format!("at {rate} for {}", size_text(point.value_bytes, &plot.sizes()))
            });
            format!("{places}, and {subject} {verb} faster at {side} bandwidths")
        }
    }
}

/// `1.2 kB with 10 Mbit/s`.
fn size_at_rate(plot: &BreakEven, point: Conditions) -> String {
    let size = size_text(point.value_bytes, &plot.sizes());
    format!("{size} with {}", rate_text(point.rate_mbit, &plot.rates()))
}

/// The first and the last of `points` as a list.
fn outermost(points: &[Conditions], text: impl Fn(Conditions) -> String) -> String {
    let mut texts: Vec<String> =
        points.first().into_iter().chain(points.last()).map(|point| text(*point)).collect();
    texts.dedup();
    listed(&texts)
}

fn verb(panel: BreakEvenPanel<'_>) -> &'static str {
    match panel.panel.metric.latency() {
        Some((PUT, _)) => "writes",
        Some((GET, _)) => "reads",
        Some(_) | None => "responds",
    }
}
