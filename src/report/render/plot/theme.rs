//! What all figures of a run have in common: the style of each series, the size and the colours.
//!
//! A system has one colour and one marker in all figures, whatever its name in a legend is.

use super::kinds::{self, LegendItem};
use super::style::{FORM_COUNT, NEUTRAL_COLOURS, PALETTE, PART_COLOURS, SeriesStyle, StyleIndex};
use super::system::System;
use crate::figures::{Figure, Panel};
use crate::trials::ParameterList;
use distkv_experiment::Experiment;
use plotters::style::RGBColor;
use serde_json::Value;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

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
    /// The parameters of the system behind a label, by the id of its experiment and that label.
    labels: BTreeMap<(String, String), ParameterList>,
}

/// What has one style in all figures.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Subject {
    System(System),
    /// A series that is no system, by its name.
    Series(String),
    /// A part of stacked bars.
    Part(String),
}

#[derive(Clone, Debug)]
struct Entry {
    subject: Subject,
    /// The indices of the figures that have it, among those that were added last.
    figures: BTreeSet<usize>,
    style: StyleIndex,
}

/// How often a choice of style is already in use. Less is better, and the first field counts most.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Usage {
    in_same_figures: usize,
    overall: usize,
}

impl Theme {
    /// Gives each series one style for all `figures`. Their `experiments` tell what labels stand for.
    pub fn new(figures: &[Figure], experiments: &[Experiment]) -> Self {
        let mut theme = Self::default();
        theme.add_figures(figures, experiments);
        theme
    }

    /// Adds the series of further figures. Known ones keep their styles. Series of one figure
    /// differ first of all, and others as far as there are enough styles.
    pub fn add_figures(&mut self, figures: &[Figure], experiments: &[Experiment]) {
        for experiment in experiments {
            self.add_labels(experiment);
        }
        let known_count = self.entries.len();
        for entry in &mut self.entries {
            entry.figures.clear();
        }
        for (figure_index, figure) in figures.iter().enumerate() {
            for (item, panel) in legend_items(figure) {
                let subject = self.subject(figure, panel, item);
                self.entry_for(subject).figures.insert(figure_index);
            }
        }
        let mut new_entries = self.entries.split_off(known_count);
        new_entries.sort_by_key(|entry| (!entry.has_usual_code(), Reverse(entry.figures.len())));
        // Systems get their fixed styles first, so that nothing else takes their markers.
        let mut others = Vec::new();
        for entry in new_entries {
            match entry.subject.fixed_style().filter(|style| entry.can_have(*style, &self.entries))
            {
                Some(style) => self.entries.push(Entry { style, ..entry }),
                None => others.push(entry),
            }
        }
        for entry in others {
            let style = entry.choose_style(&self.entries);
            self.entries.push(Entry { style, ..entry });
        }
    }

    /// The style of the system that this label stands for in `panel`; None unless that system is
    /// a series in some figure.
    pub(super) fn style_of_label(
        &self,
        figure: &Figure,
        panel: &Panel,
        label: &Value,
    ) -> Option<StyleIndex> {
        let parameters = [("label", label.clone())].into_iter().collect();
        self.known_style(&Subject::System(self.system(figure, panel, &parameters)?))
    }

    /// The style of `item` in `figure`. A simulated or published series looks like its measured twin.
    pub(super) fn style(&self, figure: &Figure, item: LegendItem<'_>) -> SeriesStyle {
        let mut named: Vec<(&str, StyleIndex)> = Vec::new();
        for (other, panel) in legend_items(figure) {
            let is_new = named.iter().all(|(name, _)| *name != other.name());
            if is_new && other.is_published() == item.is_published() {
                let subject = self.subject(figure, panel, other);
                let index = self.known_style(&subject).or_else(|| subject.fixed_style());
                named.push((other.name(), index.unwrap_or_default()));
            }
        }
        let indices: Vec<StyleIndex> = named.iter().map(|(_, index)| *index).collect();
        let position = named.iter().position(|(name, _)| *name == item.name());
        let style = match position {
            Some(position) => distinct_styles(&indices)[position],
            None => SeriesStyle::new(StyleIndex::default(), false),
        };
        let style = SeriesStyle { is_simulated: item.is_simulated(), ..style };
        if item.is_published() { style.published() } else { style }
    }

