//! The panels of a figure, each with its own metric and its own trials.

use crate::model::metric::Metric;
use distkv_core::types::Code;
use serde::{Deserialize, Deserializer, de};
use std::collections::BTreeMap;

/// One `[[figures.panels]]` block.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Panel {
    /// The title above it, with placeholders. It has the unit, unless the figure has a `y_label`.
    pub name: String,
    /// Its name in CSV files.
    pub column: String,
    /// What it shows.
    #[serde(rename = "y")]
    pub content: Content,
    /// Values of parameters that select its trials, in place of those of the figure.
    #[serde(default)]
    pub only: BTreeMap<String, toml::Value>,
    /// Values whose trials it leaves out, in place of the figure's selection by these parameters.
    #[serde(default)]
    pub except: BTreeMap<String, toml::Value>,
    /// Its kind, in place of the figure's.
    pub kind: Option<PanelKind>,
    /// The parameter on its x axis, in place of the figure's.
    pub x: Option<String>,
    /// Sentences on it for the caption, with placeholders.
    pub caption: Option<String>,
    /// A sentence on it for the notes of the table.
    pub note: Option<String>,
    /// A code such as `1+2`. A line shows the puts that the links allow if it is spread over all nodes.
    #[serde(default, deserialize_with = "code")]
    pub spread: Option<Code>,
}

impl Panel {
    /// True if it has its own selection by the parameter `key`.
    pub(super) fn selects_by(&self, key: &str) -> bool {
        self.only.contains_key(key) || self.except.contains_key(key)
    }

    /// Every parameter that it names.
    pub(super) fn parameters(&self) -> impl Iterator<Item = &String> {
        self.only.keys().chain(self.except.keys()).chain(&self.x)
    }
}

/// The kinds that can stand side by side in one figure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PanelKind {
    /// Points, joined by lines if x is a number.
    Lines,
    /// A bar for each series at each x.
    Bars,
}

fn code<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Code>, D::Error> {
    String::deserialize(from)?.parse().map(Some).map_err(de::Error::custom)
}

/// What a panel shows.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(try_from = "String")]
pub enum Content {
    /// A metric of the trials.
    Measured(Metric),
    /// A number that follows from their parameters.
    Calculated(Calculated),
}

/// A number that follows from a cluster's policy and code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Calculated {
    /// The nodes without which it goes on serving.
    AbsentNodes,
    /// The nines of the probability that it loses no data in a year.
    YearlyNines,
}

impl Calculated {
    /// Its name in experiment files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::AbsentNodes => "absent_nodes",
            Self::YearlyNines => "yearly_nines",
        }
    }
}

impl TryFrom<String> for Content {
    type Error = String;

    fn try_from(name: String) -> Result<Self, String> {
        let mut calculated = [Calculated::AbsentNodes, Calculated::YearlyNines].into_iter();
        match calculated.find(|one| one.name() == name) {
            Some(one) => Ok(Self::Calculated(one)),
            None => name.parse().map(Self::Measured).map_err(|error| error.to_string()),
        }
    }
}
