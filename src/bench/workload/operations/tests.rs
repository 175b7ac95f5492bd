//! Tests of the mix of operations, the phases, and the numbering of inserts.

use super::*;
use crate::workload::properties::Properties;

fn planner(text: &str, phase: Phase) -> Planner {
    let properties = Properties::parse("w", text).unwrap();
    Planner::new(&Workload::from_properties(&properties).unwrap().0, phase, Rng::new(1))
}

#[test]
fn load_inserts_each_record_once() {
    let text = "recordcount=20\ninsertstart=5\ninsertcount=10\ninsertorder=ordered";
    let mut planner = planner(text, Phase::Load);
    let keys: Vec<Bytes> = std::iter::from_fn(|| planner.next()).map(|plan| plan.key).collect();
    let expected: Vec<String> = (5..15).map(|number| format!("user{number}")).collect();
    assert_eq!(keys, expected);
}

#[test]
fn the_mix_has_its_proportions() {
    let text = "recordcount=100\nreadproportion=.4\nupdateproportion=.3\ninsertproportion=.1\n\
                scanproportion=.1\nreadmodifywriteproportion=.1\nmaxscanlength=7";
    let mut planner = planner(text, Phase::Run);
    let mut counts = [0_u32; 5];
    for _ in 0..20_000 {
        let plan = planner.next().unwrap();
        counts[KINDS.iter().position(|kind| *kind == plan.kind).unwrap()] += 1;
        assert_eq!((1..=7).contains(&plan.scan_rows), plan.kind == PlanKind::Scan);
        if plan.kind == PlanKind::Insert {
            planner.acknowledge_insert(plan.number);
        }
    }
    for (count, share) in counts.iter().zip([0.4, 0.3, 0.1, 0.1, 0.1]) {
        assert!((f64::from(*count) / 2e4 - share).abs() < 0.015, "{counts:?}");
    }
}

#[test]
fn unacknowledged_inserts_are_not_read() {
    let text = "recordcount=10\nreadproportion=.5\nupdateproportion=0\ninsertproportion=.5\n\
                requestdistribution=latest";
    let mut planner = planner(text, Phase::Run);
    for _ in 0..1000 {
        let plan = planner.next().unwrap();
        assert_eq!(plan.number >= 10, plan.kind == PlanKind::Insert);
    }
}

#[test]
fn generators_in_step_insert_different_keys_and_read_their_own() {
    let text = "recordcount=10\nreadproportion=.5\nupdateproportion=0\ninsertproportion=.5\n\
                requestdistribution=latest\ninsertorder=ordered";
    let workload = Workload::from_properties(&Properties::parse("w", text).unwrap()).unwrap().0;
    let mut inserted = std::collections::BTreeSet::new();
    for seed in [0, 1, 2, 20_260_501] {
        let workload = workload.clone().in_step(seed).unwrap();
        let mut own: std::collections::BTreeSet<Bytes> =
            (0..10).map(|number| Bytes::from(format!("user{number}"))).collect();
        // The first workload is that of a warm-up with 100 inserts, the second that of the run
        // after it.
        for workload in [workload.clone(), workload.grown(100)] {
            let mut planner = Planner::new(&workload, Phase::Run, Rng::new(seed));
            let mut count = 0;
            while count < 100 {
                let plan = planner.next().unwrap();
                if plan.kind == PlanKind::Insert {
                    assert!(inserted.insert(plan.key.clone()), "{:?} twice", plan.key);
                    own.insert(plan.key);
                    planner.acknowledge_insert(plan.number);
                    count += 1;
                } else {
                    assert!(own.contains(&plan.key), "{:?} is of another generator", plan.key);
                }
            }
        }
    }
    assert!(workload.in_step(u64::MAX).is_none());
}

/// The hottest keys must be those of YCSB's own generator: ranks 0 and 1, hashed onto 1001 items
/// for 1000 records.
#[test]
fn zipfian_heats_the_records_that_ycsb_heats() {
    let text = "recordcount=1000\nrequestdistribution=zipfian";
    let mut planner = planner(text, Phase::Run);
    let mut hits = vec![0_u32; 1000];
    for _ in 0..100_000 {
        hits[usize::try_from(planner.next().unwrap().number).unwrap()] += 1;
    }
    let mut hottest: Vec<usize> = (0..1000).collect();
    hottest.sort_by_key(|number| std::cmp::Reverse(hits[*number]));
    assert_eq!(hottest[..2], [144, 610]);
}
