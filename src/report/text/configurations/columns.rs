//! The columns of the table of configurations, each defined once, in the order of the files.
//!
//! A definition gives the column's name in CSV and JSON, and the field of a row. The catalogue has its
//! headings and its meaning under that name. The methods of [`ColumnDefinition`] add when people see
//! it, further notes, and its place and priority in a terminal. Priorities are ten apart, so that a
//! new column fits between any two.

use super::definition::{ColumnDefinition, Section, Topic};
use super::{fields, notes};
use crate::analysis::configurations::{Configurations, DataSurvival, Row, Sites};
use crate::analysis::costs::Prices;
use crate::comparisons::Ratio;
use crate::format::Bounded;
use crate::format::table::Field;
use crate::names::{parameter_text, shown_value};
use crate::points::Point;
use crate::trials::{ParameterList, peak_metric};
use distkv_experiment::metric::Metric;
use distkv_experiment::quantity::{GET, LINK_USE_SHARE, OPERATION_KINDS, PUT, RMW, SCAN};
use distkv_experiment::{DiskFailures, Parameter, language, text};
use serde_json::Value;

/// The rows of a table, and the facts about them that its columns depend on.
pub struct Columns<'a> {
    configurations: &'a Configurations<'a>,
    disks: DiskFailures,
    prices: &'a Prices,
    /// True if the peaks are the main result.
    compares_peaks: bool,
    has_sites: bool,
    /// True if some load has several kinds of operation.
    is_mixed: bool,
    /// True if the speedups in files span routes of writes, and those of a terminal do not.
    compares_routes: bool,
}

