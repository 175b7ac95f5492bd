//! Tests of panels, of the further options of a figure, and of the estimates that it reports.

use super::{build_all, plotted_estimates};
use crate::figures::diagnostics::{check_plan, find_problems};
use crate::figures::{Figure, Panel};
use crate::points::PointTable;
use crate::trials::Trial;
use distkv_experiment::Experiment;
use distkv_experiment::language::Catalogue;
use distkv_experiment::quantity::STAGES;
use distkv_experiment::sample::sample;

/// An experiment with one figure, and three made-up trials of each point with 1,000 writes each.
/// Erasure coding takes 0.5 ms for a write, and replication 1 ms.
struct Run {
    experiments: Vec<Experiment>,
    trials: Vec<Trial>,
}

impl Run {
    fn new(parameters: &str, figure: &str) -> Self {
        let text = format!(
            "id = 'X'\nbaseline = 'replicate'\nrepeats = 3\n{parameters}\n\
             [[figures]]\nid = 'x'\ntitle = 'x'\n{figure}\n"
        );
        let experiments = vec![Experiment::parse("x.toml", &text).unwrap()];
        let mut trials = Vec::new();
        for trial in experiments[0].trials(1).unwrap() {
            let us = if trial.config.policy == "craft" { 500 } else { 1000 };
            let mut result = sample("X", trial.repeat, trial.config, us + u64::from(trial.repeat));
            result.phases[1].numbers.extend(STAGES.map(|stage| (stage.to_owned(), 100.0)));
            trials.push(Trial::new(result));
        }
        Self { experiments, trials }
    }

    fn figure(&self) -> Figure {
        let mut figures = build_all(&self.experiments, &PointTable::new(&self.trials)).unwrap();
        assert_eq!(figures.len(), 1);
        figures.remove(0)
    }

    /// The values that the scheduler learns of, in ascending order.
    fn estimates(&self) -> Vec<f64> {
        let experiment = &self.experiments[0];
        let points = PointTable::new(&self.trials);
        let estimates = plotted_estimates(experiment, &experiment.figures[0], &points.of("X"));
        ascending(estimates.iter().map(|(_, estimate)| estimate.value()))
    }
}

fn ascending(values: impl Iterator<Item = f64>) -> Vec<f64> {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values
}

fn drawn_values(figure: &Figure) -> Vec<f64> {
    ascending(figure.all_points().map(|point| point.y.value()))
}

const POLICIES: &str = "axes.policy = ['replicate', 'craft']";
const REGIMES: &str = "x = 'value_bytes'\ny = 'throughput'\nseries = ['policy']\n\
    only = { rate_mbit = 0 }\ny_label = 'speed'\n\
    [[figures.panels]]\nname = 'at {rate_mbit}'\ncolumn = 'network'\ny = 'throughput'\n\
    except = { rate_mbit = 0 }\ncaption = 'It has {nodes} and {braces}.'\n\
    [[figures.panels]]\nname = 'loopback'\ncolumn = 'cpu'\ny = 'put_p50'\nkind = 'bars'";

#[test]
fn each_panel_has_its_own_trials_and_kind_and_is_named_by_them() {
    let run = Run::new(&format!("{POLICIES}\naxes.rate_mbit = [0, 25]"), REGIMES);
    let figure = run.figure();
    let names: Vec<&str> = figure.panels.iter().map(Panel::name).collect();
    assert_eq!(names, ["at 25 Mbit/s", "loopback"]);
    let as_bars = figure.panels.iter().map(|panel| panel.points().unwrap().as_bars);
    assert!(as_bars.eq([false, true]));
    assert_eq!(figure.extras.caption, ["It has 5 nodes and {braces}"]);
    assert!(!figure.has_metrics_in_titles() && !figure.style.own_y);
    assert_eq!(run.estimates(), drawn_values(&figure));
}

