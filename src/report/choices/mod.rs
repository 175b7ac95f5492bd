//! The table that tells which configuration to deploy: what each tolerates, stores, achieves, costs and
//! risks, and whether another one beats it under the same conditions.

pub(crate) use crate::trials::durability;
mod formats;
mod panels;
pub(crate) mod sites;

use crate::baseline::{self, Found};
use crate::caption::number_text;
use crate::cost::{Cost, Prices};
use crate::data::words;
use crate::data::{
    ERROR_SHARE_BOUND, ERRORS, legend, notes_during, notes_of, paired_ratio, parameter_text,
    precedes_failures,
};
use crate::metric::{Metric, error_share};
use crate::peak;
use crate::quantity::{ALL_KINDS, LINK_USE_SHARE, PASSING_RECORD_BYTES, RECORDS_PASSING_PEAK};
use crate::remarks::{
    BEYOND_BOUND, MOST_CLIENTS, NO_PREDICTION, NOT_JUDGED, PEAK_OF_GENERATOR, PEAK_OF_LOAD_LINK,
    PEAK_OF_RECORDS, READING_UPDATES, STORED_BEFORE_FAILURES, limit_words,
};
use crate::result::TrialResult;
use crate::stats::Estimate;
use crate::table::{Column, Field, Table};
use distkv_experiment::figure_spec::FigureSpec;
use distkv_experiment::spec::catalogue::{Catalogue, DiskFailures};
use distkv_experiment::trial::DISTKV;
use distkv_experiment::{Experiment, Parameters};
use serde_json::Value;
use std::cmp::Ordering::{self, Equal, Greater, Less};
use std::collections::{BTreeMap, BTreeSet};

/// The table of one experiment.
pub(crate) struct Choices {
    pub experiment: String,
    pub table: Table,
    /// True if it has the numbers of a figure with several metrics.
    pub is_of_panels: bool,
    /// What the columns mean and assume, in sentences, each with the name of its column.
    notes: Vec<(&'static str, String)>,
    /// The columns for which the user has given assumptions. A terminal leaves out others first.
    asked: Vec<&'static str>,
}

/// The columns of numbers: name, heading, and the side on which a number is better.
const NUMBERS: [(&str, &str, Ordering); 10] = [
    ("absent_nodes", "absent nodes", Greater),
    ("lost_disks", "lost disks", Greater),
    ("disk_per_user_byte", "disk B/B", Less),
    ("throughput_ops_per_s", "op/s", Greater),
    ("throughput_within_percent", "within %", Equal),
    ("p50_ms", "p50 ms", Less),
    ("p99_ms", "p99 ms", Less),
    ("cost_of_million", "cost 1M ops", Less),
    ("cost_of_gb_month", "cost GB-month", Less),
    ("yearly_loss", "loss a year", Less),
];

/// The latencies of reads and writes, which readers see where a load has both.
const APART: [(&str, &str, &str, f64); 4] = [
    ("get_p50_ms", "get p50", "get", 50.0),
    ("get_p99_ms", "get p99", "get", 99.0),
    ("put_p50_ms", "put p50", "put", 50.0),
    ("put_p99_ms", "put p99", "put", 99.0),
];

/// The same for the other kinds of operation.
const RARER: [(&str, &str, &str, f64); 4] = [
    ("scan_p50_ms", "scan p50", "scan", 50.0),
    ("scan_p99_ms", "scan p99", "scan", 99.0),
    ("rmw_p50_ms", "rmw p50", "rmw", 50.0),
    ("rmw_p99_ms", "rmw p99", "rmw", 99.0),
];

/// What an operation takes on all nodes, which readers see where a program reports on another store.
const REPORTED: [(&str, &str); 4] = [
    ("error_percent", "errors %"),
    ("cpu_us_per_op", "CPU \u{b5}s/op"),
    ("written_bytes_per_op", "written B/op"),
    ("sent_bytes_per_op", "sent B/op"),
];

/// The peak, and the disk before surplus shards are dropped.
const PEAKS: [(&str, &str); 8] = [
    ("peak_ops_per_s", "peak op/s"),
    ("peak_within_percent", "peak within %"),
    ("peak_gain", "peak gain"),
    ("peak_clients", "peak clients"),
    ("peak_limited_by", "peak limited by"),
    ("passing_disk_per_user_byte", "disk at first"),
    ("peak_is_lower_bound", ""),
    ("peak_gain_is_upper_bound", ""),
];

/// The remarks for which a peak is a lower bound, with their words in the column of its limit.
const HARNESS_LIMITS: [(&str, &str); 4] = [
    (PEAK_OF_LOAD_LINK, "the load host's link"),
    (PEAK_OF_GENERATOR, "the load generator"),
    (PEAK_OF_RECORDS, "the number of records"),
    (MOST_CLIENTS, "the limit on clients"),
];

/// One configuration under one set of conditions.
struct Row<'a> {
    trials: Vec<&'a TrialResult>,
    name: String,
    conditions: Vec<Value>,
    parameters: baseline::ParameterValues,
    numbers: [Option<f64>; NUMBERS.len()],
    peak: Option<Estimate>,
}

