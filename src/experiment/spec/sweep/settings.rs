//! The record of the parameters that the user of a sweep has set, which no default may replace.

use crate::spec::assignment::Assignment;
use crate::spec::{Experiment, SpecError};
use std::collections::BTreeSet;

/// The keys of the parameters that the user has set.
#[derive(Debug, Default)]
pub(super) struct UserSettings {
    keys: BTreeSet<String>,
    /// Those of the keys that were written in full: `duration_ms=2s`, but not `duration=2s`.
    full_keys: BTreeSet<String>,
}

impl UserSettings {
    /// Applies the `assignments` to `experiment`, and records their keys.
    pub fn apply(assignments: &[String], experiment: &mut Experiment) -> Result<Self, SpecError> {
        let mut settings = Self::default();
        for text in assignments {
            let assignment = Assignment::parse(text)?;
            if text.split_once('=').is_some_and(|(name, _)| name.trim_end() == assignment.key) {
                settings.full_keys.insert(assignment.key.clone());
            }
            settings.keys.insert(assignment.key.clone());
            experiment.assign(assignment);
        }
        Ok(settings)
    }

    /// True if the user has set the parameter `key`, in any spelling.
    pub fn contains(&self, key: &str) -> bool {
        self.keys.contains(key)
    }

    /// True if the user has set the parameter `key` by its full name.
    pub fn contains_in_full(&self, key: &str) -> bool {
        self.full_keys.contains(key)
    }
}
