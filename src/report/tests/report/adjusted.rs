//! Tests of what a `[[figures]]` block can adjust without new trials.

use crate::lookup::{figure, points, policies, policy, series_of_policy, x_value};
use crate::synthetic::{built_in, gallery, named};
use distkv_experiment::spec::Experiment;
use distkv_report::across::Across;
use distkv_report::caption::{note, sentence};
use distkv_report::data::{FigureData, Plot};
use distkv_report::draw::{draw, draw_bare};
use distkv_report::figure::{draw_all, unmatched};
use distkv_report::paper;
use distkv_report::table::Table;
use std::collections::BTreeSet;

/// The `width` or the `height` of a drawing, in inches.
fn inches(svg: &str, attribute: &str) -> f64 {
    let (_, rest) = svg.split_once(&format!("{attribute}=\"")).unwrap();
    let (pixels, _) = rest.split_once('"').unwrap();
    pixels.parse::<f64>().unwrap() / 96.0
}

#[test]
fn y_is_the_ratio_to_the_baseline_and_series_have_the_names_and_order_given() {
    let data = figure("g-ratio");
    let points = points(&data);
    assert_eq!(policies(&data), ["crossword", "craft"], "the baseline is the line at 1");
    let renamed = series_of_policy(&data, "craft");
    assert_eq!(renamed.name, data.adjusted.names["craft"]);
    let last = renamed.points.last().unwrap();
    assert!((2.0..3.5).contains(&last.y.median) && last.y.trials == 5, "{last:?}");
    // The theoretical line is a ratio too: coding sends a third of the bytes.
    assert_eq!(points.bounds.len(), 1);
    assert!(points.bounds[0].points.iter().all(|(_, y)| (y - 3.0).abs() < 1e-9));
    let csv = Table::of(&data).csv();
    assert!(csv.starts_with("policy,value_bytes,throughput_ratio,low,high,"), "{csv}");
    assert!(csv.contains("\ncraft,1048576,"), "programs read what it stands for: {csv}");
    insta::assert_snapshot!(sentence(&data));
}

#[test]
fn sizes_stand_down_and_policies_across() {
    let data = figure("g-ratio");
    let table = Across::of(&data);
    let columns: Vec<&str> = table.series[..2].iter().map(|name| policy(&data, name)).collect();
    assert_eq!(columns, ["crossword", "craft"]);
    let sizes: Vec<u64> =
        table.rows.iter().map(|(labels, _)| x_value(&data, &labels[0]).as_u64().unwrap()).collect();
    assert_eq!(sizes, [1 << 10, 64 << 10, 256 << 10, 1 << 20]);
    assert!(table.rows.iter().flat_map(|(_, fields)| fields).all(|field| !field.is_empty()));

    let data = figure("g-facets");
    let Plot::Facets(facets) = &data.plot else { panic!("{:?}", data.plot) };
    let table = Across::of(&data);
    assert_eq!(table.rows.len(), 8);
    let (labels, _) = &table.rows[4];
    assert_eq!(labels.len(), 2);
    assert_eq!(labels[0], facets[1].name);
    assert_eq!(x_value(&data, &labels[1]), 1024);
    // This is the `y_label` of the figure's block, with the unit.
    assert_eq!(table.what, "time of a put (ms)");
}

