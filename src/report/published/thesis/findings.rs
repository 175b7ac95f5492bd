//! Tells from a run's figures which findings of the thesis it reproduces.

use super::{SOURCE, SYSTEMS, published};
use crate::caption::{doubt, number_text};
use crate::data::{Facet, FigureData, Plot, short};
use crate::metric::Statistic;
use crate::published::{is_published, range};
use crate::quantity::{GET, PUT};

/// The mean latencies of both systems at one rate and size.
#[derive(Clone, Copy)]
struct Place {
    rate_mbit: f64,
    is_large: bool,
    ours: [f64; 2],
    theirs: [f64; 2],
    least: [f64; 2],
}

/// A paragraph on each line; None unless these are the figures of the thesis's experiment.
pub(crate) fn findings<'a>(figures: impl Iterator<Item = &'a FigureData>) -> Option<String> {
    let figures = Vec::from_iter(figures.filter(|data| SOURCE.is_in(data)));
    // The mean latency of an operation over the rate.
    let figure = |operation: &str| {
        figures.iter().find(|data| {
            data.metric.latency() == Some((operation, Statistic::Mean))
                && data.axes[0].key == "rate_mbit"
                && !places(data).is_empty()
        })
    };
    let of_writes = figure(PUT)?;
    let (writes, reads) = (places(of_writes), figure(GET).map(|data| places(data)));
    let some = |is_large: bool, from: f64, to: f64| {
        let is_wanted =
            |place: &&Place| place.is_large == is_large && (from..=to).contains(&place.rate_mbit);
        Vec::from_iter(writes.iter().filter(is_wanted).copied())
    };
    // The places at which the thesis finds that copies are faster.
    let lost =
        |all: Vec<Place>| Vec::from_iter(all.into_iter().filter(|place| ratio(place.theirs) > 1.0));
    let (limited, fast) = (some(true, 1.0, 70.0), some(true, 1e4, 1e4));
    let over_bound =
        limited.iter().flat_map(|place| [0, 1].map(|at| place.ours[at] / place.least[at]));
    let arithmetic = range(over_bound, short).map_or_else(String::new, |times| {
        format!(
            "From 200 kB on and at 1 to 70 Mbit/s, our writes take {times} times what arithmetic \
             allows{}.",
            doubt(of_writes)
        )
    });
    let costs = range(fast.iter().map(|place| place.ours[0]), number_text).map(|ours| {
        format!(
            "At 10 Gbit/s, the thesis's large coded writes take 207 to 470 ms, and ours {ours} ms."
        )
    });
    let all = [
        finding(
            "coding writes large values faster at up to 25 Mbit/s",
            &some(true, 1.0, 25.0),
            "Arithmetic gives 0.6. The thesis's client sends its values in base64.",
        ),
        finding(
            "coding stops paying between 40 and 70 Mbit/s",
            &lost(limited),
            &costs.unwrap_or_default(),
        ),
        finding("copies write large values faster at 10 Gbit/s", &fast, ""),
        finding(
            "copies write 1 KiB faster from 10 Mbit/s on",
            &some(false, 10.0, 1e4),
            "No coded write of the thesis takes less than 48 ms.",
        ),
        finding(
            "copies read faster",
            &reads.unwrap_or_default(),
            "The set-ups differ here. The thesis does not limit the answers to its client. \
             Ours cross the link, and have no cache.",
        ),
    ];
    Some(all.into_iter().flatten().fold(arithmetic, |text, one| text + "\n" + one.trim_end()))
}

/// Judges a finding by the `places` at which we have the same winner as the thesis.
fn finding(claim: &str, places: &[Place], remark: &str) -> Option<String> {
    let ours = range(places.iter().map(|place| ratio(place.ours)), short)?;
    let theirs = range(places.iter().map(|place| ratio(place.theirs)), short)?;
    let agrees = |place: &&Place| (ratio(place.ours) < 1.0) == (ratio(place.theirs) < 1.0);
    let (same, all) = (places.iter().filter(agrees).count(), places.len());
    let verdict = match same * 5 {
        fifths if fifths >= 4 * all => "reproduce",
        fifths if fifths <= all => "do not reproduce",
        _ => "partly reproduce",
    };
    Some(format!(
        "We {verdict} that {claim}: {same} of {all} points have the same winner. There, \
         coding takes {ours} times as long as copies, and {theirs} times in the thesis. {remark}"
    ))
}

/// The complete places of a figure over the rate, with a panel for each size.
fn places(figure: &FigureData) -> Vec<Place> {
    let Plot::Facets(facets) = &figure.plot else { return Vec::new() };
    let of_panel = |facet| {
        let Facet { data, .. }: &Facet = facet;
        data.axes[0].values.iter().filter_map(move |(_, rate)| place(facet, rate.as_f64()?))
    };
    facets.iter().flat_map(of_panel).collect()
}

fn place(Facet { value, data, .. }: &Facet, rate_mbit: f64) -> Option<Place> {
    let (Plot::Points(points), Some(bytes)) = (&data.plot, value.as_f64()) else { return None };
    let is_here = |x: f64| (x - rate_mbit).abs() < 1e-9;
    let ours = |system: usize| {
        let keys = data
            .keys
            .iter()
            .filter(|key| key.written() == SYSTEMS[system].0 && !is_published(data, &key.name));
        let series =
            points.series.iter().filter(|line| keys.clone().any(|key| key.name == line.name));
        Some(series.flat_map(|line| &line.points).find(|point| is_here(point.x))?.y.value())
    };
    // The line of the code comes before that of full copies.
    let least =
        |system: usize| Some(points.bounds.get(system)?.points.iter().find(|at| is_here(at.0))?.1);
    Some(Place {
        rate_mbit,
        is_large: bytes >= 200e3,
        ours: [ours(0)?, ours(1)?],
        theirs: published(data, [rate_mbit, bytes])?,
        least: [least(0)?, least(1)?],
    })
}

fn ratio([coded, copies]: [f64; 2]) -> f64 {
    coded / copies
}
