//! The limits of a plan. They are checked by counting, before anything is expanded or allocated.

use super::{Experiment, SpecError};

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
pub(crate) fn check_total(trials: usize) -> Result<(), SpecError> {
    check("all experiments together", "trials", trials as u64, TRIALS_MAX)
}

fn check(origin: &str, what: &str, count: u64, most: u64) -> Result<(), SpecError> {
    if count <= most {
        return Ok(());
    }
    let reason = format!("{count} {what} are above the limit of {most}: ask for fewer in one run");
    Err(SpecError::Value { file: origin.to_owned(), reason })
}

const POINTS_MAX: u64 = 10_000;
pub(crate) const REPEATS_MAX: u64 = 10_000;
/// So many of the shortest trials take some days.
const TRIALS_MAX: u64 = 100_000;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::{estimated_time, plan};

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
