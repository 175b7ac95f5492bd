//! Reads stored parameters that have a line of JSON behind their `label`.
//!
//! Older results store the [record of their id](super::id_record) in place of plain parameters, as
//! `calibration.json` does.

use super::{Parameters, id_record};
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

/// Reads parameters in either form.
pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Parameters, D::Error> {
    let stored = Parameters::deserialize(from)?;
    Ok(unpacked(&stored).unwrap_or(stored))
}

/// The parameters with those behind the label in their own fields. None if the label is only text.
fn unpacked(stored: &Parameters) -> Option<Parameters> {
    let (label, json) = stored.label.rsplit_once('\n')?;
    let behind_label: Map<String, Value> = serde_json::from_str(json).ok()?;
    if behind_label.is_empty() || behind_label.keys().any(|name| id_record::has_field(name)) {
        return None;
    }
    let mut fields = stored.fields();
    let is_record = fields
        .iter()
        .all(|(name, value)| id_record::has_field(name) || id_record::is_default(name, value));
    if !is_record {
        return None;
    }
    fields.extend(behind_label);
    fields["label"] = label.into();
    serde_json::from_value(fields.into()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::trial::BaselineBy;
    use serde_json::json;

    #[test]
    fn a_record_is_read_with_the_parameters_behind_its_label() {
        let parameters = Parameters {
            label: "a\nb".to_owned(),
            nodes: 9,
            rest_ms: 5,
            baseline_by: BaselineBy::Tolerance,
            ..Parameters::default()
        };
        let record = json!(id_record::of(&parameters));
        assert_eq!(record["label"], "a\nb\n{\"baseline_by\":\"tolerance\",\"rest_ms\":5}");
        assert_eq!(deserialize(record).unwrap(), parameters);
    }

    #[test]
    fn a_label_that_only_looks_like_parameters_stays_whole() {
        for label in ["a\n{}", "a\n[]", "a\n{\"nodes\":3}", "a\n{\"mine\":1}"] {
            assert_eq!(deserialize(json!({ "label": label })).unwrap().label, label);
        }
        let plain = deserialize(json!({ "label": "a\n{\"rest_ms\":5}", "peak": true })).unwrap();
        assert_eq!((plain.label.as_str(), plain.rest_ms), ("a\n{\"rest_ms\":5}", 0));
    }
}
