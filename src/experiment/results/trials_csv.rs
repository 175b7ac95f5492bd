//! The file `trials.csv`, which has one row for each trial of a run.
//!
//! Every run has the same columns: the provenance, the parameters and the measurements. A cell
//! holds a name, or a number in the unit that ends the column's name (s, bytes or bit/s; a share is
//! a fraction from 0 to 1). A cell is empty if the trial lacks the value, and all measurements of
//! an invalid trial are empty.

use super::atomic_file::{ResultError, write_generated};
use crate::model::metric::table::METRICS;
use crate::model::metric::{Metric, QUANTILES};
use crate::model::parallel;
use crate::model::parameters::PARAMETERS;
use crate::model::quantity::OPERATION_KINDS;
use crate::model::remarks::Assessment;
use crate::model::result::TrialResult;
use distkv_bench::Phase;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// Writes `<folder>/trials.csv`, sorted by experiment, repetition and id, and returns its path.
pub fn write<'a>(
    folder: &Path,
    results: impl IntoIterator<Item = &'a TrialResult>,
) -> Result<PathBuf, ResultError> {
    let path = folder.join("trials.csv");
    write_generated(&path, text(results).as_bytes())?;
    Ok(path)
}

/// Returns the contents of `trials.csv` for `results`.
pub fn text<'a>(results: impl IntoIterator<Item = &'a TrialResult>) -> String {
    sorted_text(results.into_iter().collect())
}

/// This is not generic, so that it is compiled with the optimisation of this crate.
fn sorted_text(mut sorted: Vec<&TrialResult>) -> String {
    sorted.sort_by_key(|&result| (&result.trial.experiment, result.trial.repeat, &result.id));
    let (names, contents): (Vec<_>, Vec<_>) = columns().into_iter().unzip();
    let header = [ORIGIN.map(str::to_owned).to_vec(), names].concat();
    csv_text(header, parallel::map(sorted, |result| row(result, &contents)).into_iter())
}

/// Columns for the origin of the numbers.
pub(super) const ORIGIN: [&str; 10] = [
    "experiment",
    "repeat",
    "id",
    "valid",
    "invalid_reason",
    "simulated",
    "started_at",
    "commit",
    "source",
    "cpu_model",
];

fn origin(result: &TrialResult) -> [String; ORIGIN.len()] {
    let (trial, from) = (&result.trial, &result.provenance);
    [
        trial.experiment.clone(),
        trial.repeat.to_string(),
        result.id.clone(),
        u8::from(result.is_valid()).to_string(),
        result.invalid_reasons.join("; "),
        u8::from(from.simulated).to_string(),
        from.started_at.clone(),
        from.commit.clone(),
        from.source.clone().unwrap_or_default(),
        from.cpu_model.clone(),
    ]
}

/// Endings of parameters in another unit than the table's: the ending, that of the column, and the
/// divisor.
const BASE_UNITS: [(&str, &str, f64); 3] =
    [("_ms", "_s", 1e3), ("_mbit", "_bit_per_s", 1e-6), ("_percent", "_share", 100.0)];

