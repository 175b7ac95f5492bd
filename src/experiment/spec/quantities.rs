//! The numbers that the sentences of an experiment file can quote, and the tests that they can depend
//! on.
//!
//! A sentence that names a cause has a test for the counters which show that cause. It is left out of
//! a run that fails the test.

use super::assignment::convert_units;
use super::parameter_names;
use crate::model::metric::Metric;
use crate::model::parameters::Parameters;
use distkv_core::config::NamedPolicy;
use serde::Deserialize;
use serde::de::IntoDeserializer as _;
use std::cmp::Ordering;

/// A number of a comparison, such as `model` or `of_put_p99`.
#[derive(Clone, Debug, PartialEq)]
pub enum Quantity {
    /// It belongs to both systems together.
    OfPair(PairFact),
    /// It belongs to the point of a system.
    OfPoint(Side, PointFact),
}

/// The system whose point is meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// The one that the sentence is about.
    Of,
    /// The one that it is compared with.
    Over,
    /// Each of the two.
    Both,
}

/// A number of the two systems together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PairFact {
    /// The measured ratios.
    Range,
    /// The measured ratio at the first point.
    First,
    /// The same at the last point.
    Last,
    /// The ratio that the cost model gives for the payload.
    Model,
    /// The share by which the measured ratio differs from that.
    Deviation,
    /// The value of the subject at the last point, as a share of that at the first.
    Kept,
    /// The same for the system that it is compared with.
    ReferenceKept,
    /// The number of points.
    Points,
}

/// A property of one point.
#[derive(Clone, Debug, PartialEq)]
pub enum PointFact {
    /// It follows from the model or from several counters.
    Derived(Derived),
    /// The parameter with this name.
    Parameter(String),
    /// The estimate of this metric.
    Measured(Metric),
}

/// The properties of a point that are neither parameters nor metrics. The manual defines them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "the manual has their table")]
pub enum Derived {
    LinkBytes,
    Quorum,
    Storage,
    Tolerated,
    Bound,
    BoundShare,
    PredictedShare,
    SpreadCopies,
    SpreadBound,
    WriteMs,
    ReadMs,
    UploadMs,
    TransferMs,
    LinkMs,
    RoundTripMs,
    DataBytes,
    DecodeCallUs,
    FirstOutageMs,
    DowntimeMs,
    Bottleneck,
    NetworkBound,
    LeaderBound,
    MachineBound,
}

/// An entry of `when` or `where`: `LEFT OPERATOR RIGHT`, or a quantity that must be 1.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(try_from = "String")]
pub struct Test {
    /// What is tested.
    pub left: Quantity,
    /// The relations to `right` that pass.
    pub passing: &'static [Ordering],
    /// What it is compared with.
    pub right: Operand,
}

/// The right side of a [`Test`].
#[derive(Clone, Debug, PartialEq)]
pub enum Operand {
    /// A constant.
    Number(f64),
    /// Another quantity at the same point.
    Quantity(Quantity),
    /// The value of a parameter that is no number.
    Word(String),
}

impl Quantity {
    /// None if `name` stands for none.
    pub fn named(name: &str) -> Option<Self> {
        let sides = [("of_", Side::Of), ("over_", Side::Over), ("both_", Side::Both)];
        let Some((side, fact)) =
            sides.into_iter().find_map(|(prefix, side)| Some((side, name.strip_prefix(prefix)?)))
        else {
            return variant(name).map(Self::OfPair);
        };
        let parameter = || parameter_names().contains(fact).then(|| fact.to_owned());
        let fact = variant(fact)
            .map(PointFact::Derived)
            .or_else(|| parameter().map(PointFact::Parameter))
            .or_else(|| fact.parse().ok().map(PointFact::Measured))?;
        Some(Self::OfPoint(side, fact))
    }
}

/// The value of the parameter `key` that is `written` as a word, or as a number with a unit.
fn parameter_value(key: &str, written: &str) -> Option<Operand> {
    let mut value = toml::Value::from(written);
    convert_units(key, &mut value);
    if let Some(number) = serde_json::json!(value).as_f64() {
        return Some(Operand::Number(number));
    }
    let is_numeric =
        Parameters::default_fields().get(key).is_some_and(serde_json::Value::is_number);
    let is_known = key != "policy" || written.parse::<NamedPolicy>().is_ok();
    (is_known && !is_numeric && !written.starts_with('$'))
        .then(|| Operand::Word(written.to_owned()))
}

fn variant<'a, T: Deserialize<'a>>(name: &'a str) -> Option<T> {
    T::deserialize(name.into_deserializer()).map_err(|_: serde::de::value::Error| ()).ok()
}

impl TryFrom<String> for Test {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        use Ordering::{Equal, Greater, Less};
        let (left, operator, right) = match text.split_whitespace().collect::<Vec<_>>()[..] {
            [flag] => (flag, "=", "1"),
            [left, operator, right] => (left, operator, right),
            _ => return Err(format!("'{text}': write a test as in 'of_quorum > over_quorum'")),
        };
        let passing: &[Ordering] = match operator {
            "<" => &[Less],
            "<=" => &[Less, Equal],
            "=" => &[Equal],
            "!=" => &[Less, Greater],
            ">=" => &[Greater, Equal],
            ">" => &[Greater],
            _ => return Err(format!("'{text}': the operators are <, <=, =, !=, >= and >")),
        };
        let unknown = |name| format!("'{text}': '{name}' is no quantity");
        let left = Quantity::named(left).ok_or_else(|| unknown(left))?;
        let right = match (right.parse(), Quantity::named(right), &left) {
            (Ok(number), ..) => Operand::Number(number),
            (_, Some(quantity), _) => Operand::Quantity(quantity),
            (.., Quantity::OfPoint(_, PointFact::Parameter(key))) => parameter_value(key, right)
                .ok_or_else(|| format!("'{text}': '{right}' is no value of {key}"))?,
            _ => return Err(unknown(right)),
        };
        Ok(Self { left, passing, right })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_names_what_is_wrong_with_it() {
        let parsed = |text: &str| Test::try_from(text.to_owned());
        for text in ["both_network_bound", "of_put_p99 < over_put_p99", "of_policy = craft"] {
            parsed(text).unwrap();
        }
        assert_eq!(parsed("of_value_bytes >= 16KiB"), parsed("of_value_bytes >= 16384"));
        for (text, reason) in [
            ("of_policy = carft", "'carft' is no value of policy"),
            ("of_code = $code", "is no value of code"),
            ("of_quorom > 3", "'of_quorom' is no quantity"),
            ("of_quorum > three", "'three' is no quantity"),
            ("of_quorum => 3", "the operators are"),
            ("of_quorum >", "write a test as in"),
        ] {
            assert!(parsed(text).unwrap_err().contains(reason), "{text}");
        }
    }
}
