//! Decided claims as Markdown: findings in one table, checks in another.

use super::answer::{Outcome, outcome_of};
use super::claims::Decided;
use super::markdown::text as escaped;
use super::remarks::{STOLEN, UNSTEADY};
use std::fmt::Write as _;

/// Text in place of an interval that says nothing.
pub const TOO_FEW: &str = "too few pairs";

/// Decided claims as a Markdown table. The caller passes either findings or checks.
pub fn markdown<'a>(decided: impl IntoIterator<Item = &'a Decided>) -> String {
    table(decided.into_iter().map(|row| (row, outcome_of(row.verdict))))
}

/// As [`markdown`], with the outcome of each claim.
pub(crate) fn table<'a>(rows: impl Iterator<Item = (&'a Decided, Outcome)>) -> String {
    let mut text = "| claim | experiment | threshold | ratio (95 % interval; for all claims) | \
                    verdict |\n| --- | --- | --- | --- | --- |\n"
        .to_owned();
    for (row, outcome) in rows {
        let mark = if row.simulated { " (simulated)" } else { "" };
        let Decided { id, experiment, threshold, .. } = row;
        let [id, experiment, claim] = [id, experiment, &row.claim].map(|plain| escaped(plain));
        let (ratio, verdict) = (measured(row), verdict(row, outcome));
        let _ = writeln!(
            text,
            "| {id}: {claim}{mark} | {experiment} | {threshold} | {ratio} | {verdict} |"
        );
    }
    text
}

fn measured(row: &Decided) -> String {
    let ends = |interval: Option<[f64; 2]>| {
        interval.map_or_else(|| TOO_FEW.to_owned(), |[low, high]| format!("{low:.2}-{high:.2}"))
    };
    let ratio = match (row.ratio, row.interval, row.corrected) {
        (None, _, _) => "-".to_owned(),
        (Some(ratio), _, _) if row.pairs == 1 => format!("{ratio:.2} (one pair)"),
        (Some(ratio), None, None) => format!("{ratio:.2} ({TOO_FEW})"),
        (Some(ratio), alone, among_all) => {
            format!("{ratio:.2} ({}; {})", ends(alone), ends(among_all))
        }
    };
    let left_out = match row.left_out {
        0 => String::new(),
        count => format!("; without {count} of {} repeats", count + row.pairs),
    };
    ratio + &left_out + &marked_pairs(row.pairs, row.drifted, row.stolen)
}

/// The remarks on a claim's pairs of trials, each after a semicolon.
pub(super) fn marked_pairs(pairs: usize, drifted: usize, stolen: usize) -> String {
    let marked = [(UNSTEADY, drifted), (STOLEN, stolen)].into_iter().filter(|(_, some)| *some > 0);
    let texts = marked.map(|(remark, some)| format!("; {remark} in {some} of {pairs} pairs"));
    texts.collect::<Vec<_>>().concat()
}

fn verdict(row: &Decided, outcome: Outcome) -> String {
    let why = escaped(row.why.as_deref().unwrap_or("not enough trials"));
    let said = match outcome {
        Outcome::Holds => "holds",
        Outcome::ReachesItsBound => "reaches its bound",
        Outcome::DoesNotHold => "**does not hold**",
        Outcome::NearThreshold => return why,
        Outcome::Undecided => return format!("undecided: {why}"),
    };
    let Some((bound, share)) = row.bound.zip(row.of_bound()) else { return said.to_owned() };
    let bound = number(bound);
    if outcome == Outcome::ReachesItsBound {
        return format!("{said}: {share:.2} of {bound}");
    }
    format!("{said}: {share:.2} of its bound, {bound}")
}

/// A number with up to two decimals, without trailing zeros.
fn number(value: f64) -> String {
    let text = format!("{value:.2}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
