//! The points of a figure as a contest: rivals that are compared at each of some places.

use crate::caption::{baseline, has_several_baselines};
use crate::data::words::{place_text, place_words};
use crate::data::{FigureData, Plot, Point, Points, Series, parameter_text};
use crate::stats::Estimate;
use distkv_core::config::NamedPolicy;
use distkv_experiment::figure_spec::PERCENTILE;
use distkv_experiment::{Parameter, Parameters};
use std::cmp::Ordering;

pub(super) struct Contest<'a> {
    pub data: &'a FigureData,
    entrants: Vec<Entrant<'a>>,
}

/// One rival at one place.
pub(super) struct Entrant<'a> {
    pub rival: String,
    /// The rival without the conditions that the name of its series tells.
    system: String,
    /// All its conditions that vary, such as `with 1 % loss`; empty if none does.
    pub place: String,
    /// Its place, with the conditions that the name of its series tells. Rivals share it.
    arena: String,
    /// The conditions of its panel alone.
    pub panel: String,
    pub x_text: &'a str,
    /// What is drawn.
    pub value: &'a Estimate,
    pub ratio: Option<&'a Estimate>,
    /// True if the x axis has an order.
    is_ordered: bool,
}

/// The rivals at one place.
pub(super) struct Standing<'a> {
    pub arena: &'a str,
    /// The rival with the best value.
    pub first: &'a str,
    /// The others that it is not clearly ahead of, and the number of those that it is.
    pub near: Vec<&'a str>,
    pub behind_count: usize,
}

impl Entrant<'_> {
    /// Its ratio to the baseline, or else its value.
    pub fn measured(&self) -> &Estimate {
        self.ratio.unwrap_or(self.value)
    }
}

impl<'a> Contest<'a> {
    pub fn of(data: &'a FigureData) -> Self {
        let Plot::Facets(facets) = &data.plot else {
            return Self { data, entrants: entrants(data, "") };
        };
        let key = data.adjusted.facet.as_deref().unwrap_or_default();
        let each = facets.iter().flat_map(|facet| {
            entrants(&facet.data, &place_words(data, key, &facet.value, &facet.name))
        });
        Self { data, entrants: each.collect() }
    }

    /// True if it draws ratios to different baselines, so that the greatest is not the best value.
    pub fn has_several_baselines(&self) -> bool {
        self.data.adjusted.ratio && has_several_baselines(self.data)
    }

    pub fn places(&self) -> Vec<&str> {
        distinct(self.entrants.iter().map(|entrant| entrant.place.as_str()))
    }

