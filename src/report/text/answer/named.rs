//! The numbers of the blocks that have a `name`. They do not depend on which sentence applies.

use super::phrases::{self, Sign};
use super::template::Placeholders;
use super::written::Blocks;
use crate::text::results::NamedResult;
use std::collections::BTreeMap;

/// The placeholders whose texts are results.
const RESULTS: [&str; 9] =
    ["best", "best_at", "worst", "worst_at", "lowest", "highest", "from", "value", "over_value"];

/// Of several blocks with one name, the first that the run has measured counts.
pub fn results(blocks: &Blocks<'_>) -> Vec<NamedResult> {
    let mut by_name: BTreeMap<&str, Option<Placeholders<'_, '_>>> = BTreeMap::new();
    for block in blocks.all() {
        if let Some(name) = &block.wording.name {
            let known = by_name.entry(name).or_default();
            *known = known.or_else(|| block.placeholders());
        }
    }
    let mut results = Vec::new();
    let mut add = |name: String, text: Option<String>| {
        results.push(NamedResult::new(name, text.unwrap_or_default()));
    };
    for (name, block) in by_name {
        add(name.to_owned(), block.map(whole_range));
        for placeholder in RESULTS {
            let text = block.and_then(|block| block.text(placeholder, Sign::Times));
            add(format!("{name}/{}", placeholder.replace('_', "-")), text);
        }
    }
    results
}

/// Unlike `{ratio}`, it includes the points that the series does not win.
fn whole_range(Placeholders { comparison, .. }: Placeholders<'_, '_>) -> String {
    let ends = [comparison.lowest(), comparison.highest()];
    let [lowest, highest] = ends.map(|point| phrases::ratios(&[point], Sign::Times));
    phrases::range(lowest, highest)
}
