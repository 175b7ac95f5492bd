//! The values in an experiment file: they may have units as with `--set`, and the baseline must be
//! one of them.

use super::assignment::convert_units;
use super::{Experiment, Profile, SpecError, Values};
use crate::model::spelling::suggestion;
use crate::model::trial::Parameters;
use std::collections::BTreeSet;

impl Experiment {
    /// Replaces numbers with units, such as `"64KiB"`, by numbers in the units of the parameters.
    pub(super) fn convert_units(&mut self) {
        let mut tables = vec![&mut self.fixed];
        let mut axes = vec![&mut self.axes];
        tables.extend(&mut self.cases);
        tables.extend(self.figures.iter_mut().map(|figure| &mut figure.only));
        for Profile { fixed, axes: replaced, cases, .. } in self.profile.values_mut() {
            tables.push(fixed);
            tables.extend(cases);
            axes.push(replaced);
        }
        for (key, value) in tables.into_iter().flatten() {
            convert_units(key, value);
        }
        for (key, values) in axes.into_iter().flatten() {
            values.iter_mut().for_each(|value| convert_units(key, value));
        }
    }

    /// Refuses a baseline that no trial has in any profile.
    pub(super) fn check_baseline(&self) -> Result<(), SpecError> {
        let Some(baseline) = &self.baseline else { return Ok(()) };
        let profiles = self.profile.keys().map(|name| self.clone().under_profile(name));
        let all: Vec<Self> = profiles.chain([Ok(self.clone())]).collect::<Result<_, _>>()?;
        if all.iter().any(|one| one.has_text(baseline)) {
            return Ok(());
        }
        let values = all.iter().flat_map(|one| {
            one.axes.values().flatten().chain(one.cases.iter().flat_map(Values::values))
        });
        let known: BTreeSet<&str> = values.filter_map(toml::Value::as_str).collect();
        let known = Vec::from_iter(known.clone()).join(", ") + &suggestion(baseline, known);
        let reason = format!("baseline '{baseline}': no axis or case has it; there are: {known}");
        Err(SpecError::Value { file: self.file.clone(), reason })
    }

    /// True if `text` is the value of a parameter in some trial.
    fn has_text(&self, text: &str) -> bool {
        let usual = Parameters::default().by_name();
        let has = |table: Values| {
            // A case leaves out parameters that have their usual value.
            let mut parameters = usual.clone();
            let written = table.into_iter().map(|(key, value)| (key, serde_json::json!(value)));
            parameters.extend(written);
            parameters.iter().any(|(key, value)| value == text && !self.axes.contains_key(key))
        };
        let is_it = |value: &toml::Value| value.as_str() == Some(text);
        self.axes.values().flatten().any(is_it) || self.tables().into_iter().any(has)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An experiment with these lines after `repeats`.
    fn read(rest: &str) -> Result<Experiment, SpecError> {
        let text = format!("id = \"X\"\ntitle = \"x\"\nclaim = \"x\"\nrepeats = 1\n{rest}");
        Experiment::parse("x.toml", &text)
    }

    fn parsed(rest: &str) -> Experiment {
        read(rest).unwrap()
    }

    #[test]
    fn a_baseline_is_a_value_of_some_trial() {
        let with = |baseline: &str, values: &str| {
            read(&format!("baseline = \"{baseline}\"\nfigures = []\n{values}"))
        };
        let policies = "[axes]\npolicy = [\"replicate\", \"hybrid\"]";
        let error = with("replica", policies).unwrap_err().to_string();
        let end = "hybrid, replicate; did you mean 'replicate'?";
        assert!(error.starts_with("x.toml: ") && error.ends_with(end), "{error}");
        assert!(with("craft", policies).is_err(), "the usual policy, which no trial has here");
        assert!(with("replicate", policies).is_ok());
        let cases = "cases = [{ store = \"etcd\" }, { clients = 9 }]";
        assert!(with("craft", cases).is_ok(), "the usual policy, which the second case has");
        let quick = "[profile.quick]\naxes = { policy = [\"replicate\"] }";
        assert!(with("replicate", quick).is_ok());
    }

    #[test]
    fn numbers_may_have_units_wherever_a_file_has_parameters() {
        let written = parsed(
            "[fixed]\nrate_mbit = \"1Gbit/s\"\ndata_bytes = \"1 MiB\"\n[axes]\n\
             value_bytes = [\"64KiB\", 1024]\n[[cases]]\ndelay_ms = \"250us\"\n[profile.quick]\n\
             axes = { value_bytes = [\"64KiB\"] }\n[[figures]]\nid = \"x\"\ntitle = \"x\"\n\
             x = \"rate_mbit\"\ny = \"throughput\"\nonly = { value_bytes = [\"1KiB\"] }\n",
        );
        let plain = parsed(
            "[fixed]\nrate_mbit = 1000\ndata_bytes = 1048576\n[axes]\n\
             value_bytes = [65536, 1024]\n[[cases]]\ndelay_ms = 0.25\n[profile.quick]\n\
             axes = { value_bytes = [65536] }\n[[figures]]\nid = \"x\"\ntitle = \"x\"\n\
             x = \"rate_mbit\"\ny = \"throughput\"\nonly = { value_bytes = [1024] }\n",
        );
        assert_eq!(written.trials(1).unwrap(), plain.trials(1).unwrap());
        assert_eq!(written.points_under("quick"), plain.points_under("quick"));
        assert_eq!(written.figures, plain.figures);
        let error = parsed("figures = []\n[fixed]\nvalue_bytes = \"64XB\"").trials(1).unwrap_err();
        assert!(error.to_string().contains("KiB"), "{error}");
    }
}
