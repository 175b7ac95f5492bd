//! Puts the published latencies of the thesis beside those of the experiment `thesis`.

mod findings;

pub(crate) use findings::{Findings, Repeated, Statement, Verdict, findings};

use super::{MEASURED_BY, Source};
use crate::data::{Facet, FigureData, Origin, Plot, Point, Series};
use crate::findings::contest::exactly;
use crate::metric::Statistic;
use crate::quantity::PUT;

pub(super) const SOURCE: Source =
    Source { name: "thesis", credit: "data of MuhamadAjiW/DistKV-Erasure-Coding, commit bd22625" };
/// The compared systems, in the order of every pair in this module: the policy, and its name.
const SYSTEMS: [(&str, &str); 2] = [("craft", "coded 2+3"), ("replicate", "5 copies")];

/// Adds the published points to a figure of ours.
pub(crate) fn add_published(data: &mut FigureData) {
    if let Plot::Facets(all) = &mut data.plot {
        all.iter_mut().for_each(add_series);
    } else if let Some(theirs) = published_map(data) {
        let facet = |name: &str, data| Facet { value: name.into(), name: name.to_owned(), data };
        data.plot =
            Plot::Facets(vec![facet("this run", data.clone()), facet("the thesis", theirs)]);
        data.adjusted.facet = Some(MEASURED_BY.to_owned());
    }
}

fn add_series(Facet { value, data, .. }: &mut Facet) {
    let (Plot::Points(points), Some(other)) = (&data.plot, value.as_f64()) else { return };
    let mut points = points.clone();
    let mut places = Vec::from_iter(points.series.iter().flat_map(|line| line.points.clone()));
    places.sort_by(|one, other| one.x.total_cmp(&other.x));
    places.dedup_by(|one, other| one.x_text == other.x_text);
    for system in [1, 0] {
        let point = |own: &Point| {
            let at = if points.x_key == "rate_mbit" { [own.x, other] } else { [other, own.x] };
            let y = exactly(published(data, at)?[system]);
            Some(Point { y, hollow: false, notes: Vec::new(), ..own.clone() })
        };
        let theirs = Vec::from_iter(places.iter().filter_map(point));
        if !theirs.is_empty() {
            points.series.push(Series {
                name: add_key(data, system),
                simulated: false,
                points: theirs,
            });
        }
    }
    data.plot = Plot::Points(points);
}

/// The map of ratios that the thesis has for the places of `ours`.
fn published_map(ours: &FigureData) -> Option<FigureData> {
    let Plot::Surface(mut map) = ours.plot.clone() else { return None };
    let mut theirs = FigureData { origin: Origin::default(), ..ours.clone() };
    for cell in &mut map.cells {
        let [coded, copies] = published(ours, [map.xs[cell.x].0, map.ys[cell.y].0])?;
        cell.ratio = exactly(coded / copies);
    }
    // None of its columns is simulated.
    map.xs.iter_mut().zip(&ours.axes[0].values).for_each(|(x, plain)| x.1.clone_from(&plain.0));
    [map.series, map.baseline] = [0, 1].map(|system| add_key(&mut theirs, system));
    map.simulated = false;
    Some(FigureData { plot: Plot::Surface(map), ..theirs })
}

/// Gives the figure the key of a published series, and returns its name.
fn add_key(data: &mut FigureData, system: usize) -> String {
    let (policy, name) = SYSTEMS[system];
    SOURCE.add_key(data, name, &[("policy", policy)])
}

/// What the thesis has for the figure's metric at a rate and a size.
fn published(data: &FigureData, at: [f64; 2]) -> Option<[f64; 2]> {
    let (operation, statistic) = data.metric.latency()?;
    let column = [Statistic::Mean, Statistic::Percentile(50.0)]
        .iter()
        .position(|known| *known == statistic)?;
    let start = format!("{},{},{},", if operation == PUT { "write" } else { "read" }, at[0], at[1]);
    let rest = include_str!("../../figures/published/thesis.csv")
        .lines()
        .find_map(|line| line.strip_prefix(&start))?;
    let field = |index: usize| rest.split(',').nth(index + column)?.parse().ok();
    Some([field(0)?, field(2)?])
}
