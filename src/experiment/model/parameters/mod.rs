//! The parameters of a trial, and what follows from each one's row in the [`table`]: its range, its
//! words in figures, and the trials that obey it.

mod scope;
mod table;
mod words;

pub(crate) use table::PARAMETERS;
pub use table::Parameters;

use scope::Scope;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::sync::LazyLock;

impl Parameters {
    /// The fields that no file, figure or prediction can name.
    pub(crate) const UNNAMED: [&str; 3] = ["workload_file", "trace", "peak_plan"];

    /// Returns all parameters by name, including the `costs` of a simulated trial.
    pub fn by_name(&self) -> Map<String, Value> {
        let mut all = self.fields();
        for name in Self::UNNAMED {
            all.remove(name);
        }
        all
    }

    /// [`Self::by_name`] with `k` and `m` of the code, and the number of `copies` if it makes these.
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
        let mut all = Self::default_fields().clone();
        all.extend(self.changed_fields().into_iter().map(|(name, value)| (name.to_owned(), value)));
        all
    }

    /// The fields of the default parameters.
    pub(crate) fn default_fields() -> &'static Map<String, Value> {
        static FIELDS: LazyLock<Value> = LazyLock::new(|| serde_json::json!(Parameters::default()));
        FIELDS.as_object().expect("the parameters are a struct")
    }

    /// Names a parameter that is outside its range, if there is one.
    pub(super) fn range_problem(&self) -> Option<String> {
        self.changed_fields().into_iter().find_map(|(name, value)| {
            let row = Parameter::named(name);
            let number = value.as_f64().unwrap_or(f64::NAN);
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

/// A row of the table of parameters. Each private field is described at the method that sets it.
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
    /// True for a setting in which DistKV may differ from a baseline of another store.
    pub is_own: bool,
    pub(crate) column_group: u16,
    unit: Option<&'static str>,
    is_unsaid: bool,
    text: Text,
    pub(crate) zero: Option<&'static str>,
    exception: Option<[&'static str; 2]>,
}

/// How a value is written in the names of series that experiment files use.
#[derive(Clone, Copy, Debug)]
enum Text {
    Pattern(&'static str),
    Seconds,
    Flag(&'static str),
}

impl<'a> Parameter<'a> {
    /// The row of this name. A key that is no parameter gets a plain row, which captions leave out.
    pub fn named(name: &'a str) -> Self {
        static ROWS: LazyLock<BTreeMap<&str, Parameter>> =
            LazyLock::new(|| PARAMETERS.iter().map(|row| (row.name, *row)).collect());
        ROWS.get(name).copied().unwrap_or(Self { name, ..of(scope::ALL).unsaid() })
    }

    /// True if the parameter has an effect on `trial`.
    pub(crate) fn applies_to(&self, trial: &Parameters) -> bool {
        if trial.measures_command() { !self.is_withheld } else { self.scope.contains(trial) }
    }

    /// Describes the trials that obey the parameter.
    pub(crate) const fn scope_text(&self) -> &'static str {
        self.scope.description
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
        unit: None,
        is_unsaid: false,
        text: Text::Pattern("{}"),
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

    /// Sets the entry of the unit that an axis names. Sizes and times have theirs at each tick.
    const fn unit(self, entry: &'static str) -> Self {
        Self { unit: Some(entry), ..self }
    }

    /// Sets the words around a value, which stands in the place of `{}`. Experiment files refer to
    /// series by these words, so they never change.
    const fn text(self, pattern: &'static str) -> Self {
        Self { text: Text::Pattern(pattern), ..self }
    }

    /// Shows milliseconds as seconds or minutes.
    const fn seconds(self) -> Self {
        Self { text: Text::Seconds, ..self }
    }

    /// Writes true as these words, and false as nothing.
    const fn flag(self, words: &'static str) -> Self {
        Self { text: Text::Flag(words), ..self }
    }

    /// Leaves it out of captions.
    const fn unsaid(self) -> Self {
        Self { is_unsaid: true, ..self }
    }

    /// Sets the written words of a value that does not fit those of [`Self::text`].
    const fn except(self, value: &'static str, words: &'static str) -> Self {
        Self { exception: Some([value, words]), ..self }
    }

    /// Sets the written words for 0, if that value has no place among the other numbers.
    const fn zero(self, words: &'static str) -> Self {
        Self { zero: Some(words), ..self }
    }
}