/// The notes on how the trials of `rows` were measured, each with the name of its column.
fn notes_on_trials(rows: &[Row<'_>]) -> Vec<(&'static str, String)> {
    let mut notes = Vec::new();
    let simulated = rows.iter().filter(|row| row.trials[0].provenance.simulated).count();
    match rows.len() {
        all if simulated == all => {
            notes.push(("configuration", "These trials were simulated.".to_owned()))
        }
        all => notes.extend(
            (simulated > 0)
                .then(|| ("configuration", format!("{simulated} of {all} rows were simulated."))),
        ),
    }
    notes.extend(
        (simulated > 0).then(|| ("p99_ms", "A simulated p99 is no prediction.".to_owned())),
    );
    let points = Vec::from_iter(rows.iter().map(|row| row.trials[0].trial.parameters()));
    notes.extend(sites::notes(&points));
    if rows.iter().any(|row| row.peak.is_some()) {
        let clients = BTreeSet::from_iter(points.iter().map(|point| point.clients));
        let clients = Vec::from_iter(clients.iter().map(u32::to_string)).join(" or ");
        let note =
            format!("All columns but those of the peak are measured with {clients} clients.");
        notes.push(("peak_ops_per_s", note));
    }
    if rows.iter().any(|row| passing_overhead(&row.trials).is_some()) {
        let note = "'disk at first' includes the surplus shards, which nodes drop after seconds.";
        notes.push(("passing_disk_per_user_byte", note.to_owned()));
    }
    if rows.iter().any(|row| is_stored_before_failures(&row.trials)) {
        let note =
            "Disk is measured before the nodes fail; values written afterwards may take more.";
        notes.push(("disk_per_user_byte", note.to_owned()));
    }
    let updating = points.iter().filter(|point| point.updates_read_first());
    let updating = Vec::from_iter(BTreeSet::from_iter(updating.map(|point| &point.workload)));
    if !updating.is_empty() {
        let note = format!(
            "In YCSB {}, a put is an update that reads its record first, and its latency \
             includes that read.",
            crate::sentences::listed(&updating)
        );
        notes.push(("configuration", note));
    }
    let marks = BTreeSet::from_iter(rows.iter().flat_map(|row| notes_of(&row.trials)));
    let marks = Vec::from_iter(marks.into_iter().filter(|mark| {
        limit_words(mark).is_none() && ![NOT_JUDGED, READING_UPDATES].contains(mark)
    }));
    notes.extend(
        (!marks.is_empty())
            .then(|| ("configuration", format!("Trials have these notes: {}.", marks.join("; ")))),
    );
    notes
}

impl Choices {
    /// The table of `experiment`, if its file asks for one and it has trials under load.
    pub fn of(
        experiment: &Experiment,
        catalogue: &Catalogue,
        results: &[TrialResult],
        prices: &Prices,
    ) -> Option<Self> {
        let entry = catalogue.get(&experiment.id)?;
        let Some(disks) = entry.disks else { return panels::table(experiment, entry, results) };
        let mut points: BTreeMap<String, Vec<&TrialResult>> = BTreeMap::new();
        for result in results.iter().filter(|one| one.trial.experiment == experiment.id) {
            if result.is_valid() && Metric::Throughput.of(result).is_some() {
                points.entry(result.trial.point_key()).or_default().push(result);
            }
        }
        let shown = experiment.figures.iter().flat_map(FigureSpec::parameters).cloned();
        let mut keys = BTreeSet::from_iter(shown.chain(["policy", "code"].map(str::to_owned)));
        keys.remove("nodes");
        let (system, conditions): (Vec<_>, Vec<_>) =
            keys.into_iter().partition(|key| Parameters::is_compared(key));
        let rows = points.into_values().map(|trials| Row {
            name: legend(&system, &values(trials[0], &system), &trials)
                .unwrap_or_else(|| trials[0].trial.parameters().policy.clone()),
            conditions: values(trials[0], &conditions),
            numbers: numbers(&trials, prices, disks),
            peak: peak::metric().estimate(&trials),
            parameters: trials[0].trial.parameters().by_name(),
            trials,
        });
        let mut rows = Vec::from_iter(rows);
        rows.sort_by_cached_key(|row| {
            // No parameter is negative, so the bits of numbers have their order.
            let conditions = row
                .conditions
                .iter()
                .map(|value| (value.as_f64().map(f64::to_bits), value.to_string()));
            let config = &row.trials[0].trial.parameters();
            (
                Vec::from_iter(conditions),
                config.tolerated(),
                config.parsed_code().ok().map(|code| code.k()),
            )
        });
        if rows.is_empty() {
            return None;
        }
        let is_steady =
            BTreeSet::from_iter(rows.iter().map(|row| is_disk_allocated(row.trials[0])));
        let mut notes =
            notes(prices, disks, &Vec::from_iter(is_steady.into_iter().map(disk_note)).join(" "));
        notes.extend(notes_on_trials(&rows));
        let has_sites = rows.iter().any(|row| !row.trials[0].trial.parameters().sites.is_empty());
        let has_own_prices = Prices::built_in().is_ok_and(|built_in| built_in != *prices);
        let asked = [
            has_own_prices.then_some("cost_of_gb_month"),
            has_own_prices.then_some("cost_of_million"),
            (disks != DiskFailures::default()).then_some("yearly_loss"),
            has_sites.then_some("get_p50_ms"),
            has_sites.then_some("put_p50_ms"),
            Some("scan_p50_ms"),
            Some("rmw_p50_ms"),
        ];
        Some(Self {
            asked: asked
                .into_iter()
                .flatten()
                .chain(sites::COLUMNS.map(|column| column.0))
                .collect(),
            experiment: experiment.id.clone(),
            is_of_panels: false,
            table: table(&rows, &system, &conditions, experiment.baseline.as_deref()),
            notes,
        })
    }
}

fn values(result: &TrialResult, keys: &[String]) -> Vec<Value> {
    let mut all = result.trial.parameters().by_name();
    keys.iter().map(|key| all.remove(key).unwrap_or_default()).collect()
}

/// The [`NUMBERS`] of the trials of one point.
fn numbers(
    trials: &[&TrialResult],
    prices: &Prices,
    disks: DiskFailures,
) -> [Option<f64>; NUMBERS.len()] {
    let estimate = |metric: Metric| metric.estimate(trials);
    let mean = |metric| Some(estimate(metric)?.value());
    let config = &trials[0].trial.parameters();
    let code = config.tolerated().and(config.parsed_code().ok());
    let cost = Cost::median(&Vec::from_iter(trials.iter().filter_map(|one| Cost::of(one))));
    let stored = storage_overhead(trials).map(|overhead| overhead.value());
    [
        config.tolerated().map(f64::from),
        code.map(|code| code.m().into()),
        stored,
        mean(Metric::Throughput),
        estimate(Metric::Throughput).and_then(within_percent),
        mean(Metric::percentile(ALL_KINDS, 50.0)),
        mean(Metric::percentile(ALL_KINDS, 99.0)),
        cost.and_then(|cost| prices.of_million(&cost)),
        stored.map(|bytes| bytes * prices.stored_gb_month),
        code.map(|code| durability::yearly_loss(code, disks)),
    ]
}

/// How far the interval of `rate` extends above it.
fn within_percent(rate: Estimate) -> Option<f64> {
    Some((100.0 * (rate.high? / rate.value() - 1.0)).ceil())
}

/// The storage overhead right after the load, if the nodes had surplus shards to drop.
pub(crate) fn passing_overhead(trials: &[&TrialResult]) -> Option<Estimate> {
    let waited = Metric::Quantity(PASSING_RECORD_BYTES.to_owned());
    let has_passed = trials.iter().any(|one| waited.of(one).is_some() && !is_disk_allocated(one));
    Metric::Quantity(RECORDS_PASSING_PEAK.to_owned()).estimate(trials).filter(|_| has_passed)
}

/// The bytes on all disks for each byte that users have stored.
pub(crate) fn storage_overhead(trials: &[&TrialResult]) -> Option<Estimate> {
    let known = |metric: Metric| metric.estimate(trials).filter(|bytes| bytes.value() > 0.0);
    let is_allocated = is_disk_allocated(trials.first()?);
    known(if is_allocated { Metric::AllocatedAfterRun } else { Metric::RecordsAfterLoad })
}

/// True if the [`storage_overhead`] is not measured under the failures of the trials.
pub(crate) fn is_stored_before_failures(trials: &[&TrialResult]) -> bool {
    let is_earlier = |trial: &&TrialResult| {
        !is_disk_allocated(trial) && precedes_failures(&Metric::RecordsAfterLoad, trial)
    };
    trials.first().is_some_and(is_earlier)
}

/// True in a steady state, and for another store, of whose records nothing is known.
fn is_disk_allocated(result: &TrialResult) -> bool {
    let point = result.trial.parameters();
    point.stored_bytes > 0
        || point.store != DISTKV
            && Metric::RecordsAfterLoad.of(result).is_none_or(|bytes| bytes == 0.0)
}

impl Row<'_> {
    fn latencies(&self, columns: [(&str, &str, &str, f64); 4]) -> [Option<f64>; 4] {
        columns.map(|(.., kind, percent)| {
            Some(Metric::percentile(kind, percent).estimate(&self.trials)?.value())
        })
    }

    /// Its [`REPORTED`] numbers.
    fn reported(&self) -> [Option<f64>; REPORTED.len()] {
        let costs = Vec::from_iter(self.trials.iter().filter_map(|one| Cost::of(one)));
        let cost = Cost::median(&costs);
        [
            Metric::ErrorShare.estimate(&self.trials).map(|share| share.value()),
            cost.map(|cost| cost.cpu_us),
            cost.map(|cost| cost.written_bytes),
            cost.and_then(|cost| cost.sent_bytes),
        ]
    }

    /// The row of its baseline `name`.
    fn base<'r>(&self, name: &str, shown: &[&str], rows: &'r [Self]) -> Option<&'r Self> {
        let all = rows.iter().map(|row| (row, &row.parameters));
        match baseline::find(name, shown, &self.parameters, all) {
            Found::Base(base) => Some(base),
            Found::Missing(_) | Found::Unwanted => None,
        }
    }

    /// Its `metric` over that of `base`.
    fn gain(&self, metric: &Metric, base: Option<&Self>) -> Option<f64> {
        let [own, other] = [self, base?]
            .map(|row| row.trials.iter().map(|one| (one.trial.repeat, *one)).collect());
        Some(paired_ratio(metric, &own, &other)?.value())
    }

    /// Its [`PEAKS`].
    fn peaks(&self, base: Option<&Self>) -> [Field; PEAKS.len()] {
        let notes = self.peak.map(|_| notes_during(&peak::metric(), &self.trials));
        let has_note = |wanted| notes.iter().flatten().any(|note| *note == wanted);
        let is_lower = has_note(peak::LOWER_BOUND);
        let of_harness = HARNESS_LIMITS.iter().find(|(note, _)| is_lower && has_note(note));
        let of_store = notes.iter().flatten().find_map(|note| limit_words(note));
        let is_upper = base.is_some_and(Self::is_peak_lower_bound);
        let gain = self.gain(&peak::metric(), base);
        [
            signed(number(self.peak.map(|rate| rate.value())), peak::sign(is_lower, false)),
            number(self.peak.and_then(within_percent)),
            signed(gain.map_or(Field::Empty, Field::Number), peak::sign(is_lower, is_upper)),
            number(peak::clients(&self.trials)),
            of_harness.map(|(_, words)| *words).or(of_store).map_or(Field::Empty, Field::plain),
            number(passing_overhead(&self.trials).map(|overhead| overhead.value())),
            self.peak.map_or(Field::Empty, |_| Field::Named(is_lower.into(), String::new())),
            gain.map_or(Field::Empty, |_| Field::Named(is_upper.into(), String::new())),
        ]
    }

    fn is_peak_lower_bound(&self) -> bool {
        peak::is_lower_bound(&peak::metric(), self.trials.iter().copied())
    }

    /// True if it is nowhere worse than `other` and somewhere better, as far as the table has digits.
    fn beats(&self, other: &Self) -> bool {
        let peaks = [self, other].map(|row| row.peak.map(|rate| rate.value()));
        let is_apart =
            matches!(peaks, [Some(own), Some(others)] if number_text(own) != number_text(others));
        if is_apart && peaks[0] < peaks[1] || other.is_peak_lower_bound() {
            return false;
        }
        let mut is_better = is_apart;
        for (at, (.., better)) in NUMBERS.iter().enumerate().filter(|one| one.1.2 != Equal) {
            let [own, others] = [self, other].map(|row| row.numbers[at]);
            // A slow configuration may have too few operations for its tail.
            let is_unknown = NUMBERS[at].0 == "p99_ms" && own.and(others).is_none();
            if is_unknown || own.map(number_text) == others.map(number_text) {
                continue;
            }
            if own.zip(others).is_none_or(|(own, others)| own.total_cmp(&others) != *better) {
                return false;
            }
            is_better = true;
        }
        is_better && self.conditions == other.conditions
    }
}

