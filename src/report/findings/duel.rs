//! One rival against another, at all places of a contest: who is ahead where, and the outcome of that.

use super::contest::{Contest, Entry};
use crate::stats::Estimate;
use serde_json::Value;

#[derive(Clone, Debug)]
pub(crate) struct Duel<'a> {
    pub contest: &'a Contest<'a>,
    /// The rival that it is about.
    pub of: usize,
    /// The rival that it is compared with; None for its own baseline at each place.
    pub over: Option<usize>,
    /// In the order of the places; never empty.
    pub rounds: Vec<Round<'a>>,
}

/// The comparison at one place.
#[derive(Clone, Debug)]
pub(crate) struct Round<'a> {
    pub entry: &'a Entry,
    pub ratio: Estimate,
    /// The logarithm of the ratio, with the sign that makes more better.
    pub gain: f64,
    pub lead: Lead,
    /// True if the other side is only a lower bound, so that the ratio is an upper bound.
    pub is_upper_bound: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lead {
    Ahead,
    Behind,
    Level,
    /// The numbers differ, or may do so, but the trials do not show it.
    Unsure,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// Ahead at every place.
    Ahead,
    /// Ahead from one place of the x axis on.
    From,
    /// Ahead at some other places only.
    Mixed,
    /// Behind somewhere, and ahead nowhere.
    Behind,
    Level,
    Uncertain,
}

impl<'a> Duel<'a> {
    /// The duel at the places that have the values `at`. Without `of`, it is that of the best rival.
    /// Without `over`, the other side is the baseline, or else the second best.
    pub fn of(
        contest: &'a Contest<'a>,
        of: Option<usize>,
        over: Option<usize>,
        at: &[(String, Value)],
    ) -> Option<Self> {
        let rivals = || 0..contest.rivals.len();
        let against = |over: Option<usize>| {
            let own = rivals().filter(|own| of.is_none_or(|of| of == *own));
            let duels = own.filter_map(|own| Self::between(contest, own, over, at));
            // A win anywhere comes first, and no rival gains by missing its hard places.
            let rank = |duel: &Self| {
                (duel.best().lead == Lead::Ahead, duel.rounds.len(), duel.mean_gain())
            };
            duels.reduce(|best, duel| if rank(&duel) > rank(&best) { duel } else { best })
        };
        if over.is_some() || contest.has_ratios() || contest.baseline().is_some() {
            return against(over);
        }
        // Against the second best, the best one has the least lead that is not negative.
        let duels = rivals().filter_map(|other| against(Some(other)));
        let leads = duels.filter(|duel| of.is_some() || duel.mean_gain() >= 0.0);
        leads.min_by(|one, other| one.mean_gain().total_cmp(&other.mean_gain()))
    }

    fn between(
        contest: &'a Contest<'a>,
        of: usize,
        over: Option<usize>,
        at: &[(String, Value)],
    ) -> Option<Self> {
        let baseline = contest.baseline();
        let over = over.filter(|over| Some(*over) != baseline);
        let other = over.or(baseline);
        let mut rounds = Vec::new();
        for entry in contest.entries.iter().filter(|entry| entry.rival == of) {
            // Paired trials tell a rival from its baseline more exactly than their two intervals do.
            let paired = entry.ratio.filter(|_| over.is_none());
            let unpaired = || {
                let other = contest.entry(other.filter(|other| *other != of)?, entry.place)?;
                // Where trials are paired, only a zero lacks one without a reason.
                let has_zero = entry.value.value() * other.value.value() == 0.0;
                let is_open = over.is_some() || !contest.is_paired || has_zero;
                quotient(&entry.value, &other.value).filter(|_| is_open)
            };
            let is_other_bounded = match over {
                Some(over) => {
                    contest.entry(over, entry.place).is_some_and(|one| one.is_lower_bound)
                }
                None => entry.has_bounded_baseline,
            };
            if entry.is_lower_bound && is_other_bounded {
                continue;
            }
            if let Some(ratio) = paired.or_else(unpaired).filter(|_| contest.is_at(entry.place, at))
            {
                let round = Round::of(entry, ratio, contest.is_more_better() != Some(false));
                rounds.push(round.against_bound(is_other_bounded));
            }
        }
        (!rounds.is_empty()).then_some(Self { contest, of, over, rounds })
    }

    pub fn outcome(&self) -> Outcome {
        let ahead = self.with(Lead::Ahead).count();
        if ahead == self.rounds.len() {
            Outcome::Ahead
        } else if ahead > 0 && self.is_ahead_at_the_end(ahead) {
            Outcome::From
        } else if ahead > 0 {
            Outcome::Mixed
        } else if self.with(Lead::Behind).next().is_some() {
            Outcome::Behind
        } else if self.with(Lead::Level).count() == self.rounds.len() {
            Outcome::Level
        } else {
            Outcome::Uncertain
        }
    }

