//! Tests of the table of points.

use super::latency::Bucket;
use super::*;
use crate::trials::Note;
use distkv_experiment::sample::sample;
use distkv_experiment::{Parameters, TrialResult};

fn result(repeat: u32, us: u64) -> TrialResult {
    sample("X", repeat, Parameters::default(), us)
}

#[test]
fn a_bucket_holds_its_latency_and_is_at_most_a_tenth_of_it_wide() {
    for (us, above_us, up_to_us) in
        [(0, 0, 1), (100, 99, 100), (101, 100, 110), (12_345, 12_000, 13_000)]
    {
        assert_eq!(Bucket::containing(us), Bucket { above_us, up_to_us }, "{us}");
    }
}

#[test]
fn only_valid_trials_count() {
    let mut results = [result(0, 900), result(1, 2000), result(2, 50_000)];
    results[0].phases[1].errors = 300;
    results[1].phases[1].timeouts = 200;
    results[2].invalid_reasons.push("late".to_owned());
    let trials = Trial::from_results(&results);
    let table = PointTable::new(&trials);
    let [point] = table.of("X")[..] else { panic!("all trials have one configuration") };

    assert_eq!(point.trials.len(), 2);
    assert_eq!(point.invalid.len(), 1);
    assert_eq!(point.trial_costs().len(), 2);
    let expected = Operations { succeeded: 2000, failed: 500, timed_out: 200, not_started: 0 };
    assert_eq!(Operations::from_trials(&point.trials), Some(expected));
    assert!(point.has_unserved_operations() && point.has_note(Note::ERRORS));
    assert_eq!(point.storage().basis, Some(StorageBasis::RecordsAfterLoad));
    let puts = PooledLatency::new(point, "put").unwrap();
    assert_eq!(puts.histogram.values().sum::<u64>(), puts.count);
    assert!(puts.histogram.keys().all(|bucket| bucket.up_to_us < 50_000), "{puts:?}");
}

#[test]
fn a_point_without_a_valid_trial_has_parameters_but_no_numbers() {
    let mut invalid = result(0, 900);
    invalid.invalid_reasons.push("late".to_owned());
    let trials = [Trial::new(invalid)];
    let point = Point::new(&trials);
    assert_eq!(point.invalid.len(), 1);
    assert_eq!(point.parameters(), trials[0].parameters());
    assert!(point.throughput().is_none() && point.cost().is_none());
    assert!(point.storage().overhead.is_none() && PooledLatency::new(&point, "put").is_none());
}

#[test]
fn the_numbers_of_a_point_do_not_depend_on_the_order_of_its_files() {
    let results = [900, 2000, 1300, 1700].into_iter().zip(0..);
    let trials: Vec<Trial> = results.map(|(us, repeat)| Trial::new(result(repeat, us))).collect();
    let [forwards, backwards] = [Point::new(&trials), Point::new(trials.iter().rev())];
    assert!(backwards.trials.iter().map(|trial| trial.repeat()).eq(0..4));
    assert_eq!(forwards.throughput(), backwards.throughput());
}
