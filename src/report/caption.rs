//! Texts from the data of a figure: a sentence that says what it shows, its method for the caption, and
//! a footnote that explains its marks.

pub use crate::old_names::caption::*;

use super::data::{
    Distribution, EXACT, FigureData, HOLLOW, IN_TURNS, Origin, POOLED, Plot, Point, Points, Ratio,
    StackedBars, Surface, TOO_FEW, Timeline, ratio_text,
};
use super::metric::{Metric, Unit};
use super::remarks::{BEHIND, BEYOND_BOUND, NOT_STARTED};
use super::stats::{Estimate, RANGE_BELOW, TRIALS_MIN};
use distkv_experiment::conditions::is_distortion;
use std::cmp::Ordering;

/// A metric in words, for an axis or a sentence; without its unit.
pub fn what(metric: &Metric) -> String {
    metric.what()
}

/// A metric in words, with its unit.
pub fn label(metric: &Metric) -> String {
    with_unit(&what(metric), metric.unit_kind())
}

/// The y axis of a figure in words, and its unit.
pub fn y_words(data: &FigureData) -> (String, Unit) {
    let given = data.adjusted.y.label.clone();
    let (what, unit) = match data.adjusted.ratio {
        true => {
            let baseline = baseline(data);
            (format!("{}, times that of {baseline}", what(&data.metric)), Unit::Times)
        }
        false => (what(&data.metric), data.metric.unit_kind()),
    };
    (given.unwrap_or(what), unit)
}

/// The name of the baseline, without the list of what it is at each place.
pub(crate) fn baseline(data: &FigureData) -> &str {
    let whole = data.baseline.as_deref().unwrap_or("the baseline");
    whole.split(NAMELY).next().unwrap_or(whole)
}

/// It begins that list.
pub(crate) const NAMELY: &str = " (namely ";

/// Words with their unit in brackets. The units `B/B` and `x` are left out: the words imply them.
pub fn with_unit(what: &str, unit: Unit) -> String {
    let is_implied = matches!(unit, Unit::Count | Unit::PerByte | Unit::Times);
    if is_implied { what.to_owned() } else { format!("{what} ({unit})") }
}

/// The factor and the name of a larger unit, if `amount` has many digits in `unit`.
pub(crate) fn larger_unit(unit: Unit, amount: f64) -> Option<(f64, &'static str)> {
    let fitting =
        LARGER_UNITS.iter().find(|(smaller, factor, _)| *smaller == unit && amount >= 1.5 * factor);
    fitting.map(|(_, factor, name)| (*factor, *name))
}

/// Plain unit, factor, and larger unit.
const LARGER_UNITS: [(Unit, f64, &str); 5] = [
    (Unit::Bytes, 1e9, "GB"),
    (Unit::Bytes, 1e6, "MB"),
    (Unit::Bytes, 1e3, "kB"),
    (Unit::Microseconds, 1e6, "s"),
    (Unit::Microseconds, 1e3, "ms"),
];

/// The method of a figure, for its caption: the set-up, the statistics, remarks on the trials, and
/// the footnote.
pub fn note(data: &FigureData) -> String {
    let origin = &data.origin;
    let mut parts = vec![data.set_up().join(", ")];
    if !origin.durability.is_empty() {
        let modes = origin.durability.iter().map(String::as_str).collect::<Vec<_>>();
        parts.push(format!("durability {}", modes.join(", ")));
    }
    parts.extend(origin.remarks.get(IN_TURNS).map(|_| IN_TURNS.to_owned()));
    parts.push(statistics(data));
    let all = all_points(data);
    match all.iter().filter(|point| point.y.is_exact()).count() {
        0 => {}
        count if count == all.len() => parts.push(EXACT.to_owned()),
        count => parts.push(format!("{count} of {} points are {EXACT}", all.len())),
    }
    let pooled = all.iter().filter(|point| point.notes.contains(&POOLED));
    if let Some(first) = pooled.clone().next() {
        let more = pooled.count() - 1;
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        parts.push(format!("at {}{more}: {POOLED}", first.x_text));
    }
    let is_elsewhere =
        |remark: &str| [NOT_STARTED, BEHIND, IN_TURNS].contains(&remark) || is_in_footnote(remark);
    for (remark, count) in origin.remarks.iter().filter(|(remark, _)| !is_elsewhere(remark)) {
        parts.push(format!("{remark} in {}", trials_text(*count)));
    }
    if origin.builds > 1 {
        parts.push(format!("trials of {} builds, ratios within one", origin.builds));
    }
    parts.push(footnote(data));
    parts.retain(|part| !part.is_empty());
    parts.join("; ")
}

