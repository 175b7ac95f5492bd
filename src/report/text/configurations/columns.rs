//! The columns of the table of configurations, each defined once, in the order of the files.
//!
//! A definition gives the column's name in CSV and JSON, its heading and the field of a row. The
//! methods of [`ColumnDefinition`] add when people see it, its notes, and its priority in a narrow
//! terminal. Priorities are ten apart, so that a new column fits between any two.

use super::definition::{ColumnDefinition, Section, Topic};
use super::notes;
use crate::analysis::configurations::{Configurations, DataSurvival, Row, Sites, Speedup};
use crate::analysis::costs::Prices;
use crate::analysis::point::{HarnessLimit, Peak, PointSummary};
use crate::format::Bounded;
use crate::format::table::Field;
use crate::names::{parameter_text, shown_value};
use crate::trials::{Note, ParameterList};
use distkv_experiment::Parameter;
use distkv_experiment::quantity::{GET, OPERATION_KINDS, PUT, RMW, SCAN};
use distkv_experiment::spec::catalogue::DiskFailures;
use distkv_experiment::stats::Estimate;
use serde_json::Value;

/// The rows of a table, and the facts about them that its columns depend on.
pub struct Columns<'a> {
    configurations: &'a Configurations<'a>,
    disks: DiskFailures,
    prices: &'a Prices,
    pub has_peaks: bool,
    has_sites: bool,
    /// True if some load has several kinds of operation.
    is_mixed: bool,
}

