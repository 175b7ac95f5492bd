//! The caveats of a comparison: a scenario in which its subject is not ahead, or a failure that
//! only its baseline survives.

use super::comparison::{Comparison, Trend};
use crate::comparisons::{Standing, Weakness};

/// What speaks against the subject of a written answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Caveat {
    /// It is behind at the worst point.
    Behind,
    Weaker(Weakness),
    /// It is neither ahead nor behind at the worst point.
    NotAhead,
}

impl Caveat {
    /// A point at which the subject is behind counts most, and then a failure that it does not
    /// survive. Points count only if `considers_points`.
    pub fn new(comparison: &Comparison, considers_points: bool) -> Option<Self> {
        let has_weak_points =
            considers_points && matches!(comparison.trend(), Trend::AheadFrom | Trend::Mixed);
        if has_weak_points && comparison.worst().standing() == Standing::Behind {
            return Some(Self::Behind);
        }
        comparison.weakness.map(Self::Weaker).or(has_weak_points.then_some(Self::NotAhead))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::samples::{LossSweep, THREE_SITES};

    #[test]
    fn the_caveat_is_the_point_that_is_lost_and_else_the_one_that_is_not_won() {
        LossSweep::new(&[("craft", &[1.3, 1.0, 0.7, 1.4])]).check(|comparison| {
            assert_eq!(Caveat::new(comparison, true), Some(Caveat::Behind));
            assert_eq!(comparison.worst().conditions, comparison.outcomes[2].conditions);
        });
        LossSweep::new(&[("craft", &[1.3, 1.0, 1.4])]).check(|comparison| {
            assert_eq!(Caveat::new(comparison, true), Some(Caveat::NotAhead));
            assert_eq!(comparison.worst().conditions, comparison.outcomes[1].conditions);
        });
        LossSweep::new(&[("craft", &[1.3, 1.4])])
            .check(|comparison| assert_eq!(Caveat::new(comparison, true), None));
    }

    #[test]
    fn a_failure_that_only_the_baseline_survives_is_a_caveat() {
        for (fixed, policy, expected) in [
            (THREE_SITES, "rs-paxos", Some(Weakness::StopsWithoutSite)),
            ("", "rs-paxos", Some(Weakness::ToleratesFewer { subject: 1, baseline: 2 })),
            (THREE_SITES, "craft", None),
            ("", "craft", None),
        ] {
            LossSweep::with_fixed(fixed, &[(policy, &[2.0])]).check(|comparison| {
                let found = Caveat::new(comparison, true);
                assert_eq!(found, expected.map(Caveat::Weaker), "{policy} with '{fixed}'");
            });
        }
    }
}
