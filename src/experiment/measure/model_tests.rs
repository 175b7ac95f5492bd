//! Simulated trials against the cost model: their throughput, their traffic and their bottleneck.

use super::distance_tests::result;
use crate::model::bottleneck::{Bottleneck, process_uses};
use crate::model::cost::Prediction;

/// Asserts that the throughput of a trial and the bytes that its leader sends are within 15 % of
/// the prediction, and that it has the predicted bottleneck.
fn assert_as_predicted(policy: &str, lines: &str) {
    let result = result(policy, &format!("warmup_ms = 500\nduration_ms = 1000\n{lines}"));
    let (run, predicted) = (&result.phases[1], Prediction::new(&result.trial.config).unwrap());
    let leader = process_uses(&result).into_iter().find(|process| process.is_leader).unwrap();
    let sent = leader.bytes_per_s.unwrap()[0] * run.seconds / run.served() as f64;
    let shares =
        [run.throughput_ops_per_s / predicted.ops_per_s.unwrap(), sent / predicted.links[0].sent];
    assert!(shares.iter().all(|share| (0.85..1.15).contains(share)), "{lines}: {shares:?}");
    assert_eq!(Bottleneck::of(&result), predicted.bottleneck, "{policy}, {lines}");
}

#[test]
fn writes_reach_their_prediction() {
    assert_as_predicted("craft", "rate_mbit = 50\nclients = 16\nloss_percent = 5");
    assert_as_predicted("flexraft", "rate_mbit = 50\nclients = 16\nfailed_nodes = 1");
    assert_as_predicted("replicate", "rate_mbit = 5\nclients = 64\nvalue_bytes = 1024");
    assert_as_predicted("chain", "rate_mbit = 50\nclients = 1\ndelay_ms = 5");
}

#[test]
fn a_single_client_fills_the_link_soon_after_a_load_without_a_bandwidth_limit() {
    let lines = "rate_mbit = 50\nclients = 1\nvalue_bytes = 65536";
    assert!(result("replicate", lines).trial.config.loads_unlimited());
    assert_as_predicted("replicate", lines);
}

#[test]
fn the_confirmations_of_short_reads_leave_the_link_to_their_values() {
    let reads = "rate_mbit = 5\nclients = 256\nvalue_bytes = 1024\nread_share = 1.0";
    assert_as_predicted("replicate", reads);
}