    /// True if the rounds lie along one axis, and it is ahead in the last `count` of them.
    fn is_ahead_at_the_end(&self, count: usize) -> bool {
        let places = &self.contest.places;
        let rest = |round: &Round<'_>| places[round.entry.place].get(1..);
        let is_on_x = |round: &Round<'_>| {
            places[round.entry.place]
                .first()
                .is_some_and(|x| x.key == self.contest.data.axes[0].key)
        };
        self.contest.is_ordered
            && self
                .rounds
                .iter()
                .all(|round| is_on_x(round) && rest(round) == rest(&self.rounds[0]))
            && self.rounds.iter().rev().take(count).all(|round| round.lead == Lead::Ahead)
    }

    pub fn with(&self, lead: Lead) -> impl Iterator<Item = &Round<'a>> {
        self.rounds.iter().filter(move |round| round.lead == lead)
    }

    /// The rounds that decide the outcome: those that it wins, or else those that it loses, or all.
    pub fn deciding(&self) -> Vec<&Round<'a>> {
        let decided = [Lead::Ahead, Lead::Behind].map(|lead| Vec::from_iter(self.with(lead)));
        let decided = decided.into_iter().find(|rounds| !rounds.is_empty());
        decided.unwrap_or_else(|| self.rounds.iter().collect())
    }

    /// Its best round. One that it wins comes before one that is unsure.
    pub fn best(&self) -> &Round<'a> {
        let rank = |round: &Round<'_>| (round.lead == Lead::Ahead, round.gain);
        let better = |best, round| if rank(round) > rank(best) { round } else { best };
        self.rounds.iter().fold(&self.rounds[0], better)
    }

    /// Its worst round. One that it loses comes first, and one that it wins last.
    pub fn worst(&self) -> &Round<'a> {
        let rank =
            |round: &Round<'_>| (round.lead != Lead::Behind, round.lead == Lead::Ahead, round.gain);
        let worse = |worst, round| if rank(round) < rank(worst) { round } else { worst };
        self.rounds.iter().fold(&self.rounds[0], worse)
    }

    /// Its duels with each other rival, at its own places.
    pub fn with_others(&self) -> Vec<Self> {
        let contest = self.contest;
        // Equal values may be unequal gains over baselines of different sizes.
        let count = if contest.data.baseline_sizes().is_empty() { contest.rivals.len() } else { 0 };
        let against = |other| {
            let mut duel = Self::between(contest, self.of, Some(other), &[])?;
            duel.rounds
                .retain(|one| self.rounds.iter().any(|own| own.entry.place == one.entry.place));
            (duel.over.is_some() && duel.over != self.over && !duel.rounds.is_empty())
                .then_some(duel)
        };
        (0..count).filter_map(against).collect()
    }

    /// Its duels with the rivals that have the same outcome, and that it neither beats nor loses to.
    pub fn peers(&self) -> Vec<Self> {
        let mut all = self.with_others();
        all.retain(|direct| {
            let theirs =
                direct.over.and_then(|other| Self::between(self.contest, other, self.over, &[]));
            theirs.is_some_and(|theirs| theirs.outcome() == self.outcome())
                && direct.rounds.len() == self.rounds.len()
                && matches!(direct.outcome(), Outcome::Level | Outcome::Uncertain)
        });
        all
    }

    /// True if other rivals have other baselines, so that the best gain is not the best value.
    pub fn is_among_several_baselines(&self) -> bool {
        let is_other = |entry: &Entry| entry.rival != self.of && entry.ratio.is_some();
        !self.contest.data.baseline_sizes().is_empty() && self.contest.entries.iter().any(is_other)
    }

    fn mean_gain(&self) -> f64 {
        self.rounds.iter().map(|round| round.gain).sum::<f64>() / self.rounds.len() as f64
    }
}

impl<'a> Round<'a> {
    fn of(entry: &'a Entry, ratio: Estimate, is_more_better: bool) -> Self {
        let size = ratio.value().clamp(RATIO_MIN, RATIO_MIN.recip()).ln();
        let gain = if is_more_better { size } else { -size };
        let (is_clear, is_near) = match ratio.low.zip(ratio.high) {
            Some((low, high)) => (
                size.abs() > LEAD.ln() && !(low..=high).contains(&1.0),
                low >= TIE_WITHIN.recip() && high <= TIE_WITHIN,
            ),
            None => (size.abs() > LEAD_WITHOUT_INTERVAL.ln(), true),
        };
        let lead = if is_clear && gain > 0.0 {
            Lead::Ahead
        } else if is_clear {
            Lead::Behind
        } else if is_near && size.abs() <= LEAD.ln() {
            Lead::Level
        } else {
            Lead::Unsure
        };
        Self { entry, ratio, gain, lead, is_upper_bound: false }
    }

    /// A side that is only a lower bound can win, but neither lose nor tie.
    fn against_bound(self, is_upper_bound: bool) -> Self {
        let is_open = self.entry.is_lower_bound && self.lead != Lead::Ahead
            || is_upper_bound && self.lead != Lead::Behind;
        Self { lead: if is_open { Lead::Unsure } else { self.lead }, is_upper_bound, ..self }
    }
}

/// The ratio of two independent estimates. Its interval excludes 1 only if theirs do not overlap.
fn quotient(one: &Estimate, other: &Estimate) -> Option<Estimate> {
    let over =
        |above: Option<f64>, below: Option<f64>| Some(above? / below?.max(f64::MIN_POSITIVE));
    (one.value() > 0.0 || other.value() > 0.0).then(|| Estimate {
        median: one.value() / other.value(),
        low: over(one.low, other.high),
        high: over(one.high, other.low),
        trials: one.trials.min(other.trials),
    })
}

/// The least factor that counts as a lead, with an interval and without one.
const LEAD: f64 = 1.05;
const LEAD_WITHOUT_INTERVAL: f64 = 1.1;
/// A tie needs an interval within this factor of 1.
const TIE_WITHIN: f64 = 1.25;
/// If one side serves nothing, the gain must still be finite.
const RATIO_MIN: f64 = 1e-6;