#[test]
fn a_run_that_lacks_the_trials_of_a_panel_has_no_problem() {
    let run = Run::new(&format!("{POLICIES}\nfixed.rate_mbit = 25"), REGIMES);
    assert_eq!(run.figure().panels.len(), 1);
    let experiment = &run.experiments[0];
    let notices = check_plan(experiment, experiment);
    assert!(notices.unwrap().is_empty());
    let problems = find_problems(&run.experiments, &PointTable::new(&run.trials));
    assert!(problems.is_empty(), "{problems:?}");
}

#[test]
fn a_panel_that_would_mix_trials_is_reported_before_the_run() {
    let cases = "cases = [{ rate_mbit = 25 }, { clients = 1 }, { clients = 2 }]";
    let run = Run::new(&format!("{POLICIES}\n{cases}"), REGIMES);
    let experiment = &run.experiments[0];
    let notices = check_plan(experiment, experiment).unwrap();
    assert!(notices[0].contains("panel cpu") && notices[0].contains("clients"), "{notices:?}");
}

#[test]
fn percentiles_run_from_the_median_to_the_last_with_enough_samples_beyond_it() {
    let block = "kind = 'percentiles'\ny = 'put_latency'\nseries = ['policy']";
    for (option, first, last) in [
        ("", 0.0, 99.9),
        ("samples_beyond = 10", 50.0, 99.0),
        ("samples_beyond = 11", 50.0, 98.0),
        ("samples_beyond = 1000", 50.0, 50.0),
    ] {
        let run = Run::new(POLICIES, &format!("{block}\n{option}"));
        let figure = run.figure();
        let panel = figure.first_panel();
        let points = panel.lines()[0].rows;
        let ends = [&points[0], &points[points.len() - 1]];
        assert_eq!(ends.map(|point| panel.x_value(point).value.as_f64().unwrap()), [first, last]);
        assert_eq!(run.estimates(), drawn_values(&figure), "{option}");
    }
}

#[test]
fn a_load_curve_has_a_point_for_each_number_of_clients_at_its_throughput() {
    let block = "kind = 'load_curve'\ny = 'put_mean'\nseries = ['policy']";
    let run = Run::new(&format!("{POLICIES}\naxes.clients = [1, 4]"), block);
    let figure = run.figure();
    let panel = figure.first_panel();
    let coded = panel.lines()[1];
    let throughputs: Vec<f64> = coded.rows.iter().map(|point| point.x.round()).collect();
    assert_eq!(throughputs, [1996.0, 7984.0]);
    let interval = figure.throughput_at(&panel.series[coded.series], &coded.rows[1]).unwrap();
    assert!(interval.low.unwrap() < 7984.0 && 7985.0 < interval.high.unwrap());
    let coordinates = figure.all_points().flat_map(|point| [point.x, point.y.value()]);
    assert_eq!(run.estimates(), ascending(coordinates));
}

#[test]
fn the_estimate_of_a_stack_is_its_total() {
    let block = "kind = 'stacked'\nx = 'policy'\nparts = ['stage_wire_us', 'stage_sync_us']";
    let totals = Run::new(POLICIES, block).estimates();
    assert_eq!(totals.into_iter().map(f64::round).collect::<Vec<_>>(), [200.0; 2]);
}

#[test]
fn notes_on_x_follow_from_the_trials_of_each_category() {
    let cases = "cases = [{ code = '2+1', delay_ms = 0.5 }, { code = '4+3', delay_ms = 10 }, \
        { nodes = 3, policy = 'replicate' }]";
    let block = "kind = 'bars'\nx = 'code'\ny = 'throughput'\nseries = ['policy']\n\
        x_notes = ['{nodes}', 'f = {tolerated}, {rtt}']";
    let figure = Run::new(cases, block).figure();
    assert_eq!(figure.first_panel().x_tick(1), "2+1\n3 nodes\nf = 1, 1 ms");
    assert_eq!(figure.first_panel().x_tick(2), "4+3\n7 nodes\nf = 3, 20 ms");
}

