//! Fills the placeholders in the sentences of an experiment file.

use super::phrases::{self, Sign};
use crate::analysis::comparison::{Comparison, Outcome};
use crate::analysis::dataset::{Condition, Dataset};
use crate::comparisons::Standing;
use crate::format::{Bounded, capitalised, listed};
use crate::trials::ParameterList;
use distkv_experiment::text;

/// More points than these are counted instead of listed.
const LISTED_POINTS_MAX: usize = 3;

/// What the placeholders of one block stand for.
#[derive(Clone, Copy)]
pub struct Placeholders<'a> {
    pub dataset: &'a Dataset<'a>,
    /// The values that the block selects.
    pub at: &'a ParameterList,
    pub comparison: &'a Comparison,
}

impl Placeholders<'_> {
    /// Returns `template` with its placeholders filled. Any other name in braces stays as it is.
    pub fn fill(&self, template: &str) -> String {
        let mut filled = String::new();
        let mut rest = template;
        while let Some((before, inside)) = rest.split_once('{')
            && let Some((name, after)) = inside.split_once('}')
        {
            filled.push_str(before);
            rest = after;
            let mut text = self.text(name, Sign::None).unwrap_or_else(|| format!("{{{name}}}"));
            // The sign of a factor belongs to both ends of a range: "2.5x to 2.9x".
            if let Some(unsigned) = after.strip_prefix(['x', '\u{d7}'])
                && let Some(factor) = self.factor(name, Sign::Times)
            {
                (text, rest) = (factor, unsigned);
            }
            let begins_sentence = filled.is_empty() || filled.ends_with(". ");
            filled.push_str(&if begins_sentence { capitalised(&text) } else { text });
        }
        filled.push_str(rest);
        match self.noise_remark(template) {
            Some(remark) => format!("{filled} {remark}"),
            None => filled,
        }
    }

    /// The text of the placeholder `name`, in which `sign` follows each factor.
    pub fn text(&self, name: &str, sign: Sign) -> Option<String> {
        let Self { dataset, comparison, .. } = *self;
        // A side of the best point is a lower bound if it makes the ratio this `bound`.
        let value = |value: f64, bound: Bounded| {
            let bounded = Bounded::new(comparison.best().ratio.bounded == bound, false);
            format!("{}{}", bounded.sign(), phrases::value(dataset, value, sign))
        };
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
            "value" => value(comparison.best().value, Bounded::AtLeast),
            "over_value" => value(comparison.best().reference_value, Bounded::AtMost),
            _ => self.factor(name, sign)?,
        })
    }

    /// None unless the placeholder `name` stands for a ratio or a range of them.
    fn factor(&self, name: &str, sign: Sign) -> Option<String> {
        let comparison = self.comparison;
        let points = match name {
            "ratio" => comparison.deciding_points(),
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
