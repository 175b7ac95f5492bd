//! Tests of all kinds of figures: their files, their texts, and that drawing is repeatable.

use crate::lookup::{
    all_figures, figure, figure_from, points, policies, policy, series_of_policy, x_value,
};
use crate::synthetic::{built_in, gallery};
use distkv_experiment::figure_spec::Width;
use distkv_experiment::spec::catalogue::Catalogue;
use distkv_report::caption::{note, sentence};
use distkv_report::data::{FigureData, Plot};
use distkv_report::figure::{FigureError, draw_all};
use distkv_report::findings::findings;
use distkv_report::paper;
use std::path::Path;

#[test]
#[ignore = "long"]
fn redrawing_gives_the_same_bytes_and_every_figure_is_drawn() {
    let (experiments, mut results) = gallery();
    let dir = tempfile::tempdir().unwrap();
    let first = dir.path().join("first");
    let second = dir.path().join("second");
    let drawn = draw_all(&experiments, &results, &first).unwrap();
    let wanted: usize = experiments.iter().map(|experiment| experiment.figures.len()).sum();
    assert_eq!(drawn.len(), wanted);
    results.reverse();
    draw_all(&experiments, &results, &second).unwrap();
    for entry in std::fs::read_dir(&first).unwrap() {
        let path = entry.unwrap().path();
        let other = second.join(path.file_name().unwrap());
        assert_eq!(std::fs::read(&path).unwrap(), std::fs::read(other).unwrap(), "{path:?}");
    }
    if let Ok(keep) = std::env::var("DISTKV_KEEP_FIGURES") {
        let drawn = draw_all(&experiments, &results, Path::new(&keep)).unwrap();
        for data in drawn {
            println!("{}: {}", data.id, sentence(&data));
        }
    }
}

#[test]
#[ignore = "long"]
fn every_built_in_figure_is_drawn() {
    let (experiments, results) = built_in("paper");
    let dir = tempfile::tempdir().unwrap();
    let drawn = draw_all(&experiments, &results, dir.path()).unwrap();
    let specs = experiments.iter().flat_map(|experiment| &experiment.figures);
    let is_missing = |id: &&String| drawn.iter().all(|data| data.id != **id);
    let missing: Vec<&String> = specs.map(|spec| &spec.id).filter(is_missing).collect();
    assert!(missing.is_empty(), "not drawn: {missing:?}");
}

#[test]
#[ignore = "long"]
fn the_baseline_of_every_built_in_experiment_gives_ratios() {
    let (experiments, results) = built_in("paper");
    let dir = tempfile::tempdir().unwrap();
    let drawn = draw_all(&experiments, &results, dir.path()).unwrap();
    for experiment in experiments.iter().filter(|experiment| experiment.baseline.is_some()) {
        let figures: Vec<&FigureData> =
            drawn.iter().filter(|data| data.experiment == experiment.id).collect();
        let is_compared =
            |data: &&FigureData| !data.ratios.is_empty() || matches!(data.plot, Plot::Surface(_));
        // Time lines, distributions and stacked bars have no ratios.
        let is_plain = |data: &&FigureData| matches!(data.plot, Plot::Points(_) | Plot::Surface(_));
        if figures.iter().any(is_plain) {
            assert!(figures.iter().any(is_compared), "{}: nothing is its baseline", experiment.id);
        }
    }
}

#[test]
fn results_of_two_runs_are_not_mixed() {
    let (experiments, mut results) = gallery();
    let mut other = results[0].clone();
    other.trial.config.duration_ms += 1;
    other.id = other.trial.id();
    results.push(other);
    let dir = tempfile::tempdir().unwrap();
    let mixed = draw_all(&experiments, &results, dir.path());
    assert!(matches!(mixed, Err(FigureError::Mixed { .. })));
}