#[test]
fn the_tolerance_of_a_policy_that_this_program_lacks_is_shown_as_unknown() {
    let block = "kind = 'bars'\nx = 'policy'\ny = 'throughput'\nx_notes = ['f = {tolerated}']";
    let mut run = Run::new(POLICIES, block);
    for trial in &mut run.trials {
        let mut result = trial.result().clone();
        result.trial.config.policy = result.trial.config.policy.replace("craft", "absent");
        *trial = Trial::new(result);
    }
    let notes = run.figure().first_panel().x_notes.concat();
    assert_eq!(notes, ["f = 2", "f = ?"]);
}

const ROUTES: &str = "cases = [{ policy = 'replicate' }, {}, { write_to = 'any' }]";
const BY_ROUTE: &str = "x = 'nodes'\ny = 'throughput'\nseries = ['policy', 'write_to']";

#[test]
fn only_any_node_writes_are_named_unless_names_replace_that_part() {
    for (names, any_node) in [
        ("", "EC 3+2 with any-node writes"),
        ("', leader writes' = '', ', any-node writes' = ' anywhere'", "EC 3+2 anywhere"),
        ("', any-node writes' = ' anywhere', 'EC 3+2 anywhere' = 'ours'", "ours"),
        ("'EC 3+2, any-node writes' = 'ours'", "ours"),
    ] {
        let figure = Run::new(ROUTES, &format!("{BY_ROUTE}\nnames = {{ {names} }}")).figure();
        assert_eq!(figure.legend(), ["Replication (5x)", "EC 3+2", any_node]);
        assert_eq!(figure.baseline_name(), "Replication (5x)");
    }
}

#[test]
fn english_names_keep_their_meaning_under_a_translation() {
    let source = "system-replicate = Replikasi\nsystem-craft = Kode { $code }\n\
        parameter-nodes = simpul\nvalue-write-to = lewat { $raw }";
    let _scope = Catalogue::parse("text.ftl", source, &|_| ()).unwrap().enter();
    let block = format!(
        "{BY_ROUTE}\norder = ['EC 3+2 with any-node writes']\n\
         names = {{ 'Replication (5x)' = 'dasar', ', any-node writes' = '*', nodes = 'N' }}"
    );
    let run = Run::new(ROUTES, &block);
    let figure = run.figure();
    assert_eq!(figure.legend(), ["Kode 3+2*", "dasar", "Kode 3+2"]);
    assert_eq!(figure.x_axis().label, "N");
    let problems = find_problems(&run.experiments, &PointTable::new(&run.trials));
    assert!(problems.is_empty(), "{problems:?}");
}

#[test]
fn policies_on_x_are_named_with_their_code() {
    let parameters = format!("{POLICIES}\nfixed.code = '4+3'");
    let figure = Run::new(&parameters, "kind = 'bars'\nx = 'policy'\ny = 'throughput'").figure();
    let ticks = [0, 1].map(|position| figure.first_panel().x_tick(position));
    assert_eq!(ticks, ["Replication (7x)", "EC 4+3"]);
}

#[test]
fn the_title_of_a_panel_names_the_bandwidth_of_its_trials() {
    let panel = |rate: u32| {
        format!(
            "[[figures.panels]]\nname = '{{value_bytes}}, {{bandwidth}}'\ncolumn = 'at-{rate}'\n\
             y = 'throughput'\nonly = {{ rate_mbit = {rate} }}\n"
        )
    };
    let block = format!("x = 'policy'\ny = 'throughput'\n{}", [50, 10, 0].map(panel).concat());
    let figure = Run::new(&format!("{POLICIES}\naxes.rate_mbit = [0, 50]"), &block).figure();
    let titles: Vec<&str> = figure.panels.iter().map(Panel::name).collect();
    assert_eq!(titles, ["4 KiB, 50 Mbit/s per node", "4 KiB, unlimited bandwidth"]);
}