impl<'a> Columns<'a> {
    pub fn new(
        configurations: &'a Configurations<'a>,
        disks: DiskFailures,
        prices: &'a Prices,
    ) -> Self {
        let kind_count = |point: &PointSummary<'_>| {
            OPERATION_KINDS.iter().filter(|kind| point.has_operations(kind)).count()
        };
        Self {
            configurations,
            disks,
            prices,
            has_peaks: configurations.points().any(|point| point.peak.is_some()),
            has_sites: configurations.points().any(|point| !point.parameters().sites.is_empty()),
            is_mixed: configurations.points().any(|point| kind_count(point) > 1),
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
        ]
        .concat()
    }

    fn identity(&self) -> Vec<ColumnDefinition> {
        let mut columns = Vec::new();
        for key in &self.configurations.condition_keys {
            columns.push(self.parameter(key, &condition_heading(key), |row| &row.conditions));
        }
        columns.push(
            self.column("configuration", "configuration", |row| configuration_field(row))
                .notes(Topic::Simulation, notes::simulated_rows(self.configurations))
                .notes(Topic::Sites, notes::sites(self.configurations))
                .notes(Topic::Trials, notes::reading_updates(self.configurations))
                .notes(Topic::Trials, notes::remarks(self.configurations)),
        );
        for key in &self.configurations.system_keys {
            columns.push(self.parameter(key, "", |row| &row.system));
        }
        columns.into_iter().map(|column| column.section(Section::Identity)).collect()
    }

    fn redundancy(&self) -> Vec<ColumnDefinition> {
        vec![
            self.number("absent_nodes", "absent nodes", |row| {
                row.scores.tolerated_node_failures.map(f64::from)
            })
            .priority(140)
            .section(Section::Redundancy)
            .meaning("A cluster goes on serving while that many nodes are absent."),
            self.number("lost_disks", "lost disks", |row| {
                row.scores.survived_disk_failures.map(f64::from)
            })
            .priority(60)
            .section(Section::Redundancy)
            .meaning(
                "Its data outlasts that many lost disks, if need be by 'distkv salvage' and \
                 without the last puts.",
            ),
            self.number("disk_per_user_byte", "disk B/B", |row| row.scores.storage_overhead)
                .priority(300)
                .section(Section::Redundancy)
                .note(Topic::Meaning, notes::storage_bases(self.configurations))
                .note_if(
                    self.any(|point| point.storage.is_before_failures),
                    Topic::Failures,
                    "Disk is measured before the nodes fail; values written afterwards may take \
                     more.",
                ),
        ]
    }

    fn performance(&self) -> Vec<ColumnDefinition> {
        let throughput = self.number("throughput_ops_per_s", "op/s", |row| row.scores.ops_per_s);
        vec![
            // Without a peak, this is the main result, which a terminal always shows.
            if self.has_peaks { throughput.priority(170) } else { throughput },
            self.number("throughput_within_percent", "within %", |row| {
                margin_percent(row.point.throughput?)
            })
            .priority(270)
            .section(Section::Replaced)
            .meaning("'within' is the reach of the 95 % interval of op/s."),
            self.number("p50_ms", "p50 ms", |row| row.scores.p50_ms).priority(310),
            self.number("p99_ms", "p99 ms", |row| row.scores.p99_ms)
                .priority(180)
                .note(Topic::Assumptions, "A p99 needs 100 operations.")
                .note_if(
                    self.any(|point| point.is_simulated()),
                    Topic::Simulation,
                    "A simulated p99 is no prediction.",
                ),
        ]
    }

    fn costs_and_risk(&self) -> Vec<ColumnDefinition> {
        let Prices { currency, source, .. } = self.prices;
        let has_custom_prices = Prices::built_in().is_ok_and(|built_in| built_in != *self.prices);
        vec![
            self.number("cost_of_million", "cost 1M ops", |row| row.scores.price_of_million)
                .priority(30)
                .requested_if(has_custom_prices)
                .note(Topic::Assumptions, format!("Costs are in {currency}. Prices: {source}.")),
            self.number("cost_of_gb_month", "cost GB-month", |row| row.scores.price_of_gb_month)
                .priority(10)
                .requested_if(has_custom_prices),
            self.number("yearly_loss", "loss a year", |row| row.scores.yearly_loss)
                .priority(40)
                .requested_if(self.disks != DiskFailures::default())
                .note(Topic::Assumptions, notes::disk_failures(self.disks)),
        ]
    }

    fn comparison(&self) -> Vec<ColumnDefinition> {
        let name = |index: Option<usize>| {
            let Some(row) = index.map(|index| &self.configurations.rows[index]) else {
                return Field::Empty;
            };
            Field::Named(row.released_name.as_str().into(), row.name.clone())
        };
        vec![
            self.number("trials", "", |row| Some(row.point.trials.len() as f64)),
            self.column("beaten_by", "beaten by", |row| name(row.dominated_by))
                .priority(50)
                .meaning(
                    "A beaten row has no better mean than another under the same conditions. That \
                     may be chance.",
                ),
            self.column("gain", "gain", |row| speedup_field(row.speedup))
                .section(Section::Replaced)
                .meaning("The gain is in op/s."),
            self.column("baseline", "over", |row| {
                name(row.speedup.map(|speedup| speedup.baseline))
            })
            .priority(160)
            .section(Section::Peak(4)),
        ]
    }

    fn circumstances(&self) -> Vec<ColumnDefinition> {
        vec![
            self.number("link_use_percent", "link %", |row| {
                Some((100.0 * row.point.link_use?.value()).round())
            })
            .priority(130)
            .section(Section::Replaced)
            .meaning("'link' is the use of the busiest limited link."),
            self.text("limited_by", "limited by", |row| row.point.bottleneck())
                .priority(320)
                .section(Section::Replaced),
            self.column("source", "", |row| {
                Field::plain(if row.point.is_simulated() { "simulated" } else { "measured" })
            }),
            self.column("notes", "", |row| Field::Text(Note::join_keys(&row_notes(row), "; "))),
        ]
    }

    fn gets_and_puts(&self) -> Vec<ColumnDefinition> {
        let are_shown = self.is_mixed || self.has_sites;
        let mut columns = Vec::new();
        columns.push(self.p50(GET).shown_if(are_shown).priority(230).requested_if(self.has_sites));
        if self.has_sites {
            let least = self
                .site_column("least_get_ms", "get least", |sites| exact_field(sites.least_get_ms));
            columns.push(least.priority(200));
        }
        columns.push(self.p99(GET).shown_if(are_shown).priority(110));
        columns.push(self.p50(PUT).shown_if(are_shown).priority(240).requested_if(self.has_sites));
        if self.has_sites {
            let least = self
                .site_column("least_put_ms", "put least", |sites| exact_field(sites.least_put_ms));
            columns.push(least.priority(210));
        }
        columns.push(self.p99(PUT).shown_if(are_shown).priority(120));
        columns
    }

    /// Without sites, even the files lack these columns.
    fn sites(&self) -> Vec<ColumnDefinition> {
        if !self.has_sites {
            return Vec::new();
        }
        vec![
            self.site_column("kb_between_sites_per_op", "kB/op across", |sites| {
                let bytes = sites.bytes_between_sites_per_op;
                bytes.map_or(Field::Empty, |bytes| Field::Number(bytes / 1e3))
            })
            .priority(190),
            self.site_column("service_survives_a_site", "service survives", |sites| {
                Field::plain(if sites.service_survives { "yes" } else { "no" })
            }),
            self.site_column("data_survives_a_site", "data survives", |sites| {
                Field::plain(match sites.data_survival {
                    DataSurvival::Complete => "yes",
                    DataSurvival::OlderValues => "older",
                    DataSurvival::Lost => "no",
                })
            })
            .priority(220),
        ]
    }

    /// A load has these operations only if the user has chosen such a workload.
    fn other_operations(&self) -> Vec<ColumnDefinition> {
        vec![
            self.p50(SCAN).shown_if(self.is_mixed).priority(250).requested_if(true),
            self.p99(SCAN).shown_if(self.is_mixed).priority(90),
            self.p50(RMW).shown_if(self.is_mixed).priority(260).requested_if(true),
            self.p99(RMW).shown_if(self.is_mixed).priority(100),
        ]
    }

    /// What an operation takes on all nodes. People see it if a user's program reports on a store.
    fn reported_resources(&self) -> Vec<ColumnDefinition> {
        let has_program = self.any(|point| point.parameters().own_store_name().is_some());
        vec![
            self.number("error_percent", "errors %", |row| Some(row.point.error_percent?.value()))
                .shown_if(has_program),
            self.number("cpu_us_per_op", "CPU \u{b5}s/op", |row| Some(row.point.cost?.cpu_us))
                .shown_if(has_program)
                .priority(80),
            self.number("written_bytes_per_op", "written B/op", |row| {
                Some(row.point.cost?.written_bytes)
            })
            .shown_if(has_program)
            .priority(20),
            self.number("sent_bytes_per_op", "sent B/op", |row| row.point.cost?.sent_bytes)
                .shown_if(has_program)
                .priority(70),
        ]
    }

    /// The peak, and the storage overhead before surplus shards are dropped.
    fn peak(&self) -> Vec<ColumnDefinition> {
        vec![
            self.column("peak_ops_per_s", "peak op/s", |row| {
                let bounded = Bounded::new(row.scores.is_peak_lower_bound, false);
                Field::measured(row.scores.peak_ops_per_s).bounded(bounded)
            })
            .section(Section::Peak(1))
            .note_if(
                self.has_peaks,
                Topic::Phase,
                notes::clients(self.configurations),
            ),
            self.number("peak_within_percent", "peak within %", |row| {
                margin_percent(row.point.peak.as_ref()?.throughput)
            })
            .priority(280)
            .section(Section::Peak(2)),
            self.column("peak_gain", "peak gain", |row| speedup_field(row.peak_speedup))
                .section(Section::Peak(3)),
            self.number("peak_clients", "peak clients", |row| row.point.peak.as_ref()?.clients)
                .priority(150)
                .section(Section::Peak(5)),
            self.text("peak_limited_by", "peak limited by", |row| {
                peak_limit(row.point.peak.as_ref()?)
            })
            .priority(330)
            .section(Section::Peak(6)),
            self.number("passing_disk_per_user_byte", "disk at first", |row| {
                Some(row.point.storage.transient_overhead?.value())
            })
            .priority(290)
            .section(Section::Redundancy)
            .note_if(
                self.any(|point| point.storage.transient_overhead.is_some()),
                Topic::Phase,
                "'disk at first' includes the surplus shards, which nodes drop after seconds.",
            ),
            self.flag("peak_is_lower_bound", |row| Some(row.point.peak.as_ref()?.is_lower_bound)),
            self.flag("peak_gain_is_upper_bound", |row| {
                Some(row.peak_speedup?.bounded == Bounded::AtMost)
            }),
        ]
    }
}

