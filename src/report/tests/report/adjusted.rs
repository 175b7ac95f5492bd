//! Tests of what a `[[figures]]` block can adjust without new trials.

use crate::figures::figure;
use crate::synthetic::{built_in, gallery};
use distkv_experiment::spec::Experiment;
use distkv_report::across::Across;
use distkv_report::caption::{note, sentence};
use distkv_report::data::{FigureData, Plot, Points};
use distkv_report::draw::{draw, draw_bare};
use distkv_report::figure::{draw_all, unmatched};
use distkv_report::paper;
use distkv_report::table::Table;

fn points(data: &FigureData) -> &Points {
    let Plot::Points(points) = &data.plot else { panic!("{:?}", data.plot) };
    points
}

/// Width and height of the drawing in inches.
fn size(svg: &str) -> (f64, f64) {
    let inches = |name: &str| -> f64 {
        let rest = svg.split_once(&format!("{name}=\"")).unwrap().1;
        rest.split('"').next().unwrap().parse::<f64>().unwrap() / 96.0
    };
    (inches("width"), inches("height"))
}

#[test]
fn y_is_the_ratio_to_the_baseline_and_series_have_the_names_and_order_given() {
    let data = figure("g-ratio");
    let points = points(&data);
    let names: Vec<&str> = points.series.iter().map(|line| line.name.as_str()).collect();
    assert_eq!(names, ["crossword 3+2", "coded"], "the baseline is the line at 1");
    let last = points.series[1].points.last().unwrap();
    assert!((2.0..3.5).contains(&last.y.median) && last.y.trials == 5, "{last:?}");
    // The theoretical line is a ratio too: coding sends a third of the bytes.
    assert_eq!(points.bounds.len(), 1);
    assert!(points.bounds[0].points.iter().all(|at| (at.1 - 3.0).abs() < 1e-9));
    let csv = Table::of(&data).csv();
    assert!(csv.starts_with("policy,value_bytes,throughput_ratio,low,high,"), "{csv}");
    assert!(csv.contains("\ncraft,1048576,"), "programs read what it stands for: {csv}");
    insta::assert_snapshot!(sentence(&data));
}

#[test]
fn sizes_stand_down_and_policies_across() {
    let table = Across::of(&figure("g-ratio"));
    assert_eq!(table.series[..2], ["crossword 3+2", "coded"]);
    let places: Vec<&str> = table.rows.iter().map(|row| row.0[0].as_str()).collect();
    assert_eq!(places, ["1 KiB", "64 KiB", "256 KiB", "1 MiB"]);
    assert!(table.rows.iter().all(|row| row.1.iter().all(|field| !field.is_empty())));
    let facets = Across::of(&figure("g-facets"));
    assert_eq!(facets.rows.len(), 8);
    assert_eq!(facets.rows[4].0, ["200 Mbit/s", "1 KiB"]);
    assert_eq!(facets.what, "time of a put (ms)");
}

#[test]
fn panels_share_a_legend_and_their_axis_unless_each_has_its_own() {
    let data = figure("g-facets");
    let Plot::Facets(facets) = &data.plot else { panic!("{:?}", data.plot) };
    let names: Vec<&str> = facets.iter().map(|facet| facet.name.as_str()).collect();
    assert_eq!(names, ["50 Mbit/s", "200 Mbit/s"]);
    assert!(facets.iter().all(|facet| points(&facet.data).series.len() == 3));
    let csv = Table::of(&data).csv();
    assert!(csv.starts_with("rate_mbit,policy,value_bytes,put_p50_ms,"), "{csv}");
    assert!(csv.contains("\n50,craft,1024,") && csv.contains("\n200,craft,1024,"), "{csv}");
    assert!(note(&data).contains("mean of 5 trials"), "{}", note(&data));
    // With one y axis for all, the panels look different.
    let own = figure("g-facets-own");
    let mut common = own.clone();
    common.adjusted.own_y = false;
    assert_ne!(draw(&own).unwrap().svg, draw(&common).unwrap().svg);
}

