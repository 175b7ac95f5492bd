//! A figure together with its datasets.

use super::dataset::Dataset;
use crate::figures::{Figure, Plot, StackedBars};

#[derive(Debug)]
pub struct FigureAnalysis<'a> {
    pub figure: &'a Figure,
    /// One for the whole figure, or one for each panel if each has a metric of its own. A load
    /// curve compares nothing, and has none.
    pub datasets: Vec<Dataset<'a>>,
}

/// A part of stacked bars.
#[derive(Clone, Copy, Debug)]
pub struct PartShare<'a> {
    pub name: &'a str,
    /// Its mean share of a bar.
    pub share: f64,
}

impl<'a> FigureAnalysis<'a> {
    pub fn new(figure: &'a Figure) -> Self {
        let datasets = if figure.is_load_curve() {
            Vec::new()
        } else if figure.has_several_metrics() {
            figure.panels.iter().map(|panel| Dataset::from_panel(figure, panel)).collect()
        } else {
            vec![Dataset::from_figure(figure)]
        };
        Self { figure, datasets }
    }

    /// The part with the greatest mean share; None unless the figure is one panel of stacked bars.
    pub fn largest_part(&self) -> Option<PartShare<'a>> {
        if self.figure.split.is_some() {
            return None;
        }
        let Plot::Stacked(bars) = &self.figure.first_panel().plot else { return None };
        let parts = bars.parts.iter().enumerate();
        parts
            .map(|(index, name)| PartShare { name, share: mean_share(bars, index) })
            .max_by(|left, right| left.share.total_cmp(&right.share))
    }
}

fn mean_share(bars: &StackedBars, part: usize) -> f64 {
    let stacks = bars.stacks.iter().filter(|stack| stack.total.value() > 0.0);
    let shares = stacks.filter_map(|stack| Some(stack.parts[part]?.value() / stack.total.value()));
    shares.sum::<f64>() / bars.stacks.len() as f64
}
