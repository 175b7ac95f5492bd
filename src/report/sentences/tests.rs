//! Tests of the answers for sweeps whose numbers are made up.

use super::*;
use distkv_experiment::sample::sample;
use distkv_experiment::{Experiment, TrialConfig};

/// The figure of policies that have these multiples of the throughput of copies at 0, 1, 2... % loss.
/// The three trials of a point differ by 2 %.
fn figure(gains: &[(&str, &[f64])]) -> FigureData {
    let text = "id = 'X'\nbaseline = 'replicate'\naxes.policy = ['replicate', 'craft']\n\
        [[figures]]\nid = 'f'\ntitle = 'T'\n\
        x = 'loss_percent'\ny = 'throughput'\nseries = ['policy']";
    let (copies, mut results) = (vec![1.0; gains[0].1.len()], Vec::new());
    for (policy, gains) in gains.iter().copied().chain([("replicate", &copies[..])]) {
        for (gain, loss) in gains.iter().zip(0..) {
            for repeat in 0..3 {
                let is_copies = policy == "replicate";
                let code = if is_copies { "1+4" } else { "3+2" }.to_owned();
                let (policy, loss_percent) = (policy.to_owned(), f64::from(loss));
                let config = TrialConfig { policy, code, loss_percent, ..TrialConfig::default() };
                let mut result = sample("X", repeat, config, 1000);
                let noise = if is_copies { 1.0 } else { 1.02_f64.powf(f64::from(repeat) - 1.0) };
                result.phases[1].throughput_ops_per_s = 100.0 * gain * noise;
                results.push(result);
            }
        }
    }
    let experiment = Experiment::parse("x.toml", text).unwrap();
    crate::figure::data_of(&[experiment], &results).unwrap().remove(0)
}

#[test]
fn a_dip_between_level_ends_is_named_with_its_conditions() {
    assert_eq!(
        answer(&figure(&[("craft", &[1.01, 0.72, 0.86, 0.98])])),
        "In throughput, the winner is 5 copies at 2 of 4 points, and none is clearly ahead at 2 \
         of 4 points. Against the throughput of 5 copies, the ratio of coded 3+2 goes from 0.72 \
         (0.69-0.76) with 1 % loss to 1.01 (0.96-1.06) with 0 % loss."
    );
}

#[test]
fn the_winner_is_named_whatever_its_name_and_a_small_lead_makes_none() {
    let said = answer(&figure(&[("craft", &[1.5, 1.5, 2.0]), ("hybrid", &[2.0, 2.0, 2.02])]));
    let lead = "In throughput, the winner is hybrid 3+2 at 2 of 3 points, and hybrid 3+2 is first, \
        but not clearly ahead of coded 3+2, with 2 % loss.";
    assert!(
        said.starts_with(lead) && said.contains("; that of hybrid 3+2 goes from 2.00"),
        "{said}"
    );
}

#[test]
fn a_threshold_needs_clear_points_on_both_sides() {
    let said = |gains| answer(&figure(&[("craft", gains)]));
    let crossed = said(&[1.3, 1.0, 0.7]);
    assert!(crossed.ends_with("falls below the baseline between 0 % and 2 %."), "{crossed}");
    for gains in [&[1.3, 1.0, 1.3][..], &[1.0, 1.3, 1.4]] {
        assert!(!said(gains).contains("between"), "{}", said(gains));
    }
}

#[test]
fn a_rival_without_a_value_is_not_taken_for_beaten() {
    let said = answer(&figure(&[("craft", &[1.5, 1.5]), ("hybrid", &[3.0])]));
    assert!(said.contains("(some rivals have no value at some points)"), "{said}");
}

#[test]
fn a_caption_has_at_most_three_sentences_and_no_notes_on_trials() {
    let few = caption(&figure(&[("craft", &[1.3, 1.0, 0.7])]));
    let many = caption(&figure(&[("craft", &[2.0]), ("hybrid", &[3.0]), ("crossword", &[1.5])]));
    assert_eq!([&few, &many].map(|text| text.split(". ").count()), [3, 2], "{few}\n{many}");
    assert!(few.contains("from 0.70 with 2 % loss") && few.contains("5 nodes"), "{few}");
    assert!(["drift", "limited by", "identified"].iter().all(|note| !few.contains(note)), "{few}");
}
