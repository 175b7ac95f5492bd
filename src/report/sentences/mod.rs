//! The words for what `findings` has found: one sentence, one for the catch, and a small table.
//!
//! Every sentence is written whole, here or in an experiment file, and has blanks for names and
//! numbers. The data chooses it and fills them. It says what was measured, and never why.

mod agreement;
mod blanks;
mod published;
mod tables;
#[cfg(test)]
mod tests;

pub(crate) use blanks::times;

use crate::caption::{self, trials_text};
use crate::data::{FigureData, Plot};
use crate::findings::catch::{self, Catch};
use crate::findings::contest::Contest;
use crate::findings::duel::{Duel, Lead, Outcome};
use crate::findings::largest_part;
use crate::remarks::{
    BEYOND_BOUND, MOST_CLIENTS, PEAK_OF_CORES, PEAK_OF_GENERATOR, PEAK_OF_LOAD_LINK,
    PEAK_OF_RECORDS,
};
use crate::result::TrialResult;
use crate::table::Table;
use crate::{load_curve, peak};
use blanks::{entry_value, filled, place, what};
use distkv_experiment::Experiment;
use distkv_experiment::spec::catalogue::Entry;
use distkv_experiment::spec::wording::Wording;

/// An answer in words and numbers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Said {
    /// The sentence that answers the question, and then those of the catch.
    pub sentences: Vec<String>,
    pub table: Option<Table>,
    /// What a reader of the table must know.
    pub notes: Vec<String>,
}

/// What a figure shows, with its catch.
pub(crate) fn finding(figure: &FigureData) -> String {
    if load_curve::is_figure(figure) {
        let sentence =
            "Each line joins the client counts of one system, which double from point to point.";
        return marked(figure, vec![sentence.to_owned()]).join(" ");
    }
    if figure.tolerance().is_some() {
        let sentences = agreement::finding(figure).map(|sentences| marked(figure, sentences));
        return sentences.unwrap_or_default().join(" ");
    }
    if let Some((part, share)) = largest_part(figure) {
        let sentence =
            format!("The largest part is {part}, with {:.0} % of a bar on average.", 100.0 * share);
        return marked(figure, vec![sentence]).join(" ");
    }
    let contests = Contest::all(figure);
    let duel = Duel::of(&contests[0], None, None, &[]);
    let catch = duel
        .as_ref()
        .and_then(|duel| Some(catch_sentence(duel, &catch::in_numbers(duel, &contests[1..])?)));
    let first = duel.map_or_else(|| without_rival(&contests[0]), |duel| sentence(&duel));
    marked(figure, [first].into_iter().chain(catch).collect()).join(" ")
}

/// The finding of a figure, and its set-up.
pub(crate) fn caption(figure: &FigureData) -> String {
    format!("{} {}", finding(figure), caption::set_up(figure)).trim_start().to_owned()
}

