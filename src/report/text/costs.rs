//! The table of what an operation costs at each point of an experiment.

use crate::analysis::costs::{CostRow, Prices, cost_rows};
use crate::format::ratio_text;
use crate::format::table::{Field, Table};
use crate::names::{condition_text, policy_text};
use crate::points::Point;
use distkv_experiment::terms::coded_system_name;
use distkv_experiment::{Experiment, text};

/// The cost of an operation at every point; None if no point can be compared with the baseline.
pub fn cost_table(
    experiment: &Experiment,
    points: &[&Point<'_>],
    prices: &Prices,
) -> Option<Table> {
    let baseline = experiment.baseline.as_deref()?;
    let rows = cost_rows(experiment, points, prices)?;
    let currency = &prices.currency;
    let headings = [
        text!("costs-configuration"),
        text!("costs-cpu"),
        text!("costs-written"),
        text!("costs-sent"),
        text!("costs-of-million", currency = currency),
        text!("answer-relative-column", baseline = policy_text(baseline)),
        text!("costs-of-month", currency = currency),
    ];
    Some(Table::for_people(headings, rows.iter().map(|row| fields(row, prices))))
}

fn fields(row: &CostRow, prices: &Prices) -> Vec<Field> {
    let relative_price = match &row.ratio {
        Some(ratio) => Field::Text(ratio_text(&ratio.estimate)),
        None if row.has_baseline => number_or_unknown(None),
        None => Field::Empty,
    };
    vec![
        Field::Text(point_name(row)),
        Field::Number(row.cost.cpu_us),
        Field::Number(row.cost.written_bytes),
        number_or_unknown(row.cost.sent_bytes),
        number_or_unknown(prices.of_million(&row.cost)),
        relative_price,
        number_or_unknown(prices.of_month(&row.cost)),
    ]
}

fn point_name(row: &CostRow) -> String {
    let text = |key: &str| row.parameters.get(key)?.as_str();
    let system = text("policy").zip(text("code"));
    let mut parts: Vec<String> =
        system.iter().map(|(policy, code)| coded_system_name(policy, code)).collect();
    for (key, value) in row.parameters.iter() {
        let is_named = system.is_some() && ["policy", "code"].contains(&key);
        if !is_named && !IMPLIED_BY_POLICY.contains(&key) {
            parts.push(condition_text(key, value));
        }
    }
    parts.retain(|part| !part.is_empty());
    parts.join(", ")
}

/// People read NaN as an unknown number.
fn number_or_unknown(number: Option<f64>) -> Field {
    Field::Number(number.unwrap_or(f64::NAN))
}

/// The policy of another store is its name, so these parameters add nothing.
const IMPLIED_BY_POLICY: [&str; 3] = ["command", "needs", "store"];

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples;
    use crate::points::PointTable;
    use crate::trials::Trial;

    #[test]
    fn wording() {
        let experiment = samples::experiment("x = 'value_bytes'\ny = 'throughput'");
        let mut results = samples::results(&[(1000, 0.0)]);
        samples::add_third_repeat(&mut results);
        let trials = Trial::from_results(&results);
        let points = PointTable::new(&trials);
        let table = cost_table(&experiment, &points.of("X"), &Prices::built_in().unwrap()).unwrap();
        insta::assert_snapshot!(table.markdown());
    }
}
