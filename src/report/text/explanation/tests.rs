//! The wording of explanations and forecasts.

use super::*;
use crate::points::PointTable;
use crate::trials::Trial;
use distkv_core::netem::LinkModel;
use distkv_experiment::sample::sample;
use distkv_experiment::{Experiment, Parameters};

/// Replication and EC 3+2 with 64 KiB values at two bandwidths, in the reverse of their listed
/// order.
fn points() -> Vec<Parameters> {
    let mut points = Vec::new();
    for rate_mbit in [10_000.0, 200.0] {
        for policy in ["craft", "replicate"] {
            let mut point = Parameters {
                policy: policy.to_owned(),
                value_bytes: 65536,
                rate_mbit,
                links: LinkModel::Duplex,
                ..Parameters::default()
            };
            point.normalise();
            points.push(point);
        }
    }
    points
}

#[test]
fn a_section_lists_its_points_and_shows_the_processes_of_one() {
    let experiment = Experiment::parse("x.toml", "id = 'x'\naxes.clients = [8]").unwrap();
    let trial = |point: Parameters| {
        // The leader sends 140 Mbit/s with EC 3+2, and fills its slower link with replication.
        let leader_bytes = if point.policy == "craft" { 26_250_000 } else { 37_500_000 };
        let mut result = sample("x", 0, point, 900);
        let run = &mut result.phases[1];
        run.throughput_ops_per_s = 90.0;
        for node in &mut run.nodes {
            node.bytes_sent = if node.leader { leader_bytes } else { 0 };
        }
        Trial::new(result)
    };
    let trials: Vec<Trial> = points().into_iter().map(trial).collect();
    let table = PointTable::new(&trials);
    let section = Section::new(&experiment, &table.of("x")).unwrap();
    assert_eq!([section.point(0), section.point(5)], [None, None]);
    let texts = [section.table(), section.point(1).unwrap(), overview(&[section])];
    insta::assert_snapshot!(texts.join("\n"));
}

#[test]
fn a_forecast_warns_only_of_cores_that_are_known_and_too_few() {
    let points = points();
    let points: Vec<&Parameters> = points.iter().collect();
    insta::assert_snapshot!(forecast(&points, Some(2)));
    assert!(!forecast(&points, None).contains("CPU"));
    assert!(!forecast(&points[2..], Some(2)).contains("CPU"));
}
