//! Tests that the released types lose nothing of a figure, and that a program can write them itself.

use crate::figures::{Figure, Plot, Split, samples};
use crate::model::FigureReport;
use crate::old_names::data::{self as released, FigureData};
use crate::old_names::draw;
use crate::render::plot::Theme;
use crate::render::tables::{data_table, print_table};
use crate::text::caption::full_method;
use distkv_experiment::Experiment;
use distkv_experiment::figure_spec::Adjusted;
use distkv_experiment::quantity::{GET, PUT, STAGES};
use distkv_experiment::result::{TimelineEvent, TimelinePoint};
use distkv_experiment::sample::sample;
use distkv_experiment::stats::Estimate;

#[test]
fn a_figure_is_the_same_after_a_round_trip() {
    let (_, mut figures) = samples::built_in(&["E1", "E2", "E3", "E4", "E23"]);
    figures.extend(paper_figures(&["E12", "E13", "E22", "E25"]));
    figures.push(samples::load_curve());

    let plots = || figures.iter().flat_map(|figure| &figure.panels).map(|panel| &panel.plot);
    assert!(plots().any(|plot| matches!(plot, Plot::Surface(_))));
    assert!(plots().any(|plot| matches!(plot, Plot::Timelines(_))));
    assert!(plots().any(|plot| matches!(plot, Plot::Stacked(_))));
    assert!(figures.iter().any(|figure| figure.split == Some(Split::Metric)));
    for experiment in ["E22", "E25"] {
        let of_experiment = figures.iter().filter(|figure| figure.experiment == experiment);
        let panels = of_experiment.flat_map(|figure| &figure.panels);
        let mut series = panels.flat_map(|panel| &panel.series);
        assert!(series.any(|series| series.publication().is_some()), "{experiment}");
    }

    let mut differences = Vec::new();
    for figure in &figures {
        let converted = FigureData::from_figure(figure).to_figure();
        for ((name, before), (_, after)) in outputs(figure).iter().zip(&outputs(&converted)) {
            if before != after {
                let lines =
                    before.lines().zip(after.lines()).find(|(before, after)| before != after);
                differences.push(format!("{name} of {}: {lines:?}", figure.id));
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn data_without_axes_and_keys_is_drawn() {
    let mut points = Vec::new();
    for x in [1.0, 2.0] {
        let y = Estimate::of(&[10.0 * x]).unwrap();
        points.push(released::Point {
            x,
            x_text: x.to_string(),
            y,
            hollow: false,
            notes: Vec::new(),
        });
    }
    let data = FigureData {
        id: "x".to_owned(),
        experiment: "X".to_owned(),
        title: "x".to_owned(),
        metric: "throughput".parse().unwrap(),
        plot: released::Plot::Points(released::Points {
            x_key: "clients".to_owned(),
            x_label: "clients".to_owned(),
            categories: None,
            as_bars: false,
            series: vec![released::Series { name: "mine".to_owned(), simulated: false, points }],
            bounds: Vec::new(),
        }),
        baseline: None,
        ratios: Vec::new(),
        origin: released::Origin::default(),
        invalid_count: 0,
        absent: Vec::new(),
        keys: Vec::new(),
        axes: Vec::new(),
        adjusted: Adjusted::default(),
    };
    assert!(draw::draw(&data).unwrap().svg.contains("<svg"));
    let figure = data.to_figure();
    assert_eq!(data_table(&figure).rows.len(), 2);
    for (name, output) in outputs(&figure) {
        assert!(!output.is_empty(), "{name}");
    }
}

/// All that a reader gets to see of a figure, by name.
fn outputs(figure: &Figure) -> [(&'static str, String); 5] {
    let theme = Theme::new(std::slice::from_ref(figure), &[]);
    [
        ("data table", format!("{:#?}", data_table(figure))),
        ("print table", format!("{:#?}", print_table(figure))),
        ("method", full_method(figure)),
        ("caption", FigureReport::new(figure).caption.to_string()),
        ("drawing", format!("{:#?}", theme.draw_inline(figure, false).unwrap())),
    ]
}

/// The figures of built-in experiments under the profile `paper`. Unlike plain samples, their trials
/// record timelines, reads and the stages of a put.
fn paper_figures(ids: &[&str]) -> Vec<Figure> {
    let mut experiments = Vec::new();
    for file in Experiment::built_in().unwrap() {
        if ids.contains(&file.id.as_str()) {
            experiments.push(Experiment { repeats: 1, ..file.under_profile("paper").unwrap() });
        }
    }
    let mut results = Vec::new();
    for trial in experiments.iter().flat_map(|experiment| experiment.trials(1).unwrap()) {
        let is_reading = trial.config.read_share >= 1.0;
        let us = if trial.config.policy == "replicate" { 900 } else { 600 };
        let mut result = sample(&trial.experiment, trial.repeat, trial.config, us);
        for phase in &mut result.phases {
            // The figures of the thesis tell reads from writes by the latency that a trial has.
            if is_reading && let Some(latency) = phase.latency.remove(PUT) {
                phase.latency.insert(GET.to_owned(), latency);
            }
            for stage in STAGES {
                phase.numbers.insert(stage.to_owned(), 100.0);
            }
            phase.events = vec![TimelineEvent { at_ms: 500, name: "kill leader".to_owned() }];
            phase.timeline = (0..8).map(timeline_point).collect();
        }
        results.push(result);
    }
    samples::figures_of(&experiments, &results)
}

fn timeline_point(index: u64) -> TimelinePoint {
    TimelinePoint {
        at_ms: 250 * index,
        interval_ms: 250,
        operations: [(PUT.to_owned(), 100 + index)].into(),
        p50_us: 900,
        p99_us: 2000,
        ..TimelinePoint::default()
    }
}