fn columns(rows: &[Row<'_>], system: &[String], conditions: &[String]) -> Vec<Column> {
    // A heading leaves the unit out if the cells have it.
    let names = conditions.iter().map(|key| {
        let bare = ["_mbit", "_bytes", "_percent", "_ms"].map(|unit| key.strip_suffix(unit));
        let bare = bare.into_iter().flatten().find(|_| parameter_text(key, &1.into()) != "1");
        (key.as_str(), bare.unwrap_or(key))
    });
    let names = names
        .chain([("configuration", "configuration")])
        .chain(system.iter().map(|key| (key.as_str(), "")));
    let names = names
        .chain(NUMBERS.map(|(name, heading, _)| (name, heading)))
        .chain([("trials", ""), ("beaten_by", "beaten by"), ("gain", "gain"), ("baseline", "over")])
        .chain([
            ("link_use_percent", "link %"),
            ("limited_by", "limited by"),
            ("source", ""),
            ("notes", ""),
        ]);
    let kinds = |row: &Row<'_>| {
        [APART, RARER]
            .map(|columns| row.latencies(columns))
            .concat()
            .into_iter()
            .step_by(2)
            .flatten()
            .count()
    };
    let is_mixed = rows.iter().any(|row| kinds(row) > 1);
    let has_sites = rows.iter().any(|row| row.parameters["sites"] != "");
    let is_apart = is_mixed || has_sites;
    let names =
        names.chain(APART.map(|(name, heading, ..)| (name, if is_apart { heading } else { "" })));
    let names = names.chain(sites::COLUMNS.into_iter().filter(|_| has_sites));
    let names =
        names.chain(RARER.map(|(name, heading, ..)| (name, if is_mixed { heading } else { "" })));
    let has_program =
        rows.iter().any(|row| row.trials[0].trial.parameters().own_store_name().is_some());
    let names =
        names.chain(REPORTED.map(|(name, heading)| (name, if has_program { heading } else { "" })));
    let columns = names.chain(PEAKS).map(|(name, heading)| Column {
        name: name.to_owned(),
        heading: heading.replace('_', " "),
    });
    columns.collect()
}