/// What the figure's numbers are, and of how many trials.
fn statistics(data: &FigureData) -> String {
    let origin = &data.origin;
    let trials = match (origin.trials_min, origin.trials_max) {
        (one, other) if one == other => trials_text(one),
        (least, most) => format!("{least} to {most} trials"),
    };
    let plot = &panels(data)[0].plot;
    let mean = format!("geometric mean of {trials}");
    match (origin.trials_min, origin.trials_max) {
        _ if matches!(plot, Plot::Distributions(_)) => format!("events of {trials}"),
        (_, 1) => "one trial each, no interval".to_owned(),
        _ if matches!(plot, Plot::Timeline(_)) && is_mixed(origin) => {
            format!("median of {trials}, 95 % CI, or under {RANGE_BELOW} trials their range")
        }
        _ if matches!(plot, Plot::Timeline(_)) => {
            format!("median of {trials}, {}", interval_name(origin))
        }
        (_, ..TRIALS_MIN) => format!("{mean}, no interval"),
        (..TRIALS_MIN, _) => format!("{mean}, 95 % CI from {TRIALS_MIN} trials on"),
        _ => format!("{mean}, 95 % CI"),
    }
}

/// What a reader needs even without the caption: the meaning of marks, what is missing, and where the
/// machine was no cluster or distorted the trials.
pub(crate) fn footnote(data: &FigureData) -> String {
    let (origin, inner) = (&data.origin, panels(data)[0]);
    let mut parts = Vec::new();
    if let Plot::Timeline(timelines) = &inner.plot {
        let events = events(timelines).iter().zip(1..);
        parts.push(
            Vec::from_iter(events.map(|(event, at)| format!("{at}: {}", event.1))).join(", "),
        );
    }
    let all = all_points(data);
    let notes =
        Vec::from_iter(all.iter().filter(|point| point.hollow).flat_map(|point| &point.notes));
    let why = Vec::from_iter(HOLLOW.into_iter().filter(|note| notes.contains(&note)));
    if !why.is_empty() {
        parts.push(format!("hollow: {}", why.join(" or ")));
    }
    if matches!(inner.plot, Plot::Surface(_)) && origin.trials_max >= TRIALS_MIN {
        parts.push("in brackets: the 95 % CI holds 1".to_owned());
    }
    let changing =
        data.baseline.as_ref().filter(|name| data.adjusted.ratio && name.contains(NAMELY));
    parts.extend(changing.map(|name| format!("baseline: {name}")));
    if let (Some([from, to]), Plot::Points(Points { as_bars: true, .. })) =
        (data.adjusted.y.range, &inner.plot)
        && (from > 0.0 || all.iter().any(|point| point.y.value() > to))
    {
        parts.push("broken bars go on beyond the axis".to_owned());
    }
    if origin.simulated {
        parts.push("sim, dotted: simulated".to_owned());
    }
    if !data.absent.is_empty() {
        parts.push(format!("no valid trial: {}", data.absent.join(", ")));
    }
    for (remark, count) in origin.remarks.iter().filter(|(remark, _)| is_in_footnote(remark)) {
        parts.push(format!("{remark} in {}", trials_text(*count)));
    }
    if origin.shared_machine {
        parts.push("all nodes share one machine".to_owned());
    }
    parts.extend(crate::thesis::credit(data));
    parts.extend(origin.machines.iter().map(|count| format!("{count} machines")));
    parts.retain(|part| !part.is_empty());
    parts.join("; ")
}

fn is_in_footnote(remark: &str) -> bool {
    is_distortion(remark) || [BEYOND_BOUND, TOO_FEW].contains(&remark)
}

/// The end of a sentence about a figure with trials that cannot be right; else empty.
pub(crate) fn doubt(data: &FigureData) -> String {
    let count = data.origin.remarks.get(BEYOND_BOUND);
    count.map_or_else(String::new, |count| format!(" ({BEYOND_BOUND} in {})", trials_text(*count)))
}

/// The figures of all panels, or the figure itself if it has no panels.
pub fn panels(data: &FigureData) -> Vec<&FigureData> {
    match &data.plot {
        Plot::Facets(all) => all.iter().map(|facet| &facet.data).collect(),
        Plot::Points(_)
        | Plot::Stacked(_)
        | Plot::Timeline(_)
        | Plot::Distributions(_)
        | Plot::Surface(_) => vec![data],
    }
}

/// The events of the time line that has the most; the figure numbers them in this order.
pub fn events(timelines: &[Timeline]) -> &[(f64, String)] {
    let richest = timelines.iter().max_by_key(|timeline| timeline.events.len());
    richest.map_or(&[][..], |timeline| timeline.events.as_slice())
}

