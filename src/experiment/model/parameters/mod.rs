//! The parameters of a trial, and what follows from each one's row in the [`table`]: its range, its
//! words in figures, and the trials that obey it.

mod scope;
mod table;

pub(crate) use table::PARAMETERS;
pub use table::Parameters;

use distkv_store::system::quoting::one_line;
use scope::Scope;
use serde_json::{Map, Value};
use std::collections::BTreeMap;

impl Parameters {
    /// Every parameter by its name, and the `costs` of a simulated trial.
    pub fn by_name(&self) -> Map<String, Value> {
        let mut all = self.fields();
        all.remove("workload_file");
        all.remove("trace");
        all.remove("peak_plan");
        all
    }

    /// [`Self::by_name`] with `k` and `m` of the code, and the number of `copies` if it makes these.
    #[doc(hidden)]
    pub fn for_figures(&self) -> Map<String, Value> {
        let mut all = self.by_name();
        let [k, m] = self.parsed_code().map_or([0; 2], |code| [code.k(), code.m()]);
        let copies = if k == 1 { (k + m).to_string() } else { String::new() };
        all.extend(
            [("k", k.into()), ("m", m.into()), ("copies", copies.into())]
                .map(|(key, value)| (key.to_owned(), value)),
        );
        all
    }

    /// The values as text by their names, without seed and costs. The contents of a workload file or a
    /// trace appear as a digest.
    #[doc(hidden)]
    pub fn texts(&self) -> BTreeMap<String, String> {
        let all = self.fields().into_iter().filter(|(key, _)| key != "seed" && key != "costs");
        let text = |(key, value): (String, Value)| {
            let is_file = ["workload_file", "trace"].contains(&key.as_str()) && !value.is_null();
            let text = value.to_string();
            let digest = || format!("{:08x}", xxhash_rust::xxh3::xxh3_64(text.as_bytes()) >> 32);
            (key, if is_file { digest() } else { text })
        };
        all.map(text).collect()
    }

    /// The fields as a result has them.
    pub(crate) fn fields(&self) -> Map<String, Value> {
        let Value::Object(all) = serde_json::json!(self) else { unreachable!("it is a struct") };
        all
    }

    /// Names a parameter that is outside its range, if there is one.
    pub(super) fn range_problem(&self) -> Option<String> {
        let all = self.fields();
        PARAMETERS.iter().find_map(|row| {
            let number = all[row.name].as_f64().unwrap_or(f64::NAN);
            let problem = match (row.least, row.most) {
                (Some(_), _) if number.is_nan() => "no finite number".to_owned(),
                (Some(least), _) if number < least as f64 => format!("below the limit of {least}"),
                (_, Some(most)) if number > most as f64 => format!("above the limit of {most}"),
                _ => return None,
            };
            Some(format!("{}: {number} is {problem}", row.name))
        })
    }
}

