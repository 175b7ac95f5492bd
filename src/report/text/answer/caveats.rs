//! The sentences for the caveats that the analysis finds.

use super::sentence::Sentence;
use super::template::Template;
use crate::analysis::caveat::Caveat;
use crate::analysis::comparison::Comparison;
use crate::analysis::dataset::Dataset;
use crate::comparisons::Weakness;

/// The sentence for a `caveat` of `comparison`.
pub fn sentence(dataset: &Dataset<'_>, comparison: &Comparison, caveat: Caveat) -> Sentence {
    let template = match caveat {
        Caveat::Weaker(found) => {
            return weakness(found, &comparison.subject, &comparison.reference);
        }
        Caveat::Behind if comparison.worst().ratio.value() == 0.0 => {
            "At {worst_at}, {of} is unavailable."
        }
        Caveat::Behind => "At {worst_at}, {of} has {worst}x the {what} of {over}.",
        Caveat::NotAhead => "It has no significant advantage at {others_at}.",
    };
    Template::parse(template).fill(dataset, comparison)
}

pub fn weakness(weakness: Weakness, subject: &str, reference: &str) -> Sentence {
    Sentence::new(match weakness {
        Weakness::StopsWithoutSite => {
            format!("A site failure can make {subject} unavailable, but not {reference}")
        }
        Weakness::ToleratesFewer { subject: tolerated, baseline } => {
            let failures = if tolerated == 1 { "failure" } else { "failures" };
            format!(
                "{subject} tolerates {tolerated} node {failures}, whereas {reference} tolerates \
                 {baseline}"
            )
        }
    })
}
