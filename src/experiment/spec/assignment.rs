//! An assignment `KEY=VALUE` for `--set`: a parameter and its value or list of values, with or
//! without units.
//!
//! With a unit, the suffix of the parameter's name may be omitted: `loss=1%` is `loss_percent=1`.

use super::load::{LOAD_SHARE, OPERATIONS_MIN, is_automatic};
use super::points::{CACHE_SHARE, DATA_BYTES, RECORDS_MAX, keys_of_files};
use super::{SpecError, unknown_key};
use crate::model::parameters::{Parameter, Parameters};
use crate::model::sites::site_list;
use crate::text;
use distkv_bench::units::{self, Unit};
use std::collections::BTreeSet;
use thiserror::Error;

/// One assignment. Its value is valid by itself, not yet together with other parameters.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Assignment {
    /// Name of a parameter, or [`REPEATS`].
    pub(super) key: String,
    /// One value or more, in the parameter's type.
    pub(super) values: Vec<toml::Value>,
    /// The assignment in its canonical form, `KEY=VALUE`.
    pub(super) text: String,
}

/// The reason why a parameter cannot have a value, whatever the other parameters are.
#[derive(Debug, Error)]
pub(super) enum TypeError {
    #[error("repeats must be a whole number above 0")]
    Repeats,
    #[error("it must be a whole number above 0")]
    Count,
    #[error("it must be a share above 0, such as 30%")]
    Share,
    #[error(transparent)]
    Mismatch(serde_json::Error),
    /// A parameter with a unit has a text as its value.
    #[error("{key} must be a number, optionally with one of the units {}", unit.examples())]
    Unit { key: String, unit: Unit, source: serde_json::Error },
}

impl Assignment {
    /// The assignment for readers, such as `1 % packet loss or 5 % packet loss`.
    pub(super) fn phrase(&self) -> String {
        let parameter = Parameter::named(&self.key);
        let values = self.values.iter().map(|value| serde_json::json!(value));
        let mut terms: Vec<String> = values.map(|value| parameter.term(&value)).collect();
        terms.retain(|term| !term.is_empty());
        let either = |others: String, last: String| text!("list-or", others = others, last = last);
        let none = || text!("title-change-to-none", parameter = parameter.name_text());
        terms.into_iter().reduce(either).unwrap_or_else(none)
    }

    pub(super) fn parse(text: &str) -> Result<Self, SpecError> {
        let text = text.trim();
        let known = keys_of_files();
        let (name, written) = split(text);
        let invalid = |reason| SpecError::Value { file: text.to_owned(), reason };
        if name == "seed" {
            return Err(invalid(
                "the run gives each repeat its own seed; choose them with --seed".to_owned(),
            ));
        }
        let items = items(name, written);
        let key = match items.iter().find_map(|item| name_by_unit(name, item, &known)) {
            Some(whole) => whole,
            None if known.contains(name) || name == REPEATS => name.to_owned(),
            None => {
                let fits = |(suffix, _): &&(&str, Unit)| known.contains(&format!("{name}{suffix}"));
                let Some((suffix, unit)) = UNITS.iter().find(fits) else {
                    return Err(unknown_key("--set", name, &known));
                };
                let units = unit.examples();
                return Err(invalid(format!(
                    "give the number a unit ({units}), or write {name}{suffix}"
                )));
            }
        };
        let mut values = Vec::new();
        let mut texts = Vec::new();
        for item in items {
            let value = typed(&key, &item).map_err(|error| invalid(error.to_string()))?;
            if !values.contains(&value) {
                let is_number = value.is_integer() || value.is_float();
                texts.push(if is_number { value.to_string() } else { item });
                values.push(value);
            }
        }
        let list = texts.join(if key == SITES { ";" } else { "," });
        Ok(Self { text: format!("{key}={list}"), key, values })
    }
}

/// True if `assignment`, as `--set` takes it, sets the number of repeats.
pub fn sets_repeats(assignment: &str) -> bool {
    // This key has no unit, and so only one spelling.
    let (name, _) = split(assignment);
    name == REPEATS
}

/// The name and the value of an assignment, as they are written.
fn split(text: &str) -> (&str, &str) {
    let (name, value) = text.split_once('=').unwrap_or((text, ""));
    (name.trim(), value.trim())
}