fn table(
    rows: &[Row<'_>],
    system: &[String],
    conditions: &[String],
    baseline: Option<&str>,
) -> Table {
    let has_sites = rows.iter().any(|row| row.parameters["sites"] != "");
    let named = |(key, value): (&String, &Value)| {
        let all = Vec::from_iter(rows.iter().filter_map(|row| row.parameters.get(key).cloned()));
        Field::Named(value.clone(), parameter_text(key, &words::shown_value(key, value, &all)))
    };
    let shown = Vec::from_iter(system.iter().chain(conditions).map(String::as_str));
    let fields = |row: &Row<'_>| {
        let is_lacking = row.trials.iter().any(|one| error_share(one) > ERROR_SHARE_BOUND);
        let mut fields = Vec::from_iter(conditions.iter().zip(&row.conditions).map(named));
        let mut notes = notes_of(&row.trials);
        let limit = notes.pop_if(|last| limit_words(last).is_some());
        notes.extend(is_stored_before_failures(&row.trials).then_some(STORED_BEFORE_FAILURES));
        let marks = [
            (notes.contains(&ERRORS), ERRORS),
            (is_lacking && !notes.contains(&ERRORS), "overloaded"),
            (notes.contains(&BEYOND_BOUND), BEYOND_BOUND),
            (notes.contains(&NO_PREDICTION), NO_PREDICTION),
        ];
        let marks = marks.iter().filter(|mark| mark.0);
        fields.push(Field::Text(
            marks.fold(row.name.clone(), |name, mark| format!("{name} ({})", mark.1)),
        ));
        fields.extend(system.iter().zip(&values(row.trials[0], system)).map(named));
        fields.extend(row.numbers.into_iter().chain([Some(row.trials.len() as f64)]).map(number));
        fields.push(
            rows.iter()
                .find(|other| other.beats(row))
                .map_or(Field::Empty, |other| Field::Text(other.name.clone())),
        );
        let base = baseline.and_then(|name| row.base(name, &shown, rows));
        let gain = row.gain(&Metric::Throughput, base);
        let link = Metric::Quantity(LINK_USE_SHARE.to_owned()).estimate(&row.trials);
        let text =
            |text: Option<&str>| text.map_or(Field::Empty, |text| Field::Text(text.to_owned()));
        fields.extend([
            gain.map_or(Field::Empty, Field::Number),
            text(gain.and(base).map(|base| base.name.as_str())),
            number(link.map(|share| (100.0 * share.value()).round())),
            text(limit.and_then(limit_words)),
            text(Some(if row.trials[0].provenance.simulated { "simulated" } else { "measured" })),
            Field::Text(notes.join("; ")),
        ]);
        fields.extend(row.latencies(APART).map(number));
        fields.extend(sites::fields(&row.trials).into_iter().filter(|_| has_sites));
        fields.extend(row.latencies(RARER).into_iter().chain(row.reported()).map(number));
        fields.extend(row.peaks(base));
        fields
    };
    let mut table = Table {
        columns: columns(rows, system, conditions),
        rows: rows.iter().map(fields).collect(),
    };
    move_behind(&mut table, "least_get_ms", "get_p50_ms");
    move_behind(&mut table, "least_put_ms", "put_p50_ms");
    table
}