impl<'a> Columns<'a> {
    pub fn new(
        configurations: &'a Configurations<'a>,
        disks: DiskFailures,
        prices: &'a Prices,
    ) -> Self {
        let kind_count = |point: &Point<'_>| {
            OPERATION_KINDS.iter().filter(|kind| point.has_operations(kind)).count()
        };
        Self {
            configurations,
            disks,
            prices,
            compares_peaks: configurations.compares_peaks(),
            has_sites: configurations.points().any(|point| !point.parameters().sites.is_empty()),
            is_mixed: configurations.points().any(|point| kind_count(point) > 1),
            compares_routes: compares_routes(configurations),
        }
    }

    pub fn all(&self) -> Vec<ColumnDefinition> {
        [
            self.identity(),
            self.redundancy(),
            self.performance(),
            self.costs_and_risk(),
            self.comparison(),
            self.circumstances(),
            self.gets_and_puts(),
            self.sites(),
            self.other_operations(),
            self.reported_resources(),
            self.peak(),
            self.model(),
            self.same_route(),
        ]
        .concat()
    }

    fn identity(&self) -> Vec<ColumnDefinition> {
        let configurations = self.configurations;
        let mut columns = Vec::new();
        for key in &configurations.condition_keys {
            columns.push(self.parameter(key, |row| &row.conditions));
        }
        let short_name =
            |row: &Row<'_>| Field::Text(fields::marked(&row.short_name, row, self.compares_peaks));
        columns.push(
            self.column("configuration", |row| fields::configuration(row, self.compares_peaks))
                .notes(Topic::Simulation, notes::simulated_rows(configurations))
                .notes(Topic::Simulation, notes::outside_model(configurations))
                .notes(Topic::Sites, notes::sites(configurations))
                .notes(Topic::Trials, notes::reading_updates(configurations))
                .notes(Topic::Trials, notes::remarks(configurations))
                .terminal(Section::System)
                .terminal_fields(self.fields(short_name))
                .terminal_notes(Topic::Bottleneck, notes::common_bottleneck(configurations))
                .terminal_notes(Topic::Bottleneck, notes::differing_bottlenecks(configurations))
                .terminal_notes(Topic::Simulation, notes::outside_model(configurations))
                .terminal_notes(Topic::Sites, notes::sites(configurations)),
        );
        for key in &configurations.system_keys {
            columns.push(self.parameter(key, |row| &row.system).shown_if(false));
        }
        columns
    }

    fn redundancy(&self) -> Vec<ColumnDefinition> {
        let tolerated = |row: &Row<'_>| row.scores.tolerated_node_failures;
        let rows = &self.configurations.rows;
        let differ_in_tolerance = rows.iter().any(|row| tolerated(row) != tolerated(&rows[0]));
        vec![
            self.number("absent_nodes", |row| tolerated(row).map(f64::from))
                .terminal_if(differ_in_tolerance, Section::Redundancy)
                .terminal_notes(Topic::Meaning, [text!("table-note-tolerates")])
                .priority(140),
            self.number("lost_disks", |row| row.scores.survived_disk_failures.map(f64::from)),
            self.overhead("disk_per_user_byte", |row| row.scores.storage_overhead)
                .note(Topic::Meaning, notes::storage_bases(self.configurations))
                .notes(Topic::Failures, notes::storage_before_failures(self.configurations))
                .terminal_notes(
                    Topic::Failures,
                    notes::storage_before_failures(self.configurations),
                )
                .terminal(Section::Redundancy)
                .priority(300),
        ]
    }

    fn performance(&self) -> Vec<ColumnDefinition> {
        vec![
            self.number("throughput_ops_per_s", |row| row.scores.ops_per_s)
                .terminal_if(!self.compares_peaks, Section::Throughput)
                .terminal_fields(self.fields(|row| {
                    let throughput = row.point.throughput();
                    throughput.map_or(Field::Empty, |found| fields::throughput(found, false))
                })),
            self.number("throughput_within_percent", |row| {
                fields::margin_percent(row.point.throughput()?)
            }),
            self.number("p50_ms", |row| row.scores.p50_ms)
                .terminal_if(!self.has_sites, Section::Latency)
                .terminal_notes(Topic::Phase, self.clients_of_latencies())
                .priority(310),
            self.number("p99_ms", |row| row.scores.p99_ms)
                .note(Topic::Assumptions, text!("table-note-p99"))
                .note_if(
                    self.any(|point| point.is_simulated()),
                    Topic::Simulation,
                    text!("table-note-simulated-p99"),
                )
                .terminal(Section::Latency)
                .priority(200),
        ]
    }

    fn costs_and_risk(&self) -> Vec<ColumnDefinition> {
        let (currency, source) = (&self.prices.currency, self.prices.source_text());
        let has_custom_prices = Prices::built_in().is_ok_and(|built_in| built_in != *self.prices);
        let has_custom_disks = self.disks != DiskFailures::default();
        vec![
            self.number("cost_of_million", |row| row.scores.price_of_million)
                .note(
                    Topic::Assumptions,
                    text!("table-note-costs", currency = currency, source = source),
                )
                .terminal_if(has_custom_prices, Section::Other)
                .priority(30)
                .requested_if(true),
            self.number("cost_of_gb_month", |row| row.scores.price_of_gb_month)
                .terminal_if(has_custom_prices, Section::Other)
                .priority(10)
                .requested_if(true),
            self.number("yearly_loss", |row| row.scores.yearly_loss)
                .note(Topic::Assumptions, notes::disk_failures(self.disks))
                .terminal_if(has_custom_disks, Section::Other)
                .terminal_notes(Topic::Assumptions, [notes::disk_failures(self.disks)])
                .priority(40)
                .requested_if(true),
        ]
    }

    fn comparison(&self) -> Vec<ColumnDefinition> {
        let rows = &self.configurations.rows;
        let name =
            |index: Option<usize>| index.map_or(Field::Empty, |index| fields::name(&rows[index]));
        // Under an offered load, throughputs differ only by chance until a system is overloaded.
        let has_closed_loop = self.any(|point| point.parameters().offered_ops_per_s <= 0.0);
        vec![
            self.number("trials", |row| Some(row.point.trials.len() as f64)),
            self.column("beaten_by", |row| name(row.dominated_by)),
            self.speedup("gain", |row| row.speedup)
                .terminal_if(!self.compares_peaks && has_closed_loop, Section::Speedup)
                .terminal_fields(self.speedups(&Metric::Throughput))
                .terminal_notes(Topic::Meaning, notes::references(self.configurations)),
            self.column("baseline", |row| name(row.speedup.and(row.baseline))),
        ]
    }

    fn circumstances(&self) -> Vec<ColumnDefinition> {
        vec![
            self.number("link_use_percent", |row| {
                let share = row.point.estimate(&Metric::Quantity(LINK_USE_SHARE.to_owned()))?;
                Some((100.0 * share.value()).round())
            }),
            self.column("limited_by", |row| fields::bottleneck(row.point.notes())),
            self.column("source", |row| {
                Field::plain(if row.point.is_simulated() { "simulated" } else { "measured" })
            }),
            self.column("notes", fields::notes),
        ]
    }

    fn gets_and_puts(&self) -> Vec<ColumnDefinition> {
        let are_shown = self.is_mixed || self.has_sites;
        let mut columns = vec![self.p50(GET, are_shown).priority(150).requested_if(self.has_sites)];
        if self.has_sites {
            columns
                .push(self.site_column("least_get_ms", |sites| fields::exact(sites.least_get_ms)));
        }
        columns.push(self.p99(GET).shown_if(are_shown));
        columns.push(
            self.p50(PUT, are_shown)
                .terminal_notes(Topic::Trials, notes::reading_updates(self.configurations))
                .priority(160)
                .requested_if(self.has_sites),
        );
        if self.has_sites {
            let meaning = text!("table-note-least-latency");
            columns.push(
                self.site_column("least_put_ms", |sites| fields::exact(sites.least_put_ms))
                    .note(Topic::Sites, &meaning)
                    .terminal(Section::Latency)
                    .terminal_notes(Topic::Meaning, [meaning])
                    .priority(120)
                    .requested_if(true),
            );
        }
        columns.push(self.p99(PUT).shown_if(are_shown));
        columns
    }

    /// Without sites, even the files lack these columns.
    fn sites(&self) -> Vec<ColumnDefinition> {
        if !self.has_sites {
            return Vec::new();
        }
        let meaning = text!("table-note-survives");
        vec![
            self.site_column("kb_between_sites_per_op", |sites| {
                let bytes = sites.bytes_between_sites_per_op;
                bytes.map_or(Field::Empty, |bytes| Field::Number(bytes / 1e3))
            })
            .note(Topic::Sites, text!("table-note-site-traffic")),
            self.site_column("service_survives_a_site", |sites| {
                fields::word(if sites.service_survives { "cell-yes" } else { "cell-no" })
            })
            .note(Topic::Sites, &meaning)
            .terminal(Section::Other)
            .terminal_fields(
                self.fields(|row| row.sites.map_or(Field::Empty, fields::site_survival)),
            )
            .terminal_notes(Topic::Meaning, [meaning]),
            self.site_column("data_survives_a_site", |sites| {
                fields::word(match sites.data_survival {
                    DataSurvival::Complete => "cell-yes",
                    DataSurvival::OlderValues => "configurations-survives-older",
                    DataSurvival::Lost => "cell-no",
                })
            })
            .note(Topic::Sites, text!("table-note-older")),
        ]
    }

    /// A load has these operations only if the user has chosen such a workload.
    fn other_operations(&self) -> Vec<ColumnDefinition> {
        vec![
            self.p50(SCAN, self.is_mixed).priority(170),
            self.p99(SCAN).shown_if(self.is_mixed),
            self.p50(RMW, self.is_mixed).priority(180),
            self.p99(RMW).shown_if(self.is_mixed),
        ]
    }

    /// What an operation takes on all nodes. People see it if a user's program reports on a store.
    fn reported_resources(&self) -> Vec<ColumnDefinition> {
        let has_program = self.any(|point| point.parameters().own_store_name().is_some());
        vec![
            self.number("error_percent", |row| {
                Some(row.point.estimate(&Metric::ErrorShare)?.value())
            })
            .shown_if(has_program)
            .terminal_if(has_program, Section::Other)
            .priority(320),
            self.number("cpu_us_per_op", |row| Some(row.point.cost()?.cpu_us))
                .shown_if(has_program)
                .terminal_if(has_program, Section::Other)
                .priority(80),
            self.number("written_bytes_per_op", |row| Some(row.point.cost()?.written_bytes))
                .shown_if(has_program),
            self.number("sent_bytes_per_op", |row| row.point.cost()?.sent_bytes)
                .shown_if(has_program),
        ]
    }

    /// The peak, and the storage overhead before surplus shards are dropped.
    fn peak(&self) -> Vec<ColumnDefinition> {
        vec![
            self.column("peak_ops_per_s", |row| {
                let bounded = Bounded::new(row.scores.is_peak_lower_bound, false);
                Field::measured(row.scores.peak_ops_per_s).bounded(bounded)
            })
            .note_if(
                self.any(|point| point.peak().is_some()),
                Topic::Phase,
                notes::clients("table-note-column-clients", self.configurations),
            )
            .terminal_if(self.compares_peaks, Section::Throughput)
            .terminal_fields(self.fields(|row| match row.point.peak() {
                Some(peak) => fields::throughput(peak.throughput, peak.is_lower_bound),
                None => Field::Empty,
            })),
            self.number("peak_within_percent", |row| {
                fields::margin_percent(row.point.peak()?.throughput)
            }),
            self.speedup("peak_gain", |row| row.peak_speedup)
                .terminal_if(self.compares_peaks, Section::Speedup)
                .terminal_fields(self.speedups(&peak_metric()))
                .terminal_notes(Topic::Meaning, notes::references(self.configurations)),
            self.number("peak_clients", |row| row.point.peak()?.clients),
            self.column("peak_limited_by", |row| {
                row.point.peak().map_or(Field::Empty, fields::peak_limit)
            }),
            self.overhead("passing_disk_per_user_byte", |row| {
                Some(row.point.storage().transient_overhead?.value())
            })
            .note_if(
                self.any(|point| point.storage().transient_overhead.is_some()),
                Topic::Phase,
                text!("table-note-initial-storage"),
            ),
            self.flag("peak_is_lower_bound", |row| Some(row.point.peak()?.is_lower_bound)),
            self.flag("peak_gain_is_upper_bound", |row| {
                Some(row.peak_speedup?.bounded == Bounded::AtMost)
            }),
        ]
    }

    /// The throughput beside its bound and its prediction.
    fn model(&self) -> Vec<ColumnDefinition> {
        let share = |name, is_main: bool, share: fn(&Point<'_>) -> Option<f64>| {
            let percent = |row: &Row<'_>| share(row.point).map(|share| (100.0 * share).round());
            self.column(name, |row| fields::exact(percent(row)))
                .terminal_if(is_main, Section::Throughput)
        };
        // Under an offered load, the share only repeats that load.
        let is_closed = self.any(|point| point.parameters().offered_ops_per_s <= 0.0);
        vec![
            share("bound_percent", !self.compares_peaks && is_closed, |point| point.bound_share())
                .priority(210),
            share("peak_bound_percent", self.compares_peaks, |point| {
                point.at_peak()?.bound_share()
            })
            .priority(220),
            self.number("predicted_ops_per_s", |row| row.point.prediction()?.ops_per_s),
        ]
    }

    /// The speedups of the terminal. Unless routes are compared, even the files lack these columns.
    fn same_route(&self) -> Vec<ColumnDefinition> {
        if !self.compares_routes {
            return Vec::new();
        }
        let column = |name, metric: Metric| {
            self.column(name, |row| {
                fields::speedup(self.configurations.ratio_to_reference(row, &metric))
            })
        };
        vec![
            column("speedup_same_route", Metric::Throughput),
            column("peak_speedup_same_route", peak_metric()),
        ]
    }
}

