//! The sentences for figures that are more than points: maps, stacked bars, time lines, distributions,
//! and latencies under rising load.

use super::contest::{ONE, joined, side};
use super::{Detail, listed, name_of, ratio_words, that_of};
use crate::caption::{amount_text, estimate_text, what};
use crate::data::words::place_words;
use crate::data::{
    Cell, Distribution, FigureData, Plot, Point, Points, Series, StackedBars, Surface, Timeline,
};
use crate::metric::Metric;
use crate::stats::median;

/// The sentences for such a figure; None for any other.
pub(super) fn sentences(data: &FigureData, detail: Detail) -> Option<Vec<String>> {
    let key = data.adjusted.facet.as_deref().unwrap_or_default();
    let panels = match &data.plot {
        Plot::Facets(all) => Vec::from_iter(
            all.iter().map(|one| (place_words(data, key, &one.value, &one.name), &one.data)),
        ),
        Plot::Points(_)
        | Plot::Stacked(_)
        | Plot::Timeline(_)
        | Plot::Distributions(_)
        | Plot::Surface(_) => {
            vec![(String::new(), data)]
        }
    };
    if matches!(panels[0].1.plot, Plot::Distributions(_)) {
        return Some(distributions(data, &panels, detail));
    }
    let sentence = |(place, one): &(String, &FigureData)| {
        let text = match &one.plot {
            Plot::Points(points) if points.x_key == OFFERED && !one.adjusted.ratio => {
                held(one, points, detail)
            }
            Plot::Surface(surface) => over_surface(&one.metric, surface, detail)?,
            Plot::Stacked(bars) => largest_parts(one, bars),
            Plot::Timeline(all) => over_time(&one.metric, all),
            Plot::Points(_) | Plot::Distributions(_) | Plot::Facets(_) => return None,
        };
        Some(if place.is_empty() { text } else { format!("{place}, {text}") })
    };
    panels.iter().map(sentence).collect()
}

/// The greatest distance of a point from the figure's theoretical line, if it has exactly one.
pub(super) fn beside_theory(data: &FigureData) -> Option<String> {
    let Plot::Points(Points { bounds, series, .. }) = &data.plot else { return None };
    let ([bound], true) = (&bounds[..], data.ratios.is_empty()) else { return None };
    let distances = series.iter().flat_map(|line| &line.points).filter_map(|point| {
        let theory = bound.points.iter().find(|at| (at.0 - point.x).abs() < 1e-9)?.1;
        (theory != 0.0).then(|| (point.y.value() / theory - 1.0, &point.x_text))
    });
    let (share, at) = distances.max_by(|one, other| one.0.abs().total_cmp(&other.0.abs()))?;
    Some(format!("the point at {at} is furthest from {}, by {:+.1} %", bound.name, 100.0 * share))
}

/// The places at which the series and the baseline win, and the least and the greatest ratio.
fn over_surface(metric: &Metric, surface: &Surface, detail: Detail) -> Option<String> {
    let mut cells = Vec::from_iter(&surface.cells);
    cells.sort_by(|one, other| one.ratio.value().total_cmp(&other.ratio.value()));
    let at = |cell: &Cell| {
        let (x, y) = (&surface.xs[cell.x].1, &surface.ys[cell.y].1);
        format!("{} at {x} and {y}", ratio_words(&cell.ratio, detail))
    };
    let count = |is_above: bool| {
        let sides = cells.iter().map(|cell| side(&cell.ratio, &ONE));
        sides.filter(|side| side.is_ne() && side.is_gt() == is_above).count()
    };
    let (Surface { series, baseline, .. }, what) = (surface, what(metric));
    let range = match cells[..] {
        [] => return None,
        [only] => format!("is {}", at(only)),
        [least, .., most] => format!("goes from {} to {}", at(least), at(most)),
    };
    let Some(is_more_better) = metric.more_is_better().filter(|_| cells.len() > 1) else {
        return Some(format!("in {what}, the ratio of {series} to {baseline} {range}"));
    };
    let ([own, others], all) = ([is_more_better, !is_more_better].map(count), cells.len());
    let others = if others == 0 { "none".to_owned() } else { others.to_string() };
    Some(format!(
        "in {what}, the winner is {series} at {own} of {all} points, and {baseline} at {others}; \
         their ratio {range}"
    ))
}

/// For each series, the highest offered load up to which all was served, and the next one measured.
fn held(data: &FigureData, points: &Points, detail: Detail) -> String {
    let value = |point: &Point| match detail {
        Detail::Intervals => estimate_text(&point.y, data.metric.unit_kind()),
        Detail::Plain => amount_text(point.y.value(), data.metric.unit_kind()),
    };
    let text = |Series { name, points, .. }: &Series| {
        let (served, rest) =
            points.split_at(points.iter().take_while(|one| one.is_served()).count());
        let Some(last) = served.last() else {
            return Some(format!(
                "the cluster with {name} does not serve {}",
                rest.first()?.x_text
            ));
        };
        let next =
            rest.first().map(|next| format!(", but not {}", next.x_text)).unwrap_or_default();
        let (load, what) = (&last.x_text, what(&data.metric));
        Some(format!("the cluster with {name} serves {load} at a {what} of {}{next}", value(last)))
    };
    Vec::from_iter(points.series.iter().filter_map(text)).join("; ")
}

