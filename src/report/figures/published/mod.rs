//! Puts measurements that others have published beside ours.

pub mod flexraft;
pub mod thesis;
pub mod thesis_break_even;

use super::{Figure, Panel, PanelLabel, Place, Row, Series, Source, Split, exactly};
use serde_json::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Publication {
    Thesis,
    FlexRaft,
}

/// A system of a publication.
#[derive(Clone, Copy, Debug)]
pub struct PublishedSystem {
    /// Its name in our terms.
    pub name: &'static str,
    /// The parameters of our system that corresponds to it.
    pub parameters: &'static [(&'static str, &'static str)],
}

impl Publication {
    /// The word that begins the names of its series.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Thesis => "thesis",
            Self::FlexRaft => "paper",
        }
    }

    /// The source, as short as a caption needs it.
    pub const fn citation(self) -> &'static str {
        match self {
            Self::Thesis => self.credit(),
            Self::FlexRaft => "Zhang, Kang and Lee, ICPP 2023",
        }
    }

    pub const fn credit(self) -> &'static str {
        match self {
            Self::Thesis => "data of MuhamadAjiW/DistKV-Erasure-Coding, commit bd22625",
            Self::FlexRaft => {
                "Zhang, Kang and Lee, ICPP 2023, read from the bars of their figures 3 and 5"
            }
        }
    }

    fn series_name(self, system: PublishedSystem) -> String {
        format!("{}: {}", self.name(), system.name)
    }

    /// Adds the series of `system` to `panel`, and returns its index.
    fn add_series(self, panel: &mut Panel, system: PublishedSystem) -> usize {
        let keys = panel.series[0].parameters.iter().map(|(key, _)| key);
        let parameters = keys.map(|key| (key, Value::from(system.value(key)))).collect();
        let name = panel.style.shown(&self.series_name(system));
        panel.series.push(Series::new(&name, Source::Published(self), parameters));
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
    let mut names = Vec::from(thesis::PANEL_NAMES.map(str::to_owned));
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
    for (panel, name) in figure.panels.iter_mut().zip(thesis::PANEL_NAMES) {
        panel.label = Some(PanelLabel { value: name.into(), name: figure.style.shown(name) });
    }
}
