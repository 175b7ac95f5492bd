//! Composes the sheet of a figure from its panels: their titles, and one legend for all.

use super::canvas::Canvas;
use super::context::PanelContext;
use super::sheet::{LegendEntry, Sample, Sheet, SheetSize, Subplot};
use super::{PlotError, Theme, kinds};
use crate::figures::{Figure, Panel, break_even, footnote, wording};
use crate::text::caption;
use distkv_experiment::text;

/// From this number of lines on, a panel is drawn higher.
const CROWDED_LINES: usize = 4;

pub(super) fn draw(figure: &Figure, theme: &Theme, is_bare: bool) -> Result<Canvas, PlotError> {
    let mut size = SheetSize::new(figure.style.width, theme.width_cm, theme.height_cm);
    size.is_crowded = figure.panels.iter().any(|panel| {
        panel.points().is_some_and(|points| !points.as_bars) && panel.lines().len() >= CROWDED_LINES
    });
    size.is_crowded |= break_even::is_shown_by(figure);
    size.limit_columns(figure.extras.panels_per_row);
    let panel_width = size.estimated_panel_width(figure.panels.len());
    let contexts = PanelContext::for_all_panels(figure, theme, panel_width);
    let mut subplots: Vec<Subplot<'_>> =
        contexts.iter().map(|context| kinds::for_panel(context.panel).subplot(context)).collect();
    if figure.split.is_some() {
        for ((subplot, panel), letter) in subplots.iter_mut().zip(&figure.panels).zip('a'..) {
            label_subplot(subplot, figure, panel, letter);
        }
    }
    for subplot in &mut subplots {
        subplot.x.label = figure.style.shown(&subplot.x.label);
        subplot.y.label = figure.style.shown(&subplot.y.label);
    }
    size.has_x_label_per_panel = figure.has_several_metrics()
        && subplots.iter().any(|subplot| subplot.x.label != subplots[0].x.label);
    let sheet = Sheet {
        title: if is_bare { String::new() } else { figure.title.clone() },
        legend: legend(figure, &subplots),
        panels: subplots,
        footnote: if is_bare { String::new() } else { caption::footnote(figure) },
        size,
    };
    sheet.draw()
}

/// The entries of all panels, each once, the line at 1 in a plot of ratios, and a timeline's events.
fn legend(figure: &Figure, subplots: &[Subplot<'_>]) -> Vec<LegendEntry> {
    let mut legend: Vec<LegendEntry> = Vec::new();
    for entry in subplots.iter().flat_map(|subplot| &subplot.legend) {
        if legend.iter().all(|known| known.label != entry.label) {
            legend.push(entry.clone());
        }
    }
    legend.sort_by_key(|entry| matches!(entry.sample, Sample::Bound(_)));
    let shows_one = subplots.iter().any(|subplot| subplot.y.contains(1.0));
    if figure.style.ratio && shows_one && !figure.has_several_baselines() {
        let label = figure.baseline_name();
        legend.push(LegendEntry { sample: Sample::Contour, label });
    }
    if let Some(events) = footnote::events(figure) {
        legend.push(LegendEntry { sample: Sample::None, label: figure.style.shown(&events) });
    }
    legend
}

/// Gives one of several panels its title, and removes from its axes what that title states.
fn label_subplot(subplot: &mut Subplot<'_>, figure: &Figure, panel: &Panel, letter: char) {
    let title = wording::panel_title(figure, panel);
    let has_title = !title.is_empty() || figure.panels.len() > 1;
    subplot.title =
        has_title.then(|| text!("panel-title", letter = letter.to_string(), title = title));
    if figure.style.ratio && figure.has_several_baselines() {
        subplot.y.label = figure.y_quantity().name;
    }
    if figure.has_metrics_in_titles() {
        subplot.y.label.clear();
        // The only category, which all bars of the panel share, is part of the setup.
        if subplot.x.is_categorical && subplot.x.ticks.len() == 1 {
            subplot.x.ticks.clear();
            subplot.x.label.clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::diagnostics::find_problems;
    use crate::figures::samples;
    use crate::points::PointTable;
    use crate::trials::Trial;

    #[test]
    fn names_replace_the_clauses_of_the_footnote() {
        let mut results = samples::results(&[(1024, 0.0), (4096, 0.0)]);
        results[0].phases[1].errors = 100;
        let experiment = samples::experiment(
            "x = 'value_bytes'\ny = 'throughput'\n\
             names = { 'hollow points: errors > 1 %' = 'galat' }",
        );
        assert!(caption::footnote(&samples::figure(&experiment, &results)).starts_with("galat"));
        let problems =
            find_problems(&[experiment], &PointTable::new(&Trial::from_results(&results)));
        assert!(problems.is_empty(), "{problems:?}");
    }

    #[test]
    fn names_replace_fixed_texts_and_whole_labels() {
        let results = samples::results(&[(1024, 50.0), (4096, 50.0)]);
        let block = "x = 'value_bytes'\ny = 'throughput'\nbound = 'link'";
        let plain = samples::figure(&samples::experiment(block), &results);
        let y_label = plain.y_quantity().label();
        let experiment = samples::experiment(&format!(
            "{block}\nnames = {{ '{y_label}' = 'laju', 'higher is better' = 'tinggi', \
             'Bandwidth bound, EC 3+2' = 'batas' }}"
        ));
        let figure = samples::figure(&experiment, &results);
        let markup = Theme::default().draw_inline(&figure, true).unwrap().markup;
        for text in ["laju", "tinggi", "batas"] {
            assert!(markup.contains(&format!(">{text}</text>")), "{text}");
        }
        let problems =
            find_problems(&[experiment], &PointTable::new(&Trial::from_results(&results)));
        assert!(problems.is_empty(), "{problems:?}");
    }
}