    /// The standing at each place with rivals; None without any, or if no side of the metric is better.
    pub fn standings(&self) -> Option<Vec<Standing<'_>>> {
        // Along k, the copies have a place of their own.
        if self.data.axes[0].key == "k" && !self.data.adjusted.ratio {
            return None;
        }
        let better =
            if self.data.metric.more_is_better()? { Ordering::Greater } else { Ordering::Less };
        let arenas = distinct(self.entrants.iter().map(|entrant| entrant.arena.as_str()));
        let all =
            Vec::from_iter(arenas.into_iter().filter_map(|arena| self.standing(arena, better)));
        (!all.is_empty()).then_some(all)
    }

    fn standing<'b>(&'b self, arena: &'b str, better: Ordering) -> Option<Standing<'b>> {
        let here = self.entrants.iter().filter(|entrant| entrant.arena == arena);
        let mut all = Vec::from_iter(here.map(|one| (one.system.as_str(), one.value, one.ratio)));
        if self.data.adjusted.ratio {
            all.push((baseline(self.data), &ONE, None));
        }
        // Paired trials tell a rival from its baseline more exactly than their two intervals do.
        let has_one_baseline = all.iter().filter(|one| one.2.is_none()).count() == 1
            && !has_several_baselines(self.data);
        let is_ahead = |one: &(_, &Estimate, Option<&Estimate>),
                        other: &(_, &Estimate, Option<&Estimate>)| {
            better
                == match (one.2, other.2) {
                    (Some(ratio), None) if has_one_baseline => side(ratio, &ONE),
                    (None, Some(ratio)) if has_one_baseline => side(&ONE, ratio),
                    _ => side(one.1, other.1),
                }
        };
        all.sort_by(|one, other| one.1.value().total_cmp(&other.1.value()));
        if better == Ordering::Greater {
            all.reverse();
        }
        let (first, others) = all.split_first().filter(|(_, others)| !others.is_empty())?;
        let near =
            Vec::from_iter(others.iter().filter(|one| !is_ahead(first, one)).map(|one| one.0));
        Some(Standing { arena, first: first.0, behind_count: others.len() - near.len(), near })
    }

    /// The least and the greatest point of each rival. If there are ratios, baselines are left out.
    pub fn extremes(&self) -> Vec<[&Entrant<'a>; 2]> {
        let has_ratios = self.entrants.iter().any(|entrant| entrant.ratio.is_some());
        let told = || self.entrants.iter().filter(|entrant| entrant.ratio.is_some() == has_ratios);
        let ends = |rival: &str| {
            let mut own = Vec::from_iter(told().filter(|entrant| entrant.rival == rival));
            own.sort_by(|one, other| one.measured().value().total_cmp(&other.measured().value()));
            [own[0], own[own.len() - 1]]
        };
        distinct(told().map(|entrant| entrant.rival.as_str())).into_iter().map(ends).collect()
    }

    /// The neighbours among a rival's points with clear ratios that are on opposite sides of 1.
    pub fn crossings(&self) -> Vec<[&Entrant<'a>; 2]> {
        let side_of = |entrant: &Entrant<'_>| {
            let ratio = entrant.ratio.filter(|ratio| entrant.is_ordered && ratio.low.is_some());
            ratio.map_or(Ordering::Equal, |ratio| side(ratio, &ONE))
        };
        let clear = Vec::from_iter(self.entrants.iter().filter(|one| side_of(one).is_ne()));
        let is_crossing = |[one, next]: &[&Entrant<'_>; 2]| {
            (&one.rival, &one.panel) == (&next.rival, &next.panel) && side_of(one) != side_of(next)
        };
        clear.array_windows().copied().filter(is_crossing).collect()
    }
}

/// The entrants of one panel, by series and then by x.
fn entrants<'a>(data: &'a FigureData, panel: &str) -> Vec<Entrant<'a>> {
    let Plot::Points(points @ Points { x_key, series, .. }) = &data.plot else { return Vec::new() };
    // Percentiles below the median are drawn, but say little.
    let is_told = |point: &&Point| x_key != PERCENTILE || point.x >= 2.0;
    let all =
        series.iter().flat_map(|line| line.points.iter().filter(is_told).map(move |at| (line, at)));
    let places = distinct(all.clone().map(|(_, point)| point.x_text.as_str())).len();
    // The x axis itself may name the rivals, as one of codes does.
    // In a figure of ratios the baseline is then on that axis too, and has no point.
    let is_of_rivals = Parameters::is_compared(x_key)
        && points.categories.is_some()
        && (x_key == "code"
            || places == all.clone().count()
                && (!data.adjusted.ratio || places < data.axes[0].values.len()));
    let entrant = |(line, point): (&'a Series, &'a Point)| {
        let value = data.axes[0].values.iter().find(|one| one.0 == point.x_text).map(|one| &one.1);
        let own = match value {
            Some(value) if !is_of_rivals && data.axes[0].values.len() > 1 => {
                place_words(data, x_key, value, &point.x_text)
            }
            Some(_) | None => String::new(),
        };
        let name = super::name_of(data, &line.name);
        let is_code =
            x_key == "code" && value.and_then(|code| code.as_str()) == Some(&point.x_text);
        let rival = match () {
            () if is_of_rivals
                && is_code
                && data.keys.iter().all(|key| key.parameters.is_empty()) =>
            {
                format!("the code {}", point.x_text)
            }
            () if !is_of_rivals && name == "coded" => "coding".to_owned(),
            () if !is_of_rivals || line.points.len() == 1 && series.len() > 1 => name.to_owned(),
            () if is_store(data, &line.name) => format!("{name} with {}", point.x_text),
            () if is_code => format!("{name} {}", point.x_text),
            () if series.len() == 1 || x_key == "code" => point.x_text.clone(),
            () => format!("{name} ({})", point.x_text),
        };
        let place = joined(&own, panel);
        let ratio =
            data.ratios.iter().find(|one| one.series == line.name && one.x_text == point.x_text);
        let (conditions, system) = conditions_and_system(data, &line.name);
        let is_plain = is_of_rivals || conditions.is_empty() || system.is_empty();
        Entrant {
            system: if is_plain { rival.clone() } else { system },
            rival,
            arena: conditions.iter().fold(place.clone(), |all, one| joined(&all, one)),
            place,
            panel: panel.to_owned(),
            x_text: &point.x_text,
            value: &point.y,
            ratio: ratio.map(|ratio| &ratio.ratio),
            is_ordered: points.categories.is_none(),
        }
    };
    all.map(entrant).collect()
}