/// The answer of an experiment from its `figures`, of which the first is the main one.
pub(crate) fn answer(
    experiment: &Experiment,
    entry: Option<&Entry>,
    figures: &[&FigureData],
    results: &[TrialResult],
) -> Said {
    let compared = figures.iter().filter(|figure| !load_curve::is_figure(figure));
    let contests = Vec::from_iter(compared.flat_map(|figure| Contest::all(figure)));
    // The sentences of a file speak of its own set-up.
    let is_as_written = experiment.overridden.iter().all(|set| set.trim().starts_with("repeats"));
    let [answers, catches] = match entry.filter(|_| is_as_written) {
        Some(entry) => [&entry.answers[..], &entry.catches[..]],
        None => [&[][..]; 2],
    };
    let special = published::thesis(figures)
        .or_else(|| published::flexraft(figures))
        .or_else(|| agreement::answer(figures));
    let found = |block| Some((written(block, figures, &contests)?, block));
    let written_catch = catches.iter().find_map(found).map(|found| found.0.0);
    let has_written = answers.iter().any(|block| found(block).is_some());
    let mut said = if let Some(mut said) = special {
        said.sentences.extend(written_catch);
        said
    } else {
        let open = || {
            let duel = duel_of(answers.first()?, figures, &contests)?;
            let is_open = duel.outcome() == Outcome::Uncertain;
            is_open.then(|| ((sentence(&duel), Some(duel)), &answers[0]))
        };
        let found = answers.iter().find_map(found).or_else(open);
        let block = found.as_ref().map(|found| found.1);
        let (first, duel) = found.map_or_else(|| fixed(&contests[0]), |found| found.0);
        // A written catch speaks of the series of the written answer.
        let written_catch = written_catch.filter(|_| block.is_some() || answers.is_empty());
        let catches = match (written_catch, &duel) {
            (Some(text), _) => vec![text],
            (None, Some(duel)) => {
                let others = if block.is_some() { &[] } else { &contests[1..] };
                let form = block.and_then(|block| form_of(block, duel));
                let is_told =
                    form.is_some_and(|form| form.contains("{worst") || form.contains("{others_at"));
                let mut all = Vec::from_iter(catch::in_numbers(duel, others).filter(|_| !is_told));
                if all.is_empty() && block.is_none() {
                    all.extend(catch::in_other_rivals(duel));
                }
                if let Some(failure) = catch::in_failures(duel, experiment, results) {
                    all.retain(|catch| matches!(catch, Catch::Loses));
                    all.push(failure);
                }
                all.iter().map(|catch| catch_sentence(duel, catch)).collect()
            }
            (None, None) => Vec::new(),
        };
        let id = duel.as_ref().map_or(&figures[0].id, |duel| &duel.contest.data.id);
        let figure = figures.iter().find(|figure| figure.id == *id).unwrap_or(&figures[0]);
        let (table, notes) = tables::of(figure, block.unwrap_or(&Wording::default()));
        Said { sentences: [vec![first], catches].concat(), table, notes }
    };
    said.sentences = marked(figures[0], said.sentences);
    said.sentences.extend(remedy_for_peaks(figures[0]));
    // A narrow profile may lack the series of one answer, and then takes another.
    let is_known = |name: &&String| {
        contests.iter().any(|one| one.rival_named(name).is_some())
            || has_written && answers.iter().any(|block| block.of.as_ref() == Some(name))
    };
    let sure = answers.iter().chain(catches).filter(|block| block.unmeasured.is_none());
    let unknown =
        sure.flat_map(|block| block.of.iter().chain(&block.over)).find(|one| !is_known(one));
    said.notes.extend(unknown.map(|name| {
        let there = Vec::from_iter(contests[0].rivals.iter().map(|rival| &rival.name));
        format!("The file's sentences name '{name}', but the series are {}.", listed(&there))
    }));
    said.notes.extend(entry.and_then(|entry| entry.remark.clone()));
    said
}

/// The sentence of `block` for the outcome of its comparison, if it has one.
fn written<'a>(
    block: &Wording,
    figures: &[&FigureData],
    contests: &'a [Contest<'a>],
) -> Option<(String, Option<Duel<'a>>)> {
    let Some(duel) = duel_of(block, figures, contests) else {
        return Some((block.unmeasured.clone()?, None));
    };
    Some((filled(form_of(block, &duel)?, &duel), Some(duel)))
}

/// The comparison that `block` names, if the run has its numbers.
fn duel_of<'a>(
    block: &Wording,
    figures: &[&FigureData],
    contests: &'a [Contest<'a>],
) -> Option<Duel<'a>> {
    let id = block.figure.as_ref().unwrap_or(&figures[0].id);
    let named = |id: &str| figures.iter().find(|figure| figure.id == id);
    // The main figure may be the twin already.
    let plain = figures.iter().find(|figure| peak::twin_id(&figure.id) == *id);
    let wanted = if block.below_peak { plain } else { named(&peak::twin_id(id)) };
    let figure = wanted.or_else(|| named(id))?;
    let id = &figure.id;
    let panel = block.panel.as_ref().map_or(Some(0), |column| figure.panel_index(column))?;
    let contest = contests.iter().filter(|contest| contest.data.id == *id).nth(panel)?;
    let rival = |name: &Option<String>| match name {
        Some(name) => contest.rival_named(name).map(Some),
        None => Some(None),
    };
    Duel::of(contest, rival(&block.of)?, rival(&block.over)?, &tables::wanted(block))
}

fn form_of<'a>(block: &'a Wording, duel: &Duel<'_>) -> Option<&'a String> {
    let own = match duel.outcome() {
        Outcome::Ahead => &block.ahead,
        Outcome::From => &block.from,
        Outcome::Mixed => &block.mixed,
        Outcome::Behind => &block.behind,
        Outcome::Level => &block.level,
        Outcome::Uncertain => &block.uncertain,
    };
    own.as_ref().or(block.otherwise.as_ref())
}

/// The fixed form for the best rival of a contest.
fn fixed<'a>(contest: &'a Contest<'a>) -> (String, Option<Duel<'a>>) {
    let duel = Duel::of(contest, None, None, &[]);
    (duel.as_ref().map_or_else(|| without_rival(contest), sentence), duel)
}

