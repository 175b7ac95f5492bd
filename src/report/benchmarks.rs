//! Figures of the JSON files of `distkv bench`, side by side.

use crate::figure;
use crate::folder::{Drawn, FolderError, Wanted};
use crate::result::{Provenance, SCHEMA_VERSION, TrialResult};
use crate::summary;
use distkv_bench::{BenchReport, Measurement, Phase};
use distkv_experiment::quantity::OPERATION_KINDS;
use distkv_experiment::{Experiment, Parameters, Trial, phase_result};
use std::path::{Path, PathBuf};

const ID: &str = "bench";

/// Draws the last phase of each of `files` into `out`: throughput, its course over time, and the
/// percentiles of each kind of operation.
pub fn draw(files: &[PathBuf], out: &Path) -> Result<Drawn, FolderError> {
    draw_as(files, out, &Wanted::default())
}

/// Like [`draw`], in the size and the inks that are `wanted`.
pub fn draw_as(files: &[PathBuf], out: &Path, wanted: &Wanted) -> Result<Drawn, FolderError> {
    let mut results: Vec<TrialResult> = Vec::new();
    for (_, file) in files.iter().enumerate().filter(|(at, file)| !files[..*at].contains(file)) {
        let is_unique =
            files.iter().all(|other| other == file || other.file_stem() != file.file_stem());
        let name = file.file_stem().filter(|_| is_unique).unwrap_or(file.as_os_str());
        let read = read(file, &name.to_string_lossy());
        results.push(read.map_err(|why| FolderError::Other(format!("{}: {why}", file.display())))?);
    }
    let block = |id: &str, title: &str, kind: &str, y: &str| {
        let place =
            if kind == "bars" { "x = 'label'\nx_label = 'file'" } else { "series = ['label']" };
        format!(
            "[[figures]]\nid = '{ID}-{id}'\ntitle = '{title}'\n\
             kind = '{kind}'\ny = '{y}'\n{place}\n"
        )
    };
    let mut text = format!("id = '{ID}'\n");
    text += &block("throughput", "Throughput", "bars", "throughput");
    text += &block("timeline", "Throughput over time", "timeline", "throughput");
    for kind in OPERATION_KINDS {
        text +=
            &block(kind, &format!("Latency of {kind}"), "percentiles", &format!("{kind}_latency"));
    }
    let mut experiment = Experiment::parse(ID, &text)?;
    let labels = results.iter().map(|result| result.trial.parameters().label.as_str().into());
    experiment.axes.insert("label".to_owned(), labels.collect());
    let mut figures = figure::data_of(&[experiment], &results)?;
    for data in &mut figures {
        // The files say nothing of the store's set-up, so the captions must not.
        data.axes.truncate(1);
        data.origin.durability.clear();
    }
    let theme = wanted.theme(&figures, &[]);
    figure::write_all(&figures, out, &theme)?;
    let mut text = summary::sentences(&figures);
    text.extend(theme.lacking_letters(&figures).map(|line| line + "\n"));
    Ok(Drawn { text, places: vec![("figures", out.to_owned())] })
}

/// The last phase of a benchmark, as the run of a trial with the label `name`.
fn read(file: &Path, name: &str) -> Result<TrialResult, String> {
    if file.is_dir() {
        return Err("this is a folder; give the results of a run as --results".to_owned());
    }
    let text = distkv_store::system::text::read(file).map_err(|error| error.to_string())?;
    let mut report: BenchReport = serde_json::from_str(&text)
        .map_err(|error| format!("it is no result of 'distkv bench -o FILE': {error}"))?;
    if report.schema_version != BenchReport::SCHEMA_VERSION {
        return Err(format!("its format {} needs a newer distkv", report.schema_version));
    }
    let last = report.phases.pop().ok_or("the benchmark ended before it measured anything")?;
    let marks = [
        (last.phase == Phase::Load, " (load)"),
        (report.is_dry_run, " (dry run)"),
        (report.interrupted.is_some(), " (interrupted)"),
        (!last.invalid.is_empty(), " (invalid)"),
        (last.counts.get(crate::quantity::TRACE_DIFFERENCES) > Some(&0), " (unlike its trace)"),
    ];
    let label =
        marks.iter().filter(|mark| mark.0).fold(name.to_owned(), |label, mark| label + mark.1);
    let mut config = Parameters::default();
    config.label = label;
    let run = phase_result(
        Measurement { phase: Phase::Run, ..last.into() },
        &config,
        &report.workload,
        0,
    );
    let trial = Trial { experiment: ID.to_owned(), repeat: 0, config: config.into() };
    Ok(TrialResult {
        schema_version: SCHEMA_VERSION,
        id: trial.id(),
        trial,
        provenance: Provenance::default(),
        phases: vec![run],
        codec: None,
        invalid_reasons: Vec::new(),
        shared_with: None,
    })
}