/// The items of a list, at least one. Commas separate them, and so do spaces between numbers.
fn items(key: &str, written: &str) -> Vec<String> {
    let is_array =
        Parameters::default().by_name().get(key).is_some_and(|default| default.is_array());
    if is_array && written.starts_with(|first: char| first.is_ascii_digit()) {
        return vec![format!("[{written}]")];
    }
    if key == SITES {
        // Each item is a list itself.
        return written.split(';').map(str::to_owned).collect();
    }
    if is_array || Parameter::named(key).is_verbatim || key == REPEATS {
        return vec![written.to_owned()];
    }
    let is_number = |word: &str| word.starts_with(|first: char| first.is_ascii_digit());
    let mut items: Vec<String> = Vec::new();
    for part in written.trim_matches(['[', ']']).split(',').map(str::trim) {
        if key == "workload" || !is_number(part) {
            if !part.is_empty() {
                items.push(part.to_owned());
            }
            continue;
        }
        for word in part.split_whitespace() {
            // A unit belongs to its number, and so do the parts of `3 + 2`.
            match items.last_mut() {
                Some(last) if !is_number(word) || last.ends_with('+') => last.push_str(word),
                Some(_) | None => items.push(word.to_owned()),
            }
        }
    }
    if items.is_empty() { vec![written.to_owned()] } else { items }
}

/// The value that is `written`, in the type and the unit of the parameter `key`.
fn typed(key: &str, written: &str) -> Result<toml::Value, TypeError> {
    let value = in_own_unit(key, written.trim_matches('"')).unwrap_or_else(|| parse_value(written));
    // A string may look like a number: `label=2`.
    let name = toml::Value::String(written.to_owned());
    match check_type(key, &value) {
        Ok(()) => Ok(value),
        Err(_) if check_type(key, &name).is_ok() => Ok(name),
        Err(error) => Err(error),
    }
}

pub(super) const SITES: &str = "sites";

/// Key for the number of repeats of every trial. It is set like a parameter, but is not one.
pub(super) const REPEATS: &str = "repeats";

/// Checks that `key` can have this value, whatever the other parameters are.
pub(super) fn check_type(key: &str, value: &toml::Value) -> Result<(), TypeError> {
    if key == REPEATS {
        let count = value.as_integer().and_then(|count| u32::try_from(count).ok());
        let is_count = count.is_some_and(|count| count > 0);
        return if is_count { Ok(()) } else { Err(TypeError::Repeats) };
    }
    if is_automatic(key, value) {
        return Ok(());
    }
    if [CACHE_SHARE, LOAD_SHARE].contains(&key) {
        let is_share = serde_json::json!(value).as_f64().is_some_and(|share| share > 0.0);
        return if is_share { Ok(()) } else { Err(TypeError::Share) };
    }
    if [DATA_BYTES, RECORDS_MAX, OPERATIONS_MIN].contains(&key) {
        let is_count = value.as_integer().is_some_and(|count| count > 0);
        return if is_count { Ok(()) } else { Err(TypeError::Count) };
    }
    let alone = serde_json::json!({ key: value });
    let Err(source) = serde_json::from_value::<Parameters>(alone) else { return Ok(()) };
    match UNITS.iter().find(|(suffix, _)| key.ends_with(suffix)) {
        Some((_, unit)) if value.is_str() => {
            Err(TypeError::Unit { key: key.to_owned(), unit: *unit, source })
        }
        Some(_) | None => Err(TypeError::Mismatch(source)),
    }
}

/// The name of the parameter, if `written` is a number with a unit that fits: `key`, or `key` with the
/// suffix for the unit.
fn name_by_unit(key: &str, written: &str, known: &BTreeSet<String>) -> Option<String> {
    let written = written.trim_matches('"');
    UNITS.iter().find_map(|(suffix, _)| {
        let whole = if key.ends_with(suffix) { key.to_owned() } else { format!("{key}{suffix}") };
        let fits = in_own_unit(&whole, written).is_some() && known.contains(&whole);
        fits.then_some(whole)
    })
}

/// The number in the unit of the parameter `key`, if `written` is one with a unit that fits. Sites get
/// their one spelling.
fn in_own_unit(key: &str, written: &str) -> Option<toml::Value> {
    if Parameter::named(key).is_count || key == RECORDS_MAX {
        return units::count(written).map(|count| shortest(count as f64));
    }
    if key == SITES || key.ends_with("_site") {
        return Some(site_list(written).into());
    }
    let (_, unit) = UNITS.iter().find(|(suffix, _)| key.ends_with(suffix))?;
    unit.read(&written.replace('_', "")).map(shortest)
}