fn number(number: Option<f64>) -> Field {
    match number {
        Some(whole) if whole.fract() == 0.0 => Field::Named(whole.into(), whole.to_string()),
        Some(number) if number.is_finite() => Field::Number(number),
        Some(_) | None => Field::Empty,
    }
}

/// A number that people read with `sign` before it.
fn signed(field: Field, sign: &str) -> Field {
    let text = format!("{sign}{}", field.text());
    match field {
        Field::Number(number) if !sign.is_empty() => Field::Named(number.into(), text),
        Field::Named(value, _) => Field::Named(value, text),
        Field::Number(_) | Field::Text(_) | Field::Empty => field,
    }
}

/// Moves the column `name`, if there is one, behind an `earlier` one.
fn move_behind(table: &mut Table, name: &str, earlier: &str) {
    let place = |name: &str| table.columns.iter().position(|column| column.name == name);
    if let (Some(before), Some(at)) = (place(earlier), place(name)) {
        table.columns[before + 1..=at].rotate_right(1);
        table.rows.iter_mut().for_each(|row| row[before + 1..=at].rotate_right(1));
    }
}

const fn disk_note(is_steady: bool) -> &'static str {
    if is_steady {
        "In a steady state and for other stores, disk is the allocated space per user \
         byte at the end."
    } else {
        "Disk is the log's records that stay after the load, per user byte; overwrites need more \
         room."
    }
}

