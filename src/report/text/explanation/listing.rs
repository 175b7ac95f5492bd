//! Lists points in groups with equal conditions, each with a row for every system.

use super::paragraph;
use crate::format::capitalised;
use crate::format::table::terminal_table;
use distkv_experiment::Parameters;
use distkv_experiment::naming::{Condition, name_points};
use distkv_store::system::quoting::one_line;
use std::cmp::Ordering;

/// A point with its name.
pub(super) struct Entry<T> {
    pub point: T,
    pub system: String,
    /// The conditions in which its group differs from the others.
    pub group: String,
}

/// Names the `points`, which stand for their peaks if they have one, and sorts them: the groups by
/// their values, and replication before the other systems.
pub(super) fn entries<T>(points: Vec<(T, &Parameters)>) -> Vec<Entry<T>> {
    let all: Vec<&Parameters> = points.iter().map(|(_, parameters)| *parameters).collect();
    let defaults = Parameters::default().by_name();
    let mut sorted = Vec::new();
    for ((point, parameters), name) in points.into_iter().zip(name_points(&all)) {
        let (variant, mut conditions): (Vec<Condition>, Vec<Condition>) =
            name.conditions.into_iter().partition(|one| Parameters::is_compared(&one.key));
        // The clients follow from the other conditions, and a peak has its own.
        conditions.retain(|one| one.key != if parameters.peak { "clients" } else { "peak" });
        conditions.sort_by_key(|one| ["clients", "peak"].contains(&one.key.as_str()));
        let variant = variant.iter().filter(|one| defaults.get(&one.key) != Some(&one.value));
        let system = joined(std::iter::once(&name.system).chain(variant.map(|one| &one.text)));
        let group = joined(conditions.iter().map(|one| &one.text));
        let k = parameters.parsed_code().map_or(0, |code| code.k());
        let rank = (k > 1, parameters.nodes, k, parameters.is_relayed());
        sorted.push((conditions, rank, Entry { point, system, group }));
    }
    sorted.sort_by(|one, other| {
        let by_values = one.0.iter().zip(&other.0).map(|(one, other)| compare(one, other));
        by_values
            .fold(Ordering::Equal, Ordering::then)
            .then(one.0.len().cmp(&other.0.len()))
            .then_with(|| (one.1, &one.2.system).cmp(&(other.1, &other.2.system)))
    });
    sorted.into_iter().map(|(.., entry)| entry).collect()
}

fn joined<'a>(texts: impl Iterator<Item = &'a String>) -> String {
    texts.map(|text| one_line(text)).collect::<Vec<_>>().join(", ")
}

fn compare(one: &Condition, other: &Condition) -> Ordering {
    one.key.cmp(&other.key).then_with(|| match (one.value.as_f64(), other.value.as_f64()) {
        (Some(one), Some(other)) => one.total_cmp(&other),
        _ => one.text.cmp(&other.text),
    })
}

/// A table with `headings`, in which each group of `rows` stands under its name.
pub(super) fn grouped_table<'a>(
    headings: &[&str],
    rows: impl Iterator<Item = (&'a str, Vec<String>)>,
    numeric: &[usize],
) -> String {
    let (groups, rows): (Vec<&str>, Vec<Vec<String>>) = rows.unzip();
    let headings = headings.iter().map(|heading| (*heading).to_owned()).collect();
    let table = terminal_table(std::iter::once(headings).chain(rows), numeric);
    let mut lines = table.split_inclusive('\n');
    let (mut text, mut previous) = (lines.next().unwrap_or_default().to_owned(), "");
    for (line, group) in lines.zip(groups) {
        if group != previous {
            text += "\n";
            text += &paragraph(&format!("{}:", capitalised(group)));
            previous = group;
        }
        text += line;
    }
    text
}
