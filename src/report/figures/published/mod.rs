//! Puts measurements that others have published beside ours.

pub mod flexraft;
pub mod thesis;
pub mod thesis_break_even;

use super::{Figure, Panel, PanelLabel, Place, Row, Series, Source, Split, exactly};
use crate::names::given_text;
use distkv_experiment::figure::Adjusted;
use distkv_experiment::language::in_english;
use distkv_experiment::{terms, text};
use serde_json::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Publication {
    Thesis,
    FlexRaft,
}

/// A system of a publication.
#[derive(Clone, Copy, Debug)]
pub struct PublishedSystem {
    /// The policy and the code that name it in our terms.
    pub system: [&'static str; 2],
    /// The parameters of our system that corresponds to it.
    pub parameters: &'static [(&'static str, &'static str)],
}

impl Publication {
    /// The word by which files and the names of results refer to it.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Thesis => "thesis",
            Self::FlexRaft => "paper",
        }
    }

    /// The source, as short as a caption needs it.
    pub fn citation(self) -> String {
        match self {
            Self::Thesis => self.credit(),
            Self::FlexRaft => text!("published-paper-citation"),
        }
    }

    /// The source, for a footnote.
    pub fn credit(self) -> String {
        match self {
            Self::Thesis => text!("published-thesis-credit"),
            Self::FlexRaft => text!("published-paper-credit"),
        }
    }

    fn series_name(self, system: PublishedSystem) -> String {
        match self {
            Self::Thesis => text!("published-thesis-series", system = system.name()),
            Self::FlexRaft => text!("published-paper-series", system = system.name()),
        }
    }

    /// Adds the series of `system` to `panel`, and returns its index.
    fn add_series(self, panel: &mut Panel, system: PublishedSystem) -> usize {
        let keys = panel.series[0].parameters.iter().map(|(key, _)| key);
        let parameters = keys.map(|key| (key, Value::from(system.value(key)))).collect();
        let name = panel.style.shown(&self.series_name(system));
        panel.series.push(Series {
            legend: name.clone(),
            name,
            english_name: in_english(|| self.series_name(system)),
            source: Source::Published(self),
            parameters,
            is_renamed: false,
        });
        panel.series.len() - 1
    }

    /// Adds the `rows` of `system` to `panel`, unless there are none.
    fn add_line(self, panel: &mut Panel, system: PublishedSystem, rows: Vec<Row>) {
        if rows.is_empty() {
            return;
        }
        let series = self.add_series(panel, system);
        panel.rows.extend(rows.into_iter().map(|row| Row { series, ..row }));
    }
}

impl PublishedSystem {
    /// Its name in our terms.
    pub fn name(&self) -> String {
        let [policy, code] = self.system;
        terms::coded_system_name(policy, code)
    }

    /// True if `series` is ours, and corresponds to this system.
    pub fn corresponds_to(&self, series: &Series) -> bool {
        let has =
            |(key, value): &(&str, &str)| series.parameters.get(key).is_some_and(|v| v == value);
        series.publication().is_none() && self.parameters.iter().all(has)
    }

    fn value(&self, key: &str) -> Option<&'static str> {
        self.parameters.iter().find(|(name, _)| *name == key).map(|(_, value)| *value)
    }
}

/// The default names of all published series, and of the panels that compare with them.
pub fn drawn_names() -> Vec<String> {
    let mut names: Vec<String> =
        SOURCES.into_iter().flat_map(|(key, entry)| [key.to_owned(), text!(entry)]).collect();
    let of_thesis = [thesis::CODED, thesis::REPLICATED];
    names.extend(of_thesis.map(|system| Publication::Thesis.series_name(system)));
    names.extend(flexraft::SYSTEMS.map(|system| Publication::FlexRaft.series_name(system)));
    names
}

/// A published `value` at the position of our point.
fn point_beside(ours: &Row, value: f64) -> Row {
    Row { position: ours.position, x: ours.x, ..Row::new(0, Place::Point, exactly(value)) }
}

/// Puts the panel of the thesis beside the only panel of `figure`.
fn add_panel(figure: &mut Figure, published: Panel) {
    figure.panels.push(published);
    figure.split = Some(Split::Source);
    for (panel, label) in figure.panels.iter_mut().zip(source_labels(&figure.style)) {
        panel.label = Some(label);
    }
}

/// The labels of our panel and of that of the thesis.
fn source_labels(style: &Adjusted) -> [PanelLabel; 2] {
    SOURCES.map(|(key, entry)| {
        let value = Value::from(key);
        PanelLabel { name: given_text(style, &value, text!(entry)), value }
    })
}

/// Our panel and that of the thesis: their values in files, and the entries of their names.
const SOURCES: [(&str, &str); 2] =
    [("this run", "panel-of-this-run"), ("the thesis", "panel-of-thesis")];
