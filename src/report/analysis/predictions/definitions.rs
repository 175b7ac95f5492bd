//! The definitions of predictions and sanity checks, as `claims.toml` states them.
//!
//! A claim compares a ratio of one metric at two points (or one number) with a threshold that was
//! committed before the run. A check is decided in the same way but is no finding: it tests that
//! the harness and the code do what arithmetic or their design predicts.

use distkv_experiment::Trial as PlannedTrial;
use distkv_experiment::language::{in_english, resolve};
use distkv_experiment::metric::Metric;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use thiserror::Error;

/// The values of the parameters that select a point.
pub(super) type Select = BTreeMap<String, toml::Value>;

/// The predictions and sanity checks in `claims.toml`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Claims {
    /// The predictions and sanity checks, in the order of the file.
    pub claims: Vec<Claim>,
}

/// A prediction or sanity check: a statement about an experiment, with the threshold that decides
/// it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Claim {
    /// The name by which reports and `--only` refer to it. It defaults to the id.
    #[serde(default)]
    pub name: String,
    /// A second name, which a file may give. It only selects the prediction.
    id: Option<String>,
    /// The statement of the prediction.
    pub claim: String,
    /// The sentence that states the result, with `{}` as a placeholder for the ratio.
    pub answer: Option<String>,
    /// The source of the prediction.
    pub source: String,
    /// The experiment whose trials decide the prediction.
    pub experiment: String,
    /// The metric that is compared.
    pub metric: Metric,
    /// The parameters that both points share.
    #[serde(default)]
    pub at: Select,
    /// Parameters of the point in the numerator.
    pub above: Select,
    /// Parameters of the point in the denominator, or `None` if the metric itself is compared with
    /// the threshold.
    #[serde(default)]
    pub below: Option<Select>,
    /// The side of the threshold on which the ratio must be.
    pub direction: Direction,
    /// The threshold for the ratio, or for the metric itself.
    pub threshold: f64,
    /// True for a sanity check, which is not reported as a finding. A sanity check states how the
    /// harness or the implementation must behave, or repeats another prediction.
    #[serde(default)]
    pub check: bool,
    /// The analytical bound on the ratio, or on the metric itself.
    #[serde(default)]
    pub bound: Option<f64>,
}

/// The side of the threshold on which a prediction holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Direction {
    /// At or above the threshold.
    AtLeast,
    /// At or below the threshold.
    AtMost,
}

/// An error from reading a prediction file or a price file.
#[derive(Debug, Error)]
#[error("{file}: {reason}")]
pub struct ClaimsFileError {
    /// Name of the file.
    pub file: String,
    /// A description of the problem and its location.
    pub reason: String,
}

impl Claims {
    /// Returns the predictions that are built into the binary.
    pub fn built_in() -> Result<Self, ClaimsFileError> {
        let text = distkv_experiment::BUILT_IN_CLAIMS;
        Self::parse("experiments/claims/claims.toml", text)
    }

    /// Parses a prediction file. `file` identifies it in error messages.
    pub fn parse(file: &str, text: &str) -> Result<Self, ClaimsFileError> {
        parse(text)
            .map_err(|error| ClaimsFileError { file: file.to_owned(), reason: error.to_string() })
    }

    /// Returns true if a prediction or sanity check needs this trial. Sanity checks need only the
    /// first `CHECK_REPEATS` repetitions of each point.
    pub fn need(&self, trial: &PlannedTrial) -> bool {
        self.claims.iter().any(|claim| {
            let is_wanted = !claim.check || trial.repeat < CHECK_REPEATS;
            is_wanted && claim.is_about(trial)
        })
    }

    /// The number of claims that are no checks.
    pub(crate) fn prediction_count(&self) -> usize {
        self.claims.len() - self.check_count()
    }

    pub(crate) fn check_count(&self) -> usize {
        self.claims.iter().filter(|claim| claim.check).count()
    }
}

