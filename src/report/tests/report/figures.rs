//! Tests of all kinds of figures: their files, their texts, and that drawing is repeatable.

use crate::synthetic::{built_in, gallery};
use distkv_experiment::figure_spec::Width;
use distkv_report::caption::{note, sentence};
use distkv_report::data::{FigureData, Plot, Row};
use distkv_report::figure::{FigureError, draw_all};
use distkv_report::findings::findings;
use distkv_report::paper;
use std::path::Path;

#[test]
fn redrawing_gives_the_same_bytes_and_every_figure_is_drawn() {
    let (experiments, mut results) = gallery();
    let dir = tempfile::tempdir().unwrap();
    let (one, two) = (dir.path().join("one"), dir.path().join("two"));
    let drawn = draw_all(&experiments, &results, &one).unwrap();
    let wanted: usize = experiments.iter().map(|experiment| experiment.figures.len()).sum();
    assert_eq!(drawn.len(), wanted);
    results.reverse();
    draw_all(&experiments, &results, &two).unwrap();
    for entry in std::fs::read_dir(&one).unwrap() {
        let path = entry.unwrap().path();
        let other = two.join(path.file_name().unwrap());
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
        let own = || drawn.iter().filter(|data| data.experiment == experiment.id);
        let is_compared =
            |data: &FigureData| !data.ratios.is_empty() || matches!(data.plot, Plot::Surface(_));
        // Time lines, distributions and stacked bars have no ratios.
        let is_plain = |data: &&FigureData| matches!(data.plot, Plot::Points(_) | Plot::Surface(_));
        if own().any(|data| is_plain(&data)) {
            assert!(own().any(is_compared), "{}: nothing is its baseline", experiment.id);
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

pub fn figure(id: &str) -> FigureData {
    let (experiments, results) = gallery();
    let rows: Vec<Row<'_>> = results.iter().map(Row::of).collect();
    let specs = experiments.iter().flat_map(|one| one.figures.iter().map(move |spec| (one, spec)));
    let (experiment, spec) = specs.into_iter().find(|(_, spec)| spec.id == id).unwrap();
    FigureData::of(experiment, spec, &rows).unwrap().unwrap()
}

#[test]
fn a_run_opens_with_five_answers_in_the_order_of_the_files() {
    let (experiments, results) = built_in("quick");
    let rows: Vec<Row<'_>> = results.iter().map(Row::of).collect();
    let specs = experiments.iter().flat_map(|one| one.figures.iter().map(move |spec| (one, spec)));
    let all = specs.filter_map(|(one, spec)| FigureData::of(one, spec, &rows).unwrap());
    let mut all: Vec<FigureData> = all.collect();
    let refs: Vec<&FigureData> = all.iter().collect();
    let found = findings(&refs);
    assert_eq!(found.len(), 5);
    assert_eq!(found[0].question, "From which size does coding pay?");
    assert_eq!(found[3].figure.id, "e3-disk", "it is marked for the paper");
    for one in &found {
        assert!(one.answer.ends_with('.') && one.answer.contains(char::is_numeric), "{one:?}");
        assert!(one.answer.split(". ").all(|sentence| sentence.len() < 160), "{}", one.answer);
    }
    // Experiments that were not run have no finding, and others take their place.
    all.retain(|data| ["E7", "E14"].contains(&data.experiment.as_str()));
    let refs: Vec<&FigureData> = all.iter().collect();
    let found: Vec<&str> =
        findings(&refs).iter().map(|one| one.figure.experiment.as_str()).collect();
    assert_eq!(found, ["E7", "E14"]);
    assert!(findings(&[]).is_empty());
}

#[test]
fn a_sentence_says_what_the_data_show() {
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
    let text = note(&figure("g-size-throughput"));
    let links = "200 Mbit/s, each node's link limited in both directions, datagrams of 1472 B";
    assert!(text.starts_with(&format!("5 nodes, 8 clients, {links}; ")), "{text}");
    assert!(text.contains("share one machine") && text.contains("durability sync"), "{text}");
    assert!(
        text.contains("geometric mean of 5 trials, 95 % CI") && text.contains("simulated"),
        "{text}"
    );
    assert_eq!(figure("g-size-throughput").invalid_count, 1);
    let text = note(&figure("g-storage"));
    assert!(text.contains("one trial"), "{text}");
    assert!(!note(&figure("g-codec")).contains("machine"));
    assert!(note(&figure("g-loss-p999")).contains("hollow"));
}

#[test]
fn legends_have_the_words_of_a_paper_and_points_have_no_marks() {
    let names = ["5 copies", "RS-Paxos 3+2", "coded 3+2", "coded 3+2 (sim)"];
    assert_eq!(figure("g-size-throughput").series_names(), names);
    let (experiments, mut results) = built_in("paper");
    for result in results.iter_mut().filter(|one| one.trial.config.store == "etcd") {
        result.provenance.store_version = Some("etcd Version: 3.4.23".to_owned());
    }
    let rows: Vec<Row<'_>> = results.iter().map(Row::of).collect();
    let drawn = |id: &str| {
        let own = experiments.iter().find(|one| one.has_figure(id)).unwrap();
        let spec = own.figures.iter().find(|spec| spec.id == id).unwrap();
        FigureData::of(own, spec, &rows).unwrap().unwrap()
    };
    assert!(drawn("e8-throughput").series_names().contains(&"etcd 3.4.23"));
    let places = |id: &str| {
        let Plot::Points(points) = drawn(id).plot else { panic!("{id}") };
        (points.categories.unwrap(), points.bounds)
    };
    assert_eq!(places("e18-throughput").0, ["as it is", "+10 ms on one", "1 % long"]);
    assert_eq!(
        places("e3-disk").0,
        ["3 copies", "2+1", "5 copies", "3+2", "4+2", "7 copies", "6+3", "9 copies", "10+4"]
    );
    let (codes, bounds) = places("e4-gain");
    assert_eq!(codes, ["2+1", "2+3", "3+2", "4+2", "4+3", "6+3", "10+4"]);
    let bounds = bounds[0].points.iter().map(|(x, y)| format!("{x} {y:.1}"));
    assert!(bounds.eq(["0 2.0", "1 2.0", "2 3.0", "3 3.2", "4 4.0", "5 4.5", "6 6.2"]));
    // These are single trials, which the sentence says, and no star.
    assert!(findings(&[&drawn("e1-gain")])[0].answer.contains("(one trial)"));
    assert!(!distkv_report::draw::for_page(&drawn("e2-break-even")).unwrap().contains('*'));
}

#[test]
fn latencies_are_drawn_by_percentile_and_as_a_distribution() {
    let (_, results) = gallery();
    let is_own = |config: &distkv_experiment::TrialConfig| {
        config.policy == "replicate" && config.value_bytes == 65536
    };
    let own =
        results.iter().filter(|one| one.trial.experiment == "G-size" && is_own(&one.trial.config));
    let own: Vec<_> =
        own.filter(|one| one.is_valid()).map(|one| &one.phases[1].latency["put"]).collect();
    let data = figure("g-size-percentiles");
    let Plot::Points(points) = &data.plot else { panic!("{:?}", data.plot) };
    // A thousand operations tell no percentile above 99.9.
    let last = points.series[0].points.last().unwrap();
    let logs = own.iter().map(|latency| (latency.p999_us as f64 / 1e3).ln()).sum::<f64>()
        / own.len() as f64;
    assert!(last.x_text == "99.9 %" && (last.x - 1000.0).abs() < 1e-6, "{last:?}");
    assert!((last.y.median.ln() - logs).abs() < 0.01 && last.y.low.is_some(), "{last:?}");
    let csv = distkv_report::table::Table::of(&data).csv();
    assert!(
        csv.starts_with("policy,percentile,put_latency_ms,") && csv.contains("\ncraft,99,"),
        "{csv}"
    );
    assert!(data.ratios.iter().any(|ratio| ratio.x_text == "99 %" && ratio.ratio.median < 0.5));
    let Plot::Distributions(all) = figure("g-size-cdf").plot else { panic!() };
    let most = own.iter().map(|latency| latency.max_us).max().unwrap() as f64 / 1e3;
    assert_eq!((all[0].name.as_str(), all[0].quantile(1.0)), ("5 copies", most));
}

#[test]
fn the_paper_is_whole() {
    let (experiments, results) = gallery();
    let run = tempfile::tempdir().unwrap();
    let drawn = draw_all(&experiments, &results, &run.path().join("figures")).unwrap();
    let main = std::fs::read_to_string(paper::write(run.path(), &drawn).unwrap()).unwrap();
    for data in &drawn {
        let id = &data.id;
        assert!(main.contains(&format!("{{{id}}}\n\\caption{{")), "{id}");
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
