//! Tests of the report in a real browser: links from answers to their sections, values by pointer and
//! by key, choice of series and figures, both widths, both themes, and print. The page fetches
//! nothing and reports no error.
//!
//! Without a browser the tests print a note and pass, unless `DISTKV_REQUIRE_EXTERNAL=1`.

use super::chromium::{BROWSERS, Chromium, installed};
use super::synthetic::{built_in, gallery};
use crate::analysis::costs::Prices;
use crate::analysis::predictions::{Claims, claims_json};
use crate::figures::samples::figures_of;
use crate::figures::{Figure, build_all};
use crate::model::{FigureReport, Report, Run, RunState, Unfinished};
use crate::output::html;
use crate::points::PointTable;
use crate::render::plot::Theme;
use crate::trials::Trial;
use distkv_experiment::effort::Efforts;
use distkv_experiment::{Experiment, TrialResult};
use serde_json::json;
use std::path::Path;
use tempfile::TempDir;

/// Writes the page into `dir`, with the verdicts and the state that are stored there.
fn write_page(
    dir: &Path,
    experiments: &[Experiment],
    figures: &[Figure],
    results: &[TrialResult],
    claims: &Claims,
) {
    let verdicts = std::fs::read_to_string(dir.join(claims_json::FILE_NAME));
    let trials = &Trial::from_results(results);
    let run = Run {
        dir,
        experiments,
        defined: &distkv_experiment::DefinedPoints::default(),
        claims,
        prices: &Prices::built_in().unwrap(),
        trials,
        points: &PointTable::new(trials),
        set_aside: &[],
        figures: &FigureReport::for_all(figures),
        problems: &[],
        predictions: &claims_json::read(verdicts.as_deref().unwrap_or("[]")).unwrap(),
        state: &RunState::read(dir).unwrap(),
        efforts: &Efforts::default(),
    };
    html::write(dir, &Report::new(run), &Theme::new(figures, experiments)).unwrap();
}

/// Writes a report with claims and returns the number of figures.
fn written(run: &Path) -> usize {
    let (experiments, results) = gallery();
    let claims = r#"{"claims": [
        {"id": "T1", "claim": "a < b & c", "experiment": "G-size", "verdict": "holds",
         "ratio": 2.1},
        {"id": "T2", "claim": "d", "experiment": "G-loss", "verdict": "undecided"}]}"#;
    std::fs::write(run.join("claims.json"), claims).unwrap();
    let figures = figures_of(&experiments, &results);
    write_page(run, &experiments, &figures, &results, &Claims::built_in().unwrap());
    if let Ok(keep) = std::env::var("DISTKV_KEEP_FIGURES") {
        std::fs::create_dir_all(&keep).unwrap();
        std::fs::copy(run.join("report.html"), Path::new(&keep).join("report.html")).unwrap();
    }
    figures.len()
}

fn text_of(run: &Path) -> String {
    std::fs::read_to_string(run.join("report.html")).unwrap()
}

/// The first line of the page that has `marker`.
fn line_with<'a>(page: &'a str, marker: &str) -> &'a str {
    page.lines().find(|line| line.contains(marker)).unwrap_or_else(|| panic!("no {marker}"))
}

/// The first row of a table that has `marker`.
fn row_with<'a>(page: &'a str, marker: &str) -> &'a str {
    line_with(page, marker).split("<tr>").find(|row| row.contains(marker)).unwrap()
}

fn owned_options(options: &[(&str, &str)]) -> Vec<(String, String)> {
    options.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())).collect()
}

