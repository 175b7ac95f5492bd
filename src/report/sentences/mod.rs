//! Makes all sentences about a figure from its data: the answer, and the caption.
//!
//! An answer names the winner, and then each rival's worst and best point with its conditions. It names
//! a threshold only between two points whose intervals are on opposite sides of the baseline. It says
//! what was measured, and never why.

mod contest;
mod kinds;
#[cfg(test)]
mod tests;

use crate::caption::{self, baseline, capitalised, doubt, estimate_text, panels, trials_text};
use crate::data::{FigureData, Plot, short};
use crate::stats::Estimate;
use contest::{Contest, Entrant, Standing};

/// The finding of a figure, with its numbers.
pub(crate) fn answer(data: &FigureData) -> String {
    ended(data, sentences(data, Detail::Intervals))
}

/// The finding and the set-up in two or three sentences.
pub(crate) fn caption(data: &FigureData) -> String {
    let mut finding = sentences(data, Detail::Plain);
    // The ranges of many rivals are easier to see in the figure.
    let is_crowded = data.series_names().len() > RIVALS_MAX || data.has_several_metrics();
    finding.truncate(if is_crowded && winners(data).is_some() { 1 } else { 2 });
    format!("{} {}", ended(data, finding), caption::set_up(data))
}

/// Whether numbers have their intervals. A figure shows those itself.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    Plain,
    Intervals,
}

fn ended(data: &FigureData, sentences: Vec<String>) -> String {
    let all = Vec::from_iter(sentences.iter().map(|sentence| capitalised(sentence)));
    let simulated = if is_simulated(data) { " (all simulated)" } else { "" };
    format!("{}{simulated}{}.", all.join(". "), doubt(data))
}

fn is_simulated(data: &FigureData) -> bool {
    let mut keys = panels(data).into_iter().flat_map(|panel| &panel.keys);
    data.origin.simulated && keys.all(|key| key.simulated)
}

/// The name of a series. If all are simulated, a text says so once.
fn name_of<'a>(data: &FigureData, series: &'a str) -> &'a str {
    series.strip_suffix(" (sim)").filter(|_| is_simulated(data)).unwrap_or(series)
}

/// The sentences without their capitals and full stops, the most important first.
fn sentences(data: &FigureData, detail: Detail) -> Vec<String> {
    if data.has_several_metrics() {
        let varying =
            panels(data).into_iter().map(Contest::of).filter(|one| one.places().len() > 1);
        let ranges = varying.filter_map(|contest| ranges(&contest, detail));
        let all =
            Vec::from_iter(winners(data).into_iter().chain(ranges).chain(across_panels(data)));
        return if all.is_empty() {
            vec!["the panels have no rivals to compare".to_owned()]
        } else {
            all
        };
    }
    if let Some(sentences) = kinds::sentences(data, detail) {
        return sentences;
    }
    let contest = Contest::of(data);
    let rest = [ranges(&contest, detail), crossings(&contest), kinds::beside_theory(data)];
    let mut all = Vec::from_iter(winners(data).into_iter().chain(rest.into_iter().flatten()));
    if detail == Detail::Intervals && data.origin.trials_max == 1 {
        all.push("each point is one trial".to_owned());
    }
    all
}

fn winners(data: &FigureData) -> Option<String> {
    let Plot::Facets(facets) = &data.plot else { return leaders(&Contest::of(data)) };
    if !data.has_several_metrics() {
        return leaders(&Contest::of(data));
    }
    // Panels with the same leaders are named together.
    let mut by_leaders: Vec<(String, Vec<String>)> = Vec::new();
    for facet in facets {
        let Some(lead) = lead(&Contest::of(&facet.data)) else { continue };
        match by_leaders.iter_mut().find(|known| known.0 == lead) {
            Some(known) => known.1.push(facet.name.clone()),
            None => by_leaders.push((lead, vec![facet.name.clone()])),
        }
    }
    let each = by_leaders.iter().map(|(lead, names)| format!("in {}, {lead}", listed(names)));
    Some(Vec::from_iter(each).join("; ")).filter(|text| !text.is_empty())
}

/// The panel in which each rival does best against the baseline, and that in which it does worst. Only
/// panels with one place count.
fn across_panels(data: &FigureData) -> Option<String> {
    let Plot::Facets(facets) = &data.plot else { return None };
    let of_rival = |rival: &str| {
        let own = facets.iter().filter(|facet| facet.data.axes[0].values.len() == 1).filter_map(
            |facet| {
                let ratio =
                    facet.data.ratios.iter().find(|ratio| ratio.series == rival)?.ratio.value();
                let gain = if facet.data.metric.more_is_better()? { ratio } else { ratio.recip() };
                Some((gain, format!("{} in {}", short(ratio), facet.name)))
            },
        );
        let mut own = Vec::from_iter(own);
        own.sort_by(|one, other| one.0.total_cmp(&other.0));
        let [worst, .., best] = &own[..] else { return None };
        Some(format!("{} is at best {}, and at worst {}", name_of(data, rival), best.1, worst.1))
    };
    let each = that_of(data.series_names().into_iter().filter_map(of_rival));
    (!each.is_empty())
        .then(|| format!("against {}, the ratio of {each}", baseline(&facets[0].data)))
}

fn leaders(contest: &Contest<'_>) -> Option<String> {
    let what = caption::what(&contest.data.metric);
    let what = if contest.has_several_baselines() { format!("the gain in {what}") } else { what };
    Some(format!("in {what}, {}", lead(contest)?))
}