/// Replaces a number with a unit, or those in a list, by numbers in the unit of the parameter
/// `key`.
pub(super) fn convert_units(key: &str, value: &mut toml::Value) {
    if let Some(number) = value.as_str().and_then(|written| in_own_unit(key, written)) {
        *value = number;
    }
    if let Some(items) = value.as_array_mut() {
        for item in items {
            convert_units(key, item);
        }
    }
}

/// An integer if the number is whole, because most parameters accept only integers.
pub(super) fn shortest(number: f64) -> toml::Value {
    // Multiplication by a factor such as 0.01 leaves an error in the last digit.
    let number = if number.fract() == 0.0 { number } else { (number * 1e9).round() / 1e9 };
    #[expect(clippy::cast_possible_truncation, reason = "it is whole, and in range")]
    let whole = number as i64;
    let is_whole = number.abs() < 9e15 && number.fract() == 0.0;
    if is_whole { toml::Value::Integer(whole) } else { toml::Value::Float(number) }
}

/// A TOML value, or the text itself as a string.
fn parse_value(text: &str) -> toml::Value {
    let as_table = format!("v = {text}").parse::<toml::Table>();
    match as_table.ok().and_then(|mut table| table.remove("v")) {
        Some(toml::Value::Float(number)) => shortest(number),
        Some(value) => value,
        None => toml::Value::String(text.to_owned()),
    }
}

/// The unit of a parameter, by the suffix of its name.
const UNITS: [(&str, Unit); 6] = [
    ("_bytes", Unit::Bytes),
    ("_ms", Unit::Millis),
    ("_percent", Unit::Percent),
    ("_share", Unit::Share),
    ("_mbit", Unit::MbitPerSecond),
    ("_ops_per_s", Unit::PerSecond),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_is_taken_where_it_means_one_thing() {
        let cases = [
            ("value_bytes=64KiB", "value_bytes=65536"),
            ("value_bytes = 1.5 KiB", "value_bytes=1536"),
            ("value_bytes=\"1MiB\"", "value_bytes=1048576"),
            ("stored_bytes=8.2GB", "stored_bytes=8200000000"),
            ("node_delays_ms=0,20", "node_delays_ms=[0,20]"),
            ("value=512B", "value_bytes=512"),
            ("loss=1%", "loss_percent=1"),
            ("loss_percent=0.5%", "loss_percent=0.5"),
            ("delay=5ms", "delay_ms=5"),
            ("delay_ms=250us", "delay_ms=0.25"),
            ("duration=2s", "duration_ms=2000"),
            ("rate=1Gbit/s", "rate_mbit=1000"),
            ("read=35%", "read_share=0.35"),
            ("offered=200op/s", "offered_ops_per_s=200"),
            ("value_bytes=4096", "value_bytes=4096"),
            ("records=1e3", "records=1000"),
            ("policy=craft", "policy=craft"),
            ("label=2", "label=2"),
            ("repeats=3", "repeats=3"),
        ];
        for (written, meant) in cases {
            let read = Assignment::parse(written).unwrap();
            assert_eq!(read.text, meant, "{written}");
            assert_eq!(Assignment::parse(&read.text).unwrap(), read, "{written}");
        }
    }

    #[test]
    fn only_the_key_repeats_sets_the_repeats() {
        assert!(sets_repeats("repeats=3") && sets_repeats(" repeats = 3"));
        assert!(!sets_repeats("label=repeats") && !sets_repeats("repeats_max=3"));
    }

    #[test]
    fn an_invalid_assignment_is_named_with_the_valid_forms() {
        let cases = [
            ("value_bytes=64XB", "KiB"),
            ("value_bytes=0.3B", "u64"),
            ("value_bytes=-1", "u64"),
            ("duration_ms=5m", "min"),
            ("clients=many", "u32"),
            ("kind=clustre", "cluster"),
            ("repeats=0", "above 0"),
        ];
        for (written, remedy) in cases {
            let error = Assignment::parse(written).unwrap_err().to_string();
            assert!(error.starts_with(written) && error.contains(remedy), "{error}");
        }
        // This could be a share or a percentage.
        let error = Assignment::parse("loss=1").unwrap_err().to_string();
        assert!(error.contains("a unit (%)") && error.contains("loss_percent"), "{error}");
    }
}
