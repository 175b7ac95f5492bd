//! Whether two things agree, such as our link emulator and links that the kernel limits, or the gains
//! from coding in several stores.

use crate::data::{Facet, FigureData, Plot};
use distkv_core::types::Code;
use distkv_experiment::trial::DISTKV;

/// How near to 1 the ratios of one panel are.
#[derive(Debug, PartialEq)]
pub(crate) struct Nearness<'a> {
    pub panel: &'a str,
    pub near_count: usize,
    pub count: usize,
    pub least: f64,
    pub most: f64,
}

/// What one store gains from coding in one panel.
#[derive(Debug, PartialEq)]
pub(crate) struct StoreGain<'a> {
    pub panel: &'a str,
    pub store: &'a str,
    pub is_ours: bool,
    pub copies: Option<f64>,
    pub coded: Option<f64>,
    /// Fewer copies, which are spread over the same nodes.
    pub spread: Option<f64>,
}

impl StoreGain<'_> {
    pub fn gain(&self) -> Option<f64> {
        Some(self.coded? / self.copies?)
    }
}

/// The gain of coding over the spread copies of `one`. Those of a store that has no code are held
/// against our code in the same panel.
pub(crate) fn over_spread(one: &StoreGain<'_>, all: &[StoreGain<'_>]) -> Option<f64> {
    let ours = || all.iter().find(|other| other.is_ours && other.panel == one.panel)?.coded;
    Some(one.coded.or_else(ours)? / one.spread?)
}

fn facets(figure: &FigureData) -> &[Facet] {
    if let Plot::Facets(facets) = &figure.plot { facets } else { &[] }
}

/// Counts the ratios within `tolerance` of 1 in each panel; empty unless it is a figure of ratios.
pub(crate) fn nearness(figure: &FigureData, tolerance: f64) -> Vec<Nearness<'_>> {
    let of_panel = |facet| {
        let Facet { name, data, .. }: &Facet = facet;
        let ratios = || data.ratios.iter().map(|point| point.ratio.value());
        Some(Nearness {
            panel: name,
            near_count: ratios().filter(|ratio| (ratio - 1.0).abs() <= tolerance).count(),
            count: ratios().count(),
            least: ratios().reduce(f64::min)?,
            most: ratios().reduce(f64::max)?,
        })
    };
    facets(figure).iter().filter(|_| figure.adjusted.ratio).filter_map(of_panel).collect()
}

/// The numbers of all stores in those panels that have one code and full copies on their x axis.
pub(crate) fn gains(figure: &FigureData) -> Vec<StoreGain<'_>> {
    let mut all = Vec::new();
    for Facet { name, data, .. } in facets(figure).iter().filter(|_| !figure.adjusted.ratio) {
        let Plot::Points(points) = &data.plot else { continue };
        let (copies, coded): (Vec<_>, Vec<_>) =
            data.axes[0].values.iter().partition(|(_, code)| {
                code.as_str()
                    .and_then(|code| code.parse::<Code>().ok())
                    .is_some_and(|one| one.k() == 1)
            });
        // The axis has the fewest copies first.
        let ([fewer @ .., (copies, _)], [(coded, _)]) = (&copies[..], &coded[..]) else { continue };
        for line in &points.series {
            let value = |at: &str| Some(line.points.iter().find(|one| one.x_text == at)?.y.value());
            let ours = [("store".to_owned(), DISTKV.into())];
            all.push(StoreGain {
                panel: name,
                store: &line.name,
                is_ours: data.key(&line.name).is_some_and(|key| key.parameters == ours),
                copies: value(copies),
                coded: value(coded),
                spread: fewer.first().and_then(|(fewest, _)| value(fewest)),
            });
        }
    }
    all
}

/// The gain of another store that is furthest from ours in the same panel, and ours.
pub(crate) fn furthest<'g, 'a>(all: &'g [StoreGain<'a>]) -> Option<(&'g StoreGain<'a>, [f64; 2])> {
    let pairs = all.iter().filter(|other| !other.is_ours).filter_map(|other| {
        let ours = all.iter().find(|one| one.is_ours && one.panel == other.panel)?;
        Some((other, [other.gain()?, ours.gain()?]))
    });
    let distance = |[theirs, ours]: [f64; 2]| (theirs / ours - 1.0).abs();
    pairs.max_by(|one, other| distance(one.1).total_cmp(&distance(other.1)))
}
