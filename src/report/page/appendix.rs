//! The artifact appendix, `paper/appendix.tex`: what a reviewer needs to repeat a run. It tells in
//! two pages of LaTeX what the report knows of the machine, the commands, the times and the claims.

use super::shown::Shown;
use super::{Content, Page, PageError, RunState, environment, written};
use crate::analysis::predictions::{Prediction, claims_json};
use crate::data::FigureData;
use crate::paper;
use crate::result::write_atomically;
use crate::table::tex_escaped;
use askama::Template;
use askama::filters::Escaper;
use distkv_experiment::effort::Efforts;
use distkv_experiment::spec::catalogue::Catalogue;
use distkv_experiment::spec::recorded::WorkloadSource;
use distkv_experiment::spec::{Experiment, folder::USUAL, kept};
use distkv_store::system::quoting::shell_word;
use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

#[derive(Template)]
#[template(path = "appendix.tex")]
struct Appendix<'a> {
    marks: Vec<String>,
    warnings: Vec<String>,
    machine: Vec<(String, String)>,
    commands: Vec<String>,
    /// Name, question, trials and minutes of each experiment.
    experiments: Vec<[String; 4]>,
    trials: usize,
    minutes: String,
    claims: Vec<&'a Prediction>,
    shown: Shown<'a>,
    /// The figures of `main.tex`, in its order.
    main: Vec<&'a FigureData>,
}

/// The properties of the environment that the appendix names, in its order.
const MACHINE: [&str; 11] = [
    "CPU",
    "memory",
    "nodes",
    "file system",
    "kernel",
    "compiler",
    "commit",
    "source digest",
    "versions",
    "other store",
    "day",
];

/// Writes the appendix into the folder `paper` below `out`, which must exist, and returns its path.
pub(crate) fn write(
    out: &Path,
    content: &Content<'_>,
    catalogue: &Catalogue,
    workloads: WorkloadSource<'_>,
) -> Result<PathBuf, PageError> {
    let Content { run, results, .. } = *content;
    let (state, efforts, shown) = (&RunState::read(run)?, &Efforts::read(run)?, Shown::of(content));
    let mut verdicts = claims_json::read(crate::folder::stored_claims_json(run)?.as_deref())?;
    verdicts.sort_by_key(|one| catalogue.rank(&one.experiment));
    let trials = |id: &str| results.iter().filter(|one| one.trial.experiment == id).count();
    let mut ran = Vec::from_iter(content.experiments.iter().filter(|one| trials(&one.id) > 0));
    ran.sort_by_key(|one| catalogue.rank(&one.id));
    // Older runs and shares have not recorded their time.
    let minutes = |some: &[&Experiment]| {
        let seconds = some.iter().map(|one| Some(efforts.0.get(&one.id)?.seconds));
        seconds
            .sum::<Option<f64>>()
            .map_or("unknown".to_owned(), |all| format!("{:.1}", all / 60.0))
    };
    let row = |one: &&Experiment| {
        let question = catalogue.question(&one.id).unwrap_or(&one.title);
        [one.name().to_owned(), question.to_owned(), trials(&one.id).to_string(), minutes(&[*one])]
    };
    let properties = environment::table(results).rows;
    let property = |name: &str| {
        let values = properties.iter().filter(|row| row[0].text() == name).map(|row| row[1].text());
        (name.to_owned(), Vec::from_iter(values).join("; "))
    };
    let page = Page { content, state, efforts, predictions: &verdicts, workloads };
    let (warnings, mut marks) = (environment::warnings(results), environment::marks(results));
    marks.extend(state.unfinished.as_ref().map(|_| "the run is unfinished".to_owned()));
    let appendix = Appendix {
        marks,
        warnings,
        machine: MACHINE.map(property).into_iter().filter(|row| !row.1.is_empty()).collect(),
        commands: commands(&page, &ran, catalogue),
        experiments: ran.iter().map(row).collect(),
        trials: ran.iter().map(|one| trials(&one.id)).sum(),
        minutes: minutes(&ran),
        claims: verdicts.iter().filter(|one| !one.is_check).collect(),
        shown,
        main: paper::chosen(content.figures.iter().map(|figure| figure.0)),
    };
    let (text, begin) = (appendix.to_string() + "\n", "\\begin{document}");
    let path = out.join("paper/appendix.tex");
    write_atomically(
        &path,
        text.replacen(begin, &(paper::fallbacks(&text) + begin), 1).as_bytes(),
    )?;
    Ok(path)
}

/// The commands that install the program, repeat the experiments that `ran`, and check the outcome.
fn commands(page: &Page<'_>, ran: &[&Experiment], catalogue: &Catalogue) -> Vec<String> {
    let Content { results, experiments, .. } = page.content;
    let has_etcd = results.iter().any(|one| one.trial.parameters().store == "etcd");
    let features = if has_etcd { " --features etcd" } else { "" };
    let mut commands = vec![format!("cargo install --locked --path .{features}")];
    let mut calls: BTreeMap<_, Vec<&str>> = BTreeMap::new();
    for one in ran {
        calls.entry(page.options(&[*one])).or_default().push(one.name());
    }
    let run = page.content.run_name();
    let again = shell_word(format!("{}-again", run.trim_end_matches('/')));
    for (mut options, names) in calls {
        let profile = options.iter().find(|one| one.0 == "--profile").map_or("", |one| &one.1);
        let is_in_profile = |one: &Experiment| {
            catalogue.get(&one.id).is_none_or(|entry| !entry.is_aside)
                && one.clone().under_profile(profile).is_ok_and(|one| one.repeats > 0)
        };
        // A copy of the usual experiments lacks those that were not run.
        let is_usual = options.iter().all(|one| one.0 != "--experiments");
        let lacks_some = is_usual
            && kept::in_place_of_with(page.content.run, Path::new(USUAL), page.workloads).is_some();
        if lacks_some
            || experiments.iter().any(|one| is_in_profile(one) != names.contains(&one.name()))
        {
            options.push(("--only".to_owned(), names.join(",")));
        }
        commands.push(format!("distkv reproduce{} --out {again}", written(&options)));
    }
    let claims = if page.predictions.iter().all(|one| one.is_check) { "" } else { " --claims" };
    commands.push(format!("distkv compare {} {again}{claims}", shell_word(run)));
    commands.push(format!("distkv plot --results {again} --paper"));
    commands
}

impl Appendix<'_> {
    /// The id of the figure that supports a claim, with its number if `main.tex` has it.
    fn figure(&self, claim: &Prediction) -> String {
        let id = self.shown.figure_of(claim).map_or("none", |data| &data.id);
        let place = self.main.iter().position(|data| data.id == id);
        place.map_or_else(|| id.to_owned(), |place| format!("{id} (Fig. {})", place + 1))
    }
}

/// Escapes all text in the template. Commands keep their two hyphens and straight quotes, and may
/// break in a list.
#[derive(Clone, Copy)]
pub(crate) struct Tex;

impl Escaper for Tex {
    fn write_escaped_str<W: fmt::Write>(&self, mut to: W, text: &str) -> fmt::Result {
        let text = tex_escaped(text).replace("--", "-{}-").replace('\'', "\\textquotesingle{}");
        to.write_str(&text.replace(',', ",\\allowbreak{}").replace('[', "{[}"))
    }
}
