//! Fills the placeholders in the sentences of an experiment file.

use super::phrases::{self, Sign};
use crate::analysis::comparison::{Comparison, Outcome};
use crate::analysis::dataset::{Condition, Dataset};
use crate::analysis::quantities::Facts;
use crate::comparisons::Standing;
use crate::format::{Bounded, capitalised, listed};
use crate::trials::ParameterList;
use distkv_experiment::quantities::{PairFact, Quantity};
use distkv_experiment::text;

/// More points than these are counted instead of listed.
const LISTED_POINTS_MAX: usize = 3;

/// What the placeholders of one block stand for.
#[derive(Clone, Copy)]
pub struct Placeholders<'a, 'p> {
    pub dataset: &'a Dataset<'a>,
    /// The values that the block selects.
    pub at: &'a ParameterList,
    pub comparison: &'a Comparison,
    pub facts: &'a Facts<'p>,
}

impl Placeholders<'_, '_> {
    /// Returns `template` with its placeholders filled; None if the run lacks one of their numbers.
    pub fn fill(&self, template: &str) -> Option<String> {
        let mut filled = String::new();
        let mut rest = template;
        while let Some((before, inside)) = rest.split_once('{')
            && let Some((name, after)) = inside.split_once('}')
        {
            filled.push_str(before);
            // The sign of a factor belongs to both ends of a range: "2.5x to 2.9x".
            let unsigned = after.strip_prefix(['x', '\u{d7}']).filter(|_| is_factor(name));
            rest = unsigned.unwrap_or(after);
            let text =
                self.text(name, if unsigned.is_some() { Sign::Times } else { Sign::None })?;
            let begins_sentence = filled.is_empty() || filled.ends_with(". ");
            filled.push_str(&if begins_sentence { capitalised(&text) } else { text });
        }
        filled.push_str(rest);
        Some(match self.noise_remark(template) {
            Some(remark) => format!("{filled} {remark}"),
            None => filled,
        })
    }

    /// The text of the placeholder `name`, in which `sign` follows each factor.
    pub fn text(&self, name: &str, sign: Sign) -> Option<String> {
        let Self { dataset, comparison, .. } = *self;
        let (best, first, last) =
            (comparison.best(), comparison.outcomes.first()?, comparison.outcomes.last()?);
        // One side of a point is a lower bound if it makes the ratio this `bound`.
        let side = |point: &Outcome, value: f64, bound: Bounded| {
            let bounded = Bounded::new(point.ratio.bounded == bound, false);
            format!("{}{}", bounded.sign(), phrases::value(dataset, value, sign))
        };
        let value = |point: &Outcome| side(point, point.value, Bounded::AtLeast);
        let over_value = |point: &Outcome| side(point, point.reference_value, Bounded::AtMost);
        Some(match name {
            "of" => comparison.subject.clone(),
            "over" => comparison.reference.clone(),
            "what" => phrases::measure(dataset),
            "at" => self.selected_conditions(),
            "best_at" => self.place(comparison.best()),
            "worst_at" => self.place(comparison.worst()),
            "lowest_at" => self.place(comparison.lowest()),
            "highest_at" => self.place(comparison.highest()),
            "others_at" => self.places_not_ahead(),
            "from" => {
                let conditions = &comparison.deciding_points()[0].conditions;
                phrases::scenario(dataset, conditions.get(..1).unwrap_or_default())
            }
            "first_at" => self.place(first),
            "last_at" => self.place(last),
            "value" => value(best),
            "first_value" => value(first),
            "last_value" => value(last),
            "over_value" => over_value(best),
            "first_over_value" => over_value(first),
            "last_over_value" => over_value(last),
            _ => match self.factor(name, sign) {
                Some(factor) => factor,
                None => phrases::amounts(&self.facts.amounts(&Quantity::named(name)?)?, sign)?,
            },
        })
    }

    /// None unless the placeholder `name` stands for a ratio or a range of them.
    fn factor(&self, name: &str, sign: Sign) -> Option<String> {
        let comparison = self.comparison;
        let points = match name {
            "ratio" => comparison.deciding_points(),
            "range" => comparison.outcomes.iter().collect(),
            "first" => vec![comparison.outcomes.first()?],
            "last" => vec![comparison.outcomes.last()?],
            "best" => vec![comparison.best()],
            "worst" => vec![comparison.worst()],
            "lowest" => vec![comparison.lowest()],
            "highest" => vec![comparison.highest()],
            _ => return None,
        };
        Some(phrases::ratios(&points, sign))
    }

    /// The lowest and the highest ratio are quoted whatever their intervals are. Returns a sentence
    /// on those in `template` that do not differ significantly from 1.
    fn noise_remark(&self, template: &str) -> Option<String> {
        let comparison = self.comparison;
        let mut ratios = Vec::new();
        for (name, point) in
            [("{lowest}", comparison.lowest()), ("{highest}", comparison.highest())]
        {
            if template.contains(name) && point.standing() == Standing::Uncertain {
                ratios.push(phrases::ratios(&[point], Sign::Times));
            }
        }
        ratios.dedup();
        Some(text!("answer-ratio-is-noise", ratio = ratios.first()?, count = ratios.len()))
    }

    fn selected_conditions(&self) -> String {
        let mut conditions = Vec::new();
        for (key, wanted) in self.at.iter() {
            let values = wanted.as_array().map_or(std::slice::from_ref(wanted), Vec::as_slice);
            conditions.extend(values.iter().map(|value| Condition::from_parameter(key, value)));
        }
        phrases::scenario(self.dataset, &conditions)
    }

    fn place(&self, point: &Outcome) -> String {
        phrases::scenario(self.dataset, &self.comparison.own_conditions(point))
    }

    fn places_not_ahead(&self) -> String {
        let points = self.comparison.outcomes.iter();
        let others = points.filter(|point| point.standing() != Standing::Ahead);
        let places: Vec<String> = others.map(|point| self.place(point)).collect();
        if places.len() > LISTED_POINTS_MAX {
            return text!("answer-point-count", count = places.len());
        }
        listed(&places)
    }
}

fn is_factor(name: &str) -> bool {
    ["ratio", "best", "worst", "lowest", "highest"].contains(&name)
        || matches!(
            Quantity::named(name),
            Some(Quantity::OfPair(
                PairFact::Range | PairFact::First | PairFact::Last | PairFact::Model
            ))
        )
}
