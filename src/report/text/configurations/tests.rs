//! Tests of the table of configurations.

use super::*;
use crate::figures::samples;
use crate::format::table::Field;
use crate::format::table::TERMINAL_WIDTH;
use crate::points::PointTable;
use crate::trials::Trial;
use distkv_experiment::quantity::CLIENTS_COUNT;
use distkv_experiment::sample::sample;
use distkv_experiment::{PhaseResult, TrialResult};
use std::collections::BTreeSet;

fn table(results: &[TrialResult], disks: DiskFailures) -> ConfigurationTable {
    table_of(&[], results, disks)
}

fn table_of(series: &[&str], results: &[TrialResult], disks: DiskFailures) -> ConfigurationTable {
    let mut experiment = samples::experiment("x = 'value_bytes'\ny = 'throughput'");
    experiment.figures[0].series.extend(series.iter().map(|key| (*key).to_owned()));
    let trials = Trial::from_results(results);
    let points = PointTable::new(&trials);
    let prices = Prices::built_in().unwrap();
    let configurations = Configurations::new(&experiment, &points.of("X"), disks, &prices).unwrap();
    ConfigurationTable::new(&configurations, disks, &prices)
}

fn results() -> Vec<TrialResult> {
    let mut results = samples::results(&[(1024, 200.0), (65_536, 200.0)]);
    samples::add_third_repeat(&mut results);
    results
}

fn results_at_sites() -> Vec<TrialResult> {
    let at_sites = |result: TrialResult| {
        let mut parameters = result.trial.config.clone();
        parameters.sites = "east-us,central-us,west-europe".to_owned();
        parameters.leader_site = "east-us".to_owned();
        parameters.client_site = "east-us".to_owned();
        sample("X", result.trial.repeat, parameters, 40_000)
    };
    results().into_iter().map(at_sites).collect()
}

fn shows(table: &Table, name: &str) -> bool {
    table.columns.iter().any(|column| column.name == name && column.is_visible())
}

#[test]
fn no_two_columns_share_a_name_or_a_priority() {
    let table = table(&results_at_sites(), DiskFailures::default());
    let mut names = BTreeSet::new();
    let mut priorities = BTreeSet::new();
    for ColumnDefinition { column, priority, .. } in &table.columns {
        assert!(names.insert(&column.name), "{column:?}");
        assert!(priority.is_none() || priorities.insert(priority), "{column:?}");
    }
}

#[test]
fn a_terminal_keeps_a_column_whose_assumptions_the_user_has_given() {
    let usual = table(&results(), DiskFailures::default()).narrow().table;
    assert!(!shows(&usual, "yearly_loss"));

    let disks = DiskFailures { replacement_days: 1.0, ..DiskFailures::default() };
    let NarrowTable { table: requested, grouped, .. } = table(&results(), disks).narrow();
    assert!(shows(&requested, "yearly_loss") && shows(&requested, "throughput_ops_per_s"));
    assert!(grouped.lines().iter().all(|line| line.chars().count() <= TERMINAL_WIDTH));
}

#[test]
fn many_conditions_become_subheadings_and_a_long_name_takes_several_lines() {
    for label in ["", &"a very long label ".repeat(6), &"x".repeat(100)] {
        let mut all = Vec::new();
        for amount in [1.0, 2.0] {
            for mut result in results() {
                let config = &mut result.trial.config;
                (config.delay_ms, config.loss_percent) = (amount, amount);
                config.rate_mbit *= amount;
                config.label = label.to_owned();
                all.push(result);
            }
        }
        let series = ["delay_ms", "loss_percent", "rate_mbit", "label"];
        let lines = table_of(&series, &all, DiskFailures::default()).narrow().grouped.lines();
        let text = lines.join("\n");
        assert!(lines.iter().all(|line| line.chars().count() <= TERMINAL_WIDTH), "{text}");
        assert!(lines[0].starts_with("system") && lines[0].contains("speedup"), "{text}");
        assert_eq!(lines.iter().filter(|line| line.ends_with(':')).count(), 4, "{text}");
        assert_eq!(text.matches("2.00x").count(), 4, "{text}");
    }
}

