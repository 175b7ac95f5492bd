//! The texts of a figure that its `names` can replace, each keyed by the whole text.

use super::wording::{self, BreakEvenLegend, MapLegend};
use super::{Figure, Panel, Plot, footnote, published};
use crate::format::{LargerUnit, with_unit};
use crate::names::{Quantity, event_name, metric_label, route_part};
use crate::statistics::latency_model::Outcome;
use distkv_experiment::{language, text};

/// The ids of the fixed texts of drawings begin with this.
const FIXED_PREFIX: &str = "drawn-";

/// All these texts of `figure`. They have the same order in every language.
pub fn texts(figure: &Figure) -> Vec<String> {
    let mut texts = vec![wording::CAPTION.to_owned(), figure.title.clone()];
    let ids = language::ENGLISH.lines().filter_map(|line| line.split(' ').next());
    texts.extend(ids.filter(|id| id.starts_with(FIXED_PREFIX)).map(|id| text!(id)));
    texts.extend(["leader", "any"].map(|route| route_part(&route.into())));
    texts.extend(published::drawn_names());
    texts.extend(footnote::clauses(figure));
    texts.extend(footnote::events(figure));
    for panel in &figure.panels {
        texts.push(wording::panel_title(figure, panel));
        texts.extend(of_panel(panel));
        texts.extend(of_plot(figure, panel));
    }
    texts
}

fn of_panel(panel: &Panel) -> Vec<String> {
    let mut texts = vec![panel.name().to_owned(), panel.baseline_name().to_owned()];
    texts.extend(panel.label.iter().filter_map(|label| label.value.as_str()).map(str::to_owned));
    texts.extend(panel.series.iter().map(|series| series.legend.clone()));
    texts.extend(panel.x_notes.concat());
    for axis in std::iter::once(&panel.x_axis).chain(&panel.y_axis) {
        texts.push(axis.label.clone());
        texts.extend(axis.values.iter().flat_map(|position| position.spellings(&axis.key)));
    }
    texts.push(wording::not_to_scale(&panel.style, &panel.x_axis.label));
    texts.push(metric_label(&panel.metric));
    texts.extend(axis_labels(&panel.y_quantity()));
    texts
}

fn of_plot(figure: &Figure, panel: &Panel) -> Vec<String> {
    match &panel.plot {
        Plot::Points(points) => points.bounds.iter().map(|bound| bound.name.clone()).collect(),
        Plot::Stacked(bars) => {
            [axis_labels(&bars.quantity), bars.parts.clone(), bars.written_parts.clone()].concat()
        }
        Plot::Timelines(timelines) => {
            timelines.events.iter().flatten().map(|event| event_name(&event.name)).collect()
        }
        Plot::Distributions => Vec::new(),
        Plot::Surface(surface) => {
            let MapLegend { ratio, numbers, series_wins, baseline_wins } =
                MapLegend::new(figure, panel, surface);
            let mut texts = vec![ratio, numbers, series_wins, baseline_wins];
            let legend = BreakEvenLegend::new(figure);
            for outcome in Outcome::ALL {
                texts.extend([legend.measured(outcome), legend.modelled(outcome)]);
            }
            texts
        }
    }
}

/// The name of a quantity, alone and with each unit that its axis may have.
fn axis_labels(Quantity { name, unit }: &Quantity) -> Vec<String> {
    let mut labels = vec![name.clone(), with_unit(name, *unit)];
    labels.extend(LargerUnit::all(*unit).map(|larger| larger.label(name)));
    labels
}