#[test]
fn a_run_opens_with_five_answers_in_the_order_of_the_files() {
    let (experiments, results) = built_in("quick");
    let mut figures = all_figures(&experiments, &results);
    let refs: Vec<&FigureData> = figures.iter().collect();
    let found = findings(&refs);
    assert_eq!(found.len(), 5);
    let (_, catalogue) = Catalogue::built_in().unwrap();
    assert_eq!(found[0].figure.experiment, "chapter-break-even");
    assert_eq!(found[0].question, catalogue.question("chapter-break-even").unwrap());
    assert_eq!(found[3].figure.id, "chapter-cluster-size", "quick omits sections 2 to 4 and 6");
    for finding in &found {
        let answer = &finding.answer;
        assert!(answer.ends_with('.') && answer.contains(char::is_numeric), "{finding:?}");
        assert!(answer.split(". ").all(|sentence| sentence.len() < 160), "{answer}");
    }
    // Experiments that were not run have no finding, and others take their place.
    figures.retain(|data| ["chapter-backends", "E14"].contains(&data.experiment.as_str()));
    let refs: Vec<&FigureData> = figures.iter().collect();
    let found: Vec<&str> =
        findings(&refs).iter().map(|finding| finding.figure.experiment.as_str()).collect();
    assert_eq!(found, ["chapter-backends", "E14"]);
    assert!(findings(&[]).is_empty());
}

#[test]
#[ignore = "long"]
fn a_caption_says_what_is_plotted() {
    let ids = [
        "size-throughput",
        "surface",
        "stages",
        "facets-own",
        "failure-throughput",
        "failure-first-commit",
    ];
    let lines = ids.map(|id| format!("{id}: {}\n", sentence(&figure(&format!("g-{id}")))));
    insta::assert_snapshot!(lines.concat());
}

#[test]
fn a_note_says_how_the_numbers_were_made() {
    let size = figure("g-size-throughput");
    assert!(size.origin.shared_machine && size.origin.simulated, "{:?}", size.origin);
    assert!(size.origin.durability.iter().eq(["sync"]), "{:?}", size.origin);
    assert_eq!(size.origin.trials_min, 5);
    assert_eq!(size.invalid_count, 1);
    let storage = figure("g-storage");
    assert_eq!(storage.origin.trials_max, 1);
    let codec = figure("g-codec");
    assert!(!codec.origin.shared_machine, "a codec runs on no cluster");
    let loss = figure("g-loss-p999");
    assert!(
        points(&loss).series.iter().flat_map(|series| &series.points).any(|point| point.hollow)
    );

    let notes: Vec<String> = [size, storage, codec, loss]
        .iter()
        .map(|data| format!("{}: {}", data.id, note(data)))
        .collect();
    insta::assert_snapshot!("notes", notes.join("\n"));
}

/// The values of the parameter on an axis of categories, from left to right.
fn category_values(data: &FigureData) -> Vec<&str> {
    let labels = points(data).categories.as_ref().unwrap();
    labels.iter().map(|label| x_value(data, label).as_str().unwrap()).collect()
}

#[test]
#[ignore = "long"]
fn legends_have_the_words_of_a_paper_and_points_have_no_marks() {
    let size = figure("g-size-throughput");
    assert_eq!(policies(&size), ["replicate", "rs-paxos", "craft", "craft"]);
    assert!(
        points(&size).series.iter().map(|series| series.simulated).eq([false, false, false, true])
    );
    let mut wording = vec![format!("{}: {}", size.id, size.series_names().join(" | "))];

    let (experiments, mut results) = built_in("paper");
    for result in results.iter_mut().filter(|result| result.trial.config.store == "etcd") {
        result.provenance.store_version = Some("etcd Version: 3.4.23".to_owned());
    }
    let drawn = |id: &str| figure_from(&experiments, &results, id);
    let stores = drawn("e8-throughput");
    wording.push(format!("{}: {}", stores.id, stores.series_names().join(" | ")));

    let disk = drawn("e3-disk");
    assert_eq!(
        category_values(&disk),
        ["1+2", "2+1", "1+4", "3+2", "4+2", "1+6", "6+3", "1+8", "10+4"]
    );
    let codes = drawn("e4-gain");
    assert_eq!(category_values(&codes), ["2+1", "2+3", "3+2", "4+2", "4+3", "6+3", "10+4"]);
    let bounds = points(&codes).bounds[0].points.iter().map(|(x, y)| format!("{x} {y:.1}"));
    assert!(bounds.eq(["0 2.0", "1 2.0", "2 3.0", "3 3.2", "4 4.0", "5 4.5", "6 6.2"]));
    for data in [&drawn("e18-throughput"), &disk, &codes] {
        let labels = points(data).categories.as_ref().unwrap();
        wording.push(format!("{}: {}", data.id, labels.join(" | ")));
    }

    // These are single trials, which the caption says, and no star.
    let gain = drawn("e1-gain");
    assert_eq!(gain.origin.trials_max, 1);
    wording.push(format!("{}: {}", gain.id, findings(&[&gain])[0].answer));
    assert!(!distkv_report::draw::for_page(&drawn("e2-break-even")).unwrap().contains('*'));
    insta::assert_snapshot!("legends_and_labels", wording.join("\n"));
}