    fn known_style(&self, subject: &Subject) -> Option<StyleIndex> {
        self.entries.iter().find(|entry| entry.subject == *subject).map(|entry| entry.style)
    }

    /// The colour of another store at a position of x. Each store has its own in both families.
    pub(super) fn colour_of_store(&self, system: &System) -> Option<RGBColor> {
        let mut stores: Vec<&Option<String>> = Vec::new();
        for other in self.entries.iter().filter_map(|entry| entry.subject.system()) {
            if other.is_foreign() && other.style().is_none() && !stores.contains(&&other.policy) {
                stores.push(&other.policy);
            }
        }
        let rank = stores.iter().position(|store| **store == system.policy).unwrap_or(0);
        let colours = system.spare_colours()?;
        Some(PALETTE[colours[rank % colours.len()]])
    }

    /// Records the system of the first case with each label.
    fn add_labels(&mut self, experiment: &Experiment) {
        for case in &experiment.cases {
            let text = |key: &str| case.get(key).and_then(toml::Value::as_str);
            let Some(label) = text("label") else { continue };
            let keys = System::KEYS.into_iter().chain([System::ROUTE]);
            let mut parameters: ParameterList =
                keys.filter_map(|key| Some((key, text(key)?.into()))).collect();
            // Replication has as many replicas as nodes.
            if matches!(text("policy"), Some("replicate" | "chain"))
                && let Some(nodes) = case.get("nodes").and_then(toml::Value::as_integer)
            {
                parameters.push("code", format!("1+{}", nodes - 1).into());
            }
            self.labels.entry((experiment.id.clone(), label.to_owned())).or_insert(parameters);
        }
    }

    fn subject(&self, figure: &Figure, panel: &Panel, item: LegendItem<'_>) -> Subject {
        let LegendItem::Series(series) = item else { return Subject::Part(item.name().to_owned()) };
        match self.system(figure, panel, &series.parameters) {
            Some(system) => Subject::System(system),
            None => Subject::Series(series.name.clone()),
        }
    }

    /// None if the `parameters` are only conditions, whose series would all look alike otherwise.
    fn system(&self, figure: &Figure, panel: &Panel, parameters: &ParameterList) -> Option<System> {
        let label = parameters.get("label").and_then(Value::as_str).map(str::to_owned);
        let of_label = label.and_then(|label| self.labels.get(&(figure.experiment.clone(), label)));
        let all = parameters.iter().chain(of_label.into_iter().flat_map(ParameterList::iter));
        let known: ParameterList = all.map(|(key, value)| (key, value.clone())).collect();
        let names_system = System::KEYS.iter().any(|key| known.contains(key));
        let system = System::in_panel(&known, panel);
        let is_whole = known.iter().all(|(key, _)| key == System::ROUTE);
        let is_known = system.policy.is_some() || system.code.is_some();
        (is_known && (names_system || is_whole)).then_some(system)
    }

    /// The entry of `subject`, which is added if it is new.
    fn entry_for(&mut self, subject: Subject) -> &mut Entry {
        let known = self.entries.iter().position(|entry| entry.subject == subject);
        let index = known.unwrap_or(self.entries.len());
        if known.is_none() {
            let style = StyleIndex::default();
            self.entries.push(Entry { subject, figures: BTreeSet::new(), style });
        }
        &mut self.entries[index]
    }
}

impl Subject {
    const fn system(&self) -> Option<&System> {
        if let Self::System(system) = self { Some(system) } else { None }
    }

