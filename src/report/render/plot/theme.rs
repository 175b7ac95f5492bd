//! What all figures of a run have in common: the style of each series, the size and the colours.

use super::kinds::{self, LegendItem};
use super::style::{
    FORM_COUNT, NEUTRAL_COLOURS, PART_COLOURS, SHADE_COUNT, SeriesStyle, StyleIndex,
};
use super::system::{FOREIGN_FORMS, System};
use crate::figures::{Figure, Panel};
use crate::trials::ParameterList;
use distkv_experiment::Experiment;
use serde_json::Value;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The appearance of the figures of one run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Theme {
    /// The width of every figure, if the user has asked for one.
    pub width_cm: Option<f64>,
    /// The height of every figure, if the user has asked for one.
    pub height_cm: Option<f64>,
    /// True if files are black and white. The page keeps its colours.
    pub is_greyscale: bool,
    entries: Vec<Entry>,
}

/// A name in legends, and its style in all figures.
#[derive(Clone, Debug)]
struct Entry {
    name: String,
    /// The indices of the figures that have it, among those that were added last.
    figures: BTreeSet<usize>,
    /// The parameters behind the name. They decide the style, so that a renamed series keeps it.
    parameters: ParameterList,
    system: System,
    is_published: bool,
    is_part: bool,
    style: StyleIndex,
}

/// How often a choice of style is already in use. Less is better, and the first field counts most.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Usage {
    in_same_figures: usize,
    overall: usize,
}

impl Theme {
    /// Gives each name one style for all `figures`. Their `experiments` tell what labels stand for.
    pub fn new(figures: &[Figure], experiments: &[Experiment]) -> Self {
        let mut theme = Self::default();
        theme.add_figures(figures, experiments);
        theme
    }

    /// Adds the names of further figures. Known names keep their styles. Series of one figure
    /// differ first of all, and others as far as there are enough styles.
    pub fn add_figures(&mut self, figures: &[Figure], experiments: &[Experiment]) {
        let known_count = self.entries.len();
        for entry in &mut self.entries {
            entry.figures.clear();
        }
        for (figure_index, figure) in figures.iter().enumerate() {
            let experiment = experiments.iter().find(|known| known.id == figure.experiment);
            for panel in &figure.panels {
                for item in kinds::for_panel(panel).legend_items(panel) {
                    self.entry_for(item, panel, experiment).figures.insert(figure_index);
                }
            }
        }
        let mut new_entries = self.entries.split_off(known_count);
        new_entries.sort_by_key(|entry| {
            let is_system = entry.system.style().is_some();
            (entry.is_published, !is_system, entry.has_condition(), Reverse(entry.figures.len()))
        });
        // Systems get their fixed styles first, so that no variant of another system takes them.
        let mut variants = Vec::new();
        for entry in new_entries {
            match entry.system.style().filter(|style| entry.can_have(*style, &self.entries)) {
                Some(style) => self.entries.push(Entry { style, ..entry }),
                None => variants.push(entry),
            }
        }
        for entry in variants {
            let style = entry.choose_style(&self.entries);
            self.entries.push(Entry { style, ..entry });
        }
    }

    /// The style of the series whose only parameter is this label.
    pub(super) fn style_of_label(&self, label: &Value) -> Option<StyleIndex> {
        let parameters: ParameterList = [("label", label.clone())].into_iter().collect();
        self.entries.iter().find(|entry| entry.parameters == parameters).map(|entry| entry.style)
    }

    /// The style of the series with this name. A simulated one looks like its measured twin.
    pub(super) fn style(&self, name: &str, is_simulated: bool) -> SeriesStyle {
        let Some(entry) = self.entries.iter().find(|entry| entry.name == name) else {
            return SeriesStyle::new(StyleIndex::default(), is_simulated);
        };
        let mut style = SeriesStyle::new(entry.style, is_simulated);
        // A system keeps its marker under a condition. Dashes and shades tell conditions apart.
        if let Some(system) = self.without_condition(entry) {
            style.marker = SeriesStyle::new(system.style, is_simulated).marker;
        }
        style
    }

