//! Pins the ids of trials. A run finds its earlier results by these ids, so they must never change.

use crate::model::parameters::Parameters;
use crate::model::result::TrialResult;
use crate::model::trial::Trial;
use distkv_bench::TraceFacts;
use serde_json::{Value, json};
use std::path::Path;

/// The folders of stored runs, and the number of trials in each.
const RUNS: [(&str, usize); 9] = [
    ("results/published", 2849),
    ("tests/released/direct-reads/results", 6),
    ("tests/released/dispersal/results", 3),
    ("tests/released/labelled", 2),
    ("tests/released/load-curves/results", 63),
    ("tests/released/named-policy/results", 2),
    ("tests/released/results-2", 1),
    ("tests/released/results-budget", 24),
    ("tests/released/results-packed", 37),
];

/// The id of a trial whose parameters are `given` by name.
fn id(experiment: &str, repeat: u32, given: Value) -> String {
    let config: Parameters = serde_json::from_value(given).unwrap();
    Trial { experiment: experiment.to_owned(), repeat, config }.id()
}

#[test]
fn every_stored_trial_gets_its_id_again_from_its_parameters() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    for (run, count) in RUNS {
        let results = TrialResult::read_all(&root.join(run).join("trials")).unwrap();
        assert_eq!(results.len(), count, "{run}");
        for TrialResult { id: stored, trial, .. } in results {
            assert_eq!(trial.id(), stored, "{run}");
            let given = json!(trial.config);
            assert_eq!(id(&trial.experiment, trial.repeat, given), stored, "{run}");
        }
    }
}

#[test]
fn parameters_that_no_stored_trial_sets_keep_their_ids() {
    let trace = TraceFacts { digest: "0f".to_owned(), operations: 9, ..TraceFacts::default() };
    let cases = [
        ("ecbc853bc1f2cf434755d5521bf26ce4", json!({})),
        (
            "2a8bc569b5e2aab41b61f75e6417e783",
            json!({ "clients_max": 64, "generators": 2, "p99_objective_ms": 2.5 }),
        ),
        (
            "ef4028c546cfc6998ca190b8ea91a056",
            json!({ "front": "balancer", "balancers": 2, "connections": 3 }),
        ),
        (
            "7c3a03a10ebd872133684c1afca60939",
            json!({ "read_mode": "lease", "client_side": "minority" }),
        ),
        (
            "9845943dc98ffe9e92ecc5618077a986",
            json!({ "node_rate_shares": [1, 0.5], "node_delays_ms": [0, 10] }),
        ),
        (
            "da19dd842db986d442f5fe9f3f548eb1",
            json!({ "transport": "sealed", "sync_thread": "never", "direct_writes": false }),
        ),
        (
            "b023995d1efb91e40d5d06410dcf456d",
            json!({ "trace_operations": 1000, "trace_speed": 2, "cold_reads": true }),
        ),
        (
            "8fbf526b5d6777dfafbe19239fddbae2",
            json!({ "loss_burst": 4, "client_loss_percent": 0.1, "jitter_ms": 0.25 }),
        ),
        (
            "5dc98f194f6b55c91bfb8f240b592d13",
            json!({ "queue_bytes": 1600, "max_window_bytes": 1, "max_in_flight_bytes": 2 }),
        ),
        (
            "e11c250fcf2ca6e26639d9934b9ed5bd",
            json!({ "round_trips": "a/b=20", "label": "two\n\"lines\" of Größe" }),
        ),
        (
            "efa15576a155e980cd57955bf36eeae7",
            json!({ "store": "mine", "command": ["my-store", "--fast"] }),
        ),
        ("ecbc853bc1f2cf434755d5521bf26ce4", json!({ "command": " " })),
        ("80fd311ed1bbdbfdba109ae614c5ab96", json!({ "workload": "t.csv", "trace": trace })),
    ];
    let computed = cases.clone().map(|(_, given)| id("X", 1, given));
    assert_eq!(computed, cases.map(|(pinned, _)| pinned));
}
