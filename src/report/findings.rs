//! The findings of a run: the first questions of a reader, each answered from the data of a figure.
//!
//! The answers follow from the data alone: if coding loses in a run, the answer says so.

pub use crate::old_names::findings::*;

use super::caption::{baseline, capitalised, doubt, estimate_text, sentence, trials_text, what};
use super::data::words::condition;
use super::data::{Cell, Distribution, FigureData, Plot, Points, Ratio, Series, Surface, short};
use super::metric::Metric;
use super::stats::Estimate;
use super::thesis::{MEASURED_BY, PREFIX};
use distkv_core::config::NamedPolicy;
use distkv_experiment::figure_spec::PERCENTILE;
use distkv_experiment::spec::catalogue::Catalogue;
use std::collections::BTreeSet;
use std::fmt::Write as _;

/// A question with its answer.
#[derive(Clone, Debug)]
pub struct Finding<'a> {
    /// The question in words.
    pub question: String,
    /// The answer: one sentence with its numbers.
    pub answer: String,
    /// The figure that the numbers are from.
    pub figure: &'a FigureData,
}

/// Number of findings: as many as a reader takes in at once.
const COUNT: usize = 5;

/// The answers that these figures give to the questions of the built-in experiments.
pub fn findings<'a>(figures: &[&'a FigureData]) -> Vec<Finding<'a>> {
    by_catalogue(&built_in_catalogue(), figures)
}

/// The findings as a numbered list; empty when there is none.
pub fn list(figures: &[FigureData]) -> String {
    let mut text = String::new();
    for (one, number) in findings(&Vec::from_iter(figures)).iter().zip(1..) {
        let Finding { question, answer, figure } = one;
        let _ = writeln!(text, "{number}. {question} {answer} ({})", figure.id);
    }
    text
}

pub(crate) fn built_in_catalogue() -> Catalogue {
    Catalogue::built_in().map(|built_in| built_in.1).unwrap_or_default()
}

/// A finding for each of the first experiments, from its figure with `paper = true` or else its
/// first. An experiment without a question gives the caption of that figure.
fn by_catalogue<'a>(catalogue: &Catalogue, figures: &[&'a FigureData]) -> Vec<Finding<'a>> {
    let mut sorted = figures.to_vec();
    sorted.sort_by_key(|data| (catalogue.rank(&data.experiment), !data.adjusted.paper));
    let mut told = BTreeSet::new();
    sorted.retain(|data| told.insert(&data.experiment));
    let finding = |figure: &'a FigureData| match catalogue.question(&figure.experiment) {
        Some(question) => Finding { question: question.to_owned(), answer: answer(figure), figure },
        None => {
            let question = format!("{}: {}.", figure.experiment, figure.title);
            Finding { question, answer: sentence(figure), figure }
        }
    };
    sorted.into_iter().take(COUNT).map(finding).collect()
}

/// What a figure shows, in whole sentences for its caption.
pub(crate) fn shown(data: &FigureData) -> String {
    if data.has_several_metrics() {
        return sentence(data);
    }
    let trend = trend(data).filter(|_| doubt(data).is_empty());
    trend.map_or_else(|| answer(data), |trend| format!("{trend} {}", answer(data)))
}

pub(crate) fn answer(data: &FigureData) -> String {
    clauses(data)
        .map_or_else(|| sentence(data), |text| format!("{}{}.", capitalised(&text), doubt(data)))
}

/// The answer without its first capital and its last full stop.
fn clauses(data: &FigureData) -> Option<String> {
    match &data.plot {
        Plot::Surface(surface) => over_surface(&data.metric, surface),
        Plot::Points(points) if points.x_key == "offered_ops_per_s" => held(data, points),
        Plot::Points(_) if !data.ratios.is_empty() => over_baseline(data),
        Plot::Distributions(all) => Some(medians(&data.metric, all)),
        Plot::Points(points) => levels(data, points),
        Plot::Facets(all) if !data.has_several_metrics() => {
            joined(ends(all).filter_map(|one| {
                let key = data.adjusted.facet.as_deref()?;
                let (place, rest) = (place(key, &one.value, &one.name), clauses(&one.data)?);
                Some(rest.strip_prefix("with ").map_or_else(
                    || format!("{place}, {rest}"),
                    |rest| format!("{place} and {rest}"),
                ))
            }))
        }
        Plot::Facets(all) => clauses(&all.first()?.data),
        Plot::Stacked(_) | Plot::Timeline(_) => None,
    }
}

/// The first and the last, if there are several.
fn ends<T>(all: &[T]) -> impl Iterator<Item = &T> {
    all.first().into_iter().chain(all.iter().skip(1).last())
}

