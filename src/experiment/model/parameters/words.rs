//! The words for a parameter and its values: for readers from the catalogue, and for experiment files
//! from its row in the table.

use super::{Parameter, Text};
use crate::language::{Argument, decimal, in_english};
use crate::model::terms;
use crate::text;
use distkv_store::system::quoting::one_line;
use serde_json::Value;

impl Parameter<'_> {
    /// The parameter in words, without its unit: `packet loss`.
    pub fn name_text(&self) -> String {
        terms::entry("parameter", self.name, &[]).unwrap_or_else(|| self.name.replace('_', " "))
    }

    /// The name for a message that asks for a change, with the key if that differs:
    /// `packet loss (loss_percent)`.
    pub fn name_and_key(&self) -> String {
        let name = self.name_text();
        if name == self.name { name } else { format!("{name} ({})", self.name) }
    }

    /// The unit that the label of an axis names.
    pub fn unit_text(&self) -> Option<String> {
        self.unit.map(|entry| text!(entry))
    }

    /// The label of an axis, with the unit.
    pub fn axis_text(&self) -> String {
        match self.unit_text() {
            Some(unit) => text!("label-with-unit", label = self.name_text(), unit = unit),
            None => self.name_text(),
        }
    }

    /// True if [`Self::shown_text`] gives numbers their unit.
    pub fn has_unit_in_values(&self) -> bool {
        self.shown_text(&1.into()) != "1"
    }

    /// A value with its unit, as experiment files write it in the name of a series.
    pub fn value_text(&self, value: &Value) -> String {
        if let Some(words) = self.zero
            && *value == 0.0
        {
            return words.to_owned();
        }
        if let Some([name, words]) = self.exception
            && value == name
        {
            return words.to_owned();
        }
        let plain = plain_text(value);
        in_english(|| self.size_or_time(value)).unwrap_or_else(|| match self.text {
            Text::Seconds => plain,
            Text::Flag(words) => if plain == "true" { words } else { "" }.to_owned(),
            Text::Pattern("{} clients") if plain == "1" => "1 client".to_owned(),
            Text::Pattern("{} records") if plain == "1" => "1 record".to_owned(),
            Text::Pattern(pattern) => pattern.replace("{}", &plain),
        })
    }

    /// A value with its unit for readers, where an axis or a heading names the parameter: `5 %`.
    pub fn shown_text(&self, value: &Value) -> String {
        let formatted = match value {
            Value::Null => return String::new(),
            Value::String(text) => match self.name {
                "policy" | "store" => terms::policy_name(text),
                "code" => terms::code_name(text),
                "workload" if text.len() == 1 => text.to_uppercase(),
                "sites" | "leader_site" | "client_site" => terms::site_names(text),
                _ => one_line(text),
            },
            Value::Array(values) => values.iter().map(bare_text).collect::<Vec<_>>().join("/"),
            Value::Bool(_) | Value::Number(_) | Value::Object(_) => {
                self.size_or_time(value).unwrap_or_else(|| bare_text(value))
            }
        };
        self.entry("value", value, &formatted).unwrap_or(formatted)
    }

    /// A value on an axis whose label names the unit. Sizes and times keep theirs, as they have
    /// several.
    pub fn tick_text(&self, value: &Value) -> String {
        let is_special = self.zero.is_some() && *value == 0.0;
        if value.is_number() && !is_special && self.size_or_time(value).is_none() {
            bare_text(value)
        } else {
            self.shown_text(value)
        }
    }

    /// A value as a phrase that stands alone: `5 % packet loss`. It is empty for an empty name.
    pub fn term(&self, value: &Value) -> String {
        if value.is_null() || value == "" {
            return String::new();
        }
        if value.as_array().is_some_and(Vec::is_empty) {
            return text!("setting-empty", name = self.name_text());
        }
        let shown = self.shown_text(value);
        match self.entry("phrase", value, &shown) {
            Some(phrase) => phrase,
            None if !self.is_unsaid || value.is_string() || value.is_boolean() => shown,
            None => text!("setting-named", name = self.name_text(), value = shown),
        }
    }

    /// The [`Self::term`] of a value; None if captions leave the parameter out.
    pub fn caption_text(&self, value: &Value) -> Option<String> {
        (!self.is_unsaid).then(|| self.term(value))
    }

    /// The parameter's entry of this `topic` for a `value`, which readers see as `formatted`.
    fn entry(&self, topic: &str, value: &Value, formatted: &str) -> Option<String> {
        let raw = value.as_f64().map_or_else(|| plain_text(value).into(), Argument::from);
        let percent = decimal((value.as_f64().unwrap_or(0.0) * 1e4).round() / 100.0);
        let arguments = [("raw", raw), ("value", formatted.into()), ("percent", percent.into())];
        terms::entry(topic, self.name, &arguments)
    }

    /// A size or a duration in the unit that suits it; None for any other value.
    fn size_or_time(&self, value: &Value) -> Option<String> {
        let whole = value.as_u64()?;
        let (number, unit) = match self.text {
            _ if self.name.ends_with("_bytes") => size(whole),
            Text::Seconds if is_whole(whole, 60_000) => (decimal(whole / 60_000), "unit-minutes"),
            Text::Seconds => (decimal(whole as f64 / 1000.0), "unit-seconds"),
            Text::Pattern(_) | Text::Flag(_) => return None,
        };
        Some(text!("amount", number = number, unit = text!(unit)))
    }
}

