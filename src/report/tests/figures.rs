//! Tests of all kinds of figures: their files, their texts, and that drawing is repeatable.

use super::lookup::{
    figure, figure_from, line_of_policy, points, policies, policy, sentence, write_figures,
    write_paper,
};
use super::synthetic::{built_in, gallery, under_profile};
use crate::figures::samples::{figures_of, released_experiments};
use crate::figures::{AxisValue, Figure, FigureError, Plot, Row, build_all};
use crate::points::PointTable;
use crate::render::plot::Theme;
use crate::render::tables::data_table;
use crate::text::caption::full_method;
use crate::trials::Trial;
use distkv_experiment::figure::Width;
use std::path::Path;

#[test]
#[ignore = "long"]
fn redrawing_gives_the_same_bytes_and_every_figure_is_drawn() {
    let (experiments, mut results) = gallery();
    let dir = tempfile::tempdir().unwrap();
    let first = dir.path().join("first");
    let second = dir.path().join("second");
    let drawn = figures_of(&experiments, &results);
    write_figures(&first, &drawn);
    let wanted: usize = experiments.iter().map(|experiment| experiment.figures.len()).sum();
    assert_eq!(drawn.len(), wanted);
    results.reverse();
    write_figures(&second, &figures_of(&experiments, &results));
    for entry in std::fs::read_dir(&first).unwrap() {
        let path = entry.unwrap().path();
        let other = second.join(path.file_name().unwrap());
        assert_eq!(std::fs::read(&path).unwrap(), std::fs::read(other).unwrap(), "{path:?}");
    }
    if let Ok(keep) = std::env::var("DISTKV_KEEP_FIGURES") {
        write_figures(Path::new(&keep), &drawn);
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
    let drawn = figures_of(&experiments, &results);
    write_figures(dir.path(), &drawn);
    let specs = experiments.iter().flat_map(|experiment| &experiment.figures);
    let is_missing = |id: &&String| drawn.iter().all(|data| data.id != **id);
    let missing: Vec<&String> = specs.map(|spec| &spec.id).filter(is_missing).collect();
    assert!(missing.is_empty(), "not drawn: {missing:?}");
}

#[test]
#[ignore = "long"]
fn the_baseline_of_every_built_in_experiment_gives_ratios() {
    let (experiments, results) = built_in("paper");
    let drawn = figures_of(&experiments, &results);
    for experiment in experiments.iter().filter(|experiment| experiment.baseline.is_some()) {
        let figures: Vec<&Figure> =
            drawn.iter().filter(|data| data.experiment == experiment.id).collect();
        let is_compared = |data: &&Figure| {
            data.panels.iter().flat_map(|panel| &panel.rows).any(|row| row.ratio.is_some())
        };
        // Time lines, distributions and stacked bars have no ratios.
        let is_plain = |data: &&Figure| {
            data.split.is_none()
                && matches!(data.first_panel().plot, Plot::Points(_) | Plot::Surface(_))
        };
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
    let mixed = build_all(&experiments, &PointTable::new(&Trial::from_results(&results)));
    assert!(matches!(mixed, Err(FigureError::Mixed { .. })));
}

#[test]
#[ignore = "long"]
fn a_caption_says_what_is_plotted() {
    let ids =
        ["size-throughput", "surface", "facets-own", "failure-throughput", "failure-first-commit"];
    let lines = ids.map(|id| format!("{id}: {}\n", sentence(&figure(&format!("g-{id}")))));
    insta::assert_snapshot!(lines.concat());
}

#[test]
fn a_note_says_how_the_numbers_were_made() {
    let size = figure("g-size-throughput");
    assert!(size.origin().shared_machine && size.origin().simulated, "{:?}", size.origin());
    assert!(size.origin().durability.iter().eq(["sync"]), "{:?}", size.origin());
    assert_eq!(size.origin().trials_min, 5);
    assert_eq!(size.invalid_count(), 1);
    let storage = figure("g-storage");
    assert_eq!(storage.origin().trials_max, 1);
    let codec = figure("g-codec");
    assert!(!codec.origin().shared_machine, "a codec runs on no cluster");
    let loss = figure("g-loss-p999");
    assert!(loss.all_points().any(Row::is_hollow));

    let notes: Vec<String> = [size, storage, codec, loss]
        .iter()
        .map(|data| format!("{}: {}", data.id, full_method(data)))
        .collect();
    insta::assert_snapshot!("notes", notes.join("\n"));
}

/// The positions on an axis of categories, from left to right.
fn categories(figure: &Figure) -> impl Iterator<Item = &AxisValue> {
    points(figure).categories().unwrap().iter().map(|position| &figure.x_axis().values[*position])
}

fn category_values(figure: &Figure) -> Vec<&str> {
    categories(figure).map(|x| x.value.as_str().unwrap()).collect()
}

#[test]
#[ignore = "long"]
fn legends_have_the_words_of_a_paper_and_points_have_no_marks() {
    let size = figure("g-size-throughput");
    assert_eq!(policies(&size), ["replicate", "rs-paxos", "craft", "craft"]);
    assert!(
        size.series().iter().map(|series| series.is_simulated()).eq([false, false, false, true])
    );
    let mut wording = vec![format!("{}: {}", size.id, size.legend().join(" | "))];

    let (experiments, mut results) = under_profile(released_experiments(), "paper");
    for result in results.iter_mut().filter(|result| result.trial.config.store == "etcd") {
        result.provenance.store_version = Some("etcd Version: 3.4.23".to_owned());
    }
    let drawn = |id: &str| figure_from(&experiments, &results, id);
    let stores = drawn("e8-throughput");
    wording.push(format!("{}: {}", stores.id, stores.legend().join(" | ")));

    let disk = drawn("e3-disk");
    assert_eq!(
        category_values(&disk),
        ["1+2", "2+1", "1+4", "3+2", "4+2", "1+6", "6+3", "1+8", "10+4"]
    );
    let codes = drawn("e4-gain");
    assert_eq!(category_values(&codes), ["2+1", "2+3", "3+2", "4+2", "4+3", "6+3", "10+4"]);
    let bounds =
        points(&codes).bounds[0].points.iter().map(|point| format!("{} {:.1}", point.x, point.y));
    assert!(bounds.eq(["0 2.0", "1 2.0", "2 3.0", "3 3.2", "4 4.0", "5 4.5", "6 6.2"]));
    for data in [&drawn("e18-throughput"), &disk, &codes] {
        let labels: Vec<&str> = categories(data).map(|x| x.text.as_str()).collect();
        wording.push(format!("{}: {}", data.id, labels.join(" | ")));
    }

    // These are single trials, which get no star.
    let map = Theme::default().draw_inline(&drawn("e2-break-even"), false).unwrap();
    assert!(!map.markup.contains('*'));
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
    let last = line_of_policy(&data, "replicate").rows.last().unwrap();
    let panel = data.first_panel();
    assert_eq!(panel.x_value(last).value, 99.9);
    assert!((last.x - 1000.0).abs() < 1e-6, "{last:?}");
    let logs = latencies.iter().map(|latency| (latency.p999_us as f64 / 1e3).ln());
    let mean_log = logs.sum::<f64>() / latencies.len() as f64;
    assert!((last.y.median.ln() - mean_log).abs() < 0.01 && last.y.low.is_some(), "{last:?}");
    let csv = data_table(&data).csv();
    assert!(
        csv.starts_with("policy,percentile,put_latency_ms,") && csv.contains("\ncraft,99,"),
        "{csv}"
    );
    let mut at_p99 = data.all_points().filter(|point| panel.x_value(point).value == 99.0);
    assert!(at_p99.any(|point| point.ratio.is_some_and(|ratio| ratio.value() < 0.5)));
    insta::assert_snapshot!(panel.x_value(last).text, @"99.9 %");

    let data = figure("g-size-cdf");
    let max_ms = latencies.iter().map(|latency| latency.max_us).max().unwrap() as f64 / 1e3;
    assert_eq!(policy(&data, data.legend()[0]), "replicate");
    assert_eq!(data.first_panel().lines()[0].quantile(1.0), max_ms);
}

#[test]
#[ignore = "long"]
fn the_paper_is_whole() {
    let (experiments, results) = gallery();
    let run = tempfile::tempdir().unwrap();
    let drawn = figures_of(&experiments, &results);
    write_figures(&run.path().join("figures"), &drawn);
    let main = std::fs::read_to_string(write_paper(run.path(), &drawn)).unwrap();
    for data in &drawn {
        let id = &data.id;
        assert!(main.contains(&format!("\\distkvgraphic{{{id}}}\n")), "{id}");
        let paper = std::fs::read(run.path().join(format!("paper/{id}.pdf"))).unwrap();
        let figure = std::fs::read(run.path().join(format!("figures/{id}.pdf"))).unwrap();
        assert!(paper.starts_with(b"%PDF-"));
        assert!((paper == figure) == data.style.bare, "{id}: the caption has title and note");
        // The font is embedded, and the page is as wide as a column, a text or a slide.
        let has = |wanted: &[u8]| paper.windows(wanted.len()).any(|part| part == wanted);
        let width: &[u8] = match data.style.width {
            Width::Column => b"239.76",
            Width::Text => b"504",
            Width::Slide => b"720",
        };
        assert!(has(b"/FontFile") && has(width), "{id}");
    }
    if let Ok(keep) = std::env::var("DISTKV_KEEP_FIGURES") {
        write_paper(Path::new(&keep), &drawn);
    }
}
