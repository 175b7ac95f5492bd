//! The sentences that an experiment file offers for its answer, its further findings and its catch.

use super::figure::PERCENTILE;
use super::quantities::{Quantity, Test};
use super::{Experiment, Values, parameter_names};
use serde::Deserialize;

/// An `[[answer]]`, `[[finding]]` or `[[catch]]` block: one comparison, and a sentence for each of its
/// outcomes.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Wording {
    /// The name under which `numbers.tex` has the numbers of the comparison.
    pub name: Option<String>,
    /// The id of the figure that has the numbers; by default the main one.
    pub figure: Option<String>,
    /// The `column` of a panel, if that figure has one for each of several metrics.
    pub panel: Option<String>,
    /// The panels that the answer's table shows; by default all.
    pub columns: Vec<String>,
    /// The series that the sentence is about; by default the best one.
    pub of: Option<String>,
    /// The series that it is compared with; by default its baseline.
    pub over: Option<String>,
    /// The points that count; by default all. `highest` and `lowest` stand for the extreme values.
    pub at: Values,
    /// True if the throughput with the given clients counts, although there are peaks.
    pub below_peak: bool,
    /// The tests that a point must pass to count.
    #[serde(rename = "where")]
    pub filter: Vec<Test>,
    /// The tests that all points must pass for the sentences below.
    pub when: Vec<Test>,
    /// The sentence if they do not, or if the run lacks a number of the usual one.
    pub instead: Option<String>,
    /// True if its sentence belongs to the summary of the chapter, and not to the answer.
    pub summary: bool,
    /// It is ahead at every point.
    pub ahead: Option<String>,
    /// It is ahead from one point of the x axis on.
    pub from: Option<String>,
    /// It is ahead at some other points only.
    pub mixed: Option<String>,
    /// It is behind at some point, and ahead at none.
    pub behind: Option<String>,
    /// It is a tie.
    pub level: Option<String>,
    /// The trials do not tell.
    pub uncertain: Option<String>,
    /// For all of these outcomes that have no sentence of their own.
    pub otherwise: Option<String>,
    /// The run has no numbers for the comparison.
    pub unmeasured: Option<String>,
}

/// A `[[situation]]` block: some points of the main figure, whose best system the summary recommends.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Situation {
    /// Its description, with the placeholders of a figure.
    pub text: String,
    /// The `column` of a panel.
    pub panel: Option<String>,
    /// The points that count, as in a [`Wording`].
    #[serde(default)]
    pub at: Values,
}

/// The key of `at` that selects the part of a timeline after so many events.
pub const PHASE: &str = "phase";

/// The names that may stand in braces in a sentence, besides those of a [`Quantity`].
const BLANKS: [&str; 23] = [
    "first_at",
    "first_value",
    "first_over_value",
    "last_at",
    "last_value",
    "last_over_value",
    "of",
    "over",
    "at",
    "ratio",
    "best",
    "best_at",
    "worst",
    "worst_at",
    "lowest",
    "lowest_at",
    "highest",
    "highest_at",
    "from",
    "value",
    "over_value",
    "what",
    "others_at",
];

impl Wording {
    /// Refuses a figure, a parameter or a blank that `experiment` does not have.
    pub(super) fn check(&self, experiment: &Experiment) -> Result<(), String> {
        if let Some(id) = self.figure.as_ref().filter(|id| !experiment.has_figure(id)) {
            return Err(format!("no [[figures]] block has the id '{id}'"));
        }
        if let Some(name) = &self.name
            && !is_result_name(name)
        {
            return Err(format!(
                "name '{name}': use lower-case letters, digits and '-', and not the word 'answer'"
            ));
        }
        check_selection(&self.at)?;
        let Self { ahead, from, mixed, behind, level, uncertain, otherwise, instead, .. } = self;
        let sentences = [ahead, from, mixed, behind, level, uncertain, otherwise, instead];
        for rest in sentences.into_iter().flatten().flat_map(|text| text.split('{').skip(1)) {
            let blank = rest.split('}').next().unwrap_or_default();
            if !BLANKS.contains(&blank) && Quantity::named(blank).is_none() {
                return Err(format!(
                    "{{{blank}}} is not a placeholder; the placeholders are {}, and quantities \
                     such as model and of_put_p99",
                    BLANKS.join(", ")
                ));
            }
        }
        if self.unmeasured.as_ref().is_some_and(|text| text.contains('{')) {
            return Err("'unmeasured' cannot contain placeholders".to_owned());
        }
        Ok(())
    }
}

/// Refuses a key of `at` that selects nothing.
pub(super) fn check_selection(at: &Values) -> Result<(), String> {
    let known = parameter_names();
    match at
        .keys()
        .find(|key| !known.contains(*key) && ![PERCENTILE, PHASE].contains(&key.as_str()))
    {
        Some(key) => Err(format!("at: '{key}' is not a parameter")),
        None => Ok(()),
    }
}

/// `answer` is taken: it names the sentences of the whole answer.
fn is_result_name(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    !name.is_empty() && name != "answer" && name.bytes().all(is_allowed)
}
