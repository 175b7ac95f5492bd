//! Builds and writes the figures of made-up results, and finds their series by policy.

use super::synthetic::gallery;
use crate::analysis::figure::FigureAnalysis;
use crate::figures::{Figure, Line, Points, build_one};
use crate::model::FigureReport;
use crate::output::figure_files;
use crate::output::latex::paper;
use crate::points::PointTable;
use crate::render::plot::Theme;
use crate::text::answer::{AnswerText, Evidence, answer};
use crate::trials::Trial;
use distkv_experiment::{Experiment, TrialResult};
use std::path::{Path, PathBuf};

/// The figure `id` of the gallery.
pub fn figure(id: &str) -> Figure {
    let (experiments, results) = gallery();
    figure_from(&experiments, &results, id)
}

/// The figure `id` of `experiments`.
pub fn figure_from(experiments: &[Experiment], results: &[TrialResult], id: &str) -> Figure {
    let trials = Trial::from_results(results);
    let experiment = experiments.iter().find(|experiment| experiment.has_figure(id)).unwrap();
    let spec = experiment.figures.iter().find(|spec| spec.id == id).unwrap();
    build_one(experiment, spec, &PointTable::new(&trials).of(&experiment.id)).unwrap().unwrap()
}

/// Writes the files of `figures` into `dir`.
pub fn write_figures(dir: &Path, figures: &[Figure]) {
    figure_files::write(dir, figures, &Theme::new(figures, &[])).unwrap();
}

/// Writes the directory `paper` into `run`, and returns the path of its main file.
pub fn write_paper(run: &Path, figures: &[Figure]) -> PathBuf {
    let theme = Theme::new(figures, &[]);
    paper::write_figures(run, figures, &theme, None).unwrap();
    paper::write_main(run, &FigureReport::for_all(figures), &theme).unwrap();
    paper::main_path(run)
}

/// The answer of an experiment that has only `figure`, and no sentences of its own, without its
/// caveat.
pub fn sentence(figure: &Figure) -> String {
    let experiment = &Experiment::parse("x.toml", "id = 'X'").unwrap();
    let analysis = FigureAnalysis::new(figure);
    let figures = &[&analysis];
    let evidence = Evidence { experiment, figures, points: &[], configurations: None };
    let AnswerText { sentences, has_caveat, .. } = answer(evidence);
    sentences[..sentences.len() - usize::from(has_caveat)].join(" ")
}

pub fn points(figure: &Figure) -> &Points {
    figure.first_panel().points().unwrap()
}

/// The policy behind an entry of the legend.
pub fn policy<'a>(figure: &'a Figure, legend: &str) -> &'a str {
    let series = figure.series().into_iter().find(|series| series.legend == legend).unwrap();
    series.parameters.get("policy").unwrap().as_str().unwrap()
}

/// The policies of the series, in the order of the legend.
pub fn policies(figure: &Figure) -> Vec<&str> {
    figure.legend().into_iter().map(|legend| policy(figure, legend)).collect()
}

/// The first line of this policy.
pub fn line_of_policy<'a>(figure: &'a Figure, wanted: &str) -> Line<'a> {
    figure.first_panel().lines()
        [policies(figure).iter().position(|policy| *policy == wanted).unwrap()]
}
