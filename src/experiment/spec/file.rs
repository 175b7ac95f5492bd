//! The form of an experiment file, which becomes an [`Experiment`] and its [`Entry`].

use super::catalogue::{DiskFailures, Entry, ProfileEntry};
use super::figure::PanelledFigure;
use super::wording::Wording;
use super::{BUILT_IN, Experiment, Profile, Values, first_round};
use serde::Deserialize;
use std::collections::BTreeMap;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ExperimentFile {
    id: String,
    title: Option<String>,
    question: Option<String>,
    order: Option<i64>,
    section: Option<u32>,
    headline: Option<u32>,
    claim: Option<String>,
    baseline: Option<String>,
    repeats: Option<u32>,
    turns: Option<bool>,
    disks: Option<DiskFailures>,
    fixed: Option<Values>,
    axes: Option<BTreeMap<String, Vec<toml::Value>>>,
    cases: Option<Vec<Values>>,
    claims: Option<Vec<toml::Table>>,
    figures: Option<Vec<PanelledFigure>>,
    beside_thesis: Option<bool>,
    beside_flexraft: Option<bool>,
    tolerance: Option<f64>,
    remark: Option<String>,
    answer: Option<Vec<Wording>>,
    finding: Option<Vec<Wording>>,
    catch: Option<Vec<Wording>>,
    profile: Option<BTreeMap<String, ProfileBlock>>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct ProfileBlock {
    repeats: Option<u32>,
    fixed: Values,
    axes: BTreeMap<String, Vec<toml::Value>>,
    cases: Vec<Values>,
    figures: Option<Vec<String>>,
    claims: Option<Vec<String>>,
    predictions_only: bool,
}

/// The ids of built-in files that can complete a copy, and the titles that released copies have.
const FORMER_TITLES: [(&str, &str); 16] = [
    ("E1-data", "Amount of data"),
    ("E7", "Coding backend"),
    ("E2", "Link bandwidth"),
    ("E4", "Codes"),
    ("E20", "The emulator beside the kernel"),
    ("E27", "Other stores on the same links"),
    ("E19", "Cost under failures"),
    ("latency", "Latency at one offered load"),
    ("E16", "What the load balancer costs"),
    ("E11", "Load and latency"),
    ("E28", "The gain of coding by the share of reads"),
    ("E12-reads", "Latency make-up of reads that miss the cache"),
    ("E24", "Nodes in several regions"),
    ("E10-return", "A follower returns under load"),
    ("E23", "Coding against copies by every route"),
    ("E8-puts", "Puts beside etcd, bare I/O and the raw disk"),
];

impl ExperimentFile {
    /// Released copies of the built-in files lack `panels`, `beside_thesis`, `tolerance` and sentences.
    /// They get those of the built-in file with their id and their present or former title.
    fn complete_released_copy(&mut self, text: &str) {
        let title = self.title.as_deref().unwrap_or_default();
        let mut head = format!("id = {:?}\n", self.id);
        if !FORMER_TITLES.contains(&(self.id.as_str(), title)) {
            head = format!("{head}title = {title:?}\n");
        }
        let built_in = BUILT_IN.iter().find(|known| known.1.starts_with(&head) && known.1 != text);
        let Some(Ok(built_in)) = built_in.map(|known| toml::from_str::<Self>(known.1)) else {
            return;
        };
        self.beside_thesis = self.beside_thesis.or(built_in.beside_thesis);
        self.tolerance = self.tolerance.or(built_in.tolerance);
        // Sentences speak of one set-up and its figures.
        let ids = |file: &Self| {
            Vec::from_iter(file.figures.iter().flatten().map(|one| one.spec.id.clone()))
        };
        if (&self.fixed, &self.axes, &self.cases)
            == (&built_in.fixed, &built_in.axes, &built_in.cases)
            && ids(self) == ids(&built_in)
            && self.answer.is_none()
            && self.catch.is_none()
        {
            (self.answer, self.catch) = (built_in.answer, built_in.catch);
        }
        for own in self.figures.iter_mut().flatten().filter(|own| own.panels.is_none()) {
            let same = built_in.figures.iter().flatten().find(|other| other.spec.id == own.spec.id);
            own.panels = same.and_then(|other| other.panels.clone());
        }
    }
}

pub(super) fn parse(text: &str) -> Result<(Experiment, Entry), toml::de::Error> {
    let mut file: ExperimentFile = toml::from_str(text)?;
    file.complete_released_copy(text);
    let panelled = file.figures.iter().flatten();
    let panels = panelled
        .filter_map(|figure| Some((figure.spec.id.clone(), figure.panels.clone()?)))
        .collect();
    let figure_options = (file.figures.iter().flatten())
        .map(|figure| (figure.spec.id.clone(), figure.options.clone()))
        .collect();
    let (mut profiles, mut listed) = (BTreeMap::new(), BTreeMap::new());
    for (name, block) in file.profile.unwrap_or_default() {
        let ProfileBlock { repeats, fixed, axes, cases, figures, claims, predictions_only } = block;
        profiles.insert(name.clone(), Profile { repeats, fixed, axes, cases });
        listed.insert(name, ProfileEntry { repeats, figures, claims, predictions_only });
    }
    let entry = Entry {
        id: file.id.clone(),
        question: file.question,
        order: file.order,
        section: file.section,
        headline: file.headline,
        is_aside: false,
        turns: file.turns,
        disks: file.disks,
        claims: file.claims.unwrap_or_default(),
        panels,
        figure_options,
        is_beside_thesis: file.beside_thesis == Some(true),
        is_beside_flexraft: file.beside_flexraft == Some(true),
        tolerance: file.tolerance,
        remark: file.remark,
        answers: file.answer.unwrap_or_default(),
        findings: file.finding.unwrap_or_default(),
        catches: file.catch.unwrap_or_default(),
        has_figures: file.figures.is_some(),
        repeats: file.repeats,
        profile: listed,
    };
    let experiment = Experiment {
        file: String::new(),
        id: file.id,
        title: file.title.unwrap_or_default(),
        claim: file.claim.unwrap_or_default(),
        baseline: file.baseline,
        repeats: file.repeats.unwrap_or(first_round()),
        fixed: file.fixed.unwrap_or_default(),
        axes: file.axes.unwrap_or_default(),
        cases: file.cases.unwrap_or_default(),
        figures: file.figures.into_iter().flatten().map(|figure| figure.spec).collect(),
        profile: profiles,
        overridden: Vec::new(),
    };
    Ok((experiment, entry))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_with_a_former_title_is_completed_and_one_with_another_title_is_not() {
        let tolerance = |title: &str| {
            let (_, entry) = parse(&format!("id = 'E20'\ntitle = '{title}'")).unwrap();
            entry.tolerance
        };
        assert_eq!(tolerance("The emulator beside the kernel"), Some(0.1));
        assert_eq!(tolerance("My own links"), None);
    }
}
