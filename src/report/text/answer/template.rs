//! A sentence with placeholders in braces, which a comparison fills.

use super::phrases;
use super::sentence::Sentence;
use crate::analysis::comparison::{Comparison, Outcome};
use crate::analysis::dataset::{Condition, Dataset};
use crate::comparisons::Standing;
use crate::format::Bounded;

/// More points than these are counted instead of listed.
const LISTED_POINTS_MAX: usize = 3;

#[derive(Debug)]
pub struct Template {
    parts: Vec<Part>,
    ending: String,
}

#[derive(Debug)]
enum Part {
    Text(String),
    Placeholder(Placeholder),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Placeholder {
    Of,
    Over,
    Ratio,
    Best,
    BestAt,
    Worst,
    WorstAt,
    Lowest,
    LowestAt,
    Highest,
    HighestAt,
    From,
    Value,
    OverValue,
    What,
    OthersAt,
}

impl Template {
    /// A name in braces that is no placeholder stays as it is.
    pub fn parse(text: &str) -> Self {
        let Sentence { body, ending } = Sentence::parse(text);
        let mut pieces = body.split('{');
        let mut parts = vec![Part::Text(pieces.next().unwrap_or_default().to_owned())];
        for piece in pieces {
            let (name, rest) = piece.split_once('}').unwrap_or((piece, ""));
            parts.push(match Placeholder::from_name(name) {
                Some(placeholder) => Part::Placeholder(placeholder),
                None => Part::Text(format!("{{{name}}}")),
            });
            parts.push(Part::Text(rest.to_owned()));
        }
        Self { parts, ending }
    }

    /// True if it speaks of the worst point, or of those at which the subject is not ahead.
    pub fn mentions_weak_points(&self) -> bool {
        use Placeholder::{Lowest, OthersAt, Worst, WorstAt};
        let is_weak =
            |part: &Part| matches!(part, Part::Placeholder(Worst | WorstAt | Lowest | OthersAt));
        self.parts.iter().any(is_weak)
    }

    pub fn fill(&self, dataset: &Dataset<'_>, comparison: &Comparison) -> Sentence {
        let mut body = String::new();
        for (index, part) in self.parts.iter().enumerate() {
            match part {
                Part::Text(text) => body.push_str(text),
                Part::Placeholder(placeholder) => {
                    // The sign of a factor belongs to both ends of a range: "2.5x to 2.9x".
                    let is_factor = self.parts.get(index + 1).is_some_and(Part::starts_with_x);
                    let sign = if is_factor { "x" } else { "" };
                    let text = placeholder.text(dataset, comparison, sign);
                    body.push_str(text.strip_suffix(sign).unwrap_or(&text));
                }
            }
        }
        body.push_str(&self.noise_clause(comparison));
        Sentence { body, ending: self.ending.clone() }
    }

    /// The lowest and the highest ratio are quoted whatever their intervals are. Returns a clause
    /// that names those which do not differ significantly from 1, or an empty string.
    fn noise_clause(&self, comparison: &Comparison) -> String {
        let mut ratios = Vec::new();
        for part in &self.parts {
            let point = if matches!(part, Part::Placeholder(Placeholder::Lowest)) {
                comparison.lowest()
            } else if matches!(part, Part::Placeholder(Placeholder::Highest)) {
                comparison.highest()
            } else {
                continue;
            };
            if point.standing() == Standing::Uncertain {
                ratios.push(ratio_range(&[point], "x"));
            }
        }
        ratios.dedup();
        match ratios.as_slice() {
            [] => String::new(),
            [ratio] => format!(", although {ratio} is within the noise"),
            [..] => ", although both ratios are within the noise".to_owned(),
        }
    }
}

impl Part {
    fn starts_with_x(&self) -> bool {
        matches!(self, Self::Text(text) if text.starts_with('x'))
    }
}

impl Placeholder {
    fn from_name(name: &str) -> Option<Self> {
        Some(match name {
            "of" => Self::Of,
            "over" => Self::Over,
            "ratio" => Self::Ratio,
            "best" => Self::Best,
            "best_at" => Self::BestAt,
            "worst" => Self::Worst,
            "worst_at" => Self::WorstAt,
            "lowest" => Self::Lowest,
            "lowest_at" => Self::LowestAt,
            "highest" => Self::Highest,
            "highest_at" => Self::HighestAt,
            "from" => Self::From,
            "value" => Self::Value,
            "over_value" => Self::OverValue,
            "what" => Self::What,
            "others_at" => Self::OthersAt,
            _ => return None,
        })
    }

    /// `sign` follows each factor.
    fn text(self, dataset: &Dataset<'_>, comparison: &Comparison, sign: &str) -> String {
        // A side of the best point is a lower bound if it makes the ratio this `bound`.
        let value = |value: f64, bound: Bounded| {
            let bounded = Bounded::new(comparison.best().ratio.bounded == bound, false);
            format!("{}{}", bounded.sign(), phrases::value(dataset, value))
        };
        match self {
            Self::Of => comparison.subject.clone(),
            Self::Over => comparison.reference.clone(),
            Self::Ratio => ratio_range(&comparison.deciding_points(), sign),
            Self::Best => ratio_range(&[comparison.best()], sign),
            Self::BestAt => point_text(dataset, comparison, comparison.best()),
            Self::Worst => ratio_range(&[comparison.worst()], sign),
            Self::WorstAt => point_text(dataset, comparison, comparison.worst()),
            Self::Lowest => ratio_range(&[comparison.lowest()], sign),
            Self::LowestAt => point_text(dataset, comparison, comparison.lowest()),
            Self::Highest => ratio_range(&[comparison.highest()], sign),
            Self::HighestAt => point_text(dataset, comparison, comparison.highest()),
            Self::From => {
                let conditions = &comparison.deciding_points()[0].conditions;
                phrases::scenario(dataset, conditions.get(..1).unwrap_or_default())
            }
            Self::Value => value(comparison.best().value, Bounded::AtLeast),
            Self::OverValue => value(comparison.best().reference_value, Bounded::AtMost),
            Self::What => phrases::measure(dataset),
            Self::OthersAt => points_not_ahead(dataset, comparison),
        }
    }
}

/// The range of the ratios of `points`, which says so if all are bounds on the same side.
fn ratio_range(points: &[&Outcome], sign: &str) -> String {
    let bounded = Bounded::new(
        points.iter().all(|point| point.ratio.bounded == Bounded::AtLeast),
        points.iter().all(|point| point.ratio.bounded == Bounded::AtMost),
    );
    phrases::factors(points.iter().map(|point| point.ratio.value()), bounded, sign)
}

/// The scenario of `point`, without the conditions that all points of `comparison` share.
fn point_text(dataset: &Dataset<'_>, comparison: &Comparison, point: &Outcome) -> String {
    let conditions = &point.conditions;
    let mut varying: Vec<Condition> = conditions.clone();
    varying.retain(|condition| {
        comparison.outcomes.iter().any(|other| !other.conditions.contains(condition))
    });
    phrases::scenario(dataset, if varying.is_empty() { conditions } else { &varying })
}

fn points_not_ahead(dataset: &Dataset<'_>, comparison: &Comparison) -> String {
    let points = comparison.outcomes.iter().filter(|point| point.standing() != Standing::Ahead);
    let texts: Vec<String> = points.map(|point| point_text(dataset, comparison, point)).collect();
    if texts.len() > LISTED_POINTS_MAX {
        return format!("{} points", texts.len());
    }
    texts.join(" and at ")
}