/// The kinds of column. One without a heading in the catalogue is for programs alone.
impl<'a> Columns<'a> {
    fn column(&self, name: &str, field: impl Fn(&'a Row<'a>) -> Field) -> ColumnDefinition {
        let entry = |suffix: &str| {
            let id = format!("configurations-{}{suffix}", name.replace('_', "-"));
            language::find(&id, &[("currency", self.prices.currency.as_str().into())])
        };
        ColumnDefinition::new(name, &entry("").unwrap_or_default(), self.fields(field))
            .short_heading(entry("-short"))
            .notes(Topic::Meaning, entry("-meaning"))
    }

    fn fields(&self, field: impl Fn(&'a Row<'a>) -> Field) -> Vec<Field> {
        self.configurations.rows.iter().map(field).collect()
    }

    /// The speedups under the same route. A row that is a reference has a blank.
    fn speedups(&self, metric: &Metric) -> Vec<Field> {
        self.fields(|row| match row.reference {
            Some(_) => fields::speedup(self.configurations.ratio_to_reference(row, metric)),
            None => Field::blank(),
        })
    }

    fn clients_of_latencies(&self) -> Option<String> {
        self.compares_peaks
            .then(|| notes::clients("table-note-latency-clients", self.configurations))
    }

    fn number(&self, name: &str, number: impl Fn(&Row<'_>) -> Option<f64>) -> ColumnDefinition {
        self.column(name, |row| Field::measured(number(row)))
    }

    fn overhead(&self, name: &str, overhead: impl Fn(&Row<'_>) -> Option<f64>) -> ColumnDefinition {
        self.column(name, |row| match overhead(row) {
            Some(factor) if factor.is_finite() => fields::factor(factor, Bounded::Exact),
            Some(_) | None => Field::Empty,
        })
    }

    /// A Boolean for programs alone.
    fn flag(&self, name: &str, flag: impl Fn(&Row<'_>) -> Option<bool>) -> ColumnDefinition {
        self.column(name, |row| {
            flag(row).map_or(Field::Empty, |flag| Field::Named(flag.into(), String::new()))
        })
    }

    /// The parameter `key`, which each row has among its `parameters`.
    fn parameter(
        &self,
        key: &str,
        parameters: impl Fn(&'a Row<'a>) -> &'a ParameterList,
    ) -> ColumnDefinition {
        let points = self.configurations.points();
        let values: Vec<Value> =
            points.filter_map(|point| point.values().get(key)).cloned().collect();
        let heading = condition_heading(key);
        let is_of_scenario = self.configurations.scenario_keys.iter().any(|other| other == key);
        let fields = self.fields(|row| {
            let value = parameters(row).get(key).unwrap_or(&Value::Null);
            Field::Named(value.clone(), parameter_text(key, &shown_value(key, value, &values)))
        });
        ColumnDefinition::new(key, &heading, fields).terminal_if(is_of_scenario, Section::Scenario)
    }

    fn speedup(&self, name: &str, speedup: impl Fn(&Row<'_>) -> Option<Ratio>) -> ColumnDefinition {
        let mut definition = self.column(name, |row| fields::speedup(speedup(row)));
        if self.compares_routes {
            let heading = &mut definition.column.heading;
            *heading = text!("configurations-over-leader-writes", speedup = heading.as_str());
        }
        definition
    }

    fn p50(&self, kind: &str, is_shown: bool) -> ColumnDefinition {
        self.latency(kind, "p50", |point| point.percentiles(kind).p50_ms)
            .shown_if(is_shown)
            .terminal_if(is_shown, Section::Latency)
            .terminal_notes(Topic::Phase, self.clients_of_latencies())
    }

    fn p99(&self, kind: &str) -> ColumnDefinition {
        self.latency(kind, "p99", |point| point.percentiles(kind).p99_ms)
    }

    fn latency(
        &self,
        kind: &str,
        percentile: &str,
        milliseconds: impl Fn(&Point<'_>) -> Option<f64>,
    ) -> ColumnDefinition {
        // With sites, a terminal has no other column that gives the unit.
        let id = if self.has_sites {
            "configurations-percentile-ms"
        } else {
            "configurations-percentile"
        };
        let heading = text!(id, operation = fields::operation(kind), percentile = percentile);
        let fields = self.fields(|row| Field::measured(milliseconds(row.point)));
        ColumnDefinition::new(&format!("{kind}_{percentile}_ms"), &heading, fields)
    }

    fn site_column(&self, name: &str, field: impl Fn(Sites) -> Field) -> ColumnDefinition {
        self.column(name, |row| row.sites.map_or(Field::Empty, &field))
    }

    fn any(&self, holds: impl Fn(&Point<'_>) -> bool) -> bool {
        self.configurations.points().any(holds)
    }
}

/// True if the rows differ in their route of writes, and are paired with baselines on their own.
fn compares_routes(configurations: &Configurations<'_>) -> bool {
    let rows = &configurations.rows;
    let differ = |left: &Row<'_>, right: &Row<'_>| {
        left.point.values().get("write_to") != right.point.values().get("write_to")
    };
    rows.iter().any(|row| differ(row, &rows[0]))
        && rows.iter().any(|row| row.reference.is_some())
        && rows.iter().all(|row| row.reference.is_none_or(|index| !differ(row, &rows[index])))
}

/// The heading of a condition, which omits the unit if the cells have it.
fn condition_heading(key: &str) -> String {
    let parameter = Parameter::named(key);
    if parameter.has_unit_in_values() { parameter.name_text() } else { parameter.axis_text() }
}
