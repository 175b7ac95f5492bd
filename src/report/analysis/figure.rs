//! A figure together with its datasets.

use super::dataset::Dataset;
use crate::figures::Figure;

#[derive(Debug)]
pub struct FigureAnalysis<'a> {
    pub figure: &'a Figure,
    /// One for the whole figure, or one for each panel if each has a metric of its own. A load
    /// curve has one for its throughput and one for its latency, and that of a sweep has none.
    pub datasets: Vec<Dataset<'a>>,
    /// The highest offered load that each system serves, if the figure shows latencies up to
    /// overload. It is only as fine as the loads that were offered, so only written answers use it.
    pub served_load: Option<Dataset<'a>>,
}

impl<'a> FigureAnalysis<'a> {
    pub fn new(figure: &'a Figure) -> Self {
        let mut served_load = None;
        let datasets = if figure.is_load_curve() {
            let panels = figure.extras.by_clients.iter();
            panels.map(|panel| Dataset::from_panel(figure, panel)).collect()
        } else if figure.has_several_metrics() {
            let ours = figure.panels.iter().filter(|panel| !panel.is_published());
            ours.map(|panel| Dataset::from_panel(figure, panel)).collect()
        } else {
            served_load = Dataset::of_served_load(figure);
            vec![Dataset::from_figure(figure)]
        };
        Self { figure, datasets, served_load }
    }

    /// The datasets that the blocks of an experiment file refer to.
    pub fn written_datasets(&self) -> &[Dataset<'a>] {
        self.served_load.as_ref().map_or(&self.datasets, std::slice::from_ref)
    }
}
