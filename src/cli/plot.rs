//! `distkv plot`: draws all figures from result files alone.

mod input;

use super::CliError;
#[doc(hidden)]
pub use super::CliError as PlotError;
use super::results::RunResults;
use crate::experiment::spec::Experiment;
use crate::report::caption::sentence;
use crate::report::data::FigureData;
use crate::report::paper;
use crate::report::result::{TrialResult, write_atomically};
use crate::report::{figure, hlog, page, summary};
pub(crate) use input::Input;
use std::path::{Path, PathBuf};

/// Draw the figures of a results directory again, without running anything.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  distkv plot\n  distkv plot --results results/paper\n  \
    distkv plot --results results/paper --paper\n  \
    distkv plot --results results/paper --hlog\n  \
    distkv plot --results results/paper --only e1-throughput --out drafts\n\n\
    Reads DIR/trials/*.json[.gz]; writes DIR/figures/*.{svg,png,csv,tex}, DIR/summary.md\n\
    and DIR/report.html, a single file that works offline. The verdicts on the claims\n\
    stay as they are; 'distkv claims' updates them.")]
pub struct PlotArgs {
    /// Results directory of 'distkv reproduce'
    #[arg(long, value_name = "DIR", default_value = "results/quick")]
    pub results: PathBuf,
    /// Experiment file, or directory of such files, which define the figures; if missing, the built-in
    /// ones are used [default: those that the run was made with]
    #[arg(long, value_name = "PATH")]
    pub experiments: Option<PathBuf>,
    /// Write to this directory instead of the results directory
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Draw only these figures, or those of these experiments, and leave summary and report unchanged
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    pub only: Vec<String>,
    /// Also write DIR/paper: a main.tex, and PDFs of the figures with 'paper = true', or of all if none
    /// has it
    #[arg(long)]
    pub paper: bool,
    /// Also write DIR/histograms: the latencies of every trial as HdrHistogram logs (.hlog)
    #[arg(long)]
    pub hlog: bool,
}

/// Draws the figures and prints a line for each.
#[expect(clippy::needless_pass_by_value, reason = "the shape of every subcommand")]
pub fn run(args: PlotArgs) -> Result<(), CliError> {
    let out = args.out.as_ref().unwrap_or(&args.results);
    let mut input = Input::of(&args.results, args.experiments.as_deref(), |_| true)?;
    let is_part = !args.only.is_empty();
    if is_part {
        select(&mut input.run.experiments, &args.only)?;
    } else if args.out.is_none() && !out.join("claims.json").exists() {
        super::claims::decide_all(out, &input.claims, &input.run.overrides, &input.run.results)?;
    }
    let figures = draw_figures(&input.run, out)?;
    if is_part && figures.is_empty() {
        bail!("--only {}: there are no results for it", args.only.join(","));
    }
    if args.hlog {
        let folder = out.join("histograms");
        let count = hlog::write_all(&folder, &input.run.results)?;
        println!("histograms: {count} files in {}", folder.display());
    }
    print!("{}", if is_part { sentences(&figures) } else { summary::brief(&figures) });
    if args.paper {
        let is_kept = is_part && out.join("paper/main.tex").exists();
        let main = match is_kept {
            true => paper::write_figures(out, &figures)?.0,
            false => paper::write(out, &figures)?,
        };
        println!("paper: {} (to compile, run pdflatex main.tex there)", main.display());
    }
    println!("figures: {}", out.join("figures").display());
    if !is_part {
        write_report(&input, &figures, (out, &args.results))?;
        println!("report: {}", out.join("report.html").display());
    }
    Ok(())
}

/// Draws the figures after a run, decides the claims, and writes the summary, all in `dir`. They
/// cover earlier runs, too. Uses only results for which `is_wanted` holds. Returns the figures.
pub(crate) fn draw(
    dir: &Path,
    is_wanted: impl Fn(&TrialResult) -> bool,
) -> Result<Vec<FigureData>, CliError> {
    let input = Input::of(dir, None, is_wanted)?;
    let figures = draw_figures(&input.run, dir)?;
    super::claims::decide_all(dir, &input.claims, &input.run.overrides, &input.run.results)?;
    write_report(&input, &figures, (dir, dir))?;
    Ok(figures)
}

/// Draws the figures. Prints a notice for each selection in a figure that matches no result.
fn draw_figures(run: &RunResults, out: &Path) -> Result<Vec<FigureData>, CliError> {
    let figures = figure::draw_all(&run.experiments, &run.results, &out.join("figures"))?;
    for unmatched in figure::unmatched(&run.experiments, &run.results) {
        eprintln!("{unmatched}");
    }
    Ok(figures)
}

/// Writes the report, the summary and the table of trials to `out`; `run` holds the results.
/// Warns of conditions that have distorted trials.
fn write_report(
    Input { run: RunResults { experiments, results, set_aside, .. }, claims, prices }: &Input,
    figures: &[FigureData],
    (out, run): (&Path, &Path),
) -> Result<(), CliError> {
    crate::experiment::trials_csv::write(out, results)?;
    let text = summary::priced(experiments, figures, results, set_aside, Some(prices));
    write_atomically(&out.join("summary.md"), text.as_bytes())?;
    page::write_priced(out, run, experiments, figures, results, prices, claims)?;
    print!("{}", summary::warnings(results));
    Ok(())
}

/// Keeps the figures that `only` names, directly or by their experiment.
fn select(experiments: &mut [Experiment], only: &[String]) -> Result<(), CliError> {
    let all = experiments.to_vec();
    let only: Vec<&str> = only.iter().map(|name| name.trim()).collect();
    for name in &only {
        if all.iter().any(|one| !one.figures.is_empty() && one.is_selected(&all, name)) {
            continue;
        }
        // Suggests the figures of the experiment that the name begins with, or else all
        // experiments.
        let start = name.split('-').next().unwrap_or_default();
        let near = all.iter().filter(|one| one.is_named(start));
        let near: Vec<&str> = near.flat_map(|one| &one.figures).map(|f| f.id.as_str()).collect();
        let every: Vec<&str> = all.iter().map(|one| one.id.as_str()).collect();
        let known = if near.is_empty() { every } else { near }.join(", ");
        bail!("--only {name}: no such figure or experiment; there are {known}");
    }
    for (experiment, whole) in experiments.iter_mut().zip(&all) {
        experiment.figures.retain(|figure| {
            only.iter().any(|name| {
                whole.is_selected(&all, name)
                    && (!whole.has_figure(name) || figure.id.eq_ignore_ascii_case(name))
            })
        });
    }
    Ok(())
}

fn sentences(figures: &[FigureData]) -> String {
    figures.iter().map(|data| format!("{}: {}\n", data.id, sentence(data))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::experiment::TrialConfig;
    use crate::experiment::sample::sample;
    use crate::experiment::spec::{BUILT_IN, BUILT_IN_PRICES};
    use crate::report::claims::Claims;
    use crate::report::page::RunState;

    /// A run of two policies with an empty list of verdicts, which a new decision would replace.
    fn run_with_a_verdict() -> tempfile::TempDir {
        let run = tempfile::tempdir().unwrap();
        std::fs::create_dir(run.path().join("trials")).unwrap();
        for (policy, us) in [("replicate", 1000), ("craft", 500)] {
            let config = TrialConfig {
                policy: policy.to_owned(),
                value_bytes: 65536,
                rate_mbit: 200.0,
                ..TrialConfig::default()
            };
            sample("E1", 0, config, us).write(&run.path().join("trials")).unwrap();
        }
        std::fs::write(run.path().join("claims.json"), "[]\n").unwrap();
        run
    }

    fn args(run: &Path, only: &[&str], out: Option<PathBuf>) -> PlotArgs {
        let only = only.iter().map(|name| (*name).to_owned()).collect();
        let (results, experiments) = (run.to_owned(), Some(PathBuf::from("no-such-folder")));
        PlotArgs { results, experiments, out, only, paper: false, hlog: false }
    }

    #[test]
    fn redrawing_leaves_verdicts_and_with_out_all_of_the_run_as_it_is() {
        let run = run_with_a_verdict();
        let drafts = tempfile::tempdir().unwrap();
        super::run(args(run.path(), &[], Some(drafts.path().to_owned()))).unwrap();
        assert!(drafts.path().join("report.html").is_file());
        assert!(drafts.path().join("figures/e1-throughput.svg").is_file());
        assert_eq!(std::fs::read_dir(run.path()).unwrap().count(), 2, "trials and claims.json");
        super::run(args(run.path(), &[], None)).unwrap();
        assert!(run.path().join("report.html").is_file());
        assert_eq!(std::fs::read_to_string(run.path().join("claims.json")).unwrap(), "[]\n");
    }

    #[test]
    fn a_kept_run_is_packed_and_gives_the_same_figures_and_summary() {
        let (run, other) = (run_with_a_verdict(), tempfile::tempdir().unwrap());
        let [kept, again] = ["kept", "again"].map(|name| other.path().join(name));
        let keep = || {
            let mut script = std::process::Command::new("scripts/keep.sh");
            script.args([run.path(), &kept]).output().unwrap().status.success()
        };
        assert!(!keep(), "nothing is drawn yet");
        super::run(args(run.path(), &[], None)).unwrap();
        assert!(keep());
        assert!(!keep(), "nothing is overwritten");
        assert_eq!(std::fs::read_dir(kept.join("trials")).unwrap().count(), 1);
        super::run(args(&kept, &[], Some(again.clone()))).unwrap();
        for file in ["summary.md", "trials.csv", "figures/e1-throughput.svg"] {
            let read = |dir: &Path| std::fs::read_to_string(dir.join(file)).unwrap();
            assert_eq!(read(&again), read(run.path()), "{file}");
        }
    }

    #[test]
    fn each_experiment_is_drawn_as_the_file_that_it_was_run_from_defines_it() {
        let run = run_with_a_verdict();
        let at = |name: &str| run.path().join(name);
        let own = vec![("--experiments".to_owned(), at("my.toml").display().to_string())];
        let state = RunState { options: [("E1".to_owned(), own)].into(), unfinished: None };
        state.write(run.path()).unwrap();
        let plot_with = |id: &str| {
            let text = format!(
                "id = \"{id}\"\ntitle = \"t\"\nclaim = \"c\"\nrepeats = 1\n[[figures]]\n\
                 id = \"mine\"\ntitle = \"t\"\nkind = \"bars\"\nx = \"policy\"\n\
                 y = \"throughput\"\n"
            );
            std::fs::write(at("my.toml"), text).unwrap();
            super::run(PlotArgs { experiments: None, ..args(run.path(), &[], None) })
        };
        let error = plot_with("MY1").unwrap_err().to_string();
        assert!(error.contains("defines E1") && error.contains("--experiments"), "{error}");
        assert!(!at("report.html").exists() && !at("summary.md").exists());
        // What `run.json` does not name is of the usual folder, as results of older versions are.
        sample("AA", 0, TrialConfig::default(), 900).write(&at("trials")).unwrap();
        plot_with("E1").unwrap();
        let check_summary = || {
            let summary = std::fs::read_to_string(at("summary.md")).unwrap();
            assert!(["(figures/mine.svg)", "## AA: "].iter().all(|part| summary.contains(part)));
            assert!(!summary.contains("e1-throughput"), "{summary}");
        };
        check_summary();
        // The report after a run has the experiments of both files, too.
        draw(run.path(), |_| true).unwrap();
        check_summary();
    }

    #[test]
    fn the_usual_files_come_first_and_a_figure_of_another_file_gets_an_id_of_its_own() {
        let run = run_with_a_verdict();
        let mine = run.path().join("mine");
        std::fs::create_dir_all(mine.join("claims")).unwrap();
        let prices = BUILT_IN_PRICES.replace("USD", "EUR");
        std::fs::write(mine.join("claims/prices.toml"), prices).unwrap();
        let text = BUILT_IN[0].1.replacen("id = \"AA\"", "id = \"MINE\"", 1);
        std::fs::write(mine.join("aa.toml"), text).unwrap();
        sample("MINE", 0, TrialConfig::default(), 900).write(&run.path().join("trials")).unwrap();
        let own = vec![("--experiments".to_owned(), mine.display().to_string())];
        let state = RunState { options: [("MINE".to_owned(), own)].into(), unfinished: None };
        state.write(run.path()).unwrap();
        let input = Input::of(run.path(), None, |_| true).unwrap();
        assert_eq!(input.prices.currency, "USD");
        assert_eq!(input.claims.claims.len(), Claims::built_in().unwrap().claims.len());
        let has_figure = |id: &str, figure: &str| {
            let mut all = input.run.experiments.iter();
            all.any(|one| one.id == id && one.figures.iter().any(|spec| spec.id == figure))
        };
        assert!(has_figure("AA", "aa-throughput") && has_figure("MINE", "MINE-aa-throughput"));
    }

    #[test]
    fn one_figure_is_drawn_alone_and_an_unknown_one_is_named() {
        let run = run_with_a_verdict();
        super::run(args(run.path(), &[" E1-p50"], None)).unwrap();
        let drawn = std::fs::read_dir(run.path().join("figures")).unwrap();
        let is_it = |name: &str| name.starts_with("e1-p50.");
        let names = drawn.map(|entry| entry.unwrap().file_name().into_string().unwrap());
        assert!(names.into_iter().all(|name| is_it(&name)));
        assert!(!run.path().join("report.html").exists());
        let error = super::run(args(run.path(), &["e1-latency"], None)).unwrap_err().to_string();
        assert!(error.contains("e1-latency") && error.contains("e1-p50"), "{error}");
        let error = super::run(args(run.path(), &["e9-latency"], None)).unwrap_err().to_string();
        assert!(error.contains("no results for it"), "{error}");
    }
}