/// The [`plain_text`] of a value, with the decimal mark if it is a number.
fn bare_text(value: &Value) -> String {
    if value.is_number() { decimal(plain_text(value)) } else { plain_text(value) }
}

/// A name without quotes, or a number without a fraction of zero.
fn plain_text(value: &Value) -> String {
    match (value.as_str(), value.as_f64()) {
        (Some(text), _) => one_line(text),
        (None, Some(number)) => number.to_string(),
        (None, None) => value.to_string(),
    }
}

const fn is_whole(number: u64, unit: u64) -> bool {
    number > 0 && number.is_multiple_of(unit)
}

/// The number and the entry of the largest unit that divides `bytes`.
fn size(bytes: u64) -> (String, &'static str) {
    let (factor, unit) = match bytes {
        _ if is_whole(bytes, 1 << 20) => (1 << 20, "unit-mebibytes"),
        _ if is_whole(bytes, 1 << 10) => (1 << 10, "unit-kibibytes"),
        _ if is_whole(bytes, 1_000_000_000) => (1_000_000_000, "unit-gigabytes"),
        _ if is_whole(bytes, 1_000_000) => (1_000_000, "unit-megabytes"),
        _ if is_whole(bytes, 10_000) => (1000, "unit-kilobytes"),
        _ => (1, "unit-bytes"),
    };
    ((bytes / factor).to_string(), unit)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::Catalogue;
    use crate::model::parameters::{PARAMETERS, Parameters};
    use serde_json::json;

    #[test]
    fn no_phrase_shows_the_key_of_a_parameter() {
        let defaults = Parameters::default().by_name();
        for row in PARAMETERS {
            assert!(terms::entry("parameter", row.name, &[]).is_some(), "{}", row.name);
            for text in [row.term(&defaults[row.name]), row.axis_text()] {
                assert!(!text.contains(['_', '=', '{']), "{}: {text}", row.name);
            }
        }
    }

    #[test]
    fn no_phrase_has_a_gap_or_a_bare_boolean() {
        let defaults = Parameters::default().by_name();
        for row in PARAMETERS {
            let default = defaults[row.name].clone();
            let values =
                if default.is_boolean() { vec![json!(false), json!(true)] } else { vec![default] };
            for value in values {
                let text = row.term(&value);
                let is_raw = ["  ", "true", "false"].iter().any(|part| text.contains(part));
                assert!(!is_raw, "{}: {text}", row.name);
            }
        }
    }

    #[test]
    fn a_value_has_a_written_form_a_shown_form_and_a_phrase() {
        for (key, value, texts) in [
            ("nodes", json!(5), ["N=5", "5 nodes", "5 nodes"]),
            ("loss_percent", json!(5.0), ["5 %", "5 %", "5 % packet loss"]),
            ("read_share", json!(0.95), ["0.95", "0.95", "95 % reads"]),
            ("read_share", json!(1.0), ["1", "1", "reads only"]),
            ("rate_mbit", json!(0.0), ["no limit", "unlimited", "unlimited bandwidth"]),
            ("failed_nodes", json!(1), ["1 failed", "1 failed", "1 failed node"]),
            ("write_to", json!("any"), ["writes at any", "any-node writes", "any-node writes"]),
            ("read_from", json!("shards"), ["direct reads"; 3]),
            ("client_site", json!("east-us"), ["east-us", "East US", "clients in East US"]),
            ("workload", json!("a"), ["a", "A", "workload A"]),
            ("duration_ms", json!(0), ["0 s", "0 s", "no minimum duration"]),
            ("node_delays_ms", json!([]), ["[]", "", "no added delay by node"]),
        ] {
            let row = Parameter::named(key);
            assert_eq!([row.value_text(&value), row.shown_text(&value), row.term(&value)], texts);
        }
    }

    #[test]
    fn only_the_forms_for_readers_follow_the_catalogue() {
        let source = "decimal-mark = ,\nunit-kibibytes = Kio";
        let _scope = Catalogue::parse("text.ftl", source, &|_| ()).unwrap().enter();
        for (key, value, texts) in [
            ("rate_mbit", json!(0.256), ["0.256 Mbit/s", "0,256 Mbit/s", "0,256"]),
            ("value_bytes", json!(4096), ["4 KiB", "4 Kio", "4 Kio"]),
            ("workload", json!("my.trace"), ["my.trace"; 3]),
        ] {
            let row = Parameter::named(key);
            let found = [row.value_text(&value), row.shown_text(&value), row.tick_text(&value)];
            assert_eq!(found, texts);
        }
    }
}