/// The two points of a series that a sentence quotes. On a numeric axis they are the first and the
/// last, except that percentiles begin at the median. An axis of names has no order, so there they
/// are the points with the least and the greatest value.
fn quoted_points<'a, T>(
    data: &FigureData,
    all: &'a [T],
    read: impl Fn(&T) -> (&str, f64),
) -> impl Iterator<Item = &'a T> {
    let mut kept = Vec::from_iter(0..all.len());
    if let Plot::Points(Points { x_key, categories, .. }) = &data.plot {
        if x_key == PERCENTILE {
            kept.drain(..all.iter().position(|one| read(one).0 == "50 %").unwrap_or(0));
        } else if categories.is_some() {
            kept.sort_by(|a, b| read(&all[*a]).1.total_cmp(&read(&all[*b]).1));
        }
    }
    BTreeSet::from_iter(ends(&kept).copied()).into_iter().map(|at| &all[at])
}

fn joined(sentences: impl Iterator<Item = String>) -> Option<String> {
    sentences.reduce(|all, next| format!("{all}. {}", capitalised(&next)))
}

/// A value of a parameter, whose `text` is on an axis, as part of a sentence.
fn place(key: &str, value: &serde_json::Value, text: &str) -> String {
    match (key, condition(key, value)) {
        (PERCENTILE, _) => format!("at the percentile {text}"),
        (MEASURED_BY, _) => format!("in {text}"),
        (_, Some(words)) => format!("with {words}"),
        ("label", None) => format!("in the case '{text}'"),
        (_, None) if text.contains(['=', ' ']) => format!("with {text}"),
        (_, None) => format!("with the {} {text}", key.replace('_', " ")),
    }
}

/// The [`place`] of a point after a blank; empty if the name of its series tells it.
fn place_on_x(data: &FigureData, series: &str, text: &str) -> String {
    let Some(axis) = data.axes.first().filter(|axis| axis.key != "code" || !series.contains(text))
    else {
        return String::new();
    };
    // The label "2" on an axis that is named "failed nodes" becomes "with 2 failed nodes".
    let name = data.adjusted.x.label.as_ref().filter(|_| axis.key == "label");
    if let (Some(thing), Ok(count)) =
        (name.and_then(|plural| plural.strip_suffix('s')), text.parse::<u32>())
    {
        return format!(" with {count} {thing}{}", if count == 1 { "" } else { "s" });
    }
    let value = axis.values.iter().find(|one| one.0 == text).map(|one| one.1.clone());
    let place = format!(" {}", place(&axis.key, &value.unwrap_or_default(), text));
    let is_codec = matches!(data.metric, Metric::EncodeSpeed | Metric::DecodeSpeed);
    if is_codec { place.replace("values of", "shards of") } else { place }
}

/// The interval of an estimate in brackets, or the number of its trials if it has none.
fn certainty(estimate: &Estimate, shown: impl Fn(f64) -> String) -> String {
    match (estimate.low, estimate.high) {
        (Some(low), Some(high)) => format!("(95 % interval {} to {})", shown(low), shown(high)),
        (Some(_) | None, _) => format!("({})", trials_text(estimate.trials)),
    }
}

/// The values of each series at its [`quoted_points`] points.
fn levels(data: &FigureData, points: &Points) -> Option<String> {
    joined(points.series.iter().map(|Series { name, points, .. }| {
        let values =
            quoted_points(data, points, |point| (&point.x_text, point.y.value())).map(|point| {
                estimate_text(&point.y, data.metric.unit_kind())
                    + &place_on_x(data, name, &point.x_text)
            });
        format!("{} {}", subject(&data.metric, name).0, Vec::from_iter(values).join(", and "))
    }))
}

/// `the throughput of 5 copies is`, and the pronoun for that metric.
fn subject(metric: &Metric, series: &str) -> (String, &'static str) {
    let (what, series) = (what(metric), if series == "coded" { "coding" } else { series });
    let is_plural = ["bytes", "records", "operations"].iter().any(|noun| what.contains(noun));
    let (verb, pronoun) = if is_plural { ("are", "those") } else { ("is", "that") };
    (format!("the {what} of {series} {verb}"), pronoun)
}

/// The least factor that counts as a gain: a smaller one is not worth a change.
const GAIN: f64 = 1.1;

/// The greatest and the least ratio, and the number of places where the series is ahead.
fn over_surface(metric: &Metric, surface: &Surface) -> Option<String> {
    let mut cells = Vec::from_iter(&surface.cells);
    cells.sort_by(|a, b| b.ratio.value().total_cmp(&a.ratio.value()));
    let text = |cell: &Cell| {
        let (x, y) = (&surface.xs[cell.x].1, &surface.ys[cell.y].1);
        (short(cell.ratio.value()), format!("{x} and {y} {}", certainty(&cell.ratio, short)))
    };
    // The interval, if there is one, must exclude 1.
    let is_clear = |ratio: &Estimate| {
        ratio.low.zip(ratio.high).is_none_or(|(low, high)| low > 1.0 || high < 1.0)
    };
    let is_ahead = |cell: &&Cell| match metric.more_is_better() {
        Some(false) => is_clear(&cell.ratio) && cell.ratio.value() * GAIN <= 1.0,
        Some(true) | None => is_clear(&cell.ratio) && cell.ratio.value() >= GAIN,
    };
    let (ahead, all) = (surface.cells.iter().filter(is_ahead).count(), surface.cells.len());
    let ((most, there), (least, here)) = (text(cells.first()?), text(cells.last()?));
    let [series, baseline] =
        [&surface.series, &surface.baseline].map(|name| name.trim_start_matches(PREFIX));
    let what = what(metric);
    Some(format!(
        "{series} has {most} times the {what} of {baseline} at {there}, and {least} times at \
         {here}. It is ahead by a tenth or more at {ahead} of {all} measured places"
    ))
}