#[test]
fn latencies_are_drawn_by_percentile_and_as_a_distribution() {
    let (_, results) = gallery();
    let mut latencies = Vec::new();
    for result in results.iter().filter(|result| result.trial.experiment == "G-size") {
        let config = &result.trial.config;
        if config.policy == "replicate" && config.value_bytes == 65536 && result.is_valid() {
            latencies.push(&result.phases[1].latency["put"]);
        }
    }
    let data = figure("g-size-percentiles");
    // A thousand operations tell no percentile above 99.9.
    let last = series_of_policy(&data, "replicate").points.last().unwrap();
    assert_eq!(x_value(&data, &last.x_text), 99.9);
    assert!((last.x - 1000.0).abs() < 1e-6, "{last:?}");
    let logs = latencies.iter().map(|latency| (latency.p999_us as f64 / 1e3).ln());
    let mean_log = logs.sum::<f64>() / latencies.len() as f64;
    assert!((last.y.median.ln() - mean_log).abs() < 0.01 && last.y.low.is_some(), "{last:?}");
    let csv = distkv_report::table::Table::of(&data).csv();
    assert!(
        csv.starts_with("policy,percentile,put_latency_ms,") && csv.contains("\ncraft,99,"),
        "{csv}"
    );
    let mut at_p99 = data.ratios.iter().filter(|ratio| x_value(&data, &ratio.x_text) == 99.0);
    assert!(at_p99.any(|ratio| ratio.ratio.median < 0.5));
    insta::assert_snapshot!(last.x_text, @"99.9 %");

    let data = figure("g-size-cdf");
    let Plot::Distributions(distributions) = &data.plot else { panic!("{:?}", data.plot) };
    let max_ms = latencies.iter().map(|latency| latency.max_us).max().unwrap() as f64 / 1e3;
    assert_eq!(policy(&data, &distributions[0].name), "replicate");
    assert_eq!(distributions[0].quantile(1.0), max_ms);
}

#[test]
#[ignore = "long"]
fn the_paper_is_whole() {
    let (experiments, results) = gallery();
    let run = tempfile::tempdir().unwrap();
    let drawn = draw_all(&experiments, &results, &run.path().join("figures")).unwrap();
    let main = std::fs::read_to_string(paper::write(run.path(), &drawn).unwrap()).unwrap();
    for data in &drawn {
        let id = &data.id;
        assert!(main.contains(&format!("{{{id}}}\n\\caption[")), "{id}");
        let paper = std::fs::read(run.path().join(format!("paper/{id}.pdf"))).unwrap();
        let figure = std::fs::read(run.path().join(format!("figures/{id}.pdf"))).unwrap();
        assert!(paper.starts_with(b"%PDF-"));
        assert!((paper == figure) == data.adjusted.bare, "{id}: the caption has title and note");
        // The font is embedded, and the page is as wide as a column, a text or a slide.
        let has = |wanted: &[u8]| paper.windows(wanted.len()).any(|part| part == wanted);
        let width: &[u8] = match data.adjusted.width {
            Width::Column => b"239.76",
            Width::Text => b"504",
            Width::Slide => b"720",
        };
        assert!(has(b"/FontFile") && has(width), "{id}");
    }
    if let Ok(keep) = std::env::var("DISTKV_KEEP_FIGURES") {
        paper::write(Path::new(&keep), &drawn).unwrap();
    }
}