#[test]
fn a_row_is_marked_by_its_peak_as_the_figure_of_peaks_is() {
    let mut results = samples::results(&[(1024, 200.0)]);
    for result in &mut results {
        let mut peak = PhaseResult { name: "peak".to_owned(), ..result.phases[1].clone() };
        peak.numbers.insert(CLIENTS_COUNT.to_owned(), 64.0);
        // Erasure coding exceeds its bound only at the peak, and replication only below it.
        let is_coded = result.trial.config.policy == "craft";
        peak.throughput_ops_per_s = if is_coded { 1e6 } else { 10.0 };
        result.phases[1].throughput_ops_per_s = if is_coded { 10.0 } else { 1e6 };
        result.phases.push(peak);
    }
    let lines = table(&results, DiskFailures::default()).narrow().grouped.lines();
    let marked: Vec<bool> = lines[1..].iter().map(|line| line.contains("above bound")).collect();
    assert_eq!(marked, [false, true], "{lines:?}");
}

#[test]
fn a_terminal_says_that_storage_was_measured_before_the_failures() {
    let with_failures = |result: TrialResult| {
        let mut parameters = result.trial.config.clone();
        parameters.failed_nodes = 2;
        sample("X", result.trial.repeat, parameters, 40_000)
    };
    let has_note = |results: &[TrialResult]| {
        let notes = table(results, DiskFailures::default()).narrow().notes;
        notes.concat().contains("before the nodes fail")
    };
    assert!(has_note(&results().into_iter().map(with_failures).collect::<Vec<_>>()));
    assert!(!has_note(&results()));
}

#[test]
fn wording() {
    let mut lines = Vec::new();
    for results in [results(), results_at_sites()] {
        let table = table(&results, DiskFailures::default());
        let NarrowTable { table: narrow, notes, .. } = table.narrow();
        lines.push(table.table.without_empty_columns().markdown());
        lines.push(table.note_list().join("\n") + "\n");
        lines.push(narrow.plain());
        lines.push(notes.join("\n") + "\n");
    }
    insta::assert_snapshot!(lines.join("\n"));
}

#[test]
fn a_figure_with_several_metrics_has_a_row_for_each_system_and_a_column_for_each_panel() {
    let (experiments, figures) = samples::built_in(&["chapter-rivals"]);
    let figure = figures.iter().find(|figure| figure.has_several_metrics()).unwrap();
    let panels = &experiments[0].figures.iter().find(|spec| spec.id == figure.id).unwrap().panels;
    let table = ConfigurationTable::from_panels(figure, panels).unwrap();
    let (headings, rows) = table.table.read_by_people();
    // The reads have a column for each of their two routes.
    assert_eq!(headings.len(), 2 + figure.panels.len());
    assert_eq!(rows.len(), figure.legend().len());

    let experiment = samples::experiment("x = 'value_bytes'\ny = 'throughput'");
    let plain = samples::figure(&experiment, &results());
    assert!(ConfigurationTable::from_panels(&plain, &[]).is_none());
}

#[test]
fn an_open_loop_has_its_speedup_only_in_the_files() {
    let mut open = results();
    for result in &mut open {
        let mut parameters = result.trial.config.clone();
        parameters.offered_ops_per_s = 50.0;
        *result = sample("X", result.trial.repeat, parameters, 1000);
    }
    let open = table(&open, DiskFailures::default());
    assert!(shows(&open.table, "gain") && !shows(&open.narrow().table, "gain"));
}

#[test]
fn only_a_sweep_over_routes_ends_with_the_speedups_on_the_same_route() {
    assert!(!shows(&table(&results(), DiskFailures::default()).table, "speedup_same_route"));

    let mut all = Vec::new();
    for (route, of_route) in [("leader", 1.0), ("any", 4.0)] {
        for result in samples::results(&[(1024, 200.0)]) {
            let mut parameters = result.trial.config.clone();
            parameters.write_to = serde_json::from_value(route.into()).unwrap();
            let of_code = if parameters.policy == "craft" { 2.0 } else { 1.0 };
            let mut result = sample("X", result.trial.repeat, parameters, 1000);
            result.phases[1].throughput_ops_per_s = 10.0 * of_code * of_route;
            all.push(result);
        }
    }
    let table = table_of(&["write_to"], &all, DiskFailures::default());
    let [.., same_route, last] = &table.columns[..] else { panic!("{table:?}") };
    assert_eq!(same_route.column.name, "speedup_same_route");
    assert_eq!(last.column.name, "peak_speedup_same_route");
    let factors = |column: &ColumnDefinition| {
        let filled = column.fields.iter().filter(|field| **field != Field::Empty);
        let mut texts: Vec<String> = filled.map(|field| field.text()).collect();
        texts.sort();
        texts
    };
    assert_eq!(factors(same_route), ["2.00x", "2.00x"]);
    let in_files = table.columns.iter().find(|column| column.column.name == "gain").unwrap();
    assert_eq!(factors(in_files), ["2.00x", "4.00x", "8.00x"]);
    assert!(in_files.column.heading.ends_with("leader writes"));
}
