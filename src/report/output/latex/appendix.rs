//! The artifact appendix, `paper/appendix.tex`: what a reviewer needs to repeat a run. In two
//! pages of LaTeX, it lists the machine, the commands, the run times and the predictions.

use super::{Characters, prose};
use crate::analysis::environment::{Environment, Property};
use crate::analysis::predictions::Prediction;
use crate::figures::Figure;
use crate::format::marks::Mark;
use crate::format::{capitalised, fixed_text, listed};
use crate::model::{Chapter, ExperimentReport, Report, SupportingFigure, View};
use crate::text::{environment, predictions, quality};
use askama::Template;
use distkv_experiment::atomic_file::{ResultError, write_generated};
use distkv_experiment::text;
use std::path::{Path, PathBuf};

/// The properties of the environment that the appendix names, in its order.
const PROPERTIES: [Property; 11] = [
    Property::Cpu,
    Property::Memory,
    Property::Placement,
    Property::FileSystem,
    Property::Kernel,
    Property::Compiler,
    Property::Commit,
    Property::SourceDigest,
    Property::Versions,
    Property::OtherStore,
    Property::Day,
];

#[derive(Template)]
#[template(path = "appendix.tex", syntax = "latex")]
struct Appendix<'a> {
    characters: Characters,
    marks: Vec<String>,
    warnings: Vec<String>,
    properties: Vec<PropertyRow>,
    commands: &'a [String],
    experiments: Vec<ExperimentRow<'a>>,
    trials: usize,
    minutes: String,
    predictions: Vec<PredictionRow<'a>>,
}

struct PropertyRow {
    name: String,
    values: String,
}

struct ExperimentRow<'a> {
    name: &'a str,
    question: &'a str,
    trials: usize,
    minutes: String,
}

struct PredictionRow<'a> {
    name: &'a str,
    result: String,
    verdict: String,
    figure: String,
}

/// Writes the appendix into the folder `paper` below `out`, which must exist, and returns its path.
pub fn write(out: &Path, report: &Report<'_>) -> Result<PathBuf, ResultError> {
    let mut appendix = Appendix::new(report);
    appendix.characters = Characters::of(&appendix.to_string());
    let text = appendix.to_string();
    let path = out.join("paper/appendix.tex");
    write_generated(&path, text.as_bytes())?;
    Ok(path)
}

impl<'a> Appendix<'a> {
    fn new(report: &'a Report<'_>) -> Self {
        let mut marks = environment::marks(&report.environment);
        if report.unfinished.is_some() {
            marks.push(text!("appendix-unfinished"));
        }
        let measured = report.measured();
        Self {
            characters: Characters::of(""),
            marks,
            warnings: quality::facts(&report.quality),
            properties: property_rows(&report.environment),
            commands: &report.commands_to_repeat,
            experiments: measured.iter().map(|experiment| ExperimentRow::new(experiment)).collect(),
            trials: measured.iter().map(|experiment| experiment.trial_count).sum(),
            minutes: minutes(measured.iter().map(|experiment| experiment.seconds).sum()),
            predictions: prediction_rows(report),
        }
    }
}

impl<'a> ExperimentRow<'a> {
    fn new(report: &'a ExperimentReport<'_>) -> Self {
        Self {
            name: report.experiment.name(),
            question: report.question.unwrap_or(&report.experiment.title),
            trials: report.trial_count,
            minutes: minutes(report.seconds),
        }
    }
}

fn property_rows(environment: &Environment) -> Vec<PropertyRow> {
    let mut rows = Vec::new();
    for property in PROPERTIES {
        let values: Vec<String> = if property == Property::Versions {
            // The property has a whole list for each build, and these lists overlap.
            let crates = environment.crate_versions.iter().map(|(name, versions)| {
                let versions: Vec<&String> = versions.iter().collect();
                format!("{name} {}", listed(&versions))
            });
            crates.collect()
        } else {
            let values = environment.properties.get(&property);
            values.into_iter().flat_map(|values| values.keys().cloned()).collect()
        };
        if !values.is_empty() {
            let name = capitalised(&environment::property_name(property));
            rows.push(PropertyRow { name, values: values.join("; ") });
        }
    }
    rows
}

fn prediction_rows<'a>(report: &'a Report<'_>) -> Vec<PredictionRow<'a>> {
    let included = Chapter::new(report).figures();
    let mut shown: Vec<_> = report.predictions.iter().zip(&report.figures_of_predictions).collect();
    shown.retain(|(prediction, _)| !prediction.is_check);
    let ids = || report.experiments.iter().map(|results| &results.experiment.id);
    shown.sort_by_key(|(prediction, _)| {
        ids().take_while(|id| **id != prediction.experiment).count()
    });
    let rows = shown.into_iter().map(|(prediction, figure)| PredictionRow {
        name: &prediction.name,
        result: result(prediction),
        verdict: text!(
            "appendix-threshold-and-verdict",
            threshold = predictions::threshold(prediction),
            verdict = predictions::verdict_word(prediction.outcome)
        ),
        figure: figure_reference(&included, *figure),
    });
    rows.collect()
}

fn result(prediction: &Prediction) -> String {
    match (predictions::sentence(prediction), predictions::interval(prediction)) {
        (Some(value), Some(interval)) => text!("with-interval", value = value, interval = interval),
        (Some(sentence), None) => sentence,
        (None, _) => text!("appendix-not-measured"),
    }
}

fn predictions_text() -> String {
    text!(
        "appendix-predictions-text",
        figures = Mark::Code.on("figures"),
        main = Mark::Code.on("main.tex"),
        compare = Mark::Code.on("distkv compare"),
    )
}

/// The id of a figure, with its number if it is among those `included` in `main.tex`.
fn figure_reference(included: &[&Figure], supporting: Option<SupportingFigure<'_>>) -> String {
    let Some(SupportingFigure { figure, view }) = supporting else {
        return text!("appendix-no-figure");
    };
    let name = match included.iter().position(|included| included.id == figure.id) {
        Some(index) => text!("appendix-numbered-figure", id = &figure.id, number = index + 1),
        None => figure.id.clone(),
    };
    if view == View::Peak { text!("appendix-figure-at-peak", figure = name) } else { name }
}

fn minutes(seconds: Option<f64>) -> String {
    seconds.map_or_else(|| text!("number-unknown"), |seconds| fixed_text(seconds / 60.0, 1))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::load_curve;

    #[test]
    fn only_a_figure_of_the_chapter_has_a_number() {
        let figure = load_curve();
        let other = Figure { id: "other".to_owned(), ..load_curve() };
        let supporting = Some(SupportingFigure { figure: &figure, view: View::Direct });
        let numbered = figure_reference(&[&other, &figure], supporting);
        assert_eq!(numbered, format!("{} (Fig. 2)", figure.id));
        assert_eq!(figure_reference(&[&other], supporting), figure.id);
    }
}