/// True if a series is named as a store, so that a code alone would not tell whose it is.
fn is_store(data: &FigureData, series: &str) -> bool {
    let mut own = data.keys.iter().filter(|key| key.name == series).flat_map(|key| &key.parameters);
    let is_foreign = |policy: &str| policy.parse::<NamedPolicy>().is_err();
    own.any(|(key, value)| {
        key == "store" || key == "policy" && value.as_str().is_some_and(is_foreign)
    })
}

/// The conditions in which a series differs from others of its figure, such as the rate of its links,
/// and the words for what it measures under them.
fn conditions_and_system(data: &FigureData, series: &str) -> (Vec<String>, String) {
    let own = data.keys.iter().filter(|key| key.name == series).flat_map(|key| &key.parameters);
    let (system, conditions): (Vec<_>, Vec<_>) = own.partition(|(name, _)| {
        Parameters::is_compared(name)
            || OF_SYSTEMS.contains(&name.as_str())
            || Parameter::named(name).is_own
    });
    let conditions = conditions
        .into_iter()
        .filter(|one| data.keys.iter().any(|other| !other.parameters.contains(one)))
        .map(|(name, value)| place_words(data, name, value, &parameter_text(name, value)));
    let system = match system[..] {
        [(name, value)] if name == "policy" && value == "craft" => "coding".to_owned(),
        [(name, value)] if name == "policy" => place_text(name, value),
        _ => String::new(),
    };
    (conditions.collect(), system)
}

/// Two conditions as one, such as `with 1 % loss and values of 4 KiB`.
pub(super) fn joined(one: &str, other: &str) -> String {
    match (one.starts_with(WITH), other.strip_prefix(WITH)) {
        (true, Some(rest)) => format!("{one} and {rest}"),
        _ => format!("{one} {other}").trim().to_owned(),
    }
}

/// The side of `other` on which `one` clearly is. That takes 5 %, and 10 % without intervals.
pub(super) fn side(one: &Estimate, other: &Estimate) -> Ordering {
    let is_above = |one: &Estimate, other: &Estimate| match one.low.zip(other.high) {
        Some((low, high)) => low > high && one.value() > 1.05 * other.value(),
        None => one.low.unwrap_or(one.value()) > 1.1 * other.high.unwrap_or(other.value()),
    };
    is_above(one, other).cmp(&is_above(other, one))
}

fn distinct<'a>(all: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut seen = std::collections::BTreeSet::new();
    all.filter(|one| seen.insert(*one)).collect()
}

/// What tells rivals apart, beside the parameters that are compared.
const OF_SYSTEMS: [&str; 7] = ["k", "m", "copies", "label", "store", "front", "target"];
const WITH: &str = "with ";
/// The baseline's own ratio.
pub(super) static ONE: Estimate =
    Estimate { median: 1.0, low: Some(1.0), high: Some(1.0), trials: 1 };
