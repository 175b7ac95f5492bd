//! The comparison of two runs' predictions, as a table for the terminal.

use super::predictions::verdict_word;
use crate::analysis::predictions::Decided;
use crate::analysis::reproduction::{Agreement, Reproduction};
use crate::format::listed;
use crate::format::table::{Field, Table};
use distkv_store::system::quoting::one_line;
use std::collections::{BTreeMap, BTreeSet};

/// Formats the comparison as a table for the terminal, followed by the tolerance and a count of the
/// results.
pub fn reproduction_table(rows: &[Reproduction]) -> String {
    let headings = ["first", "verdict", "second", "verdict", "result", "prediction"];
    let mut text = Table::for_people(headings, rows.iter().map(fields)).plain();
    let differing: BTreeSet<&String> = rows.iter().flat_map(|row| &row.differing).collect();
    if !differing.is_empty() {
        let keys: Vec<&String> = differing.into_iter().collect();
        let keys = listed(&keys);
        text += &one_line(&format!("The setups differ in {keys}; --json has the values."));
        text += "\n";
    }
    text + &tally_line(rows)
}

fn fields(row: &Reproduction) -> Vec<Field> {
    let mut fields = Vec::new();
    fields.extend(ratio_and_verdict(Some(&row.first)));
    fields.extend(ratio_and_verdict(row.second.as_ref()));
    fields.push(Field::plain(agreement_words(row.agreement)));
    fields.push(Field::Text(format!("{} ({})", row.name, row.first.threshold)));
    fields
}

fn ratio_and_verdict(claim: Option<&Decided>) -> [Field; 2] {
    let Some(claim) = claim else { return [Field::Empty, Field::Empty] };
    [claim.ratio.map_or(Field::Empty, Field::Number), Field::Text(verdict_word(claim.outcome()))]
}

fn tally_line(rows: &[Reproduction]) -> String {
    let mut tally: BTreeMap<Agreement, usize> = BTreeMap::new();
    for row in rows {
        *tally.entry(row.agreement).or_default() += 1;
    }
    let counts: Vec<String> = tally
        .into_iter()
        .map(|(agreement, count)| format!("{count} {}", agreement_words(agreement)))
        .collect();
    let percent = rows.first().map_or(0.0, |row| (row.tolerance * 1e3).round() / 10.0);
    format!("With a tolerance of {percent} %: {}.\n", counts.join(", "))
}

const fn agreement_words(agreement: Agreement) -> &'static str {
    match agreement {
        Agreement::Reproduced => "reproduced",
        Agreement::NotReproduced => "NOT reproduced",
        Agreement::Undecided => "undecided",
        Agreement::NotMeasured => "not measured",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::predictions::claims_json;
    use crate::analysis::reproduction::{ComparedRun, Setups, compare};
    use serde_json::{Value, json};

    /// A run with one prediction for each ratio.
    fn run(ratios: &[f64]) -> ComparedRun {
        let mut rows = Vec::new();
        for (index, ratio) in ratios.iter().enumerate() {
            rows.push(json!({
                "id": format!("T{index}"), "experiment": "E1", "threshold": "at least 2",
                "verdict": "holds", "ratio": ratio, "interval": [ratio - 0.05, ratio + 0.05],
                "pairs": 6,
            }));
        }
        let predictions = claims_json::read(&Value::from(rows).to_string()).unwrap();
        ComparedRun { predictions, setups: Setups::default() }
    }

    #[test]
    fn wording() {
        let mut rows = compare(&run(&[2.1; 5]), &run(&[3.0, 2.1, 2.45, 2.2]), 0.15);
        rows[0].differing = ["cores".to_owned(), "links".to_owned()].into();
        insta::assert_snapshot!(reproduction_table(&rows));
    }
}
