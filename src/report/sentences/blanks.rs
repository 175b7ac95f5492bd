//! The names, places and numbers that fill the blanks of a sentence.

use super::listed;
use crate::caption::{self, amount_text, number_text};
use crate::data::words::condition;
use crate::figure_spec::PERCENTILE;
use crate::findings::contest::{Condition, Contest, Entry, Quantity, STRETCH};
use crate::findings::duel::{Duel, Lead, Round};
use crate::metric::Unit;
use crate::peak;

/// The sentence `form` about a duel. Besides the blanks of experiment files, the fixed forms have some
/// of their own.
pub(super) fn filled(form: &str, duel: &Duel<'_>) -> String {
    let mut parts = form.split('{');
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (name, rest) = part.split_once('}').unwrap_or((part, ""));
        text += &blank(name, duel);
        text += rest;
    }
    text
}

fn blank(name: &str, duel: &Duel<'_>) -> String {
    let (contest, best, worst) = (duel.contest, duel.best(), duel.worst());
    let ratio = |round: &Round<'_>| round.ratio.value();
    match name {
        "of" => rival(contest, duel.of),
        "over" => match duel.over {
            Some(over) => rival(contest, over),
            None => caption::baseline(contest.data).to_owned(),
        },
        "peers" => {
            let all =
                [duel.of].into_iter().chain(duel.peers().into_iter().filter_map(|one| one.over));
            let quoted = |name: String| if name.contains(',') { format!("'{name}'") } else { name };
            listed(&Vec::from_iter(all.map(|one| quoted(rival(contest, one)))))
        }
        "others_at" => {
            let others = duel.rounds.iter().filter(|round| round.lead != Lead::Ahead);
            let each = Vec::from_iter(others.map(|round| place_in(duel, round)));
            if each.len() > 3 { format!("{} points", each.len()) } else { each.join(" and at ") }
        }
        "losses" => duel.with(Lead::Behind).count().to_string(),
        "ratio" => bounded_range(&duel.deciding()),
        "range" => bounded_range(&Vec::from_iter(&duel.rounds)),
        "best" => bounded_range(&[best]),
        "worst" => bounded_range(&[worst]),
        "best_at" => place_in(duel, best),
        "worst_at" => place_in(duel, worst),
        "from" => {
            let first = &contest.places[duel.deciding()[0].entry.place];
            first.first().map_or_else(|| place(contest, &[]), |x| words(contest, x))
        }
        "value" => entry_value(contest, best.entry),
        "over_value" => {
            let other = duel.over.or(contest.baseline());
            let other = other.and_then(|other| contest.entry(other, best.entry.place));
            let implied = best.entry.value.value() / ratio(best);
            let value = value(contest, other.map_or(implied, |other| other.value.value()));
            format!("{}{value}", peak::sign(best.is_upper_bound, false))
        }
        "what" => what(contest),
        "panel" => contest.panel.map_or_else(|| what(contest), str::to_owned),
        "wins" => duel.with(Lead::Ahead).count().to_string(),
        "points" => duel.rounds.len().to_string(),
        _ => format!("{{{name}}}"),
    }
}