impl Claim {
    /// True if `name` selects it.
    pub(crate) fn is_named(&self, name: &str) -> bool {
        std::iter::once(&self.name).chain(&self.id).any(|own| own.eq_ignore_ascii_case(name))
    }

    /// The parameters that select each of its points.
    pub(crate) fn sides(&self) -> Vec<Select> {
        let mut sides = vec![self.side(&self.above)];
        if let Some(below) = &self.below {
            sides.push(self.side(below));
        }
        sides
    }

    fn side(&self, select: &Select) -> Select {
        let mut side = self.at.clone();
        side.extend(select.clone());
        side
    }

    /// True if the trial is of one of its points.
    fn is_about(&self, trial: &PlannedTrial) -> bool {
        if self.experiment != trial.experiment {
            return false;
        }
        self.sides().iter().any(|side| trial.config.has(side))
    }
}

/// Why the text of a claims file is refused.
#[derive(Debug, Error)]
enum ParseError {
    #[error(transparent)]
    Toml(#[from] toml::de::Error),
    #[error("prediction {number} needs a name")]
    NoName { number: usize },
    #[error("{name}: bound must be above 0")]
    BoundNotPositive { name: String },
    #[error("{name}: answer needs the placeholder {{}} for the ratio")]
    NoPlaceholder { name: String },
}

fn parse(text: &str) -> Result<Claims, ParseError> {
    let mut file: Claims = toml::from_str(text)?;
    for (claim, number) in file.claims.iter_mut().zip(1..) {
        if claim.name.is_empty() {
            claim.name = claim.id.take().ok_or(ParseError::NoName { number })?;
        }
        if claim.bound.is_some_and(|bound| bound.is_nan() || bound <= 0.0) {
            return Err(ParseError::BoundNotPositive { name: claim.name.clone() });
        }
        // Stored predictions are English, whatever the language of the report.
        let english = |answer: String| in_english(|| resolve(&answer)).replace("{ratio}", "{}");
        claim.claim = in_english(|| resolve(&claim.claim));
        claim.answer = claim.answer.take().map(english);
        if claim.answer.as_ref().is_some_and(|answer| !answer.contains("{}")) {
            return Err(ParseError::NoPlaceholder { name: claim.name.clone() });
        }
    }
    Ok(file)
}

/// Largest number of repeats that a check needs.
const CHECK_REPEATS: u32 = 5;

#[cfg(test)]
mod tests {
    use super::*;

    const CLAIM: &str = "[[claims]]\nname = 'fast'\nclaim = 'c'\nsource = 's'\nexperiment = 'X'\n\
        metric = 'throughput'\nabove = {}\ndirection = 'at_least'\nthreshold = 1\n";

    #[test]
    fn an_id_stands_in_for_a_missing_name_and_otherwise_only_selects() {
        let first = |text: &str| parse(text).map(|mut file| file.claims.remove(0));
        let both = first(&format!("{CLAIM}id = 'C1'")).unwrap();
        assert!(both.name == "fast" && both.is_named("c1") && both.is_named("fast"));
        assert_eq!(first(&CLAIM.replace("name =", "id =")).unwrap().name, "fast");
        let error = first(&CLAIM.replace("name = 'fast'", "")).unwrap_err();
        assert!(matches!(error, ParseError::NoName { number: 1 }), "{error}");
    }

    #[test]
    fn a_bound_must_be_positive() {
        let text = format!("{CLAIM}bound = 0.0");
        let error = parse(&text).unwrap_err();
        assert!(
            matches!(&error, ParseError::BoundNotPositive { name } if name == "fast"),
            "{error}"
        );
        let message = Claims::parse("x.toml", &text).unwrap_err().to_string();
        assert_eq!(message, format!("x.toml: {error}"));
    }

    #[test]
    fn an_answer_needs_a_placeholder() {
        let error = parse(&format!("{CLAIM}answer = 'It is fast'")).unwrap_err();
        assert!(matches!(&error, ParseError::NoPlaceholder { name } if name == "fast"), "{error}");
    }
}