/// For each series, the highest offered load up to which all was served, and the next one measured.
fn held(data: &FigureData, points: &Points) -> Option<String> {
    let text = |Series { name, points, .. }: &Series| {
        let (served, rest) = points.split_at(points.iter().take_while(|one| !one.hollow).count());
        let Some(last) = served.last() else {
            return Some(format!(
                "the cluster with {name} does not serve {}",
                rest.first()?.x_text
            ));
        };
        let next = rest.first().map(|next| format!(", but not {}", next.x_text));
        Some(format!(
            "the cluster with {name} serves {} at a {} of {}{}",
            last.x_text,
            what(&data.metric),
            estimate_text(&last.y, data.metric.unit_kind()),
            next.unwrap_or_default()
        ))
    };
    if data.adjusted.ratio {
        return over_baseline(data);
    }
    joined(points.series.iter().filter_map(text))
}

/// The ratio to the baseline at the [`quoted_points`], for the coded series (for all if there is none).
fn over_baseline(data: &FigureData) -> Option<String> {
    let mut names: Vec<&str> = Vec::new();
    for ratio in &data.ratios {
        if !names.contains(&ratio.series.as_str()) {
            names.push(&ratio.series);
        }
    }
    if names.iter().any(|name| name.contains("coded")) {
        // The user's own policies are what such a run is about.
        let own = NamedPolicy::all().filter(|policy| policy.is_registered());
        let is_own = |word: &str| own.clone().any(|policy| policy.name() == word);
        names.retain(|name| name.contains("coded") || name.split([' ', ',']).any(is_own));
    }
    joined(names.into_iter().map(|name| {
        let own = Vec::from_iter(data.ratios.iter().filter(|ratio| ratio.series == name));
        let (subject, pronoun) = subject(&data.metric, name);
        let than = baseline(data);
        let told = quoted_points(data, &own, |point| (&point.x_text, point.ratio.value()));
        let each = told.enumerate().map(|(at, Ratio { ratio, x_text, .. })| {
            let (place, factor) = (place_on_x(data, name, x_text), short(ratio.value()));
            let text = match at {
                0 => format!("{subject} {factor} times {pronoun} of {than}"),
                _ => format!("the factor is {factor}"),
            };
            format!("{place}, {text} {}", certainty(ratio, short))
                .trim_start_matches([' ', ','])
                .to_owned()
        });
        joined(each).unwrap_or_default()
    }))
}

/// For each series of a figure over numbers, from where on it is above or below its baseline. None if
/// the intervals show neither for any series.
pub(crate) fn trend(data: &FigureData) -> Option<String> {
    let Plot::Points(points @ Points { categories: None, .. }) = &data.plot else { return None };
    let text = |Series { name, .. }: &Series| {
        let own = Vec::from_iter(data.ratios.iter().filter(|ratio| ratio.series == *name));
        let side = own.last()?.side().filter(|side| side.is_ne() && own.len() > 1)?;
        let range = match own.iter().rposition(|ratio| ratio.side() != Some(side)) {
            None => "at every measured point".to_owned(),
            Some(at) => {
                let more = if at + 2 == own.len() { "" } else { " or more" };
                place_on_x(data, name, &own[at + 1].x_text).trim_start().to_owned() + more
            }
        };
        let (subject, pronoun) = subject(&data.metric, name);
        let side = if side.is_gt() { "higher" } else { "lower" };
        Some(format!("{range}, {subject} {side} than {pronoun} of {}", baseline(data)))
    };
    let texts =
        joined(points.series.iter().filter_map(text)).filter(|_| points.x_key != PERCENTILE)?;
    Some(format!("{}{}.", capitalised(&texts), doubt(data)))
}

fn medians(metric: &Metric, all: &[Distribution]) -> String {
    let text = |one: &Distribution| {
        let name = one.name.rsplit_once(", n=").map_or(one.name.as_str(), |split| split.0);
        format!("{} with {name}", estimate_text(&one.median, metric.unit_kind()))
    };
    let texts = all.iter().map(text).collect::<Vec<_>>().join(", and ");
    format!("the median {} is {texts}", what(metric))
}