    fn fixed_style(&self) -> Option<StyleIndex> {
        self.system()?.style()
    }
}

impl Entry {
    fn has_usual_code(&self) -> bool {
        self.subject.system().is_some_and(System::has_usual_code)
    }

    /// True unless one of the `earlier` entries has `style` with another code in one of its figures.
    fn can_have(&self, style: StyleIndex, earlier: &[Self]) -> bool {
        let code = |entry: &Self| entry.subject.system().and_then(|system| system.code);
        let mut alike = earlier.iter().filter(|other| other.style == style);
        self.has_usual_code()
            || !alike.any(|other| self.shares_figure_with(other) && code(other) != code(self))
    }

    /// The style that differs most from those of the `earlier` entries.
    fn choose_style(&self, earlier: &[Self]) -> StyleIndex {
        let usage = |is_alike: &dyn Fn(StyleIndex) -> bool| self.usage(earlier, is_alike);
        let colours: &[usize] = match &self.subject {
            Subject::System(system) => system.spare_colours().unwrap_or(&NEUTRAL_COLOURS),
            Subject::Series(_) => &NEUTRAL_COLOURS,
            Subject::Part(_) => &PART_COLOURS,
        };
        let rarest_colour =
            colours.iter().copied().min_by_key(|&colour| usage(&|other| other.colour == colour));
        let colour = rarest_colour.unwrap_or(0);
        let forms = (0..FORM_COUNT).map(|step| (colour + step) % FORM_COUNT);
        let form = forms.min_by_key(|&form| {
            let in_any_colour = usage(&|other| other.form == form);
            let in_this_colour = usage(&|other| other.colour == colour && other.form == form);
            (in_any_colour.in_same_figures, in_this_colour, in_any_colour.overall)
        });
        StyleIndex { colour, form: form.unwrap_or(0) }
    }

    fn usage(&self, earlier: &[Self], is_alike: &dyn Fn(StyleIndex) -> bool) -> Usage {
        // Systems use up the colours unevenly. Parts that avoided them would get the leftovers, such
        // as two blues side by side.
        let is_part = |entry: &Self| matches!(entry.subject, Subject::Part(_));
        let competes = |other: &&Self| !is_part(self) || is_part(other);
        let alike = earlier.iter().filter(competes).filter(|other| is_alike(other.style));
        Usage {
            in_same_figures: alike.clone().filter(|other| self.shares_figure_with(other)).count(),
            overall: alike.count(),
        }
    }

    fn shares_figure_with(&self, other: &Self) -> bool {
        !self.figures.is_disjoint(&other.figures)
    }
}

/// What the legend of `figure` shows, each with a panel that has it.
fn legend_items(figure: &Figure) -> Vec<(LegendItem<'_>, &Panel)> {
    let mut items = Vec::new();
    for panel in &figure.panels {
        let of_panel = kinds::for_panel(panel).legend_items(panel).into_iter();
        items.extend(of_panel.map(|item| item.most_general(figure, panel)));
    }
    items
}