#[test]
#[ignore = "uses other programs"]
fn a_page_holds_claims_figures_commands_and_what_is_invalid() {
    let run = tempfile::tempdir().unwrap();
    let figures = written(run.path());
    let text = text_of(run.path());
    assert_eq!(text.matches("class=\"zoom\"").count(), figures);
    assert_eq!(text.matches("role=\"img\"").count(), figures);
    let (_, results) = gallery();
    let invalid = results.iter().find(|result| !result.is_valid()).unwrap();
    for wanted in
        ["--only g-size-throughput --out ", &invalid.invalid_reasons[0], "@software{distkv"]
    {
        assert!(text.contains(wanted), "no {wanted}");
    }
    // The claim and the processor have names that must be escaped.
    let excerpts = [
        row_with(&text, "a &lt; b &amp; c"),
        row_with(&text, "<td>Synthetic CPU &amp; Co &lt;test&gt;"),
        line_with(&text, "<span class=\"mark\">"),
    ];
    insta::assert_snapshot!("claim_processor_and_marks", excerpts.join("\n"));
    assert!(!text.contains("{{") && !text.contains("id=\"state\""));
    // A page that is written again is the same.
    written(run.path());
    assert_eq!(text, text_of(run.path()));
}

#[test]
#[ignore = "uses other programs"]
fn a_run_under_way_says_how_far_it_is_and_commands_have_every_option() {
    let run = tempfile::tempdir().unwrap();
    let given = [
        ("--profile", "quick"),
        ("--experiments", "my files"),
        ("--set", "loss=1%"),
        ("--seed", "7"),
    ];
    // Files of older versions have no experiments here, and all may be under way.
    let experiments = [].into();
    let unfinished = Some(Unfinished { done: 30, planned: 120, stopped: false, experiments });
    let options = [("G-size".to_owned(), owned_options(&given))].into();
    RunState { options, unfinished }.write(run.path()).unwrap();
    written(run.path());
    let text = text_of(run.path());
    let state = line_with(&text, "id=\"state\"");
    assert!(state.contains("<progress value=\"30\" max=\"120\""), "{state}");
    insta::assert_snapshot!("progress", state);
    let command = "distkv reproduce --profile quick --experiments 'my files' --set loss=1% \
                   --seed 7 --only g-size-throughput --out ";
    assert!(text.contains(command), "no {command}");
}

#[test]
#[ignore = "uses other programs"]
fn the_command_of_a_figure_has_the_repeats_of_its_trials() {
    let run = tempfile::tempdir().unwrap();
    let (experiments, mut results) = gallery();
    results.retain(|result| {
        let most = match result.trial.config.policy.as_str() {
            "craft" => 3,
            "replicate" => 4,
            _ => 5,
        };
        result.trial.experiment == "G-size" && result.trial.repeat < most
    });
    let claim = "[[claims]]\nid = \"T1\"\nclaim = \"c\"\nsource = \"s\"\nexperiment = \"G-size\"\n\
                 metric = \"throughput\"\nabove = { policy = \"replicate\" }\n\
                 direction = \"at_least\"\nthreshold = 1.0\n";
    let of_replicate = Claims::parse("x.toml", claim).unwrap();
    let none = Claims { claims: Vec::new() };
    let figures = figures_of(&experiments, &results);
    // The options of the last call alone.
    let given = [("--profile", "paper"), ("--set", "repeats=1"), ("--claim-repeats", "10")];
    for (claims, under_way, repeats) in [
        (&of_replicate, None, "--set repeats=3 --claim-repeats 4"),
        (&none, None, "--set repeats=3"),
        (&of_replicate, Some("G-loss"), "--set repeats=3 --claim-repeats 4"),
        (&of_replicate, Some("G-size"), "--set repeats=1 --claim-repeats 10"),
    ] {
        let unfinished = under_way.map(|id: &str| {
            let experiments = [id.to_owned()].into();
            Unfinished { done: 1, planned: 2, stopped: true, experiments }
        });
        let options = [("G-size".to_owned(), owned_options(&given))].into();
        RunState { options, unfinished }.write(run.path()).unwrap();
        let out = run.path();
        write_page(out, &experiments, &figures, &results, claims);
        let command =
            format!("distkv reproduce --profile paper {repeats} --only g-size-throughput --out ");
        assert!(text_of(out).contains(&command), "no {command}");
    }
}

