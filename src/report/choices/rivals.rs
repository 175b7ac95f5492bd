//! Builds the figure and the table of the experiment `rivals`, which compare its systems by several
//! metrics side by side.
//!
//! The experiment file defines one figure, of puts. Each further panel repeats that figure with
//! another metric and load.

use super::{Choices, durability, loss_note};
use crate::caption::note;
use crate::data::{Facet, FigureData, Plot, Row};
use crate::metric::Metric;
use crate::result::TrialResult;
use crate::stats::Estimate;
use crate::table::{Column, Field, Table};
use distkv_experiment::figure_spec::FigureSpec;
use distkv_experiment::spec::catalogue::DiskFailures;
use distkv_experiment::{Experiment, Parameters};

const FIGURE: &str = "e23-rivals";

/// The measured panels: column, name, label of the axis, metric, one-way delay and share of reads.
const MEASURED: [(&str, &str, &str, &str, f64, f64); 6] = [
    ("puts_per_s", "puts a second", "throughput", "throughput", 0.0, 0.0),
    ("put_at_1_ms_ms", "ms/put at RTT 1 ms", "median", "put_p50", 0.5, 0.0),
    ("put_at_20_ms_ms", "ms/put at RTT 20 ms", "median", "put_p50", 10.0, 0.0),
    ("reads_per_s", "reads a second", "throughput", "throughput", 0.0, 1.0),
    ("sent_per_user_byte", "traffic B/B", "bytes sent per byte", "wire_per_user_byte", 0.0, 0.0),
    ("disk_per_user_byte", "disk B/B", "bytes kept per byte", "records_after_load", 0.0, 0.0),
];
const NINES: &str = "yearly_nines";

/// The figure with all panels; None for any other figure, and if `--set` has given it further axes.
pub(crate) fn figure(
    experiment: &Experiment,
    spec: &FigureSpec,
    rows: &[Row<'_>],
) -> Option<FigureData> {
    if spec.id != FIGURE || spec.adjusted.facet.is_some() {
        return None;
    }
    let panel =
        |(column, name, label, metric, delay_ms, reads): (&str, &str, &str, &str, f64, f64)| {
            let mut spec = FigureSpec { y: metric.parse().ok()?, ..spec.clone() };
            let load = [("delay_ms", delay_ms), ("read_share", reads)];
            spec.only.extend(load.map(|(key, value)| (key.to_owned(), value.into())));
            spec.adjusted.y.label = Some(label.to_owned());
            let data = FigureData::of(experiment, &spec, rows).ok()??;
            Some(Facet { value: column.into(), name: name.to_owned(), data })
        };
    let mut facets = Vec::from_iter(MEASURED.into_iter().filter_map(panel));
    let calculated = |[column, name, label]: [&str; 3], number: fn(&Parameters) -> Option<f64>| {
        let mut data = facets.first()?.data.clone();
        let Plot::Points(points) = &mut data.plot else { return None };
        for line in &mut points.series {
            let own = rows.iter().filter(|row| row.is_selected(experiment, spec));
            let config = own
                .map(|row| row.result.trial.parameters())
                .find(|point| line.name.starts_with(&point.label))?;
            let point = line.points.first_mut()?;
            point.y = Estimate { median: number(&config)?, low: None, high: None, ..point.y };
            (point.hollow, point.notes) = (false, vec!["calculated"]);
        }
        data.metric = Metric::Quantity(format!("{column}_count"));
        data.adjusted.y.label = Some(label.to_owned());
        data.ratios.clear();
        data.origin.remarks.clear();
        Some(Facet { value: column.into(), name: name.to_owned(), data })
    };
    let failures = calculated(["absent_nodes", "failures tolerated", "nodes"], |point| {
        point.tolerated().map(f64::from)
    });
    let nines = calculated([NINES, "loss a year: 1 in 10^x", "x"], |point| {
        Some(-durability::yearly_loss(point.parsed_code().ok()?, DiskFailures::default()).log10())
    });
    facets.extend(failures.into_iter().chain(nines));
    // Traffic and disk come from the trials of the puts, whose remarks must count once.
    facets
        .iter_mut()
        .filter(|facet| facet.name.ends_with("B/B"))
        .for_each(|facet| facet.data.origin.remarks.clear());
    let mut whole = FigureData::of_facets(spec, facets)?;
    (whole.adjusted.facet, whole.adjusted.own_y) = (Some("quantity".to_owned()), true);
    Some(whole)
}

/// The numbers of the figure with a row for each system; None for any other experiment.
pub(super) fn table(experiment: &Experiment, results: &[TrialResult]) -> Option<Choices> {
    let spec = experiment.figures.iter().find(|spec| spec.id == FIGURE)?;
    let data = figure(experiment, spec, &Vec::from_iter(results.iter().map(Row::of)))?;
    let Plot::Facets(facets) = &data.plot else { return None };
    let heads = facets.iter().map(|facet| match facet.value.as_str().unwrap_or_default() {
        NINES => ("yearly_loss", "loss a year"),
        name => (name, facet.name.as_str()),
    });
    let columns =
        [("configuration", "configuration")].into_iter().chain(heads).chain([("notes", "")]);
    let columns =
        columns.map(|(name, heading)| Column { name: name.into(), heading: heading.into() });
    let row = |name: &str| {
        let (mut fields, mut notes) = (vec![Field::Text(name.to_owned())], Vec::new());
        for facet in facets {
            let Plot::Points(points) = &facet.data.plot else { continue };
            let point = points
                .series
                .iter()
                .find(|line| line.name == name)
                .and_then(|line| line.points.first());
            notes.extend(
                point
                    .filter(|point| point.hollow)
                    .map(|point| format!("{}: {}", facet.name, point.notes.join(", "))),
            );
            fields.push(point.map_or(Field::Empty, |point| match point.y.value() {
                nines if facet.value == NINES => Field::Number(10_f64.powf(-nines)),
                whole if whole.fract() == 0.0 => Field::Named(whole.into(), whole.to_string()),
                number => Field::Number(number),
            }));
        }
        fields.push(Field::Text(notes.join("; ")));
        fields
    };
    let rows = data.series_names().into_iter().map(row).collect();
    let mut notes = vec![
        "A put's time is the median of one client, at that round trip (RTT) between nodes. \
         Reads are linearizable, go to any node, and mostly miss the cache. \
         Traffic is what all nodes send."
            .to_owned(),
        loss_note(DiskFailures::default()),
        format!("Method: {}.", note(&data)),
    ];
    notes.splice(..0, facets.iter().filter_map(short_of_links));
    Some(Choices {
        experiment: experiment.id.clone(),
        table: Table { columns: columns.collect(), rows },
        notes,
    })
}

/// Names the systems whose throughput the links did not limit, so that a larger machine may raise it.
fn short_of_links(Facet { name, data, .. }: &Facet) -> Option<String> {
    let (Plot::Points(points), Metric::Throughput) = (&data.plot, &data.metric) else {
        return None;
    };
    let each = points.series.iter().filter_map(|line| {
        let limit = line
            .points
            .first()?
            .notes
            .iter()
            .find_map(|note| note.strip_prefix(crate::remarks::LIMITED_BY))?;
        (!limit.ends_with("link")).then(|| format!("{} by {limit}", line.name))
    });
    let each = each.reduce(|all, one| format!("{all}, {one}"))?;
    Some(format!("In {name}, these did not fill their links, but were limited otherwise: {each}."))
}
