//! `distkv plot`: draws all figures from result files alone.

use super::output::notice;
use super::{CliError, check_experiments_exist};
use distkv_experiment::folder::without_study_file;
use distkv_experiment::language::Catalogue;
use distkv_report::folder::{Drawn, RunFolder, Wanted, catalogue_of_run, draw_benchmarks};
use std::path::PathBuf;

/// Redraw the figures of a run, or plot the results of 'distkv bench'.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  distkv plot\n  distkv plot --results results/paper\n  \
    distkv plot --results results/paper --paper\n  \
    distkv plot --results results/paper --hlog\n  \
    distkv plot ec.json replication.json --out figures\n  \
    distkv plot --results results/paper --only value-size --out drafts\n\n\
    Reads DIR/trials/*.json[.gz]; writes DIR/figures/*.{svg,pdf,png,csv,tex}, DIR/summary.md\n\
    and DIR/report.html, a single file that works offline. The verdicts on the predictions\n\
    are not changed; 'distkv claims' updates them.")]
pub struct PlotArgs {
    /// JSON files of 'distkv bench' to draw side by side, into --out or ./figures
    #[arg(value_name = "FILE")]
    #[arg(conflicts_with_all = ["results", "experiments", "only", "paper", "hlog"])]
    #[arg(conflicts_with_all = ["x", "metric"])]
    pub files: Vec<PathBuf>,
    /// Results directory of 'distkv reproduce'
    #[arg(long, value_name = "DIR", default_value = "results/quick")]
    pub results: PathBuf,
    /// Experiment file, or directory of such files, which define the figures [default: those that
    /// the run was made with]
    #[arg(long, value_name = "PATH")]
    pub experiments: Option<PathBuf>,
    /// Edited or translated catalogue of text, as 'distkv init' writes it [default: text.ftl beside
    /// the experiments]
    #[arg(long, value_name = "FILE")]
    pub text: Option<PathBuf>,
    /// Write to this directory instead of the results directory
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Draw only these figures, or those of these experiments, and leave summary and report unchanged
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    pub only: Vec<String>,
    /// Also write DIR/paper: the evaluation chapter for LaTeX, with its numbers, a supplement and
    /// an artifact appendix
    #[arg(long)]
    pub paper: bool,
    /// Also write DIR/histograms: the latencies of every trial as HdrHistogram logs (.hlog)
    #[arg(long)]
    pub hlog: bool,
    #[command(flatten)]
    pub axes: AxesArgs,
    /// Width of the figures in centimetres; their text keeps its size
    #[arg(long, value_name = "CM", value_parser = centimetres)]
    pub width: Option<f64>,
    /// Height of the figures in centimetres
    #[arg(long, value_name = "CM", value_parser = centimetres)]
    pub height: Option<f64>,
    /// Draw in black and white
    #[arg(long, visible_alias = "bw")]
    pub black_and_white: bool,
}

#[derive(Clone, Debug, Default, clap::Args)]
pub struct AxesArgs {
    /// Draw additional figures with this parameter on the x axis: k, m, value, loss or any
    /// parameter that varies
    #[arg(long, value_name = "NAME")]
    pub x: Option<String>,
    /// Draw additional figures of these metrics, such as throughput,get_p99 (see docs/reference.md)
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    pub metric: Vec<distkv_experiment::metric::Metric>,
}

impl AxesArgs {
    pub(super) fn wanted(&self) -> Wanted {
        let mut wanted = Wanted::default();
        wanted.x.clone_from(&self.x);
        wanted.metrics.clone_from(&self.metric);
        wanted
    }
}

#[derive(Debug, thiserror::Error)]
#[error("write a length of 3 to 100 cm, as 12.5")]
struct InvalidLength;

fn centimetres(text: &str) -> Result<f64, InvalidLength> {
    let units = [("", 1.0), ("cm", 1.0), ("mm", 0.1), ("in", 2.54), ("pt", 2.54 / 72.27)];
    let length = distkv_bench::units::number(&text.replace(',', "."), &units);
    length.filter(|cm| (3.0..=100.0).contains(cm)).ok_or(InvalidLength)
}

/// Draws the figures and prints their answers.
pub fn run(args: PlotArgs) -> Result<(), CliError> {
    if let Some(path) = &args.experiments {
        check_experiments_exist(path)?;
    }
    let mut wanted = args.axes.wanted();
    wanted.size_cm = [args.width, args.height];
    wanted.is_grey = args.black_and_white;
    let files = if args.results.is_file() { vec![args.results.clone()] } else { args.files };
    let experiments = args.experiments.as_deref().map(without_study_file);
    let catalogue = match &args.text {
        Some(file) => Catalogue::read(file, &notice)?,
        None if files.is_empty() => catalogue_of_run(&args.results, experiments, &notice)?,
        None => Catalogue::english(),
    };
    let _text = catalogue.enter();
    if !files.is_empty() {
        print_drawn(&draw_benchmarks(&files, &args.out.unwrap_or("figures".into()), &wanted)?);
        return Ok(());
    }
    let folder = RunFolder::read(&args.results, experiments, |_| true, &notice)?;
    wanted.out = args.out;
    wanted.only = args.only;
    wanted.paper = args.paper;
    wanted.pdf = args.paper;
    wanted.hlog = args.hlog;
    print_drawn(&folder.draw(&wanted)?);
    Ok(())
}

pub(super) fn print_drawn(drawn: &Drawn) {
    print!("{}", drawn.text);
    for (what, path) in &drawn.places {
        let hint = if *what == "paper" { " (to compile, run pdflatex main.tex there)" } else { "" };
        println!("{what}: {}{hint}", path.display());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::Parameters;
    use distkv_experiment::sample::sample;
    use std::path::Path;

    /// A run of two policies with an empty list of verdicts, which a new decision would replace.
    fn run_with_a_verdict() -> tempfile::TempDir {
        let run = tempfile::tempdir().unwrap();
        std::fs::create_dir(run.path().join("trials")).unwrap();
        for (policy, us) in [("replicate", 1000), ("craft", 500)] {
            let config = Parameters {
                policy: policy.to_owned(),
                value_bytes: 65536,
                rate_mbit: 200.0,
                ..Parameters::default()
            };
            sample("slow-disk", 0, config, us).write(&run.path().join("trials")).unwrap();
        }
        std::fs::write(run.path().join("claims.json"), "[]\n").unwrap();
        run
    }

    fn args(run: &Path, only: &[&str], out: Option<PathBuf>) -> PlotArgs {
        PlotArgs {
            files: Vec::new(),
            results: run.to_owned(),
            experiments: Some(PathBuf::from(crate::cli::EXPERIMENTS_DIR)),
            out,
            text: None,
            only: only.iter().map(|name| (*name).to_owned()).collect(),
            paper: false,
            hlog: false,
            axes: AxesArgs::default(),
            width: None,
            height: None,
            black_and_white: false,
        }
    }

    #[test]
    #[ignore = "long"]
    fn redrawing_leaves_verdicts_and_with_out_all_of_the_run_as_it_is() {
        let run = run_with_a_verdict();
        let drafts = tempfile::tempdir().unwrap();
        super::run(args(run.path(), &[], Some(drafts.path().to_owned()))).unwrap();
        assert!(drafts.path().join("report.html").is_file());
        assert!(drafts.path().join("figures/slow-disk-throughput.svg").is_file());
        assert_eq!(std::fs::read_dir(run.path()).unwrap().count(), 2, "trials and claims.json");
        super::run(args(run.path(), &[], None)).unwrap();
        assert!(run.path().join("report.html").is_file());
        assert_eq!(std::fs::read_to_string(run.path().join("claims.json")).unwrap(), "[]\n");
    }

    #[test]
    #[ignore = "long"]
    fn a_kept_run_is_packed_and_gives_the_same_figures_and_summary() {
        let run = run_with_a_verdict();
        let other = tempfile::tempdir().unwrap();
        let kept = other.path().join("kept");
        let again = other.path().join("again");
        let keep_in = |folder: &Path, figures: &[&str]| {
            let mut script = std::process::Command::new("scripts/keep.sh");
            script.args([run.path(), folder]).args(figures).output().unwrap().status.success()
        };
        let keep = || keep_in(&kept, &[]);
        assert!(!keep(), "nothing is drawn yet");
        super::run(args(run.path(), &[], None)).unwrap();
        assert!(keep());
        assert!(!keep(), "nothing is overwritten");
        let single = other.path().join("single");
        let none = other.path().join("none");
        assert!(!keep_in(&single, &["slow-disk-unknown"]) && !single.exists());
        assert!(keep_in(&single, &["slow-disk-throughput"]) && keep_in(&none, &["-"]));
        let is_drawn = |folder: &Path| folder.join("figures/slow-disk-throughput.svg").exists();
        assert!(is_drawn(&single) && !is_drawn(&none));
        assert_eq!(std::fs::read_dir(kept.join("trials")).unwrap().count(), 1);
        let mut gzip = std::process::Command::new("gzip");
        let lines = gzip.arg("-dc").arg(kept.join("trials/all.json.gz")).output().unwrap().stdout;
        let lines = String::from_utf8(lines).unwrap();
        let objects = lines.lines().flat_map(serde_json::from_str::<serde_json::Value>);
        assert!(objects.count() == 2 && kept.join("trials.csv").is_file(), "{lines}");
        super::run(args(&kept, &[], Some(again.clone()))).unwrap();
        for file in ["summary.md", "trials.csv", "figures/slow-disk-throughput.svg"] {
            let read = |dir: &Path| std::fs::read_to_string(dir.join(file)).unwrap();
            assert_eq!(read(&again), read(run.path()), "{file}");
        }
    }

    #[test]
    #[ignore = "long"]
    fn each_experiment_is_drawn_as_the_file_that_it_was_run_from_defines_it() {
        let run = run_with_a_verdict();
        let at = |name: &str| run.path().join(name);
        let state =
            serde_json::json!({"options": {"slow-disk": [["--experiments", at("my.toml")]]}});
        std::fs::write(at("run.json"), state.to_string()).unwrap();
        let plot_with = |id: &str| {
            let text = format!(
                "id = \"{id}\"\ntitle = \"t\"\nclaim = \"c\"\nrepeats = 1\n[[figures]]\n\
                 id = \"mine\"\ntitle = \"t\"\nkind = \"bars\"\nx = \"policy\"\n\
                 y = \"throughput\"\n"
            );
            std::fs::write(at("my.toml"), text).unwrap();
            super::run(PlotArgs { experiments: None, ..args(run.path(), &[], None) })
        };
        let chosen = PlotArgs { experiments: Some(at("my.toml")), ..args(run.path(), &[], None) };
        std::fs::write(at("my.toml"), "id = 'other'").unwrap();
        let error = super::run(chosen).unwrap_err().to_string();
        assert!(error.contains("defines slow-disk") && error.contains("--experiments"), "{error}");
        assert!(!at("report.html").exists() && !at("summary.md").exists());
        // What `run.json` does not name is of the default folder, as results of older versions are.
        sample("noise-floor", 0, Parameters::default(), 900).write(&at("trials")).unwrap();
        plot_with("slow-disk").unwrap();
        let check_summary = || {
            let summary = std::fs::read_to_string(at("summary.md")).unwrap();
            assert!(
                ["(figures/mine.svg)", "## noise-floor: "]
                    .iter()
                    .all(|part| summary.contains(part))
            );
            assert!(!summary.contains("slow-disk-throughput"), "{summary}");
        };
        check_summary();
        // The report after a run has the experiments of both files, too.
        let folder = RunFolder::read(run.path(), None, |_| true, &notice).unwrap();
        folder.draw(&Wanted::default()).unwrap();
        check_summary();
    }

    #[test]
    #[ignore = "long"]
    fn one_figure_is_drawn_alone_and_an_unknown_one_is_named() {
        let run = run_with_a_verdict();
        super::run(args(run.path(), &[" Slow-Disk-p99"], None)).unwrap();
        let drawn = std::fs::read_dir(run.path().join("figures")).unwrap();
        let is_it = |name: &str| name.starts_with("slow-disk-p99.") || name == ".distkv-generated";
        let names = drawn.map(|entry| entry.unwrap().file_name().into_string().unwrap());
        assert!(names.into_iter().all(|name| is_it(&name)));
        assert!(!run.path().join("report.html").exists());
        let error =
            super::run(args(run.path(), &["slow-disk-latency"], None)).unwrap_err().to_string();
        assert!(error.contains("slow-disk-latency") && error.contains("slow-disk-p99"), "{error}");
        let error =
            super::run(args(run.path(), &["failover-first-read"], None)).unwrap_err().to_string();
        assert!(error.contains("no results for it"), "{error}");
    }
}