#[test]
#[ignore = "uses other programs"]
fn trials_are_added_to_the_experiments_of_one_file() {
    let run = tempfile::tempdir().unwrap();
    let (experiments, mut results) = gallery();
    results.retain(|result| ["G-size", "G-loss"].contains(&result.trial.experiment.as_str()));
    let other = vec![("--experiments".to_owned(), "other.toml".to_owned())];
    let options = [("G-loss".to_owned(), other)].into();
    RunState { options, unfinished: None }.write(run.path()).unwrap();
    let claims = r#"[{"id": "T1", "experiment": "G-size", "verdict": "undecided"}]"#;
    std::fs::write(run.path().join("claims.json"), claims).unwrap();
    write_page(run.path(), &experiments, &[], &results, &Claims::built_in().unwrap());
    let command = "distkv reproduce --profile quick --only G-size --claim-repeats 8 --out ";
    assert!(text_of(run.path()).contains(command), "no {command}");
}

#[test]
#[ignore = "uses other programs"]
fn questions_come_in_their_order_and_a_whole_run_is_under_four_megabytes() {
    let (experiments, results) = built_in("paper");
    let run = tempfile::tempdir().unwrap();
    let figures =
        build_all(&experiments, &PointTable::new(&Trial::from_results(&results))).unwrap();
    write_page(run.path(), &experiments, &figures, &results, &Claims::built_in().unwrap());
    let text = text_of(run.path());
    assert!(text.len() < 4_000_000, "{} bytes", text.len());
    let mut places = Vec::new();
    for id in ["chapter-rivals.answer", "at-size", "repair", "reads"] {
        let experiment = experiments.iter().find(|one| one.id == id.trim_end_matches(".answer"));
        let question = experiment.unwrap().question.as_ref().unwrap();
        places.push(text.find(&format!("id=\"{id}\"><h2>{question}</h2>")).unwrap());
    }
    assert!(places.is_sorted(), "{places:?}");
    // The summary leads the page. Each answer has a section with its figure, and each figure is there
    // once. The list of answers has only those outside the chapter.
    let parts: Vec<&str> = text.split("<section class=\"experiment").collect();
    let further_count = text.matches("<section class=\"experiment\"").count();
    assert_eq!(text.matches("<dd>").count(), further_count);
    assert!(parts[0].contains("class=\"headline\"") && !parts[0].contains("<figure "));
    assert!(parts[1].contains("<figure id=\"chapter-break-even\""));
    assert!(parts[1..].iter().all(|part| part.contains("<figure ")));
    assert_eq!(text.matches("<figure ").count(), figures.len());
    // Only a table of costs has a heading that names its experiment.
    let mut cost_headings = Vec::new();
    for name in ["chapter-ycsb", "load-balancer", "slow-disk"] {
        let mut headings =
            text.split("<h3>").skip(1).map(|rest| rest.split_once("</h3>").unwrap().0);
        cost_headings
            .push(headings.find(|heading| heading.split(' ').any(|word| word == name)).unwrap());
    }
    insta::assert_snapshot!("cost_headings", cost_headings.join("\n"));
}

/// The directory of a run, its number of figures, and a browser with its page open; None without a
/// browser on the PATH.
fn opened() -> Option<(TempDir, usize, Chromium)> {
    let Some(program) = installed() else {
        let is_required = super::are_programs_required();
        assert!(!is_required, "no browser ({}) on the PATH", BROWSERS.join(", "));
        eprintln!("NOTE: the report was not tried: no {} on the PATH", BROWSERS.join(", "));
        return None;
    };
    let run = tempfile::tempdir().unwrap();
    let figures = written(run.path());
    let mut browser = Chromium::start(&program, run.path());
    browser.width(1300);
    browser.load(&run.path().join("report.html"));
    Some((run, figures, browser))
}

/// Asserts that the page requested nothing but itself and reported no error.
fn assert_quiet(browser: &Chromium) {
    let asked = browser.heard("Network.requestWillBeSent");
    assert!(asked.iter().all(|request| request["type"] == "Document"), "{asked:?}");
    let wrong = [browser.heard("Runtime.exceptionThrown"), browser.heard("Log.entryAdded")];
    assert!(wrong.iter().all(Vec::is_empty), "{wrong:?}");
}