/// The kinds of column. One with an empty heading is for programs alone.
impl<'a> Columns<'a> {
    fn column(
        &self,
        name: &str,
        heading: &str,
        field: impl Fn(&'a Row<'a>) -> Field,
    ) -> ColumnDefinition {
        ColumnDefinition::new(name, heading, self.configurations.rows.iter().map(field).collect())
    }

    fn number(
        &self,
        name: &str,
        heading: &str,
        number: impl Fn(&Row<'_>) -> Option<f64>,
    ) -> ColumnDefinition {
        self.column(name, heading, |row| Field::measured(number(row)))
    }

    fn text(
        &self,
        name: &str,
        heading: &str,
        text: impl Fn(&'a Row<'a>) -> Option<&'a str>,
    ) -> ColumnDefinition {
        self.column(name, heading, |row| text(row).map_or(Field::Empty, Field::plain))
    }

    /// A Boolean for programs alone.
    fn flag(&self, name: &str, flag: impl Fn(&Row<'_>) -> Option<bool>) -> ColumnDefinition {
        self.column(name, "", |row| {
            flag(row).map_or(Field::Empty, |flag| Field::Named(flag.into(), String::new()))
        })
    }

    /// The parameter `key`, which each row has among its `parameters`.
    fn parameter(
        &self,
        key: &str,
        heading: &str,
        parameters: impl Fn(&'a Row<'a>) -> &'a ParameterList,
    ) -> ColumnDefinition {
        let points = self.configurations.points();
        let values: Vec<Value> =
            points.filter_map(|point| point.values().get(key)).cloned().collect();
        self.column(key, heading, |row| {
            let value = parameters(row).get(key).unwrap_or(&Value::Null);
            Field::Named(value.clone(), parameter_text(key, &shown_value(key, value, &values)))
        })
    }

    fn p50(&self, kind: &str) -> ColumnDefinition {
        self.number(&format!("{kind}_p50_ms"), &format!("{kind} p50"), |row| {
            row.point.percentiles(kind).p50_ms
        })
    }

    fn p99(&self, kind: &str) -> ColumnDefinition {
        self.number(&format!("{kind}_p99_ms"), &format!("{kind} p99"), |row| {
            row.point.percentiles(kind).p99_ms
        })
    }

    /// A column that the user has asked for by naming sites.
    fn site_column(
        &self,
        name: &str,
        heading: &str,
        field: impl Fn(Sites) -> Field,
    ) -> ColumnDefinition {
        self.column(name, heading, |row| row.sites.map_or(Field::Empty, &field)).requested_if(true)
    }

    fn any(&self, holds: impl Fn(&PointSummary<'_>) -> bool) -> bool {
        self.configurations.points().any(holds)
    }
}

/// The heading of a condition, which omits the unit if the cells have it.
fn condition_heading(key: &str) -> String {
    let parameter = Parameter::named(key);
    if parameter.has_unit_in_values() { parameter.name_text() } else { parameter.axis_text() }
}

/// The name of a row, with each reason not to take its numbers as they are.
fn configuration_field(row: &Row<'_>) -> Field {
    let mut marks = Vec::new();
    if row.point.has_note(Note::ERRORS) {
        marks.push(Note::ERRORS.key());
    } else if row.point.has_unserved_operations {
        marks.push("overloaded");
    }
    for note in [Note::BEYOND_BOUND, Note::NO_PREDICTION] {
        if row.point.has_note(note) {
            marks.push(note.key());
        }
    }
    let mut released_name = row.released_name.clone();
    let mut name = row.name.clone();
    for mark in marks {
        released_name = format!("{released_name} ({mark})");
        name = format!("{name} ({})", distkv_experiment::terms::note(mark));
    }
    Field::Named(released_name.into(), name)
}

/// The notes of a row, without its bottleneck, which has a column of its own.
fn row_notes(row: &Row<'_>) -> Vec<Note> {
    let mut notes = row.point.notes.clone();
    notes.retain(|note| note.bottleneck().is_none());
    if row.point.storage.is_before_failures {
        notes.push(Note::STORED_BEFORE_FAILURES);
    }
    notes
}

/// How far the interval of `throughput` extends above it, rounded up.
fn margin_percent(throughput: Estimate) -> Option<f64> {
    Some((100.0 * (throughput.high? / throughput.value() - 1.0)).ceil())
}

fn speedup_field(speedup: Option<Speedup>) -> Field {
    speedup.map_or(Field::Empty, |speedup| Field::Number(speedup.ratio).bounded(speedup.bounded))
}

/// A calculated number, which people read with all its digits.
fn exact_field(number: Option<f64>) -> Field {
    number.map_or(Field::Empty, |number| Field::Named(number.into(), number.to_string()))
}

fn peak_limit(peak: &Peak) -> Option<&'static str> {
    match peak.harness_limit() {
        Some(HarnessLimit::LoadHostLink) => Some("the load host's link"),
        Some(HarnessLimit::LoadGenerator) => Some("the load generator"),
        Some(HarnessLimit::Records) => Some("the number of records"),
        Some(HarnessLimit::Clients) => Some("the limit on clients"),
        None => peak.bottleneck(),
    }
}
