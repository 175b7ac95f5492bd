//! Generates the reference tables of the manual from the code's comments and defaults, and fails if
//! the committed ones differ.

use super::trials_csv::{self, Content, ORIGIN};
use crate::model::metric::table::{MEANINGS, METRICS};
use crate::model::parameters::{Parameter, Parameters};
use distkv_core::config::{Limits, Timing};
use distkv_core::netem::LinkConfig;
use distkv_core::transport::TransportConfig;
use schemars::{JsonSchema, Schema, schema_for};
use serde::Serialize;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

#[test]
fn the_published_reference_is_that_of_the_code() {
    for page in ["docs/reference.md", "docs/cluster-file.md"] {
        let old = read(page);
        let mut parts = old.split("<!-- generated: ");
        let mut new = parts.next().unwrap().to_owned();
        for part in parts {
            let name = part.split_once(' ').unwrap().0;
            let rest = part.split_once("<!-- end -->").unwrap().1;
            new += &format!("<!-- generated: {name} -->\n{}\n<!-- end -->{rest}", table(name));
        }
        if std::env::var_os("DISTKV_WRITE_SCHEMA").is_some() {
            std::fs::write(path(page), &new).unwrap();
        }
        assert!(read(page) == new, "{page} is out of date: run this with DISTKV_WRITE_SCHEMA=1");
    }
}

fn path(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(file)
}

fn read(file: &str) -> String {
    std::fs::read_to_string(path(file)).unwrap()
}

fn table(name: &str) -> String {
    let (head, rows) = match name {
        "limits" => settings::<Limits>(&[]),
        "timing" => settings::<Timing>(&[]),
        "link" => settings::<LinkConfig>(&[]),
        // A node derives these two from the rest of its cluster file.
        "transport" => settings::<TransportConfig>(&["cluster_id", "datagram_bytes"]),
        "parameters" => ("Parameter | Default | Range | Applies to | Meaning", parameters()),
        "metrics" => ("Metric | Unit | Meaning", metrics(true)),
        "quantities" => ("Quantity | Unit | Meaning", metrics(false)),
        "columns" => ("Column | Content", columns()),
        _ => panic!("there is no table '{name}'"),
    };
    assert!(!rows.is_empty(), "{name}");
    let rule = " --- |".repeat(head.split('|').count());
    format!("| {head} |\n|{rule}\n| {} |\n", rows.join(" |\n| "))
}

/// The first paragraph of a comment as one line, without its links.
fn plain(comment: &str) -> String {
    let first = comment.split("\n\n").next().unwrap().trim().replace('\n', " ");
    let unlinked =
        |(at, part): (usize, &str)| if at % 2 == 1 { part.to_lowercase() } else { part.to_owned() };
    first.split(['[', ']']).enumerate().map(unlinked).collect()
}

fn meaning(schema: &Schema, field: &str) -> String {
    plain(schema.as_value()["properties"][field]["description"].as_str().expect(field))
}

fn settings<T: Default + JsonSchema + Serialize>(left_out: &[&str]) -> (&'static str, Vec<String>) {
    let (schema, defaults) = (schema_for!(T), json!(T::default()));
    let mut all = Vec::from_iter(defaults.as_object().unwrap());
    all.retain(|(name, _)| !left_out.contains(&name.as_str()));
    // Only the text has the fields in the order of the type.
    let text = serde_json::to_string(&T::default()).unwrap();
    all.sort_by_key(|(name, _)| text.find(&format!("\"{name}\":")));
    let rows = all
        .iter()
        .map(|(name, usual)| format!("`{name}` | `{usual}` | {}", meaning(&schema, name)));
    ("Setting | Default | Meaning", rows.collect())
}

fn parameters() -> Vec<String> {
    let (schema, defaults) = (schema_for!(Parameters), Parameters::default().by_name());
    let row = |(name, usual): (&String, &Value)| {
        let row = Parameter::named(name);
        let range = match (row.least, row.most) {
            (least, Some(most)) => format!("{} to {most}", least.unwrap_or(0)),
            (Some(least), None) => format!("from {least}"),
            (None, None) => String::new(),
        };
        format!(
            "`{name}` | `{usual}` | {range} | {} | {}",
            row.scope_text(),
            meaning(&schema, name)
        )
    };
    defaults.iter().map(row).collect()
}

/// The metrics whose rows give their units, or else those whose names do.
fn metrics(has_unit: bool) -> Vec<String> {
    let all = METRICS.iter().zip(MEANINGS).filter(|(row, _)| row.unit.is_some() == has_unit);
    all.map(|(row, words)| {
        let column =
            row.column.map(|column| format!(" CSV column: `{}`.", column.1)).unwrap_or_default();
        format!("`{}` | {} | {}{column}", row.name, row.metric().unit(), plain(words))
    })
    .collect()
}

/// The columns whose content does not follow from a parameter or a metric.
const COLUMNS: [(&str, &str); 10] = [
    ("experiment", "The id of the experiment"),
    ("repeat", "The number of the repetition, by which compared trials are paired"),
    ("id", "The id of the trial, which names its JSON file"),
    ("valid", "Whether the trial is valid"),
    ("invalid_reason", "The reasons why the trial is invalid"),
    ("simulated", "Whether the trial was simulated"),
    ("started_at", "The start time of the trial, in UTC"),
    ("commit", "The commit from which the binary was built"),
    ("source", "A digest of the binary's source code"),
    ("cpu_model", "The processor model"),
];

fn columns() -> Vec<String> {
    assert_eq!(COLUMNS.map(|column| column.0), ORIGIN);
    let row = |(name, content): (String, Content)| {
        let words = match content {
            Content::Parameter(key, _) if key == name => return None,
            Content::Parameter(key, _) => format!("The parameter `{key}`, in this column's unit"),
            Content::Notes => "The trial's caveats and its bottleneck".to_owned(),
            Content::Shards(at) => format!("The {} of the erasure code k+m", ["k", "m"][at]),
            Content::Metric(..) | Content::Mean(_) => return None,
            Content::Count(kind) => format!("The number of `{kind}` operations"),
        };
        Some(format!("`{name}` | {words}."))
    };
    let origin = COLUMNS.iter().map(|(name, words)| format!("`{name}` | {words}."));
    origin.chain(trials_csv::columns().into_iter().filter_map(row)).collect()
}
