//! Composes the sheet of a figure from its panels: their titles, and one legend for all.

use super::canvas::{Canvas, font};
use super::context::PanelContext;
use super::sheet::{LegendEntry, Sample, Sheet, SheetSize, Subplot};
use super::{PlotError, Theme, kinds};
use crate::figures::{Figure, Panel, Plot};
use crate::text::caption;

pub(super) fn draw(figure: &Figure, theme: &Theme, is_bare: bool) -> Result<Canvas, PlotError> {
    font::load()?;
    let size = SheetSize::new(figure.style.width, theme.width_cm, theme.height_cm);
    let panel_width = size.estimated_panel_width(figure.panels.len());
    let contexts = PanelContext::for_all_panels(figure, theme, panel_width);
    let mut subplots: Vec<Subplot<'_>> =
        contexts.iter().map(|context| kinds::for_panel(context.panel).subplot(context)).collect();
    if figure.split.is_some() {
        for ((subplot, panel), letter) in subplots.iter_mut().zip(&figure.panels).zip('a'..) {
            label_subplot(subplot, figure, panel, letter);
        }
    }
    let sheet = Sheet {
        title: if is_bare { String::new() } else { title(figure) },
        legend: legend(figure, &subplots),
        panels: subplots,
        footnote: if is_bare { String::new() } else { caption::footnote(figure) },
        size,
    };
    sheet.draw()
}

/// The title of the figure. For a ratio over two parameters it names series and baseline, which no
/// axis does.
fn title(figure: &Figure) -> String {
    let panel = figure.first_panel();
    let Plot::Surface(surface) = &panel.plot else { return figure.title.clone() };
    format!(
        "{}: {} of {}, times that of {}",
        figure.title,
        figure.metric().what(),
        panel.series[surface.series].legend,
        surface.baseline_name(&panel.series),
    )
}

/// The entries of all panels, each once, and that of the line at 1 in a plot of ratios.
fn legend(figure: &Figure, subplots: &[Subplot<'_>]) -> Vec<LegendEntry> {
    let mut legend: Vec<LegendEntry> = Vec::new();
    for entry in subplots.iter().flat_map(|subplot| &subplot.legend) {
        if legend.iter().all(|known| known.label != entry.label) {
            legend.push(entry.clone());
        }
    }
    let shows_one = subplots.iter().any(|subplot| subplot.y.contains(1.0));
    if figure.style.ratio && shows_one && !figure.has_several_baselines() {
        let label = figure.baseline_name().to_owned();
        legend.push(LegendEntry { sample: Sample::Contour, label });
    }
    legend
}

/// Gives one of several panels its title, and removes from its axes what that title states.
fn label_subplot(subplot: &mut Subplot<'_>, figure: &Figure, panel: &Panel, letter: char) {
    let mut title = format!("({letter}) {}", panel.name());
    if figure.style.ratio && figure.has_several_baselines() {
        title.push_str(&format!(", over {}", panel.baseline_name()));
        subplot.y.label = figure.y_quantity().name;
    }
    subplot.title = Some(title);
    if figure.has_several_metrics() {
        subplot.y.label.clear();
        // The only category, which all bars of the panel share, is part of the setup.
        if subplot.x.is_categorical && subplot.x.ticks.len() == 1 {
            subplot.x.ticks.clear();
            subplot.x.label.clear();
        }
    }
}