fn sentence(duel: &Duel<'_>) -> String {
    // Names may be singular or plural, so their verbs are in the past tense.
    let peers = duel.peers();
    let is_tie = peers.iter().all(|one| one.outcome() == Outcome::Level);
    let form = match (duel.outcome(), peers.is_empty()) {
        _ if duel.contest.is_more_better().is_none() => {
            "Beside {over}, {of} had {range} times the {what}."
        }
        (Outcome::Ahead, true) if duel.is_among_several_baselines() => {
            "The greatest gain is that of {of}, with {ratio} times the {what} of {over}."
        }
        (Outcome::Ahead, true) => "The winner is {of}, with {ratio} times the {what} of {over}.",
        (Outcome::Ahead, false) if !is_tie => {
            "The best are {peers}, the first with {ratio} times the {what} of {over}."
        }
        (Outcome::From, false) if !is_tie => {
            "From {from} on, the best are {peers}, the first with {ratio} times the \
             {what} of {over}."
        }
        (Outcome::Ahead, false) => {
            "The lead is a tie between {peers}, the first with {ratio} times the {what} of {over}."
        }
        (Outcome::From, true) => {
            "From {from} on, the winner is {of}, with {ratio} times the {what} of {over}."
        }
        (Outcome::From, false) => {
            "From {from} on, the lead is a tie between {peers}, the first with {ratio} times the \
             {what} of {over}."
        }
        (Outcome::Mixed, _) if duel.deciding().len() == 1 => {
            "Only at {best_at} did {of} win, with {ratio} times the {what} of {over}."
        }
        (Outcome::Mixed, _) => {
            "At {wins} of {points} points, {of} won with {ratio} times the {what} of {over}."
        }
        (Outcome::Behind, _) if duel.rounds.len() == 1 => {
            "Nothing beats {over}: {of} had {worst} times the {what}."
        }
        (Outcome::Behind, _) => {
            "Nothing beats {over}: at {worst_at}, {of} had {worst} times the {what}."
        }
        (Outcome::Level, _) => "It is a tie: {of} had {ratio} times the {what} of {over}.",
        (Outcome::Uncertain, _) if duel.rounds.len() == 1 && duel.contest.places.len() > 1 => {
            "The trials name no winner yet: at {worst_at}, {of} had {ratio} times the \
             {what} of {over}."
        }
        (Outcome::Uncertain, _) => {
            "The trials name no winner yet: so far, {of} had {ratio} times the {what} of {over}."
        }
    };
    filled(form, duel)
}

fn catch_sentence(duel: &Duel<'_>, catch: &Catch<'_>) -> String {
    match catch {
        Catch::Loses if duel.worst().ratio.value() == 0.0 => {
            filled("At {worst_at} it stops serving.", duel)
        }
        Catch::Loses if duel.with(Lead::Behind).count() > 1 => filled(
            "It loses at {losses} points, and at {worst_at} has {worst} times the {what}.",
            duel,
        ),
        Catch::OtherLoses(other) if other.contest.places.len() == 1 => {
            filled("The loser is {of}, with {worst} times the {what} of {over}.", other)
        }
        Catch::OtherLoses(other) => {
            filled("At {worst_at}, {of} lost with {worst} times the {what} of {over}.", other)
        }
        Catch::Ties if duel.rounds.len() - duel.deciding().len() > 1 => {
            filled("It does not win at {others_at}.", duel)
        }
        Catch::Loses => filled("At {worst_at} it loses, with {worst} times the {what}.", duel),
        Catch::LosesIn(other)
            if duel.contest.data.metric == peak::metric() && other.contest.panel.is_none() =>
        {
            let form = match other.contest.places.len() {
                1 => "Below the peak it loses in {panel}, with {worst} times that of {over}.",
                _ => {
                    "Below the peak and at {worst_at} it loses in {panel}, with {worst} times \
                     that of {over}."
                }
            };
            filled(form, other)
        }
        Catch::LosesIn(other) if other.contest.places.len() == 1 => {
            filled("It loses in {panel}, with {worst} times that of {over}.", other)
        }
        Catch::LosesIn(other) => {
            filled("At {worst_at} it loses in {panel}, with {worst} times that of {over}.", other)
        }
        Catch::LosesTo(other) => {
            filled("At {worst_at} it loses to {over}, with {worst} times the {what}.", other)
        }
        Catch::Ties if duel.worst().lead == Lead::Level => {
            filled("At {worst_at} it is a tie.", duel)
        }
        Catch::Ties => filled("At {worst_at} the trials name no winner.", duel),
        Catch::StopsWithoutSite if !duel.contest.data.baseline_sizes().is_empty() => {
            filled("The loss of a site would stop {of}, but not those copies.", duel)
        }
        Catch::StopsWithoutSite => {
            filled("The loss of a site would stop {of}, but not {over}.", duel)
        }
        Catch::ToleratesFewer { own, baseline } => {
            let form = format!(
                "The number of nodes that may be away is {own} with {{of}}, and {baseline} \
                 with {{over}}."
            );
            filled(&form, duel)
        }
    }
}