    /// The entry of `item`, which is added if its name is new.
    fn entry_for(
        &mut self,
        item: LegendItem<'_>,
        panel: &Panel,
        experiment: Option<&Experiment>,
    ) -> &mut Entry {
        let known = self.entries.iter().position(|entry| entry.name == item.name());
        let index = known.unwrap_or(self.entries.len());
        let entry = Entry::new(item, panel, experiment);
        match self.entries.get_mut(index) {
            Some(known) => known.system.code = known.system.code.or(entry.system.code),
            None => self.entries.push(entry),
        }
        &mut self.entries[index]
    }

    /// The entry of the system itself, if `entry` is one of our systems under a condition.
    fn without_condition(&self, entry: &Entry) -> Option<&Entry> {
        if entry.is_published || !entry.has_condition() {
            return None;
        }
        let policy = entry.system.policy.as_ref()?;
        self.entries.iter().find(|other| {
            !other.is_published
                && !other.has_condition()
                && other.system.policy.as_ref() == Some(policy)
                && entry.system.code.is_none_or(|code| other.system.code == Some(code))
        })
    }
}

impl Entry {
    fn new(item: LegendItem<'_>, panel: &Panel, experiment: Option<&Experiment>) -> Self {
        let parameters = item.parameters();
        let mut known = parameters.clone();
        if let Some(experiment) = experiment
            && let Some(label) = parameters.get("label")
        {
            for key in System::KEYS {
                if let Some(value) = value_of_label(experiment, label, key) {
                    known.push(key, value.into());
                }
            }
        }
        // Series that differ only in a condition would all have the style of the same system.
        let names_system = System::KEYS.iter().any(|key| known.contains(key));
        Self {
            name: item.name().to_owned(),
            figures: BTreeSet::new(),
            system: if names_system { System::in_panel(&known, panel) } else { System::default() },
            parameters,
            is_published: item.is_published(),
            is_part: matches!(item, LegendItem::Part(_)),
            style: StyleIndex::default(),
        }
    }

    /// True if it is ours, and none of the `earlier` entries has this form in one of its figures.
    fn can_have(&self, style: StyleIndex, earlier: &[Self]) -> bool {
        let usage = self.usage(earlier, &|other| other.form == style.form);
        !self.is_published && usage.in_same_figures == 0
    }

    /// The style that differs most from those of the `earlier` entries.
    fn choose_style(&self, earlier: &[Self]) -> StyleIndex {
        let usage = |is_alike: &dyn Fn(StyleIndex) -> bool| self.usage(earlier, is_alike);
        let colours: &[usize] = if self.is_part { &PART_COLOURS } else { &NEUTRAL_COLOURS };
        let rarest_colour =
            colours.iter().copied().min_by_key(|&colour| usage(&|other| other.colour == colour));
        let colour = self.system.style().map(|style| style.colour).or(rarest_colour).unwrap_or(0);
        let shade = (0..SHADE_COUNT).min_by_key(|&shade| {
            usage(&|other| other.colour == colour && other.shade == shade).in_same_figures
        });
        let forms: Vec<usize> = if self.system.is_foreign() {
            FOREIGN_FORMS.to_vec()
        } else {
            (0..FORM_COUNT).map(|step| (colour + step) % FORM_COUNT).collect()
        };
        let form = forms.into_iter().min_by_key(|&form| {
            let in_any_colour = usage(&|other| other.form == form);
            let in_this_colour = usage(&|other| other.colour == colour && other.form == form);
            (in_any_colour.in_same_figures, in_this_colour, in_any_colour.overall)
        });
        let form = form.unwrap_or(0);

        // What others have published has the colour of our series of the same system.
        if self.is_published
            && let Some(twin) = earlier.iter().find(|other| self.is_twin_of(other))
        {
            return StyleIndex { form, ..twin.style };
        }
        StyleIndex { colour, shade: shade.unwrap_or(0), form }
    }

    fn usage(&self, earlier: &[Self], is_alike: &dyn Fn(StyleIndex) -> bool) -> Usage {
        let alike = earlier.iter().filter(|other| is_alike(other.style));
        Usage {
            in_same_figures: alike.clone().filter(|other| self.shares_figure_with(other)).count(),
            overall: alike.count(),
        }
    }

