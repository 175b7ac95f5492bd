//! The answer of each experiment of a run, as the terminal, `summary.md` and the report give it.

use crate::analysis::predictions::Prediction;
use crate::choices::Choices;
use crate::cost::Prices;
use crate::data::FigureData;
use crate::peak;
use crate::result::TrialResult;
use crate::sentences::{self, Said};
use crate::table::{Table, WIDTH, wrapped};
use crate::text::predictions;
use distkv_experiment::Experiment;
use distkv_experiment::spec::catalogue::Catalogue;
use distkv_store::system::quoting::one_line;

pub(crate) struct Answered<'a> {
    pub experiment: &'a Experiment,
    /// Its question, or else its id and title.
    pub question: String,
    pub said: Said,
    /// Its figures with `paper = true`, or else its first one.
    pub main: Vec<&'a FigureData>,
    pub further: Vec<&'a FigureData>,
    /// Its table of configurations, if its file asks for one.
    pub choices: Option<Choices>,
    /// Its claims, without checks.
    pub predictions: Vec<&'a Prediction>,
}

/// What the answers are made of.
#[derive(Clone, Copy)]
pub(crate) struct Sources<'a> {
    pub experiments: &'a [Experiment],
    pub catalogue: &'a Catalogue,
    pub results: &'a [TrialResult],
    pub prices: &'a Prices,
    pub predictions: &'a [Prediction],
}

impl<'a> Answered<'a> {
    /// The answers of all experiments that have a figure or a claim, in the order of the catalogue.
    pub fn all(sources: Sources<'a>, figures: &[&'a FigureData]) -> Vec<Self> {
        let Sources { experiments, catalogue, .. } = sources;
        let mut sorted = Vec::from_iter(experiments);
        sorted.sort_by_key(|one| (catalogue.question(&one.id).is_none(), catalogue.rank(&one.id)));
        let all = sorted.into_iter().map(|one| Self::of(one, sources, figures));
        all.filter(|one| !one.said.sentences.is_empty()).collect()
    }

    fn of(experiment: &'a Experiment, sources: Sources<'a>, figures: &[&'a FigureData]) -> Self {
        let Sources { catalogue, results, prices, predictions, .. } = sources;
        let id = &experiment.id;
        let own = figures.iter().copied().filter(|data| data.experiment == *id);
        let has_twin =
            |data: &FigureData| figures.iter().any(|one| one.id == peak::twin_id(&data.id));
        let (mut main, mut further): (Vec<_>, Vec<_>) =
            own.partition(|data| data.adjusted.paper && !has_twin(data));
        if main.is_empty() && !further.is_empty() {
            main.push(further.remove(0));
        }
        let is_own = |one: &&Prediction| !one.is_check && one.experiment == *id;
        let predictions = Vec::from_iter(predictions.iter().filter(is_own));
        let mut said = if main.is_empty() {
            let measured = predictions.iter().find_map(|one| predictions::sentence(one));
            let open = predictions.first().map(|_| "Nothing is measured yet.".to_owned());
            Said { sentences: measured.or(open).into_iter().collect(), ..Said::default() }
        } else {
            let all = [&main[..], &further[..]].concat();
            sentences::answer(experiment, catalogue.get(id), &all, results)
        };
        let choices = Choices::of(experiment, catalogue, results, prices);
        let has_own_table = catalogue.get(id).is_some_and(|entry| !entry.answers.is_empty());
        if let Some(choices) = choices.as_ref().filter(|one| !one.is_of_panels && !has_own_table) {
            let (table, notes) = choices.narrow();
            let remark = catalogue.get(id).and_then(|entry| entry.remark.clone());
            (said.table, said.notes) = (Some(table), notes.into_iter().chain(remark).collect());
        }
        let question = catalogue.question(id).map(str::to_owned);
        let question = question.unwrap_or_else(|| match &experiment.title {
            title if title == id => id.clone(),
            title => format!("{id}: {title}"),
        });
        Self { experiment, question, said, main, further, choices, predictions }
    }

    /// What one of its figures shows; empty if the answer has said that.
    pub fn finding(&self, figure: &FigureData) -> String {
        let is_told = self.main.first().is_some_and(|main| main.id == figure.id);
        if is_told { String::new() } else { sentences::finding(figure) }
    }

    /// Its table of configurations with all columns, and the notes on them.
    pub fn whole_table(&self) -> Option<(Table, String)> {
        let choices = self.choices.as_ref()?;
        Some((choices.table.without_empty_columns(), choices.notes()))
    }

    /// The answer for a terminal, which ends with an empty line.
    fn plain(&self) -> String {
        let indented = |text: &String| {
            String::from_iter(
                wrapped(&one_line(text), WIDTH).iter().map(|line| format!("  {line}\n")),
            )
        };
        let Said { sentences, table, notes } = &self.said;
        let mut text = format!("{}\n", one_line(&self.question));
        text.extend(sentences.iter().map(indented));
        if let Some(table) = table {
            text += "\n";
            text.extend(table.plain().lines().map(|line| format!("  {line}\n")));
        }
        if !notes.is_empty() {
            text += "\n";
            text += &indented(&notes.join(" "));
        }
        text + "\n"
    }
}

/// The answers for a terminal, with the tally of the predictions. Those that failed are listed, and
/// all if there is one question.
pub(crate) fn plain(answers: &[Answered<'_>], all: &[Prediction], budget: Option<&str>) -> String {
    let mut text = String::from_iter(answers.iter().map(Answered::plain));
    let mut listed = Vec::from_iter(answers.iter().flat_map(|one| one.predictions.iter().copied()));
    listed.retain(|one| answers.len() == 1 || one.outcome.has_failed());
    if !listed.is_empty() {
        text += &predictions::brief_table(&listed).plain();
        text += "\n";
    }
    let more = budget.map(|budget| format!("To decide more, go on with --budget {budget}."));
    text.extend(predictions::tallies(all).into_iter().chain(more).map(|line| line + "\n"));
    text
}