#[test]
fn a_calculated_speedup_has_the_baseline_of_the_measured_one() {
    let parameters = "axes.policy = ['replicate', 'chain', 'craft']\n\
        fixed = { rate_mbit = 50, value_bytes = 65536 }";
    let block = "x = 'nodes'\ny = 'throughput'\nseries = ['policy']\nratio = true\nbound = 'link'";
    let mut run = Run::new(parameters, block);
    // The busiest link carries 4, 1 and 4/3 bytes per byte written.
    for (baseline, expected) in [("replicate", [3.0, 4.0]), ("chain", [0.75, 0.25])] {
        run.experiments[0].baseline = Some(baseline.to_owned());
        let figure = run.figure();
        let bounds = &figure.first_panel().points().unwrap().bounds;
        let found: Vec<f64> =
            bounds.iter().map(|bound| (100.0 * bound.points[0].y).round() / 100.0).collect();
        assert_eq!(found, expected, "{bounds:?}");
    }
}

#[test]
fn each_map_has_that_of_the_thesis_beside_it() {
    let parameters = format!(
        "beside_thesis = true\n{POLICIES}\naxes.rate_mbit = [10, 70]\n\
         fixed = {{ code = '2+3', value_bytes = '200kB' }}"
    );
    let block = "kind = 'surface'\nx = 'rate_mbit'\ny_axis = 'value_bytes'\ny = 'put_mean'\n\
        series = ['policy']\n\
        [[figures.panels]]\nname = 'writes'\ncolumn = 'writes'\ny = 'put_mean'";
    let run = Run::new(&parameters, block);
    let figure = run.figure();
    let panels: Vec<_> =
        figure.panels.iter().map(|panel| (panel.name(), panel.is_published())).collect();
    assert_eq!(panels, [("writes, this work", false), ("writes, Wibisono (2025)", true)]);
    let percents: Vec<f64> = run.estimates().iter().map(|ratio| (100.0 * ratio).round()).collect();
    assert_eq!(percents, [50.0; 2]);
}

#[test]
fn each_series_has_its_own_bound_on_throughput_and_none_on_latency() {
    let parameters = "axes.policy = ['replicate', 'chain', 'craft']\n\
        fixed = { rate_mbit = 8, value_bytes = 10000 }";
    let bounds = |metric: &str| {
        let block =
            format!("x = 'nodes'\ny = '{metric}'\nseries = ['policy']\nbound = 'link_of_each'");
        let figure = Run::new(parameters, &block).figure();
        let panel = figure.first_panel();
        let bounds = &panel.points().unwrap().bounds;
        let above = |row| bounds.iter().filter_map(move |bound| bound.y_above(row));
        ascending(panel.rows.iter().flat_map(above).map(f64::round))
    };
    assert_eq!(bounds("throughput"), [25.0, 75.0, 100.0]);
    assert!(bounds("put_p50").is_empty());
}

#[test]
fn a_figure_of_ratios_has_none_for_a_parameter_that_its_trials_ignore() {
    let block = "x = 'value_bytes'\ny = 'throughput'\nseries = ['backend']\nratio = true";
    for (target, count) in [("processes", 1), ("sim", 0)] {
        let axis = "axes.backend = ['rusty-erasure', 'reed-solomon-simd']";
        let mut run = Run::new(&format!("{POLICIES}\n{axis}\nfixed.target = '{target}'"), block);
        run.trials.retain(|trial| trial.parameters().policy == "craft");
        run.experiments[0].baseline = Some("rusty-erasure".to_owned());
        let figures = build_all(&run.experiments, &PointTable::new(&run.trials)).unwrap();
        assert_eq!(figures.len(), count, "{target}");
    }
}

#[test]
fn the_stages_add_up_to_the_latency_of_the_client() {
    let parts = "['stage_queue_us', 'stage_encode_us', 'stage_sync_us', 'stage_network_us', \
        'stage_apply_us', 'stage_client_us']";
    let run = Run::new(POLICIES, &format!("kind = 'stacked'\nx = 'policy'\nparts = {parts}"));
    let figure = run.figure();
    let totals =
        figure.first_panel().stacks().into_iter().map(|stack| stack.total.y.value().round());
    let means = Run::new(POLICIES, "x = 'policy'\ny = 'put_mean'").figure();
    let means = means.first_panel().rows.iter().map(|row| (1e3 * row.y.value()).round());
    assert_eq!(ascending(totals), ascending(means));
}
