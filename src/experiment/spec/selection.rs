//! The names by which `--only` selects an experiment.

use super::Experiment;

/// The name that selects all sections of the chapter.
pub(crate) const CHAPTER: &str = "chapter";
/// The beginning of the id of a section.
pub(super) const SECTION_PREFIX: &str = "chapter-";

impl Experiment {
    /// Returns true if `--only name` selects this experiment from among `experiments`.
    ///
    /// The name is taken as the first of these that any experiment has: the id of a figure, an id,
    /// the name of a file, and the short name of a section or of the whole chapter.
    pub fn is_selected(&self, experiments: &[Self], name: &str) -> bool {
        let meanings = [Self::has_figure, Self::has_id, Self::has_name, Self::is_section_named];
        let mut meanings = meanings.into_iter();
        let meaning = meanings.find(|has| experiments.iter().any(|other| has(other, name)));
        meaning.is_some_and(|has| has(self, name))
    }

    /// Returns the id without the prefix of a section.
    pub fn short_id(&self) -> &str {
        self.id.strip_prefix(SECTION_PREFIX).unwrap_or(&self.id)
    }

    /// The id may be followed by that of a figure. Reports use this form when two experiments have
    /// figures with the same id.
    fn has_id(&self, name: &str) -> bool {
        let name = name.to_ascii_lowercase();
        name.strip_prefix(&self.id.to_ascii_lowercase()).is_some_and(|rest| {
            rest.is_empty() || rest.strip_prefix('-').is_some_and(|figure| self.has_figure(figure))
        })
    }

    fn has_name(&self, name: &str) -> bool {
        self.name().eq_ignore_ascii_case(name)
    }

    fn is_section_named(&self, name: &str) -> bool {
        self.is_section
            && (name.eq_ignore_ascii_case(CHAPTER) || name.eq_ignore_ascii_case(self.short_id()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selected<'a>(experiments: &'a [Experiment], name: &str) -> Vec<&'a str> {
        let selected = experiments.iter().filter(|one| one.is_selected(experiments, name));
        selected.map(|one| one.id.as_str()).collect()
    }

    #[test]
    fn every_name_selects_one_built_in_experiment() {
        let all = Experiment::built_in().unwrap();
        for experiment in &all {
            let figures = experiment.figures.iter().map(|figure| figure.id.as_str());
            for name in figures.chain([experiment.name(), experiment.short_id()]) {
                assert_eq!(selected(&all, name), [&experiment.id], "{name}");
            }
        }
        assert_eq!(selected(&all, "Slow-Disk-slow-disk-p99"), ["slow-disk"], "as in a report");
        assert_eq!(selected(&all, CHAPTER).len(), 17);
        assert!(selected(&all, "slow").is_empty());
    }

    #[test]
    fn an_id_or_a_file_of_the_user_comes_before_the_short_name_of_a_section() {
        let files = [("a.toml", "chapter-a"), ("b.toml", "chapter-c"), ("c.toml", "C1")];
        let all = files.map(|(file, id)| Experiment::parse(file, &format!("id = '{id}'")).unwrap());
        assert_eq!(selected(&all, "a"), ["chapter-a"]);
        assert_eq!(selected(&all, "c"), ["C1"]);
        assert_eq!(selected(&all, "c1"), ["C1"]);
    }
}
