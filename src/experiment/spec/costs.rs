//! The costs of virtual time in an experiment.

use super::{Experiment, SpecError};
use crate::model::result::TrialResult;
use crate::model::trial::built_in_costs;
use distkv_sim::timed::Costs;
use serde::Deserialize as _;

const KEY: &str = "costs";

impl Experiment {
    /// Sets the costs of virtual time, unless the file sets them.
    pub(super) fn calibrate(&mut self, costs: &Costs) -> Result<(), SpecError> {
        let value = toml::Value::try_from(costs).map_err(|error| SpecError::Value {
            file: self.id.clone(),
            reason: format!("costs: {error}"),
        })?;
        self.fixed.entry(KEY.to_owned()).or_insert(value);
        Ok(())
    }

    /// Takes the costs of its simulated `results` in place of the built-in ones, unless a result has
    /// these. So a folder goes on after a release with a new calibration. True if the costs have
    /// changed.
    pub(crate) fn keep_costs_of<'a>(
        &mut self,
        results: impl Iterator<Item = &'a TrialResult> + Clone,
    ) -> bool {
        let built_in = built_in_costs();
        let given =
            self.fixed.get(KEY).map_or(built_in, |own| Costs::deserialize(own.clone()).ok());
        let own = results.filter(|result| result.trial.experiment == self.id);
        let simulated = own.filter(|result| result.trial.config.costs.is_some());
        if given != built_in || simulated.clone().any(|one| one.trial.config.costs == built_in) {
            return false;
        }
        let newest = simulated.max_by_key(|result| &result.provenance.started_at);
        let costs =
            newest.and_then(|result| toml::Value::try_from(result.trial.config.costs?).ok());
        costs.map(|costs| self.fixed.insert(KEY.to_owned(), costs)).is_some()
    }
}
