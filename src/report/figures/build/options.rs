//! Applies the further options of a figure's block to the figure that was built from it.

use super::{percentiles, placeholders};
use crate::figures::{Figure, Panel};
use crate::trials::{Trial, same};
use distkv_experiment::figure_spec::FigureSpec;
use distkv_experiment::spec::catalogue::Entry;
use distkv_experiment::spec::figure_options::FigureOptions;
use distkv_experiment::spec::panel::Panel as PanelSpec;
use distkv_store::system::quoting::one_line;

/// The options of the figure `spec`, which `entry` has.
pub fn of(entry: Option<&Entry>, spec: &FigureSpec) -> FigureOptions {
    entry.and_then(|entry| entry.figure_options.get(&spec.id)).cloned().unwrap_or_default()
}

pub fn apply(
    figure: &mut Figure,
    options: &FigureOptions,
    panel_specs: &[PanelSpec],
    trials: &[&Trial],
) {
    if *options == FigureOptions::default() && panel_specs.is_empty() {
        return;
    }
    figure.extras.panels_per_row = options.panels_per_row;
    let mut all_plotted = Vec::new();
    for panel in &mut figure.panels {
        let mut plotted = trials.to_vec();
        plotted.retain(|trial| panel.origin.trial_ids.contains(&trial.result().id));
        if let Some(samples_beyond) = options.samples_beyond {
            percentiles::trim(panel, &plotted, samples_beyond);
        }
        panel.x_notes = x_notes(panel, &options.x_notes, &plotted);
        let is_own = |spec: &&PanelSpec| {
            panel.label.as_ref().is_some_and(|label| label.value == spec.column)
        };
        let caption = panel_specs.iter().find(is_own).and_then(|spec| spec.caption.as_deref());
        figure.extras.caption.extend(caption.map(|text| sentences(text, &plotted)));
        all_plotted.extend(plotted);
    }
    figure.extras.caption.extend(options.caption.iter().map(|text| sentences(text, &all_plotted)));
}

fn x_notes(panel: &Panel, templates: &[String], trials: &[&Trial]) -> Vec<Vec<String>> {
    let axis = &panel.x_axis;
    let mut notes = Vec::new();
    for position in &axis.values {
        let mut here = trials.to_vec();
        here.retain(|trial| same(trial.value(&axis.key), &position.value));
        notes.push(templates.iter().map(|template| placeholders::fill(template, &here)).collect());
    }
    notes
}

fn sentences(template: &str, trials: &[&Trial]) -> String {
    placeholders::fill(one_line(template).trim().trim_end_matches('.'), trials)
}
