//! The `[supplement]` block of an experiment file: points that serve only predictions.
//!
//! The block becomes an experiment of its own, without figures. Its trials therefore have another id
//! than those of the file's experiment, and enter none of its figures, tables or sentences.

use super::defaults::PointSource;
use super::study::Study;
use super::{Experiment, Profile, SpecError, Values, first_round};
use crate::model::metric::Metric;
use crate::text;
use serde::Deserialize;
use std::collections::BTreeMap;

/// The keys mean the same as at the top of a file, and inherit nothing from there.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Supplement {
    turns: Option<bool>,
    fixed: Values,
    axes: BTreeMap<String, Vec<toml::Value>>,
    cases: Vec<Values>,
    claims: Vec<toml::Table>,
}

impl Experiment {
    /// Completes the experiment of a file, and returns it with that of its supplement, if any.
    pub(super) fn with_supplement(
        self,
        study: &Study,
        source: PointSource<'_>,
    ) -> Result<Vec<Self>, SpecError> {
        let mut main = self.completed(study, source)?;
        let Some(Supplement { turns, fixed, axes, cases, claims }) = main.supplement.take() else {
            return Ok(vec![main]);
        };
        let omitted = Profile { repeats: Some(0), ..Profile::default() };
        let others = main.profile.keys().filter(|name| *name != "paper");
        let profile = others.map(|name| (name.clone(), omitted.clone())).collect();
        // No figure shows that pauses would falsify a metric, so the predictions decide.
        let turns = turns.or_else(|| claims.iter().any(needs_whole_trials).then_some(false));
        let supplement = Self {
            file: main.file.clone(),
            id: id_of(main.short_id()),
            title: text!("supplement-of-section", title = &main.title),
            order: main.order,
            supplement_of: Some(main.id.clone()),
            repeats: first_round(),
            has_figures: true,
            profile,
            turns,
            fixed,
            axes,
            cases,
            claims,
            ..Self::default()
        };
        Ok(vec![main, supplement.completed(&Study::default(), source)?])
    }
}

/// The id of the supplement of the experiment `name`.
pub(super) fn id_of(name: &str) -> String {
    format!("{name}-supplement")
}

fn needs_whole_trials(claim: &toml::Table) -> bool {
    let metric = claim.get("metric").and_then(|name| name.as_str()?.parse::<Metric>().ok());
    metric.is_some_and(|metric| metric.row().is_some_and(|row| row.needs_whole_trials))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(block: &str) -> Result<Vec<Experiment>, SpecError> {
        let text = format!("id = 'chapter-x'\nfixed.clients = 3\n[supplement]\n{block}");
        Experiment::from_toml("x.toml", &text)?
            .with_supplement(&Study::default(), PointSource::File)
    }

    #[test]
    fn a_supplement_has_its_own_points_and_predictions_and_no_figure() {
        let claim = "claims = [{ above.value_bytes = '2KiB', threshold = 1 }]";
        let both = parsed(&format!("fixed.value_bytes = '2KiB'\n{claim}")).unwrap();
        let [section, supplement] = &both[..] else { panic!("{both:?}") };
        assert!(section.is_section && section.claims.is_empty());
        assert!(!supplement.is_section && supplement.figures.is_empty());
        assert_eq!(supplement.name(), "x-supplement");
        assert_eq!(supplement.claims[0]["experiment"].as_str(), Some("x-supplement"));
        assert_eq!(supplement.fixed, [("value_bytes".to_owned(), 2048.into())].into());
    }

    #[test]
    fn a_supplement_knows_every_profile_of_its_file_and_runs_unasked_only_in_paper() {
        let supplement = parsed("[profile.long]").unwrap().remove(1);
        let repeats = |name| supplement.clone().under_profile(name).unwrap().repeats;
        assert_eq!(["quick", "long", "paper"].map(repeats), [0, 0, first_round()]);
    }

    #[test]
    fn a_prediction_about_disk_space_gets_sequential_trials() {
        let turns = |metric: &str| {
            let claim = format!("{{ metric = '{metric}', above.value_bytes = 9, threshold = 1 }}");
            parsed(&format!("fixed.value_bytes = 9\nclaims = [{claim}]")).unwrap()[1].turns
        };
        assert_eq!([turns("allocated_after_run"), turns("throughput")], [Some(false), None]);
    }

    #[test]
    fn an_unknown_key_of_a_supplement_is_named() {
        for (block, key) in [("fixed.nodez = 3", "nodez"), ("figures = []", "figures")] {
            let error = parsed(block).unwrap_err().to_string();
            assert!(error.starts_with("x.toml: ") && error.contains(key), "{error}");
        }
    }
}