/// Who leads at how many places.
fn lead(contest: &Contest<'_>) -> Option<String> {
    let standings = contest.standings()?;
    let mut groups: Vec<(String, Vec<&str>)> = Vec::new();
    for Standing { arena, first, near, behind_count } in &standings {
        let who = match (near.len(), behind_count) {
            (0, _) => format!("{WINNER}{first}"),
            (_, 0) => TIE.to_owned(),
            (1 | 2, _) => format!("{first} is first, but not clearly ahead of {},", listed(near)),
            (count, _) => format!("{first} is first, but not clearly ahead of {count} others,"),
        };
        match groups.iter_mut().find(|group| group.0 == who) {
            Some(group) => group.1.push(arena),
            None => groups.push((who, vec![arena])),
        }
    }
    groups.sort_by_key(|group| (group.0 == TIE, std::cmp::Reverse(group.1.len())));
    let all = standings.len();
    let clause = |(who, places): &(String, Vec<&str>)| match &places[..] {
        _ if all == 1 && contest.places().len() == 1 => who.clone(),
        [_, _] if all == 2 && who == TIE => format!("{who} at either point"),
        [_, _] if all == 2 => format!("{who} at both points"),
        [place] => format!("{who} {place}").trim_end().to_owned(),
        _ if places.len() == all => format!("{who} at all {all} points"),
        _ => format!("{who} at {} of {all} points", places.len()),
    };
    let mut clauses = Vec::from_iter(groups.iter().take(GROUPS_MAX).map(clause));
    for at in (1..clauses.len()).rev() {
        if clauses[at - 1].starts_with(WINNER) {
            clauses[at] = clauses[at].trim_start_matches(WINNER).to_owned();
        }
    }
    let rest: usize = groups.iter().skip(GROUPS_MAX).map(|group| group.1.len()).sum();
    clauses.extend((rest > 0).then(|| format!("others or none lead at {rest} more")));
    let last = clauses.pop()?;
    let last = last.trim_end_matches(',');
    // Commas would not separate clauses that have their own.
    let mark = if clauses.iter().any(|one| one.contains(',')) { ";" } else { "," };
    let text = match clauses.join(&format!("{mark} ")) {
        earlier if earlier.is_empty() => last.to_owned(),
        earlier => format!("{earlier}{mark} and {last}"),
    };
    let sizes = standings.iter().map(|standing| standing.near.len() + standing.behind_count);
    let has_gaps = sizes.clone().min() != sizes.max();
    Some(if has_gaps { text + " (some rivals have no value at some points)" } else { text })
}

/// The least and the greatest value of each rival: its ratio to the baseline, if there is one.
fn ranges(contest: &Contest<'_>, detail: Detail) -> Option<String> {
    let (data, unit) = (contest.data, contest.data.metric.unit_kind());
    let at = |entrant: &Entrant<'_>| {
        let number = match (entrant.ratio, detail) {
            (Some(ratio), _) => ratio_words(ratio, detail),
            (None, Detail::Intervals) if entrant.value.low.is_some() => {
                estimate_text(entrant.value, unit)
            }
            (None, _) => caption::amount_text(entrant.value.value(), unit),
        };
        format!("{number} {}", entrant.place).trim_end().to_owned()
    };
    let range = |[least, most]: [&Entrant<'_>; 2]| match std::ptr::eq(least, most) {
        true => format!("is {}", at(least)),
        false => format!("goes from {} to {}", at(least), at(most)),
    };
    let (extremes, what) = (contest.extremes(), caption::what(&data.metric));
    let each = that_of(extremes.iter().map(|ends| format!("{} {}", ends[0].rival, range(*ends))));
    Some(match extremes[..] {
        [] => return None,
        [[first, _], ..] if first.ratio.is_some() => {
            format!("against the {what} of {}, the ratio of {each}", baseline(data))
        }
        [ends] if data.keys.iter().all(|key| key.parameters.is_empty()) => {
            format!("in {what}, the result {}", range(ends))
        }
        _ => format!("in {what}, the result of {each}"),
    })
}

/// Clauses that each begin with the name of a rival, after a noun and `of`.
fn that_of(clauses: impl Iterator<Item = String>) -> String {
    Vec::from_iter(clauses).join("; that of ")
}

fn ratio_words(ratio: &Estimate, detail: Detail) -> String {
    let value = short(ratio.value());
    match ratio.low.zip(ratio.high) {
        _ if detail == Detail::Plain || ratio.trials == 1 => value,
        Some((low, high)) => format!("{value} ({}-{})", short(low), short(high)),
        None => format!("{value} ({})", trials_text(ratio.trials)),
    }
}

/// The places between which a rival passes its baseline.
fn crossings(contest: &Contest<'_>) -> Option<String> {
    let text = |[before, after]: [&Entrant<'_>; 2]| {
        let way = if after.measured().value() > 1.0 { "rises above" } else { "falls below" };
        let (rival, from, to) = (&before.rival, before.x_text, after.x_text);
        let text = format!("{rival} {way} the baseline between {from} and {to} {}", before.panel);
        text.trim_end().to_owned()
    };
    contest.crossings().into_iter().map(text).reduce(|all, one| format!("{all}; {one}"))
}

/// `a`, `a and b`, or `a, b and c`.
pub(crate) fn listed(names: &[impl AsRef<str>]) -> String {
    let names = Vec::from_iter(names.iter().map(AsRef::as_ref));
    match names.split_last() {
        Some((last, rest @ [_, ..])) => format!("{} and {last}", rest.join(", ")),
        _ => names.concat(),
    }
}

const WINNER: &str = "the winner is ";
const TIE: &str = "none is clearly ahead";
/// A caption gives the ranges of so many series at most.
const RIVALS_MAX: usize = 3;
/// A sentence names so many different leaders at most.
const GROUPS_MAX: usize = 4;
