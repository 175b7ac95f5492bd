//! Tells from a run's figures which findings of the thesis it reproduces.

use super::{SOURCE, SYSTEMS, published};
use crate::data::{Facet, FigureData, Plot};
use crate::metric::Statistic;
use crate::published::is_published;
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

pub(crate) struct Findings {
    pub repeated: Vec<Repeated>,
    /// The latencies of our large writes on slow links, over what arithmetic allows.
    pub over_bound: Vec<f64>,
}

/// What the thesis has found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Statement {
    CodingWinsOnSlowLinks,
    CodingStopsPaying,
    CopiesWinOnFastLinks,
    CopiesWinForSmallValues,
    CopiesReadFaster,
}

/// The latency of coding over that of copies, at the places of one statement; never empty.
pub(crate) struct Repeated {
    pub statement: Statement,
    pub ours: Vec<f64>,
    pub theirs: Vec<f64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Reproduced,
    Partly,
    NotReproduced,
}

impl Repeated {
    /// The number of places at which we have the same winner as the thesis.
    pub fn same_count(&self) -> usize {
        let pairs = self.ours.iter().zip(&self.theirs);
        pairs.filter(|(ours, theirs)| (**ours < 1.0) == (**theirs < 1.0)).count()
    }

    pub fn verdict(&self) -> Verdict {
        match self.same_count() * 5 {
            fifths if fifths >= 4 * self.ours.len() => Verdict::Reproduced,
            fifths if fifths <= self.ours.len() => Verdict::NotReproduced,
            _ => Verdict::Partly,
        }
    }
}

/// None unless these are the figures of the thesis's experiment.
pub(crate) fn findings(figures: &[&FigureData]) -> Option<Findings> {
    let figures = Vec::from_iter(figures.iter().filter(|data| SOURCE.is_in(data)));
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
    let over_bound = |place: &Place| [0, 1].map(|at| place.ours[at] / place.least[at]);
    let over_bound = some(true, 1.0, 70.0).iter().flat_map(over_bound).collect();
    let mut unpaid = some(true, 40.0, 70.0);
    unpaid.retain(|place| ratio(place.theirs) > 1.0);
    let all = [
        (Statement::CodingWinsOnSlowLinks, some(true, 1.0, 25.0)),
        (Statement::CodingStopsPaying, unpaid),
        (Statement::CopiesWinOnFastLinks, some(true, 1e4, 1e4)),
        (Statement::CopiesWinForSmallValues, some(false, 10.0, 1e4)),
        (Statement::CopiesReadFaster, reads.unwrap_or_default()),
    ];
    let repeated = |(statement, places): (Statement, Vec<Place>)| {
        let (ours, theirs) = places.iter().map(|one| (ratio(one.ours), ratio(one.theirs))).unzip();
        Repeated { statement, ours, theirs }
    };
    let repeated = all.into_iter().filter(|one| !one.1.is_empty()).map(repeated).collect();
    Some(Findings { repeated, over_bound })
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
