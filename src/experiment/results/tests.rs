//! Tests of result files: their schema, and other files in their folder.

use super::files::unpacked;
use crate::model::facts::HostFacts;
use crate::model::facts::LinkFacts;
use crate::model::result::*;
use crate::model::sample::sample;
use crate::model::trial::TrialConfig;
use distkv_bench::{Latencies, encode_histogram};
use hdrhistogram::Histogram;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;

/// Checks a value by the keywords that our schema uses. Any other keyword fails the test.
fn check(schema: &Value, root: &Value, value: &Value, at: &str) {
    if let Some(reference) = schema.get("$ref") {
        let name = reference.as_str().unwrap().rsplit('/').next().unwrap();
        return check(&root["$defs"][name], root, value, at);
    }
    if let Some(options) = schema.get("anyOf") {
        if value.is_null() && options.as_array().unwrap().iter().any(|o| o["type"] == "null") {
            return;
        }
        return check(&options[0], root, value, at);
    }
    let is_type = match schema["type"].as_str().unwrap_or("any") {
        "object" => value.is_object(),
        "array" => value.is_array(),
        "string" => value.is_string(),
        "integer" => value.is_u64(),
        "number" => value.is_number(),
        "boolean" => value.is_boolean(),
        other => panic!("{at}: type {other}"),
    };
    assert!(is_type, "{at}: {value} is no {}", schema["type"]);
    let allowed = schema.get("enum").and_then(Value::as_array);
    assert!(allowed.is_none_or(|all| all.contains(value)), "{at}: {value} is none of them");
    if let Some(object) = value.as_object() {
        for name in schema.get("required").and_then(Value::as_array).into_iter().flatten() {
            assert!(object.contains_key(name.as_str().unwrap()), "{at}: no {name}");
        }
        for (key, inner) in object {
            let known = schema.get("properties").and_then(|known| known.get(key));
            let inner_schema = known.unwrap_or(&schema["additionalProperties"]);
            assert!(inner_schema.is_object(), "{at}: {key} is not in the schema");
            check(inner_schema, root, inner, &format!("{at}.{key}"));
        }
    }
    for inner in value.as_array().into_iter().flatten() {
        check(&schema["items"], root, inner, at);
    }
}

#[test]
fn a_sample_holds_to_the_published_schema() {
    let schema: Value = serde_json::from_str(include_str!("../result.schema.json")).unwrap();
    let mut result = sample("E1", 0, TrialConfig::default(), 900);
    result.codec = Some(CodecResult::default());
    let links = [("b".to_owned(), LinkFacts::default())].into();
    result.provenance.hosts = vec![HostFacts { links, ..HostFacts::default() }];
    let run = &mut result.phases[1];
    let latency = run.latency.clone();
    (run.not_started, run.lag) = (3, Some(latency["put"].clone()));
    (run.service_latency, run.part_latency) = (latency.clone(), latency.clone());
    run.failed_latency = latency;
    (run.distribution, run.update) = (Some("zipfian".to_owned()), Some("ycsb".to_owned()));
    run.leader_at_start = Some(Leadership { node: 0, round: 1 });
    run.leader_at_end = Some(Leadership { node: 1, round: 2 });
    run.probes = vec![Probe::default()];
    run.nodes[0].ballot_round = 2;
    run.timeline[0].kinds = [("put".to_owned(), TimelineKind::default())].into();
    check(&schema, &schema, &serde_json::to_value(&result).unwrap(), "$");
    assert_eq!(schema["properties"]["schema_version"]["const"], SCHEMA_VERSION);
    let parameters = &schema["$defs"]["TrialConfig"]["properties"];
    for name in TrialConfig::default().parameters().keys() {
        assert!(parameters[name].is_object(), "{name} is not in the schema");
    }
}

#[test]
fn committed_results_hold_to_the_published_schema() {
    let schema: Value = serde_json::from_str(include_str!("../result.schema.json")).unwrap();
    let results = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../results");
    let folders = std::fs::read_dir(&results).unwrap().map(|run| run.unwrap().path());
    let packs = folders.map(|run| run.join("trials/all.json.gz")).filter(|pack| pack.exists());
    let mut seen = BTreeMap::<String, usize>::new();
    for pack in packs {
        for text in unpacked(&pack).unwrap().split_inclusive("\n}") {
            let kind = text.split("\"kind\": \"").nth(1).and_then(|rest| rest.split('"').next());
            let seen = seen.entry(kind.unwrap().to_owned()).or_default();
            *seen += 1;
            // Some of every kind are enough: parsing all of them takes ten seconds.
            if *seen <= 20 {
                let at = pack.display().to_string();
                check(&schema, &schema, &serde_json::from_str(text).unwrap(), &at);
            }
        }
    }
    assert!(seen.len() >= 5, "{seen:?}");
}

#[test]
fn what_is_no_result_is_named_and_the_rest_is_read() {
    let dir = tempfile::tempdir().unwrap();
    let result = sample("E1", 0, TrialConfig::default(), 900);
    let own = result.write(dir.path()).unwrap();
    let at = |name: &str| dir.path().join(name);
    std::fs::write(at("._x.json"), b"\0\x05\x16\x07Mac OS X").unwrap();
    assert_eq!(TrialResult::read_all(dir.path()).unwrap(), vec![result.clone()]);
    std::fs::write(at("notes.json"), "{}").unwrap();
    std::fs::copy(&own, at(&format!("{} (1).json", result.id))).unwrap();
    std::fs::create_dir(at("folder.json")).unwrap();
    let (results, others) = TrialResult::read_usable(dir.path()).unwrap();
    assert_eq!(results, vec![result]);
    let others: Vec<String> = others.iter().map(ToString::to_string).collect();
    assert_eq!(others.len(), 3, "{others:?}");
    assert!(others[0].contains("(1).json: a copy of"), "{others:?}");
    assert!(others[1].contains("folder.json") && others[2].contains("notes.json"));
    assert!(TrialResult::read_all(dir.path()).is_err());
}

#[test]
fn a_result_and_its_histogram_survive_the_file() {
    let dir = tempfile::tempdir().unwrap();
    let result = sample("E1", 0, TrialConfig::default(), 900);
    result.write(dir.path()).unwrap();
    let back = TrialResult::read_all(dir.path()).unwrap();
    assert_eq!(back, vec![result.clone()]);
    let put = &back[0].phases[1].latency["put"];
    assert_eq!(put.histogram().unwrap().value_at_quantile(0.99), put.p99_us);
}

#[test]
fn latencies_are_kept_in_whole_microseconds() {
    let mut nanos = Histogram::<u64>::new(3).unwrap();
    for latency in [1499_u64, 1500, 100_000, 2_500_000] {
        nanos.record(latency).unwrap();
    }
    let latencies = Latencies::try_from(encode_histogram(&nanos)).unwrap();
    let text = serde_json::to_string(&StoredLatency::from(&latencies)).unwrap();
    let expected = concat!(
        r#"{"count":4,"mean_us":651.0,"min_us":1,"max_us":2501,"#,
        r#""p50_us":2,"p90_us":2501,"p99_us":2501,"p999_us":2501,"#,
        r#""histogram_v2_base64":"HISTEwAAAAkAAAAAAAAAAwAAAAAAAAABAAAAAAAAD/8/8"#,
        r#"AAAAAAAAAACAsEBAvkhAg=="}"#
    );
    assert_eq!(text, expected);
}