#[test]
fn panels_share_a_legend_and_their_axis_unless_each_has_its_own() {
    let data = figure("g-facets");
    let Plot::Facets(facets) = &data.plot else { panic!("{:?}", data.plot) };
    let rates: Vec<f64> = facets.iter().map(|facet| facet.value.as_f64().unwrap()).collect();
    assert_eq!(rates, [50.0, 200.0]);
    assert!(facets.iter().all(|facet| points(&facet.data).series.len() == 3));
    let csv = Table::of(&data).csv();
    assert!(csv.starts_with("rate_mbit,policy,value_bytes,put_p50_ms,"), "{csv}");
    assert!(csv.contains("\n50,craft,1024,") && csv.contains("\n200,craft,1024,"), "{csv}");
    assert_eq!(data.origin.trials_min, 5);
    assert_eq!(data.origin.trials_max, 5);
    let names: Vec<&str> = facets.iter().map(|facet| facet.name.as_str()).collect();
    insta::assert_snapshot!("panels", format!("{}\n{}", names.join(" | "), note(&data)));
    // With one y axis for all, the panels look different.
    let separate_axes = figure("g-facets-own");
    let mut common_axis = separate_axes.clone();
    common_axis.adjusted.own_y = false;
    assert_ne!(draw(&separate_axes).unwrap().svg, draw(&common_axis).unwrap().svg);
}

#[test]
#[ignore = "long"]
fn a_figure_is_as_wide_as_where_it_is_shown_and_lower_without_title_and_note() {
    for (id, width) in [("g-ratio", 3.33), ("g-facets", 7.0), ("g-slide", 10.0)] {
        let data = figure(id);
        let whole = draw(&data).unwrap().svg;
        let bare = draw_bare(&data).unwrap().svg;
        let drawn_width = inches(&whole, "width");
        assert!((drawn_width - width).abs() < 0.01, "{id}: {drawn_width}");
        assert!(inches(&bare, "height") < inches(&whole, "height") - 0.2, "{id}");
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
    experiments.retain(|experiment| experiment.id != "G-adjusted");
    experiments.push(Experiment::parse("changed.toml", &changed).unwrap());
    let messages = unmatched(&experiments, &results);
    assert_eq!(messages.len(), 2, "{messages:?}");
    insta::assert_snapshot!("unknown_values_and_series", messages.join("\n"));
}

#[test]
#[ignore = "long"]
fn built_in_figures_select_nothing_in_vain_and_a_missing_baseline_is_reported() {
    let experiments = Experiment::built_in().unwrap();
    let (_, mut results) = built_in("paper");
    assert_eq!(unmatched(&experiments, &results), Vec::<String>::new());
    results.retain(|result| {
        let config = &result.trial.config;
        result.trial.experiment != "E19" || config.policy != "replicate" || config.failed_nodes != 1
    });
    let messages = unmatched(&experiments, &results);
    assert_eq!(messages.len(), 1, "{messages:?}");
    insta::assert_snapshot!("missing_baseline", messages[0]);
}

#[test]
fn a_profile_with_fewer_points_is_reported_as_narrower_than_its_files() {
    let experiments = Experiment::built_in().unwrap();
    let (_, mut results) = built_in("quick");
    results.extend(named("quick", &["E1", "E7"]));
    let messages = unmatched(&experiments, &results);
    let reasons: BTreeSet<&str> =
        messages.iter().map(|message| message.rsplit("; ").next().unwrap()).collect();
    assert_eq!(reasons.len(), 1, "all have the reason of the snapshot: {messages:?}");
    let example = messages.iter().find(|message| message.contains("e7-encode-5-4")).unwrap();
    insta::assert_snapshot!("narrower_run", example);

    // The trials of one claim lack series that a figure names.
    results
        .retain(|result| result.trial.experiment == "E1" && result.trial.config.rate_mbit == 0.0);
    let messages = unmatched(&experiments, &results);
    assert!(messages.iter().all(|message| !message.contains("e1-gain")), "{messages:?}");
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
    assert_eq!(peak_count, 14, "{ids:?}");
    assert_eq!(ids.len() - peak_count, 50, "{ids:?}");
    assert!(ids.contains(&"e2-break-even") && ids.contains(&"e13-timeline"), "{ids:?}");
    let unmarked: Vec<FigureData> =
        drawn.iter().filter(|data| !data.adjusted.paper).cloned().collect();
    assert_eq!(paper::chosen(unmarked.iter()).len(), unmarked.len());
}