/// What a column after those of [`ORIGIN`] holds. A number is the divisor of its values.
pub(super) enum Content {
    /// The k or the m of the code.
    Shards(usize),
    Parameter(&'static str, f64),
    Metric(Metric, f64),
    /// The number of operations of one kind.
    Count(&'static str),
    /// The mean latency of one kind of operation.
    Mean(&'static str),
    /// The marks of the trial, and what limited it.
    Notes,
}

/// The columns after those of [`ORIGIN`], by the groups that the tables give them, so that a new column
/// moves no other. Group 0 has parameters in base units, which group 1 repeats as files write them.
pub(super) fn columns() -> Vec<(String, Content)> {
    let mut all = vec![
        (0, "data_shards".to_owned(), Content::Shards(0)),
        (0, "parity_shards".to_owned(), Content::Shards(1)),
        (NOTES_GROUP, "notes".to_owned(), Content::Notes),
    ];
    let mut parameters = PARAMETERS.to_vec();
    parameters.sort_by_key(|row| row.name);
    for row in parameters.iter().filter(|row| row.column_group == 0 && row.name != "code") {
        let base = BASE_UNITS.iter().find_map(|(ending, unit, divisor)| {
            Some((format!("{}{unit}", row.name.strip_suffix(ending)?), *divisor))
        });
        let (name, divisor) = base.unwrap_or((row.name.to_owned(), 1.0));
        all.push((0, name, Content::Parameter(row.name, divisor)));
    }
    all.extend(METRICS.iter().filter_map(|row| {
        let (group, name, divisor) = row.column?;
        Some((group, name.to_owned(), Content::Metric(row.metric(), divisor)))
    }));
    for kind in OPERATION_KINDS {
        all.push((0, format!("{kind}_count"), Content::Count(kind)));
        all.push((0, format!("{kind}_mean_s"), Content::Mean(kind)));
        for (_, quantile, _) in QUANTILES {
            let metric = Metric::Latency { operation: kind.to_owned(), quantile };
            all.push((0, format!("{metric}_s"), Content::Metric(metric, 1e3)));
        }
    }
    parameters.retain(|row| all.iter().all(|column| column.1 != row.name));
    for row in parameters {
        all.push((row.column_group.max(1), row.name.to_owned(), Content::Parameter(row.name, 1.0)));
    }
    all.sort_by_key(|column| column.0);
    all.into_iter().map(|(_, name, content)| (name, content)).collect()
}

fn parameter_cell(value: Value, divisor: f64) -> String {
    match value {
        Value::Number(number) if divisor == 1.0 && !number.is_f64() => number.to_string(),
        Value::Number(number) => cell(number.as_f64().map(|number| number / divisor)),
        Value::Bool(is_so) => u8::from(is_so).to_string(),
        Value::String(text) => text,
        Value::Array(steps) if steps.is_empty() => String::new(),
        Value::Array(all) if divisor != 1.0 => {
            Value::from_iter(all.iter().map(|one| Some(one.as_f64()? / divisor))).to_string()
        }
        other @ (Value::Null | Value::Array(_) | Value::Object(_)) => other.to_string(),
    }
}

fn row(result: &TrialResult, contents: &[Content]) -> Vec<String> {
    let config = &result.trial.config;
    let valid = result.is_valid().then_some(result);
    let parameters = config.by_name();
    let latency = |kind: &str| {
        valid?.phase(Phase::Run)?.latency.get(kind).filter(|summary| summary.count > 0)
    };
    let cells = contents.iter().map(|content| match content {
        Content::Shards(at) => config.code.split('+').nth(*at).unwrap_or_default().to_owned(),
        Content::Parameter(name, divisor) => parameter_cell(parameters[*name].clone(), *divisor),
        Content::Metric(metric, divisor) => {
            cell(valid.and_then(|result| Some(metric.known_of(result)? / divisor)))
        }
        Content::Notes => {
            valid.map(|result| Assessment::new(result).notes.join("; ")).unwrap_or_default()
        }
        Content::Count(kind) => cell(latency(kind).map(|summary| summary.count as f64)),
        Content::Mean(kind) => cell(latency(kind).map(|summary| summary.mean_us / 1e6)),
    });
    origin(result).into_iter().chain(cells).collect()
}

/// A number with twelve digits. A change of unit leaves noise in the digits after them.
fn cell(number: Option<f64>) -> String {
    let Some(number) = number.filter(|number| number.is_finite()) else { return String::new() };
    format!("{number:.11e}").parse().unwrap_or(number).to_string()
}

/// Formats a table as CSV. Text that a spreadsheet would evaluate as a formula is prefixed with an
/// apostrophe.
pub fn csv_text(header: Vec<String>, rows: impl Iterator<Item = Vec<String>>) -> String {
    let guarded = |cell: String| {
        let is_formula = cell.starts_with(['=', '+', '-', '@', '\t', '\r']);
        if is_formula && cell.parse::<f64>().is_err() { format!("'{cell}") } else { cell }
    };
    let mut writer = csv::WriterBuilder::new().flexible(true).from_writer(Vec::new());
    for row in std::iter::once(header).chain(rows) {
        writer.write_record(row.into_iter().map(guarded)).expect("memory takes every write");
    }
    String::from_utf8_lossy(&writer.into_inner().expect("memory takes every write")).into_owned()
}

const NOTES_GROUP: u16 = 12;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::quantity;
    use crate::model::sample::sample;
    use crate::model::trial::Parameters;
    use std::collections::BTreeMap;

    #[test]
    fn every_trial_is_a_row_of_numbers_in_base_units() {
        let config = |delay_ms: f64| Parameters {
            delay_ms,
            rate_mbit: 200.0,
            loss_percent: 1.0,
            ..Parameters::default()
        };
        let mut results = vec![
            sample("E2", 0, config(0.1), 900),
            sample("E1", 1, config(5.0), 900),
            sample("E1", 0, config(5.0), 900),
        ];
        results[1].invalid_reasons = vec!["late, \"again\"".to_owned()];
        results[2].phases[1].numbers.insert(quantity::CLIENTS_COUNT.to_owned(), 64.0);
        let dir = tempfile::tempdir().unwrap();
        let text = std::fs::read_to_string(write(dir.path(), &results).unwrap()).unwrap();
        let lines: Vec<&str> = text.lines().collect();
        let names: Vec<&str> = lines[0].split(',').collect();
        let row = |at: usize| -> BTreeMap<&str, &str> {
            let cells: Vec<&str> = lines[at].split(',').collect();
            assert_eq!(cells.len(), names.len(), "{}", lines[at]);
            names.iter().copied().zip(cells).collect()
        };
        let (first, last) = (row(1), row(3));
        let expected = [
            ("experiment", "E1"),
            ("valid", "1"),
            ("data_shards", "3"),
            ("value_bytes", "4096"),
            ("delay_s", "0.005"),
            ("duration_s", "1.5"),
            ("rate_bit_per_s", "200000000"),
            ("loss_share", "0.01"),
            ("leader_copy", "0"),
            ("put_p50_s", "0.001647"),
            ("get_p50_s", ""),
            ("first_commit_s", "0.495"),
            ("clients_count", "64"),
        ];
        for (name, value) in expected {
            assert_eq!(first[name], value, "{name}");
        }
        assert_eq!((last["experiment"], last["delay_s"]), ("E2", "0.0001"));
        // An invalid trial has a row, too, but its measurements are left out.
        assert!(lines[2].contains(",0,\"late, \"\"again\"\"\","));
        let from_the_end = columns().into_iter().rev().zip(lines[2].rsplit(','));
        let measured = from_the_end.filter(|((_, content), _)| {
            !matches!(content, Content::Parameter(..) | Content::Shards(_))
        });
        let measured = Vec::from_iter(measured.map(|(_, cell)| cell));
        assert!(measured.len() > 60 && measured.concat().is_empty(), "{measured:?}");
        let distinct: std::collections::BTreeSet<&&str> = names.iter().collect();
        assert_eq!((distinct.len(), lines.len()), (names.len(), 4));
    }

    #[test]
    fn each_added_column_has_the_next_group() {
        let of_metrics = METRICS.iter().filter_map(|row| Some(row.column?.0));
        let groups =
            PARAMETERS.iter().map(|row| row.column_group).chain(of_metrics).chain([NOTES_GROUP]);
        let mut added = Vec::from_iter(groups.filter(|group| *group > 1));
        added.sort_unstable();
        assert_eq!(added, Vec::from_iter((2..).take(added.len())));
        let released = include_str!("../../../tests/released/labelled/trials.csv");
        assert!(text(&[]).starts_with(released.lines().next().unwrap()), "a column has moved");
    }

    #[test]
    fn a_list_has_the_unit_of_its_column_too() {
        let config = Parameters { node_delays_ms: vec![0.0, 10.0], ..Parameters::default() };
        let (names, contents): (Vec<_>, Vec<_>) = columns().into_iter().unzip();
        let result = sample("E1", 0, config, 900);
        let cells = row(&result, &contents).split_off(ORIGIN.len());
        let cells = BTreeMap::from_iter(names.into_iter().zip(cells));
        assert_eq!(
            [&cells["node_delays_s"], &cells["node_delays_ms"]],
            ["[0.0,0.01]", "[0.0,10.0]"]
        );
    }

    #[test]
    fn a_text_is_no_formula_and_a_number_stays_one() {
        let mut result = sample("=1+1", 0, Parameters::default(), 900);
        result.provenance.cpu_model = "-a,b".to_owned();
        let table = text(&[result]);
        assert!(table.contains("\n'=1+1,0,") && table.contains(",\"'-a,b\","), "{table}");
        let cells = ["@x", "-0.5", "+5", "3+2", "a\rb"].map(str::to_owned).to_vec();
        assert_eq!(csv_text(cells, std::iter::empty()), "'@x,-0.5,+5,3+2,\"a\rb\"\n");
    }
}