/// The range of the ratios of `rounds`, which says so if all are bounds on the same side.
fn bounded_range(rounds: &[&Round<'_>]) -> String {
    let range = range(rounds.iter().map(|round| round.ratio.value()));
    if rounds.iter().all(|round| round.entry.is_lower_bound) {
        format!("at least {range}")
    } else if rounds.iter().all(|round| round.is_upper_bound) {
        format!("at most {range}")
    } else {
        range
    }
}

/// The value of an entry with its unit, and with its sign if it is a lower bound.
pub(super) fn entry_value(contest: &Contest<'_>, entry: &Entry) -> String {
    format!("{}{}", peak::sign(entry.is_lower_bound, false), value(contest, entry.value.value()))
}

/// The name of a rival. If all are simulated, the sentence says so once.
pub(super) fn rival(contest: &Contest<'_>, index: usize) -> String {
    let is_mixed = contest.rivals.iter().any(|rival| !rival.is_simulated);
    let rival = &contest.rivals[index];
    crate::data::legend_name(&rival.name, rival.is_simulated && is_mixed)
}

/// What the values of a contest are, without an article or a unit.
pub(super) fn what(contest: &Contest<'_>) -> String {
    let mut metric = caption::what(&contest.data.metric);
    if let crate::data::Plot::Stacked(bars) = &contest.data.plot {
        metric.clone_from(&bars.y_what);
    }
    match contest.quantity {
        Quantity::Metric | Quantity::Ratio => metric,
        Quantity::Median => format!("median {metric}"),
        Quantity::ServedLoad => "highest served load".to_owned(),
    }
}

pub(super) fn unit(contest: &Contest<'_>) -> Unit {
    match contest.quantity {
        Quantity::Metric | Quantity::Median => contest.data.metric.unit_kind(),
        Quantity::Ratio => Unit::Times,
        Quantity::ServedLoad => Unit::OperationsPerSecond,
    }
}

/// A value of a contest with its unit.
pub(super) fn value(contest: &Contest<'_>, value: f64) -> String {
    let unit = unit(contest);
    if unit == Unit::Times {
        return times(value);
    }
    if unit == Unit::PerByte { number_text(value) } else { amount_text(value, unit) }
}

/// The place of a round, without the conditions that all rounds of its duel share.
fn place_in(duel: &Duel<'_>, round: &Round<'_>) -> String {
    let places = &duel.contest.places;
    let is_shared = |one| duel.rounds.iter().all(|other| places[other.entry.place].contains(one));
    let own = &places[round.entry.place];
    let telling = Vec::from_iter(own.iter().filter(|one| !is_shared(one)).cloned());
    place(duel.contest, if telling.is_empty() { own } else { &telling })
}

/// A place as it follows the word "at": `1 % loss with 16 KiB`.
pub(super) fn place(contest: &Contest<'_>, place: &[Condition]) -> String {
    let each = Vec::from_iter(place.iter().map(|one| words(contest, one)));
    if !each.is_empty() {
        return each.join(" with ");
    }
    let x = &contest.data.axes[0];
    match x.values.first().filter(|_| !x.key.is_empty()).cloned() {
        Some((text, value)) => words(contest, &Condition { key: x.key.clone(), value, text }),
        None => "this point".to_owned(),
    }
}

/// A condition with as many words as it needs apart from its axis.
pub(super) fn words(contest: &Contest<'_>, Condition { key, value, text }: &Condition) -> String {
    let data = contest.data;
    let label = data.adjusted.x.label.as_ref().filter(|_| data.axes[0].key == *key);
    match (key.as_str(), label) {
        (PERCENTILE, _) => format!("p{}", value.as_f64().unwrap_or_default()),
        (STRETCH, _) if text.is_empty() => "the start".to_owned(),
        (STRETCH, _) => format!("the event '{text}'"),
        ("value_bytes", _) => text.clone(),
        ("label", Some(label)) => format!("{label} = {text}"),
        ("label", None) => format!("the case '{text}'"),
        ("failed_nodes", _) if *value == 1 => "1 failed node".to_owned(),
        ("failed_nodes", _) => format!("{value} failed nodes"),
        ("rate_mbit", _) if value.as_f64() > Some(0.0) => text.clone(),
        ("write_to" | "read_from" | "code" | "policy", _) => {
            crate::data::words::panel_text(key, value)
        }
        _ => condition(key, value).unwrap_or_else(|| format!("{} {text}", key.replace('_', " "))),
    }
}

/// A ratio with the digits that a reader needs: two, and three near 1.
pub(crate) fn times(ratio: f64) -> String {
    match ratio.abs() {
        0.0 => "0".to_owned(),
        f64::INFINITY => "infinitely many".to_owned(),
        ..0.1 => number_text(ratio),
        ..1.195 => format!("{ratio:.2}"),
        ..9.95 => format!("{ratio:.1}"),
        _ => format!("{ratio:.0}"),
    }
}

/// The least and the greatest of some ratios, or one if they read the same.
pub(super) fn range(ratios: impl Iterator<Item = f64>) -> String {
    let ends = (f64::INFINITY, f64::NEG_INFINITY);
    let (least, most) = ratios.fold(ends, |ends, one| (one.min(ends.0), one.max(ends.1)));
    let [least, most] = [least, most].map(times);
    if least == most { least } else { format!("{least} to {most}") }
}
