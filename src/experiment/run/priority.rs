//! Chooses the repeat that a run adds next.
//!
//! 1. Predictions get the pairs without which no verdict is possible, the cheapest first. Only these
//!    may take time from a later part of the run.
//! 2. Verdicts and figures then share the time equally. Predictions precede sanity checks, and the
//!    one that is nearest to its verdict comes first. Among the points of figures, the one whose
//!    interval narrows most per second of measuring comes first.
//! 3. A verdict that is not expected within the budget gets only the time that nothing else needs.
//!
//! The tests of the predictions are valid however the time is divided.

use std::time::Duration;

/// The pairs from which a confidence sequence has bounds, for families of up to 150 predictions.
const VERDICT_PAIRS_MIN: usize = 6;

/// What a repeat is for.
#[derive(Clone, Copy, Debug)]
pub(super) enum Purpose {
    Verdict {
        is_check: bool,
        /// The pairs that it has.
        pairs: usize,
        /// The further pairs that it is expected to need.
        further_pairs: usize,
    },
    Interval {
        /// What the repeat is expected to gain, in a unit that all points have in common.
        gain: f64,
    },
}

/// A repeat that could be run next.
#[derive(Clone, Copy, Debug)]
pub(super) struct Offer {
    pub purpose: Purpose,
    pub time: Duration,
}

/// The time that is left.
#[derive(Clone, Copy, Debug)]
pub(super) struct TimeLeft {
    pub of_part: Duration,
    pub of_run: Duration,
}

/// In rising priority.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Class {
    OutOfReach,
    OutOfTurn,
    InTurn,
    Required,
}

/// The time that verdicts and figures have had so far, beyond the required pairs.
#[derive(Debug, Default)]
pub(super) struct Priorities {
    of_verdicts: Duration,
    of_figures: Duration,
}

impl Priorities {
    /// The index of the next repeat, whose time is then counted. None if none fits into the time
    /// that is `left`.
    pub(super) fn choose(&mut self, offers: &[Offer], left: TimeLeft) -> Option<usize> {
        let fitting = offers.iter().enumerate().filter(|(_, offer)| {
            offer.time <= left.of_part || self.class(offer, left) == Class::Required
        });
        let (index, best) = fitting.max_by(|(_, first), (_, second)| {
            let key = |offer: &Offer| (self.class(offer, left), offer.is_for_prediction());
            key(first).cmp(&key(second)).then(first.rank().total_cmp(&second.rank()))
        })?;
        if self.class(best, left) != Class::Required {
            match best.purpose {
                Purpose::Verdict { .. } => self.of_verdicts += best.time,
                Purpose::Interval { .. } => self.of_figures += best.time,
            }
        }
        Some(index)
    }

    fn class(&self, offer: &Offer, left: TimeLeft) -> Class {
        let is_turn_of_verdicts = self.of_verdicts <= self.of_figures;
        let in_turn_if = |is_turn| if is_turn { Class::InTurn } else { Class::OutOfTurn };
        let Purpose::Verdict { is_check, pairs, further_pairs } = offer.purpose else {
            return in_turn_if(!is_turn_of_verdicts);
        };
        let fits = |count: usize, time: Duration| {
            offer.time.as_secs_f64() * count as f64 <= time.as_secs_f64()
        };
        if !is_check && pairs < VERDICT_PAIRS_MIN && fits(VERDICT_PAIRS_MIN - pairs, left.of_run) {
            Class::Required
        } else if fits(further_pairs, left.of_part) {
            in_turn_if(is_turn_of_verdicts)
        } else {
            Class::OutOfReach
        }
    }
}

impl Offer {
    const fn is_for_prediction(&self) -> bool {
        matches!(self.purpose, Purpose::Verdict { is_check: false, .. })
    }

    /// Among offers for the same purpose, the higher rank comes first.
    fn rank(&self) -> f64 {
        let seconds = self.time.as_secs_f64().max(1e-3);
        match self.purpose {
            Purpose::Verdict { further_pairs, .. } => -seconds * further_pairs as f64,
            Purpose::Interval { gain } => gain / seconds,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIME: Duration = Duration::from_secs(10);

    fn verdict(is_check: bool, pairs: usize, further_pairs: usize) -> Offer {
        Offer { purpose: Purpose::Verdict { is_check, pairs, further_pairs }, time: TIME }
    }

    fn interval(gain: f64) -> Offer {
        Offer { purpose: Purpose::Interval { gain }, time: TIME }
    }

    /// The first four choices among offers that do not change.
    fn choices(offers: &[Offer], left_seconds: u64) -> Vec<usize> {
        let mut priorities = Priorities::default();
        let time = Duration::from_secs(left_seconds);
        let left = TimeLeft { of_part: time, of_run: time };
        (0..4).filter_map(|_| priorities.choose(offers, left)).collect()
    }

    #[test]
    fn a_prediction_gets_six_pairs_before_anything_optional_however_far_its_verdict_is() {
        let offers =
            [interval(1.0), verdict(true, 3, 3), verdict(false, 6, 1), verdict(false, 5, 900)];
        assert_eq!(choices(&offers, 100), [3; 4]);
    }

    #[test]
    fn only_those_pairs_may_exceed_the_budget_of_their_part() {
        let left = TimeLeft { of_part: Duration::ZERO, of_run: Duration::from_mins(1) };
        let offers = [interval(1.0), verdict(false, 6, 1), verdict(false, 3, 3)];
        assert_eq!(Priorities::default().choose(&offers, left), Some(2));
        assert_eq!(Priorities::default().choose(&offers[..2], left), None);
    }

    #[test]
    fn verdicts_and_the_widest_interval_then_take_turns() {
        let offers = [interval(0.1), interval(0.2), verdict(true, 3, 3), verdict(false, 6, 5)];
        assert_eq!(choices(&offers, 100), [3, 1, 3, 1]);
    }

    #[test]
    fn a_verdict_that_cannot_be_reached_gets_only_spare_time() {
        for unreachable in [verdict(false, 6, 900), verdict(false, 3, 3)] {
            assert_eq!(choices(&[unreachable, interval(0.1)], 20), [1; 4]);
            assert_eq!(choices(&[unreachable], 20), [0; 4]);
            assert!(choices(&[unreachable], 9).is_empty());
        }
    }
}