/// The points of all panels and series.
fn all_points(data: &FigureData) -> Vec<&Point> {
    let points = panels(data).into_iter().filter_map(|panel| {
        if let Plot::Points(points) = &panel.plot { Some(&points.series) } else { None }
    });
    points.flatten().flat_map(|line| &line.points).collect()
}

/// The name of the intervals of a time line: that of a median of few trials is their range.
pub const fn interval_name(origin: &Origin) -> &'static str {
    if origin.trials_max < RANGE_BELOW { "range" } else { "95 % CI" }
}

/// True if the figure has points with many trials and points with few.
pub const fn is_mixed(origin: &Origin) -> bool {
    origin.trials_min < RANGE_BELOW && origin.trials_max >= RANGE_BELOW
}

pub(crate) fn trials_text(count: usize) -> String {
    if count == 1 { "one trial".to_owned() } else { format!("{count} trials") }
}

/// One sentence that says what the figure shows, from the data alone.
pub fn sentence(data: &FigureData) -> String {
    let subject = match &panels(data)[0].plot {
        _ if data.has_several_metrics() => "By panel".to_owned(),
        Plot::Stacked(bars) => capitalised(&bars.y_label),
        Plot::Points(_)
        | Plot::Timeline(_)
        | Plot::Distributions(_)
        | Plot::Surface(_)
        | Plot::Facets(_) => capitalised(&what(&data.metric)),
    };
    let text = plot_text(data);
    // If all points have one trial, the text says so once.
    let (text, all) = match text.contains(SINGLE) && data.origin.trials_max == 1 {
        true => (text.replace(SINGLE, ""), "; one trial each"),
        false => (text, ""),
    };
    format!("{subject}: {text}{all}{}.", doubt(data))
}

fn plot_text(data: &FigureData) -> String {
    match &data.plot {
        Plot::Points(points) if !data.ratios.is_empty() => over_baseline(data, points),
        Plot::Points(points) => levels(data, points),
        Plot::Stacked(bars) => largest_parts(bars),
        Plot::Timeline(timelines) => timeline_text(&data.metric, timelines),
        Plot::Distributions(all) => distribution_text(&data.metric, all),
        Plot::Surface(surface) => surface_text(surface),
        Plot::Facets(all) => {
            let each = all.iter().map(|one| format!("[{}] {}", one.name, plot_text(&one.data)));
            each.collect::<Vec<_>>().join("; ")
        }
    }
}

/// Text after a number without an interval.
const SINGLE: &str = " (one trial)";

/// For each series, its least and greatest ratio to the baseline, and where it passes the baseline.
fn over_baseline(data: &FigureData, points: &Points) -> String {
    let baseline = baseline(data);
    let mut texts = Vec::new();
    for line in &points.series {
        let ratios: Vec<&Ratio> =
            data.ratios.iter().filter(|ratio| ratio.series == line.name).collect();
        let by_median = |a: &&&Ratio, b: &&&Ratio| a.ratio.value().total_cmp(&b.ratio.value());
        let (Some(least), Some(most)) =
            (ratios.iter().min_by(by_median), ratios.iter().max_by(by_median))
        else {
            continue;
        };
        let at = |ratio: &Ratio| format!("{} at {}", ratio_text(&ratio.ratio), ratio.x_text);
        let range = if ratios.len() == 1 {
            at(least)
        } else {
            format!("from {} to {}", at(least), at(most))
        };
        let is_number = points.categories.is_none();
        texts.push(format!("{} {range}{}", line.name, passing(&ratios, is_number)));
    }
    format!("relative to {baseline}, {}", texts.join("; "))
}

/// The places where the interval excludes 1, and where the ratio passes 1.
fn passing(ratios: &[&Ratio], is_number: bool) -> String {
    let sides: Vec<Ordering> = ratios.iter().filter_map(|ratio| ratio.side()).collect();
    if sides.is_empty() || sides.len() < ratios.len() {
        return String::new();
    }
    let all = |wanted: Ordering| sides.iter().all(|side| *side == wanted);
    if ratios.len() > 1 && all(Ordering::Greater) {
        return ", above it everywhere".to_owned();
    }
    if ratios.len() > 1 && all(Ordering::Less) {
        return ", below it everywhere".to_owned();
    }
    if all(Ordering::Equal) {
        return ", not told apart from it".to_owned();
    }
    let is_decided = |ratio: &&&Ratio| ratio.side() != Some(Ordering::Equal);
    let decided: Vec<&&Ratio> = ratios.iter().filter(is_decided).collect();
    let crossing = decided.windows(2).find_map(|pair| {
        let is_passed = is_number && pair[0].side() != pair[1].side();
        is_passed.then(|| format!(", passing it between {} and {}", pair[0].x_text, pair[1].x_text))
    });
    let undecided: Vec<&str> = ratios
        .iter()
        .filter(|ratio| ratio.side() == Some(Ordering::Equal))
        .map(|ratio| ratio.x_text.as_str())
        .collect();
    let mut text = crossing
        .or_else(|| if is_number { from_on(ratios, &decided) } else { None })
        .unwrap_or_default();
    if !undecided.is_empty() {
        text.push_str(&format!(", not told apart at {}", undecided.join(", ")));
    }
    text
}