/// A row of the table of parameters. Each field is described at the method that sets it.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Parameter<'a> {
    pub(crate) name: &'a str,
    scope: Scope,
    is_withheld: bool,
    pub(crate) least: Option<u64>,
    pub(crate) most: Option<u64>,
    pub(crate) is_count: bool,
    pub(crate) is_verbatim: bool,
    pub(crate) is_compared: bool,
    pub is_own: bool,
    pub(crate) column_group: u16,
    axis: Option<&'static str>,
    pub unit: Option<&'static str>,
    text: Text,
    caption: Option<&'static str>,
    pub(crate) zero: Option<[&'static str; 2]>,
    /// A value that fits neither pattern, and its words.
    exception: Option<[&'static str; 2]>,
}

/// How a value is written for readers.
#[derive(Clone, Copy, Debug)]
enum Text {
    Pattern(&'static str),
    Seconds,
    Flag(&'static str),
}

impl<'a> Parameter<'a> {
    /// The row of this name. A key that is no parameter gets a plain row, which captions leave out.
    pub fn named(name: &'a str) -> Self {
        let row = PARAMETERS.iter().find(|row| row.name == name);
        row.copied().unwrap_or(Self { name, ..of(scope::ALL).unsaid() })
    }

    /// True if the parameter has an effect on `trial`.
    pub(crate) fn applies_to(&self, trial: &Parameters) -> bool {
        if trial.measures_command() { !self.is_withheld } else { self.scope.contains(trial) }
    }

    /// Describes the trials that obey the parameter.
    pub(crate) const fn scope_text(&self) -> &'static str {
        self.scope.description
    }

    /// The label of an axis, with the unit.
    pub fn axis_text(&self) -> String {
        let words = self.axis.map_or_else(|| self.name.replace('_', " "), str::to_owned);
        match self.unit {
            Some(unit) => format!("{words} ({unit})"),
            None => words,
        }
    }

    /// A value with its unit, for tables, legends and sentences.
    pub fn value_text(&self, value: &Value) -> String {
        if let Some([text, _]) = self.zero.filter(|_| *value == 0.0) {
            return text.to_owned();
        }
        if let Some([_, words]) = self.exception.filter(|[name, _]| value == name) {
            return words.to_owned();
        }
        let number = value.as_f64().map(|number| number.to_string());
        let plain = value.as_str().map(one_line).or(number).unwrap_or_else(|| value.to_string());
        let is_whole = |number: u64, unit: u64| number > 0 && number.is_multiple_of(unit);
        match (self.text, value.as_u64()) {
            (_, Some(bytes)) if self.name.ends_with("_bytes") => match bytes {
                _ if is_whole(bytes, 1 << 20) => format!("{} MiB", bytes >> 20),
                _ if is_whole(bytes, 1 << 10) => format!("{} KiB", bytes >> 10),
                _ if is_whole(bytes, 1_000_000_000) => format!("{} GB", bytes / 1_000_000_000),
                _ if is_whole(bytes, 1_000_000) => format!("{} MB", bytes / 1_000_000),
                _ if is_whole(bytes, 10_000) => format!("{} kB", bytes / 1000),
                _ => format!("{bytes} B"),
            },
            (Text::Seconds, Some(ms)) if is_whole(ms, 60_000) => format!("{} min", ms / 60_000),
            (Text::Seconds, Some(ms)) => format!("{} s", ms as f64 / 1000.0),
            (Text::Seconds, None) => plain,
            (Text::Flag(words), _) => if plain == "true" { words } else { "" }.to_owned(),
            (Text::Pattern(pattern), _) => singular(pattern.replace("{}", &plain)),
        }
    }

    /// A value on an axis whose label names the unit. Sizes and times keep theirs, as they have
    /// several.
    pub fn tick_text(&self, value: &Value) -> String {
        match self.text {
            Text::Pattern(_) if value.is_number() => Self { text: Text::Pattern("{}"), ..*self },
            Text::Pattern(_) | Text::Seconds | Text::Flag(_) => *self,
        }
        .value_text(value)
    }

    /// The phrase for a value in a caption; None if captions leave the parameter out.
    pub fn caption_text(&self, value: &Value) -> Option<String> {
        if self.exception.is_some_and(|[name, _]| value == name) {
            return Some(self.value_text(value));
        }
        let pattern = self.zero.filter(|_| *value == 0.0).map_or(self.caption?, |zero| zero[1]);
        let pattern = pattern.replace("{name}", self.name).replace("{value}", &value.to_string());
        Some(singular(pattern.replace("{}", &self.value_text(value))))
    }
}

/// `text` with `1 client` for `1 clients`, and the like.
fn singular(text: String) -> String {
    match ["1 clients", "1 nodes", "1 records"].into_iter().find(|one| text.starts_with(one)) {
        Some(plural) => text.replacen(plural, plural.trim_end_matches('s'), 1),
        None => text,
    }
}

/// Begins the row of a parameter that the trials in `scope` obey.
const fn of(scope: Scope) -> Parameter<'static> {
    Parameter {
        name: "",
        scope,
        is_withheld: false,
        least: None,
        most: None,
        is_count: false,
        is_verbatim: false,
        is_compared: false,
        is_own: false,
        column_group: 0,
        axis: None,
        unit: None,
        text: Text::Pattern("{}"),
        caption: Some("{name} = {}"),
        zero: None,
        exception: None,
    }
}

impl Parameter<'_> {
    /// Says that the store `command` does not get the user's value. It gets all others.
    const fn withheld(self) -> Self {
        Self { is_withheld: true, ..self }
    }

    /// Sets the lowest value.
    const fn least(self, least: u64) -> Self {
        Self { least: Some(least), ..self }
    }

    /// Sets the highest value.
    const fn most(self, most: u64) -> Self {
        Self { most: Some(most), ..self }
    }

    /// Allows values such as `10k`.
    const fn count(self) -> Self {
        Self { is_count: true, ..self }
    }

    /// Keeps `--set` from parting a value at its commas.
    const fn verbatim(self) -> Self {
        Self { is_verbatim: true, ..self }
    }

    /// Says that points which differ in it are compared with each other, and not two conditions.
    const fn compared(self) -> Self {
        Self { is_compared: true, ..self }
    }

    /// Says that it is a setting in which DistKV may differ from a baseline of another store.
    const fn own(self) -> Self {
        Self { is_own: true, ..self }
    }

    /// Sets its place in `trials.csv`. A new parameter or metric takes the next unused number.
    const fn column_group(self, column_group: u16) -> Self {
        Self { column_group, ..self }
    }

    /// Sets the label of an axis, which is otherwise the name.
    const fn axis(self, label: &'static str) -> Self {
        Self { axis: Some(label), ..self }
    }

    /// Sets the unit that the label of an axis names. Sizes and times have theirs at each tick.
    const fn unit(self, unit: &'static str) -> Self {
        Self { unit: Some(unit), ..self }
    }

    /// Sets the words around a value, which stands in the place of `{}`.
    const fn text(self, pattern: &'static str) -> Self {
        Self { text: Text::Pattern(pattern), ..self }
    }

    /// Shows milliseconds as seconds or minutes.
    const fn seconds(self) -> Self {
        Self { text: Text::Seconds, ..self }
    }

    /// Shows true as these words, and false as nothing.
    const fn flag(self, words: &'static str) -> Self {
        Self { text: Text::Flag(words), ..self }
    }

    /// Sets the phrase in captions, where `{}` is the value with its words and `{value}` is without.
    const fn caption(self, pattern: &'static str) -> Self {
        Self { caption: Some(pattern), ..self }
    }

    /// Leaves it out of captions.
    const fn unsaid(self) -> Self {
        Self { caption: None, ..self }
    }

    const fn except(self, value: &'static str, words: &'static str) -> Self {
        Self { exception: Some([value, words]), ..self }
    }

    /// Sets the words for 0, if that value has no place among the other numbers.
    const fn zero(self, text: &'static str, caption: &'static str) -> Self {
        Self { zero: Some([text, caption]), ..self }
    }
}