/// The largest part of each bar at the ends of the axis.
fn largest_parts(data: &FigureData, bars: &StackedBars) -> String {
    let last = bars.categories.len().saturating_sub(1);
    let ends = bars.stacks.iter().filter(|stack| stack.category == 0 || stack.category == last);
    let texts = ends.filter_map(|stack| {
        let parts = stack.parts.iter().zip(&bars.parts);
        let measured = parts.filter_map(|(part, name)| Some((part.as_ref()?.value(), &name.name)));
        let (height, name) = measured.max_by(|one, other| one.0.total_cmp(&other.0))?;
        let (sum, (text, value)) = (stack.total.value(), data.axes[0].values.get(stack.category)?);
        let share = if sum > 0.0 { 100.0 * height / sum } else { 0.0 };
        let bar = if bars.bars.len() > 1 {
            format!("with {}", bars.bars[stack.bar])
        } else {
            String::new()
        };
        let place = joined(&bar, &place_words(data, &data.axes[0].key, value, text));
        Some(format!("{name} is {share:.0} % of {} {place}", amount_text(sum, bars.unit_kind())))
    });
    format!("as the largest part of the {}, {}", bars.y_what, Vec::from_iter(texts).join("; "))
}

/// The median of each time line before the first event, and its worst value after that event.
fn over_time(metric: &Metric, timelines: &[Timeline]) -> String {
    let amount = |value: f64| amount_text(value, metric.unit_kind());
    let text = |Timeline { name, points, events, .. }: &Timeline| {
        let until = events.first().map_or(f64::INFINITY, |event| event.0);
        let (before, mut after): (Vec<_>, Vec<_>) =
            points.iter().partition(|at| at.to_seconds <= until);
        let sign = if metric.more_is_better() == Some(true) { 1.0 } else { -1.0 };
        after.sort_by(|one, other| (sign * one.y.value()).total_cmp(&(sign * other.y.value())));
        let level = median(&Vec::from_iter(before.iter().map(|at| at.y.value()))).map(amount);
        let worst = after.first().map(|at| (amount(at.y.value()), at.from_seconds));
        match (level.zip(events.first()), worst) {
            (Some((level, (_, event))), Some((worst, at))) => {
                format!("{name} is {level} until '{event}', and at worst {worst} at {at:.1} s")
            }
            _ => {
                let all = median(&Vec::from_iter(points.iter().map(|at| at.y.value())));
                format!("{name} is {} in the median", amount(all.unwrap_or(f64::NAN)))
            }
        }
    };
    format!("in {}, the result of {}", what(metric), that_of(timelines.iter().map(text)))
}

/// The median and the tail of each series, or the range of its medians if it is in several panels.
fn distributions(
    data: &FigureData,
    panels: &[(String, &FigureData)],
    detail: Detail,
) -> Vec<String> {
    let unit = data.metric.unit_kind();
    let all = Vec::from_iter(panels.iter().flat_map(|(place, one)| {
        let own = if let Plot::Distributions(own) = &one.plot { &own[..] } else { &[] };
        own.iter().map(move |distribution| (place.as_str(), distribution))
    }));
    let middle = |one: &Distribution| match detail {
        Detail::Intervals if one.median.low.is_some() => estimate_text(&one.median, unit),
        Detail::Intervals | Detail::Plain => amount_text(one.median.value(), unit),
    };
    let what = what(&data.metric);
    if data.series_names().len() > super::RIVALS_MAX {
        let mut sorted = all;
        sorted.sort_by(|one, other| one.1.median.value().total_cmp(&other.1.median.value()));
        let [least, most] = [sorted[0], sorted[sorted.len() - 1]].map(|(at, one)| {
            format!("{} for {} {at}", middle(one), name_of(data, one.series()))
                .trim_end()
                .to_owned()
        });
        return vec![format!("in {what}, the lowest median is {least}, and the highest is {most}")];
    }
    let (mut medians, mut tails, mut told) = (Vec::new(), Vec::new(), Vec::new());
    for name in all.iter().map(|(_, one)| one.series()) {
        if told.contains(&name) {
            continue;
        }
        told.push(name);
        let mut own = Vec::from_iter(all.iter().filter(|(_, one)| one.series() == name));
        own.sort_by(|one, other| one.1.median.value().total_cmp(&other.1.median.value()));
        let [least, most] =
            [own[0], own[own.len() - 1]].map(|(at, one)| format!("{} {at}", middle(one)));
        let range = if own.len() == 1 {
            format!("is {least}")
        } else {
            format!("goes from {} to {most}", least.trim_end())
        };
        let name = name_of(data, name);
        medians.push(format!("{name} {}", range.trim_end()));
        let longest = own.iter().map(|(_, one)| one.quantile(1.0)).fold(0.0, f64::max);
        tails.push(format!("{} with {name}", amount_text(longest, unit)));
    }
    vec![
        format!("in {what}, the median of {}", that_of(medians.into_iter())),
        format!("the greatest value is {}", listed(&tails)),
    ]
}

const OFFERED: &str = "offered_ops_per_s";