#[test]
fn a_figure_is_as_wide_as_where_it_is_shown_and_lower_without_title_and_note() {
    for (id, width) in [("g-ratio", 3.33), ("g-facets", 7.0), ("g-slide", 10.0)] {
        let data = figure(id);
        let (whole, bare) = (draw(&data).unwrap(), draw_bare(&data).unwrap());
        assert!((size(&whole.svg).0 - width).abs() < 0.01, "{id}: {:?}", size(&whole.svg));
        assert!(size(&bare.svg).1 < size(&whole.svg).1 - 0.2, "{id}");
    }
    let data = figure("g-bare");
    assert_eq!(draw(&data).unwrap(), draw_bare(&data).unwrap());
}

#[test]
fn what_matches_nothing_is_said_with_the_figure_the_key_and_what_there_is() {
    let (mut experiments, results) = gallery();
    assert_eq!(unmatched(&experiments, &results), Vec::<String>::new());
    let text = include_str!("gallery/adjusted.toml");
    let changed = text
        .replace("only = { rate_mbit = 50 }", "only = { rate_mbit = [50, 70, 80] }")
        .replace("order = [\"crossword\"]", "order = [\"raft\"]");
    experiments.retain(|one| one.id != "G-adjusted");
    experiments.push(Experiment::parse("changed.toml", &changed).unwrap());
    let said = unmatched(&experiments, &results);
    let is_said = |wanted: &str| said.iter().any(|one| one.contains(wanted));
    assert_eq!(said.len(), 2, "{said:?}");
    assert!(
        is_said("figure g-bare: no trial has rate_mbit = 70, 80; there are 50, 200"),
        "{said:?}"
    );
    assert!(is_said("figure g-ratio: order: no series is 'raft'; there are 5 copies"), "{said:?}");
    // The built-in figures select nothing in vain, but a profile can have fewer points.
    let experiments = Experiment::built_in().unwrap();
    let mut paper = built_in("paper").1;
    assert_eq!(unmatched(&experiments, &paper), [""; 0]);
    paper.retain(|one| {
        let config = &one.trial.config;
        one.trial.experiment != "E19" || config.policy != "replicate" || config.failed_nodes != 1
    });
    let said = unmatched(&experiments, &paper);
    assert!(said.len() == 1 && said[0].contains("no ratio for RS-Paxos 3+2 at 1 and "), "{said:?}");
    let said = unmatched(&experiments, &built_in("quick").1);
    assert!(said.iter().all(|one| one.ends_with("narrower than its file")), "{said:?}");
    let wanted = "figures e7-encode-5-4, e7-decode-5-4: no trial has code = 5+4; there are 3+2";
    assert!(said.iter().any(|one| one.starts_with(wanted)), "{said:?}");
    // The trials of one claim lack series that a figure names.
    let mut of_claim = built_in("quick").1;
    of_claim.retain(|one| one.trial.experiment == "E1" && one.trial.config.rate_mbit == 0.0);
    let said = unmatched(&experiments, &of_claim);
    assert!(said.iter().all(|one| !one.contains("e1-gain")), "{said:?}");
}

#[test]
#[ignore = "long"]
fn the_main_figures_make_the_paper_and_all_where_none_is_marked() {
    let (experiments, results) = built_in("paper");
    let dir = tempfile::tempdir().unwrap();
    let drawn = draw_all(&experiments, &results, dir.path()).unwrap();
    let chosen = paper::chosen(drawn.iter());
    let ids: Vec<&str> = chosen.iter().map(|data| data.id.as_str()).collect();
    let peak_count = ids.iter().filter(|id| id.ends_with("-peak")).count();
    assert_eq!((ids.len() - peak_count, peak_count), (35, 14), "{ids:?}");
    assert!(ids.contains(&"e2-break-even") && ids.contains(&"e13-timeline"), "{ids:?}");
    let unmarked: Vec<FigureData> =
        drawn.iter().filter(|data| !data.adjusted.paper).cloned().collect();
    assert_eq!(paper::chosen(unmarked.iter()).len(), unmarked.len());
}