/// The text for a series that is on one side of 1 from some place on, and undecided before.
fn from_on(ratios: &[&Ratio], decided: &[&&Ratio]) -> Option<String> {
    let side = decided.first()?.side()?;
    let is_all = decided.iter().all(|ratio| ratio.side() == Some(side));
    let last = ratios.get(ratios.len().checked_sub(decided.len())?..)?;
    let is_last = last.iter().all(|ratio| ratio.side() == Some(side));
    let word = if side == Ordering::Greater { "above" } else { "below" };
    (is_all && is_last).then(|| format!(", {word} it from {} on", last[0].x_text))
}

/// The range of each series, and its greatest distance from theory, for a figure without ratios.
fn levels(data: &FigureData, points: &Points) -> String {
    let unit = data.metric.unit_kind();
    let range = |line: &super::data::Series| {
        let by_median =
            |a: &&super::data::Point, b: &&super::data::Point| a.y.value().total_cmp(&b.y.value());
        let least = line.points.iter().min_by(by_median)?;
        let most = line.points.iter().max_by(by_median)?;
        let at = |point: &super::data::Point| {
            format!("{} at {}", estimate_text(&point.y, unit), point.x_text)
        };
        Some(match least.x_text == most.x_text {
            true => format!("{} {}", line.name, at(least)),
            false => format!("{} from {} to {}", line.name, at(least), at(most)),
        })
    };
    let mut texts: Vec<String> = points.series.iter().filter_map(range).collect();
    if let [bound] = points.bounds.as_slice() {
        let all = points.series.iter().flat_map(|line| &line.points);
        let over = all.filter_map(|point| {
            let is_here = |at: &&(f64, f64)| (at.0 - point.x).abs() < 1e-9;
            let theory = bound.points.iter().find(is_here)?.1;
            (theory != 0.0).then(|| (point.y.value() / theory - 1.0, point.x_text.clone()))
        });
        let furthest = over.max_by(|a, b| a.0.abs().total_cmp(&b.0.abs()));
        if let Some((share, at)) = furthest {
            texts.push(format!("furthest from {} by {:+.1} % at {at}", bound.name, 100.0 * share));
        }
    }
    texts.join("; ")
}

/// The largest part of each bar at the ends of the axis.
fn largest_parts(bars: &StackedBars) -> String {
    let last = bars.categories.len().saturating_sub(1);
    let ends = bars.stacks.iter().filter(|stack| stack.category == 0 || stack.category == last);
    let texts = ends.filter_map(|stack| {
        let parts = stack.parts.iter().zip(&bars.parts);
        let measured = parts.filter_map(|(part, name)| Some((part.as_ref()?.value(), &name.name)));
        let (height, name) = measured.max_by(|a, b| a.0.total_cmp(&b.0))?;
        let sum = stack.total.value();
        let share = if sum > 0.0 { 100.0 * height / sum } else { 0.0 };
        let with = match bars.bars.len() {
            1 => String::new(),
            _ => format!(" with {}", bars.bars[stack.bar]),
        };
        let (sum, at) = (number_text(sum), &bars.categories[stack.category]);
        Some(format!("{name} is {share:.0} % of {sum}{with} at {at}"))
    });
    texts.collect::<Vec<_>>().join("; ")
}

