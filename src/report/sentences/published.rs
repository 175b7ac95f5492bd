//! The answers of experiments that repeat what others have published.

use super::Said;
use super::blanks::range;
use crate::data::FigureData;
use crate::published::flexraft::{self, Fit};
use crate::published::thesis::{self, Repeated, Statement, Verdict};
use crate::table::{Field, Table};

/// Which findings of the thesis we reproduce; None unless these are the figures of its experiment.
pub(super) fn thesis(figures: &[&FigureData]) -> Option<Said> {
    let thesis::Findings { repeated, over_bound } = thesis::findings(figures)?;
    let count = repeated.iter().filter(|one| one.verdict() == Verdict::Reproduced).count();
    let first = repeated.first()?;
    let mut sentences =
        vec![format!("We reproduce {count} of the {} findings that we tested.", repeated.len())];
    let missed = repeated.iter().find(|one| one.verdict() == Verdict::NotReproduced);
    let told = missed.unwrap_or(first);
    let (words, ours) = (statement(told.statement), range(told.ours.iter().copied()));
    sentences.push(format!(
        "Where the thesis finds that {words}, our coding takes {ours} times as long \
         as copies."
    ));
    let row = |one: &Repeated| {
        let verdict = match one.verdict() {
            Verdict::Reproduced => "yes",
            Verdict::Partly => "partly",
            Verdict::NotReproduced => "no",
        };
        let [ours, theirs] = [&one.ours, &one.theirs].map(|all| range(all.iter().copied()));
        let same = format!("{} of {}", one.same_count(), one.ours.len());
        Vec::from([statement(one.statement), verdict, &same, &ours, &theirs].map(Field::plain))
    };
    let headings = ["The thesis finds that", "ours too", "same winner", "our ratio", "its ratio"];
    let mut notes = vec![
        "A ratio is the mean latency of coding over that of copies, and names the winner \
         even within the noise. For writes, arithmetic gives 0.6."
            .to_owned(),
        "The thesis's client sends its values in base64, and the answers to it are not \
         limited. Ours cross the link, and have no cache."
            .to_owned(),
    ];
    if !over_bound.is_empty() {
        let [least, most] =
            [f64::min, f64::max].map(|end| over_bound.iter().copied().fold(over_bound[0], end));
        notes.push(format!(
            "From 200 kB on and at 1 to 70 Mbit/s, our writes take {least:.2} to {most:.2} \
             times what arithmetic allows."
        ));
    }
    Some(Said {
        sentences,
        table: Some(Table::for_people(headings, repeated.iter().map(row))),
        notes,
    })
}

const fn statement(statement: Statement) -> &'static str {
    match statement {
        Statement::CodingWinsOnSlowLinks => "coding writes large values faster up to 25 Mbit/s",
        Statement::CodingStopsPaying => "coding stops paying between 40 and 70 Mbit/s",
        Statement::CopiesWinOnFastLinks => "copies write large values faster at 10 Gbit/s",
        Statement::CopiesWinForSmallValues => "copies write 1 KiB faster from 10 Mbit/s on",
        Statement::CopiesReadFaster => "copies read faster",
    }
}

/// How far we agree with the FlexRaft paper; None unless a figure has its latencies and ours.
pub(super) fn flexraft(figures: &[&FigureData]) -> Option<Said> {
    let [large, small] = flexraft::findings(figures)?;
    let percent = |fit: &Fit| (100.0 * fit.error).ceil();
    let shares = |fit: &Fit| range(fit.shares.iter().copied());
    let first = large.as_ref().map(|fit| match percent(fit) {
        near @ ..=10.0 => format!(
            "Yes, from 1 MiB on: our ratios between the policies are within {near} % of \
             the paper's."
        ),
        far => format!(
            "No: even from 1 MiB on, our ratios between the policies differ by up to {far} % \
             from the paper's."
        ),
    });
    let second = small.as_ref().map(|fit| {
        format!("Below 1 MiB, our latencies are {} times those of the paper.", shares(fit))
    });
    let rows = [("from 1 MiB on", &large), ("below 1 MiB", &small)].into_iter();
    let rows = rows.filter_map(|(sizes, fit)| {
        let fit = fit.as_ref()?;
        let error = Field::Named(percent(fit).into(), percent(fit).to_string());
        Some(vec![Field::plain(sizes), error, Field::Text(shares(fit))])
    });
    let table =
        Table::for_people(["values", "error of ratios (%)", "our latency over theirs"], rows);
    let sentences = Vec::from_iter(first.into_iter().chain(second));
    (!sentences.is_empty()).then_some(Said { sentences, table: Some(table), notes: Vec::new() })
}