    fn is_twin_of(&self, other: &Self) -> bool {
        let is_same_code = self.system.code.is_none() || self.system.code == other.system.code;
        self.system.policy == other.system.policy && is_same_code && self.shares_figure_with(other)
    }

    fn shares_figure_with(&self, other: &Self) -> bool {
        !self.figures.is_disjoint(&other.figures)
    }

    /// True if it has a parameter besides those that make a system.
    fn has_condition(&self) -> bool {
        self.parameters.iter().any(|(key, _)| !System::KEYS.contains(&key))
    }
}

/// The value of `key` in the experiment's first case with this value of the parameter `label`.
fn value_of_label<'a>(experiment: &'a Experiment, label: &Value, key: &str) -> Option<&'a str> {
    let mut cases = experiment.cases.iter();
    let case = cases.find(|case| case.get("label").and_then(toml::Value::as_str) == label.as_str());
    case?.get(key)?.as_str()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::built_in;
    use plotters::style::RGBColor;

    fn theme(ids: &[&str]) -> Theme {
        let (experiments, figures) = built_in(ids);
        Theme::new(&figures, &experiments)
    }

    /// The styles of the entries with this policy that are `wanted`.
    fn styles(theme: &Theme, policy: &str, wanted: impl Fn(&Entry) -> bool) -> Vec<SeriesStyle> {
        let entries = theme.entries.iter().filter(|entry| wanted(entry));
        let entries = entries.filter(|entry| entry.system.policy.as_deref() == Some(policy));
        let styles: Vec<_> = entries.map(|entry| theme.style(&entry.name, false)).collect();
        assert!(!styles.is_empty(), "{policy}: {theme:?}");
        styles
    }

    #[test]
    fn replication_is_blue_and_codes_are_warm_whatever_their_labels() {
        let theme = theme(&["E23", "E19"]);
        for policy in ["replicate", "chain", "craft", "hybrid", "rs-paxos"] {
            for style in styles(&theme, policy, |_| true) {
                let RGBColor(red, _, blue) = style.colour;
                assert_eq!(blue > red, ["replicate", "chain"].contains(&policy), "{policy}");
            }
        }
    }

    #[test]
    fn the_series_of_a_figure_differ_in_grey() {
        let theme = theme(&["E23", "E19", "E18"]);
        for (index, entry) in theme.entries.iter().enumerate() {
            let alike =
                entry.usage(&theme.entries[..index], &|other| other.form == entry.style.form);
            assert_eq!(alike.in_same_figures, 0, "{entry:?}");
        }
    }

    #[test]
    fn a_system_has_the_same_style_in_different_runs() {
        for policy in ["replicate", "craft"] {
            let first = |id| styles(&theme(&[id]), policy, |entry| !entry.has_condition())[0];
            assert_eq!(first("E6"), first("E19"), "{policy}");
        }
    }

    #[test]
    fn a_system_keeps_its_marker_under_a_condition() {
        let theme = theme(&["E1"]);
        let coded = styles(&theme, "craft", |entry| !entry.has_condition())[0];
        let by_rate = styles(&theme, "craft", |entry| entry.parameters.contains("rate_mbit"));
        assert!(by_rate.iter().all(|style| style.marker == coded.marker));
        assert_ne!(styles(&theme, "replicate", |_| true)[0].marker, coded.marker);
        assert_ne!(by_rate[0].dash, by_rate[1].dash);
        assert_ne!(by_rate[0].pattern, by_rate[1].pattern);
    }

    #[test]
    fn published_numbers_have_the_colour_of_ours_and_another_marker() {
        let theme = theme(&["E25"]);
        let style = |code: &str, is_published| {
            let is_wanted = |entry: &Entry| {
                entry.is_published == is_published && entry.system.code == code.parse().ok()
            };
            styles(&theme, "craft", is_wanted)[0]
        };
        assert_eq!(style("3+2", false).colour, style("3+2", true).colour);
        assert_eq!(style("2+3", false).colour, style("2+3", true).colour);
        assert_ne!(style("3+2", false).colour, style("2+3", false).colour);
        assert_ne!(style("3+2", false).marker, style("3+2", true).marker);
    }
}