fn notes(
    Prices { currency, source, .. }: &Prices,
    disks: DiskFailures,
    disk: &str,
) -> Vec<(&'static str, String)> {
    let plain = [
        ("absent_nodes", "A cluster goes on serving while that many nodes are absent."),
        (
            "lost_disks",
            "Its data outlasts that many lost disks, if need be by 'distkv salvage' and without \
             the last puts.",
        ),
        ("disk_per_user_byte", disk),
        ("throughput_within_percent", "'within' is the reach of the 95 % interval of op/s."),
        (
            "beaten_by",
            "A beaten row has no better mean than another under the same conditions. That may be \
             chance.",
        ),
        ("gain", "The gain is in op/s."),
        ("link_use_percent", "'link' is the use of the busiest limited link."),
        ("p99_ms", "A p99 needs 100 operations."),
    ];
    let costs = ("cost_of_million", format!("Costs are in {currency}. Prices: {source}."));
    let plain = plain.into_iter().map(|(column, note)| (column, note.to_owned()));
    plain.chain([costs, ("yearly_loss", loss_note(disks))]).collect()
}

fn loss_note(disks: DiskFailures) -> String {
    let [percent, days] = [100.0 * disks.failure_rate, disks.replacement_days].map(number_text);
    format!(
        "The probability of losing data assumes that disks fail independently, {percent} % \
         of them a year, and are replaced within {days} days."
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_is_beaten_only_by_one_that_is_nowhere_worse_under_the_same_conditions() {
        let row = |loss: u8, changed: &[(usize, f64)]| {
            let mut numbers = [Some(2.0); NUMBERS.len()];
            changed.iter().for_each(|(at, number)| numbers[*at] = Some(*number));
            Row {
                parameters: Default::default(),
                trials: Vec::new(),
                peak: None,
                name: String::new(),
                conditions: vec![loss.into()],
                numbers,
            }
        };
        let (plain, faster, riskier) = (row(0, &[]), (3, 3.0), (9, 3.0));
        assert!(
            row(0, &[faster, (2, 2.001), (4, 9.0)]).beats(&plain)
                && plain.beats(&row(0, &[riskier]))
        );
        for other in [row(0, &[]), row(1, &[faster]), row(0, &[faster, riskier])] {
            assert!(!other.beats(&plain) && !plain.beats(&other));
        }
    }
}
