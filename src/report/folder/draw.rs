//! Draws a run: builds its figures and its report, and has each output write its files.

use super::verdicts::read_predictions;
use super::{FolderError, RunFolder, selection};
use crate::figures::diagnostics::{self, FigureProblem};
use crate::figures::{Figure, build_all, ids};
use crate::format::marks::without_marks;
use crate::model::{FigureReport, Report, Run, RunState};
use crate::output::latex::{appendix, chapter, paper, pdf};
use crate::output::{configurations, figure_files, hlog, html, results_json, summary, terminal};
use crate::points::PointTable;
use crate::render::plot::Theme;
use crate::trials::Trial;
use distkv_experiment::atomic_file::write_generated;
use distkv_experiment::metric::Metric;
use distkv_experiment::{Experiment, trials_csv};
use std::path::{Path, PathBuf};

/// Of the many figures of a sweep, those that its reader opens after the first.
const MAIN_SWEEP_FIGURES: [&str; 5] = [
    "sweep-timeline",
    "sweep-break-even",
    "sweep-load-curve",
    "sweep-latency-distribution",
    "sweep-storage",
];

/// The options of [`RunFolder::draw`]. By default, it writes all figures, the summary and the
/// report.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Wanted {
    /// The output directory, if it is not the directory of the run.
    pub out: Option<PathBuf>,
    /// The figures or experiments to draw. If the list is not empty, the summary and the report are
    /// skipped.
    pub only: Vec<String>,
    /// Whether to also write the directory `paper`, for LaTeX.
    pub paper: bool,
    /// Whether to compile the chapter in that directory, if the run has one.
    pub pdf: bool,
    /// Whether to also write the directory `histograms`.
    pub hlog: bool,
    /// The parameter on the x axis. If this or `metrics` is set, only new figures with these axes
    /// are drawn.
    pub x: Option<String>,
    /// The metrics of the new figures.
    pub metrics: Vec<Metric>,
    /// The width and the height of the figures in centimetres.
    pub size_cm: [Option<f64>; 2],
    /// Whether to draw the figures in greyscale.
    pub is_grey: bool,
}

/// The output of [`RunFolder::draw`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Drawn {
    /// The findings and any warnings about their trials, formatted for a terminal.
    pub text: String,
    /// The files and directories to show to the user, each with a label.
    pub places: Vec<(&'static str, PathBuf)>,
}

impl Wanted {
    /// The styles of the series of `figures`, in the size and the colours that are wanted.
    pub(super) fn theme(&self, figures: &[Figure], experiments: &[Experiment]) -> Theme {
        let mut theme = Theme::new(figures, experiments);
        let [width_cm, height_cm] = self.size_cm;
        theme.width_cm = width_cm;
        theme.height_cm = height_cm;
        theme.is_greyscale = self.is_grey;
        theme
    }

    const fn has_new_figures(&self) -> bool {
        self.x.is_some() || !self.metrics.is_empty()
    }

    const fn is_whole_report(&self) -> bool {
        !self.has_new_figures() && self.only.is_empty()
    }
}

