//! The method of a figure in words: its set-up, its statistics and the meaning of its marks. Also the
//! words for its metrics and numbers.

pub use crate::old_names::caption::*;

use super::data::{
    EXACT, FigureData, HOLLOW, IN_TURNS, Origin, POOLED, Plot, Point, Points, TOO_FEW, Timeline,
};
use super::metric::{Metric, Unit};
use super::remarks::{BEHIND, BEYOND_BOUND, NOT_JUDGED, NOT_STARTED, STORED_BEFORE_FAILURES};
use super::stats::{RANGE_BELOW, TRIALS_MIN};
use distkv_experiment::Parameter;
use distkv_experiment::conditions::is_distortion;
use distkv_experiment::figure_spec::PERCENTILE;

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

pub(crate) fn baseline(data: &FigureData) -> &str {
    data.baseline.as_deref().unwrap_or("the baseline")
}

/// Words with their unit in brackets. The units `B/B` and `x` are left out: the words imply them.
pub fn with_unit(what: &str, unit: Unit) -> String {
    said_unit(unit).map_or_else(|| what.to_owned(), |unit| format!("{what} ({unit})"))
}

/// The symbol of a unit, unless the words for a metric imply it.
pub(crate) fn said_unit(unit: Unit) -> Option<&'static str> {
    (!matches!(unit, Unit::Count | Unit::PerByte | Unit::Times)).then(|| unit.symbol())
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

/// The whole method of a figure, for the report: the set-up, the statistics, remarks on the trials, and
/// the footnote.
pub fn note(data: &FigureData) -> String {
    let parts = [method(data), footnote(data)];
    Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty())).join("; ")
}

/// The [`note`] without the footnote.
pub(crate) fn method(data: &FigureData) -> String {
    crate::text::caption::method(&data.to_figure())
}

/// The set-up in one sentence for a caption, without the settings that only tune the trials.
pub(crate) fn set_up(data: &FigureData) -> String {
    crate::text::caption::setup_sentence(&data.to_figure())
}

const TUNING: [&str; 10] = [
    "round_trips",
    "records",
    "warmup_ms",
    "duration_ms",
    "interval_ms",
    "cache_bytes",
    "datagram_bytes",
    "links",
    "baseline_by",
    "trace_operations",
];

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
    crate::text::caption::footnote(&data.to_figure())
}

fn is_in_footnote(remark: &str) -> bool {
    is_distortion(remark) || [BEYOND_BOUND, TOO_FEW, STORED_BEFORE_FAILURES].contains(&remark)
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

/// What the figure shows, from the data alone.
pub fn sentence(data: &FigureData) -> String {
    crate::sentences::finding(data)
}

/// An amount with its unit, or with a larger one.
pub(crate) fn amount_text(amount: f64, unit: Unit) -> String {
    match larger_unit(unit, amount) {
        Some((factor, larger)) => format!("{} {larger}", number_text(amount / factor)),
        None if matches!(unit, Unit::Share | Unit::Count) => number_text(amount),
        None => format!("{} {unit}", number_text(amount)),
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
        for (amount, unit, text) in [
            (178_442_240.0, Unit::Bytes, "178 MB"),
            (1400.0, Unit::Bytes, "1400 B"),
            (2500.0, Unit::Microseconds, "2.50 ms"),
        ] {
            assert_eq!(amount_text(amount, unit), text);
        }
    }
}