/// The median of each time line before the first event, and its worst value after that event.
fn timeline_text(metric: &Metric, timelines: &[Timeline]) -> String {
    let more = metric.more_is_better() == Some(true);
    let texts = timelines.iter().map(|timeline| {
        let first_event = timeline.events.first();
        let until = first_event.map_or(f64::INFINITY, |event| event.0);
        let medians = |is_after: bool| {
            let wanted = timeline.points.iter().filter(|p| (p.to_seconds > until) == is_after);
            wanted.map(|point| (point.y.value(), point.from_seconds)).collect::<Vec<_>>()
        };
        let (before, after) = (medians(false), medians(true));
        let values: Vec<f64> = before.iter().map(|point| point.0).collect();
        let level = super::stats::median(&values).map(number_text);
        let by_value = |a: &&(f64, f64), b: &&(f64, f64)| a.0.total_cmp(&b.0);
        let worst =
            if more { after.iter().min_by(by_value) } else { after.iter().max_by(by_value) };
        match (level, first_event, worst) {
            (Some(level), Some((_, event)), Some((worst, at))) => {
                let worst = number_text(*worst);
                format!("{} {level} until '{event}', at worst {worst} at {at:.1} s", timeline.name)
            }
            (Some(level), _, _) => format!("{} {level} in the median", timeline.name),
            (None, _, _) => format!("{} has no interval before the first event", timeline.name),
        }
    });
    format!("in {}, {}", metric.unit_kind(), texts.collect::<Vec<_>>().join("; "))
}

fn distribution_text(metric: &Metric, all: &[Distribution]) -> String {
    let unit = metric.unit_kind();
    let texts = all.iter().map(|one| {
        let median = estimate_text(&one.median, unit);
        let most = one.values.last().copied().unwrap_or_default();
        let high = one.quantile(0.99);
        // The p99 of fewer than a hundred samples is the greatest one, so the text says "at most".
        if one.values.len() < 100 {
            return format!("{} median {median}, at most {} {unit}", one.name, number_text(most));
        }
        format!("{} median {median}, p99 {} {unit}", one.name, number_text(high))
    });
    texts.collect::<Vec<_>>().join("; ")
}

fn surface_text(surface: &Surface) -> String {
    let by_median = |a: &&super::data::Cell, b: &&super::data::Cell| {
        a.ratio.value().total_cmp(&b.ratio.value())
    };
    let at = |cell: &super::data::Cell| {
        let (x, y) = (&surface.xs[cell.x].1, &surface.ys[cell.y].1);
        format!("{} at {x} and {y}", ratio_text(&cell.ratio))
    };
    let least = surface.cells.iter().min_by(by_median).map(at).unwrap_or_default();
    let most = surface.cells.iter().max_by(by_median).map(at).unwrap_or_default();
    let crossings = surface.crossings();
    let passes = match crossings.first() {
        None if surface.is_on_one_side() => "the median never passes 1".to_owned(),
        None => format!("the median passes 1 only along the {}", surface.y_label),
        Some(_) => {
            let each = crossings.iter().map(|(x, y)| format!("{} at {y}", number_text(*x)));
            let each = each.collect::<Vec<_>>().join(", ");
            format!("break-even near {each}, in {}", surface.x_label)
        }
    };
    let (series, baseline) = (&surface.series, &surface.baseline);
    format!("{series} over {baseline} from {least} to {most}; {passes}")
}

pub(crate) fn estimate_text(estimate: &Estimate, unit: Unit) -> String {
    let (factor, unit) = match larger_unit(unit, estimate.value()) {
        Some((factor, larger)) => (factor, format!(" {larger}")),
        None if unit == Unit::Share => (1.0, String::new()),
        None => (1.0, format!(" {unit}")),
    };
    let text = |amount: f64| number_text(amount / factor);
    let median = text(estimate.value());
    match (estimate.low, estimate.high) {
        (Some(low), Some(high)) => format!("{median}{unit} ({}-{})", text(low), text(high)),
        (Some(_) | None, _) => format!("{median}{unit} ({})", trials_text(estimate.trials)),
    }
}

/// A number with about three significant digits; NaN stands for an unknown one.
pub fn number_text(value: f64) -> String {
    let size = value.abs();
    if value.is_nan() {
        "unknown".to_owned()
    } else if size >= 100.0 || size == 0.0 {
        format!("{value:.0}")
    } else if size >= 10.0 {
        format!("{value:.1}")
    } else if size >= 1.0 {
        format!("{value:.2}")
    } else if size >= 0.001 {
        format!("{value:.3}")
    } else {
        format!("{value:.2e}")
    }
}

pub(crate) fn capitalised(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().map(|first| first.to_uppercase().to_string());
    first.unwrap_or_default() + letters.as_str()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_amounts_have_the_units_of_axes() {
        for (median, unit, text) in [
            (178_442_240.0, Unit::Bytes, "178 MB (89.2-357)"),
            (1400.0, Unit::Bytes, "1400 B (700-2800)"),
            (2500.0, Unit::Microseconds, "2.50 ms (1.25-5.00)"),
        ] {
            let (low, high) = (Some(median / 2.0), Some(median * 2.0));
            assert_eq!(estimate_text(&Estimate { median, low, high, trials: 3 }, unit), text);
        }
    }
}
