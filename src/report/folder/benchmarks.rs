//! Figures of the JSON files of `distkv bench`, side by side.

use super::{Drawn, FolderError, Wanted};
use crate::figures::build_all;
use crate::format::capitalised;
use crate::model::FigureReport;
use crate::output::{figure_files, terminal};
use crate::points::PointTable;
use crate::trials::Trial;
use distkv_bench::{BenchReport, Measurement, Phase, PhaseReport};
use distkv_experiment::quantity::{OPERATION_KINDS, TRACE_DIFFERENCES};
use distkv_experiment::{
    Experiment, Parameters, Provenance, SCHEMA_VERSION, SpecError, TrialResult, phase_result, text,
};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

/// The id of the experiment that the files form.
const ID: &str = "bench";

/// Why a file is no benchmark that can be drawn.
#[derive(Debug, thiserror::Error)]
pub enum BenchFileError {
    #[error("this is a folder; give the results of a run as --results")]
    Folder,
    #[error(transparent)]
    Unreadable(#[from] std::io::Error),
    #[error("it is no result of 'distkv bench -o FILE': {0}")]
    Malformed(#[from] serde_json::Error),
    #[error("its format {0} needs a newer distkv")]
    NewerFormat(u32),
    #[error("the benchmark ended before it measured anything")]
    Empty,
}

/// Plots the last phase of each of `files` and writes the figures to `out`. They show the
/// throughput, the throughput over time, and the latency percentiles of each kind of operation.
/// Their size and colours are those of `wanted`.
pub fn draw_benchmarks(
    files: &[PathBuf],
    out: &Path,
    wanted: &Wanted,
) -> Result<Drawn, FolderError> {
    let mut trials = Vec::new();
    for (index, file) in files.iter().enumerate() {
        if !files[..index].contains(file) {
            let trial = read(file, &short_name(file, files))
                .map_err(|source| FolderError::Benchmark { file: file.clone(), source })?;
            trials.push(trial);
        }
    }
    let mut figures = build_all(&[experiment(&trials)?], &PointTable::new(&trials))?;
    // The files say nothing of the store's setup, so the captions must not.
    for panel in figures.iter_mut().flat_map(|figure| &mut figure.panels) {
        panel.setup.clear();
        panel.origin.durability.clear();
    }
    let theme = wanted.theme(&figures, &[]);
    figure_files::write(out, &figures, &theme)?;
    let mut text = terminal::findings(&FigureReport::for_all(&figures));
    if let Some(warning) = theme.missing_glyphs(&figures) {
        let _ = writeln!(text, "{warning}");
    }
    Ok(Drawn { text, places: vec![("figures", out.to_owned())] })
}

/// The stem of `file`, or its whole path if another of `files` has the same stem.
fn short_name(file: &Path, files: &[PathBuf]) -> String {
    let is_unique =
        files.iter().all(|other| other == file || other.file_stem() != file.file_stem());
    match file.file_stem() {
        Some(stem) if is_unique => stem.display().to_string(),
        Some(_) | None => file.display().to_string(),
    }
}

/// The experiment whose figures compare `trials` by their labels.
fn experiment(trials: &[Trial]) -> Result<Experiment, SpecError> {
    let mut blocks = format!(
        "id = '{ID}'\n\
         [[figures]]\nid = '{ID}-throughput'\ntitle = ''\nkind = 'bars'\n\
         y = 'throughput'\nx = 'label'\n\
         [[figures]]\nid = '{ID}-timeline'\ntitle = ''\nkind = 'timeline'\n\
         y = 'throughput'\nseries = ['label']\n"
    );
    for operation in OPERATION_KINDS {
        let _ = writeln!(
            blocks,
            "[[figures]]\nid = '{ID}-{operation}'\ntitle = ''\n\
             kind = 'percentiles'\ny = '{operation}_latency'\nseries = ['label']"
        );
    }
    let mut experiment = Experiment::parse(ID, &blocks)?;
    for figure in &mut experiment.figures {
        figure.title = capitalised(&figure.y.what());
    }
    experiment.figures[0].adjusted.x.label = Some(text!("benchmark-file"));
    experiment.figures[1].title = text!("title-timeline");
    let labels = trials.iter().map(|trial| trial.parameters().label.as_str().into());
    experiment.axes.insert("label".to_owned(), labels.collect());
    Ok(experiment)
}

/// The last phase of a benchmark, as the run of a trial with the label `name`.
fn read(file: &Path, name: &str) -> Result<Trial, BenchFileError> {
    if file.is_dir() {
        return Err(BenchFileError::Folder);
    }
    let mut report: BenchReport =
        serde_json::from_str(&distkv_store::system::text::read_data(file)?)?;
    if report.schema_version != BenchReport::SCHEMA_VERSION {
        return Err(BenchFileError::NewerFormat(report.schema_version));
    }
    let last = report.phases.pop().ok_or(BenchFileError::Empty)?;
    let parameters = Parameters { label: label(name, &report, &last), ..Parameters::default() };
    let measurement = Measurement { phase: Phase::Run, ..last.into() };
    let run = phase_result(measurement, &parameters, &report.workload, 0);
    let trial =
        distkv_experiment::Trial { experiment: ID.to_owned(), repeat: 0, config: parameters };
    Ok(Trial::new(TrialResult {
        schema_version: SCHEMA_VERSION,
        id: trial.id(),
        trial,
        provenance: Provenance::default(),
        phases: vec![run],
        codec: None,
        invalid_reasons: Vec::new(),
        shared_with: None,
    }))
}

/// `name`, with a mark for each reason for which `phase` is no ordinary measurement.
fn label(name: &str, report: &BenchReport, phase: &PhaseReport) -> String {
    let marks = [
        ("benchmark-load", phase.phase == Phase::Load),
        ("benchmark-dry-run", report.is_dry_run),
        ("benchmark-interrupted", report.interrupted.is_some()),
        ("benchmark-invalid", !phase.invalid.is_empty()),
        (
            "benchmark-unlike-trace",
            phase.counts.get(TRACE_DIFFERENCES).is_some_and(|count| *count > 0),
        ),
    ];
    let mut label = name.to_owned();
    for (mark, applies) in marks {
        if applies {
            label = text!(mark, name = label);
        }
    }
    label
}