/// The styles of a figure's series. Those that repeat an index show one system under several
/// conditions, and get the dash and the pattern that the figure uses least.
fn distinct_styles(indices: &[StyleIndex]) -> Vec<SeriesStyle> {
    let mut used = indices.to_vec();
    let mut styles = Vec::new();
    for (position, &index) in indices.iter().enumerate() {
        let style = SeriesStyle::new(index, false);
        let repeats = indices[..position].iter().filter(|earlier| **earlier == index).count();
        if repeats == 0 {
            styles.push(style);
            continue;
        }
        let form = (0..FORM_COUNT).min_by_key(|&form| {
            let in_this_colour = used.contains(&StyleIndex { form, ..index });
            (in_this_colour, used.iter().filter(|other| other.form == form).count())
        });
        let form = form.unwrap_or(index.form);
        used.push(StyleIndex { form, ..index });
        styles.push(style.under_condition(repeats - 1, form));
    }
    styles
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::released;

    /// The id of its figure, the name and the style of each series of these experiments.
    fn styles(ids: &[&str]) -> Vec<(String, String, SeriesStyle)> {
        let (experiments, figures) = released(ids);
        let theme = Theme::new(&figures, &experiments);
        let mut styles = Vec::new();
        for figure in &figures {
            for (item, _) in legend_items(figure) {
                styles.push((figure.id.clone(), item.name().to_owned(), theme.style(figure, item)));
            }
        }
        styles
    }

    fn style(ids: &[&str], name: &str) -> SeriesStyle {
        let all = styles(ids);
        all.iter().find(|(_, own, _)| own == name).unwrap_or_else(|| panic!("{all:?}")).2
    }

    #[test]
    fn a_system_has_one_style_whatever_its_name_and_its_neighbours_are() {
        let all = styles(&["E1", "E3", "E10-repair", "E19", "E23", "E25"]);
        for names in [
            ["Replication", "Replication (5x)"],
            ["Erasure coding", "EC 3+2"],
            ["EC (Hybrid)", "EC 3+2 (Hybrid)"],
        ] {
            let expected = style(&["E19"], names[1]);
            for (id, name, own) in all.iter().filter(|(_, name, _)| names.contains(&&**name)) {
                assert_eq!(SeriesStyle { is_simulated: false, ..*own }, expected, "{id}: {name}");
            }
        }
        assert_eq!(
            style(&["E23"], "EC 3+2, any-node writes, direct reads"),
            style(&["chapter-load"], "EC 3+2 with any-node writes")
        );
    }

    #[test]
    fn the_series_of_a_figure_differ_in_grey() {
        let all = styles(&["E1", "E23", "E19", "E18"]);
        for (id, name, style) in &all {
            for (_, other, own) in all.iter().filter(|other| other.0 == *id && other.1 != *name) {
                assert_ne!(style.pattern, own.pattern, "{id}: {name} and {other}");
                assert_ne!((style.marker, style.open_half), (own.marker, own.open_half));
            }
        }
    }

    #[test]
    fn parts_take_their_colours_in_order_whatever_the_series_of_other_figures_use() {
        let entry = |subject, figure, colour| Entry {
            subject,
            figures: BTreeSet::from([figure]),
            style: StyleIndex { colour, form: 0 },
        };
        let mut earlier = vec![entry(Subject::Series("series".to_owned()), 0, PART_COLOURS[0])];
        for expected in PART_COLOURS {
            let part = entry(Subject::Part(format!("part {expected}")), 1, 0);
            let style = part.choose_style(&earlier);
            assert_eq!(style.colour, expected);
            earlier.push(Entry { style, ..part });
        }
    }

    #[test]
    fn a_system_keeps_its_colour_and_marker_under_a_condition() {
        let all = styles(&["E1"]);
        let coded = style(&["E1"], "EC 3+2");
        let conditions: Vec<_> =
            all.iter().filter(|series| series.1.starts_with("EC 3+2, ")).collect();
        assert!(conditions.iter().any(|(_, _, style)| style.dash != coded.dash));
        for (id, name, style) in conditions {
            assert_eq!((style.colour, style.marker), (coded.colour, coded.marker), "{id}: {name}");
        }
    }

    #[test]
    fn published_numbers_have_the_colour_and_the_marker_of_ours() {
        let [usual, other] = ["EC 3+2", "EC 2+3"].map(|name| {
            let ours = style(&["E25"], name);
            let theirs = style(&["E25"], &format!("paper: {name}"));
            assert_eq!((ours.colour, ours.marker), (theirs.colour, theirs.marker));
            assert!(theirs.is_published && !ours.is_published);
            ours
        });
        assert_ne!(usual.colour, other.colour);
        assert_ne!(usual.marker, other.marker);
    }
}
