//! Parses the text of an experiment file, and refuses one that contradicts itself.

use super::assignment::convert_units;
use super::defaults::PointSource;
use super::figure::FigureSpec;
use super::panel::Panel;
use super::selection::SECTION_PREFIX;
use super::study::Study;
use super::wording::check_selection;
use super::{DiskFailures, Experiment, SpecError, points, stored_keys, unknown_key};
use distkv_store::system::quoting::one_line;
use serde::Deserialize;
use std::collections::BTreeMap;
use toml::de::{DeTable, Deserializer};

impl Experiment {
    /// Parses the text of an experiment file, and returns its main experiment.
    pub fn parse(file: &str, text: &str) -> Result<Self, SpecError> {
        Self::from_toml(file, text)?.completed(&Study::default(), PointSource::File)
    }

    /// The experiment as it is written, without the defaults that follow from its points.
    pub(super) fn from_toml(file: &str, text: &str) -> Result<Self, SpecError> {
        let syntax = |mut error: toml::de::Error| {
            error.set_input(Some(text));
            SpecError::Syntax { file: file.to_owned(), reason: error.to_string() }
        };
        let mut table = DeTable::parse(text).map_err(syntax)?;
        let is_numbered = stored_keys::migrate(table.get_mut());
        let has_repeats = table.get_ref().contains_key("repeats");
        let has_figures = table.get_ref().contains_key("figures");
        let written = Self::deserialize(Deserializer::from(table)).map_err(syntax)?;
        let is_section = is_numbered || written.id.starts_with(SECTION_PREFIX);
        Ok(Self { file: file.to_owned(), is_section, has_repeats, has_figures, ..written })
    }

    /// Checks the experiment, fits it to its `study`, converts its units and fills in its defaults.
    pub(super) fn completed(
        mut self,
        study: &Study,
        source: PointSource<'_>,
    ) -> Result<Self, SpecError> {
        self.check_keys()?;
        self.fit_to(study);
        self.resolve_texts();
        self.title = one_line(&self.title);
        self.claim = one_line(&self.claim);
        self.question = self.question.as_deref().map(one_line);
        self.convert_units();
        for panel in self.figures.iter_mut().flat_map(|figure| &mut figure.panels) {
            for (key, value) in panel.only.iter_mut().chain(&mut panel.except) {
                convert_units(key, value);
            }
        }
        self.check_baseline()?;
        self.fill_in(source)?;
        // An unfinished run may lack the trials of a default figure that the file names.
        let has_all_figures = self.has_figures || matches!(source, PointSource::File);
        let of_figures = || if has_all_figures { self.report_problem() } else { None };
        match self.disks_problem().or_else(of_figures) {
            Some(reason) => Err(SpecError::Value { file: self.file, reason }),
            None => Ok(self),
        }
    }

    /// Refuses a key that is no parameter.
    fn check_keys(&self) -> Result<(), SpecError> {
        let of_profiles = self.profile.values().flat_map(|profile| {
            let cases = profile.cases.iter().flat_map(BTreeMap::keys);
            profile.fixed.keys().chain(profile.axes.keys()).chain(cases)
        });
        let cases = self.cases.iter().flat_map(BTreeMap::keys);
        let of_points = self.fixed.keys().chain(self.axes.keys()).chain(cases).chain(of_profiles);
        let of_figures = self.figures.iter().flat_map(FigureSpec::parameters);
        let panels = self.figures.iter().flat_map(|figure| &figure.panels);
        let of_panels = panels.flat_map(Panel::parameters).map(String::as_str);
        let known = points::keys_of_files();
        let mut keys = of_points.map(String::as_str).chain(of_figures).chain(of_panels);
        match keys.find(|key| !known.contains(*key)) {
            Some(key) => Err(unknown_key(&self.file, key, &known)),
            None => Ok(()),
        }
    }

    fn disks_problem(&self) -> Option<String> {
        let DiskFailures { failure_rate, replacement_days } = self.disks.unwrap_or_default();
        if (0.0..=1.0).contains(&failure_rate) && (1e-6..=365.0).contains(&replacement_days) {
            return None;
        }
        Some("disks: failure_rate is 0 to 1, and replacement_days above 0 up to 365".to_owned())
    }

    /// Names a sentence that cannot be filled, or a figure that is not there.
    fn report_problem(&self) -> Option<String> {
        for (name, blocks) in
            [("answer", &self.answers), ("finding", &self.findings), ("catch", &self.catches)]
        {
            if let Some(why) = blocks.iter().find_map(|block| block.check(self).err()) {
                return Some(format!("[[{name}]]: {why}"));
            }
        }
        if let Some(why) = self.situations.iter().find_map(|block| check_selection(&block.at).err())
        {
            return Some(format!("[[situation]]: {why}"));
        }
        let mut named = self.profile.values().flat_map(|profile| profile.figures.iter().flatten());
        let id = named.find(|id| !self.has_figure(id))?;
        Some(format!("figures of a profile: no [[figures]] block has the id '{id}'"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_key_is_named_with_its_line() {
        let text = "id = 'X'\nquestion = 'Why?'\norder = 1\ntitel = 'x'\n";
        let error = Experiment::parse("x.toml", text).unwrap_err().to_string();
        assert!(error.contains("line 4") && error.contains("titel"), "{error}");
    }

    #[test]
    fn keys_that_are_given_differ_from_their_defaults() {
        let bare = Experiment::parse("x.toml", "id = 'X'").unwrap();
        assert!(!bare.has_repeats && !bare.figures.is_empty());
        let given = Experiment::parse("x.toml", "id = 'X'\nrepeats = 3\nfigures = []").unwrap();
        assert!(given.has_repeats && given.figures.is_empty());
    }
}