impl RunFolder<'_> {
    /// Writes the figures and reports that `wanted` selects.
    ///
    /// Existing verdicts are left unchanged. If a full report is requested and the directory has no
    /// verdicts, they are computed first.
    pub fn draw(&self, wanted: &Wanted) -> Result<Drawn, FolderError> {
        let out = wanted.out.as_deref().unwrap_or(self.dir);
        if wanted.is_whole_report() {
            self.draw_whole(out, wanted)
        } else {
            self.draw_part(out, wanted)
        }
    }

    fn draw_whole(&self, out: &Path, wanted: &Wanted) -> Result<Drawn, FolderError> {
        if wanted.out.is_none() && !out.join("claims.json").exists() {
            self.decide()?;
        }
        let points = &PointTable::new(&self.trials);
        let experiments = self.asked_experiments();
        let figures = build_all(&experiments, points)?;
        let theme = wanted.theme(&figures, &self.definitions.experiments);
        self.write_figures(out, &figures, &theme)?;
        let problems = diagnostics::find_problems(&experiments, points);
        self.note_problems(problems.iter().filter(|problem| self.is_expected(problem, &figures)));
        let figure_reports = FigureReport::for_all(&figures);
        let mut places = self.write_extras(out, wanted, &figure_reports, &theme)?;
        trials_csv::write(out, self.trials.iter().map(Trial::result))?;
        self.with_report(points, &figure_reports, &problems, |report| {
            if wanted.paper {
                chapter::write(&out.join("paper"), &self.latex_name(), report, &theme)?;
                places.push(("appendix", appendix::write(out, report)?));
            }
            for answered in report.answered() {
                if let Some(table) = &answered.configurations {
                    let path = configurations::write(out, &answered.experiment.id, table)?;
                    places.push(("table", path));
                }
            }
            let summary = summary::text(report);
            write_generated(&out.join("summary.md"), summary.as_bytes())?;
            places.push(("data", results_json::write(out, report)?));
            for figure in main_sweep_figures(&figures) {
                places.push(("figure", out.join("figures").join(format!("{}.svg", figure.id))));
            }
            places.push(("figures", out.join("figures")));
            places.push(("report", self.write_page(out, report, &figures)?));
            let mut text = without_marks(&terminal::report(report));
            if wanted.pdf && report.has_sections() {
                let path = out.join("chapter.pdf");
                match pdf::compile(&out.join("paper")) {
                    Ok(pdf) => {
                        write_generated(&path, &pdf)?;
                        places.push(("chapter", path));
                    }
                    Err(error) => {
                        let old =
                            if path.exists() { " The existing chapter.pdf is older." } else { "" };
                        text += &format!("{error}.{old}\n");
                    }
                }
            }
            Ok(Drawn { text, places })
        })
    }

    /// Draws only the figures of `--only`, `--x` and `--metric`.
    fn draw_part(&self, out: &Path, wanted: &Wanted) -> Result<Drawn, FolderError> {
        let defined = &self.definitions.experiments;
        let mut experiments = if wanted.only.is_empty() {
            self.asked_experiments()
        } else {
            selection::named_blocks(defined, &wanted.only)?
        };
        if wanted.has_new_figures() {
            experiments = self.with_new_figures(experiments, wanted)?;
        }
        let points = &PointTable::new(&self.trials);
        let mut figures = build_all(&experiments, points)?;
        figures.retain(|figure| selection::is_named(figure, &wanted.only));
        // A part of the figures keeps the styles of the whole.
        let whole = build_all(&self.asked_experiments(), points).ok();
        let mut theme = wanted.theme(whole.as_ref().unwrap_or(&figures), defined);
        theme.add_figures(&figures, defined);
        self.write_figures(out, &figures, &theme)?;
        self.note_problems(&diagnostics::find_problems(&experiments, points));
        if figures.is_empty() && wanted.has_new_figures() {
            return Err(FolderError::UnmeasuredMetric);
        }
        if figures.is_empty() {
            return Err(FolderError::UnmeasuredFigures { only: wanted.only.clone() });
        }
        let figure_reports = FigureReport::for_all(&figures);
        let mut places = vec![("figures", out.join("figures"))];
        places.extend(self.write_extras(out, wanted, &figure_reports, &theme)?);
        Ok(Drawn { text: without_marks(&terminal::findings(&figure_reports)), places })
    }

    /// Writes `results.json` and the page of a run that is in progress.
    pub(super) fn draw_progress(&self) -> Result<(), FolderError> {
        // The numbers are written even if a figure cannot be built.
        let points = &PointTable::new(&self.trials);
        let built = build_all(&self.asked_experiments(), points);
        let figures = built.as_deref().unwrap_or_default();
        self.with_report(points, &FigureReport::for_all(figures), &[], |report| {
            results_json::write(self.dir, report)?;
            if built.is_ok() {
                self.write_page(self.dir, report, figures)?;
            }
            Ok(())
        })
    }

    /// Computes the report with the stored verdicts, and passes it to `write`.
    pub(super) fn with_report<T>(
        &self,
        points: &PointTable<'_>,
        figures: &[FigureReport<'_>],
        problems: &[FigureProblem],
        write: impl FnOnce(&Report<'_>) -> Result<T, FolderError>,
    ) -> Result<T, FolderError> {
        let predictions = read_predictions(self.dir)?;
        let state = RunState::read(self.dir)?;
        write(&Report::new(Run {
            dir: self.dir,
            experiments: &self.definitions.experiments,
            defined: &self.defined,
            claims: &self.definitions.claims,
            prices: &self.definitions.prices,
            trials: &self.trials,
            points,
            set_aside: &self.set_aside,
            figures,
            problems,
            predictions: &predictions,
            state: &state,
            efforts: &self.efforts,
        }))
    }

    /// The experiments, each with the figures that its runs were asked for.
    pub(super) fn asked_experiments(&self) -> Vec<Experiment> {
        let mut experiments = self.definitions.experiments.clone();
        self.efforts.keep_wanted_figures(&mut experiments);
        experiments
    }

    /// Those of the `chosen` experiments that can show what is `wanted`, with the figures for it.
    fn with_new_figures(
        &self,
        chosen: Vec<Experiment>,
        wanted: &Wanted,
    ) -> Result<Vec<Experiment>, FolderError> {
        let mut suitable = Vec::new();
        let mut error = FolderError::NoExperimentChosen;
        for experiment in chosen.into_iter().filter(|experiment| !experiment.figures.is_empty()) {
            let trials = self.trials.iter().map(|trial| &trial.result().trial);
            match experiment.asked_figures(trials, wanted.x.as_deref(), &wanted.metrics) {
                Ok(figures) if figures.is_empty() => {}
                Ok(figures) => suitable.push(Experiment { figures, ..experiment }),
                Err(message) => error = FolderError::UnsuitableAxes(message),
            }
        }
        if suitable.is_empty() { Err(error) } else { Ok(suitable) }
    }

    fn write_figures(
        &self,
        out: &Path,
        figures: &[Figure],
        theme: &Theme,
    ) -> Result<(), FolderError> {
        figure_files::write(&out.join("figures"), figures, theme)?;
        if let Some(warning) = theme.missing_glyphs(figures) {
            (self.notice)(&warning.to_string());
        }
        Ok(())
    }

    /// Writes the histograms and the paper if they are `wanted`, and returns their places.
    fn write_extras(
        &self,
        out: &Path,
        wanted: &Wanted,
        figures: &[FigureReport<'_>],
        theme: &Theme,
    ) -> Result<Vec<(&'static str, PathBuf)>, FolderError> {
        let mut places = Vec::new();
        if wanted.hlog {
            let folder = out.join("histograms");
            hlog::write(&folder, &self.trials)?;
            places.push(("histograms", folder));
        }
        if wanted.paper {
            let all = figures.iter().map(|report| report.figure);
            paper::write_figures(out, all, theme, Some(&out.join("figures")))?;
            let main = paper::main_path(out);
            // A whole report writes its chapter there instead.
            if !wanted.is_whole_report() && !main.exists() {
                paper::write_main(out, figures, theme)?;
            }
            places.push(("paper", main));
        }
        Ok(places)
    }

    /// The name that tells the labels and numbers of this run from those of others in a document.
    fn latex_name(&self) -> String {
        let dir = self.dir.canonicalize().unwrap_or_else(|_| self.dir.to_owned());
        let name = dir.file_name().unwrap_or_default().to_string_lossy();
        name.replace(|c: char| !c.is_ascii_alphanumeric() && !"_.+".contains(c), "-")
    }

    /// The page is in colour and scales its drawings, whatever was wanted of the files.
    fn write_page(
        &self,
        out: &Path,
        report: &Report<'_>,
        figures: &[Figure],
    ) -> Result<PathBuf, FolderError> {
        Ok(html::write(out, report, &Theme::new(figures, &self.definitions.experiments))?)
    }

    fn note_problems<'p>(&self, problems: impl IntoIterator<Item = &'p FigureProblem>) {
        for message in diagnostics::messages(problems) {
            (self.notice)(&message);
        }
    }

    /// True if the figure with `problem` should be there. The default figures of a user's store cover
    /// all that it might report, so only the `drawn` ones count.
    fn is_expected(&self, problem: &FigureProblem, drawn: &[Figure]) -> bool {
        let mut experiments = self.definitions.experiments.iter();
        let has_default_figures =
            experiments.any(|one| one.id == problem.experiment && !one.has_figures);
        let has_own_store = self.trials.iter().any(|trial| {
            trial.experiment() == problem.experiment
                && trial.parameters().own_store_name().is_some()
        });
        !(has_default_figures && has_own_store)
            || drawn.iter().any(|figure| figure.id == problem.figure)
    }
}

/// The first figure of a sweep, at the peak if it has one, and [`MAIN_SWEEP_FIGURES`].
fn main_sweep_figures(figures: &[Figure]) -> Vec<&Figure> {
    let mut of_sweep: Vec<&Figure> =
        figures.iter().filter(|figure| figure.experiment == "sweep").collect();
    let Some(first) = of_sweep.first() else { return Vec::new() };
    let peak = ids::peak(&first.id);
    let first =
        if figures.iter().any(|figure| figure.id == peak) { peak } else { first.id.clone() };
    of_sweep.retain(|figure| figure.id == first || MAIN_SWEEP_FIGURES.contains(&&*figure.id));
    of_sweep
}

#[cfg(test)]
mod tests;
