//! The limits of a plan. They are checked by counting, before anything is expanded or allocated.

use super::spec::{Experiment, SpecError};
use super::trial::{TrialConfig, TrialTarget};
use distkv_bench::{CLIENTS_MAX, VALUE_BYTES_MAX};

impl Experiment {
    /// Refuses an experiment with too many points, repeats or trials.
    pub(super) fn check_size(&self) -> Result<(), SpecError> {
        let lengths = self.axes.values().map(|values| values.len().max(1) as u64);
        let points = lengths.fold(self.cases.len().max(1) as u64, u64::saturating_mul);
        let repeats = u64::from(self.repeats);
        let sizes = [
            ("points", points, POINTS_MAX),
            ("repeats", repeats, REPEATS_MAX),
            ("trials", points.saturating_mul(repeats), TRIALS_MAX),
        ];
        sizes.into_iter().try_for_each(|(what, count, most)| check(&self.id, what, count, most))
    }
}

/// Refuses a run whose experiments have too many trials together.
pub(super) fn check_total(trials: usize) -> Result<(), SpecError> {
    check("all experiments together", "trials", trials as u64, TRIALS_MAX)
}

fn check(of: &str, what: &str, count: u64, most: u64) -> Result<(), SpecError> {
    if count <= most {
        return Ok(());
    }
    let reason = format!("{count} {what} are above the limit of {most}: ask for fewer in one run");
    Err(SpecError::Value { file: of.to_owned(), reason })
}

impl TrialConfig {
    /// Names a parameter that is above its limit, if there is one.
    pub(super) fn limit_fault(&self) -> Option<String> {
        // Virtual disks are in this process's memory.
        let simulated = if self.target == TrialTarget::Sim { self.records } else { 0 };
        let sizes = [
            ("clients", f64::from(self.clients), CLIENTS_MAX),
            ("clients_max", f64::from(self.clients_max), CLIENTS_MAX),
            ("value_bytes", self.value_bytes as f64, VALUE_BYTES_MAX),
            ("records", self.records as f64, 1_000_000_000),
            ("records of a simulation", simulated as f64, 10_000_000),
            (
                "bytes of a simulation's records",
                simulated as f64 * self.value_bytes as f64,
                4 << 30,
            ),
            ("overwrite_rounds", f64::from(self.overwrite_rounds), 1_000_000),
            ("kills", f64::from(self.kills), 10_000),
            ("offered_ops_per_s", self.offered_ops_per_s, 100_000_000),
            ("duration_ms", self.duration_ms as f64, WEEK_MS),
            ("warmup_ms", self.warmup_ms as f64, WEEK_MS),
        ];
        let (name, count, most) =
            sizes.into_iter().find(|(_, count, most)| *count > *most as f64)?;
        Some(format!("{name}: {count} is above the limit of {most}"))
    }
}

const POINTS_MAX: u64 = 10_000;
const REPEATS_MAX: u64 = 10_000;
/// So many of the shortest trials take some days.
const TRIALS_MAX: u64 = 100_000;
const WEEK_MS: u64 = 7 * 86_400_000;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runner::{estimated_time, plan};

    fn planned(repeats: u32, claim_repeats: u32, tables: &str) -> Result<usize, String> {
        let head = format!("id = 'X'\ntitle = 'x'\nclaim = 'x'\nrepeats = {repeats}\nfigures = []");
        let experiment = Experiment::parse("x.toml", &format!("{head}\n{tables}")).unwrap();
        let trials = plan(&[experiment], 1, claim_repeats, |_| true).map_err(|e| e.to_string())?;
        assert!(!estimated_time(&trials).is_zero());
        Ok(trials.len())
    }

    #[test]
    fn a_plan_above_a_limit_is_refused_by_name() {
        let list = format!("{:?}", (1..=100).collect::<Vec<u32>>());
        let axes = |keys: &[&str]| -> String {
            keys.iter().fold("[axes]".to_owned(), |text, key| format!("{text}\n{key} = {list}"))
        };
        let five = axes(&["records", "clients", "kills", "value_bytes", "warmup_ms"]);
        for (repeats, claim_repeats, tables, named) in [
            (1, 0, five.as_str(), "10000000000 points"),
            (u32::MAX, 0, "", "4294967295 repeats"),
            (1, u32::MAX, "", "4294967295 repeats"),
            (2000, 0, &axes(&["records"]), "200000 trials"),
            (1, 0, "[fixed]\nclients = 1000000000", "clients: 1000000000"),
            (1, 0, "[fixed]\nrecords = 9000000000000000000", "records: "),
            (1, 0, "[fixed]\ntarget = 'sim'\nrecords = 9000000", "bytes of a simulation's"),
            (1, 0, "[fixed]\nkind = 'codec'\nvalue_bytes = 1000000000000", "value_bytes: "),
        ] {
            let error = planned(repeats, claim_repeats, tables).unwrap_err();
            assert!(error.contains(named) && error.contains("above the limit of"), "{error}");
        }
        assert_eq!(planned(2, 0, "[fixed]\nrate_mbit = 0.001\noverwrite_rounds = 1000000"), Ok(2));
    }
}
