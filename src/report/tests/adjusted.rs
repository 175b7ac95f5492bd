//! Tests of what a `[[figures]]` block can adjust without new trials.

use super::lookup::{figure, line_of_policy, points, policies, policy, sentence, write_figures};
use super::synthetic::{built_in, gallery, under_profile};
use crate::figures::samples::{figures_of, released_experiments};
use crate::figures::{Figure, Panel, diagnostics};
use crate::format::table::{Field, PageLayout};
use crate::model::FigureReport;
use crate::output::latex::paper;
use crate::points::PointTable;
use crate::render::plot::Theme;
use crate::render::tables::{data_table, print_table};
use crate::text::caption::full_method;
use crate::trials::Trial;
use distkv_experiment::{Experiment, TrialResult};
use std::collections::BTreeSet;

fn svg(figure: &Figure, is_bare: bool) -> String {
    Theme::new(std::slice::from_ref(figure), &[]).draw(figure, is_bare).unwrap().svg
}

/// The messages about what the figures of `experiments` select or name in vain.
fn unmatched(experiments: &[Experiment], results: &[TrialResult]) -> Vec<String> {
    let trials = Trial::from_results(results);
    diagnostics::messages(&diagnostics::find_problems(experiments, &PointTable::new(&trials)))
}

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
    assert_eq!(data.legend()[1], data.style.names["craft"]);
    let last = line_of_policy(&data, "craft").rows.last().unwrap();
    assert!((2.0..3.5).contains(&last.y.median) && last.y.trials == 5, "{last:?}");
    // The theoretical line is a ratio too: coding sends a third of the bytes.
    assert_eq!(points.bounds.len(), 1);
    assert!(points.bounds[0].points.iter().all(|point| (point.y - 3.0).abs() < 1e-9));
    let csv = data_table(&data).csv();
    assert!(csv.starts_with("policy,value_bytes,throughput_ratio,low,high,"), "{csv}");
    assert!(csv.contains("\ncraft,1048576,"), "programs read what it stands for: {csv}");
    insta::assert_snapshot!(sentence(&data));
}

#[test]
fn sizes_stand_down_and_policies_across() {
    let data = figure("g-ratio");
    let PageLayout { table, .. } = print_table(&data);
    let columns = table.columns[1..3].iter().map(|column| policy(&data, &column.heading));
    assert!(columns.eq(["crossword", "craft"]));
    let sizes: Vec<String> = table.rows.iter().map(|row| row[0].text()).collect();
    assert_eq!(sizes, ["1 KiB", "64 KiB", "256 KiB", "1 MiB"]);
    assert!(table.rows.iter().flatten().all(|field| *field != Field::Empty));

    let data = figure("g-facets");
    let PageLayout { table, heading, label_columns } = print_table(&data);
    assert_eq!(table.rows.len(), 8);
    assert_eq!(label_columns, 2);
    assert_eq!(table.rows[4][0].text(), data.panels[1].name());
    assert_eq!(table.rows[4][1].text(), "1 KiB");
    // This is the `y_label` of the figure's block, with the unit.
    assert_eq!(heading, "time of a put (ms)");
}

#[test]
fn panels_share_a_legend_and_their_axis_unless_each_has_its_own() {
    let data = figure("g-facets");
    let labels = data.panels.iter().map(|panel| panel.label.as_ref().unwrap());
    let rates: Vec<f64> = labels.map(|label| label.value.as_f64().unwrap()).collect();
    assert_eq!(rates, [50.0, 200.0]);
    assert!(data.panels.iter().all(|panel| panel.legend().len() == 3));
    let csv = data_table(&data).csv();
    assert!(csv.starts_with("rate_mbit,policy,value_bytes,put_p50_ms,"), "{csv}");
    assert!(csv.contains("\n50,craft,1024,") && csv.contains("\n200,craft,1024,"), "{csv}");
    assert_eq!(data.origin().trials_min, 5);
    assert_eq!(data.origin().trials_max, 5);
    let names: Vec<&str> = data.panels.iter().map(Panel::name).collect();
    insta::assert_snapshot!("panels", format!("{}\n{}", names.join(" | "), full_method(&data)));
    // With one y axis for all, the panels look different.
    let separate_axes = figure("g-facets-own");
    let mut common_axis = separate_axes.clone();
    common_axis.style.own_y = false;
    assert_ne!(svg(&separate_axes, false), svg(&common_axis, false));
}

#[test]
#[ignore = "long"]
fn a_figure_is_as_wide_as_where_it_is_shown_and_lower_without_title_and_note() {
    for (id, width) in [("g-ratio", 3.33), ("g-facets", 7.0), ("g-slide", 10.0)] {
        let data = figure(id);
        let whole = svg(&data, false);
        let bare = svg(&data, true);
        let drawn_width = inches(&whole, "width");
        assert!((drawn_width - width).abs() < 0.01, "{id}: {drawn_width}");
        assert!(inches(&bare, "height") < inches(&whole, "height") - 0.2, "{id}");
    }
    let dir = tempfile::tempdir().unwrap();
    write_figures(dir.path(), &[figure("g-bare")]);
    let written = std::fs::read_to_string(dir.path().join("g-bare.svg")).unwrap();
    assert_eq!(written, svg(&figure("g-bare"), true));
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
    let (_, results) = built_in("paper");
    assert_eq!(unmatched(&experiments, &results), Vec::<String>::new());
    let mut experiments = released_experiments();
    experiments.retain(|experiment| experiment.id == "E19");
    let (_, mut results) = under_profile(experiments.clone(), "paper");
    results.retain(|result| {
        let config = &result.trial.config;
        config.policy != "replicate" || config.failed_nodes != 1
    });
    let messages = unmatched(&experiments, &results);
    assert_eq!(messages.len(), 1, "{messages:?}");
    insta::assert_snapshot!("missing_baseline", messages[0]);
}

#[test]
fn a_profile_with_fewer_points_is_reported_as_narrower_than_its_files() {
    let mut experiments = released_experiments();
    experiments.retain(|experiment| ["E1", "E7"].contains(&experiment.id.as_str()));
    let mut run = experiments.clone();
    for file in &mut run {
        file.profile.get_mut("quick").unwrap().repeats = Some(1);
    }
    let (_, mut results) = under_profile(run, "quick");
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
    let figures = figures_of(&experiments, &results);
    let mut reports = FigureReport::for_all(&figures);
    let chosen = paper::chosen(&reports);
    let ids: Vec<&str> = chosen.iter().map(|report| report.figure.id.as_str()).collect();
    let specs = experiments.iter().flat_map(|experiment| &experiment.figures);
    let marked: BTreeSet<&str> =
        specs.filter(|spec| spec.adjusted.paper).map(|spec| spec.id.as_str()).collect();
    let without_peaks = ids.iter().map(|id| id.trim_end_matches("-peak"));
    assert_eq!(without_peaks.collect::<BTreeSet<_>>(), marked);
    assert!(ids.contains(&"at-size-throughput-peak"), "{ids:?}");
    assert!(ids.contains(&"chapter-thesis") && ids.contains(&"changing-timeline"), "{ids:?}");
    reports.retain(|report| !report.figure.style.paper);
    assert_eq!(paper::chosen(&reports).len(), reports.len());
}