#[test]
#[ignore = "uses other programs"]
fn the_keyboard_alone_reaches_the_theme_answers_values_series_and_the_large_figure() {
    let Some((_run, figures, mut browser)) = opened() else { return };
    // The theme changes, and changes back.
    let paper = "getComputedStyle(document.body).backgroundColor";
    let light = browser.eval(paper);
    browser.tab_to("focus.id === 'theme'");
    browser.press("Enter");
    assert_ne!(browser.eval(paper), light);
    browser.press("Enter");
    assert_eq!(browser.eval(paper), light);
    // From an answer to its section.
    browser.tab_to("focus.closest('#answers') && focus.hash === '#G-size'");
    browser.press("Enter");
    assert_eq!(browser.eval("document.querySelector(':target h2') !== null"), true);
    // Each key shows another value, and screen readers get the same text.
    browser.tab_to("focus.type === 'range'");
    let tip = "document.querySelector('.tip').textContent";
    let first = browser.eval(tip);
    browser.press("ArrowRight");
    let second = browser.eval(tip);
    assert_ne!(first, second);
    insta::assert_snapshot!("tooltip", second.as_str().unwrap());
    assert_eq!(browser.eval("document.activeElement.ariaValueText"), second);
    // A series that is switched off is hidden, and its values are skipped.
    browser.tab_to("focus.dataset.of === '0'");
    browser.press(" ");
    let part = "document.activeElement.closest('figure').querySelector('[data-s=\"0\"]')";
    let shown = format!("getComputedStyle({part}).visibility");
    assert_eq!(browser.eval(&shown), "hidden");
    assert_eq!(browser.eval("document.activeElement.ariaPressed"), "false");
    let name = browser.eval("document.activeElement.textContent");
    browser.tab_to("focus.type === 'range'");
    browser.press("ArrowLeft");
    let value = browser.eval(tip);
    assert!(!value.as_str().unwrap().starts_with(name.as_str().unwrap()), "{value} of {name}");
    // The figure is enlarged, the next one is shown, and the dialog is closed.
    browser.tab_to("focus.matches('.zoom')");
    let small = browser.eval("document.activeElement.closest('figure').offsetWidth").as_f64();
    browser.press("Enter");
    let large = browser.eval("document.querySelector('dialog[open] figure').offsetWidth").as_f64();
    assert!(large > small, "{large:?} {small:?}");
    browser.press("ArrowRight");
    browser.press("Escape");
    assert_eq!(browser.eval("document.querySelector('dialog').open"), false);
    // The browser tells the page of the end in a task of its own.
    browser.eval(
        "new Promise((done) => { const look = () => document.activeElement.matches( \
         'main figure .zoom') ? done() : setTimeout(look, 10); look(); })",
    );
    assert_eq!(browser.eval("document.querySelectorAll('main figure').length"), figures);
    assert_quiet(&browser);
}

