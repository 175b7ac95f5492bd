//! The numbers of the blocks that have a `name`. They do not depend on which sentence applies.

use super::phrases;
use super::template::Template;
use super::written::Blocks;
use crate::analysis::comparison::Comparison;
use crate::analysis::dataset::Dataset;
use crate::text::results::{NamedResult, UNMEASURED};
use distkv_experiment::quantity::Unit;
use std::collections::BTreeMap;

/// Unlike `{ratio}`, it includes the points that the series does not win.
const WHOLE_RANGE: &str = "{lowest}x to {highest}x";
/// What follows the name of a block, and the template of that result.
const RESULTS: [(&str, &str); 10] = [
    ("", WHOLE_RANGE),
    ("/best", "{best}x"),
    ("/best-at", "{best_at}"),
    ("/worst", "{worst}x"),
    ("/worst-at", "{worst_at}"),
    ("/lowest", "{lowest}x"),
    ("/highest", "{highest}x"),
    ("/from", "{from}"),
    ("/value", "{value}"),
    ("/over-value", "{over_value}"),
];

/// Of several blocks with one name, the first that the run has measured counts.
pub fn results(blocks: &Blocks<'_>) -> Vec<NamedResult> {
    let mut comparisons: BTreeMap<&str, Option<&(&Dataset<'_>, Comparison)>> = BTreeMap::new();
    for block in blocks.all() {
        if let Some(name) = &block.wording.name {
            let known = comparisons.entry(name).or_default();
            *known = known.or(block.comparison.as_ref());
        }
    }
    let mut results = Vec::new();
    for (name, comparison) in comparisons {
        for (suffix, template) in RESULTS {
            let text = comparison.map_or_else(
                || UNMEASURED.to_owned(),
                |(dataset, found)| fill(template, dataset, found),
            );
            results.push(NamedResult::new(format!("{name}{suffix}"), text));
        }
    }
    results
}

fn fill(template: &str, dataset: &Dataset<'_>, comparison: &Comparison) -> String {
    let text = Template::parse(template).fill(dataset, comparison).to_string();
    if template == WHOLE_RANGE
        && let Some((lowest, highest)) = text.split_once(" to ")
        && lowest == highest
    {
        return lowest.to_owned();
    }
    // In a sentence, the author of the file writes the sign of such a value.
    let is_factor = matches!(phrases::unit(dataset), Unit::Times | Unit::PerByte);
    if is_factor && template.ends_with("value}") { text + "x" } else { text }
}
