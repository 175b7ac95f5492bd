//! Finds figures by their ids, and their series and positions by the values of parameters.

use crate::synthetic::gallery;
use distkv_experiment::spec::Experiment;
use distkv_report::data::{FigureData, Plot, Points, Row, Series};
use distkv_report::result::TrialResult;
use serde_json::Value;

/// The figure `id` of the gallery.
pub fn figure(id: &str) -> FigureData {
    let (experiments, results) = gallery();
    figure_from(&experiments, &results, id)
}

/// The figure `id` of `experiments`.
pub fn figure_from(experiments: &[Experiment], results: &[TrialResult], id: &str) -> FigureData {
    let rows: Vec<Row<'_>> = results.iter().map(Row::of).collect();
    let experiment = experiments.iter().find(|experiment| experiment.has_figure(id)).unwrap();
    let spec = experiment.figures.iter().find(|spec| spec.id == id).unwrap();
    FigureData::of(experiment, spec, &rows).unwrap().unwrap()
}

/// All figures of `experiments` that have data.
pub fn all_figures(experiments: &[Experiment], results: &[TrialResult]) -> Vec<FigureData> {
    let rows: Vec<Row<'_>> = results.iter().map(Row::of).collect();
    let mut figures = Vec::new();
    for experiment in experiments {
        for spec in &experiment.figures {
            if let Some(figure) = FigureData::of(experiment, spec, &rows).unwrap() {
                figures.push(figure);
            }
        }
    }
    figures
}

pub fn points(data: &FigureData) -> &Points {
    let Plot::Points(points) = &data.plot else { panic!("{:?}", data.plot) };
    points
}

/// The policy behind an entry of the legend.
pub fn policy<'a>(data: &'a FigureData, legend: &str) -> &'a str {
    let key = data.keys.iter().find(|key| key.name == legend).unwrap();
    let (_, value) = key.parameters.iter().find(|(name, _)| name == "policy").unwrap();
    value.as_str().unwrap()
}

/// The policies of the series, in the order of the legend.
pub fn policies(data: &FigureData) -> Vec<&str> {
    data.series_names().into_iter().map(|legend| policy(data, legend)).collect()
}

/// The measured series of this policy.
pub fn series_of_policy<'a>(data: &'a FigureData, wanted: &str) -> &'a Series {
    let mut measured = points(data).series.iter().filter(|series| !series.simulated);
    measured.find(|series| policy(data, &series.name) == wanted).unwrap()
}

/// The value of the parameter behind a text on the x axis.
pub fn x_value<'a>(data: &'a FigureData, label: &str) -> &'a Value {
    let (_, value) = data.axes[0].values.iter().find(|(text, _)| text == label).unwrap();
    value
}