#[test]
#[ignore = "uses other programs"]
fn a_pointer_finds_every_value_and_the_filter_its_figures() {
    let Some((_run, figures, mut browser)) = opened() else { return };
    // Every point of every figure has a text from its table row, and lies inside the drawing.
    let faults = browser.eval(
        "all('figure').filter((figure) => { \
         const { width, height } = figure.querySelector('svg').viewBox.baseVal; \
         return !pointsOf(figure).every((point) => point.say() && \
         point.x > 0 && point.y > 0 && point.x < width && point.y < height); \
         }).map((figure) => figure.id)",
    );
    assert_eq!(faults, json!([]));
    let place = "(() => { const svg = byId('g-size-throughput').querySelector('svg'); \
        svg.scrollIntoView({block: 'center'}); const at = pointsOf(svg.closest('figure'))[2]; \
        const to = new DOMPoint(at.x, at.y).matrixTransform(svg.getScreenCTM()); \
        return { x: to.x, y: to.y, say: at.say() }; })()";
    let place = browser.eval(place);
    let moved = json!({"type": "mouseMoved", "x": place["x"], "y": place["y"]});
    browser.call("Input.dispatchMouseEvent", &moved);
    assert_eq!(browser.eval("document.querySelector('.tip').textContent"), place["say"]);
    browser.tab_to("focus.id === 'filter'");
    browser.call("Input.insertText", &json!({"text": "G-size latency"}));
    let left = browser.eval("all('figure').filter((node) => node.offsetParent).length").as_u64();
    assert!((1..figures as u64).contains(&left.unwrap()), "{left:?}");
    let counts = browser.eval(r"byId('found').textContent.match(/\d+/g).map(Number)");
    assert_eq!(counts, json!([left, figures]));
    // A link shows its figure even if the filter hides it.
    browser.eval("location.hash = 'g-codec'");
    browser.eval("new Promise((done) => setTimeout(done, 50))");
    assert_eq!(browser.eval("byId('g-codec').offsetParent !== null"), true);
    assert_quiet(&browser);
}

/// A script that finds texts whose contrast to their background is below 4.5.
const FAINT: &str = "(() => {
  const light = (colour) => colour.match(/[\\d.]+/g).slice(0, 3).map((part) => part / 255)
    .map((part) => (part > 0.04045 ? ((part + 0.055) / 1.055) ** 2.4 : part / 12.92))
    .reduce((sum, part, index) => sum + part * [0.2126, 0.7152, 0.0722][index], 0);
  const behind = (node) => { const fill = getComputedStyle(node).backgroundColor;
    return fill !== 'rgba(0, 0, 0, 0)' || !node.parentElement
      ? fill : behind(node.parentElement); };
  const ink = (node) => getComputedStyle(node)[node.closest('svg') ? 'fill' : 'color'];
  const faint = (node) => {
    const [more, less] = [ink(node), behind(node)].map(light).sort((a, b) => b - a);
    return (more + 0.05) / (less + 0.05) < 4.5;
  };
  const texts = 'h1, h2, h3, p, a, li, small, button, label, th, td, summary, code, dd, .catch';
  return all(`${texts}, svg text`).filter(faint)
    .map((node) => node.outerHTML.slice(0, 200)).slice(0, 5);
})()";

#[test]
#[ignore = "uses other programs"]
fn it_is_read_on_a_phone_a_projector_in_the_dark_and_on_paper() {
    let Some((_run, figures, mut browser)) = opened() else { return };
    for scheme in ["light", "dark"] {
        browser.media("screen", scheme);
        assert_eq!(browser.eval(FAINT), json!([]), "{scheme}");
    }
    for width in [400, 1300] {
        browser.width(width);
        let over = "((page) => page.scrollWidth - page.clientWidth)(document.documentElement)";
        assert_eq!(browser.eval(over), 0, "at {width}");
    }
    let nameless = "all('button, input, svg[role=img], dialog, nav').filter((node) => \
        !(node.ariaLabel || node.textContent.trim() || node.labels?.length)).length";
    assert_eq!(browser.eval(nameless), 0);
    // Print shows all figures and series, dark on white and without controls, whatever was chosen.
    browser.eval("filter.value = 'G-size'; choose(); document.querySelector('[data-of]').click()");
    browser.media("print", "dark");
    let seen =
        "(what) => all(what).filter((node) => node.checkVisibility({checkVisibilityCSS: true}))";
    assert_eq!(browser.eval(&format!("({seen})('figure svg').length")), figures);
    assert_eq!(browser.eval(&format!("({seen})('button, input, details').length")), 0);
    assert_eq!(browser.eval("all('.off').every((node) => node.checkVisibility())"), true);
    let paper = "getComputedStyle(document.body).backgroundColor";
    assert_eq!(browser.eval(paper), "rgb(255, 255, 255)");
    assert_quiet(&browser);
}