/// The range of the values of a contest in which nothing is compared.
fn without_rival(contest: &Contest<'_>) -> String {
    let mut entries = Vec::from_iter(&contest.entries);
    entries.sort_by(|one, other| one.value.value().total_cmp(&other.value.value()));
    let what = what(contest);
    let ends = entries.first().zip(entries.last());
    let Some((least, most)) = ends else { return format!("No {what} was measured.") };
    let [from, to] = [least, most].map(|entry| entry_value(contest, entry));
    if from == to {
        format!("The {what} is {from}.")
    } else if contest.rivals.len() == 1 {
        let [here, there] = [least, most].map(|entry| place(contest, &contest.places[entry.place]));
        format!("The {what} goes from {from} at {here} to {to} at {there}.")
    } else {
        let [one, other] = [least, most].map(|entry| &contest.rivals[entry.rival].name);
        format!("The {what} goes from {from} with {one} to {to} with {other}.")
    }
}

/// Adds what a reader must know before trusting the `sentences` about a figure.
fn marked(figure: &FigureData, mut sentences: Vec<String>) -> Vec<String> {
    let has_samples = matches!(caption::panels(figure)[0].plot, Plot::Distributions(_));
    let marks = [
        figure.keys.iter().all(|key| key.simulated).then_some("simulated"),
        (figure.origin.trials_max == 1 && !has_samples).then_some("one trial"),
    ];
    let marks = Vec::from_iter(marks.into_iter().flatten()).join(", ");
    if !marks.is_empty() {
        sentences[0] = format!("{} ({marks}).", sentences[0].trim_end_matches('.'));
    }
    sentences.extend(limits_of_peaks(figure));
    if let Some(count) = figure.origin.remarks.get(BEYOND_BOUND) {
        let trials = trials_text(*count);
        sentences.push(format!("Do not rely on it: the throughput is {BEYOND_BOUND} in {trials}."));
    }
    sentences
}

/// The remarks on peaks that are not the store's own, each with its cause and the way to lift it.
const PEAK_LIMITS: [(&str, &str, Option<&str>); 5] = [
    (PEAK_OF_CORES, "the cores that all nodes share", None),
    (PEAK_OF_GENERATOR, "the load generator", Some("add generators with --set generators=2")),
    (
        PEAK_OF_LOAD_LINK,
        "the link of the load host",
        Some("add a host with the role 'load' to the hosts file"),
    ),
    (
        MOST_CLIENTS,
        "the number of clients",
        Some(
            "give --set clients=N --set peak=true, which allows four times N clients (with reads, \
             also --set records= eight times N)",
        ),
    ),
    (
        PEAK_OF_RECORDS,
        "the number of records",
        Some("give --set records=N, with eight records for each client that reads"),
    ),
];

/// Says if the harness or its machine has limited some peaks.
fn limits_of_peaks(figure: &FigureData) -> Vec<String> {
    let cause = |(remark, cause, _): &(&str, &str, _)| {
        Some(format!("by {cause} in {}", trials_text(*figure.origin.remarks.get(remark)?)))
    };
    let causes = Vec::from_iter(PEAK_LIMITS.iter().filter_map(cause));
    let has_peaks = caption::panels(figure).iter().any(|panel| panel.metric == peak::metric());
    if !has_peaks || causes.is_empty() {
        return Vec::new();
    }
    let mut sentences = vec![format!("The peak was limited {}.", listed(&causes))];
    if figure.origin.remarks.contains_key(peak::LOWER_BOUND) {
        let rest =
            if figure.baseline.is_some() { ", and two such peaks have no ratio" } else { "" };
        sentences.push(format!("A peak with \u{2265} is a lower bound{rest}."));
    }
    sentences
}

/// Tells how to lift the limits for which peaks of `figure` are lower bounds.
fn remedy_for_peaks(figure: &FigureData) -> Option<String> {
    let remarks = &figure.origin.remarks;
    let applying = PEAK_LIMITS.iter().filter(|(remark, ..)| remarks.contains_key(remark));
    let remedies = Vec::from_iter(applying.filter_map(|(.., remedy)| *remedy));
    let sentence = format!("To lift the limit, {}.", remedies.join(", and "));
    remarks.contains_key(peak::LOWER_BOUND).then_some(sentence)
}

/// `a`, `a and b`, or `a, b and c`.
pub(crate) fn listed(names: &[impl AsRef<str>]) -> String {
    let names = Vec::from_iter(names.iter().map(AsRef::as_ref));
    match names.split_last() {
        Some((last, rest @ [_, ..])) => format!("{} and {last}", rest.join(", ")),
        _ => names.concat(),
    }
}
