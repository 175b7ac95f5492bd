//! The panels of a figure that shows several metrics side by side.

use crate::model::metric::Metric;
use distkv_core::types::Code;
use serde::{Deserialize, Deserializer, de};
use std::collections::BTreeMap;

/// One `[[figures.panels]]` block.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Panel {
    /// The title above it, with the unit.
    pub name: String,
    /// Its name in CSV files.
    pub column: String,
    /// What it shows.
    #[serde(rename = "y")]
    pub content: Content,
    /// Values of parameters that select its trials, in place of those of the figure.
    #[serde(default)]
    pub only: BTreeMap<String, toml::Value>,
    /// A sentence on it for the notes of the table.
    pub note: Option<String>,
    /// A code such as `1+2`. A line shows the puts that the links allow if it is spread over all nodes.
    #[serde(default, deserialize_with = "code")]
    pub spread: Option<Code>,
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
