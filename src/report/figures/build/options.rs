//! Applies the further options of a figure's block to the figure that was built from it.

use super::{percentiles, placeholders};
use crate::figures::{Figure, Panel};
use crate::points::Point;
use crate::trials::same;
use distkv_experiment::figure::FigureSpec;
use distkv_experiment::panel::Panel as PanelSpec;
use distkv_store::system::quoting::one_line;

pub fn apply(figure: &mut Figure, spec: &FigureSpec, points: &[&Point<'_>]) {
    figure.extras.panels_per_row = spec.panels_per_row;
    let mut all_plotted = Vec::new();
    for panel in &mut figure.panels {
        let mut plotted = points.to_vec();
        plotted.retain(|point| panel.origin.has(point));
        if let Some(samples_beyond) = spec.samples_beyond {
            percentiles::trim(panel, &plotted, samples_beyond);
        }
        panel.x_notes = x_notes(panel, &spec.x_notes, &plotted);
        let is_own = |block: &&PanelSpec| {
            panel.label.as_ref().is_some_and(|label| label.value == block.column)
        };
        let caption = spec.panels.iter().find(is_own).and_then(|block| block.caption.as_deref());
        figure.extras.caption.extend(caption.map(|text| sentences(text, &plotted)));
        all_plotted.extend(plotted);
    }
    figure.extras.caption.extend(spec.caption.iter().map(|text| sentences(text, &all_plotted)));
}

fn x_notes(panel: &Panel, templates: &[String], points: &[&Point<'_>]) -> Vec<Vec<String>> {
    let axis = &panel.x_axis;
    let mut notes = Vec::new();
    for position in &axis.values {
        let mut here = points.to_vec();
        here.retain(|point| same(point.value(&axis.key), &position.value));
        let note = |template: &String| panel.style.shown(&placeholders::fill(template, &here));
        notes.push(templates.iter().map(note).collect());
    }
    notes
}

fn sentences(template: &str, points: &[&Point<'_>]) -> String {
    placeholders::fill(one_line(template).trim().trim_end_matches('.'), points)
}
