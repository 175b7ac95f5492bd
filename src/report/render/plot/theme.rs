//! What all figures of a run have in common: the style of each series, the size and the colours.

use super::kinds::{self, LegendItem};
use super::style::{COLOUR_COUNT, FORM_COUNT, SHADE_COUNT, SeriesStyle, StyleIndex, fixed_colour};
use crate::figures::Figure;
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
    /// The parameters behind the name, with the policy and the code as far as they are known. They
    /// decide the colour, so that a renamed series keeps it.
    parameters: ParameterList,
    is_published: bool,
    /// The colour of its policy or library, if that has one.
    fixed_colour: Option<usize>,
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
                    self.entry_for(item, figure, experiment).figures.insert(figure_index);
                }
            }
        }
        self.entries[known_count..].sort_by_key(|entry| {
            (entry.is_published, entry.fixed_colour.is_none(), Reverse(entry.figures.len()))
        });
        for index in known_count..self.entries.len() {
            self.entries[index].style = self.entries[index].choose_style(&self.entries[..index]);
        }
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
        figure: &Figure,
        experiment: Option<&Experiment>,
    ) -> &mut Entry {
        let known = self.entries.iter().position(|entry| entry.name == item.name());
        let index = known.unwrap_or(self.entries.len());
        if known.is_some() {
            self.entries[index].learn_code(item.parameters().get("code"));
        } else {
            self.entries.push(Entry::new(item, figure, experiment));
        }
        &mut self.entries[index]
    }

    /// The entry of the system itself, if `entry` is one of our systems under a condition.
    fn without_condition(&self, entry: &Entry) -> Option<&Entry> {
        if entry.is_published || !entry.has_condition() {
            return None;
        }
        let policy = entry.policy()?;
        self.entries.iter().find(|other| {
            !other.is_published
                && !other.has_condition()
                && other.policy() == Some(policy)
                && entry.code().is_none_or(|code| other.code() == Some(code))
        })
    }
}

impl Entry {
    fn new(item: LegendItem<'_>, figure: &Figure, experiment: Option<&Experiment>) -> Self {
        let mut parameters = item.parameters();
        if !parameters.contains("policy")
            && let Some(experiment) = experiment
            && let Some(label) = parameters.get("label")
            && let Some(policy) = policy_of_label(experiment, label)
        {
            parameters.push("policy", policy.into());
        }
        let mut entry = Self {
            name: item.name().to_owned(),
            figures: BTreeSet::new(),
            fixed_colour: fixed_colour(&parameters),
            parameters,
            is_published: item.is_published(),
            style: StyleIndex::default(),
        };
        entry.learn_code(figure.common_value("code"));
        entry
    }

    fn learn_code(&mut self, code: Option<&Value>) {
        if self.code().is_none()
            && let Some(code) = code
        {
            self.parameters.push("code", code.clone());
        }
    }

    /// The style that differs most from those of the `earlier` entries.
    fn choose_style(&self, earlier: &[Self]) -> StyleIndex {
        let usage = |is_alike: &dyn Fn(StyleIndex) -> bool| self.usage(earlier, is_alike);
        let rarest_colour =
            (0..COLOUR_COUNT).min_by_key(|&colour| usage(&|other| other.colour == colour));
        let colour = self.fixed_colour.or(rarest_colour).unwrap_or(0);
        let shade = (0..SHADE_COUNT).min_by_key(|&shade| {
            usage(&|other| other.colour == colour && other.shade == shade).in_same_figures
        });
        let form = (0..FORM_COUNT).map(|step| (colour + step) % FORM_COUNT).min_by_key(|&form| {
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
        self.policy() == other.policy()
            && self.code() == other.code()
            && self.shares_figure_with(other)
    }

    fn shares_figure_with(&self, other: &Self) -> bool {
        !self.figures.is_disjoint(&other.figures)
    }

    /// True if it has a parameter besides the two that make a system.
    fn has_condition(&self) -> bool {
        self.parameters.iter().any(|(key, _)| key != "policy" && key != "code")
    }

    fn policy(&self) -> Option<&Value> {
        self.parameters.get("policy")
    }

    fn code(&self) -> Option<&Value> {
        self.parameters.get("code")
    }
}

/// The policy of the experiment's first case with this value of the parameter `label`.
fn policy_of_label<'a>(experiment: &'a Experiment, label: &Value) -> Option<&'a str> {
    let mut cases = experiment.cases.iter();
    let case = cases.find(|case| case.get("label").and_then(toml::Value::as_str) == label.as_str());
    case?.get("policy")?.as_str()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::built_in;
    use plotters::style::RGBColor;

    fn styles<const N: usize>(ids: &[&str], names: [&str; N]) -> [SeriesStyle; N] {
        let (experiments, figures) = built_in(ids);
        let theme = Theme::new(&figures, &experiments);
        for name in names {
            assert!(theme.entries.iter().any(|entry| entry.name == name), "{name}: {theme:?}");
        }
        names.map(|name| theme.style(name, false))
    }

    #[test]
    fn replication_is_blue_and_codes_are_warm_whatever_their_labels() {
        let names = [
            "5 copies",
            "3 copies",
            "chain of 5",
            "coded 3+2 via any node",
            "hybrid 3+2",
            "RS-Paxos 3+2",
        ];
        let colours = styles(&["E23", "E19"], names).map(|style| style.colour);
        let is_blue = colours.map(|RGBColor(red, _, blue)| blue > red);
        assert_eq!(is_blue, [true, true, true, false, false, false]);
        let greens_of_one_figure: BTreeSet<u8> =
            colours[..4].iter().map(|RGBColor(_, green, _)| *green).collect();
        assert_eq!(greens_of_one_figure.len(), 4);
    }

    #[test]
    fn a_system_keeps_its_marker_under_a_condition() {
        let names = ["5 copies", "coded 3+2", "coded 3+2 on loopback", "coded 3+2 at 200 Mbit/s"];
        let [replicated, coded, on_loopback, throttled] = styles(&["E1"], names);
        assert_eq!(on_loopback.marker, coded.marker);
        assert_eq!(throttled.marker, coded.marker);
        assert_ne!(replicated.marker, coded.marker);
        assert_ne!(on_loopback.dash, throttled.dash);
        assert_ne!(on_loopback.pattern, throttled.pattern);
    }

    #[test]
    fn published_numbers_have_the_colour_of_ours_and_another_marker() {
        let names = ["coded 3+2", "paper: CRaft, k = 3", "coded 2+3", "paper: CRaft, k = 2"];
        let [ours_k3, theirs_k3, ours_k2, theirs_k2] = styles(&["E25"], names);
        assert_eq!(ours_k3.colour, theirs_k3.colour);
        assert_eq!(ours_k2.colour, theirs_k2.colour);
        assert_ne!(ours_k3.colour, ours_k2.colour);
        assert_ne!(ours_k3.marker, theirs_k3.marker);
    }
}
